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
	addresses map[string]string // addresses used without a ProxyNetwork
	dir, role string
	extra     json.RawMessage
	onReport  func(id string, generation int, line []byte)

	mu        sync.Mutex
	program   string // "" for the current binary
	started   int
	processes map[string]*Process
}

// NewProcessCluster creates a cluster without starting it. Each node runs the [Main]
// function named role, with extra in its [NodeArgs]. onReport receives the nodes'
// reports, on one goroutine per node; generation is unique to each process started.
func NewProcessCluster(dir, role string, extra any, onReport func(id string, generation int, line []byte), ids ...string) (*ProcessCluster, error) {
	raw, err := json.Marshal(extra)
	if err != nil {
		return nil, err
	}
	n := &ProcessCluster{ids: ids, dir: dir, role: role, extra: raw, onReport: onReport, processes: make(map[string]*Process)}
	n.addresses = make(map[string]string, len(ids))
	for _, id := range ids {
		n.addresses[id] = FreeAddress()
	}
	return n, nil
}

// InsertProxies routes traffic through a new ProxyNetwork, replacing any previous one. All
// addresses change, so no node may be running.
func (c *ProcessCluster) InsertProxies() error {
	if c.ProxyNetwork != nil {
		if err := c.ProxyNetwork.Close(); err != nil {
			return err
		}
	}
	proxies, err := NewProxyNetwork(c.ids...)
	c.ProxyNetwork = proxies
	return err
}

// Use sets the binary for nodes started later; "" selects this process's own binary.
func (c *ProcessCluster) Use(program string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.program = program
}

// Start starts a node. Behind a proxy network ([ProxyNetwork]) it gets a new port.
func (c *ProcessCluster) Start(id string) (*Process, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.started++
	generation := c.started

	args := NodeArgs{ID: id, Dir: filepath.Join(c.dir, id), Generation: generation, Bind: c.addresses[id], Extra: c.extra}
	if c.ProxyNetwork != nil {
		args.Bind = FreeAddress()
		c.SetAddress(id, args.Bind)
	}

	for _, peer := range c.ids {
		address := c.addresses[peer]
		if peer == id {
			address = args.Bind
		} else if c.ProxyNetwork != nil {
			address = c.Address(id, peer)
		}
		args.Peers = append(args.Peers, cluster.Peer{ID: peer, Address: address})
	}

	p, err := Spawn(c.program, c.role, args, func(line []byte) { c.onReport(id, generation, line) })
	if err != nil {
		return nil, fmt.Errorf("harness: node %s: %w", id, err)
	}
	c.processes[id] = p
	return p, nil
}

// Process returns the latest process of a node, nil if it was never started.
func (c *ProcessCluster) Process(id string) *Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.processes[id]
}

// Close kills all nodes and closes the ProxyNetwork.
func (c *ProcessCluster) Close() error {
	for _, id := range c.ids {
		if p := c.Process(id); p != nil {
			p.Kill()
		}
	}
	if c.ProxyNetwork == nil {
		return nil
	}
	return c.ProxyNetwork.Close()
}
