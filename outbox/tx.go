package outbox

import (
	"context"
	"database/sql"
	"fmt"
	"log/slog"

	"github.com/escapement-go/scheduler/internal/telemetry"
)

// A Tx is a database transaction, such as a [*sql.Tx] or an [Exec]. It must pass
// statements and arguments to the driver unchanged. In a GORM transaction tx, use
// tx.Statement.ConnPool. With Bun, use tx.Tx.
//
// A connection pool, such as a [*sql.DB], also satisfies Tx, but commits each row at
// once. A [Box] logs a warning to [slog.Default] the first time that it is given one.
type Tx interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
}

// Exec adapts a function to [Tx], for drivers other than database/sql. With pgx:
//
//	outbox.Exec(func(ctx context.Context, query string, args ...any) error {
//		_, err := tx.Exec(ctx, query, args...)
//		return err
//	})
type Exec func(ctx context.Context, query string, args ...any) error

// ExecContext implements [Tx].
func (f Exec) ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error) {
	return nil, f(ctx, query, args...)
}

// isPool reports whether tx is known to be a connection pool. It recognizes types by
// their methods, since this package links no database library.
func isPool(tx Tx) bool {
	switch tx.(type) {
	case interface{ Commit() error }:
		return false
	case interface{ Stats() sql.DBStats }: // sql.DB, and the types that embed it
		return true
	case interface{ GetDBConn() (*sql.DB, error) }: // GORM's pool with prepared statements
		return true
	}
	return false
}

func (b *Box) warnIfPool(ctx context.Context, tx Tx, task string) {
	if isPool(tx) && !b.warnedOfPool.Swap(true) {
		slog.New(telemetry.Standard(slog.LevelWarn)).WarnContext(ctx,
			"outbox was given a connection pool instead of a transaction; the run is enqueued even if a surrounding transaction rolls back",
			keyTask, task, keyType, fmt.Sprintf("%T", tx))
	}
}
