package storageops

import (
	"sync"
	"sync/atomic"

	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// A DiskMonitor compares the available disk space with the reserve that pending
// runs need to finish. It caches the result, so that a hung disk blocks neither
// admission nor health checks.
type DiskMonitor struct {
	FixedReserve *int64 // in bytes; nil means drainReserve

	measuring sync.Mutex
	latest    atomic.Pointer[boltstore.Space] // nil if unknown
	unflushed atomic.Int64                    // approximate bytes of accepted inputs that latest omits
}

// Measure refreshes the cached disk usage, unless a refresh is in progress.
func (d *DiskMonitor) Measure(r *replica.Replica) {
	db, onDisk := r.Storage().(*boltstore.Store)
	if !onDisk || !d.measuring.TryLock() {
		return
	}
	defer d.measuring.Unlock()
	space := db.Space()
	r.View(func(st *store.State) { d.unflushed.Store(int64(st.DirtyBytes())) })
	d.SetSpace(space)
}

// SetSpace replaces the cached disk usage.
func (d *DiskMonitor) SetSpace(s boltstore.Space) { d.latest.Store(&s) }

// AddUnflushed adds the size of e's inputs to the bytes that have yet to reach the disk.
// It returns true after each MiB, when the caller should recheck the disk space.
func (d *DiskMonitor) AddUnflushed(e *store.Enqueue) (recheck bool) {
	var size int64
	for i := range e.Runs {
		size += int64(len(e.Runs[i].Input))
	}
	total := d.unflushed.Add(size)
	return total>>20 != (total-size)>>20
}

// Reserve returns the bytes needed to record the progress and results of all pending
// runs, and the bytes available. Both are 0 if the latter is unknown.
//
// Zero free space counts as unknown, because such a file system may still be
// writable (FUSE, or blocks reserved for root). If it is really full, writes to the
// scheduler fail with ErrStorage.
func (d *DiskMonitor) Reserve() (reserve, available int64) {
	latest := d.latest.Load()
	if latest == nil || latest.Free <= 0 {
		return 0, 0
	}

	// Pruning frees pages inside the database, which shrinks only later. An input
	// takes up to twice its size both there and in the preallocated log.
	s, unflushed := *latest, d.unflushed.Load()
	available = max(s.Free+s.Reusable-4*unflushed, 1)
	s.LiveBytes += unflushed

	if d.FixedReserve != nil {
		return *d.FixedReserve, available
	}
	return drainReserve(s), available
}

// drainReserve estimates the disk space, in bytes, needed to finish all pending runs.
// It scales with the stored data rather than the disk size, so that a program with
// little data can still enqueue runs on a small or mostly full disk.
func drainReserve(s boltstore.Space) int64 {
	// Leasing and finishing each copy a run, while the log and the event journal
	// grow. All of these reuse their space, which caps the total.
	working := min(4*s.LiveBytes, 512<<20)
	outcomes := 128 * s.LiveRuns
	pruning := min(s.HistoryBytes/4, 64<<20) // deleting history also takes writes
	return working + outcomes + pruning
}
