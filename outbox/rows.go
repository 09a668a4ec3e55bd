package outbox

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

type claimedRow struct {
	id        string
	task      string
	call      scheduler.Call
	claimedAt int64 // claim time in Unix milliseconds
	tried     int64 // first delivery that may have created the run; 0 if none
	tries     int   // rejections so far
	err       error // why delivery failed

	unique      string          // see [scheduler.Unique]
	duplicateOf scheduler.RunID // holder of the unique key, if the row was dropped

	needsTimestamp bool // a debounced row on its first claim; see [Box.withTimestamp]
}

// Batch limits, chosen to fit a 4 MiB log entry.
const (
	maxBatchRows  = 1000
	maxBatchBytes = 2 << 20
)

// neverDue is the due time of a rejected outbox row that relays no longer poll for.
const neverDue = math.MaxInt64

// claimRows reserves a batch of due outbox rows for this relay, oldest first. It
// also stores the time of each row's first delivery attempt. If this relay crashes,
// the next one can thus tell that the row may already have been enqueued.
func (r *relay) claimRows(ctx context.Context) ([]claimedRow, error) {
	// The table is usually empty, so check before starting a transaction.
	now := r.now()
	found := 0
	err := r.db.QueryRowContext(ctx, r.box.expandSQL("SELECT count(*) FROM (SELECT id FROM {box} WHERE due <= ? LIMIT 1) AS waiting"), now.UnixMilli()).Scan(&found)
	if err != nil || found == 0 {
		return nil, err
	}

	tx, err := r.box.beginClaimTx(ctx, r.db)
	if err != nil {
		return nil, err
	}
	defer tx.Rollback() //nolint:errcheck // returns ErrTxDone after Commit

	rows, err := r.readDue(ctx, tx, now)
	if err != nil || len(rows) == 0 { // another relay claimed them
		return nil, err
	}
	condition, ids := idCondition(rows)
	args := append([]any{now.Add(claimTimeout).UnixMilli(), now.UnixMilli()}, ids...)
	if _, err := tx.ExecContext(ctx, r.box.expandSQL("UPDATE {box} SET due = ?, tried = CASE WHEN tried = 0 THEN ? ELSE tried END WHERE "+condition), args...); err != nil {
		return nil, err
	}
	if debounced := slices.DeleteFunc(slices.Clone(rows), func(row claimedRow) bool { return !row.needsTimestamp }); len(debounced) > 0 {
		condition, ids = idCondition(debounced)
		if _, err := tx.ExecContext(ctx, r.box.expandSQL("UPDATE {box} SET body = "+r.box.withTimestamp("body")+" WHERE "+condition), ids...); err != nil {
			return nil, err
		}
	}
	return rows, tx.Commit()
}

// readDue selects a batch of due outbox rows, then loads their bodies. A single query
// would also transfer the bodies that do not fit in maxBatchBytes, and could time out.
func (r *relay) readDue(ctx context.Context, tx *sql.Tx, now time.Time) ([]claimedRow, error) {
	rows, err := r.selectDue(ctx, tx, now)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	byID := make(map[string]*claimedRow, len(rows))
	for i := range rows {
		byID[rows[i].id] = &rows[i]
	}

	condition, ids := idCondition(rows)
	found, err := tx.QueryContext(ctx, r.box.expandSQL("SELECT id, body FROM {box} WHERE "+condition), ids...)
	if err != nil {
		return nil, err
	}
	defer found.Close() //nolint:errcheck // Err reports the error

	var specs store.Specs // per batch, because a relay is not notified when a tenant is erased
	for found.Next() {
		var id string
		var body []byte
		if err := found.Scan(&id, &body); err != nil {
			return nil, err
		}
		if row := byID[id]; row != nil {
			row.err = row.decode(body, &specs, r.delays)
		}
	}
	return rows, found.Err()
}

// selectDue locks due outbox rows and returns one batch of them, without bodies.
func (r *relay) selectDue(ctx context.Context, tx *sql.Tx, now time.Time) ([]claimedRow, error) {
	found, err := tx.QueryContext(ctx,
		r.box.expandSQL("SELECT id, task, length(body), tried, tries FROM {box} WHERE due <= ? ORDER BY due, id LIMIT ?")+r.box.lockClause(), now.UnixMilli(), r.batchSize)
	if err != nil {
		return nil, err
	}
	defer found.Close() //nolint:errcheck // Err reports the error

	var rows []claimedRow
	for size := 0; size < maxBatchBytes && found.Next(); {
		row, length := claimedRow{claimedAt: now.UnixMilli()}, 0
		if err := found.Scan(&row.id, &row.task, &length, &row.tried, &row.tries); err != nil {
			return nil, err
		}
		rows = append(rows, row)
		size += length
	}
	return rows, found.Err()
}

// earliestDelivery converts the time of an outbox row's first delivery attempt from
// ms to ns, subtracting a minute to allow for clock skew between database and scheduler.
func earliestDelivery(tried int64) int64 {
	if tried == 0 {
		return 0
	}
	return time.UnixMilli(tried).Add(-time.Minute).UnixNano()
}

func (r *relay) deliver(ctx context.Context, rows []claimedRow) error {
	enqueueCtx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	err := r.enqueue(enqueueCtx, rows)

	recordCtx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return errors.Join(err, r.recordOutcomes(recordCtx, rows))
}

// errDeferred marks an outbox row that the relay reserved for delivery but has not
// sent to the scheduler. A later batch picks the row up again.
var errDeferred = errors.New("delivery deferred to the next batch")

// enqueue submits outbox rows strictly in order and records each outcome in its
// row. The scheduler rejects a batch as a whole, so the batch size is halved until
// the offending row is isolated, and doubled after each success.
//
// If time runs out, the next batch continues with the size reached. Otherwise a slow
// scheduler would spend every batch on the same search, and deliver one row each time.
func (r *relay) enqueue(ctx context.Context, rows []claimedRow) error {
	var pending []*claimedRow
	for i := range rows {
		if rows[i].err == nil {
			rows[i].err = errDeferred
			pending = append(pending, &rows[i])
		}
	}

	start := time.Now()
	size := cmp.Or(r.callSize, len(pending))
	for r.callSize = 0; len(pending) > 0; {
		if time.Since(start) > callTimeout/2 { // record the progress rather than time out
			r.callSize = size
			break
		}

		batch := pending[:min(size, len(pending))]
		calls := make([]scheduler.Call, len(batch))
		for i, row := range batch {
			calls[i] = row.call
		}
		callCtx, request := r.runs.BeginEnqueue(ctx) // bisection and redelivery are not rejections
		_, err := r.to.EnqueueMany(callCtx, calls)
		conflict, duplicate := errors.AsType[*scheduler.UniqueError](err)
		switch {
		case err == nil:
			size = 2 * len(batch)
			pending = setOutcome(pending, len(batch), nil)
		case isUnavailable(err):
			request.End(batch[0].task, node.RejectionOf(err))
			setOutcome(pending, len(batch), err)
			return err
		case len(batch) > 1:
			size = len(batch) / 2
		case duplicate && batch[0].unique != "":
			pending = dropDuplicates(pending, conflict.Holder)
		case errors.Is(err, scheduler.ErrConflict): // already delivered
			pending = setOutcome(pending, 1, nil)
		default:
			request.End(batch[0].task, node.RejectionOf(err))
			pending = setOutcome(pending, 1, err)
		}
	}
	return nil
}

func setOutcome(rows []*claimedRow, n int, err error) []*claimedRow {
	for _, row := range rows[:n] {
		row.err = err
	}
	return rows[n:]
}

// recordOutcomes deletes delivered outbox rows and reschedules the rest.
func (r *relay) recordOutcomes(ctx context.Context, rows []claimedRow) error {
	var delivered, unsent, unknown []claimedRow
	rejected := make(map[rowRetryState][]claimedRow)
	now := r.now()
	for _, row := range rows {
		switch {
		case row.err == nil:
			delivered = append(delivered, row)
		case errors.Is(row.err, scheduler.ErrOutcomeUnknown):
			unknown = append(unknown, row)
		case isUnavailable(row.err), errors.Is(row.err, errDeferred):
			unsent = append(unsent, row)
		default:
			retry := nextRetry(row, now)
			rejected[retry] = append(rejected[retry], row)
		}
	}

	err := r.execRows(ctx, "DELETE FROM {box} WHERE ", delivered)
	if err == nil { // otherwise the rows are delivered again
		r.duplicates.add(delivered)
	}
	err = errors.Join(err,
		r.execRows(ctx, "UPDATE {box} SET due = 0 WHERE ", unknown),
		r.execRows(ctx, "UPDATE {box} SET due = 0, "+resetTriedSQL+" WHERE ", unsent, rows[0].claimedAt),
	)
	for retry, rows := range rejected {
		err = errors.Join(err, r.recordRejection(ctx, retry, rows))
	}
	return err
}

// resetTriedSQL undoes the "tried" timestamp that a relay sets on an outbox row before
// delivering it. A nonzero timestamp warns that the row's run may already exist. Use
// this SQL after a delivery that certainly created no run. The parameter is the time
// that delivery claimed the row, so a timestamp from an earlier delivery is kept.
const resetTriedSQL = "tried = CASE WHEN tried = ? THEN 0 ELSE tried END"

// execRows executes a SQL statement that ends in WHERE, appending a match on the rows' IDs.
func (r *relay) execRows(ctx context.Context, statement string, rows []claimedRow, args ...any) error {
	if len(rows) == 0 {
		return nil
	}
	condition, ids := idCondition(rows)
	_, err := r.db.ExecContext(ctx, r.box.expandSQL(statement+condition), append(args, ids...)...)
	return err
}

const (
	maxTries       = 10
	maxBackoff     = time.Minute // maximum backoff for temporary rejections
	maxReasonBytes = 1000        // bytes
)

type rowRetryState struct {
	due    int64 // next try in Unix milliseconds
	tries  int
	reason string
}

// nextRetry returns a rejected outbox row's retry state, with exponential backoff
// from one second. Even an unknown task is retried for a while, since a deploy may
// be adding its handler. Temporary errors are retried indefinitely.
func nextRetry(row claimedRow, now time.Time) rowRetryState {
	reason := strings.ReplaceAll(row.err.Error(), "\x00", "")
	reason = strings.ToValidUTF8(reason[:min(len(reason), maxReasonBytes)], "")
	retry := rowRetryState{tries: row.tries + 1, reason: reason}

	wait := time.Second << min(row.tries, maxTries)
	switch permanent := isPermanent(row.err); {
	case errors.Is(row.err, scheduler.ErrNotFound), permanent && retry.tries >= maxTries:
		retry.due = neverDue
	case permanent:
		retry.due = now.Add(wait).UnixMilli()
	default:
		retry.due = now.Add(min(wait, maxBackoff)).UnixMilli()
	}
	return retry
}

// isPermanent reports whether retrying an outbox row that failed with err cannot help.
// A too-new row format is temporary: in a rolling upgrade, another relay can read it.
func isPermanent(err error) bool {
	return errors.Is(err, scheduler.ErrUnknownTask) || errors.Is(err, scheduler.ErrInvalid) || errors.Is(err, scheduler.ErrPayloadTooLarge) ||
		errors.Is(err, store.ErrFormat) && !errors.Is(err, store.ErrNewer)
}

func (r *relay) recordRejection(ctx context.Context, retry rowRetryState, rows []claimedRow) error {
	first := rows[0]
	switch {
	case retry.due == neverDue:
		r.log.Error("gave up enqueuing outbox rows; they remain in the table, but relays no longer poll for them",
			keyCalls, len(rows), keyRun, first.id, keyTask, first.task, keyError, first.err)
	case retry.tries == 1:
		r.log.Warn("outbox rows rejected; retrying",
			keyCalls, len(rows), keyRun, first.id, keyTask, first.task, keyError, first.err)
	}

	r.nextMaintenance = time.Time{} // refresh the health messages
	return r.execRows(ctx, "UPDATE {box} SET due = ?, tries = ?, reason = ?, "+resetTriedSQL+" WHERE ", rows, retry.due, retry.tries, retry.reason, first.claimedAt)
}
