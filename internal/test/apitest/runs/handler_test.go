package runs_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// runAttempts executes a run with handler f. It returns the finished run and the
// start time of each attempt, relative to Epoch.
func runAttempts(t *testing.T, f func(ctx context.Context, attempt int) error, opts ...scheduler.RunOption) (run scheduler.Run, starts []time.Duration, err error) {
	t.Helper()
	s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
		starts = append(starts, time.Since(apitest.Epoch))
		return "done", f(ctx, scheduler.Current(ctx).Attempt())
	}))
	future := apitest.Enqueue(t, s, apitest.Echo, "", opts...)
	_, err = future.Wait(t.Context())
	return apitest.Get(t, s, future.ID()), starts, err
}

func TestHandler_Error(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		run, starts, err := runAttempts(t, func(_ context.Context, n int) error { return fmt.Errorf("failure %d", n) },
			scheduler.Retry(scheduler.Backoff{Initial: time.Second, Max: 3 * time.Second, Factor: 2, Jitter: scheduler.NoJitter, Attempts: 4}))
		apitest.WantEqual(t, "attempts", starts, []time.Duration{0, time.Second, 3 * time.Second, 6 * time.Second})
		if run.State != scheduler.Failed || run.Failures != 4 || run.Attempt != 4 || run.Error != "failure 4" || run.Panicked {
			t.Errorf("run = %+v, want failed after 4 attempts", run)
		}
		var got []string
		for _, a := range run.Attempts {
			got = append(got, fmt.Sprintf("%d %s %q %v", a.Number, a.Outcome, a.Error, a.Started.Sub(apitest.Epoch)))
		}
		apitest.WantLines(t, "attempts", got, `1 failed "failure 1" 0s`, `2 failed "failure 2" 1s`, `3 failed "failure 3" 3s`, `4 failed "failure 4" 6s`)
		var re *scheduler.RunError
		if !errors.As(err, &re) || re.Attempt != 4 || re.Err.Error() != "failure 4" {
			t.Errorf("Wait: got %v", err)
		}
	})
}

// ErrConflict here would be mistaken for successful deduplication.
func TestWithID_RejectsCallersOwnID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, _, err := runAttempts(t, func(ctx context.Context, _ int) error {
			run := scheduler.Current(ctx)
			for name, id := range map[string]scheduler.RunID{"run ID": run.ID(), "idempotency key": run.IdempotencyKey()} {
				apitest.WantErr(t, name, apitest.ErrOf(apitest.Echo.Enqueue(ctx, run.Client(), "", scheduler.WithID(id))), scheduler.ErrInvalid)
			}
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	})
}

func TestHandler_ErrorThenSuccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		run, _, err := runAttempts(t, func(_ context.Context, n int) error {
			if n < 3 {
				return errors.New("not yet")
			}
			return nil
		})
		if err != nil || run.State != scheduler.Succeeded || run.Failures != 2 || run.Error != "" || string(run.Result) != `"done"` {
			t.Errorf("got %+v, %v; want success after 2 failures", run, err)
		}
	})
}

func TestHandler_BackoffJitter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, starts, _ := runAttempts(t, func(context.Context, int) error { return errors.New("no") },
			scheduler.Retry(scheduler.Backoff{Initial: time.Second, Max: time.Minute, Jitter: 0.5, Attempts: 100}))
		distinct := make(map[time.Duration]bool)
		for i := 1; i < len(starts); i++ {
			full := min(time.Second<<min(i-1, 10), time.Minute)
			wait := starts[i] - starts[i-1]
			if wait < full/2 || wait > full {
				t.Errorf("retry %d waited %v, want %v … %v", i, wait, full/2, full)
			}
			distinct[wait] = true
		}
		if len(starts) != 100 || len(distinct) < 90 {
			t.Errorf("got %d attempts with %d distinct delays, want 100 with at least 90", len(starts), len(distinct))
		}
	})
}

func TestHandler_Permanent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		run, starts, _ := runAttempts(t, func(context.Context, int) error {
			return fmt.Errorf("wrapped: %w", scheduler.Permanent(errors.New("bad address")))
		})
		if len(starts) != 1 || run.State != scheduler.Failed || run.Error != "wrapped: bad address" {
			t.Errorf("got %d attempts and run %+v, want one failed attempt with the wrapped error", len(starts), run)
		}
	})
}

func TestHandler_RetryAfter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		run, starts, _ := runAttempts(t, func(context.Context, int) error {
			return scheduler.RetryAfter(errors.New("busy"), 42*time.Minute)
		}, scheduler.Retry(scheduler.Backoff{Attempts: 2}))
		apitest.WantEqual(t, "attempts", starts, []time.Duration{0, 42 * time.Minute})
		if run.State != scheduler.Failed || run.Error != "busy" || run.Attempts[0].Outcome != "retry_after" {
			t.Errorf("run = %+v, want failed after a retry_after outcome", run)
		}
	})
}

func TestHandler_Snooze(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		run, starts, err := runAttempts(t, func(_ context.Context, n int) error {
			if n <= 50 {
				return scheduler.Snooze(time.Minute)
			}
			return nil
		}, scheduler.Retry(scheduler.Backoff{Attempts: 1}))
		if err != nil || run.Snoozes != 50 || run.Failures != 0 || starts[50] != 50*time.Minute {
			t.Errorf("run %+v, last start %v, %v; want 50 snoozes, no failures and a last start at 50m", run, starts[len(starts)-1], err)
		}
	})
}

func TestHandler_Panic(t *testing.T) {
	type custom struct{ a int }
	var m map[string]int
	for name, c := range map[string]struct {
		panics func()
		text   string
	}{
		"error":         {func() { panic(errors.New("kaput")) }, "kaput"},
		"string":        {func() { panic("text") }, "text"},
		"nil":           {func() { panic(nil) }, "nil"},
		"value":         {func() { panic(custom{7}) }, "{7}"},
		"runtime error": {func() { m["x"] = 1 }, "nil map"},
		"Goexit":        {runtime.Goexit, "called runtime.Goexit"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				run, starts, _ := runAttempts(t, func(_ context.Context, n int) error {
					if n == 1 {
						c.panics()
					}
					return errors.New("an ordinary error")
				}, apitest.ExactBackoff(time.Minute, 2))
				apitest.WantEqual(t, "attempts", starts, []time.Duration{0, time.Minute})
				got := run.Attempts[0]
				if got.Outcome != "failed" || !strings.Contains(got.Error, c.text) {
					t.Errorf("first attempt: %+v, want a failure containing %q", got, c.text)
				}
				if name != "Goexit" && !strings.Contains(got.Error, "handler_test.go") {
					t.Errorf("no stack in %q", got.Error)
				}
				if run.State != scheduler.Failed || run.Panicked || run.Error != "an ordinary error" {
					t.Errorf("run = %+v, want failed with the last error and Panicked unset", run)
				}
			})
		})
	}
}

func TestHandler_RecordsPanic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		run, _, err := runAttempts(t, func(context.Context, int) error { panic("kaput") }, apitest.ExactBackoff(time.Minute, 1))
		if run.State != scheduler.Failed || !run.Panicked || !strings.Contains(run.Error, "kaput") {
			t.Errorf("run = %+v, want failed with the panic recorded", run)
		}
		var re *scheduler.RunError
		if !errors.As(err, &re) || !strings.Contains(re.Error(), "kaput") {
			t.Errorf("Wait: %v", err)
		}
	})
}

// Two incompatible versions of an input type.
type (
	oldTransfer struct {
		To     string
		Amount int
	}
	newTransfer struct {
		To     string
		Amount string
		Note   string
	}
)

var (
	oldTransfers = scheduler.NewJob[oldTransfer]("transfer", apitest.ExactBackoff(time.Minute, 1))
	newTransfers = scheduler.NewJob[newTransfer]("transfer", apitest.ExactBackoff(time.Minute, 1))
)

// Pending runs survive a change of input type, even with a single attempt.
func TestLongHandler_UndecodableInputIsRetried(t *testing.T) {
	const wrong = "decode input: field Amount is a JSON string, but runs_test.oldTransfer expects int (did the input type change?)"
	t.Run("until the type is fixed", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithFunc(oldTransfers, func(context.Context, oldTransfer) error {
				t.Error("handler was called with an undecodable input")
				return nil
			}))
			id, err := s.Enqueue(t.Context(), newTransfers.With(newTransfer{"supplier", "9.50", ""}))
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(10*time.Minute + time.Second)
			if r := apitest.Get(t, s, id); r.State != scheduler.Scheduled || r.Failures != 0 || r.Error != wrong || r.Attempts[0].Outcome != "unreadable" {
				t.Errorf("after ten minutes: got %+v, want scheduled with error %q", r, wrong)
			}
			apitest.WantLines(t, "reasons", s.Health(t.Context()).Reasons, `no worker can decode the input of task "transfer" (1 pending): `+wrong)
			apitest.Shutdown(t, s)

			s = apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithFunc(newTransfers, func(context.Context, newTransfer) error { return nil }))
			began := time.Now()
			if n, err := s.RetryMany(t.Context(), scheduler.RunFilter{Tasks: []string{"transfer"}, Retrying: true}); err != nil || n != 1 {
				t.Errorf("RetryMany = %d, %v; want 1", n, err)
			}
			if r, err := s.Await(t.Context(), id); err != nil || r.State != scheduler.Succeeded || time.Since(began) > time.Second {
				t.Errorf("with the right type: got %+v, %v, after %v; want success within 1s", r, err, time.Since(began))
			}
			apitest.WantLines(t, "reasons after the fix", s.Health(t.Context()).Reasons)
		})
	})
	t.Run("eventually fails", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithFunc(oldTransfers, func(context.Context, oldTransfer) error { return nil }))
			id, err := s.Enqueue(t.Context(), newTransfers.With(newTransfer{"supplier", "9.50", ""}))
			if err != nil {
				t.Fatal(err)
			}
			if r, err := s.Await(t.Context(), id); err != nil || r.State != scheduler.Failed || r.Error != wrong || r.Attempt != 25 {
				t.Errorf("got %+v, %v; want a decode failure on attempt 25", r, err)
			}
		})
	})
	t.Run("during a rolling upgrade", func(t *testing.T) {
		apitest.RunSimCluster(t, func(id string) []scheduler.Option {
			if id == "a" {
				return []scheduler.Option{scheduler.WithFunc(newTransfers, func(context.Context, newTransfer) error { return nil })}
			}
			return []scheduler.Option{scheduler.WithFunc(oldTransfers, func(context.Context, oldTransfer) error { return nil })}
		}, func(w *apitest.SimCluster) {
			t := w.T
			time.Sleep(3 * time.Second) // let all nodes connect
			ids, err := w.Nodes["a"].EnqueueMany(t.Context(), slices.Repeat([]scheduler.Call{newTransfers.With(newTransfer{"supplier", "9.50", ""})}, 3))
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute) // two retries
			defer cancel()
			for _, id := range ids {
				if r, err := w.Nodes["a"].Await(ctx, id); err != nil || r.State != scheduler.Succeeded {
					t.Errorf("got %+v, %v; want succeeded", r, err)
				}
			}
		})
	})
}

func TestHandler_WarnsOnceAboutUnknownFields(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log apitest.LogBuffer
		s := apitest.Start(t, log.Capture(slog.LevelInfo),
			scheduler.WithFunc(newTransfers, func(context.Context, newTransfer) error { return nil }))
		type renamed struct {
			Recipient, Amount string
			Currency          string
		}
		for _, call := range []scheduler.Call{
			newTransfers.With(newTransfer{"supplier", "9.50", ""}),
			scheduler.NewJob[renamed]("transfer").With(renamed{"supplier", "9.50", "EUR"}),
			scheduler.NewJob[renamed]("transfer").With(renamed{"landlord", "9.50", "EUR"}),
		} {
			id, err := s.Enqueue(t.Context(), call)
			if err != nil {
				t.Fatal(err)
			}
			if r, err := s.Await(t.Context(), id); err != nil || r.State != scheduler.Succeeded {
				t.Errorf("got %+v, %v; want succeeded", r, err)
			}
		}
		synctest.Wait()
		const want = `fields="[Currency Recipient]" type=runs_test.newTransfer`
		if got := log.String(); strings.Count(got, "was a field renamed?") != 1 || !strings.Contains(got, want) {
			t.Errorf("got log\n%s\nwant one line with %s", got, want)
		}
	})
}

func TestHandler_Result(t *testing.T) {
	t.Run("size limit", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			sized := scheduler.NewTask[int, string]("sized")
			calls := 0
			s := apitest.Start(t, scheduler.WithMaxPayload(1000), scheduler.WithHandler(sized, func(_ context.Context, n int) (string, error) {
				calls++
				return strings.Repeat("x", n-2), nil // and two quotes
			}))
			if got, err := apitest.Enqueue(t, s, sized, 1000).Wait(t.Context()); err != nil || len(got) != 998 {
				t.Errorf("at the limit: %d bytes, %v; want 998", len(got), err)
			}
			_, err := apitest.Enqueue(t, s, sized, 1001).Wait(t.Context())
			if err == nil || !strings.Contains(err.Error(), "result of 1001 bytes") || calls != 2 {
				t.Errorf("above the limit: %v after %d calls, want a size error after 2", err, calls)
			}
		})
	})
	t.Run("unencodable result fails permanently", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			bad := scheduler.NewTask[int, chan int]("bad")
			calls := 0
			s := apitest.Start(t, scheduler.WithHandler(bad, func(context.Context, int) (chan int, error) {
				calls++
				return make(chan int), nil
			}))
			run, err := s.Await(t.Context(), apitest.Enqueue(t, s, bad, 1).ID())
			if err != nil || run.State != scheduler.Failed || calls != 1 || !strings.Contains(run.Error, "encode result") {
				t.Errorf("got %+v, %v; want an encoding failure after one call", run, err)
			}
		})
	})
	t.Run("invalid raw JSON fails permanently", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			raw := scheduler.NewTask[string, json.RawMessage]("raw")
			s := apitest.Start(t, scheduler.WithHandler(raw, func(_ context.Context, text string) (json.RawMessage, error) {
				return json.RawMessage(text), nil
			}))
			if got, err := apitest.Enqueue(t, s, raw, `{"a": 1}`).Wait(t.Context()); err != nil || string(got) != `{"a": 1}` {
				t.Errorf("JSON: got %s, %v", got, err)
			}
			run, err := s.Await(t.Context(), apitest.Enqueue(t, s, raw, "done").ID())
			if err != nil || run.State != scheduler.Failed || !strings.Contains(run.Error, "not JSON") {
				t.Errorf("got %+v, %v; want a failure for invalid JSON", run, err)
			}
			if _, err := json.Marshal(run); err != nil {
				t.Errorf("Marshal: %v", err)
			}
		})
	})
}

func TestHandler_Timeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var causes []error
		run, starts, _ := runAttempts(t, func(ctx context.Context, _ int) error {
			<-ctx.Done()
			causes = append(causes, context.Cause(ctx))
			return ctx.Err()
		}, scheduler.Timeout(time.Minute), apitest.ExactBackoff(time.Second, 2))
		apitest.WantEqual(t, "attempts", starts, []time.Duration{0, 61 * time.Second})
		for _, cause := range causes {
			apitest.WantErr(t, "cause", cause, scheduler.ErrTimeout)
		}
		if run.State != scheduler.Failed || !strings.Contains(run.Error, "timed out") {
			t.Errorf("run = %+v, want failed with a timeout", run)
		}
	})
}

func TestHandler_TimeoutIgnored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		run, starts, err := runAttempts(t, func(context.Context, int) error {
			time.Sleep(time.Hour) // ignores cancellation
			return nil
		}, scheduler.Timeout(time.Minute))
		if err != nil || len(starts) != 1 || run.State != scheduler.Succeeded {
			t.Errorf("got %+v, %v; want success", run, err)
		}
	})
}

func TestCurrent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if x := scheduler.Current(t.Context()); x != nil {
			t.Errorf("Current outside a handler = %v, want nil", x)
		}
		var recorded apitest.LineRecorder
		var fences []uint64
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
			x := scheduler.Current(ctx)
			var done int
			resumed := x.Resume(&done)
			recorded.Add("attempt %d of %s at %v: resumed %v from %d", x.Attempt(), x.Task(), x.ScheduledAt().Sub(apitest.Epoch), resumed, done)
			fences = append(fences, x.Fence())
			x.Progress(0.5, "half")
			if r := x.Run(); r.State != scheduler.Running || !r.Due.Equal(x.ScheduledAt()) || r.Failures != x.Attempt()-1 || r.Progress != 0.5 || r.Note != "half" {
				t.Errorf("Execution.Run = %+v, want running with the current due time, failures and progress", r)
			}
			x.Logger().Info("working")
			if err := x.Checkpoint(done + 10); err != nil {
				return "", err
			}
			if x.Attempt() < 3 {
				return "", errors.New("again")
			}
			return x.ID().String(), nil
		}))
		f := apitest.Enqueue(t, s, apitest.Echo, "", apitest.ExactBackoff(time.Minute, 3))
		if got, err := f.Wait(t.Context()); err != nil || got != f.ID().String() {
			t.Errorf("got %q, %v; want the run's ID", got, err)
		}
		apitest.WantLines(t, "attempts", recorded.Take(), "attempt 1 of echo at 0s: resumed false from 0",
			"attempt 2 of echo at 1m0s: resumed true from 10", "attempt 3 of echo at 3m0s: resumed true from 20")
		if !(fences[0] < fences[1] && fences[1] < fences[2]) || apitest.Get(t, s, f.ID()).Fence != fences[2] {
			t.Errorf("fences = %v and Run.Fence = %d, want increasing fences that end at Run.Fence", fences, apitest.Get(t, s, f.ID()).Fence)
		}
	})
}

func TestCurrent_CheckpointTooLarge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rejected error
		_, _, err := runAttempts(t, func(ctx context.Context, _ int) error {
			rejected = scheduler.Current(ctx).Checkpoint(strings.Repeat("x", 1<<20))
			return nil
		})
		if err != nil || rejected == nil {
			t.Errorf("1 MiB checkpoint: got error %v and run error %v, want only the checkpoint to fail", rejected, err)
		}
	})
}

func TestHandler_WaitsForItsChild(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fib := scheduler.NewTask[int, int]("fib")
		var s *scheduler.Scheduler
		s = apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithHandler(fib, func(ctx context.Context, n int) (int, error) {
			if n < 2 {
				return n, nil
			}
			a, err := fib.Enqueue(ctx, s, n-1)
			if err != nil {
				return 0, err
			}
			b, err := fib.Enqueue(ctx, s, n-2)
			if err != nil {
				return 0, err
			}
			x, err := a.Wait(ctx)
			if err != nil {
				return 0, err
			}
			y, err := b.Wait(ctx)
			return x + y, err
		}))
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		got, err := apitest.Enqueue(t, s, fib, 10).Wait(ctx)
		if err != nil || got != 55 {
			t.Errorf("got %d, %v; want 55", got, err)
		}
	})
}

func TestHandler_Concurrency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		var at atomic.Int32
		s := apitest.Start(t, scheduler.WithConcurrency(3), scheduler.WithHandler(apitest.Block, func(ctx context.Context, n int) (int, error) {
			at.Add(1)
			defer at.Add(-1)
			return handle(ctx, n)
		}))
		for i := range 10 {
			apitest.Enqueue(t, s, apitest.Block, i)
		}
		for range 7 {
			synctest.Wait()
			if n := at.Load(); n != 3 {
				t.Errorf("got %d concurrent handlers, want 3", n)
			}
			release <- struct{}{}
		}
		close(release)
	})
}
