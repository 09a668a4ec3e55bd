package store

import (
	"cmp"
	"slices"
)

func (h legacyCommandHandler) putSchedule(p *PutSchedule) Result {
	n := h.meta.Legacy.ConvertSchedule(*p.Schedule.definition())
	n.App, n.Gen, n.Paused, n.Declared = p.Schedule.App, p.Schedule.Gen, p.Schedule.Paused, p.Declared
	if res := h.scheduleHandler.validate(n); res.Code != OK {
		return res
	}
	n.Spec = h.specs.internSpec(n.Spec)

	switch old := h.Schedule(n.ID); {
	case old == nil && p.Canary != nil:
		return Result{Code: CodeNotFound, Text: n.ID}
	case p.Only != 0 && (old == nil || old.Version != p.Only):
		return Result{Code: CodeConflict, Text: "the schedule is of another version"}
	case p.Keep && old == nil:
		return Result{Code: CodeConflict, Text: "the schedule has no tick to keep"}
	case old == nil:
		h.scheduleHandler.create(n, p.Next, 0)
	case old.App == n.App && n.Gen < old.Gen:
		return Result{N: old.Version}
	case p.Again(old) || SameDefinition(old, n):
		h.scheduleHandler.redeclare(old, n, p)
		return Result{N: old.Version}
	case p.Canary != nil:
		return h.scheduleHandler.startCanary(old, n, p)
	case p.Keep && !KeepsTick(old, n):
		return Result{Code: CodeConflict, Text: "the schedule does not keep its tick"}
	default:
		n = h.redefine(old, n, p.Next)
	}

	n.ChangedAt = h.meta.Wall
	h.scheduleHandler.saveVersion(&ScheduleVersion{
		Number: n.Number, Version: n.Version, At: h.meta.Wall, Author: p.Author, Note: p.Note, Schedule: n.definition(),
	})
	h.scheduleTable.publish(n)
	return Result{N: n.Version}
}

func (h legacyCommandHandler) redefine(old, def *Schedule, next int64) *Schedule {
	n := *old
	sameTrigger := SameTrigger(&old.Trigger, &def.Trigger)
	if !sameTrigger {
		h.abandonTicks(&n, "the trigger was changed")
	}

	n.Trigger, n.Spec, n.Input, n.Meta = def.Trigger, def.Spec, def.Input, def.Meta
	n.Overlap, n.QueueMax, n.CatchUp = def.Overlap, def.QueueMax, def.CatchUp
	n.MaxAge, n.MaxCount, n.Pace, n.MaxRuns = def.MaxAge, def.MaxCount, def.Pace, def.MaxRuns
	n.setDeclaration(def.App, def.Gen, def.Declared)
	n.Version, n.Last, n.Canary = old.Last+1, old.Last+1, nil

	if !sameTrigger {
		n.Next, n.Since = next, n.Version
		h.scheduleHandler.switchTrigger(&n, old)
	} else if n.Next == 0 && (!n.fixedDelay() || len(n.Live) == 0) {
		n.Next = next
	}
	h.enforceMaxRuns(&n)
	return &n
}

func (h legacyCommandHandler) pauseSchedule(p *PauseSchedule) Result {
	old := h.Schedule(p.ID)
	switch {
	case old == nil || !p.Paused:
		return h.scheduleHandler.pause(p)
	case !old.Paused:
		n := *old
		n.Paused, n.PausedAt, n.Pause = true, h.meta.Wall, Span{From: h.now(n.Trigger.TickClock())}
		h.scheduleTable.publish(&n)
	}
	return Result{}
}

func (h legacyCommandHandler) deleteSchedule(d *DeleteSchedule) Result {
	old := h.Schedule(d.ID)
	if old == nil {
		return Result{Code: CodeNotFound, Text: d.ID}
	}
	n := *old
	h.abandonTicks(&n, "the schedule was deleted")

	tombstone := n // tick events refer to n and need its spec
	tombstone.Spec, tombstone.Input, tombstone.Meta, tombstone.Live, tombstone.Canary = nil, nil, nil, nil, nil
	tombstone.Next, tombstone.Deleted = 0, max(h.meta.Elapsed, 1)
	h.scheduleTable.set(&tombstone)
	h.emit(Event{Kind: EventScheduleGone, Schedule: old})
	return Result{}
}

func (h legacyCommandHandler) removeFromSchedule(r *Run) {
	old := h.scheduleTable.scheduleOf(r)
	if old == nil || !slices.Contains(old.Live, r.ID) {
		return
	}
	n, at := *old, slices.Index(old.Live, r.ID)
	n.Live = slices.Concat(old.Live[:at], old.Live[at+1:])
	h.scheduleHandler.scoreCanary(&n, r)
	if n.Next == 0 && n.fixedDelay() {
		if h.setFixedDelayTick(&n); n.Next != 0 {
			h.emit(Event{Kind: EventScheduleSet, Schedule: &n})
		}
	}
	h.scheduleTable.set(&n)
}

func (h legacyCommandHandler) setFixedDelayTick(n *Schedule) {
	n.Next = h.after(n.Trigger.Every)
	if len(n.Live) > 0 || n.reachedMaxRuns() || n.Trigger.Until != 0 && n.Next >= n.Trigger.Until {
		n.Next = 0
	}
}

func (h legacyCommandHandler) enforceMaxRuns(n *Schedule) {
	if n.reachedMaxRuns() {
		n.Next = 0
		h.dropWaitingTicks(n, "the schedule had made its last run")
	}
}

// dropWaitingTicks removes the queued ticks of schedule n and records them as
// skipped or missed. Manual starts and backfills stay queued.
func (h legacyCommandHandler) dropWaitingTicks(n *Schedule, reason string) {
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
		h.tickRecorder.write(n, t)
	}
	n.Waiting = requested
}

// abandonTicks drops schedule n's overdue ticks and its backlog of runs waiting to start.
func (h legacyCommandHandler) abandonTicks(n *Schedule, reason string) {
	h.dropWaitingTicks(n, reason)
	n.Waiting = nil
	if n.Next == 0 {
		return
	}

	t := Tick{Outcome: TickMissed, Reason: reason}
	if n.Paused || n.Pause.From <= n.Next && n.Next <= n.Pause.To {
		t = Tick{Outcome: TickPaused, Reason: WasPaused}
	}
	for _, span := range n.undecidedSpans(n.Next, h.now(n.Trigger.TickClock())) {
		t.From, t.To = span.From, span.To
		h.recordTick(n, t)
	}
}

// recordTick stores a tick's outcome as the first release did. If the list of missed
// tick ranges overflows, it drops the oldest range. Current code drops the shortest.
func (h legacyCommandHandler) recordTick(n *Schedule, t Tick) {
	h.tickRecorder.emitTick(n, &t)
	rows := h.tickRecorder.splitProvisional(n, t)
	for _, row := range rows {
		h.tickRecorder.writeRow(row)
	}
	if t.Outcome != TickMerged && t.Outcome != TickMissed {
		n.markDecided(t)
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
