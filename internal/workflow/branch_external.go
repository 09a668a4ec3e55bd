package workflow

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

type backgroundWaitKey struct{}

// IsBackgroundWait reports whether a wait with ctx runs beside the branches of a workflow.
// It must then leave their worker slot and their buffered steps alone.
func IsBackgroundWait(ctx context.Context) bool { return ctx.Value(backgroundWaitKey{}) != nil }

// waitExternal is [StepTracker.WaitExternal] for a branch. It awaits the run in the
// background, and records or replays the outcome in the branch's turn.
func (s *branchSet) waitExternal(ctx context.Context, id store.RunID, await ExternalWait) ([]byte, error) {
	s.admitWait(ctx)
	if s.isCanceled(ctx) {
		return nil, context.Cause(ctx)
	}

	t, w := s.tracker, s.newWait(s.wakeups.scopeOf(ctx))
	w.name = externalSubject(id)
	var marker *store.Run
	s.mustWrite(func(logCtx context.Context) (err error) {
		// No step has this name. It only provides the key, and is a storage format.
		name := retryplan.InternalName("turn", w.name)
		name = fmt.Sprintf("%s #%d", name, t.scopes.advance(nil, name, 1))
		s.outcomes.add(w, s.outcomes.baseKey(retryplan.StepID(t.run.ID, name, 0)))
		marker, err = t.findExternalLocked(logCtx, w.name)
		return err
	})

	background, stop := context.WithCancel(context.WithValue(ctx, backgroundWaitKey{}, true))
	defer stop()
	outcome := await
	if marker != nil {
		s.outcomes.finish(w, marker)
		s.outcomes.unlisted = append(s.outcomes.unlisted, w) // a plain goroutine took no turn
	} else {
		s.calls.external[w] = func() {
			value, err := await(background)
			s.calls.post(func() error {
				outcome = func(context.Context) ([]byte, error) { return value, err }
				s.outcomes.offer(w, id, newOutcome(id))
				return nil
			})
		}
	}
	s.park(w)
	delete(s.calls.external, w)
	if w.canceled {
		return nil, context.Cause(ctx)
	}

	value, err := t.awaitExternal(ctx, id, outcome)
	s.mustWrite(func(logCtx context.Context) error {
		if err := s.recordLocked(w); err != nil {
			return err
		}
		return t.flushLocked(logCtx)
	})
	return value, err
}

// findExternalLocked returns the marker that the next wait for subject would replay, or nil.
func (t *StepTracker) findExternalLocked(ctx context.Context, subject string) (*store.Run, error) {
	if !t.mayHaveMarkers() {
		return nil, nil
	}
	failure := failedWaitName(subject, t.scopes.positions[failedWaitCounter(subject)]+1)
	if r, err := t.findMarkerLocked(ctx, failure); r != nil || err != nil {
		return r, err
	}
	return t.findMarkerLocked(ctx, retryplan.InternalName("result", subject))
}
