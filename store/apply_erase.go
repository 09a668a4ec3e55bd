package store

import (
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// AsDeleted describes r, a finished run that is stored in the given segment, for a
// [DeleteRuns] command.
func (r *Run) AsDeleted(at SegmentKey) DeletedRun {
	d := DeletedRun{ID: r.ID, Part: at.Part, Bytes: r.storedSize(), Steps: r.stepRows(), IsStep: r.Step != nil}
	d.Pages, d.IsPage = uint32(r.Streams().pages()), r.Spec.IsStreamPage()
	d.Signaled = r.Steps() != nil || r.Step != nil && r.Step.Kind == StepSignal
	return d
}

func (d *DeletedRun) segment() SegmentKey { return SegmentKey{RunSegment, d.ID.hour(), d.Part} }

// topLevel counts the runs that are not steps, but returns at least 1.
func (c *DeleteRuns) topLevel() (n uint32) {
	for i := range c.Runs {
		if !c.Runs[i].IsStep {
			n++
		}
	}
	return max(n, 1)
}

// deleteRuns deletes finished runs from the history, all or none.
func (s *State) deleteRuns(c *DeleteRuns) Result {
	if c.AsOf < s.meta.Forgotten {
		return Result{Code: CodeOutdated}
	}
	for i := range c.Runs {
		d := &c.Runs[i]
		seg, steps := s.historySegmentTable.segments[d.segment()], s.stepIndex.byParent[d.ID]
		moved := seg == nil || seg.Opened > c.AsOf
		live := s.LiveRun(d.ID) != nil || steps != nil && steps.live+steps.liveCleanup > 0
		if moved || live || s.runTable.recent.addedAfter(d.ID, c.AsOf) {
			return Result{Code: CodeOutdated, Run: d.ID}
		}
	}

	signaled := make(map[RunID]uint64)
	for i := range c.Runs {
		d := &c.Runs[i]
		s.historySegmentTable.removeRow(s.historySegmentTable.segments[d.segment()], *d)
		s.runTable.recent.add(d.ID) // invalidates the commands that carry its row
		s.dirty.deleteRun(d, s.meta.Index)
		s.noteFreedIDs(d.ID.millis())
		s.dismissKeptNotice(d.ID)
		s.dismissUnawaited(func(o OmittedStep) bool { return o.Run == d.ID })
		s.unsettled.remove(d.ID)
		if d.Signaled {
			signaled[d.ID] = s.meta.Index
		}
	}
	s.addSiteDeletions(c.AtSites)
	s.runTable.objectives.forget(c.Runs)
	if len(signaled) > 0 {
		s.audit.redact(signaled)
	}
	if len(c.Runs) > 0 {
		s.eraseExits(func(id RunID) bool { return slices.ContainsFunc(c.Runs, func(d DeletedRun) bool { return d.ID == id }) })
		s.noteDeletion()
		s.emit(Event{Kind: EventPruned})
	}
	return Result{}
}

func (f *Flush) addDeletion(id RunID, from SegmentKey) {
	slot := f.addRun()
	f.Runs[slot] = ChangedRun{ID: id, Deleted: true, Segment: from}
}

// deleteRun records that the log entry at index deleted a finished run.
func (f *Flush) deleteRun(d *DeletedRun, index uint64) {
	f.addDeletion(d.ID, d.segment())
	if f.deleted == nil {
		f.deleted = make(map[RunID]uint64)
	}
	f.deleted[d.ID] = index
}

// RunDeleted reports whether a run was deleted so recently that the backend may still
// return it. Like [State.Run], it depends on the node's flushes.
func (t *runTable) RunDeleted(id RunID) bool { return t.deletedAt(id) != 0 }

// deletedAt returns the log index of a run's latest unflushed deletion, or 0.
func (t *runTable) deletedAt(id RunID) uint64 {
	index := t.dirty.deleted[id]
	if index == 0 && t.flushing != nil {
		return t.flushing.deleted[id]
	}
	return index
}

// noteDeletion records that the nodes' files hold deleted data until the next [Purge].
func (s *stateMachineContext) noteDeletion() {
	if s.meta.Unpurged == 0 && format.Erasure.Open(s) {
		s.meta.Unpurged = max(s.meta.Elapsed, 1)
	}
}

// purge records the request. Each node then purges its own files.
func (s *State) purge(p *Purge) Result {
	s.meta.Purge, s.meta.PurgeDue, s.meta.Unpurged = s.meta.Index, s.after(p.Delay), 0
	s.meta.PurgeRedacts = format.AuditRedaction.Open(s)
	s.eraseExits(func(id RunID) bool { return s.LiveRun(id) == nil })
	s.specs.dropTenants() // some may have been erased
	if p.Schedules {
		for sc := range s.ScheduleTombstones() {
			if sc.Declared == 0 { // the others can still be restored by a rollback
				s.scheduleHandler.deleteVersions(sc)
				s.scheduleHandler.forgetUndo(sc)
				s.scheduleHandler.forgetLastSuccess(sc.ID)
			}
		}
	}
	s.emit(Event{Kind: EventPruned})
	return Result{N: s.meta.Index}
}

// eraseVersions deletes versions of a live or deleted schedule.
func (h *scheduleCommandHandler) eraseVersions(e *ErasedVersions) {
	sc := cmp.Or(h.schedules.Schedule(e.Schedule), h.schedules.DeletedSchedule(e.Schedule))
	if sc == nil || sc.Number != e.Number {
		return
	}
	h.noteDeletion()
	if sc.Deleted != 0 && slices.Contains(e.Versions, sc.Version) {
		h.forgetLastSuccess(sc.ID)
		sc = h.schedules.DeletedSchedule(sc.ID)
	}
	for _, v := range e.Versions {
		inForce := sc.Deleted == 0 && (v == sc.Version || sc.Canary != nil && v == sc.Canary.Version)
		if !inForce {
			h.dirty.Versions[VersionKey{sc.Number, v}] = nil
		}
	}

	saved := sc.Pruned
	if sc.DeletedBy != nil {
		saved = &sc.DeletedBy.Saved
	}
	if saved == nil {
		return
	}
	if slices.Contains(e.Versions, sc.Version) || saved.Canary != nil && slices.Contains(e.Versions, saved.Canary.Version) {
		n := *sc
		n.Pruned, n.DeletedBy, n.PausedBy, n.Succeeded = nil, nil, nil, nil
		n.Declared, n.Declaration = 0, nil // a pruned ID stays free for clients
		h.schedules.set(&n)
	}
}
