package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/internal/clock"
)

// handshakeTimeout limits the time to dial a peer and complete the handshake.
const handshakeTimeout = 5 * time.Second

// connManager dials, accepts and authenticates a node's peer connections.
type connManager struct {
	node    *Node
	cfg     *Config
	network Network
	ln      net.Listener
	address string // advertised address
	process string // random ID of this process

	selfSigned *tls.Certificate // nil if TLS is configured
	handshakes pendingHandshakes

	ctx  context.Context //nolint:containedctx // the node's lifetime
	stop context.CancelFunc
	work sync.WaitGroup // accept loop and connection handlers

	open connSet // raw connections, since closing TLS can block

	mu         sync.Mutex
	advertised map[string]string         // self-reported address by node ID
	failed     map[string]string         // last failed address by node ID
	leaderHint string                    // leader most recently named by a peer
	processes  map[string]peerIdentity   // last accepted process by node ID
	queries    map[string]*peerQueryConn // by node ID
	layer      *raftStreamLayer          // nil while Raft is not running
}

// listen starts accepting connections. They are rejected or delayed until the node
// can serve them.
func (n *Node) listen() error {
	cfg := n.cfg.Cluster
	l := &connManager{
		node: n, cfg: cfg, network: cfg.Network, process: uuid.NewString(),
		advertised: make(map[string]string), failed: make(map[string]string), processes: make(map[string]peerIdentity), queries: make(map[string]*peerQueryConn),
	}

	if l.network == nil {
		l.network = tcpNetwork{}
	}
	if cfg.TLS == nil {
		own, err := selfSignedCert()
		if err != nil {
			return err
		}
		l.selfSigned = own
	}

	ln, err := l.network.Listen(cfg.Bind)
	if err != nil {
		return fmt.Errorf("listen on %s: %w", cfg.Bind, err)
	}
	l.ln = ln
	if l.address = cfg.Advertise; l.address == "" {
		l.address = ln.Addr().String()
	}

	l.ctx, l.stop = context.WithCancel(context.Background()) //nolint:forbidigo // root of the node's context
	n.conns = l                                              // handlers read this
	l.work.Go(l.accept)
	return nil
}

// close closes all connections and waits for their handlers.
func (l *connManager) close() error {
	l.mu.Lock()
	l.stop()
	l.mu.Unlock()
	err := l.ln.Close()
	l.open.close()
	l.work.Wait()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// addresses returns the addresses to try for a node, in order: the one in Peers,
// the one the node last advertised, and the one in the replicated state. Any may be
// outdated, so the address that failed most recently is moved to the end.
func (l *connManager) addresses(id string) []string {
	var list []string
	add := func(address string) {
		if address != "" && !slices.Contains(list, address) {
			list = append(list, address)
		}
	}

	if id == l.node.cfg.ID {
		add(l.address)
	}
	for _, p := range l.cfg.Peers {
		if p.ID == id {
			add(p.Address)
		}
	}

	l.mu.Lock()
	reported, failed := l.advertised[id], l.failed[id]
	l.mu.Unlock()
	add(reported)

	rec, _ := l.node.replica.meta().Node(id)
	add(rec.Address)

	if at := slices.Index(list, failed); at >= 0 {
		list = append(slices.Delete(list, at, at+1), failed)
	}
	return list
}

func (l *connManager) lookUp(id string) string {
	if id == l.node.cfg.ID {
		return l.address
	}
	if list := l.addresses(id); len(list) > 0 {
		return list[0]
	}
	return ""
}

func (l *connManager) recordAddress(id, address string) {
	if id == "" || address == "" || id == l.node.cfg.ID {
		return
	}
	l.mu.Lock()
	l.advertised[id] = address
	l.mu.Unlock()
}

// dial tries a node's addresses until that node responds.
func (l *connManager) dial(ctx context.Context, id string, kind streamKind) (net.Conn, error) {
	err := fmt.Errorf("no known address for node %q", id)
	for _, address := range l.addresses(id) {
		var conn net.Conn
		var w handshakeResponse
		conn, w, err = l.dialAddress(ctx, address, id, kind)

		if w.From == id { // right node, even if it rejected the connection
			return conn, err
		}
		l.mu.Lock()
		l.failed[id] = address
		l.mu.Unlock()
		if ctx.Err() != nil {
			break
		}
	}
	return nil, err
}

// dialAddress connects to address and performs the handshake. id is the expected
// node, or "" for any. The peer's response is returned even if it is a rejection.
func (l *connManager) dialAddress(ctx context.Context, address, id string, kind streamKind) (net.Conn, handshakeResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	var w handshakeResponse
	conn, err := l.connect(ctx, address)
	if err != nil {
		return nil, w, &dialError{address, err}
	}

	// A peer that accepts and stays silent must not block the caller or shutdown.
	release := interruptOnDone(ctx, conn)
	if err = l.authenticate(ctx, conn, true); err == nil {
		h := l.newHello(kind)
		h.To = id
		_, err = conn.Write(appendFrame(nil, frameHandshakeRequest, &h))
	}
	if err == nil {
		err = expectFrame(conn, maxHello, frameHandshakeResponse, &w)
	}
	if err == nil {
		err = w.err(address)
	}
	if w.Rejection == rejectedReplaced {
		l.node.fence(w.Text)
	}

	if !release() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		_ = conn.Close()
		return nil, w, &dialError{address, err}
	}

	l.recordAddress(w.Leader, w.LeaderAddress)
	if w.Leader != "" {
		l.mu.Lock()
		l.leaderHint = w.Leader
		l.mu.Unlock()
	}
	return conn, w, nil
}

// interruptOnDone makes I/O on conn fail once ctx is done. Calling release stops
// watching ctx; it returns false if conn was already interrupted.
func interruptOnDone(ctx context.Context, conn net.Conn) (release func() bool) {
	return context.AfterFunc(ctx, func() {
		_ = conn.SetDeadline(time.Unix(1, 0)) // fails only if conn is closed
	})
}

// connect opens a tracked connection without starting the handshake.
func (l *connManager) connect(ctx context.Context, address string) (*tls.Conn, error) {
	raw, err := l.network.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	conn := l.open.track(raw)
	if conn == nil {
		return nil, ErrClosed
	}
	return tls.Client(conn, l.clientTLS(address)), nil
}

func (l *connManager) newHello(kind streamKind) handshakeRequest {
	n := l.node
	return handshakeRequest{
		Stream: uint8(kind), Cluster: n.replica.meta().Cluster, From: n.cfg.ID, Incarnation: n.incarnation, Process: l.process, Address: l.address,
	}
}

func (l *connManager) accept() {
	for wait := time.Duration(0); ; {
		conn, err := l.ln.Accept()
		if err == nil {
			wait = 0
			l.work.Go(func() { l.handleConn(conn) })
			continue
		}
		if l.ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
			return
		}

		// Back off: the process may be temporarily out of file descriptors.
		wait = min(max(2*wait, 10*time.Millisecond), time.Second)
		l.node.log.Warn("failed to accept peer connection", keyError, err)
		clock.Sleep(l.ctx, wait)
	}
}

func (l *connManager) handleConn(raw net.Conn) {
	held := l.open.track(raw)
	if held == nil {
		return
	}
	conn := tls.Server(held, l.serverTLS())
	h, ok := l.handshake(conn)
	if !ok {
		_ = conn.Close()
		return
	}
	l.serve(conn, h)
}

// handshake authenticates and authorizes a dialer, and reports whether to serve the
// connection.
func (l *connManager) handshake(conn *tls.Conn) (*handshakeRequest, bool) {
	ctx, cancel := context.WithTimeout(l.ctx, handshakeTimeout)
	defer cancel()
	release := interruptOnDone(ctx, conn)
	h, err := l.identify(ctx, conn)
	if err != nil {
		l.node.log.Debug("peer connection rejected", keyPeer, conn.RemoteAddr().String(), keyError, err)
		return nil, false
	}

	w := l.authorize(h)
	w.Now, w.Elapsed = l.node.cfg.Clock.Now().UnixNano(), l.node.clocks.shareable()
	_, err = conn.Write(appendFrame(nil, frameHandshakeResponse, &w))
	return h, release() && err == nil && w.Rejection == accepted && streamKind(h.Stream) != streamProbe
}

// identify authenticates an incoming connection and reads its handshake request,
// without revealing anything about the cluster.
func (l *connManager) identify(ctx context.Context, conn *tls.Conn) (*handshakeRequest, error) {
	l.handshakes.add(conn.NetConn())
	defer l.handshakes.remove(conn.NetConn())
	if err := l.authenticate(ctx, conn, false); err != nil {
		return nil, err
	}

	h := new(handshakeRequest)
	if err := expectFrame(conn, maxHello, frameHandshakeRequest, h); err != nil {
		return nil, err
	}

	err := l.verifyCertificate(conn, h)
	if err != nil {
		w := handshakeResponse{Rejection: rejectedCertificate, Text: err.Error()}
		_, _ = conn.Write(appendFrame(nil, frameHandshakeResponse, &w))
	}
	return h, err
}

// serve routes a peer connection to the handler for its purpose. It blocks until
// the connection ends or Raft takes it over.
func (l *connManager) serve(conn net.Conn, h *handshakeRequest) {
	switch streamKind(h.Stream) {
	case streamRaft:
		l.mu.Lock()
		to := l.layer
		l.mu.Unlock()
		if to != nil {
			to.offer(conn)
			return
		}
	case streamCalls:
		l.node.serveCalls(conn, h.From)
	case streamJoin:
		l.node.membership.serve(conn, h)
	case streamProbe: // the handshake was the whole exchange
	case streamQueries:
		l.node.cfg.serveQueries(conn)
	case streamSession:
		if serve := l.node.cfg.OnSession; serve != nil {
			serve(l.ctx, conn, h.From)
		}
	}

	_ = conn.Close()
}

// DialLeader opens a worker session connection to the leader. It returns
// [ErrNotLeader] if no other node is known to lead.
func (n *Node) DialLeader(ctx context.Context) (net.Conn, error) {
	id, _ := n.leader()
	if id == "" || id == n.cfg.ID || n.conns == nil {
		return nil, ErrNotLeader
	}
	return n.conns.dial(ctx, id, streamSession)
}

func (l *connManager) raftTransport() raft.Transport {
	return raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: l.newLayer(), MaxPool: 3, MaxRPCsInFlight: 1, Timeout: 10 * l.node.cfg.Heartbeat,
		Logger: newRaftLogger(l.node.log), MsgpackUseNewTimeFormat: true,
	})
}
