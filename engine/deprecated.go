package engine

import "iter"

// Move reschedules a pending timer and reports whether it was pending. The
// handle and payload are unchanged. Among timers with the same due time, it is
// ordered as if it had just been set. It costs the same as Set.
//
// Deprecated: Use [Wheel.Cancel] and [Wheel.Set].
func (w *Wheel[P]) Move(h Handle, due int64) bool {
	if !w.isPending(h) {
		return false
	}
	w.detach(h.index)
	w.seq++
	e := w.entry(h.index)
	e.due, e.seq = due, w.seq
	w.insert(h.index)
	w.compact()
	return true
}

// Lookup returns the payload and due time of a pending timer. If h is stale, ok
// is false.
//
// Deprecated: Store the payload and due time alongside the handle.
func (w *Wheel[P]) Lookup(h Handle) (p P, due int64, ok bool) {
	if !w.isPending(h) {
		return p, 0, false
	}
	e := w.entry(h.index)
	return e.payload, e.due, true
}

// All yields the handle and payload of each pending timer, in no particular order.
// The Wheel may be modified during iteration: removed timers are skipped, and new
// ones may or may not be yielded. The cost is linear in the largest Len so far.
//
// Deprecated: Track the handles returned by [Wheel.Set].
func (w *Wheel[P]) All() iter.Seq2[Handle, P] {
	return func(yield func(Handle, P) bool) {
		for i := uint32(firstIndex); i < w.firstUnused; i++ {
			w.flushReleases() // The loop body may have popped timers.
			if l := w.link(i); l.prev != isFree && !yield(Handle{index: i, gen: l.gen}, w.entry(i).payload) {
				return
			}
		}
	}
}

// Rebase redistributes pending timers relative to now, which restores O(1) operations
// after the clock has stepped back by a minute or more. Due times, handles and order
// are unchanged. The cost is linear in the largest Len so far.
//
// Deprecated: Use [Wheel.Reset] and set the timers again.
func (w *Wheel[P]) Rebase(now int64) {
	w.resetSlots(now)
	w.flushReleases()
	for i := uint32(firstIndex); i < w.firstUnused; i++ {
		if w.link(i).prev != isFree {
			w.insert(i)
		}
	}
}
