package store

import "slices"

// A workflow may need the results of its steps for months, but history is pruned by
// the hour. Rather than retain a whole hour for one workflow, pruning moves the
// steps of live workflows to a new part. Each node derives those rows from its
// state, so the log does not carry them.

// Keep specifies which rows survive when a [Segment] of old history is deleted. An
// unfinished workflow may still need the results of its finished steps, so those steps
// are moved instead of deleted.
type Keep struct {
	To      SegmentKey         // the segment that the steps move to
	Parents map[RunID]struct{} // the workflows whose steps are moved
}

// Has reports whether r is a step of a workflow listed in k, and so must survive when
// old history is pruned. k may be nil.
func (k *Keep) Has(r *Run) bool {
	if k == nil || r.Step == nil {
		return false
	}
	_, kept := k.Parents[r.Step.Parent]
	return kept
}

// Pinned reports whether retention must not delete a [Segment] of finished runs, because
// at least half are steps of unfinished workflows. It may scan all such workflows.
func (s *State) Pinned(key SegmentKey) bool {
	seg := s.historySegmentTable.segments[key]
	if key.Kind != RunSegment || seg == nil || 2*seg.Steps < seg.Rows {
		return false
	}
	_, steps := s.stepIndex.stepsToRetain(key.Time)
	steps = min(steps, seg.Steps) // the hour may have other parts
	return steps > 0 && 2*steps >= seg.Rows
}

// dropSegment discards the pending writes to a deleted history [Segment], because they
// would recreate it.
func (f *Flush) dropSegment(key SegmentKey, keep *Keep) {
	for i := range f.Runs {
		c := &f.Runs[i]
		switch {
		case !c.Final || c.Segment != key:
		case keep.Has(c.Run):
			// An unfinished workflow still needs this step, so move it instead.
			c.Segment = keep.To
		default:
			*c = ChangedRun{ID: c.ID, Gone: c.Gone} // still delete the live row
		}
	}

	pruned := func(t TickRow) bool { return t.Segment == key }
	if slices.ContainsFunc(f.Ticks, pruned) { // readers may hold the old slice
		f.Ticks = slices.DeleteFunc(slices.Clone(f.Ticks), pruned)
	}
}

// dropped reports whether this flush deletes the finished run c from the history.
func (f *Flush) dropped(c *ChangedRun) bool {
	at := c.Segment
	for _, key := range f.Dropped {
		if key != at {
			continue
		}
		keep := f.Keeps[key]
		if !keep.Has(c.Run) {
			return true
		}
		at = keep.To // which may have been dropped later
	}
	return false
}
