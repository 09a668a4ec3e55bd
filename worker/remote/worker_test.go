package remote_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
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
	echo        = apitest.Echo
	block       = apitest.Block
	echoHandler = scheduler.WithHandler(echo, apitest.Echoes)
)

func TestWorker_HandlerSeesFullRun(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		type progress struct{ Done int }
		task := scheduler.NewTask[string, string]("work", apitest.ExactBackoff(time.Second, 3), scheduler.ForTenant("acme"))
		var seen []scheduler.Run
		w.startWorker(w.config("worker"), scheduler.WithHandler(task, func(ctx context.Context, in string) (string, error) {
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
			t.Errorf("run = %+v, want attempt 3, 2 failures, tenant and metadata", last)
		}
		run := apitest.Get(t, w.s, f.ID())
		if at := apitest.Epoch.Add(time.Minute + 3*time.Second); run.Started.Before(at) || run.Started.After(at.Add(time.Second)) {
			t.Errorf("started at %v, want just after %v", run.Started, at)
		}
	})
}

func TestLongWorker_ReportsProgressAndStatus(t *testing.T) {
	withCluster(t, func(t *testing.T, w *clusterFixture) {
		w.startWorker(w.config("worker", w.IDs...), scheduler.WithConcurrency(3), scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
			scheduler.Current(ctx).Progress(0.5, "half way")
			time.Sleep(time.Minute)
			return 0, nil
		}))
		f, err := block.Enqueue(w.Timeout(time.Minute), w.Nodes["a"], 0)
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
		result(w.fixture, f)
	})
}

// Nodes reject such a result, so resending it would block all later reports.
func TestWorker_NonJSONResultBlocksNoOthers(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		raw := scheduler.NewTask[string, json.RawMessage]("raw")
		w.startWorker(w.config("worker"), echoHandler, scheduler.WithHandler(raw, func(context.Context, string) (json.RawMessage, error) {
			return json.RawMessage("done"), nil
		}))
		if _, err := apitest.Enqueue(t, w.s, raw, "").Wait(w.timeout(time.Minute)); err == nil || !strings.Contains(err.Error(), "not JSON") {
			t.Errorf("got %v, want a JSON error", err)
		}
		if _, err := apitest.Enqueue(t, w.s, echo, "next").Wait(w.timeout(time.Minute)); err != nil {
			t.Errorf("the next run: %v", err)
		}
	})
}

func TestWorker_RunWaitsForNextWorker(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		first := w.startWorker(w.config("first"), echoHandler)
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
		w.startWorker(w.config("second"), echoHandler)
		result(w, f)
	})
}

// A worker with a wrong address must not look merely idle.
func TestWorker_WarnsWhenNoNodeIsReachable(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		var logged bytes.Buffer
		logger := scheduler.WithLogger(slog.New(slog.NewTextHandler(&logged, nil)))
		lost, err := remote.NewWorker(w.config("lost", "nowhere"), echoHandler, logger)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := lost.Run(ctx); err == nil {
			t.Error("Run succeeded, want an error")
		}
		if !strings.Contains(logged.String(), "nowhere:rpc") {
			t.Errorf("log = %q, want the addresses", logged.String())
		}
	})
}

func TestWorker_Drains(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		work, starts := countStarts(time.Minute, 1)
		patient := scheduler.WithDrainTimeout(2 * time.Minute)
		first := w.startWorker(w.config("first"), work, patient, scheduler.WithConcurrency(1))
		f := apitest.Enqueue(t, w.s, block, 0)
		time.Sleep(5 * time.Second)
		w.startWorker(w.config("second"), work, patient)
		if err := first.stop(); err != nil {
			t.Errorf("stop: %v", err)
		}
		result(w, f)
		w.wantStartedOnce(f.ID(), starts)

		// After the drain timeout, the attempt is interrupted exactly once.
		third := w.startWorker(w.config("third"), scheduler.WithDrainTimeout(time.Second), scheduler.WithHandler(echo,
			func(ctx context.Context, _ string) (string, error) { <-ctx.Done(); return "", ctx.Err() }))
		g := apitest.Enqueue(t, w.s, echo, "")
		time.Sleep(time.Second)
		if err := third.stop(); err != nil {
			t.Errorf("stop: %v", err)
		}
		if run := apitest.Get(t, w.s, g.ID()); run.Interrupts != 1 || run.Crashes != 0 || run.Failures != 0 {
			t.Errorf("run = %+v, want one interrupt and no crashes or failures", run)
		}
	})
}

func TestWorker_LostRunsAreReassigned(t *testing.T) {
	hang := scheduler.WithHandler(echo, func(ctx context.Context, _ string) (string, error) { <-ctx.Done(); return "", ctx.Err() })
	t.Run("after ten seconds", func(t *testing.T) {
		withNode(t, func(t *testing.T, w *fixture) {
			first := w.startWorker(w.config("first"), hang)
			f := apitest.Enqueue(t, w.s, echo, "it", apitest.ExactBackoff(0, 3))
			time.Sleep(time.Second)
			w.startWorker(w.config("second"), echoHandler)
			cut := time.Now()
			w.partition("first", "a", true)
			if got := result(w, f); got != "it" {
				t.Errorf("result: got %q", got)
			}
			if took := time.Since(cut); took < 10*time.Second || took > 15*time.Second {
				t.Errorf("reassigned after %v, want about 10 s", took)
			}
			if err := first.Health(); !errors.Is(err, scheduler.ErrNoLeader) {
				t.Errorf("Health while partitioned = %v, want ErrNoLeader", err)
			}
			run := apitest.Get(t, w.s, f.ID())
			if run.Attempt != 2 || run.Crashes != 1 {
				t.Errorf("run: got attempt %d and %d crashes, want 2 and 1", run.Attempt, run.Crashes)
			}

			w.partition("first", "a", false)
			time.Sleep(5 * time.Second)
			if err := first.Health(); err != nil {
				t.Errorf("Health after reconnect: %v", err)
			}
		})
	})
	t.Run("immediately on restart", func(t *testing.T) {
		withNode(t, func(t *testing.T, w *fixture) {
			first := w.startWorker(w.config("press"), hang)
			f := apitest.Enqueue(t, w.s, echo, "it", apitest.ExactBackoff(0, 3))
			time.Sleep(time.Second)
			w.partition("press", "a", true)
			cfg := w.config("press again")
			cfg.Name = "press"
			begin := time.Now()
			w.startWorker(cfg, echoHandler)
			result(w, f)
			if took := time.Since(begin); took > 2*time.Second {
				t.Errorf("reassigned after %v, want at most 2 s", took)
			}

			// The replaced worker must not reclaim the name.
			w.partition("press", "a", false)
			time.Sleep(10 * time.Second)
			if err := first.stop(); !errors.Is(err, remote.ErrReplaced) {
				t.Errorf("replaced worker: got %v, want ErrReplaced", err)
			}
			result(w, apitest.Enqueue(t, w.s, echo, ""))
		})
	})
}

func TestWorker_CancelLogsNoWarning(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		var logged bytes.Buffer
		hang := func(ctx context.Context, _ int) (int, error) { <-ctx.Done(); return 0, ctx.Err() }
		p := w.startWorker(w.config("worker"), scheduler.WithHandler(block, hang), scheduler.WithLogger(slog.New(slog.NewTextHandler(&logged, nil))))
		f := apitest.Enqueue(t, w.s, block, 0)
		time.Sleep(time.Second)
		if err := w.s.Cancel(t.Context(), f.ID()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		if err := p.stop(); err != nil {
			t.Error(err)
		}
		if strings.Contains(logged.String(), "level=WARN") {
			t.Errorf("unexpected warning: %s", logged.String())
		}
	})
}

func TestWorker_BuffersResultsDuringPartition(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		work, starts := countStarts(4*time.Second, 1)
		w.startWorker(w.config("worker"), work)
		f := apitest.Enqueue(t, w.s, block, 0)
		time.Sleep(time.Second)
		w.partition("worker", "a", true)
		time.Sleep(8 * time.Second)
		w.partition("worker", "a", false)
		result(w, f)
		w.wantStartedOnce(f.ID(), starts)
	})
}

// Otherwise the two runs would deadlock on the concurrency limit.
func TestWorker_ReleasesPermitWhileWaiting(t *testing.T) {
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
			withNode(t, func(t *testing.T, w *fixture) {
				if err := limit(t.Context(), w.s); err != nil {
					t.Fatal(err)
				}
				like := []scheduler.RunOption{scheduler.InQueue("narrow"), scheduler.Key("a"), scheduler.ForTenant("acme")}
				outer := scheduler.NewTask[string, string]("outer", like...)
				var worker *runningWorker
				worker = w.startWorker(w.config("worker"), echoHandler, scheduler.WithHandler(outer, func(ctx context.Context, in string) (string, error) {
					f, err := echo.Enqueue(ctx, worker.Client(), in, like...)
					if err != nil {
						return "", err
					}
					return f.Wait(ctx)
				}))
				if got := result(w, apitest.Enqueue(t, w.s, outer, "deep")); got != "deep" {
					t.Errorf("result = %q, want deep", got)
				}
			})
		})
	}
}

func TestNewWorker_ReportsAllInvalidOptions(t *testing.T) {
	_, err := remote.NewWorker(remote.Config{Name: "a\nb"}, scheduler.WithDataDir("data"), scheduler.WithTasks("x"),
		scheduler.WithDiskReserve(0), scheduler.WithAutoRestore(),
		scheduler.WithCron("tick", "* * * * *", func(context.Context) error { return nil }))
	if !errors.Is(err, scheduler.ErrInvalid) {
		t.Fatalf("got %v, want ErrInvalid", err)
	}
	for _, want := range []string{"WithDataDir", "WithTasks", "WithDiskReserve", "WithAutoRestore", "WithCron", "Addresses", "control character"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("error lacks %q: %v", want, err)
		}
	}
	const missing = "a remote worker requires a handler"
	if _, err := remote.NewWorker(remote.Config{Addresses: []string{"a:1"}}); !errors.Is(err, scheduler.ErrInvalid) || !strings.Contains(err.Error(), missing) {
		t.Errorf("without handlers: got %v, want ErrInvalid: %s", err, missing)
	}
	_, err = remote.NewWorker(remote.Config{Addresses: []string{"a:1"}}, scheduler.WithHandler(echo, nil))
	if !errors.Is(err, scheduler.ErrInvalid) || strings.Contains(err.Error(), missing) {
		t.Errorf("nil handler: got %v, want only that error", err)
	}
}

// During a deploy, the gRPC server may receive calls before the scheduler starts.
func TestRegister_BeforeSchedulerStarts(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		late := apitest.NewScheduler(t, scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithTasks(echo.Name()))
		w.serve("late", late)
		stop := w.serve("first", w.s)
		w.startWorker(w.config("worker", "first", "late"), echoHandler)
		stop()
		time.AfterFunc(3*time.Second, func() {
			if err := late.Start(t.Context()); err != nil {
				t.Error(err)
			}
		})
		defer apitest.Shutdown(t, late)

		run, err := echo.Enqueue(w.timeout(time.Minute), w.client("late"), "x")
		if err != nil {
			t.Fatal(err)
		}
		if got, err := run.Wait(w.timeout(time.Minute)); got != "x" || err != nil {
			t.Errorf("got %q, %v", got, err)
		}
	})
}
