//go:build unix

package outboxtest

import (
	"context"
	"database/sql"
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

var welcome = scheduler.NewTask[string, string]("welcome")

// signUp is typical application code that enqueues in a transaction.
func (p *fixture) signUp(ctx context.Context, db *sql.DB, address string) (id scheduler.RunID, err error) {
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return id, err
	}
	defer tx.Rollback()
	if id, err = p.Enqueue(ctx, tx, welcome.With(address)); err != nil {
		return id, err
	}
	return id, tx.Commit()
}

func TestEnqueue_InRealTime(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, p *fixture) {
		db, signUp := p.db, p.signUp
		options := []scheduler.Option{
			scheduler.WithHandler(welcome, func(_ context.Context, address string) (string, error) { return "sent to " + address, nil }),
			scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error { return p.Relay(ctx, db, s) }),
		}
		s, err := scheduler.New(options...) // without WithDataDir everything is in memory
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		defer s.Shutdown(context.WithoutCancel(t.Context()))

		id, err := signUp(t.Context(), db, "ann@example.com") // calls Box.Enqueue
		if err != nil {
			t.Fatal(err)
		}
		run, err := s.Await(t.Context(), id)
		for errors.Is(err, scheduler.ErrNotFound) { // not relayed yet
			time.Sleep(time.Millisecond)
			run, err = s.Await(t.Context(), id)
		}
		if err != nil || run.State != scheduler.Succeeded {
			t.Errorf("got %v, %v; want a run that has succeeded", run.State, err)
		}
	})
}
