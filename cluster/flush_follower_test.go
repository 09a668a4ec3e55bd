package cluster_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

// backlogRuns is how many runs are enqueued while a follower's flushes fail.
const backlogRuns = 200

// failingFollowerCluster has three nodes, one of which cannot flush.
type failingFollowerCluster struct {
	*simCluster
	failing, healthy string                   // IDs of the followers
	setups           map[string]cluster.Setup // by node; the data survives a restart
}

// runWithFailingFollower runs test once a follower has reached its limit of
// unflushed rows, and again for its limit of unflushed bytes.
func runWithFailingFollower(t *testing.T, test func(t *testing.T, c *failingFollowerCluster)) {
	t.Helper()
	for _, limit := range []string{"rows", "bytes"} {
		t.Run(limit, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newFailingFollowerCluster(t, limit)
				defer c.repairStorage()

				for i := range backlogRuns {
					c.call(c.leader(), enqueue(i, 1<<10))
					time.Sleep(20 * time.Millisecond)
				}
				c.checkPaused()
				test(t, c)
			})
		})
	}
}

func newFailingFollowerCluster(t *testing.T, limit string) *failingFollowerCluster {
	t.Helper()
	c := &failingFollowerCluster{
		simCluster: &simCluster{testCluster: newTestCluster(t), storages: make(map[string]*faultyStorage)},
		setups:     make(map[string]cluster.Setup),
	}
	c.peers = []cluster.Peer{{ID: "a", Address: "a:1"}, {ID: "b", Address: "b:1"}, {ID: "c", Address: "c:1"}}
	for _, p := range c.peers {
		db, log := memstore.New(memstore.Options{}), cluster.NewMemLog()
		c.storages[p.ID] = &faultyStorage{Storage: reusableStorage{db}}
		setup := cluster.Setup{
			ID: p.ID, Storage: c.storages[p.ID],
			OpenLog: func(string) (cluster.LogStore, error) { return log, nil },
			Cluster: withSecret(cluster.Config{Bind: p.Address, Peers: c.peers, Network: c.net.Host(p.ID)}),
		}
		if limit == "rows" {
			setup.MaxUnflushed = 40
		} else {
			setup.Eviction = &store.Eviction{Source: db, CacheBytes: 4 << 10}
		}
		c.setups[p.ID] = setup
		c.open(p.ID)
	}
	t.Cleanup(func() {
		for id := range c.nodes {
			c.stop(id)
		}
	})
	for _, p := range c.peers {
		c.ready(p.ID)
		openSessionOn(c.testCluster, p.ID)
	}

	followers := c.followers()
	c.failing, c.healthy = followers[0], followers[1] // the lower ID campaigns first
	c.storages[c.failing].onCommit(func(*store.Flush, func() error) error { return errFull })
	return c
}

func (c *failingFollowerCluster) open(id string) {
	c.t.Helper()
	n, err := cluster.Open(c.t.Context(), c.setups[id])
	if err != nil {
		c.t.Fatal(err)
	}
	c.nodes[id] = n
}

func (c *failingFollowerCluster) repairStorage() { c.storages[c.failing].commit.Store(nil) }

func (c *failingFollowerCluster) checkPaused() {
	c.t.Helper()
	time.Sleep(10 * time.Second)
	if got := liveRuns(c.nodes[c.failing]); got > backlogRuns/2 {
		c.t.Fatalf("follower that cannot flush holds %d runs, want at most %d", got, backlogRuns/2)
	}
}

func TestLongFailingFollower_StaysInQuorumAndCatchesUp(t *testing.T) {
	runWithFailingFollower(t, func(t *testing.T, c *failingFollowerCluster) {
		t.Helper()
		n := c.nodes[c.failing]
		c.stop(c.healthy)
		c.call(n, enqueue(backlogRuns, 10))

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := n.Confirmed(ctx); !errors.Is(err, cluster.ErrStorage) {
			t.Errorf("linearizable read: got %v, want %v", err, cluster.ErrStorage)
		}
		if n.Ready(ctx) == nil {
			t.Error("paused follower is ready")
		}

		c.repairStorage()
		c.awaitConvergence(backlogRuns + 1)
		c.ready(c.failing)
	})
}

func TestLongFailingFollower_VotesButDoesNotLead(t *testing.T) {
	runWithFailingFollower(t, func(t *testing.T, c *failingFollowerCluster) {
		t.Helper()
		c.stop(c.leader().Status().ID)
		c.call(c.nodes[c.healthy], enqueue(backlogRuns, 10))
		c.checkPaused()
	})
}

func TestLongFailingFollower_DoesNotLeadAfterTransfer(t *testing.T) {
	runWithFailingFollower(t, func(t *testing.T, c *failingFollowerCluster) {
		t.Helper()
		_ = c.leader().StepAside(deadline(t)) // may time out if Raft picks the failing node
		c.checkPaused()
		c.call(c.leader(), enqueue(backlogRuns, 10))
	})
}

func TestLongFailingFollower_ShutsDownAndRestarts(t *testing.T) {
	runWithFailingFollower(t, func(t *testing.T, c *failingFollowerCluster) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := c.nodes[c.failing].Shutdown(ctx); !errors.Is(err, errFull) {
			t.Errorf("shutdown: got %v, want %v from the final flush", err, errFull)
		}

		c.repairStorage()
		c.open(c.failing)
		c.awaitConvergence(backlogRuns)
	})
}
