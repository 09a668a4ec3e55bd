package workflow

import (
	"bytes"
	"context"

	"github.com/escapement-go/scheduler/store"
)

// A queryableStatePublisher tracks the queryable state that a handler publishes during one attempt.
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
func (f *StepTracker) Publish(ctx context.Context, value []byte) error {
	if err := f.RequireLevel2(ctx, "Publish"); err != nil {
		return err
	}
	return f.locked(ctx, func(op context.Context) error {
		p, earlier := &f.publisher, f.run.Published()
		p.calls++
		repeated := earlier != nil && p.calls <= earlier.Seq && f.history.total > 0 && f.batch.written == f.history.total && f.executing == 0
		if repeated && f.history.generation == 0 && f.history.replaying() {
			return nil
		}

		p.pending = &store.Published{Value: value, Seq: p.calls}
		if repeated && p.calls < earlier.Seq {
			return nil
		}
		return f.flushPublishedLocked(op)
	})
}

func (f *StepTracker) flushPublishedLocked(ctx context.Context) error {
	p := &f.publisher
	next := p.pending
	if next == nil {
		return nil
	}
	p.pending = nil
	if earlier := f.run.Published(); p.stored == nil && earlier != nil {
		p.stored = earlier.Value
	}
	if bytes.Equal(next.Value, p.stored) {
		return nil
	}

	_, err := f.sendLocked(ctx, &store.AddSteps{Run: f.run.ID, Fence: f.x.Fence(), Publish: next})
	if err == nil {
		p.stored = next.Value
	}
	return err
}
