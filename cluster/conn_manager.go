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

// handshakeTime bounds the making of a connection, from dialing to the welcome.
const handshakeTime = 5 * time.Second

// links are a node's connections to others.
type links struct {
	node    *Node
	cfg     *Config
	network Network
	ln      net.Listener
	address string // at which others reach this node
	process string // random: tells two processes with one node ID apart

	anonymous *tls.Certificate // of a node that was given none, else nil
	strangers strangers

	ctx  context.Context //nolint:containedctx // ends with the node
	stop context.CancelFunc
	work sync.WaitGroup // the acceptor and the handlers of accepted connections

	open connections // TLS is above them: its farewell could take time

	mu        sync.Mutex                // guards all below
	heard     map[string]string         // address by node ID, as nodes have said themselves
	failed    map[string]string         // address by node ID at which it was last not found
	leads     string                    // who leads, by the word of the node that was last dialed and knew
	processes map[string]identity       // by node ID, the last that was let in
	questions map[string]*peerQuestions // by node ID
	layer     *layer                    // of the raft that runs; nil if none does
}

// listen begins to accept connections. They are refused, or wait, as long as the
// node cannot use them.
func (n *Node) listen() error {
	cfg := n.cfg.Cluster
	l := &links{
		node: n, cfg: cfg, network: cfg.Network, process: uuid.NewString(),
		heard: make(map[string]string), failed: make(map[string]string), processes: make(map[string]identity), questions: make(map[string]*peerQuestions),
	}

	if l.network == nil {
		l.network = tcp{}
	}
	if cfg.TLS == nil {
		own, err := anonymous()
		if err != nil {
			return err
		}
		l.anonymous = own
	}

	ln, err := l.network.Listen(cfg.Bind)
	if err != nil {
		return fmt.Errorf("listen on %s: %w", cfg.Bind, err)
	}
	l.ln = ln
	if l.address = cfg.Advertise; l.address == "" {
		l.address = ln.Addr().String()
	}

	l.ctx, l.stop = context.WithCancel(context.Background()) //nolint:forbidigo // of the node's life
	n.links = l                                              // before anybody can come in by it
	l.work.Go(l.accept)
	return nil
}

// close ends all connections and waits for those who serve them.
func (l *links) close() error {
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

// addresses returns where a node may be reached, in the order to try: where this
// node was configured to find it, where it said it was, where the state knows it.
// One at which it was last not found comes last: a node may have moved though it is
// configured elsewhere, and may be configured so because what it says is wrong.
func (l *links) addresses(id string) []string {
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
	heard, failed := l.heard[id], l.failed[id]
	l.mu.Unlock()
	add(heard)

	rec, _ := l.node.replica.meta().Node(id)
	add(rec.Address)

	if at := slices.Index(list, failed); at >= 0 {
		list = append(slices.Delete(list, at, at+1), failed)
	}
	return list
}

// lookUp returns the likeliest address of a node, "" if none is known.
func (l *links) lookUp(id string) string {
	if id == l.node.cfg.ID {
		return l.address
	}
	if list := l.addresses(id); len(list) > 0 {
		return list[0]
	}
	return ""
}

// hear notes where a node says it is.
func (l *links) hear(id, address string) {
	if id == "" || address == "" || id == l.node.cfg.ID {
		return
	}
	l.mu.Lock()
	l.heard[id] = address
	l.mu.Unlock()
}

// dial connects to a node by its ID, at the first of its addresses where it is.
func (l *links) dial(ctx context.Context, id string, kind streamKind) (net.Conn, error) {
	err := fmt.Errorf("no address of node %q is known", id)
	for _, address := range l.addresses(id) {
		var conn net.Conn
		var w welcome
		conn, w, err = l.dialAddress(ctx, address, id, kind)

		if w.From == id { // it is there, whether or not it takes the connection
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

// dialAddress connects to an address and presents this node. id is the node that
// is expected there, "" if any may be. Of a connection that was refused, the welcome
// says more.
func (l *links) dialAddress(ctx context.Context, address, id string, kind streamKind) (net.Conn, welcome, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTime)
	defer cancel()
	var w welcome
	conn, err := l.connect(ctx, address)
	if err != nil {
		return nil, w, &dialError{address, err}
	}

	// Everything up to the welcome has one bound: a peer that accepts and says nothing must not hold
	// up whoever dials, nor the node's end.
	release := boundBy(ctx, conn)
	if err = l.meet(ctx, conn, true); err == nil {
		h := l.present(kind)
		h.To = id
		_, err = conn.Write(appendFrame(nil, frameHello, &h))
	}
	if err == nil {
		err = expectFrame(conn, maxHello, frameWelcome, &w)
	}
	if err == nil {
		err = w.refusal(address)
	}

	if !release() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		_ = conn.Close() // the first error says more
		return nil, w, &dialError{address, err}
	}

	l.hear(w.Leader, w.LeaderAddress)
	if w.Leader != "" {
		l.mu.Lock()
		l.leads = w.Leader
		l.mu.Unlock()
	}
	return conn, w, nil
}

// boundBy makes what is read from and written to conn fail when ctx ends, until the
// returned function is called. That reports false if it came too late.
func boundBy(ctx context.Context, conn net.Conn) (release func() bool) {
	return context.AfterFunc(ctx, func() {
		_ = conn.SetDeadline(time.Unix(1, 0)) // a closed connection fails anyway
	})
}

// connect makes a connection that ends with the node. Nothing has been said on it yet.
func (l *links) connect(ctx context.Context, address string) (*tls.Conn, error) {
	raw, err := l.network.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	conn := l.open.hold(raw)
	if conn == nil {
		return nil, ErrClosed
	}
	return tls.Client(conn, l.clientTLS(address)), nil
}

// present is this node's hello.
func (l *links) present(kind streamKind) hello {
	n := l.node
	return hello{
		Stream: uint8(kind), Cluster: n.replica.meta().Cluster, From: n.cfg.ID, Incarnation: n.incarnation, Process: l.process, Address: l.address,
	}
}

// accept serves the listener until it is closed.
func (l *links) accept() {
	for wait := time.Duration(0); ; {
		conn, err := l.ln.Accept()
		if err == nil {
			wait = 0
			l.work.Go(func() { l.welcome(conn) })
			continue
		}
		if l.ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
			return
		}

		// The process may be out of file descriptors, which passes.
		wait = min(max(2*wait, 10*time.Millisecond), time.Second)
		l.node.log.Warn("port does not accept", keyError, err)
		clock.Sleep(l.ctx, wait)
	}
}

// welcome answers the hello of an accepted connection and hands it to whom it is
// for.
func (l *links) welcome(raw net.Conn) {
	held := l.open.hold(raw)
	if held == nil {
		return
	}
	conn := tls.Server(held, l.serverTLS())
	h, ok := l.greet(conn)
	if !ok {
		_ = conn.Close() // the dialer has been told why
		return
	}
	l.serve(conn, h)
}

// greet finds out who has dialed, and answers. It reports whether the connection is
// taken.
func (l *links) greet(conn *tls.Conn) (*hello, bool) {
	ctx, cancel := context.WithTimeout(l.ctx, handshakeTime)
	defer cancel()
	release := boundBy(ctx, conn)
	h, err := l.identify(ctx, conn)
	if err != nil {
		l.node.log.Debug("connection refused", keyPeer, conn.RemoteAddr().String(), keyError, err)
		return nil, false
	}

	w := l.judge(h)
	w.Now, w.Elapsed = l.node.cfg.Clock.Now().UnixNano(), l.node.clocks.tell()
	_, err = conn.Write(appendFrame(nil, frameWelcome, &w))
	return h, release() && err == nil && w.Refusal == accepted && streamKind(h.Stream) != streamProbe
}

// identify reads the hello of one who belongs to the cluster. Nobody else learns anything
// of it.
func (l *links) identify(ctx context.Context, conn *tls.Conn) (*hello, error) {
	l.strangers.add(conn.NetConn())
	defer l.strangers.remove(conn.NetConn())
	if err := l.meet(ctx, conn, false); err != nil {
		return nil, err
	}

	h := new(hello)
	if err := expectFrame(conn, maxHello, frameHello, h); err != nil {
		return nil, err
	}

	err := l.certified(conn, h)
	if err != nil {
		w := welcome{Refusal: refusedCertificate, Text: err.Error()}
		_, _ = conn.Write(appendFrame(nil, frameWelcome, &w)) // the first error says more
	}
	return h, err
}

// serve hands a connection over. It returns when the connection is done with, or
// is another's.
func (l *links) serve(conn net.Conn, h *hello) {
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
	case streamProbe: // has been answered
	case streamQuestions:
		l.node.cfg.serveQuestions(conn)
	case streamSession:
		if serve := l.node.cfg.OnSession; serve != nil {
			serve(l.ctx, conn, h.From)
		}
	}

	_ = conn.Close()
}

// DialLeader makes a connection for a worker session with the node that leads, if
// that is another one. Errors: [ErrNotLeader] if none is known.
func (n *Node) DialLeader(ctx context.Context) (net.Conn, error) {
	id, _ := n.leader()
	if id == "" || id == n.cfg.ID || n.links == nil {
		return nil, ErrNotLeader
	}
	return n.links.dial(ctx, id, streamSession)
}

// raftTransport is raft's own transport, over these links.
func (l *links) raftTransport() raft.Transport {
	return raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: l.newLayer(), MaxPool: 3, MaxRPCsInFlight: 1, Timeout: 10 * l.node.cfg.Heartbeat,
		Logger: newRaftLogger(l.node.log), MsgpackUseNewTimeFormat: true,
	})
}
