package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler/store"
)

// A continue-as-new chain is a series of runs, of which at most the last is unfinished.
// Changes go to the last run, whichever ID of the chain they name. Queries return the
// run that they name for as long as it is retained, and then the last run. Only this file
// maps one ID of a chain to another.

// Latest returns the last run of the chain that id belongs to. It works even after
// retention has deleted the earlier runs.
func (r *RunReader) Latest(ctx context.Context, id store.RunID) (*store.Run, error) {
	if err := r.replica.Read(ctx); err != nil {
		return nil, err
	}
	return r.FindLatest(id)
}

// FindLatest is like [RunReader.Latest], but does not wait for this node to catch up.
func (r *RunReader) FindLatest(id store.RunID) (*store.Run, error) {
	if run := r.LiveSuccessor(id); run != nil {
		return r.Load(run)
	}
	run, err := r.findOrLast(id)
	for err == nil && !run.Waits().ContinuedAs.IsZero() {
		// Once its run is deleted, any ID of the chain may have been used for another run.
		next, origin := run.Waits().ContinuedAs, cmp.Or(run.Waits().Origin, run.ID)
		if last, err := r.findLast(origin); err == nil && last.Waits().Origin == origin && next.Compare(last.Waits().LowestID) >= 0 {
			run = last
			continue
		}
		if run, err = r.Find(next); err == nil && run.Waits().Origin != origin {
			return nil, fmt.Errorf("run %v, which continued it, is no longer retained: %w", next, store.ErrNotFound)
		}
	}
	return run, err
}

// Resolve is like [RunReader.Get], but if retention has deleted the run, it returns
// the last run of its chain.
func (r *RunReader) Resolve(ctx context.Context, id store.RunID) (*store.Run, error) {
	if err := r.replica.Read(ctx); err != nil {
		return nil, err
	}
	return r.findOrLast(id)
}

func (r *RunReader) findOrLast(id store.RunID) (*store.Run, error) {
	run, err := r.Find(id)
	if errors.Is(err, store.ErrNotFound) {
		return r.findLast(id)
	}
	return run, err
}

// findLast returns the last run of the chain that id belongs to, without reading the others.
func (r *RunReader) findLast(id store.RunID) (*store.Run, error) {
	var last store.RunID
	r.replica.View(func(st *store.State) { last = st.ChainEnd(id) })
	if last.IsZero() {
		return nil, store.ErrNotFound
	}
	run, err := r.Find(last)
	if err != nil {
		return nil, err
	}

	// Another run may have the last ID by now, or another chain the first.
	w := run.Waits()
	if w.Origin.IsZero() || id != w.Origin && id.Compare(w.LowestID) < 0 {
		return nil, store.ErrNotFound
	}
	return run, nil
}

// ChangeLatest calls change for run id. If that run has finished or is gone, it calls
// change for the last run of its chain instead. change must return
// [store.ErrNotFound] or [store.ErrConflict] for such a run, after a linearizable read.
func (r *RunReader) ChangeLatest(ctx context.Context, id store.RunID, change func(store.RunID) error) error {
	for {
		err := change(id)
		if !errors.Is(err, store.ErrNotFound) && !errors.Is(err, store.ErrConflict) {
			return err
		}
		run, lookupErr := r.Latest(ctx, id)
		if lookupErr != nil && !errors.Is(lookupErr, store.ErrNotFound) {
			return lookupErr
		}
		if lookupErr != nil || run.ID == id {
			return err
		}
		id = run.ID
	}
}

// LiveSuccessor returns the unfinished run of the chain that id belongs to, or nil.
func (r *RunReader) LiveSuccessor(id store.RunID) (run *store.Run) {
	r.replica.View(func(st *store.State) { run = st.LiveSuccessor(id) })
	return run
}
