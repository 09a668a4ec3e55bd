package workflows_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// twoPayments has two children that finish in the opposite order of their
// declaration. The refund of each records the result of its charge.
var twoPayments = scenario{
	payment: func(ctx context.Context, _ *fixture, in string) error {
		charge := declare(ctx, map[string]scheduler.Task[string, string]{"card": slow, "voucher": quick}[in], in)
		quick.From(ctx, "refund", charge, scheduler.Undo())
		return wait(ctx, charge)
	},
	order: func(ctx context.Context, _ *fixture, _ string) error {
		declare(ctx, payment, "card", scheduler.UndoWithParent())
		declare(ctx, quick, "restock", scheduler.Undo())
		declare(ctx, payment, "voucher", scheduler.UndoWithParent())
		return wait(ctx, proceed.Next(ctx))
	},
}

func (f *fixture) proceed(ctx context.Context, id scheduler.RunID) error {
	return proceed.Send(ctx, f, id, true)
}

func TestUndoWithParent_FollowsOutcomeOfParent(t *testing.T) {
	twoPayments.run(t, func(f *fixture) {
		id := f.start("")
		f.want(slowDuration, "voucher", "card")
		f.do(f.Cancel, id)
		f.want(slowDuration, "voucher", "restock", "card")
		apitest.WantErr(f.t, "RetryNow", f.RetryNow(f.t.Context(), id), scheduler.ErrConflict)

		id = f.start("")
		f.do(f.proceed, id)
		f.want(time.Minute, "voucher", "card")
		if n := apitest.Live(f.t, f.Scheduler.Scheduler); n != 0 {
			f.t.Errorf("got %d live runs, want none", n)
		}
	})
}

func TestUndoWithParent_SurvivesRestartAndRetention(t *testing.T) {
	sc := twoPayments
	sc.options = []scheduler.Option{scheduler.WithDataDir("data"), scheduler.WithRetention(scheduler.Retention{MaxAge: time.Hour})}
	sc.runLocal(t, func(f *fixture) {
		id := f.start("")
		others, err := quick.EnqueueMany(f.t.Context(), f, make([]string, 20))
		if err != nil {
			f.t.Fatal(err)
		}
		f.Advance(4 * time.Hour)
		_, err = f.Get(f.t.Context(), others[0].ID())
		apitest.WantErr(f.t, "unrelated run from the same hour", err, scheduler.ErrNotFound)

		f.Outage(time.Minute)
		f.effects.Take()
		f.do(f.Cancel, id)
		f.want(slowDuration, "voucher", "restock", "card")
	})
}

func TestAt_DelaysStepUntilTimeAndNeeds(t *testing.T) {
	scenario{order: func(ctx context.Context, _ *fixture, _ string) error {
		at := func(d time.Duration) scheduler.StepOption {
			return scheduler.At(scheduler.Current(ctx).Run().Created.Add(d))
		}
		need := scheduler.Needs(declare(ctx, slow, "need"))
		declare(ctx, quick, "alone", at(5*time.Second))
		declare(ctx, quick, "overdue", at(time.Second), need)
		declare(ctx, quick, "later", at(time.Minute), need, scheduler.ExpireAfter(time.Second))
		return nil
	}}.run(t, func(f *fixture) {
		f.start("")
		f.want(2 * time.Second)
		f.want(2*time.Second, "alone")
		f.want(53*time.Second, "need", "overdue")
		f.want(2*time.Second, "later")
	})
}

func TestPublish_DoesNotRegressOnReplay(t *testing.T) {
	scenario{order: func(ctx context.Context, f *fixture, _ string) error {
		gates := []scheduler.Future[bool]{proceed.Next(ctx), proceed.Next(ctx)}
		for i, stage := range []string{"packing", "shipping"} {
			if err := scheduler.Publish(ctx, stage); err != nil {
				return err
			}
			run, err := scheduler.Current(ctx).Client().Get(ctx, scheduler.Current(ctx).ID())
			if err != nil {
				return err
			}
			f.effects.Add("%s", strings.Trim(string(run.Published), `"`))
			if err := wait(ctx, gates[i]); err != nil {
				return err
			}
		}
		return nil
	}}.run(t, func(f *fixture) {
		id := f.start("")
		f.do(f.proceed, id)
		f.want(time.Second, "packing", "packing", "shipping")
		f.do(f.proceed, id)
		f.want(time.Second, "shipping", "shipping")
		if run := f.get(id); run.State != scheduler.Succeeded || string(run.Published) != `"shipping"` {
			f.t.Errorf("got state %v and published value %s, want succeeded and shipping", run.State, run.Published)
		}
	})
}

func TestOptions_RejectBadInput(t *testing.T) {
	apitest.WantErr(t, "outside of a handler", scheduler.Publish(t.Context(), 1), scheduler.ErrInvalid)
	scenario{order: func(ctx context.Context, f *fixture, _ string) error {
		apitest.WantErr(f.t, "not JSON", scheduler.Publish(ctx, func() {}), scheduler.ErrInvalid)
		apitest.WantErr(f.t, "too large", scheduler.Publish(ctx, make([]byte, 2<<20)), scheduler.ErrPayloadTooLarge)
		apitest.WantErr(f.t, "on a signal", wait(ctx, proceed.Next(ctx, scheduler.UndoWithParent())), scheduler.ErrInvalid)
		apitest.WantErr(f.t, "At on a signal", wait(ctx, proceed.Next(ctx, scheduler.At(time.Now()))), scheduler.ErrInvalid)
		declare(ctx, quick, "never", scheduler.Finally(), scheduler.UndoWithParent())
		return f.inline(ctx, 0, "done")
	}}.run(t, func(f *fixture) {
		f.start("")
		f.want(0, "done")
	})
}

func TestLevel1_RejectsNewFeatures(t *testing.T) {
	scenario{options: []scheduler.Option{apitest.WithMaxLevel(1)}, order: func(ctx context.Context, f *fixture, in string) error {
		apitest.WantErr(f.t, "Publish", scheduler.Publish(ctx, 1), scheduler.ErrFormatLevel)
		apitest.WantErr(f.t, "At", wait(ctx, declare(ctx, quick, "a", scheduler.At(time.Now()))), scheduler.ErrFormatLevel)
		apitest.WantErr(f.t, "UndoWithParent", wait(ctx, declare(ctx, quick, "b", scheduler.UndoWithParent())), scheduler.ErrFormatLevel)
		return failsToCompensate(ctx, f, in)
	}}.run(t, func(f *fixture) {
		f.start("")
		f.want(0, "notify")
		failed := apitest.Collect(f.t, f.Runs(f.t.Context(), scheduler.RunFilter{Tasks: []string{fragile.Name()}}))
		apitest.WantErr(f.t, "RetryNow", f.RetryNow(f.t.Context(), failed[0].ID), scheduler.ErrFormatLevel)
	})
}
