package from_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestFulfill_PassesCheckUnchanged(t *testing.T) {
	opts := append(apitest.SelfCheck(t), scheduler.WithHandler(Fulfill, fulfill),
		scheduler.WithHandler(Charge, apitest.Echoes), scheduler.WithHandler(Ship, apitest.Echoes),
		scheduler.WithFunc(Refund, func(context.Context, string) error { return nil }))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		order := apitest.Enqueue(t, s.Scheduler, Fulfill, Order{})
		s.Advance(time.Hour)
		apitest.NoError(t, Approve.Send(t.Context(), s, order.ID(), scheduler.Approval{Approved: true}))
		apitest.Wait(t, order)
	}, opts...)
}
