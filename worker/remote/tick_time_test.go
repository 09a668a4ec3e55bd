package remote_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
)

// nested runs itself as a step, as many levels deep as its input says.
var nested = scheduler.NewTask[int, int]("nested")

// recordsTicks records the tick at the deepest level, and whether ScheduledAt is the same.
func recordsTicks(seen *apitest.LineRecorder, opts ...scheduler.StepOption) scheduler.Option {
	return scheduler.WithHandler(nested, func(ctx context.Context, depth int) (int, error) {
		if depth > 0 {
			if err := scheduler.Sleep(ctx, "delay", time.Second); err != nil {
				return 0, err
			}
			return nested.Step(ctx, "inner", depth-1, opts...).Wait(ctx)
		}
		x := scheduler.Current(ctx)
		if tick, ok := x.TickTime(); ok {
			seen.Add("%s %t", tick.Format(time.RFC3339), tick.String() == x.ScheduledAt().String())
		} else {
			seen.Add("none")
		}
		return 0, nil
	})
}

// The first tick is a minute after the start of a test, and in the previous year.
var inHonolulu = scheduler.Cron("1 14 L * *", scheduler.Zone("Pacific/Honolulu"))

const honoluluTick = "1999-12-31T14:01:00-10:00"

func wantTickTimes(t *testing.T, s *scheduler.Scheduler, seen *apitest.LineRecorder, call scheduler.Call) {
	t.Helper()
	ctx := t.Context()
	apitest.NoError(t, s.Schedule(ctx, "plain", inHonolulu, call))
	apitest.NoError(t, s.Schedule(ctx, "monthly", inHonolulu.With(scheduler.OncePerMonth()), call, scheduler.Paused()))
	time.Sleep(70 * time.Second)
	apitest.WantLines(t, "step", seen.Take(), honoluluTick+" false")

	apitest.NoError(t, s.ResumeSchedule(ctx, "monthly"))
	time.Sleep(10 * time.Second)
	apitest.WantLines(t, "late step with a period", seen.Take(), honoluluTick+" true")

	run := apitest.Collect(t, s.Runs(ctx, scheduler.RunFilter{Schedule: "monthly"}))[0]
	apitest.NoError(t, apitest.ErrOf(s.RunAgain(ctx, run.ID)))
	time.Sleep(10 * time.Second)
	apitest.WantLines(t, "step of a copy", seen.Take(), honoluluTick+" false")

	apitest.NoError(t, apitest.ErrOf(s.Enqueue(ctx, call)))
	time.Sleep(10 * time.Second)
	apitest.WantLines(t, "step without a schedule", seen.Take(), "none")
}

func TestTickTime_ReachesStepsEverywhere(t *testing.T) {
	var seen apitest.LineRecorder
	t.Run("node", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			wantTickTimes(t, apitest.Start(t, recordsTicks(&seen, scheduler.Meta("own", "value"))), &seen, nested.With(2))
		})
	})
	t.Run("remote worker", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t)
			remotetest.StartWorker(t, s, recordsTicks(&seen))
			time.Sleep(time.Second)
			wantTickTimes(t, s, &seen, nested.With(2))
		})
	})
	t.Run("workflow at a site", func(t *testing.T) {
		withHub(t, func(f *hubFixture) {
			f.site("berlin", recordsTicks(&seen))
			wantTickTimes(f.T, f.hub, &seen, nested.With(2, atBerlin))
		})
	})
	t.Run("step at a site", func(t *testing.T) {
		withHub(t, func(f *hubFixture) {
			f.site("berlin", recordsTicks(&seen))
			wantTickTimes(f.T, f.hub, &seen, nested.With(2))
		}, recordsTicks(&seen, atBerlin))
	})
}

func TestTickTime_SiteAtLevel7HasItOnlyInScheduledRuns(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		var seen apitest.LineRecorder
		f.site("berlin", recordsTicks(&seen), apitest.WithMaxLevel(store.Level7))
		for depth, id := range []string{"run", "step"} {
			f.ok(f.hub.Schedule(f.Context(), id, inHonolulu.With(scheduler.OncePerMonth()), nested.With(depth, atBerlin)))
		}
		time.Sleep(70 * time.Second)
		apitest.WantLines(f.T, "ticks", seen.Take(), honoluluTick+" true", "none")
	})
}
