package runs_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/store"
)

// countingCluster counts handler executions.
type countingCluster struct {
	*apitest.DiskCluster
	runs     atomic.Int64
	leader   *scheduler.Scheduler
	slow     *scheduler.Scheduler // lagging follower
	slowNode string
}

func startCountingCluster(t *testing.T) *countingCluster {
	t.Helper()
	c := new(countingCluster)
	c.DiskCluster = apitest.StartDiskCluster(t, func(string) []scheduler.Option {
		return []scheduler.Option{scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) {
			c.runs.Add(1)
			return in, nil
		})}
	})
	leader := c.Leader()
	c.slowNode = map[string]string{"a": "b", "b": "c", "c": "a"}[leader]
	c.leader, c.slow = c.Nodes[leader], c.Nodes[c.slowNode]
	c.Net.SetPath(leader, c.slowNode, sim.LinkConfig{Latency: 40 * time.Millisecond})
	return c
}

// wantExecutions checks the execution count once the cluster has settled.
func (c *countingCluster) wantExecutions(ids int) {
	c.T.Helper()
	time.Sleep(5 * time.Second)
	if got := int(c.runs.Load()); got != ids {
		c.T.Errorf("%d IDs produced %d runs, want one each", ids, got)
	}
}

func TestLongWithID_ConflictsOnLaggingNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCountingCluster(t)
		const rounds = 50
		for range rounds {
			id := scheduler.NewRunID()
			apitest.Wait(t, apitest.Enqueue(t, c.leader, apitest.Echo, "", scheduler.WithID(id)))
			_, err := apitest.Echo.Enqueue(t.Context(), c.slow, "", scheduler.WithID(id))
			apitest.WantErr(t, "ID of a finished run", err, scheduler.ErrConflict)
		}
		c.wantExecutions(rounds)
	})
}

func TestLongWithID_ConflictsWithGeneratedID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCountingCluster(t)
		f := apitest.Enqueue(t, c.leader, apitest.Echo, "")
		apitest.Wait(t, f)
		_, err := apitest.Echo.Enqueue(t.Context(), c.slow, "", scheduler.WithID(f.ID()))
		apitest.WantErr(t, "previously generated ID", err, scheduler.ErrConflict)
		c.wantExecutions(1)
	})
}

// The first run finishes before the other nodes' requests arrive.
func TestLongWithID_AcceptedOnceAcrossNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCountingCluster(t)
		const rounds = 50
		for range rounds {
			id := scheduler.NewRunID()
			var accepted atomic.Int64
			var callers sync.WaitGroup
			for _, s := range c.Nodes {
				callers.Go(func() {
					_, err := apitest.Echo.Enqueue(t.Context(), s, "", scheduler.WithID(id))
					if err == nil {
						accepted.Add(1)
					} else if !errors.Is(err, scheduler.ErrConflict) {
						t.Errorf("enqueue: %v", err)
					}
				})
			}
			callers.Wait()
			if n := accepted.Load(); n != 1 {
				t.Errorf("accepted %d calls with one ID, want 1", n)
			}
		}
		c.wantExecutions(rounds)
	})
}

func TestLongWithID_ConflictRejectsWholeBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCountingCluster(t)
		f := apitest.Enqueue(t, c.leader, apitest.Echo, "", scheduler.WithID(scheduler.NewRunID()))
		apitest.Wait(t, f)
		_, err := c.slow.EnqueueMany(t.Context(), []scheduler.Call{apitest.Echo.With(""), apitest.Echo.With("", scheduler.WithID(f.ID()))})
		apitest.WantErr(t, "batch with a duplicate ID", err, scheduler.ErrConflict)
		c.wantExecutions(1)
	})
}

// While a request is in flight, a run with the same ID finishes and the other nodes
// restart. The duplicate must be detected from persisted state.
func TestLongWithID_SurvivesRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCountingCluster(t)
		id := scheduler.NewRunID()
		cut := func(cut bool) {
			for node := range c.Dirs {
				c.Net.SetCut(node, c.slowNode, cut)
				c.Net.SetCut(c.slowNode, node, cut)
			}
		}
		cut(true)
		late := make(chan error, 1)
		go func() {
			_, err := apitest.Echo.Enqueue(t.Context(), c.slow, "", scheduler.WithID(id))
			late <- err
		}()
		time.Sleep(time.Millisecond) // let the local duplicate check pass
		apitest.Wait(t, apitest.Enqueue(t, c.leader, apitest.Echo, "", scheduler.WithID(id)))
		for node := range c.Dirs {
			if node == c.slowNode {
				continue
			}
			c.Stop(node)
			c.Nodes[node] = c.Start(node)
		}
		if len(late) > 0 {
			t.Fatal("call completed before the restarts")
		}
		cut(false)
		apitest.WantErr(t, "in-flight call", <-late, scheduler.ErrConflict)
		for node, s := range c.Nodes {
			_, err := apitest.Echo.Enqueue(t.Context(), s, "", scheduler.WithID(id))
			apitest.WantErr(t, "later call on "+node, err, scheduler.ErrConflict)
		}
		c.wantExecutions(1)
	})
}

// A request older than the deduplication window is rechecked and applied once.
func TestLongEnqueue_RetriesStaleRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks(apitest.Echo.Name()))
		apitest.Enqueue(t, s, apitest.Echo, "", scheduler.WithID(scheduler.NewRunID()))
		internals, runs := apitest.Root.Node(s), 1
		forgotten := func() (index uint64) {
			internals.Replica.View(func(st *store.State) { index = st.Meta().Forgotten })
			return index
		}
		for bulk := make([]string, 1<<14); forgotten() == 0; runs += len(bulk) {
			if _, err := apitest.Echo.EnqueueMany(t.Context(), s, bulk); err != nil {
				t.Fatal(err)
			}
		}
		late, err := apitest.Root.Calls(t.Context(), nil, edition.None, []scheduler.Call{apitest.Echo.With("")}, 1<<10, false)
		if err != nil {
			t.Fatal(err)
		}
		late.AsOf = 1
		apitest.NoError(t, internals.Runs.Enqueue(t.Context(), "echo", late))
		if got := apitest.Live(t, s); got != runs+1 {
			t.Errorf("runs: got %d, want %d", got, runs+1)
		}
	})
}
