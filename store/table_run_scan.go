package store

import (
	"bytes"
	"iter"
	"maps"
	"slices"
)

// LiveRuns yields the unfinished runs in no order.
func (t *runTable) LiveRuns() iter.Seq[*Run] {
	if t.eviction == nil {
		return maps.Values(t.decoded)
	}
	return t.oldestRuns()
}

// NewestRuns yields the unfinished runs by descending ID.
func (t *runTable) NewestRuns() iter.Seq[*Run] {
	highest := RunID(bytes.Repeat([]byte{0xff}, len(RunID{})))
	return t.sortedRuns(highest, func(a, b RunID) int { return b.Compare(a) }, t.packed.appendBefore)
}

func (t *runTable) oldestRuns() iter.Seq[*Run] { return t.runsAfter(RunID{}) }

func (t *runTable) runsAfter(id RunID) iter.Seq[*Run] {
	return t.sortedRuns(id, RunID.Compare, t.packed.appendAfter)
}

// sortedRuns yields the unfinished runs that follow the ID start, ordered by
// compare. It merges t.decoded and t.packed, and does not miss a run that moves
// between them meanwhile. nextPage must return the next batch of IDs from t.packed.
func (t *runTable) sortedRuns(start RunID, compare func(a, b RunID) int, nextPage func([]RunID, RunID) []RunID) iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		visit := func(id RunID) bool {
			r := t.LiveRun(id)
			return r == nil || yield(r)
		}

		// Collect these IDs first, in case their runs are packed meanwhile.
		// Unpacking is harmless: it only shadows the entry in t.packed until the run
		// finishes.
		decoded := slices.Collect(maps.Keys(t.decoded))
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

// LeasedRuns yields the runs leased to workers, started or not, in no order. It does
// not scan the backlog of compactly stored pending runs.
func (t *runTable) LeasedRuns() iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		for _, r := range t.decoded {
			if r.State == Running && !yield(r) {
				return
			}
		}
	}
}

// ScanRuns is a faster [State.LiveRuns] for a caller that holds the state's lock
// throughout. Do not retain a yielded pending run: the next iteration may overwrite it.
func (t *runTable) ScanRuns() iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		shadowed := make(map[RunID]bool) // much smaller than decoded, and so faster
		for id, r := range t.decoded {
			if _, _, found := t.packed.search(id); found {
				shadowed[id] = true
			}
			if !yield(r) {
				return
			}
		}

		var r Run
		for _, p := range t.packed.pages {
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
