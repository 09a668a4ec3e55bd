package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// faultHandlingLogStore wraps the log to contain disk faults. Unprotected, Raft would lead
// again without an entry whose write failed, trust a retried fsync whose pages the
// kernel has dropped, or panic on its own goroutine.
//
// The first fault permanently disables ("latches") the log. Raft keeps running
// harmlessly until the supervisor restarts it on a reopened log.
//
//   - Once latched, all writes fail, so no vote is granted and no entry stored.
//   - Raft panics if it cannot save a term or read a committed entry, so the wrapper
//     pretends to save terms and substitutes no-ops for entries. This is safe
//     because nothing is voted for, applied or sent afterward.
//   - Raft keeps its old last index after installing a snapshot
//     (hashicorp/raft#697). If the log reached the snapshot's index, the wrapper
//     latches to force a restart.
//   - A hung write also latches, since Raft would wait forever and remain leader.
type faultHandlingLogStore struct {
	inner LogStore
	size  *logSizeEstimator

	faulted    chan struct{} // closed by the first fault
	once       sync.Once
	fault      error // set before faulted is closed
	latched    atomic.Bool
	readFailed atomic.Bool   // GetLog now returns no-ops
	opened     atomic.Bool   // Raft is running; until then errors are returned as is
	term       atomic.Uint64 // Raft's current term
	writes     writeWatchdog
	cut        uint64 // truncation target; used only by the flusher
	startupErr error  // read error before opened, which Raft does not wrap

	quietUntil atomic.Pointer[chan struct{}]           // see quiet; nil when inactive
	expects    atomic.Pointer[func(index uint64) bool] // see expected; set once Raft runs
	tail       atomic.Uint64                           // old last index if a snapshot at or below it replaced the log, or 0
}

var errPoisoned = errors.New("Raft log is disabled after a failed write")

// errStaleTail forces a restart of Raft when its cached last index is a deleted entry.
var errStaleTail = errors.New("Raft must restart because an installed snapshot discarded the log's tail")

func newFaultHandlingLogStore(inner LogStore, keep int64) (*faultHandlingLogStore, error) {
	first, last, err := logBounds(inner)
	if err != nil {
		return nil, err
	}

	g := &faultHandlingLogStore{inner: inner, size: newLogSizeEstimator(keep, first, last, inner.Bytes()), faulted: make(chan struct{})}
	g.writes.limit = logWriteTimeout
	g.writes.onTimeout = func() { g.latch(fmt.Errorf("write log: %w", errHung)) }
	return g, nil
}

// IsMonotonic implements [raft.MonotonicLogStore]. It makes Raft empty the log
// after installing a snapshot, even if the store tolerates gaps.
func (g *faultHandlingLogStore) IsMonotonic() bool { return true }

// latch records the first disk error and makes all later log writes fail.
func (g *faultHandlingLogStore) latch(err error) {
	g.once.Do(func() {
		g.fault = err
		g.latched.Store(true)
		close(g.faulted)
	})
}

// failed returns the error that disabled the log, or nil.
func (g *faultHandlingLogStore) failed() error {
	if !g.latched.Load() {
		return nil
	}
	<-g.faulted
	return g.fault
}

func (g *faultHandlingLogStore) stalled(limit time.Duration) bool { return g.writes.exceeds(limit) }

// write performs one log write and disables the log if it fails. A write that
// completes after its timeout still returns its real result.
func (g *faultHandlingLogStore) write(what string, do func() error) error {
	if g.latched.Load() {
		return errPoisoned
	}
	g.writes.begin()
	err := do()
	g.writes.end()
	if err != nil {
		err = fmt.Errorf("%s: %w", what, err)
		g.latch(err)
	}
	return err
}

func (g *faultHandlingLogStore) StoreLogs(logs []*raft.Log) error {
	err := g.write("write log", func() error { return g.inner.StoreLogs(logs) })

	if err == nil {
		g.size.append(logs)
	}
	return err
}

func (g *faultHandlingLogStore) StoreLog(log *raft.Log) error { return g.StoreLogs([]*raft.Log{log}) }

func (g *faultHandlingLogStore) DeleteRange(lo, hi uint64) error {
	err := g.write("truncate log", func() error { return g.inner.DeleteRange(lo, hi) })

	if tail := g.tail.Load(); err == nil && tail != 0 && hi >= tail {
		g.latch(errStaleTail)
	}
	return err
}

// beginInstall durably records that a snapshot at index is about to replace the log.
func (g *faultHandlingLogStore) beginInstall(index uint64) error {
	return g.SetUint64(installedKey, index)
}

// finishInstall is called after a snapshot at index is installed and before Raft
// empties the log. Raft keeps using its cached last log position afterward. If that
// position is at or beyond index, finishInstall arranges a Raft restart to reset it.
func (g *faultHandlingLogStore) finishInstall(index uint64) {
	last, err := g.inner.LastIndex()
	switch {
	case err != nil:
		g.latch(fmt.Errorf("read last index of the log: %w", err))
	case last >= index: // even if equal, Raft would vote using the stale term
		g.tail.Store(last)
	}
}

func (g *faultHandlingLogStore) startsBy(index uint64) bool {
	first, err := g.inner.FirstIndex()
	return err == nil && first != 0 && first <= index
}

// has reports whether the log contains the entry with this index and term. By
// Raft's log matching property, all earlier entries then match too.
func (g *faultHandlingLogStore) has(index, term uint64) bool {
	var l raft.Log
	return !g.latched.Load() && g.inner.GetLog(index, &l) == nil && l.Index == index && l.Term == term
}

// Set implements [raft.StableStore]. Raft does not grant a vote that it fails to store.
func (g *faultHandlingLogStore) Set(key, value []byte) error {
	return g.write("save vote", func() error { return g.inner.Set(key, value) })
}

// SetUint64 implements [raft.StableStore]. Once Raft is running, a failure to save
// the term is not returned, because Raft would panic.
func (g *faultHandlingLogStore) SetUint64(key []byte, n uint64) error {
	err := g.write("save term", func() error { return g.inner.SetUint64(key, n) })

	if !bytes.Equal(key, termKey) {
		return err
	}
	if err != nil && !g.opened.Load() {
		return err
	}
	g.term.Store(n)
	return nil
}

func (g *faultHandlingLogStore) Get(key []byte) ([]byte, error) { return g.inner.Get(key) }

func (g *faultHandlingLogStore) GetUint64(key []byte) (uint64, error) {
	n, err := g.inner.GetUint64(key)
	if err == nil && bytes.Equal(key, termKey) {
		g.term.Store(n)
	}
	return n, err
}

func (g *faultHandlingLogStore) FirstIndex() (uint64, error) { return g.inner.FirstIndex() }

// quiet stops Raft's periodic wakeups on an idle single node, until end is called.
// Every ten seconds, a Raft goroutine reads the oldest log entry for an unused
// metric. quiet makes that read block in GetLog. This is safe because, without
// followers, Raft has no other reason to read an applied entry.
func (g *faultHandlingLogStore) quiet() (end func()) {
	alone := make(chan struct{})
	g.quietUntil.Store(&alone)
	return func() {
		g.quietUntil.Store(nil)
		close(alone)
	}
}

func (g *faultHandlingLogStore) LastIndex() (uint64, error) { return g.inner.LastIndex() }

// GetLog implements [raft.LogStore]. It disables the log if an entry that should
// exist is missing or unreadable.
func (g *faultHandlingLogStore) GetLog(index uint64, log *raft.Log) error {
	if alone := g.quietUntil.Load(); alone != nil && !g.expected(index) {
		<-*alone
	}

	// After one substituted entry, no later entry may be applied.
	if g.readFailed.Load() {
		*log = raft.Log{Index: index, Type: raft.LogNoop}
		return nil
	}

	err := g.inner.GetLog(index, log)
	if err == nil {
		err = checkEntry(index, log)
	} else if g.outside(index) && !g.expected(index) {
		return raft.ErrLogNotFound
	}
	if err == nil {
		return nil
	}

	err = corruptf("read log entry %d: %v", index, err)

	// Raft returns errors during startup but panics on them afterward.
	if !g.opened.Load() {
		g.startupErr = err
		return err
	}

	g.readFailed.Store(true)
	g.latch(err)
	*log = raft.Log{Index: index, Type: raft.LogNoop}
	return nil
}

// outside reports whether index lies outside the log. It is false on a read error.
func (g *faultHandlingLogStore) outside(index uint64) bool {
	first, last, err := logBounds(g.inner)
	return err == nil && (index < first || index > last)
}

// expected reports whether the log entry is committed but not yet applied. Raft
// panics if such an entry is missing.
func (g *faultHandlingLogStore) expected(index uint64) bool {
	expects := g.expects.Load()
	return expects != nil && (*expects)(index)
}

// checkEntry rejects entries that Raft would panic on or wrongly skip.
func checkEntry(index uint64, log *raft.Log) error {
	switch {
	case log.Index != index:
		return fmt.Errorf("log entry has unexpected index %d", log.Index)
	case log.Type > raft.LogConfiguration, log.Type == raft.LogAddPeerDeprecated, log.Type == raft.LogRemovePeerDeprecated:
		return fmt.Errorf("unknown entry type %d", log.Type)
	case log.Type == raft.LogNoop || log.Type == raft.LogBarrier:
		// The type has no checksum, so this may be a corrupted command.
		if len(log.Data) > 0 || len(log.Extensions) > 0 {
			return fmt.Errorf("entry of type %d must not have data", log.Type)
		}
	case log.Type == raft.LogConfiguration:
		return checkConfiguration(log.Data)
	}
	return nil
}

// checkConfiguration returns an error if Raft would panic while decoding data.
func checkConfiguration(data []byte) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%v", r)
		}
	}()
	raft.DecodeConfiguration(data)
	return nil
}

// truncate deletes up to truncateStep of the oldest entries if the log is over its
// size limit, and reports whether there are more to delete. durable is the last
// index flushed to Storage; entries from there on are never deleted. Only the
// flusher calls truncate.
func (g *faultHandlingLogStore) truncate(durable uint64) (more bool) {
	g.cut = max(g.cut, g.size.cut())
	upTo := min(g.cut, durable-min(durable, minTrailing))

	first, err := g.inner.FirstIndex()
	if err != nil || first == 0 || first > upTo {
		return false
	}
	step := min(upTo, first+truncateStep-1)
	return g.DeleteRange(first, step) == nil && step < upTo
}
