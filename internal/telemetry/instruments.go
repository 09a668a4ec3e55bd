package telemetry

import (
	"errors"

	"go.opentelemetry.io/otel/metric"
)

// instruments holds the OpenTelemetry instruments, which doc.go must list.
type instruments struct {
	enqueued, started, finished, attempts metric.Int64ObservableCounter
	leaseEnds, tickRows                   metric.Int64ObservableCounter
	flushFaults, leaderChanges            metric.Int64ObservableCounter
	outboxDuplicates, failedAttempts      metric.Int64ObservableCounter

	leader metric.Int64ObservableUpDownCounter
	depth  metric.Int64ObservableUpDownCounter
	oldest metric.Float64ObservableGauge

	contact, clockOffset, clockDrift metric.Float64ObservableGauge

	filesRejected metric.Int64ObservableUpDownCounter

	slots, unreported metric.Int64ObservableUpDownCounter
	lost              metric.Float64ObservableGauge

	ready, diskFree, backupAge, backupFailing   metric.Float64ObservableGauge
	successAge, scheduleFailures, scheduleSkips metric.Float64ObservableGauge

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

func (i *instruments) create(k *instrumentBuilder) error {
	i.enqueued = k.counter("runs.enqueued", "{run}", "Runs enqueued by callers or schedules.")
	i.started = k.counter("runs.started", "{run}", "Attempts whose handler was started.")
	i.finished = k.counter("runs.finished", "{run}", "Runs that reached a final state.")
	i.attempts = k.counter("attempts.finished", "{attempt}", "Attempts that ended, by outcome.")
	i.failedAttempts = k.counter("attempts.failed", "{attempt}", "Attempts that failed, whether or not they are retried.")
	i.leaseEnds = k.counter("leases.ended", "{lease}", "Leases that ended, by outcome.")
	i.tickRows = k.counter("ticks", "{tick}", "Entries added to the history of schedule ticks, by outcome.")
	i.flushFaults = k.counter("flush.errors", "{error}", "Flushes to disk that failed.")
	i.leaderChanges = k.counter("leader.changes", "{change}", "Times this process won or lost leadership.")
	i.outboxDuplicates = k.counter("outbox.duplicates", "{row}", "Outbox rows dropped because another run held their unique key.")

	i.leader = k.upDown("leader", "{leader}", "1 while this process leads, else 0.")
	i.filesRejected = k.upDown("schedule_files.rejected", "{node}", "1 while this node rejects its schedule files or sources, else 0.")
	i.depth = k.upDown("queue.depth", "{run}", "Unfinished runs of a queue, by state.")
	i.oldest = k.gauge("queue.oldest_age", "s", "How long a queue's oldest ready run has been waiting.")
	i.contact = k.gauge("node.contact_age", "s", "Time since another node's last heartbeat.")
	i.clockOffset = k.gauge("node.clock_offset", "s", "Another node's wall clock minus the leader's.")
	i.clockDrift = k.gauge("node.clock_drift", "s/s", "Rate of change of a node's clock offset.")

	i.slots = k.upDown("worker.slots", "{slot}", "Maximum number of concurrent handlers in this process.")
	i.unreported = k.upDown("worker.unreported", "{attempt}", "Finished attempts whose reports are not yet committed.")
	i.lost = k.gauge("worker.contact_age", "s", "Time since a remote worker disconnected, or 0.")

	i.ready = k.gauge("node.ready", "{node}", "1 while this node is ready, otherwise 0.")
	i.diskFree = k.gauge("disk.free", "By", "Space available in the data directory.")
	i.backupAge = k.gauge("backup.age", "s", "Time since the latest backup, or since startup if there is none.")
	i.backupFailing = k.gauge("backup.failing", "{backup}", "1 if the latest backup attempt failed, otherwise 0.")
	i.successAge = k.gauge("schedule.success_age", "s", "Time since the last successful tick, or since creation (leader only).")
	i.scheduleFailures = k.gauge("schedule.failures", "{run}", "Failed runs since the last success (leader only).")
	i.scheduleSkips = k.gauge("schedule.skips", "{tick}", "Consecutive ticks skipped for an unfinished run (leader only).")

	i.wait = k.seconds("run.wait", "Time from when a run is due until it is leased.", attemptBounds)
	i.lateness = k.seconds("run.start_lateness", "Time from when a run is due until it starts.", latenessBounds)
	i.attemptTime = k.seconds("attempt.duration", "Duration of an attempt.", attemptBounds)
	i.reportTime = k.seconds("report.delay", "Time from the end of an attempt to its commit.", latenessBounds)
	i.commitTime = k.seconds("commit.duration", "Time from encoding a batch to responding to its callers.", commitBounds)
	i.flushTime = k.seconds("flush.duration", "Duration of a flush to disk.", flushBounds)
	i.batchSize = k.sizes("commit.batch_size", "{command}", "Commands per Raft log entry.", batchBounds)
	i.entrySize = k.sizes("commit.entry_size", "By", "Encoded size of a Raft log entry.", sizeBounds)
	i.flushRows = k.sizes("flush.rows", "{row}", "Database rows written per flush.", rowsBounds)
	return k.err
}

type instrumentBuilder struct {
	m   metric.Meter
	err error

	counters, gauges []metric.Observable // created so far, for callback registration
}

const prefix = "escapement."

func (k *instrumentBuilder) counter(name, unit, what string) metric.Int64ObservableCounter {
	c, err := k.m.Int64ObservableCounter(prefix+name, metric.WithUnit(unit), metric.WithDescription(what))
	k.err = errors.Join(k.err, err)
	k.counters = append(k.counters, c)
	return c
}

func (k *instrumentBuilder) upDown(name, unit, what string) metric.Int64ObservableUpDownCounter {
	c, err := k.m.Int64ObservableUpDownCounter(prefix+name, metric.WithUnit(unit), metric.WithDescription(what))
	k.err = errors.Join(k.err, err)
	k.gauges = append(k.gauges, c)
	return c
}

func (k *instrumentBuilder) gauge(name, unit, what string) metric.Float64ObservableGauge {
	g, err := k.m.Float64ObservableGauge(prefix+name, metric.WithUnit(unit), metric.WithDescription(what))
	k.err = errors.Join(k.err, err)
	k.gauges = append(k.gauges, g)
	return g
}

func (k *instrumentBuilder) seconds(name, what string, bounds []float64) metric.Float64Histogram {
	h, err := k.m.Float64Histogram(prefix+name, metric.WithUnit("s"), metric.WithDescription(what),
		metric.WithExplicitBucketBoundaries(bounds...))
	k.err = errors.Join(k.err, err)
	return h
}

func (k *instrumentBuilder) sizes(name, unit, what string, bounds []float64) metric.Int64Histogram {
	h, err := k.m.Int64Histogram(prefix+name, metric.WithUnit(unit), metric.WithDescription(what),
		metric.WithExplicitBucketBoundaries(bounds...))
	k.err = errors.Join(k.err, err)
	return h
}
