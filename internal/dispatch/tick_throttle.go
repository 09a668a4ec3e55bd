package dispatch

import (
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// A tickThrottle keeps ticks from exhausting memory. A due tick takes 16 bytes as a timer, and
// up to 2 kB once it has created its run. While memory is short, the throttle therefore limits
// how many more pending runs the ticks of each [tickClass] may create. The other ticks are
// postponed until those runs start, or memory is available again.
//
// Each class has its own limit, so ticks whose runs can start do not wait behind ticks whose
// runs cannot. Rejecting schedules instead would break the many setups whose ticks are never
// pending together. The zero value is ready.
type tickThrottle struct {
	short     bool
	nextCheck int64 // of memory and of admitted, elapsed ns

	admitted []admittedTick    // since memory became short, in the order of their next check
	pending  map[tickClass]int // counts admitted

	backlogs []*tickBacklog // none is empty
	byClass  map[tickClass]*tickBacklog
}

// A tickClass is the ticks of one task and priority: all of them, those in one queue, or those
// of one tenant in that queue.
type tickClass struct {
	task, queue, tenant string
	priority            store.Priority
	limit               *threshold.Limit
}

// An admittedTick may still have a pending run.
type admittedTick struct {
	schedule uint64
	spec     *store.Spec
}

// A tickBacklog holds the ticks that were postponed because their class was at its limit.
type tickBacklog struct {
	class tickClass
	ticks tickHeap
}

// The limits are nested, so that a blocked tenant or queue leaves room for the others.
var (
	maxTenantTicks = threshold.New(1000, 2)
	maxQueueTicks  = threshold.New(5000, 10)
	maxTaskTicks   = threshold.New(10_000, 20)
)

// Fractions of the memory limit; see [Dispatcher.ticksExhaustMemoryLocked].
const (
	throttledMemory = 0.8 // below the level at which backpressure rejects all runs
	exhaustedMemory = 0.95
	minTickMemory   = 0.1
)

const (
	throttleInterval = int64(100 * time.Millisecond)
	maxTickChecks    = 1000 // per interval
	tickRunBytes     = 2000 // a pending run with its own tenant, and its decoded schedule
)

func tickClassesOf(s *store.Spec) [3]tickClass {
	return [3]tickClass{
		{s.Task, s.Queue, s.Tenant, s.Priority, maxTenantTicks},
		{s.Task, s.Queue, "", s.Priority, maxQueueTicks},
		{s.Task, "", "", s.Priority, maxTaskTicks},
	}
}

// updateThrottle measures memory, and replaces the ticks whose runs have started with postponed ones.
func (d *Dispatcher) updateThrottle(e *logEntryBuilder) {
	t := &d.timers.throttle
	if d.cfg.MemoryUsage == nil || e.elapsed < t.nextCheck {
		return
	}
	t.nextCheck = e.elapsed + throttleInterval
	t.short = d.ticksExhaustMemoryLocked(e)
	if !t.short {
		t.admitted, t.pending = nil, nil
	}

	for range min(len(t.admitted), maxTickChecks) {
		tick := t.admitted[0]
		t.admitted = t.admitted[1:]
		if d.timers.lastTickPending(e.st, tick.schedule) {
			t.admitted = append(t.admitted, tick)
		} else {
			t.count(tick.spec, -1)
		}
	}
	d.timers.resumeTicks(e.st)
}

// ticksExhaustMemoryLocked reports whether ticks must be throttled. That is a last resort, because
// a postponed tick can be missed, unlike a pending run. So it is false if the due ticks fit,
// and if ticks take so little of the memory that postponing them would not save the node.
func (d *Dispatcher) ticksExhaustMemoryLocked(e *logEntryBuilder) bool {
	due := d.timers.countDueTicks(e.clockReading)
	if due == 0 && !d.timers.throttle.short {
		return false
	}

	forecast := d.memoryByHourLocked(e.st, e.clockReading, 1) // the next hour may be about to begin
	growth := forecast.peak()
	usageWith := func(ticks int) float64 { return d.cfg.MemoryUsage(growth + uint64(ticks)*tickRunBytes) }
	used := usageWith(0)
	if used < throttledMemory || usageWith(due) < exhaustedMemory {
		return false
	}

	activeSchedules := min(e.st.Live()+due, e.st.NumSchedules()) // an upper bound
	return usageWith(activeSchedules)-used >= minTickMemory
}

// countDueTicks counts the ticks that are postponed, or due by the end of this minute.
func (a *timerQueue) countDueTicks(now clockReading) (n int) {
	for q := range a.ticks.all() {
		n += q.countThroughMinute(now.on(q.clock) + releaseAhead)
	}
	for _, b := range a.throttle.backlogs {
		n += len(b.ticks)
	}
	return n
}

// lastTickPending reports whether a schedule's latest run is pending or about to be created.
func (a *timerQueue) lastTickPending(st *store.State, number uint64) bool {
	sc := numberedSchedule(st, number)
	switch {
	case sc == nil:
		return false
	case a.schedules.armed(number) == deciding:
		return true
	case len(sc.Live) == 0:
		return len(sc.Waiting) > 0
	}
	r := st.LiveRun(sc.Live[len(sc.Live)-1])
	return r != nil && r.Brief().State == store.Scheduled
}

func (t *tickThrottle) count(spec *store.Spec, n int) {
	if t.pending == nil {
		t.pending = make(map[tickClass]int)
	}
	for _, class := range tickClassesOf(spec) {
		t.pending[class] += n
		if t.pending[class] == 0 {
			delete(t.pending, class)
		}
	}
}

func (t *tickThrottle) atLimit(class tickClass) bool { return t.pending[class] >= class.limit.Get() }

// admitTick reports whether the next tick of sc may be decided now, and otherwise postpones it.
func (a *timerQueue) admitTick(e *logEntryBuilder, sc *store.Schedule) bool {
	// A tick that yields to a run adds none, and its outcome depends on when it is decided.
	// The evaluation of a custom trigger would count the delay as an outage. Declared
	// schedules are few, and never wait behind those of customers; see [lane].
	t := &a.throttle
	if !t.short || sc.Declared != 0 || mayQueue(e.st, sc) || a.triggers.isCustom(sc) {
		return true
	}

	spec := e.st.RunOptions(sc.Spec, e.elapsed)
	for _, class := range tickClassesOf(spec) {
		if t.atLimit(class) {
			t.backlogOf(class).ticks.push(tickTimer{sc.Next, sc.Number})
			return false
		}
	}
	t.admitted = append(t.admitted, admittedTick{sc.Number, spec})
	t.count(spec, +1)
	return true
}

func (t *tickThrottle) backlogOf(class tickClass) *tickBacklog {
	if t.byClass == nil {
		t.byClass = make(map[tickClass]*tickBacklog)
	}
	if t.byClass[class] == nil {
		t.byClass[class] = &tickBacklog{class: class}
		t.backlogs = append(t.backlogs, t.byClass[class])
	}
	return t.byClass[class]
}

// resumeTicks sets the timers of as many postponed ticks as their classes have room for. They
// are overdue, so they precede newer ticks in their lanes.
func (a *timerQueue) resumeTicks(st *store.State) {
	t := &a.throttle
	for _, b := range t.backlogs {
		room := b.class.limit.Get() - t.pending[b.class]
		for range min(room, len(b.ticks), maxTickChecks) {
			a.resumeTick(st, b.ticks.pop())
		}
		if len(b.ticks) == 0 {
			delete(t.byClass, b.class)
		}
	}
	t.backlogs = slices.DeleteFunc(t.backlogs, func(b *tickBacklog) bool { return len(b.ticks) == 0 })
}

// resumeTick sets a timer again that was popped without a decision.
func (a *timerQueue) resumeTick(st *store.State, tick tickTimer) {
	if a.schedules.armed(tick.number) != tick.due {
		a.stale-- // the tick was decided or moved
	} else if sc := numberedSchedule(st, tick.number); sc != nil {
		a.setTick(st, store.Armed{ID: sc.ID, Number: sc.Number, Tick: tick.due, Clock: sc.Trigger.TickClock()})
	}
}

// dropTimers forgets the postponed ticks, before the timers of all schedules are set again.
func (t *tickThrottle) dropTimers() { t.backlogs, t.byClass = nil, nil }

// timers yields the postponed ticks in no order. Some may be stale.
func (t *tickThrottle) timers() iter.Seq[tickTimer] {
	return func(yield func(tickTimer) bool) {
		for _, b := range t.backlogs {
			for _, tick := range b.ticks {
				if !yield(tick) {
					return
				}
			}
		}
	}
}

// PostponedTicks counts by task the due ticks that wait for memory, including some whose
// schedules have changed since. It is empty on a follower.
func (d *Dispatcher) PostponedTicks() map[string]int {
	d.mu.Lock()
	defer d.unlockQuery()
	byTask := make(map[string]int)
	for _, b := range d.timers.throttle.backlogs {
		byTask[b.class.task] += len(b.ticks)
	}
	return byTask
}
