package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/simnet"
	"github.com/escapement-go/scheduler/store"
)

// testCluster is a cluster with data directories. It uses a simulated network under
// synctest and loopback otherwise.
type testCluster struct {
	t     *testing.T
	net   *simnet.Network // nil outside synctest
	ports int             // last simulated port
	peers []cluster.Peer
	dirs  map[string]string
	nodes map[string]*cluster.Node
}

func newTestCluster(t *testing.T) *testCluster {
	t.Helper()
	c := &testCluster{t: t, dirs: make(map[string]string), nodes: make(map[string]*cluster.Node)}
	if clock.Virtual() {
		c.net = simnet.NewNetwork(1, simnet.LinkConfig{Latency: time.Millisecond})
		t.Cleanup(func() { time.Sleep(time.Minute) }) // let Raft's goroutines exit
	}
	return c
}

// address returns an unused address.
func (c *testCluster) address(id string) string {
	if c.net == nil {
		return harness.FreeAddress()
	}
	c.ports++
	return fmt.Sprintf("%s:%d", id, c.ports)
}

// addPeers adds initial members at unused addresses without starting them.
func (c *testCluster) addPeers(ids ...string) {
	for _, id := range ids {
		c.peers = append(c.peers, cluster.Peer{ID: id, Address: c.address(id)})
	}
}

// config adds the network and short timeouts. Real ports use the defaults, since
// handshakes can take seconds under the race detector.
func (c *testCluster) config(id string, cfg cluster.Config) *cluster.Config {
	if c.net == nil {
		return withSecret(cfg)
	}
	cfg.Network = c.net.Host(id)
	return withShortTimeouts(cfg)
}

func bootstrapCluster(t *testing.T, ids ...string) *testCluster {
	t.Helper()
	c := newTestCluster(t)
	c.addPeers(ids...)
	for _, p := range c.peers {
		c.start(p.ID, cluster.Config{Bind: p.Address, Peers: c.peers})
	}
	c.ready(ids...)
	return c
}

func (c *testCluster) start(id string, cfg cluster.Config) *cluster.Node {
	c.t.Helper()
	if c.dirs[id] == "" {
		c.dirs[id] = c.t.TempDir()
	}
	n := start(c.t, cluster.Setup{ID: id, Dir: c.dirs[id], Cluster: c.config(id, cfg)})
	c.nodes[id] = n
	return n
}

func (c *testCluster) ready(ids ...string) {
	c.t.Helper()
	for _, id := range ids {
		if err := c.nodes[id].Ready(deadline(c.t)); err != nil {
			c.t.Fatalf("node %s is not ready: %v; %+v", id, err, c.nodes[id].Status())
		}
	}
}

// leader waits for a leader and returns it.
func (c *testCluster) leader() *cluster.Node {
	c.t.Helper()
	ctx := deadline(c.t)
	for {
		for _, n := range c.nodes {
			if n.Leading() {
				return n
			}
		}
		if !nextPoll(ctx) {
			c.t.Fatal("no leader elected")
		}
	}
}

func (c *testCluster) stop(id string) {
	c.t.Helper()
	shutdown(c.t, c.nodes[id])
	delete(c.nodes, id)
}

// call commits a command or fails the test.
func (c *testCluster) call(n *cluster.Node, cmd store.Command) {
	c.t.Helper()
	res, err := n.Call(deadline(c.t), cmd)
	if err != nil || res.Code != store.OK {
		c.t.Fatalf("call: %+v, %v", res, err)
	}
}

// awaitConvergence waits until all nodes have the same state and number of live runs.
func (c *testCluster) awaitConvergence(runs int) {
	c.t.Helper()
	ctx := deadline(c.t)
	for {
		sums := make(map[uint64]bool)
		all := true
		for _, n := range c.nodes {
			sums[digest(n)] = true
			all = all && liveRuns(n) == runs
		}
		if all && len(sums) == 1 {
			return
		}
		if !nextPoll(ctx) {
			for id, n := range c.nodes {
				c.t.Errorf("node %s: %d runs, digest %x, %+v", id, liveRuns(n), digest(n), n.Status())
			}
			c.t.Fatalf("the nodes do not agree on %d runs", runs)
		}
	}
}

func openSessionOn(c *testCluster, id string) {
	c.t.Helper()
	if _, err := c.nodes[id].OpenSession(deadline(c.t), store.OpenSession{Node: id, Tasks: []string{"test"}}); err != nil {
		c.t.Fatalf("open session of %s: %v", id, err)
	}
}

func TestLongCluster_AcceptsCallsOnEveryNode(t *testing.T) {
	t.Parallel()
	c := bootstrapCluster(t, "a", "b", "c")
	for i, id := range []string{"a", "b", "c"} {
		openSessionOn(c, id)
		for j := range 50 {
			c.call(c.nodes[id], enqueue(100*i+j, 10))
			noError(t, c.nodes[id].Promised(deadline(t)))
			if got := liveRuns(c.nodes[id]); got != 50*i+j+1 {
				t.Fatalf("node %s has %d runs, want %d", id, got, 50*i+j+1)
			}
		}
	}
	c.awaitConvergence(150)
	for id, n := range c.nodes {
		if err := n.Confirmed(deadline(t)); err != nil {
			t.Errorf("node %s: %v", id, err)
		}
	}
}

func TestLongCluster_LosesNoCallsOnFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := bootstrapCluster(t, "a", "b", "c")
		for _, p := range c.peers {
			openSessionOn(c, p.ID)
		}
		n := 0
		for range 3 {
			lead := c.leader().Status().ID
			for id := range c.nodes {
				c.call(c.nodes[id], enqueue(n, 10))
				n++
			}
			c.stop(lead)
			for id := range c.nodes {
				c.call(c.nodes[id], enqueue(n, 10))
				n++
			}
			for i, p := range c.peers {
				if p.ID == lead { // restart at a new address
					c.peers[i].Address = c.address(lead)
					c.start(lead, cluster.Config{Bind: c.peers[i].Address, Peers: c.peers})
				}
			}
			c.ready(lead)
			openSessionOn(c, lead)
		}
		c.awaitConvergence(n)
	})
}

func TestLongCluster_RestartsAtNewAddresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := bootstrapCluster(t, "a", "b", "c")
		openSessionOn(c, "a")
		c.call(c.nodes["a"], enqueue(1, 10))
		for _, p := range c.peers {
			c.stop(p.ID)
		}
		for i := range c.peers {
			c.peers[i].Address = c.address(c.peers[i].ID)
		}
		for _, p := range c.peers {
			c.start(p.ID, cluster.Config{Bind: p.Address, Peers: c.peers})
		}
		c.ready("a", "b", "c")
		openSessionOn(c, "b")
		c.call(c.nodes["b"], enqueue(2, 10))
		c.awaitConvergence(2)
	})
}

func TestLongCluster_GrowsFromSingleNodeAndShrinks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t)
		c.dirs["a"] = t.TempDir()
		single := open(t, cluster.Setup{ID: "a", Dir: c.dirs["a"]})
		c.nodes["a"] = single
		openSessionOn(c, "a")
		for i := range 20 {
			c.call(single, enqueue(i, 10))
		}
		shutdown(t, single)

		first := c.address("a")
		c.start("a", cluster.Config{Bind: first})
		c.ready("a")
		for _, id := range []string{"b", "c", "d", "e"} {
			c.start(id, cluster.Config{Bind: c.address(id), Join: []string{first}})
			c.ready(id)
		}
		openSessionOn(c, "e")
		c.call(c.nodes["e"], enqueue(100, 10))
		c.awaitConvergence(21)
		c.awaitVoters(5)

		for _, id := range []string{"a", "b"} {
			if err := c.nodes["e"].Remove(deadline(t), id); err != nil {
				t.Fatalf("remove %s: %v", id, err)
			}
			c.stop(id)
		}
		c.awaitVoters(3)
		c.call(c.nodes["e"], enqueue(101, 10))
		c.awaitConvergence(22)
		if err := c.nodes["e"].Remove(deadline(t), "zz"); !errors.Is(err, cluster.ErrNotMember) {
			t.Errorf("remove unknown node: %v", err)
		}
	})
}

// awaitVoters waits until the cluster consists of exactly want voters.
func (c *testCluster) awaitVoters(want int) {
	c.t.Helper()
	ctx := deadline(c.t)
	for {
		got := 0
		list := c.leader().Members()
		for _, m := range list {
			if m.Voter {
				got++
			}
		}
		if got == want && len(list) == want {
			return
		}
		if !nextPoll(ctx) {
			c.t.Fatalf("want %d voters, have %+v", want, list)
		}
	}
}

func TestLongCluster_ReadmitsWipedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := bootstrapCluster(t, "a", "b", "c")
		openSessionOn(c, "a")
		c.call(c.nodes["a"], enqueue(1, 10))
		for _, p := range c.peers { // includes the lowest ID
			c.stop(p.ID)
			c.dirs[p.ID] = t.TempDir()
			c.start(p.ID, cluster.Config{Bind: p.Address, Peers: c.peers})
			c.ready(p.ID)
			c.awaitVoters(3)
			c.awaitConvergence(1)
		}
	})
}

func TestCluster_RejectsDuplicateID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := bootstrapCluster(t, "a", "b", "c")
		n := start(t, cluster.Setup{ID: "b", Dir: t.TempDir(), Cluster: c.config("b", cluster.Config{Bind: c.address("b"), Peers: c.peers})})
		if err := n.Ready(deadline(t)); !errors.Is(err, cluster.ErrDuplicateID) {
			t.Errorf("second process: got %v, want %v", err, cluster.ErrDuplicateID)
		}
		c.awaitVoters(3)
	})
}

func TestCluster_DoesNotMergeWithAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := bootstrapCluster(t, "a")
		other := bootstrapCluster(t, "b")
		c.leader()
		openSessionOn(c, "a")
		openSessionOn(other, "b")
		waitCluster(t, c.nodes["a"])
		waitCluster(t, other.nodes["b"])
		other.stop("b")
		n := start(t, cluster.Setup{ID: "b", Dir: other.dirs["b"], Cluster: c.config("b", cluster.Config{
			Bind: c.address("b"), Peers: []cluster.Peer{{ID: "b", Address: "b:1000"}, c.peers[0]},
		})})
		noError(t, n.Ready(deadline(t)))
		if got := len(n.Members()); got != 1 {
			t.Errorf("got %d members, want 1", got)
		}
	})
}

// clusterWithLaggingNode stops one node and compacts the other logs past it. begin
// starts a node, and replaced is called when one installs a snapshot.
func clusterWithLaggingNode(t *testing.T, replaced func(id string)) (c *testCluster, absent cluster.Peer, begin func(p cluster.Peer)) {
	t.Helper()
	c = newTestCluster(t)
	logs := make(map[string]cluster.LogStore) // in memory for speed
	begin = func(p cluster.Peer) {
		if c.dirs[p.ID] == "" {
			c.dirs[p.ID], logs[p.ID] = t.TempDir(), cluster.NewMemLog()
		}
		log := logs[p.ID]
		c.nodes[p.ID] = start(t, cluster.Setup{
			ID: p.ID, Dir: c.dirs[p.ID], TrailingBytes: 64 << 10, Cluster: c.config(p.ID, cluster.Config{Bind: p.Address, Peers: c.peers}),
			OpenLog: func(string) (cluster.LogStore, error) { return log, nil }, OnReplace: func() { replaced(p.ID) },
		})
	}
	c.addPeers("a", "b", "c")
	for _, p := range c.peers {
		begin(p)
	}
	c.ready("a", "b", "c")
	lead := c.leader()
	openSessionOn(c, lead.Status().ID)

	absent = c.peers[0]
	if lead.Status().ID == absent.ID {
		absent = c.peers[1]
	}
	c.stop(absent.ID)
	for i := range laggingEntries {
		c.call(lead, enqueue(i, 100))
	}

	// Compact every log so that any leader must send a snapshot.
	end, err := logs[absent.ID].LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	for id, n := range c.nodes {
		noError(t, n.Flush(deadline(t)))
		for first := uint64(0); first <= end; <-tick() {
			if first, err = logs[id].FirstIndex(); err != nil {
				t.Fatal(err)
			}
		}
	}
	return c, absent, begin
}

// laggingEntries exceeds the minimum log retention.
const laggingEntries = 1200

func TestLongCluster_NewNodeGetsSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, absent, begin := clusterWithLaggingNode(t, func(string) {})
		delete(c.dirs, absent.ID)
		begin(absent)
		c.ready(absent.ID)
		c.awaitConvergence(laggingEntries)
		c.awaitVoters(3)
	})
}

func TestLongCluster_InstallsSnapshotUnderLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		replaced := make(chan string, 16) // never fills
		c, absent, begin := clusterWithLaggingNode(t, func(id string) { replaced <- id })
		lead := c.leader()
		stop := make(chan struct{})
		runs := laggingEntries
		var load sync.WaitGroup
		load.Go(func() {
			for ; ; runs++ {
				select {
				case <-stop:
					return
				default:
					c.call(lead, enqueue(runs, 100))
				}
			}
		})
		begin(absent) // with its outdated data
		select {
		case id := <-replaced:
			if id != absent.ID {
				t.Errorf("snapshot installed on %s, want %s", id, absent.ID)
			}
		case <-deadline(t).Done():
			t.Error("no snapshot was installed")
		}
		c.ready(absent.ID)
		close(stop)
		load.Wait()
		c.awaitConvergence(runs)
	})
}

func TestConfig_RejectsInvalid(t *testing.T) {
	for name, cfg := range map[string]cluster.Config{
		"no address":         {},
		"no host":            {Bind: ":7000"},
		"missing from Peers": {Bind: "127.0.0.1:0", Peers: []cluster.Peer{{ID: "x", Address: "x:1"}}},
		"twice":              {Bind: "127.0.0.1:0", Peers: []cluster.Peer{{ID: "one", Address: "x:1"}, {ID: "one", Address: "x:2"}}},
		"slow election":      {Bind: "127.0.0.1:0", Heartbeat: time.Second},
		"long lease":         {Bind: "127.0.0.1:0", Lease: 600 * time.Millisecond},
		"negative":           {Bind: "127.0.0.1:0", Heartbeat: -time.Second, Election: -time.Second, Lease: -time.Second},
		"Peers and Join":     {Bind: "127.0.0.1:0", Peers: []cluster.Peer{{ID: "one", Address: "x:1"}}, Join: []string{"x:2"}},
	} {
		n, err := cluster.Open(t.Context(), cluster.Setup{ID: "one", Storage: storage(t, ""), Cluster: withSecret(cfg)})
		if err == nil {
			t.Errorf("%s: accepted", name)
			shutdown(t, n)
		}
	}
}

func TestConfig_AcceptsValid(t *testing.T) {
	for name, cfg := range map[string]cluster.Config{
		"open port":  {Bind: "0.0.0.0:7000", Advertise: "host:7000"},
		"all timers": {Bind: "127.0.0.1:0", Heartbeat: time.Second, Election: time.Second, Lease: time.Second},
	} {
		if err := withSecret(cfg).Validate("one"); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestLongReady_FollowerWaitsForApply(t *testing.T) {
	t.Parallel()
	c := bootstrapCluster(t, "a", "b", "c")
	lead := c.leader()
	openSessionOn(c, lead.Status().ID)
	behind := "a"
	if lead.Status().ID == behind {
		behind = "b"
	}
	c.stop(behind)
	for i := range 50 {
		c.call(lead, enqueue(i, 10))
	}
	last := c.leader().Status().Applied
	reached, release := make(chan struct{}), make(chan struct{})
	cfg := cluster.Config{Peers: c.peers}
	for _, p := range c.peers {
		if p.ID == behind {
			cfg.Bind = p.Address
		}
	}
	n := start(t, cluster.Setup{
		ID: behind, Dir: c.dirs[behind], Cluster: &cfg,
		OnApply: func(_ *store.State, index uint64, _ *store.Batch, _ []store.Result, _ []store.Event) {
			if index == last {
				close(reached)
				<-release
			}
		},
	})
	select {
	case <-reached:
	case <-deadline(t).Done():
		t.Fatal("last entry never arrived")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if err := n.Ready(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("ready while an entry is being applied: got %v, want %v", err, context.DeadlineExceeded)
	}
	close(release)
	if err := n.Ready(deadline(t)); err != nil {
		t.Error(err)
	}
}
