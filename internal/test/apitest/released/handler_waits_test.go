package released_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// The handler gives up on a run that its own permit blocks, and carries on without it.
func TestWait_InOwnFullQueueLastsUntilItIsCanceled(t *testing.T) {
	runCases(t, map[string]bool{"node": false, "remote worker": true}, func(_ *testing.T, a *app, onWorker bool) {
		handlers := []scheduler.Option{
			scheduler.WithFunc(notice, a.record),
			scheduler.WithFunc(onboarding, func(ctx context.Context, _ string) error {
				f, err := notice.Enqueue(ctx, scheduler.Current(ctx).Client(), "notice", scheduler.InQueue("narrow"))
				if err != nil {
					return err
				}
				patience, giveUp := context.WithCancel(ctx)
				defer giveUp()
				defer time.AfterFunc(time.Minute, giveUp).Stop()
				if _, err := f.Wait(patience); !errors.Is(err, context.Canceled) {
					return scheduler.Permanent(errors.Join(errors.New("the wait was not canceled"), err))
				}
				return a.record(ctx, "fallback")
			}),
		}
		narrow := scheduler.WithQueue("narrow", scheduler.Queue{MaxActive: 1})
		if onWorker {
			a.deploy(narrow)
			a.startWorker(handlers...)
		} else {
			a.deploy(append(handlers, narrow)...)
		}

		a.wantSuccess(a.enqueue(onboarding.With("", scheduler.InQueue("narrow"))))
		advanceTo(2 * time.Minute)
		a.wantEffects("fallback", "notice")
	})
}

// batchThatWaits registers a batch handler that enqueues a notice with opts and waits for it.
func (a *app) batchThatWaits(opts ...scheduler.RunOption) scheduler.Option {
	return scheduler.WithBatch(onboarding, 1, time.Millisecond, func(ctx context.Context, in []string) ([]scheduler.None, error) {
		a.effects.Add("begin %s", in[0])
		f, err := notice.Enqueue(ctx, scheduler.CurrentBatch(ctx)[0].Client(), "", opts...)
		if err == nil {
			_, err = f.Wait(ctx)
		}
		if err != nil {
			return nil, scheduler.Permanent(err)
		}
		a.effects.Add("end %s", in[0])
		return make([]scheduler.None, len(in)), nil
	})
}

// The limit guards a device that serves one call at a time. Another worker executes the awaited
// run, and connects only later.
func TestBatch_KeepsItsLimitWhileItWaits(t *testing.T) {
	runCases(t, map[string]scheduler.Option{
		"queue": scheduler.WithQueue("gpu", scheduler.Queue{Limit: 1}),
		"slot":  scheduler.WithConcurrency(1),
	}, func(_ *testing.T, a *app, limit scheduler.Option) {
		a.deploy(limit, scheduler.WithTasks(notice.Name()), a.batchThatWaits(scheduler.InQueue("mail")))
		a.enqueue(onboarding.With("first", scheduler.InQueue("gpu")))
		advanceTo(time.Second)
		second := a.enqueue(onboarding.With("second", scheduler.InQueue("gpu")))
		advanceTo(time.Minute)

		a.startWorker(scheduler.WithFunc(notice, succeed))
		a.wantSuccess(second)
		a.wantEffects("begin first", "end first", "begin second", "end second")
	})
}

// The queue is full, but another run will free a permit.
func TestBatch_WaitsInItsOwnBusyQueue(t *testing.T) {
	runApp(t, func(_ *testing.T, a *app) {
		shared := scheduler.InQueue("shared")
		a.deploy(scheduler.WithQueue("shared", scheduler.Queue{Limit: 2}), a.batchThatWaits(shared), scheduler.WithFunc(notice, succeed),
			scheduler.WithFunc(export, func(ctx context.Context, _ string) error { return work(ctx, time.Minute) }))
		a.enqueue(export.With("", shared))
		advanceTo(time.Second)
		id := a.enqueue(onboarding.With("batch", shared))
		advanceTo(50 * time.Second)
		a.wantEffects("begin batch")
		a.wantSuccess(id)
		a.wantEffects("end batch")
	})
}

func TestBatch_FinishesItsWaitDuringDrain(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deploy(a.batchThatWaits(), scheduler.WithFunc(notice, func(ctx context.Context, _ string) error { return work(ctx, 20*time.Second) }))
		a.enqueue(onboarding.With("batch"))
		advanceTo(time.Second)

		drain, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		apitest.NoError(t, a.Shutdown(drain))
		a.wantEffects("begin batch", "end batch")
	})
}
