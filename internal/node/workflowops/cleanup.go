package workflowops

import (
	"context"
	"errors"
	"fmt"
	"slices"

	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// retryCleanup retries a workflow's failed cleanup steps: compensations, which undo
// earlier steps, and Finally steps. handled is false if it had nothing to do. If handled
// is true, the caller must not retry the workflow itself, because a workflow may resume
// only after its compensations have succeeded.
func (r *Service) retryCleanup(ctx context.Context, run *store.Run) (handled bool, err error) {
	failed, err := r.cleanupToRetry(run)
	if len(failed) == 0 {
		return err != nil, err
	}
	if err := cleanupRefusal(retryplan.RetryCleanup(failed)); err != nil {
		return true, err
	}

	var errs []error
	for _, step := range failed {
		if err := r.proposeRetry(ctx, step.ID); err != nil {
			errs = append(errs, fmt.Errorf("step %q: %w", step.Step.Name, err))
		}
	}
	if len(errs) < len(failed) { // a step that is already running is no reason to fail the call
		errs = slices.DeleteFunc(errs, func(err error) bool {
			return errors.Is(err, store.ErrConflict) && !errors.Is(err, nodeerr.ErrNotResumable)
		})
	}
	if !run.State.Final() { // they queue behind the current cleanup step, which may be in backoff
		errs = append(errs, r.skipBackoff(ctx, run.ID))
	}
	return true, errors.Join(errs...)
}

// cleanupToRetry returns the failed cleanup steps that a retry of run retries instead of
// resuming the workflow, if any.
func (r *Service) cleanupToRetry(run *store.Run) (failed []*store.Run, _ error) {
	st := run.Steps()
	if st == nil || !run.Becomes().Final() {
		return nil, nil
	}

	// Retention may have dropped the record of a step, resolved or not.
	for _, c := range st.FailedCleanup {
		switch step, err := r.runs.Find(c.Run); {
		case errors.Is(err, store.ErrNotFound):
		case err != nil:
			return nil, err
		case c.Unresolved(step):
			failed = append(failed, step)
		}
	}
	// If only Finally steps failed, resuming the workflow executes them again.
	resumable := run.State.Final() && run.State != store.Succeeded && !st.Undone
	if resumable && !slices.ContainsFunc(failed, func(step *store.Run) bool { return step.Step.When == store.StepUndo }) {
		return nil, nil
	}
	return failed, nil
}

// skipBackoff ends the retry delay of a workflow's steps, making them due now.
// Unlike [Service.Retry], it does not restart a workflow that has finished in
// the meantime, and it is no error if no step is in backoff.
func (r *Service) skipBackoff(ctx context.Context, id store.RunID) error {
	err := r.replica.Call(ctx, store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{ID: id}})
	if errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrConflict) {
		return nil
	}
	return err
}
