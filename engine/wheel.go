package engine

import "iter"

const (
	stepsWhileBusy = 4   // timers cascaded by a Pop that returns a timer
	stepsWhileIdle = 512 // timers cascaded by a Pop that finds none due
)

// Wheel is a hierarchical timing wheel: a set of pending timers with payloads of type P.
// Prefer a small P without pointers, which stay alive until a timer's storage is reused.
//
// A timer uses 28 bytes plus the size of P, and twice that in the 0.2 seconds before it
// is due. Memory use never shrinks, and a new Wheel takes 25 KB. Set panics beyond about
// four billion timers. A Wheel is not safe for concurrent use.
//
//	 level 5 ──▶ … ──▶ level 1 ──▶ level 0 ──▶ front heap ──▶ Pop
//	10.6-year slots     20 s        100 ms     exact order
type Wheel[P any] struct {
	timerSlab[P]
	timingWheelLevels
	front dueSoonTimerHeap[P]
	seq   uint64 // sequence number of the last timer set; breaks ties in due time
	n     int    // pending timers

	tick           uint64 // the tick of the latest time that Pop has seen
	cascadePending bool   // cascading has not caught up with tick

	stepsBusy, stepsIdle int // stepsWhileBusy and stepsWhileIdle, except in tests
}

// New returns an empty Wheel whose current time is now, in nanoseconds. An inaccurate
// now affects performance but not results.
func New[P any](now int64) *Wheel[P] {
	w := &Wheel[P]{stepsBusy: stepsWhileBusy, stepsIdle: stepsWhileIdle}
	w.timerSlab.init()
	w.resetSlots(now)
	return w
}

func (w *Wheel[P]) resetSlots(now int64) {
	w.clearLists()
	w.tick = tickOf(now)
	w.timingWheelLevels.init(w.tick)
	w.cascadePending = false
	w.front.clear()
}

// Len returns the number of pending timers.
func (w *Wheel[P]) Len() int { return w.n }

// Set adds a timer and returns its handle. due is in nanoseconds and may be in the past.
// Set is normally O(1). A timer due within 0.2 seconds goes into a heap instead, which
// costs O(log n) in the size of that heap.
func (w *Wheel[P]) Set(due int64, p P) Handle {
	i := w.alloc()
	w.seq++
	*w.entry(i) = timerEntry[P]{due: due, seq: w.seq, payload: p}
	w.n++
	w.insert(i)
	return Handle{index: i, gen: w.link(i).gen}
}

// Cancel removes a timer and reports whether it was pending. Stale handles are
// harmless. It is amortized O(1).
func (w *Wheel[P]) Cancel(h Handle) bool {
	if !w.isPending(h) {
		return false
	}
	w.detach(h.index)
	w.release(h.index)
	w.n--
	w.compact()
	return true
}

// Pop removes and returns the earliest timer due at or before now. If there is
// none, ok is false, and [Wheel.Next] reports when to call Pop again.
//
// Timers due within 0.2 seconds are kept in a heap, and Pop is O(log n) in its size.
// If now jumps forward, the cost is proportional to the timers that became due.
// now may also move backward, say from 10:05 to 10:00. Setting a timer that is due
// before 10:05 then costs O(log n), until [Wheel.Reset] is called.
func (w *Wheel[P]) Pop(now int64) (p P, due int64, ok bool) {
	if t := tickOf(now); t > w.tick {
		w.tick, w.cascadePending = t, true
		if t >= w.cascadedUntil {
			w.cascade(t, 1, -1)
		}
	}
	w.dropStale()
	if w.front.len() == 0 || w.front.first().due > now {
		if w.cascadePending {
			w.cascadePending = !w.cascade(w.tick, 2, w.stepsIdle)
		}
		return p, 0, false
	}
	it := w.front.pop()
	w.releaseLater(it.index)
	w.n--
	if w.cascadePending {
		w.cascadePending = !w.cascade(w.tick, 2, w.stepsBusy)
	}
	return it.payload, it.due, true
}

// Next returns, in O(1), when Pop must next be called. The time may be in the past. It
// may also be before any timer is due, because Pop also moves timers between the
// wheel's levels. ok is false if the Wheel is empty.
func (w *Wheel[P]) Next() (at int64, ok bool) {
	if w.n == 0 {
		return 0, false
	}
	w.dropStale()
	if w.cascadePending {
		at, ok = nanosOf(w.tick), true
	} else {
		at, ok = w.nextCascade()
	}
	if w.front.len() > 0 && (!ok || w.front.first().due < at) {
		at, ok = w.front.first().due, true
	}
	return at, ok
}

// DueBy yields the payload and due time of each timer due at or before until, in no
// exact order. Of the later timers, it visits only those in the slot that contains until.
// The Wheel must not change during the iteration.
func (w *Wheel[P]) DueBy(until int64) iter.Seq2[P, int64] {
	return func(yield func(P, int64) bool) {
		for i := heapRoot; i < w.front.end; i++ {
			it := w.front.at(i)
			if it.due <= until && !w.isStale(it) && !yield(it.payload, it.due) {
				return
			}
		}
		for head := range w.slotsThrough(tickOf(until)) {
			for i := w.link(head).next; i != head; i = w.link(i).next {
				e := w.entry(i)
				if e.due <= until && !yield(e.payload, e.due) {
					return
				}
			}
		}
	}
}

// Reset removes all timers, invalidates their handles and sets the current time to now.
// It frees no memory. The cost is linear in the largest Len so far.
func (w *Wheel[P]) Reset(now int64) {
	w.resetSlots(now)
	w.flushReleases()
	for i := uint32(firstIndex); i < w.firstUnused; i++ {
		if w.link(i).prev != isFree {
			w.release(i)
		}
	}
	w.n = 0
}
