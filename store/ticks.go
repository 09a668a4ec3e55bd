package store

import (
	"slices"
	"time"
)

// idInUse is why a tick has no run of its own.
const idInUse = "its run ID is in use"

// HadExpired is why a tick has no run that came up when its run would have expired.
const HadExpired = "it had expired before it could start"

// TooOld is why a tick has no run that came up when the schedule did not want it any more.
const TooOld = "it was older than the schedule allows"

// WasPaused is why a tick that was met in a pause did not run, or ran late.
const WasPaused = "the schedule was paused"

// tick decides the armed tick of a schedule, and those that were missed since.
func (s *starts) tick(t *TickCommand) Result {
	old := s.schedules.Schedule(t.Schedule)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: t.Schedule}
	case old.Paused:
		return Result{Code: CodePaused, Text: t.Schedule}
	case t.Version != old.Version || t.Armed != old.Next || old.Next == 0 || t.Calendars != s.calendars.CalendarsOf(old):
		return Result{Code: CodeConflict, Text: t.Schedule}
	case !t.ordered(old):
		return Result{Code: CodeInvalid, Text: t.Schedule}
	case t.overtaken(old):
		return Result{Code: CodeConflict, Text: t.Schedule}
	}

	n := *old
	for _, d := range t.Spans {
		s.ledger.record(&n, Tick{From: d.From, To: d.To, Outcome: d.Outcome, Reason: d.Reason})
	}
	for _, w := range t.Waits {
		if len(n.Waiting) >= maxWaiting {
			s.ledger.record(&n, Tick{From: w.From, To: w.To, Outcome: TickMissed, Reason: "too many ticks wait to be made up"})
			continue
		}
		s.ledger.take(&n, w.From, w.To)
		n.wait(Wait{Kind: WaitMissed, From: w.From, To: w.To, At: s.meta.Elapsed, Pace: n.Pace})
	}

	if t.Nominal != 0 {
		s.fire(&n, t)
	}

	n.Next = t.Next
	switch {
	case n.spent():
		s.timetable.afterLast(&n)
	case n.follows():
		s.timetable.followOn(&n)
	}

	s.schedules.publish(&n)
	return Result{}
}

// fire decides the command's nominal tick.
func (s *starts) fire(n *Schedule, t *TickCommand) {
	tick := Tick{From: t.Nominal, To: t.Nominal, Reason: t.Reason}
	clock := n.Trigger.TickClock()
	r := s.newRun(n, RunNow{Nominal: t.Nominal, Run: t.Run, Limit: t.Limit, Before: t.Before})
	late := s.now(clock)-t.Nominal > lateAfter
	r.More.Late = late && t.Reason != WasPaused
	r.More.expireAfter(r.Spec, s.elapsedAt(clock, t.Nominal)+t.Delay)
	s.noteOvertaken(n, r)

	by, verdict := n.mayStart(WaitQueued)
	does := ""
	if verdict == startsNever || verdict == startsLater || verdict == startsInstead && s.runs.fresh(n.Live) {
		by, does = s.hasten(n.Live, t.Delay)
	}

	switch {
	case does != "" && n.Overlap != OverlapQueue:
		n.Skips = 0
		tick.Outcome, tick.Run, tick.Reason = TickMerged, by, does
		s.ledger.record(n, tick)
		return
	case verdict == startsNever:
		if len(n.Live) > 0 { // else the queue is full of ticks that a quota holds back
			n.Skips++
		}
		tick.Outcome, tick.Run, tick.Reason = TickSkipped, by, n.skipReason()
		s.ledger.record(n, tick)
		return
	case verdict == startsLater:
		s.ledger.take(n, t.Nominal, t.Nominal)
		n.wait(Wait{Kind: WaitQueued, From: t.Nominal, To: t.Nominal})
		return
	case s.runs.live[t.Run] != nil:
		tick.Outcome, tick.Reason = TickBlocked, idInUse
		s.ledger.record(n, tick)
		return
	case late && len(n.Waiting) < maxWaiting && s.crowded(r.Spec, n, verdict) != nil: // as if several were made up
		s.ledger.take(n, t.Nominal, t.Nominal)
		n.wait(Wait{Kind: WaitMissed, From: t.Nominal, To: t.Nominal, At: s.in(crowdedPause), Pace: n.Pace})
		return
	case s.crowded(r.Spec, n, verdict) != nil:
		tick.Outcome, tick.Reason = TickBlocked, s.crowded(r.Spec, n, verdict).Text
		s.ledger.record(n, tick)
		return
	case s.expired(r.More):
		tick.Outcome, tick.Reason = TickMissed, HadExpired
		s.ledger.record(n, tick)
		return
	case verdict == startsInstead:
		if !s.replaceLive(n) {
			verdict = startsLater
		}
		if tick.Reason == "" {
			tick.Reason = "it took the place of an earlier run"
		}
	}

	// The run of a tick is due on the elapsed clock: the tick is decided, and must not wait for its time again if the wall clock is
	// set back now. A late one is due now, and not in the past: it has not waited for a worker.
	r.Due = s.in(t.Delay)
	if ahead := t.Nominal - s.now(clock); ahead > 0 && ahead <= maxAhead {
		r.Due += ahead
	}
	if verdict == startsLater {
		n.Skips++ // cleanup that hangs silences the schedule
		s.queueRun(n, r, r.Due)
	} else {
		n.Skips = 0 // an earlier run may go on beside this one
		s.spawn(n, r)
	}
	tick.Outcome, tick.Run, tick.Version = TickRan, t.Run, r.More.Version
	tick.Late = max(s.now(clock)-t.Nominal, 0)
	s.ledger.record(n, tick)
	n.Fired++
}

// crowded says why the queue or the tenant takes no more runs of a schedule, nil if both do. A run that takes the place of others has theirs.
func (s *starts) crowded(spec *Spec, n *Schedule, verdict startVerdict) *Result {
	for _, q := range s.runs.queues.of(spec) {
		more := 1
		if verdict == startsInstead {
			for _, id := range n.Live {
				if r := s.runs.live[id]; r != nil && r.State != Running && (r.Spec.Queue == q.Name || TenantQueue(r.Spec.Tenant) == q.Name) {
					more--
				}
			}
		}
		if why := s.runs.queues.crowded(q, more); why != "" {
			return &Result{Code: CodeQuota, Of: q.Name, Text: why, N: uint64(time.Second)}
		}
	}
	return nil
}

// hasten lets the live run that is in the way of a tick start with the tick, if that run is waiting. It returns the run and what it
// does; "" if it executes.
//
// A run that has failed again and again waits for up to an hour, and would silence its schedule for so long, although what made it
// fail may be over. Two runs do not get an earlier start: one whose handler has asked for a time, since the handler knows more than
// the trigger, and one whose input could not be read, since that takes another release.
func (s *starts) hasten(live []RunID, delay int64) (by RunID, does string) {
	var r *Run
	for _, id := range live {
		switch other := s.runs.live[id]; {
		case other.Phase(s.meta.Wall, s.meta.Elapsed) == Running:
			return id, ""
		case r == nil:
			r = other
		}
	}

	switch {
	case r == nil:
		return RunID{}, ""
	case r.Asked && r.Attempt > 0:
		return r.ID, "tries again when its handler has asked for"
	case r.lacksCode() == OutcomeUnreadable:
		return r.ID, "waits for a worker that can read its input"
	case !r.Asked && r.State == Scheduled && r.Due > s.in(delay):
		n := *r
		n.Due = s.in(delay)
		s.runs.publish(r, &n, EventRescheduled)
	}
	if r.Attempt > 0 {
		return r.ID, "tries again now"
	}
	return r.ID, "has not started yet"
}

// overtaken reports whether some of the command's ticks were decided while it was on its way, as a backfill does. Then it has to be made
// again.
func (t *TickCommand) overtaken(sc *Schedule) bool {
	return slices.ContainsFunc(t.Spans, func(d DecidedSpan) bool { return sc.decided(d.From, d.To) }) ||
		slices.ContainsFunc(t.Waits, func(w Span) bool { return sc.decided(w.From, w.To) }) ||
		t.Nominal != 0 && sc.decided(t.Nominal, t.Nominal)
}

// ordered reports whether the command's ticks follow each other from the armed one on.
func (t *TickCommand) ordered(sc *Schedule) bool {
	last := t.Armed - 1
	for _, d := range t.Spans {
		if d.From <= last || d.To < d.From {
			return false
		}
		last = d.To
	}

	for _, w := range t.Waits {
		if w.From <= last || w.To < w.From {
			return false
		}
		last = w.To
	}

	if t.Nominal != 0 {
		if t.Nominal <= last || !t.Run.Valid() {
			return false
		}
		last = t.Nominal
	}

	return last >= t.Armed && (t.Next == 0 || t.Next > last) && t.Delay >= 0 && t.Delay <= sc.Trigger.Jitter
}
