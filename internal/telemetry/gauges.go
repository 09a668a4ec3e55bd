package telemetry

import (
	"context"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/escapement-go/scheduler/store"
)

// A QueueGauge holds a queue's gauge values.
type QueueGauge struct {
	Queue string

	// Unfinished runs by state.
	Scheduled, Ready, Assigned, Running int

	OldestAge    time.Duration // since the oldest ready run was due; 0 if none is ready
	BehindKeyAge time.Duration // likewise for the runs that wait behind an ordered key

	// The runs that become due soon, their concurrency and their total duration.
	UpcomingRuns, UpcomingPeak int
	UpcomingWork               time.Duration

	// Held is 1 while the queue is on hold, and OverdueHolds counts the overdue holds of it and
	// its keys. The three are reported only if MayHold is set.
	MayHold                      bool
	Held, HeldKeys, OverdueHolds int
}

// ObserveQueues sets the callback for the queue gauges. The callback runs during metric
// collection, possibly concurrently, and never after [Telemetry.Close]. It may take the
// scheduler's locks, because code that records metrics never waits for a collection.
func (t *Telemetry) ObserveQueues(queues func() []QueueGauge) {
	if t == nil || t.metrics == nil {
		return
	}
	t.metrics.queuesCallback.Store(new(queues)) // &queues would allocate even without metrics
}

// NodeGauge holds the leader's measurements of another node.
type NodeGauge struct {
	Node    string
	Contact time.Duration // time since the last heartbeat
	Offset  time.Duration // its wall clock relative to the leader's
	Drift   float64       // of Offset, in s/s
	Clock   bool          // Offset and Drift are known
}

// ObserveNodes sets the callback for the node gauges; see [Telemetry.ObserveQueues].
func (t *Telemetry) ObserveNodes(nodes func() []NodeGauge) {
	if t == nil || t.metrics == nil {
		return
	}
	t.metrics.nodesCallback.Store(&nodes)
}

// WorkerGauge holds a worker's gauge values.
type WorkerGauge struct {
	Slots, Used int           // maximum and current number of concurrent handlers
	Unreported  int           // finished attempts whose results are not yet committed
	Remote      bool          // a remote worker rather than a node
	Lost        time.Duration // time since a remote worker disconnected
}

// ObserveWorker is like [Telemetry.ObserveQueues] for the local worker.
func (t *Telemetry) ObserveWorker(worker func() WorkerGauge) {
	if t == nil || t.metrics == nil {
		return
	}
	t.metrics.workerCallback.Store(&worker)
}

func (m *metricRegistry) reportWorker(o metric.Observer) {
	worker := m.workerCallback.Load()
	if worker == nil || *worker == nil {
		return
	}
	w := (*worker)()
	o.ObserveInt64(m.slots, int64(w.Used), m.usedSlots.observeOptions...)
	o.ObserveInt64(m.slots, int64(max(w.Slots-w.Used, 0)), m.freeSlots.observeOptions...)
	o.ObserveInt64(m.unreported, int64(w.Unreported))
	if w.Remote {
		o.ObserveFloat64(m.workerContactAge, w.Lost.Seconds())
	}
}

// ObserveScheduleFiles sets the callback for the schedule_files.rejected metric. The
// callback should return true while this node is rejecting its schedule files. It runs
// under the same concurrency rules as the callback of [Telemetry.ObserveQueues].
func (t *Telemetry) ObserveScheduleFiles(rejected func() bool) {
	if t == nil || t.metrics == nil {
		return
	}
	t.metrics.scheduleFilesCallback.Store(&rejected)
}

func (m *metricRegistry) reportScheduleFiles(o metric.Observer) {
	if rejected := m.scheduleFilesCallback.Load(); rejected != nil {
		o.ObserveInt64(m.filesRejected, int64(oneIf((*rejected)())))
	}
}

type queueMetricAttributes struct {
	depth [store.Running + 1][]metric.ObserveOption // by run state
	age   []metric.ObserveOption
}

func newQueueMetricAttributes(name string) *queueMetricAttributes {
	queue := attribute.String("queue", name)
	q := &queueMetricAttributes{age: newSeries(queue).observeOptions}
	for state := range q.depth {
		q.depth[state] = newSeries(queue, attribute.String("state", store.RunState(state).String())).observeOptions
	}
	return q
}

func (m *metricRegistry) reportCounters(_ context.Context, o metric.Observer) error {
	for _, t := range m.tasks.all() {
		t.enqueued.report(o, m.enqueued)
		t.started.report(o, m.started)
		t.failed.report(o, m.failedAttempts)
		t.attempts.report(o, m.attempts)
		t.finished.report(o, m.finished)
	}
	for _, s := range m.duplicates.all() {
		s.report(o, m.outboxDuplicates)
	}
	m.reportRejections(o)
	m.leases.report(o, m.leaseEnds)
	m.ticks.report(o, m.tickRows)
	m.flushErrors.report(o, m.failedFlushes)
	m.leaderChangeCount.report(o, m.leaderChanges)
	m.rebuildCount.report(o, m.dispatcherRebuilds)
	return nil
}

func (m *metricRegistry) reportGauges(_ context.Context, o metric.Observer) error {
	o.ObserveInt64(m.leader, int64(oneIf(m.leading.Load())))
	m.reportNodes(o)
	m.reportWorker(o)
	m.reportScheduleFiles(o)
	m.reportStatus(o)

	queues := m.queuesCallback.Load()
	if queues == nil || *queues == nil {
		return nil
	}
	var overflow QueueGauge
	overflowed := false
	for _, q := range (*queues)() {
		s := m.queues.get(q.Queue)
		if s != m.queues.overflow {
			m.reportQueue(o, s, &q)
			continue
		}
		// A gauge keeps only its last value, so sum the overflow queues first.
		overflowed = true
		overflow.Scheduled += q.Scheduled
		overflow.Ready += q.Ready
		overflow.Assigned += q.Assigned
		overflow.Running += q.Running
		overflow.OldestAge = max(overflow.OldestAge, q.OldestAge)
		overflow.BehindKeyAge = max(overflow.BehindKeyAge, q.BehindKeyAge)
		overflow.UpcomingRuns += q.UpcomingRuns
		overflow.UpcomingPeak += q.UpcomingPeak
		overflow.UpcomingWork += q.UpcomingWork
		overflow.MayHold = overflow.MayHold || q.MayHold
		overflow.Held += q.Held
		overflow.HeldKeys += q.HeldKeys
		overflow.OverdueHolds += q.OverdueHolds
	}
	if overflowed {
		m.reportQueue(o, m.queues.overflow, &overflow)
	}
	return nil
}

func (m *metricRegistry) reportNodes(o metric.Observer) {
	peers := m.nodesCallback.Load()
	if peers == nil || *peers == nil {
		return
	}
	for _, n := range (*peers)() {
		s := m.nodes.get(n.Node)
		o.ObserveFloat64(m.nodeContactAge, n.Contact.Seconds(), s.observeOptions...)
		if n.Clock {
			o.ObserveFloat64(m.clockOffset, n.Offset.Seconds(), s.observeOptions...)
			o.ObserveFloat64(m.clockDrift, n.Drift, s.observeOptions...)
		}
	}
}

func (m *metricRegistry) reportQueue(o metric.Observer, s *queueMetricAttributes, q *QueueGauge) {
	for state, n := range [...]int{q.Scheduled, q.Ready, q.Assigned, q.Running} {
		o.ObserveInt64(m.queueDepth, int64(n), s.depth[state]...)
	}
	o.ObserveFloat64(m.queueOldestAge, max(q.OldestAge, 0).Seconds(), s.age...)
	o.ObserveFloat64(m.oldestDueAge, max(q.OldestAge, q.BehindKeyAge, 0).Seconds(), s.age...)
	o.ObserveFloat64(m.upcomingRuns, float64(q.UpcomingRuns), s.age...)
	o.ObserveFloat64(m.upcomingPeak, float64(q.UpcomingPeak), s.age...)
	o.ObserveFloat64(m.upcomingWork, q.UpcomingWork.Seconds(), s.age...)
	if q.MayHold {
		o.ObserveFloat64(m.queueHeld, float64(q.Held), s.age...)
		o.ObserveFloat64(m.heldKeys, float64(q.HeldKeys), s.age...)
		o.ObserveFloat64(m.overdueHolds, float64(q.OverdueHolds), s.age...)
	}
}
