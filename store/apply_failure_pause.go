package store

import (
	"cmp"
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// A workflow with [Spec].PauseOnFailure does not end when it fails. It stays live, with
// no lease and no due time, and none of its steps starts. Nothing is canceled or
// cleaned up, so a retry finds every unfinished step as it was.
//
//	                 ┌─ RetryNow ─────────────────────────────▶ handler is replayed
//	failure ─▶ paused
//	                 └─ deadline, cancel, an ancestor ends ───▶ cleanup ─▶ Failed
//
// The run option requires format level 3, so these rules need no check of their own.

// FailurePause returns the state of r's pause on failure, or nil if it is not in one.
func (r *Run) FailurePause() *FailurePause {
	if st := r.Steps(); st != nil {
		return st.FailurePause
	}
	return nil
}

// CleanupDue returns when r, which must be paused on failure, is to start its cleanup,
// in monotonic ns. That is the end of the pause or its total timeout, whichever is first.
func (r *Run) CleanupDue() int64 {
	return min(r.FailurePause().Until, cmp.Or(r.More.EndBy, Never))
}

// holdsSteps reports whether the workflow keeps its attempts and steps from starting.
func (st *Steps) holdsSteps() bool { return st != nil && (st.Paused || st.FailurePause != nil) }

// pauseDeadline returns when r's pause on failure ends, in monotonic ns. It is 0 if
// there is no pause, or while an operator extends it by pausing the run.
func (r *Run) pauseDeadline() int64 {
	if p := r.FailurePause(); p != nil && !r.Steps().Paused {
		return p.Until
	}
	return 0
}

// PausedOnFailure yields, in no order, the workflows that are paused on failure.
func (t *runTable) PausedOnFailure() iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		for id := range t.failurePaused {
			if !yield(t.LiveRun(id)) {
				return
			}
		}
	}
}

// HasFailurePauses reports whether any workflow is paused on failure.
func (t *runTable) HasFailurePauses() bool { return len(t.failurePaused) > 0 }

// pauseOnFailure pauses the failing run r if its options ask for that, and reports
// whether it did. n is a copy of r that holds the error, and whose More may be modified.
func (f *runFinalizer) pauseOnFailure(r, n *Run, outcome Outcome) bool {
	isWorkflow := r.hasSteps() || r.Waits().Inline && format.PauseAtFirstStep.Open(f)
	if r.Spec.PauseOnFailure <= 0 || !isWorkflow || f.blocksCleanup(r) {
		return false
	}
	st := n.editSteps()
	st.FailurePause = &FailurePause{Until: f.after(r.Spec.PauseOnFailure)}
	st.Ending, st.HoldsKey = 0, false // set if a step failed after the handler had returned
	n.Clock, n.Due, n.More.ExpireAt = Elapsed, Never, 0
	f.runs.requeue(r, n, outcome)
	f.emit(Event{Kind: EventRunPaused, Run: n})
	return true
}

// endFailurePause lets the paused workflow r fail with the error that paused it.
func (f *runFinalizer) endFailurePause(r *Run) {
	resumed := r.mutableCopy()
	resumed.editSteps().FailurePause = nil
	f.runs.publish(r, &resumed, EventRunResumed)

	n := resumed.mutableCopy()
	n.State = Failed
	f.finish(&resumed, &n, 0)
}

// endBlockingPauses ends the pauses on failure, of step and its descendants, that would
// delay the cleanup of an enclosing workflow.
func (f *runFinalizer) endBlockingPauses(step RunID) {
	if !f.runs.HasFailurePauses() {
		return
	}
	for _, old := range slices.Collect(f.stepIndex.Tree(step)) { // ending a pause changes the tree
		if r := f.runs.LiveRun(old.ID); r != nil && r.FailurePause() != nil && f.blocksCleanup(r) {
			f.endFailurePause(r)
		}
	}
}

// countFailedStep invalidates the retries of a paused workflow that were checked
// before step, which has just finished, had failed.
func (f *runFinalizer) countFailedStep(step *Run) {
	if !f.runs.HasFailurePauses() || step.State == Succeeded || step.State == Skipped {
		return
	}
	if r := f.runs.LiveRun(step.Step.Parent); r != nil && r.FailurePause() != nil {
		f.updateSteps(r, func(st *Steps) {
			st.FailurePause = new(*st.FailurePause)
			st.FailurePause.FailedSteps++
		})
	}
}

// retryPaused retries a workflow that is paused on failure. The command's Row is the
// record against which the sender checked the retry, with any steps that it forces.
// The result is [CodeOutdated] if that check no longer holds.
func (h *enqueueCommandHandler) retryPaused(c *RunCommand) Result {
	r := h.runs.LiveRun(c.ID)
	if r == nil || r.FailurePause() == nil || c.Row == nil || c.Row.FailurePause() == nil ||
		c.Row.Fence != r.Fence || c.Row.FailurePause().FailedSteps != r.FailurePause().FailedSteps {
		return Result{Code: CodeOutdated, Run: c.ID}
	}

	n := r.mutableCopy()
	n.beginRetry(h.meta.Elapsed)
	h.finalizer.suspendDeadlines(&n)
	h.dismissKeptSteps(n.ID)
	if !format.ChildDeadlines.Open(h) {
		h.finalizer.keepChildDeadline(&n, r)
	}
	st := n.editSteps()
	st.FailurePause, st.Follow, st.Failed, st.FailedTyped = nil, RunID{}, "", nil
	st.Logged = 0 // the handler may take another path
	st.Unawaited = nil
	w, requested := *r.Waits(), c.Row.Waits()
	w.Causes, w.Forced, w.ForcedIn = requested.Causes, requested.Forced, requested.ForcedIn
	st.Waits = w.cloneForRetry()
	st.Waits.Held, st.Waits.WakeHandler = w.Held, w.WakeHandler // their waits are still open
	h.runs.publish(r, &n, EventRescheduled)

	// The unfinished steps become part of the new generation, so that the handler
	// does not take them for interrupted ones. EventRunResumed covers these changes.
	group := h.stepIndex.ensure(r.ID)
	var withdrawn []RunID
	for _, id := range slices.Concat(group.steps, group.cleanup) {
		switch step := h.stepIndex.liveStep(id); {
		case !step.isStepOf(r.ID):
		case step.Step.When == StepFinally && slices.Contains(requested.Causes, id):
			withdrawn = append(withdrawn, id)
		default:
			continued := *step
			continued.Step = new(*step.Step)
			continued.Step.More = step.Step.More.Clone()
			continued.Step.More.Resumed = n.More.Revived
			if !step.Becomes().Final() && !step.awaitsSiteCancel() { // it was spared, and the replay may not cancel it again
				continued.Step.More.BranchCanceled = false
			}
			h.runs.replace(step, &continued)
		}
	}
	h.emit(Event{Kind: EventRunResumed, Run: &n})

	// The handler declares these again if it still needs them.
	for _, id := range withdrawn {
		if step := h.runs.LiveRun(id); step != nil {
			h.finalizer.skip(step, "it was declared after a failure that is being retried", nil)
		}
	}
	return Result{}
}
