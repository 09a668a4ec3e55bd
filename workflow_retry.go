package scheduler

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/store"
)

// RetrySteps retries a finished workflow like [Scheduler.RetryNow], and also repeats
// the given unsuccessful steps, even if the workflow's code already dealt with their
// failures. The steps may belong to child workflows. Include any steps that were
// skipped because of those failures.
//
// Use it when a handler reacted to a failure with a follow-up step, such as an alert,
// and then returned an unrelated error. Make sure the follow-up was not a fallback:
// if a second card has already paid, repeating the declined payment charges twice.
//
// A retry that would repeat an [AtMostOnce] step with [Run].OutcomeUnknown is rejected
// unless RetrySteps names the step. Check the side effects of each one, even a [Finally]
// step, and pass them all.
//
// Errors: those of RetryNow, [ErrFormatLevel], and:
//   - [ErrInvalid] for no steps, more than 10,000 steps, or a step of another run.
//   - [ErrInvalid] for an [Undo] or Finally step, unless it is an AtMostOnce step with
//     an unknown outcome.
//   - [ErrConflict] if a step or its parent has succeeded.
//   - [ErrConflict] if the run has a failed Undo step, or is unfinished and not paused
//     by [PauseOnFailure].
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
