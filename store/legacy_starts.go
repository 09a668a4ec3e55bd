package store

import (
	"cmp"
	"slices"
)

func (h legacyCommandHandler) tick(t *TickCommand) Result {
	old := h.Schedule(t.Schedule)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: t.Schedule}
	case old.Paused:
		return Result{Code: CodePaused, Text: t.Schedule}
	case t.Version != old.Version || t.Armed != old.Next || old.Next == 0 || t.Calendars != h.CalendarsOf(old):
		return Result{Code: CodeConflict, Text: t.Schedule}
	case !t.valid(old) || t.stale(old):
		return Result{Code: CodeInvalid, Text: t.Schedule}
	}

	n := *old
	for _, d := range t.Spans {
		h.recordTick(&n, Tick{From: d.From, To: d.To, Outcome: d.Outcome, Reason: d.Reason})
	}
	for _, w := range t.Waits {
		if len(n.Waiting) >= maxWaiting {
			h.recordTick(&n, Tick{From: w.From, To: w.To, Outcome: TickMissed, Reason: "too many ticks wait to be made up"})
			continue
		}
		h.tickRecorder.reserve(&n, w.From, w.To)
		n.queueStart(Wait{Kind: WaitMissed, From: w.From, To: w.To, At: h.meta.Elapsed, Pace: n.Pace})
	}
	if t.Nominal != 0 {
		h.fire(&n, t)
	}

	if n.Next = t.Next; n.fixedDelay() {
		h.setFixedDelayTick(&n)
	}
	h.enforceMaxRuns(&n)
	h.scheduleTable.publish(&n)
	return Result{}
}

func (h legacyCommandHandler) fire(n *Schedule, t *TickCommand) {
	tick := Tick{From: t.Nominal, To: t.Nominal, Reason: t.Reason}
	switch blocker, decision := n.checkOverlap(WaitQueued, h.stopping); {
	case decision == decisionQueue:
		h.tickRecorder.reserve(n, t.Nominal, t.Nominal)
		n.queueStart(Wait{Kind: WaitQueued, From: t.Nominal, To: t.Nominal})
		return
	case decision == decisionSkip:
		tick.Outcome, tick.Run, tick.Reason = TickSkipped, blocker, n.skipReason()
	case h.runTable.LiveRun(t.Run) != nil:
		tick.Outcome, tick.Reason = TickBlocked, idInUse
	default:
		if decision == decisionReplace {
			h.cancelLive(n)
			tick.Reason = cmp.Or(tick.Reason, "it took the place of an earlier run")
		}
		tick.Outcome, tick.Run, tick.Late = TickRan, t.Run, max(h.now(n.Trigger.TickClock())-t.Nominal, 0)
		tick.Version = h.createRun(n, RunNow{Nominal: t.Nominal, Run: t.Run}, t.Delay)
		n.Fired++
	}
	h.recordTick(n, tick)
}

func (h legacyCommandHandler) runNow(c *RunNow) Result {
	old := h.Schedule(c.Schedule)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: c.Schedule}
	case !c.Run.Valid():
		return Result{Code: CodeInvalid, Run: c.Run, Text: "run ID is not a UUIDv7"}
	case h.runTable.LiveRun(c.Run) != nil:
		return Result{Code: CodeConflict, Run: c.Run}
	}

	n := *old
	switch blocker, decision := n.checkOverlap(WaitManual, h.stopping); decision {
	case decisionSkip:
		return Result{Code: CodeOverlap, Run: blocker, Text: n.skipReason()}
	case decisionQueue:
		n.queueStart(Wait{Kind: WaitManual, Run: c.Run})
	case decisionReplace:
		h.cancelLive(&n)
		fallthrough
	case decisionStart:
		h.createRun(&n, RunNow{Run: c.Run}, 0)
	}
	h.scheduleTable.publish(&n)
	return Result{Run: c.Run}
}

func (h legacyCommandHandler) start(c StartCommand) Result {
	c.Wait = convertLegacyWait(c.Wait)
	old := h.Schedule(c.Schedule)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: c.Schedule}
	case old.Paused:
		return Result{Code: CodePaused, Text: c.Schedule}
	case len(old.Waiting) == 0 || old.Waiting[0] != c.Wait:
		return Result{Code: CodeConflict, Text: c.Schedule}
	case !c.valid():
		return Result{Code: CodeInvalid, Text: c.Schedule}
	}

	n := *old
	for i, start := range c.Ticks {
		if n.Room() == 0 || c.Wait.Kind.OfTrigger() && n.reachedMaxRuns() {
			if i == 0 {
				return Result{Code: CodeConflict, Text: c.Schedule}
			}
			c.Left = start.Nominal
			break
		}
		h.startWaiting(&n, c.Wait.Kind, start)
	}

	if c.Left != 0 {
		n.Waiting = slices.Clone(n.Waiting)
		n.Waiting[0].From, n.Waiting[0].At = c.Left, h.after(c.Wait.Pace)
	} else {
		n.Waiting = append([]Wait(nil), n.Waiting[1:]...) // nil if empty
		if len(n.Waiting) > 0 && n.Waiting[0].Kind == c.Wait.Kind {
			n.Waiting[0].At = max(n.Waiting[0].At, h.after(c.Wait.Pace))
		}
	}
	h.enforceMaxRuns(&n)
	h.scheduleTable.publish(&n)
	return Result{}
}

func (h legacyCommandHandler) startWaiting(n *Schedule, kind WaitKind, start RunNow) {
	t := Tick{From: start.Nominal, To: start.Nominal, Outcome: TickBlocked, Reason: idInUse, Backfill: kind == WaitBackfill}
	if h.runTable.LiveRun(start.Run) == nil {
		t.Outcome, t.Run, t.Reason = TickRan, start.Run, waitReasons[kind]
		t.Late = max(h.now(n.Trigger.TickClock())-start.Nominal, 0)
		t.Version = h.createRun(n, start, 0)
		if kind.OfTrigger() {
			n.Fired++
		}
	}
	if kind != WaitManual {
		h.tickRecorder.write(n, t)
	}
}

// createRun creates a run for schedule n, due after delay. It returns the version of
// the schedule that the run uses.
func (h legacyCommandHandler) createRun(n *Schedule, start RunNow, delay int64) (version uint64) {
	r := h.runCreator.newRun(n, start)
	r.Due, r.More.Since = h.after(delay), 0
	if ahead := start.Nominal - h.now(n.Trigger.TickClock()); start.Nominal != 0 && ahead > 0 && ahead <= maxLeaseLead {
		r.Due += ahead
	}
	r.More.setStartDeadline(r.Spec, r.Due)
	h.runCreator.addRun(n, r)
	return r.More.Version
}

func (h legacyCommandHandler) cancelLive(n *Schedule) {
	for _, id := range n.Live {
		if r := h.runTable.LiveRun(id); r != nil {
			h.abort(r, Canceled, OutcomeCanceled, "canceled: a later run of its schedule took its place")
		}
	}
	n.Live = nil
}
