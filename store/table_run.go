package store

import (
	"bytes"
	"iter"

	"github.com/escapement-go/scheduler/internal/chainid"
)

// runTable holds the unfinished runs and tracks which must be written to disk. To
// change a run, modify a copy and publish it with [runTable.replace].
type runTable struct {
	*stateMachineContext
	queues  *queueTable
	recent  *recentRunIDs
	streams *streamTable

	// Look runs up with LiveRun. When a packed run changes, its new version goes
	// into decoded and shadows the packed one.
	decoded     map[RunID]*Run
	packed      compactPendingRunIndex
	onlyPacked  int       // live runs that are not in decoded
	eviction    *Eviction // nil if runs are never evicted
	cachedBytes int       // sum of [Eviction.savings] over decoded

	incompatible map[RunID]struct{} // see [State.Misfits]
	misused      map[RunID]struct{} // see [State.Misuses]
	unreceived   map[RunID]struct{} // see [runTable.withUnreceived]
	undecodable  map[string]Unread  // by task, see [State.Unread]
	paused       int                // number of directly paused runs
	concurrent   int                // number of workflows with [Waits].Concurrent

	failurePaused map[RunID]struct{} // see [State.PausedOnFailure]
	held          map[RunID]struct{} // see [State.HeldRuns]
	large         map[RunID]struct{} // see [State.LargeWorkflows]
	failing       failingTaskIndex
	objectives    *objectiveTable

	watches map[RunID]map[RunID]struct{} // the live [StepWatch] steps, by the run that they watch

	successors map[chainid.Tag]RunID // see [runTable.countSuccessor]
	admission  activeRunLimiter

	blockedKeys blockedKeyIndex
}

func newRunTable(shared *stateMachineContext, q *queueTable) *runTable {
	return &runTable{
		stateMachineContext: shared, queues: q, streams: newStreamTable(shared), recent: &recentRunIDs{stateMachineContext: shared}, decoded: make(map[RunID]*Run), incompatible: make(map[RunID]struct{}), undecodable: make(map[string]Unread),
		failurePaused: make(map[RunID]struct{}), successors: make(map[chainid.Tag]RunID), admission: activeRunLimiter{queues: q, keys: newConcurrencyKeyIndex()},
		large: make(map[RunID]struct{}), held: make(map[RunID]struct{}), failing: make(failingTaskIndex), objectives: newObjectiveTable(shared), blockedKeys: newBlockedKeyIndex(),
	}
}

// load adds a run read from disk, dropping its payload if the cache is full. If
// reused is set, the caller will overwrite r and r.Input, so neither is retained.
func (t *runTable) load(r *Run, reused bool) error {
	r.Spec = t.specs.internSpec(r.Spec)
	t.count(r, +1)
	if r.Failures > 0 {
		t.failing.update(nil, r)
	}
	saved := t.eviction.savings(r)
	evict := saved > 0 && t.cachedBytes+saved > t.eviction.CacheBytes
	if reused && (!evict || !r.packable()) { // packing copies the run
		r = new(*r)
		r.Input = bytes.Clone(r.Input)
	}

	if evict {
		t.putEvicted(r)
		return t.eviction.spill(r)
	}
	t.decoded[r.ID] = r
	t.cachedBytes += saved
	return nil
}

// count adds (delta = 1) or removes (delta = -1) a live run in all indexes.
func (t *runTable) count(r *Run, delta int) {
	t.queues.count(r, delta)
	if r.Steps().holdsSteps() {
		t.paused += delta
	}
	if r.heldAfterRestore() {
		t.held[r.ID] = struct{}{}
		if delta < 0 {
			delete(t.held, r.ID)
		}
	}
	if r.FailurePause() != nil {
		if t.failurePaused[r.ID] = struct{}{}; delta < 0 {
			delete(t.failurePaused, r.ID)
		}
	}
	if st := r.Steps(); st != nil && st.Added >= ManySteps {
		t.countLarge(r, delta)
	}
	if st := r.Steps(); st != nil && st.Waits != nil {
		t.countSuccessor(r, delta)
		t.countMisuse(r, delta)
		t.countUnreceived(r, delta)
		if st.Waits.Concurrent {
			t.concurrent += delta
		}
	}
	if r.Step.Watch() != nil {
		t.countWatch(r, delta)
	}
	if reason := r.incompatibility(); reason != 0 {
		t.countIncompatible(r, reason, delta)
	}
}

// replace stores n as the current record of an unfinished run and queues it for
// writing to disk. Pass the run's previous record as r, or nil to add a run.
func (t *runTable) replace(r, n *Run) {
	if len(t.objectives.byTask) > 0 {
		t.objectives.replace(r, n)
	}
	if t.queues.admissionQueues > 0 {
		t.updateAdmission(r, n)
		t.updateBlockedKeys(r, n)
	}
	if r != nil {
		t.count(r, -1)
		t.retainFlushedVersion(r)
	} else {
		n.firstFlush, n.lastFlush = t.flushNumber, 0 // a retried run must not overwrite its history row in this flush
		t.recent.add(n.ID)
	}
	if r == nil || n.Key != r.Key || n.Spec != r.Spec { // a queued manual start adopts its schedule's current key
		n.keyHash = 0
	}
	t.count(n, +1)
	if n.Failures > 0 || r != nil && r.Failures > 0 {
		t.failing.update(r, n)
	}

	before := len(t.decoded) // comparing lengths saves a map lookup
	t.decoded[n.ID] = n
	t.cachedBytes += t.eviction.savings(n)
	if r != nil {
		t.releaseMemory(r, len(t.decoded) == before)
	}
	*t.flushEntry(n) = ChangedRun{ID: n.ID, Run: n}
}

// releaseMemory updates the memory accounting after run record r is replaced or removed.
// Set wasDecoded if the table held r as a full struct rather than a compact encoding.
func (t *runTable) releaseMemory(r *Run, wasDecoded bool) {
	if wasDecoded {
		t.cachedBytes -= t.eviction.savings(r)
	} else {
		t.onlyPacked--
	}
}

func (t *runTable) publish(r, n *Run, kind EventKind) {
	if kind == EventEnqueued {
		t.markReusedID(n)
	}
	t.replace(r, n)
	t.emit(Event{Kind: kind, Run: n})
}

// requeue makes run r pending again by replacing it with n, its updated copy, and
// emits an event. outcome is the result of the attempt that just ended, or 0 if none did.
func (t *runTable) requeue(r, n *Run, outcome Outcome) {
	n.State, n.Place = Scheduled, PlaceHeld
	if t.queues.peek(r.Spec.Queue).RefundsStart(outcome) {
		t.queues.refundStart(r) // first, because replace may evict the key's rate limiter
	}
	t.replace(r, n)
	if outcome == OutcomeWaits {
		t.failing.waited(n)
	}
	t.emitOutcome(EventRescheduled, r, n, outcome)
}

// archive replaces the unfinished run r with its finished copy n in history segment seg.
func (t *runTable) archive(r, n *Run, seg SegmentKey) {
	if t.queues.admissionQueues > 0 {
		t.updateAdmission(r, nil)
		t.updateBlockedKeys(r, nil)
	}
	t.count(r, -1)
	if len(t.failing) > 0 {
		t.failing.update(r, n)
	}
	t.retainFlushedVersion(r)
	before := len(t.decoded)
	delete(t.decoded, r.ID)
	t.releaseMemory(r, len(t.decoded) < before)
	t.packed.remove(r.ID)

	*t.flushEntry(n) = ChangedRun{ID: n.ID, Run: n, Final: true, Segment: seg, Gone: r.firstFlush != t.flushNumber}
	t.dirty.finished.add(t.dirty.Runs, n.flushIndex)
}

// rearchive overwrites the history record of a run that has already finished.
func (t *runTable) rearchive(n *Run, seg SegmentKey) {
	n.firstFlush, n.lastFlush = t.flushNumber, 0
	t.recent.add(n.ID) // invalidates the commands that carry the old row
	*t.flushEntry(n) = ChangedRun{ID: n.ID, Run: n, Final: true, Segment: seg}
	t.dirty.finished.add(t.dirty.Runs, n.flushIndex)
}

// flushEntry returns the slot for run n in the batch of changes waiting to be written to
// disk. It adds a slot if the run has none yet. The caller fills in the slot.
func (t *runTable) flushEntry(n *Run) *ChangedRun {
	if n.lastFlush != t.flushNumber {
		n.lastFlush, n.flushIndex = t.flushNumber, t.dirty.addRun()
	}
	c := &t.dirty.Runs[n.flushIndex]
	t.dirty.payloadBytes += t.eviction.flushBytes(n) - t.eviction.flushBytes(c.Run)
	return c
}

// PausedBy returns r if it is paused, or else its closest paused ancestor workflow, or
// nil. Pausing a workflow marks only that run, yet holds its current and future steps.
// A pause on failure has the same effect.
func (t *runTable) PausedBy(r *Run) *Run {
	if t.paused == 0 { // fast path for every lease
		return nil
	}
	for r != nil {
		if r.Steps().holdsSteps() {
			return r
		}
		if r.Step == nil {
			return nil
		}
		r = t.LiveRun(r.Step.Owner())
	}
	return nil
}

// Run looks up a run in memory. It finds unfinished runs, and finished runs not yet
// written to disk. If it returns nil, the run may be on disk. Code that applies Raft log
// entries must use LiveRun instead. Each node writes to disk at its own pace, so Run can
// return different results on different nodes.
func (t *runTable) Run(id RunID) *Run {
	if r := t.LiveRun(id); r != nil {
		return r
	}
	if r := t.unflushedFinishedRun(id); r != nil && r.Index >= t.deletedAt(id) {
		return r
	}
	return nil
}

func (t *runTable) unflushedFinishedRun(id RunID) *Run {
	if c := t.dirty.finished.find(t.dirty.Runs, id); c != nil {
		return c.Run
	}
	if t.flushing == nil {
		return nil
	}
	c := t.flushing.finished.find(t.flushing.Runs, id)
	if c == nil || t.dirty.dropped(c) {
		return nil
	}
	return c.Run
}

// LiveRun returns an unfinished run, or nil. If [Eviction] is limiting memory use, each
// call may return a new copy, and the run's payloads may be only on disk ([Run.Evicted]).
func (t *runTable) LiveRun(id RunID) *Run {
	r := t.decoded[id]
	if r != nil || t.onlyPacked == 0 {
		return r
	}
	if r = t.packed.get(id); r != nil && r.Key != "" {
		r.keyHash = t.queues.usage.byKey.Hash(r.KeyID())
	}
	return r
}

func (t *runTable) leasedRun(id RunID, fence uint64) *Run {
	if r := t.LiveRun(id); r != nil && r.State == Running && r.Fence == fence {
		return r
	}
	return nil
}

// Newest reports whether r is the latest copy of its run and the run is unfinished. One
// log entry can change a run several times, creating a copy each time. r must come from
// an event of the last applied entry. Newest usually avoids a map lookup.
func (t *runTable) Newest(r *Run) bool {
	if r.lastFlush != t.flushNumber || int(r.flushIndex) >= len(t.dirty.Runs) {
		return t.decoded[r.ID] == r
	}
	c := &t.dirty.Runs[r.flushIndex]
	return c.Run == r && !c.Final
}

// Live returns the number of unfinished runs.
func (t *runTable) Live() int { return len(t.decoded) + t.onlyPacked }

// An Unflushed is a run that changed since the state was last written to disk.
type Unflushed struct {
	ID  RunID
	Run *Run // latest record; nil if deleted
}

// UnflushedRuns yields the changed runs not yet known to be durable, in no order
// and possibly more than once.
func (t *runTable) UnflushedRuns() iter.Seq[Unflushed] {
	return func(yield func(Unflushed) bool) {
		for _, f := range t.unflushed() {
			for i := range f.Runs {
				c := &f.Runs[i]
				newest := t.Run(c.ID)
				if newest == nil && c.Run != nil {
					continue // it has since been flushed, or its row was pruned
				}
				if !yield(Unflushed{c.ID, newest}) {
					return
				}
			}
		}
	}
}
