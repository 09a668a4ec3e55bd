package apitest

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/sim"
)

// HangTimeout is how long a test waits before it reports a hang.
const HangTimeout = 5 * time.Minute

// Secret is the cluster secret used in tests.
const Secret = "known to the nodes of the tests"

// LinkLatency is the one-way delay between the nodes of a simulated cluster.
const LinkLatency = time.Millisecond

// Context returns a context that expires after HangTimeout.
func Context(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), HangTimeout)
	t.Cleanup(cancel)
	return ctx
}

// DiskCluster is a cluster with real data directories. It uses a simulated network
// inside a synctest bubble and loopback ports otherwise.
type DiskCluster struct {
	T     *testing.T
	Net   *sim.Network // nil outside a bubble
	Peers []cluster.Peer
	Dirs  map[string]string
	Nodes map[string]*scheduler.Scheduler
	opts  func(id string) []scheduler.Option
}

// StartDiskCluster starts nodes a, b and c, and stops them when the test ends.
func StartDiskCluster(t *testing.T, opts func(id string) []scheduler.Option) *DiskCluster {
	t.Helper()
	c := &DiskCluster{T: t, Dirs: make(map[string]string), Nodes: make(map[string]*scheduler.Scheduler), opts: opts}
	if clock.Virtual() {
		c.Net = sim.NewNetwork(1, sim.LinkConfig{Latency: LinkLatency})
		t.Cleanup(func() { time.Sleep(time.Hour) }) // runs last; lets background goroutines exit
	}
	for _, id := range []string{"a", "b", "c"} {
		address := id + ":1"
		if c.Net == nil {
			address = harness.FreeAddress()
		}
		c.Peers = append(c.Peers, cluster.Peer{ID: id, Address: address})
		c.Dirs[id] = t.TempDir()
	}

	var all sync.WaitGroup
	var mu sync.Mutex
	for _, p := range c.Peers {
		all.Go(func() {
			if s := c.Start(p.ID); s != nil {
				mu.Lock()
				c.Nodes[p.ID] = s
				mu.Unlock()
			}
		})
	}
	all.Wait()

	t.Cleanup(func() {
		for id := range c.Nodes {
			c.Stop(id)
		}
	})
	return c
}

// Start creates and starts a node. The caller adds it to Nodes.
func (c *DiskCluster) Start(id string, extra ...scheduler.Option) *scheduler.Scheduler {
	s := c.NewNode(id, extra...)
	if s == nil {
		return nil
	}
	if err := s.Start(Context(c.T)); err != nil {
		c.T.Errorf("start %s: %v", id, err)
	}
	return s
}

// NewNode creates a node on its existing data directory without starting it.
func (c *DiskCluster) NewNode(id string, extra ...scheduler.Option) *scheduler.Scheduler {
	cfg := cluster.Config{ID: id, Peers: c.Peers, Secret: Secret}
	for _, p := range c.Peers {
		if p.ID == id {
			cfg.Bind = p.Address
		}
	}
	if c.Net != nil {
		cfg.Network = c.Net.Host(id)
	}
	opts := append([]scheduler.Option{Quiet}, c.opts(id)...)
	s, err := scheduler.New(append(append(opts, extra...), scheduler.WithDataDir(c.Dirs[id]), scheduler.WithCluster(cfg))...)
	if err != nil {
		c.T.Errorf("create node %s: %v", id, err)
		return nil
	}
	return s
}

func (c *DiskCluster) Stop(id string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.T.Context()), HangTimeout)
	defer cancel()
	if err := c.Nodes[id].Shutdown(ctx); err != nil {
		c.T.Errorf("shutdown %s: %v", id, err)
	}
	delete(c.Nodes, id)
}

func (c *DiskCluster) Leader() string {
	c.T.Helper()
	ctx := Context(c.T)
	for {
		for id, s := range c.Nodes {
			if s.Health(ctx).Role == "leader" {
				return id
			}
		}
		select {
		case <-time.After(time.Millisecond):
		case <-ctx.Done():
			c.T.Fatal("timed out waiting for a leader")
		}
	}
}

// SimCluster is a cluster in virtual time with a simulated network and disks.
type SimCluster struct {
	T     *testing.T
	Net   *sim.Network
	IDs   []string
	disks map[string]*sim.Disk
	hosts map[string]*sim.Host // only nodes without a custom network
	Nodes map[string]*scheduler.Scheduler
	opts  func(id string) []scheduler.Option
}

// RunSimCluster starts a simulated cluster of nodes "a", "b" and "c" and passes it
// to run. run executes in a synctest bubble, so it must use w.T instead of t.
func RunSimCluster(t *testing.T, opts func(id string) []scheduler.Option, run func(w *SimCluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &SimCluster{
			T: t, Net: sim.NewNetwork(1, sim.LinkConfig{Latency: LinkLatency}), IDs: []string{"a", "b", "c"},
			disks: make(map[string]*sim.Disk), hosts: make(map[string]*sim.Host), Nodes: make(map[string]*scheduler.Scheduler), opts: opts,
		}

		started := make(chan error, len(w.IDs))
		for i, id := range w.IDs {
			w.disks[id] = sim.NewDisk(uint64(i), time.Millisecond, 0)
			s := w.NewNode(id, cluster.Config{Peers: w.Peers()})
			go func() { started <- s.Start(t.Context()) }()
		}
		for range w.IDs {
			if err := <-started; err != nil {
				t.Fatal(err)
			}
		}

		run(w)
		w.Net.Heal()
		time.Sleep(10 * time.Second) // let running handlers finish while there is still a quorum
		for id := range w.Nodes {
			w.Stop(id)
		}
		time.Sleep(time.Minute) // raft leaves timers behind
	})
}

func (w *SimCluster) Peers() (peers []cluster.Peer) {
	for _, id := range w.IDs {
		peers = append(peers, cluster.Peer{ID: id, Address: id + ":1"})
	}
	return peers
}

// NewNode creates a node without starting it.
func (w *SimCluster) NewNode(id string, c cluster.Config) *scheduler.Scheduler {
	w.T.Helper()
	mount := w.disks[id].Mount()
	c.ID, c.Bind = id, id+":1"
	if c.Network == nil {
		w.hosts[id] = w.Net.Host(id)
		c.Network = w.hosts[id]
	}
	if c.Secret == "" {
		c.Secret = Secret
	}
	s, err := scheduler.New(append([]scheduler.Option{
		Quiet, scheduler.WithCluster(c),
		WithDisk(mount.OpenLog, func() (replica.Storage, error) { return mount.OpenStorage(nil), nil }),
	}, w.opts(id)...)...)
	if err != nil {
		w.T.Fatal(err)
	}
	w.Nodes[id] = s
	return s
}

func (w *SimCluster) Stop(id string) {
	w.T.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(w.T.Context()), time.Minute)
	defer cancel()
	if err := w.Nodes[id].Shutdown(ctx); err != nil {
		w.T.Errorf("shutdown %s: %v", id, err)
	}
	delete(w.Nodes, id)
}

// AddObserver starts a node that joins the cluster as a permanent non-voter.
func (w *SimCluster) AddObserver(id string) *scheduler.Scheduler {
	w.T.Helper()
	w.disks[id] = sim.NewDisk(uint64(len(w.disks)), time.Millisecond, 0)
	s := w.NewNode(id, cluster.Config{Observer: true, Join: []string{w.Leader() + ":1"}})
	NoError(w.T, s.Start(w.Timeout(time.Minute)))
	return s
}

// Disk returns the disk of a node.
func (w *SimCluster) Disk(id string) *sim.Disk { return w.disks[id] }

// Kill simulates kill -9: the node's later actions have no effect.
func (w *SimCluster) Kill(id string) {
	w.disks[id].Crash()
	w.hosts[id].Kill(false)
	ctx, cancel := context.WithCancel(w.T.Context())
	cancel()
	_ = w.Nodes[id].Shutdown(ctx) // so that its goroutines end
	delete(w.Nodes, id)
}

// Leader waits for a leader and returns its ID.
func (w *SimCluster) Leader() string {
	for {
		for id, s := range w.Nodes {
			if s.Health(w.T.Context()).Role == "leader" {
				return id
			}
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// Followers returns the IDs of all nodes but the leader.
func (w *SimCluster) Followers() []string {
	leader := w.Leader()
	return slices.DeleteFunc(slices.Clone(w.IDs), func(id string) bool { return id == leader })
}

// Timeout returns a context that times out after d.
func (w *SimCluster) Timeout(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(w.T.Context(), d)
	w.T.Cleanup(cancel)
	return ctx
}

// Isolate partitions a node from the others.
func (w *SimCluster) Isolate(id string) {
	for _, other := range w.IDs {
		if other != id {
			w.Net.SetCut(id, other, true)
			w.Net.SetCut(other, id, true)
			w.Net.Reset(id, other)
		}
	}
}
