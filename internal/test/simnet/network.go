// Package simnet simulates a network in virtual time, with latency, partitions and broken
// connections. It does not import the scheduler, so that the tests of any package can use it.
package simnet

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
)

// A Network simulates TCP in virtual time. Within a connection it never loses,
// duplicates or reorders bytes, but it delays them, partitions directions and
// resets connections; see [LinkConfig]. It is safe for concurrent use.
type Network struct {
	mu          sync.Mutex // also guards all connections
	rng         *rand.Rand
	defaultPath LinkConfig
	links       map[networkLink]LinkConfig
	names       map[string]string
	listeners   map[string]*listener
	conns       map[*conn]struct{}
	silent      map[string]bool // powered-off hosts, which send no resets
	severed     int             // see LinkConfig.Severs
	changed     chan struct{}   // closed on the next topology change
}

type networkLink struct{ from, to string }

// A LinkConfig sets the latency and faults of traffic from one node to another.
type LinkConfig struct {
	Latency time.Duration // minimum delay; must be positive for time to advance
	Jitter  time.Duration // maximum random extra delay
	Cut     bool          // data is held until the partition heals

	// Severs is the percentage of writes after which the connection is reset for
	// the writer only. The data still arrives, delayed by up to Late, and responses
	// are lost.
	Severs int
	Late   time.Duration
}

// NewNetwork returns a network whose links use fallback until configured otherwise.
func NewNetwork(seed uint64, fallback LinkConfig) *Network {
	return &Network{
		rng: rand.New(rand.NewPCG(seed, 0x6e6574)), defaultPath: fallback,
		links: make(map[networkLink]LinkConfig), names: make(map[string]string), listeners: make(map[string]*listener),
		conns: make(map[*conn]struct{}), silent: make(map[string]bool), changed: make(chan struct{}),
	}
}

// SetPath configures the link from one node to another.
func (n *Network) SetPath(from, to string, p LinkConfig) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := networkLink{from, to}
	n.links[l] = p
	for c := range n.conns {
		if c.out.link == l {
			c.out.rerouteLocked(p.Cut)
		}
	}
	n.fireLocked()
}

// Path returns the configuration of the link from one node to another.
func (n *Network) Path(from, to string) LinkConfig {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.pathLocked(networkLink{from, to})
}

func (n *Network) pathLocked(l networkLink) LinkConfig {
	if p, ok := n.links[l]; ok {
		return p
	}
	return n.defaultPath
}

// SetCut blocks or unblocks traffic from one node to another.
func (n *Network) SetCut(from, to string, cut bool) {
	p := n.Path(from, to)
	p.Cut = cut
	n.SetPath(from, to, p)
}

// Heal restores the default configuration of all links.
func (n *Network) Heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.conns {
		c.out.rerouteLocked(false)
	}
	clear(n.links)
	n.fireLocked()
}

// Reset breaks each connection between two nodes, as a middlebox does.
func (n *Network) Reset(a, b string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.conns {
		if c.out.link == (networkLink{a, b}) || c.out.link == (networkLink{b, a}) {
			c.breakLocked()
		}
	}
}

// SetName points a name at an address, like a DNS record.
func (n *Network) SetName(name, addr string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.names[name] = addr
}

// Severed returns how many connections were randomly reset; see [LinkConfig].Severs.
func (n *Network) Severed() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.severed
}

func (n *Network) fireLocked() {
	close(n.changed)
	n.changed = make(chan struct{})
}

func (n *Network) delayLocked(l networkLink) time.Duration {
	p := n.pathLocked(l)
	d := p.Latency
	if p.Jitter > 0 {
		d += time.Duration(n.rng.Int64N(int64(p.Jitter)))
	}
	return max(d, time.Microsecond)
}

// A Host is one process's view of the network. It implements cluster.Network.
type Host struct {
	net  *Network
	node string
	dead bool // guarded by net.mu
}

// Host returns the network endpoint for a new process of node, and resets
// connections to the node's killed processes.
func (n *Network) Host(node string) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.silent, node)
	for c := range n.conns {
		if c.out.link.to == node && c.peer.dropped {
			c.breakLocked()
		}
	}
	n.fireLocked()
	return &Host{net: n, node: node}
}

// Kill closes the process's connections and listeners, and peers see a connection
// reset. If machine is true, it simulates power loss instead: peers are not notified.
func (h *Host) Kill(machine bool) {
	n := h.net
	n.mu.Lock()
	defer n.mu.Unlock()
	h.dead = true
	if machine {
		n.silent[h.node] = true
	}
	for addr, l := range n.listeners {
		if l.host == h {
			l.closeLocked()
			delete(n.listeners, addr)
		}
	}

	for c := range n.conns {
		if c.host != h {
			continue
		}
		c.dropped = true
		if machine {
			c.out.rerouteLocked(true)
			c.closeLocked(net.ErrClosed)
		} else {
			c.breakLocked()
		}
	}

	n.fireLocked()
}

// Listen listens on addr.
func (h *Host) Listen(addr string) (net.Listener, error) {
	n := h.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if h.dead {
		return nil, net.ErrClosed
	}
	if n.listeners[addr] != nil {
		return nil, fmt.Errorf("sim: listen %s: %w", addr, syscall.EADDRINUSE)
	}
	const backlog = 128 // a typical somaxconn
	l := &listener{host: h, at: addr, queue: make(chan net.Conn, backlog), closed: make(chan struct{})}
	n.listeners[addr] = l
	n.fireLocked()
	return l, nil
}

const connectTimeout = 20 * time.Second

// Dial connects to an address or a name.
func (h *Host) Dial(ctx context.Context, addr string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	for {
		wait, delay, err := h.connect(addr)
		if err != nil {
			return nil, err
		}
		if delay == 0 {
			select {
			case <-wait:
				continue
			case <-ctx.Done():
			}
		} else if clock.Sleep(ctx, delay) {
			if c, err := h.establish(addr); c != nil || err != nil {
				return c, err
			}
			continue
		}
		return nil, fmt.Errorf("sim: dial %s: %w", addr, os.ErrDeadlineExceeded)
	}
}

// connect starts a connection attempt and returns the handshake delay. If the target
// is unreachable, it instead returns a channel that signals when to retry.
func (h *Host) connect(addr string) (wait <-chan struct{}, delay time.Duration, err error) {
	n := h.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if h.dead {
		return nil, 0, net.ErrClosed
	}
	l := n.findLocked(addr)
	if l == nil {
		for node := range n.silent {
			if node != h.node { // the address may belong to this powered-off host
				return n.changed, 0, nil
			}
		}
		return nil, n.defaultPath.Latency, nil
	}
	there, back := networkLink{h.node, l.host.node}, networkLink{l.host.node, h.node}
	if n.pathLocked(there).Cut || n.pathLocked(back).Cut {
		return n.changed, 0, nil
	}
	return nil, n.delayLocked(there) + n.delayLocked(back), nil
}

func (n *Network) findLocked(addr string) *listener {
	if to, ok := n.names[addr]; ok {
		addr = to
	}
	return n.listeners[addr]
}

// establish connects to the listener at addr. It returns nil, nil if the link was
// partitioned during the handshake delay.
func (h *Host) establish(addr string) (net.Conn, error) {
	n := h.net
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.findLocked(addr)
	switch {
	case h.dead:
		return nil, net.ErrClosed
	case l == nil:
		return nil, fmt.Errorf("sim: dial %s: %w", addr, syscall.ECONNREFUSED)
	}

	there, back := networkLink{h.node, l.host.node}, networkLink{l.host.node, h.node}
	if n.pathLocked(there).Cut || n.pathLocked(back).Cut {
		return nil, nil
	}
	near := &conn{host: h, local: simAddr(h.node + ":dialed"), remote: simAddr(l.at)}
	far := &conn{host: l.host, local: simAddr(l.at), remote: near.local}
	near.out, far.out = &oneWayPipe{net: n, link: there}, &oneWayPipe{net: n, link: back}
	near.in, far.in = far.out, near.out
	near.peer, far.peer = far, near
	select {
	case l.queue <- far:
	default:
		return nil, fmt.Errorf("sim: dial %s: %w", addr, syscall.ECONNREFUSED)
	}

	n.conns[near], n.conns[far] = struct{}{}, struct{}{}
	return near, nil
}

type listener struct {
	host   *Host
	at     string
	queue  chan net.Conn
	closed chan struct{}
	over   bool // guarded by net.mu
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.queue:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	n := l.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	l.closeLocked()
	if n.listeners[l.at] == l {
		delete(n.listeners, l.at)
	}
	n.fireLocked()
	return nil
}

func (l *listener) closeLocked() {
	if l.over {
		return
	}
	l.over = true
	close(l.closed)
	for {
		select {
		case c := <-l.queue:
			c.(*conn).breakLocked()
		default:
			return
		}
	}
}

func (l *listener) Addr() net.Addr { return simAddr(l.at) }

type simAddr string

func (simAddr) Network() string  { return "sim" }
func (a simAddr) String() string { return string(a) }
