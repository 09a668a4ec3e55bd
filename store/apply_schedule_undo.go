package store

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// A bulk pause or deletion marks each schedule that it changes with its ID. A later resume,
// pause, deletion or creation replaces the mark, and an edit outdates it. So the marks are
// exactly what can be undone, and no node has to remember the operation.

// undoWindow is the time for which a bulk deletion can be undone: a day, in ns. It is part of the format.
const undoWindow = int64(24 * 3600e9)

func withinUndoWindow(deleted, elapsed int64) bool { return elapsed-deleted <= undoWindow }

// Undoable reports whether a bulk operation has paused sc, which has not been edited since, or
// has deleted it at most a day before the given time on the elapsed clock.
func (sc *Schedule) Undoable(elapsed int64) bool {
	switch {
	case sc.operation().IsZero() || sc.Declared != 0:
		return false
	case sc.DeletedBy != nil:
		return withinUndoWindow(sc.Deleted, elapsed)
	}
	return sc.PausedBy.Last == sc.Last
}

func (c *Command) pauseOrigin() PauseOrigin {
	return PauseOrigin{Author: c.authorName(), Operation: c.Operation}
}

// pausedBy returns the value of sc.PausedBy after p.
func (h *scheduleCommandHandler) pausedBy(sc *Schedule, p *PauseSchedule, by PauseOrigin) *PauseOrigin {
	if !p.Paused || !format.ScheduleUndo.Open(h) {
		return nil
	}
	by.Last = sc.Last
	return &by
}

// keepPauseCurrent keeps sc, a new version of old that is no edit, from outdating old's mark.
func (sc *Schedule) keepPauseCurrent(old *Schedule) {
	if old.PausedBy == nil || old.PausedBy.Last != old.Last {
		return
	}
	by := *old.PausedBy
	by.Last = sc.Last
	sc.PausedBy = &by
}

// takeOverPause handles a pause by ID of a schedule that a bulk operation has paused, as when
// a customer opts out during an incident. Undoing the operation then leaves it paused.
// It likewise takes over the pause with which a declaration created the schedule.
func (h *scheduleCommandHandler) takeOverPause(sc *Schedule, p *PauseSchedule, by PauseOrigin) {
	declared := sc.Paused && sc.PausedBy == nil && sc.Declaration != nil
	if sc.operation().IsZero() && !declared || !by.Operation.IsZero() {
		return
	}
	n := *sc
	n.PausedBy = h.pausedBy(sc, p, by)
	h.schedules.publish(&n)
}

// takeOverDeletion handles the deletion of a schedule that a bulk operation may have deleted, as
// when a customer leaves during an incident. Undoing the operation then leaves it deleted.
func (h *scheduleCommandHandler) takeOverDeletion(d *DeleteSchedule, operation RunID) Result {
	switch tombstone := h.schedules.DeletedSchedule(d.ID); {
	case tombstone.operation().IsZero() || d.App != "":
	case operation.IsZero():
		if format.DeletionEndsUndo.Open(h) {
			h.forgetUndo(tombstone)
		}
	case format.NestedDeletions.Open(h) && !slices.Contains(tombstone.DeletedBy.operations(), operation):
		h.setOperations(tombstone, operation, tombstone.DeletedBy.operations())
		return Result{}
	}
	return Result{Code: CodeNotFound, Text: d.ID}
}

// setOperations replaces the bulk operations that keep a schedule deleted.
func (h *scheduleCommandHandler) setOperations(tombstone *Schedule, latest RunID, earlier []RunID) {
	n := *tombstone
	n.DeletedBy = new(*tombstone.DeletedBy)
	n.DeletedBy.Operation, n.DeletedBy.Earlier = latest, append([]RunID(nil), earlier...)
	h.schedules.set(&n)
}

// recordDeletion completes the tombstone sc, which replaces old. operation may be zero.
func (sc *Schedule) recordDeletion(old *Schedule, operation RunID, owed *OwedTicks) {
	if operation.IsZero() || sc.Pruned != nil {
		sc.PausedBy = nil
		return
	}
	sc.Succeeded = old.Succeeded
	saved := PrunedSchedule{Spec: old.Spec, Input: old.Input, Meta: old.Meta, Canary: old.Canary, Next: old.Next}
	sc.DeletedBy = &BulkDeletion{Operation: operation, Saved: saved, Owed: owed}
}

// owedTicks returns the ticks that deleting sc drops, or nil. overdue are the rows that the
// deletion wrote for its undecided ticks.
func (h *scheduleCommandHandler) owedTicks(sc *Schedule, overdue []Tick) *OwedTicks {
	owed := &OwedTicks{Decided: sc.Decided, Earlier: sc.Earlier}
	for _, w := range sc.Waiting {
		if !w.Kind.OfRun() {
			owed.Waiting = append(owed.Waiting, w)
		}
	}
	for _, row := range overdue {
		if !row.LetGo() { // the others can still fire
			owed.Paused = append(owed.Paused, Span{row.From, row.To})
		}
	}
	if len(owed.Waiting)+len(owed.Paused) == 0 || !format.UndoRestoresTicks.Open(h) {
		return nil
	}
	return owed
}

// restoreTicks returns the owed ticks to schedule n, and withdraws the outcomes that its
// deletion recorded for them. owed may be nil.
func (h *scheduleCommandHandler) restoreTicks(n *Schedule, owed *OwedTicks) {
	if owed == nil {
		return
	}
	if len(owed.Paused) > 0 {
		n.Decided = owed.Decided
	}
	for _, ticks := range owed.Paused {
		h.tickRecorder.withdraw(n, ticks)
	}

	n.Earlier = owed.Earlier
	calendarIsGone := func(x Exclusion) bool { return x.Calendar != "" && h.calendars.byName[x.Calendar] == nil }
	for _, w := range owed.Waiting {
		if slices.ContainsFunc(n.TriggerOf(&w).Except, calendarIsGone) {
			continue // the ticks of that earlier trigger cannot be computed, and stay missed
		}
		n.Waiting = append(n.Waiting, w)
		if w.Kind.OfTrigger() {
			h.tickRecorder.withdraw(n, Span{w.From, w.To})
		}
	}
	n.dropUnusedTriggers()
}

// forgetUndo erases the definition that a bulk deletion saved in a tombstone.
func (h *scheduleCommandHandler) forgetUndo(tombstone *Schedule) {
	if tombstone.DeletedBy == nil {
		return
	}
	n := *tombstone
	n.DeletedBy, n.PausedBy, n.Succeeded = nil, nil, nil
	h.schedules.set(&n)
}

func (h *scheduleCommandHandler) undo(u *UndoSchedule) Result {
	sc := h.schedules.Schedule(u.ID)
	if sc == nil {
		sc = h.schedules.DeletedSchedule(u.ID)
	}
	switch {
	case u.Operation.IsZero() || sc.operation() != u.Operation:
		return Result{Code: CodeNotFound, Text: u.ID}
	case !sc.Undoable(h.meta.Elapsed):
		return Result{Code: CodeConflict, Text: "the schedule was edited since, or deleted too long ago"}
	case sc.Deleted == 0:
		return h.pause(&PauseSchedule{ID: u.ID})
	case len(sc.DeletedBy.Earlier) > 0:
		h.setOperations(sc, sc.DeletedBy.Earlier[0], sc.DeletedBy.Earlier[1:])
		return Result{N: 1}
	}
	return h.undelete(sc, u.Next)
}

// undelete restores a schedule with its version, pause, owed ticks and next tick, which may
// be overdue as after downtime. next is as in [UndoSchedule].
func (h *scheduleCommandHandler) undelete(tombstone *Schedule, next int64) Result {
	saved := *tombstone
	saved.Pruned, saved.DeletedBy = &tombstone.DeletedBy.Saved, nil
	sc := h.fromTombstone(&saved, &PutSchedule{Schedule: Schedule{Trigger: saved.Trigger, Gen: saved.Gen}, Next: next})
	if canary := saved.Pruned.Canary; canary != nil {
		sc.Canary = new(*canary)
		sc.Canary.Spec = h.specs.internSpec(canary.Spec)
	}

	res := h.validate(sc)
	if res.Code == OK {
		res = h.checkQuota(nil, sc)
	}
	if res.Code == OK {
		res = h.setDependencies(sc)
	}
	if res.Code != OK { // never CodeNotFound, which would mean that nothing is left to undo
		if res.Code == CodeNotFound {
			res = Result{Code: CodeInvalid, Text: res.Text + " no longer exists"}
		}
		return res
	}

	h.restoreTicks(sc, tombstone.DeletedBy.Owed)
	h.schedules.forgetDeleted(sc.ID)
	h.schedules.publish(sc)
	return Result{}
}
