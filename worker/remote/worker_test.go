package remote_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
)

var (
	echo  = apitest.Echo
	block = apitest.Block
	echos = scheduler.WithHandler(echo, apitest.Echoes)
)

// A handler of a worker sees what one of a node sees.
func TestWorker_Executes(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		type progress struct{ Done int }
		task := scheduler.NewTask[string, string]("work", apitest.Exact(time.Second, 3), scheduler.ForTenant("acme"))
		var seen []scheduler.Run
		w.work(w.config("worker"), scheduler.WithHandler(task, func(ctx context.Context, in string) (string, error) {
			x := scheduler.Current(ctx)
			seen = append(seen, x.Run())
			var p progress
			x.Resume(&p)
			if p.Done++; p.Done < 3 {
				if err := x.Checkpoint(p); err != nil {
					return "", err
				}
				return "", errors.New("once more")
			}
			return in + " done", nil
		}))
		synctest.Wait()
		f := apitest.Enqueue(t, w.s, task, "it", scheduler.Meta("order", "7"), scheduler.In(time.Minute))
		if got := result(w, f); got != "it done" {
			t.Errorf("result: got %q, want %q", got, "it done")
		}

		if len(seen) != 3 {
			t.Fatalf("attempts: got %d, want 3", len(seen))
		}
		last := seen[2]
		if last.Attempt != 3 || last.Failures != 2 || last.Tenant != "acme" || last.Meta["order"] != "7" || len(last.Attempts) != 2 {
			t.Errorf("the handler saw %+v, want attempt 3 after 2 failures, and all that the run has", last)
		}
		run := apitest.Get(t, w.s, f.ID())
		if at := apitest.Epoch.Add(time.Minute + 3*time.Second); run.Started.Before(at) || run.Started.After(at.Add(time.Second)) {
			t.Errorf("started at %v, want just after %v", run.Started, at)
		}
	})
}

// People who look at a run see how far its handler is, and who has it.
func TestWorker_IsSeen(t *testing.T) {
	inTown(t, func(t *testing.T, w *town) {
		w.work(w.config("worker", w.Ids...), scheduler.WithConcurrency(3), scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
			scheduler.Current(ctx).Progress(0.5, "half way")
			time.Sleep(time.Minute)
			return 0, nil
		}))
		f, err := block.Enqueue(w.Soon(time.Minute), w.Nodes["a"], 0)
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		for id, s := range w.Nodes {
			if run := apitest.Get(t, s, f.ID()); run.Progress != 0.5 || run.Note != "half way" {
				t.Errorf("node %s shows progress %v, %q", id, run.Progress, run.Note)
			}
			got, err := s.Workers(t.Context())
			want := []scheduler.Worker{{Node: "worker", Remote: true, Connected: true, Tasks: []string{"block"}, Slots: 3, Runs: 1, Health: 100}}
			if diff := cmp.Diff(want, got, cmpopts.IgnoreFields(scheduler.Worker{}, "Since")); diff != "" || err != nil {
				t.Errorf("node %s shows workers (-want +got): %v\n%s", id, err, diff)
			}
		}
		result(w.world, f)
	})
}

// No node takes such a result. So it would be sent again for ever, and with it whatever ends later.
func TestWorker_a_result_that_is_not_JSON_holds_up_no_other(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		raw := scheduler.NewTask[string, json.RawMessage]("raw")
		w.work(w.config("worker"), echos, scheduler.WithHandler(raw, func(context.Context, string) (json.RawMessage, error) {
			return json.RawMessage("done"), nil
		}))
		if _, err := apitest.Enqueue(t, w.s, raw, "").Wait(w.soon(time.Minute)); err == nil || !strings.Contains(err.Error(), "not JSON") {
			t.Errorf("got %v, want that the result is not JSON", err)
		}
		if _, err := apitest.Enqueue(t, w.s, echo, "next").Wait(w.soon(time.Minute)); err != nil {
			t.Errorf("the next run: %v", err)
		}
	})
}

// While nobody is there that could execute it, a run waits. A worker that starts later gets it.
func TestWorker_ComesAndGoes(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		first := w.work(w.config("first"), echos)
		result(w, apitest.Enqueue(t, w.s, echo, ""))
		if err := first.Health(); err != nil {
			t.Errorf("health: %v", err)
		}
		if err := first.stop(); err != nil {
			t.Errorf("stop: %v", err)
		}
		if err := first.Run(t.Context()); !errors.Is(err, scheduler.ErrClosed) {
			t.Errorf("a second Run: got %v, want ErrClosed", err)
		}

		f := apitest.Enqueue(t, w.s, echo, "")
		time.Sleep(time.Hour)
		apitest.WantState(t, w.s, f.ID(), scheduler.Ready)
		w.work(w.config("second"), echos)
		result(w, f)
	})
}

// Of the field: the heartbeats stopped first and the handlers last, so that another node executed the run too (row 12).
// A worker with a wrong address must not look like one that has nothing to do.
func TestWorker_SaysThatItFindsNoNode(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var said bytes.Buffer
		logger := scheduler.WithLogger(slog.New(slog.NewTextHandler(&said, nil)))
		lost, err := remote.NewWorker(w.config("lost", "nowhere"), echos, logger)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := lost.Run(ctx); err == nil {
			t.Error("it has found a node")
		}
		if !strings.Contains(said.String(), "nowhere:rpc") {
			t.Errorf("it has said %q, want the addresses", said.String())
		}
	})
}

func TestWorker_Drains(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var starts atomic.Int32
		work := scheduler.WithHandler(block, func(context.Context, int) (int, error) {
			starts.Add(1)
			time.Sleep(time.Minute)
			return 1, nil
		})
		patient := scheduler.WithDrainTimeout(2 * time.Minute)
		first := w.work(w.config("first"), work, patient, scheduler.WithConcurrency(1))
		f := apitest.Enqueue(t, w.s, block, 0)
		time.Sleep(5 * time.Second)
		w.work(w.config("second"), work, patient)
		if err := first.stop(); err != nil {
			t.Errorf("stop: %v", err)
		}
		result(w, f)
		if run := apitest.Get(t, w.s, f.ID()); starts.Load() != 1 || run.Attempt != 1 {
			t.Errorf("started %d times, attempt %d; want once", starts.Load(), run.Attempt)
		}

		// When the time for the drain is over, the attempt is handed back, once.
		third := w.work(w.config("third"), scheduler.WithDrainTimeout(time.Second), scheduler.WithHandler(echo,
			func(ctx context.Context, _ string) (string, error) { <-ctx.Done(); return "", ctx.Err() }))
		g := apitest.Enqueue(t, w.s, echo, "")
		time.Sleep(time.Second)
		if err := third.stop(); err != nil {
			t.Errorf("stop: %v", err)
		}
		if run := apitest.Get(t, w.s, g.ID()); run.Interrupts != 1 || run.Crashes != 0 || run.Failures != 0 {
			t.Errorf("after the drain: got %+v, want one interrupt and nothing spent", run)
		}
	})
}

// Of the field: a worker was killed with a task in hand, and the task was neither queued nor finished (row 10).
func TestWorker_Lost(t *testing.T) {
	hang := scheduler.WithHandler(echo, func(ctx context.Context, _ string) (string, error) { <-ctx.Done(); return "", ctx.Err() })
	t.Run("its runs go to others after ten seconds", func(t *testing.T) {
		inWorld(t, func(t *testing.T, w *world) {
			first := w.work(w.config("first"), hang)
			f := apitest.Enqueue(t, w.s, echo, "it", apitest.Exact(0, 3))
			time.Sleep(time.Second)
			w.work(w.config("second"), echos)
			cut := time.Now()
			w.cut("first", "a", true)
			if got := result(w, f); got != "it" {
				t.Errorf("result: got %q", got)
			}
			if took := time.Since(cut); took < 10*time.Second || took > 15*time.Second {
				t.Errorf("it started elsewhere after %v, want 10 s after contact was lost", took)
			}
			if err := first.Health(); !errors.Is(err, scheduler.ErrNoLeader) {
				t.Errorf("health without contact: got %v, want ErrNoLeader", err)
			}
			run := apitest.Get(t, w.s, f.ID())
			if run.Attempt != 2 || run.Crashes != 1 {
				t.Errorf("run: got attempt %d and %d crashes, want 2 and 1", run.Attempt, run.Crashes)
			}

			w.cut("first", "a", false)
			time.Sleep(5 * time.Second)
			if err := first.Health(); err != nil {
				t.Errorf("health with contact again: %v", err)
			}
		})
	})
	t.Run("or at once, when one of its name starts", func(t *testing.T) {
		inWorld(t, func(t *testing.T, w *world) {
			first := w.work(w.config("press"), hang)
			f := apitest.Enqueue(t, w.s, echo, "it", apitest.Exact(0, 3))
			time.Sleep(time.Second)
			w.cut("press", "a", true)
			cfg := w.config("press again")
			cfg.Name = "press"
			begin := time.Now()
			w.work(cfg, echos)
			result(w, f)
			if took := time.Since(begin); took > 2*time.Second {
				t.Errorf("it started again after %v, want at once", took)
			}

			// The one before is not wanted any more, and does not take the name back.
			w.cut("press", "a", false)
			time.Sleep(10 * time.Second)
			if err := first.stop(); !errors.Is(err, remote.ErrReplaced) {
				t.Errorf("the one before: got %v, want ErrReplaced", err)
			}
			result(w, apitest.Enqueue(t, w.s, echo, ""))
		})
	})
}

// Whoever cancels a run does not want its result. So the log does not warn that it is lost.
func TestWorker_a_canceled_run_is_no_warning(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var said bytes.Buffer
		hang := func(ctx context.Context, _ int) (int, error) { <-ctx.Done(); return 0, ctx.Err() }
		p := w.work(w.config("worker"), scheduler.WithHandler(block, hang), scheduler.WithLogger(slog.New(slog.NewTextHandler(&said, nil))))
		f := apitest.Enqueue(t, w.s, block, 0)
		time.Sleep(time.Second)
		if err := w.s.Cancel(t.Context(), f.ID()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		if err := p.stop(); err != nil {
			t.Error(err)
		}
		if strings.Contains(said.String(), "level=WARN") {
			t.Errorf("it has said: %s", said.String())
		}
	})
}

// What a worker does while no node can be reached counts once one is back.
func TestWorker_KeepsResults(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var starts atomic.Int32
		w.work(w.config("worker"), scheduler.WithHandler(block, func(context.Context, int) (int, error) {
			starts.Add(1)
			time.Sleep(4 * time.Second)
			return 1, nil
		}))
		f := apitest.Enqueue(t, w.s, block, 0)
		time.Sleep(time.Second)
		w.cut("worker", "a", true)
		time.Sleep(8 * time.Second)
		w.cut("worker", "a", false)
		result(w, f)
		if run := apitest.Get(t, w.s, f.ID()); starts.Load() != 1 || run.Attempt != 1 {
			t.Errorf("started %d times, attempt %d; want once", starts.Load(), run.Attempt)
		}
	})
}

// A handler that waits for a run lets others have its place under each limit, or the two would wait for each other.
func TestWorker_Yields(t *testing.T) {
	for name, limit := range map[string]func(context.Context, *scheduler.Scheduler) error{
		"queue": func(ctx context.Context, s *scheduler.Scheduler) error {
			return s.SetQueue(ctx, "narrow", scheduler.Queue{Limit: 1})
		},
		"key": func(ctx context.Context, s *scheduler.Scheduler) error {
			return s.SetQueue(ctx, "narrow", scheduler.Queue{KeyLimit: 1})
		},
		"tenant": func(ctx context.Context, s *scheduler.Scheduler) error {
			return s.SetTenant(ctx, "acme", scheduler.Tenant{Limit: 1})
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *world) {
				if err := limit(t.Context(), w.s); err != nil {
					t.Fatal(err)
				}
				like := []scheduler.RunOption{scheduler.InQueue("narrow"), scheduler.Key("a"), scheduler.ForTenant("acme")}
				outer := scheduler.NewTask[string, string]("outer", like...)
				var worker *process
				worker = w.work(w.config("worker"), echos, scheduler.WithHandler(outer, func(ctx context.Context, in string) (string, error) {
					f, err := echo.Enqueue(ctx, worker.Client(), in, like...)
					if err != nil {
						return "", err
					}
					return f.Wait(ctx)
				}))
				if got := result(w, apitest.Enqueue(t, w.s, outer, "deep")); got != "deep" {
					t.Errorf("result: got %q, want that of the run inside", got)
				}
			})
		})
	}
}

func TestNewWorker_Faults(t *testing.T) {
	_, err := remote.NewWorker(remote.Config{Name: "a\nb"}, scheduler.WithDataDir("data"), scheduler.WithTasks("x"),
		scheduler.WithCron("tick", "* * * * *", func(context.Context) error { return nil }))
	if !errors.Is(err, scheduler.ErrInvalid) {
		t.Fatalf("got %v, want ErrInvalid", err)
	}
	for _, want := range []string{"WithDataDir", "WithTasks", "WithCron", "Addresses", "control character"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("the error does not say %q: %v", want, err)
		}
	}
	const missing = "a remote worker requires a handler"
	if _, err := remote.NewWorker(remote.Config{Addresses: []string{"a:1"}}); !errors.Is(err, scheduler.ErrInvalid) || !strings.Contains(err.Error(), missing) {
		t.Errorf("without handlers: got %v, want ErrInvalid: %s", err, missing)
	}
	_, err = remote.NewWorker(remote.Config{Addresses: []string{"a:1"}}, scheduler.WithHandler(echo, nil))
	if !errors.Is(err, scheduler.ErrInvalid) || strings.Contains(err.Error(), missing) {
		t.Errorf("with a handler that is nil: got %v, want that alone", err)
	}
}

// After a deploy a gRPC server may be there before its scheduler has started. A worker that has a session may come to it, and so may calls.
func TestRegister_before_the_scheduler_has_started(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		late := apitest.NewScheduler(t, scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithTasks(echo.Name()))
		w.serve("late", late)
		stop := w.serve("first", w.s)
		w.work(w.config("worker", "first", "late"), echos)
		stop()
		time.AfterFunc(3*time.Second, func() {
			if err := late.Start(t.Context()); err != nil {
				t.Error(err)
			}
		})
		defer apitest.Shutdown(t, late)

		run, err := echo.Enqueue(w.soon(time.Minute), w.client("late"), "x")
		if err != nil {
			t.Fatal(err)
		}
		if got, err := run.Wait(w.soon(time.Minute)); got != "x" || err != nil {
			t.Errorf("got %q, %v", got, err)
		}
	})
}
