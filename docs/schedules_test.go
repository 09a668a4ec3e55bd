package docs_test

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

type Email struct{ To string }

var SendEmail = scheduler.NewTask[Email, string]("email.send", scheduler.Timeout(time.Minute))

func send(_ context.Context, e Email) (string, error) { return "sent to " + e.To, nil }

func cleanUp(context.Context) error { return nil }

func Example_schedules() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "docs")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithDataDir(dir),
		scheduler.WithZone("Europe/Berlin"),
		scheduler.WithCron("clean-up", "0 3 * * *", cleanUp), // a plain func(ctx) error
		scheduler.WithHandler(SendEmail, send),
		scheduler.WithSchedule("digest", scheduler.Cron("0 9 * * MON-FRI"), SendEmail.With(Email{To: "team@example.com"})),
	)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	tick, err := s.ExplainTick(ctx, "digest", time.Date(2026, 12, 25, 2, 0, 0, 0, time.UTC))
	fmt.Println(tick.Reason)
	if err != nil {
		log.Fatal(err)
	}

	err = s.Schedule(ctx, "digest", scheduler.Cron("* 9 * * MON-FRI"), SendEmail.With(Email{To: "team@example.com"}))
	if err != nil {
		log.Fatal(err)
	}
	ann := scheduler.By(ctx, "ann", "too many emails")
	err = s.RollbackSchedule(ann, "digest", 1)
	if err != nil {
		log.Fatal(err)
	}
	err = s.DefineSchedule(ctx, "digest", 0, json.RawMessage(`{"timeout": "5m", "overlap": "replace"}`))
	if err != nil {
		log.Fatal(err)
	}
	for sc, err := range s.Schedules(ctx) {
		fmt.Println(sc.ID, sc.Trigger.Describe(), err)
	}
	// Output:
	// no tick at this time: the next one is at 2026-12-25 09:00:00 CET
	// clean-up at 03:00 every day (Europe/Berlin) <nil>
	// digest at 09:00 on weekdays (Europe/Berlin) <nil>
}

func Example_trigger() {
	payday := scheduler.Cron("0 2 L * *", scheduler.Zone("America/New_York"), scheduler.Except(scheduler.Days("2026-12-31")))
	fmt.Println(payday.Describe())
	next, err := payday.Next(time.Now(), 3)
	fmt.Println(len(next), err)
	// Output:
	// at 02:00 on the last day of every month (America/New_York), exclusions: 1
	// 3 <nil>
}

var _ scheduler.ScheduleOption = scheduler.CatchUp{Policy: scheduler.CatchUpAll, MaxAge: 24 * time.Hour, Pace: time.Minute}

func options() []scheduler.Option {
	return []scheduler.Option{scheduler.WithHandler(SendEmail, send)}
}

var _ = func(db *sql.DB) scheduler.Option {
	return scheduler.WithScheduleSource("reports", func(ctx context.Context) (text []byte, err error) {
		err = db.QueryRowContext(ctx, "SELECT json_build_object('schedules', coalesce(json_agg(schedule), '[]')) FROM reports").Scan(&text)
		return text, err
	})
}

func TestLint(t *testing.T) {
	ctx := t.Context()
	s, err := scheduler.New(options()...)
	if err != nil {
		t.Fatal(err)
	}
	findings, err := s.Lint(ctx, scheduler.WithScheduleFile("testdata/schedules.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	for _, finding := range findings {
		if finding.Severity >= scheduler.Warning {
			t.Error(finding)
		}
	}
}

func TestDocs_ShowTestedYAML(t *testing.T) {
	for name, of := range map[string]string{"schedules.md": "schedules.yaml", "workflows.md": "nightly.yaml"} {
		page, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		file, err := os.ReadFile(filepath.Join("testdata", of))
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Contains(page, file) {
			t.Errorf("%s does not show testdata/%s", name, of)
		}
	}
}

var Report = scheduler.NewJob[string]("report", scheduler.Timeout(time.Minute))

func report(ctx context.Context, team string) error {
	run := scheduler.Current(ctx)
	return sendReport(ctx, team, run.Since(), run.ScheduledAt())
}

var reports []string

func sendReport(_ context.Context, team string, from, to time.Time) error {
	reports = append(reports, fmt.Sprintf("%s: %s to %s", team, from.Format(time.DateOnly), to.Format(time.DateOnly)))
	return nil
}

func TestSince(t *testing.T) {
	reports = nil // reset for -count
	synctest.Test(t, func(t *testing.T) {
		s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithFunc(Report, report),
			scheduler.WithSchedule("report", scheduler.Cron("0 6 * * *"), Report.With("sales")))
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(24 * time.Hour)
		if err := s.PauseSchedule(t.Context(), "report"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * 24 * time.Hour)
		if err := s.ResumeSchedule(t.Context(), "report"); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if err := s.Shutdown(t.Context()); err != nil {
			t.Error(err)
		}
		if got, want := fmt.Sprint(reports), "[sales: 1999-12-31 to 2000-01-01 sales: 2000-01-01 to 2000-01-06]"; got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

type Customer struct{ ID string }

var Bill = scheduler.NewJob[Customer]("bill", scheduler.Timeout(time.Minute))

func bill(ctx context.Context, customer Customer) error {
	run := scheduler.Current(ctx)
	if run.Since().IsZero() {
		return scheduler.Permanent(errors.New("must be started by its schedule"))
	}
	today := run.ScheduledAt().Format(time.DateOnly)
	for day := run.Since(); day.Format(time.DateOnly) < today; day = day.AddDate(0, 0, 1) {
		key := customer.ID + " " + day.Format(time.DateOnly) // idempotency key for the payment service
		if err := payDay(ctx, customer, key); err != nil {
			return err
		}
	}
	return nil
}

// On March 8, 2026, New York skips 02:30, so the run starts at 03:00.
func TestBill_OnlyCompletedDays(t *testing.T) {
	defer clear(paid)
	schedulertest.RunAt(t, time.Date(2026, 3, 7, 12, 0, 0, 0, time.UTC), func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(24 * time.Hour)
		if !paid["ny 2026-03-07"] || paid["ny 2026-03-08"] {
			t.Errorf("billed %v on the 8th, want the days before it", paid)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithFunc(Bill, bill), scheduler.WithSchedule("bill",
		scheduler.Cron("30 2 * * *", scheduler.Zone("America/New_York")), Bill.With(Customer{ID: "ny"})))
}
