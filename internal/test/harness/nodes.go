//go:build unix

package harness

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"sync"

	"github.com/escapement-go/scheduler/cluster"
)

// NodeArgs holds the arguments of a node process.
type NodeArgs struct {
	ID         string
	Dir        string
	Generation int // unique across all processes of the cluster
	Bind       string
	Peers      []cluster.Peer
	Extra      json.RawMessage // role-specific options
}

// Config returns the node's cluster configuration, with default timeouts.
func (a *NodeArgs) Config() cluster.Config {
	return cluster.Config{ID: a.ID, Bind: a.Bind, Peers: a.Peers, Secret: "shared secret of the harness cluster"}
}

// ProcessCluster manages the processes of one cluster, each with its own data
// directory. Without a ProxyNetwork they connect directly on fixed ports.
type ProcessCluster struct {
	*ProxyNetwork
	ids       []string
	fixed     map[string]string // addresses used without a ProxyNetwork
	dir, role string
	extra     json.RawMessage
	onReport  func(id string, generation int, line []byte)

	mu      sync.Mutex
	program string // "" for the current binary
	started int
	alive   map[string]*Process
}

// NewProcessCluster creates a cluster without starting it. onReport is called on one
// goroutine per node.
func NewProcessCluster(dir, role string, extra any, onReport func(id string, generation int, line []byte), ids ...string) (*ProcessCluster, error) {
	raw, err := json.Marshal(extra)
	if err != nil {
		return nil, err
	}
	n := &ProcessCluster{ids: ids, dir: dir, role: role, extra: raw, onReport: onReport, alive: make(map[string]*Process)}
	n.fixed = make(map[string]string, len(ids))
	for _, id := range ids {
		n.fixed[id] = FreeAddress()
	}
	return n, nil
}

// InsertProxies routes traffic through a new ProxyNetwork, replacing any previous one. All
// addresses change, so no node may be running.
func (n *ProcessCluster) InsertProxies() error {
	if n.ProxyNetwork != nil {
		if err := n.ProxyNetwork.Close(); err != nil {
			return err
		}
	}
	between, err := NewProxyNetwork(n.ids...)
	n.ProxyNetwork = between
	return err
}

// Use sets the binary for nodes started later; "" selects the current one.
func (n *ProcessCluster) Use(program string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.program = program
}

// Start starts a node. Behind a proxy network ([ProxyNetwork]) it gets a new port.
func (n *ProcessCluster) Start(id string) (*Process, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.started++
	generation := n.started

	args := NodeArgs{ID: id, Dir: filepath.Join(n.dir, id), Generation: generation, Bind: n.fixed[id], Extra: n.extra}
	if n.ProxyNetwork != nil {
		args.Bind = FreeAddress()
		n.SetAddress(id, args.Bind)
	}

	for _, peer := range n.ids {
		address := n.fixed[peer]
		if peer == id {
			address = args.Bind
		} else if n.ProxyNetwork != nil {
			address = n.Address(id, peer)
		}
		args.Peers = append(args.Peers, cluster.Peer{ID: peer, Address: address})
	}

	p, err := Spawn(n.program, n.role, args, func(line []byte) { n.onReport(id, generation, line) })
	if err != nil {
		return nil, fmt.Errorf("harness: node %s: %w", id, err)
	}
	n.alive[id] = p
	return p, nil
}

// Process returns the latest process of a node, nil if it was never started.
func (n *ProcessCluster) Process(id string) *Process {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.alive[id]
}

// Close kills all nodes and closes the ProxyNetwork.
func (n *ProcessCluster) Close() error {
	for _, id := range n.ids {
		if p := n.Process(id); p != nil {
			p.Kill()
		}
	}
	if n.ProxyNetwork == nil {
		return nil
	}
	return n.ProxyNetwork.Close()
}
