package docs_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

var slowJob = scheduler.NewJob[string]("slow", scheduler.Timeout(time.Minute))

// withSlowJob calls f with a run of slowJob whose handler has just started.
func withSlowJob(t *testing.T, handler func(context.Context, string) error, f func(*testing.T, *schedulertest.Scheduler, scheduler.RunID)) {
	t.Helper()
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		run, err := slowJob.Enqueue(t.Context(), s, "")
		if err != nil {
			t.Fatal(err)
		}
		s.Advance(time.Second)
		f(t, s, run.ID())
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithFunc(slowJob, handler))
}

func wantRunState(t *testing.T, s *schedulertest.Scheduler, id scheduler.RunID, want scheduler.RunState) {
	t.Helper()
	run, err := s.Get(t.Context(), id)
	if err != nil || run.State != want {
		t.Errorf("got the state %v and the error %v, want %v", run.State, err, want)
	}
}

func TestTimeout_RetriesHandlerThatReturnsError(t *testing.T) {
	var calls atomic.Int64
	hangOnce := func(ctx context.Context, _ string) error {
		if calls.Add(1) == 1 {
			<-ctx.Done()
		}
		return ctx.Err()
	}

	withSlowJob(t, hangOnce, func(t *testing.T, s *schedulertest.Scheduler, id scheduler.RunID) {
		s.Advance(2 * time.Minute)
		wantRunState(t, s, id, scheduler.Succeeded)
		if got := calls.Load(); got != 2 {
			t.Errorf("got %d calls, want 2", got)
		}
	})
}

func TestTimeout_WaitsForHandlerThatIgnoresContext(t *testing.T) {
	var calls atomic.Int64
	ignoreContext := func(context.Context, string) error {
		calls.Add(1)
		time.Sleep(5 * time.Minute)
		return nil
	}

	withSlowJob(t, ignoreContext, func(t *testing.T, s *schedulertest.Scheduler, id scheduler.RunID) {
		s.Advance(4 * time.Minute)
		wantRunState(t, s, id, scheduler.Running)

		s.Advance(2 * time.Minute)
		wantRunState(t, s, id, scheduler.Succeeded)
		if got := calls.Load(); got != 1 {
			t.Errorf("got %d calls, want 1", got)
		}
	})
}

func TestCancel_DiscardsResultWithoutRetry(t *testing.T) {
	for name, result := range map[string]error{"success": nil, "error": errors.New("interrupted")} {
		t.Run(name, func(t *testing.T) {
			var calls atomic.Int64
			awaitCancel := func(ctx context.Context, _ string) error {
				calls.Add(1)
				<-ctx.Done()
				return result
			}

			withSlowJob(t, awaitCancel, func(t *testing.T, s *schedulertest.Scheduler, id scheduler.RunID) {
				if err := s.Cancel(t.Context(), id); err != nil {
					t.Fatal(err)
				}
				s.Advance(time.Minute)
				wantRunState(t, s, id, scheduler.Canceled)
				if got := calls.Load(); got != 1 {
					t.Errorf("got %d calls, want 1", got)
				}
			})
		})
	}
}

func TestUniqueFor_CountsFromEnqueue(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		enqueue := func() error {
			_, err := slowJob.Enqueue(t.Context(), s, "", scheduler.In(40*time.Minute), scheduler.Unique("a"), scheduler.UniqueFor(time.Hour))
			return err
		}
		if err := enqueue(); err != nil {
			t.Fatal(err)
		}

		s.Advance(59 * time.Minute)
		if err := enqueue(); !errors.Is(err, scheduler.ErrConflict) {
			t.Errorf("within the hour: got %v, want ErrConflict", err)
		}
		s.Advance(2 * time.Minute)
		if err := enqueue(); err != nil {
			t.Errorf("after the hour: %v", err)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention,
		scheduler.WithFunc(slowJob, func(context.Context, string) error { return nil }))
}

func TestOverlapSkip_TickShortensOnlyBackoff(t *testing.T) {
	slowBackoff := scheduler.Retry(scheduler.Backoff{Initial: time.Hour, Jitter: scheduler.NoJitter})
	tests := map[string]struct {
		firstErr      error
		wantSucceeded int
	}{
		"backoff":     {errors.New("busy"), 1},
		"retry after": {scheduler.RetryAfter(errors.New("busy"), time.Hour), 0},
		"snooze":      {scheduler.Snooze(time.Hour), 0},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var calls atomic.Int64
			failOnce := func(context.Context) error {
				if calls.Add(1) == 1 {
					return test.firstErr
				}
				return nil
			}

			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				s.Advance(11 * time.Minute)
				s.WantTicks(t, "clean-up", "Sat 2000-01-01 00:05 ran", "Sat 2000-01-01 00:10 merged")
				s.WantRuns(t, "clean-up", test.wantSucceeded)
			}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithCron("clean-up", "*/5 * * * *", failOnce, slowBackoff))
		})
	}
}
