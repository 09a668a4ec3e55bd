package store

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// propagate notifies the dependents and parent of each step that just finished. That can
// finish more steps, so it repeats until none are left.
func (f *runFinalizer) propagate() {
	if len(f.stopped) > 0 {
		f.processStoppedHandlers()
	}
	for len(f.finished)+len(f.cleanupReady) > 0 {
		for i := 0; i < len(f.finished); i++ { // grows as steps are skipped
			f.stepFinished(f.finished[i])
		}
		clear(f.finished)
		f.finished = f.finished[:0]

		ready := f.cleanupReady
		f.cleanupReady = nil
		for _, id := range ready {
			f.advanceCleanup(id)
		}
	}
}

// stepFinished unblocks a step's dependents, or skips them if it did not succeed.
func (f *runFinalizer) stepFinished(n *Run) {
	node := n.Step.node
	node.unmet = 0
	for _, other := range node.dependents {
		if other.unmet == 0 {
			continue // no longer waiting
		}
		mustSkip := other.run != n.Step.Parent && n.State != Succeeded
		if !mustSkip {
			if other.unmet--; other.unmet > 0 {
				continue
			}
		}

		switch r := f.runs.LiveRun(other.run); {
		case r == nil: // already finished
		case mustSkip && format.SkipReasonKeepsCause.Open(f):
			f.skip(r, n.FaultWithCause(), n.TypedErrors())
		case mustSkip:
			f.skip(r, n.Fault(), nil)
		case other.run == n.Step.Parent || r.Step.When == StepNow:
			f.unblock(r)
		}
	}

	node.group.unpropagated--
	if f.AtLevel(Level2) {
		f.propagateToOwner(n)
	}
	f.countFailedStep(n)
	f.recordUnawaited(n)
	f.notifyParent(n)
	n.Step.node = nil
}

// skip finishes step r without starting it. typed comes from the dependency that failed.
func (f *runFinalizer) skip(r *Run, reason string, typed *TypedErrors) {
	n := r.mutableCopy()
	n.State = Skipped
	n.More.Error, n.More.Typed = skippedPrefix+reason, typed
	f.finish(r, &n, 0)
}

func (f *runFinalizer) unblock(r *Run) {
	if r.Step.held() {
		return
	}
	if r.Step != nil && r.Step.skipsExecution() {
		f.finishInherited(r)
		return
	}
	if reason := f.oversizedStepReason(r); reason != "" {
		f.failUnstarted(r, reason)
		return
	}
	n := *r
	if st := r.Steps(); st != nil && len(st.Awaits) > 0 {
		n.More = r.cloneMore()
		n.editSteps().Awaits = nil
		if st.AwaitsAny {
			n.More.Steps.AwaitsAny = false
			f.stepIndex.stopAwaiting(r)
		}
		n.Due = f.meta.Elapsed
	} else {
		f.makeDue(&n)
	}
	f.runs.publish(r, &n, EventRescheduled)
	if n.IsSignalWait() {
		f.receiveBuffered(&n)
	}
}

// makeDue sets the due time and deadlines of step r, modifying r. Call it only after
// r's dependencies have succeeded.
func (f *runFinalizer) makeDue(r *Run) {
	if f.isEarlyWait(r) {
		return
	}

	due := f.after(r.Step.Delay)
	if m := r.Step.More; m != nil && m.Due != 0 {
		due = max(m.Due, f.meta.Elapsed)
	}
	timed := r.Step.At != 0 && r.Step.At > f.meta.Wall
	if timed {
		due = f.after(r.Step.At - f.meta.Wall)
	}

	// Sleeps and signal waits never go to a worker, so they need no due time.
	if r.Step.Kind == StepTask {
		if r.Due = due; timed {
			r.Clock, r.Due = Wall, r.Step.At
		}
	}
	if r.Spec.ExpireAfter > 0 {
		r.More = r.cloneMore()
		r.More.setStartDeadline(r.Spec, due)
	}
	if m := r.Step.More; m != nil && m.ExpireAt != 0 {
		r.More = r.cloneMore()
		r.More.ExpireAt = m.ExpireAt
	}
	r.setDeadline(due)
	if m := r.Step.More; m != nil && m.EndBy != 0 {
		r.More = r.cloneMore()
		f.keepEndBy(r, m.EndBy)
	}
}

// notifyParent records a finished step's result or failure on its workflow.
func (f *runFinalizer) notifyParent(n *Run) {
	group, parent := n.Step.node.group, f.runs.LiveRun(n.Step.Owner())
	if parent == nil {
		return
	}
	if n.Step.When == StepNow {
		group.steps = f.stepIndex.compact(group.steps, group.live)
	} else {
		group.cleanup = f.stepIndex.compact(group.cleanup, group.liveCleanup)
	}

	st := parent.Steps()
	suppliesResult := st.Follow == n.ID && n.State == Succeeded
	requiredFailed := n.State != Succeeded && st.Failed == "" && !st.hasOwnResult() &&
		(st.Follow == n.ID || n.State != Skipped && !n.Step.Optional && !n.endedWithBranch() && n.Step.When == StepNow && st.Ending <= Succeeded)
	cleanupFailed := n.State != Succeeded && n.State != Skipped && n.Step.When != StepNow && parent.More.errorBytes() < maxCleanupErrorBytes
	if suppliesResult || requiredFailed || cleanupFailed {
		next := parent.mutableCopy()
		switch {
		case suppliesResult:
			if n.More != nil {
				next.More.Result = n.More.Result
			}
		case requiredFailed && n.State == Skipped && format.SkipReasonKeepsCause.Open(f):
			next.editSteps().Failed = n.FaultWithCause()
		case requiredFailed:
			next.editSteps().Failed = n.describeFailure()
		default: // cleanup continues, and errors accumulate up to maxCleanupErrorBytes
			if next.More.Error != "" {
				next.More.extendError("; ")
			}
			if next.More.extendError(n.describeFailure()); next.More.errorBytes() >= maxCleanupErrorBytes {
				next.More.extendError("; there may be more")
			}
		}
		if requiredFailed {
			next.More.Steps.FailedTyped = n.TypedErrors() // the cases above have copied Steps
		}
		f.runs.publish(parent, &next, EventSteps)
	}

	if n.State != Succeeded && group.signals > 0 && st.hasOwnResult() {
		f.cancelUnusedWaits(n.Step.Needs)
	}
	if st.Ending != 0 && group.live == 0 {
		f.cleanupReady = append(f.cleanupReady, parent.ID)
	}
}

// advanceCleanup starts the next cleanup step, in reverse declaration order, of a run
// whose handler and other steps are done. When none is left, it finalizes the run.
func (f *runFinalizer) advanceCleanup(id RunID) {
	r, group := f.runs.LiveRun(id), f.stepIndex.byParent[id]
	if r == nil || r.Steps().Ending == 0 || group.live > 0 {
		return
	}
	if group.unpropagated > 0 && f.AtLevel(Level2) {
		return // notifyParent queues it again after these steps are processed
	}

	// A run that delegated its result succeeds only if its steps do.
	if st := r.Steps(); st.Ending == Succeeded && !st.Follow.IsZero() && st.Failed != "" {
		n := r.mutableCopy()
		n.More.Error, n.More.Typed = st.Failed, st.FailedTyped
		if f.pauseOnFailure(r, &n, 0) {
			return
		}
		n.editSteps().Ending = Failed
		f.runs.publish(r, &n, EventSteps)
		r = &n
	}

	unsuccessful := r.Steps().Ending != Succeeded
	if !unsuccessful && r.Step != nil && r.Step.UndoWithParent && r.Step.When == StepNow {
		f.transferCompensation(r, group)
	}
	for _, last := range slices.Backward(group.cleanup) {
		step := f.stepIndex.liveStep(last)
		switch {
		case step == nil:
		case step.unblocked():
			return // executing or retrying
		case step.Step.When == StepUndo && !unsuccessful:
			f.skip(step, "there is nothing to undo", nil)
		case len(r.Steps().Revoked) > 0:
			return // a canceled handler is still executing
		default:
			if unsuccessful || r.Step != nil && f.AtLevel(Level2) { // a retry of its parent may restart a successful child
				f.recordCleanup(r, step.Step)
			}
			f.unblock(step)
			return
		}
	}
	if f.stepIndex.mayDeclareCleanup(r) || len(r.Steps().Revoked) > 0 && f.runs.BlocksKey(r) {
		return
	}

	n := r.mutableCopy()
	st := n.editSteps()
	n.State, st.Ending = st.Ending, 0
	f.finalize(r, &n, 0, f.meta.Wall)
}

// recordCleanup notes in workflow r that a cleanup step is about to revert some of its
// work. Otherwise a retry of the workflow would assume that the work is still in place.
func (f *runFinalizer) recordCleanup(r *Run, step *Step) {
	switch undoes := step.When == StepUndo; {
	case undoes && !r.Steps().Undone:
		f.updateSteps(r, func(st *Steps) { st.Undone = true })
	case !undoes && len(step.Needs) > 0:
		f.updateSteps(r, func(st *Steps) { st.Tidied = slices.Concat(st.Tidied, step.Needs) })
	}
}
