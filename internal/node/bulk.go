package node

import (
	"context"
	"errors"
	"iter"
	"sync"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
)

// bulkConcurrency is the number of runs changed at once, so that they share log
// entries and disk reads.
const bulkConcurrency = 256

// ChangeMany calls change for the runs of each batch concurrently, one batch after the
// other, and returns the number that succeeded. It skips runs that conflict or no longer
// exist, and stops at any other error.
func ChangeMany[ID any](ctx context.Context, batches iter.Seq2[[]ID, error], change func(context.Context, ID) error) (done int, err error) {
	for batch, err := range batches {
		if err != nil {
			return done, err
		}
		n, err := ChangeBatch(ctx, batch, change)
		if done += n; err != nil {
			return done, err
		}
	}
	return done, nil
}

// ChangeBatch is [ChangeMany] for one batch.
func ChangeBatch[ID any](ctx context.Context, batch []ID, change func(context.Context, ID) error) (done int, err error) {
	errs := make([]error, len(batch))
	var changing sync.WaitGroup
	for i, id := range batch {
		changing.Go(func() { errs[i] = change(ctx, id) })
	}
	changing.Wait()

	for i, e := range errs {
		if err == nil && errors.Is(e, cluster.ErrOverloaded) {
			// The batch itself can cause this, because each retry carries a whole run.
			e = change(ctx, batch[i])
		}
		switch {
		case e == nil:
			done++
		case err == nil && !errors.Is(e, store.ErrConflict) && !errors.Is(e, store.ErrNotFound):
			err = e
		}
	}
	return done, err
}

// EndsWithAncestor reports whether a bulk cancel can skip a workflow step because
// an enclosing workflow will end the step. That is so if parent, or one of its
// ancestors, is already failing or is selected for cancellation.
//
// Skipping is safer: canceling the workflow lets the step finish and then be
// compensated, whereas canceling the step directly would omit its compensation.
func (r *RunService) EndsWithAncestor(parent store.RunID, selected func(*store.Run) bool) bool {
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
