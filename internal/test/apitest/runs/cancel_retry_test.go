package runs_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// runInState returns a new single-slot scheduler and a run in the given state.
func runInState(t *testing.T, state string) (*scheduler.Scheduler, scheduler.Future[string]) {
	t.Helper()
	work := scheduler.NewTask[string, string]("work")
	s := apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithHandler(work, func(ctx context.Context, in string) (string, error) {
		switch in {
		case "fail":
			return "", errors.New("failure")
		case "busy":
			<-ctx.Done()
			return "", ctx.Err()
		}
		return "ok", nil
	}))
	var f scheduler.Future[string]
	switch state {
	case "scheduled":
		f = apitest.Enqueue(t, s, work, "", scheduler.In(time.Hour))
	case "waiting for a retry":
		f = apitest.Enqueue(t, s, work, "fail", apitest.ExactBackoff(time.Hour, 3))
	case "ready":
		apitest.Enqueue(t, s, work, "busy")
		f = apitest.Enqueue(t, s, work, "")
		time.Sleep(time.Second)
	case "assigned":
		f = apitest.Enqueue(t, s, work, "", scheduler.In(time.Minute))
		time.Sleep(time.Minute - 5*time.Millisecond)
	case "running":
		f = apitest.Enqueue(t, s, work, "busy")
	case "succeeded":
		f = apitest.Enqueue(t, s, work, "")
	case "failed":
		f = apitest.Enqueue(t, s, work, "fail", apitest.ExactBackoff(time.Second, 1))
	case "canceled":
		f = apitest.Enqueue(t, s, work, "", scheduler.In(time.Hour))
		apitest.NoError(t, f.Cancel(t.Context()))
	case "expired":
		busy := apitest.Enqueue(t, s, work, "busy")
		f = apitest.Enqueue(t, s, work, "", scheduler.ExpireAfter(time.Minute))
		time.Sleep(2 * time.Minute)
		apitest.NoError(t, busy.Cancel(t.Context()))
	}
	synctest.Wait()
	want := state
	if state == "waiting for a retry" {
		want = "scheduled"
	}
	if got := apitest.Get(t, s, f.ID()); got.State.String() != want {
		t.Fatalf("set up: run is %v, want %s", got.State, state)
	}
	return s, f
}

func TestCancel(t *testing.T) {
	for state, want := range map[string]struct {
		err error
		end scheduler.RunState
	}{
		"scheduled":           {nil, scheduler.Canceled},
		"waiting for a retry": {nil, scheduler.Canceled},
		"ready":               {nil, scheduler.Canceled},
		"assigned":            {nil, scheduler.Canceled},
		"running":             {nil, scheduler.Canceled},
		"succeeded":           {scheduler.ErrConflict, scheduler.Succeeded},
		"failed":              {scheduler.ErrConflict, scheduler.Failed},
		"canceled":            {scheduler.ErrConflict, scheduler.Canceled},
		"expired":             {scheduler.ErrConflict, scheduler.Expired},
	} {
		t.Run(state, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, f := runInState(t, state)
				before := apitest.Get(t, s, f.ID()).Attempt
				apitest.WantErr(t, "Cancel", f.Cancel(t.Context()), want.err)
				apitest.WantState(t, s, f.ID(), want.end)
				time.Sleep(2 * time.Hour) // the run must not restart
				r := apitest.Get(t, s, f.ID())
				if r.State != want.end || r.Attempt != before {
					t.Errorf("after two hours: got %v on attempt %d, want attempt %d and state %v", r.State, r.Attempt, before, want.end)
				}
				apitest.WantErr(t, "Cancel again", f.Cancel(t.Context()), scheduler.ErrConflict)
				if want.end == scheduler.Canceled {
					_, err := f.Wait(t.Context())
					apitest.WantErr(t, "Wait", err, scheduler.ErrCanceled)
				}
			})
		})
	}
	t.Run("unknown run", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t)
			apitest.WantErr(t, "Cancel", s.Cancel(t.Context(), scheduler.RunID{}), scheduler.ErrNotFound)
		})
	})
}

func TestCancel_FreesTheSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, f := runInState(t, "running")
		next := apitest.Enqueue(t, s, scheduler.NewTask[string, string]("work"), "")
		apitest.NoError(t, f.Cancel(t.Context()))
		if got, err := next.Wait(t.Context()); got != "ok" || err != nil {
			t.Errorf("next run: got %q, %v; want ok", got, err)
		}
	})
}

// A canceled handler holds its slot until it returns, so the next run must not be
// repeatedly leased and released.
func TestCancel_IgnoredByHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) {
			if in == "long" {
				time.Sleep(time.Hour)
			}
			return in, nil
		}))
		long := apitest.Enqueue(t, s, apitest.Echo, "long")
		time.Sleep(time.Second)
		apitest.NoError(t, long.Cancel(t.Context()))
		next := apitest.Enqueue(t, s, apitest.Echo, "next")
		time.Sleep(time.Minute)
		if r := apitest.Get(t, s, next.ID()); r.State != scheduler.Ready || r.Fence > 2 { // one lease may precede the pool's report
			t.Errorf("next run: got %v with fence %d, want ready with a fence of at most 2", r.State, r.Fence)
		}
		if got, err := next.Wait(t.Context()); got != "next" || err != nil {
			t.Errorf("next run: got %q, %v; want next", got, err)
		}
	})
}

func TestRetryNow(t *testing.T) {
	for state, want := range map[string]struct {
		err error
		end scheduler.RunState
	}{
		"scheduled":           {nil, scheduler.Succeeded},
		"waiting for a retry": {nil, scheduler.Scheduled}, // after one more failure
		"ready":               {nil, scheduler.Ready},     // there is no slot
		"assigned":            {scheduler.ErrConflict, scheduler.Assigned},
		"running":             {scheduler.ErrConflict, scheduler.Running},
		"succeeded":           {scheduler.ErrConflict, scheduler.Succeeded},
		"failed":              {nil, scheduler.Failed}, // fails again
		"canceled":            {nil, scheduler.Succeeded},
		"expired":             {nil, scheduler.Succeeded},
	} {
		t.Run(state, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, f := runInState(t, state)
				before := apitest.Get(t, s, f.ID())
				apitest.WantErr(t, "RetryNow", s.RetryNow(t.Context(), f.ID()), want.err)
				synctest.Wait()
				r := apitest.Get(t, s, f.ID())
				if r.State != want.end {
					t.Errorf("state: got %v, want %v", r.State, want.end)
				}
				if want.err != nil {
					return
				}
				switch state {
				case "ready":
				case "failed":
					if r.Attempt != 2 || r.Failures != 1 || len(r.Attempts) != 2 {
						t.Errorf("got %+v, want failures reset and attempts retained", r)
					}
				default:
					if r.Attempt != before.Attempt+1 || r.Fence <= before.Fence {
						t.Errorf("got attempt %d with fence %d, want the attempt after %d and a fence above %d", r.Attempt, r.Fence, before.Attempt, before.Fence)
					}
				}
			})
		})
	}
	t.Run("unknown run", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t)
			apitest.WantErr(t, "RetryNow", s.RetryNow(t.Context(), scheduler.RunID{}), scheduler.ErrNotFound)
		})
	})
}

func TestRetryNow_FromTheHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		ok := false
		opts := []scheduler.Option{scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) {
			if !ok {
				return "", scheduler.Permanent(errors.New("no"))
			}
			return in, nil
		})}
		s := apitest.Start(t, opts...)
		f := apitest.Enqueue(t, s, apitest.Echo, "x")
		time.Sleep(time.Hour)
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)
		apitest.WantState(t, s, f.ID(), scheduler.Failed)
		ok = true
		apitest.NoError(t, s.RetryNow(t.Context(), f.ID()))
		if got, err := apitest.Echo.Future(s, f.ID()).Wait(t.Context()); got != "x" || err != nil {
			t.Errorf("Wait: got %q, %v; want x", got, err)
		}
		time.Sleep(time.Hour)
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)
		runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{}))
		if len(runs) != 1 || runs[0].State != scheduler.Succeeded {
			t.Errorf("runs = %+v, want one succeeded", runs)
		}
		apitest.WantErr(t, "RetryNow after success", s.RetryNow(t.Context(), f.ID()), scheduler.ErrConflict)
	})
}

func TestRetryNow_UniqueKeyConflict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		first := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.Unique("k"))
		apitest.NoError(t, first.Cancel(t.Context()))
		second := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.Unique("k"))
		var ue *scheduler.UniqueError
		if err := s.RetryNow(t.Context(), first.ID()); !errors.As(err, &ue) || ue.Holder != second.ID() {
			t.Errorf("RetryNow = %v, want a UniqueError that names the second run", err)
		}
		apitest.WantState(t, s, first.ID(), scheduler.Canceled)
		apitest.NoError(t, second.Cancel(t.Context()))
		apitest.NoError(t, s.RetryNow(t.Context(), first.ID()))
		_, err := apitest.Echo.Enqueue(t.Context(), s, "", scheduler.Unique("k"))
		apitest.WantErr(t, "unique key reacquired by the retry", err, scheduler.ErrConflict)
	})
}

func TestRetryNow_WhileTheCanceledHandlerStillRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan string)
		s := apitest.Start(t, scheduler.WithConcurrency(2), scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) {
			return <-release, nil // ignores cancellation
		}))
		f := apitest.Enqueue(t, s, apitest.Echo, "")
		synctest.Wait()
		apitest.NoError(t, f.Cancel(t.Context()))
		apitest.NoError(t, s.RetryNow(t.Context(), f.ID()))
		synctest.Wait()
		release <- "from the canceled attempt" // receivers are served in order
		synctest.Wait()
		apitest.WantState(t, s, f.ID(), scheduler.Running)
		release <- "from the second"
		if got, err := f.Wait(t.Context()); got != "from the second" || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, "from the second")
		}
	})
}

func TestSchedule_OverlapCountsRetriedRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first := true
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
			if first {
				first = false
				return "", scheduler.Permanent(errors.New("no"))
			}
			time.Sleep(100 * time.Second)
			return "", nil
		}))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"))
		time.Sleep(90 * time.Second)
		runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Schedule: "s"}))
		apitest.NoError(t, s.RetryNow(t.Context(), runs[0].ID))
		time.Sleep(60 * time.Second)
		apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, time.Hour), "1m0s ran", "2m0s skipped: an earlier run has not ended")
	})
}

func TestCancel_RacesWithCompletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		for range 300 {
			f := apitest.Enqueue(t, s, apitest.Echo, "")
			if err := f.Cancel(t.Context()); err != nil && !errors.Is(err, scheduler.ErrConflict) {
				t.Fatalf("Cancel: got %v, want nil or a conflict", err)
			}
		}
	})
}
