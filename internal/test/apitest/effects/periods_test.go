package effects_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var (
	hourly         = scheduler.Cron("0 * * * *")
	failedRuns     = scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}}
	stillActive    = fmt.Sprintf(message.UsageStillActive, "digest")
	retryRepeats   = fmt.Sprintf(message.UsageRetryRepeatsPeriod, "digest")
	resolveRepeats = fmt.Sprintf(message.UsageResolveLeavesPeriod, "digest")
)

func (a *app) setDigest(when scheduler.Trigger, opts ...scheduler.ScheduleOption) {
	a.t.Helper()
	apitest.NoError(a.t, a.Schedule(a.t.Context(), "digest", when, mail.With(private, oneTry), opts...))
}

// failFor lets every mail fail for d, and returns the failed runs.
func (a *app) failFor(d time.Duration) []scheduler.Run {
	a.t.Helper()
	a.down.Store(true)
	time.Sleep(d)
	a.down.Store(false)
	return apitest.Collect(a.t, a.Runs(a.t.Context(), failedRuns))
}

func TestSet_WarnsIfPausedLeavesScheduleActive(t *testing.T) {
	runApp(t, "Schedule", func(_ *testing.T, a *app) {
		a.start()
		a.setDigest(hourly)
		a.setDigest(hourly, scheduler.Paused())
		time.Sleep(time.Hour)
		a.want(1, stillActive)
	})

	runApp(t, "SetEach", func(t *testing.T, a *app) {
		a.start()
		a.setDigest(hourly)
		for _, c := range []struct{ input, outcome string }{{private, "unchanged"}, {"", "updated"}} {
			results, err := scheduler.SchedulesOf(a.Scheduler).SetEach(t.Context(), []scheduler.ScheduleSpec{
				{ID: "digest", When: hourly, Call: mail.With(c.input, oneTry), Options: []scheduler.ScheduleOption{scheduler.Paused()}},
			})
			apitest.NoError(t, err)
			apitest.WantEqual(t, "outcome", results[0].Outcome, c.outcome)
			var warnings []string
			for kind, text := range results[0].Warnings.All() {
				warnings = append(warnings, kind+": "+text)
			}
			apitest.WantLines(t, "warnings", warnings, "still_active: "+stillActive)
		}
		a.want(0, stillActive)
	})

	runApp(t, "already paused", func(_ *testing.T, a *app) {
		a.start()
		a.setDigest(hourly, scheduler.Paused())
		a.setDigest(hourly, scheduler.Paused())
		a.setDigest(hourly)
		a.want(0)
	})
}

func TestRetry_WarnsOfRepeatedPeriod(t *testing.T) {
	for name, when := range map[string]scheduler.Trigger{"cron": hourly, "interval": scheduler.Every(time.Hour)} {
		runApp(t, "after a later success/"+name, func(t *testing.T, a *app) {
			a.start()
			a.setDigest(when)
			failed := a.failFor(90 * time.Minute)
			time.Sleep(time.Hour)
			apitest.NoError(t, a.RetryNow(t.Context(), failed[0].ID))
			a.want(2, retryRepeats)
		})
	}

	runApp(t, "two failed ticks", func(_ *testing.T, a *app) {
		a.start()
		a.setDigest(hourly)
		a.failFor(150 * time.Minute)
		a.wantRetried(failedRuns, 2)
		a.want(2, retryRepeats)
	})

	runApp(t, "during a later run", func(t *testing.T, a *app) {
		a.start()
		a.setDigest(hourly)
		failed := a.failFor(90 * time.Minute)
		apitest.NoError(t, a.PauseQueue(t.Context(), scheduler.DefaultQueue))
		time.Sleep(time.Hour)
		apitest.NoError(t, a.RetryNow(t.Context(), failed[0].ID))
		a.want(0, retryRepeats)
	})

	runApp(t, "by resolving a step", func(t *testing.T, a *app) {
		a.start(scheduler.WithFunc(signup, func(ctx context.Context, in string) error {
			return apitest.ErrOf(mail.Step(ctx, "mail", in, oneTry).Wait(ctx))
		}))
		apitest.NoError(t, a.Schedule(t.Context(), "digest", hourly, signup.With(private, oneTry)))
		failed := a.failFor(90 * time.Minute)
		time.Sleep(time.Hour)
		for _, run := range failed {
			if run.Step != "" {
				apitest.NoError(t, apitest.ErrOf(a.Resolve(t.Context(), run.ID, nil)))
			}
		}
		a.want(1, retryRepeats)
	})
}

func TestRetry_DoesNotWarnOfOwnPeriod(t *testing.T) {
	runApp(t, "manual run", func(t *testing.T, a *app) {
		a.start()
		a.setDigest(scheduler.Every(time.Hour))
		time.Sleep(61 * time.Minute)
		a.down.Store(true)
		apitest.NoError(t, apitest.ErrOf(a.RunNow(t.Context(), "digest")))
		a.failFor(time.Minute)
		a.wantRetried(failedRuns, 1)
		a.want(2)
	})

	runApp(t, "backfill before the first period", func(t *testing.T, a *app) {
		a.start()
		a.setDigest(hourly)
		a.down.Store(true)
		apitest.NoError(t, apitest.ErrOf(a.Backfill(t.Context(), "digest", apitest.Epoch.Add(-90*time.Minute), apitest.Epoch.Add(-time.Minute), 0)))
		a.failFor(time.Minute)
		time.Sleep(time.Hour)
		a.wantRetried(failedRuns, 1)
		a.want(2)
	})

	runApp(t, "copy", func(t *testing.T, a *app) {
		a.start()
		a.setDigest(hourly)
		failed := a.failFor(90 * time.Minute)
		time.Sleep(time.Hour)
		apitest.NoError(t, apitest.ErrOf(a.RunAgain(t.Context(), failed[0].ID)))
		a.want(2)
	})
}

func TestResolve_WarnsOfRepeatedPeriod(t *testing.T) {
	for name, c := range map[string]struct {
		when scheduler.Trigger
		want []string
	}{
		"more ticks": {hourly, []string{resolveRepeats}},
		"last tick":  {when: scheduler.Times(apitest.Epoch.Add(time.Hour))},
	} {
		runApp(t, name, func(t *testing.T, a *app) {
			a.start()
			a.setDigest(c.when)
			failed := a.failFor(90 * time.Minute)
			apitest.NoError(t, apitest.ErrOf(a.Resolve(t.Context(), failed[0].ID, nil)))
			a.want(0, c.want...)
		})
	}
}
