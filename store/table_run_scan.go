package store

import (
	"bytes"
	"iter"
	"maps"
	"slices"
)

// LiveRuns yields the unfinished runs in no order.
func (s *runTable) LiveRuns() iter.Seq[*Run] {
	if s.eviction == nil {
		return maps.Values(s.decoded)
	}
	return s.oldestRuns()
}

// NewestRuns yields the unfinished runs by descending ID.
func (s *runTable) NewestRuns() iter.Seq[*Run] {
	highest := RunID(bytes.Repeat([]byte{0xff}, len(RunID{})))
	return s.sortedRuns(highest, func(a, b RunID) int { return b.Compare(a) }, s.packed.appendBefore)
}

func (s *runTable) oldestRuns() iter.Seq[*Run] { return s.runsAfter(RunID{}) }

// runsAfter yields the unfinished runs with IDs above id, in ascending order.
func (s *runTable) runsAfter(id RunID) iter.Seq[*Run] {
	return s.sortedRuns(id, RunID.Compare, s.packed.appendAfter)
}

// sortedRuns yields the unfinished runs whose IDs follow start in the order defined
// by compare. It merges s.decoded with s.packed, whose IDs it reads through nextPage.
//
// A run is not missed if it moves between the two during the iteration. The decoded
// IDs are collected up front, and an ID stays in s.packed until its run finishes.
func (s *runTable) sortedRuns(start RunID, compare func(a, b RunID) int, nextPage func([]RunID, RunID) []RunID) iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		visit := func(id RunID) bool {
			r := s.LiveRun(id)
			return r == nil || yield(r)
		}

		decoded := slices.Collect(maps.Keys(s.decoded))
		if !start.IsZero() {
			decoded = slices.DeleteFunc(decoded, func(id RunID) bool { return compare(id, start) <= 0 })
		}
		slices.SortFunc(decoded, compare)
		for page := nextPage(nil, start); len(page) > 0; page = nextPage(page[:0], page[len(page)-1]) {
			for _, id := range page {
				for ; len(decoded) > 0 && compare(decoded[0], id) <= 0; decoded = decoded[1:] {
					if decoded[0] != id && !visit(decoded[0]) {
						return
					}
				}
				if !visit(id) {
					return
				}
			}
		}
		for _, id := range decoded {
			if !visit(id) {
				return
			}
		}
	}
}

// LeasedRuns yields the assigned and running runs in no order, without scanning
// evicted runs.
func (s *runTable) LeasedRuns() iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		for _, r := range s.decoded {
			if r.State == Running && !yield(r) {
				return
			}
		}
	}
}

// ScanRuns is a faster [State.LiveRuns] for a caller that holds the state's lock
// throughout. A pending run's record may be overwritten in the next iteration.
func (s *runTable) ScanRuns() iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		shadowed := make(map[RunID]bool) // much smaller than decoded, and so faster
		for id, r := range s.decoded {
			if _, _, found := s.packed.search(id); found {
				shadowed[id] = true
			}
			if !yield(r) {
				return
			}
		}

		var r Run
		for _, p := range s.packed.pages {
			for at := range p.runs {
				if shadowed[p.runs[at].id] {
					continue
				}
				if p.unpack(at, &r); !yield(&r) {
					return
				}
			}
		}
	}
}
