package store

import (
	"iter"
	"maps"
	"slices"
	"time"
)

// Canceling a run revokes its lease at once, but its handler keeps executing
// until it notices. Cleanup must not overtake that handler, so the lease is
// recorded in [Steps].Revoked of the nearest live run: the run itself while it
// has live steps, then its parent, and so on. [runFinalizer.advanceCleanup] releases no
// cleanup step while that list has entries. An entry is removed when the worker
// reports the attempt, when the worker is lost, or after [StopTimeout].
//
// Keeping the canceled run alive instead would also delay everything that only
// waits for its outcome. That is done only where the next run of its key must
// wait too; see [State.BlocksKey].

// StopTimeout is how long the scheduler waits for a handler that ignores
// cancellation. After that, the workflow's cleanup or the next run with the same
// ordering or debounce key starts anyway.
//
// It also limits how long a step may continue after its workflow has failed or was
// canceled, unless a compensation step needs its result. Replicas must agree on the
// value, so it is part of the format.
const StopTimeout = 10 * time.Minute

type revokedLeaseEntry struct {
	RevokedLease
	holder RunID // the run that lists the lease
}

// Revoked reports whether l is a canceled or timed-out attempt whose handler has
// not stopped yet, and so may be delaying a workflow's cleanup.
func (s *stepIndex) Revoked(l RevokedLease) bool {
	entry, ok := s.revoked[l.Fence]
	return ok && entry.RevokedLease == l
}

// RevokedLeases yields, in no order, the canceled attempts that are still executing.
func (s *stepIndex) RevokedLeases() iter.Seq[RevokedLease] {
	return func(yield func(RevokedLease) bool) {
		for _, entry := range s.revoked {
			if !yield(entry.RevokedLease) {
				return
			}
		}
	}
}

// RevokedSessions yields, in no order, the worker sessions still executing canceled
// attempts.
func (s *stepIndex) RevokedSessions() iter.Seq[uint64] { return maps.Keys(s.revokedBySession) }

// HasRevoked reports whether a worker session is still executing canceled attempts.
func (s *stepIndex) HasRevoked(session uint64) bool { return s.revokedBySession[session] > 0 }

func (s *stepIndex) indexRevoked(holder RunID, leases ...RevokedLease) {
	for _, l := range leases {
		if !s.Revoked(l) {
			s.revokedBySession[l.Session]++
		}
		s.revoked[l.Fence] = revokedLeaseEntry{l, holder}
	}
}

func (s *stepIndex) forgetRevoked(leases ...RevokedLease) {
	for _, l := range leases {
		if !s.Revoked(l) {
			continue
		}
		delete(s.revoked, l.Fence)
		if s.revokedBySession[l.Session]--; s.revokedBySession[l.Session] == 0 {
			delete(s.revokedBySession, l.Session)
		}
	}
}

func (s *stepIndex) stillRevoked(leases []RevokedLease) (remaining []RevokedLease) {
	for _, l := range leases {
		if s.Revoked(l) {
			remaining = append(remaining, l)
		}
	}
	return remaining
}

// revokedBy returns the lease that is revoked when the running run r is canceled or
// times out. It returns nil for other outcomes and before [Level2].
func (f *runFinalizer) revokedBy(r *Run, outcome Outcome) []RevokedLease {
	if r.State != Running || outcome != OutcomeCanceled && outcome != OutcomeTimedOut || !f.AtLevel(Level2) {
		return nil
	}
	return []RevokedLease{{r.ID, r.Fence, r.Session}}
}

// BlocksKey reports whether later runs with the same key must wait for the
// unfinished run r. That is the case if r is debounced or has a key in an ordered
// queue. To prevent overlap, such a run does not finish on cancellation until its
// handler and those of its steps have stopped.
func (t *runTable) BlocksKey(r *Run) bool {
	if r.DebounceState() != nil {
		return true
	}
	return t.queues.admissionQueues > 0 && r.Key != "" && !r.admissionExempt() && t.queues.peek(r.Spec.Queue).Ordered
}

// keyAwaitsHandlers reports whether r must wait for its own or its steps' canceled
// handlers to stop before it finishes. Otherwise the next run with the same ordering or
// debounce key could overlap them. outcome is how r's attempt ended.
func (f *runFinalizer) keyAwaitsHandlers(r *Run, outcome Outcome) bool {
	stopping := len(f.revokedBy(r, outcome)) > 0
	if st := r.Steps(); st != nil {
		group := f.stepIndex.byParent[r.ID] // unpropagated steps have yet to pass on their leases
		stopping = stopping || len(st.Revoked) > 0 || group != nil && group.unpropagated > 0
	}
	return stopping && f.runs.BlocksKey(r)
}

// awaitStop delays a run's cleanup until the canceled handlers with the given
// leases return, or [StopTimeout] passes. It modifies st in place.
func (f *runFinalizer) awaitStop(id RunID, st *Steps, leases []RevokedLease) {
	if f.passed(st.StopBy) {
		f.stepIndex.forgetRevoked(st.Revoked...)
		st.Revoked = nil
	}

	// Appending in place is safe, since older records only see a prefix. A copy
	// per lease would make canceling a wide workflow quadratic.
	st.Revoked = append(st.Revoked, leases...)
	st.StopBy = f.after(int64(StopTimeout))
	f.stepIndex.indexRevoked(id, leases...)
}

// transferRevoked removes the canceled but still executing handlers of run r from n,
// its final record. If r is a workflow step, its parent takes over waiting for them.
// Otherwise they are no longer tracked.
func (f *runFinalizer) transferRevoked(r, n *Run, outcome Outcome) {
	var leases []RevokedLease
	if st := n.Steps(); st != nil && (st.StopBy != 0 || st.HoldsKey) {
		leases = f.stepIndex.stillRevoked(st.Revoked)
		n.More = n.cloneMore()
		st = n.editSteps()
		st.Revoked, st.StopBy, st.HoldsKey = nil, 0, false
	}
	if r.Step == nil {
		f.stepIndex.forgetRevoked(leases...)
		return
	}

	if leases = append(leases, f.revokedBy(r, outcome)...); len(leases) > 0 {
		f.stepIndex.indexRevoked(r.ID, leases...)
		f.stepIndex.leasesForOwner[r.ID] = leases
	}
}

// handlerStopped records that the handler of a revoked lease has returned or
// was lost. Other leases are ignored.
func (f *runFinalizer) handlerStopped(l RevokedLease) {
	if !f.stepIndex.Revoked(l) {
		return
	}
	f.stopped = append(f.stopped, f.stepIndex.revoked[l.Fence].holder)
	f.stepIndex.forgetRevoked(l)
}

// processStoppedHandlers lets workflows proceed with cleanup once their canceled handlers
// have stopped. It updates each workflow once, however many handlers stopped.
func (f *runFinalizer) processStoppedHandlers() {
	slices.SortFunc(f.stopped, RunID.Compare)
	for _, id := range slices.Compact(f.stopped) {
		if r := f.runs.LiveRun(id); r != nil {
			f.updateSteps(r, func(st *Steps) { st.Revoked = f.stepIndex.stillRevoked(st.Revoked) })
			f.cleanupReady = append(f.cleanupReady, id)
		}
	}
	f.stopped = f.stopped[:0]
}

// stopDeadline returns the monotonic time, in ns, at which cleanup stops waiting for
// canceled handlers, or 0 if the run's outcome is not decided yet.
func (r *Run) stopDeadline() int64 {
	if st := r.Steps(); st != nil && st.Ending != 0 {
		return st.StopBy
	}
	return 0
}

// stopWaiting unblocks the cleanup of workflow r after [StopTimeout]. It stops
// waiting for canceled handlers to return. Unless r succeeded, it also cancels
// steps that are still in progress, except those that a compensation step depends on.
//
// If r was waiting for no handler or step, its cleanup may be deadlocked on r's own
// concurrency key, so the key is released; see [runFinalizer.mayHoldKey].
func (f *runFinalizer) stopWaiting(r *Run) {
	f.stepIndex.forgetRevoked(r.Steps().Revoked...)
	f.updateSteps(r, func(st *Steps) {
		st.HoldsKey = st.HoldsKey && (len(st.Revoked) > 0 || f.stepIndex.hasWork(r.ID))
		if st.Revoked, st.StopBy = nil, 0; st.HoldsKey {
			st.StopBy = f.after(int64(StopTimeout))
		}
	})
	f.cleanupReady = append(f.cleanupReady, r.ID)
	if r.Steps().Ending == Succeeded {
		return
	}

	for step := range f.stepIndex.LiveSteps(r.ID) {
		if step.hasStarted() && !f.stepIndex.neededBy(step, StepUndo) {
			f.cancel(step, canceledWithParent)
		}
	}
}

// hasWork reports whether a workflow has a non-cleanup step with no outcome yet.
func (s *stepIndex) hasWork(id RunID) bool {
	for step := range s.LiveSteps(id) {
		if !step.Becomes().Final() {
			return true
		}
	}
	return false
}

// acceptsRevoked reports whether a canceled handler that is still executing may add
// these steps. It may record cleanup steps and completed inline steps, but no new work.
func (h *stepCommandHandler) acceptsRevoked(r *Run, a *AddSteps) bool {
	entry := h.stepIndex.revoked[a.Fence]
	return entry.Run == r.ID && entry.holder == r.ID && a.Publish == nil && SurvivesCancel(a.Steps)
}
