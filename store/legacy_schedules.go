package store

import (
	"cmp"
	"slices"
)

func (s legacyCommandHandler) putSchedule(p *PutSchedule) Result {
	n := s.meta.Legacy.ConvertSchedule(*p.Schedule.definition())
	n.App, n.Gen, n.Paused, n.Declared = p.Schedule.App, p.Schedule.Gen, p.Schedule.Paused, p.Declared
	if res := s.scheduleRules.check(n); res.Code != OK {
		return res
	}
	n.Spec = s.specs.share(n.Spec)

	switch old := s.Schedule(n.ID); {
	case old == nil && p.Canary != nil:
		return Result{Code: CodeNotFound, Text: n.ID}
	case p.Only != 0 && (old == nil || old.Version != p.Only):
		return Result{Code: CodeConflict, Text: "the schedule is of another version"}
	case p.Keep && old == nil:
		return Result{Code: CodeConflict, Text: "the schedule has no tick to keep"}
	case old == nil:
		s.scheduleRules.create(n, p.Next, 0)
	case old.App == n.App && n.Gen < old.Gen:
		return Result{N: old.Version}
	case p.Again(old) || SameDefinition(old, n):
		s.scheduleRules.redeclare(old, n)
		return Result{N: old.Version}
	case p.Canary != nil:
		return s.scheduleRules.startCanary(old, n, p)
	case p.Keep && !KeepsTick(old, n):
		return Result{Code: CodeConflict, Text: "the schedule does not keep its tick"}
	default:
		n = s.redefine(old, n, p.Next)
	}

	n.ChangedAt = s.meta.Wall
	s.scheduleRules.saveVersion(&ScheduleVersion{
		Number: n.Number, Version: n.Version, At: s.meta.Wall, Author: p.Author, Note: p.Note, Schedule: n.definition(),
	})
	s.scheduleTable.publish(n)
	return Result{N: n.Version}
}

func (s legacyCommandHandler) redefine(old, def *Schedule, next int64) *Schedule {
	n := *old
	sameTrigger := SameTrigger(&old.Trigger, &def.Trigger)
	if !sameTrigger {
		s.abandonTicks(&n, "the trigger was changed")
	}

	n.Trigger, n.Spec, n.Input, n.Meta = def.Trigger, def.Spec, def.Input, def.Meta
	n.Overlap, n.QueueMax, n.CatchUp = def.Overlap, def.QueueMax, def.CatchUp
	n.MaxAge, n.MaxCount, n.Pace, n.MaxRuns = def.MaxAge, def.MaxCount, def.Pace, def.MaxRuns
	n.declaredBy(def.App, def.Gen, def.Declared)
	n.Version, n.Last, n.Canary = old.Last+1, old.Last+1, nil

	if !sameTrigger {
		n.Next, n.Since = next, n.Version
		s.scheduleRules.switchTrigger(&n, old)
	} else if n.Next == 0 && (!n.fixedDelay() || len(n.Live) == 0) {
		n.Next = next
	}
	s.enforceMaxRuns(&n)
	return &n
}

func (s legacyCommandHandler) pauseSchedule(p *PauseSchedule) Result {
	old := s.Schedule(p.ID)
	switch {
	case old == nil || !p.Paused:
		return s.scheduleRules.pause(p)
	case !old.Paused:
		n := *old
		n.Paused, n.PausedAt, n.Pause = true, s.meta.Wall, Span{From: s.now(n.Trigger.TickClock())}
		s.scheduleTable.publish(&n)
	}
	return Result{}
}

func (s legacyCommandHandler) deleteSchedule(d *DeleteSchedule) Result {
	old := s.Schedule(d.ID)
	if old == nil {
		return Result{Code: CodeNotFound, Text: d.ID}
	}
	n := *old
	s.abandonTicks(&n, "the schedule was deleted")

	tombstone := n // tick events refer to n and need its spec
	tombstone.Spec, tombstone.Input, tombstone.Meta, tombstone.Live, tombstone.Canary = nil, nil, nil, nil, nil
	tombstone.Next, tombstone.Deleted = 0, max(s.meta.Elapsed, 1)
	s.scheduleTable.remove(&tombstone)
	s.emit(Event{Kind: EventScheduleGone, Schedule: old})
	return Result{}
}

func (s legacyCommandHandler) leaveSchedule(r *Run) {
	old := s.scheduleTable.of(r)
	if old == nil || !slices.Contains(old.Live, r.ID) {
		return
	}
	n, at := *old, slices.Index(old.Live, r.ID)
	n.Live = slices.Concat(old.Live[:at], old.Live[at+1:])
	s.scheduleRules.scoreCanary(&n, r)
	if n.Next == 0 && n.fixedDelay() {
		if s.armDelay(&n); n.Next != 0 {
			s.emit(Event{Kind: EventScheduleSet, Schedule: &n})
		}
	}
	s.scheduleTable.set(&n)
}

// armDelay sets the next tick of a fixed-delay schedule with no unfinished runs.
func (s legacyCommandHandler) armDelay(n *Schedule) {
	n.Next = s.after(n.Trigger.Every)
	if len(n.Live) > 0 || n.exhausted() || n.Trigger.Until != 0 && n.Next >= n.Trigger.Until {
		n.Next = 0
	}
}

func (s legacyCommandHandler) enforceMaxRuns(n *Schedule) {
	if n.exhausted() {
		n.Next = 0
		s.dropWaitingTicks(n, "the schedule had made its last run")
	}
}

// dropWaitingTicks records the outcome of queued and catch-up ticks. Manual
// starts and backfills keep waiting.
func (s legacyCommandHandler) dropWaitingTicks(n *Schedule, reason string) {
	var requested []Wait
	for _, w := range n.Waiting {
		if !w.Kind.OfTrigger() {
			requested = append(requested, w)
			continue
		}
		t := Tick{From: w.From, To: w.To, Outcome: TickMissed, Reason: reason + " before its turn came"}
		if w.Kind == WaitQueued {
			t.Outcome = TickSkipped
		}
		s.ledger.write(n, t)
	}
	n.Waiting = requested
}

// abandonTicks drops all queued starts and overdue ticks of schedule n.
func (s legacyCommandHandler) abandonTicks(n *Schedule, reason string) {
	s.dropWaitingTicks(n, reason)
	n.Waiting = nil
	if n.Next == 0 {
		return
	}

	t := Tick{Outcome: TickMissed, Reason: reason}
	if n.Paused || n.Pause.From <= n.Next && n.Next <= n.Pause.To {
		t = Tick{Outcome: TickPaused, Reason: WasPaused}
	}
	for _, span := range n.undecided(n.Next, s.now(n.Trigger.TickClock())) {
		t.From, t.To = span.From, span.To
		s.recordTick(n, t)
	}
}

// recordTick stores a tick's outcome as the first release did: if a schedule has
// too many provisional outcomes, the oldest becomes final rather than the shortest range.
func (s legacyCommandHandler) recordTick(n *Schedule, t Tick) {
	s.ledger.announce(n, &t)
	rows := s.ledger.splitLoose(n, t)
	for _, row := range rows {
		s.ledger.writeTick(row)
	}
	if t.Outcome != TickMerged && t.Outcome != TickMissed {
		n.decide(t)
		return
	}

	n.Loose, n.Decided = slices.Concat(n.Loose, rows), slices.Clone(n.Decided)
	slices.SortFunc(n.Loose, func(a, b Tick) int { return cmp.Compare(a.From, b.From) })
	for ; len(n.Loose) > maxDecided; n.Loose = n.Loose[1:] {
		var next *Span // absorbs the evicted row
		for i, span := range n.Decided {
			if span.From > n.Loose[0].To && (next == nil || span.From < next.From) {
				next = &n.Decided[i]
			}
		}
		if next != nil {
			next.From = n.Loose[0].From
		}
	}
}
