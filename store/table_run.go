package store

import (
	"bytes"
	"iter"
)

// runTable holds the unfinished runs and tracks which must be written to disk. To
// change a run, modify a copy and publish it with [runTable.replace].
type runTable struct {
	*stateMachineContext
	queues *queueTable
	recent *recentRunIDs

	// Look runs up with LiveRun. When a packed run changes, its new version goes
	// into decoded and shadows the packed one.
	decoded     map[RunID]*Run
	packed      packedRuns
	onlyPacked  int       // live runs that are not in decoded
	eviction    *Eviction // nil if runs are never evicted
	cachedBytes int       // sum of [Eviction.savings] over decoded

	misfits map[RunID]struct{} // see [State.Misfits]
	unread  map[string]Unread  // by task, see [State.Unread]
	paused  int                // number of directly paused runs

	successors map[RunID]RunID // by [Waits].Origin
	admission  activeRunLimiter
}

func newRunTable(b *stateMachineContext, q *queueTable) *runTable {
	return &runTable{
		stateMachineContext: b, queues: q, recent: &recentRunIDs{stateMachineContext: b}, decoded: make(map[RunID]*Run), misfits: make(map[RunID]struct{}), unread: make(map[string]Unread),
		successors: make(map[RunID]RunID), admission: activeRunLimiter{queues: q, keys: newConcurrencyKeyIndex()},
	}
}

// load adds a run read from disk, dropping its payload if the cache is full. If
// reused is set, the caller will overwrite r and r.Input, so neither is retained.
func (s *runTable) load(r *Run, reused bool) error {
	r.Spec = s.specs.share(r.Spec)
	s.count(r, +1)
	saved := s.eviction.savings(r)
	evict := saved > 0 && s.cachedBytes+saved > s.eviction.CacheBytes
	if reused && (!evict || !r.packable()) { // packing copies the run
		r = new(*r)
		r.Input = bytes.Clone(r.Input)
	}

	if evict {
		s.putEvicted(r)
		return s.eviction.spill(r)
	}
	s.decoded[r.ID] = r
	s.cachedBytes += saved
	return nil
}

// count adds (by = 1) or removes (by = -1) a live run in all indexes.
func (s *runTable) count(r *Run, by int) {
	s.queues.count(r, by)
	if st := r.Steps(); st != nil && st.Paused {
		s.paused += by
	}
	if st := r.Steps(); st != nil && st.Waits != nil {
		s.countSuccessor(r, by)
	}
	if reason := r.incompatibility(); reason != 0 {
		s.countIncompatible(r, reason, by)
	}
}

// replace stores n as the new version of the live run r, which is nil for a new run.
func (s *runTable) replace(r, n *Run) {
	if s.queues.admissionQueues > 0 {
		s.updateAdmission(r, n)
	}
	if r != nil {
		s.count(r, -1)
		s.keepStored(r)
	} else {
		n.window, n.listed = s.window, 0 // a retried run must not overwrite its history row in this flush
		s.recent.add(n.ID)
	}
	if r == nil || n.Key != r.Key || n.Spec != r.Spec { // a queued manual start adopts its schedule's current key
		n.hash = 0
	}
	s.count(n, +1)

	before := len(s.decoded) // comparing lengths saves a map lookup
	s.decoded[n.ID] = n
	s.cachedBytes += s.eviction.savings(n)
	if r != nil {
		s.superseded(r, len(s.decoded) == before)
	}
	*s.changed(n) = ChangedRun{ID: n.ID, Run: n}
}

// superseded removes the previous version of a run from the memory accounting.
func (s *runTable) superseded(r *Run, wasDecoded bool) {
	if wasDecoded {
		s.cachedBytes -= s.eviction.savings(r)
	} else {
		s.onlyPacked--
	}
}

// publish replaces the live run r with n and emits an event of the given kind.
func (s *runTable) publish(r, n *Run, kind EventKind) {
	s.replace(r, n)
	s.emit(Event{Kind: kind, Run: n})
}

// requeue makes run r pending again by replacing it with n, its updated copy, and
// emits an event. outcome is the result of the attempt that just ended, or 0 if none did.
func (s *runTable) requeue(r, n *Run, outcome Outcome) {
	n.State, n.Place = Scheduled, PlaceHeld
	if s.queues.peek(r.Spec.Queue).RefundsStart(outcome) {
		s.queues.refundStart(r) // first, because replace may evict the key's rate limiter
	}
	s.replace(r, n)
	s.emitOutcome(EventRescheduled, r, n, outcome)
}

// archive removes the unfinished run r and writes its finished copy n to the history.
func (s *runTable) archive(r, n *Run, seg SegmentKey) {
	if s.queues.admissionQueues > 0 {
		s.updateAdmission(r, nil)
	}
	s.count(r, -1)
	s.keepStored(r)
	before := len(s.decoded)
	delete(s.decoded, r.ID)
	s.superseded(r, len(s.decoded) < before)
	s.packed.remove(r.ID)

	*s.changed(n) = ChangedRun{ID: n.ID, Run: n, Final: true, Segment: seg, Gone: r.window != s.window}
	s.dirty.finished.add(s.dirty.Runs, n.slot)
}

// rearchive overwrites the history record of a run that has already finished.
func (s *runTable) rearchive(n *Run, seg SegmentKey) {
	n.window, n.listed = s.window, 0
	s.recent.add(n.ID) // invalidates the commands that carry the old row
	*s.changed(n) = ChangedRun{ID: n.ID, Run: n, Final: true, Segment: seg}
	s.dirty.finished.add(s.dirty.Runs, n.slot)
}

// changed returns the run's entry in the next write to disk, adding one if necessary.
func (s *runTable) changed(n *Run) *ChangedRun {
	if n.listed != s.window {
		n.listed, n.slot = s.window, s.dirty.addRun()
	}
	c := &s.dirty.Runs[n.slot]
	s.dirty.payloadBytes += s.eviction.flushBytes(n) - s.eviction.flushBytes(c.Run)
	return c
}

func (s *runTable) filterLive(ids []RunID) (live []RunID) {
	for _, id := range ids {
		if s.LiveRun(id) != nil {
			live = append(live, id)
		}
	}
	return live
}

// singleUnstarted reports whether live holds exactly one run, and that run has not started.
//
// [OverlapReplace] does not replace such a run. Each replacement would go to the
// back of the queue, so no run would ever start if the queueing delay exceeded the
// schedule's interval.
func (s *runTable) singleUnstarted(live []RunID) bool {
	return len(live) == 1 && !s.LiveRun(live[0]).begun()
}

// PausedBy returns the nearest paused run among r and its ancestors, or nil. A
// pause is stored only on that run, so it covers any number of current and future steps.
func (s *runTable) PausedBy(r *Run) *Run {
	if s.paused == 0 { // fast path for every lease
		return nil
	}
	for r != nil {
		if st := r.Steps(); st != nil && st.Paused {
			return r
		}
		if r.Step == nil {
			return nil
		}
		r = s.LiveRun(r.Step.Owner())
	}
	return nil
}

// Run returns an unfinished run, or a finished one not yet on disk. If it returns
// nil, the backend may have the run.
//
// Flush progress differs between nodes, so Apply must use only live runs.
func (s *runTable) Run(id RunID) *Run {
	if r := s.LiveRun(id); r != nil {
		return r
	}
	return s.final(id)
}

// final returns a finished run that is not yet on disk, or nil.
func (s *runTable) final(id RunID) *Run {
	if c := s.dirty.finished.find(s.dirty.Runs, id); c != nil {
		return c.Run
	}
	if s.taken == nil {
		return nil
	}
	c := s.taken.finished.find(s.taken.Runs, id)
	if c == nil || s.dirty.dropped(c) {
		return nil
	}
	return c.Run
}

// LiveRun returns an unfinished run, or nil. In a state with an [Eviction], each
// call may return a new copy, and any record may be [Run.Evicted].
func (s *runTable) LiveRun(id RunID) *Run {
	r := s.decoded[id]
	if r != nil || s.onlyPacked == 0 {
		return r
	}
	if r = s.packed.get(id); r != nil && r.Key != "" {
		r.hash = s.queues.meters.byKey.Hash(r.KeyID())
	}
	return r
}

// leasedRun returns the run if fence is the fencing token of its current lease, or nil.
func (s *runTable) leasedRun(id RunID, fence uint64) *Run {
	if r := s.LiveRun(id); r != nil && r.State == Running && r.Fence == fence {
		return r
	}
	return nil
}

// Newest reports whether r is still the current version of an unfinished run. r
// must come from an event of the last log entry, which may have changed the run
// again afterward. Newest usually avoids a map lookup.
func (s *runTable) Newest(r *Run) bool {
	if r.listed != s.window || int(r.slot) >= len(s.dirty.Runs) {
		return s.decoded[r.ID] == r
	}
	c := &s.dirty.Runs[r.slot]
	return c.Run == r && !c.Final
}

// Live returns the number of unfinished runs.
func (s *runTable) Live() int { return len(s.decoded) + s.onlyPacked }

// An Unflushed is a run that changed since the state was last written to disk.
type Unflushed struct {
	ID  RunID
	Run *Run // latest record; nil if deleted
}

// UnflushedRuns yields the changed runs not yet known to be durable, in no order
// and possibly more than once.
func (s *runTable) UnflushedRuns() iter.Seq[Unflushed] {
	return func(yield func(Unflushed) bool) {
		for _, f := range s.unflushed() {
			for i := range f.Runs {
				c := &f.Runs[i]
				newest := s.Run(c.ID)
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
