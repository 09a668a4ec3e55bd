package outbox_test

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/outbox"
	"github.com/escapement-go/scheduler/schedulertest"
)

// A recordingTx records the statements it receives.
type recordingTx struct {
	queries []string
	args    [][]any
}

func (l *recordingTx) exec(_ context.Context, query string, args ...any) error {
	l.queries, l.args = append(l.queries, query), append(l.args, args)
	return nil
}

var greet = scheduler.NewJob[string]("greet")

func TestEnqueueMany_BatchesInserts(t *testing.T) {
	var tx recordingTx
	calls := make([]scheduler.Call, 200)
	for i := range calls {
		calls[i] = greet.With("you")
	}
	ids, err := outbox.New(outbox.Postgres, outbox.Table("app.calls"), outbox.Notify()).EnqueueMany(t.Context(), outbox.Exec(tx.exec), calls)
	if err != nil {
		t.Fatal(err)
	}
	if len(tx.queries) != 3 || len(tx.args[0]) != 3*128 || len(tx.args[1]) != 3*72 || !strings.HasSuffix(tx.queries[1], ", ($214, $215, $216)") {
		t.Errorf("got %d statements, with %d and %d arguments", len(tx.queries), len(tx.args[0]), len(tx.args[1]))
	}
	if tx.queries[2] != "SELECT pg_notify($1, '')" || tx.args[2][0] != "app.calls" {
		t.Errorf("got %q %q, want a notification", tx.queries[2], tx.args[2])
	}
	for i := range ids[1:] {
		if ids[i].Compare(ids[i+1]) >= 0 {
			t.Fatalf("ID %d is not below the next one", i)
		}
	}
	if tx.args[1][0] != ids[128].String() {
		t.Errorf("row 128 has ID %v, want %v", tx.args[1][0], ids[128])
	}
}

func TestEnqueue_InheritsTenant(t *testing.T) {
	var tx recordingTx
	box := outbox.New(outbox.Postgres)
	_, err := schedulertest.Call(t, func(ctx context.Context, _ string) (scheduler.RunID, error) {
		return box.Enqueue(ctx, outbox.Exec(tx.exec), greet.With("you"))
	}, "", scheduler.ForTenant("acme"))
	if err != nil {
		t.Fatal(err)
	}
	if body, ok := tx.args[0][2].([]byte); !ok || !strings.Contains(string(body), "acme") {
		t.Errorf("row has no tenant: %q", body)
	}
}

func TestNew_RejectsInvalidOptions(t *testing.T) {
	for name, box := range map[string]*outbox.Box{
		"no database":               outbox.New(0),
		"a table that needs quotes": outbox.New(outbox.MySQL, outbox.Table("drop table;")),
		"Notify without Postgres":   outbox.New(outbox.SQLite, outbox.Notify()),
		"nil codec":                 outbox.New(outbox.SQLite, outbox.Codec(nil)),
	} {
		_, err := box.Enqueue(t.Context(), outbox.Exec(new(recordingTx).exec), greet.With("you"))
		if !errors.Is(err, scheduler.ErrInvalid) || !errors.Is(box.Migrate(t.Context(), nil), scheduler.ErrInvalid) || !errors.Is(box.Relay(t.Context(), nil, nil), scheduler.ErrInvalid) {
			t.Errorf("%s: got %v, want ErrInvalid", name, err)
		}
	}
}

func TestEnqueue_RejectsInvalidCalls(t *testing.T) {
	box := outbox.New(outbox.Postgres)
	var tx recordingTx
	for _, call := range []scheduler.Call{{}, greet.With("you", scheduler.Timeout(-time.Second))} {
		if _, err := box.Enqueue(t.Context(), outbox.Exec(tx.exec), call); !errors.Is(err, scheduler.ErrInvalid) {
			t.Errorf("got %v, want ErrInvalid", err)
		}
	}
	if _, err := box.Enqueue(t.Context(), outbox.Exec(tx.exec), greet.With(strings.Repeat("x", 2<<20))); !errors.Is(err, scheduler.ErrPayloadTooLarge) {
		t.Errorf("got %v, want ErrPayloadTooLarge", err)
	}
	if len(tx.queries) > 0 {
		t.Errorf("statements = %q, want none", tx.queries)
	}
}

// A batch has no stable key, so every attempt would repeat its writes.
func TestOnce_RejectsBatch(t *testing.T) {
	var got error
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		run, err := greet.Enqueue(t.Context(), s, "you")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := run.Wait(t.Context()); err != nil {
			t.Error(err)
		}
	}, scheduler.WithBatch(greet, 2, 0, func(ctx context.Context, in []string) ([]scheduler.None, error) {
		_, got = outbox.Once(ctx, outbox.New(outbox.SQLite), nil, "greet", func(context.Context, *sql.Tx) (int, error) { return 0, nil })
		return make([]scheduler.None, len(in)), nil
	}))
	if !errors.Is(got, scheduler.ErrInvalid) {
		t.Errorf("got %v, want ErrInvalid", got)
	}
}
