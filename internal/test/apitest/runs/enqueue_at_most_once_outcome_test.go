package runs_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

var transfer = scheduler.NewJob[string]("transfer", scheduler.AtMostOnce())

// doTransfer ends as its input specifies, and otherwise waits to be canceled.
func doTransfer(ctx context.Context, how string) error {
	switch how {
	case "decline":
		return errors.New("declined")
	case "panic":
		panic("no bank")
	case "snooze":
		return scheduler.Snooze(time.Hour)
	}
	<-ctx.Done()
	if how == "decline late" {
		return scheduler.Permanent(errors.New("declined"))
	}
	return ctx.Err()
}

var transferHandlers = map[string]scheduler.Option{
	"single": scheduler.WithFunc(transfer, doTransfer),
	"batch": scheduler.WithBatch(transfer, 2, time.Second, func(ctx context.Context, in []string) ([]scheduler.None, error) {
		return nil, doTransfer(ctx, in[0])
	}),
}

// onEachWorker runs test with the handler on the node, and then on a remote worker.
func onEachWorker(t *testing.T, name string, test func(f *fixture), handlers ...scheduler.Option) {
	t.Run(name+"/local", func(t *testing.T) { run(t, test, handlers...) })
	t.Run(name+"/remote", func(t *testing.T) {
		run(t, func(f *fixture) {
			remotetest.StartWorker(f.t, f.Scheduler.Scheduler, handlers...)
			test(f)
		})
	})
}

func TestLongAtMostOnce_OutcomeIsUnknownWithoutAnswer(t *testing.T) {
	timeout, total := scheduler.Timeout(5*time.Second), scheduler.TotalTimeout(5*time.Second)
	for name, c := range map[string]struct {
		input   any
		option  scheduler.RunOption
		cancel  bool
		unknown bool
		cause   error
		text    string
	}{
		"error":                         {input: "decline", option: timeout, text: "declined"},
		"permanent error after timeout": {input: "decline late", option: timeout, text: "declined"},
		"panic":                         {input: "panic", option: timeout, unknown: true, text: "no bank"},
		"timeout":                       {input: "", option: timeout, unknown: true, text: "run timed out"},
		"total timeout":                 {input: "", option: total, unknown: true, cause: scheduler.ErrTimeout},
		"total timeout while snoozed":   {input: "snooze", option: total, cause: scheduler.ErrTimeout},
		"total timeout, undecodable":    {input: 7, option: total, cause: scheduler.ErrTimeout},
		"canceled":                      {input: "", option: scheduler.Timeout(time.Hour), cancel: true, unknown: true, cause: scheduler.ErrCanceled},
		"canceled while snoozed":        {input: "snooze", option: timeout, cancel: true, cause: scheduler.ErrCanceled},
		"canceled before it is due":     {input: "", option: scheduler.In(time.Hour), cancel: true, cause: scheduler.ErrCanceled},
	} {
		for kind, handler := range transferHandlers {
			onEachWorker(t, name+"/"+kind, func(f *fixture) {
				ctx := f.t.Context()
				future := apitest.Enqueue(f.t, f.Scheduler.Scheduler, scheduler.NewJob[any](transfer.Name(), scheduler.AtMostOnce()), c.input, c.option)
				f.Advance(10 * time.Second)
				if c.cancel {
					f.must(future.Cancel(ctx))
				}

				_, err := future.Wait(ctx)
				if err == nil || errors.Is(err, scheduler.ErrInterrupted) != c.unknown || c.cause != nil && !errors.Is(err, c.cause) || !strings.Contains(err.Error(), c.text) {
					f.t.Errorf("Wait = %v, want %+v", err, c)
				}
				apitest.WantEqual(f.t, "OutcomeUnknown", f.get(future.ID()).OutcomeUnknown, c.unknown)
				if c.unknown {
					f.wantExplained(future.ID(), "", "outcome unknown")
				}
				n, err := f.RetryMany(ctx, scheduler.RunFilter{Tasks: []string{transfer.Name()}})
				f.must(err)
				apitest.WantEqual(f.t, "skipped by RetryMany", n == 0, c.unknown)
				f.must(apitest.ErrOf(f.CancelMany(ctx, scheduler.RunFilter{Tasks: []string{transfer.Name()}})))
			}, handler)
		}
	}
}

func TestAtMostOnce_OutcomeAtLevel2(t *testing.T) {
	run(t, func(f *fixture) {
		timedOut, canceled := f.enqueue("a", scheduler.AtMostOnce(), scheduler.Timeout(time.Second)), f.enqueue("b", scheduler.AtMostOnce())
		f.Advance(2 * time.Second)
		f.must(f.Cancel(f.t.Context(), canceled))
		apitest.WantEqual(f.t, "timeout is recorded", f.get(timedOut).OutcomeUnknown, false)
		apitest.WantEqual(f.t, "canceled run is unknown", f.get(canceled).OutcomeUnknown, true)
	}, apitest.WithMaxLevel(2))
}

func TestAtMostOnce_TimedOutStepBlocksWorkflowRetry(t *testing.T) {
	order := scheduler.NewJob[int]("order", apitest.ExactBackoff(time.Second, 1))
	run(t, func(f *fixture) {
		ctx, id := f.t.Context(), apitest.Enqueue(f.t, f.Scheduler.Scheduler, order, 0).ID()
		f.wantStarts("card at 0s")
		apitest.WantErr(f.t, "RetryNow", f.RetryNow(ctx, id), scheduler.ErrConflict)
		f.must(f.RetrySteps(ctx, id, apitest.Steps(f.t, f.Scheduler.Scheduler, id)["pay"].ID))
		f.wantStarts("card at 10m0s")
	}, scheduler.WithFunc(order, func(ctx context.Context, _ int) error {
		return apitest.ErrOf(save.Step(ctx, "pay", "card", scheduler.AtMostOnce(), scheduler.Timeout(time.Second)).Wait(ctx))
	}))
}

// awaitSave enqueues a run of save after the given delay, and waits for it.
func awaitSave(ctx context.Context, delay string) error {
	d, _ := time.ParseDuration(delay)
	child, err := save.Enqueue(ctx, scheduler.Current(ctx).Client(), "child", scheduler.In(d))
	if err != nil {
		return err
	}
	return apitest.ErrOf(child.Wait(ctx))
}

func TestAtMostOnce_WaitingHandlerGetsDrainTime(t *testing.T) {
	for delay, want := range map[string]scheduler.RunState{"0s": scheduler.Succeeded, "1h": scheduler.Failed} {
		t.Run(delay, func(t *testing.T) {
			run(t, func(f *fixture) {
				id := apitest.Enqueue(f.t, f.Scheduler.Scheduler, transfer, delay).ID()
				f.Advance(time.Second)
				f.Outage(time.Second)
				if r := f.get(id); r.State != want || r.OutcomeUnknown != (want == scheduler.Failed) {
					f.t.Errorf("got %+v, want %v", r, want)
				}
			}, scheduler.WithDataDir("data"), scheduler.WithDrainTimeout(2*time.Minute), scheduler.WithFunc(transfer, awaitSave))
		})
	}
}

// Without a deadline, Shutdown must not wait for a run that can no longer start.
func TestAtMostOnce_WaitingHandlerDoesNotBlockShutdown(t *testing.T) {
	for delay, want := range map[string]time.Duration{"0s": time.Minute, "1h": 11 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			var waitErr error
			s := apitest.Start(t, scheduler.WithFunc(save, new(fixture).handle), scheduler.WithFunc(transfer, func(ctx context.Context, delay string) error {
				waitErr = awaitSave(ctx, delay)
				return waitErr
			}))
			apitest.Enqueue(t, s, transfer, delay)
			time.Sleep(time.Second)
			apitest.NoError(t, s.Shutdown(t.Context()))
			apitest.WantEqual(t, "stopped at", time.Since(apitest.Epoch).Round(time.Second), want)
			apitest.WantEqual(t, "wait succeeded", waitErr == nil, delay == "0s")
		})
	}
}
