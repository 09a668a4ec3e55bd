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

func TestLongObserver_IsDemotedAfterStartAsVoter(t *testing.T) {
	runObserverCluster(t, []string{"a"}, func(c *observerCluster) {
		c.restart("b", true)
		c.wantVoters("a")
		c.restart("b", false)
		c.wantVoters("a", "b")
		c.restart("b", true)
		c.wantVoters("a")

		apitest.NoError(c.t, c.nodes["b"].Shutdown(c.t.Context()))
		c.wantVoters("a")
	})
}

func TestLongObserver_VotesWhileQuorumNeedsIt(t *testing.T) {
	runObserverCluster(t, []string{"a", "b", "c"}, func(c *observerCluster) {
		apitest.NoError(c.t, c.nodes["c"].Shutdown(c.t.Context()))
		c.restart("b", true)
		c.wantVoters("a", "b", "c")
		c.restart("c", false)
		c.wantVoters("a", "c")
	})
}

func TestLongObserver_LeadsUntilAnotherNodeVotes(t *testing.T) {
	runObserverCluster(t, []string{"a"}, func(c *observerCluster) {
		c.restart("a", true)
		c.wantVoters("a")
		c.restart("b", false)
		c.wantVoters("b")
	})
}
