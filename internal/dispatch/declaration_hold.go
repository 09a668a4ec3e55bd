package dispatch

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// maxDeclarationHold limits how long, in ns, a leader that is slow to start delays ticks.
const maxDeclarationHold = int64(30 * time.Second)

// A declarationHold keeps a node that leads while it is still starting from deciding the missed
// ticks of declared schedules, because it may be about to declare another catch-up policy.
//
// The ticks of all other schedules wait too, or their runs would go first. The timers just stay in
// their lanes, so the cost does not depend on their number. When it ends, a [tickOrder] sorts
// them. A process holds ticks at most once.
type declarationHold struct {
	since, until int64 // elapsed ns; 0 before the hold
	active       bool
	over         bool // no hold may begin

	// All by schedule number.
	urgent map[uint64]*store.Schedule // to decide in this entry, by the policy of this definition
	exempt map[uint64]bool            // were urgent
	parked map[uint64]deferredTick    // the places of schedules whose timers were popped

	outdated map[string]uint64 // see [Dispatcher.KeepHeld]
}

// delay returns how long (ns) ticks were held, for those that would be decided at the given time
// if they did not wait behind others.
func (h *declarationHold) delay(elapsed int64) int64 {
	if h.until == 0 || elapsed > h.until+missedAfter {
		return 0
	}
	return max(min(elapsed, h.until)-h.since, 0)
}

// MayHold reports whether ticks can still wait for the node's declarations.
func (d *Dispatcher) MayHold() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return !d.timers.startup.over
}

// KeepHeld takes the stored declaration sums, by schedule ID, that the node is about to replace
// or prune. While a schedule has that sum, the put of another does not release its ticks.
func (d *Dispatcher) KeepHeld(outdated map[string]uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.timers.startup.outdated = outdated
}

// Declared tells the dispatcher that the node has stored its declarations. It reports whether
// ticks have waited for that. The next log entry begins to decide them.
func (d *Dispatcher) Declared() (held bool) {
	d.mu.Lock()
	defer d.mu.Unlock()

	h := &d.timers.startup
	h.over = true
	if !h.active {
		return false
	}
	h.until = min(h.until, d.cfg.now().elapsed)
	d.wakeUp()
	return d.leading
}

// beginHold starts the hold if the node is starting and a declared schedule has missed a tick.
func (a *timerQueue) beginHold(e *logEntryBuilder) {
	h := &a.startup
	if h.over || h.active || a.cfg.HoldsForDeclarations == nil {
		return
	}
	if !a.ticks.hasMissedDeclared(e.clockReading) || !a.cfg.HoldsForDeclarations(e.st) {
		return
	}
	*h = declarationHold{
		since: e.elapsed, until: e.elapsed + maxDeclarationHold, active: true, outdated: h.outdated,
		urgent: make(map[uint64]*store.Schedule), exempt: make(map[uint64]bool), parked: make(map[uint64]deferredTick),
	}
}

// catchUpBefore keeps put from replacing a trigger whose ticks are held, which could drop them.
// The put is rejected, the same entry decides the ticks, and the caller sends it again.
func (a *timerQueue) catchUpBefore(e *logEntryBuilder, put *store.PutSchedule) {
	a.beginHold(e)
	if !a.startup.active && len(a.returning.waiting) == 0 {
		return
	}
	def := &put.Schedule
	sc := e.st.Schedule(def.ID)
	if sc == nil || !hasDueTick(e, sc) || a.startup.exempt[sc.Number] || store.KeepsTick(sc, def) {
		return
	}
	if ignored := put.Again(sc) || def.App == sc.App && def.Gen < sc.Gen; ignored {
		return
	}
	forWorker := a.returning.holds(sc)
	if !forWorker && !a.startup.active {
		return
	}

	put.Keep = true
	if sc.Declared == 0 && put.Declared == 0 { // no deploy changes it, so it waits only for the order
		def = sc
	}
	if forWorker {
		a.returning.decideForPut(sc, def, e.elapsed)
		return
	}
	a.startup.urgent[sc.Number] = def
}

func hasDueTick(e *logEntryBuilder, sc *store.Schedule) bool {
	return !sc.Paused && sc.Next != 0 && sc.Next <= e.on(sc.Trigger.TickClock())
}

// updateHold begins the hold, decides the ticks that a put waits for, and ends the hold when its
// time has come. It reports whether e may decide ticks that were held.
func (a *timerQueue) updateHold(e *logEntryBuilder) (released bool) {
	a.beginHold(e)
	h := &a.startup
	if !h.active {
		return false
	}

	released = len(h.urgent) > 0
	a.decideUrgent(e)
	if !h.over && e.elapsed < h.until {
		return released
	}

	for _, number := range slices.Sorted(maps.Keys(h.parked)) {
		if sc := a.armedSchedule(e.st, number); sc != nil {
			a.disarm(number)
			a.armTick(e.st, sc)
		}
	}
	*h = declarationHold{since: h.since, until: h.until, over: true}
	return true
}

// decideUrgent decides the ticks that a put waits for, and those that must run before them.
func (a *timerQueue) decideUrgent(e *logEntryBuilder) {
	h := &a.startup
	var decided []deferredTick
	for _, number := range slices.Sorted(maps.Keys(h.urgent)) {
		h.exempt[number] = true
		if sc := a.armedSchedule(e.st, number); sc != nil {
			sc = withCatchUpOf(sc, h.urgent[number])
			decided = append(decided, a.placeOf(e, sc, true))
			a.decideTick(e, sc)
		}
	}
	clear(h.urgent)

	for _, tick := range decided {
		a.decideBefore(e, e.elapsedAt(tick.clock, tick.due))
	}
}

// decideBefore decides the held schedules whose place precedes the given elapsed time.
// A hold examines one log entry's worth of schedules, so that a put never waits for a burst.
func (a *timerQueue) decideBefore(e *logEntryBuilder, before int64) {
	parked := a.startup.parked
	for q := range a.ticks.all() {
		until := before - e.elapsed + e.on(q.clock) - 1
		for len(parked) < maxDecisions.Get() && q.hasDue(until) {
			t := q.pop()
			if a.schedules.armed(t.number) != t.due {
				a.stale-- // the tick was decided or moved
			} else if sc := numberedSchedule(e.st, t.number); sc != nil {
				parked[t.number] = a.placeOf(e, sc, sc.Declared == 0)
			}
		}
	}

	for _, number := range slices.Sorted(maps.Keys(parked)) {
		tick := parked[number]
		if e.elapsedAt(tick.clock, tick.due) >= before {
			continue
		}
		sc := a.armedSchedule(e.st, number)
		if sc == nil || !hasDueTick(e, sc) || sc.Next > tick.due {
			continue
		}
		if sum, listed := a.startup.outdated[sc.ID]; !listed || sum != sc.Declared {
			a.decideTick(e, sc)
		}
	}
}

// placeOf returns the due tick that gives sc its place among the held schedules. That is the first
// to run if its catch-up policy is final, and otherwise the last. Of a custom trigger, only the
// first is known.
func (a *timerQueue) placeOf(e *logEntryBuilder, sc *store.Schedule, final bool) deferredTick {
	tick := deferredTick{sc.Trigger.TickClock(), sc.Next, sc.ID}
	if a.triggers.isCustom(sc) {
		return tick
	}
	rule, err := a.triggers.rule(e.st, sc)
	if err != nil {
		return tick
	}

	now := e.on(tick.clock)
	tick.due = rule.Last(sc.Next, now)
	if final {
		complete := *sc
		complete.Spec = e.st.RunOptions(sc.Spec, e.elapsed)
		first, _ := firstToRun(rule, &complete, tick.due, now, true)
		tick.due = cmp.Or(first, tick.due)
	}
	return tick
}

// armedSchedule returns a schedule if its next tick is still to be proposed, or else nil.
func (a *timerQueue) armedSchedule(st *store.State, number uint64) *store.Schedule {
	if at := a.schedules.armed(number); at == 0 || at == deciding {
		return nil
	}
	return numberedSchedule(st, number)
}

// withCatchUpOf returns a copy of sc with the settings of def that select missed ticks.
func withCatchUpOf(sc, def *store.Schedule) *store.Schedule {
	n := *sc
	n.CatchUp, n.MaxAge, n.MaxCount = def.CatchUp, def.MaxAge, def.MaxCount
	if def.Spec != nil && def.Spec.ExpireAfter != sc.Spec.ExpireAfter {
		n.Spec = sc.Spec.Copy()
		n.Spec.ExpireAfter = def.Spec.ExpireAfter
	}
	return &n
}
