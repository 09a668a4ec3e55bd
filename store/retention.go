package store

import (
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/format"
)

// A workflow may need the results of its steps for months, but history is pruned by
// the hour. Rather than retain a whole hour for one workflow, pruning moves the
// steps of unfinished and unsuccessful workflows to a new part. Each node derives
// those rows from its state, so the log does not carry them.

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
	if !kept && !r.Step.Root.IsZero() {
		_, kept = k.Parents[r.Step.Root]
	}
	return kept
}

// neededSteps describes the finished steps of one hour that retention must keep.
type neededSteps struct {
	steps   int64              // an estimate, which omits nested steps
	pages   int64              // how many of those are stream pages
	sum     uint64             // of the hashes of their workflows
	parents map[RunID]struct{} // their workflows; not collected if nil
}

func (n *neededSteps) add(parent RunID, steps int) {
	if steps <= 0 {
		return
	}
	n.steps += int64(steps)
	n.sum += xxhash.Sum64(parent[:])
	if n.parents != nil {
		n.parents[parent] = struct{}{}
	}
}

// hash identifies the set of workflows. It is never 0.
func (n *neededSteps) hash() uint64 { return n.sum | 1 }

// findNeededSteps fills in the elements of byHour.
func (s *State) findNeededSteps(byHour map[uint32]*neededSteps) {
	s.stepIndex.stepsToRetain(byHour)
	s.streams.pagesToRetain(byHour)
	for hour, needed := range byHour { // order does not matter
		for _, seg := range s.ofHour(hour) {
			w := seg.Workflows
			if w == nil {
				continue
			}
			needed.steps += w.Steps
			needed.pages += w.Pages
			needed.sum += w.Sum
			for i := 0; needed.parents != nil && i < len(w.IDs); i++ {
				needed.parents[w.IDs[i]] = struct{}{}
			}
		}
	}
}

// with returns a list that also has the given workflow. w may be nil. It appends in
// place, which earlier versions of the list cannot observe.
func (w *SegmentWorkflows) with(id RunID, steps, pages uint32) *SegmentWorkflows {
	if w == nil {
		w = new(SegmentWorkflows)
	}
	return &SegmentWorkflows{IDs: append(w.IDs, id), Steps: w.Steps + int64(steps), Pages: w.Pages + int64(pages), Sum: w.Sum + xxhash.Sum64(id[:])}
}

// without returns the list without the given workflow, or nil if it is then empty.
func (w *SegmentWorkflows) without(id RunID, steps, pages uint32) *SegmentWorkflows {
	if w == nil {
		return nil
	}
	at := slices.Index(w.IDs, id)
	switch {
	case at < 0:
		return w
	case len(w.IDs) == 1:
		return nil
	}
	return &SegmentWorkflows{
		IDs:   slices.Concat(w.IDs[:at], w.IDs[at+1:]),
		Steps: w.Steps - int64(steps), Pages: w.Pages - int64(pages), Sum: w.Sum - xxhash.Sum64(id[:]),
	}
}

// keptStepsGrace is how long, in ns, moved steps that are no longer needed may stay in a
// segment, so that it is not rewritten each time a workflow finishes.
const keptStepsGrace = int64(6 * time.Hour)

// Pinned reports whether retention must not delete a [Segment] of finished runs, because
// workflows still need its steps. It may scan all unfinished workflows.
func (s *State) Pinned(key SegmentKey) bool {
	seg := s.historySegmentTable.segments[key]
	return seg != nil && len(s.PinnedAmong([]Segment{*seg}, s.meta.Elapsed)) > 0
}

// PinnedAmong returns those of the given segments that are [State.Pinned] at the
// monotonic time elapsed (ns). It scans the unfinished workflows at most once.
func (s *State) PinnedAmong(segments []Segment, elapsed int64) map[SegmentKey]bool {
	classes := format.RetentionClasses.Open(s)
	mayBePinned := func(seg *Segment) bool {
		return seg.Kind == RunSegment && seg.Steps > 0 && 2*seg.Steps >= seg.Rows && (!classes || seg.KeptFor != 0)
	}
	byHour := make(map[uint32]*neededSteps)
	for i := range segments {
		if mayBePinned(&segments[i]) {
			byHour[segments[i].Time] = new(neededSteps)
		}
	}
	if len(byHour) == 0 {
		return nil
	}
	s.findNeededSteps(byHour)

	pinned := make(map[SegmentKey]bool)
	for i := range segments {
		seg := &segments[i]
		if !mayBePinned(seg) {
			continue
		}
		needed := byHour[seg.Time]
		mostlyNeeded := 2*min(needed.steps, seg.Steps) >= seg.Rows // the hour may have other parts
		if needed.steps > 0 && (seg.KeptFor == needed.hash() || mostlyNeeded && (!classes || elapsed-seg.KeptAt < keptStepsGrace)) {
			pinned[seg.Key()] = true
		}
	}
	return pinned
}

// dropSegment discards the pending writes to a deleted history [Segment], because they
// would recreate it.
func (f *Flush) dropSegment(key SegmentKey, keep *Keep) {
	for i := range f.Runs {
		c := &f.Runs[i]
		switch {
		case !c.Final && !c.Deleted || c.Segment != key:
		case c.Deleted && keep != nil, c.Final && keep.Has(c.Run):
			c.Segment = keep.To // follow the row, which may be moved
		default:
			// Still delete the live row, and the row from before a retry.
			before, retried := c.Before()
			*c = ChangedRun{ID: c.ID, Gone: c.Gone, Deleted: retried, Segment: before}
		}
	}

	pruned := func(t TickRow) bool { return t.Segment == key }
	if slices.ContainsFunc(f.Ticks, pruned) { // readers may hold the old slice
		f.Ticks = slices.DeleteFunc(slices.Clone(f.Ticks), pruned)
	}
}

// deleteMovedRows deletes the obsolete rows of steps that were retried since the last
// flush. A backend moves kept steps first, so it would not find them at [ChangedRun.Before].
func (f *Flush) deleteMovedRows(key SegmentKey, keep *Keep) {
	for i := range len(f.Runs) {
		c := f.Runs[i]
		if before, retried := c.Before(); retried && before == key && keep.Has(c.Run) && (!c.Final || c.Segment != key) {
			f.addDeletion(c.ID, keep.To)
		}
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
