package memstore

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// scheduleTickKey orders tick outcomes by schedule, then scheduled time, with backfills last.
type scheduleTickKey struct {
	schedule uint64
	to       int64
	backfill uint8 // 0 or 1
}

func tickKeyOf(t *store.Tick) scheduleTickKey {
	k := scheduleTickKey{schedule: t.Schedule, to: t.To}
	if t.Backfill {
		k.backfill = 1
	}
	return k
}

func (k scheduleTickKey) compare(other scheduleTickKey) int {
	return cmp.Or(cmp.Compare(k.schedule, other.schedule), cmp.Compare(k.to, other.to), cmp.Compare(k.backfill, other.backfill))
}

// A historySegmentSet stores history in segments. A segment holds finished runs from one
// hour, or schedule tick outcomes from one day. An hour or day may have several
// segments. If the same key is in more than one, the newest segment's value applies.
type historySegmentSet[K comparable, V any] struct {
	compare  func(a, b K) int
	segments map[store.SegmentKey]*historySegment[K, V]
	rows     int
}

// historySegment holds the finished runs or ticks of a [store.Segment]. keys is
// sorted lazily.
type historySegment[K comparable, V any] struct {
	rows map[K]V
	keys []K
}

func newHistorySegmentSet[K comparable, V any](compare func(a, b K) int) historySegmentSet[K, V] {
	return historySegmentSet[K, V]{compare: compare, segments: make(map[store.SegmentKey]*historySegment[K, V])}
}

func (s *historySegmentSet[K, V]) put(at store.SegmentKey, key K, row V) {
	seg := s.segments[at]
	if seg == nil {
		seg = &historySegment[K, V]{rows: make(map[K]V)}
		s.segments[at] = seg
	}
	if _, ok := seg.rows[key]; !ok {
		s.rows++
		seg.keys = nil
	}
	seg.rows[key] = row
}

func (s *historySegmentSet[K, V]) remove(at store.SegmentKey, key K) {
	seg := s.segments[at]
	if seg == nil {
		return
	}
	if _, ok := seg.rows[key]; ok {
		delete(seg.rows, key)
		seg.keys = nil
		s.rows--
	}
}

func (s *historySegmentSet[K, V]) drop(at store.SegmentKey) {
	if seg := s.segments[at]; seg != nil {
		s.rows -= len(seg.rows)
		delete(s.segments, at)
	}
}

// sortedRowKeys returns the sorted keys of seg's runs or ticks. It requires the write lock.
func (s *historySegmentSet[K, V]) sortedRowKeys(seg *historySegment[K, V]) []K {
	if seg.keys == nil {
		seg.keys = slices.SortedFunc(maps.Keys(seg.rows), s.compare)
	}
	return seg.keys
}

// trim drops the oldest finished runs or ticks until at most limit are left.
func (s *historySegmentSet[K, V]) trim(limit int) {
	if s.rows <= limit {
		return
	}

	for _, at := range s.sortedSegmentKeys() {
		seg := s.segments[at]
		if s.rows-len(seg.rows) >= limit {
			s.drop(at)
			continue
		}

		keys := s.sortedRowKeys(seg)
		n := s.rows - limit
		for _, key := range keys[:n] {
			delete(seg.rows, key)
		}
		seg.keys = keys[n:]
		s.rows -= n
		return
	}
}

func (s *historySegmentSet[K, V]) sortedSegmentKeys() []store.SegmentKey {
	return slices.SortedFunc(maps.Keys(s.segments), func(a, b store.SegmentKey) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Part, b.Part))
	})
}

// periods returns the hours (for runs) or days (for ticks) with history, oldest first.
func (s *historySegmentSet[K, V]) periods() []uint32 {
	var all []uint32
	for _, at := range s.sortedSegmentKeys() {
		all = append(all, at.Time)
	}
	return slices.Compact(all)
}

// newest returns the row for key from the newest segment that has it, and that
// segment's key. period is an hour number for runs and a day number for ticks.
func (s *historySegmentSet[K, V]) newest(kind store.SegmentKind, period uint32, key K) (row V, at store.SegmentKey, ok bool) {
	for k, seg := range s.segments { // order does not matter: the highest part wins
		if k.Kind != kind || k.Time != period || ok && k.Part < at.Part {
			continue
		}
		if r, has := seg.rows[key]; has {
			row, at, ok = r, k, true
		}
	}
	return row, at, ok
}

// between returns one period's rows with keys in [low, high), in key order. period is
// an hour number for runs and a day number for ticks. The caller holds the write lock.
func (s *historySegmentSet[K, V]) between(period uint32, low, high K) []V {
	newest := make(map[K]V)
	var keys []K
	for _, at := range s.sortedSegmentKeys() { // later parts overwrite
		if at.Time != period {
			continue
		}

		seg := s.segments[at]
		order := s.sortedRowKeys(seg)
		first, _ := slices.BinarySearchFunc(order, low, s.compare)
		for _, key := range order[first:] {
			if s.compare(key, high) >= 0 {
				break
			}
			if _, has := newest[key]; !has {
				keys = append(keys, key)
			}
			newest[key] = seg.rows[key]
		}
	}

	slices.SortFunc(keys, s.compare)
	rows := make([]V, len(keys))
	for i, key := range keys {
		rows[i] = newest[key]
	}
	return rows
}

func (s *historySegmentSet[K, V]) all() iter.Seq2[store.SegmentKey, V] {
	return func(yield func(store.SegmentKey, V) bool) {
		for at, seg := range s.segments {
			for _, row := range seg.rows {
				if !yield(at, row) {
					return
				}
			}
		}
	}
}
