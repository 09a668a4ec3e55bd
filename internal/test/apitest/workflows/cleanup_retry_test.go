package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func failsToCompensate(ctx context.Context, _ *fixture, _ string) error {
	declare(ctx, fragile, "restock", scheduler.Undo())
	declare(ctx, fragile, "refund", scheduler.Undo())
	declare(ctx, quick, "notify", scheduler.Undo())
	return errDeclined
}

func TestRetryNow_RetriesFailedCleanup(t *testing.T) {
	nested := func(ctx context.Context, _ *fixture, _ string) error {
		return wait(ctx, declare(ctx, payment, "child"))
	}
	for name, root := range map[string]workflow{"own": failsToCompensate, "of a child": nested} {
		t.Run(name, func(t *testing.T) {
			scenario{order: root, payment: failsToCompensate}.run(t, func(f *fixture) {
				id := f.start("")
				f.do(f.RetryNow, id) // fails again
				f.want(time.Minute, "notify")
				if got := f.get(id).FailedCleanup; len(got) != 2 || got[0].Step != "refund" || !got[0].Undo || got[0].Retrying {
					f.t.Fatalf("FailedCleanup = %+v", got)
				}

				f.repaired.Store(true)
				f.do(f.RetryNow, id)
				if got := f.get(id).FailedCleanup; len(got) != 2 || !got[1].Retrying {
					f.t.Errorf("FailedCleanup during the retry = %+v, want two steps, the second retrying", got)
				}
				f.want(1500*time.Millisecond, "refund")
				f.want(time.Minute, "restock")
				if got := f.get(id); got.State != scheduler.Failed || got.FailedCleanup != nil {
					f.t.Errorf("after the retry: got state %v and FailedCleanup %+v, want failed and none", got.State, got.FailedCleanup)
				}
			})
		})
	}
}

func TestRetryNow_DuringCleanupAlsoSkipsBackoff(t *testing.T) {
	scenario{
		payment: func(_ context.Context, f *fixture, in string) error {
			if !f.repaired.Load() {
				return errors.New("unavailable")
			}
			return f.after(0, in)
		},
		order: func(ctx context.Context, f *fixture, in string) error {
			declare(ctx, payment, "void", scheduler.Undo(), apitest.ExactBackoff(time.Hour, 2))
			return failsToCompensate(ctx, f, in)
		},
	}.runLocal(t, func(f *fixture) {
		id := f.start("")
		f.repaired.Store(true)
		f.do(f.RetryNow, id)
		f.want(time.Minute, "notify", "void", "refund", "restock")
	})
}

func TestRetryNow_CleanupSurvivesRestart(t *testing.T) {
	scenario{order: failsToCompensate, options: []scheduler.Option{scheduler.WithDataDir("data")}}.runLocal(t, func(f *fixture) {
		id := f.start("")
		f.Outage(time.Minute)
		f.repaired.Store(true)
		f.do(f.RetryNow, id)
		f.Outage(time.Minute)
		f.want(time.Minute, "notify", "refund", "restock")
	})
}

func TestRetryMany_RetriesEachCleanupStepOnce(t *testing.T) {
	for name, filter := range map[string]scheduler.RunFilter{
		"by state": {States: []scheduler.RunState{scheduler.Failed}},
		"by task":  {Tasks: []string{fragile.Name()}},
	} {
		t.Run(name, func(t *testing.T) {
			scenario{order: func(ctx context.Context, _ *fixture, _ string) error {
				declare(ctx, fragile, "refund", scheduler.Undo())
				return errDeclined
			}}.runLocal(t, func(f *fixture) {
				f.start("")
				f.repaired.Store(true)
				if n, err := f.RetryMany(f.t.Context(), filter); n != 1 || err != nil {
					f.t.Errorf("RetryMany = %d, %v", n, err)
				}
				f.want(time.Minute, "refund")
			})
		})
	}
}

func TestRetryNow_RejectsSkippedUndo(t *testing.T) {
	scenario{order: func(ctx context.Context, _ *fixture, _ string) error {
		declare(ctx, quick, "refund", scheduler.Undo())
		return nil
	}}.runLocal(t, func(f *fixture) {
		refund := apitest.Collect(f.t, f.Runs(f.t.Context(), scheduler.RunFilter{Parent: f.start("")}))[0]
		apitest.WantErr(f.t, "RetryNow", f.RetryNow(f.t.Context(), refund.ID), scheduler.ErrConflict)
	})
}

func TestRetryBudget_ResetsOnlyOnProgress(t *testing.T) {
	const pages, budget = 10, 3
	var calls atomic.Int64
	scenario{order: func(ctx context.Context, _ *fixture, _ string) error {
		call := int(calls.Add(1))
		for page := range min(call, pages) {
			if err := wait(ctx, declare(ctx, quick, fmt.Sprint(page))); err != nil {
				return err
			}
		}
		return errors.New("throttled")
	}}.run(t, func(f *fixture) {
		id := f.start("", apitest.ExactBackoff(time.Second, budget))
		f.Advance(time.Minute)
		f.wantState(id, scheduler.Failed)
		if got, want := calls.Swap(0), int64(pages+budget-1); got != want {
			f.t.Errorf("%d attempts, want %d", got, want)
		}
	})
}
