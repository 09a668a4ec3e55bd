package dispatch

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A schedule's next tick must be recomputed when the wall clock steps back, when one of
// its calendars changes, or when a clock step moves an interval's start or end time.

// stepBack is how far (ns) the wall clock may shift against the monotonic clock, in
// either direction, before the shift counts as a clock jump.
const stepBack = int64(time.Second)

func stepped(offset, seen int64) bool { return offset < seen-stepBack || offset > seen+stepBack }

// followClock updates the schedules if the wall clock has jumped since the last
// call. It reports whether the jump was backward, in which case the caller must set
// the runs' wall-clock timers again. A forward jump needs no reset, because the
// timers that it passed are now due.
func (a *timerQueue) followClock(e *logEntryBuilder) (back bool) {
	offset, before := e.wall-e.elapsed, a.offset
	a.offset = offset
	if !stepped(offset, before) {
		return false
	}
	a.cfg.Logger.Warn("system clock jumped", keyBy, time.Duration(offset-before))

	back = offset < before
	if back {
		a.turnBack(e)
	}
	for sc := range e.st.Limited() {
		a.triggers.forget(sc.Number)
		a.recompute(sc)
	}
	return back
}

// turnBack handles a backward jump of the wall clock. It clears all wall-clock
// timers and sets the schedules' timers again. It also queues those schedules to
// have their next tick recomputed, since an earlier tick may now lie ahead.
func (a *timerQueue) turnBack(e *logEntryBuilder) {
	a.held = slices.DeleteFunc(a.held, func(h deferredTick) bool { return h.clock == store.Wall })
	a.wheels[store.Wall].Reset(e.wall)
	a.ticks.clearClock(store.Wall)

	for t := range e.st.Armed() {
		if t.Clock != store.Wall {
			continue
		}
		if a.schedules.armed(t.Number) != deciding {
			a.setTick(e.st, t)
		}
		a.toRecompute = append(a.toRecompute, t.Number)
	}
	for sc := range e.st.Awake() {
		if sc.Trigger.TickClock() != store.Wall || sc.Paused || sc.Next == 0 {
			continue
		}
		if queried := a.queries.get(sc.Number, QueryNext); queried != nil {
			queried.outdated = true // it was evaluated for a later time
		}
		if a.schedules.armed(sc.Number) != deciding {
			a.schedules.arm(sc.Number, 0)
			a.armTick(e.st, sc)
		}
		a.toRecompute = append(a.toRecompute, sc.Number)
	}
}

func (a *timerQueue) recompute(sc *store.Schedule) {
	a.toRecompute = append(a.toRecompute, sc.Number)
}

// mayRecompute reports whether any schedule is ready to have its next tick
// recomputed. A schedule with an uncommitted command is not ready.
func (a *timerQueue) mayRecompute() bool {
	return slices.ContainsFunc(a.toRecompute, func(number uint64) bool { return a.schedules.armed(number) != deciding })
}

// recomputeAll recomputes the next tick of each schedule in a.toRecompute and adds
// the changes to e, the Raft log entry being built. Ticks already due are not changed.
// A schedule whose last change has not committed stays in a.toRecompute for a later call.
func (a *timerQueue) recomputeAll(e *logEntryBuilder) {
	if len(a.toRecompute) == 0 {
		return
	}

	m := new(store.Rearm)
	left := a.toRecompute[:0]
	for _, number := range a.toRecompute {
		if a.schedules.armed(number) == deciding || len(m.Ticks) == maxDecisions.Get() {
			left = append(left, number)
			continue
		}
		sc := numberedSchedule(e.st, number)
		if sc == nil || sc.Next != 0 && sc.Next <= e.on(sc.Trigger.TickClock()) {
			continue
		}
		if next, ok := a.nextTick(e, sc); ok && next != sc.Next {
			m.Ticks = append(m.Ticks, rearmed(e.st, sc, next))
		}
	}
	a.toRecompute = left

	if len(m.Ticks) > 0 {
		e.add(store.Command{Kind: store.KindRearm, Rearm: m})
	}
}

func rearmed(st *store.State, sc *store.Schedule, next int64) store.RearmTick {
	return store.RearmTick{Schedule: sc.ID, Version: sc.Version, Armed: sc.Next, Next: next, Calendars: st.CalendarsOf(sc)}
}

// rearmRejected recovers after the store rejects m, a command that changes when some
// schedules next fire. A schedule that was waiting for m has no timer and would stall.
// rearmRejected sets a new timer for that schedule's unchanged next tick.
func (a *timerQueue) rearmRejected(st *store.State, m *store.Rearm) {
	for i := range m.Ticks {
		t := &m.Ticks[i]
		if sc := st.Schedule(t.Schedule); sc != nil && sc.Next == t.Armed && a.schedules.armed(sc.Number) == deciding {
			a.armAgain(st, sc)
		}
	}
}

// nextTick returns the schedule's next tick not yet run or skipped, or false if the
// trigger cannot be evaluated yet.
func (a *timerQueue) nextTick(e *logEntryBuilder, sc *store.Schedule) (int64, bool) {
	if a.triggers.isCustom(sc) {
		result := a.await(e.st, sc, QueryNext)
		if result == nil {
			return 0, false
		}
		a.queries.drop(sc.Number, QueryNext)
		return result.Next, true
	}

	rule, err := a.triggers.rule(e.st, sc)
	if err != nil {
		return 0, false
	}
	if sc.Trigger.TickClock() == store.Elapsed {
		return nextIntervalTick(rule, sc, e.elapsed), true
	}
	return nextUndecided(rule, sc, e.wall), true
}

// nextIntervalTick returns the next tick of an interval schedule whose start or end
// time moved. It keeps sc.Next if that is still valid.
func nextIntervalTick(rule CompiledTrigger, sc *store.Schedule, now int64) int64 {
	every := sc.Trigger.Every
	switch {
	case sc.Trigger.Kind == store.TriggerAfterAll: // driven by other schedules
		return sc.Next
	case sc.Trigger.Kind == store.TriggerDelay && len(sc.Live) > 0: // computed when its runs finish
		return sc.Next
	case sc.Next != 0 && sc.Next <= now+every && rule.Next(sc.Next-every) == sc.Next:
		return sc.Next
	}
	return rule.Next(now)
}

// recentCalendarChange is how far back (ns) a new leader looks for calendar changes
// that the previous leader may not have processed.
const recentCalendarChange = int64(10 * time.Minute)

// followCalendars recomputes the next tick of schedules that use a recently changed
// calendar. The previous leader may have stopped before doing so.
func (a *timerQueue) followCalendars(st *store.State) {
	for _, c := range st.Calendars() {
		if c.Changed > st.Meta().Wall-recentCalendarChange {
			a.calendarSet(st, c.Name)
		}
	}
}

// calendarSet handles a change to the named calendar. It recomputes the next tick of
// each schedule that skips the calendar's dates.
func (a *timerQueue) calendarSet(st *store.State, name string) {
	for sc := range st.SchedulesWithout(name) {
		if a.triggers.forget(sc.Number) { // timers that fired while it failed to compile are gone
			a.disarm(sc.Number)
			a.armTick(st, sc)
			a.armWait(st, sc, st.Meta().Elapsed)
		}
		a.queries.invalidate(sc.Number)
		a.recompute(sc)
	}
}

// checkCalendars recomputes a schedule's next tick if the one in put is stale, because
// an exclusion calendar changed between building the command and applying it.
func (a *timerQueue) checkCalendars(st *store.State, put *store.PutSchedule) {
	if put.Calendars == st.CalendarsOf(&put.Schedule) {
		return
	}
	if sc := st.Schedule(put.Schedule.ID); sc != nil {
		a.recompute(sc)
	}
}
