package outbox

import (
	"log/slog"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/telemetry"
)

// dropDuplicates marks every row with the same task and unique key as rows[0] as a
// duplicate, and returns the other rows. The scheduler has just rejected rows[0]
// because another run, holder, has that key. The matching rows were already in the
// outbox table at that moment, so they would have been rejected too.
func dropDuplicates(rows []*claimedRow, holder scheduler.RunID) []*claimedRow {
	first := rows[0]
	return slices.DeleteFunc(rows, func(r *claimedRow) bool {
		if r.task != first.task || r.unique != first.unique {
			return false
		}
		r.err = nil
		if r.id != holder.String() { // otherwise it was already delivered
			r.duplicateOf = holder
		}
		return true
	})
}

const duplicateWarningInterval = time.Minute

// A duplicateRowReporter counts and logs outbox rows dropped because of
// [scheduler.Unique]. Applications may produce them constantly, so warnings are aggregated.
type duplicateRowReporter struct {
	log     *slog.Logger
	metrics *telemetry.Telemetry // nil for a remote client

	unreported  map[string]duplicateRowSummary // by task
	nextWarning time.Time
}

type duplicateRowSummary struct {
	count       int
	run, holder string
}

func (d *duplicateRowReporter) add(deleted []claimedRow) {
	for _, row := range deleted {
		if row.duplicateOf.IsZero() {
			continue
		}
		holder := row.duplicateOf.String()
		d.metrics.OutboxDuplicate(row.task)
		d.log.Debug("outbox row dropped as a duplicate", keyTask, row.task, keyRun, row.id, keyHolder, holder)

		if d.unreported == nil {
			d.unreported = make(map[string]duplicateRowSummary)
		}
		d.unreported[row.task] = duplicateRowSummary{d.unreported[row.task].count + 1, row.id, holder}
	}
}

func (d *duplicateRowReporter) flushIfDue() {
	if len(d.unreported) > 0 && !time.Now().Before(d.nextWarning) {
		d.flush()
	}
}

func (d *duplicateRowReporter) flush() {
	for task, s := range d.unreported {
		d.log.Warn("outbox rows dropped because another run holds their unique key",
			keyTask, task, keyCalls, s.count, keyRun, s.run, keyHolder, s.holder)
	}
	d.unreported, d.nextWarning = nil, time.Now().Add(duplicateWarningInterval)
}
