package node

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

type waitingRunContextKey struct{}

// WithWaiter marks ctx as belonging to the remote handler of a run, so that
// [RunService.Await] can detect a deadlock.
func WithWaiter(ctx context.Context, run store.RunID) context.Context {
	return context.WithValue(ctx, waitingRunContextKey{}, run)
}

// checkDeadlock returns [store.ErrInvalid] if the handler that ctx belongs to would
// wait forever for the awaited run. That happens when a shared ordering or debounce
// key queues that run behind the handler's own run or an ancestor of it.
func (r *RunService) checkDeadlock(ctx context.Context, awaited *store.Run) (err error) {
	waiter, _ := ctx.Value(waitingRunContextKey{}).(store.RunID)
	if x := worker.Current(ctx); x != nil {
		waiter = x.ID()
	}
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
			}
			if run.Step == nil {
				return
			}
		}
	})
	return err
}
