package workflowops

import (
	"context"
	"errors"
	"fmt"
	"slices"

	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/store"
)

// awaitsRetry reports whether run executes again only if it is retried: it has
// finished, or is paused on failure.
func awaitsRetry(run *store.Run) bool { return run.State.Final() || run.FailurePause() != nil }

// retryCommand returns the command that retries run, for which [awaitsRetry] holds.
// Check the retry against the command's Row.
func (r *Service) retryCommand(ctx context.Context, run *store.Run) (store.RunCommand, error) {
	if run.State.Final() {
		return r.FinishedRunCommand(ctx, run.ID)
	}
	row := new(*run)
	row.More = new(*run.More)
	row.Input, row.More.Checkpoint = nil, nil // the state has them
	return store.RunCommand{ID: run.ID, Row: row}, nil
}

// retryPausedIn retries the workflows that are paused on failure among run id and its
// descendants, and skips the backoff of its steps. handled is false if there are none.
// It stops at the first that is rejected.
func (r *Service) retryPausedIn(ctx context.Context, id store.RunID) (handled bool, err error) {
	paused := r.runs.PausedIn(id)
	if len(paused) == 0 {
		return false, nil
	}
	// Children come first, so that a rejection leaves the enclosing workflow paused.
	for _, run := range slices.Backward(paused) {
		if err := r.proposeRetry(ctx, run.ID); err != nil {
			if run.ID != id {
				err = fmt.Errorf("child workflow %q (%v): %w", run.Step.Name, run.ID, err)
			}
			return true, err
		}
	}
	// The run may have started, or already have failed again.
	if err := r.skipBackoff(ctx, id); !errors.Is(err, nodeerr.ErrOutdated) {
		return true, err
	}
	return true, nil
}
