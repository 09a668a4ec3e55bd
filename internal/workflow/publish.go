package workflow

import (
	"bytes"
	"context"

	"github.com/escapement-go/scheduler/store"
)

type queryableStatePublisher struct {
	calls   uint64
	stored  []byte           // the last value that this attempt wrote
	pending *store.Published // to be written with the next flush
}

// Publish stores value as the workflow's state for clients to query.
//
// A replay repeats earlier Publish calls, which must not overwrite a newer value. A
// call that is known to be outdated is skipped. If that is uncertain, the write is
// deferred until the handler blocks or executes a new step.
func (t *StepTracker) Publish(ctx context.Context, value []byte) error {
	if err := t.RequireLevel2(ctx, "Publish"); err != nil {
		return err
	}
	return t.withLock(ctx, func(logCtx context.Context) error {
		p, earlier := &t.publisher, t.run.Published()
		p.calls++
		repeated := earlier != nil && p.calls <= earlier.Seq && t.history.total > 0 && t.batch.written == t.history.total && t.executing == 0
		if repeated && t.history.generation == 0 && t.history.replaying() {
			return nil
		}

		p.pending = &store.Published{Value: value, Seq: p.calls}
		if repeated && p.calls < earlier.Seq {
			return nil
		}
		return t.flushPublishedLocked(logCtx)
	})
}

func (t *StepTracker) flushPublishedLocked(ctx context.Context) error {
	p := &t.publisher
	next := p.pending
	if next == nil {
		return nil
	}
	p.pending = nil
	if earlier := t.run.Published(); p.stored == nil && earlier != nil {
		p.stored = earlier.Value
	}
	if bytes.Equal(next.Value, p.stored) {
		return nil
	}

	_, err := t.sendLocked(ctx, &store.AddSteps{Run: t.run.ID, Fence: t.attempt.Fence(), Publish: next})
	if err == nil {
		p.stored = next.Value
	}
	return err
}
