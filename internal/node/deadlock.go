package node

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

type waitingRunContextKey struct{}

// WithWaiter records in ctx which run's handler is calling from a remote worker, so that
// [RunService.Await] can detect a deadlock. fence must come from [BlockedFence].
func WithWaiter(ctx context.Context, run store.RunID, fence uint64) context.Context {
	return context.WithValue(ctx, waitingRunContextKey{}, runWaitEdge{Run: run, Fence: fence})
}

// BlockedFence returns the calling handler's fencing token, which identifies the
// handler in deadlock detection. It returns 0 if a wait with ctx cannot block a
// handler forever. That is so if the caller is not on a handler's own goroutine, or
// if ctx adds a deadline or cancellation to the handler's context.
func BlockedFence(ctx context.Context) uint64 {
	if x := worker.Current(ctx); x != nil && ctx.Done() == x.Context().Done() && x.OnOwnGoroutine() {
		return x.Fence()
	}
	return 0
}

// newHandlerWait returns an edge for deadlock detection. It leads from the run that
// is executing with ctx, if any, to the run that it waits for.
func newHandlerWait(ctx context.Context, awaited *store.Run) runWaitEdge {
	w, _ := ctx.Value(waitingRunContextKey{}).(runWaitEdge)
	if x := worker.Current(ctx); x != nil {
		w.Run = x.ID()
		if awaited.Step == nil { // waits for steps are frequent, and are not tracked
			w.Fence = BlockedFence(ctx)
		}
	}
	w.Awaited = awaited.ID
	return w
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
