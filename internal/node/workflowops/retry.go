package workflowops

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler/internal/message"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// Retry makes a pending run due now, or restarts an unsuccessful one. Errors:
// [store.ErrNotFound]; [store.ErrConflict] if it is running, is still ending or has succeeded.
func (r *Service) Retry(ctx context.Context, id store.RunID) error {
	ctx, err := r.replica.CatchUp(ctx)
	if err != nil {
		return err
	}
	return r.runs.ChangeLatest(ctx, id, func(id store.RunID) error { return r.retry(ctx, id) })
}

func (r *Service) retry(ctx context.Context, id store.RunID) error {
	run, err := r.runs.Get(ctx, id)
	if err != nil {
		return err
	}
	if run.State.Final() && run.Step != nil && run.Step.When != store.StepNow {
		if err := r.replica.RequireLevel(ctx, store.Level2, "retrying a workflow's Undo or Finally step"); err != nil {
			return fmt.Errorf("%w: %w", err, store.ErrConflict)
		}
	}
	r.runner.NoteRetry(ctx, run)
	if handled, err := r.retryCleanup(ctx, run); handled {
		return err
	}
	if handled, err := r.retryPausedIn(ctx, id); handled {
		return err
	}
	return r.proposeRetry(ctx, id)
}

func (r *Service) proposeRetry(ctx context.Context, id store.RunID) error {
	for {
		c := store.RunCommand{ID: id}
		var run *store.Run
		err := r.replica.Confirm(ctx, func() (err error) {
			if run, err = r.runs.Get(ctx, id); err == nil && run.State == store.Succeeded {
				return fmt.Errorf(message.AlreadyFinished+": %w", run.State, store.ErrConflict)
			}
			return err
		})
		if err != nil {
			return err
		}
		if awaitsRetry(run) {
			if origin := run.Waits().Origin; run.State.Final() && !origin.IsZero() {
				if other := cmp.Or(r.runs.LiveSuccessor(origin), r.runs.InMemory(origin)); other != nil && other.ID != id && !other.State.Final() {
					return fmt.Errorf("the first ID of its chain now addresses the unfinished run %v: %w", other.ID, store.ErrConflict)
				}
			}
			if c, err = r.retryCommand(ctx, run); err != nil {
				return err
			}
			if err := r.checkRetry(ctx, c.Row, nil); err != nil {
				return err
			}
		}

		err = r.callRetry(ctx, run, &c)
		if errors.Is(err, store.ErrNotFound) || errors.Is(err, nodeerr.ErrOutdated) {
			continue // the read is stale
		}
		return err
	}
}

// callRetry commits the retry c of run.
func (r *Service) callRetry(ctx context.Context, run *store.Run, c *store.RunCommand) error {
	done := r.runner.WatchRetry(ctx, run)
	err := r.replica.Call(ctx, store.Command{Kind: store.KindRetryNow, Run: c})
	done(err == nil)
	return err
}

// FinishedRunCommand returns a command for changing a finished run. The command includes
// the run's stored record, because the state machine never reads the disk.
func (r *Service) FinishedRunCommand(ctx context.Context, id store.RunID) (store.RunCommand, error) {
	c := store.RunCommand{ID: id, AsOf: r.replica.Meta().Index}
	if err := r.replica.Raft().Flush(ctx); err != nil {
		return c, nodeerr.CallError(err)
	}

	var err error
	c.Row, c.Segment, err = r.replica.Storage().FinalRun(id)
	if err == nil && c.Row == nil {
		err = store.ErrNotFound
	}
	if err != nil {
		return c, nodeerr.StorageError(err)
	}
	c.Row, err = retryplan.Upgrade(r.planSource(ctx), c.Row)
	return c, err
}
