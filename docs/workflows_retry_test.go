package docs_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

var FulfillOrder = scheduler.NewTask[Order, string]("fulfill order",
	scheduler.Timeout(time.Minute),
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

var Review = scheduler.NewSignal[scheduler.Approval]("review")

func fulfillIfApproved(ctx context.Context, o Order) (string, error) {
	decision, err := Review.Receive(ctx, "review").Wait(ctx)
	if err != nil || !decision.Approved {
		return "rejected", err
	}
	return fulfill(ctx, o)
}

func TestFulfillIfApproved_WaitsForApproval(t *testing.T) {
	runShop(t, func(t *testing.T, shop *fakeShop) {
		ctx, s, requestID := t.Context(), shop.s, "request-1"
		run, err := FulfillOrder.Enqueue(ctx, s, Order{})
		if err != nil {
			t.Fatal(err)
		}
		shop.wantCalls(t, "")
		err = Review.WithKey(requestID).Send(ctx, s, run.ID(), scheduler.Approval{Approved: true})
		if err != nil {
			t.Fatal(err)
		}
		shop.wantCalls(t, "pay ship")
	}, scheduler.WithHandler(FulfillOrder, fulfillIfApproved))
}

func TestFulfillOrder_RejectionPausesOnlyAsError(t *testing.T) {
	failIfRejected := func(ctx context.Context, o Order) (string, error) {
		result, err := fulfillIfApproved(ctx, o)
		if err == nil && result == "rejected" {
			err = scheduler.Permanent(errors.New(result))
		}
		return result, err
	}
	for _, c := range []struct {
		name    string
		handler func(context.Context, Order) (string, error)
		paused  bool
	}{
		{"result", fulfillIfApproved, false},
		{"error", failIfRejected, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			runShop(t, func(t *testing.T, shop *fakeShop) {
				id := shop.enqueue(t, FulfillOrder.With(Order{}))
				if err := Review.Send(t.Context(), shop.s, id, scheduler.Approval{}); err != nil {
					t.Fatal(err)
				}
				shop.wantCalls(t, "")
				run, err := shop.s.Get(t.Context(), id)
				if err != nil || run.PausedUntil.IsZero() == c.paused || run.State.Final() == c.paused {
					t.Errorf("got state %v, PausedUntil %v and error %v; want paused = %v", run.State, run.PausedUntil, err, c.paused)
				}
			}, scheduler.WithHandler(FulfillOrder, c.handler))
		})
	}
}

func fulfillAfterReview(ctx context.Context, o Order) (string, error) {
	paid := Pay.Step(ctx, "pay", o.Card)
	Refund.From(ctx, "refund", paid, scheduler.Undo())
	if _, err := paid.Wait(ctx); err != nil {
		return "", err
	}
	decision, err := Review.Receive(ctx, "review", scheduler.ExpireAfter(48*time.Hour)).Wait(ctx)
	if err != nil && !errors.Is(err, scheduler.ErrExpired) {
		return "", err
	}
	if !decision.Approved { // denied or expired
		_, err := Refund.From(ctx, "refund rejected", paid).Wait(ctx)
		return "rejected", err
	}
	return Ship.Step(ctx, "ship", o).Wait(ctx)
}

func TestFulfillAfterReview_RefundsWithoutPause(t *testing.T) {
	for _, c := range []struct {
		name     string
		decision *scheduler.Approval
		want     string
	}{
		{"approved", &scheduler.Approval{Approved: true}, "pay ship"},
		{"denied", &scheduler.Approval{}, "pay refund"},
		{"abandoned", nil, "pay refund"},
	} {
		t.Run(c.name, func(t *testing.T) {
			runShop(t, func(t *testing.T, shop *fakeShop) {
				id := shop.enqueue(t, FulfillOrder.With(Order{}))
				shop.wantCalls(t, "pay")
				if c.decision == nil {
					shop.s.Advance(48 * time.Hour)
				} else if err := Review.Send(t.Context(), shop.s, id, *c.decision); err != nil {
					t.Fatal(err)
				}
				shop.wantCalls(t, c.want)
				shop.s.Advance(48 * time.Hour) // the Undo does not follow
				shop.wantCalls(t, c.want)
			}, scheduler.WithHandler(FulfillOrder, fulfillAfterReview))
		})
	}
}
