//go:build unix

package outboxtest

// This file is shown in docs/testing.md.

import (
	"context"
	"database/sql"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

var EndTrial = scheduler.NewJob[string]("trial.end", scheduler.Timeout(time.Minute))

type Accounts struct{ db *sql.DB }

func (a Accounts) endTrial(ctx context.Context, email string) error {
	_, err := a.db.ExecContext(ctx, "UPDATE customers SET plan = 'free' WHERE email = $1", email)
	return err
}

func TestTrialEnds(t *testing.T) {
	db := openTestDatabase(t) // PostgreSQL, with Ann on a trial

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		if _, err := EndTrial.Enqueue(t.Context(), s, "ann@example.com", scheduler.In(14*24*time.Hour)); err != nil {
			t.Fatal(err)
		}
		s.Advance(14 * 24 * time.Hour)

		s.WantRuns(t, "trial.end", 1)
		if got := planOf(t, db, "ann@example.com"); got != "free" {
			t.Errorf("plan = %q, want free", got)
		}
	}, schedulertest.RealIO(), scheduler.WithEdition(2027), scheduler.WithFunc(EndTrial, Accounts{db}.endTrial))
}

func openTestDatabase(t *testing.T) *sql.DB {
	p := newFixture(t, shared(t, "Postgres", postgres))
	p.exec(t, "DROP TABLE IF EXISTS customers")
	p.exec(t, "CREATE TABLE customers AS SELECT 'ann@example.com' AS email, 'trial' AS plan")
	return p.db
}

func planOf(t *testing.T, db *sql.DB, email string) (plan string) {
	if err := db.QueryRowContext(t.Context(), "SELECT plan FROM customers WHERE email = $1", email).Scan(&plan); err != nil {
		t.Fatal(err)
	}
	return plan
}

func TestSignUp(t *testing.T) {
	p := newSQLiteFixture(t)
	box, db, signUp := p.Box, p.db, p.signUp
	sendWelcome := func(_ context.Context, address string) (string, error) { return "sent to " + address, nil }

	relay := scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error {
		return box.Relay(ctx, db, s)
	})
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		if _, err := signUp(t.Context(), db, "ann@example.com"); err != nil { // calls box.Enqueue
			t.Fatal(err)
		}
		s.Advance(0) // relays the row and executes the run
		s.WantRuns(t, "welcome", 1)
	}, schedulertest.RealIO(), relay, scheduler.WithHandler(welcome, sendWelcome))
}
