package store

import (
	"cmp"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
)

// The state does not decide which steps a retry of a workflow runs again. It stores the
// facts that the decision needs, and lets a new step continue an earlier execution.

func (s *Step) hasRetryFacts() bool {
	return s.Rerun != 0 || s.More != nil && (len(s.More.AfterFailures) > 0 || !s.More.Winner.IsZero())
}

func (n *NewStep) continuesStrictly() bool {
	return n.Answer != nil || n.Step.More != nil && (n.Step.More.Due != 0 || n.Step.More.EndBy != 0)
}

// validContinuation reports whether what the step takes from an earlier execution
// suits its kind.
func (n *NewStep) validContinuation() bool {
	return (len(n.Checkpoint) == 0 || n.Step.Kind == StepTask) && (n.Answer == nil || n.Step.Kind == StepSignal)
}

// continueExecution gives r, the unpublished record of the new step n, the checkpoint, signal
// or changed options of the execution that it continues. That execution then counts as retried.
func (h *workflowStepCommandHandler) continueExecution(r *Run, n *NewStep) {
	if n.Skipped == "" {
		for _, table := range h.finalizer.history.unsettled {
			table.stepAdded(r)
		}
	}
	if n.Overrides != nil && n.Step.Kind == StepTask {
		r.Spec = h.specs.internSpec(r.Spec.withOptions(n.Overrides, n.Overridden))
		r.More = r.cloneMore()
		r.More.Overridden = n.Overridden
	}
	if len(n.Checkpoint) > 0 {
		r.More = r.cloneMore()
		r.More.Checkpoint = n.Checkpoint
		r.More.Progress = &CheckpointProgress{Sum: checkpointSum(n.Checkpoint)}
		if len(n.StreamOffsets) > 0 {
			h.runs.streams.edit(r).Checkpoint = n.StreamOffsets
		}
	}
	if n.Answer != nil {
		answer := *n.Answer
		answer.Value = nilIfEmpty(answer.Value)
		r.More = r.cloneMore()
		r.editSteps().Signals = []Signal{answer}
		h.stepIndex.ensure(r.ID)
	}
}

// cancelWithParent cancels step r because its workflow has failed or was canceled.
func (f *runFinalizer) cancelWithParent(r *Run) {
	f.cancelAs(r, canceledWithParent, format.StepRetryFacts.Open(f))
}

// isStrictChild reports whether r keeps its completion deadline when it resumes.
func (r *Run) isStrictChild() bool {
	return r.Spec.StrictRetry && r.Step != nil && r.Step.When == StepNow && r.Steps() != nil && !r.More.TimedOut
}

// keepChildDeadline gives the retried run n the completion deadline of its finished
// record old, if that still applies.
func (f *runFinalizer) keepChildDeadline(n, old *Run) {
	if old.isStrictChild() {
		f.keepEndBy(n, cmp.Or(old.Steps().EndBy, old.More.EndBy, n.More.EndBy))
	}
}

// overdueDelay, in ns, postpones a step whose deadline passed before the retry, so that it
// times out instead of starting.
const overdueDelay = int64(time.Minute)

// keepEndBy gives the pending run r the completion deadline of an earlier execution. It
// modifies r and r.More in place.
func (f *runFinalizer) keepEndBy(r *Run, endBy int64) {
	if r.More.EndBy = endBy; endBy != 0 && f.passed(endBy) && r.Due != Never {
		r.Clock, r.Due = Elapsed, f.after(overdueDelay)
	}
}

// CheckRetry returns the result that the [KindRetryNow] command c would have now. It does
// not change the state.
func (s *State) CheckRetry(c *RunCommand) Result {
	r := s.runTable.LiveRun(c.ID)
	if r == nil {
		return s.enqueuer.checkRetry(c)
	}
	for step := range s.stepIndex.Tree(r.ID) {
		if s.finalizer.inBackoff(step, true) {
			return Result{}
		}
	}
	if s.enqueuer.refusesRetry(r) {
		return retryRefusal(r)
	}
	return Result{}
}

func alreadyStarted(r *Run) Result {
	return Result{Code: CodeConflict, Run: r.ID, Text: "run has started"}
}
