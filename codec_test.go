package scheduler_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

// Scheduled runs have no customer and unencoded inputs, so the codec first fails on
// the result.
func TestCodec_MissingKeyDoesNotRepeatWork(t *testing.T) {
	payroll, paid := scheduler.NewTask[scheduler.None, int]("payroll"), 0
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(24 * time.Hour)
		if paid != 1 {
			t.Errorf("paid %d times, want once", paid)
		}
	}, scheduler.WithCodec(new(Customers)), scheduler.WithSchedule("payroll", scheduler.Cron("0 6 * * *"), payroll.With(scheduler.None{})),
		scheduler.WithHandler(payroll, func(context.Context, scheduler.None) (int, error) { paid++; return paid, nil }))
}
