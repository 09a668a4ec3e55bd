package outbox

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

// A claimedRow is an outbox row that the relay has claimed for delivery.
type claimedRow struct {
	id    string
	task  string
	call  scheduler.Call
	taken int64 // claim time in Unix milliseconds
	tried int64 // time of the first earlier claim; 0 if none
	tries int
	err   error // why delivery failed

	unique      string          // see [scheduler.Unique]
	duplicateOf scheduler.RunID // holder of the unique key, if the row was dropped

	needsTimestamp bool // a debounced row on its first claim; see [Box.withTimestamp]
}

// Batch limits, chosen to fit a 4 MiB log entry.
const (
	maxRows  = 1000
	maxBytes = 2 << 20
)

// never is the due time of a rejected row that is no longer retried.
const never = math.MaxInt64

// claimRows reserves a batch of due outbox rows for this relay, oldest first. It
// also stores the time of each row's first delivery attempt. If this relay crashes,
// the next one can thus tell that the row may already have been enqueued.
func (r *relay) claimRows(ctx context.Context) ([]claimedRow, error) {
	// The table is usually empty, so check before starting a transaction.
	now := r.now()
	found := 0
	err := r.db.QueryRowContext(ctx, r.box.sql("SELECT count(*) FROM (SELECT id FROM {box} WHERE due <= ? LIMIT 1) AS waiting"), now.UnixMilli()).Scan(&found)
	if err != nil || found == 0 {
		return nil, err
	}

	tx, err := r.box.claim(ctx, r.db)
	if err != nil {
		return nil, err
	}
	defer tx.Rollback() //nolint:errcheck // returns ErrTxDone after Commit

	rows, err := r.read(ctx, tx, now)
	if err != nil || len(rows) == 0 { // another relay claimed them
		return nil, err
	}
	some, ids := idCondition(rows)
	args := append([]any{now.Add(claimTimeout).UnixMilli(), now.UnixMilli()}, ids...)
	if _, err := tx.ExecContext(ctx, r.box.sql("UPDATE {box} SET due = ?, tried = CASE WHEN tried = 0 THEN ? ELSE tried END WHERE "+some), args...); err != nil {
		return nil, err
	}
	if debounced := slices.DeleteFunc(slices.Clone(rows), func(row claimedRow) bool { return !row.needsTimestamp }); len(debounced) > 0 {
		some, ids = idCondition(debounced)
		if _, err := tx.ExecContext(ctx, r.box.sql("UPDATE {box} SET body = "+r.box.withTimestamp("body")+" WHERE "+some), ids...); err != nil {
			return nil, err
		}
	}
	return rows, tx.Commit()
}

// read selects due outbox rows and then loads their bodies. A single query would
// transfer all 1,000 bodies even if only a few fit, and could time out.
func (r *relay) read(ctx context.Context, tx sqlQuerier, now time.Time) ([]claimedRow, error) {
	rows, err := r.selectDue(ctx, tx, now)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	at := make(map[string]*claimedRow, len(rows))
	for i := range rows {
		at[rows[i].id] = &rows[i]
	}

	some, ids := idCondition(rows)
	found, err := tx.QueryContext(ctx, r.box.sql("SELECT id, body FROM {box} WHERE "+some), ids...)
	if err != nil {
		return nil, err
	}
	defer found.Close() //nolint:errcheck // Err reports the error

	for found.Next() {
		var id string
		var body []byte
		if err := found.Scan(&id, &body); err != nil {
			return nil, err
		}
		if row := at[id]; row != nil {
			row.call, row.unique, row.err = row.decode(body, &r.specs)
		}
	}
	return rows, found.Err()
}

// selectDue locks due outbox rows and returns one batch of them, without bodies.
func (r *relay) selectDue(ctx context.Context, tx sqlQuerier, now time.Time) ([]claimedRow, error) {
	found, err := tx.QueryContext(ctx,
		r.box.sql("SELECT id, task, length(body), tried, tries FROM {box} WHERE due <= ? ORDER BY due, id LIMIT ?")+r.box.lockClause(), now.UnixMilli(), r.batchSize)
	if err != nil {
		return nil, err
	}
	defer found.Close() //nolint:errcheck // Err reports the error

	var rows []claimedRow
	for size := 0; size < maxBytes && found.Next(); {
		row, length := claimedRow{taken: now.UnixMilli()}, 0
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

// deliver enqueues the calls in outbox rows and records their outcomes.
func (r *relay) deliver(ctx context.Context, rows []claimedRow) error {
	enqueueCtx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	err := r.enqueue(enqueueCtx, rows)

	settleCtx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return errors.Join(err, r.settle(settleCtx, rows))
}

// errDeferred marks a row that was claimed but not submitted.
var errDeferred = errors.New("delivery deferred to the next batch")

// enqueue submits outbox rows strictly in order and records each outcome in its
// row. The scheduler rejects a batch as a whole, so the batch size is halved until
// the offending row is isolated, and doubled after each success.
func (r *relay) enqueue(ctx context.Context, rows []claimedRow) error {
	var pending []*claimedRow
	for i := range rows {
		if rows[i].err == nil {
			rows[i].err = errDeferred
			pending = append(pending, &rows[i])
		}
	}

	start := time.Now()
	for size := len(pending); len(pending) > 0; {
		batch := pending[:min(size, len(pending))]
		calls := make([]scheduler.Call, len(batch))
		for i, row := range batch {
			calls[i] = row.call
		}
		_, err := r.to.EnqueueMany(ctx, calls)
		held, duplicate := errors.AsType[*scheduler.UniqueError](err)
		switch {
		case err == nil:
			size = 2 * len(batch)
			pending = resolve(pending, len(batch), nil)
		case isUnavailable(err):
			resolve(pending, len(batch), err)
			return err
		case len(batch) > 1:
			size = len(batch) / 2
			continue
		case duplicate && batch[0].unique != "":
			pending = dropDuplicates(pending, held.Holder)
		case errors.Is(err, scheduler.ErrConflict): // already delivered
			pending = resolve(pending, 1, nil)
		default:
			pending = resolve(pending, 1, err)
		}

		if time.Since(start) > callTimeout/2 { // settle the progress rather than time out
			break
		}
	}
	return nil
}

// resolve sets the delivery error of the first n outbox rows and returns the rest.
func resolve(rows []*claimedRow, n int, err error) []*claimedRow {
	for _, row := range rows[:n] {
		row.err = err
	}
	return rows[n:]
}

// settle deletes delivered outbox rows and reschedules the rest.
func (r *relay) settle(ctx context.Context, rows []claimedRow) error {
	var done, later, unsure []claimedRow
	rejected := make(map[rowRetryState][]claimedRow)
	now := r.now()
	for _, row := range rows {
		switch {
		case row.err == nil:
			done = append(done, row)
		case errors.Is(row.err, scheduler.ErrOutcomeUnknown):
			unsure = append(unsure, row)
		case isUnavailable(row.err), errors.Is(row.err, errDeferred):
			later = append(later, row)
		default:
			rej := rejectionOf(row, now)
			rejected[rej] = append(rejected[rej], row)
		}
	}

	err := r.execRows(ctx, "DELETE FROM {box} WHERE ", done)
	if err == nil { // otherwise the rows are delivered again
		r.duplicates.add(done)
	}
	err = errors.Join(err,
		r.execRows(ctx, "UPDATE {box} SET due = 0 WHERE ", unsure),
		r.execRows(ctx, "UPDATE {box} SET due = 0, "+untried+" WHERE ", later, rows[0].taken),
	)
	for rej, rows := range rejected {
		err = errors.Join(err, r.reject(ctx, rej, rows))
	}
	return err
}

// untried is a SQL assignment that resets the tried column if the current claim set
// it. It is for deliveries that certainly created no run.
const untried = "tried = CASE WHEN tried = ? THEN 0 ELSE tried END"

// execRows executes a SQL statement that ends in WHERE, appending a match on the rows' IDs.
func (r *relay) execRows(ctx context.Context, statement string, rows []claimedRow, args ...any) error {
	if len(rows) == 0 {
		return nil
	}
	some, ids := idCondition(rows)
	_, err := r.db.ExecContext(ctx, r.box.sql(statement+some), append(args, ids...)...)
	return err
}

const (
	maxTries  = 10
	maxWait   = time.Minute // maximum backoff for temporary rejections
	maxReason = 1000        // bytes
)

// A rowRetryState records when to retry an outbox row that the scheduler rejected.
type rowRetryState struct {
	due    int64 // next try in Unix milliseconds
	tries  int
	reason string
}

// rejectionOf returns a rejected outbox row's retry state, with exponential backoff
// from one second. Even an unknown task is retried for a while, since a deploy may
// be adding its handler. Temporary errors are retried indefinitely.
func rejectionOf(row claimedRow, now time.Time) rowRetryState {
	reason := strings.ReplaceAll(row.err.Error(), "\x00", "")
	reason = strings.ToValidUTF8(reason[:min(len(reason), maxReason)], "")
	rej := rowRetryState{tries: row.tries + 1, reason: reason}

	wait := time.Second << min(row.tries, maxTries)
	switch permanent := isPermanent(row.err); {
	case errors.Is(row.err, scheduler.ErrNotFound), permanent && rej.tries >= maxTries:
		rej.due = never
	case permanent:
		rej.due = now.Add(wait).UnixMilli()
	default:
		rej.due = now.Add(min(wait, maxWait)).UnixMilli()
	}
	return rej
}

// isPermanent reports whether retrying a rejected outbox row cannot help. A row in
// a newer format is not permanent: during a rolling upgrade, another relay can read it.
func isPermanent(err error) bool {
	return errors.Is(err, scheduler.ErrUnknownTask) || errors.Is(err, scheduler.ErrInvalid) || errors.Is(err, scheduler.ErrPayloadTooLarge) ||
		errors.Is(err, store.ErrFormat) && !errors.Is(err, store.ErrNewer)
}

// reject logs outbox rows that the scheduler rejected and stores their retry state.
func (r *relay) reject(ctx context.Context, rej rowRetryState, rows []claimedRow) error {
	first := rows[0]
	switch {
	case rej.due == never:
		r.log.Error("outbox rows could not be enqueued and were set aside",
			keyCalls, len(rows), keyRun, first.id, keyTask, first.task, keyError, first.err)
	case rej.tries == 1:
		r.log.Warn("outbox rows rejected; retrying",
			keyCalls, len(rows), keyRun, first.id, keyTask, first.task, keyError, first.err)
	}

	r.nextMaintenance = time.Time{} // refresh the health messages
	return r.execRows(ctx, "UPDATE {box} SET due = ?, tries = ?, reason = ?, "+untried+" WHERE ", rows, rej.due, rej.tries, rej.reason, first.taken)
}
