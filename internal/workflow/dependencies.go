package workflow

import (
	"context"

	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// A Dependency is a run outside the workflow that a step needs.
type Dependency struct {
	Run        store.RunID
	WithResult bool // the step's input refers to it
}

// CopyDependency returns a marker that holds the outcome of d for the named step, because
// d.Run may be deleted before the step starts or is retried. Unless the marker exists, it
// calls read. It returns zero if read finds no success to copy, or if the step was stored
// without a marker.
func (t *StepTracker) CopyDependency(ctx context.Context, d Dependency, step *store.Step, read func() (result []byte, ok bool, err error)) (marker store.RunID, err error) {
	name := retryplan.InternalName("need", "run "+d.Run.String())
	if d.WithResult {
		name = retryplan.InternalName("input", "run "+d.Run.String())
	}

	absent := false
	err = t.withLock(ctx, func(logCtx context.Context) error {
		if marker = t.copies[d]; !marker.IsZero() || t.attempt.Ended() {
			return nil
		}
		if t.mayHaveMarkers() {
			if r, err := t.findMarkerLocked(logCtx, name); r != nil || err != nil {
				if r != nil {
					marker = t.noteCopyLocked(d, r.ID)
				}
				return err
			}
		}
		found, err := t.history.find(logCtx, t.history.id(step.Name), step.Name, inserted, retryplan.PolicyOf(step))
		absent = found.record == nil
		return err
	})
	if err != nil || !absent {
		return marker, err
	}

	endCall := t.BeginCall()
	result, ok, err := read()
	if endCall(); err != nil || !ok {
		return marker, t.Check(ctx, err)
	}
	err = t.withLock(ctx, func(logCtx context.Context) (err error) {
		if marker = t.copies[d]; !marker.IsZero() { // by another goroutine
			return nil
		}
		if d.WithResult {
			if result, err = t.attempt.Seal(logCtx, result); err != nil || len(result) > t.host.MaxPayload() {
				return err
			}
		}
		// A cleanup step is stored at once only if nothing else is buffered.
		alone := step.When != store.StepNow && !t.hasBufferedLocked() && !t.outcomes.dirty
		if marker = t.noteCopyLocked(d, t.addMarkerLocked(name, result)); alone || t.batch.full() {
			return t.flushLocked(logCtx)
		}
		return nil
	})
	return marker, err
}

func (t *StepTracker) noteCopyLocked(d Dependency, marker store.RunID) store.RunID {
	if t.copies == nil {
		t.copies = make(map[Dependency]store.RunID)
	}
	t.copies[d] = marker
	return marker
}

// hasCopyLocked reports whether a marker shows that the outside run id has succeeded.
func (t *StepTracker) hasCopyLocked(id store.RunID) bool {
	return !t.copies[Dependency{id, true}].IsZero() || !t.copies[Dependency{id, false}].IsZero()
}
