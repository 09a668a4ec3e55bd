package telemetry

import (
	"errors"

	"go.opentelemetry.io/otel/metric"
)

// instruments holds the OpenTelemetry instruments, which doc.go must list.
type instruments struct {
	enqueued, started, finished, attempts metric.Int64ObservableCounter
	leaseEnds, tickRows                   metric.Int64ObservableCounter
	failedFlushes, leaderChanges          metric.Int64ObservableCounter
	dispatcherRebuilds, rejected          metric.Int64ObservableCounter
	outboxDuplicates, failedAttempts      metric.Int64ObservableCounter

	leader         metric.Int64ObservableUpDownCounter
	queueDepth     metric.Int64ObservableUpDownCounter
	queueOldestAge metric.Float64ObservableGauge
	oldestDueAge   metric.Float64ObservableGauge

	upcomingRuns, upcomingPeak, upcomingWork metric.Float64ObservableGauge
	queueHeld, heldKeys, overdueHolds        metric.Float64ObservableGauge

	nodeContactAge, clockOffset, clockDrift metric.Float64ObservableGauge

	filesRejected metric.Int64ObservableUpDownCounter

	slots, unreported metric.Int64ObservableUpDownCounter
	workerContactAge  metric.Float64ObservableGauge

	certificateRemaining, certificateLifetime   metric.Float64ObservableGauge
	ready, diskFree, backupAge, backupFailing   metric.Float64ObservableGauge
	sites                                       metric.Float64ObservableGauge
	successAge, scheduleFailures, scheduleSkips metric.Float64ObservableGauge
	objectiveMissed                             metric.Float64ObservableGauge

	wait, lateness, attemptTime, reportTime, commitTime, flushTime metric.Float64Histogram
	batchSize, entrySize, flushRows                                metric.Int64Histogram
}

// Histogram buckets. OpenTelemetry's defaults assume milliseconds.
var (
	latenessBounds = []float64{
		10e-6, 25e-6, 50e-6, 100e-6, 250e-6, 500e-6,
		1e-3, 2.5e-3, 5e-3, 10e-3, 25e-3, 50e-3, 100e-3, 250e-3, 500e-3,
		1, 2.5, 5, 10, 30, 60,
	}
	attemptBounds = []float64{
		1e-3, 2.5e-3, 5e-3, 10e-3, 25e-3, 50e-3, 100e-3, 250e-3, 500e-3,
		1, 2.5, 5, 10, 30, 60, 300, 900, 3600, 4 * 3600, 24 * 3600,
	}
	commitBounds = []float64{
		50e-6, 100e-6, 250e-6, 500e-6,
		1e-3, 2.5e-3, 5e-3, 10e-3, 25e-3, 50e-3, 100e-3, 250e-3, 500e-3, 1, 2.5, 5, 10,
	}
	flushBounds = []float64{
		1e-3, 2.5e-3, 5e-3, 10e-3, 25e-3, 50e-3, 100e-3, 250e-3, 500e-3, 1, 2.5, 5, 10, 30, 60,
	}
	batchBounds = []float64{1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 2048, 4096}
	sizeBounds  = []float64{256, 1 << 10, 4 << 10, 16 << 10, 64 << 10, 256 << 10, 1 << 20, 4 << 20, 16 << 20}
	rowsBounds  = []float64{1, 4, 16, 64, 256, 1 << 10, 4 << 10, 16 << 10, 64 << 10, 256 << 10, 1 << 20}
)

func (i *instruments) create(b *instrumentBuilder) error {
	i.enqueued = b.counter("runs.enqueued", "{run}", "Runs enqueued by callers or schedules.")
	i.rejected = b.counter("enqueues.rejected", "{call}", "Calls to enqueue runs that this process rejected, by reason.")
	i.started = b.counter("runs.started", "{run}", "Attempts whose handler was started.")
	i.finished = b.counter("runs.finished", "{run}", "Runs that reached a final state.")
	i.attempts = b.counter("attempts.finished", "{attempt}", "Attempts that ended, by outcome.")
	i.failedAttempts = b.counter("attempts.failed", "{attempt}", "Attempts that failed, whether or not they are retried.")
	i.leaseEnds = b.counter("leases.ended", "{lease}", "Leases that ended, by outcome.")
	i.tickRows = b.counter("ticks", "{tick}", "Entries added to the history of schedule ticks, by outcome.")
	i.failedFlushes = b.counter("flush.errors", "{error}", "Flushes to disk that failed.")
	i.dispatcherRebuilds = b.counter("dispatcher.rebuilds", "{rebuild}", "Times an internal error made this process rebuild its dispatcher.")
	i.leaderChanges = b.counter("leader.changes", "{change}", "Times this process won or lost leadership.")
	i.outboxDuplicates = b.counter("outbox.duplicates", "{row}", "Outbox rows dropped because another run held their unique key.")

	i.leader = b.upDown("leader", "{leader}", "1 while this process leads, else 0.")
	i.filesRejected = b.upDown("schedule_files.rejected", "{node}", "1 while this node rejects its schedule files or sources, else 0.")
	i.queueDepth = b.upDown("queue.depth", "{run}", "Unfinished runs of a queue, by state.")
	i.queueOldestAge = b.gauge("queue.oldest_age", "s", "How long a queue's oldest ready run has been waiting.")
	i.oldestDueAge = b.gauge("queue.oldest_due_age", "s", "How long a queue's oldest due run has been waiting, even behind an ordered key.")
	i.upcomingRuns = b.gauge("queue.upcoming_runs", "{run}", "Runs that become due within five minutes.")
	i.upcomingPeak = b.gauge("queue.upcoming_peak", "{slot}", "Additional slots with which the upcoming runs start on time.")
	i.upcomingWork = b.gauge("queue.upcoming_work", "s", "Estimated total duration of the upcoming runs.")
	i.queueHeld = b.gauge("queue.held", "{queue}", "1 while RetryAfter holds the queue, otherwise 0.")
	i.heldKeys = b.gauge("queue.held_keys", "{key}", "Keys of the queue that RetryAfter holds.")
	i.overdueHolds = b.gauge("queue.overdue_holds", "{hold}", "Holds of the queue and its keys that last longer than announced.")
	i.nodeContactAge = b.gauge("node.contact_age", "s", "Time since another node's last heartbeat.")
	i.clockOffset = b.gauge("node.clock_offset", "s", "Another node's wall clock minus the leader's.")
	i.clockDrift = b.gauge("node.clock_drift", "s/s", "Rate of change of a node's clock offset.")

	i.slots = b.upDown("worker.slots", "{slot}", "Maximum number of concurrent handlers in this process.")
	i.unreported = b.upDown("worker.unreported", "{attempt}", "Finished attempts whose reports are not yet committed.")
	i.workerContactAge = b.gauge("worker.contact_age", "s", "Time since a remote worker disconnected, or 0.")

	i.ready = b.gauge("node.ready", "{node}", "1 while this node is ready, otherwise 0.")
	i.diskFree = b.gauge("disk.free", "By", "Space available in the data directory.")
	i.certificateRemaining = b.gauge("certificate.remaining", "s", "Time until the certificate expires; negative afterward.")
	i.certificateLifetime = b.gauge("certificate.lifetime", "s", "Length of the certificate's validity period.")
	i.backupAge = b.gauge("backup.age", "s", "Time since the latest backup, or since startup if there is none.")
	i.backupFailing = b.gauge("backup.failing", "{backup}", "1 if the latest backup attempt failed, otherwise 0.")
	i.sites = b.gauge("sites", "{site}", "A hub's sites: connected, disconnected, silent or refused.")
	i.successAge = b.gauge("schedule.success_age", "s", "Time since the last successful tick, or since creation (leader only).")
	i.scheduleFailures = b.gauge("schedule.failures", "{run}", "Failed runs since the last success (leader only).")
	i.scheduleSkips = b.gauge("schedule.skips", "{tick}", "Consecutive ticks skipped for an unfinished run (leader only).")
	i.objectiveMissed = b.gauge("objective.missed", "{task}", "1 while the task misses its objective, otherwise 0 (leader only).")

	i.wait = b.durationHistogram("run.wait", "Time from when a run is due until it is leased.", attemptBounds)
	i.lateness = b.durationHistogram("run.start_lateness", "Time from when a run is due until it starts.", latenessBounds)
	i.attemptTime = b.durationHistogram("attempt.duration", "Duration of an attempt.", attemptBounds)
	i.reportTime = b.durationHistogram("report.delay", "Time from the end of an attempt to its commit.", latenessBounds)
	i.commitTime = b.durationHistogram("commit.duration", "Time from encoding a batch to responding to its callers.", commitBounds)
	i.flushTime = b.durationHistogram("flush.duration", "Duration of a flush to disk.", flushBounds)
	i.batchSize = b.sizeHistogram("commit.batch_size", "{command}", "Commands per Raft log entry.", batchBounds)
	i.entrySize = b.sizeHistogram("commit.entry_size", "By", "Encoded size of a Raft log entry.", sizeBounds)
	i.flushRows = b.sizeHistogram("flush.rows", "{row}", "Database rows written per flush.", rowsBounds)
	return b.err
}

type instrumentBuilder struct {
	meter metric.Meter
	err   error

	counters, gauges []metric.Observable // created so far, for callback registration
}

const metricPrefix = "escapement."

func (b *instrumentBuilder) counter(name, unit, description string) metric.Int64ObservableCounter {
	c, err := b.meter.Int64ObservableCounter(metricPrefix+name, metric.WithUnit(unit), metric.WithDescription(description))
	b.err = errors.Join(b.err, err)
	b.counters = append(b.counters, c)
	return c
}

func (b *instrumentBuilder) upDown(name, unit, description string) metric.Int64ObservableUpDownCounter {
	c, err := b.meter.Int64ObservableUpDownCounter(metricPrefix+name, metric.WithUnit(unit), metric.WithDescription(description))
	b.err = errors.Join(b.err, err)
	b.gauges = append(b.gauges, c)
	return c
}

func (b *instrumentBuilder) gauge(name, unit, description string) metric.Float64ObservableGauge {
	g, err := b.meter.Float64ObservableGauge(metricPrefix+name, metric.WithUnit(unit), metric.WithDescription(description))
	b.err = errors.Join(b.err, err)
	b.gauges = append(b.gauges, g)
	return g
}

func (b *instrumentBuilder) durationHistogram(name, description string, bounds []float64) metric.Float64Histogram {
	h, err := b.meter.Float64Histogram(metricPrefix+name, metric.WithUnit("s"), metric.WithDescription(description),
		metric.WithExplicitBucketBoundaries(bounds...))
	b.err = errors.Join(b.err, err)
	return h
}

func (b *instrumentBuilder) sizeHistogram(name, unit, description string, bounds []float64) metric.Int64Histogram {
	h, err := b.meter.Int64Histogram(metricPrefix+name, metric.WithUnit(unit), metric.WithDescription(description),
		metric.WithExplicitBucketBoundaries(bounds...))
	b.err = errors.Join(b.err, err)
	return h
}
