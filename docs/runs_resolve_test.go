package docs_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestResolveByHand(t *testing.T) {
	transfer := scheduler.NewTask[int, string]("transfer", scheduler.Timeout(time.Minute), scheduler.AtMostOnce())
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		ctx := t.Context()
		run, err := transfer.Enqueue(ctx, s, 100)
		if _, failure := run.Wait(ctx); err != nil || failure == nil {
			t.Fatalf("got %v and %v, want a run that fails", err, failure)
		}
		_, err = s.Resolve(scheduler.By(ctx, "mei", "confirmed by phone"), run.ID(), "TX-4711")
		if got, _ := run.Wait(ctx); got != "TX-4711" || err != nil {
			t.Errorf("got %q, %v; want the resolved result", got, err)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithHandler(transfer, func(context.Context, int) (string, error) { return "", errors.New("no answer") }))
}
