package remote_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var (
	hubFlow  = scheduler.NewJob[int]("flow")
	siteStep = scheduler.NewJob[int]("step", atBerlin)
	noEffect = scheduler.NewJob[int]("nothing")

	errClosed = scheduler.Permanent(errors.New("closed"))

	withNoEffect = scheduler.WithFunc(noEffect, func(context.Context, int) error { return nil })
	withHubFlow  = scheduler.WithFunc(hubFlow, func(ctx context.Context, _ int) error {
		return apitest.ErrOf(siteStep.Step(ctx, "step", 0).Wait(ctx))
	})
)

// retryFlow enqueues hubFlow, which must fail before each retry.
func (f *hubFixture) retryFlow(retries int) scheduler.RunID {
	f.Helper()
	id := apitest.Enqueue(f.T, f.hub, hubFlow, 0).ID()
	time.Sleep(time.Second)
	for range retries {
		f.want(id, scheduler.Failed)
		f.ok(f.hub.RetryNow(f.Context(), id))
		time.Sleep(time.Second)
	}
	return id
}

func TestSiteRetry_ResumesChildThatBeganInLaterRetry(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		var charges, tries atomic.Int32
		f.site("berlin", scheduler.WithFunc(siteStep, func(ctx context.Context, _ int) error {
			if tries.Add(1) == 1 {
				return errClosed
			}
			_, err := scheduler.Step(ctx, "charge", func(context.Context) (int32, error) { return charges.Add(1), nil })
			if tries.Load() < 4 {
				return errClosed
			}
			return err
		}))
		f.want(f.retryFlow(3), scheduler.Succeeded)
		apitest.WantEqual(f.T, "charges", charges.Load(), 1)
	}, withHubFlow)
}

func TestSiteRetry_KeepsCheckpointOfStep(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.site("berlin", scheduler.WithFunc(siteStep, func(ctx context.Context, _ int) error {
			x, rows := scheduler.Current(ctx), 0
			if x.Resume(&rows) && rows == 2 {
				return nil
			}
			return errors.Join(x.Checkpoint(rows+1), errClosed)
		}))
		f.want(f.retryFlow(2), scheduler.Succeeded)
	}, withHubFlow)
}

func TestSiteRetry_CompensatedChildGetsNewKey(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		var keys apitest.LineRecorder
		f.site("berlin", withNoEffect, scheduler.WithFunc(siteStep, func(ctx context.Context, _ int) error {
			keys.Add("%v", scheduler.Current(ctx).IdempotencyKey())
			noEffect.Step(ctx, "refund", 0, scheduler.Undo())
			return errors.Join(apitest.ErrOf(noEffect.Step(ctx, "charge", 0).Wait(ctx)), errClosed)
		}))
		f.retryFlow(1)
		if got := keys.Take(); len(got) != 2 || got[0] == got[1] {
			f.Errorf("got keys %v, want two that differ", got)
		}
	}, withHubFlow)
}

func TestSiteRetry_RefusesToRestartChild(t *testing.T) {
	flow := scheduler.WithFunc(hubFlow, func(ctx context.Context, _ int) error {
		machine := noEffect.Step(ctx, "create", 0)
		noEffect.Step(ctx, "delete", 0, scheduler.Finally(), scheduler.Needs(machine))
		if _, err := siteStep.Step(ctx, "step", 0, scheduler.Needs(machine)).Wait(ctx); err != nil {
			return err
		}
		return errClosed
	})
	for name, outcome := range map[string]error{"succeeded": nil, "failed": errClosed} {
		t.Run(name, func(t *testing.T) {
			withHub(t, func(f *hubFixture) {
				var starts atomic.Int32
				f.site("berlin", withNoEffect, scheduler.WithFunc(siteStep, func(ctx context.Context, _ int) error {
					starts.Add(1)
					return errors.Join(apitest.ErrOf(noEffect.Step(ctx, "charge", 0, scheduler.AtMostOnce()).Wait(ctx)), outcome)
				}))
				if run := f.want(f.retryFlow(2), scheduler.Failed); !strings.Contains(run.Error, "RunAgain") {
					f.Errorf("got error %q, want one that suggests RunAgain", run.Error)
				}
				apitest.WantEqual(f.T, "starts", starts.Load(), 1)
			}, flow, withNoEffect)
		})
	}
}
