package workflow

import (
	"context"

	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// An ExternalWait waits for a run outside the workflow, and returns its result.
type ExternalWait func(context.Context) ([]byte, error)

func externalSubject(id store.RunID) string { return "run " + id.String() }

// WaitExternal waits for a run outside this workflow by calling await. It records the
// outcome for replays, because that run may later be retried or deleted. It records
// nothing if the calling handler does not use workflow steps.
func (t *StepTracker) WaitExternal(ctx context.Context, id store.RunID, await ExternalWait) ([]byte, error) {
	switch s, err := t.route(ctx); {
	case err != nil:
		return nil, err
	case s != nil:
		return s.waitExternal(ctx, id, await)
	}

	if t.countDeclared() > 0 { // a handler without steps is no workflow
		t.warnOfDeadline(ctx)
	}
	return t.awaitExternal(ctx, id, await)
}

func (t *StepTracker) awaitExternal(ctx context.Context, id store.RunID, await ExternalWait) (value []byte, err error) {
	var runErr error
	replayed, subject := false, externalSubject(id)
	if t.mayHaveMarkers() {
		err = t.withLock(ctx, func(logCtx context.Context) error {
			waitErr, err := t.replayFailedWaitLocked(logCtx, t.scopes.current(ctx), subject)
			if err != nil {
				return err
			}
			if waitErr != nil {
				t.outcomes.observe(*waitErr)
				replayed, runErr = true, waitErr.err
				return nil
			}
			r, err := t.findMarkerLocked(logCtx, retryplan.InternalName("result", subject))
			if replayed = r != nil; replayed {
				value, err = t.host.Result(logCtx, r)
			}
			return err
		})
	}
	if err == nil && !replayed {
		if err = t.flushBeforeBlocking(ctx); err == nil {
			value, runErr = await(ctx)
			err = t.recordExternal(ctx, id, subject, value, runErr)
		}
	}
	if err != nil {
		return nil, err
	}
	return value, runErr
}

func (t *StepTracker) recordExternal(ctx context.Context, id store.RunID, subject string, value []byte, runErr error) error {
	return t.withLock(ctx, func(logCtx context.Context) error {
		hasSteps := len(t.declared) > 0
		switch {
		case t.attempt.Ended() && hasSteps:
			return runErr // an interruption is not an outcome
		case t.attempt.Ended(), t.batch.full() && !hasSteps: // bounds the memory of ordinary handlers
			return nil
		case runErr != nil && t.canceledBySibling(ctx):
			return nil
		case t.batch.full():
			if err := t.flushLocked(logCtx); err != nil {
				return err
			}
		}

		scope := t.scopes.current(ctx)
		if runErr != nil {
			waitErr, err := t.recordFailedWaitLocked(logCtx, scope, subject, runErr)
			t.observeFailedWaitLocked(waitErr, nil)
			return err
		}
		if scope != nil || t.external[id] { // an inline step records its own result
			return nil
		}
		data, err := t.attempt.Seal(logCtx, value)
		if err == nil && len(data) <= t.host.MaxPayload() { // another cluster may allow more
			t.external.add(id)
			t.addMarkerLocked(retryplan.InternalName("result", subject), data)
		}
		return err
	})
}
