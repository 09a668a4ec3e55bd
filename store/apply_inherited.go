package store

// Inherited returns the outcome that the step takes from an earlier execution of its
// workflow, or nil.
func (s *Step) Inherited() *InheritedOutcome {
	if s.More == nil {
		return nil
	}
	return s.More.Inherited
}

// skipsExecution reports whether the step, instead of starting, will reuse its outcome
// from an earlier execution of its workflow.
func (s *Step) skipsExecution() bool { return s.Kind != StepValue && s.Inherited() != nil }

// validInheritance reports whether the step's [InheritedOutcome], if any, is allowed.
// The inherited state must be final, and a cleanup step cannot inherit an outcome.
func (s *Step) validInheritance() bool {
	return !s.skipsExecution() || s.When == StepNow && s.Inherited().State.Final()
}

// finishInheritedSteps finishes the new steps that have an [InheritedOutcome]. Call it
// after all steps of a command exist, so that the outcomes reach their dependents.
func (h *workflowStepCommandHandler) finishInheritedSteps(steps []NewStep) {
	for i := range steps {
		if !steps[i].Step.skipsExecution() {
			continue
		}
		state := steps[i].Step.Inherited().State
		// Unless canceled or skipped, a step gets its outcome only once its
		// dependencies have succeeded. The handler may rely on that order.
		if r := h.runs.LiveRun(steps[i].Run.ID); r != nil && (r.Step.node.unmet == 0 || state == Canceled || state == Skipped) {
			h.finalizer.finishInherited(r)
		}
	}
}

func (f *runFinalizer) finishInherited(r *Run) {
	outcome := r.Step.Inherited()
	n := r.mutableCopy()
	n.State, n.More.Error, n.More.TimedOut = outcome.State, outcome.Error, outcome.TimedOut
	if outcome.Crash != nil {
		n.More.Attempts = []Attempt{*outcome.Crash}
	}
	n.More.Result, n.More.Typed = nilIfEmpty(outcome.Result), outcome.Typed
	if outcome.Signal != nil {
		n.editSteps().Signals = []Signal{*outcome.Signal}
	}
	f.finish(r, &n, 0)
}
