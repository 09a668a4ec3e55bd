package telemetry

import (
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
)

// A Rejection is the reason why an enqueue was rejected.
type Rejection uint8

// The reasons, whose names are values of a metric attribute.
const (
	NotRejected Rejection = iota
	RejectedOverloaded
	RejectedUnavailable
	RejectedUnknownTask
	RejectedTooLarge
	RejectedInvalid
	RejectedDenied
	RejectedConflict
	RejectedOther
)

var rejectionNames = [...]string{"", "overloaded", "unavailable", "unknown_task", "too_large", "invalid", "denied", "conflict", "other"}

func (r Rejection) String() string { return rejectionNames[min(r, RejectedOther)] }

func newRejectionCounters(task string) *countersByEnumValue[Rejection] {
	return newEnumLabeledCounters[Rejection](len(rejectionNames)+1, "reason", attribute.String("task", task))
}

// EnqueueRejected counts one rejected call, whatever the number of its runs.
func (t *Telemetry) EnqueueRejected(task string, reason Rejection) {
	if t == nil || t.metrics == nil {
		return
	}
	counters := t.metrics.rejections.overflow
	if task != Other {
		counters = t.metrics.rejections.get(task)
	}
	counters.get(reason).n.Add(1)
}

func (m *metricRegistry) reportRejections(o metric.Observer) {
	m.rejections.overflow.report(o, m.rejected) // unknown tasks use it before the map is full
	for _, counters := range m.rejections.all() {
		if counters != m.rejections.overflow {
			counters.report(o, m.rejected)
		}
	}
}
