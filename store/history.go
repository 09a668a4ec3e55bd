package store

import (
	"cmp"
	"container/list"
	"iter"
	"maps"
	"slices"
)

// history knows the segments of what is over: runs that have ended, by the hour in their IDs, and ticks, by their day. The
// rows themselves are in the database; here is how many there are in each segment, so that all replicas drop the same ones.
//
// An hour or a day with very many rows has several parts, and only the last one is filled.
type history struct {
	*base
	segments      map[SegmentKey]*Segment
	parts         map[segmentTime]uint32 // the part that is being filled
	dirtySegments map[SegmentKey]struct{}

	order  *list.List                   // of the segments, the least recently written first
	places map[SegmentKey]*list.Element // in order
	rows   [2]int64                     // of all segments, by kind
	bytes  int64                        // of all segments
}

type segmentTime struct {
	kind SegmentKind
	time uint32
}

func newHistory(b *base) *history {
	return &history{
		base: b, segments: make(map[SegmentKey]*Segment), parts: make(map[segmentTime]uint32), dirtySegments: make(map[SegmentKey]struct{}),
		order: list.New(), places: make(map[SegmentKey]*list.Element),
	}
}

// load adds a segment that is on disk. After the last one [history.arrange] is due.
func (s *history) load(seg *Segment) {
	s.segments[seg.Key()] = seg
	s.count(seg, seg.Rows, seg.Bytes)
	at := segmentTime{seg.Kind, seg.Time}
	s.parts[at] = max(s.parts[at], seg.Part)
}

// arrange puts the segments in order.
func (s *history) arrange() {
	s.order.Init()
	for _, seg := range slices.SortedFunc(maps.Values(s.segments), func(a, b *Segment) int {
		return cmp.Or(cmp.Compare(a.Last, b.Last), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Time, b.Time), cmp.Compare(a.Part, b.Part))
	}) {
		s.places[seg.Key()] = s.order.PushBack(seg)
	}
}

// count adds to the rows and bytes of all segments what one has more now.
func (s *history) count(seg *Segment, rows, bytes int64) {
	s.rows[seg.Kind] += rows
	s.bytes += bytes
}

// take adds the segments that have changed to a flush.
func (s *history) take(f *Flush) {
	for key := range s.dirtySegments {
		seg := *s.segments[key]
		f.Segments[key] = &seg
	}
	clear(s.dirtySegments)
}

// addRow accounts for a row of the history and returns the segment it goes to.
func (s *history) addRow(kind SegmentKind, time uint32, bytes int64) SegmentKey {
	at := segmentTime{kind, time}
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
		s.places[key] = s.order.PushBack(seg)
	}

	seg.Rows++
	seg.Bytes += bytes
	s.count(seg, 1, bytes)
	seg.Last = s.meta.Elapsed
	s.order.MoveToBack(s.places[key])
	s.dirtySegments[key] = struct{}{}
	return key
}

// addRun is addRow for a run that has ended.
func (s *history) addRun(r *Run) SegmentKey {
	bytes := r.weight()
	key := s.addRow(RunSegment, r.ID.hour(), bytes)
	if r.Step != nil {
		seg := s.segments[key]
		seg.Steps++
		seg.StepBytes += bytes
	}
	return key
}

// dropRow takes a row of the history out of the account: its run lives again, and
// will have a newer row.
func (s *history) dropRow(key SegmentKey, bytes int64) {
	if seg := s.segments[key]; seg != nil {
		bytes = min(bytes, seg.Bytes)
		s.count(seg, -min(1, seg.Rows), -bytes)
		seg.Rows = max(seg.Rows-1, 0)
		seg.Bytes -= bytes
		s.dirtySegments[key] = struct{}{}
	}
}

// dropStep follows dropRow if the row was that of a step.
func (s *history) dropStep(key SegmentKey, bytes int64) {
	if seg := s.segments[key]; seg != nil {
		seg.Steps, seg.StepBytes = max(seg.Steps-1, 0), max(seg.StepBytes-bytes, 0)
	}
}

// drop drops a segment with all its rows, except those of the steps of these runs. steps is how many they have in its hour.
func (s *history) drop(seg *Segment, parents map[RunID]struct{}, steps int64) {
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
	s.tear(seg)
	s.dirty.Segments[key] = nil
	s.dirty.Dropped = append(s.dirty.Dropped, key)

	var keep *Keep
	if steps = min(steps, seg.Steps); steps > 0 {
		keep = &Keep{To: s.leftOver(seg, steps), Parents: parents}
		s.dirty.Keeps[key] = keep
	}
	s.order.Remove(s.places[key])
	delete(s.places, key)
	s.dirty.forget(key, keep)
	s.forgetPart(key)
}

// tear notes in the other parts of an hour that one with steps is gone. A run ends after its steps, and so may be in a later part than they are:
// if it were retried, it would do again what has succeeded.
func (s *history) tear(gone *Segment) {
	if gone.Steps == 0 {
		return
	}
	for key, seg := range s.segments { // order is not seen: each is marked
		if key.Kind == gone.Kind && key.Time == gone.Time && !seg.Torn {
			seg.Torn = true
			s.dirtySegments[key] = struct{}{}
		}
	}
}

// leftOver makes a new part for the steps that are left of a dropped segment.
//
// Their number is exact while the hour has one part. With several, nobody knows which has how many, and it may be too high, but
// never higher than that of the steps that were there. It is right again when their workflows have ended, and all of them go.
func (s *history) leftOver(seg *Segment, steps int64) SegmentKey {
	at := segmentTime{seg.Kind, seg.Time}
	s.parts[at]++
	bytes := seg.StepBytes * steps / seg.Steps
	left := &Segment{
		Kind: seg.Kind, Time: seg.Time, Part: s.parts[at], Last: seg.Last, Rows: steps, Bytes: bytes, Steps: steps, StepBytes: bytes,
	}
	s.segments[left.Key()] = left
	s.places[left.Key()] = s.order.InsertBefore(left, s.places[seg.Key()])
	s.count(left, left.Rows, left.Bytes)
	s.dirtySegments[left.Key()] = struct{}{}
	return left.Key()
}

// forgetPart makes the part to be filled the highest one that is left, as loading
// finds it.
func (s *history) forgetPart(key SegmentKey) {
	at := segmentTime{key.Kind, key.Time}
	delete(s.parts, at)
	for k := range s.segments { // order is not seen: the highest part is taken
		if k.Kind == at.kind && k.Time == at.time {
			s.parts[at] = max(s.parts[at], k.Part)
		}
	}
}

// Remembers reports whether there is still a record of each run that was asked for at a time of day, ns, or later.
func (s *history) Remembers(wall int64) bool {
	return s.meta.Dropped == 0 || s.elapsedAt(Wall, wall) > s.meta.Dropped
}

// Segments yields the history's segments, the least recently written first.
func (s *history) Segments() iter.Seq[Segment] {
	return func(yield func(Segment) bool) {
		for e := s.order.Front(); e != nil; e = e.Next() {
			if !yield(*e.Value.(*Segment)) {
				return
			}
		}
	}
}

// HistoryRows returns how many rows the segments of a kind have.
func (s *history) HistoryRows(kind SegmentKind) int64 { return s.rows[kind] }

// HistoryBytes returns how many bytes all segments have.
func (s *history) HistoryBytes() int64 { return s.bytes }
