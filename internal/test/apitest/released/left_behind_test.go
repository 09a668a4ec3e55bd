package released_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestCanceledBranch_LeavesItsQueuedStep(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deployWithoutWarnings(scheduler.WithFunc(notice, a.record), scheduler.WithFunc(onboarding, func(ctx context.Context, in string) error {
			mailing := scheduler.Go(ctx, "mailing", func(ctx context.Context) (scheduler.None, error) {
				return notice.Step(ctx, "mail", in, scheduler.In(10*time.Minute)).Wait(ctx)
			})
			return errors.Join(scheduler.Sleep(ctx, "patience", time.Minute), mailing.Cancel(ctx))
		}))
		a.wantSuccess(a.enqueue(onboarding.With("welcome")))
		a.wantEffects("welcome")
	})
}

func TestDeferredStep_SurvivesCancelDuringSuspension(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deployWithoutWarnings(scheduler.WithFunc(notice, a.record), scheduler.WithFunc(onboarding, func(ctx context.Context, in string) error {
			defer func() { _, _ = notice.Step(ctx, "mail", in).Wait(ctx) }()
			return scheduler.Sleep(ctx, "trial", time.Hour)
		}))
		id := a.enqueue(onboarding.With("welcome"))
		advanceTo(time.Minute)
		apitest.NoError(t, a.Cancel(t.Context(), id))
		a.wantEffects("welcome")
	})
}

func TestUnawaitedFailure_RaisesNoAlert(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deployWithoutWarnings(scheduler.WithFunc(notice, fail), scheduler.WithFunc(onboarding, func(ctx context.Context, in string) error {
			notice.Step(ctx, "best effort", in, apitest.ExactBackoff(time.Second, 1))
			return scheduler.Sleep(ctx, "trial", 20*time.Minute)
		}))
		a.wantSuccess(a.enqueue(onboarding.With("welcome")))
		for _, p := range a.Health(t.Context()).Problems {
			apitest.WantEqual(t, "severity of "+p.Kind, p.Severity, "info")
		}
	})
}

func TestNoWarning_TaskWaitsForRunWithDeadline(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deployWithoutWarnings(scheduler.WithFunc(notice, a.record), scheduler.WithFunc(onboarding, func(ctx context.Context, in string) error {
			ctx, cancel := context.WithTimeout(ctx, time.Hour)
			defer cancel()
			f, err := notice.Enqueue(ctx, a.Scheduler, in)
			return errors.Join(err, apitest.ErrOf(f.Wait(ctx)))
		}))
		a.wantSuccess(a.enqueue(onboarding.With("welcome")))
	})
}
