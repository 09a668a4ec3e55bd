package dispatch

import (
	"cmp"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A workerHold makes a new leader postpone its decision on the missed ticks of schedules that
// remote workers declare, because a reconnecting worker may declare a different catch-up policy. A
// worker stores its declarations before it attaches, so the policy is final once it has attached.
//
// Unlike a [declarationHold], it holds only ticks whose runs could not start anyway. The hold must
// not change the outcome for an unchanged schedule, so a tick is released as soon as:
//   - a worker has a handler for its task;
//   - its schedule's next tick is about to be due, and could supersede it;
//   - a later tick without a worker is decided, whose run would go first;
//   - the leader's term is maxDeclarationHold old, since an autoscaler may wait for a pending run.
type workerHold struct {
	until int64 // elapsed ns

	ticks   map[uint64]*heldTick // by schedule number; includes the released ones
	waiting map[string]int       // number of unreleased entries in ticks, by task
	nextDue int64                // earliest deadline of the unreleased entries, elapsed ns
	passed  int64                // latest heldTick.place decided without a worker

	// These are valid for one log entry.
	handled  map[string]bool // by task
	released bool
}

// A heldTick describes the missed ticks of one schedule. Its times are elapsed ns, except for armed.
type heldTick struct {
	armed int64 // [store.Schedule].Next
	task  string
	place int64 // position in the order of decisions; see [timerQueue.placeOf]

	since, until int64 // start and deadline of the hold; a release sets until to now
	released     bool
	replacement  *store.Schedule // the new definition, if a put is waiting for the decision
}

// of returns the hold of the armed tick of sc, or nil.
func (h *workerHold) of(sc *store.Schedule) *heldTick {
	if t := h.ticks[sc.Number]; t != nil && t.armed == sc.Next {
		return t
	}
	return nil
}

func (h *workerHold) holds(sc *store.Schedule) bool {
	t := h.of(sc)
	return t != nil && !t.released
}

// delay returns the time (ns) for which the armed tick of sc was held, or 0 if it is still held or
// never was.
func (h *workerHold) delay(sc *store.Schedule) int64 {
	if t := h.of(sc); t != nil && t.released {
		return t.until - t.since
	}
	return 0
}

// holdForWorker reports whether the due ticks of sc must wait for a worker. If not, it first
// decides the held ticks that must precede them.
func (a *timerQueue) holdForWorker(e *logEntryBuilder, sc *store.Schedule) bool {
	h := &a.returning
	if t := h.of(sc); t != nil { // its timer was set again
		return !t.released
	}
	idle := len(h.waiting) == 0
	if e.elapsed >= h.until || idle && sc.Declared == 0 {
		return false
	}
	spec := e.st.RunOptions(sc.Spec, e.elapsed)
	if a.isHandled(e.st, spec.Task) {
		return false
	}

	// While any tick is held, also hold the ticks of schedules that no worker declares, to preserve
	// their order.
	t := &heldTick{armed: sc.Next, task: spec.Task, place: a.finalPlace(e, sc), until: a.latestRelease(e, sc, spec)}
	byWorker := sc.Declaration != nil && sc.Declaration.ByWorker
	mayWait := t.until > e.elapsed && t.place >= h.passed && len(h.ticks) < maxDecisions.Get()
	if !mayWait || idle && !byWorker {
		a.releaseBefore(e, t.place)
		return false
	}

	queued := a.burst.delay(e.elapsed)
	t.since = e.elapsed - queued - a.startup.delay(e.elapsed-queued)
	if idle {
		h.waiting, h.nextDue = make(map[string]int), t.until
	}
	if h.ticks == nil {
		h.ticks = make(map[uint64]*heldTick)
	}
	if outdated := h.ticks[sc.Number]; outdated != nil {
		a.release(e, sc.Number, outdated)
	}
	h.ticks[sc.Number], h.nextDue = t, min(h.nextDue, t.until)
	h.waiting[t.task]++
	return true
}

// latestRelease returns the elapsed time until which the ticks of sc can be held without changing
// their outcome, or 0 if they cannot be held. spec holds the options of their runs.
func (a *timerQueue) latestRelease(e *logEntryBuilder, sc *store.Schedule, spec *store.Spec) int64 {
	clock := sc.Trigger.TickClock()
	now := e.on(clock)
	missed := now-sc.Next > missedAfter

	// A delay would count against ExpireAfter, which starts at the tick. In an ordered queue, it
	// would let later enqueues overtake the run.
	if !missed || spec.ExpireAfter > 0 || e.st.Queue(spec.Queue).Ordered || a.triggers.isCustom(sc) {
		return 0
	}
	rule, err := a.triggers.rule(e.st, sc)
	if err != nil {
		return 0
	}
	if next := tickAfter(rule, sc, now); next != 0 {
		return min(a.returning.until, e.elapsedAt(clock, next)-missedTickLead)
	}
	return a.returning.until
}

// missedTickLead is the time (ns) between the release of a schedule's held ticks and its next tick.
const missedTickLead = 10 * releaseAhead

// finalPlace returns the elapsed time of the first due tick of sc that its policy runs.
func (a *timerQueue) finalPlace(e *logEntryBuilder, sc *store.Schedule) int64 {
	tick := a.placeOf(e, sc, true)
	return e.elapsedAt(tick.clock, tick.due)
}

func (a *timerQueue) isAttached(task string) bool {
	return slices.ContainsFunc(a.ready.index.workers, func(w *workerState) bool { return w.tasks[task] })
}

// isHandled reports whether an attached worker or a live node has a handler for the task. A node
// counts as soon as it has a session, because its own worker attaches last. The result is cached
// for the current log entry.
func (a *timerQueue) isHandled(st *store.State, task string) bool {
	h := &a.returning
	handled, known := h.handled[task]
	if known {
		return handled
	}

	handled = a.isAttached(task)
	for ses := range st.Sessions() {
		if handled {
			break
		}
		handled = !ses.Worker && !ses.Ended && !ses.Stops && slices.Contains(ses.Tasks, task)
	}
	if h.handled == nil {
		h.handled = make(map[string]bool)
	}
	h.handled[task] = handled
	return handled
}

// decideForPut makes the next call of updateWorkerHold decide the held ticks of sc by the catch-up
// policy of def.
func (h *workerHold) decideForPut(sc, def *store.Schedule, elapsed int64) {
	t := h.of(sc)
	t.replacement, t.until, h.nextDue = def, elapsed, elapsed
}

// updateWorkerHold decides the held ticks that can wait no longer.
func (a *timerQueue) updateWorkerHold(e *logEntryBuilder) {
	h := &a.returning
	h.handled, h.released = nil, false
	if len(h.waiting) == 0 {
		if e.elapsed > h.until+missedAfter {
			h.ticks = nil
		}
		return
	}

	due := e.elapsed >= h.nextDue
	for task := range h.waiting {
		due = due || a.isHandled(e.st, task)
	}
	if !due {
		return
	}

	h.nextDue = h.until
	for _, number := range slices.Sorted(maps.Keys(h.ticks)) {
		switch t := h.ticks[number]; {
		case t.released:
		case a.isHandled(e.st, t.task):
			a.release(e, number, t)
		case e.elapsed >= t.until:
			a.releaseBefore(e, t.place)
			a.release(e, number, t)
		default:
			h.nextDue = min(h.nextDue, t.until)
		}
	}
}

// releaseBefore decides the held ticks that are ordered before place, and prevents such ticks from
// being held later.
func (a *timerQueue) releaseBefore(e *logEntryBuilder, place int64) {
	h := &a.returning
	if place <= h.passed {
		return
	}
	h.passed = place
	if len(h.waiting) == 0 {
		return
	}
	for _, number := range slices.Sorted(maps.Keys(h.ticks)) {
		if t := h.ticks[number]; t.place < place {
			a.release(e, number, t)
		}
	}
}

// release ends the hold t of the schedule with the given number. It then decides the schedule's
// ticks, unless the schedule was paused, deleted or rearmed during the hold.
func (a *timerQueue) release(e *logEntryBuilder, number uint64, t *heldTick) {
	if t.released {
		return
	}
	h := &a.returning
	t.released, t.until, h.released = true, e.elapsed, true
	h.waiting[t.task]--
	if h.waiting[t.task] == 0 {
		delete(h.waiting, t.task)
	}

	if sc := a.armedSchedule(e.st, number); sc != nil && !sc.Paused && sc.Next == t.armed {
		a.decideTick(e, withCatchUpOf(sc, cmp.Or(t.replacement, sc)))
	}
}
