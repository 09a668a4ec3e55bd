package workflow

import (
	"context"
	"slices"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Clients call the functions in this file so that a handler never notices that
// its steps are buffered. Outside of a workflow handler they have no effect.

func currentTracker(ctx context.Context) *StepTracker {
	if x := worker.Current(ctx); x != nil && !x.Ended() {
		if holder, ok := x.Flow(nil).(interface{ self() *StepTracker }); ok && !IsBackgroundWait(ctx) {
			return holder.self()
		}
	}
	return nil
}

// self gives access to the StepTracker embedded in another type.
func (t *StepTracker) self() *StepTracker { return t }

// Sync commits the buffered workflow steps of the handler that ctx belongs to. Call
// it before an operation that blocks or may refer to those steps.
func Sync(ctx context.Context) error {
	if f := currentTracker(ctx); f != nil {
		return f.flushBeforeBlocking(ctx)
	}
	return nil
}

func (t *StepTracker) flushBeforeBlocking(ctx context.Context) error {
	return t.withLock(ctx, func(logCtx context.Context) error {
		if !t.batch.hasRunnable() && !t.outcomes.dirty {
			return t.saveOrderLocked(logCtx)
		}
		return t.flushLocked(logCtx)
	})
}

// SyncFor commits the handler's buffered workflow steps, like [Sync], but only if ids
// includes the handler's run or one of its steps.
func SyncFor(ctx context.Context, ids ...store.RunID) error {
	f := currentTracker(ctx)
	if f == nil || !slices.ContainsFunc(ids, func(id store.RunID) bool { return id == f.run.ID || f.Has(id) }) {
		return nil
	}
	return f.flushBeforeBlocking(ctx)
}

// Cancel cancels run id using the given function. If the run is a step of the calling
// workflow, the cancellation is also recorded in that workflow. Retrying the workflow
// then does not restart the step. When the handler is replayed and reaches this call
// again, Cancel returns the same result.
func Cancel(ctx context.Context, id store.RunID, cancel func(context.Context, store.RunID) error) error {
	f := currentTracker(ctx)
	if f == nil || !f.Has(id) {
		if err := SyncFor(ctx, id); err != nil {
			return err
		}
		return cancel(ctx, id)
	}
	if err := f.flushBeforeBlocking(ctx); err != nil {
		return err
	}

	var replayed bool
	err := f.withLock(ctx, func(logCtx context.Context) error {
		id = f.signals.current(id)
		r, err := f.log.Step(logCtx, id)
		if err != nil {
			return err
		}
		replayed = r.Becomes() == store.Canceled && !f.canceled[id]
		f.canceled.add(id)
		if r.State == store.Succeeded {
			return nil
		}
		f.outcomes.markHandled(stepRef{id, r.Step.Number})
		return f.flushLocked(logCtx)
	})
	if err != nil || replayed {
		return err
	}
	if ctx.Err() != nil {
		ctx = f.logContext(ctx)
	}
	return f.Check(ctx, cancel(ctx, id))
}
