package node

import (
	"context"
	"errors"
	"iter"
	"sync"

	"github.com/escapement-go/scheduler/store"
)

// together is how many runs are changed at a time: their commands share entries of the log, and what they read of the disk.
const together = 256

// ChangeMany does the same to each run that a listing yields, many at a time, and returns to how many it was done. A run that has
// changed since it was listed, so that it cannot be done any more, is passed over. The first other error ends it.
func ChangeMany[ID any](ctx context.Context, list iter.Seq2[ID, error], change func(context.Context, ID) error) (done int, err error) {
	var batch []ID
	for id, err := range list {
		if err != nil {
			return done, err
		}
		if batch = append(batch, id); len(batch) < together {
			continue
		}

		n, err := changeBatch(ctx, batch, change)
		if done += n; err != nil {
			return done, err
		}
		batch = batch[:0]
	}
	n, err := changeBatch(ctx, batch, change)
	return done + n, err
}

func changeBatch[ID any](ctx context.Context, batch []ID, change func(context.Context, ID) error) (done int, err error) {
	errs := make([]error, len(batch))
	var changing sync.WaitGroup
	for i, id := range batch {
		changing.Go(func() { errs[i] = change(ctx, id) }) // ends with ctx at the latest
	}
	changing.Wait()

	for _, e := range errs {
		switch {
		case e == nil:
			done++
		case err == nil && !errors.Is(e, store.ErrConflict) && !errors.Is(e, store.ErrNotFound):
			err = e
		}
	}
	return done, err
}

// EndsWithAncestor reports whether a step's parent, or a run above it, is already
// failing or selected for cancellation. Canceling the ancestor lets a compensable
// step finish and be undone; canceling the step itself skips its compensation.
func (r *Runs) EndsWithAncestor(parent store.RunID, selected func(*store.Run) bool) bool {
	for !parent.IsZero() {
		run, err := r.Find(parent)
		if err != nil {
			return false
		}
		if end := run.Becomes(); end.Final() && end != store.Succeeded || selected(run) {
			return true
		}
		if run.Step == nil {
			break
		}
		parent = run.Step.Parent
	}
	return false
}
