package scheduler

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/store"
)

// RetrySteps retries a finished workflow like [Scheduler.RetryNow], and also
// repeats the given unsuccessful steps even if the handler has handled their
// failures. They may belong to child workflows. Include any steps that were skipped
// because of them.
//
// Use it when a handler reacted to a failure with another step, such as an alert,
// and then returned an unrelated error. Make sure that step was not a fallback:
// repeating a declined card payment after another method has paid charges twice.
//
// It is also the only retry of a workflow that repeats an [AtMostOnce] step that was
// interrupted, or canceled after it started. Name every such step, even a [Finally]
// step, after checking its side effects.
//
// Errors: [ErrInvalid] without steps, with more than 10,000, or for one that is a
// cleanup step or belongs to another run; [ErrConflict] if a step or its parent has
// succeeded, or the run is unfinished or has a failed compensation;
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
