package scheduler

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/store"
)

// RetrySteps retries a finished workflow like [Scheduler.RetryNow], and also
// repeats the given unsuccessful steps even if the handler has handled their
// failures. The steps may belong to child workflows. Include any steps that were
// skipped because of those failures.
//
// Use it when a handler reacted to a failure with another step, such as an alert,
// and then returned an unrelated error. Make sure the other step was not a fallback:
// if a second card has already paid, repeating the declined payment charges twice.
//
// Other workflow retries never repeat an [AtMostOnce] step that was interrupted, or
// canceled after it started. Check the side effects of every such step, even a
// [Finally] step, and then pass them all to RetrySteps.
//
// Errors: [ErrInvalid] without steps, with more than 10,000, for a step of another
// run, or for an [Undo] or Finally step except as above; [ErrConflict] if a step or
// its parent has succeeded, or the run is unfinished or has a failed Undo step;
// [ErrFormatLevel]; those of RetryNow.
func (s *Scheduler) RetrySteps(ctx context.Context, run RunID, steps ...RunID) (err error) {
	defer annotate(&err, "retry steps of run %v", run)
	if err := s.checkAndSyncRun(ctx, run); err != nil {
		return err
	}
	if len(steps) == 0 || len(steps) > store.MaxNeeds {
		return fmt.Errorf("number of steps must be between 1 and %d, got %d: %w", store.MaxNeeds, len(steps), ErrInvalid)
	}
	ids := make([]store.RunID, len(steps))
	for i, id := range steps {
		ids[i] = store.RunID(id)
	}
	return componentsOf(s).node.Runs.RetrySteps(ctx, store.RunID(run), ids)
}
