package usage

import (
	"context"
	"sync/atomic"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

const (
	// pileUp is the number of retrying runs at which a schedule is reported.
	pileUp = 5

	// maxLiveChecked limits the runs that one tick examines. The oldest come first.
	maxLiveChecked = 32
)

// A Monitor finds probable mistakes in the log entries that a node applies. It thereby
// sees the calls of every interface and node, after their task's defaults were applied.
type Monitor struct {
	reporter *Reporter
	started  atomic.Bool
	queues   queueNameChecker
	keys     uniqueKeyChecker
	retries  immediateRetryChecker
}

// A RunFinder returns a stored run, which it may read from disk.
type RunFinder func(store.RunID) (*store.Run, error)

// NewMonitor returns a monitor that reports to r, or does nothing if r is nil.
func NewMonitor(r *Reporter, find RunFinder) *Monitor {
	return &Monitor{
		reporter: r, queues: queueNameChecker{reporter: r}, keys: uniqueKeyChecker{reporter: r, find: find},
		retries: immediateRetryChecker{reporter: r},
	}
}

// Start enables [Monitor.Applied]. spawn must call its argument on a goroutine that it owns.
func (m *Monitor) Start(spawn func(func(context.Context))) {
	if m.reporter == nil {
		return
	}
	m.keys.unread = make(chan collision, maxReadsPerSecond) // one entry may use a second's budget
	spawn(m.keys.readHolders)
	m.started.Store(true)
}

// Applied checks a log entry without blocking. The caller must hold the state's write lock.
func (m *Monitor) Applied(st *store.State, b *store.Batch, results []store.Result, events []store.Event) {
	// A node registers its tasks before it starts the monitor.
	for _, task := range storeops.Table.TaskChanges(st).Rescoped() {
		m.reporter.Effect(task, message.UsageKeysRescoped, task)
	}
	if !m.started.Load() {
		return
	}

	m.queues.use(st)
	for i := range events {
		switch e := &events[i]; e.Kind {
		case store.EventEnqueued:
			m.checkExpiry(st, e.Run)
			m.queues.check(e.Run.Spec)
			m.keys.checkRescoped(st, e.Run)
		case store.EventRescheduled, store.EventFinished:
			m.retries.check(st, e)
		case store.EventQueueSet:
			m.queues.update(e.Queue)
		case store.EventTick:
			m.checkRetries(st, e.Schedule, e.Tick)
		default:
		}
	}

	for i := range results {
		res := &results[i]
		if (res.Code == store.CodeUnique || res.Runs != nil) && b.Commands[i].Enqueue != nil {
			m.keys.check(st, b.Commands[i].Enqueue, res)
		}
	}
}

// checkExpiry warns of a new run whose delay outlasts its deadline to start.
func (m *Monitor) checkExpiry(st *store.State, r *store.Run) {
	if r.Spec.ExpireAfter == 0 || r.More == nil || r.More.ExpireAt == 0 || r.Due == store.Never {
		return
	}

	meta := st.Meta()
	now := meta.Elapsed
	if r.Clock == store.Wall {
		now = meta.Wall
	}
	if r.Due > now && r.Due-now > r.More.ExpireAt-meta.Elapsed {
		m.reporter.Effect(r.Spec.Task, message.UsageExpiresEarly, r.Spec.Task)
	}
}

// checkRetries warns of a tick that adds a run to several that are being retried.
func (m *Monitor) checkRetries(st *store.State, sc *store.Schedule, tick *store.Tick) {
	addsRun := tick.Outcome == store.TickRan && !tick.Backfill
	if !addsRun || sc.Overlap != store.OverlapAllow || len(sc.Live) < pileUp || !m.reporter.isNew(sc.ID, message.UsageRetriesPileUp) {
		return
	}

	retrying := 0
	for _, id := range sc.Live[:min(len(sc.Live), maxLiveChecked)] {
		// A long run that has recovered from a failure is running or suspended instead.
		if r := st.LiveRun(id); r != nil && r.Brief().State == store.Scheduled && r.Failing().Runs > 0 {
			retrying++
		}
	}
	if retrying >= pileUp {
		m.reporter.Effect(sc.ID, message.UsageRetriesPileUp, sc.ID, pileUp)
	}
}
