package schedules_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// recordPeriods returns a handler of Echo that records each run's period, as times since the epoch.
func recordPeriods(journal *apitest.LineRecorder) scheduler.Option {
	return scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
		run := scheduler.Current(ctx)
		journal.Add("%v to %v", run.Since().Sub(apitest.Epoch), run.ScheduledAt().Sub(apitest.Epoch))
		return "", nil
	})
}

func TestSince_AfterDeletion(t *testing.T) {
	const inherited = "15m0s"
	for name, c := range map[string]struct {
		level uint16
		away  time.Duration
		erase func(context.Context, *scheduler.Scheduler) error
		want  string
	}{
		"within the hour": {away: time.Hour, want: inherited + " to 1h30m0s"},
		"after the hour":  {away: time.Hour + time.Second, want: "1h15m0s to 1h30m0s"},
		"previous level":  {level: format.FreshPeriods.Level() - 1, away: 5 * time.Hour, want: inherited + " to 5h30m0s"},
		"purged": {away: 30 * time.Minute, want: "45m0s to 1h0m0s", erase: func(ctx context.Context, s *scheduler.Scheduler) error {
			return s.PurgeSchedules(ctx)
		}},
		"tenant erased": {away: 30 * time.Minute, want: "45m0s to 1h0m0s", erase: func(ctx context.Context, s *scheduler.Scheduler) error {
			return apitest.ErrOf(s.EraseTenant(ctx, "acme"))
		}},
		"only runs purged": {away: 30 * time.Minute, want: inherited + " to 1h0m0s", erase: func(ctx context.Context, s *scheduler.Scheduler) error {
			return s.Purge(ctx)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var journal apitest.LineRecorder
				opts := []scheduler.Option{recordPeriods(&journal)}
				if c.level != 0 {
					opts = append(opts, apitest.WithMaxLevel(c.level))
				}
				s := apitest.Start(t, opts...)
				set := func() { apitest.MustSchedule(t, s, "s", scheduler.Cron("*/15 * * * *"), scheduler.ForTenant("acme")) }
				set()
				time.Sleep(20 * time.Minute)
				apitest.NoError(t, s.DeleteSchedule(t.Context(), "s"))
				if c.erase != nil {
					apitest.NoError(t, c.erase(t.Context(), s))
				}
				journal.Take()

				time.Sleep(c.away)
				set()
				time.Sleep(15 * time.Minute)
				apitest.WantLines(t, "first period", journal.Take(), c.want)
			})
		})
	}
}

func TestJitter_EditKeepsTheTickOfAnInterval(t *testing.T) {
	jitter := []scheduler.TriggerOption{scheduler.Jitter(time.Minute), scheduler.HashKey("k")}
	for name, c := range map[string]struct{ before, after scheduler.Trigger }{
		"added":       {scheduler.Every(time.Hour), scheduler.Every(time.Hour, jitter...)},
		"removed":     {scheduler.Every(time.Hour, jitter...), scheduler.Every(time.Hour)},
		"fixed delay": {scheduler.After(time.Hour), scheduler.After(time.Hour, jitter...)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var journal apitest.LineRecorder
				s := apitest.Start(t, recordPeriods(&journal))
				apitest.MustSchedule(t, s, "s", c.before)
				time.Sleep(59 * time.Minute)
				apitest.MustSchedule(t, s, "s", c.after)
				time.Sleep(3 * time.Minute)
				apitest.WantLines(t, "runs", journal.Take(), "0s to 1h0m0s")
			})
		})
	}
}

func TestJitter_EditRestartsAnIntervalAtThePreviousLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		s := apitest.Start(t, recordPeriods(&journal), apitest.WithMaxLevel(format.JitterKeepsTicks.Level()-1))
		apitest.MustSchedule(t, s, "s", scheduler.Every(time.Hour))
		time.Sleep(59 * time.Minute)
		apitest.MustSchedule(t, s, "s", scheduler.Every(time.Hour, scheduler.Jitter(time.Minute)))
		time.Sleep(62 * time.Minute)
		apitest.WantLines(t, "runs", journal.Take(), "0s to 1h59m0s")
	})
}

func TestTimes_JustPassedRunsLateOnce(t *testing.T) {
	for name, c := range map[string]struct {
		ago   time.Duration
		moved bool
		opts  []scheduler.ScheduleOption
		runs  int
	}{
		"now":              {runs: 1},
		"a minute ago":     {ago: time.Minute, runs: 1},
		"older":            {ago: time.Minute + time.Second},
		"moved":            {ago: time.Second, moved: true, runs: 1},
		"moved to now":     {moved: true, runs: 1},
		"without catch-up": {ago: 30 * time.Second, opts: []scheduler.ScheduleOption{scheduler.CatchUp{Policy: scheduler.CatchUpNone}}, runs: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var journal apitest.LineRecorder
				s := apitest.Start(t, recordPeriods(&journal))
				if c.moved {
					apitest.MustSchedule(t, s, "s", scheduler.Times(time.Now().Add(5*time.Hour)))
				}
				time.Sleep(time.Hour)
				when := scheduler.Times(time.Now().Add(-c.ago))
				apitest.MustSchedule(t, s, "s", when, c.opts...)
				time.Sleep(time.Second)

				// None of these repeats it.
				apitest.MustSchedule(t, s, "s", when, scheduler.Priority(1))
				time.Sleep(time.Second)
				apitest.NoError(t, s.DeleteSchedule(t.Context(), "s"))
				apitest.MustSchedule(t, s, "s", when, c.opts...)
				time.Sleep(time.Hour)

				apitest.WantEqual(t, "runs", len(journal.Take()), c.runs)
				ticks := apitest.Collect(t, s.Ticks(t.Context(), "s", time.Time{}, time.Time{}))
				apitest.WantEqual(t, "ticks", len(ticks), c.runs)
				for _, tick := range ticks {
					apitest.WantEqual(t, "reason", tick.Reason, "")
				}
			})
		})
	}
}

func TestLint_AcceptsAReminderThatHasFired(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, recordPeriods(new(apitest.LineRecorder)))
		apitest.MustSchedule(t, s, "fired", scheduler.Times(time.Now().Add(time.Minute)))
		apitest.MustSchedule(t, s, "too-old", scheduler.Times(time.Now().Add(-time.Hour)))
		time.Sleep(time.Hour)

		findings, err := s.Lint(t.Context())
		apitest.NoError(t, err)
		if len(findings) != 1 || findings[0].Schedule != "too-old" {
			t.Errorf("got %+v, want one finding, about too-old", findings)
		}
	})
}
