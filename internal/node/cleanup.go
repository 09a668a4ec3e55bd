package node

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// retryCleanup retries a workflow's failed cleanup steps: compensations, which undo
// earlier steps, and Finally steps. handled is false if it had nothing to do. If handled
// is true, the caller must not retry the workflow itself, because a workflow may resume
// only after its compensations have succeeded.
func (r *RunService) retryCleanup(ctx context.Context, run *store.Run) (handled bool, err error) {
	st := run.Steps()
	if st == nil || !run.Becomes().Final() {
		return false, nil
	}

	// Retention may have dropped the record of a step, resolved or not.
	var failed []store.FailedCleanup
	var interrupted *store.Run
	for _, c := range st.FailedCleanup {
		switch step, err := r.Find(c.Run); {
		case errors.Is(err, store.ErrNotFound):
		case err != nil:
			return true, err
		case c.Unresolved(step):
			if failed = append(failed, c); step.OutcomeUnknown() {
				interrupted = step
			}
		}
	}
	// If only Finally steps failed, resuming the workflow executes them again.
	resumable := run.State.Final() && run.State != store.Succeeded && !st.Undone
	if len(failed) == 0 || resumable && !slices.ContainsFunc(failed, func(c store.FailedCleanup) bool { return c.Undo }) {
		return false, nil
	}
	if interrupted != nil {
		return true, unknownOutcomeError(interrupted, "retry the step by its own run ID")
	}

	var errs []error
	for _, c := range failed {
		if err := r.proposeChange(ctx, store.KindRetryNow, c.Run); err != nil {
			errs = append(errs, fmt.Errorf("step %q: %w", c.Name, err))
		}
	}
	if len(errs) < len(failed) { // a step that is already running is no reason to fail the call
		errs = slices.DeleteFunc(errs, func(err error) bool { return errors.Is(err, store.ErrConflict) && !errors.Is(err, ErrNotResumable) })
	}
	if !run.State.Final() { // they queue behind the current cleanup step, which may be in backoff
		errs = append(errs, r.skipBackoff(ctx, run.ID))
	}
	return true, errors.Join(errs...)
}

// skipBackoff ends the retry delay of a workflow's steps, making them due now.
// Unlike [RunService.Retry], it does not restart a workflow that has finished in
// the meantime.
func (r *RunService) skipBackoff(ctx context.Context, id store.RunID) error {
	err := r.replica.Call(ctx, store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{ID: id}})
	if errors.Is(err, store.ErrNotFound) {
		return nil
	}
	return err
}

// BlockingStep returns the workflow step that the oldest unfinished run of a
// schedule is waiting for, or nil.
func (r *RunService) BlockingStep(sc *store.Schedule) (step *store.Run) {
	if len(sc.Live) > 0 {
		r.replica.View(func(st *store.State) { step = st.BlockingStep(sc.Live[0]) })
	}
	return step
}
