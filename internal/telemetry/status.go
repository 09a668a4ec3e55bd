package telemetry

import (
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
)

// A NodeStatusMeasurements holds a node's readiness, storage and schedule measurements.
type NodeStatusMeasurements struct {
	Ready    bool
	DiskFree int64 // bytes; negative without a data directory
	Backups  []BackupGauge
	Sites    map[string]int // by state

	Certificates []CertificateGauge
	Objectives   []ObjectiveGauge

	// Schedules yields the metrics of each schedule. It may skip a group of them if
	// matters returns false for the group's highest values.
	Schedules func(matters, yield func(ScheduleHealthMetrics) bool)
	Schedule  func(id string) (ScheduleHealthMetrics, bool) // one of Schedules
}

// A BackupGauge describes the backups at one destination.
type BackupGauge struct {
	Destination string
	Age         time.Duration
	Failing     bool
}

// A CertificateGauge describes the certificate that a listener presents.
type CertificateGauge struct {
	Listener            string
	Remaining, Lifetime time.Duration
}

// An ObjectiveGauge is the state of a task's objective.
type ObjectiveGauge struct {
	Task   string
	Missed bool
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
	for _, c := range g.Certificates {
		listener := metric.WithAttributes(attribute.String("listener", c.Listener))
		o.ObserveFloat64(m.certificateRemaining, c.Remaining.Seconds(), listener)
		o.ObserveFloat64(m.certificateLifetime, c.Lifetime.Seconds(), listener)
	}
	for _, objective := range g.Objectives {
		o.ObserveFloat64(m.objectiveMissed, oneIf(objective.Missed), metric.WithAttributes(attribute.String("task", objective.Task)))
	}
	for state, n := range g.Sites {
		o.ObserveFloat64(m.sites, float64(n), metric.WithAttributes(attribute.String("state", state)))
	}

	for series, sc := range m.scheduleSeries(&g) {
		o.ObserveFloat64(m.successAge, sc.SuccessAge.Seconds(), series.observeOptions...)
		o.ObserveFloat64(m.scheduleFailures, float64(sc.Failures), series.observeOptions...)
		o.ObserveFloat64(m.scheduleSkips, float64(sc.Skips), series.observeOptions...)
	}
}

// scheduleSeries returns the values of each series. Schedules beyond the cardinality limit
// share one, with their worst values.
func (m *metricRegistry) scheduleSeries(g *NodeStatusMeasurements) map[*metricSeries]ScheduleHealthMetrics {
	values := make(map[*metricSeries]ScheduleHealthMetrics)
	var worst ScheduleHealthMetrics
	overflowed := false
	merged := func(sc ScheduleHealthMetrics) ScheduleHealthMetrics {
		return ScheduleHealthMetrics{"", max(worst.SuccessAge, sc.SuccessAge), max(worst.Failures, sc.Failures), max(worst.Skips, sc.Skips)}
	}
	matters := func(sc ScheduleHealthMetrics) bool { return !overflowed || merged(sc) != worst }

	g.Schedules(matters, func(sc ScheduleHealthMetrics) bool {
		if !matters(sc) {
			return true // looking up a million names is slow; those with a series are read below
		}
		if series := m.schedules.get(sc.Schedule); series != m.schedules.overflow {
			values[series] = sc
		} else {
			worst, overflowed = merged(sc), true
		}
		return true
	})
	if !overflowed {
		return values
	}

	values[m.schedules.overflow] = worst
	for id, series := range m.schedules.snap.Load().byName {
		if sc, ok := g.Schedule(id); ok {
			values[series] = sc
		}
	}
	return values
}

func oneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}
