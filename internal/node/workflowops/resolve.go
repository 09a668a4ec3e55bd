package workflowops

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// Resolve makes the unsuccessful run id succeed with the result that encode returns for
// its record. If it is a step, Resolve then retries its workflow where that is safe, and
// reports whether it did.
func (r *Service) Resolve(ctx context.Context, id store.RunID, encode func(*store.Run) ([]byte, error)) (continued bool, err error) {
	if err := r.replica.RequireLevel(ctx, format.Resolve.Level(), "Resolve"); err != nil {
		return false, err
	}
	ctx = replica.Linearizable(ctx)
	if run, err := r.runs.Latest(ctx, id); err == nil { // otherwise storeResolution reports why
		id = run.ID
	}
	run, workflow, err := r.storeResolution(ctx, id, encode)
	if err != nil {
		return false, err
	}
	r.runner.NoteResolved(ctx, run)
	if workflow == nil || run.Step.When != store.StepNow {
		return false, nil
	}

	if continued, err = r.continueAfter(ctx, workflow, id); err != nil {
		err = fmt.Errorf("the result is stored, but workflow %v may still need a retry: %w", workflow.ID, err)
	}
	return continued, err
}

// storeResolution is [Service.Resolve] without the retry. It returns the run's previous
// record and, for a step, the workflow to retry.
func (r *Service) storeResolution(ctx context.Context, id store.RunID, encode func(*store.Run) ([]byte, error)) (run, workflow *store.Run, _ error) {
	for {
		c, workflow, err := r.resolveCommand(ctx, id)
		if err == nil {
			run = c.Run.Row
			c.Result, err = encode(run)
		}
		if err == nil {
			err = r.replica.Call(ctx, store.Command{Kind: store.KindResolve, Resolve: c})
		}
		if !errors.Is(err, nodeerr.ErrOutdated) {
			return run, workflow, err
		}
	}
}

// resolveCommand returns the command that resolves run id, without its result. For a
// step, it also returns the enclosing workflow whose retry would reach it.
func (r *Service) resolveCommand(ctx context.Context, id store.RunID) (c *store.Resolve, workflow *store.Run, _ error) {
	run, err := r.runs.Get(ctx, id)
	if err == nil {
		err = checkResolvable(run)
	}
	if err != nil {
		return nil, nil, err
	}
	c = new(store.Resolve)
	c.Run, err = r.FinishedRunCommand(ctx, id)
	if errors.Is(err, store.ErrNotFound) || err == nil && !c.Run.Row.Resolvable() {
		err = nodeerr.ErrOutdated // it changed after the read
	}
	if err != nil {
		return nil, nil, err
	}

	// These reads follow c.Run.AsOf, so the state machine detects any later retry.
	for step := run; step.Step != nil && c.Paused.IsZero(); step = workflow {
		if workflow, err = r.runs.Find(step.Step.Parent); err != nil {
			return nil, nil, fmt.Errorf("workflow %v: %w", step.Step.Parent, err)
		}
		switch {
		case workflow.State.Final():
			c.Finished = append(c.Finished, workflow.ID)
		case workflow.FailurePause() != nil:
			c.Paused, c.PausedFence = workflow.ID, workflow.Fence
		default:
			return nil, nil, fmt.Errorf("its workflow %v is in progress, and may be acting on the failure: %w", workflow.ID, store.ErrConflict)
		}
		if step == run {
			c.Generation = retryplan.Generation(workflow)
			if err := r.checkResolvableStep(workflow, run); err != nil {
				return nil, nil, err
			}
		}
	}
	return c, workflow, nil
}

func checkResolvable(run *store.Run) error {
	switch {
	case run.Resolvable():
		return nil
	case run.Step != nil && run.Step.Kind != store.StepTask:
		return fmt.Errorf("step %q does not run a task: %w", run.Step.Name, store.ErrInvalid)
	case run.Resolution() != nil:
		return fmt.Errorf("the run was already resolved: %w", store.ErrConflict)
	case run.FailurePause() != nil:
		return fmt.Errorf("the workflow is paused on failure; resolve the step that failed: %w", store.ErrConflict)
	case !run.State.Final():
		return fmt.Errorf("the run has not finished: %w", store.ErrConflict)
	case run.State == store.Succeeded:
		return fmt.Errorf("the run has succeeded: %w", store.ErrConflict)
	case run.State == store.Skipped:
		return fmt.Errorf("step %q was skipped; resolve the step that failed: %w", run.Step.Name, store.ErrConflict)
	}
	return fmt.Errorf("the workflow was compensated; %s: %w", startOverHint, store.ErrConflict)
}

// checkResolvableStep rejects a step that a replay of parent would not read, or whose
// success would wrongly imply that a dependency succeeded.
func (r *Service) checkResolvableStep(parent, step *store.Run) error {
	records, err := retryplan.AppendRecords(nil, r.runs.Find, parent, step.Step.Name)
	if err != nil {
		return err
	}
	if n := len(records); n > 0 && records[n-1].ID != step.ID {
		return fmt.Errorf("a retry has replaced step %q with run %v: %w", step.Step.Name, records[n-1].ID, store.ErrConflict)
	}
	for _, id := range step.Step.Needs {
		switch need, err := r.runs.Find(id); {
		case errors.Is(err, store.ErrNotFound): // a run outside the workflow
		case err != nil:
			return err
		case need.State != store.Succeeded:
			return fmt.Errorf("step %q depends on run %v, which has not succeeded: %w", step.Step.Name, id, store.ErrConflict)
		}
	}
	return nil
}

// continueAfter retries a failed workflow, if the retry would be accepted, would use the
// resolved step, and needs no confirmation.
func (r *Service) continueAfter(ctx context.Context, workflow *store.Run, resolved store.RunID) (bool, error) {
	if workflow.State != store.Failed && workflow.FailurePause() == nil {
		return false, nil
	}
	plan, err := r.PlanRetry(ctx, workflow.ID, nil)
	if err != nil || plan.Refusal != nil || slices.ContainsFunc(plan.Steps, retryplan.Step.NeedsConfirmation) ||
		!slices.ContainsFunc(plan.Steps, func(s retryplan.Step) bool { return s.Record.ID == resolved }) {
		return false, err
	}
	if err = r.Retry(ctx, workflow.ID); errors.Is(err, store.ErrConflict) { // it has changed since the plan
		return false, nil
	}
	return err == nil, err
}
