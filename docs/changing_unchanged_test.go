package docs_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestLongCheck_PassesUnchangedWorkflowsOfGuides(t *testing.T) {
	var (
		reviewed  = scheduler.NewTask[Order, string]("reviewed", scheduler.Timeout(time.Minute))
		invoiced  = scheduler.NewTask[string, string]("invoiced", scheduler.Timeout(time.Minute))
		announced = scheduler.NewJob[scheduler.RunID]("announced", scheduler.Timeout(time.Minute))
		served    = scheduler.NewTask[Cart, Cart]("served", scheduler.Timeout(time.Minute))
		trial     = scheduler.NewTask[string, string]("trial", scheduler.Timeout(time.Minute))
		tested    = scheduler.NewTask[string, string]("tested", scheduler.Timeout(time.Minute))
		fulfilled = scheduler.NewTask[Order, string]("fulfilled", scheduler.Timeout(time.Minute))
		approved  = scheduler.Approval{Approved: true}
	)
	shop := new(fakeShop)
	handlers := slices.Concat(shop.options(), apitest.SelfCheck(t), []scheduler.Option{
		scheduler.WithHandler(FulfillOrder, fulfillIfApproved), scheduler.WithHandler(reviewed, fulfillAfterReview),
		scheduler.WithHandler(invoiced, payOrInvoice), scheduler.WithHandler(PayAll, payAll), scheduler.WithFunc(announced, announce),
		scheduler.WithHandler(Collection, func(ctx context.Context, _ scheduler.None) (int, error) { return awaitPayment(ctx) }),
		scheduler.WithHandler(Shopping, fillCart), scheduler.WithHandler(served, serveCart),
		scheduler.WithHandler(trial, startTrial), scheduler.WithHandler(tested, testOnServer), scheduler.WithHandler(fulfilled, fulfill),
		scheduler.WithHandler(StartServer, apitest.Echoes), scheduler.WithHandler(RunTests, apitest.Echoes), scheduler.WithHandler(StopServer, apitest.Echoes),
	})

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		ctx := t.Context()
		shop.s = s
		start := func(call scheduler.Call) scheduler.RunID {
			defer s.Advance(time.Minute)
			return shop.enqueue(t, call)
		}
		for _, call := range []scheduler.Call{
			LoadAll.With([]string{"a", "b"}), PayAll.With(map[string]string{"a": "1", "b": "2"}), Purchase.With(Order{}),
			Dispatch.With(Order{}), Nightly.With(""), invoiced.With(""), trial.With(""), tested.With(""), fulfilled.With(Order{}),
		} {
			start(call)
		}

		apitest.NoError(t, Review.Send(ctx, s, start(FulfillOrder.With(Order{})), approved))
		apitest.NoError(t, Review.Send(ctx, s, start(reviewed.With(Order{})), scheduler.Approval{}))
		apitest.NoError(t, InvoiceSettled.Send(ctx, s, start(Collection.With(scheduler.None{})), 1))
		apitest.NoError(t, Deposit.Send(ctx, s, start(Account.With(0)), 1))
		for _, call := range []scheduler.Call{Shopping.With(Cart{}), served.With(Cart{})} {
			id := start(call)
			apitest.NoError(t, EmptyCart.Send(ctx, s, id, scheduler.None{}))
			apitest.NoError(t, apitest.ErrOf(AddItem.Call(ctx, s, id, CartItem{"tea", 1})))
		}

		id := start(Release.With("v2"))
		start(announced.With(id))
		s.Advance(25 * time.Hour)
		apitest.NoError(t, GoLive.Send(ctx, s, id, approved))

		shop.fail("pay", "ship")
		id = start(Checkout.With(Order{}))
		shop.fail()
		apitest.NoError(t, s.RetryNow(ctx, id))
		s.Advance(time.Minute)
		s.WantRuns(t, "checkout", 1)
	}, handlers...)
}

func checkRelease(ctx context.Context, s *scheduler.Scheduler) (scheduler.CheckResult, error) {
	result, err := s.Check(ctx, "testdata/release.backup", scheduler.WithWorkflowCheck(),
		scheduler.WithAcceptedFindings("input-fields:fee:Cents"))
	return result, err
}

func TestRelease_AcceptsDroppedField(t *testing.T) {
	s, err := scheduler.New(releaseOptions()[1:]...)
	apitest.NoError(t, err)
	apitest.NoError(t, s.Add(scheduler.WithFunc(scheduler.NewJob[struct{}]("fee", scheduler.Timeout(time.Minute)), func(context.Context, struct{}) error { return nil })))
	if result, err := checkRelease(t.Context(), s); err != nil || len(result.Findings) != 1 || result.Findings[0].Severity != scheduler.Note {
		t.Errorf("got %v and error %v, want one note", result.Findings, err)
	}
}
