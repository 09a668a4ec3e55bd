package outbox

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/timeskip"
)

const (
	minPollInterval = 20 * time.Millisecond // while rows are arriving
	maxPollInterval = time.Second           // after ten idle seconds or an error

	callTimeout  = 5 * time.Second  // per database or scheduler call
	claimTimeout = 15 * time.Second // before another relay may reclaim a row; longer than one batch takes

	maintenanceInterval = time.Minute
	resultRetention     = 30 * 24 * time.Hour // for [Once] results
	pruneBatch          = 10_000              // approximate rows per DELETE
)

type relay struct {
	box    *Box
	db     *sql.DB
	to     scheduler.Client
	runs   *node.RunService // counts rejections; nil for a remote client
	log    *slog.Logger
	wakeCh chan struct{} // requests an immediate poll

	// These are nil outside of schedulertest.RealIO.
	testClock *timeskip.Clock
	delays    *delayRebaser

	// Owned by the relay's goroutine.
	duplicates      duplicateRowReporter
	nextMaintenance time.Time
	batchSize       int  // rows per claim
	callSize        int  // rows per EnqueueMany with which the last batch left off, or 0 if it was completed
	requeued        bool // rows that had exhausted their retries got their extra try at startup

	localTime, dbTime time.Time // simultaneous readings of the two clocks

	mu       sync.Mutex       // guards the fields below
	stalled  error            // why delivery is stalled, if it is
	rejected []health.Problem // about rejected rows
}

// Relay delivers committed outbox rows to a scheduler or remote client until ctx is
// done, then returns nil. Run it with [scheduler.WithBackground] in one or more
// processes. Relays share the work and take over a dead relay's rows after 15 seconds.
//
// A row is deleted once delivered, leaving the scheduler with the only copy. Use
// [scheduler.WithDataDir], or the scheduler loses those runs when it exits.
//
// Relay polls every 20 ms while busy, every second while idle, and on [Box.Wake].
// Database and scheduler errors are logged and retried every second. If to is or wraps a
// [*scheduler.Scheduler], its Health also reports them, along with rejected rows.
//
// A rejected row stays in the table and never blocks others. Temporary rejections,
// such as a full queue, are retried indefinitely with backoff up to a minute. A row
// with an unknown task or invalid input is tried ten times over nine minutes. It then
// gets one more try each time a relay starts.
//
// A delivery can be interrupted after creating the run but before deleting the row.
// The next delivery therefore checks the scheduler's history for that run. If the
// history no longer goes back far enough, the row is not retried, since it could run
// twice. To retry any row manually, set its due, tried and tries columns to 0.
//
// Relay returns [scheduler.ErrInvalid] for invalid arguments.
func (b *Box) Relay(ctx context.Context, db *sql.DB, to scheduler.Client) error {
	s, local := bridge.As[*scheduler.Scheduler](to)
	switch {
	case b.err != nil:
		return b.err
	case db == nil || to == nil || local && s == nil:
		return fmt.Errorf("outbox: relay: the database or the scheduler is nil: %w", scheduler.ErrInvalid)
	}

	r := &relay{box: b, db: db, to: to, wakeCh: make(chan struct{}, 1), batchSize: maxBatchRows}
	if local {
		r.log, r.runs = root.Node(s).Logger(), root.Node(s).Runs
		r.duplicates.metrics = root.Node(s).Telemetry()
		r.testClock = timeskip.Of(root.Node(s).Replica.Clock())
		r.delays = newDelayRebaser(r.testClock)
		if root.Node(s).Dir() == "" && r.testClock == nil {
			r.log.Warn("outbox is relaying to an in-memory scheduler; runs are lost on exit without WithDataDir")
		}
		unregister := root.Node(s).AddHealthCheck(r.problems)
		defer unregister()
		select {
		case <-s.Ready():
		case <-ctx.Done():
			return nil
		}
	} else {
		r.log = slog.New(telemetry.Standard(slog.LevelWarn))
	}
	r.duplicates.log = r.log
	defer r.duplicates.flush()

	b.mu.Lock()
	b.relays[r] = struct{}{}
	b.mu.Unlock()
	r.run(ctx)
	b.mu.Lock()
	delete(b.relays, r)
	b.mu.Unlock()
	return nil
}

// now estimates the database's time, the only clock that all relays share.
// A test's clock takes its place, so that retries are skipped too.
func (r *relay) now() time.Time {
	if r.testClock != nil {
		return r.testClock.Now()
	}
	return r.dbTime.Add(time.Since(r.localTime))
}

func (r *relay) syncClock(ctx context.Context) error {
	var now int64
	err := r.db.QueryRowContext(ctx, r.box.expandSQL("SELECT {now}")).Scan(&now)
	if err == nil {
		r.localTime, r.dbTime = time.Now(), time.UnixMilli(now)
	}
	return err
}

func (r *relay) run(ctx context.Context) {
	poller := r.testClock.NewSource("an outbox relay")
	defer poller.Stop()
	timer := time.NewTimer(0)
	defer timer.Stop()
	last := time.Now() // when a row was last found
	for {
		n, err := r.relayBatch(ctx)
		if ctx.Err() != nil {
			return
		}
		r.setStatus(err)
		r.duplicates.flushIfDue()

		delay := maxPollInterval
		switch {
		case err != nil:
			r.batchSize = max(r.batchSize/2, 1) // an oversized batch could time out on every try
		case n > 0:
			r.batchSize = min(r.batchSize+r.batchSize/8+1, maxBatchRows)
			last = time.Now()
			continue
		default:
			delay = min(max(time.Since(last)/10, minPollInterval), maxPollInterval)
		}

		timer.Reset(delay)
		select {
		case <-ctx.Done():
			return
		case <-r.wakeCh:
		case <-timer.C:
		case <-poller.BeginSleep(r.retryInterval()):
		}
		poller.EndSleep()
	}
}

// relayBatch claims and delivers one batch of outbox rows, and returns its size.
func (r *relay) relayBatch(ctx context.Context) (int, error) {
	queryCtx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if !time.Now().Before(r.nextMaintenance) || r.retriesOnTestClock() {
		if err := r.maintain(queryCtx); err != nil {
			return 0, err
		}
	}

	rows, err := r.claimRows(queryCtx)
	if err != nil {
		return 0, r.box.explainClaimError(queryCtx, r.db, err)
	}
	if len(rows) == 0 {
		return 0, nil
	}

	// Deliver claimed rows even if ctx is done.
	return len(rows), r.deliver(context.WithoutCancel(ctx), rows)
}

// maintain reads the database's clock, lists the outbox rows that the scheduler rejected,
// and deletes expired results of [Once]. A failed deletion does not stop delivery.
func (r *relay) maintain(ctx context.Context) error {
	if err := r.syncClock(ctx); err != nil {
		return err
	}
	now := r.now()
	if !r.requeued {
		// A new deployment may accept rows that exhausted their retries. Requeue those
		// that certainly never ran, behind new rows. Give up on a timeout rather than
		// stall delivery.
		_, err := r.db.ExecContext(ctx, r.box.expandSQL("UPDATE {box} SET due = ? WHERE due = ? AND tried = 0"), now.UnixMilli(), int64(neverDue))
		if r.requeued = err == nil || ctx.Err() != nil; err != nil {
			return err
		}
	}

	rows, err := r.db.QueryContext(ctx,
		r.box.expandSQL("SELECT id, task, tries, reason FROM {box} WHERE due > ? AND reason <> '' ORDER BY due DESC LIMIT 10"), now.UnixMilli())
	if err != nil {
		return err
	}
	defer rows.Close() //nolint:errcheck // Err reports the error

	var rejected []health.Problem
	for rows.Next() {
		var id, task, reason string
		var tries int
		if err := rows.Scan(&id, &task, &tries, &reason); err != nil {
			return err
		}
		rejected = append(rejected, health.OutboxRejected.New(task,
			task, tries, reason, id))
	}
	if err := rows.Err(); err != nil {
		return err
	}

	more, err := r.pruneResults(ctx, r.dbTime.Add(-resultRetention).UnixMilli())
	if err != nil {
		rejected = append(rejected, health.OutboxNotPruned.New("", err))
	}
	if r.nextMaintenance = time.Now(); !more {
		r.nextMaintenance = r.nextMaintenance.Add(maintenanceInterval)
	}
	r.mu.Lock()
	r.rejected = rejected
	r.mu.Unlock()
	return nil
}

// pruneResults deletes one batch of [Once] results older than before (Unix
// milliseconds) and reports whether more remain. Deleting all at once could time out.
func (r *relay) pruneResults(ctx context.Context, before int64) (more bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout/2)
	defer cancel()
	var last int64
	err = r.db.QueryRowContext(ctx, r.box.expandSQL("SELECT done FROM {box}_done WHERE done < ? ORDER BY done LIMIT 1 OFFSET ?"), before, pruneBatch).Scan(&last)
	switch {
	case err == nil:
		more, before = true, last+1
	case !errors.Is(err, sql.ErrNoRows):
		return false, err
	}

	_, err = r.db.ExecContext(ctx, r.box.expandSQL("DELETE FROM {box}_done WHERE done < ?"), before)
	return more && err == nil, err
}

const (
	keyCalls  = "calls"
	keyError  = "error"
	keyHolder = "holder_id"
	keyName   = "name"
	keyType   = "type"
	keyRun    = "run_id"
	keyTask   = "task"
)

// setStatus stores the latest delivery error, or nil, and logs when delivery stalls
// or recovers.
func (r *relay) setStatus(err error) {
	r.mu.Lock()
	before := r.stalled
	r.stalled = err
	r.mu.Unlock()

	switch {
	case err != nil && before == nil:
		r.log.Warn("outbox delivery failed; retrying every second", keyError, err)
	case err == nil && before != nil:
		r.log.Warn("outbox delivery recovered")
	}
}

func (r *relay) problems() []health.Problem {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stalled == nil {
		return r.rejected
	}
	return append([]health.Problem{health.OutboxStalled.New("", r.stalled)}, r.rejected...)
}

// isUnavailable reports whether err means that the scheduler cannot accept any runs
// now. [scheduler.ErrOverloaded] does not count: it may affect only one queue or
// tenant.
func isUnavailable(err error) bool {
	for _, e := range []error{
		scheduler.ErrOutcomeUnknown, scheduler.ErrNoLeader, scheduler.ErrStorage, scheduler.ErrClosed, scheduler.ErrParked,
		context.DeadlineExceeded, context.Canceled,
	} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}
