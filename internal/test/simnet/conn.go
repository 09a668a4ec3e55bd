package simnet

import (
	"io"
	"net"
	"os"
	"slices"
	"syscall"
	"time"
)

// oneWayPipe is one direction of a connection, guarded by the network's lock.
type oneWayPipe struct {
	net     *Network
	link    networkLink
	queue   []packet
	bytes   int           // in queue
	last    time.Time     // when the newest packet arrives
	changed chan struct{} // closed on the next change; nil without waiters
}

// packet is the data of one Write, or EOF.
type packet struct {
	data []byte
	at   time.Time // arrival time; zero during a partition
	end  bool
}

// window is the number of unread bytes at which writes block.
const window = 1 << 20

// retransmit is the maximum simulated retransmission delay. When a network partition
// heals, the packets that it blocked are delayed by a random time up to this limit.
const retransmit = 200 * time.Millisecond

// waitLocked returns a channel that is closed when the pipe's state changes.
func (f *oneWayPipe) waitLocked() <-chan struct{} {
	if f.changed == nil {
		f.changed = make(chan struct{})
	}
	return f.changed
}

func (f *oneWayPipe) fireLocked() {
	if f.changed != nil {
		close(f.changed)
		f.changed = nil
	}
}

func (f *oneWayPipe) pushLocked(c packet) {
	if !f.net.pathLocked(f.link).Cut {
		f.timeLocked(&c, 0)
	}
	f.queue = append(f.queue, c)
	f.bytes += len(c.data)
	f.fireLocked()
}

// timeLocked sets when packet c arrives: after the link's delay and the given extra
// delay, but never before the previous packet.
func (f *oneWayPipe) timeLocked(c *packet, more time.Duration) {
	at := later(time.Now().Add(f.net.delayLocked(f.link)+more), f.last)
	c.at, f.last = at, at
}

// rerouteLocked holds in-flight packets if the link is cut, and otherwise releases them.
func (f *oneWayPipe) rerouteLocked(cut bool) {
	now := time.Now()
	more := time.Duration(f.net.rng.Int64N(int64(retransmit)))
	for i := range f.queue {
		c := &f.queue[i]
		switch {
		case cut && c.at.After(now):
			c.at = time.Time{}
		case !cut && c.at.IsZero():
			f.timeLocked(c, more)
		}
	}
	if cut {
		f.last = now
	}
	f.fireLocked()
}

type conn struct {
	host          *Host
	local, remote net.Addr
	in, out       *oneWayPipe
	peer          *conn

	// Guarded by the network's lock.
	err     error // set once this end is closed or reset
	dropped bool  // its process was killed
	lost    bool  // writes are discarded
	readBy  time.Time
	writeBy time.Time
}

// breakLocked fails both ends of the connection with ECONNRESET.
func (c *conn) breakLocked() {
	for _, end := range []*conn{c, c.peer} {
		if end.err == nil {
			end.err = syscall.ECONNRESET
		}
		end.in.fireLocked()
		end.out.fireLocked()
		delete(end.host.net.conns, end)
	}
}

func (c *conn) closeLocked(err error) {
	if c.err == nil {
		c.err = err
	}
	c.in.fireLocked()
	c.out.fireLocked()
}

func (c *conn) Read(b []byte) (int, error) {
	n := c.host.net
	for {
		n.mu.Lock()
		got, until, done, err := c.readLocked(b)
		if done {
			n.mu.Unlock()
			return got, err
		}
		changed := c.in.waitLocked()
		n.mu.Unlock()
		await(changed, until)
	}
}

// readLocked reads into b without blocking. If done is false, no data has arrived:
// retry when the connection's state changes, or at until if that is nonzero.
func (c *conn) readLocked(b []byte) (got int, until time.Time, done bool, err error) {
	if c.err != nil {
		return 0, until, true, c.err
	}
	now := time.Now()
	if !c.readBy.IsZero() {
		if !c.readBy.After(now) {
			return 0, until, true, os.ErrDeadlineExceeded
		}
		until = c.readBy
	}

	if len(c.in.queue) == 0 || c.in.queue[0].at.IsZero() {
		return 0, until, false, nil
	}
	head := &c.in.queue[0]
	switch {
	case head.at.After(now):
		if until.IsZero() || head.at.Before(until) {
			until = head.at
		}
		return 0, until, false, nil
	case head.end:
		return 0, until, true, io.EOF
	}

	got = copy(b, head.data)
	head.data = head.data[got:]
	c.in.bytes -= got
	if len(head.data) == 0 {
		c.in.queue = c.in.queue[1:]
	}
	c.in.fireLocked()
	return got, until, true, nil
}

// Write implements [net.Conn]. It blocks while the send buffer is full.
func (c *conn) Write(b []byte) (int, error) {
	n := c.host.net
	for {
		n.mu.Lock()
		done, err := c.writeLocked(b)
		if err != nil {
			n.mu.Unlock()
			return 0, err
		}
		if done {
			n.mu.Unlock()
			return len(b), nil
		}
		changed, until := c.out.waitLocked(), c.writeBy
		n.mu.Unlock()
		await(changed, until)
	}
}

func (c *conn) writeLocked(b []byte) (done bool, err error) {
	switch {
	case c.err != nil:
		return true, c.err
	case !c.writeBy.IsZero() && !c.writeBy.After(time.Now()):
		return true, os.ErrDeadlineExceeded
	case c.lost:
		return true, nil
	case c.peer.err != nil && !c.peer.dropped && !c.host.net.pathLocked(c.in.link).Cut:
		return true, syscall.EPIPE
	case c.out.bytes > 0 && c.out.bytes+len(b) > window:
		return false, nil
	}
	c.out.pushLocked(packet{data: slices.Clone(b)})
	if p := c.host.net.pathLocked(c.out.link); p.Severs > 0 && c.host.net.rng.IntN(100) < p.Severs {
		c.severLocked(p)
	}
	return true, nil
}

// maxResetDelay is how long a sender may take to notice a severed connection.
const maxResetDelay = 20 * time.Millisecond

// severLocked simulates a lost response by resetting only this end of the
// connection. The peer still receives the data already sent, followed by EOF, but
// anything that it writes is dropped.
func (c *conn) severLocked(p LinkConfig) {
	n := c.host.net
	n.severed++
	c.lost, c.peer.lost = true, true
	c.in.queue, c.in.bytes = nil, 0
	now, late := time.Now(), time.Duration(0)
	if p.Late > 0 {
		late = time.Duration(n.rng.Int64N(int64(p.Late)))
	}
	for i := range c.out.queue {
		if at := &c.out.queue[i].at; at.After(now) {
			*at = at.Add(late)
		}
	}
	c.out.last = c.out.last.Add(late)
	c.out.pushLocked(packet{end: true})
	time.AfterFunc(time.Duration(n.rng.Int64N(int64(maxResetDelay))), func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		c.closeLocked(syscall.ECONNRESET)
	})
}

// await blocks until changed is closed or the deadline passes. Zero means no deadline.
func await(changed <-chan struct{}, until time.Time) {
	if until.IsZero() {
		<-changed
		return
	}
	t := time.NewTimer(time.Until(until))
	defer t.Stop()
	select {
	case <-changed:
	case <-t.C:
	}
}

func (c *conn) Close() error {
	n := c.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.err != nil {
		return nil
	}
	c.out.pushLocked(packet{end: true})
	c.closeLocked(net.ErrClosed)
	if c.peer.err != nil {
		delete(n.conns, c)
		delete(n.conns, c.peer)
	}
	return nil
}

func (c *conn) LocalAddr() net.Addr { return c.local }

func (c *conn) RemoteAddr() net.Addr { return c.remote }

func (c *conn) SetDeadline(t time.Time) error {
	c.setDeadlines(&t, &t)
	return nil
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.setDeadlines(&t, nil)
	return nil
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	c.setDeadlines(nil, &t)
	return nil
}

func (c *conn) setDeadlines(read, write *time.Time) {
	n := c.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if read != nil {
		c.readBy = *read
		c.in.fireLocked()
	}
	if write != nil {
		c.writeBy = *write
		c.out.fireLocked()
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
