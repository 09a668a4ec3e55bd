package remote_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A clusterFixture is three nodes that each serve remote workers.
type clusterFixture struct {
	*fixture
	*apitest.SimCluster

	mu       sync.Mutex
	lastNode string // node of the latest Work stream
	streams  int    // number of Work streams opened
}

func withCluster(t *testing.T, test func(t *testing.T, w *clusterFixture)) {
	t.Helper()
	opts := func(string) []scheduler.Option {
		return []scheduler.Option{scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithTasks(echo.Name(), block.Name())}
	}
	apitest.RunSimCluster(t, opts, func(c *apitest.SimCluster) {
		w := &clusterFixture{fixture: &fixture{t: c.T, net: c.Net}, SimCluster: c}
		for id, s := range c.Nodes {
			w.serve(id, s, remote.Authorize(func(_ context.Context, a remote.Access) error {
				if a.Method == "Work" {
					w.mu.Lock()
					defer w.mu.Unlock()
					w.lastNode = id
					w.streams++
				}
				return nil
			}))
		}
		test(c.T, w)
	})
}

func (w *clusterFixture) connectedNode() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lastNode
}

func (w *clusterFixture) streamCount() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.streams
}

// kill crashes a node and its gRPC server.
func (w *clusterFixture) kill(id string) {
	w.hosts[id].Kill(false)
	w.Kill(id)
}

// The running attempt continues and its result is recorded.
func TestLongWorker_SurvivesNodeFailure(t *testing.T) {
	for name, end := range map[string]func(w *clusterFixture){
		"leader killed":              func(w *clusterFixture) { w.kill(w.Leader()) },
		"connected node killed":      func(w *clusterFixture) { w.kill(w.connectedNode()) },
		"connected node stopped":     func(w *clusterFixture) { w.Stop(w.connectedNode()) },
		"leader stopped":             func(w *clusterFixture) { w.Stop(w.Leader()) },
		"connected node unreachable": func(w *clusterFixture) { w.partition("worker", w.connectedNode(), true) },
		"leader partitioned":         func(w *clusterFixture) { w.Isolate(w.Leader()) },
		"connected node partitioned": func(w *clusterFixture) { w.Isolate(w.connectedNode()) },
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *clusterFixture) {
				work, starts := countStarts(20*time.Second, 7)
				w.startWorker(w.config("worker", w.IDs...), echoHandler, work)
				c := w.client(w.IDs...)
				long, err := block.Enqueue(w.Timeout(time.Minute), c, 0)
				if err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Second)

				end(w)
				begin := time.Now()
				next, err := echo.Enqueue(w.Timeout(time.Minute), c, "next")
				if err != nil {
					t.Fatal(err)
				}
				result(w.fixture, next)
				if took := time.Since(begin); took > 15*time.Second {
					t.Errorf("the next run took %v", took)
				}
				if got := result(w.fixture, long); got != 7 {
					t.Errorf("result: got %d, want 7", got)
				}
				run, err := c.Get(w.Timeout(time.Minute), long.ID())
				if err != nil || run.Attempt != 1 || run.Crashes != 0 || starts.Load() != 1 {
					t.Errorf("it started %d times: %+v, %v; want one attempt", starts.Load(), run, err)
				}
			})
		})
	}
}

// Slower idle pings must not time out at the leader or at a relay.
func TestLongWorker_StaysConnectedWhileIdle(t *testing.T) {
	withCluster(t, func(t *testing.T, w *clusterFixture) {
		for _, node := range w.IDs {
			w.startWorker(w.config("worker-"+node, node), echoHandler)
		}
		time.Sleep(10 * time.Second)
		before := w.streamCount()
		time.Sleep(time.Minute)
		if got := w.streamCount() - before; got != 0 || before == 0 {
			t.Errorf("got %d connections and %d reconnects, want no reconnects", before, got)
		}
	})
}

// The new leader waits ten seconds for the worker before reassigning its runs.
func TestLongWorker_FailsTogetherWithLeader(t *testing.T) {
	withCluster(t, func(t *testing.T, w *clusterFixture) {
		works := scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
			if scheduler.Current(ctx).Attempt() == 1 {
				<-ctx.Done()
				return 0, ctx.Err()
			}
			return 7, nil
		})
		w.startWorker(w.config("first", w.IDs...), works)
		c := w.client(w.IDs...)
		f, err := block.Enqueue(w.Timeout(time.Minute), c, 0, apitest.ExactBackoff(0, 3))
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		w.startWorker(w.config("second", w.IDs...), works)

		begin := time.Now()
		for _, node := range w.IDs {
			w.partition("first", node, true)
		}
		w.kill(w.Leader())
		if got := result(w.fixture, f); got != 7 {
			t.Errorf("result: got %d, want 7", got)
		}
		if took := time.Since(begin); took < 10*time.Second || took > 20*time.Second {
			t.Errorf("reassigned after %v, want 10 s after the election", took)
		}
		run, err := c.Get(w.Timeout(time.Minute), f.ID())
		if err != nil || run.Attempt != 2 || run.Crashes != 1 {
			t.Errorf("run: got %+v, %v; want 2 attempts and 1 crash", run, err)
		}
	})
}
