//go:build unix

package outboxtest

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/outbox"
)

func TestRelay_BinlogFormats(t *testing.T) {
	p := newFixture(t, shared(t, "MySQL", mariadb))
	s := start(t, scheduler.WithHandler(ship, doShip))
	enqueueAndRelay := func(format string) (stop func()) {
		session := &fixture{p.Box, p.table, p.server.open(t, "?binlog_format="+format), p.server}
		session.enqueue(t, ship.With(order{1}))
		return session.relay(t, s)
	}

	stop := enqueueAndRelay("STATEMENT")
	eventually(t, "Health names the setting", func() bool {
		return strings.Contains(fmt.Sprint(s.Health(t.Context()).Reasons), "binlog_format must be ROW or MIXED")
	})
	stop()

	for _, format := range []string{"ROW", "MIXED"} {
		stop := enqueueAndRelay(format)
		eventually(t, "rows are delivered with "+format, func() bool { return p.rows(t) == 0 })
		stop()
	}
	if counts, err := s.Count(t.Context(), scheduler.RunFilter{}); err != nil || counts[0].N != 3 {
		t.Errorf("Count() = %v, %v; want 3", counts, err)
	}
}

// Round robin makes consecutive transactions use different server connections.
const pgbouncerConfig = `[databases]
postgres = host=%s user=escapement
[pgbouncer]
unix_socket_dir = %s
listen_port = 6432
auth_type = any
pool_mode = transaction
default_pool_size = 3
server_round_robin = 1
`

func pgbouncer(dir string, upstream *server) (*server, error) {
	program := findProgram("pgbouncer")
	if program == "" {
		return nil, fmt.Errorf("%w; on Debian, install pgbouncer", exec.ErrNotFound)
	}
	config := filepath.Join(dir, "pgbouncer.ini")
	return &server{
		database: outbox.Postgres, driver: "pgx",
		dsn:   "host=" + dir + " port=6432 user=escapement dbname=postgres default_query_exec_mode=exec",
		serve: []string{program, config}, quit: syscall.SIGKILL,
	}, os.WriteFile(config, fmt.Appendf(nil, pgbouncerConfig, upstream.dir, dir), 0o644)
}

// This is the setup that docs/outbox.md recommends.
func TestOutbox_ThroughPgBouncer(t *testing.T) {
	direct := shared(t, "Postgres", postgres)
	pooler := shared(t, "PgBouncer", func(dir string) (*server, error) { return pgbouncer(dir, direct) })
	p := newFixture(t, pooler, outbox.Notify())
	ctx, cancel := context.WithTimeout(t.Context(), hangTimeout)
	defer cancel()

	listener, err := pgx.Connect(ctx, direct.dsn)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close(ctx)
	if _, err := listener.Exec(ctx, "LISTEN "+p.table); err != nil {
		t.Fatal(err)
	}

	s := start(t, scheduler.WithHandler(ship, func(ctx context.Context, o order) (int, error) {
		return outbox.Once(ctx, p.Box, p.db, "ship", func(context.Context, *sql.Tx) (int, error) { return o.N, nil })
	}))
	p.relay(t, s)
	p.relay(t, s)
	var ids []scheduler.RunID
	for n := range 10 {
		ids = append(ids, p.enqueue(t, ship.With(order{n}))...)
		if _, err := listener.WaitForNotification(ctx); err != nil {
			t.Fatal(err)
		}
		p.Wake()
	}

	eventually(t, "the box is empty", func() bool { return p.rows(t) == 0 })
	for want, id := range ids {
		if got, err := ship.Future(s, id).Wait(ctx); err != nil || got != want {
			t.Errorf("Wait() = %d, %v; want %d", got, err, want)
		}
	}
}
