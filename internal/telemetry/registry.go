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

	tasks  *boundedLabelMap[*taskCounters]
	leases *enumLabeledCounters[store.Outcome]
	ticks  *enumLabeledCounters[store.TickOutcome]

	duplicates  *boundedLabelMap[*metricSeries] // outbox rows, by task
	flushErrors *metricSeries
	leadChanges *metricSeries
	leading     atomic.Bool

	queues        *boundedLabelMap[*queueMetricAttributes]
	observe       atomic.Pointer[func() []QueueGauge]
	nodes         *boundedLabelMap[*metricSeries]
	peers         atomic.Pointer[func() []NodeGauge]
	worker        atomic.Pointer[func() WorkerGauge]
	scheduleFiles atomic.Pointer[func() bool]
	gauges        metric.Registration

	status    atomic.Pointer[func() StatusGauge]
	schedules *boundedLabelMap[*metricSeries]

	used, free *metricSeries
}

type taskCounters struct {
	enqueued, started *metricSeries
	failed            *metricSeries // attempts
	attempts          *enumLabeledCounters[store.Outcome]
	finished          *enumLabeledCounters[store.RunState]
}

func newTaskCounters(name string) *taskCounters {
	task := attribute.String("task", name)
	return &taskCounters{
		enqueued: newSeries(task),
		started:  newSeries(task),
		failed:   newSeries(task),
		attempts: newEnumLabeledCounters[store.Outcome](outcomePlaces, "outcome", task),
		finished: newEnumLabeledCounters[store.RunState](statePlaces, "state", task),
	}
}

func newMetricRegistry(meter metric.Meter) (*metricRegistry, error) {
	m := &metricRegistry{
		tasks:       newBoundedLabelMap(maxNames, newTaskCounters),
		leases:      newEnumLabeledCounters[store.Outcome](outcomePlaces, "outcome"),
		ticks:       newEnumLabeledCounters[store.TickOutcome](tickPlaces, "outcome"),
		duplicates:  newBoundedLabelMap(maxNames, func(task string) *metricSeries { return newSeries(attribute.String("task", task)) }),
		flushErrors: newSeries(),
		leadChanges: newSeries(),
		used:        newSeries(attribute.String("state", "used")),
		free:        newSeries(attribute.String("state", "free")),
		queues:      newBoundedLabelMap(maxNames, newQueueMetricAttributes),
		schedules:   newBoundedLabelMap(maxNames, func(id string) *metricSeries { return newSeries(attribute.String("schedule", id)) }),
		nodes:       newBoundedLabelMap(maxNames, func(id string) *metricSeries { return newSeries(attribute.String("node", id)) }),
	}
	m.samples = newQueue(maxSamples, m.record)
	m.samples.gather = gatherFor

	// Export these from the start, so that rate queries see the first increment.
	for o := store.OutcomeSucceeded; o < store.Outcomes; o++ {
		m.leases.at(o)
	}
	for o := store.TickRan; o <= store.TickBlocked; o++ {
		m.ticks.at(o)
	}
	builder := &instrumentBuilder{m: meter}
	if err := m.create(builder); err != nil {
		return nil, err
	}

	// Gauges have their own callback, because [Telemetry.Close] unregisters only them.
	counters, err := meter.RegisterCallback(m.reportCounters, builder.counters...)
	if err != nil {
		return nil, err
	}
	if m.gauges, err = meter.RegisterCallback(m.reportGauges, builder.gauges...); err != nil {
		return nil, errors.Join(err, counters.Unregister())
	}
	return m, nil
}

func (m *metricRegistry) close() error {
	m.observe.Store(nil)
	m.peers.Store(nil)
	m.worker.Store(nil)
	m.status.Store(nil)
	return m.gauges.Unregister()
}
