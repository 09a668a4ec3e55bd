package store

import "slices"

// A workflow may need the results of its steps for months, but history is pruned by
// the hour. Rather than retain a whole hour for one workflow, pruning moves the
// steps of live workflows to a new part. Each node derives those rows from its
// state, so the log does not carry them.

// A Keep lists workflows whose finished steps must survive the deletion of old history.
// History is deleted one [Segment] at a time, but an unfinished workflow may still need
// its steps' results. Those steps are moved to another segment instead. Parents holds
// the IDs of the workflows, and To identifies the destination segment.
type Keep struct {
	To      SegmentKey
	Parents map[RunID]struct{}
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

// Pinned reports whether a history segment is exempt from pruning because at least
// half of its runs are steps of unfinished workflows. It may scan all such workflows.
func (s *State) Pinned(key SegmentKey) bool {
	seg := s.historySegmentTable.segments[key]
	if key.Kind != RunSegment || seg == nil || 2*seg.Steps < seg.Rows {
		return false
	}
	_, steps := s.stepIndex.stepsToRetain(key.Time)
	steps = min(steps, seg.Steps) // the hour may have other parts
	return steps > 0 && 2*steps >= seg.Rows
}

// dropSegment prevents f from recreating a deleted part of the history, the [Segment]
// with the given key. f holds changes not yet on disk, and dropSegment discards those
// for that segment. Steps of the workflows listed in keep are still needed, so they are
// redirected to another segment.
func (f *Flush) dropSegment(key SegmentKey, keep *Keep) {
	for i := range f.Runs {
		c := &f.Runs[i]
		switch {
		case !c.Final || c.Segment != key:
		case keep.Has(c.Run):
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
