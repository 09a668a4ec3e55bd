package dispatch

import (
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// deciding marks a schedule that is waiting for Raft to apply a command, such as one
// that fires a tick. It is stored in place of the due time of the schedule's timer.
const deciding = int64(-1 << 63)

// A deferredTick is a schedule's tick that is set aside until it is actually due.
// The leader usually chooses to run or skip a tick slightly ahead of time. That is too
// soon if, for example, overlap is forbidden and the previous run might still finish.
type deferredTick struct {
	clock    store.Clock
	due      int64
	schedule string
}

func (a *timerQueue) armTick(st *store.State, sc *store.Schedule) {
	if a.schedules.armed(sc.Number) == sc.Next && !sc.Paused {
		return
	}
	a.disarm(sc.Number)
	if sc.Paused || sc.Next == 0 {
		return
	}
	a.setTick(st, store.Armed{ID: sc.ID, Number: sc.Number, Tick: sc.Next, Clock: sc.Trigger.TickClock()})
	if a.triggers.isCustom(sc) {
		a.query(st, sc, QueryTick) // prefetch the result
	}
}

func (a *timerQueue) setTick(st *store.State, t store.Armed) {
	a.summaries = st.Attention()
	a.schedules.arm(t.Number, t.Tick)
	a.ticks.set(a.ticks.laneOf(st, t.Number), t)
}

// changeLane sets a second timer for the tick of an edited schedule, which may have become
// more urgent. Whichever fires later is stale.
func (a *timerQueue) changeLane(st *store.State, sc *store.Schedule) {
	if sc.Paused || sc.Next == 0 || a.schedules.armed(sc.Number) != sc.Next {
		return
	}
	if in := a.ticks.laneOf(st, sc.Number); in != bulkLane {
		a.ticks.set(in, store.Armed{ID: sc.ID, Number: sc.Number, Tick: sc.Next, Clock: sc.Trigger.TickClock()})
		a.stale++
	}
}

// armAll sets the timers of all schedules. None may be set.
func (a *timerQueue) armAll(st *store.State, elapsed int64) {
	for sc := range st.Awake() {
		a.armTick(st, sc)
		a.armWait(st, sc, elapsed)
	}
	for t := range st.Armed() {
		a.setTick(st, t)
	}
}

// disarm marks a schedule's tick timer as stale.
func (a *timerQueue) disarm(number uint64) {
	if at := a.schedules.armed(number); at != 0 && at != deciding {
		a.stale++
	}
	a.schedules.arm(number, 0)
}

// tick handles the firing of the timer for a schedule's next tick.
func (a *timerQueue) tick(e *logEntryBuilder, number uint64, due int64) {
	if a.schedules.armed(number) != due {
		a.stale-- // the tick was decided or moved
		return
	}
	sc := numberedSchedule(e.st, number)
	if sc == nil || sc.Paused || sc.Next != due {
		return
	}

	if a.holdForDrain(sc) || a.holdForWorker(e, sc) {
		return
	}

	clock := sc.Trigger.TickClock()
	if due > e.on(clock) && mayQueue(e.st, sc) {
		// The previous run may still finish in time, so do not decide early.
		a.held = append(a.held, deferredTick{clock, due, sc.ID})
		return
	}
	if a.admitTick(e, sc) {
		a.decideTick(e, sc)
	}
}

// mayQueue reports whether the next tick of sc may have to yield to a run or to earlier ticks.
func mayQueue(st *store.State, sc *store.Schedule) bool {
	catchesUp := len(sc.Waiting) > 0 && sc.Waiting[0].Kind == store.WaitMissed && sc.Pace == 0
	return sc.Contended() || catchesUp && sc.Overlap == store.OverlapQueue || len(stoppingIn(st).BlockingSchedule(sc)) > 0
}

func (a *timerQueue) decideHeld(e *logEntryBuilder) {
	left := a.held[:0]
	for _, h := range a.held {
		if h.due > e.on(h.clock) {
			left = append(left, h)
			continue
		}
		sc := e.st.Schedule(h.schedule)
		if sc != nil && !sc.Paused && sc.Next == h.due && a.schedules.armed(sc.Number) == h.due {
			a.decideTick(e, sc)
		}
	}
	a.held = left
}

// decideTick adds a command to e that runs or skips each of sc's due ticks.
func (a *timerQueue) decideTick(e *logEntryBuilder, sc *store.Schedule) {
	if a.triggers.isCustom(sc) {
		a.decideCustom(e, sc)
		return
	}
	if rule, err := a.triggers.rule(e.st, sc); err == nil {
		a.decideBy(e, rule, sc)
	}
}

// decideCustom runs or skips the due ticks of a schedule with a custom trigger. It
// does nothing until the trigger has been evaluated.
func (a *timerQueue) decideCustom(e *logEntryBuilder, sc *store.Schedule) {
	result := a.await(e.st, sc, QueryTick)
	queried := a.queries.get(sc.Number, QueryTick)
	if result != nil {
		// Since the query was sent, more ticks may have become due or the clock may
		// have stepped back.
		more := result.Tick == nil && result.Next != 0 && result.Next <= e.wall
		back := result.Tick != nil && queried.query.Now > e.wall+stepBack
		if more || back {
			queried.outdated = true
			result = a.await(e.st, sc, QueryTick)
		}
	}

	switch {
	case result == nil:
	case result.Tick != nil:
		t := *result.Tick
		if queried.recovered {
			blameTrigger(&t)
		}
		a.propose(e, sc, e.st.RunOptions(sc.Spec, e.elapsed), &t)
	default:
		a.decideBy(e, precomputedTrigger{sc.Next, result.Next}, sc)
	}
}

// blameTrigger changes the reason that t records for late ticks from the default,
// "the scheduler was down", to "the custom trigger did not respond".
func blameTrigger(t *store.TickCommand) {
	if t.Reason == notRunning {
		t.Reason = noAnswer
	}
	t.Spans = slices.Clone(t.Spans)
	for i := range t.Spans {
		if t.Spans[i].Reason == notRunning {
			t.Spans[i].Reason = noAnswer
		}
	}
}

// decideBy runs or skips a schedule's due ticks, given its compiled trigger.
func (a *timerQueue) decideBy(e *logEntryBuilder, rule CompiledTrigger, sc *store.Schedule) {
	complete := *sc
	complete.Spec = e.st.RunOptions(sc.Spec, e.elapsed)
	queued := a.burst.delay(e.elapsed)
	held := max(a.startup.delay(e.elapsed-queued), a.returning.delay(sc))
	if sc.MaxAge > 0 {
		complete.MaxAge += min(held, math.MaxInt64-sc.MaxAge)
	}
	t, next := decision(rule, &complete, e.on(sc.Trigger.TickClock()), queued+held, a.triggers.excluded(e.st, sc))
	if t != nil {
		a.propose(e, sc, complete.Spec, t)
		return
	}

	// The armed tick is excluded or already decided, and the next is not due.
	e.decisions++
	a.schedules.arm(sc.Number, deciding)
	e.add(store.Command{Kind: store.KindRearm, Rearm: &store.Rearm{Ticks: []store.RearmTick{rearmed(e.st, sc, next)}}})
}

// propose adds the tick command t for schedule sc to e, the Raft log entry being built.
// If the command creates a run, propose first fills in that run's ID and default timeout.
// spec holds the options of that run.
func (a *timerQueue) propose(e *logEntryBuilder, sc *store.Schedule, spec *store.Spec, t *store.TickCommand) {
	e.decisions++
	a.schedules.arm(sc.Number, deciding)

	t.Calendars = e.st.CalendarsOf(sc)
	if t.Nominal != 0 {
		t.Run, t.Limit = a.mint(sc.ID, t.Nominal), a.triggers.limit(e, sc, t.Nominal)
		if a.triggers.lacksPeriodStart(e, sc) {
			t.Before = a.triggers.before(e.st, sc, nil, t.Nominal)
		}
	}
	e.tickOrder.add(e, t, sc.Trigger.TickClock(), a.burst.delay(e.elapsed))
	e.add(store.Command{Kind: store.KindTick, Tick: t})
	if t.Next-t.Armed >= int64(time.Hour) { // a cached trigger keeps its decoded schedule in memory
		a.triggers.forget(sc.Number)
	}

	if t.Nominal != 0 && !mayQueue(e.st, sc) {
		e.fresh = append(e.fresh, uncommittedRun{t.Run, spec, spec.KeyID(spec.Key), sc.Trigger.TickClock(), t.Nominal + t.Delay, tickLine})
	}
}

// mint returns the ID for a tick's run. The ID embeds the tick's scheduled time.
func (a *timerQueue) mint(schedule string, nominal int64) store.RunID {
	if a.cfg.Mint != nil {
		if id := a.cfg.Mint(schedule, nominal); !id.IsZero() {
			return id
		}
	}

	// Simultaneous ticks get roughly ascending IDs. With random ones, each flush of a large
	// burst would rewrite the blocks of all its earlier runs.
	order := a.minted / 256
	a.minted++
	return store.NewRunID(time.Unix(0, max(nominal, 0)), store.Entropy(uint16(order), a.cfg.Random()))
}

// tickRejected resets a schedule's timers after State.Apply rejected its tick command.
// If the command was invalid, a retry would fail too, so it only logs an error.
func (a *timerQueue) tickRejected(st *store.State, t *store.TickCommand, res *store.Result) {
	sc := st.Schedule(t.Schedule)
	if sc == nil || a.schedules.armed(sc.Number) != deciding {
		return
	}
	if res.Code == store.CodeInvalid { // a retry would fail too
		a.cfg.Logger.Error("schedule is stalled because the state machine rejected its tick as invalid", keySchedule, sc.ID)
		return
	}
	a.armAgain(st, sc)
}

// armAgain sets a schedule's timers again after the store rejects a command to fire or
// move its next tick. The timer was off during that command, so the schedule would stall.
func (a *timerQueue) armAgain(st *store.State, sc *store.Schedule) {
	a.schedules.arm(sc.Number, 0)
	a.armTick(st, sc)
	a.armWait(st, sc, st.Meta().Elapsed) // it may have deferred to the tick
}
