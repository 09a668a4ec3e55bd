package outbox

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/payload"
)

type sqlQuerier interface {
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

// Once applies a handler's database writes exactly once across all attempts of a
// run. It calls f in a transaction and commits f's result with it. Later attempts
// return that result without calling f.
//
// Each Once call in a run needs its own name. A call that reuses a name returns the
// first call's result. If both calls are in the same attempt, Once logs a warning.
//
// f must have no side effects outside tx and must not commit. An error rolls tx
// back. Outside a handler, Once only wraps f in a transaction.
//
// Results are keyed by [scheduler.Execution.IdempotencyKey], so they also survive a
// workflow retry, and are retained for 30 days. A longer-lived workflow should call
// Once inside [scheduler.Step].
//
// In a [scheduler.WithBatch] handler, Once returns [scheduler.ErrInvalid], because
// a batch's members vary between attempts.
func Once[T any](ctx context.Context, b *Box, db *sql.DB, name string, f func(ctx context.Context, tx *sql.Tx) (T, error)) (T, error) {
	out, err := transactOnce(ctx, b, db, name, f)
	if err == nil { // repeating a failed call is an ordinary retry
		b.onceCalls.record(ctx, db, name)
	}
	return out, err
}

func transactOnce[T any](ctx context.Context, b *Box, db *sql.DB, name string, f func(ctx context.Context, tx *sql.Tx) (T, error)) (T, error) {
	var out, zero T
	if b.err != nil {
		return out, b.err
	}
	wrap := func(err error) error { return fmt.Errorf("outbox: once %q: %w", name, err) }
	if scheduler.CurrentBatch(ctx) != nil {
		return zero, wrap(fmt.Errorf("outbox.Once is not supported in a batch handler; register the task with WithHandler instead of WithBatch: %w", scheduler.ErrInvalid))
	}

	tx, err := b.begin(ctx, db, nil)
	if err != nil {
		return zero, wrap(err)
	}
	defer tx.Rollback() //nolint:errcheck // returns ErrTxDone after Commit

	x := scheduler.Current(ctx)
	if x != nil {
		found, err := b.loadResult(ctx, tx, x.IdempotencyKey(), name, &out)
		if found || err != nil {
			return out, err
		}
	}
	out, fnErr := f(ctx, tx)
	err = fnErr
	if err == nil && x != nil {
		err = b.storeResult(ctx, tx, x.IdempotencyKey(), name, reflect.ValueOf(&out).Elem())
	}
	if err == nil {
		err = tx.Commit()
	}
	if err == nil || x == nil {
		return out, err
	}

	// A result may exist anyway: a stale attempt committed first, possibly causing
	// f to fail, or the commit succeeded and its response was lost.
	_ = tx.Rollback() // release locks before the lookup
	queryCtx := ctx
	if fnErr == nil {
		queryCtx = context.WithoutCancel(ctx) // the commit may have succeeded
	}
	var stored T
	if found, loadErr := b.loadResult(queryCtx, db, x.IdempotencyKey(), name, &stored); found && loadErr == nil {
		return stored, nil
	}
	if fnErr != nil {
		return out, fnErr
	}
	return zero, wrap(err)
}

// loadResult decodes a stored [Once] result into out and reports whether one exists.
func (b *Box) loadResult(ctx context.Context, db sqlQuerier, run scheduler.RunID, name string, out any) (found bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	var result []byte
	err = db.QueryRowContext(ctx, b.expandSQL("SELECT result FROM {box}_done WHERE run = ? AND name = ?"), run.String(), name).Scan(&result)
	switch {
	case errors.Is(err, sql.ErrNoRows):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("outbox: once %q: %w", name, err)
	}
	if err := json.Unmarshal(result, out); err != nil {
		return true, fmt.Errorf("outbox: once %q: decode stored result: %w", name, err)
	}
	return true, nil
}

func (b *Box) storeResult(ctx context.Context, tx *sql.Tx, run scheduler.RunID, name string, out reflect.Value) error {
	result, err := root.StepResult(ctx, payload.EncodeAs(name, out.Type(), out.Interface(), payload.Exact))
	if err != nil {
		return fmt.Errorf("encode result: %w", err)
	}
	_, err = tx.ExecContext(ctx, b.expandSQL("INSERT INTO {box}_done (run, name, done, result) VALUES (?, ?, {now}, ?)"),
		run.String(), name, string(result))
	return err
}
