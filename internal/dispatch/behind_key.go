package dispatch

import (
	"container/heap"
	"math/rand/v2"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A behindKeyIndex orders, by due time, the runs that wait for an earlier run of their key in
// an ordered queue. They have no timer and are not in the ready queue. Dispatch never reads it.
//
// Like most timers, an entry stays when its run moves on. A read removes the stale entries
// that precede the oldest run, and additions remove others once they are the majority.
type behindKeyIndex map[string]*[2]behindKeyHeap // by queue and store.Clock

type behindKeyEntry struct {
	id  store.RunID
	due int64
}

const (
	minStaleBehindKey = 64 // entries that a heap may have beyond twice its queue's runs
	behindKeySamples  = 4  // entries that an addition then examines
)

func (x behindKeyIndex) add(st *store.State, r *store.Run) {
	queue := r.Spec.Queue
	heaps := x[queue]
	if heaps == nil {
		heaps = new([2]behindKeyHeap)
		x[queue] = heaps
	}

	h := &heaps[r.Clock]
	if len(*h) > minStaleBehindKey && len(*h) > minStaleBehindKey+2*st.Admission(queue).Behind {
		for range behindKeySamples {
			if i := rand.IntN(len(*h)); !(*h)[i].isCurrent(st, queue, r.Clock) {
				h.remove(i)
			}
		}
	}
	*h = append(*h, behindKeyEntry{r.ID, r.Due})
	heap.Fix(h, len(*h)-1)
}

// isCurrent is false for a paused run, which is added again when it is resumed.
func (e behindKeyEntry) isCurrent(st *store.State, queue string, clock store.Clock) bool {
	r := st.LiveRun(e.id)
	return r != nil && r.State == store.Scheduled && r.Due == e.due && r.Clock == clock && r.Spec.Queue == queue &&
		st.AwaitsTurn(r) && st.PausedBy(r) == nil
}

// WaitsBehindKeys returns, by queue, the wait of the oldest due run that an earlier run of its
// ordered key blocks. It omits paused runs, and returns nil on a follower.
func (d *Dispatcher) WaitsBehindKeys(view StateView) map[string]time.Duration {
	return scanned(d, func(s *scan) map[string]time.Duration {
		waits := make(map[string]time.Duration)
		for queue, heaps := range d.timers.behindKey {
			for clock := range heaps {
				if wait := heaps[clock].longestWait(s, view, queue, store.Clock(clock)); wait > 0 {
					waits[queue] = max(waits[queue], wait)
				}
			}
			s.step()
		}
		return waits
	})
}

// A behindKeyHeap is a min-heap by due time. It changes through [heap.Fix], since Push and Pop allocate.
type behindKeyHeap []behindKeyEntry

// longestWait returns 0 if no run is due.
func (h *behindKeyHeap) longestWait(s *scan, view StateView, queue string, clock store.Clock) time.Duration {
	for len(*h) > 0 && (*h)[0].due < s.start.on(clock) {
		first, current := (*h)[0], false
		s.lookUp(view, func(st *store.State) { current = first.isCurrent(st, queue, clock) })
		if current {
			return time.Duration(s.start.on(clock) - first.due)
		}
		// If the run has become current again, it has a second entry.
		if len(*h) > 0 && (*h)[0] == first {
			h.remove(0)
		}
	}
	return 0
}

func (h *behindKeyHeap) remove(i int) {
	last := len(*h) - 1
	(*h)[i] = (*h)[last]
	*h = (*h)[:last]
	if i < last {
		heap.Fix(h, i)
	}
}

func (h *behindKeyHeap) Len() int           { return len(*h) }
func (h *behindKeyHeap) Less(i, j int) bool { return (*h)[i].due < (*h)[j].due }
func (h *behindKeyHeap) Swap(i, j int)      { (*h)[i], (*h)[j] = (*h)[j], (*h)[i] }
func (h *behindKeyHeap) Push(x any)         { *h = append(*h, x.(behindKeyEntry)) }

func (h *behindKeyHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
