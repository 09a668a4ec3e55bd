package workflow

import (
	"context"

	"github.com/escapement-go/scheduler/store"
)

// WaitExternal calls await to wait for a run outside this workflow. It records
// the outcome for replays, because that run may later be retried or deleted.
// Nothing is written for a handler that has no steps.
func (f *StepTracker) WaitExternal(ctx context.Context, id store.RunID, await func() ([]byte, error)) (value []byte, err error) {
	var failed error
	replayed, subject := false, "run "+id.String()
	if f.history.total > 0 {
		err = f.locked(ctx, func(op context.Context) error {
			missed, err := f.replayFailedWaitLocked(op, f.scopes.of(ctx), subject)
			if err != nil {
				return err
			}
			if missed != nil {
				f.outcomes.observe(*missed)
				replayed, failed = true, missed.err
				return nil
			}
			r, err := f.findMarkerLocked(op, internalName("result", subject))
			if replayed = r != nil; replayed {
				value, err = f.host.Result(op, r)
			}
			return err
		})
	}
	if err == nil && !replayed {
		if err = f.beforeBlocking(ctx); err == nil {
			value, failed = await()
			err = f.recordExternal(ctx, id, subject, value, failed)
		}
	}
	if err != nil {
		return nil, err
	}
	return value, failed
}

func (f *StepTracker) recordExternal(ctx context.Context, id store.RunID, subject string, value []byte, failed error) error {
	return f.locked(ctx, func(op context.Context) error {
		hasSteps := len(f.declared) > 0
		switch {
		case f.x.Ended() && hasSteps:
			return failed // an interruption is not an outcome
		case f.x.Ended(), f.batch.full() && !hasSteps: // bounds the memory of ordinary handlers
			return nil
		case failed != nil && f.canceledByPeer(ctx):
			return nil
		case f.batch.full():
			if err := f.flushLocked(op); err != nil {
				return err
			}
		}

		in := f.scopes.of(ctx)
		if failed != nil {
			missed, err := f.recordFailedWaitLocked(op, in, subject, failed)
			f.giveUpLocked(missed, nil)
			return err
		}
		if in != nil || f.external[id] { // an inline step records its own result
			return nil
		}
		data, err := f.x.Seal(op, value)
		if err == nil && len(data) <= f.host.MaxPayload() { // another cluster may allow more
			f.external.add(id)
			f.addMarkerLocked(internalName("result", subject), data)
		}
		return err
	})
}
