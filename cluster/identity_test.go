package cluster_test

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
)

func withShortTimeouts(c cluster.Config) *cluster.Config {
	c.Heartbeat, c.Election, c.Lease = 100*time.Millisecond, 100*time.Millisecond, 80*time.Millisecond
	return withSecret(c)
}

// awaitWaitReason waits until Status.Waits contains all the given substrings.
func awaitWaitReason(t *testing.T, n *cluster.Node, samples ...string) {
	t.Helper()
	ctx := deadline(t)
	for {
		s := n.Status()
		found := true
		for _, w := range samples {
			found = found && strings.Contains(s.Waits, w)
		}
		switch {
		case found:
			return
		case s.Role != cluster.Down:
			t.Fatalf("node started unexpectedly: %+v", s)
		}
		if !nextPoll(ctx) {
			t.Fatalf("Waits = %q, want %q", s.Waits, samples)
		}
	}
}

// awaitParked waits until a node parks with one of the given errors.
func awaitParked(t *testing.T, n *cluster.Node, want ...error) {
	t.Helper()
	ctx := deadline(t)
	for n.Status().Parked == nil {
		if !nextPoll(ctx) {
			t.Fatalf("the node is not parked: %+v", n.Status())
		}
	}
	err := n.Status().Parked
	if !slices.ContainsFunc(want, func(w error) bool { return errors.Is(err, w) }) {
		t.Errorf("parked with %v, want %v", err, want)
	}
}

func TestBootstrap_EmptyMajorityDoesNotStartSecondCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := bootstrapCluster(t, "a", "b", "c")
		openSessionOn(c, "a")
		c.call(c.nodes["a"], enqueue(1, 10))
		c.awaitConvergence(1)
		for _, p := range c.peers {
			c.stop(p.ID)
		}
		for _, p := range c.peers[:2] { // includes the lowest ID
			c.dirs[p.ID] = t.TempDir()
			c.start(p.ID, cluster.Config{Bind: p.Address, Peers: c.peers})
		}
		awaitWaitReason(t, c.nodes["a"], c.peers[2].Address)
		awaitWaitReason(t, c.nodes["b"], c.peers[2].Address)
		stored := c.start("c", cluster.Config{Bind: c.peers[2].Address, Peers: c.peers})
		awaitWaitReason(t, c.nodes["a"], "no known leader")
		awaitWaitReason(t, c.nodes["b"], "no known leader")
		if stored.Leading() || liveRuns(stored) != 1 {
			t.Errorf("survivor: leading = %v with %d runs, want false with 1", stored.Leading(), liveRuns(stored))
		}
	})
}

func TestLongIdentity_RecordedIncarnationWins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := bootstrapCluster(t, "a", "b", "c")
		openSessionOn(c, "a")
		c.call(c.nodes["a"], enqueue(1, 10))
		c.awaitConvergence(1)

		// The replacement joins before the original returns.
		c.stop("c")
		second := start(t, cluster.Setup{ID: "c", Dir: t.TempDir(), Cluster: c.config("c", cluster.Config{Bind: c.address("c"), Join: []string{c.peers[0].Address}})})
		if err := second.Ready(deadline(t)); err != nil {
			t.Fatalf("replace a dead node: %v", err)
		}
		c.nodes["c2"] = second
		c.awaitVoters(3)
		first := c.start("c", cluster.Config{Bind: c.peers[2].Address, Peers: c.peers})
		awaitParked(t, first, cluster.ErrDuplicateID, cluster.ErrNotMember) // whichever is detected first
		shutdown(t, first)
		c.nodes["c"] = second
		delete(c.nodes, "c2")
		c.awaitConvergence(1)
	})
}

func TestRemove_ReturningNodeLearnsOfRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := bootstrapCluster(t, "a", "b", "c")
		openSessionOn(c, "a")
		for _, name := range []string{"b", "c"} { // stopping both would lose quorum
			stopped := name == "b"
			if stopped {
				c.stop(name)
			}
			caller := c.leader()
			if caller.Status().ID == name {
				caller = c.nodes["a"]
			}
			if err := caller.Remove(deadline(t), name); err != nil {
				t.Fatalf("remove %s: %v", name, err)
			}
			if !stopped {
				awaitParked(t, c.nodes[name], cluster.ErrNotMember)
				c.stop(name)
			}
			for _, p := range c.peers {
				if p.ID != name {
					continue
				}
				st := storage(t, c.dirs[name])
				n, err := cluster.Open(deadline(t), cluster.Setup{ID: name, Dir: c.dirs[name], Storage: st, Cluster: c.config(p.ID, cluster.Config{Bind: p.Address, Peers: c.peers})})
				if err != nil { // its log has the removal
					_ = st.Close()
					if !errors.Is(err, cluster.ErrNotMember) {
						t.Errorf("open %s: %v", name, err)
					}
					continue
				}
				awaitParked(t, n, cluster.ErrNotMember)
				shutdown(t, n)
			}
		}
		// It can rejoin with an empty data directory.
		c.dirs["b"] = t.TempDir()
		c.start("b", cluster.Config{Bind: c.peers[1].Address, Peers: c.peers})
		c.ready("b")
		c.awaitVoters(2)
	})
}

// A removed node may hear of it from a refused connection, before it looks for the leader.
func TestRemove_RefusalSaysHowToRejoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := bootstrapCluster(t, "a", "b", "c")
		const removed = "b"
		c.stop(removed)
		leader := c.leader()
		noError(t, leader.Remove(deadline(t), removed))

		self := slices.IndexFunc(c.peers, func(p cluster.Peer) bool { return p.ID == removed })
		c.start(removed, cluster.Config{Bind: c.peers[self].Address, Peers: c.peers})
		_, err := c.nodes[removed].AskNode(deadline(t), leader.Status().ID, []byte("x"))
		if !errors.Is(err, cluster.ErrNotMember) || !strings.Contains(err.Error(), "empty data directory and with --cluster-join") {
			t.Errorf("AskNode() = %v, want %v and how to rejoin", err, cluster.ErrNotMember)
		}
		c.stop(removed)
	})
}

func TestRemove_Leader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := bootstrapCluster(t, "a", "b", "c")
		lead := c.leader()
		id := lead.Status().ID
		noError(t, lead.Remove(deadline(t), id))
		awaitParked(t, lead, cluster.ErrNotMember)
		c.stop(id)
		c.awaitVoters(2)
		known := 0
		c.leader().View(func(st *store.State) { m := st.Meta(); known = len(m.Nodes) })
		if known != 2 {
			t.Errorf("state lists %d nodes, want 2", known)
		}
	})
}

func TestRemove_RejectsLastVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := bootstrapCluster(t, "a")
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		if err := c.nodes["a"].Remove(ctx, "a"); err == nil {
			t.Error("the last voter was removed")
		}
		c.awaitVoters(1)
	})
}

func TestLongCluster_IgnoresGarbageOnPort(t *testing.T) {
	t.Parallel()
	c := bootstrapCluster(t, "a", "b")
	for _, garbage := range []string{
		"", "\x00", "GET / HTTP/1.1\r\n\r\n", "ESC\x02\x00\x00\x00\x01\x01", "ESC\x01\xff\xff\xff\xff\x01",
		"ESC\x01\x00\x00\x00\x00", "ESC\x01\x00\x00\x10\x00\x01\x8a", "ESC\x01\x00\x00\x00\x03\x01\xdf\xff", "RESC", strings.Repeat("\xff", 1<<16),
	} {
		conn, err := net.Dial("tcp", c.peers[0].Address)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.WriteString(conn, garbage)
		_ = conn.(*net.TCPConn).CloseWrite()
		_ = conn.SetReadDeadline(time.Now().Add(testTimeout))
		if b, err := io.ReadAll(conn); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%.20q: connection still open; response %q", garbage, b)
		}
		_ = conn.Close()
	}
	openSessionOn(c, "b")
	c.call(c.nodes["b"], enqueue(1, 10))
	c.awaitConvergence(1)
}

func TestOpen_RejectsMemberDirectoryWithoutCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := bootstrapCluster(t, "a", "b")
		c.stop("a")
		st := storage(t, c.dirs["a"])
		n, err := cluster.Open(deadline(t), cluster.Setup{ID: "a", Dir: c.dirs["a"], Storage: st})
		if err == nil {
			shutdown(t, n)
			t.Fatal("opened as a single node")
		}
		_ = st.Close()
		if !errors.Is(err, cluster.ErrConflict) {
			t.Errorf("%v, want %v", err, cluster.ErrConflict)
		}
	})
}

func TestBootstrap_ResumesAfterCrash(t *testing.T) {
	for name, clustered := range map[string]bool{"lone": false, "clustered": true} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			log, err := cluster.OpenLog(dir)
			if err != nil {
				t.Fatal(err)
			}
			if clustered {
				err = cluster.SaveInitialMembers(log, store.NodeRecord{ID: "one", Address: "127.0.0.1:1"})
			}
			if err = errors.Join(err, log.SetUint64([]byte("CurrentTerm"), 1), log.Close()); err != nil {
				t.Fatal(err)
			}
			setup := cluster.Setup{Dir: dir}
			if clustered {
				setup.Cluster = withShortTimeouts(cluster.Config{Bind: "127.0.0.1:0"})
			}
			n := open(t, setup)
			openSession(t, n)
		})
	}
}

func TestFollower_RecoversFromLogFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t)
		c.addPeers("a", "b", "c")
		logs := make(map[string]*logFaults)
		for _, p := range c.peers {
			c.dirs[p.ID] = t.TempDir()
			setup := cluster.Setup{ID: p.ID, Dir: c.dirs[p.ID], Cluster: c.config(p.ID, cluster.Config{Bind: p.Address, Peers: c.peers})}
			logs[p.ID] = injectLogFaults(&setup)
			c.nodes[p.ID] = start(t, setup)
		}
		c.ready("a", "b", "c")
		for _, p := range c.peers {
			openSessionOn(c, p.ID)
		}
		lead := c.leader()
		id := "a"
		if lead.Status().ID == "a" {
			id = "b"
		}
		fails := func([]*raft.Log, func() error) error { return errors.New("switched off") }
		logs[id].store.Store(&fails)
		c.call(lead, enqueue(1, 10))
		ctx := deadline(t)
		for c.nodes[id].Status().Fault == nil {
			if !nextPoll(ctx) {
				t.Fatal("the log did not fail")
			}
		}
		logs[id].store.Store(nil)
		for {
			res, err := c.nodes[id].Call(ctx, enqueue(2, 10))
			if err == nil && res.Code == store.OK {
				break
			}
			if !errors.Is(err, cluster.ErrStorage) || ctx.Err() != nil {
				t.Fatalf("call: %+v, %v", res, err)
			}
			<-tick()
		}
		c.awaitConvergence(2)
	})
}

func TestLongFollower_ForwardsCallsNearSizeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t)
		c.addPeers("a", "b", "c")
		for _, p := range c.peers {
			c.dirs[p.ID] = t.TempDir()
			const late = 3 * time.Second // such entries take over a second under the race detector
			slow := c.config(p.ID, cluster.Config{Bind: p.Address, Peers: c.peers})
			slow.Heartbeat, slow.Election, slow.Lease = late, late, late
			c.nodes[p.ID] = start(t, cluster.Setup{ID: p.ID, Dir: c.dirs[p.ID], Cluster: slow})
		}
		c.ready("a", "b", "c")
		lead := c.leader().Status().ID
		for _, p := range c.peers {
			openSessionOn(c, p.ID)
		}
		id := "a"
		if lead == id {
			id = "b"
		}
		n := c.nodes[id]
		const many = 3000
		c.call(n, enqueueMany(0, many, 1200))
		c.call(n, enqueue(many, cluster.MaxEntryBytes-1000))
		if _, err := n.Call(deadline(t), enqueue(many+1, cluster.MaxEntryBytes)); !errors.Is(err, cluster.ErrTooLarge) {
			t.Errorf("oversized call: got %v, want ErrTooLarge", err)
		}
		c.awaitConvergence(many + 1)
	})
}

func TestObserver_NeverVotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := bootstrapCluster(t, "a", "b")
		c.start("o", cluster.Config{Bind: c.address("o"), Join: []string{c.peers[0].Address}, Observer: true})
		c.ready("o")
		openSessionOn(c, "o")
		c.call(c.nodes["o"], enqueue(1, 10))
		c.awaitConvergence(1)
		c.dirs["v"] = filepath.Join(t.TempDir())
		c.start("v", cluster.Config{Bind: c.address("v"), Join: []string{c.peers[0].Address}})
		c.ready("v")
		ctx := deadline(t)
		for voters := 0; voters != 3; {
			voters = 0
			for _, m := range c.leader().Members() {
				if m.Voter {
					voters++
				}
				if m.ID == "o" && (m.Voter || !m.Observer) {
					t.Fatalf("the observer became %+v", m)
				}
			}
			if !nextPoll(ctx) {
				t.Fatalf("%d voters", voters)
			}
		}
	})
}
