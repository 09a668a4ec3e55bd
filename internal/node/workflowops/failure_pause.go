package node

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// awaitsRetry reports whether run executes again only if it is retried: it has
// finished, or is paused on failure.
func awaitsRetry(run *store.Run) bool { return run.State.Final() || run.FailurePause() != nil }

// retryCommand returns the command that retries run, for which [awaitsRetry] holds.
// Check the retry against the command's Row.
func (r *RunService) retryCommand(ctx context.Context, run *store.Run) (store.RunCommand, error) {
	if run.State.Final() {
		return r.finishedRunCommand(ctx, run.ID)
	}
	row := new(*run)
	row.More = new(*run.More)
	row.Input, row.More.Checkpoint = nil, nil // the state has them
	return store.RunCommand{ID: run.ID, Row: row}, nil
}

// pausedIn returns the workflows that are paused on failure among run id and its
// descendants, each before its own descendants.
func (r *RunService) pausedIn(id store.RunID) (paused []*store.Run) {
	possible := false
	r.replica.View(func(st *store.State) { possible = st.HasFailurePauses() })
	if !possible { // avoid scanning a large workflow
		return nil
	}
	for run := range cluster.Walk(r.replica.raft, func(st *store.State) iter.Seq[*store.Run] { return st.Tree(id) }) {
		if run.FailurePause() != nil {
			paused = append(paused, run)
		}
	}
	return paused
}

// retryPausedIn retries the workflows that are paused on failure among run id and its
// descendants, and skips the backoff of its steps. handled is false if there are none.
// It stops at the first that is rejected.
func (r *RunService) retryPausedIn(ctx context.Context, id store.RunID) (handled bool, err error) {
	paused := r.pausedIn(id)
	if len(paused) == 0 {
		return false, nil
	}
	// Children come first, so that a rejection leaves the enclosing workflow paused.
	for _, run := range slices.Backward(paused) {
		if err := r.proposeChange(ctx, store.KindRetryNow, run.ID); err != nil {
			if run.ID != id {
				err = fmt.Errorf("child workflow %q (%v): %w", run.Step.Name, run.ID, err)
			}
			return true, err
		}
	}
	// The run may have started, or already have failed again.
	if err := r.skipBackoff(ctx, id); !errors.Is(err, store.ErrConflict) && !errors.Is(err, errOutdated) {
		return true, err
	}
	return true, nil
}

// explainFailurePause explains e.Run, which is paused on failure.
func (r *RunService) explainFailurePause(e *RunStateExplanation) {
	reason := fmt.Sprintf(message.PausedOnFailure, displayError(e.Run)) + "; "
	if e.Run.Steps().Paused {
		e.setBlocked("paused_on_failure", reason+message.PauseExtended)
		return
	}
	e.setBlocked("paused_on_failure", reason+fmt.Sprintf(message.PausedUntil, r.cleanupTime(e.Run)))
	e.Gates[0].Until = e.Run.CleanupDue()
}

// cleanupTime formats the time at which run, which is paused on failure, is to start
// its cleanup.
func (r *RunService) cleanupTime(run *store.Run) string {
	wall, elapsed := r.replica.Now()
	return time.Unix(0, wall).Add(time.Duration(run.CleanupDue() - elapsed)).Round(time.Second).UTC().Format(time.RFC3339)
}

// pausedChildNote returns text to append to the explanation of a workflow's state, if
// one of its descendants is paused on failure.
func (r *RunService) pausedChildNote(run *store.Run) string {
	if run.Steps() == nil || run.State.Final() {
		return ""
	}
	for _, child := range r.pausedIn(run.ID) {
		if child.ID != run.ID {
			return fmt.Sprintf("; "+message.ChildPausedOnFailure, child.Step.Name, child.ID)
		}
	}
	return ""
}
