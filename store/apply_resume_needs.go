package store

import "slices"

// validateResumeAfter validates the dependencies in u.ResumeAfter. When the workflow
// identified by run is retried, its child workflows may wait for other steps before
// resuming. Each dependency must be an unfinished, non-cleanup step of that workflow.
// Steps that the same command creates or retries also count; the map added lists them.
func (h *workflowStepCommandHandler) validateResumeAfter(run RunID, u *WaitUpdate, added map[RunID]StepWhen) Result {
	for i := range u.ResumeAfter {
		for _, need := range u.ResumeAfter[i].Open() {
			when, ok := added[need]
			if other := h.runs.LiveRun(need); other.isStepOf(run) {
				when, ok = other.Step.When, true
			}
			if !ok {
				return Result{Code: CodeOutdated, Run: need}
			}
			if when != StepNow || need == u.ResumeAfter[i].Run.ID {
				return Result{Code: CodeInvalid, Run: run, Text: "invalid wait update"}
			}
		}
	}
	return Result{}
}

// blockResumed makes a child workflow wait for its dependencies when its parent is
// retried. The run argument is the parent, after.Run.ID is the child, and
// after.Step.Needs lists the dependencies. If one has failed, the child is skipped.
func (h *workflowStepCommandHandler) blockResumed(run RunID, after *NewStep) {
	r := h.runs.LiveRun(after.Run.ID)
	if !r.isStepOf(run) || r.State != Scheduled || r.Due == Never {
		return // the command is a duplicate
	}
	if after.Skipped != "" {
		h.finalizer.skip(r, after.Skipped)
		return
	}

	n := r.mutableCopy()
	n.Step = new(*r.Step)
	n.Step.Needs = slices.Concat(after.Step.Needs)
	if h.stepIndex.addDependencies(n.Step.node, n.Step.Needs) > 0 {
		n.Clock, n.Due, n.More.ExpireAt, n.More.EndBy = Elapsed, Never, 0, 0
		n.Step.node.group.blocked++
	}
	h.runs.publish(r, &n, EventRescheduled)

	// Dependents stay ordered by number, as in a state loaded from disk.
	number := func(node *stepGraphNode) int {
		if step := h.stepIndex.liveStep(node.run); step != nil {
			return int(step.Step.Number)
		}
		return 0
	}
	for _, id := range n.Step.Needs {
		if need := h.stepIndex.liveStep(id); need != nil {
			slices.SortStableFunc(need.Step.node.dependents, func(a, b *stepGraphNode) int { return number(a) - number(b) })
		}
	}
}
