package telemetry

import (
	"errors"
	"sync/atomic"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/escapement-go/scheduler/store"
)

type metricRegistry struct {
	instruments
	samples *callbackQueue[histogramSample] // for the histograms

	tasks  *boundedLabelMap[*perTaskRunCounters]
	leases *countersByEnumValue[store.Outcome]
	ticks  *countersByEnumValue[store.TickOutcome]

	duplicates        *boundedLabelMap[*metricSeries] // outbox rows, by task
	flushErrors       *metricSeries
	leaderChangeCount *metricSeries
	rebuildCount      *metricSeries
	leading           atomic.Bool

	queues                *boundedLabelMap[*queueMetricAttributes]
	queuesCallback        atomic.Pointer[func() []QueueGauge]
	nodes                 *boundedLabelMap[*metricSeries]
	nodesCallback         atomic.Pointer[func() []NodeGauge]
	workerCallback        atomic.Pointer[func() WorkerGauge]
	scheduleFilesCallback atomic.Pointer[func() bool]
	gaugeRegistration     metric.Registration

	statusCallback atomic.Pointer[func() NodeStatusMeasurements]
	schedules      *boundedLabelMap[*metricSeries]

	usedSlots, freeSlots *metricSeries
}

type perTaskRunCounters struct {
	enqueued, started *metricSeries
	failed            *metricSeries // attempts
	attempts          *countersByEnumValue[store.Outcome]
	finished          *countersByEnumValue[store.RunState]
}

func newTaskCounters(name string) *perTaskRunCounters {
	task := attribute.String("task", name)
	return &perTaskRunCounters{
		enqueued: newSeries(task),
		started:  newSeries(task),
		failed:   newSeries(task),
		attempts: newEnumLabeledCounters[store.Outcome](numOutcomeSeries, "outcome", task),
		finished: newEnumLabeledCounters[store.RunState](numStateSeries, "state", task),
	}
}

func newMetricRegistry(meter metric.Meter) (*metricRegistry, error) {
	m := &metricRegistry{
		tasks:             newBoundedLabelMap(maxLabelValues, newTaskCounters),
		leases:            newEnumLabeledCounters[store.Outcome](numOutcomeSeries, "outcome"),
		ticks:             newEnumLabeledCounters[store.TickOutcome](numTickSeries, "outcome"),
		duplicates:        newBoundedLabelMap(maxLabelValues, func(task string) *metricSeries { return newSeries(attribute.String("task", task)) }),
		flushErrors:       newSeries(),
		leaderChangeCount: newSeries(),
		rebuildCount:      newSeries(),
		usedSlots:         newSeries(attribute.String("state", "used")),
		freeSlots:         newSeries(attribute.String("state", "free")),
		queues:            newBoundedLabelMap(maxLabelValues, newQueueMetricAttributes),
		schedules:         newBoundedLabelMap(maxLabelValues, func(id string) *metricSeries { return newSeries(attribute.String("schedule", id)) }),
		nodes:             newBoundedLabelMap(maxLabelValues, func(id string) *metricSeries { return newSeries(attribute.String("node", id)) }),
	}
	m.samples = newCallbackQueue(maxSamples, m.record)
	m.samples.batchDelay = sampleBatchDelay

	// Export these from the start, so that rate queries see the first increment.
	for o := store.OutcomeSucceeded; o < store.Outcomes; o++ {
		m.leases.get(o)
	}
	for o := store.TickRan; o <= store.TickBlocked; o++ {
		m.ticks.get(o)
	}
	builder := &instrumentBuilder{meter: meter}
	if err := m.create(builder); err != nil {
		return nil, err
	}

	// Gauges have their own callback, because [Telemetry.Close] unregisters only them.
	counters, err := meter.RegisterCallback(m.reportCounters, builder.counters...)
	if err != nil {
		return nil, err
	}
	if m.gaugeRegistration, err = meter.RegisterCallback(m.reportGauges, builder.gauges...); err != nil {
		return nil, errors.Join(err, counters.Unregister())
	}
	return m, nil
}

func (m *metricRegistry) close() error {
	m.queuesCallback.Store(nil)
	m.nodesCallback.Store(nil)
	m.workerCallback.Store(nil)
	m.statusCallback.Store(nil)
	return m.gaugeRegistration.Unregister()
}
