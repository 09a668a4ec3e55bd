package telemetry

import (
	"cmp"
	"iter"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
)

// A NodeStatusMeasurements holds a node's readiness, storage and schedule measurements.
type NodeStatusMeasurements struct {
	Ready     bool
	DiskFree  int64 // bytes; negative without a data directory
	Backups   []BackupGauge
	Schedules iter.Seq[ScheduleHealthMetrics]
	Sites     map[string]int // by state
}

// A BackupGauge describes the backups at one destination.
type BackupGauge struct {
	Destination string
	Age         time.Duration
	Failing     bool
}

// A ScheduleHealthMetrics describes a schedule's recent outcomes.
type ScheduleHealthMetrics struct {
	Schedule        string
	SuccessAge      time.Duration
	Failures, Skips uint32 // consecutive
}

// ObserveStatus sets the callback for the status gauges; see [Telemetry.ObserveQueues].
func (t *Telemetry) ObserveStatus(status func() NodeStatusMeasurements) {
	if t == nil || t.metrics == nil {
		return
	}
	t.metrics.statusCallback.Store(&status)
}

func (m *metricRegistry) reportStatus(o metric.Observer) {
	status := m.statusCallback.Load()
	if status == nil {
		return
	}
	g := (*status)()

	o.ObserveFloat64(m.ready, oneIf(g.Ready))
	if g.DiskFree >= 0 {
		o.ObserveFloat64(m.diskFree, float64(g.DiskFree))
	}
	for _, b := range g.Backups {
		destination := metric.WithAttributes(attribute.String("destination", b.Destination))
		o.ObserveFloat64(m.backupAge, b.Age.Seconds(), destination)
		o.ObserveFloat64(m.backupFailing, oneIf(b.Failing), destination)
	}
	for state, n := range g.Sites {
		o.ObserveFloat64(m.sites, float64(n), metric.WithAttributes(attribute.String("state", state)))
	}

	// Schedules beyond the cardinality limit share a series with their worst values.
	worst := make(map[*metricSeries]*ScheduleHealthMetrics)
	var last *metricSeries
	var w *ScheduleHealthMetrics // worst[last]
	for sc := range g.Schedules {
		if series := m.schedules.get(sc.Schedule); series != last {
			last, w = series, cmp.Or(worst[series], new(ScheduleHealthMetrics))
			worst[series] = w
		}
		w.SuccessAge, w.Failures, w.Skips = max(w.SuccessAge, sc.SuccessAge), max(w.Failures, sc.Failures), max(w.Skips, sc.Skips)
	}
	for series, sc := range worst {
		o.ObserveFloat64(m.successAge, sc.SuccessAge.Seconds(), series.observeOptions...)
		o.ObserveFloat64(m.scheduleFailures, float64(sc.Failures), series.observeOptions...)
		o.ObserveFloat64(m.scheduleSkips, float64(sc.Skips), series.observeOptions...)
	}
}

func oneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}
