package cluster

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

const (
	flushInterval = time.Second           // default delay after the first change
	flushPause    = 50 * time.Millisecond // minimum gap between flushes
	flushDuty     = 2                     // gap as a multiple of the last flush's duration
	flushBackoff  = 5 * time.Second       // maximum retry delay
)

// flushRows is the backlog at which a flush starts early, unless MaxUnflushed/2 is
// lower. At twice as many rows, or ¾ of MaxUnflushed, flushDuty is ignored.
var flushRows = threshold.New(100_000, 4)

// stateFlusher writes state changes to Storage in the background.
//
// The log already makes changes durable, so Storage only has to be consistent at
// some log index. About once a second, the flusher writes all dirty records and
// their index in one transaction. It locks the state only to collect them, so a
// slow flush does not block the log.
//
//   - The flusher truncates the log, since only flushed entries may be dropped.
//   - At MaxUnflushed dirty records the batcher applies backpressure, which limits
//     both memory and the size of the next flush.
//   - A failed flush is retried unchanged until it succeeds. Meanwhile calls are
//     rejected or, in a cluster, go to a new leader; see raftAutopilot. A follower
//     eventually stops applying entries; see applyPaused.
type stateFlusher struct {
	node *Node

	wakeup   chan struct{}                      // makes run reschedule
	quit     chan struct{}                      // closed to stop run
	dirty    atomic.Bool                        // something changed since the last flush began
	rows     atomic.Int64                       // records not yet flushed
	flushed  atomic.Pointer[flushedLogPosition] // never nil
	fault    atomic.Pointer[StorageError]
	watchdog writeWatchdog // detects hung commits

	dirtyBytes    atomic.Int64       // payload size of the next flush
	capacityFreed chansync.Broadcast // wakes awaitCapacity
	correcting    atomic.Bool        // a [store.LeapCorrection] is rewriting the live runs

	commitLock   chansync.Mutex // guards the fields below; held across Commit
	pending      *store.Flush
	loaded       *store.Flush // pending with its evicted payloads, or nil
	config       []byte       // Raft configuration for pending
	pendingRows  int          // rows in pending
	previous     uint64       // log index of the commit before the last; 0 if unknown
	lastDuration time.Duration
	lastEnd      time.Time // end of the last commit
	failures     int

	repairAfter time.Time // earliest time of the next repair

	snapshotMu sync.RWMutex // read-locked for Backup, write-locked for Restore
}

type flushedLogPosition struct {
	index, term uint64
	config      []byte
}

func newStateFlusher(n *Node) *stateFlusher {
	f := &stateFlusher{node: n, wakeup: make(chan struct{}, 1), commitLock: chansync.NewMutex(), quit: make(chan struct{})}
	f.flushed.Store(&flushedLogPosition{})
	f.watchdog.limit = flushTimeout
	f.watchdog.onTimeout = func() { f.recordFailure(errHung) }
	return f
}

func (f *stateFlusher) lock()   { f.commitLock <- struct{}{} }
func (f *stateFlusher) unlock() { f.commitLock.Unlock() }

// noteChange updates the amount of unflushed data after st has changed, and wakes
// the flusher if needed.
func (f *stateFlusher) noteChange(st *store.State) {
	f.setDirtyBytes(int64(st.DirtyBytes()))
	if correcting := st.CorrectingLeap(); f.correcting.Swap(correcting) && !correcting {
		chansync.Notify(f.node.batcher.wakeup)
	} else if correcting {
		f.node.batcher.kick() // each entry corrects one batch of runs
	}
	rows := st.Unflushed()
	before := int(f.rows.Swap(int64(rows)))
	first := !f.dirty.Swap(true)
	urgent, lag := f.rowThresholds()
	if first || before < urgent && rows >= urgent || before < lag && rows >= lag {
		chansync.Notify(f.wakeup)
	}
}

// rowThresholds returns the two backlog sizes, in unflushed records, at which flushing
// speeds up. Normally the flusher waits flushInterval before a flush, and rests afterward
// to leave disk time for the Raft log. A backlog of size urgent removes the wait. A
// backlog of size lag also cuts the rest to a minimum.
func (f *stateFlusher) rowThresholds() (urgent, lag int) {
	limit := f.node.cfg.MaxUnflushed
	return min(flushRows.Get(), limit/2), min(2*flushRows.Get(), limit/4*3)
}

// throttlesIntake reports whether new work, such as enqueues, must wait because too
// much data is unflushed or the cluster's clock is being corrected. It is false
// while Storage is failing, when calls are rejected rather than delayed.
func (f *stateFlusher) throttlesIntake() bool {
	return (f.overLimit(blockIntakeAt) || f.correcting.Load()) && f.fault.Load() == nil
}

// applyPaused reports whether a follower must stop applying log entries, because
// Storage is failing and the unflushed changes have reached their memory limit.
//
// The transport enforces this by hiding the leader's commit index from Raft. Blocking
// the apply goroutine instead would also block shutdown and Raft restarts.
func (f *stateFlusher) applyPaused() bool {
	return f.fault.Load() != nil && f.overLimit(blockApplyAt)
}

func (f *stateFlusher) overLimit(cacheMultiple int64) bool {
	return f.rows.Load() >= int64(f.node.cfg.MaxUnflushed) || f.exceedsCacheMultiple(f.dirtyBytes.Load(), cacheMultiple)
}

func (f *stateFlusher) run() {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()

	for {
		select {
		case <-f.wakeup:
			timer.Reset(time.Until(f.nextFlushTime()))
		case <-timer.C:
			_ = f.flush() // recorded in f.fault
		case <-f.quit:
			return
		}
	}
}

func (f *stateFlusher) nextFlushTime() time.Time {
	f.lock()
	defer f.unlock()

	if f.failures > 0 {
		return f.lastEnd.Add(min(flushPause<<min(f.failures, 10), flushBackoff))
	}
	if f.exceedsCacheMultiple(f.dirtyBytes.Load(), flushNowAt) {
		return time.Now()
	}

	// Storage shares the disk with the latency-critical log, so limit its duty
	// cycle unless memory is running short.
	rows := int(f.rows.Load())
	urgent, lag := f.rowThresholds()
	due, pause := time.Now(), flushPause
	if rows < urgent {
		due = due.Add(flushInterval)
	}
	if rows < lag {
		pause = max(pause, flushDuty*f.lastDuration)
	}
	if earliest := f.lastEnd.Add(pause); earliest.After(due) {
		return earliest
	}
	return due
}

// flush writes state changes to Storage, then truncates part of the Raft log.
func (f *stateFlusher) flush() error {
	f.lock()
	defer f.unlock()
	return f.flushLocked()
}

func (f *stateFlusher) flushContext(ctx context.Context) error {
	if err := f.commitLock.Lock(ctx); err != nil {
		return err
	}
	done := make(chan error, 1)
	go func() { // holds the lock, so at most one runs
		defer f.unlock()
		done <- f.flushLocked()
	}()

	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (f *stateFlusher) flushLocked() error {
	f.collectLocked()
	if f.pending != nil {
		if err := f.commitLocked(); err != nil {
			chansync.Notify(f.wakeup)
			return err
		}
	}

	if f.dirty.Load() && f.node.haltState.err() == nil { // changed since pending was taken
		chansync.Notify(f.wakeup)
	}
	if inst := f.node.inst.Load(); inst != nil && inst.guard.truncate(f.node.truncationLimit(inst.guard, f.position().index, f.previous)) {
		chansync.Notify(f.wakeup)
	}
	return nil
}

// collectLocked collects the state's unflushed changes in f.pending, unless an earlier
// set is still waiting to be written. It does nothing on a halted node, whose state
// may be inconsistent.
func (f *stateFlusher) collectLocked() {
	if f.pending != nil || f.node.haltState.err() != nil {
		return
	}

	r := f.node.replica
	f.dirty.Store(false)
	r.mu.Lock()
	defer r.mu.Unlock()
	f.pendingRows = r.state.Unflushed()
	f.pending = r.state.TakeFlush()
	f.setDirtyBytes(0)
	f.config = r.configuration
}

func (f *stateFlusher) commitLocked() error {
	started := time.Now()
	f.watchdog.begin()
	err := f.writeLocked()
	if f.repairLocked(err) {
		err = f.writeLocked()
	}
	f.watchdog.end()
	f.lastEnd = time.Now()
	f.lastDuration = f.lastEnd.Sub(started)

	if observe := f.node.cfg.Observe.Flush; observe != nil {
		observe(f.pendingRows, f.lastDuration, err)
	}
	if err != nil {
		f.failures++
		_ = f.node.verifyOwner() // Storage may be the first to notice a takeover, which halts the node
		f.recordFailure(err)
		return f.fault.Load()
	}

	f.clearFailureLocked()
	f.previous = f.position().index
	f.flushed.Store(&flushedLogPosition{f.pending.Meta.Index, f.pending.Meta.Term, f.config})
	f.releaseFlushedLocked()
	chansync.Notify(f.node.batcher.wakeup) // release throttled calls
	return nil
}

// releaseFlushedLocked lets the in-memory state release the records now on disk.
func (f *stateFlusher) releaseFlushedLocked() {
	f.pending.Rest()

	r := f.node.replica
	r.mu.Lock()
	r.state.Flushed(f.pending)
	f.rows.Store(int64(r.state.Unflushed()))
	r.mu.Unlock()
	f.evictLocked()
	f.pending, f.loaded = nil, nil
}

// recordFailure marks Storage as failing. The hung-write watchdog may call it while
// Storage.Commit is still running.
func (f *stateFlusher) recordFailure(err error) {
	fault := &StorageError{fmt.Errorf("flush: %w", err)}
	if f.fault.Swap(fault) == nil {
		f.node.log.Error("storage failed; rejecting calls until it recovers", keyError, err)
		f.node.health.recordFailure(fault)
	}
	f.capacityFreed.Send()
	f.node.batcher.rejectThrottled(f.node.storageRejection(fault))
}

func (f *stateFlusher) clearFailureLocked() {
	if f.fault.Swap(nil) != nil {
		f.node.log.Info("storage recovered", keyFailures, f.failures)
		f.node.health.recordRecovery()
	}
	f.failures = 0
}

// position returns the last log position flushed to Storage. It never blocks.
func (f *stateFlusher) position() flushedLogPosition {
	return *f.flushed.Load()
}

// flushThrough flushes until Storage has reached index.
func (f *stateFlusher) flushThrough(ctx context.Context, index uint64) error {
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		if f.position().index >= index {
			return nil
		}
		if err := f.node.haltState.err(); err != nil {
			return err
		}
		if err := f.flushContext(ctx); err != nil {
			return err
		}
	}
}

func (f *stateFlusher) load() error {
	state, config, err := loadState(f.node.cfg.Storage, f.node.cfg.Eviction)
	if err != nil {
		return err
	}

	f.pending, f.loaded, f.config, f.previous = nil, nil, nil, 0
	f.flushed.Store(&flushedLogPosition{state.Meta().Index, state.Meta().Term, config})
	f.rows.Store(0)
	f.correcting.Store(state.CorrectingLeap())
	f.setDirtyBytes(0)
	f.node.replica.replace(state, config)
	return nil
}

// replace installs a snapshot in Storage and reloads the state.
func (f *stateFlusher) replace(r io.Reader) error {
	f.snapshotMu.Lock()
	defer f.snapshotMu.Unlock()
	f.lock()
	defer f.unlock()

	n := f.node
	if err := n.cfg.Storage.Restore(r); err != nil {
		return fmt.Errorf("install snapshot: %w", err)
	}
	if err := f.load(); err != nil {
		return n.haltState.halt(fmt.Errorf("load installed snapshot: %w", err))
	}
	f.clearFailureLocked() // load discarded any failed flush, so no retry would clear it
	chansync.Notify(n.batcher.wakeup)
	return nil
}

func loadState(s Storage, e *store.Eviction) (*store.State, []byte, error) {
	img, err := s.Image()
	if err != nil {
		return nil, nil, fmt.Errorf("%w: read storage: %w", ErrDamaged, err)
	}

	state := store.NewEvictingState(e)
	if img.Meta.Index == 0 && img.Meta.Legacy == nil {
		return state, nil, nil
	}
	if err := state.Load(img); err != nil {
		return nil, nil, fmt.Errorf("%w: load storage: %w", ErrDamaged, err)
	}

	config := bytes.Clone(s.Configuration())
	if len(config) == 0 && img.Meta.Index > 0 {
		return nil, nil, corruptf("storage is at log index %d, but has no Raft configuration", img.Meta.Index)
	}
	return state, config, nil
}
