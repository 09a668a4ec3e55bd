//go:build unix

package harness

import (
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
)

// A ProxyNetwork routes traffic between nodes through one TCP proxy per ordered pair, so
// that tests can partition them. It is safe for concurrent use.
type ProxyNetwork struct {
	ids      []string
	links    map[nodePair]*tcpProxy       // by dialer and target
	blockers map[nodePair]*trafficBlocker // by direction of traffic
}

type nodePair struct{ from, to string }

// NewProxyNetwork starts proxies between the nodes. The caller must close the network.
func NewProxyNetwork(ids ...string) (*ProxyNetwork, error) {
	n := &ProxyNetwork{ids: ids, links: make(map[nodePair]*tcpProxy), blockers: make(map[nodePair]*trafficBlocker)}
	for p := range n.pairs() {
		n.blockers[p] = newTrafficBlocker()
	}
	for p := range n.pairs() {
		l, err := newTCPProxy(n.blockers[p], n.blockers[nodePair{p.to, p.from}])
		if err != nil {
			return nil, errors.Join(err, n.Close())
		}
		n.links[p] = l
	}
	return n, nil
}

func (n *ProxyNetwork) pairs() func(yield func(nodePair) bool) {
	return func(yield func(nodePair) bool) {
		for _, from := range n.ids {
			for _, to := range n.ids {
				if from != to && !yield(nodePair{from, to}) {
					return
				}
			}
		}
	}
}

// Address returns the address of the proxy between the two nodes, in that direction.
func (n *ProxyNetwork) Address(from, to string) string {
	return n.links[nodePair{from, to}].ln.Addr().String()
}

// SetAddress points a node's proxies at a new listen address.
func (n *ProxyNetwork) SetAddress(id, address string) {
	for p, l := range n.links {
		if p.to == id {
			l.setTarget(address)
		}
	}
}

// Cut delays all traffic in one direction until [ProxyNetwork.Heal]. No bytes are lost.
func (n *ProxyNetwork) Cut(from, to string) { n.blockers[nodePair{from, to}].block() }

// Isolate partitions a node in both directions.
func (n *ProxyNetwork) Isolate(id string) {
	for p, g := range n.blockers {
		if p.from == id || p.to == id {
			g.block()
		}
	}
}

// Reset closes a node's connections without blocking new ones.
func (n *ProxyNetwork) Reset(id string) {
	for p, l := range n.links {
		if p.from == id || p.to == id {
			l.reset()
		}
	}
}

// Heal ends all partitions.
func (n *ProxyNetwork) Heal() {
	for _, g := range n.blockers {
		g.unblock()
	}
}

// Close stops the proxies and waits for their goroutines.
func (n *ProxyNetwork) Close() error {
	var errs []error
	for _, l := range n.links {
		errs = append(errs, l.close())
	}
	return errors.Join(errs...)
}

// A trafficBlocker blocks one direction of traffic during a partition.
type trafficBlocker struct {
	mu        sync.Mutex
	unblocked chan struct{}
	isOpen    bool // the unblocked channel is closed
}

func newTrafficBlocker() *trafficBlocker {
	g := &trafficBlocker{unblocked: make(chan struct{})}
	g.unblock()
	return g
}

func (b *trafficBlocker) block() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.isOpen {
		b.unblocked, b.isOpen = make(chan struct{}), false
	}
}

func (b *trafficBlocker) unblock() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.isOpen {
		close(b.unblocked)
		b.isOpen = true
	}
}

// ready returns a channel that is closed once traffic may flow.
func (b *trafficBlocker) ready() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.unblocked
}

// A tcpProxy carries one node's connections to another.
type tcpProxy struct {
	ln            net.Listener
	forward, back *trafficBlocker // to and from the target

	wg sync.WaitGroup

	mu     sync.Mutex
	target string // "" until the node has an address
	conns  map[*proxiedConn]bool
	closed bool
}

func newTCPProxy(forward, back *trafficBlocker) (*tcpProxy, error) {
	ln, err := net.Listen("tcp", FreeAddress()) //nolint:noctx // does not block
	if err != nil {
		return nil, fmt.Errorf("harness: start proxy listener: %w", err)
	}
	l := &tcpProxy{ln: ln, forward: forward, back: back, conns: make(map[*proxiedConn]bool)}
	l.wg.Go(func() { // exits with the listener
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			l.wg.Go(func() { l.serve(conn) })
		}
	})
	return l, nil
}

func (p *tcpProxy) setTarget(address string) {
	p.mu.Lock()
	p.target = address
	p.mu.Unlock()
	p.reset()
}

func (p *tcpProxy) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for r := range p.conns {
		r.close()
	}
}

func (p *tcpProxy) close() error {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	err := p.ln.Close()
	p.reset()
	p.wg.Wait()
	return err
}

type proxiedConn struct {
	done chan struct{} // closed when either side has ended

	mu     sync.Mutex
	sides  []net.Conn
	closed bool
}

// add makes c close when r does. If r is already closed, add closes c and returns false.
func (r *proxiedConn) add(c net.Conn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		_ = c.Close()
		return false
	}
	r.sides = append(r.sides, c)
	return true
}

func (r *proxiedConn) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return
	}
	r.closed = true
	close(r.done)
	for _, c := range r.sides {
		_ = c.Close()
	}
}

func (p *tcpProxy) serve(conn net.Conn) {
	r := &proxiedConn{done: make(chan struct{})}
	r.add(conn)
	defer r.close()

	p.mu.Lock()
	target, closed := p.target, p.closed
	p.conns[r] = true
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		delete(p.conns, r)
		p.mu.Unlock()
	}()

	if closed || target == "" || !r.wait(p.forward) {
		return
	}
	to, err := net.Dial("tcp", target) //nolint:noctx // loopback does not block
	if err != nil || !r.add(to) {
		return
	}

	var back sync.WaitGroup
	back.Go(func() { r.copy(conn, to, p.back) })
	r.copy(to, conn, p.forward)
	back.Wait()
}

// wait blocks until g lets traffic pass. It returns false if r closes first.
func (r *proxiedConn) wait(g *trafficBlocker) bool {
	select {
	case <-g.ready():
		return true
	case <-r.done:
		return false
	}
}

func (r *proxiedConn) copy(to io.Writer, from io.Reader, g *trafficBlocker) {
	defer r.close()
	buf := make([]byte, 64<<10)
	for {
		n, err := from.Read(buf)
		if !r.wait(g) {
			return
		}
		if n > 0 {
			if _, err := to.Write(buf[:n]); err != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}
