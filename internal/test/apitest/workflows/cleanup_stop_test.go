package workflows_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
)

func TestLongCleanup_WaitsForInterruptedWork(t *testing.T) {
	works := map[string]workflow{
		"inline step": func(ctx context.Context, f *fixture, _ string) error { return f.inline(ctx, slowDuration, "work") },
		"step":        func(ctx context.Context, _ *fixture, _ string) error { return wait(ctx, declare(ctx, slow, "work")) },
		"grandchild": func(ctx context.Context, _ *fixture, _ string) error {
			return wait(ctx, declare(ctx, payment, "child"))
		},
		"plain code": func(_ context.Context, f *fixture, _ string) error { return f.after(slowDuration, "work") },
		"checkpoint": func(ctx context.Context, f *fixture, _ string) error {
			_ = f.after(slowDuration, "work")
			return scheduler.Current(ctx).Checkpoint(1)
		},
		"goroutine": func(ctx context.Context, f *fixture, _ string) error {
			go func() { _ = f.inline(ctx, slowDuration, "work") }()
			time.Sleep(time.Second / 2) // virtual time stops while a goroutine waits for a mutex
			return scheduler.Sleep(ctx, "nap", time.Minute)
		},
	}
	for name, work := range works {
		for kind, when := range map[string]scheduler.StepOption{"Undo": scheduler.Undo(), "Finally": scheduler.Finally()} {
			t.Run(name+"/"+kind, func(t *testing.T) {
				scenario{payment: works["step"], order: func(ctx context.Context, f *fixture, in string) error {
					declare(ctx, quick, "cleanup", when)
					return work(ctx, f, in)
				}}.run(t, func(f *fixture) {
					id := f.start("")
					f.do(f.Cancel, id)
					f.want(slowDuration, "work", "cleanup")
					f.wantState(id, scheduler.Canceled)

					id = f.start("", scheduler.TotalTimeout(time.Second))
					f.want(slowDuration, "work", "cleanup")
					f.wantState(id, scheduler.Failed)
				})
			})
		}
	}
}

func TestCleanup_WaitsForStepThatTimedOutEarlier(t *testing.T) {
	scenario{order: func(ctx context.Context, f *fixture, _ string) error {
		_ = wait(ctx, declare(ctx, slow, "work", scheduler.TotalTimeout(time.Second)))
		declare(ctx, quick, "cleanup", scheduler.Finally())
		return f.inline(ctx, 0, "gave up")
	}}.run(t, func(f *fixture) {
		f.start("")
		f.want(slowDuration, "gave up", "work", "cleanup")
	})
}

func TestCleanup_DeclaredAfterCancelRuns(t *testing.T) {
	scenario{order: func(ctx context.Context, f *fixture, _ string) error {
		declare(ctx, quick, "unlock", scheduler.Finally())
		_ = f.after(slowDuration, "charge")
		declare(ctx, quick, "refund", scheduler.Undo())
		declare(ctx, quick, "ship")
		return nil
	}}.run(t, func(f *fixture) {
		f.do(f.Cancel, f.start(""))
		f.want(slowDuration, "charge", "refund", "unlock")
	})
}

func TestFinally_ReceivesResultOfInterruptedStep(t *testing.T) {
	scenario{order: func(ctx context.Context, _ *fixture, _ string) error {
		volume := declare(ctx, slow, "volume")
		quick.From(ctx, "detach", volume, scheduler.Finally())
		return wait(ctx, volume)
	}}.run(t, func(f *fixture) {
		f.do(f.Cancel, f.start(""))
		f.want(slowDuration, "volume", "volume")
	})
}

// hangs is a workflow whose handler ignores cancellation for longer than
// cleanup waits.
func hangs(ctx context.Context, f *fixture, _ string) error {
	declare(ctx, quick, "cleanup", scheduler.Undo())
	return f.inline(ctx, store.StopTimeout+time.Minute, "work")
}

func TestCleanup_GivesUpOnHungHandler(t *testing.T) {
	scenario{order: hangs}.runLocal(t, func(f *fixture) {
		id := f.start("")
		f.do(f.Cancel, id)
		f.want(store.StopTimeout - time.Second)
		if explanation, err := f.Explain(f.t.Context(), id); err != nil || explanation.Reason != fmt.Sprintf(message.CleanupWaitsForHandler, id) {
			f.t.Errorf("Explain = %q, %v; want cleanup waiting for the handler", explanation.Reason, err)
		}
		f.want(2*time.Minute, "cleanup", "work")
	})
}

func TestCleanup_CancelsStepThatNeverFinishes(t *testing.T) {
	scenario{
		payment: func(ctx context.Context, _ *fixture, _ string) error { <-ctx.Done(); return ctx.Err() },
		order: func(ctx context.Context, _ *fixture, _ string) error {
			declare(ctx, quick, "cleanup", scheduler.Undo())
			return wait(ctx, declare(ctx, payment, "pay"))
		},
	}.runLocal(t, func(f *fixture) {
		f.do(f.Cancel, f.start(""))
		f.want(store.StopTimeout+time.Second, "cleanup")
	})
}

func TestCleanup_StartsWhenWorkerIsLost(t *testing.T) {
	sc := scenario{order: hangs}
	sc.runRemote(t, func(f *fixture) {
		id := f.start("")
		remotetest.StartWorker(f.t, f.Scheduler.Scheduler, sc.handlers(f)...)
		f.partition(true)
		f.do(f.Cancel, id)
		f.want(time.Second)
		f.want(2*time.Minute, "cleanup")
	})
}
