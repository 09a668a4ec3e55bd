package docs_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func sendInvoices(context.Context) error { return nil }

func welcome(ctx context.Context, to string) error {
	_, err := SendEmail.Enqueue(ctx, scheduler.Current(ctx).Client(), Email{To: to})
	return err
}

func TestInvoices(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(3 * 24 * time.Hour)
		s.WantRuns(t, "invoices", 3)
	}, scheduler.WithEdition(2027), scheduler.WithCron("invoices", "0 6 * * *", sendInvoices))
}

// record exports two days of scheduling decisions and returns the file's path.
func record(t *testing.T) (night string) {
	night = filepath.Join(t.TempDir(), "night.log")
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		from := time.Now().Add(time.Minute)
		s.Advance(2 * 24 * time.Hour)
		f, err := os.Create(night)
		if err != nil {
			t.Fatal(err)
		}
		err = s.Export(t.Context(), f, from, time.Time{}) // until now
		if err := errors.Join(err, f.Close()); err != nil {
			t.Fatal(err)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithCron("invoices", "0 6 * * *", sendInvoices), scheduler.WithDataDir("data"), scheduler.WithBackups(t.TempDir(), time.Hour, 72))
	return night
}

func TestLongNight(t *testing.T) {
	night := record(t)
	sixOClock := time.Date(2000, 1, 2, 6, 0, 0, 0, time.UTC)

	then, changed := schedulertest.Replay(t, night, scheduler.WithCron("invoices", "0 6 * * *", sendInvoices))
	for _, d := range changed {
		t.Error(d) // such as "schedule invoices at 2000-01-02 06:00:00: ran, now skipped"
	}
	if tick, err := then.ExplainTick(t.Context(), "invoices", sixOClock); err != nil || tick.Outcome != scheduler.TickRan {
		t.Errorf("invoices at six: %+v, %v", tick, err)
	}
}

func TestSend(t *testing.T) {
	got, err := send(t.Context(), Email{To: "a@example.com"})
	if err != nil || got != "sent to a@example.com" {
		t.Errorf("got %q, %v; want %q", got, err, "sent to a@example.com")
	}
}

// paid is the set of idempotency keys that the fake payment service received.
var paid = make(map[string]bool)

func payDay(_ context.Context, _ Customer, key string) error {
	paid[key] = true
	return nil
}

func TestOutage(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(24 * time.Hour)
		s.Outage(2 * 24 * time.Hour)
		s.Advance(24 * time.Hour)

		if len(paid) != 4 {
			t.Errorf("billed %v, want four days", paid)
		}
	}, scheduler.WithEdition(2027), scheduler.WithDataDir("data"), scheduler.WithFunc(Bill, bill),
		scheduler.WithSchedule("bill", scheduler.Cron("0 6 * * *"), Bill.With(Customer{ID: "4711"})))
}

func TestWelcome(t *testing.T) {
	newcomer := scheduler.NewJob[string]("welcome", scheduler.Timeout(time.Minute))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		if _, err := newcomer.Enqueue(t.Context(), s, "a@example.com"); err != nil {
			t.Fatal(err)
		}
		s.Advance(time.Minute)
		s.WantRuns(t, "email.send", 1)
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithFunc(newcomer, welcome), scheduler.WithHandler(SendEmail, send))
}
