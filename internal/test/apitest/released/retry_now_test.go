package released_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var transfer = scheduler.NewJob[string]("transfer", scheduler.InQueue("bank"), apitest.ExactBackoff(time.Hour, 2))

// deployBank starts a serial queue. The first attempt for the input "retried" returns firstErr.
func (a *app) deployBank(firstErr error) {
	a.t.Helper()
	a.deploy(scheduler.WithQueue("bank", scheduler.Queue{Limit: 1}), scheduler.WithFunc(transfer, func(ctx context.Context, in string) error {
		if in == "retried" && firstErr != nil && scheduler.Current(ctx).Attempt() == 1 {
			return firstErr
		}
		return errors.Join(a.record(ctx, in), work(ctx, 10*time.Second))
	}))
}

func TestRetryNow_JoinsQueueAtTimeOfCall(t *testing.T) {
	type delay struct {
		opts []scheduler.RunOption
		err  error
	}
	runCases(t, map[string]delay{
		"In":         {opts: []scheduler.RunOption{scheduler.In(time.Hour)}},
		"At":         {opts: []scheduler.RunOption{scheduler.At(apitest.Epoch.Add(time.Hour))}},
		"Debounce":   {opts: []scheduler.RunOption{scheduler.Debounce("ann", time.Hour)}},
		"backoff":    {err: errUpstream},
		"RetryAfter": {err: scheduler.RetryAfter(errUpstream, time.Hour)},
		"Snooze":     {err: scheduler.Snooze(time.Hour)},
		"failed":     {err: scheduler.Permanent(errUpstream)},
	}, func(t *testing.T, a *app, c delay) {
		a.deployBank(c.err)
		id := a.enqueue(transfer.With("retried", c.opts...))
		advanceTo(2 * time.Second)
		a.enqueue(transfer.With("running"))
		a.enqueue(transfer.With("earlier"))
		advanceTo(4 * time.Second)
		apitest.NoError(t, a.RetryNow(t.Context(), id))
		advanceTo(6 * time.Second)
		a.wantSuccess(a.enqueue(transfer.With("later")))
		a.wantEffects("running", "earlier", "retried", "later")
	})
}

func TestRetryNow_AcceptsDueRun(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deployBank(errUpstream)
		id := a.enqueue(transfer.With("retried", apitest.ExactBackoff(5*time.Second, 2)))
		advanceTo(2 * time.Second)
		apitest.NoError(t, a.PauseQueue(t.Context(), "bank"))
		advanceTo(10 * time.Second)

		apitest.NoError(t, a.RetryNow(t.Context(), id))
		n, err := a.RetryMany(t.Context(), scheduler.RunFilter{Retrying: true})
		apitest.NoError(t, err)
		apitest.WantEqual(t, "retried runs", n, 1)
		advanceTo(20 * time.Second)
		a.wantEffects()

		apitest.NoError(t, a.ResumeQueue(t.Context(), "bank"))
		a.wantSuccess(id)
		a.wantEffects("retried")
	})
}

func TestRetryNow_RestartsTotalTimeoutOfUnstartedRun(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deployBank(nil)
		a.enqueue(transfer.With("running"))
		id := a.enqueue(transfer.With("retried", scheduler.TotalTimeout(15*time.Second)))
		advanceTo(8 * time.Second)
		apitest.NoError(t, a.RetryNow(t.Context(), id))
		a.wantSuccess(id)
	})
}

func TestRetryNow_EndsBackoffOfWorkflowsStep(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		flow := scheduler.NewJob[string]("settle")
		handler := scheduler.WithFunc(flow, func(ctx context.Context, in string) error {
			return apitest.ErrOf(transfer.Step(ctx, "transfer", in).Wait(ctx))
		})
		a.deploy(handler, scheduler.WithFunc(transfer, fail))
		id := a.enqueue(flow.With("ann"))
		advanceTo(2 * time.Minute)
		a.deploy(handler, scheduler.WithFunc(transfer, a.record))
		apitest.NoError(t, a.RetryNow(t.Context(), id))
		advanceTo(3 * time.Minute)
		a.wantEffects("ann")
	})
}

func TestRetryNow_KeepsOptionsOfRun(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deployBank(scheduler.Permanent(errUpstream))
		id := a.enqueue(transfer.With("retried"))
		advanceTo(2 * time.Second)
		hurried := scheduler.NewJob[string]("transfer", scheduler.Timeout(time.Second), scheduler.InQueue("instant"))
		a.deploy(scheduler.WithFunc(hurried, func(ctx context.Context, _ string) error { return work(ctx, 10*time.Second) }))
		apitest.NoError(t, a.RetryNow(t.Context(), id))
		a.wantSuccess(id)
		apitest.WantEqual(t, "queue", apitest.Get(t, a.Scheduler, id).Queue, "bank")
	})
}
