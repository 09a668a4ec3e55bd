package workflow

import (
	"cmp"
	"context"

	"github.com/escapement-go/scheduler/store"
)

// SuspendUntilFinished returns the records of the given steps once all have finished,
// successfully or not. If a step is unfinished, the behavior depends on the goroutine:
//   - On the handler's, the call suspends the run immediately and never returns.
//   - On any other, the call blocks, because it cannot suspend the run from there.
//
// Unlike [StepTracker.Wait], it does not mark a failed step as seen by the handler.
// That mark affects which steps a retry repeats; see [stepFailureTracker].
func (t *StepTracker) SuspendUntilFinished(ctx context.Context, ids []store.RunID) (runs []*store.Run, err error) {
	var unfinished []store.RunID
	err = t.withLock(ctx, func(logCtx context.Context) (err error) {
		if runs, err = t.readStepsLocked(logCtx, ids); err != nil {
			return err
		}
		for _, r := range runs {
			if !r.State.Final() && len(unfinished) < store.MaxNeeds {
				unfinished = append(unfinished, r.ID)
			}
		}
		return t.flushLocked(logCtx)
	})
	if err != nil || len(unfinished) == 0 {
		return runs, err
	}
	if t.attempt.OnOwnGoroutine() {
		t.attempt.Leave(nil, unfinished...)
	}

	// Middleware has moved the handler to a goroutine that cannot suspend the run.
	if err := t.goroutines.join(); err != nil {
		return nil, err
	}
	for i := range runs {
		if finished, err := t.block(ctx, runs[i:i+1]); !finished {
			return nil, cmp.Or(err, context.Cause(ctx))
		}
	}
	return runs, nil
}
