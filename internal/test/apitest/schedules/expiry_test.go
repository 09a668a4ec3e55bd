package schedules_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestExpireAfter_MeasuredFromNominalTime(t *testing.T) {
	const missed = " missed: it had expired before it could start"
	inTime := apitest.Echo.With("", scheduler.ExpireAfter(10*time.Minute))
	t.Run("expired ticks are not caught up", func(t *testing.T) {
		for _, c := range []struct {
			policy    scheduler.CatchUpPolicy
			restartAt time.Duration // restart time, relative to the 3h tick
			want      []string
		}{
			{scheduler.CatchUpLatest, 30 * time.Minute, []string{"1h0m0s" + missed, "2h0m0s" + missed, "3h0m0s" + missed}},
			{scheduler.CatchUpAll, 30 * time.Minute, []string{"1h0m0s" + missed, "2h0m0s" + missed, "3h0m0s" + missed}},
			{scheduler.CatchUpAll, 5 * time.Minute, []string{"1h0m0s" + missed, "2h0m0s" + missed, "3h0m0s ran late 5m0s: the scheduler was not running"}},
		} {
			synctest.Test(t, func(t *testing.T) {
				var journal apitest.LineRecorder
				opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), recordStarts(&journal)}
				s := apitest.Start(t, opts...)
				apitest.NoError(t, s.Schedule(t.Context(), "s", scheduler.Cron("@hourly"), inTime, scheduler.CatchUp{Policy: c.policy}))
				apitest.Shutdown(t, s)
				time.Sleep(3*time.Hour + c.restartAt)
				s = apitest.Start(t, opts...)
				time.Sleep(time.Second)
				apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, 4*time.Hour), c.want...)

				// A backfilled tick's expiry starts when it is dequeued.
				journal.Take()
				if n, err := s.Backfill(t.Context(), "s", apitest.Epoch.Add(time.Hour), apitest.Epoch.Add(2*time.Hour), 0); n != 1 || err != nil {
					t.Fatalf("Backfill: %d, %v; want 1", n, err)
				}
				time.Sleep(time.Second)
				wantStarts(t, journal.Take(), (3*time.Hour+c.restartAt+time.Second).String()+" for 1h0m0s")
			})
		}
	})
	t.Run("a late run gets the remaining time", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), scheduler.WithTasks("echo")}
			s := apitest.Start(t, opts...)
			apitest.NoError(t, s.Schedule(t.Context(), "s", scheduler.Cron("@hourly"), inTime))
			apitest.Shutdown(t, s)
			time.Sleep(67 * time.Minute)
			s = apitest.Start(t, opts...)
			time.Sleep(2 * time.Minute)
			run := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Schedule: "s"}))[0]
			if run.State != scheduler.Ready {
				t.Errorf("state after 9m = %v, want ready", run.State)
			}
			time.Sleep(2 * time.Minute)
			apitest.WantState(t, s, run.ID, scheduler.Expired)
			apitest.NoError(t, s.RetryNow(t.Context(), run.ID))
			time.Sleep(9 * time.Minute)
			apitest.WantState(t, s, run.ID, scheduler.Ready)
			time.Sleep(2 * time.Minute)
			apitest.WantState(t, s, run.ID, scheduler.Expired)
		})
	})
	t.Run("RetryNow resets the expiry", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) {
				return "", errors.New("no")
			}))
			run := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.ExpireAfter(10*time.Minute), apitest.ExactBackoff(time.Hour, 2))
			time.Sleep(2 * time.Hour)
			apitest.WantState(t, s, run.ID(), scheduler.Failed) // started runs do not expire
			apitest.NoError(t, s.PauseQueue(t.Context(), scheduler.DefaultQueue))
			apitest.NoError(t, s.RetryNow(t.Context(), run.ID()))
			time.Sleep(9 * time.Minute)
			apitest.WantState(t, s, run.ID(), scheduler.Ready)
			time.Sleep(2 * time.Minute)
			apitest.WantState(t, s, run.ID(), scheduler.Expired)
		})
	})
	t.Run("queued ticks expire but manual runs do not", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			slow := true
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) {
				if slow {
					slow = false
					time.Sleep(75 * time.Minute)
				}
				return "", nil
			}))
			apitest.NoError(t, s.Schedule(t.Context(), "s", scheduler.Cron("@hourly"), inTime, scheduler.Overlap(scheduler.OverlapQueue(5))))
			time.Sleep(61 * time.Minute)
			id, err := s.RunNow(t.Context(), "s")
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(75 * time.Minute)
			apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, 150*time.Minute), "1h0m0s ran", "2h0m0s"+missed)
			apitest.WantState(t, s, id, scheduler.Succeeded)
		})
	})
}
