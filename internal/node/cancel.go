package node

import (
	"context"
	"iter"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
)

// Cancel cancels a run, or the latest run of its continue-as-new chain.
//
// Errors: [store.ErrNotFound]; [store.ErrConflict] if it has finished.
func (r *RunService) Cancel(ctx context.Context, id store.RunID) error {
	return r.ChangeLatest(ctx, id, func(id store.RunID) error {
		err := r.proposeChange(ctx, store.KindCancel, id)
		if err == nil {
			r.awaitCanceledHandler(ctx, id)
		}
		return err
	})
}

// canceledHandlerWait limits how long Cancel waits for a handler to return.
const canceledHandlerWait = 2 * time.Second

// awaitCanceledHandler waits briefly for a canceled run to finish, because callers
// of Cancel expect the run to be finished and its unique key to be free. It does not
// wait for a workflow that has cleanup steps.
func (r *RunService) awaitCanceledHandler(ctx context.Context, id store.RunID) {
	// Only some runs stay unfinished until their handler returns: debounced runs, keyed
	// runs in an ordered queue, runs at a site, and some workflows (see [store.Run.AwaitsHandler]).
	stopping := false
	r.replica.View(func(st *store.State) {
		run := st.LiveRun(id)
		stopping = run != nil && (st.BlocksKey(run) || run.AtSite())
	})
	for run := range cluster.Walk(r.replica.Raft(), func(st *store.State) iter.Seq[*store.Run] { return st.Tree(id) }) {
		if run.ID != id && run.Step.When != store.StepNow {
			return // cleanup steps keep the run live anyway
		}
		stopping = stopping || run.AwaitsHandler()
	}
	if stopping {
		timer := time.NewTimer(canceledHandlerWait)
		defer timer.Stop()
		_, _ = r.AwaitUntil(ctx, id, timer.C) // the cancel is committed either way
	}
}
