package telemetry

import (
	"errors"
	"sync/atomic"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/escapement-go/scheduler/store"
)

// A metricRegistry reports measurements to one meter.
type metricRegistry struct {
	*measurements
	instruments
	gaugeRegistration metric.Registration
}

// measurements are taken once, and shared by the registries of all meters.
type measurements struct {
	registries []*metricRegistry
	samples    *callbackQueue[histogramSample] // for the histograms

	tasks  *boundedLabelMap[*perTaskRunCounters]
	leases *countersByEnumValue[store.Outcome]
	ticks  *countersByEnumValue[store.TickOutcome]

	rejections        *boundedLabelMap[*countersByEnumValue[Rejection]] // enqueues, by task
	duplicates        *boundedLabelMap[*metricSeries]                   // outbox rows, by task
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

func newMeasurements() *measurements {
	m := &measurements{
		tasks:             newBoundedLabelMap(maxLabelValues, newTaskCounters),
		leases:            newEnumLabeledCounters[store.Outcome](numOutcomeSeries, "outcome"),
		ticks:             newEnumLabeledCounters[store.TickOutcome](numTickSeries, "outcome"),
		duplicates:        newBoundedLabelMap(maxLabelValues, func(task string) *metricSeries { return newSeries(attribute.String("task", task)) }),
		rejections:        newBoundedLabelMap(maxLabelValues, newRejectionCounters),
		flushErrors:       newSeries(),
		leaderChangeCount: newSeries(),
		rebuildCount:      newSeries(),
		usedSlots:         newSeries(attribute.String("state", "used")),
		freeSlots:         newSeries(attribute.String("state", "free")),
		queues:            newBoundedLabelMap(maxLabelValues, newQueueMetricAttributes),
		schedules:         newBoundedLabelMap(maxLabelValues, func(id string) *metricSeries { return newSeries(attribute.String("schedule", id)) }),
		nodes:             newBoundedLabelMap(maxLabelValues, func(id string) *metricSeries { return newSeries(attribute.String("node", id)) }),
	}
	m.samples = newCallbackQueue(maxSamples, m.recordEverywhere)
	m.samples.batchDelay = sampleBatchDelay

	// Export these from the start, so that rate queries see the first increment.
	for o := store.OutcomeSucceeded; o < store.Outcomes; o++ {
		m.leases.get(o)
	}
	for o := store.TickRan; o <= store.TickBlocked; o++ {
		m.ticks.get(o)
	}
	return m
}

func (m *measurements) recordEverywhere(s histogramSample) {
	for _, r := range m.registries {
		r.record(s)
	}
}

// reportTo adds a registry for meter. Call it before any measurement is taken.
func (m *measurements) reportTo(meter metric.Meter) error {
	r := &metricRegistry{measurements: m}
	builder := &instrumentBuilder{meter: meter}
	if err := r.create(builder); err != nil {
		return err
	}

	// Gauges have their own callback, because [Telemetry.Close] unregisters only them.
	counters, err := meter.RegisterCallback(r.reportCounters, builder.counters...)
	if err != nil {
		return err
	}
	if r.gaugeRegistration, err = meter.RegisterCallback(r.reportGauges, builder.gauges...); err != nil {
		return errors.Join(err, counters.Unregister())
	}
	m.registries = append(m.registries, r)
	return nil
}

func (m *measurements) close() (err error) {
	m.queuesCallback.Store(nil)
	m.nodesCallback.Store(nil)
	m.workerCallback.Store(nil)
	m.statusCallback.Store(nil)
	for _, r := range m.registries {
		err = errors.Join(err, r.gaugeRegistration.Unregister())
	}
	return err
}
