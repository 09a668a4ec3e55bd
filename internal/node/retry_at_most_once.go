package node

import (
	"context"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// unknownOutcomeError rejects a retry that would repeat an at-most-once workflow
// step with an unknown outcome. remedy describes how to repeat it deliberately.
func unknownOutcomeError(step *store.Run, remedy string) error {
	return fmt.Errorf("at-most-once step %q (%v) has an unknown outcome; check its side effects, then %s: %w", step.Step.Name, step.ID, remedy, ErrNotResumable)
}

// checkAtMostOnce returns [ErrNotResumable] if retrying a finished workflow could
// repeat an at-most-once step with an unknown outcome. It also checks child workflows.
// allowed lists the steps that the user has explicitly allowed to repeat. If restarts
// is true, the workflow may start over, so every step is assumed to repeat.
func (r *RunService) checkAtMostOnce(ctx context.Context, run *store.Run, allowed []store.RunID, restarts bool) error {
	st, waits := run.Steps(), run.Waits()
	switch {
	case st == nil, st.Undone && !restarts: // Apply rejects a compensated run
		return nil
	case !st.AtMostOnce && len(st.FailedCleanup) == 0: // cleanup may have started after the run finished
		return nil
	}
	steps, err := r.latestSteps(ctx, run.ID)
	if err != nil {
		return err
	}

	for _, step := range steps {
		// Whether a cleaned-up dependency restarts a child depends on options that
		// only the handler has, so assume that it does.
		cleanedUp := restarts || step.Step.When == store.StepFinally || slices.Contains(st.Tidied, step.ID) || len(st.Tidied) > 0 && len(step.Step.Needs) > 0
		isAllowed := slices.Contains(allowed, step.ID)
		repeats := cleanedUp
		if step.State != store.Succeeded {
			repeats = restarts || isAllowed || step.CanceledWithParent() || !waits.Handled.Has(step.Step.Number) ||
				slices.Contains(waits.Causes, step.ID) || slices.Contains(waits.Repeat, step.ID)
		}

		switch {
		case !repeats, !step.State.Final():
		case step.OutcomeUnknown() && !isAllowed:
			return unknownOutcomeError(step, `pass its ID to RetrySteps or "escapement runs retry-steps"`)
		case step.Steps() != nil:
			if err := r.checkAtMostOnce(ctx, step, allowed, cleanedUp || step.Steps().Undone); err != nil {
				return err
			}
		}
	}
	return nil
}

// latestSteps returns a workflow's steps, except those that a retry has replaced.
func (r *RunService) latestSteps(ctx context.Context, id store.RunID) (steps []*store.Run, _ error) {
	latest := make(map[string]uint32) // step numbers by name
	for step, err := range r.allSteps(ctx, id) {
		if err != nil {
			return nil, err
		}
		steps, latest[step.Step.Name] = append(steps, step), max(latest[step.Step.Name], step.Step.Number)
	}
	return slices.DeleteFunc(steps, func(s *store.Run) bool { return s.Step.Number < latest[s.Step.Name] }), nil
}
