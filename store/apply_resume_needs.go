package store

import "slices"

// validateResumeAfter checks that every unmet dependency in u.ResumeAfter is an
// unfinished, non-cleanup step of the workflow run. The map added holds the steps that
// the same command creates or retries, which also qualify.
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

// blockResumed makes a retried step of the workflow run wait for new dependencies, or
// skips the step if one of them has failed. The step is itself a workflow. The last
// argument is its entry in [WaitUpdate].ResumeAfter.
func (h *workflowStepCommandHandler) blockResumed(run RunID, after *NewStep) {
	r := h.runs.LiveRun(after.Run.ID)
	if !r.isStepOf(run) || r.State != Scheduled || r.Due == Never {
		return // the command is a duplicate
	}
	if after.Skipped != "" {
		h.finalizer.skip(r, after.Skipped, after.Typed)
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
