package workflow

import (
	"cmp"
	"context"

	"github.com/escapement-go/scheduler/store"
)

// SuspendUntilFinished returns the records of the given steps if all have finished,
// successfully or not. Otherwise it suspends the run immediately and does not
// return. On a goroutine other than the handler's own, it blocks instead.
//
// Unlike [StepTracker.Wait], it does not mark failed steps as seen by the handler.
func (f *StepTracker) SuspendUntilFinished(ctx context.Context, ids []store.RunID) (runs []*store.Run, err error) {
	var unfinished []store.RunID
	err = f.locked(ctx, func(op context.Context) (err error) {
		if runs, err = f.recordsLocked(op, ids); err != nil {
			return err
		}
		for _, r := range runs {
			if !r.State.Final() && len(unfinished) < store.MaxNeeds {
				unfinished = append(unfinished, r.ID)
			}
		}
		return f.flushLocked(op)
	})
	if err != nil || len(unfinished) == 0 {
		return runs, err
	}
	if f.x.OnOwnGoroutine() {
		f.x.Leave(nil, unfinished...)
	}

	// Middleware has moved the handler to a goroutine that cannot suspend the run.
	for i := range runs {
		if finished, err := f.block(ctx, runs[i:i+1]); !finished {
			return nil, cmp.Or(err, context.Cause(ctx))
		}
	}
	return runs, nil
}
