package remote_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A town is three nodes to each of which workers may come.
type town struct {
	*world
	*apitest.World

	mu   sync.Mutex
	at   string // the node that a worker has come to last
	came int    // how often one has come
}

func inTown(t *testing.T, test func(t *testing.T, w *town)) {
	t.Helper()
	opts := func(string) []scheduler.Option {
		return []scheduler.Option{scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithTasks(echo.Name(), block.Name())}
	}
	apitest.InBubble(t, opts, func(c *apitest.World) {
		w := &town{world: &world{t: c.T, net: c.Net}, World: c}
		for id, s := range c.Nodes {
			w.serve(id, s, remote.Authorize(func(_ context.Context, a remote.Access) error {
				if a.Method == "Work" {
					w.mu.Lock()
					defer w.mu.Unlock()
					w.at = id
					w.came++
				}
				return nil
			}))
		}
		test(c.T, w)
	})
}

func (w *town) place() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.at
}

// arrivals returns how often workers have come to nodes.
func (w *town) arrivals() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.came
}

// kill ends a node, and its gRPC server with it.
func (w *town) kill(id string) {
	w.hosts[id].Kill(false)
	w.Kill(id)
}

// Whichever node goes, and however, an attempt goes on, and its result counts.
func TestWorker_OutlivesNodes(t *testing.T) {
	for name, end := range map[string]func(w *town){
		"the leader is killed":                      func(w *town) { w.kill(w.Leader()) },
		"the node that the worker is at is killed":  func(w *town) { w.kill(w.place()) },
		"the node that the worker is at stops":      func(w *town) { w.Stop(w.place()) },
		"the leader stops":                          func(w *town) { w.Stop(w.Leader()) },
		"the worker cannot reach the node any more": func(w *town) { w.cut("worker", w.place(), true) },
		"the leader is cut off from the others":     func(w *town) { w.CutOff(w.Leader()) },
		"the node that the worker is at is cut off": func(w *town) { w.CutOff(w.place()) },
	} {
		t.Run(name, func(t *testing.T) {
			inTown(t, func(t *testing.T, w *town) {
				var starts atomic.Int32
				w.work(w.config("worker", w.Ids...), echos, scheduler.WithHandler(block, func(context.Context, int) (int, error) {
					starts.Add(1)
					time.Sleep(20 * time.Second)
					return 7, nil
				}))
				c := w.client(w.Ids...)
				long, err := block.Enqueue(w.Soon(time.Minute), c, 0)
				if err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Second)

				end(w)
				begin := time.Now()
				next, err := echo.Enqueue(w.Soon(time.Minute), c, "next")
				if err != nil {
					t.Fatal(err)
				}
				result(w.world, next)
				if took := time.Since(begin); took > 15*time.Second {
					t.Errorf("the next run took %v", took)
				}
				if got := result(w.world, long); got != 7 {
					t.Errorf("result: got %d, want 7", got)
				}
				run, err := c.Get(w.Soon(time.Minute), long.ID())
				if err != nil || run.Attempt != 1 || run.Crashes != 0 || starts.Load() != 1 {
					t.Errorf("it started %d times: %+v, %v; want one attempt", starts.Load(), run, err)
				}
			})
		})
	}
}

// Workers without runs say little, and stay where they are: at the leader, and at nodes that relay.
func TestWorker_StaysWhileItHasNothing(t *testing.T) {
	inTown(t, func(t *testing.T, w *town) {
		for _, node := range w.Ids {
			w.work(w.config("of "+node, node), echos)
		}
		time.Sleep(10 * time.Second)
		before := w.arrivals()
		time.Sleep(time.Minute)
		if got := w.arrivals() - before; got != 0 || before == 0 {
			t.Errorf("workers came %d times, and then %d times more, want them to stay", before, got)
		}
	})
}

// When worker and leader die together, the next leader gives the worker ten seconds to come back.
func TestWorker_DiesWithTheLeader(t *testing.T) {
	inTown(t, func(t *testing.T, w *town) {
		works := scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
			if scheduler.Current(ctx).Attempt() == 1 {
				<-ctx.Done()
				return 0, ctx.Err()
			}
			return 7, nil
		})
		w.work(w.config("first", w.Ids...), works)
		c := w.client(w.Ids...)
		f, err := block.Enqueue(w.Soon(time.Minute), c, 0, apitest.Exact(0, 3))
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		w.work(w.config("second", w.Ids...), works)

		begin := time.Now()
		for _, node := range w.Ids {
			w.cut("first", node, true)
		}
		w.kill(w.Leader())
		if got := result(w.world, f); got != 7 {
			t.Errorf("result: got %d, want 7", got)
		}
		if took := time.Since(begin); took < 10*time.Second || took > 20*time.Second {
			t.Errorf("it started elsewhere after %v, want 10 s after the election", took)
		}
		run, err := c.Get(w.Soon(time.Minute), f.ID())
		if err != nil || run.Attempt != 2 || run.Crashes != 1 {
			t.Errorf("run: got %+v, %v; want 2 attempts and 1 crash", run, err)
		}
	})
}
