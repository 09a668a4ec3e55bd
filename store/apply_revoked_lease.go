package store

import (
	"iter"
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
//
// Limits, overlap policies and the retry of an exclusive run must outlast the run, so a lease
// that they wait for is recorded in the [stoppingTable]. The same events remove it from both places.

// StopTimeout is how long the scheduler waits for work to stop, in two situations:
//
//   - A handler ignores cancellation. After the timeout, the workflow's cleanup or the
//     next run with the same ordering or debounce key starts anyway, and the handler
//     stops counting toward limits; see [Session].CountsCanceled.
//   - A step keeps going after its workflow failed or was canceled. After the timeout,
//     the step is canceled, unless a compensation (undo) step depends on it.
//
// All replicas must use the same value, so changing it changes the data format.
const StopTimeout = 10 * time.Minute

type revokedLeaseEntry struct {
	RevokedLease
	holder RunID // the run that lists the lease
}

// Revoked reports whether the store is still waiting for the handler that held lease l
// to stop. A cancellation or timeout revokes a lease at once, but the handler executes
// until it notices. Meanwhile, its workflow's cleanup steps do not start, and it may
// count toward limits.
func (s *State) Revoked(l RevokedLease) bool {
	return s.stepIndex.awaitsStop(l) || s.stopping.find(l) != nil
}

// RevokedLeases yields, in no order, the canceled attempts that are still executing.
func (s *State) RevokedLeases() iter.Seq[RevokedLease] {
	return func(yield func(RevokedLease) bool) {
		for _, entry := range s.stepIndex.revoked {
			if !yield(entry.RevokedLease) {
				return
			}
		}
		for _, h := range s.stopping.all {
			if !s.stepIndex.awaitsStop(h.lease()) && !yield(h.lease()) {
				return
			}
		}
	}
}

// RevokedSessions yields, in no order, the worker sessions still executing canceled
// attempts.
func (s *State) RevokedSessions() iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for session := range s.stepIndex.revokedBySession {
			if !yield(session) {
				return
			}
		}
		for session := range s.stopping.bySession {
			if s.stepIndex.revokedBySession[session] == 0 && !yield(session) {
				return
			}
		}
	}
}

// HasRevoked reports whether a worker session is still executing canceled attempts.
func (s *State) HasRevoked(session uint64) bool {
	return s.stepIndex.revokedBySession[session]+len(s.stopping.bySession[session]) > 0
}

// awaitsStop reports whether a run lists l in its [Steps].Revoked.
func (s *stepIndex) awaitsStop(l RevokedLease) bool {
	entry, ok := s.revoked[l.Fence]
	return ok && entry.RevokedLease == l
}

func (s *stepIndex) indexRevoked(holder RunID, leases ...RevokedLease) {
	for _, l := range leases {
		if !s.awaitsStop(l) {
			s.revokedBySession[l.Session]++
		}
		s.revoked[l.Fence] = revokedLeaseEntry{l, holder}
	}
}

func (s *stepIndex) forgetRevoked(leases ...RevokedLease) {
	for _, l := range leases {
		if !s.awaitsStop(l) {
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
		if s.awaitsStop(l) {
			remaining = append(remaining, l)
		}
	}
	return remaining
}

// revokedBy returns a slice holding r's lease if r is running and outcome is a cancel
// or timeout. It returns nil otherwise, or if the data format is older than [Level2].
func (f *runFinalizer) revokedBy(r *Run, outcome Outcome) []RevokedLease {
	if r.AtSite() { // the site has reported the outcome
		return nil
	}
	if r.State != Running || outcome != OutcomeCanceled && outcome != OutcomeTimedOut || !f.AtLevel(Level2) {
		return nil
	}
	return []RevokedLease{{r.ID, r.Fence, r.Session}}
}

// BlocksKey reports whether later runs with the same key must wait for the unfinished
// run r. This applies to a debounce key, and to a concurrency key in an ordered queue.
//
// If such a run is canceled, it stays unfinished until its handler and its steps'
// handlers have stopped. This keeps the next run from overlapping it.
// A site's copy counts too, because keys and cleanup steps at the hub wait for it.
func (t *runTable) BlocksKey(r *Run) bool {
	if r.DebounceState() != nil || r.HubSource() != nil {
		return true
	}
	return t.queues.admissionQueues > 0 && r.Key != "" && !r.admissionExempt() && t.queues.peek(r.Spec.Queue).Ordered
}

// keyAwaitsHandlers reports whether r cannot finish yet because a canceled handler, of r
// or of one of its steps, may still be running. Waiting keeps the next run with the same
// ordering or debounce key from overlapping it. outcome is how r's attempt ended.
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

// transferRevoked passes the revoked leases of the finishing run r to its parent
// workflow, if any, and removes them from n, the finished copy of r.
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

	// The handlers that held these leases may still be executing, so the parent
	// must wait for them before it starts its cleanup.
	if leases = append(leases, f.revokedBy(r, outcome)...); len(leases) > 0 {
		f.stepIndex.indexRevoked(r.ID, leases...)
		f.stepIndex.leasesForOwner[r.ID] = leases
	}
}

// handlerStopped records that the handler with revoked lease l has returned or was
// lost, so that it no longer delays a workflow's cleanup or counts toward limits. Other
// leases are ignored.
func (f *runFinalizer) handlerStopped(l RevokedLease) {
	f.releaseStopping(f.runs.queues.stopping.find(l))
	if !f.stepIndex.awaitsStop(l) {
		return
	}
	f.stopped = append(f.stopped, f.stepIndex.revoked[l.Fence].holder)
	f.stepIndex.forgetRevoked(l)
}

// revokedSession returns the session of the revoked lease with the given fence, or 0.
func (f *runFinalizer) revokedSession(fence uint64) uint64 {
	if h := f.runs.queues.stopping.byFence[fence]; h != nil {
		return h.Session
	}
	return f.stepIndex.revoked[fence].Session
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

// stopDeadline returns when a workflow stops waiting for canceled handlers to return and
// runs its cleanup steps anyway, in monotonic ns. It is 0 until the workflow is ending.
func (r *Run) stopDeadline() int64 {
	if st := r.Steps(); st != nil && st.Ending != 0 {
		return st.StopBy
	}
	return 0
}

// stopWaiting forces workflow r to move on to its cleanup steps once [StopTimeout] has
// passed. The workflow no longer waits for canceled handlers to return.
func (f *runFinalizer) stopWaiting(r *Run) {
	f.stepIndex.forgetRevoked(r.Steps().Revoked...)
	f.updateSteps(r, func(st *Steps) {
		// If no handler or step caused the delay, the cleanup itself is stuck. It may
		// be waiting for a run that needs r's concurrency key, so release the key.
		st.HoldsKey = st.HoldsKey && (len(st.Revoked) > 0 || f.stepIndex.hasWork(r.ID))
		if st.Revoked, st.StopBy = nil, 0; st.HoldsKey {
			st.StopBy = f.after(int64(StopTimeout))
		}
	})
	f.cleanupReady = append(f.cleanupReady, r.ID)
	if r.Steps().Ending == Succeeded {
		return
	}

	// r failed or was canceled, so stop the steps that were left to finish.
	for step := range f.stepIndex.LiveSteps(r.ID) {
		if step.hasStarted() && !f.stepIndex.neededBy(step, StepUndo) {
			f.cancelWithParent(step)
		}
	}
}

// hasWork reports whether a workflow step, other than Undo or Finally, has no outcome.
func (s *stepIndex) hasWork(id RunID) bool {
	for step := range s.LiveSteps(id) {
		if !step.Becomes().Final() {
			return true
		}
	}
	return false
}

// acceptsRevoked reports whether to accept a.Steps from a handler that is still
// executing after its run r was canceled. Such a handler may not start new work. It may
// only add cleanup steps, or record the results of steps that it executed inline.
func (h *workflowStepCommandHandler) acceptsRevoked(r *Run, a *AddSteps) bool {
	entry := h.stepIndex.revoked[a.Fence]
	return entry.Run == r.ID && entry.holder == r.ID && a.Publish == nil && SurvivesCancel(a.Steps)
}
