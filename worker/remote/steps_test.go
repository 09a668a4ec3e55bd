package remote_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A handler of a worker asks for steps as one of a node does. When it has waited for long it is called again, here by the other worker,
// and what is done is not repeated.
func TestWorker_AsksForSteps(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var once atomic.Int32
		publish := scheduler.NewTask[string, string]("publish")
		goLive := scheduler.NewSignal[scheduler.Approval]("go-live")
		var journal apitest.Journal
		serve := func(name string) *process {
			return w.work(w.config(name), echos, scheduler.WithHandler(publish, func(ctx context.Context, version string) (string, error) {
				journal.Add("%s", name)
				built := echo.Step(ctx, "build", version)
				number, err := scheduler.Step(ctx, "number", func(context.Context) (int32, error) { return once.Add(1), nil })
				if err != nil {
					return "", err
				}
				tests := make([]scheduler.Future[string], 20)
				for i := range tests {
					tests[i] = echo.From(ctx, fmt.Sprint("test ", i), built)
				}
				results, err := scheduler.WaitAll(ctx, tests)
				if err != nil {
					return "", err
				}
				answer, err := goLive.Next(ctx).Wait(ctx)
				if err != nil {
					return "", err
				}
				if err := scheduler.Sleep(ctx, "calm", 10*time.Minute); err != nil {
					return "", err
				}
				return fmt.Sprint(results[19], " ", number, " ", len(results), " ", answer.By), nil
			}))
		}
		first := serve("first")
		run := apitest.Enqueue(t, w.s, publish, "v2")
		time.Sleep(10 * time.Minute)
		if err := first.stop(); err != nil {
			t.Errorf("stop: %v", err)
		}
		serve("second")

		if err := goLive.Send(t.Context(), w.client(), run.ID(), scheduler.Approval{Approved: true, By: "ann"}); err != nil {
			t.Fatal(err)
		}
		if got, want := result(w, run), "v2 1 20 ann"; got != want {
			t.Errorf("result: got %q, want %q", got, want)
		}
		apitest.WantLines(t, "calls of the handler", journal.Take(), "first", "second", "second")
	})
}

// What a worker has asked for is undone when its run fails, and a graph is handed over.
func TestWorker_AsksForSteps_AndTheLogGoesOn(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var journal apitest.Journal
		note := scheduler.NewTask[string, string]("note")
		buy, graph := scheduler.NewTask[string, string]("buy"), scheduler.NewTask[string, string]("graph")
		w.work(w.config("worker"),
			scheduler.WithHandler(note, func(_ context.Context, in string) (string, error) {
				journal.Add("%s", in)
				if strings.HasPrefix(in, "bad") {
					return "", scheduler.Permanent(errors.New("no"))
				}
				return in + "!", nil
			}),
			scheduler.WithHandler(buy, func(ctx context.Context, in string) (string, error) {
				paid := note.Step(ctx, "pay", "pay")
				note.From(ctx, "refund", paid, scheduler.Undo())
				if _, err := paid.Wait(ctx); err != nil {
					return "", err
				}
				return note.Step(ctx, "ship", in).Wait(ctx)
			}),
			scheduler.WithWorkflow(graph, func(ctx context.Context, in string) (scheduler.Future[string], error) {
				return note.From(ctx, "b", note.Step(ctx, "a", in)), nil
			}))

		_, err := apitest.Enqueue(t, w.s, buy, "bad address").Wait(w.soon(time.Hour))
		if err == nil || !strings.Contains(err.Error(), `step "ship": no`) {
			t.Errorf("got %v, want the error of the step", err)
		}
		apitest.WantLines(t, "done", journal.Take(), "pay", "bad address", "pay!")

		if got, want := result(w, apitest.Enqueue(t, w.s, graph, "x")), "x!!"; got != want {
			t.Errorf("result of the graph: got %q, want %q", got, want)
		}
	})
}

// A node whose answer is lost may have added the steps. The call comes again, to the next one, and they are added once.
func TestWorker_AsksForSteps_Once(t *testing.T) {
	inTown(t, func(t *testing.T, w *town) {
		flow := scheduler.NewTask[int, int]("flow")
		var calls atomic.Int32
		count := scheduler.NewTask[int, int]("count")
		w.work(w.config("worker", w.Ids...),
			scheduler.WithHandler(count, func(_ context.Context, n int) (int, error) { calls.Add(1); return n, nil }),
			scheduler.WithHandler(flow, func(ctx context.Context, n int) (sum int, err error) {
				for i := range n {
					got, err := count.Step(ctx, fmt.Sprint("step ", i), i).Wait(ctx)
					if err != nil {
						return 0, err
					}
					sum += got
				}
				return sum, nil
			}))
		run, err := flow.Enqueue(w.Soon(time.Minute), w.Nodes["a"], 200)
		if err != nil {
			t.Fatal(err)
		}
		for i := range 20 { // the worker goes from node to node, in the middle of whatever it asks
			time.Sleep(time.Duration(37*i) * time.Millisecond)
			id := w.Ids[i%len(w.Ids)]
			w.cut("worker", id, true)
			time.Sleep(100 * time.Millisecond)
			w.net.Reset("worker", id+"-rpc")
			w.cut("worker", id, false)
		}
		if got := result(w.world, run); got != 199*200/2 {
			t.Errorf("got %d, want %d", got, 199*200/2)
		}
		if n := calls.Load(); n != 200 {
			t.Errorf("the steps were executed %d times, want 200", n)
		}
	})
}

// A worker can only do something about the steps of the run that it has.
func TestWorker_AsksForSteps_OfItsOwnRunAlone(t *testing.T) {
	asked := make(chan string, 100)
	inWorld(t, func(t *testing.T, w *world) {
		flow := scheduler.NewTask[string, string]("flow", apitest.Exact(0, 1))
		w.work(w.config("worker"), echos, scheduler.WithHandler(flow, func(ctx context.Context, in string) (string, error) {
			return echo.Step(ctx, "forbidden", in).Wait(ctx)
		}))
		_, err := apitest.Enqueue(t, w.s, flow, "x").Wait(w.soon(time.Hour))
		if diff := cmp.Diff("worker echo", <-asked); diff != "" || err == nil || !strings.Contains(err.Error(), "not this one") {
			t.Errorf("got %v; asked (-want +got):\n%s", err, diff)
		}
	}, remote.Authorize(func(_ context.Context, a remote.Access) error {
		if a.Method == "Steps" && len(a.Tasks) == 1 {
			asked <- a.Worker + " " + a.Tasks[0]
			return errors.New("not this one")
		}
		return nil
	}))
}
