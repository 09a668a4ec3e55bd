package store

import (
	"cmp"
	"container/list"
	"iter"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/internal/chainid"
	"github.com/escapement-go/scheduler/internal/format"
)

// historySegmentTable tracks the size of each [Segment], the unit in which run and tick
// history is pruned. The sizes are replicated so that all nodes prune the same
// segments. An hour or day has several segments ("parts") if it is busy or its runs are
// retained for different times. Only the last part of each [segmentRetention] grows.
type historySegmentTable struct {
	*stateMachineContext
	segments      map[SegmentKey]*Segment
	parts         map[historyTimeBucketKey][]*Segment // by ascending Part
	dirtySegments map[SegmentKey]struct{}
	lastDirty     *Segment // the one that addRow last added to dirtySegments, or nil

	order    *list.List                   // segments, least recently written first
	elements map[SegmentKey]*list.Element // elements of order
	rows     [2]int64                     // totals of [Segment.Records], by kind
	bytes    int64                        // total

	chains    finishedChainTable
	unsettled unsettledTables
}

type historyTimeBucketKey struct {
	kind SegmentKind
	time uint32
}

func newHistorySegmentTable(shared *stateMachineContext) *historySegmentTable {
	return &historySegmentTable{
		stateMachineContext: shared, segments: make(map[SegmentKey]*Segment), parts: make(map[historyTimeBucketKey][]*Segment), dirtySegments: make(map[SegmentKey]struct{}),
		order: list.New(), elements: make(map[SegmentKey]*list.Element),
		chains: finishedChainTable{shared, make(map[chainid.Tag]chainEnd)}, unsettled: newUnsettledTables(shared),
	}
}

// load adds a history segment read from disk. Call sortByLastWrite afterward.
func (t *historySegmentTable) load(seg *Segment) {
	t.segments[seg.Key()] = seg
	t.count(seg, seg.Records(), seg.Bytes)
	bucket := historyTimeBucketKey{seg.Kind, seg.Time}
	at, _ := slices.BinarySearchFunc(t.parts[bucket], seg.Part, func(s *Segment, part uint32) int { return cmp.Compare(s.Part, part) })
	t.parts[bucket] = slices.Insert(t.parts[bucket], at, seg)
}

// ofHour returns the segments of the runs whose IDs fall in an hour.
func (t *historySegmentTable) ofHour(hour uint32) []*Segment {
	return t.parts[historyTimeBucketKey{RunSegment, hour}]
}

func (t *historySegmentTable) sortByLastWrite() {
	t.order.Init()
	for _, seg := range slices.SortedFunc(maps.Values(t.segments), func(a, b *Segment) int {
		return cmp.Or(cmp.Compare(a.Last, b.Last), a.Key().compare(b.Key()))
	}) {
		t.elements[seg.Key()] = t.order.PushBack(seg)
	}
}

func (t *historySegmentTable) count(seg *Segment, rows, bytes int64) {
	t.rows[seg.Kind] += rows
	t.bytes += bytes
}

func (t *historySegmentTable) addToFlush(f *Flush) {
	for key := range t.dirtySegments {
		seg := *t.segments[key]
		f.Segments[key] = &seg
	}
	clear(t.dirtySegments)
	t.lastDirty = nil
}

// addRow picks the history segment that will store a finished run or tick, and adds
// the row to the row and byte counts. Segments group runs by hour and ticks by day;
// time is that hour or day number. If the segment is full, addRow starts another.
func (t *historySegmentTable) addRow(kind SegmentKind, time uint32, retention segmentRetention, bytes int64) *Segment {
	bucket := historyTimeBucketKey{kind, time}
	seg := t.growingPart(bucket, retention)
	if seg == nil {
		seg = t.addPart(bucket, retention)
		t.elements[seg.Key()] = t.order.PushBack(seg)
	}

	seg.Rows++
	seg.Bytes += bytes
	t.count(seg, 1, bytes)
	seg.Last = t.meta.Elapsed
	if seg != t.lastDirty || t.order.Back().Value != seg { // consecutive rows mostly share a segment
		t.order.MoveToBack(t.elements[seg.Key()])
		t.dirtySegments[seg.Key()], t.lastDirty = struct{}{}, seg
	}
	return seg
}

// maxSegmentWorkflows limits [Segment].Workflows, which every flush of the segment
// rewrites. All replicas must agree on it.
const maxSegmentWorkflows = 4096

// growingPart returns the segment that takes new rows, or nil if one must be added.
func (t *historySegmentTable) growingPart(bucket historyTimeBucketKey, retention segmentRetention) *Segment {
	for _, seg := range slices.Backward(t.parts[bucket]) {
		if seg.retention() != retention || seg.KeptFor != 0 {
			continue
		}
		if seg.Rows >= SegmentRows || seg.Workflows != nil && len(seg.Workflows.IDs) >= maxSegmentWorkflows {
			return nil
		}
		return seg
	}
	return nil
}

// addPart adds an empty segment after the others of its hour or day. The caller must
// add it to t.order.
func (t *historySegmentTable) addPart(bucket historyTimeBucketKey, retention segmentRetention) *Segment {
	seg := &Segment{Kind: bucket.kind, Time: bucket.time, Class: retention.class, Retain: retention.retain, Revised: retention.revised}
	if parts := t.parts[bucket]; len(parts) > 0 {
		seg.Part = parts[len(parts)-1].Part + 1
	}
	if format.RetentionClasses.Open(t) {
		seg.Opened = t.meta.Index
	}
	t.segments[seg.Key()] = seg
	t.parts[bucket] = append(t.parts[bucket], seg)
	return seg
}

// addRun counts a finished run and returns the history segment that stores it.
func (t *historySegmentTable) addRun(r *Run, retention segmentRetention) SegmentKey {
	bytes := r.storedSize()
	seg := t.addRow(RunSegment, r.ID.hour(), retention, bytes)
	switch {
	case r.Step != nil:
		seg.Steps++
		seg.StepBytes += bytes
		if r.Spec.IsStreamPage() {
			t.addPages(seg, 1)
		}
	case r.stepRows() > 0 && t.outlivesSteps(seg):
		seg.Workflows = seg.Workflows.with(r.ID, r.stepRows(), uint32(r.Streams().pages()))
	}
	t.chains.archived(r, seg.Key())
	for _, table := range t.unsettled {
		table.archived(r, seg.Key())
	}
	return seg.Key()
}

// addPages changes how many of the rows of seg are stream pages.
func (t *historySegmentTable) addPages(seg *Segment, n int64) {
	seg.Pages += n
	t.count(seg, -n, 0)
}

// outlivesSteps reports whether a workflow that was just added to seg may have steps in
// a segment that expires much earlier.
func (t *historySegmentTable) outlivesSteps(seg *Segment) bool {
	if seg.Class != ClassSucceeded {
		return seg.Class == ClassFailed
	}
	return seg.Revised != 0 || slices.ContainsFunc(t.ofHour(seg.Time), func(other *Segment) bool {
		return other.Steps > 0 && (other.KeptFor != 0 || other.Class == ClassMixed)
	})
}

// removeRun subtracts a finished run from the row and byte counts of the [Segment] that
// stores it. It is called when the run is retried or its record is replaced.
func (t *historySegmentTable) removeRun(key SegmentKey, r *Run) {
	if seg := t.segments[key]; seg != nil {
		t.removeRow(seg, r.AsDeleted(key))
	}
}

func (t *historySegmentTable) removeRow(seg *Segment, r DeletedRun) {
	rows, bytes := min(1, seg.Rows), min(r.Bytes, seg.Bytes)
	t.count(seg, -rows, -bytes)
	seg.Rows -= rows
	seg.Bytes -= bytes
	if seg.Pages > 0 && (r.IsPage || seg.Pages > seg.Rows) { // the counts of moved steps are estimates
		t.addPages(seg, -1)
	}
	if r.IsStep {
		seg.Steps, seg.StepBytes = max(seg.Steps-1, 0), max(seg.StepBytes-r.Bytes, 0)
	} else if r.Steps > 0 {
		seg.Workflows = seg.Workflows.without(r.ID, r.Steps, r.Pages)
	}
	t.dirtySegments[seg.Key()] = struct{}{}
}

// drop deletes one segment of the run or tick history. If workflows still need finished
// steps in the segment, those steps move to a new segment.
func (t *historySegmentTable) drop(seg *Segment, needed *neededSteps) {
	key := seg.Key()
	switch {
	case key.Kind == TickSegment:
		t.meta.Pruned = max(t.meta.Pruned, (int64(key.Time)+1)*tickDay)
	case seg.Retain == 0 || t.meta.Elapsed-seg.Last <= seg.Retain: // otherwise see RemembersRuns
		t.meta.Dropped = max(t.meta.Dropped, seg.Last)
	}
	if key.Kind == RunSegment {
		t.noteDeletion()
		t.noteFreedIDs(seg.newestIDTime(t.meta.Wall))
	}
	delete(t.segments, key)
	t.count(seg, -seg.Records(), -seg.Bytes)
	t.markIncomplete(seg)
	delete(t.dirtySegments, key)
	t.dirty.Segments[key] = nil
	t.dirty.Dropped = append(t.dirty.Dropped, key)

	var keep *Keep
	if min(needed.steps, seg.Steps) > 0 {
		keep = &Keep{To: t.retainSteps(seg, needed), Parents: needed.parents}
		t.dirty.Keeps[key] = keep
	}
	t.order.Remove(t.elements[key])
	delete(t.elements, key)
	if keep != nil && format.RetentionClasses.Open(t) {
		t.dirty.deleteMovedRows(key, keep)
	}
	t.dirty.dropSegment(key, keep)
	for _, table := range t.unsettled {
		table.segmentDropped(key, keep)
	}

	bucket := historyTimeBucketKey{key.Kind, key.Time}
	if t.parts[bucket] = slices.DeleteFunc(t.parts[bucket], func(s *Segment) bool { return s == seg }); len(t.parts[bucket]) == 0 {
		delete(t.parts, bucket)
	}
}

// markIncomplete prevents retries of workflows that may have lost steps when a history
// segment was pruned. Such a retry could repeat completed work. A workflow and its steps
// can be in different segments of one hour. So if the pruned segment held any steps,
// the remaining segments of that hour are marked Torn, unless both segments have a
// class. The steps of every workflow that can be retried are then kept.
func (t *historySegmentTable) markIncomplete(pruned *Segment) {
	if pruned.Steps == 0 {
		return
	}
	for _, seg := range t.ofHour(pruned.Time) {
		if !seg.Torn && (seg.Class == ClassMixed || pruned.Class == ClassMixed) {
			seg.Torn = true
			t.dirtySegments[seg.Key()] = struct{}{}
		}
	}
}

// retainSteps creates a history segment for the workflow steps that must survive the
// deletion of seg, and returns its key.
func (t *historySegmentTable) retainSteps(seg *Segment, needed *neededSteps) SegmentKey {
	steps := min(needed.steps, seg.Steps)
	bytes := seg.StepBytes * steps / seg.Steps
	retained := t.addPart(historyTimeBucketKey{seg.Kind, seg.Time}, seg.retention())
	retained.Last, retained.Rows, retained.Bytes, retained.Steps, retained.StepBytes = seg.Last, steps, bytes, steps, bytes
	retained.Pages = steps - min(needed.steps-needed.pages, seg.Steps-seg.Pages, steps)
	if format.RetentionClasses.Open(t) {
		retained.Class, retained.KeptFor, retained.KeptAt = ClassSucceeded, needed.hash(), t.meta.Elapsed
	}
	t.elements[retained.Key()] = t.order.InsertBefore(retained, t.elements[seg.Key()])
	// The estimate may include steps stored in other segments of the hour. The
	// totals are then too high until the new segment is deleted.
	t.count(retained, retained.Records(), retained.Bytes)
	t.dirtySegments[retained.Key()] = struct{}{}
	return retained.Key()
}

// Remembers reports whether pruning has spared every run that was enqueued at or after
// wall, a Unix time in ns. For runs with their own retention, use RemembersRuns.
func (t *historySegmentTable) Remembers(wall int64) bool {
	return t.meta.Dropped == 0 || t.elapsedAt(Wall, wall) > t.meta.Dropped
}

// RemembersRuns is like Remembers, for runs with the given options.
func (t *historySegmentTable) RemembersRuns(spec *Spec, wall int64) bool {
	outlived := func(retain int64) bool { return retain > 0 && t.meta.Wall-wall > retain }
	return t.Remembers(wall) && !outlived(spec.Retain) && !outlived(spec.RetainFailed)
}

// Segments yields the segments of run and tick history, least recently written first.
func (t *historySegmentTable) Segments() iter.Seq[Segment] {
	return func(yield func(Segment) bool) {
		for e := t.order.Front(); e != nil; e = e.Next() {
			if !yield(*e.Value.(*Segment)) {
				return
			}
		}
	}
}

// HistoryRows returns the number of finished runs or tick outcomes in the history.
func (t *historySegmentTable) HistoryRows(kind SegmentKind) int64 { return t.rows[kind] }

// HistoryBytes returns the approximate size of the run and tick history.
func (t *historySegmentTable) HistoryBytes() int64 { return t.bytes }
