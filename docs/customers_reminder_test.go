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

var renewalReminder = scheduler.NewJob[string]("remind", scheduler.Timeout(time.Minute))

func addReminder(ctx context.Context, client scheduler.Client, customerID string, at time.Time) error {
	_, err := renewalReminder.Enqueue(ctx, client, customerID,
		scheduler.At(at), scheduler.Unique("renewal-"+customerID), scheduler.ForTenant(customerID))
	return err
}

func moveReminder(ctx context.Context, client scheduler.Client, customerID string, at time.Time) error {
	run, err := renewalReminder.Find(ctx, client, "renewal-"+customerID)
	if err != nil {
		return err
	}
	return run.Reschedule(ctx, scheduler.At(at)) // or run.Cancel(ctx)
}

func TestCustomers_ReminderMoves(t *testing.T) {
	var sent apitest.LineRecorder
	remind := func(_ context.Context, customerID string) error {
		sent.Add("%s %s", customerID, time.Now().UTC().Round(time.Minute).Format("15:04"))
		return nil
	}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		ctx, midnight := t.Context(), time.Now()
		for _, id := range []string{"earlier", "kept", "later"} {
			apitest.NoError(t, addReminder(ctx, s.Scheduler, id, midnight.Add(9*time.Hour)))
		}
		apitest.NoError(t, moveReminder(ctx, s.Scheduler, "earlier", midnight.Add(7*time.Hour)))
		apitest.NoError(t, moveReminder(ctx, s.Scheduler, "later", midnight.Add(11*time.Hour)))
		s.Advance(12 * time.Hour)
		apitest.WantLines(t, "reminders", sent.Take(), "earlier 07:00", "kept 09:00", "later 11:00")

		if err := moveReminder(ctx, s.Scheduler, "kept", midnight.Add(13*time.Hour)); !errors.Is(err, scheduler.ErrConflict) {
			t.Errorf("moving a sent reminder: got %v, want ErrConflict", err)
		}
		apitest.NoError(t, addReminder(ctx, s.Scheduler, "kept", midnight.Add(13*time.Hour)))
		s.Advance(2 * time.Hour)
		apitest.WantLines(t, "the next reminder", sent.Take(), "kept 13:00")
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithFunc(renewalReminder, remind))
}
