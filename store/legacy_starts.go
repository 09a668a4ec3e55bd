package store

import (
	"cmp"
	"slices"
)

func (s legacyCommandHandler) tick(t *TickCommand) Result {
	old := s.Schedule(t.Schedule)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: t.Schedule}
	case old.Paused:
		return Result{Code: CodePaused, Text: t.Schedule}
	case t.Version != old.Version || t.Armed != old.Next || old.Next == 0 || t.Calendars != s.CalendarsOf(old):
		return Result{Code: CodeConflict, Text: t.Schedule}
	case !t.ordered(old) || t.stale(old):
		return Result{Code: CodeInvalid, Text: t.Schedule}
	}

	n := *old
	for _, d := range t.Spans {
		s.recordTick(&n, Tick{From: d.From, To: d.To, Outcome: d.Outcome, Reason: d.Reason})
	}
	for _, w := range t.Waits {
		if len(n.Waiting) >= maxWaiting {
			s.recordTick(&n, Tick{From: w.From, To: w.To, Outcome: TickMissed, Reason: "too many ticks wait to be made up"})
			continue
		}
		s.ledger.reserve(&n, w.From, w.To)
		n.wait(Wait{Kind: WaitMissed, From: w.From, To: w.To, At: s.meta.Elapsed, Pace: n.Pace})
	}
	if t.Nominal != 0 {
		s.fire(&n, t)
	}

	if n.Next = t.Next; n.fixedDelay() {
		s.armDelay(&n)
	}
	s.enforceMaxRuns(&n)
	s.scheduleTable.publish(&n)
	return Result{}
}

func (s legacyCommandHandler) fire(n *Schedule, t *TickCommand) {
	tick := Tick{From: t.Nominal, To: t.Nominal, Reason: t.Reason}
	switch blocker, verdict := n.mayStart(WaitQueued); {
	case verdict == startsLater:
		s.ledger.reserve(n, t.Nominal, t.Nominal)
		n.wait(Wait{Kind: WaitQueued, From: t.Nominal, To: t.Nominal})
		return
	case verdict == startsNever:
		tick.Outcome, tick.Run, tick.Reason = TickSkipped, blocker, n.skipReason()
	case s.runTable.LiveRun(t.Run) != nil:
		tick.Outcome, tick.Reason = TickBlocked, idInUse
	default:
		if verdict == startsInstead {
			s.cancelLive(n)
			tick.Reason = cmp.Or(tick.Reason, "it took the place of an earlier run")
		}
		tick.Outcome, tick.Run, tick.Late = TickRan, t.Run, max(s.now(n.Trigger.TickClock())-t.Nominal, 0)
		tick.Version = s.spawn(n, RunNow{Nominal: t.Nominal, Run: t.Run}, t.Delay)
		n.Fired++
	}
	s.recordTick(n, tick)
}

func (s legacyCommandHandler) runNow(c *RunNow) Result {
	old := s.Schedule(c.Schedule)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: c.Schedule}
	case !c.Run.Valid():
		return Result{Code: CodeInvalid, Run: c.Run, Text: "run ID is not a UUIDv7"}
	case s.runTable.LiveRun(c.Run) != nil:
		return Result{Code: CodeConflict, Run: c.Run}
	}

	n := *old
	switch blocker, verdict := n.mayStart(WaitManual); verdict {
	case startsNever:
		return Result{Code: CodeOverlap, Run: blocker, Text: n.skipReason()}
	case startsLater:
		n.wait(Wait{Kind: WaitManual, Run: c.Run})
	case startsInstead:
		s.cancelLive(&n)
		fallthrough
	case startsNow:
		s.spawn(&n, RunNow{Run: c.Run}, 0)
	}
	s.scheduleTable.publish(&n)
	return Result{Run: c.Run}
}

func (s legacyCommandHandler) start(c StartCommand) Result {
	c.Wait = convertLegacyWait(c.Wait)
	old := s.Schedule(c.Schedule)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: c.Schedule}
	case old.Paused:
		return Result{Code: CodePaused, Text: c.Schedule}
	case len(old.Waiting) == 0 || old.Waiting[0] != c.Wait:
		return Result{Code: CodeConflict, Text: c.Schedule}
	case !c.ordered():
		return Result{Code: CodeInvalid, Text: c.Schedule}
	}

	n := *old
	for i, start := range c.Ticks {
		if n.Room() == 0 || c.Wait.Kind.OfTrigger() && n.exhausted() {
			if i == 0 {
				return Result{Code: CodeConflict, Text: c.Schedule}
			}
			c.Left = start.Nominal
			break
		}
		s.startWaiting(&n, c.Wait.Kind, start)
	}

	if c.Left != 0 {
		n.Waiting = slices.Clone(n.Waiting)
		n.Waiting[0].From, n.Waiting[0].At = c.Left, s.after(c.Wait.Pace)
	} else {
		n.Waiting = append([]Wait(nil), n.Waiting[1:]...) // nil if empty
		if len(n.Waiting) > 0 && n.Waiting[0].Kind == c.Wait.Kind {
			n.Waiting[0].At = max(n.Waiting[0].At, s.after(c.Wait.Pace))
		}
	}
	s.enforceMaxRuns(&n)
	s.scheduleTable.publish(&n)
	return Result{}
}

func (s legacyCommandHandler) startWaiting(n *Schedule, kind WaitKind, start RunNow) {
	t := Tick{From: start.Nominal, To: start.Nominal, Outcome: TickBlocked, Reason: idInUse, Backfill: kind == WaitBackfill}
	if s.runTable.LiveRun(start.Run) == nil {
		t.Outcome, t.Run, t.Reason = TickRan, start.Run, waitReasons[kind]
		t.Late = max(s.now(n.Trigger.TickClock())-start.Nominal, 0)
		t.Version = s.spawn(n, start, 0)
		if kind.OfTrigger() {
			n.Fired++
		}
	}
	if kind != WaitManual {
		s.ledger.write(n, t)
	}
}

// spawn creates a run of n that is due after delay, and returns its schedule version.
func (s legacyCommandHandler) spawn(n *Schedule, start RunNow, delay int64) (version uint64) {
	r := s.starts.newRun(n, start)
	r.Due, r.More.Since = s.after(delay), 0
	if ahead := start.Nominal - s.now(n.Trigger.TickClock()); start.Nominal != 0 && ahead > 0 && ahead <= maxAhead {
		r.Due += ahead
	}
	r.More.expireAfter(r.Spec, r.Due)
	s.starts.spawn(n, r)
	return r.More.Version
}

func (s legacyCommandHandler) cancelLive(n *Schedule) {
	for _, id := range n.Live {
		if r := s.runTable.LiveRun(id); r != nil {
			s.abort(r, Canceled, OutcomeCanceled, "canceled: a later run of its schedule took its place")
		}
	}
	n.Live = nil
}
