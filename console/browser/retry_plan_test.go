package browser

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// A failedOrder is a workflow that charged a card and then failed to ship. Its receipt
// is a Finally step that needs the charge, so a default retry charges again.
type failedOrder struct {
	*page
	id       string
	charges  atomic.Int32
	repaired atomic.Bool
}

// serveFailedOrder opens the console once the order has failed or is paused on failure.
func serveFailedOrder(t *testing.T, config console.Config, opts ...scheduler.RunOption) *failedOrder {
	t.Helper()
	o := new(failedOrder)
	order, do := scheduler.NewJob[int]("order"), scheduler.NewJob[string]("do")
	s, address := serve(t, config,
		scheduler.WithFunc(do, func(_ context.Context, work string) error {
			if work == "charge" {
				o.charges.Add(1)
			}
			if work == "ship" && !o.repaired.Load() {
				return scheduler.Permanent(errors.New("no courier"))
			}
			return nil
		}),
		scheduler.WithFunc(order, func(ctx context.Context, _ int) error {
			charged := scheduler.Needs(do.Step(ctx, "charge", "charge"))
			do.Step(ctx, "<b>receipt</b>", "receipt", charged, scheduler.Finally())
			_, err := do.Step(ctx, "ship", "ship", charged).Wait(ctx)
			return err
		}))
	id := enqueue(t, s, order, 0, opts...).ID()
	for deadline := time.Now().Add(pageTimeout); ; time.Sleep(10 * time.Millisecond) {
		run, err := s.Get(t.Context(), id)
		if err != nil || time.Now().After(deadline) {
			t.Fatalf("the order did not fail: %+v, %v", run, err)
		}
		if run.State.Final() || !run.PausedUntil.IsZero() {
			break
		}
	}
	o.repaired.Store(true)
	o.page, o.id = open(t, address), id.String()
	return o
}

func (o *failedOrder) wantCharges(want int32) {
	o.t.Helper()
	if got := o.charges.Load(); got != want {
		o.t.Errorf("got %d charges, want %d", got, want)
	}
}

func TestRetryPlan_AsksBeforeRepeatingSuccessfulStep(t *testing.T) {
	for _, tc := range []struct{ lang, path, retry, warning, back, confirm string }{
		{"en", "runs/", "Retry", "Steps that succeeded will run again.", "Go back", "Retry anyway"},
		{"zh", "workflows/order/", "重试", "已成功的步骤将再次执行。", "返回", "仍然重试"},
	} {
		t.Run(tc.lang, func(t *testing.T) {
			o := serveFailedOrder(t, console.Config{})
			o.visit(tc.path + o.id + "?lang=" + tc.lang)
			o.press(tc.retry)
			o.waitForText(tc.warning)
			o.press(tc.back)

			o.press(tc.retry)
			o.waitFor("document.querySelector('dialog[open]')?.innerText.includes('<b>receipt</b>')", "the step's name as text")
			o.checkAccessibleOnPhone()
			o.wantCharges(1)
			o.press(tc.confirm)
			o.waitForSuccess()
			o.wantCharges(2)
		})
	}
}

func TestRetryPlan_AsksForSelectedRuns(t *testing.T) {
	o := serveFailedOrder(t, console.Config{})
	o.visit("runs?task=order")
	const checkbox = "document.querySelector('tbody input[type=checkbox]')"
	o.waitFor(checkbox, "the run's row")
	eval[any](o.page, checkbox+".click()")
	o.press("Retry")
	o.waitForText("Steps that succeeded will run again.")
	o.wantCharges(1)
	o.press("Retry anyway")
	o.waitForText("Retry requested")
}

func TestRetryPlan_StrictRetryNamesBlockingStep(t *testing.T) {
	o := serveFailedOrder(t, console.Config{}, scheduler.StrictRetry())
	o.visit("workflows/order/" + o.id)
	o.press("Retry")
	o.waitForText("prevents the retry")
	if eval[bool](o.page, "!!document.querySelector('dialog[open] button.primary')") {
		t.Error("the dialog offers a retry that would be rejected")
	}
	o.press("Go back")

	o.press("Retry steps …")
	o.toggleStep("ship")
	o.press("Retry selected steps")
	o.waitForText("will continue after steps that ran because of the failure")
	o.press("Retry anyway")
	o.waitForSuccess()
	o.wantCharges(1)
}

func TestRetryPlan_VisibleWithoutPermissionToRetry(t *testing.T) {
	o := serveFailedOrder(t, console.Config{ReadOnly: true})
	o.visit("runs/" + o.id)
	o.press("View retry plan")
	o.waitForText("so it counts as reverted.")
	if eval[bool](o.page, "!!document.querySelector('dialog[open] button.primary')") {
		t.Error("a read-only console offers a retry")
	}
}

func TestPauseOnFailure_RetriesWithoutConfirmation(t *testing.T) {
	for _, tc := range []struct{ lang, path, alert, note, retry string }{
		{"en", "workflows/order/", "paused before their cleanup", "This workflow failed and is paused", "Retry"},
		{"zh", "runs/", "个失败的工作流在清理前暂停", "此工作流已失败", "重试"},
	} {
		t.Run(tc.lang, func(t *testing.T) {
			o := serveFailedOrder(t, console.Config{}, scheduler.StrictRetry(), scheduler.PauseOnFailure(time.Hour))
			o.visit("?lang=" + tc.lang)
			o.waitForText(tc.alert)
			o.visit(tc.path + o.id + "?lang=" + tc.lang)
			o.waitForText(tc.note)
			o.checkAccessibleOnPhone()
			o.press(tc.retry)
			o.waitForSuccess()
			o.wantCharges(1)
		})
	}
}

func TestPauseOnFailure_StartsCleanupOnRequest(t *testing.T) {
	o := serveFailedOrder(t, console.Config{}, scheduler.PauseOnFailure(time.Hour))
	o.visit("workflows/order/" + o.id)
	o.waitForText("Paused on failure")
	o.press("Start cleanup …")
	o.press("Start cleanup")
	o.waitFor("document.querySelector('.page-head').innerText.includes('Failed')", "the run to fail")
}
