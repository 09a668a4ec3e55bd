package docs_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

var FulfillOrder = scheduler.NewTask[Order, string]("fulfill order",
	scheduler.StrictRetry(), scheduler.PauseOnFailure(24*time.Hour))

func retryIfSafe(ctx context.Context, s *scheduler.Scheduler, id scheduler.RunID) error {
	plan, err := s.PlanRetry(ctx, id)
	if err != nil {
		return err
	}
	for _, step := range plan.Steps {
		fmt.Println(step.Step, step.Action) // pay keep, refund keep, ship resume
	}
	if plan.Refusal != "" || plan.NeedsConfirmation() {
		return fmt.Errorf("run %v needs a review", id)
	}
	return s.RetryNow(ctx, id)
}

func TestFulfillOrder_RetriesDuringPause(t *testing.T) {
	runShop(t, func(t *testing.T, shop *fakeShop) {
		shop.fail("ship")
		id := shop.enqueue(t, FulfillOrder.With(Order{}))
		shop.s.Advance(23 * time.Hour)
		shop.wantCalls(t, "pay ship")

		shop.fail()
		if err := retryIfSafe(t.Context(), shop.s.Scheduler, id); err != nil {
			t.Fatal(err)
		}
		shop.s.Advance(48 * time.Hour)
		shop.wantCalls(t, "pay ship ship")
	}, scheduler.WithHandler(FulfillOrder, fulfill))
}

func TestFulfillOrder_RefusesRetryAfterRefund(t *testing.T) {
	runShop(t, func(t *testing.T, shop *fakeShop) {
		shop.fail("ship")
		id := shop.enqueue(t, FulfillOrder.With(Order{}))
		shop.s.Advance(24 * time.Hour)
		shop.wantCalls(t, "pay ship refund")
		if retryIfSafe(t.Context(), shop.s.Scheduler, id) == nil {
			t.Error("a refunded order was retried")
		}
	}, scheduler.WithHandler(FulfillOrder, fulfill))
}
