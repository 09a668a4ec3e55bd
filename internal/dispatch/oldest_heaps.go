package dispatch

import "slices"

// maxOldestHeaps is the number of heaps that an [oldestHeaps] keeps at least.
const maxOldestHeaps = 1024

// An oldestHeaps keeps, among the heaps that a [scan] adds, those with the oldest runs. The
// oldest run is the most likely to start before a long scan ends, and callers need one that
// they can still load and explain.
type oldestHeaps struct {
	heaps  []sampledHeap
	cutoff BlockedRun // later runs are not kept; zero until some were discarded
}

type sampledHeap struct {
	heap  *runHeap
	first BlockedRun // when it was added
}

func (o *oldestHeaps) add(s *scan, h *runHeap, first BlockedRun) {
	if first.compare(o.cutoff) > 0 {
		return
	}
	o.heaps = append(o.heaps, sampledHeap{h, first})
	if len(o.heaps) == 2*maxOldestHeaps {
		slices.SortFunc(o.heaps, func(a, b sampledHeap) int { return a.first.compare(b.first) })
		o.heaps, o.cutoff = o.heaps[:maxOldestHeaps], o.heaps[maxOldestHeaps].first
		s.work += maxOldestHeaps // the caller may be in a loop that must keep the lock
	}
}

// current returns the heap that now has the oldest run, or nil if all are empty. o may be nil.
func (o *oldestHeaps) current(s *scan) (oldest *runHeap) {
	if o == nil {
		return nil
	}
	s.spend(len(o.heaps))
	var first BlockedRun
	for _, h := range o.heaps {
		if len(h.heap.entries) == 0 {
			continue
		}
		if run := h.heap.first(s.start); run.compare(first) < 0 {
			oldest, first = h.heap, run
		}
	}
	return oldest
}
