//go:build unix

package outboxtest

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"entgo.io/ent/dialect"
	entsql "entgo.io/ent/dialect/sql"
	"entgo.io/ent/dialect/sql/sqlgraph"
	"entgo.io/ent/schema/field"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"
	"github.com/uptrace/bun"
	"github.com/uptrace/bun/dialect/pgdialect"
	"github.com/uptrace/bun/driver/pgdriver"
	gormpostgres "gorm.io/driver/postgres"
	"gorm.io/gorm"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/outbox"
)

// A library is a database layer, used as docs/outbox.md describes.
type library struct {
	db *sql.DB
	// transact calls f in a transaction, and commits unless f fails.
	transact func(ctx context.Context, f func(outbox.Tx) error) error
	// increment adds one to the column n in the row of table whose id is 1.
	increment func(ctx context.Context, tx *sql.Tx, table string) error
}

var libraries = map[string]func(t *testing.T, s *server) library{
	"GORM":                  func(t *testing.T, s *server) library { return withGORM(t, s, false) },
	"GORM with PrepareStmt": func(t *testing.T, s *server) library { return withGORM(t, s, true) },
	"Bun with pgx":          func(t *testing.T, s *server) library { return withBun(s.open(t, "")) },
	"Bun with its driver":   func(t *testing.T, s *server) library { return withBun(openPgdriver(t, s)) },
	"ent":                   withEnt,
	"pgx":                   withPgx,
	"pgx with database/sql": func(t *testing.T, s *server) library { return withSQL(s.open(t, "")) },
	"pgx in simple protocol": func(t *testing.T, s *server) library {
		return withSQL(s.open(t, " default_query_exec_mode=simple_protocol"))
	},
}

func openGORM(t *testing.T, s *server, prepare bool) *gorm.DB {
	t.Helper()
	db, err := gorm.Open(gormpostgres.New(gormpostgres.Config{Conn: s.open(t, "")}), &gorm.Config{PrepareStmt: prepare})
	apitest.NoError(t, err)
	return db
}

func withGORM(t *testing.T, s *server, prepare bool) library {
	db := openGORM(t, s, prepare)
	pool, err := db.DB()
	apitest.NoError(t, err)
	return library{
		db: pool,
		transact: func(ctx context.Context, f func(outbox.Tx) error) error {
			return db.WithContext(ctx).Transaction(func(tx *gorm.DB) error { return f(tx.Statement.ConnPool) })
		},
		increment: func(ctx context.Context, tx *sql.Tx, table string) error {
			session := db.WithContext(ctx)
			session.Statement.ConnPool = tx
			return session.Table(table).Where("id = 1").Update("n", gorm.Expr("n + 1")).Error
		},
	}
}

func openPgdriver(t *testing.T, s *server) *sql.DB {
	db := sql.OpenDB(pgdriver.NewConnector(
		pgdriver.WithNetwork("unix"), pgdriver.WithAddr(s.dir+"/.s.PGSQL.5432"), pgdriver.WithInsecure(true),
		pgdriver.WithUser("escapement"), pgdriver.WithDatabase("postgres"), pgdriver.WithTimeout(hangTimeout),
	))
	t.Cleanup(func() { db.Close() })
	return db
}

func withBun(pool *sql.DB) library {
	db := bun.NewDB(pool, pgdialect.New())
	return library{
		db: db.DB,
		transact: func(ctx context.Context, f func(outbox.Tx) error) error {
			return db.RunInTx(ctx, nil, func(_ context.Context, tx bun.Tx) error { return f(tx.Tx) })
		},
		increment: func(ctx context.Context, tx *sql.Tx, table string) error {
			_, err := db.NewUpdate().Conn(tx).Table(table).Set("n = n + 1").Where("id = ?", 1).Exec(ctx)
			return err
		},
	}
}

type txDriver struct{ *entsql.Driver }

func (d txDriver) Tx(context.Context) (dialect.Tx, error) { return dialect.NopTx(d), nil }

func entDriver(tx *sql.Tx) dialect.Driver {
	return txDriver{entsql.NewDriver(dialect.Postgres, entsql.Conn{ExecQuerier: tx})}
}

// withEnt makes the calls that ent's generated code makes.
func withEnt(t *testing.T, s *server) library {
	driver := entsql.OpenDB(dialect.Postgres, s.open(t, ""))
	return library{
		db: driver.DB(),
		transact: func(ctx context.Context, f func(outbox.Tx) error) error {
			tx, err := driver.Tx(ctx)
			if err != nil {
				return err
			}
			defer tx.Rollback()
			if err := f(tx.(outbox.Tx)); err != nil {
				return err
			}
			return tx.Commit()
		},
		increment: func(ctx context.Context, tx *sql.Tx, table string) error {
			update := sqlgraph.NewUpdateSpec(table, nil, &sqlgraph.FieldSpec{Column: "id", Type: field.TypeInt, Value: 1})
			update.AddField("n", field.TypeInt, 1)
			return sqlgraph.UpdateNode(ctx, entDriver(tx), update)
		},
	}
}

func withSQL(db *sql.DB) library {
	return library{
		db: db,
		transact: func(ctx context.Context, f func(outbox.Tx) error) error {
			tx, err := db.BeginTx(ctx, nil)
			if err != nil {
				return err
			}
			defer tx.Rollback()
			if err := f(tx); err != nil {
				return err
			}
			return tx.Commit()
		},
		increment: func(ctx context.Context, tx *sql.Tx, table string) error {
			_, err := tx.ExecContext(ctx, "UPDATE "+table+" SET n = n + 1")
			return err
		},
	}
}

func withPgx(t *testing.T, s *server) library {
	pool, err := pgxpool.New(t.Context(), s.dsn)
	apitest.NoError(t, err)
	l := withSQL(stdlib.OpenDBFromPool(pool))
	t.Cleanup(func() {
		l.db.Close()
		pool.Close()
	})
	l.transact = func(ctx context.Context, f func(outbox.Tx) error) error {
		return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
			return f(outbox.Exec(func(ctx context.Context, query string, args ...any) error {
				_, err := tx.Exec(ctx, query, args...)
				return err
			}))
		})
	}
	return l
}

// forEachLibrary runs a test with a box whose every statement goes through the library.
func forEachLibrary(t *testing.T, f func(t *testing.T, p *fixture, l library)) {
	for name, open := range libraries {
		t.Run(name, func(t *testing.T) {
			s := shared(t, "Postgres", postgres)
			l, table := open(t, s), fmt.Sprint("box_", tables.Add(1))
			p := &fixture{outbox.New(outbox.Postgres, outbox.Table(table), outbox.Notify()), table, l.db, s}
			apitest.NoError(t, p.Migrate(t.Context(), l.db))
			f(t, p, l)
		})
	}
}

// captureWarnings redirects the default logger until the test ends.
func captureWarnings(t *testing.T) *strings.Builder {
	previous, output, flags := slog.Default(), log.Writer(), log.Flags()
	t.Cleanup(func() {
		slog.SetDefault(previous)
		log.SetOutput(output)
		log.SetFlags(flags)
	})
	var text strings.Builder
	slog.SetDefault(slog.New(slog.NewTextHandler(&text, nil)))
	return &text
}

func TestLibraries_EnqueueFollowsTransaction(t *testing.T) {
	forEachLibrary(t, func(t *testing.T, p *fixture, l library) {
		warnings := captureWarnings(t)

		// The calls need two statements, with both kinds of row. The inputs look like SQL.
		const text = `it's ? $1 \x00 \ 任务`
		later, page := scheduler.In(time.Hour), scheduler.Debounce("page", time.Hour)
		calls := slices.Repeat([]scheduler.Call{publish.With(text, later)}, 130)
		calls[0], calls[129] = publish.With("old", page), publish.With("new", page)

		var ids []scheduler.RunID
		enqueue := func(tx outbox.Tx) (err error) {
			ids, err = p.EnqueueMany(t.Context(), tx, calls)
			if n := p.rows(t); n != 0 {
				t.Errorf("%d rows are visible before the commit", n)
			}
			return err
		}
		errAbort := errors.New("abort")
		err := l.transact(t.Context(), func(tx outbox.Tx) error { return errors.Join(enqueue(tx), errAbort) })
		if !errors.Is(err, errAbort) || p.rows(t) != 0 {
			t.Fatalf("rollback: got %v and %d rows", err, p.rows(t))
		}
		apitest.NoError(t, l.transact(t.Context(), enqueue))
		apitest.WantEqual(t, "rows after the commit", p.rows(t), len(calls))

		s := start(t, scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithTasks(publish.Name()))
		p.relay(t, s)
		eventually(t, "the box is empty", func() bool { return p.rows(t) == 0 })
		for i, want := range map[int]string{0: "new", 1: text, 128: text} {
			var got string
			apitest.NoError(t, json.Unmarshal(apitest.Get(t, s, ids[i]).Input, &got))
			apitest.WantEqual(t, fmt.Sprint("input of run ", i), got, want)
		}
		if _, err := s.Get(t.Context(), ids[129]); !errors.Is(err, scheduler.ErrNotFound) {
			t.Errorf("merged call: Get() = %v, want ErrNotFound", err)
		}
		apitest.WantEqual(t, "warnings", warnings.String(), "")
	})
}

func TestLibraries_OnceAppliesOnce(t *testing.T) {
	forEachLibrary(t, func(t *testing.T, p *fixture, l library) {
		counter := p.table + "_counter"
		p.exec(t, "CREATE TABLE "+counter+" AS SELECT 1 AS id, 0 AS n")

		// The first attempt rolls back, the second commits and fails, and the third succeeds.
		var attempts atomic.Int32
		s := start(t, scheduler.WithHandler(ship, func(ctx context.Context, _ order) (int, error) {
			attempt := int(attempts.Add(1))
			result, err := outbox.Once(ctx, p.Box, l.db, "count", func(ctx context.Context, tx *sql.Tx) (int, error) {
				if err := l.increment(ctx, tx, counter); err != nil || attempt > 1 {
					return attempt, err
				}
				return 0, errors.New("before the commit")
			})
			if err == nil && attempt == 2 {
				err = errors.New("after the commit")
			}
			return result, err
		}))
		result, err := apitest.Enqueue(t, s, ship, order{}, scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond, Attempts: 3})).Wait(t.Context())
		apitest.NoError(t, err)
		apitest.WantEqual(t, "attempt whose result was stored", result, 2)

		var n int
		apitest.NoError(t, p.db.QueryRowContext(t.Context(), "SELECT n FROM "+counter).Scan(&n))
		apitest.WantEqual(t, "increments", n, 1)
	})
}

func TestEnqueue_WarnsOnceAboutPool(t *testing.T) {
	s := shared(t, "Postgres", postgres)
	insideGORM := func(prepare bool) outbox.Tx {
		tx := openGORM(t, s, prepare).Begin()
		t.Cleanup(func() { tx.Rollback() })
		return tx.ConnPool
	}
	for name, pool := range map[string]outbox.Tx{
		"database/sql":          s.open(t, ""),
		"GORM":                  insideGORM(false),
		"GORM with PrepareStmt": insideGORM(true),
	} {
		t.Run(name, func(t *testing.T) {
			p, warnings := newFixture(t, s), captureWarnings(t)
			for range 2 {
				_, err := p.Enqueue(t.Context(), pool, ship.With(order{}))
				apitest.NoError(t, err)
			}
			apitest.WantEqual(t, "rows", p.rows(t), 2)
			apitest.WantEqual(t, "warnings", strings.Count(warnings.String(), "connection pool"), 1)
		})
	}
}
