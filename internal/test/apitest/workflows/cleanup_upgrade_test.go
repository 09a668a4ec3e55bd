package workflows_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestUpgrade_FinishesAndRetriesLevel1Cleanup(t *testing.T) {
	sc := scenario{order: func(ctx context.Context, _ *fixture, _ string) error {
		declare(ctx, quick, "unlock", scheduler.Finally(), scheduler.In(time.Hour))
		declare(ctx, fragile, "refund", scheduler.Undo())
		return errDeclined
	}}
	synctest.Test(t, func(t *testing.T) {
		f, dir := &fixture{t: t, Scheduler: new(schedulertest.Scheduler)}, scheduler.WithDataDir(t.TempDir())
		f.Scheduler.Scheduler = apitest.Start(t, append(sc.handlers(f), dir, apitest.WithMaxLevel(1))...)
		id := f.start("")
		apitest.Shutdown(t, f.Scheduler.Scheduler)

		f.Scheduler.Scheduler = apitest.Start(t, append(sc.handlers(f), dir)...)
		f.want(time.Minute)
		f.repaired.Store(true)
		f.do(f.RetryNow, apitest.Collect(t, f.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{fragile.Name()}}))[0].ID)
		f.want(time.Hour, "unlock", "refund")
		f.wantState(id, scheduler.Failed)
	})
}
