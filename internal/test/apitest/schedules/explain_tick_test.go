package schedules_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestExplainTick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir())}
		handle, release := apitest.Blocker()
		opts = append(opts, scheduler.WithHandler(apitest.Block, handle))
		s := apitest.Start(t, opts...)
		set := func(id string, trigger scheduler.Trigger, more ...scheduler.ScheduleOption) {
			t.Helper()
			apitest.NoError(t, s.Schedule(t.Context(), id, trigger, apitest.Block.With(1), more...))
		}
		explain := func(id string, at time.Duration, want string) {
			t.Helper()
			e, err := s.ExplainTick(t.Context(), id, apitest.Epoch.Add(at))
			if err != nil || !strings.HasPrefix(e.Reason, want) {
				t.Errorf("%s at %v: %q, %v; want %q", id, at, e.Reason, err, want)
			}
		}
		two := 2 * time.Hour
		set("skips", scheduler.Cron("0 * * * *"))
		set("queues", scheduler.Cron("0 * * * *"), scheduler.Overlap(scheduler.OverlapQueue(2)))
		set("paused", scheduler.Cron("0 * * * *"), scheduler.Paused())
		set("days off", scheduler.Cron("0 * * * *", scheduler.Except(scheduler.Days("2000-01-01"))))
		set("few", scheduler.Cron("0 * * * *"), scheduler.MaxRuns(1))
		set("interval", scheduler.Every(90*time.Minute))
		time.Sleep(90 * time.Minute)
		set("delay", scheduler.After(90*time.Minute))
		set("late", scheduler.Cron("0 * * * *"))
		set("gone", scheduler.Cron("0 * * * *"))
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "gone"))
		explain("skips", two, "tick is due in 30m0s")
		explain("interval", two, "no tick at this time: the next one is at 2000-01-01 03:00:00 UTC")
		explain("interval", 9*time.Hour, "tick is due in 7h30m0s")
		explain("interval", 10*time.Hour, "no tick at this time: the next one is at 2000-01-01 10:30:00 UTC")
		explain("delay", 3*time.Hour, "tick is due in 1h30m0s")
		explain("delay", 6*time.Hour, "no tick is scheduled yet")
		time.Sleep(two + time.Minute - time.Since(apitest.Epoch))
		explain("skips", time.Hour, "tick started run ")
		explain("skips", two, "tick did not run (skipped): an earlier run had not finished (run ")
		explain("skips", two+time.Second, "no tick at this time: the next one is at 2000-01-01 03:00:00 UTC")
		explain("queues", two, "tick is queued: run ")
		explain("paused", two, "tick did not run (paused): the schedule is paused")
		explain("paused", 3*time.Hour, "tick is due in 59m0s, but the schedule is paused")
		explain("days off", two, "this time is excluded by a calendar until 2000-01-02 00:00:00 UTC")
		explain("few", two, "the schedule reached its run limit of 1")
		explain("late", time.Hour, "the schedule did not exist yet: it was created at 2000-01-01 01:30:00 UTC")
		explain("gone", two, "the schedule was deleted at 2000-01-01 01:30:00 UTC")
		explain("interval", two, "no tick is scheduled at this time: this is an interval schedule")
		close(release)
		time.Sleep(time.Minute)
		explain("queues", two, "tick fired 1m0s late and started run ")
		apitest.Shutdown(t, s)
		time.Sleep(two)
		s = apitest.Start(t, opts...)
		time.Sleep(time.Second)
		explain("skips", 3*time.Hour, "tick did not run (merged): the scheduler was not running")
		_, err := s.ExplainTick(t.Context(), "none", apitest.Epoch.Add(two))
		apitest.WantErr(t, "unknown schedule", err, scheduler.ErrNotFound)
		_, err = s.ExplainTick(t.Context(), "skips", time.Time{})
		apitest.WantErr(t, "zero time", err, scheduler.ErrInvalid)
	})
}

func TestLongExplainTick_DSTGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.ClockAt(time.Date(2024, 3, 9, 12, 0, 0, 0, time.UTC))
		s := apitest.Start(t, apitest.WithClock(c), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("0 2 * * *", scheduler.Zone("America/New_York")))
		time.Sleep(24 * time.Hour)
		e, err := s.ExplainTick(t.Context(), "s", time.Date(2024, 3, 10, 6, 0, 0, 0, time.UTC)) // 01:00 local time
		want := "no tick at this time: the next one is at 2024-03-10 03:00:00 EDT; clocks in America/New_York move forward by 1h0m0s at 2024-03-10 03:00:00 EDT"
		if err != nil || e.Reason != want {
			t.Errorf("got %q, %v; want %q", e.Reason, err, want)
		}
	})
}
