package store

import (
	"cmp"
	"container/list"
	"iter"
	"maps"
	"slices"
)

// historySegmentTable tracks the size of each history [Segment]. The runs and ticks
// are in the backend; the sizes are replicated so that all nodes prune the same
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

func newHistorySegmentTable(b *stateMachineContext) *historySegmentTable {
	return &historySegmentTable{
		stateMachineContext: b, segments: make(map[SegmentKey]*Segment), parts: make(map[historyTimeBucketKey]uint32), dirtySegments: make(map[SegmentKey]struct{}),
		order: list.New(), elements: make(map[SegmentKey]*list.Element),
	}
}

// load adds a history segment read from disk. Call reorder after the last one.
func (s *historySegmentTable) load(seg *Segment) {
	s.segments[seg.Key()] = seg
	s.count(seg, seg.Rows, seg.Bytes)
	at := historyTimeBucketKey{seg.Kind, seg.Time}
	s.parts[at] = max(s.parts[at], seg.Part)
}

func (s *historySegmentTable) reorder() {
	s.order.Init()
	for _, seg := range slices.SortedFunc(maps.Values(s.segments), func(a, b *Segment) int {
		return cmp.Or(cmp.Compare(a.Last, b.Last), a.Key().compare(b.Key()))
	}) {
		s.elements[seg.Key()] = s.order.PushBack(seg)
	}
}

func (s *historySegmentTable) count(seg *Segment, rows, bytes int64) {
	s.rows[seg.Kind] += rows
	s.bytes += bytes
}

func (s *historySegmentTable) addToFlush(f *Flush) {
	for key := range s.dirtySegments {
		seg := *s.segments[key]
		f.Segments[key] = &seg
	}
	clear(s.dirtySegments)
}

// addRow adds a finished run or tick of the given size to the history's totals, and
// returns the segment to store it in. time identifies the run's hour or the tick's
// day. If the current segment for that time is full, addRow starts another.
func (s *historySegmentTable) addRow(kind SegmentKind, time uint32, bytes int64) SegmentKey {
	at := historyTimeBucketKey{kind, time}
	part := s.parts[at]
	seg := s.segments[SegmentKey{kind, time, part}]
	if seg != nil && seg.Rows >= SegmentRows {
		part++
		s.parts[at] = part
		seg = nil
	}

	key := SegmentKey{kind, time, part}
	if seg == nil {
		seg = &Segment{Kind: kind, Time: time, Part: part}
		s.segments[key] = seg
		s.elements[key] = s.order.PushBack(seg)
	}

	seg.Rows++
	seg.Bytes += bytes
	s.count(seg, 1, bytes)
	seg.Last = s.meta.Elapsed
	s.order.MoveToBack(s.elements[key])
	s.dirtySegments[key] = struct{}{}
	return key
}

// addRun counts a finished run and returns the history segment that stores it.
func (s *historySegmentTable) addRun(r *Run) SegmentKey {
	bytes := r.weight()
	key := s.addRow(RunSegment, r.ID.hour(), bytes)
	if r.Step != nil {
		seg := s.segments[key]
		seg.Steps++
		seg.StepBytes += bytes
	}
	return key
}

// dropRow subtracts a retried or rewritten run from its history segment's totals.
func (s *historySegmentTable) dropRow(key SegmentKey, r *Run) {
	seg := s.segments[key]
	if seg == nil {
		return
	}
	rows, bytes := min(1, seg.Rows), min(r.weight(), seg.Bytes)
	s.count(seg, -rows, -bytes)
	seg.Rows -= rows
	seg.Bytes -= bytes
	if r.Step != nil {
		seg.Steps, seg.StepBytes = max(seg.Steps-1, 0), max(seg.StepBytes-r.weight(), 0)
	}
	s.dirtySegments[key] = struct{}{}
}

// drop deletes the history segment seg. The workflows listed in parents still need
// their finished steps, so those steps move to a new segment. The steps argument is
// their total number across all segments of seg's hour.
func (s *historySegmentTable) drop(seg *Segment, parents map[RunID]struct{}, steps int64) {
	key := seg.Key()
	switch key.Kind {
	case TickSegment:
		s.meta.Pruned = max(s.meta.Pruned, (int64(key.Time)+1)*tickDay)
	case RunSegment:
		s.meta.Dropped = max(s.meta.Dropped, seg.Last)
	}
	delete(s.segments, key)
	delete(s.dirtySegments, key)
	s.count(seg, -seg.Rows, -seg.Bytes)
	s.markTorn(seg)
	s.dirty.Segments[key] = nil
	s.dirty.Dropped = append(s.dirty.Dropped, key)

	var keep *Keep
	if steps = min(steps, seg.Steps); steps > 0 {
		keep = &Keep{To: s.retainSteps(seg, steps), Parents: parents}
		s.dirty.Keeps[key] = keep
	}
	s.order.Remove(s.elements[key])
	delete(s.elements, key)
	s.dirty.dropSegment(key, keep)
	s.resetPart(key)
}

// markTorn is called when a history segment is pruned. If the segment held workflow
// steps, it marks the other segments of the same hour as incomplete. Workflows
// stored there may have lost steps, so retrying them could repeat completed work.
func (s *historySegmentTable) markTorn(gone *Segment) {
	if gone.Steps == 0 {
		return
	}
	for key, seg := range s.segments { // order does not matter
		if key.Kind == gone.Kind && key.Time == gone.Time && !seg.Torn {
			seg.Torn = true
			s.dirtySegments[key] = struct{}{}
		}
	}
}

// retainSteps creates a history segment for the workflow steps that must survive
// the pruning of seg, and returns its key.
//
// steps becomes the new segment's run count. It may be an overestimate if the hour
// has several segments, but never exceeds seg's count. The error disappears when
// the new segment is pruned.
func (s *historySegmentTable) retainSteps(seg *Segment, steps int64) SegmentKey {
	at := historyTimeBucketKey{seg.Kind, seg.Time}
	s.parts[at]++
	bytes := seg.StepBytes * steps / seg.Steps
	left := &Segment{
		Kind: seg.Kind, Time: seg.Time, Part: s.parts[at], Last: seg.Last, Rows: steps, Bytes: bytes, Steps: steps, StepBytes: bytes,
	}
	s.segments[left.Key()] = left
	s.elements[left.Key()] = s.order.InsertBefore(left, s.elements[seg.Key()])
	s.count(left, left.Rows, left.Bytes)
	s.dirtySegments[left.Key()] = struct{}{}
	return left.Key()
}

// resetPart chooses which history segment receives new rows after the segment with
// the given key is pruned. It picks the last remaining segment for the same hour or
// day. Loading from disk makes the same choice, so restarted nodes agree with the others.
func (s *historySegmentTable) resetPart(key SegmentKey) {
	at := historyTimeBucketKey{key.Kind, key.Time}
	delete(s.parts, at)
	for k := range s.segments { // order does not matter
		if k.Kind == at.kind && k.Time == at.time {
			s.parts[at] = max(s.parts[at], k.Part)
		}
	}
}

// Remembers reports whether retention has kept the record of every run enqueued at
// or after a wall time, in ns.
func (s *historySegmentTable) Remembers(wall int64) bool {
	return s.meta.Dropped == 0 || s.elapsedAt(Wall, wall) > s.meta.Dropped
}

// Segments yields the segments of run and tick history, least recently written first.
func (s *historySegmentTable) Segments() iter.Seq[Segment] {
	return func(yield func(Segment) bool) {
		for e := s.order.Front(); e != nil; e = e.Next() {
			if !yield(*e.Value.(*Segment)) {
				return
			}
		}
	}
}

// HistoryRows returns the number of finished runs or tick outcomes in the history.
func (s *historySegmentTable) HistoryRows(kind SegmentKind) int64 { return s.rows[kind] }

// HistoryBytes returns the approximate size of the run and tick history.
func (s *historySegmentTable) HistoryBytes() int64 { return s.bytes }
