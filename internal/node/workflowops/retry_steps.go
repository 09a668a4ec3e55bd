package workflowops

import (
	"context"
	"errors"
	"fmt"
	"slices"

	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// RetrySteps retries a finished workflow and repeats the given steps, even if their
// failures were handled.
func (r *Service) RetrySteps(ctx context.Context, id store.RunID, steps []store.RunID) error {
	for {
		run, forced, err := r.checkRetrySteps(ctx, id, steps)
		if err != nil {
			return err
		}
		c, err := r.retryCommand(ctx, run)
		if err != nil {
			return err
		}
		if err := r.checkRetry(ctx, c.Row, forced); err != nil {
			return err
		}
		if c.Row, err = r.withForcedSteps(c.Row, forced); err != nil {
			return err
		}
		if err := r.callRetry(ctx, run, &c); !errors.Is(err, nodeerr.ErrOutdated) {
			return err
		}
	}
}

// checkRetrySteps validates the arguments of [Service.RetrySteps]. It returns the
// workflow, even if it cannot be retried, and the steps along with their ancestors.
func (r *Service) checkRetrySteps(ctx context.Context, id store.RunID, steps []store.RunID) (run *store.Run, forced []store.RunID, err error) {
	if err := r.replica.RequireLevel(ctx, store.Level2, "RetrySteps"); err != nil {
		return nil, nil, err
	}
	if run, err = r.runs.Latest(replica.Linearizable(ctx), id); err != nil {
		return nil, nil, err
	}
	if forced, err = r.withAncestors(run.ID, steps); err != nil {
		return run, nil, err
	}
	return run, forced, r.checkResumable(run)
}

// checkResumable returns an error unless a workflow's steps may be retried. The workflow
// must have finished or be paused on failure, and none of its compensation (Undo)
// steps may be left failed.
func (r *Service) checkResumable(run *store.Run) error {
	if !awaitsRetry(run) {
		return fmt.Errorf("the run has not finished: %w", store.ErrConflict)
	}
	for _, c := range run.Steps().FailedCleanup {
		switch step, err := r.runs.Find(c.Run); {
		case !c.Undo, errors.Is(err, store.ErrNotFound):
		case err != nil:
			return err
		case step.State != store.Succeeded:
			return fmt.Errorf("compensation (Undo) step %q failed; retry it successfully before retrying the workflow: %w", c.Name, store.ErrConflict)
		}
	}
	return nil
}

// withAncestors checks that the steps belong to the workflow root and can be
// retried. It returns their IDs, plus those of the child workflows that contain
// them, in sorted order.
func (r *Service) withAncestors(root store.RunID, steps []store.RunID) (all []store.RunID, _ error) {
	for _, first := range steps {
		atMostOnce := false // such a step may be named wherever it is, if it may have had its effect
		for id := first; id == first || id != root; {
			step, err := r.runs.Find(id)
			switch {
			case err != nil:
				return nil, fmt.Errorf("step %v: %w", id, err)
			case step.Step != nil && !step.State.Final() && id == first:
				return nil, fmt.Errorf("cannot retry step %q because it has not finished: %w", step.Step.Name, store.ErrConflict)
			case step.Step != nil && !step.State.Final():
				return nil, fmt.Errorf("child workflow %q (%v) has not finished; retry its steps through its own ID: %w", step.Step.Name, id, store.ErrConflict)
			case step.Step != nil && (atMostOnce || step.OutcomeUnknown() || retryplan.SucceededAtMostOnce(step)):
				atMostOnce = true
			case step.Step == nil || step.Step.When != store.StepNow:
				return nil, fmt.Errorf("cannot retry run %v: it must be a regular (non-cleanup) step of the workflow being retried or of one of its child workflows: %w", first, store.ErrInvalid)
			case step.State == store.Succeeded && step.Resolution() == nil: // naming a resolved step confirms the retry
				return nil, succeededStepError(step)
			}
			all, id = append(all, id), step.Step.Parent
		}
	}
	slices.SortFunc(all, store.RunID.Compare)
	return slices.Compact(all), nil
}

func succeededStepError(step *store.Run) error {
	return fmt.Errorf("cannot retry step %q because it has succeeded: %w", step.Step.Name, store.ErrConflict)
}

// withForcedSteps returns a copy of a finished workflow's record, marked so that the
// next retry repeats the given steps, including steps of child workflows.
func (r *Service) withForcedSteps(row *store.Run, forced []store.RunID) (*store.Run, error) {
	if len(forced) == 0 || row.Steps() == nil {
		return row, nil
	}
	waits := *row.Waits()
	waits.Forced, waits.ForcedIn, waits.Causes = forced, row.More.Revived+1, slices.Clip(waits.Causes)
	for _, id := range forced {
		step, err := r.runs.Find(id)
		if err != nil {
			return nil, fmt.Errorf("step %v: %w", id, err)
		}
		if step.Step.Parent == row.ID {
			waits.Causes = append(waits.Causes, id)
		}
	}
	return retryplan.WithWaits(row, &waits), nil
}
