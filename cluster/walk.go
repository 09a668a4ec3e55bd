package cluster

import (
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// MaxHeld is how many records [Walk] reads per acquisition of the state lock.
const MaxHeld = 4096

var walkPageSize = threshold.New(MaxHeld, 1)

// Walk iterates over a listing of the node's state without blocking the log for
// long. It reads [MaxHeld] records at a time and yields them with the lock released.
//
// A record that exists throughout is yielded exactly once, as of some moment during
// the walk. Records added or removed meanwhile may be missed, and one removed and
// added again may appear twice.
func Walk[T any](n *Node, list func(st *store.State) iter.Seq[T]) iter.Seq[T] {
	return func(yield func(T) bool) {
		r := n.replica
		var page []T

		// Unlocking mid-iteration is safe because records are immutable and Go maps
		// may be modified during a range loop.
		yieldPage := func() bool {
			r.mu.RUnlock()
			defer r.mu.RLock()
			for _, rec := range page {
				if !yield(rec) {
					return false
				}
			}
			clear(page)
			page = page[:0]
			return true
		}

		r.mu.RLock()
		defer r.mu.RUnlock()
		for rec := range list(r.state) {
			if len(page) == cap(page) { // append would allocate five times the final size
				page = slices.Grow(page, min(7*len(page), walkPageSize.Get()-len(page)))
			}
			if page = append(page, rec); len(page) == walkPageSize.Get() && !yieldPage() {
				return
			}
		}
		yieldPage()
	}
}
