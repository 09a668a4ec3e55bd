package cluster_test

import (
	"errors"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/simnet"
)

// A blockedAppend is a log write that has not reached the disk.
type blockedAppend struct {
	node    *cluster.Node
	index   uint64 // set before started is closed
	started chan struct{}
	result  chan error // nil completes the write; an error loses it
}

// blockAppend lets the cluster become idle, and blocks the next append of n.
func (c *simCluster) blockAppend(n *cluster.Node) *blockedAppend {
	c.openSessions()
	time.Sleep(3 * time.Second)
	a := &blockedAppend{node: n, started: make(chan struct{}), result: make(chan error)}
	log := c.logs[n.Status().ID]
	log.onStore(func(logs []*raft.Log, store func() error) error {
		log.heal()
		a.index = logs[0].Index
		close(a.started)
		if err := <-a.result; err != nil {
			return err
		}
		return store()
	})
	return a
}

// wantUncommitted waits for several round trips, but less than the leader's lease, and
// checks that none of the nodes has committed the entry.
func (a *blockedAppend) wantUncommitted(t *testing.T, nodes map[string]*cluster.Node) {
	t.Helper()
	<-a.started
	time.Sleep(100 * time.Millisecond)
	for id, n := range nodes {
		if got := n.Raft().CommitIndex(); got >= a.index {
			t.Errorf("node %s committed index %d before the sync of %d", id, got, a.index)
		}
	}
}

func proposeInBackground(t *testing.T, n *cluster.Node) <-chan error {
	t.Helper()
	result := make(chan error, 1)
	go func() {
		_, err := n.Propose(t.Context(), enqueue(1, 10))
		result <- err
	}()
	return result
}

func TestAsyncAppend_CommitWaitsForLeader(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		a := c.blockAppend(c.leader())
		result := proposeInBackground(t, a.node)
		a.wantUncommitted(t, c.nodes)
		for id, n := range c.nodes {
			if got := n.Raft().LastIndex(); got != a.index {
				t.Errorf("last index of %s during the leader's sync: got %d, want %d", id, got, a.index)
			}
		}

		a.result <- nil
		noError(t, <-result)
		c.awaitConvergence(1)
	}, "a", "b", "c")
}

func TestAsyncAppend_CommitWaitsForFollower(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		a := c.blockAppend(c.nodes[c.followers()[0]])
		result := proposeInBackground(t, c.leader())
		a.wantUncommitted(t, c.nodes)
		a.result <- nil
		noError(t, <-result)
	}, "a", "b")
}

func TestAsyncAppend_SoleVoterSyncsFirst(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		c.start("o", cluster.Config{Join: []string{"a:1"}, Observer: true})
		c.ready("o")
		a := c.blockAppend(c.leader())
		result := proposeInBackground(t, a.node)
		a.wantUncommitted(t, c.nodes)
		a.result <- nil
		noError(t, <-result)
	}, "a")
}

// Once the leader is the sole voter, Raft commits its whole log without a response.
func TestAsyncAppend_ChangeToSoleVoterSyncsFirst(t *testing.T) {
	for name, tc := range map[string]struct {
		afterCommand bool
		syncErr      error
	}{
		"unsynced configuration": {},
		"unsynced command":       {afterCommand: true},
		"lost command":           {afterCommand: true, syncErr: syscall.EIO},
	} {
		t.Run(name, func(t *testing.T) {
			runSimulated(t, func(t *testing.T, c *simCluster) {
				a := c.blockAppend(c.leader())
				if tc.afterCommand {
					proposeInBackground(t, a.node)
					<-a.started
				}
				r := a.node.Raft()
				change := r.DemoteVoter(raft.ServerID(c.followers()[0]), 0, 0)
				a.wantUncommitted(t, c.nodes)

				a.result <- tc.syncErr
				err := change.Error()
				want := tc.syncErr == nil
				if got := r.CommitIndex() >= a.index; got != want {
					t.Errorf("committed: got %v (%v), want %v", got, err, want)
				}
			}, "a", "b")
		})
	}
}

func TestAsyncAppend_FailedSyncCommitsNothing(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		a := c.blockAppend(c.leader())
		r := a.node.Raft()
		result := proposeInBackground(t, a.node)
		a.wantUncommitted(t, c.nodes)

		a.result <- errFull
		if err := <-result; !errors.Is(err, cluster.ErrOutcomeUnknown) || !errors.Is(err, errFull) {
			t.Errorf("propose: got %v, want %v and %v", err, cluster.ErrOutcomeUnknown, errFull)
		}
		time.Sleep(100 * time.Millisecond)
		if got := r.CommitIndex(); got >= a.index {
			t.Errorf("commit index: got %d, want less than %d", got, a.index)
		}
		c.awaitConvergence(1) // the next leader has the entry
	}, "a", "b", "c")
}

// The next leader commits or replaces an entry that the former one is still syncing.
func TestLongAsyncAppend_DeposedLeaderWaitsForSync(t *testing.T) {
	for name, tc := range map[string]struct {
		hang    time.Duration
		syncErr error
		runs    int // 0 if the entry reaches no follower
	}{
		"committed":                {3 * time.Second, nil, 1},
		"committed and lost":       {3 * time.Second, syscall.EIO, 1},
		"committed, hung and lost": {8 * time.Second, syscall.EIO, 1},
		"replaced":                 {3 * time.Second, nil, 0},
		"replaced and lost":        {3 * time.Second, syscall.EIO, 0},
	} {
		t.Run(name, func(t *testing.T) {
			runSimulated(t, func(t *testing.T, c *simCluster) {
				a := c.blockAppend(c.leader())
				r := a.node.Raft()
				id, term := a.node.Status().ID, r.CurrentTerm()
				c.partition(id, tc.runs == 0)
				result := proposeInBackground(t, a.node)
				<-a.started
				time.Sleep(tc.hang)
				c.partition(id, false)
				time.Sleep(time.Second)

				if got := liveRuns(c.leader()); got != tc.runs {
					t.Errorf("runs on the next leader: got %d, want %d", got, tc.runs)
				}
				if a.node.Applied() >= a.index || r.CurrentTerm() != term {
					t.Errorf("during the sync of index %d in term %d: applied %d in term %d", a.index, term, a.node.Applied(), r.CurrentTerm())
				}

				a.result <- tc.syncErr
				if err := <-result; !errors.Is(err, cluster.ErrOutcomeUnknown) {
					t.Errorf("propose: got %v, want %v", err, cluster.ErrOutcomeUnknown)
				}
				propose(t, c.leader(), enqueue(2, 10))
				c.awaitConvergence(tc.runs + 1)
			}, "a", "b", "c")
		})
	}
}

// A call waits for at most one earlier commit and its own, each of which takes one sync.
func TestAsyncAppend_CallWaitsForTwoSyncs(t *testing.T) {
	const (
		write = 20 * time.Millisecond
		limit = 2*write + time.Millisecond
	)
	runSimulated(t, func(t *testing.T, c *simCluster) {
		// The number of round trips varies, since Raft dials when its connections are busy.
		for from := range c.nodes {
			for to := range c.nodes {
				c.net.SetPath(from, to, simnet.LinkConfig{Latency: 10 * time.Microsecond})
			}
		}
		c.openSessions()
		time.Sleep(3 * time.Second)
		for _, log := range c.logs {
			log.onStore(func(_ []*raft.Log, store func() error) error {
				time.Sleep(write)
				return store()
			})
		}
		n := c.leader()
		propose(t, n, enqueue(0, 10)) // the node measures the latency

		var calls sync.WaitGroup
		for i := range 40 {
			calls.Go(func() {
				began := time.Now()
				_, err := n.Propose(t.Context(), enqueue(1+i, 10))
				if took := time.Since(began); err != nil || took > limit {
					t.Errorf("call %d: got %v after %v, want a result within %v", i, err, took, limit)
				}
			})
			time.Sleep(write / 5)
		}
		calls.Wait()
	}, "a", "b", "c")
}
