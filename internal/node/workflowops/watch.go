package workflowops

import (
	"context"
	"errors"

	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

// A WatchCursor is a watcher's position in the published state of a continue-as-new
// chain. It is valid on every node.
type WatchCursor struct {
	Run        store.RunID
	Fence, Seq uint64 // of the run's last value that the watcher received, or zero
}

func cursorAt(run *store.Run) WatchCursor {
	c := WatchCursor{Run: run.ID}
	if p := run.Published(); p != nil {
		c.Fence, c.Seq = p.Fence, p.Seq
	}
	return c
}

// A StateChange describes the changes after a [WatchCursor]. R is a representation of a run.
type StateChange[R any] struct {
	Cursor    WatchCursor // the next position
	Publisher *R          // the run with the latest published value, or nil if that is not new
	Finished  bool        // the chain has finished
}

// NextState waits until the chain of after.Run has published a value, continued as new
// or finished. Values that were replaced in the meantime are skipped.
//
// Errors: [store.ErrNotFound]; [store.ErrCorrupt]; the node has stopped; the cause of ctx.
func (r *Service) NextState(ctx context.Context, after WatchCursor) (change StateChange[store.Run], err error) {
	if err := r.replica.Read(ctx); err != nil {
		return change, err
	}
	for {
		changed := r.watchers.Add(&replica.Waiter{Run: after.Run}) // subscribe before reading
		change, err = r.stateAfter(ctx, after)
		idle := err == nil && change.Cursor == after && !change.Finished
		if idle {
			_, err = r.replica.Receive(ctx, changed, nil)
		}
		r.watchers.Remove(changed)
		if !idle || err != nil {
			return change, err
		}
	}
}

func (r *Service) stateAfter(ctx context.Context, after WatchCursor) (change StateChange[store.Run], _ error) {
	run, err := r.runs.FindLatest(after.Run)
	if errors.Is(err, store.ErrNotFound) { // it may have been enqueued through another node
		if err = r.replica.AwaitAllWrites(ctx); err == nil {
			run, err = r.runs.FindLatest(after.Run)
		}
	}
	if err != nil {
		return change, err
	}

	if err := r.checkNotAtSite(run, "Watch"); err != nil {
		return change, err
	}

	change.Cursor, change.Finished = cursorAt(run), run.State.Final()
	if run.Published() == nil {
		if run, err = r.lastPublisher(ctx, after.Run, run.ID); err != nil {
			return change, err
		}
	}
	if run != nil && cursorAt(run) != after {
		change.Publisher = run
	}
	return change, nil
}

// lastPublisher returns the last run with a published value in the part of a chain
// from id up to, but excluding, end. It returns nil if no run has one, or if one of the
// runs was deleted.
func (r *Service) lastPublisher(ctx context.Context, id, end store.RunID) (last *store.Run, _ error) {
	for id != end {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		run, err := r.runs.Find(id)
		if errors.Is(err, store.ErrNotFound) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		if run.Published() != nil {
			last = run
		}
		id = run.Waits().ContinuedAs
	}
	return last, nil
}
