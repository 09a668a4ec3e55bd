package store

import (
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// A source can omit a schedule by accident, as a half-written file does. The tombstone of
// a pruned schedule therefore keeps all its state, and its application can bring it back
// within returnWindow. Its next tick is then overdue, as after downtime.

// returnWindow is an hour in ns. It is part of the format.
const returnWindow = int64(3600e9)

// Restorable reports whether sc, which may be nil, is the tombstone of a schedule that
// was pruned at most an hour before the given time on the elapsed clock.
func (sc *Schedule) Restorable(elapsed int64) bool {
	return sc != nil && sc.Pruned != nil && elapsed-sc.Deleted <= returnWindow
}

// lostLastSuccess reports whether a schedule that replaces the tombstone starts its first
// period as a new schedule does. Otherwise that period would cover the whole absence.
func (h *scheduleCommandHandler) lostLastSuccess(tombstone *Schedule) bool {
	return format.FreshPeriods.Open(h) && (tombstone.Done == 0 || h.meta.Elapsed-tombstone.Deleted > returnWindow)
}

// forgetLastSuccess erases the last success of the deleted schedule id.
func (h *scheduleCommandHandler) forgetLastSuccess(id string) {
	tombstone := h.schedules.DeletedSchedule(id)
	if tombstone.Done == 0 || !format.FreshPeriods.Open(h) {
		return
	}
	n := *tombstone
	n.Done = 0
	h.schedules.set(&n)
}

// restore brings a pruned schedule back, and applies the definition n of p to it as to
// any existing schedule. Whether it is paused depends on p, as for a new one.
func (h *scheduleCommandHandler) restore(tombstone, n *Schedule, p *PutSchedule) Result {
	old := h.fromTombstone(tombstone, p)
	effective := n
	if p.Again(old) || p.Canary != nil {
		effective = old
	}

	res := h.checkQuota(nil, effective)
	if res.Code == OK {
		res = h.validate(effective)
	}
	if res.Code == OK {
		res = h.setDependencies(effective)
	}
	if res.Code == OK {
		res = h.update(old, n, p)
	}
	if res.Code != OK {
		_ = h.schedules.graph.set(n.ID, nil) // removing edges cannot fail
		if p.Canary != nil {
			return Result{Code: CodeNotFound, Text: n.ID} // there is no usable baseline
		}
		return res
	}

	h.schedules.forgetDeleted(n.ID)
	if h.schedules.find(n.ID) == 0 { // the update changed nothing
		h.schedules.publish(old)
	}
	if p.SkipGap {
		h.skipGap(p)
	}
	h.pause(&PauseSchedule{ID: n.ID, Paused: p.Schedule.Paused})
	return res
}

// skipGap records the overdue ticks of the schedule that p has restored as missed.
func (h *scheduleCommandHandler) skipGap(p *PutSchedule) {
	const reason = "the schedule was deleted"
	sc := *h.schedules.Schedule(p.Schedule.ID)
	if !SameTrigger(&sc.Trigger, &p.Schedule.Trigger) {
		return // a rename does not copy a manual edit, so these ticks have not run
	}

	h.dropQueuedTicks(&sc, reason)
	now := h.now(sc.Trigger.TickClock())
	if sc.Next != 0 && sc.Next <= now {
		h.dropOverdueTicks(&sc, reason)
		sc.Next = p.Next
		sc.startDecidedSpan(now)
	}
	h.schedules.publish(&sc)
}

// fromTombstone returns the schedule that p brings back, without storing it.
func (h *scheduleCommandHandler) fromTombstone(tombstone *Schedule, p *PutSchedule) *Schedule {
	sc, saved := *tombstone, tombstone.Pruned
	sc.Deleted, sc.Deletion, sc.Pruned, sc.Gen = 0, nil, nil, p.Schedule.Gen
	sc.Spec, sc.Input, sc.Meta, sc.Next = h.specs.internSpec(saved.Spec), saved.Input, saved.Meta, saved.Next
	h.queues.register(sc.Spec.Queue)

	switch {
	case p.Declared == 0: // a rollback, after which no source owns it
		sc.Declared, sc.Declaration = 0, nil
	case h.validate(&sc).Code != OK: // its calendar is gone, so p must replace a manual edit
		sc.Declared, sc.Declaration = 0, nil
	case saved.Canary != nil:
		sc.Canary = new(*saved.Canary)
		sc.Canary.Spec = h.specs.internSpec(sc.Canary.Spec)
	}

	sc.Live = h.unfinishedRuns(&sc)
	if len(sc.Live) == 0 {
		sc.Skips = 0
	}

	// Runs may have finished in the meantime, and a calendar or the clock may have changed.
	sameWallTrigger := sc.Trigger.TickClock() == Wall && SameTrigger(&sc.Trigger, &p.Schedule.Trigger)
	_, decided := sc.DecidedAt(p.Next)
	earlier := p.Next != 0 && !decided && (sc.Next == 0 || p.Next < sc.Next)
	switch {
	case sc.fixedDelay() && (sc.Next == 0 || len(sc.Live) > 0):
		h.setFixedDelayTick(&sc)
	case sameWallTrigger && earlier && !sc.reachedMaxRuns():
		sc.Next = p.Next
		sc.resumeDecidedSpan(h.meta.Wall)
	}
	return &sc
}

// notifyPrunedDependents records a success of schedule id in the tombstones of the
// schedules that waited for it, so that they tick if they return.
func (h *scheduleCommandHandler) notifyPrunedDependents(id string) {
	for dependent := range h.schedules.prunedDependents { // order does not matter
		old := h.schedules.DeletedSchedule(dependent)
		awaits := slices.Contains(old.Trigger.After, id) && !slices.Contains(old.Succeeded, id)
		if !awaits || !old.Restorable(h.meta.Elapsed) || old.reachedMaxRuns() {
			continue
		}

		n := *old
		n.Succeeded = append(slices.Clip(old.Succeeded), id)
		if len(n.Succeeded) == len(n.Trigger.After) {
			n.Succeeded, n.Pruned = nil, new(*old.Pruned)
			n.Pruned.Next = cmp.Or(n.Pruned.Next, h.nextAfterAll(&n))
		}
		h.schedules.set(&n)
	}
}

// unfinishedRuns returns the runs of a deleted schedule that have not finished. Its tombstone
// also lists those that have, and another run may have taken the ID of one since.
func (h *scheduleCommandHandler) unfinishedRuns(tombstone *Schedule) (live []RunID) {
	for _, id := range tombstone.Live {
		r := h.runs.LiveRun(id)
		if r == nil {
			continue
		}
		owned := r.More != nil && r.More.Schedule == tombstone.ID
		if owned || !format.ScheduleRunOwnership.Open(h) {
			live = append(live, id)
		}
	}
	return live
}
