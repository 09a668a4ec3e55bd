package sim

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store/memstore"
)

// A Disk is a node's simulated disk, which outlives its processes. A crash
// preserves all successful writes and a random prefix of the rest. It is safe for
// concurrent use.
type Disk struct {
	mu         sync.Mutex
	rng        *rand.Rand
	generation int // incremented by Crash to invalidate mounts
	durable    durableLogState
	pending    []writeOp // unsynced writes, in order
	archive    map[uint64]raft.Log
	wrote      map[raftEntryID]time.Time // start of each entry's first write
	committed  uint64                    // last index known to be committed
	state      *memstore.Store
	tornWrites int  // crashes during a write
	loseWrites bool // see loseWritesAtCrash

	writes  int       // log writes in progress
	writing time.Time // start of the first one

	appended func() // see OnAppend; may be nil

	sync   time.Duration // minimum sync latency; positive
	jitter time.Duration
	fault  error         // returned by every write
	hung   chan struct{} // non-nil while hung; closed on recovery
	ended  chan struct{} // closed by the next crash
}

// durableLogState is the part of a Raft log that survives a crash.
type durableLogState struct {
	first   uint64 // index of logs[0]
	logs    []raft.Log
	values  map[string][]byte
	numbers map[string]uint64
}

// writeOp is a Raft log append or deletion, or a stable store update.
type writeOp struct {
	logs   []raft.Log // entries to append
	lo, hi uint64     // range to delete, if hi is not 0
	key    string     // key to set to value or number
	value  []byte
	number uint64
}

// raftEntryID identifies a log entry across nodes.
type raftEntryID struct{ index, term uint64 }

// NewDisk returns an empty disk whose syncs take a time in [sync, sync+jitter).
func NewDisk(seed uint64, sync, jitter time.Duration) *Disk {
	return &Disk{
		rng:     rand.New(rand.NewPCG(seed, 0x6469736b)),
		durable: durableLogState{values: make(map[string][]byte), numbers: make(map[string]uint64)},
		archive: make(map[uint64]raft.Log), wrote: make(map[raftEntryID]time.Time), state: memstore.New(memstore.Options{}),
		sync: max(sync, time.Microsecond), jitter: jitter, ended: make(chan struct{}),
	}
}

// SetLatency changes how long a sync takes.
func (d *Disk) SetLatency(sync, jitter time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sync, d.jitter = max(sync, time.Microsecond), jitter
}

// Fail makes every write fail with err, until Fail(nil).
func (d *Disk) Fail(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fault = err
}

// Errors for [Disk.Fail].
var (
	ErrIO   error = syscall.EIO
	ErrFull error = syscall.ENOSPC
)

// Hang(true) blocks current and future writes until Hang(false).
func (d *Disk) Hang(hang bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case hang && d.hung == nil:
		d.hung = make(chan struct{})
	case !hang && d.hung != nil:
		close(d.hung)
		d.hung = nil
	}
}

// stuck returns how long the current Raft log write has taken, or 0 if there is none.
func (d *Disk) stuck() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.writes == 0 {
		return 0
	}
	return time.Since(d.writing)
}

// OnAppend sets f to be called once an append is durable, before the append returns.
// Crashing the disk in f leaves an entry that is stored but not acknowledged.
func (d *Disk) OnAppend(f func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.appended = f
}

// Heal clears all faults.
func (d *Disk) Heal() {
	d.Fail(nil)
	d.Hang(false)
}

// Crash simulates a process crash: it invalidates all handles and persists only a
// random prefix of the unsynced writes.
func (d *Disk) Crash() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.generation++
	close(d.ended)
	d.ended = make(chan struct{})
	if len(d.pending) > 0 {
		d.tornWrites++
	}
	if d.loseWrites {
		d.pending, d.loseWrites = nil, false
	}
	d.settleLocked()
}

// loseWritesAtCrash makes the next crash lose all unsynced writes.
func (d *Disk) loseWritesAtCrash() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.loseWrites = true
}

// syncedIndex returns the last index that is durable, in the log or in the stored state.
func (d *Disk) syncedIndex() uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return max(d.durable.last(), d.committed)
}

// Wipe erases the disk, which must not be in use. Committed entries remain in
// [Disk.Archive].
func (d *Disk) Wipe() {
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.archive, func(i uint64, _ raft.Log) bool { return i > d.committed })
	d.durable = durableLogState{values: make(map[string][]byte), numbers: make(map[string]uint64)}
	d.pending, d.state = nil, memstore.New(memstore.Options{})
}

// TornWrites returns the number of crashes during a write.
func (d *Disk) TornWrites() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.tornWrites
}

// settleLocked simulates a crash: only a random prefix of the pending writes persists.
func (d *Disk) settleLocked() {
	for _, op := range d.pending {
		if d.rng.IntN(2) == 0 {
			break
		}
		whole := len(op.logs)
		if whole > 0 && d.rng.IntN(2) == 0 {
			op.logs = op.logs[:d.rng.IntN(whole)] // torn write
		}
		d.applyLocked(op)
		if len(op.logs) < whole {
			break
		}
	}
	d.pending = nil
}

func (d *Disk) applyLocked(op writeOp) {
	m := &d.durable
	switch {
	case op.hi != 0:
		for i := max(op.lo, d.committed+1); i <= op.hi && op.hi >= m.last(); i++ {
			delete(d.archive, i) // an uncommitted suffix
		}
		m.remove(op.lo, op.hi)
	case op.value != nil:
		m.values[op.key] = op.value
	case op.key != "":
		m.numbers[op.key] = op.number
	default:
		last := m.last()
		m.append(op.logs)
		for _, l := range op.logs {
			for i := l.Index; i <= last; i++ {
				delete(d.archive, i)
			}
			d.archive[l.Index] = l
		}
	}
}

// installLocked records that a snapshot replaced the Raft log up to the given index.
// The disk keeps past log entries for [Disk.Archive]. Replaced entries that were not
// known to be committed may differ from the leader's, so they are removed from there.
func (d *Disk) installLocked(index uint64) {
	maps.DeleteFunc(d.archive, func(i uint64, _ raft.Log) bool { return i > d.committed && i <= index })
	d.committed = max(d.committed, index)
}

// Archive returns, by index, all Raft log entries ever stored and not overwritten,
// including compacted ones.
func (d *Disk) Archive() map[uint64]raft.Log {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.archive)
}

// written returns when this disk first started writing a Raft log entry.
func (d *Disk) written(at raftEntryID) (began time.Time, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	began, ok = d.wrote[at]
	return began, ok
}

// A DiskHandle is one process's handle on a Disk, valid until the next crash.
type DiskHandle struct {
	disk       *Disk
	generation int
}

// Mount returns the handle through which a newly started simulated process uses d.
func (d *Disk) Mount() DiskHandle {
	d.mu.Lock()
	defer d.mu.Unlock()
	return DiskHandle{d, d.generation}
}

// OpenLog opens the Raft log on the simulated disk.
func (m DiskHandle) OpenLog() (cluster.LogStore, error) {
	d := m.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.generation != m.generation {
		return nil, errDead
	}
	if d.fault != nil {
		return nil, fmt.Errorf("sim: open log: %w", d.fault)
	}
	d.settleLocked() // resolves any failed write
	return &diskLogStore{m}, nil
}

var errDead = errors.New("sim: this process was killed")

type diskLogStore struct{ DiskHandle }

var _ cluster.LogStore = (*diskLogStore)(nil)

func (l *diskLogStore) write(op writeOp) error {
	d := l.disk
	d.mu.Lock()
	if d.generation != l.generation {
		d.mu.Unlock()
		return errDead
	}

	// An entry may commit even if its leader loses this write.
	now := time.Now()
	for _, entry := range op.logs {
		if id := (raftEntryID{entry.Index, entry.Term}); d.wrote[id].IsZero() {
			d.wrote[id] = now
		}
	}
	d.pending = append(d.pending, op)
	if d.writes++; d.writes == 1 {
		d.writing = now
	}
	d.mu.Unlock()
	err := d.wait(l.generation)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.writes--
	switch {
	case err != nil:
		return err
	case d.generation != l.generation:
		return errDead
	case d.fault != nil:
		return d.fault // OpenLog decides whether it persisted
	}

	for _, op := range d.pending {
		d.applyLocked(op)
	}
	d.pending = nil
	return nil
}

// wait sleeps for the sync latency, and for as long as the disk hangs. It fails if
// the disk has crashed since the caller's handle was mounted (at generation).
func (d *Disk) wait(generation int) error {
	d.mu.Lock()
	took := d.sync
	if d.jitter > 0 {
		took += time.Duration(d.rng.Int64N(int64(d.jitter)))
	}
	dead := d.generation != generation
	ended := d.ended
	d.mu.Unlock()
	if dead {
		return errDead
	}
	t := time.NewTimer(took)
	defer t.Stop()
	select {
	case <-t.C:
	case <-ended:
		return errDead
	}

	for {
		d.mu.Lock()
		hung := d.hung
		d.mu.Unlock()
		if hung == nil {
			return nil
		}
		select {
		case <-hung:
		case <-ended:
			return errDead
		}
	}
}

func (l *diskLogStore) StoreLogs(logs []*raft.Log) error {
	last, err := l.LastIndex()
	if err != nil {
		return err
	}
	if first := logs[0].Index; last != 0 && first > last+1 {
		return fmt.Errorf("sim: entry %d cannot follow entry %d", first, last)
	}
	op := writeOp{logs: make([]raft.Log, len(logs))}
	for i, entry := range logs {
		op.logs[i] = *entry
	}
	if err := l.write(op); err != nil {
		return err
	}

	l.disk.mu.Lock()
	appended := l.disk.appended
	l.disk.mu.Unlock()
	if appended == nil {
		return nil
	}
	appended()
	return l.read(func(*durableLogState) {}) // fails if the process is dead
}

func (l *diskLogStore) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

func (l *diskLogStore) DeleteRange(lo, hi uint64) error { return l.write(writeOp{lo: lo, hi: hi}) }

// Set implements [raft.StableStore].
func (l *diskLogStore) Set(key, value []byte) error {
	return l.write(writeOp{key: string(key), value: append([]byte{}, value...)})
}

// SetUint64 implements [raft.StableStore].
func (l *diskLogStore) SetUint64(key []byte, n uint64) error {
	return l.write(writeOp{key: string(key), number: n})
}

func (l *diskLogStore) read(fn func(m *durableLogState)) error {
	l.disk.mu.Lock()
	defer l.disk.mu.Unlock()
	if l.disk.generation != l.generation {
		return errDead
	}
	fn(&l.disk.durable)
	return nil
}

func (l *diskLogStore) FirstIndex() (first uint64, err error) {
	err = l.read(func(m *durableLogState) {
		if len(m.logs) > 0 {
			first = m.first
		}
	})
	return first, err
}

func (l *diskLogStore) LastIndex() (last uint64, err error) {
	err = l.read(func(m *durableLogState) { last = m.last() })
	return last, err
}

func (l *diskLogStore) GetLog(index uint64, log *raft.Log) error {
	found := false
	err := l.read(func(m *durableLogState) {
		if found = len(m.logs) > 0 && index >= m.first && index <= m.last(); found {
			*log = m.logs[index-m.first]
		}
	})
	if err == nil && !found {
		return raft.ErrLogNotFound
	}
	return err
}

// Get implements [raft.StableStore].
func (l *diskLogStore) Get(key []byte) (value []byte, err error) {
	err = l.read(func(m *durableLogState) { value = m.values[string(key)] })
	return value, err
}

// GetUint64 implements [raft.StableStore].
func (l *diskLogStore) GetUint64(key []byte) (n uint64, err error) {
	err = l.read(func(m *durableLogState) { n = m.numbers[string(key)] })
	return n, err
}

func (l *diskLogStore) Bytes() (size int64) {
	l.disk.mu.Lock()
	defer l.disk.mu.Unlock()
	for i := range l.disk.durable.logs {
		size += int64(len(l.disk.durable.logs[i].Data)) + 64
	}
	return size
}

func (l *diskLogStore) Close() error { return nil }

func (m *durableLogState) last() uint64 {
	if len(m.logs) == 0 {
		return 0
	}
	return m.first + uint64(len(m.logs)) - 1
}

// append adds entries to the stored Raft log. If a new entry's index is already in use,
// the old entry at that index and all later ones are discarded first.
func (m *durableLogState) append(logs []raft.Log) {
	for _, l := range logs {
		switch last := m.last(); {
		case len(m.logs) == 0 || l.Index < m.first:
			m.first, m.logs = l.Index, nil
		case l.Index <= last:
			m.logs = m.logs[:l.Index-m.first]
		}
		m.logs = append(m.logs, l)
	}
}

// remove deletes a prefix or suffix of the Raft log.
func (m *durableLogState) remove(lo, hi uint64) {
	last := m.last()
	if lo = max(lo, m.first); len(m.logs) == 0 || lo > last || hi < lo {
		return
	}
	if hi >= last {
		m.logs = m.logs[:lo-m.first]
		return
	}
	m.logs = slices.Clone(m.logs[hi-m.first+1:])
	m.first = hi + 1
}
