package cluster

import (
	"context"
	"net"
	"time"

	"github.com/hashicorp/raft"
)

// raftStreamLayer implements [raft.StreamLayer]. Raft addresses are node IDs, resolved
// on every dial.
type raftStreamLayer struct {
	links *connManager
	conns chan net.Conn
	ctx   context.Context //nolint:containedctx // canceled with Raft to abort dials
	end   context.CancelFunc

	open connSet // dialed and accepted
}

func (l *connManager) newLayer() *raftStreamLayer {
	y := &raftStreamLayer{links: l, conns: make(chan net.Conn)}
	y.ctx, y.end = context.WithCancel(l.ctx)
	l.mu.Lock()
	l.layer = y
	l.mu.Unlock()
	return y
}

// offer passes a connection to Raft, or closes it if Raft has stopped.
func (y *raftStreamLayer) offer(conn net.Conn) {
	c := y.open.track(conn)
	if c == nil {
		return
	}

	select {
	case y.conns <- c:
	case <-y.ctx.Done():
		_ = c.Close()
	}
}

func (y *raftStreamLayer) Accept() (net.Conn, error) {
	select {
	case c := <-y.conns:
		return c, nil
	case <-y.ctx.Done():
		return nil, net.ErrClosed
	}
}

// Close implements [net.Listener]. It also closes Raft's connections, on which Raft
// would otherwise wait for a frozen peer.
func (y *raftStreamLayer) Close() error {
	y.end()
	y.open.close()

	y.links.mu.Lock()
	if y.links.layer == y {
		y.links.layer = nil
	}
	y.links.mu.Unlock()
	return nil
}

func (y *raftStreamLayer) Addr() net.Addr { return nodeAddr(y.links.node.cfg.ID) }

func (y *raftStreamLayer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(y.ctx, timeout)
	defer cancel()
	conn, err := y.links.dial(ctx, string(to), streamRaft)
	if err != nil {
		return nil, err
	}

	if c := y.open.track(conn); c != nil {
		return c, nil
	}
	return nil, net.ErrClosed
}

type nodeAddr string

func (nodeAddr) Network() string  { return "node" }
func (a nodeAddr) String() string { return string(a) }
