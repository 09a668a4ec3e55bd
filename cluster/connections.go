package cluster

import (
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
)

// connSet tracks connections so that they can be closed together, which unblocks
// pending reads and writes.
type connSet struct {
	mu     sync.Mutex
	closed bool
	open   map[*trackedConn]bool
}

type trackedConn struct {
	net.Conn
	set *connSet
}

func (c *trackedConn) Close() error {
	c.set.mu.Lock()
	delete(c.set.open, c)
	c.set.mu.Unlock()

	return c.Conn.Close()
}

// track adds conn to the set. If the set is closed, it closes conn and returns nil.
func (c *connSet) track(conn net.Conn) net.Conn {
	tracked := &trackedConn{conn, c}

	c.mu.Lock()
	closed := c.closed
	if c.open == nil {
		c.open = make(map[*trackedConn]bool)
	}
	if !closed {
		c.open[tracked] = true
	}
	c.mu.Unlock()

	if closed {
		_ = conn.Close()
		return nil
	}
	return tracked
}

// close closes all current and future connections.
func (c *connSet) close() {
	c.mu.Lock()
	c.closed = true
	open := slices.Collect(maps.Keys(c.open))
	c.mu.Unlock()

	for _, conn := range open {
		_ = conn.Close()
	}
}

// frameWriter serializes the writing of messages to one peer connection.
type frameWriter struct {
	conn      net.Conn
	writeLock chansync.Mutex
	buf       []byte // guarded by writeLock
}

func newFrameWriter(conn net.Conn) *frameWriter {
	return &frameWriter{conn: conn, writeLock: chansync.NewMutex()}
}

const (
	// writeTimeout is how long a frame write may block before the connection is dropped.
	writeTimeout = 10 * time.Second

	// maxRetainedBuffer is the largest buffer reused for the next frame.
	maxRetainedBuffer = 256 << 10
)

// send writes a message to the peer and closes the connection on error.
func (f *frameWriter) send(kind frameKind, body msgpMarshaler) error {
	f.writeLock <- struct{}{}
	defer f.writeLock.Unlock()

	f.buf = appendFrame(f.buf[:0], kind, body)
	_ = f.conn.SetWriteDeadline(time.Now().Add(writeTimeout)) // Write reports any failure
	_, err := f.conn.Write(f.buf)

	if cap(f.buf) > maxRetainedBuffer {
		f.buf = nil
	}
	if err != nil {
		_ = f.conn.Close()
	}
	return err
}
