package docs_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func morning(ctx context.Context) error {
	run := scheduler.Current(ctx)
	s := run.Client().(*scheduler.Scheduler) // nodes only; remote workers have a different client
	for schedule, err := range s.Schedules(ctx) {
		if err != nil {
			return err
		}
		if schedule.Paused {
			alert(schedule.ID + " is paused")
		}
		for tick, err := range s.Ticks(ctx, schedule.ID, run.Since(), run.ScheduledAt()) {
			if err != nil {
				return err
			}
			at := tick.Nominal.Format(time.DateTime)
			switch tick.Outcome {
			case scheduler.TickSkipped, scheduler.TickMissed, scheduler.TickBlocked:
				alert(fmt.Sprintf("%s, %s: %s", schedule.ID, at, tick.Reason))
			case scheduler.TickRan:
				r, err := s.Get(ctx, tick.Run)
				if err != nil {
					return err
				}
				if r.State != scheduler.Succeeded { // failed, or still in progress
					alert(fmt.Sprintf("%s, %s: %s %s", schedule.ID, at, r.State, r.Error))
				}
			}
		}
	}
	return nil
}

func TestMorning_ReportsFailedAndSkippedTicks(t *testing.T) {
	var alerts []string
	was := alert
	t.Cleanup(func() { alert = was })
	alert = func(text string) { alerts = append(alerts, text) }
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(32 * time.Hour) // the second report covers a full day
		want := []string{
			"broken, 2000-01-02 03:00:00: failed no connection",
			"slow, 2000-01-01 23:00:00: an earlier run has not ended",
		}
		if !slices.Equal(alerts, want) {
			t.Errorf("got %q, want %q", alerts, want)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention,
		scheduler.WithCron("broken", "0 3 2 * *", func(context.Context) error { return scheduler.Permanent(errors.New("no connection")) }),
		scheduler.WithCron("slow", "0 22-23 * * *", func(context.Context) error { time.Sleep(3 * time.Hour); return nil }, scheduler.Timeout(4*time.Hour)),
		scheduler.WithCron("well", "0 4 * * *", func(context.Context) error { return nil }),
		scheduler.WithCron("morning", "0 7 * * *", morning))
}
