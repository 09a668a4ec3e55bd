package browser

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// serveCanceledPayroll cancels a workflow during its at-most-once step, which is
// nested in depth child workflows. payments counts the step's executions.
func serveCanceledPayroll(t *testing.T, config console.Config, depth int) (p *page, id string, payments *atomic.Int32) {
	t.Helper()
	payments = new(atomic.Int32)
	started := make(chan struct{})
	payroll, pay := scheduler.NewJob[int]("payroll"), scheduler.NewJob[int]("pay")
	s, address := serve(t, config,
		scheduler.WithFunc(pay, func(ctx context.Context, _ int) error {
			if payments.Add(1) == 1 {
				close(started)
				<-ctx.Done()
			}
			return ctx.Err()
		}),
		scheduler.WithFunc(payroll, func(ctx context.Context, depth int) (err error) {
			if depth > 0 {
				_, err = payroll.Step(ctx, "branch", depth-1).Wait(ctx)
			} else {
				_, err = pay.Step(ctx, "pay", 0, scheduler.AtMostOnce()).Wait(ctx)
			}
			return err
		}))
	run := enqueue(t, s, payroll, depth)
	<-started
	if err := s.Cancel(t.Context(), run.ID()); err != nil {
		t.Fatal(err)
	}
	if _, err := run.Wait(t.Context()); !errors.Is(err, scheduler.ErrCanceled) {
		t.Fatalf("got %v, want ErrCanceled", err)
	}
	return open(t, address), run.ID().String(), payments
}

func (p *page) toggleStep(path string) {
	p.t.Helper()
	find := fmt.Sprintf(`[...document.querySelectorAll('dialog label')].find(x => x.innerText.trim() === %q)`, path)
	p.waitFor(find, "step "+path)
	eval[any](p, find+".click()")
}

func (p *page) waitForSuccess() {
	p.t.Helper()
	p.waitFor(`/succeeded|成功/i.test(document.querySelector('.page-head').innerText)`, "the run to succeed")
}

func TestRetrySteps_RepeatsAtMostOnceStepAfterConfirmation(t *testing.T) {
	for _, tc := range []struct{ lang, path, button, label, back, confirm string }{
		{"en", "runs/", "Retry steps …", "outcome unknown", "Go back", "Retry selected steps"},
		{"zh", "workflows/payroll/", "重试步骤…", "结果未知", "返回", "重试所选步骤"},
	} {
		t.Run(tc.lang, func(t *testing.T) {
			p, id, payments := serveCanceledPayroll(t, console.Config{}, 0)
			p.visit(tc.path + id + "?lang=" + tc.lang)
			p.press(tc.button)
			p.toggleStep("pay")
			p.press(tc.back)

			p.press(tc.button)
			p.waitForText(tc.label)
			if !eval[bool](p, "document.querySelector('dialog[open] button.primary').disabled") || payments.Load() != 1 {
				t.Fatal("the step was selected or repeated without confirmation")
			}
			p.toggleStep("pay")
			p.checkAccessibleOnPhone()
			p.press(tc.confirm)
			p.waitForSuccess()
			if got := payments.Load(); got != 2 {
				t.Errorf("got %d payments, want 2", got)
			}
		})
	}
}

func TestRetrySteps_RequiresStepOfChildWorkflow(t *testing.T) {
	p, id, payments := serveCanceledPayroll(t, console.Config{}, 1)
	p.visit("runs/" + id)
	p.press("Retry steps …")
	p.toggleStep("branch")
	p.press("Retry selected steps")
	p.waitFor("document.querySelector('dialog [role=alert]')", "the rejection")

	p.toggleStep("branch / pay")
	p.press("Retry selected steps")
	p.waitForSuccess()
	if got := payments.Load(); got != 2 {
		t.Errorf("got %d payments, want 2", got)
	}
}

func TestRetrySteps_WithoutUnsuccessfulStepsPointsToRetry(t *testing.T) {
	var calls atomic.Int32
	paid := make(chan struct{})
	payroll, pay := scheduler.NewJob[int]("payroll"), scheduler.NewJob[int]("pay")
	s, address := serve(t, console.Config{},
		scheduler.WithFunc(pay, func(context.Context, int) error { return nil }),
		scheduler.WithFunc(payroll, func(ctx context.Context, _ int) error {
			if _, err := pay.Step(ctx, "pay", 0).Wait(ctx); err != nil {
				return err
			}
			if calls.Add(1) == 1 {
				close(paid)
				<-ctx.Done()
			}
			return ctx.Err()
		}))
	run := enqueue(t, s, payroll, 0)
	<-paid
	if err := s.Cancel(t.Context(), run.ID()); err != nil {
		t.Fatal(err)
	}

	p := open(t, address)
	p.visit("workflows/payroll/" + run.ID().String())
	p.press("Retry steps …")
	p.waitForText("Use Retry instead.")
	p.press("Go back")
	p.press("Retry")
	p.waitForSuccess()
}

func TestRetrySteps_HiddenWithoutPermission(t *testing.T) {
	p, id, _ := serveCanceledPayroll(t, console.Config{ReadOnly: true}, 0)
	p.visit("workflows/payroll/" + id)
	p.waitForText("View run details")
	if eval[bool](p, "document.body.innerText.includes('Retry steps')") {
		t.Error("a read-only console offers to retry steps")
	}
}

func TestRetrySteps_RepeatsStepInterruptedByShutdown(t *testing.T) {
	payroll, pay := scheduler.NewJob[int]("payroll"), scheduler.NewJob[int]("pay")
	dir := scheduler.WithDataDir(t.TempDir())
	workflow := scheduler.WithFunc(payroll, func(ctx context.Context, _ int) error {
		_, err := pay.Step(ctx, "pay", 0, scheduler.AtMostOnce()).Wait(ctx)
		return err
	})
	started := make(chan struct{})
	s, err := scheduler.New(dir, workflow, scheduler.WithFunc(pay, func(ctx context.Context, _ int) error {
		close(started)
		<-ctx.Done()
		return ctx.Err()
	}))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	run := enqueue(t, s, payroll, 0)
	<-started
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	_ = s.Shutdown(expired)     // interrupts the step
	_ = s.Shutdown(t.Context()) // waits until the directory is released

	_, address := serve(t, console.Config{}, dir, workflow, scheduler.WithFunc(pay, func(context.Context, int) error { return nil }))
	p := open(t, address)
	p.visit("workflows/payroll/" + run.ID().String())
	p.press("Retry steps …")
	p.waitForText("may already have taken effect")
	p.toggleStep("pay")
	p.press("Retry selected steps")
	p.waitForSuccess()
}
