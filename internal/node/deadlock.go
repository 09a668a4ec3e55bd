package node

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

type waitingRunContextKey struct{}

// A waitingHandler is the caller of [RunService.Await], or zero if that is not a handler.
type waitingHandler struct {
	run  store.RunID // on whose behalf it calls; may be zero in a batch
	wait workerbridge.HandlerWait
}

// WithWaiter records in ctx which run's handler is calling from a remote worker, so that
// [RunService.Await] can detect a deadlock.
func WithWaiter(ctx context.Context, run store.RunID, wait workerbridge.HandlerWait) context.Context {
	return context.WithValue(ctx, waitingRunContextKey{}, waitingHandler{run, wait})
}

// handlerAwaiting returns the handler that is executing with ctx, and is about to wait for awaited.
func handlerAwaiting(ctx context.Context, awaited *store.Run) waitingHandler {
	h, remote := ctx.Value(waitingRunContextKey{}).(waitingHandler)
	if x := worker.Current(ctx); x != nil {
		h.run = x.ID()
	}

	// Waits for steps are frequent, and are not tracked. A lock's run has no handler that could wait.
	if !remote && awaited.Step == nil && awaited.Spec.Task != store.Locks {
		h.wait = workerbridge.DescribeWait(ctx)
	}
	return h
}

// checkKeyDeadlock returns [store.ErrInvalid] if waiter's handler would wait forever
// for awaited. That happens when awaited is queued behind waiter, or behind one of
// waiter's parent workflows, because they share an ordering or debounce key.
func (r *RunService) checkKeyDeadlock(waiter store.RunID, awaited *store.Run) (err error) {
	if waiter.IsZero() || awaited.Key == "" && awaited.DebounceState() == nil {
		return nil
	}

	const format = "deadlock: the run cannot start before the calling run %v finishes, because they share the %s key %q; use a step instead: %w"
	r.replica.View(func(st *store.State) {
		if awaited = st.LiveRun(awaited.ID); awaited == nil {
			return
		}
		ordered := st.AwaitsTurn(awaited)
		for run := st.LiveRun(waiter); run != nil; run = st.LiveRun(run.Step.Owner()) {
			switch {
			case awaited.DebouncedBehind() == run.ID:
				err = fmt.Errorf(format, run.ID, "debounce", awaited.DebounceState().Key, store.ErrInvalid)
			case ordered && run.KeyID() == awaited.KeyID() && st.BlocksKey(run) && !run.NeedsAdmission(): // this replica may predate its start
				err = fmt.Errorf(format, run.ID, "ordered", awaited.Key, store.ErrInvalid)
			case ordered && st.BehindFollowUp(awaited, run):
				err = fmt.Errorf("deadlock: the run is queued behind a debounced run that waits for the calling run %v; use a step instead: %w", run.ID, store.ErrInvalid)
			}
			if run.Step == nil {
				return
			}
		}
	})
	return err
}
