package store

import "slices"

// A workflow's handler may cancel the task steps that a canceled branch waits for. They end
// like steps that are canceled with their workflow, so a retry continues them. The replay may
// cancel the branch again, so they are then held until the handler releases or cancels them.
// Like a step with unmet needs, a held one has the due time [Never] and no deadlines.

const canceledWithBranch = "canceled: its branch was canceled"

func usesBranchCancellation(c *Command) bool {
	if c.Steps == nil {
		return false
	}
	if u := c.Steps.Waits; u != nil && len(u.Cancel)+len(u.Hold)+len(u.Release) > 0 {
		return true
	}
	return slices.ContainsFunc(c.Steps.Steps, func(n NewStep) bool { return n.Step.held() || n.Step.branchCanceled() })
}

// Both methods accept a nil step.
func (s *Step) held() bool           { return s != nil && s.More != nil && s.More.Held }
func (s *Step) branchCanceled() bool { return s != nil && s.More != nil && s.More.BranchCanceled }

func (r *Run) endedWithBranch() bool { return r.State == Canceled && r.Step.branchCanceled() }

// editStepMore gives r its own Step, and returns the copy of its More for modification.
func (r *Run) editStepMore() *StepMore {
	r.Step = new(*r.Step)
	r.Step.More = r.Step.More.Clone()
	return r.Step.More
}

// childrenToHold returns the children in u.Hold that u has yet to resume, so that a duplicate
// of the command holds none. u may be nil.
func (h *workflowStepCommandHandler) childrenToHold(u *WaitUpdate) []RunID {
	if u == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(u.Hold), func(id RunID) bool { return h.runs.LiveRun(id) != nil })
}

// updateBranchSteps holds the given children of the workflow run, and applies the releases and
// cancellations in u.
func (h *workflowStepCommandHandler) updateBranchSteps(run RunID, hold []RunID, u *WaitUpdate) {
	for _, id := range hold {
		if r := h.liveTaskStep(run, id); r != nil {
			n := r.mutableCopy()
			n.editStepMore().Held = true
			n.Clock, n.Due, n.More.ExpireAt, n.More.EndBy = Elapsed, Never, 0, 0
			h.runs.publish(r, &n, EventRescheduled)
		}
	}

	for _, id := range u.Release {
		if r := h.liveTaskStep(run, id); r != nil && r.Step.held() {
			n := *r
			n.editStepMore().Held = false
			h.runs.publish(r, &n, EventSteps)
			if n.Step.node.unmet == 0 && !n.unblocked() {
				h.finalizer.unblock(&n)
			}
		}
	}

	blanketUndo := len(u.Cancel) > 0 && h.stepIndex.declaresBlanketUndo(h.stepIndex.ensure(run))
	for _, id := range u.Cancel {
		if r := h.liveTaskStep(run, id); r != nil && !r.Step.branchCanceled() {
			h.cancelWithBranch(r, blanketUndo)
		}
	}
}

// liveTaskStep returns the unfinished, non-cleanup task step id of the workflow run, or nil.
func (h *workflowStepCommandHandler) liveTaskStep(run, id RunID) *Run {
	if r := h.runs.LiveRun(id); r.isStepOf(run) && r.Step.Kind == StepTask && r.Step.When == StepNow {
		return r
	}
	return nil
}

// cancelWithBranch cancels step r, unless it has work in progress that cleanup may have to revert.
// blanketUndo means that an undo step of its workflow might read any result.
func (h *workflowStepCommandHandler) cancelWithBranch(r *Run, blanketUndo bool) {
	last := r.lastAttempt()
	underWay := r.State == Running || r.hasSteps() || last != nil && last.Outcome.abandoned()
	spared := underWay && !r.Step.held() && (blanketUndo || h.finalizer.neededByCleanup(r))

	n := *r
	more := n.editStepMore()
	more.BranchCanceled, more.Held = true, false
	h.runs.publish(r, &n, EventSteps)
	if !spared {
		h.finalizer.cancelAs(&n, canceledWithBranch, true)
	}
}

// cancelIfBranchCanceled keeps the spared step id from starting another attempt, once its
// handler has returned. A lost attempt is repeated, since it may have had its effect. A child
// workflow runs to its end.
func (f *runFinalizer) cancelIfBranchCanceled(id RunID, outcome Outcome) {
	if r := f.runs.LiveRun(id); r != nil && r.Step.branchCanceled() && !r.hasSteps() && !outcome.abandoned() && outcome != OutcomeReleased {
		f.cancelAs(r, canceledWithBranch, true)
	}
}
