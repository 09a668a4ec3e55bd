package cluster

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"
)

// remote is a connection to another node that answers requests: to the leader, through which a
// follower's calls go, or to any node whose host is asked. When it is lost, nobody knows what
// became of the requests that have no answer yet.
type remote struct {
	node   *Node
	conn   net.Conn
	peer   string        // ID of the other node
	closed chan struct{} // closed once err is set

	out *frames

	mu      sync.Mutex // guards all below
	err     error
	next    uint64
	pending map[uint64]chan *callsReply // by request

	clock offset // of this node's wall clock against the other's
}

func newRemote(n *Node, conn net.Conn, peer string) *remote {
	return &remote{
		node: n, conn: conn, peer: peer, out: newFrames(conn), closed: make(chan struct{}), pending: make(map[uint64]chan *callsReply),
	}
}

// fail ends the connection; all that is pending gets no answer.
func (r *remote) fail(err error) {
	r.mu.Lock()
	first := r.err == nil
	if first {
		r.err = err
		close(r.closed)
	}
	r.mu.Unlock()

	if first {
		_ = r.conn.Close() // both its users find out
	}
}

// ended reports whether the connection has ended.
func (r *remote) ended() bool {
	select {
	case <-r.closed:
		return true
	default:
		return false
	}
}

// send writes a frame.
func (r *remote) send(kind frameKind, body marshaler) error {
	err := r.out.send(kind, body)
	if err != nil {
		r.fail(err)
	}
	return err
}

// ask sends a request. Its answer comes by the channel, unless r is closed before.
func (r *remote) ask(req *callsRequest) (<-chan *callsReply, error) {
	answer := make(chan *callsReply, 1)
	r.mu.Lock()
	if r.err != nil {
		defer r.mu.Unlock()
		return nil, r.err
	}
	r.next++
	req.ID = r.next
	r.pending[req.ID] = answer
	r.mu.Unlock()

	return answer, r.send(frameCalls, req)
}

// await sends a request that changes nothing, and waits for the answer.
func (r *remote) await(ctx context.Context, req *callsRequest) (*callsReply, error) {
	answer, err := r.ask(req)
	if err != nil {
		return nil, err
	}

	select {
	case reply := <-answer:
		if reply.Failure != failNone {
			return nil, (&callOutcome{Failure: reply.Failure, Text: "it does not answer such questions now"}).err()
		}
		return reply, nil
	case <-r.closed:
		return nil, r.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// silence is how long nothing may come from a node that sends its status, or answers
// to one, several times a second.
const silence = 10 * time.Second

// hearFrame reads a frame from such a node.
func hearFrame(conn net.Conn) (frameKind, []byte, error) {
	_ = conn.SetReadDeadline(time.Now().Add(silence)) // a failing deadline shows as a failing read
	return readFrame(conn, maxFrame)
}

// read takes what comes until the connection ends.
func (r *remote) read() {
	for {
		kind, body, err := hearFrame(r.conn)
		if err == nil {
			err = r.take(kind, body)
		}
		if err != nil {
			r.fail(err)
			return
		}
	}
}

func (r *remote) take(kind frameKind, body []byte) error {
	switch kind { //nolint:exhaustive // the others come from whoever has dialed
	case frameAnswers:
		reply := new(callsReply)
		if err := parseFrame(body, reply); err != nil {
			return err
		}
		r.mu.Lock()
		answer := r.pending[reply.ID]
		delete(r.pending, reply.ID)
		r.mu.Unlock()
		if answer != nil {
			answer <- reply
		}
		return nil

	case frameStatusReply:
		var s statusReply
		if err := parseFrame(body, &s); err != nil {
			return err
		}
		now := r.node.cfg.Clock.Now().UnixNano()
		r.clock.add(s.Sent, s.Now, now)
		r.node.clocks.hear(r.peer, s.Elapsed, s.Now, now-s.Sent)
		if !s.Leads && !r.node.hears() { // raft would say so, if the log could be written
			return ErrNotLeader
		}
		return nil
	}
	return fmt.Errorf("%w: of kind %d", errFrame, kind)
}

// statusEvery is how often a node sends its status to the leader, at least. However slow the
// heartbeats are, that is well within fresh and silence.
const statusEvery = time.Second

// reportStatus sends this node's status until the connection ends.
func (r *remote) reportStatus() {
	n := r.node
	ticker := time.NewTicker(min(n.cfg.Heartbeat, statusEvery))
	defer ticker.Stop()

	for {
		offset, bound := r.clock.best()
		me := n.record()
		s := peerStatus{
			Incarnation: me.Incarnation, Applied: n.Applied(), Level: me.Level, Address: me.Address, Observer: me.Observer,
			Sent: n.cfg.Clock.Now().UnixNano(), Offset: offset, Error: bound, Drift: r.clock.drift(time.Now()),
			DiskFails: n.health.fault() != nil,
		}
		if r.send(frameStatus, &s) != nil {
			return
		}

		select {
		case <-ticker.C:
		case <-r.closed:
			return
		}
	}
}
