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
	manager *connManager
	conns   chan net.Conn
	ctx     context.Context //nolint:containedctx // canceled with Raft to abort dials
	cancel  context.CancelFunc

	open connSet // dialed and accepted
}

func (m *connManager) newStreamLayer() *raftStreamLayer {
	layer := &raftStreamLayer{manager: m, conns: make(chan net.Conn)}
	layer.ctx, layer.cancel = context.WithCancel(m.ctx)
	m.mu.Lock()
	m.layer = layer
	m.mu.Unlock()
	return layer
}

// offer passes a connection to Raft, or closes it if Raft has stopped.
func (s *raftStreamLayer) offer(conn net.Conn) {
	c := s.open.track(conn)
	if c == nil {
		return
	}

	select {
	case s.conns <- c:
	case <-s.ctx.Done():
		_ = c.Close()
	}
}

func (s *raftStreamLayer) Accept() (net.Conn, error) {
	select {
	case c := <-s.conns:
		return c, nil
	case <-s.ctx.Done():
		return nil, net.ErrClosed
	}
}

// Close implements [net.Listener]. It also closes Raft's connections, on which Raft
// would otherwise wait for a frozen peer.
func (s *raftStreamLayer) Close() error {
	s.cancel()
	s.open.close()

	s.manager.mu.Lock()
	if s.manager.layer == s {
		s.manager.layer = nil
	}
	s.manager.mu.Unlock()
	return nil
}

func (s *raftStreamLayer) Addr() net.Addr { return nodeAddr(s.manager.node.cfg.ID) }

func (s *raftStreamLayer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.ctx, timeout)
	defer cancel()
	conn, err := s.manager.dial(ctx, string(to), streamRaft)
	if err != nil {
		return nil, err
	}

	if c := s.open.track(conn); c != nil {
		return c, nil
	}
	return nil, net.ErrClosed
}

type nodeAddr string

func (nodeAddr) Network() string  { return "node" }
func (a nodeAddr) String() string { return string(a) }
