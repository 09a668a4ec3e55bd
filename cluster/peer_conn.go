package cluster

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"
)

// peerConn sends forwarded commands or queries to another node. If it fails, the
// outcome of pending requests is unknown.
type peerConn struct {
	node   *Node
	conn   net.Conn
	peer   string        // node ID
	closed chan struct{} // closed once err is set

	out *frameWriter

	mu      sync.Mutex
	err     error
	next    uint64
	pending map[uint64]chan *forwardResponse // by request ID

	clock clockOffsetEstimator // local clock relative to the peer's
}

func newPeerConn(n *Node, conn net.Conn, peer string) *peerConn {
	return &peerConn{
		node: n, conn: conn, peer: peer, out: newFrameWriter(conn), closed: make(chan struct{}), pending: make(map[uint64]chan *forwardResponse),
	}
}

// fail closes the connection. Pending requests get no reply.
func (r *peerConn) fail(err error) {
	r.mu.Lock()
	first := r.err == nil
	if first {
		r.err = err
		close(r.closed)
	}
	r.mu.Unlock()

	if first {
		_ = r.conn.Close()
	}
}

func (r *peerConn) isClosed() bool {
	select {
	case <-r.closed:
		return true
	default:
		return false
	}
}

func (r *peerConn) send(kind frameKind, body msgpMarshaler) error {
	err := r.out.send(kind, body)
	if err != nil {
		r.fail(err)
	}
	return err
}

// sendRequest sends req and returns a channel for the reply, which never arrives if
// the connection closes first.
func (r *peerConn) sendRequest(req *forwardRequest) (<-chan *forwardResponse, error) {
	response := make(chan *forwardResponse, 1)
	r.mu.Lock()
	if r.err != nil {
		defer r.mu.Unlock()
		return nil, r.err
	}
	r.next++
	req.ID = r.next
	r.pending[req.ID] = response
	r.mu.Unlock()

	return response, r.send(frameForwardRequest, req)
}

// roundTrip sends a read-only request and waits for the reply.
func (r *peerConn) roundTrip(ctx context.Context, req *forwardRequest) (*forwardResponse, error) {
	response, err := r.sendRequest(req)
	if err != nil {
		return nil, err
	}

	select {
	case reply := <-response:
		if reply.Failure != failNone {
			return nil, (&forwardedCommandResult{Failure: reply.Failure, Text: "peer could not serve the query"}).err()
		}
		return reply, nil
	case <-r.closed:
		return nil, r.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// readTimeout closes idle connections. Status frames keep a call stream alive.
const readTimeout = 10 * time.Second

func receiveFrame(conn net.Conn) (frameKind, []byte, error) {
	_ = conn.SetReadDeadline(time.Now().Add(readTimeout)) // the read reports any failure
	return readFrame(conn, maxFrame)
}

func (r *peerConn) read() {
	for {
		kind, body, err := receiveFrame(r.conn)
		if err == nil {
			err = r.handleFrame(kind, body)
		}
		if err != nil {
			r.fail(err)
			return
		}
	}
}

func (r *peerConn) handleFrame(kind frameKind, body []byte) error {
	switch kind { //nolint:exhaustive // only the dialer sends the other kinds
	case frameForwardResponse:
		reply := new(forwardResponse)
		if err := parseFrame(body, reply); err != nil {
			return err
		}
		r.mu.Lock()
		response := r.pending[reply.ID]
		delete(r.pending, reply.ID)
		r.mu.Unlock()
		if response != nil {
			response <- reply
		}
		return nil

	case frameStatusReply:
		var s statusReply
		if err := parseFrame(body, &s); err != nil {
			return err
		}
		now := r.node.cfg.Clock.Now().UnixNano()
		r.clock.add(s.Sent, s.Now, now)
		r.node.clocks.observe(r.peer, s.Elapsed, s.Now, now-s.Sent)
		if !s.Leads && !r.node.raftRunning() { // Raft is down and cannot report the change
			return ErrNotLeader
		}
		return nil
	}
	return fmt.Errorf("%w: unexpected frame type %d", errFrame, kind)
}

// statusInterval is the longest gap between status frames, well below
// contactTimeout and readTimeout.
const statusInterval = time.Second

func (r *peerConn) reportStatus() {
	n := r.node
	ticker := time.NewTicker(min(n.cfg.Heartbeat, statusInterval))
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
