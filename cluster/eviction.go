package cluster

import (
	"runtime"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/store"
)

// These thresholds limit the memory needed to flush changed runs to disk. A flush holds
// all their payloads, such as inputs, in memory at once, so limiting the number of runs
// is not enough. Each threshold is a multiple of [store.Eviction].CacheBytes, and is
// compared with the unflushed payload size, [store.State.DirtyBytes].
const (
	flushNowAt    = 2 // flush without delay
	blockIntakeAt = 4 // block calls that add work
	blockApplyAt  = 6 // stop applying entries; see awaitCapacity
)

// LoadPayloads replaces each element of runs with a complete record, reloading the
// parts that were evicted from memory (see [Setup].Eviction). If that data has
// since changed, the element is set to the run's current record, or to nil if the run
// was pruned. LoadPayloads reads Storage, so do not call it under the state's lock.
//
// It fails with [store.ErrCorrupt], [ErrClosed] or an error from Storage.
func (n *Node) LoadPayloads(runs []*store.Run) error {
	eviction := n.cfg.Eviction
	err := eviction.Load(runs)
	if err == nil || n.ctx.Err() != nil {
		return err
	}

	// Tell an outdated record from corruption: the current record must match
	// Storage while no commit or snapshot installation is in progress.
	if n.flusher.commitLock.Lock(n.ctx) != nil {
		return ErrClosed
	}
	defer n.flusher.unlock()
	for i, r := range runs {
		if !r.Evicted() {
			continue
		}
		var current *store.Run
		if n.View(func(st *store.State) { current = st.Run(r.ID) }); current == nil {
			stored, err := eviction.Source.StoredRuns([]store.RunID{r.ID})
			if n.flusher.repairLocked(err) {
				stored, err = eviction.Source.StoredRuns([]store.RunID{r.ID})
			}
			if err != nil {
				return err
			}
			current = stored[0]
		}
		runs[i] = current
	}
	if err = eviction.Load(runs); n.flusher.repairLocked(err) {
		err = eviction.Load(runs)
	}
	return err
}

// exceedsCacheMultiple reports whether bytes exceeds threshold times the payload
// cache size. It is false if payload eviction is off.
func (f *stateFlusher) exceedsCacheMultiple(bytes, threshold int64) bool {
	e := f.node.cfg.Eviction
	return e != nil && bytes/threshold > int64(e.CacheBytes)
}

// setDirtyBytes records how many payload bytes are waiting to be flushed. If there
// are too many, it wakes the flusher. When the number falls again, it wakes the
// goroutines blocked by backpressure.
func (f *stateFlusher) setDirtyBytes(bytes int64) {
	before := f.dirtyBytes.Swap(bytes)
	if f.exceedsCacheMultiple(bytes, flushNowAt) && !f.exceedsCacheMultiple(before, flushNowAt) {
		chansync.Notify(f.wakeup)
	}
	if bytes < before && f.exceedsCacheMultiple(before, blockIntakeAt) {
		f.capacityFreed.Send()
		chansync.Notify(f.node.batcher.wakeup)
	}
}

// awaitCapacity blocks the apply goroutine while too many payload bytes are waiting
// to be flushed. It does not block while Storage is failing, so that the node can
// still transfer leadership; applyPaused limits memory in that case.
//
// Throttling API calls would not be enough to limit memory. Entries also come from
// the leader or from log replay, and one small entry can change many large runs.
func (f *stateFlusher) awaitCapacity() {
	blocked := func() bool { return f.exceedsCacheMultiple(f.dirtyBytes.Load(), blockApplyAt) && f.fault.Load() == nil }
	for blocked() {
		freed := f.capacityFreed.Next()
		if !blocked() {
			return
		}
		select {
		case <-freed:
		case <-f.quit:
			return
		case <-f.node.haltState.halted:
			return
		}
	}
}

// writeLocked writes the collected state changes to Storage, first reloading any
// run payloads that were evicted from memory.
func (f *stateFlusher) writeLocked() (err error) {
	if f.loaded == nil {
		if f.loaded, err = f.node.cfg.Eviction.LoadFlush(f.pending); err != nil {
			return err
		}
	}
	return f.node.cfg.Storage.Commit(f.loaded, f.config)
}

// evictLocked frees the memory of runs that have just been written to Storage. It
// works in small batches so that log entries can be applied in between.
func (f *stateFlusher) evictLocked() {
	r := f.node.replica
	for more := f.node.cfg.Eviction != nil; more; runtime.Gosched() {
		r.mu.Lock()
		more = r.state.Evict(f.pending)
		r.mu.Unlock()
	}
}
