package dispatch

import (
	"github.com/escapement-go/scheduler/store"
)

// maxStarts limits how many of a schedule's queued ticks one command turns into runs.
const maxStarts = 16

// mayStart reports whether the overlap policy of sc lets a run start from its backlog.
func mayStart(st *store.State, sc *store.Schedule) bool {
	return sc.Room() > 0 && len(stoppingIn(st).BlockingSchedule(sc)) == 0
}

// armWait sets a timer for starting the next run in schedule sc's backlog, or clears the
// timer if no run may start now. elapsed is the current monotonic time, in ns.
func (a *timerQueue) armWait(st *store.State, sc *store.Schedule, elapsed int64) {
	at, armed := a.waits[sc.Number]
	if !mayStart(st, sc) {
		if armed {
			a.disarmWait(sc.Number)
		}
		return
	}
	due := elapsed
	if next := sc.Waiting[0].At; next > elapsed {
		due = next + releaseAhead - gather // offset so that the loop wakes exactly at next
	}
	if armed && at != deciding && at <= due {
		return
	}
	a.disarmWait(sc.Number)
	a.waits[sc.Number] = due
	a.wheels[store.Elapsed].Set(due, scheduleTimer(sc.Number, startDue))
}

// disarmWait invalidates the timer that starts a schedule's queued runs.
func (a *timerQueue) disarmWait(number uint64) {
	if at, armed := a.waits[number]; armed && at != deciding {
		a.stale++
	}
	delete(a.waits, number)
	delete(a.overQuota, number)
}

// freed lets r's schedule start its next queued run, now that r has finished.
func (a *timerQueue) freed(st *store.State, r *store.Run) {
	if r.More == nil || r.More.Schedule == "" {
		return
	}
	if sc := st.Schedule(r.More.Schedule); sc != nil && len(sc.Waiting) > 0 {
		a.armWait(st, sc, st.Meta().Elapsed)
	}
}

// start adds a command to e that starts the first tick or run waiting in a schedule's
// backlog. It adds nothing if the timer is stale or that tick or run cannot start yet.
func (a *timerQueue) start(e *logEntryBuilder, number uint64, due int64) {
	if a.waits[number] != due {
		a.stale-- // it has been decided, or moved
		return
	}
	delete(a.waits, number)
	delete(a.overQuota, number)

	sc := numberedSchedule(e.st, number)
	if sc == nil || !mayStart(e.st, sc) {
		return
	}

	if a.schedules.armed(number) == deciding && sc.Waiting[0].Kind > store.WaitQueued {
		return // the tick goes first, and applying it rearms this timer
	}
	if sc.Waiting[0].At > e.elapsed { // an earlier start has moved its time
		a.armWait(e.st, sc, e.elapsed)
		return
	}

	if a.deferOverQuota(e, sc) {
		return
	}

	rule, queried := a.startRule(e, sc)
	if rule == nil {
		if queried {
			a.waits[number] = due // resume sets the timer
		}
		return
	}

	e.decisions++
	a.waits[number] = deciding
	if w := &sc.Waiting[0]; w.Kind == store.WaitMissed && e.tickOrder.admits(e, sc) {
		e.tickOrder.placeNext(e, sc.TriggerOf(w).TickClock(), w.From)
	}
	e.add(store.Command{Kind: store.KindStart, Start: a.startCommand(e, rule, sc)})
}

// startRule returns the trigger that yields the tick times of sc.Waiting[0], the oldest
// range of ticks in the schedule's backlog. rule is nil if the trigger is unavailable.
// queried is true for a custom trigger, which is evaluated asynchronously.
func (a *timerQueue) startRule(e *logEntryBuilder, sc *store.Schedule) (rule CompiledTrigger, queried bool) {
	w := &sc.Waiting[0]
	if w.From == w.To { // a run, or a single tick
		return fixedTimesTrigger{w.From}, false
	}
	if w.Since == 0 && !a.triggers.isCustom(sc) {
		rule, err := a.triggers.rule(e.st, sc)
		if err != nil {
			return nil, false
		}
		return rule, false
	}

	// The trigger may have changed since the ticks were queued.
	then := *sc
	then.Trigger = *sc.TriggerOf(w)
	if !a.triggers.isCustom(&then) {
		rule, err := a.cfg.Compile(e.st, &then)
		if err != nil {
			a.cfg.Logger.Error("cannot evaluate trigger; the schedule's queued runs cannot start", keySchedule, sc.ID, keyError, err)
			return nil, false
		}
		return rule, false
	}
	result := a.await(e.st, &then, QueryStarts)
	if result == nil {
		return nil, true // the result has not arrived yet
	}
	return fixedTimesTrigger(result.Ticks), true
}

// startCommand builds the command that starts a schedule's oldest queued runs.
func (a *timerQueue) startCommand(e *logEntryBuilder, rule CompiledTrigger, sc *store.Schedule) *store.StartCommand {
	w := sc.Waiting[0]
	c := &store.StartCommand{Schedule: sc.ID, Wait: w}
	if w.Kind.OfRun() {
		c.Ticks = []store.RunNow{{Run: w.Run, Limit: a.triggers.limit(e, sc, 0)}}
		return c
	}

	n := min(sc.Room(), maxStarts)
	if w.Pace > 0 {
		n = 1
	}

	then := *sc
	then.Trigger = *sc.TriggerOf(&w)

	at, limit := w.From, a.triggers.limit(e, sc, 0)
	for at != 0 && at <= w.To && len(c.Ticks) < n {
		start := store.RunNow{Nominal: at, Run: a.mint(sc.ID, at), Limit: limit}
		if w.Kind == store.WaitBackfill || a.triggers.lacksPeriodStart(e, sc) {
			start.Before = a.triggers.before(e.st, &then, nil, at)
		}
		c.Ticks = append(c.Ticks, start)
		at = rule.Next(at)
	}

	if at != 0 && at <= w.To {
		c.Left = at
	}
	return c
}

// startRejected handles the rejection of c, a command to start runs from a schedule's
// backlog. It sets a timer to retry, unless c was invalid.
func (a *timerQueue) startRejected(st *store.State, c *store.StartCommand, res *store.Result) {
	sc := st.Schedule(c.Schedule)
	if sc == nil || a.waits[sc.Number] != deciding {
		return
	}
	delete(a.waits, sc.Number)
	if res.Code == store.CodeInvalid { // a retry would fail too
		a.cfg.Logger.Error("cannot start the schedule's queued runs: the store rejected the start command as invalid", keySchedule, sc.ID)
		return
	}
	a.armWait(st, sc, st.Meta().Elapsed)
}
