package schedules_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A removalFixture edits one schedule. Its times count from 2000-01-01 00:00 UTC.
type removalFixture struct {
	t *testing.T
	s *scheduler.Scheduler
}

func withRemovals(t *testing.T, name string, test func(f removalFixture), opts ...scheduler.Option) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			test(removalFixture{t, apitest.Start(t, append(opts, scheduler.WithHandler(apitest.Echo, apitest.Echoes))...)})
		})
	})
}

// by waits until a minute, and returns the context of an author.
func (f removalFixture) by(author string, minute time.Duration) context.Context {
	time.Sleep(time.Until(apitest.Epoch.Add(minute * time.Minute)))
	return scheduler.By(f.t.Context(), author, "")
}

func (f removalFixture) set(ctx context.Context, when scheduler.Trigger, input string) {
	f.t.Helper()
	apitest.NoError(f.t, f.s.Schedule(ctx, "bill", when, apitest.Echo.With(input)))
}

func (f removalFixture) want(minute time.Duration, want string) {
	f.t.Helper()
	tick, err := f.s.ExplainTick(f.t.Context(), "bill", apitest.Epoch.Add(minute*time.Minute))
	if err != nil || tick.Reason != want {
		f.t.Errorf("minute %d:\n got %q, %v\nwant %q", minute, tick.Reason, err, want)
	}
}

func TestExplainTick_NamesEdit(t *testing.T) {
	withRemovals(t, "move to the east", func(f removalFixture) {
		f.set(f.by("ann", 0), scheduler.Cron("5 1 * * *"), "")
		f.set(f.by("bob", 10), scheduler.Cron("5 1 * * *", scheduler.Zone("Europe/Berlin")), "")
		f.set(f.by("cat", 11), scheduler.Cron("5 1 * * *", scheduler.Zone("Europe/Berlin")), "another input")

		const edit = `; "bob" saved version 2 at 2000-01-01 01:10:00 CET`
		f.want(65, "an edit of the trigger removed this tick"+edit)
		f.want(5, "this time had already passed when the trigger was changed to include it"+edit)
		f.want(7, "no tick at this time")
		f.want(20, "no tick at this time: the next one is at 2000-01-02 01:05:00 CET")
		f.want(24*60+5, "tick is due in 23h54m0s")
		f.want(65-24*60, "the schedule did not exist yet: it was created at 2000-01-01 01:00:00 CET")
	})
	withRemovals(t, "the edit that removed it, not the last one", func(f removalFixture) {
		f.set(f.by("ann", 0), scheduler.Cron("30 * * * *"), "")
		f.set(f.by("bob", 1), scheduler.Cron("40 * * * *"), "")
		f.set(f.by("cat", 2), scheduler.Every(time.Hour), "")
		f.want(30, `an edit of the trigger removed this tick; "bob" saved version 2 at 2000-01-01 00:01:00 UTC`)
		f.want(40, `an edit of the trigger removed this tick; "cat" saved version 3 at 2000-01-01 00:02:00 UTC`)
	})
	withRemovals(t, "overdue tick", func(f removalFixture) {
		apitest.NoError(f.t, f.s.Schedule(f.by("ann", 0), "bill", scheduler.Cron("1,2 * * * *"), apitest.Block.With(1), scheduler.Overlap(scheduler.OverlapQueue(5))))
		f.set(f.by("bob", 3), scheduler.Cron("30 * * * *"), "")
		f.want(2, `tick did not run (missed): the trigger was changed; "bob" saved version 2 at 2000-01-01 00:03:00 UTC`)
	}, scheduler.WithTasks(apitest.Block.Name()))
}

func TestExplainTick_NamesDeletion(t *testing.T) {
	withRemovals(t, "each of several", func(f removalFixture) {
		const first = `the schedule was deleted by "bob" at 2000-01-01 00:01:00 UTC`
		f.set(f.by("ann", 0), scheduler.Cron("*/5 * * * *"), "")
		apitest.NoError(f.t, f.s.DeleteSchedule(f.by("bob", 1), "bill"))
		f.want(5, first)

		f.set(f.by("ann", 6), scheduler.Cron("*/5 * * * *"), "")
		apitest.NoError(f.t, scheduler.SchedulesOf(f.s).Delete(f.by("cat", 7), "bill"))
		f.set(f.by("ann", 11), scheduler.Cron("*/5 * * * *"), "")
		f.want(5, first)
		f.want(10, `the schedule was deleted by "cat" at 2000-01-01 00:07:00 UTC`)
		f.want(15, "tick is due in 4m0s")
	})
	withRemovals(t, "purged versions", func(f removalFixture) {
		f.set(f.by("ann", 0), scheduler.Cron("*/5 * * * *"), "")
		apitest.NoError(f.t, f.s.DeleteSchedule(f.by("bob", 1), "bill"))
		apitest.NoError(f.t, f.s.PurgeSchedules(f.t.Context()))
		f.want(5, `the schedule was deleted by "bob" at 2000-01-01 00:01:00 UTC`)
	})
	withRemovals(t, "format level 6", func(f removalFixture) {
		f.set(f.by("ann", 0), scheduler.Cron("*/5 * * * *"), "")
		apitest.NoError(f.t, f.s.DeleteSchedule(f.by("bob", 1), "bill"))
		f.want(5, "the schedule was deleted at 2000-01-01 00:01:00 UTC")
		f.set(f.by("ann", 6), scheduler.Cron("*/5 * * * *"), "")
		f.want(5, "the schedule did not exist yet: it was created at 2000-01-01 00:06:00 UTC")
	}, apitest.WithMaxLevel(6))
}

func TestExplainTick_NamesCalendar(t *testing.T) {
	withRemovals(t, "named", func(f removalFixture) {
		apitest.NoError(f.t, f.s.SetCalendar(f.by("ann", 0), "other", scheduler.Days("2001-01-01")))
		apitest.NoError(f.t, f.s.SetCalendar(f.by("ann", 0), "holidays", scheduler.Days("2001-01-01")))
		f.set(f.by("ann", 0), scheduler.Cron("5 * * * *", scheduler.Except(scheduler.NamedCalendar("other"), scheduler.NamedCalendar("holidays"))), "")
		apitest.NoError(f.t, f.s.SetCalendar(f.by("bob", 1), "holidays", scheduler.Days("2000-01-01")))
		apitest.NoError(f.t, f.s.SetCalendar(f.by("cat", 6), "holidays", scheduler.Days("2000-01-01"))) // no change
		f.want(5, `this time is excluded by calendar "holidays" until 2000-01-02 00:00:00 UTC; "bob" last changed the calendar at 2000-01-01 00:01:00 UTC`)

		apitest.NoError(f.t, f.s.SetCalendar(f.by("cat", 7), "holidays", scheduler.Days("2001-01-01")))
		f.want(5, `no tick is recorded: either calendar "holidays" excluded this time before it was changed, or the record is no longer retained; `+
			`"cat" last changed the calendar at 2000-01-01 00:07:00 UTC`)
	})
	withRemovals(t, "part of the trigger", func(f removalFixture) {
		off := scheduler.Except(scheduler.Days("2000-01-01"))
		f.set(f.by("ann", 0), scheduler.Cron("5 * * * *"), "")
		f.set(f.by("bob", 1), scheduler.Cron("5 * * * *", off), "")
		f.set(f.by("cat", 2), scheduler.Cron("5,6 * * * *", off), "")
		f.set(f.by("dan", 7), scheduler.Cron("5 * * * *"), "")
		f.want(5, `this time is excluded by a calendar until 2000-01-02 00:00:00 UTC; "bob" saved version 2 at 2000-01-01 00:01:00 UTC`)
	})
}
