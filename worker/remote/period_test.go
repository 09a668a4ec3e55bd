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

// recordsPeriods records the period at the deepest level of [nested], and whether Since is zero.
func recordsPeriods(seen *apitest.LineRecorder, opts ...scheduler.StepOption) scheduler.Option {
	return scheduler.WithHandler(nested, func(ctx context.Context, depth int) (int, error) {
		if depth > 0 {
			return nested.Step(ctx, "inner", depth-1, opts...).Wait(ctx)
		}
		x := scheduler.Current(ctx)
		if start, end, ok := x.Period(); ok {
			seen.Add("%s %s %t", start.Format(time.RFC3339), end.Format(time.RFC3339), x.Since().IsZero())
		} else {
			seen.Add("none")
		}
		return 0, nil
	})
}

const honoluluPeriod = "1999-11-30T14:01:00-10:00 " + honoluluTick

func wantPeriods(t *testing.T, s *scheduler.Scheduler, seen *apitest.LineRecorder, call scheduler.Call) {
	t.Helper()
	ctx := t.Context()
	apitest.NoError(t, s.Schedule(ctx, "export", inHonolulu, call))
	time.Sleep(70 * time.Second)
	apitest.WantLines(t, "step", seen.Take(), honoluluPeriod+" true")

	run := apitest.Collect(t, s.Runs(ctx, scheduler.RunFilter{Schedule: "export"}))[0]
	apitest.NoError(t, apitest.ErrOf(s.RunAgain(ctx, run.ID)))
	time.Sleep(10 * time.Second)
	apitest.WantLines(t, "step of a copy", seen.Take(), honoluluPeriod+" true")

	now := time.Now().In(time.FixedZone("HST", -10*3600)).Format(time.RFC3339)
	apitest.NoError(t, apitest.ErrOf(s.RunNow(ctx, "export")))
	time.Sleep(10 * time.Second)
	apitest.WantLines(t, "step of a manual run", seen.Take(), honoluluTick+" "+now+" true")

	apitest.NoError(t, apitest.ErrOf(s.Enqueue(ctx, call)))
	time.Sleep(10 * time.Second)
	apitest.WantLines(t, "step without a schedule", seen.Take(), "none")
}

func TestPeriod_ReachesStepsEverywhere(t *testing.T) {
	var seen apitest.LineRecorder
	t.Run("node", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			wantPeriods(t, apitest.Start(t, recordsPeriods(&seen, scheduler.Meta("own", "value"))), &seen, nested.With(2))
		})
	})
	t.Run("remote worker", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t)
			remotetest.StartWorker(t, s, recordsPeriods(&seen))
			time.Sleep(time.Second)
			wantPeriods(t, s, &seen, nested.With(2))
		})
	})
	t.Run("workflow at a site", func(t *testing.T) {
		withHub(t, func(f *hubFixture) {
			f.site("berlin", recordsPeriods(&seen))
			wantPeriods(f.T, f.hub, &seen, nested.With(2, atBerlin))
		})
	})
	t.Run("step at a site", func(t *testing.T) {
		withHub(t, func(f *hubFixture) {
			f.site("berlin", recordsPeriods(&seen))
			wantPeriods(f.T, f.hub, &seen, nested.With(2))
		}, recordsPeriods(&seen, atBerlin))
	})
}

func TestPeriod_InScheduledRunAndCopy(t *testing.T) {
	for level, ofCopy := range map[uint16]string{store.Level9: "none", store.Level10: honoluluPeriod + " true"} {
		synctest.Test(t, func(t *testing.T) {
			var seen apitest.LineRecorder
			s := apitest.Start(t, recordsPeriods(&seen), apitest.WithMaxLevel(level))
			apitest.NoError(t, s.Schedule(t.Context(), "export", inHonolulu, nested.With(0)))
			time.Sleep(70 * time.Second)

			run := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Schedule: "export"}))[0]
			apitest.NoError(t, apitest.ErrOf(s.RunAgain(t.Context(), run.ID)))
			time.Sleep(time.Second)
			apitest.WantLines(t, "periods", seen.Take(), honoluluPeriod+" false", ofCopy)
		})
	}
}

func TestPeriod_SiteAtLevel9HasNoneInSteps(t *testing.T) {
	for _, stepAtSite := range []bool{false, true} {
		var seen apitest.LineRecorder
		call, atHub := nested.With(1, atBerlin), []scheduler.Option(nil)
		if stepAtSite {
			call, atHub = nested.With(1), append(atHub, recordsPeriods(&seen, atBerlin))
		}
		withHub(t, func(f *hubFixture) {
			f.site("berlin", recordsPeriods(&seen), apitest.WithMaxLevel(store.Level9))
			f.ok(f.hub.Schedule(f.Context(), "export", inHonolulu, call))
			time.Sleep(70 * time.Second)
			apitest.WantLines(f.T, "periods", seen.Take(), "none")
		}, atHub...)
	}
}
