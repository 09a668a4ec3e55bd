package store

import (
	"bytes"
	"iter"
	"maps"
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
		// Collect these IDs first, in case their runs are packed meanwhile.
		// Unpacking is harmless: it only shadows the entry in t.packed until the run
		// finishes.
		decoded := t.decodedAfter(start, compare)
		t.mergeRuns(start, &decoded, nextPage)(yield)
	}
}

// decodedAfter returns the IDs in t.decoded that follow start, or all if it is zero.
func (t *runTable) decodedAfter(start RunID, compare func(a, b RunID) int) runIDHeap {
	decoded := runIDHeap{ids: make([]RunID, 0, len(t.decoded)), compare: compare}
	for id := range t.decoded { // order does not matter
		if start.IsZero() || compare(id, start) > 0 {
			decoded.ids = append(decoded.ids, id)
		}
	}
	decoded.init()
	return decoded
}

// mergeRuns is [runTable.sortedRuns] with the given IDs in place of those in t.decoded. It
// removes from them the IDs that it has passed, so another call can continue after the last run.
func (t *runTable) mergeRuns(start RunID, decoded *runIDHeap, nextPage func([]RunID, RunID) []RunID) iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		visit := func(id RunID) bool {
			r := t.LiveRun(id)
			return r == nil || yield(r)
		}

		for page := nextPage(nil, start); len(page) > 0; page = nextPage(page[:0], page[len(page)-1]) {
			for _, id := range page {
				for len(decoded.ids) > 0 && decoded.compare(decoded.ids[0], id) <= 0 {
					if earlier := decoded.pop(); earlier != id && !visit(earlier) {
						return
					}
				}
				if !visit(id) {
					return
				}
			}
		}
		for len(decoded.ids) > 0 {
			if !visit(decoded.pop()) {
				return
			}
		}
	}
}

// A runIDHeap sorts IDs as they are consumed. A sort in advance would hold the state's
// lock ten times as long before a listing yields its first run.
type runIDHeap struct {
	ids     []RunID
	compare func(a, b RunID) int
}

func (h *runIDHeap) init() {
	for i := len(h.ids)/2 - 1; i >= 0; i-- {
		h.siftDown(i)
	}
}

func (h *runIDHeap) push(id RunID) {
	h.ids = append(h.ids, id)
	for i := len(h.ids) - 1; i > 0 && h.compare(h.ids[i], h.ids[(i-1)/2]) < 0; i = (i - 1) / 2 {
		h.ids[i], h.ids[(i-1)/2] = h.ids[(i-1)/2], h.ids[i]
	}
}

func (h *runIDHeap) pop() RunID {
	first, last := h.ids[0], len(h.ids)-1
	h.ids[0] = h.ids[last]
	h.ids = h.ids[:last]
	h.siftDown(0)
	return first
}

func (h *runIDHeap) siftDown(i int) {
	for child := 2*i + 1; child < len(h.ids); i, child = child, 2*child+1 {
		if child+1 < len(h.ids) && h.compare(h.ids[child+1], h.ids[child]) < 0 {
			child++
		}
		if h.compare(h.ids[i], h.ids[child]) <= 0 {
			return
		}
		h.ids[i], h.ids[child] = h.ids[child], h.ids[i]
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
