package store

import (
	"cmp"
	"container/list"
	"iter"
	"maps"
	"slices"
)

// historySegmentTable tracks the size of each [Segment], the unit in which run and tick
// history is pruned. The sizes are replicated so that all nodes prune the same
// segments. A busy hour or day has several segments ("parts"), and only the last grows.
type historySegmentTable struct {
	*stateMachineContext
	segments      map[SegmentKey]*Segment
	parts         map[historyTimeBucketKey]uint32 // the part that is being filled
	dirtySegments map[SegmentKey]struct{}

	order    *list.List                   // segments, least recently written first
	elements map[SegmentKey]*list.Element // elements of order
	rows     [2]int64                     // totals by kind
	bytes    int64                        // total
}

type historyTimeBucketKey struct {
	kind SegmentKind
	time uint32
}

func newHistorySegmentTable(shared *stateMachineContext) *historySegmentTable {
	return &historySegmentTable{
		stateMachineContext: shared, segments: make(map[SegmentKey]*Segment), parts: make(map[historyTimeBucketKey]uint32), dirtySegments: make(map[SegmentKey]struct{}),
		order: list.New(), elements: make(map[SegmentKey]*list.Element),
	}
}

// load adds a history segment read from disk. Call sortByLastWrite afterward.
func (t *historySegmentTable) load(seg *Segment) {
	t.segments[seg.Key()] = seg
	t.count(seg, seg.Rows, seg.Bytes)
	bucket := historyTimeBucketKey{seg.Kind, seg.Time}
	t.parts[bucket] = max(t.parts[bucket], seg.Part)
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
}

// addRow picks the history segment that will store a finished run or tick, and adds
// the row to the row and byte counts. Segments group runs by hour and ticks by day;
// time is that hour or day number. If the segment is full, addRow starts another.
func (t *historySegmentTable) addRow(kind SegmentKind, time uint32, bytes int64) SegmentKey {
	bucket := historyTimeBucketKey{kind, time}
	part := t.parts[bucket]
	seg := t.segments[SegmentKey{kind, time, part}]
	if seg != nil && seg.Rows >= SegmentRows {
		part++
		t.parts[bucket] = part
		seg = nil
	}

	key := SegmentKey{kind, time, part}
	if seg == nil {
		seg = &Segment{Kind: kind, Time: time, Part: part}
		t.segments[key] = seg
		t.elements[key] = t.order.PushBack(seg)
	}

	seg.Rows++
	seg.Bytes += bytes
	t.count(seg, 1, bytes)
	seg.Last = t.meta.Elapsed
	t.order.MoveToBack(t.elements[key])
	t.dirtySegments[key] = struct{}{}
	return key
}

// addRun counts a finished run and returns the history segment that stores it.
func (t *historySegmentTable) addRun(r *Run) SegmentKey {
	bytes := r.storedSize()
	key := t.addRow(RunSegment, r.ID.hour(), bytes)
	if r.Step != nil {
		seg := t.segments[key]
		seg.Steps++
		seg.StepBytes += bytes
	}
	return key
}

// removeRun subtracts a finished run from the row and byte counts of the [Segment] that
// stores it. It is called when the run is retried or its record is replaced.
func (t *historySegmentTable) removeRun(key SegmentKey, r *Run) {
	seg := t.segments[key]
	if seg == nil {
		return
	}
	rows, bytes := min(1, seg.Rows), min(r.storedSize(), seg.Bytes)
	t.count(seg, -rows, -bytes)
	seg.Rows -= rows
	seg.Bytes -= bytes
	if r.Step != nil {
		seg.Steps, seg.StepBytes = max(seg.Steps-1, 0), max(seg.StepBytes-r.storedSize(), 0)
	}
	t.dirtySegments[key] = struct{}{}
}

// drop deletes one segment of the run or tick history. If workflows still need finished
// steps in the segment, those steps move to a new segment. The caller gets the IDs of
// these workflows (parents) and the step count (steps) from [stepIndex.stepsToRetain].
func (t *historySegmentTable) drop(seg *Segment, parents map[RunID]struct{}, steps int64) {
	key := seg.Key()
	switch key.Kind {
	case TickSegment:
		t.meta.Pruned = max(t.meta.Pruned, (int64(key.Time)+1)*tickDay)
	case RunSegment:
		t.meta.Dropped = max(t.meta.Dropped, seg.Last)
	}
	delete(t.segments, key)
	delete(t.dirtySegments, key)
	t.count(seg, -seg.Rows, -seg.Bytes)
	t.markIncomplete(seg)
	t.dirty.Segments[key] = nil
	t.dirty.Dropped = append(t.dirty.Dropped, key)

	var keep *Keep
	if steps = min(steps, seg.Steps); steps > 0 {
		keep = &Keep{To: t.retainSteps(seg, steps), Parents: parents}
		t.dirty.Keeps[key] = keep
	}
	t.order.Remove(t.elements[key])
	delete(t.elements, key)
	t.dirty.dropSegment(key, keep)
	t.resetPart(key)
}

// markIncomplete prevents retries of workflows that may have lost steps when a history
// segment was pruned. Such a retry could repeat completed work. A workflow and its steps
// can be in different segments of one hour. So if the pruned segment held any steps,
// every remaining segment of that hour is marked Torn.
func (t *historySegmentTable) markIncomplete(pruned *Segment) {
	if pruned.Steps == 0 {
		return
	}
	for key, seg := range t.segments { // order does not matter
		if key.Kind == pruned.Kind && key.Time == pruned.Time && !seg.Torn {
			seg.Torn = true
			t.dirtySegments[key] = struct{}{}
		}
	}
}

// retainSteps creates a history segment for the workflow steps that must survive the
// deletion of seg, and returns its key. The steps argument estimates their number
// and must not exceed seg.Steps.
func (t *historySegmentTable) retainSteps(seg *Segment, steps int64) SegmentKey {
	bucket := historyTimeBucketKey{seg.Kind, seg.Time}
	t.parts[bucket]++
	bytes := seg.StepBytes * steps / seg.Steps
	retained := &Segment{
		Kind: seg.Kind, Time: seg.Time, Part: t.parts[bucket], Last: seg.Last, Rows: steps, Bytes: bytes, Steps: steps, StepBytes: bytes,
	}
	t.segments[retained.Key()] = retained
	t.elements[retained.Key()] = t.order.InsertBefore(retained, t.elements[seg.Key()])
	// The estimate may include steps stored in other segments of the hour. The
	// totals are then too high until the new segment is deleted.
	t.count(retained, retained.Rows, retained.Bytes)
	t.dirtySegments[retained.Key()] = struct{}{}
	return retained.Key()
}

// resetPart chooses where new history is written after the segment with the given key
// is deleted. One hour of runs, or one day of ticks, can span several segments, numbered
// by [Segment.Part]. resetPart picks the highest number left for that hour or day.
// Loading from disk makes the same choice, so restarted nodes agree with the others.
func (t *historySegmentTable) resetPart(key SegmentKey) {
	bucket := historyTimeBucketKey{key.Kind, key.Time}
	delete(t.parts, bucket)
	for k := range t.segments { // order does not matter
		if k.Kind == bucket.kind && k.Time == bucket.time {
			t.parts[bucket] = max(t.parts[bucket], k.Part)
		}
	}
}

// Remembers reports whether pruning has spared every run that was enqueued at or after
// wall, a Unix time in ns.
func (t *historySegmentTable) Remembers(wall int64) bool {
	return t.meta.Dropped == 0 || t.elapsedAt(Wall, wall) > t.meta.Dropped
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
