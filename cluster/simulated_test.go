package cluster_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/simnet"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

// simCluster is an in-memory cluster in virtual time.
type simCluster struct {
	*testCluster
	logs     map[string]*logFaults     // by node
	storages map[string]*faultyStorage // by node
}

// runSimulated bootstraps a cluster of the given nodes and runs a test on it.
func runSimulated(t *testing.T, run func(t *testing.T, c *simCluster), ids ...string) {
	t.Helper()
	runSimulatedWith(t, func(c *simCluster, _ string) cluster.Config { return cluster.Config{Peers: c.peers} }, run, ids...)
}

// runSimulatedWith is like runSimulated with a custom configuration.
func runSimulatedWith(t *testing.T, conf func(c *simCluster, id string) cluster.Config, run func(t *testing.T, c *simCluster), ids ...string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &simCluster{
			testCluster: newTestCluster(t),
			logs:        make(map[string]*logFaults), storages: make(map[string]*faultyStorage),
		}
		c.peers = simPeers(ids...)
		for _, id := range ids {
			c.start(id, conf(c, id))
		}
		c.ready(ids...)
		run(t, c)
		c.net.Heal()
		for id := range c.nodes {
			c.stop(id)
		}
	})
}

// simPeers returns the nodes at the addresses that simCluster.start binds.
func simPeers(ids ...string) (peers []cluster.Peer) {
	for _, id := range ids {
		peers = append(peers, cluster.Peer{ID: id, Address: id + ":1"})
	}
	return peers
}

func (c *simCluster) start(id string, cfg cluster.Config) *cluster.Node {
	return c.startOn(id, cfg, nil)
}

func (c *simCluster) startOn(id string, cfg cluster.Config, clock cluster.Clock) *cluster.Node {
	c.t.Helper()
	cfg.Bind, cfg.Network = id+":1", c.net.Host(id)
	storage := newFaultyStorage()
	setup := cluster.Setup{ID: id, Storage: storage, Clock: clock, Cluster: &cfg}
	log := injectLogFaults(&setup)
	if c.logs != nil {
		c.logs[id], c.storages[id] = log, storage
	}
	n := start(c.t, setup)
	c.nodes[id] = n
	return n
}

// openSessions opens a session on each initial member.
func (c *simCluster) openSessions() {
	c.t.Helper()
	for _, p := range c.peers {
		openSessionOn(c.testCluster, p.ID)
	}
}

// partition isolates a node or reconnects it.
func (c *simCluster) partition(id string, cut bool) {
	for other := range c.nodes {
		if other != id {
			c.net.SetCut(id, other, cut)
			c.net.SetCut(other, id, cut)
		}
	}
}

func (c *simCluster) followers() []string { return c.followersOf(c.leader().Status().ID) }

// stopsWithin shuts a node down and fails if that exceeds limit in virtual time.
func (c *simCluster) stopsWithin(id string, limit time.Duration) {
	c.t.Helper()
	started := time.Now()
	c.stop(id)
	if took := time.Since(started); took > limit {
		c.t.Errorf("shutdown of %s took %v, want at most %v", id, took, limit)
	}
}

// listenSilently accepts connections without responding until end is called.
func (c *simCluster) listenSilently(host string) (end func()) {
	c.t.Helper()
	ln, err := c.net.Host(host).Listen(host + ":1")
	if err != nil {
		c.t.Fatal(err)
	}
	var accepting sync.WaitGroup
	accepting.Go(func() {
		for err := error(nil); err == nil; {
			_, err = ln.Accept()
		}
	})
	return func() {
		_ = ln.Close()
		accepting.Wait()
	}
}

func TestShutdown_DuringBootstrap(t *testing.T) {
	for name, responses := range map[string]bool{"peers are down": false, "peers are unresponsive": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &simCluster{testCluster: newTestCluster(t)}
				c.peers = simPeers("a", "b", "c")
				for _, p := range c.peers[1:] {
					if responses {
						defer c.listenSilently(p.ID)()
					}
				}
				c.start("a", cluster.Config{Peers: c.peers})
				time.Sleep(time.Second)
				c.stopsWithin("a", 100*time.Millisecond)
			})
		})
	}
}

func TestJoin_NotDelayedByUnresponsivePeers(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		defer c.listenSilently("x")()
		defer c.listenSilently("y")()
		started := time.Now()
		c.start("n", cluster.Config{Join: []string{"x:1", "y:1", "a:1"}})
		c.ready("n")
		if took := time.Since(started); took > 2*time.Second {
			t.Errorf("join took %v, want at most 2s", took)
		}
	}, "a")
}

func TestShutdown_WhileJoiningUnresponsiveCluster(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		c.start("n", cluster.Config{Join: []string{"a:1"}})
		c.partition("a", true) // the join request is in flight
		time.Sleep(time.Second)
		c.stopsWithin("n", 100*time.Millisecond)
	}, "a")
}

func TestShutdown_PartitionedLeader(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		lead := c.leader()
		id := lead.Status().ID
		openSessionOn(c.testCluster, id)
		c.partition(id, true)
		var calls sync.WaitGroup
		for i := range 10 {
			calls.Go(func() { _, _ = lead.Call(t.Context(), enqueue(i, 10)) })
			calls.Go(func() { _ = lead.Confirmed(t.Context()) })
		}
		time.Sleep(10 * time.Millisecond)
		c.stopsWithin(id, 2*time.Second)
		calls.Wait()
		c.leader()
	}, "a", "b", "c")
}

func TestShutdown_PartitionedFollower(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		id := c.followers()[0]
		n := c.nodes[id]
		openSessionOn(c.testCluster, id)
		c.partition(id, true)
		var calls sync.WaitGroup
		for i := range 10 {
			calls.Go(func() {
				if _, err := n.Call(t.Context(), enqueue(i, 10)); err == nil {
					t.Error("call succeeded on a partitioned node")
				}
			})
			calls.Go(func() { _ = n.Confirmed(t.Context()) })
		}
		time.Sleep(10 * time.Millisecond)
		c.stopsWithin(id, 2*time.Second)
		calls.Wait()
	}, "a", "b", "c")
}

func TestStepAside_NotBlockedByFrozenFollower(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		lead := c.leader()
		frozen := c.followers()[0]
		c.openSessions()
		c.partition(frozen, true)
		c.call(lead, enqueue(1, 10)) // sends the frozen node a commit notice
		started := time.Now()
		if err := lead.StepAside(deadline(t)); err != nil {
			t.Logf("step aside: %v", err) // Raft may pick the frozen node
		}
		c.leader()
		c.call(c.leader(), store.Command{Kind: store.KindExpire, Expire: new(store.Expire)})
		if took := time.Since(started); took > 7*time.Second {
			t.Errorf("cluster was unavailable for %v", took)
		}
	}, "a", "b", "c")
}

func TestJoin_Concurrent(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		for _, id := range []string{"b", "c", "d", "e"} {
			c.start(id, cluster.Config{Join: []string{"a:1"}})
		}
		c.ready("b", "c", "d", "e")
		c.awaitVoters(5)
	}, "a")
}

// An operator may wipe a node as soon as another is reported as a voter, so the
// promotion must be committed by then.
func TestLongMembers_ReportsVoterOnlyOnceCommitted(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		for _, p := range c.peers {
			for _, q := range c.peers {
				c.net.SetPath(p.ID, q.ID, simnet.LinkConfig{Latency: 20 * time.Millisecond})
			}
		}
		c.start("n", cluster.Config{Join: []string{"a:1", "b:1", "c:1"}})
		for reporting := 0; reporting < len(c.nodes) && t.Context().Err() == nil; time.Sleep(time.Millisecond) {
			wrote := 0
			reporting = 0
			for _, node := range c.nodes {
				if node.Members() == nil {
					continue // not joined yet
				}
				for _, s := range node.Raft().GetConfiguration().Configuration().Servers {
					if s.ID == "n" && s.Suffrage == raft.Voter {
						wrote++
					}
				}
				for _, m := range node.Members() {
					if m.ID == "n" && m.Voter {
						reporting++
					}
				}
			}
			if reporting > 0 && wrote < 3 {
				t.Fatalf("%d nodes report a voter whose promotion is in only %d of 4 logs", reporting, wrote)
			}
		}
	}, "a", "b", "c")
}

// An observer starts no elections, so it must announce its new address.
func TestObserver_ReturnsAtNewAddress(t *testing.T) {
	dir := t.TempDir()
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		storage := reusableStorage{memstore.New(memstore.Options{})}
		at := func(address string) {
			c.nodes["o"] = start(t, cluster.Setup{ID: "o", Dir: dir, Storage: storage, Cluster: &cluster.Config{
				Bind: address, Network: c.net.Host("o"), Join: []string{"a:1"}, Observer: true,
			}})
			c.ready("o")
		}
		at("o:1")
		c.stop("o")
		at("o:2")
		openSessionOn(c.testCluster, "o")
		time.Sleep(time.Second)
		c.leader().View(func(st *store.State) {
			meta := st.Meta()
			if rec, _ := meta.Node("o"); rec.Address != "o:2" {
				t.Errorf("stored address = %q, want %q", rec.Address, "o:2")
			}
		})
	}, "a", "b", "c")
}

func TestCall_ExplainsMissingLeader(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		id := c.followers()[0]
		n := c.nodes[id]
		openSessionOn(c.testCluster, id)
		c.partition(id, true)
		time.Sleep(5 * time.Second)
		for name, call := range map[string]func(context.Context) error{
			"call":  func(ctx context.Context) error { _, err := n.Call(ctx, enqueue(1, 10)); return err },
			"read":  n.Confirmed,
			"other": func(ctx context.Context) error { return n.Remove(ctx, "zz") },
		} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			err := call(ctx)
			cancel()
			if !errors.Is(err, cluster.ErrNotLeader) || !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("%s: got %v, want ErrNotLeader and DeadlineExceeded", name, err)
			} else if !strings.Contains(err.Error(), "no leader was elected") {
				t.Errorf("%s: error %q lacks the term", name, err)
			}
		}
	}, "a", "b", "c")
}

func TestConfirmed_FailsOnDeposedLeader(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		old := c.leader()
		id := old.Status().ID
		c.openSessions()
		c.partition(id, true)
		other := c.nodes[c.followersOf(id)[0]]
		c.call(other, enqueue(1, 10)) // waits for the new leader
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if err := old.Confirmed(ctx); err == nil {
			t.Errorf("deposed leader confirmed a read of %d runs", liveRuns(old))
		}
		c.partition(id, false)
		if err := old.Confirmed(deadline(t)); err != nil || liveRuns(old) != 1 {
			t.Errorf("after the partition: %v, %d runs", err, liveRuns(old))
		}
	}, "a", "b", "c")
}

// Raft's VerifyLeader also counts non-voters.
func TestConfirmed_IgnoresObservers(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		for _, id := range []string{"o", "p"} {
			c.start(id, cluster.Config{Join: []string{"a:1"}, Observer: true})
			c.ready(id)
		}
		lead := c.leader()
		noError(t, lead.Confirmed(deadline(t)))
		id := lead.Status().ID
		cut := func(cut bool) {
			for _, other := range c.followersOf(id) {
				c.net.SetCut(id, other, cut)
				c.net.SetCut(other, id, cut)
			}
		}
		cut(true)
		time.Sleep(10 * time.Millisecond) // drain messages in flight
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		if err := lead.Confirmed(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("without the other voters: got %v, want %v", err, context.DeadlineExceeded)
		}
		if !lead.Leading() {
			t.Error("leader lease expired, so the test is inconclusive")
		}
		cut(false)
		if err := lead.Confirmed(deadline(t)); err != nil {
			t.Errorf("after the partition: %v", err)
		}
	}, "a", "b", "c")
}

func (c *simCluster) followersOf(id string) (ids []string) {
	for _, p := range c.peers {
		if p.ID != id {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

type skewedClock struct{ by time.Duration }

func (s skewedClock) Now() time.Time { return time.Now().Add(s.by) }

func TestLongClockSkew_TransfersLeadership(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &simCluster{testCluster: newTestCluster(t)}
		c.peers = simPeers("a", "b", "c")
		for i, p := range c.peers {
			c.startOn(p.ID, cluster.Config{Peers: c.peers}, skewedClock{time.Duration(i/2) * 3 * time.Second}) // c is ahead
		}
		c.ready("a", "b", "c")
		for range 3 { // c must never stay leader
			time.Sleep(30 * time.Second)
			if lead := c.leader(); lead.Status().ID == "c" {
				time.Sleep(10 * time.Second)
				if c.nodes["c"].Leading() {
					t.Error("the skewed node is still the leader")
				}
				continue
			} else if err := lead.StepAside(deadline(t)); err != nil {
				t.Logf("step aside: %v", err)
			}
		}
		lead := c.leader()
		for _, m := range lead.Members() {
			if m.ID == "c" && lead.Status().ID != "c" && m.Error > 0 && (m.Offset-3*time.Second).Abs() > m.Error {
				t.Errorf("offset of c = %v ± %v, want 3s", m.Offset, m.Error)
			}
		}
		for id := range c.nodes {
			c.stop(id)
		}
		time.Sleep(time.Minute)
	})
}

func TestLongRemoveDead_RemovesAndParksNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &simCluster{testCluster: newTestCluster(t)}
		c.peers = simPeers("a", "b", "c")
		for _, p := range c.peers {
			c.start(p.ID, cluster.Config{Peers: c.peers, RemoveDead: 20 * time.Second})
		}
		c.ready("a", "b", "c")
		for range 3 { // a leader change alone removes no node
			time.Sleep(30 * time.Second)
			_ = c.leader().StepAside(deadline(t))
			c.awaitVoters(3)
		}
		dead := c.followers()[0]
		c.partition(dead, true)
		n := c.nodes[dead]
		delete(c.nodes, dead)
		time.Sleep(10 * time.Second)
		c.awaitVoters(3)
		time.Sleep(20 * time.Second)
		c.awaitVoters(2)
		c.nodes[dead] = n
		c.partition(dead, false)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for n.Status().Parked == nil && ctx.Err() == nil {
			time.Sleep(time.Second)
		}
		if err := n.Status().Parked; !errors.Is(err, cluster.ErrNotMember) {
			t.Errorf("the removed node is parked with %v, want %v", err, cluster.ErrNotMember)
		}
		for id := range c.nodes {
			c.stop(id)
		}
		time.Sleep(time.Minute)
	})
}

func TestRemove_PreservesQuorum(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		lead := c.leader()
		id := lead.Status().ID
		others := c.followersOf(id)
		c.partition(others[0], true)
		time.Sleep(5 * time.Second)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := c.leader().Remove(ctx, others[1]); err == nil {
			t.Fatal("removed a live node while another was down")
		}
		noError(t, c.leader().Remove(deadline(t), others[0])) // removing the dead node is safe
		c.awaitVoters(2)
	}, "a", "b", "c")
}

func TestStepAside_LosesNoCallsUnderLoad(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		c.openSessions()
		const each = 60
		var calls sync.WaitGroup
		for i, p := range c.peers {
			calls.Go(func() {
				for j := range each {
					c.call(c.nodes[p.ID], enqueue(1000*i+j, 10))
				}
			})
		}
		for range 5 {
			time.Sleep(50 * time.Millisecond)
			_ = c.leader().StepAside(deadline(t))
		}
		calls.Wait()
		c.awaitConvergence(3 * each)
	}, "a", "b", "c")
}

func TestLongMembership_ChangesUnderLoad(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		for _, id := range []string{"a", "b", "c"} {
			openSessionOn(c.testCluster, id)
		}
		stop := make(chan struct{})
		counts := make([]int, len(c.peers))
		var calls sync.WaitGroup
		for i, p := range c.peers {
			n := c.nodes[p.ID]
			calls.Go(func() {
				for j := 0; ; j++ {
					select {
					case <-stop:
						return
					default:
						c.call(n, enqueue(10_000*i+j, 10))
						counts[i]++
						time.Sleep(5 * time.Millisecond)
					}
				}
			})
		}
		for _, id := range []string{"d", "e"} {
			c.start(id, cluster.Config{Join: []string{"b:1"}})
			c.ready(id)
		}
		c.awaitVoters(5)
		noError(t, c.nodes["d"].Remove(deadline(t), "e"))
		c.awaitVoters(4)
		awaitParked(t, c.nodes["e"], cluster.ErrNotMember)
		c.stop("e")
		close(stop)
		calls.Wait()
		total := 0
		for _, n := range counts {
			total += n
		}
		c.awaitConvergence(total)
	}, "a", "b", "c")
}

func TestPromised_FollowerReadsOwnWrites(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		slow := 0
		for i, id := range c.followers() {
			openSessionOn(c.testCluster, id)
			time.Sleep(time.Second) // let connections settle
			for j := range 20 {
				c.call(c.nodes[id], enqueue(100*i+j, 10))
				started := time.Now()
				noError(t, c.nodes[id].Promised(t.Context()))
				if got := liveRuns(c.nodes[id]); got != 20*i+j+1 {
					t.Fatalf("node %s has %d runs, want %d", id, got, 20*i+j+1)
				}
				if time.Since(started) > 5*time.Millisecond { // a round trip is 2 ms; without notices it takes up to 100
					slow++
				}
			}
		}
		if slow > 10 { // allow for concurrent entries and dials
			t.Errorf("after %d of 40 calls the state lagged by more than a round trip", slow)
		}
	}, "a", "b", "c")
}

// A log that is unreadable when reopened parks the node. synctest fails the test if
// the aborted start leaks goroutines.
func TestLongNode_FailedRaftStartLeaksNothing(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		cfg := cluster.Config{Join: []string{"a:1"}, Bind: "d:1", Network: c.net.Host("d")}
		setup := cluster.Setup{ID: "d", Storage: memstore.New(memstore.Options{}), Cluster: &cfg}
		f := injectLogFaults(&setup)
		n := start(t, setup)
		c.nodes["d"] = n
		c.ready("d")
		unreadable := func(uint64, *raft.Log, func() error) error { return syscall.EIO }
		f.get.Store(&unreadable)
		f.onStore(func([]*raft.Log, func() error) error { return syscall.EIO })
		openSession(t, c.nodes["a"])
		time.Sleep(30 * time.Second)
		if err := n.Status().Parked; !errors.Is(err, cluster.ErrDamaged) {
			t.Errorf("parked: got %v, want %v", err, cluster.ErrDamaged)
		}
	}, "a", "b", "c")
}
