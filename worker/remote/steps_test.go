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

// Completed steps are not repeated.
func TestLongWorker_ResumesWorkflowOnAnotherWorker(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		var once atomic.Int32
		publish := scheduler.NewTask[string, string]("publish")
		goLive := scheduler.NewSignal[scheduler.Approval]("go-live")
		var journal apitest.LineRecorder
		serve := func(name string) *runningWorker {
			return w.startWorker(w.config(name), echoHandler, scheduler.WithHandler(publish, func(ctx context.Context, version string) (string, error) {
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
				resp, err := goLive.Next(ctx).Wait(ctx)
				if err != nil {
					return "", err
				}
				if err := scheduler.Sleep(ctx, "pause", 10*time.Minute); err != nil {
					return "", err
				}
				return fmt.Sprint(results[19], " ", number, " ", len(results), " ", resp.By), nil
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

func TestWorker_RunsCompensationsAndGraphs(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		var journal apitest.LineRecorder
		note := scheduler.NewTask[string, string]("note")
		buy, graph := scheduler.NewTask[string, string]("buy"), scheduler.NewTask[string, string]("graph")
		w.startWorker(w.config("worker"),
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

		_, err := apitest.Enqueue(t, w.s, buy, "bad address").Wait(w.timeout(time.Hour))
		if err == nil || !strings.Contains(err.Error(), `step "ship": no`) {
			t.Errorf("got %v, want the error of the step", err)
		}
		apitest.WantLines(t, "done", journal.Take(), "pay", "bad address", "pay!")

		if got, want := result(w, apitest.Enqueue(t, w.s, graph, "x")), "x!!"; got != want {
			t.Errorf("result of the graph: got %q, want %q", got, want)
		}
	})
}

// A node may add the steps and lose the response, so the request is retried.
func TestLongWorker_AddsStepsOnceAcrossFailover(t *testing.T) {
	withCluster(t, func(t *testing.T, w *clusterFixture) {
		flow := scheduler.NewTask[int, int]("flow")
		var calls atomic.Int32
		count := scheduler.NewTask[int, int]("count")
		w.startWorker(w.config("worker", w.IDs...),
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
		run, err := flow.Enqueue(w.Timeout(time.Minute), w.Nodes["a"], 200)
		if err != nil {
			t.Fatal(err)
		}
		for i := range 20 { // force failovers in the middle of requests
			time.Sleep(time.Duration(37*i) * time.Millisecond)
			id := w.IDs[i%len(w.IDs)]
			w.partition("worker", id, true)
			time.Sleep(100 * time.Millisecond)
			w.net.Reset("worker", id+"-rpc")
			w.partition("worker", id, false)
		}
		if got := result(w.fixture, run); got != 199*200/2 {
			t.Errorf("got %d, want %d", got, 199*200/2)
		}
		if n := calls.Load(); n != 200 {
			t.Errorf("the steps were executed %d times, want 200", n)
		}
	})
}

func TestWorker_AuthorizesStepTasks(t *testing.T) {
	accesses := make(chan string, 100)
	withNode(t, func(t *testing.T, w *fixture) {
		flow := scheduler.NewTask[string, string]("flow", apitest.ExactBackoff(0, 1))
		w.startWorker(w.config("worker"), echoHandler, scheduler.WithHandler(flow, func(ctx context.Context, in string) (string, error) {
			return echo.Step(ctx, "forbidden", in).Wait(ctx)
		}))
		_, err := apitest.Enqueue(t, w.s, flow, "x").Wait(w.timeout(time.Hour))
		if diff := cmp.Diff("worker echo", <-accesses); diff != "" || err == nil || !strings.Contains(err.Error(), "task not allowed") {
			t.Errorf("got %v; access (-want +got):\n%s", err, diff)
		}
	}, remote.Authorize(func(_ context.Context, a remote.Access) error {
		if a.Method == "Steps" && len(a.Tasks) == 1 {
			accesses <- a.Worker + " " + a.Tasks[0]
			return errors.New("task not allowed")
		}
		return nil
	}))
}

func TestWorker_NeedsGetAccessToDependOnOtherRun(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		var other scheduler.Future[string]
		copyResult := scheduler.NewTask[string, string]("copy")
		w.startWorker(w.config("worker"), echoHandler, scheduler.WithHandler(copyResult, func(ctx context.Context, _ string) (string, error) {
			return echo.From(ctx, "echo", other).Wait(ctx)
		}))
		other = apitest.Enqueue(t, w.s, echo, "private")
		result(w, other)

		id := apitest.Enqueue(t, w.s, copyResult, "").ID()
		time.Sleep(time.Second)
		if run, err := w.s.Get(t.Context(), id); err != nil || run.Steps != 0 || !strings.Contains(run.Error, "Get is denied") {
			t.Errorf("Get = %d steps, error %q, %v, want no steps and the denial", run.Steps, run.Error, err)
		}
	}, remote.Authorize(func(_ context.Context, a remote.Access) error {
		if a.Method == "Get" {
			return errors.New("method Get is denied")
		}
		return nil
	}))
}
