package store

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// starts makes the runs of schedules: for ticks, by hand, and for what has waited for its turn.
type starts struct {
	*base
	runs      *runs
	calendars *calendars
	schedules *schedules
	ledger    *ledger
	timetable *timetable
	ends      *ends
}

// runNow starts a run of a schedule because somebody asks for it, or lets it wait for its turn.
func (s *starts) runNow(c *RunNow) Result {
	old := s.schedules.Schedule(c.Schedule)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: c.Schedule}
	case !c.Run.Valid():
		return Result{Code: CodeInvalid, Run: c.Run, Text: "run ID is not a UUIDv7"}
	case s.runs.live[c.Run] != nil || s.runs.lately.after(c.Run, 0): // the same call again
		return Result{Code: CodeConflict, Run: c.Run}
	}

	n := *old
	r := s.newRun(&n, *c)
	by, verdict := n.mayStart(WaitManual)
	if full := s.crowded(r.Spec, &n, verdict); full != nil {
		return *full
	}
	tenant := s.runs.queues.use(TenantQueue(r.Spec.Tenant))
	if res := s.runs.queues.mayCall(tenant, s.meta.Elapsed); res.Code != OK {
		return res
	}

	if verdict == startsInstead && !s.replaceLive(&n) {
		verdict = startsLater
	}
	switch verdict {
	case startsNever:
		return Result{Code: CodeOverlap, Run: by, Text: n.skipReason()}
	case startsLater:
		s.queueRun(&n, r, 0)
	case startsInstead, startsNow:
		r.More.expireAfter(r.Spec, r.Due)
		s.spawn(&n, r)
	}

	s.runs.queues.called(tenant, 1)
	s.schedules.publish(&n)
	return Result{Run: c.Run}
}

// crowdedPause is after how long (ns) a tick that waits for its turn is looked at again, if a quota was in its way.
const crowdedPause = int64(10 * time.Second)

// start starts what has its turn, as much of it as the overlap policy lets.
func (s *starts) start(c *StartCommand) Result {
	old := s.schedules.Schedule(c.Schedule)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: c.Schedule}
	case len(old.Waiting) == 0 || old.Waiting[0] != c.Wait:
		return Result{Code: CodeConflict, Text: c.Schedule}
	case !c.ordered():
		return Result{Code: CodeInvalid, Text: c.Schedule}
	}

	n := *old
	crowded := func(tick int64) bool { // a tick that has waited can wait on, unless it comes to nothing: then people are told
		return !c.Wait.Kind.OfRun() && !s.lapsed(old, &c.Wait, tick) && s.crowded(old.Spec, old, startsNow) != nil
	}
	if crowded(c.Wait.From) {
		n.Waiting = slices.Clone(n.Waiting)
		n.Waiting[0].At = s.in(crowdedPause)
		s.schedules.publish(&n)
		return Result{}
	}
	left, started := c.Left, 0
	for i := range c.Ticks {
		if n.Room() == 0 || c.Wait.Kind.OfTrigger() && n.spent() || crowded(c.Ticks[i].Nominal) {
			left = c.Ticks[i].Nominal
			break
		}
		if c.Wait.Kind.OfRun() {
			s.startRun(&n, &c.Wait, c.Ticks[i])
		} else {
			s.startTick(&n, &c.Wait, c.Ticks[i])
		}
		started++
	}

	// What is left of the wait stays where it is, and goes on at its pace.
	switch {
	case started == 0:
		return Result{Code: CodeConflict, Text: c.Schedule}
	case left != 0:
		n.Waiting = slices.Clone(n.Waiting)
		n.Waiting[0].From = left
		n.Waiting[0].At = s.in(c.Wait.Pace)
	default:
		n.Waiting = append([]Wait(nil), n.Waiting[1:]...) // nil if it is empty
		if len(n.Waiting) > 0 && n.Waiting[0].Kind == c.Wait.Kind {
			n.Waiting[0].At = max(n.Waiting[0].At, s.in(c.Wait.Pace)) // spans keep the pace together
		}
	}

	if n.spent() {
		s.timetable.afterLast(&n)
	}
	n.forgetTriggers()
	s.schedules.publish(&n)
	return Result{}
}

// startRun starts a run that has waited for its turn. If it was asked for by hand, it gets the input and the options that its
// schedule has by now. If it was taken up again, it stays what it was.
func (s *starts) startRun(n *Schedule, w *Wait, start RunNow) {
	r := s.runs.live[w.Run]
	next := *r
	next.Due, next.More = s.meta.Elapsed, r.more()
	if w.Kind == WaitManual && r.More.Nominal == 0 { // else a tick has replaced a run
		now := s.newRun(n, start)
		now.More.Steps = r.Steps() // it may be paused, and may have got signals
		next.Spec, next.Input, next.Key, next.More = now.Spec, now.Input, now.Key, now.More
	}
	next.More.expireAfter(next.Spec, next.Due)
	next.endBy(next.Due)
	s.runs.replace(r, &next)
	n.Live = append(slices.Clip(n.Live), r.ID)
	s.emit(Event{Kind: EventRescheduled, Run: &next})
}

// startTick starts a tick that has waited for its turn, and gives it its outcome.
func (s *starts) startTick(n *Schedule, w *Wait, start RunNow) {
	clock := n.TriggerOf(w).TickClock()
	t := Tick{
		Schedule: n.ledgerOn(clock), From: start.Nominal, To: start.Nominal, Outcome: TickRan, Run: start.Run,
		Backfill: w.Kind == WaitBackfill, Reason: waitReasons[w.Kind], Late: max(s.now(clock)-start.Nominal, 0),
	}

	// A run that the trigger has promised expires by its nominal time, one that was asked for by its turn.
	r := s.newRun(n, start)
	r.More.Late = w.Kind == WaitMissed
	from := r.Due
	if w.Kind.OfTrigger() {
		from = s.elapsedAt(clock, start.Nominal)
		s.noteOvertaken(n, r)
	}
	r.More.expireAfter(r.Spec, from)

	switch {
	case s.runs.live[start.Run] != nil:
		t.Outcome, t.Run, t.Reason, t.Late = TickBlocked, RunID{}, idInUse, 0
	case s.expired(r.More):
		t.Outcome, t.Run, t.Reason, t.Late = TickMissed, RunID{}, HadExpired, 0
	case n.tooOld(w, t.Late):
		t.Outcome, t.Run, t.Reason, t.Late = TickMissed, RunID{}, TooOld, 0
	default:
		s.spawn(n, r)
		t.Version = r.More.Version
	}

	s.ledger.write(n, t)
	if t.Outcome == TickRan && w.Kind.OfTrigger() {
		n.Fired++
	}
}

// lapsed reports whether a tick of a schedule that waits for its turn will not run, since it has waited for too long.
func (s *starts) lapsed(sc *Schedule, w *Wait, tick int64) bool {
	late, most := s.now(sc.TriggerOf(w).TickClock())-tick, sc.Spec.ExpireAfter
	return sc.tooOld(w, late) || w.Kind.OfTrigger() && most > 0 && late >= most
}

// tooOld reports whether the schedule does not want a tick any more that has waited and is late by now, ns. Where all run one after another, each was
// young enough when they were found.
func (sc *Schedule) tooOld(w *Wait, late int64) bool {
	return w.Kind == WaitMissed && sc.CatchUp != CatchUpAll && sc.MaxAge > 0 && late > sc.MaxAge
}

// backfill lets ticks of the past wait for their turn to run.
func (s *starts) backfill(c *Backfill) Result {
	old := s.schedules.Schedule(c.Schedule)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: c.Schedule}
	case old.Version != c.Version || old.Backfills != c.Before:
		return Result{Code: CodeConflict, Text: c.Schedule}
	case len(old.Waiting)+len(c.Spans) > maxWaiting:
		return Result{Code: CodeFull, Text: fmt.Sprintf("%d spans of ticks wait for their turn already", len(old.Waiting))}
	}

	n := *old
	n.Backfills++
	last := int64(math.MinInt64)
	for _, span := range c.Spans {
		if span.From <= last || span.To < span.From || n.Next != 0 && span.To >= n.Next || c.Pace < 0 {
			return Result{Code: CodeInvalid, Text: c.Schedule}
		}
		last = span.To
		n.cover(span.From, span.To)
		n.wait(Wait{Kind: WaitBackfill, From: span.From, To: span.To, At: s.meta.Elapsed, Pace: c.Pace})
	}

	s.schedules.publish(&n)
	return Result{}
}

// deleteSchedule removes a schedule, with all that waits for its turn.
func (s *starts) deleteSchedule(d *DeleteSchedule) Result {
	const why = "the schedule was deleted"
	old := s.schedules.Schedule(d.ID)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: d.ID}
	case d.App != "" && (d.App != old.App || d.Gen < old.Gen):
		return Result{Code: CodeConflict, Text: "the schedule was declared by another application, or a later generation"}
	}

	n := *old
	s.timetable.endWaits(&n, why)
	s.timetable.lapse(&n, why)
	asked := n.Waiting

	left := n // events have n, and whoever is told of a tick needs its spec
	left.Spec, left.Input, left.Meta, left.Canary, left.Succeeded = nil, nil, nil, nil, nil
	left.Waiting, left.Earlier = nil, nil
	left.Next, left.Deleted = 0, max(s.meta.Elapsed, 1)

	s.schedules.remove(&left)
	s.emit(Event{Kind: EventScheduleGone, Schedule: old})
	if d.App != "" {
		s.forgo(old, why)
	}

	// What was asked for and has not had its turn ends with the schedule. Of a run its state says so, of a tick an event: its row in
	// the ledger keeps the outcome that it had.
	for _, w := range asked {
		if w.Kind.OfRun() {
			s.ends.cancel(s.runs.live[w.Run], "canceled: "+why+" before its turn came")
			continue
		}
		t := Tick{Schedule: old.ledgerOn(old.TriggerOf(&w).TickClock()), From: w.From, To: w.To, Outcome: TickMissed, Reason: why, Backfill: true}
		s.ledger.tell(old, &t)
	}
	return Result{N: s.timetable.startingSoon(old)}
}

// lateAfter is how late (ns) the run of a tick is made that the scheduler had missed. An election takes less.
const lateAfter = int64(10e9)

// forgo takes away the runs that a schedule, which is gone, has made for ticks that had been missed, and that no handler has had. After an outage the
// leader makes them before the program that was started has declared anything, and that may be there to end such work.
func (s *starts) forgo(sc *Schedule, why string) {
	for _, id := range sc.Live {
		r := s.runs.live[id]
		if r == nil || r.begun() || !r.More.Late {
			continue
		}
		s.ends.cancel(r, "canceled: "+why+" before it began")
		s.ledger.write(sc, Tick{From: r.More.Nominal, To: r.More.Nominal, Outcome: TickMissed, Reason: why, Run: id})
	}
}

// newRun returns a run of the schedule as it is, due now and not yet published. It is for a tick, or by hand if its nominal time is 0.
func (s *starts) newRun(sc *Schedule, of RunNow) *Run {
	r := &Run{
		ID: of.Run, Spec: sc.Spec, Input: sc.Input, Clock: Elapsed, Due: s.meta.Elapsed, Created: s.meta.Wall,
		More: &RunMore{Meta: sc.Meta, Schedule: sc.ID, Version: sc.Version, Nominal: of.Nominal},
	}

	if c := sc.Canary; of.Nominal != 0 && sc.tries(of.Nominal) {
		r.Spec, r.Input, r.More.Meta, r.More.Version = c.Spec, c.Input, c.Meta, c.Version
	}

	r.Key = r.Spec.Key
	if r.Spec.Timeout == 0 {
		r.More.Limit = max(of.Limit, 0)
	}

	switch now := s.now(sc.Trigger.TickClock()); {
	case of.Before != 0:
		r.More.Since = of.Before
	case of.Nominal == 0: // the work may begin later, with the first tick: then there is nothing to do yet
		r.More.Since = min(sc.Done, now)
	case sc.Done < of.Nominal:
		r.More.Since = sc.Done
	}
	return r
}

// noteOvertaken gives the run of a tick, not yet published, an empty part of the work if a later start by hand has done all of it. A
// success that is still to come was by a clock that was ahead, and says nothing.
func (s *starts) noteOvertaken(n *Schedule, r *Run) {
	if m := r.More; m.Since == 0 && n.Done >= m.Nominal && n.Done <= s.now(n.Trigger.TickClock())+maxAhead {
		m.Since = m.Nominal
	}
}

// spawn publishes a new run of n, which is not yet published, as live.
func (s *starts) spawn(n *Schedule, r *Run) {
	r.endBy(r.Due)
	s.runs.replace(nil, r)
	n.Live = append(slices.Clip(n.Live), r.ID)
	s.emit(Event{Kind: EventEnqueued, Run: r})
}

// queueRun publishes a new run of n that waits for its turn, and at least until
// the given elapsed time.
func (s *starts) queueRun(n *Schedule, r *Run, notBefore int64) {
	r.Due, r.More.ExpireAt = Never, 0
	s.runs.publish(nil, r, EventEnqueued)
	n.wait(Wait{Kind: WaitManual, Run: r.ID, At: notBefore})
}

// replaceLive cancels the live runs of n, which is not yet published, and
// reports whether their replacement may start. It may not while they clean up.
// An earlier replacement that is still waiting for that is canceled too.
func (s *starts) replaceLive(n *Schedule) (free bool) {
	const why = "canceled: a later run of its schedule took its place"
	var cleaning []RunID
	for _, id := range n.Live {
		if r := s.runs.live[id]; r != nil {
			s.ends.cancel(r, why)
		}
		if s.AtLevel(Level2) && s.ends.families.hasCleanup(id) {
			cleaning = append(cleaning, id)
		}
	}

	for s.AtLevel(Level2) && len(n.Waiting) > 0 && n.Waiting[0].Kind == WaitManual {
		s.ends.cancel(s.runs.live[n.Waiting[0].Run], why)
		n.Waiting = append([]Wait(nil), n.Waiting[1:]...) // nil if it is empty
	}
	n.Live = cleaning
	return len(cleaning) == 0
}

// ordered reports whether the command's ticks follow each other within its wait.
func (c *StartCommand) ordered() bool {
	if c.Wait.Kind.OfRun() {
		return len(c.Ticks) == 1 && c.Ticks[0].Run == c.Wait.Run && c.Ticks[0].Nominal == 0 && c.Left == 0
	}
	for i := range c.Ticks {
		t := &c.Ticks[i]
		if !t.Run.Valid() || t.Nominal < c.Wait.From || i > 0 && t.Nominal <= c.Ticks[i-1].Nominal {
			return false
		}
	}

	n := len(c.Ticks)
	last := c.Left
	if last == 0 && n > 0 {
		last = c.Ticks[n-1].Nominal
	}
	return n > 0 && last >= c.Ticks[n-1].Nominal && last <= c.Wait.To
}

var waitReasons = [...]string{
	WaitQueued: "it waited for an earlier run", WaitMissed: "it was made up", WaitBackfill: "it was backfilled",
}
