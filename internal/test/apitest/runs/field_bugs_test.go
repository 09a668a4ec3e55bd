package runs_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// The TestFieldBugN tests cover bugs reported against other job schedulers. Their
// comments describe the correct behavior.

// Cancellation is final, whatever the handler returns.
func TestFieldBug13_CancelOverridesHandlerResult(t *testing.T) {
	for name, answer := range map[string]func(ctx context.Context) error{
		"context error":   func(ctx context.Context) error { return ctx.Err() },
		"context cause":   func(ctx context.Context) error { return context.Cause(ctx) },
		"permanent error": func(context.Context) error { return scheduler.Permanent(errors.New("no")) },
		"retryable error": func(context.Context) error { return errors.New("no") },
		"retry after":     func(context.Context) error { return scheduler.RetryAfter(errors.New("no"), time.Second) },
		"snooze":          func(context.Context) error { return scheduler.Snooze(time.Second) },
		"success":         func(context.Context) error { return nil },
		"panic":           func(context.Context) error { panic("no") },
		"delayed success": func(context.Context) error { time.Sleep(time.Minute); return nil },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				starts := 0
				s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
					starts++
					<-ctx.Done()
					apitest.WantErr(t, "cause", context.Cause(ctx), scheduler.ErrCanceled)
					return in, answer(ctx)
				}))
				f := apitest.Enqueue(t, s, apitest.Echo, "x", apitest.ExactBackoff(time.Second, 5))
				synctest.Wait()
				apitest.NoError(t, f.Cancel(t.Context()))
				time.Sleep(time.Hour)
				synctest.Wait()
				r := apitest.Get(t, s, f.ID())
				if r.State != scheduler.Canceled || starts != 1 || r.Result != nil || r.Error != "canceled" {
					t.Errorf("got %d starts and run %+v, want one start and a canceled run", starts, r)
				}
			})
		})
	}
}

// Every outcome releases a unique key, and restarts leave no orphaned keys.
func TestLongFieldBug14_UniqueKeyWithoutHolder(t *testing.T) {
	endings := map[string]func(t *testing.T, s *scheduler.Scheduler) []scheduler.RunOption{
		"canceled while delayed": func(*testing.T, *scheduler.Scheduler) []scheduler.RunOption {
			return []scheduler.RunOption{scheduler.In(time.Hour)}
		},
		"canceled while it runs": func(*testing.T, *scheduler.Scheduler) []scheduler.RunOption { return nil },
		"succeeded":              func(*testing.T, *scheduler.Scheduler) []scheduler.RunOption { return nil },
		"failed":                 func(*testing.T, *scheduler.Scheduler) []scheduler.RunOption { return nil },
		"expired": func(*testing.T, *scheduler.Scheduler) []scheduler.RunOption {
			return []scheduler.RunOption{scheduler.In(time.Hour), scheduler.ExpireAfter(time.Minute)}
		},
	}
	for name, options := range endings {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				work := scheduler.NewTask[string, string]("work", apitest.ExactBackoff(time.Second, 1), scheduler.Unique("K"))
				opts := []scheduler.Option{scheduler.WithDataDir(dir), scheduler.WithHandler(work, func(ctx context.Context, in string) (string, error) {
					switch in {
					case "failed":
						return "", errors.New("no")
					case "canceled while it runs":
						<-ctx.Done()
					}
					return "", nil
				})}
				s := apitest.Start(t, opts...)
				first := apitest.Enqueue(t, s, work, name, options(t, s)...)
				synctest.Wait()
				if strings.HasPrefix(name, "canceled") {
					_, err := work.Enqueue(t.Context(), s, "too early")
					apitest.WantErr(t, "key held by the first run", err, scheduler.ErrConflict)
					apitest.NoError(t, first.Cancel(t.Context()))
				}
				if name == "expired" {
					time.Sleep(2 * time.Minute)
				}
				if r := apitest.Get(t, s, first.ID()); !r.State.Final() {
					t.Fatalf("first run = %+v, want a final state", r)
				}
				second := apitest.Enqueue(t, s, work, "second", scheduler.In(24*time.Hour))
				apitest.Shutdown(t, s)
				s = apitest.Start(t, opts...)
				_, err := work.Enqueue(t.Context(), s, "third")
				apitest.WantErr(t, "key held by the second run after a restart", err, scheduler.ErrConflict)
				apitest.NoError(t, s.Cancel(t.Context(), second.ID()))
				apitest.Shutdown(t, s)
				s = apitest.Start(t, opts...)
				apitest.Enqueue(t, s, work, "fourth")
			})
		})
	}
	t.Run("UniqueFor survives a restart", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			work := scheduler.NewTask[string, string]("work", scheduler.Unique("K"), scheduler.UniqueFor(time.Hour))
			opts := []scheduler.Option{scheduler.WithDataDir(dir), scheduler.WithHandler(work, apitest.Echoes)}
			s := apitest.Start(t, opts...)
			apitest.Wait(t, apitest.Enqueue(t, s, work, ""))
			apitest.Shutdown(t, s)
			time.Sleep(59 * time.Minute)
			s = apitest.Start(t, opts...)
			_, err := work.Enqueue(t.Context(), s, "")
			apitest.WantErr(t, "within the window", err, scheduler.ErrConflict)
			time.Sleep(time.Minute)
			apitest.Enqueue(t, s, work, "")
		})
	})
	t.Run("killed", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			work := scheduler.NewTask[string, string]("work", scheduler.Unique("K"))
			s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithTasks("work"))
			f := apitest.Enqueue(t, s, work, "")
			crashedDir := apitest.CrashCopy(t, dir)
			s = apitest.Start(t, scheduler.WithDataDir(crashedDir), scheduler.WithTasks("work"))
			_, err := work.Enqueue(t.Context(), s, "")
			apitest.WantErr(t, "after the kill", err, scheduler.ErrConflict)
			apitest.NoError(t, s.Cancel(t.Context(), f.ID()))
			crashedDir = apitest.CrashCopy(t, crashedDir)
			s = apitest.Start(t, scheduler.WithDataDir(crashedDir), scheduler.WithTasks("work"))
			apitest.Enqueue(t, s, work, "")
		})
	})
}

// Retry delays stay within their limits after any number of attempts.
func TestLongFieldBug15_BackoffThatOverflows(t *testing.T) {
	const count = 200 // enough doublings to overflow int64
	for _, b := range []scheduler.Backoff{
		{Initial: time.Second, Max: 10 * time.Second, Factor: 2, Jitter: scheduler.NoJitter},
		{Initial: time.Second, Max: 10 * time.Second, Factor: 16, Jitter: scheduler.NoJitter},
		{Initial: time.Second, Max: 10 * time.Second, Factor: 2, Jitter: 0.25},
		{Initial: time.Second, Max: 10 * time.Second, Factor: math.MaxFloat64, Jitter: 1},
	} {
		b.Attempts = scheduler.Unlimited
		t.Run(fmt.Sprintf("factor %v, jitter %v", b.Factor, b.Jitter), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var starts []time.Duration
				s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) {
					starts = append(starts, time.Since(apitest.Epoch))
					if len(starts) == count {
						return "", nil
					}
					return "", errors.New("no")
				}))
				f := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.Retry(b))
				apitest.Wait(t, f)
				for i := 1; i < len(starts); i++ {
					minDelay := max(time.Duration(float64(b.Initial)*(1-b.Jitter)), time.Millisecond)
					if wait := starts[i] - starts[i-1]; wait < minDelay || wait > b.Max {
						t.Fatalf("delay before attempt %d = %v, want %v to %v", i+1, wait, minDelay, b.Max)
					}
				}
			})
		})
	}
	t.Run("without a cap", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) { return "", errors.New("no") }))
			f := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.Retry(scheduler.Backoff{
				Initial: time.Second, Max: math.MaxInt64, Jitter: scheduler.NoJitter, Attempts: scheduler.Unlimited,
			}))
			for i := range count {
				synctest.Wait()
				r := apitest.Get(t, s, f.ID())
				if r.State != scheduler.Scheduled || r.Failures != i+1 || r.Due.Before(time.Now().Add(time.Second)) {
					t.Fatalf("after %d failures: %v, due %v; want scheduled at least 1s ahead", r.Failures, r.State, r.Due)
				}
				apitest.NoError(t, s.RetryNow(t.Context(), f.ID()))
			}
		})
	})
}

// Critical runs start even when their parents occupy every slot, and a stream of
// critical runs does not starve a low-priority one.
func TestLongFieldBug17_Starvation(t *testing.T) {
	t.Run("low-priority parents", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			parent := scheduler.NewTask[int, int]("parent", scheduler.InQueue("low"), scheduler.Priority(scheduler.Low))
			child := scheduler.NewTask[int, int]("child", scheduler.InQueue("critical"), scheduler.Priority(scheduler.Critical))
			var s *scheduler.Scheduler
			s = apitest.Start(t, scheduler.WithConcurrency(10),
				scheduler.WithHandler(child, func(_ context.Context, n int) (int, error) { time.Sleep(time.Second); return n, nil }),
				scheduler.WithHandler(parent, func(ctx context.Context, n int) (int, error) {
					futures, err := child.EnqueueMany(ctx, s, make([]int, 50))
					if err != nil {
						return 0, err
					}
					time.Sleep(time.Hour)
					for _, f := range futures {
						if _, err := f.Wait(ctx); err != nil {
							return 0, err
						}
					}
					return n, nil
				}))
			parents, err := parent.EnqueueMany(t.Context(), s, make([]int, 10))
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(30 * time.Minute)
			critical := apitest.Enqueue(t, s, child, 1)
			began := time.Now()
			if _, err := critical.Wait(t.Context()); err != nil {
				t.Error(err)
			}
			t.Logf("critical run finished after %v", time.Since(began))
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Hour)
			defer cancel()
			for _, f := range parents {
				if _, err := f.Wait(ctx); err != nil {
					t.Fatalf("deadlock: %v", err)
				}
			}
		})
	})
	t.Run("low-priority run among critical runs", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithConcurrency(2), scheduler.WithHandler(apitest.Block, func(_ context.Context, n int) (int, error) {
				time.Sleep(4 * time.Second) // load is twice the capacity
				return n, nil
			}))
			var low scheduler.Future[int]
			for i := range 300 {
				apitest.Enqueue(t, s, apitest.Block, i, scheduler.Priority(scheduler.Critical))
				if i == 10 {
					low = apitest.Enqueue(t, s, apitest.Block, i, scheduler.Priority(scheduler.Low))
				}
				time.Sleep(time.Second)
			}
			if r := apitest.Get(t, s, low.ID()); r.State != scheduler.Succeeded {
				t.Errorf("low-priority run is %v after five minutes, want succeeded", r.State)
			}
			for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Ready}})) {
				if err := s.Cancel(t.Context(), r.ID); err != nil {
					t.Error(err)
				}
			}
		})
	})
}

// A panic or Goexit releases the run's resources, and the next tick runs.
func TestFieldBug18_PanicUnderOverlapGuard(t *testing.T) {
	var none map[string]int
	for name, inject := range map[string]func(){
		"error":         func() { panic(errors.New("kaput")) },
		"string":        func() { panic("kaput") },
		"nil":           func() { panic(nil) },
		"runtime error": func() { none["x"]++ },
		"Goexit":        runtime.Goexit,
		"propagated from a goroutine": func() {
			failed := make(chan any)
			go func() {
				defer func() { failed <- recover() }()
				panic("kaput")
			}()
			panic(<-failed)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				runs := 0
				s := apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithQueue("q", scheduler.Queue{Limit: 1}),
					scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) {
						if runs++; runs == 3 {
							inject()
						}
						return "", nil
					}))
				call := apitest.Echo.With("", apitest.ExactBackoff(time.Second, 1), scheduler.InQueue("q"))
				apitest.NoError(t, s.Schedule(t.Context(), "s", scheduler.Cron("* * * * * *"), call))
				time.Sleep(5 * time.Second)
				synctest.Wait()
				if runs != 5 {
					t.Errorf("got %d runs in 5s, want 5", runs)
				}
				failed := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}}))
				if len(failed) != 1 || !failed[0].Nominal.Equal(apitest.Epoch.Add(3*time.Second)) || failed[0].Error == "" {
					t.Errorf("failed runs: %+v, want only the 3s tick, with an error", failed)
				}
				if q := queueStats(t, s, "q"); q.Leased != 0 {
					t.Errorf("Leased = %d, want 0", q.Leased)
				}
			})
		})
	}
}
