package store

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// Cleanup steps are those with [StepUndo] or [StepFinally]. [runFinalizer.advanceCleanup]
// releases them. This file covers their adoption by an ancestor, their failures
// and retries, and the key that a run holds while they execute.

const maxFailedCleanup = 1000

// Owner returns the workflow run that is responsible for the step, normally its parent.
// When a child workflow succeeds, its compensation (Undo) steps pass to the enclosing
// workflow, which runs them if it fails later.
func (s *Step) Owner() RunID {
	if s.Adoption != nil {
		return s.Adoption.Owner
	}
	return s.Parent
}

// path returns a key that sorts a workflow's steps in declaration order, normally just
// the step's number. A child workflow that succeeds hands its undo steps to its parent;
// see [Adoption]. If the child is step 3, the child's step 2 then has the key [3, 2].
func (s *Step) path() []uint32 {
	if s.Adoption != nil {
		return s.Adoption.Path
	}
	return []uint32{s.Number}
}

// CleanupOrder returns the step's position in its parent's declaration order, which a
// repeated step may take from its first execution.
func (s *Step) CleanupOrder() uint32 {
	if s.More != nil && s.More.Order != 0 {
		return s.More.Order
	}
	return s.Number
}

// cleanupPath is like [Step.path], but uses [Step.CleanupOrder].
func (s *Step) cleanupPath() []uint32 {
	if s.Adoption != nil {
		return s.Adoption.Path
	}
	return []uint32{s.CleanupOrder()}
}

func (r *Run) cleanupFailed() bool {
	return r.Step.When != StepNow && (r.State == Failed || r.State == Expired)
}

// retryableCleanup reports whether r is a finished cleanup step that can be retried
// by its own ID. Steps that were skipped, or canceled before starting, cannot:
// their preconditions may never have been met.
func (r *Run) retryableCleanup() bool {
	return r.cleanupFailed() || r.Step.When != StepNow && r.State == Canceled && r.hasStarted()
}

// hasCleanup reports whether a run or any descendant has unfinished Undo or Finally
// steps, or may still declare some because its handler has not returned.
func (s *stepIndex) hasCleanup(id RunID) bool {
	for r := range s.Tree(id) {
		if s.LateSteps(r.ID) > 0 || s.mayDeclareCleanup(r) {
			return true
		}
	}
	return false
}

// mayDeclareCleanup reports whether workflow r could still add cleanup steps after
// being canceled. It could if [Run.AwaitsHandler] holds and its handler has not returned.
func (s *stepIndex) mayDeclareCleanup(r *Run) bool {
	return r.AwaitsHandler() && (r.State == Running || s.awaitsStop(r.lease()))
}

// AwaitsHandler reports whether the run, if canceled at [Level2], stays unfinished
// until its handler returns, so that the handler can still declare cleanup steps.
func (r *Run) AwaitsHandler() bool { return r.Waits().Inline || r.hasSteps() && r.MayBlockOthers() }

// MayBlockOthers reports whether other runs may have to wait for r to finish, because
// it is a step, is scheduled, or has a concurrency key or unique key.
func (r *Run) MayBlockOthers() bool {
	return r.Step != nil || r.Key != "" || r.More != nil && (r.More.Unique != "" || r.More.Schedule != "")
}

// Unresolved reports whether the cleanup step still counts as failed, meaning that
// no retry of it has succeeded. step must be that step's current record (ID c.Run).
func (c *FailedCleanup) Unresolved(step *Run) bool {
	retried := step.More != nil && step.More.Revived > 0
	return step.State != Succeeded && (!c.Late || retried || step.cleanupFailed())
}

// insertCleanup adds r to its workflow's list of cleanup steps. It keeps the list in
// declaration order, so that the order is the same after reloading from disk.
func (s *stepIndex) insertCleanup(r *Run) {
	group := s.ensure(r.Step.Owner())
	group.add(r)
	for i := len(group.cleanup) - 1; i > 0; i-- {
		if prev := s.liveStep(group.cleanup[i-1]); prev != nil && slices.Compare(prev.Step.cleanupPath(), r.Step.cleanupPath()) < 0 {
			break
		}
		group.cleanup[i-1], group.cleanup[i] = group.cleanup[i], group.cleanup[i-1]
	}
}

func (f *runFinalizer) updateSteps(r *Run, change func(*Steps)) {
	n := r.mutableCopy()
	change(n.editSteps())
	f.runs.publish(r, &n, EventSteps)
}

// neededByCleanup reports whether an Undo or Finally step needs step's result. If so,
// step is allowed to finish once started, even if its workflow fails or is canceled.
func (f *runFinalizer) neededByCleanup(step *Run) bool {
	return f.stepIndex.neededBy(step, StepUndo) || f.AtLevel(Level2) && f.stepIndex.neededBy(step, StepFinally)
}

// transferCompensation moves the compensation steps of a successful child workflow to its
// parent. They are ordered as if the parent had declared them in place of the child.
func (f *runFinalizer) transferCompensation(child *Run, group *workflowStepSet) {
	group.cleanup = slices.DeleteFunc(group.cleanup, func(id RunID) bool {
		r := f.stepIndex.liveStep(id)
		if r == nil || r.Step.When != StepUndo {
			return r == nil
		}

		n, step := *r, *r.Step
		step.Adoption = &Adoption{Owner: child.Step.Parent, Path: slices.Concat(child.Step.cleanupPath(), r.Step.cleanupPath())}
		n.Step = &step
		f.runs.publish(r, &n, EventSteps)
		group.liveCleanup--
		f.stepIndex.insertCleanup(&n)
		return true
	})
}

// propagateToOwner updates a workflow after one of its steps has finished. The step
// may be a child workflow with steps of its own. The owning workflow:
//   - records failed cleanup steps, whether this step or steps nested in it
//   - waits for canceled handlers of this step or nested steps to return
//   - resets its failure count if an ordinary step finished, since that is progress
func (f *runFinalizer) propagateToOwner(step *Run) {
	leases := f.stepIndex.stillRevoked(f.stepIndex.leasesForOwner[step.ID])
	delete(f.stepIndex.leasesForOwner, step.ID)
	owner := f.runs.LiveRun(step.Step.Owner())
	if owner == nil {
		f.stepIndex.forgetRevoked(leases...)
		f.startNextCleanupRetry(step.Step.Owner())
		return
	}

	var failed []FailedCleanup
	atMostOnce := step.Spec.AtMostOnce && (step.hasStarted() || step.Step.skipsExecution() && format.StepRetryFacts.Open(f))
	atMostOnce = atMostOnce || step.unknownAtSite()
	strict := step.Spec.StrictRetry
	if st := step.Steps(); st != nil {
		failed, atMostOnce, strict = slices.Clip(st.FailedCleanup), atMostOnce || st.AtMostOnce, strict || st.StrictSteps
	}
	if step.cleanupFailed() {
		failed = append(failed, FailedCleanup{Run: step.ID, Name: step.Step.Name, Undo: step.Step.When == StepUndo})
	}
	progress := owner.Failures > 0 && owner.Steps().Ending == 0 && owner.FailurePause() == nil && step.Step.When == StepNow && !step.Step.Marker
	if len(leases)+len(failed) == 0 && !progress && (!atMostOnce || owner.Steps().AtMostOnce) && (!strict || owner.Steps().StrictSteps) {
		return
	}

	n := owner.mutableCopy()
	st := n.editSteps()
	st.AtMostOnce, st.StrictSteps = st.AtMostOnce || atMostOnce, st.StrictSteps || strict
	if progress {
		n.Failures, n.More.Holds = 0, 0
	}
	if len(leases) > 0 {
		f.awaitStop(n.ID, st, leases)
	}
	for _, c := range failed {
		if len(st.FailedCleanup) < maxFailedCleanup && !slices.Contains(st.FailedCleanup, c) {
			st.FailedCleanup = append(slices.Clip(st.FailedCleanup), c)
		}
	}
	f.runs.publish(owner, &n, EventSteps)
}

// checkCleanupRetry rejects a retry that would let a workflow execute at the same
// time as one of its own cleanup steps.
func (f *runFinalizer) checkCleanupRetry(row *Run) Result {
	if f.stepIndex.LateSteps(row.ID) > 0 {
		return Result{Code: CodeConflict, Run: row.ID, Text: "its cleanup is being retried"}
	}
	if row.Step != nil {
		if owner := f.runs.LiveRun(row.Step.Owner()); owner != nil && !owner.Becomes().Final() {
			return Result{Code: CodeConflict, Run: row.ID, Text: "its run was retried and will clean up again"}
		}
	}
	return Result{}
}

// retryCleanup requeues a cleanup step that failed or was canceled. If the step's
// workflow has finished, the workflow is not reopened. A reopened workflow would report
// its outcome twice. It could also conflict with a newer run that has the same unique
// key or belongs to the same schedule.
func (f *runFinalizer) retryCleanup(n *Run) {
	step := *n.Step
	step.node = &stepGraphNode{run: n.ID}
	if own := f.stepIndex.byParent[n.ID]; own != nil {
		step.node = own.parent
	}
	n.Step, n.Due, n.More.ExpireAt, n.More.EndBy = &step, Never, 0, 0
	f.runs.publish(nil, n, EventRescheduled)

	group := f.stepIndex.ensure(step.Owner())
	group.cleanup = slices.DeleteFunc(group.cleanup, func(id RunID) bool { return id == n.ID })
	f.stepIndex.insertCleanup(n)
	if f.runs.LiveRun(step.Owner()) == nil {
		f.startNextCleanupRetry(step.Owner())
	}
}

// startNextCleanupRetry starts the next pending cleanup step of a finished workflow,
// unless one is already in progress.
func (f *runFinalizer) startNextCleanupRetry(owner RunID) {
	group := f.stepIndex.byParent[owner]
	if group == nil {
		return
	}

	var next *Run
	for _, id := range group.cleanup {
		if r := f.stepIndex.liveStep(id); r != nil {
			if r.unblocked() {
				return
			}
			next = r
		}
	}
	if next == nil {
		delete(f.stepIndex.byParent, owner)
		return
	}
	f.unblock(next)
}

// HoldsKey reports whether a workflow that is ending still counts against its queue's
// concurrency limit for r.Key. If so, the next run with that key must wait for the
// workflow's cleanup steps ([StepUndo] and [StepFinally]).
func (r *Run) HoldsKey() bool { return r.Key != "" && r.Steps() != nil && r.Steps().HoldsKey }

// mayHoldKey reports whether workflow r should keep counting against its per-key
// concurrency limit while its cleanup steps execute. It is false if that could
// deadlock: when a step has a concurrency key of its own, or waits for a run
// outside the workflow.
func (f *runFinalizer) mayHoldKey(r *Run) bool {
	if r.Key == "" || f.runs.queues.peek(r.Spec.Queue).KeyLimit == 0 || !f.stepIndex.hasCleanup(r.ID) {
		return false
	}
	for step := range f.stepIndex.Tree(r.ID) {
		if step.ID != r.ID && (step.Key != "" || f.stepIndex.waitsForUnrelated(step)) {
			return false
		}
	}
	return true
}

// waitsForUnrelated reports whether r's handler is waiting for a run outside its own
// workflow. That is inferred when the handler waits but none of r's steps is unfinished.
func (s *stepIndex) waitsForUnrelated(r *Run) bool {
	group := s.byParent[r.ID]
	return r.Place == PlaceYielded && (group == nil || group.live == 0)
}

// releaseKeys prevents a deadlock during a workflow's cleanup. A workflow can keep its
// concurrency key until its cleanup steps finish; see [runFinalizer.mayHoldKey]. If
// the cleanup waits for a run that needs the same key, neither can proceed. To avoid
// that, releaseKeys makes run id and all its enclosing workflows give up their keys.
func (f *runFinalizer) releaseKeys(id RunID) {
	for r := f.runs.LiveRun(id); r != nil; r = f.runs.LiveRun(r.Step.Owner()) {
		if r.HoldsKey() {
			f.updateSteps(r, func(st *Steps) { st.HoldsKey = false })
		}
		if r.Step == nil {
			return
		}
	}
}

// BlockingStep returns the unfinished workflow step that a run is waiting for, or nil.
// If that step is itself waiting for a step, it follows the chain to the last one.
func (s *stepIndex) BlockingStep(id RunID) (step *Run) {
	for r := s.runs.LiveRun(id); r != nil; {
		if r, _ = s.OpenSteps(r); r == nil || r.Step.When != StepNow && !r.unblocked() {
			break
		}
		step = r
	}
	return step
}
