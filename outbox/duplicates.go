package outbox

import (
	"log/slog"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/telemetry"
)

// dropDuplicates resolves the first row, whose unique key belongs to holder, and
// all others with the same task and key. It returns the remaining rows. One
// rejection suffices, because all the rows were committed before it.
func dropDuplicates(rows []*row, holder scheduler.RunID) []*row {
	first := rows[0]
	return slices.DeleteFunc(rows, func(r *row) bool {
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

// A duplicateReporter counts and logs rows dropped because of [scheduler.Unique].
// Applications may produce them constantly, so warnings are aggregated.
type duplicateReporter struct {
	log     *slog.Logger
	metrics *telemetry.Telemetry // nil for a remote client

	unreported  map[string]duplicateSummary // by task
	nextWarning time.Time
}

// A duplicateSummary is a number of dropped rows and the latest example.
type duplicateSummary struct {
	count       int
	run, holder string
}

// add records the duplicates among deleted rows.
func (d *duplicateReporter) add(deleted []row) {
	for _, row := range deleted {
		if row.duplicateOf.IsZero() {
			continue
		}
		holder := row.duplicateOf.String()
		d.metrics.OutboxDuplicate(row.task)
		d.log.Debug("outbox row dropped as a duplicate", keyTask, row.task, keyRun, row.id, keyHolder, holder)

		if d.unreported == nil {
			d.unreported = make(map[string]duplicateSummary)
		}
		d.unreported[row.task] = duplicateSummary{d.unreported[row.task].count + 1, row.id, holder}
	}
}

func (d *duplicateReporter) flushIfDue() {
	if len(d.unreported) > 0 && !time.Now().Before(d.nextWarning) {
		d.flush()
	}
}

// flush logs one warning for each task with unreported duplicates.
func (d *duplicateReporter) flush() {
	for task, s := range d.unreported {
		d.log.Warn("outbox rows dropped because another run holds their unique key",
			keyTask, task, keyCalls, s.count, keyRun, s.run, keyHolder, s.holder)
	}
	d.unreported, d.nextWarning = nil, time.Now().Add(duplicateWarningInterval)
}
