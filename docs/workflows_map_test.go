package docs_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

var PayAll = scheduler.NewTask[map[string]string, []string]("pay all", scheduler.Timeout(time.Minute))

func payAll(ctx context.Context, cards map[string]string) ([]string, error) {
	var payments []scheduler.Future[string]
	for customer, card := range cards {
		payments = append(payments, Pay.Step(ctx, "pay "+customer, card))
	}
	return scheduler.WaitAll(ctx, payments)
}

func TestPayAll_SurvivesMapOrder(t *testing.T) {
	handlers := append(new(fakeShop).options(), scheduler.WithHandler(PayAll, payAll))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		if _, err := PayAll.Enqueue(t.Context(), s, map[string]string{"a": "1", "b": "2", "c": "3", "d": "4"}); err != nil {
			t.Fatal(err)
		}
		s.Advance(time.Minute)
		s.WantRuns(t, "pay", 4)
		s.WantRuns(t, "pay all", 1)
	}, append(handlers, schedulertest.ForceReplay(t), schedulertest.CheckInputs(t))...)
}
