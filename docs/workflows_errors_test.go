package docs_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

type Decline struct{ Code string }

var Declined = scheduler.NewError[Decline]("card.declined")

func authorize(ctx context.Context, card string) (string, error) {
	if card == "expired" {
		return "", scheduler.Permanent(Declined.With(Decline{Code: "expired_card"}))
	}
	return chargeCard(ctx, card)
}

func payOrInvoice(ctx context.Context, card string) (string, error) {
	payment, err := Pay.Step(ctx, "pay", card).Wait(ctx)
	if decline, ok := Declined.Match(err); ok {
		return "invoice sent: " + decline.Code, nil
	}
	return payment, err
}

func TestWorkflows_BranchOnAnError(t *testing.T) {
	task := scheduler.NewTask[string, string]("pay or invoice", scheduler.Timeout(time.Minute))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		run, err := task.Enqueue(t.Context(), s, "expired")
		if err != nil {
			t.Fatal(err)
		}
		if got, err := run.Wait(t.Context()); got != "invoice sent: expired_card" || err != nil {
			t.Errorf("Wait = %q, %v, want an invoice", got, err)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithHandler(task, payOrInvoice), scheduler.WithHandler(Pay, authorize), schedulertest.ForceReplay(t))
}
