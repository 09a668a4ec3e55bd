//go:build unix

package outboxtest

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/outbox"
)

// Box and Ship are the names used in docs/outbox.md.
var (
	Box  = outbox.New(outbox.Postgres, outbox.Notify())
	Ship = ship
)

func listen(ctx context.Context, conn *pgx.Conn) error {
	if _, err := conn.Exec(ctx, "LISTEN escapement_outbox"); err != nil {
		return err
	}
	for {
		if _, err := conn.WaitForNotification(ctx); err != nil {
			return err
		}
		Box.Wake()
	}
}

func buy(ctx context.Context, tx pgx.Tx, order order) (scheduler.RunID, error) {
	id, err := Box.Enqueue(ctx, outbox.Exec(func(ctx context.Context, query string, args ...any) error {
		_, err := tx.Exec(ctx, query, args...)
		return err
	}), Ship.With(order))
	return id, err
}

func TestNotify_WakesListeners(t *testing.T) {
	server := shared(t, "Postgres", postgres)
	place := newFixture(t, server)
	if err := Box.Migrate(t.Context(), place.db); err != nil {
		t.Fatal(err)
	}
	connect := func() *pgx.Conn {
		conn, err := pgx.Connect(t.Context(), server.dsn)
		if err != nil {
			t.Fatal(err)
		}
		return conn
	}
	ctx, stop := context.WithCancel(t.Context())
	listening := make(chan error, 1)
	go func() { listening <- listen(ctx, connect()) }()
	defer func() {
		stop()
		if err := <-listening; !errors.Is(err, context.Canceled) {
			t.Errorf("listen: %v", err)
		}
	}()

	s := start(t, scheduler.WithHandler(ship, doShip))
	place.Box = Box
	place.relay(t, s)
	conn := connect()
	defer conn.Close(context.WithoutCancel(ctx))
	for n := range 20 {
		tx, err := conn.Begin(ctx)
		if err != nil {
			t.Fatal(err)
		}
		id, err := buy(ctx, tx, order{n})
		if err := errors.Join(err, tx.Commit(ctx)); err != nil {
			t.Fatal(err)
		}
		eventually(t, "there is a run", func() bool { _, err := s.Get(ctx, id); return err == nil })
	}
}

// A countingConn counts received bytes.
type countingConn struct {
	net.Conn
	bytes *atomic.Int64
}

func (m countingConn) Read(b []byte) (int, error) {
	n, err := m.Conn.Read(b)
	m.bytes.Add(int64(n))
	return n, err
}

func TestRelay_ReadsLargeInputsOnce(t *testing.T) {
	server := shared(t, "Postgres", postgres)
	p := newFixture(t, server)
	const letters, length = 60, 200 << 10
	write := scheduler.NewJob[string]("write")
	calls := make([]scheduler.Call, letters)
	for i := range calls {
		calls[i] = write.With(strings.Repeat("x", length))
	}
	p.enqueue(t, calls...)

	cfg, err := pgx.ParseConfig(server.dsn)
	if err != nil {
		t.Fatal(err)
	}
	var received atomic.Int64
	cfg.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return countingConn{conn, &received}, err
	}
	p.db = stdlib.OpenDB(*cfg)
	t.Cleanup(func() { p.db.Close() })

	p.relay(t, start(t, scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithTasks(write.Name())))
	eventually(t, "the box is empty", func() bool { return p.rows(t) == 0 })
	if n := received.Load(); n > 2*letters*length {
		t.Errorf("the database has sent %d bytes for inputs of %d", n, letters*length)
	}
}
