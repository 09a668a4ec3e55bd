package store

import (
	"cmp"
	"slices"
	"time"
)

// idInUse is the reason recorded for a tick that did not run because its run ID is taken.
const idInUse = "its run ID is in use"

// HadExpired is the reason recorded for a tick that was processed too late for its
// run to meet the start deadline.
const HadExpired = "it had expired before it could start"

// TooOld is the reason recorded for a tick that was older than its schedule's MaxAge.
const TooOld = "it was older than the schedule allows"

// WasPaused is the reason for a tick that a pause delayed or suppressed.
const WasPaused = "the schedule was paused"

// tick records the outcomes of a schedule's due ticks and sets its next tick.
func (s *scheduledRunCreator) tick(t *TickCommand) Result {
	old := s.schedules.Schedule(t.Schedule)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: t.Schedule}
	case old.Paused:
		return Result{Code: CodePaused, Text: t.Schedule}
	case t.Version != old.Version || t.Armed != old.Next || old.Next == 0 || t.Calendars != s.calendars.CalendarsOf(old):
		return Result{Code: CodeConflict, Text: t.Schedule}
	case !t.valid(old):
		return Result{Code: CodeInvalid, Text: t.Schedule}
	case t.stale(old):
		return Result{Code: CodeConflict, Text: t.Schedule}
	}

	if s.cancelRevertedRuns(old, Scheduled) {
		old = s.schedules.Schedule(t.Schedule)
	}

	n := *old
	if !n.Spec.follows() { // its run then gets these options, which unpacking may have copied
		n.Spec = s.specs.share(n.Spec)
	}
	for _, d := range t.Spans {
		s.tickRecorder.record(&n, Tick{From: d.From, To: d.To, Outcome: d.Outcome, Reason: d.Reason})
	}
	for _, w := range t.Waits {
		if len(n.Waiting) >= maxWaiting {
			s.tickRecorder.record(&n, Tick{From: w.From, To: w.To, Outcome: TickMissed, Reason: "too many ticks wait to be made up"})
			continue
		}
		s.tickRecorder.reserve(&n, w.From, w.To)
		n.queueStart(Wait{Kind: WaitMissed, From: w.From, To: w.To, At: s.meta.Elapsed, Pace: n.Pace})
	}

	if t.Nominal != 0 {
		s.fire(&n, t)
	}

	n.Next, n.HasOlderRun = t.Next, len(old.Live) > 0 && s.scheduleHandler.olderRun(&n) != nil
	switch {
	case n.reachedMaxRuns():
		s.scheduleHandler.stopAtMaxRuns(&n)
	case n.fixedDelay():
		s.scheduleHandler.setFixedDelayTick(&n)
	}

	s.schedules.publish(&n)
	s.cancelRevertedRuns(&n, Running) // only now, so that this tick does not overlap a handler
	return Result{}
}

// fire applies the overlap policy and quotas to the tick at t.Nominal. It creates a
// run, queues the tick, or records why the tick did not run.
func (s *scheduledRunCreator) fire(n *Schedule, t *TickCommand) {
	tick := Tick{From: t.Nominal, To: t.Nominal, Reason: t.Reason}
	clock := n.Trigger.TickClock()
	r := s.newRun(n, RunNow{Nominal: t.Nominal, Run: t.Run, Limit: t.Limit, Before: t.Before})
	late := s.now(clock)-t.Nominal > catchUpThreshold
	r.More.Late = late && t.Reason != WasPaused
	r.More.setStartDeadline(r.Spec, s.elapsedAt(clock, t.Nominal)+t.Delay)
	s.clampPeriod(n, r)

	blocker, decision := n.checkOverlap(WaitQueued, s.runs.queues.stopping)
	status := ""
	merges := decision == decisionReplace && len(n.Live) == 1 && !s.replaceable(s.runs.LiveRun(n.Live[0]))
	yields := decision == decisionSkip || decision == decisionQueue || merges
	if yields && len(n.Live) > 0 {
		blocker, status = s.expedite(n.Live, t.Delay)
	}

	var wait *ServerWait
	switch {
	case status != "" && n.Overlap != OverlapQueue:
		n.Skips = 0
		s.scheduleHandler.refreshMerged(n, blocker, t.Nominal)
		tick.Outcome, tick.Run, tick.Reason = TickMerged, blocker, status
		s.tickRecorder.record(n, tick)
		return
	case decision == decisionSkip:
		if len(n.Live) > 0 { // otherwise a quota or a canceled handler is in the way
			n.Skips++
		}
		tick.Outcome, tick.Run, tick.Reason = TickSkipped, blocker, n.skipReason()
		s.tickRecorder.record(n, tick)
		return
	case s.followsCatchUp(n, t):
		s.queueBehindCatchUp(n, t)
		return
	case decision == decisionQueue:
		s.tickRecorder.reserve(n, t.Nominal, t.Nominal)
		n.queueStart(Wait{Kind: WaitQueued, From: t.Nominal, To: t.Nominal})
		return
	case s.runs.LiveRun(t.Run) != nil:
		tick.Outcome, tick.Reason = TickBlocked, idInUse
		s.tickRecorder.record(n, tick)
		return
	case s.runs.queues.oversizedReason(r.Spec) != "":
		tick.Outcome, tick.Reason = TickBlocked, s.runs.queues.oversizedReason(r.Spec)
		s.tickRecorder.record(n, tick)
		return
	case late && len(n.Waiting) < maxWaiting && s.checkQuota(r.Spec, n, decision) != nil: // queue it as a catch-up tick
		s.tickRecorder.reserve(n, t.Nominal, t.Nominal)
		n.queueStart(Wait{Kind: WaitMissed, From: t.Nominal, To: t.Nominal, At: s.after(quotaRetryDelay), Pace: n.Pace})
		return
	case s.checkQuota(r.Spec, n, decision) != nil:
		tick.Outcome, tick.Reason = TickBlocked, s.checkQuota(r.Spec, n, decision).Text
		s.tickRecorder.record(n, tick)
		return
	case s.expired(r.More):
		tick.Outcome, tick.Reason = TickMissed, HadExpired
		s.tickRecorder.record(n, tick)
		return
	case decision == decisionReplace:
		wait = s.inheritedWait(r, n.Live)
		if !s.replaceLive(n) {
			decision = decisionQueue
		}
		tick.Reason = cmp.Or(tick.Reason, "it took the place of an earlier run")
	}

	// Use the elapsed clock, so that setting the wall clock back cannot delay a
	// decided tick. A late run is due now, so its lateness is not counted as queueing.
	r.Due = s.after(t.Delay)
	if ahead := t.Nominal - s.now(clock); ahead > 0 && ahead <= maxLeaseLead {
		r.Due += ahead
	}
	r.postponeUntil(wait)
	switch {
	case decision == decisionQueue && len(n.Live) == 0: // behind a canceled handler
		n.Skips = 0
		s.queueRun(n, r, r.Due)
	case decision == decisionQueue:
		n.Skips++ // so that State.Silenced reports cleanup that hangs
		s.queueRun(n, r, r.Due)
	default:
		n.Skips = 0 // an earlier run may still be live
		s.addRun(n, r)
	}
	tick.Outcome, tick.Run, tick.Version = TickRan, t.Run, r.More.Version
	tick.Late = max(s.now(clock)-t.Nominal, 0)
	s.tickRecorder.record(n, tick)
	n.Fired++
}

// checkQuota returns a rejection if the queue or tenant is too full for another run
// of schedule n, or else nil. Pending runs that the new one replaces do not count.
func (s *scheduledRunCreator) checkQuota(spec *Spec, n *Schedule, decision overlapPolicyDecision) *Result {
	if !s.runs.queues.hasQuotas {
		return nil // without creating a state for the tenant
	}
	for _, q := range s.runs.queues.queuesFor(spec) {
		added := 1
		if decision == decisionReplace {
			for _, id := range n.Live {
				if r := s.runs.LiveRun(id); r != nil && r.State != Running && (r.Spec.Queue == q.Name || TenantQueue(r.Spec.Tenant) == q.Name) {
					added--
				}
			}
		}
		if reason := s.runs.queues.fullReason(q, added); reason != "" {
			return &Result{Code: CodeQuota, Of: q.Name, Text: reason, N: uint64(time.Second)}
		}
	}
	return nil
}

// expedite keeps a long retry backoff from stalling a schedule. live lists the runs
// that block a new tick. If one is executing, expedite returns it with an empty
// status. Otherwise it tries to bring the first run forward to at most delay ns from
// now, and returns that run with a status message for the tick history.
func (s *scheduledRunCreator) expedite(live []RunID, delay int64) (blocker RunID, status string) {
	var r *Run
	for _, id := range live {
		switch other := s.runs.LiveRun(id); {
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
	case r.incompatibility() == OutcomeUnreadable: // needs a deploy, not an earlier retry
		return r.ID, "waits for a worker that can read its input"
	case !r.Asked && r.State == Scheduled && r.Due > s.after(delay):
		n := *r
		n.Due = s.after(delay)
		s.runs.publish(r, &n, EventRescheduled)
	}
	if r.Attempt > 0 {
		return r.ID, "tries again now"
	}
	return r.ID, "has not started yet"
}

// stale reports whether any of the command's ticks has been processed since the
// command was built, for example by a backfill.
func (t *TickCommand) stale(sc *Schedule) bool {
	return slices.ContainsFunc(t.Spans, func(d DecidedSpan) bool { return sc.anyDecided(d.From, d.To) }) ||
		slices.ContainsFunc(t.Waits, func(w Span) bool { return sc.anyDecided(w.From, w.To) }) ||
		t.Nominal != 0 && sc.anyDecided(t.Nominal, t.Nominal)
}

func (t *TickCommand) valid(sc *Schedule) bool {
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
