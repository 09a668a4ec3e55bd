package dispatch

import (
	"iter"
	"runtime"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// sliceSize is the number of items, such as partitions or leases, that a [scan] or an
// [idleSweeper] visits in one hold of the dispatcher's lock.
var sliceSize = threshold.New(4096, 1)

// maxScanRestarts limits how often a scan restarts because of a rebuild. The last try holds the
// lock throughout, except during lookups. That costs less than any one of the rebuilds did.
const maxScanRestarts = 2

// A scan is a read of the dispatcher whose cost grows with the backlog. It holds the lock
// for a slice of its work at a time, and dispatch continues in between.
//
// So any of its methods may let the dispatcher change. A partition, or an entry of a map,
// that exists throughout is visited exactly once. A heap that was visited earlier may
// now be empty, and its concurrency key's counters may belong to another key. A rebuild
// replaces all partitions, so the result is then discarded and the scan starts over.
type scan struct {
	d     *Dispatcher
	start clockReading // for waits, which are compared across slices
	now   clockReading // of the current slice, for gates

	resets    uint64 // [readyQueue].resets at the start
	work      int    // in the current slice
	keepsLock bool   // see maxScanRestarts
}

// A scanObserver lets tests measure slices, and act between them.
type scanObserver struct {
	sliceEnded  func(work int) // called with the lock
	sliceBegins func()         // called without it, before each slice but the first
}

// A StateView calls read with the state's read lock held. A scan takes the state's lock
// only through one, and only for a lookup, so its caller must not hold that lock.
type StateView func(read func(*store.State))

// scanned returns the result of read, which it may call more than once. It returns the
// zero value on a follower.
func scanned[T any](d *Dispatcher, read func(*scan) T) (result T) {
	d.mu.Lock()
	defer d.unlockQuery()
	for restarts := 0; d.leading; restarts++ {
		now := d.cfg.now()
		s := &scan{d: d, start: now, now: now, resets: d.ready.resets, keepsLock: restarts >= maxScanRestarts}
		found := read(s)
		s.endSlice()
		if d.leading && (s.keepsLock || !s.outdated()) {
			return found
		}
	}
	return result
}

func (s *scan) outdated() bool { return s.resets != s.d.ready.resets }

// step accounts for one item that is about to be visited.
func (s *scan) step() { s.spend(1) }

// spend accounts for n items, and first releases the lock if they do not fit in the slice.
func (s *scan) spend(n int) {
	if s.work+n > sliceSize.Get() && !s.keepsLock {
		s.unlocked(runtime.Gosched) // otherwise the scan would retake the lock before a waiter runs
	}
	s.work += n
}

// unlocked calls f without the lock, if the scan can still start over. Use it for large
// allocations and sorts.
func (s *scan) unlocked(f func()) {
	if s.keepsLock { // after a rebuild, it would find no partitions
		f()
		return
	}
	s.release(f)
}

func (s *scan) release(f func()) {
	s.endSlice()
	s.d.mu.Unlock()
	defer func() {
		s.d.mu.Lock()
		s.now = s.d.cfg.now()
	}()
	f()
	if o := s.d.scanObserver; o != nil {
		o.sliceBegins()
	}
}

func (s *scan) endSlice() {
	if o := s.d.scanObserver; o != nil {
		o.sliceEnded(s.work)
	}
	s.work = 0
}

// lookUp calls read with the state's lock instead of the dispatcher's.
func (s *scan) lookUp(view StateView, read func(*store.State)) {
	s.release(func() { view(read) })
}

// liveRun returns the unfinished run with the given ID, or nil.
func (s *scan) liveRun(view StateView, id store.RunID) (r *store.Run) {
	s.lookUp(view, func(st *store.State) { r = st.LiveRun(id) })
	return r
}

// partitions yields the partitions that exist at the start and still do, in no order.
func (s *scan) partitions() iter.Seq[*pendingRunPartition] {
	return func(yield func(*pendingRunPartition) bool) {
		table := &s.d.ready.partitions
		cursor := table.openCursor()
		defer table.closeCursor(cursor)
		for s.step(); !s.outdated(); s.step() {
			if p := table.advance(cursor); p == nil || !yield(p) {
				return
			}
		}
	}
}

// partitionsOf is like partitions for one tenant. The loop's body must not use s.
func (s *scan) partitionsOf(t *tenantState) iter.Seq[*pendingRunPartition] {
	return func(yield func(*pendingRunPartition) bool) {
		if n := int(t.partitions); n <= sliceSize.Get() {
			s.spend(n)
			t.allPartitions()(yield)
			return
		}
		for p := range s.partitions() { // a tenant's list has no cursors
			if p.tenant == t && !yield(p) {
				return
			}
		}
	}
}

// leases yields a copy of each lease, in no order.
func (s *scan) leases() iter.Seq2[store.RunID, leaseState] {
	return func(yield func(store.RunID, leaseState) bool) {
		for id, l := range s.d.tracker.leases {
			if !yield(id, l) {
				return
			}
			s.step()
		}
	}
}
