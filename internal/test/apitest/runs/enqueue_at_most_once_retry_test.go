package runs_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// payroll has an at-most-once step of save, in the position that its input names.
// It always fails, after two automatic retries.
var (
	payroll = scheduler.NewJob[string]("payroll", apitest.ExactBackoff(time.Second, 3))
	idleJob = scheduler.NewJob[int]("noop")
)

func handlePayroll(ctx context.Context, shape string) error {
	pay := func(opts ...scheduler.StepOption) scheduler.Future[struct{}] {
		return save.Step(ctx, "pay", "pay", append(opts, scheduler.AtMostOnce())...)
	}
	switch shape {
	case "child":
		return apitest.ErrOf(payroll.Step(ctx, "child", "step").Wait(ctx))
	case "compensated child":
		return apitest.ErrOf(payroll.Step(ctx, "child", "compensated").Wait(ctx))
	case "compensated":
		idleJob.Step(ctx, "undo", 0, scheduler.Undo())
		fallthrough
	case "fallback":
		_, _ = pay().Wait(ctx)
		_, _ = idleJob.Step(ctx, "fallback", 0).Wait(ctx)
	case "finally":
		pay(scheduler.Finally())
	case "undo":
		pay(scheduler.Undo())
	case "locked":
		lock := idleJob.Step(ctx, "lock", 0)
		idleJob.Step(ctx, "unlock", 0, scheduler.Finally(), scheduler.Needs(lock))
		_, _ = pay(scheduler.Needs(lock)).Wait(ctx)
	default:
		_, _ = pay().Wait(ctx)
	}
	return errors.New("payroll failed")
}

// withPayroll calls test while the at-most-once step is executing.
func withPayroll(t *testing.T, shape string, test func(f *fixture, workflow scheduler.RunID)) {
	t.Run(shape, func(t *testing.T) {
		run(t, func(f *fixture) {
			id := apitest.Enqueue(f.t, f.Scheduler.Scheduler, payroll, shape).ID()
			f.wantPayments(10*time.Second, 1)
			test(f, id)
		}, scheduler.WithFunc(payroll, handlePayroll), scheduler.WithFunc(idleJob, func(context.Context, int) error { return nil }))
	})
}

func (f *fixture) wantPayments(within time.Duration, want int) {
	f.t.Helper()
	f.Advance(within)
	if got := f.starts.Take(); len(got) != want {
		f.t.Fatalf("got starts %q, want %d", got, want)
	}
}

func TestAtMostOnce_RetryMustNameInterruptedStep(t *testing.T) {
	for _, shape := range []string{"step", "canceled", "child", "compensated child", "finally", "undo"} {
		withPayroll(t, shape, func(f *fixture, workflow scheduler.RunID) {
			ctx := f.t.Context()
			var step scheduler.RunID
			for r, err := range f.Runs(ctx, scheduler.RunFilter{Tasks: []string{save.Name()}}) {
				f.must(err)
				step = r.ID
			}
			if shape == "canceled" {
				f.must(f.Cancel(ctx, workflow))
			} else {
				f.CrashWorker()
			}
			f.wantPayments(2*time.Minute, 0) // automatic retries

			for _, err := range []error{f.RetryNow(ctx, workflow), apitest.ErrOf(f.RetryMany(ctx, scheduler.RunFilter{Tasks: []string{payroll.Name(), save.Name()}}))} {
				if !errors.Is(err, scheduler.ErrConflict) || !strings.Contains(err.Error(), step.String()) {
					f.t.Errorf("got %v, want a conflict that names step %v", err, step)
				}
			}
			f.wantPayments(time.Minute, 0)

			if shape == "undo" {
				f.must(f.RetryNow(ctx, step))
				f.wantPayments(2*time.Minute, 1)
				return
			}
			f.must(f.RetrySteps(ctx, workflow, step))
			f.wantPayments(2*time.Minute, 1)

			// The outcome is known now, but a compensated child starts over and would pay again.
			if err := f.RetryNow(ctx, workflow); shape == "compensated child" {
				apitest.WantErr(f.t, "retry after the payment succeeded", err, scheduler.ErrConflict)
			} else {
				f.must(err)
			}
		})
	}
}

func TestAtMostOnce_RetryKeepsSettledStep(t *testing.T) {
	for _, shape := range []string{"fallback", "locked"} {
		withPayroll(t, shape, func(f *fixture, workflow scheduler.RunID) {
			if shape == "fallback" {
				f.CrashWorker()
			}
			f.Advance(2 * time.Minute)
			apitest.WantState(f.t, f.Scheduler.Scheduler, workflow, scheduler.Failed)
			f.must(f.RetryNow(f.t.Context(), workflow))
			f.wantPayments(time.Minute, 0)
		})
	}
}
