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
// step, and pass them all. An AtMostOnce step that succeeded may be named if cleanup
// would make any other step repeat in its place; [Scheduler.PlanRetry] shows which.
//
// With [StrictRetry], RetrySteps continues although steps ran because of the failure.
// For that, it also accepts a step that was resolved ([Scheduler.Resolve]), and keeps it.
//
// Errors: those of RetryNow, [ErrFormatLevel], and:
//   - [ErrInvalid] for no steps, more than 10,000 steps, or a step of another run.
//   - [ErrInvalid] for an [Undo] or Finally step, unless it is such an AtMostOnce step.
//   - [ErrConflict] if any other step or its parent has succeeded.
//   - [ErrConflict] if the run has a failed Undo step, or is unfinished and not paused
//     by [PauseOnFailure].
func (s *Scheduler) RetrySteps(ctx context.Context, run RunID, steps ...RunID) (err error) {
	defer annotate(&err, "retry steps of run %v", run)
	if err := s.checkAndSyncRun(ctx, run); err != nil {
		return err
	}
	ids, err := stepIDs(steps)
	if err != nil {
		return err
	}
	return componentsOf(s).node.Workflows.RetrySteps(ctx, store.RunID(run), ids)
}

func stepIDs(steps []RunID) ([]store.RunID, error) {
	if len(steps) == 0 || len(steps) > store.MaxNeeds {
		return nil, fmt.Errorf("number of steps must be between 1 and %d, got %d: %w", store.MaxNeeds, len(steps), ErrInvalid)
	}
	ids := make([]store.RunID, len(steps))
	for i, id := range steps {
		ids[i] = store.RunID(id)
	}
	return ids, nil
}

// StrictRetry makes a manual retry of a workflow ([Scheduler.RetryNow]) follow three rules:
//
//  1. A step that succeeded never runs again.
//  2. Every other step continues as it was, with its idempotency key, checkpoint,
//     signal address and deadlines, except that those of the step that failed the workflow
//     start over. A race is reopened if its winner continues.
//  3. If anything ran after the failure, RetryNow returns [ErrConflict] and names it.
//     That is an [Undo] step, a [Finally] step, or a step that the handler declared after it
//     had received the error. [Scheduler.RetrySteps] and [Scheduler.RunAgain] remain.
//
// A failure that the handler recovered from, as with a fallback, is an outcome like a
// result and is kept. Any other deadline that passed before the retry takes effect at
// once. The workflow's own [TotalTimeout] starts over.
// [KeepDependents] and [RepeatWithNeeds] have no effect.
//
// Child workflows inherit the option. A retry of a parent that lacks it keeps or resumes
// a child that has it, and is rejected if the child would have to start over.
//
// StrictRetry requires format level 3 (see [ErrFormatLevel]), and workers of a release
// that supports it.
func StrictRetry() RunOption {
	return runOption(func(s *runSettings) { s.spec.StrictRetry = true })
}
