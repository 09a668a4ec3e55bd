package service

import (
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
)

// An observerCluster restarts nodes as voters or observers. Node "a" creates it.
type observerCluster struct {
	t       *testing.T
	dir     string
	network *sim.Network
	nodes   map[string]*scheduler.Scheduler
}

func runObserverCluster(t *testing.T, voters []string, test func(*observerCluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &observerCluster{t: t, dir: t.TempDir(), nodes: make(map[string]*scheduler.Scheduler)}
		c.network = sim.NewNetwork(1, sim.LinkConfig{Latency: apitest.LinkLatency})
		for _, id := range voters {
			c.restart(id, false)
		}
		test(c)

		// Otherwise, each node's cleanup runs the remaining nodes for an hour.
		for _, s := range c.nodes {
			apitest.Shutdown(t, s)
		}
	})
}

func (c *observerCluster) restart(id string, observer bool) {
	if s := c.nodes[id]; s != nil {
		apitest.NoError(c.t, s.Shutdown(c.t.Context()))
	}

	cfg := cluster.Config{Bind: id + ":1", Secret: apitest.Secret, Network: c.network.Host(id), Observer: observer}
	if len(c.nodes) > 0 {
		cfg.Join = []string{"a:1", "b:1"}
	}
	c.nodes[id] = apitest.Start(c.t, new(App).nodeOptions(&Config{nodeID: id, dataDir: filepath.Join(c.dir, id), cluster: cfg})...)
}

// wantVoters checks that the cluster settles on the given voters, and has a quorum.
func (c *observerCluster) wantVoters(want ...string) {
	c.t.Helper()
	time.Sleep(10 * time.Second)
	nodes, err := c.nodes["a"].Nodes(scheduler.Linearizable(apitest.Context(c.t)))
	apitest.NoError(c.t, err)

	var got []string
	for _, node := range nodes {
		if node.Voter {
			got = append(got, node.ID)
		}
	}
	slices.Sort(got)
	apitest.WantLines(c.t, "voters", got, want...)
}

func (c *observerCluster) wantReported(id string, want bool) {
	c.t.Helper()
	var got bool
	for _, p := range c.nodes[id].Health(c.t.Context()).Problems {
		got = got || p.Kind == "observer_votes"
	}
	apitest.WantEqual(c.t, "observer_votes on "+id, got, want)
}

func TestLongObserver_ReportsVoteUntilRemoved(t *testing.T) {
	runObserverCluster(t, []string{"a", "b"}, func(c *observerCluster) {
		c.wantReported("b", false)
		c.restart("b", true)
		c.wantVoters("a", "b")
		c.wantReported("b", true)

		apitest.NoError(c.t, c.nodes["a"].RemoveNode(apitest.Context(c.t), "b"))
		_ = c.nodes["b"].Shutdown(c.t.Context()) // may report the removal
		delete(c.nodes, "b")
		c.dir = c.t.TempDir()
		c.restart("b", true)
		c.wantVoters("a")
		c.wantReported("b", false)
	})
}

func TestLongObserver_RestartKeepsFaultTolerance(t *testing.T) {
	runObserverCluster(t, []string{"a", "b", "c"}, func(c *observerCluster) {
		c.restart("c", true)
		c.wantVoters("a", "b", "c")
		apitest.NoError(c.t, c.nodes["b"].Shutdown(c.t.Context()))
		c.wantVoters("a", "b", "c")
	})
}
