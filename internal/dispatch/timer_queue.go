package dispatch

import (
	"encoding/binary"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/engine"
	"github.com/escapement-go/scheduler/internal/attention"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// A timerQueue holds the timers for everything that becomes due later: delayed runs,
// deadlines, schedule ticks, and runs waiting in a schedule's backlog. Ticks are in
// [tickLanes], so that a million of them delay nothing else. The rest are in a timing wheel
// for each clock.
//
// Most timers are never canceled, because that would need a map entry per run. Instead,
// a timer that fires is checked against the current state and ignored if it is stale.
// [Dispatcher.compact] rebuilds the timers once most are stale. Only deadline
// timers are canceled, because they are often days away and rarely need to fire.
type timerQueue struct {
	cfg   *Config
	ready *readyQueue // receives runs that become due

	wheels   [2]timerWheel // by store.Clock
	ticks    tickLanes
	stale    int                           // approximate number of stale timers
	expiries map[store.RunID]engine.Handle // deadline timers; see watch

	behindKey behindKeyIndex

	schedules   scheduleTable
	summaries   *attention.Index                // of the state; set with each tick timer
	waits       map[uint64]int64                // timer of the first pending start (elapsed ns), by schedule number
	overQuota   map[uint64]QuotaBlockedSchedule // by schedule number; a subset of waits
	held        []deferredTick                  // ticks that must not be decided early
	toRecompute []uint64                        // schedule numbers whose next tick must be recomputed
	minted      uint64                          // run IDs created for ticks
	burst       tickBurst
	throttle    tickThrottle
	startup     declarationHold
	returning   workerHold
	drain       drainHold
	triggers    triggerCache
	queries     pendingTriggerEvaluations

	leap      *store.Leap           // unconfirmed jump of the elapsed clock, if any
	hold      *clockSyncGracePeriod // nil unless runs are waiting for clock synchronization
	deadlines heldDeadlines
	offset    int64 // wall - elapsed, as last seen
}

// A timerEntry identifies the run or schedule that a timer is set for. For a
// schedule, the first eight bytes of id hold the schedule's number.
type timerEntry struct {
	id   store.RunID
	kind timerKind
}

type timerKind uint8

const (
	runDue timerKind = iota
	runExpires
	tickDue // never in a wheel
	startDue
)

func scheduleTimer(number uint64, kind timerKind) timerEntry {
	t := timerEntry{kind: kind}
	binary.BigEndian.PutUint64(t.id[:], number)
	return t
}

func (t timerEntry) schedule() uint64 { return binary.BigEndian.Uint64(t.id[:]) }

// Timers fire early, so that a run can reach its worker by its due time.
const (
	// releaseAhead is the most (ns) that a timer may be early.
	releaseAhead = int64(100 * time.Millisecond)
	// gather is how much (ns) of that head start the dispatcher spends waiting for more
	// timers, so that nearby ones share a Raft log entry.
	gather = int64(25 * time.Millisecond)
)

func (a *timerQueue) reset() {
	a.throttle.dropTimers()
	*a = timerQueue{
		cfg: a.cfg, ready: a.ready, burst: a.burst, throttle: a.throttle, startup: a.startup,
		returning: a.returning,
		drain:     drainHold{active: a.drain.active},
		expiries:  make(map[store.RunID]engine.Handle),
		behindKey: make(behindKeyIndex),
		schedules: make(scheduleTable),
		waits:     make(map[uint64]int64),
		overQuota: make(map[uint64]QuotaBlockedSchedule),
		triggers:  triggerCache{cfg: a.cfg, rules: make(map[uint64]triggerCacheEntry)},
		queries:   pendingTriggerEvaluations{cfg: a.cfg, pending: make(map[triggerEvalKey]*pendingTriggerEval), retryAt: math.MaxInt64},
	}
}

// lead creates the timing wheels at the start of a leader term.
func (a *timerQueue) lead(st *store.State, now clockReading) {
	a.leap, a.hold = st.Meta().Leap, newClockSyncGracePeriod(st.Meta(), now)
	// Start from the stored offset to detect clock steps between terms.
	a.offset = st.Meta().Wall - st.Meta().Elapsed
	for i := range a.wheels {
		a.wheels[i] = newTimerWheel(now.on(store.Clock(i)))
	}
}

// next returns how long the dispatcher may sleep, in ns, before a timer, a deferred
// tick or a custom trigger's retry is due. The result is at most sleep.
func (a *timerQueue) next(now clockReading, sleep int64) int64 {
	for i, wheel := range a.wheels {
		if t, ok := wheel.Next(); ok {
			sleep = min(sleep, t-releaseAhead+gather-now.on(store.Clock(i)))
		}
	}
	for q := range a.ticks.all() {
		if t, ok := q.next(); ok && !a.holdsLane(q, now.elapsed) {
			sleep = min(sleep, t-releaseAhead+gather-now.on(q.clock))
		}
	}
	if wait := a.burst.resumeAt - now.elapsed; wait > 0 {
		sleep = min(sleep, wait)
	}
	if len(a.throttle.backlogs) > 0 {
		sleep = min(sleep, a.throttle.nextCheck-now.elapsed)
	}
	for _, h := range a.held {
		sleep = min(sleep, h.due-now.on(h.clock))
	}
	if a.startup.active {
		sleep = min(sleep, a.startup.until-now.elapsed)
	}
	if a.hasWorkerForHeld() {
		sleep = min(sleep, 0)
	}
	if len(a.returning.waiting) > 0 {
		sleep = min(sleep, a.returning.nextDue-now.elapsed)
	}
	if a.hold != nil {
		sleep = min(sleep, a.hold.until-now.elapsed)
	}
	return min(sleep, a.queries.retryAt-now.elapsed)
}

// inDoubt reports whether run r must wait because it may only seem expired or due.
// After a full outage, the clock jumps by an estimate of the downtime, which may be too
// long. r's timers are set again when the wait ends.
func (a *timerQueue) inDoubt(r *store.Run) bool {
	// If the jump passed r's expiry time, wait until the jump is verified. If it passed
	// r's due time, wait only for the [clockSyncGracePeriod].
	return r.More != nil && a.leap.Passed(r.More.ExpireAt) || a.hold.covers(r)
}

// arm sets the timers of a pending run, or adds it to the ready queue if it is due.
func (a *timerQueue) arm(st *store.State, r *store.Run, now clockReading) {
	switch {
	case a.inDoubt(r):
	case r.Due == store.Never: // a later event releases it
	case st.AwaitsTurn(r): // see followAdmissions
		a.behindKey.add(st, r)
	case r.More != nil && r.More.Revived > 0 && len(stoppingIn(st).BlockingRetry(r)) > 0: // a later event releases it
	case r.Due-now.on(r.Clock) <= releaseAhead:
		a.ready.push(r, now)
	default:
		a.wheels[r.Clock].Set(r.Due, timerEntry{r.ID, runDue})
	}

	a.watch(r)
}

// resumed requeues a resumed run and its workflow steps, which were dropped from
// the ready queue if they became due during the pause.
func (a *timerQueue) resumed(st *store.State, id store.RunID, now clockReading) {
	for r := range st.Tree(id) {
		if r.State == store.Scheduled {
			a.arm(st, r, now)
		}
	}
}

// watch sets a timer for r's earliest deadline, if any; see [store.Run.Deadline].
func (a *timerQueue) watch(r *store.Run) {
	a.unwatch(r)
	if at := r.Deadline(); at != 0 {
		a.setDeadline(r.ID, at)
	}
}

func (a *timerQueue) setDeadline(id store.RunID, at int64) {
	at = min(at, math.MaxInt64-releaseAhead) + releaseAhead // never expire early
	a.expiries[id] = a.wheels[store.Elapsed].Set(at, timerEntry{id, runExpires})
}

// unwatch cancels the timer for a run's expiry or total deadline.
func (a *timerQueue) unwatch(r *store.Run) {
	a.releaseBehind(r.ID)
	if m := r.More; m == nil || m.ExpireAt == 0 && m.EndBy == 0 && m.Steps == nil {
		return // it never had a deadline
	}
	if h, watched := a.expiries[r.ID]; watched {
		a.wheels[store.Elapsed].Cancel(h)
		delete(a.expiries, r.ID)
	}
}

var minStaleTimers = threshold.New(1024, 1)

// needsCompaction reports whether enough timers are stale to justify rebuilding the
// timing wheels. The threshold grows with live, the number of unfinished runs,
// because a rebuild scans them all. Comparing a.stale only with the timer count would
// rebuild too often: a.stale also counts runs that had no timer, such as workflow steps.
func (a *timerQueue) needsCompaction(live int) bool {
	return a.stale >= max(minStaleTimers.Get(), a.count()/2, live/4)
}

// count returns the number of timers, including stale ones.
func (a *timerQueue) count() (n int) {
	for _, wheel := range a.wheels {
		n += wheel.Len()
	}
	for q := range a.ticks.all() {
		n += q.n
	}
	for _, b := range a.throttle.backlogs {
		n += len(b.ticks)
	}
	return n
}

func (a *timerQueue) clear(now clockReading) {
	a.stale = 0
	for i, wheel := range a.wheels {
		wheel.Reset(now.on(store.Clock(i)))
	}
	a.ticks = tickLanes{}
	a.throttle.dropTimers()
	a.drain.ticks = nil
	clear(a.expiries)
	clear(a.behindKey)
	a.deadlines = heldDeadlines{}
	a.schedules.disarm()
	clear(a.waits)
	clear(a.overQuota)
}

// A queuedTickStartTimer is a timer that has fired but has not been handled yet. It
// signals that a schedule may start the next run in its backlog.
type queuedTickStartTimer struct {
	number uint64
	due    int64
}

// decide handles the timers that are due. It moves due runs to the ready queue, and adds
// commands to e that fire ticks, start runs from schedule backlogs and expire runs.
func (a *timerQueue) decide(e *logEntryBuilder) {
	fresh := len(e.fresh)
	released := a.updateHold(e)
	a.updateWorkerHold(e)
	a.updateDrainHold(e.st)
	a.burst.pace(e, a.cfg.Flush)
	if a.burst.last != 0 && e.elapsed >= a.burst.resumeAt && len(a.throttle.backlogs) == 0 {
		e.b.Commands = slices.Grow(e.b.Commands, maxDecisions.Get()+1) // commands are large to copy
	}
	starts, expired, full := a.popTimers(e)
	full = a.popTicks(e, len(starts)) || full
	a.burst.update(e, full || len(a.throttle.backlogs) > 0)
	a.decideHeld(e)
	ordered := released || a.returning.released || e.tickOrder.matters()
	if ordered {
		a.startMadeUp(e)
		e.fresh = e.fresh[:fresh] // the ready queue orders these runs, and a put can update them until they are leased
	}

	// On-time ticks take precedence over catch-up ticks.
	for _, t := range starts {
		a.start(e, t.number, t.due)
	}
	if ordered {
		e.tickOrder.sort(e)
	}
	if len(expired) > 0 { // Apply checks that they are still overdue
		e.add(store.Command{Kind: store.KindExpire, Expire: &store.Expire{Runs: expired}})
	}
}

// popTimers removes the wheels' timers that are due within releaseAhead, and handles those
// for delayed runs. It leaves the rest to the caller: starts lists the schedule backlogs to
// process, and expired lists the runs past their deadline. full means that more may be due.
func (a *timerQueue) popTimers(e *logEntryBuilder) (starts []queuedTickStartTimer, expired []store.RunID, full bool) {
	expiredBytes, drained := 0, 0
	for i, wheel := range a.wheels {
		// Decide early, so the lease is durable and at the worker by the due time.
		until := e.on(store.Clock(i)) + releaseAhead

		for popped := 0; popped < maxPopped.Get() && len(starts) < maxDecisions.Get() && len(expired) < maxExpired.Get() && expiredBytes < maxLoadedBytes; popped++ {
			t, due, ok := wheel.Pop(until)
			if !ok {
				drained++
				break
			}
			switch t.kind {
			case runDue:
				a.runIsDue(e, t.id, store.Clock(i), due)
			case runExpires:
				delete(a.expiries, t.id)
				r := e.st.LiveRun(t.id)
				if a.holdDeadline(e, r) {
					continue
				}
				expired = append(expired, t.id)
				if r.Evicted() {
					expiredBytes += r.PayloadBytes()
				}
			default:
				starts = append(starts, queuedTickStartTimer{t.schedule(), due})
			}
		}
	}
	return starts, expired, drained < len(a.wheels)
}

// popTicks handles the tick timers that are due within releaseAhead, and reports whether
// some did not fit. starts is the number of decisions that e will have besides.
func (a *timerQueue) popTicks(e *logEntryBuilder, starts int) (full bool) {
	for q := range a.ticks.all() {
		if a.holdsLane(q, e.elapsed) {
			continue
		}
		until, limit := e.on(q.clock)+releaseAhead, e.decisions+maxDecisions.Get()
		if q.lane == bulkLane {
			limit = maxDecisions.Get() - starts
		}

		for popped := 0; popped < maxPopped.Get() && e.decisions < limit && q.hasDue(until); popped++ {
			t := q.pop()
			q.streak++
			a.tick(e, t.number, t.due)
		}
		if q.hasDue(until) {
			full = true
		} else {
			q.streak = 0
		}
	}
	return full
}

// holdsLane reports whether the ticks in q must wait, even if they are due.
func (a *timerQueue) holdsLane(q *laneQueue, elapsed int64) bool {
	return a.startup.active || a.burst.holds(q, elapsed)
}

// runIsDue moves a run to the ready queue unless its timer is stale.
func (a *timerQueue) runIsDue(e *logEntryBuilder, id store.RunID, clock store.Clock, due int64) {
	r := e.st.LiveRun(id)
	if r == nil || r.State != store.Scheduled || r.Clock != clock || r.Due != due {
		a.stale--
		return
	}
	a.ready.push(r, e.clockReading)
}

// scheduleSet updates a schedule's timers after an edit or a change of its next tick.
func (a *timerQueue) scheduleSet(st *store.State, e *store.Event) {
	// Reload it: a run that finished later in the entry replaces the record without
	// an event.
	sc := st.Schedule(e.Schedule.ID)
	if sc == nil || sc.Number != e.Schedule.Number {
		return
	}

	if a.waits[sc.Number] == deciding {
		delete(a.waits, sc.Number)
	}
	a.changeLane(st, sc)
	a.armTick(st, sc)
	a.armWait(st, sc, st.Meta().Elapsed)

	if sc.Pause.To == st.Meta().Wall && sc.Trigger.TickClock() == store.Wall {
		a.toRecompute = append(a.toRecompute, sc.Number) // the clock may have stepped back during the pause
	}
}

func (a *timerQueue) scheduleGone(sc *store.Schedule) {
	a.disarm(sc.Number)
	a.disarmWait(sc.Number)
	a.triggers.forget(sc.Number)
	a.queries.forget(sc.Number)
}
