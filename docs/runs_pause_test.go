package docs_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestLongPauseQueue_KeepsRunsThroughRestart(t *testing.T) {
	pay := scheduler.NewJob[string]("pay", scheduler.InQueue("payments"), scheduler.Timeout(time.Minute))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		apitest.NoError(t, s.PauseQueue(t.Context(), "payments"))
		apitest.Enqueue(t, s.Scheduler, pay, "ann")
		_, err := pay.Enqueue(t.Context(), s, "expires", scheduler.ExpireAfter(time.Minute))
		apitest.NoError(t, err)
		s.Outage(time.Second)
		s.Advance(time.Hour)
		s.WantRuns(t, "pay", 0)

		apitest.NoError(t, s.ResumeQueue(t.Context(), "payments"))
		s.Advance(time.Second)
		s.WantRuns(t, "pay", 1)
	}, scheduler.WithEdition(2027), scheduler.WithDataDir("data"), apitest.ProductionRetention,
		scheduler.WithFunc(pay, func(context.Context, string) error { return nil }))
}
