package workflow

import (
	"context"

	"github.com/escapement-go/scheduler/store"
)

// declareCleanupLocked declares a cleanup (Undo or Finally) step. New steps normally
// wait in a buffer, which a crash loses. It stores the step at once in two cases:
//
//   - This is the attempt's first cleanup step. When a run has a stored cleanup
//     step, cancellation waits for the handler to return. The early write happens
//     only if the buffer was empty, since a write would let buffered steps start.
//   - The handler was canceled. It will not run again after a crash, so nothing
//     would declare the step a second time.
func (t *StepTracker) declareCleanupLocked(ctx context.Context, n store.NewStep, spec *store.Spec) (store.RunID, error) {
	if t.attempt.Ended() {
		var cancel context.CancelFunc
		ctx, cancel = FinalContext(ctx)
		defer cancel()
	}

	bufferWasEmpty := !t.hasBufferedLocked() && !t.outcomes.dirty
	found, err := t.declareLocked(ctx, n, spec, sequential)
	stopping := (t.attempt.Ended() || t.interruption != nil) && store.SurvivesCancel(t.batch.steps)
	if err != nil || found.record != nil || !stopping && (!bufferWasEmpty || t.wroteCleanup) {
		return found.id, err
	}
	t.wroteCleanup = true
	if err := t.flushLocked(ctx); !isRejection(err) && !t.checkInterruptedLocked(err) {
		return found.id, err
	}
	return found.id, nil // the next flush reports the error, or writes the step without a lease
}

// markUsesInlineLocked records that the workflow runs steps inside its own handler.
// Call it before the first such step. It makes cancellation wait for the handler to
// return, since the handler may still add an Undo step to revert the step in progress.
func (t *StepTracker) markUsesInlineLocked(ctx context.Context) error {
	if t.usesInline || t.attempt.Ended() {
		return nil
	}
	if ok, err := t.atLevel2Locked(ctx); !ok {
		return err
	}
	err := t.updateWaitsLocked(ctx, store.WaitUpdate{Inline: true})
	t.usesInline = err == nil
	return err
}

func (t *StepTracker) inlineDone() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.executing--
	t.inlineReturned.Broadcast()
}

// Exit ends step tracking for an attempt. Call it on the handler's goroutine when the
// handler returns, panics or is suspended. If the attempt was interrupted, Exit waits
// for steps that the handler runs on other goroutines, so cleanup cannot overlap them.
func (t *StepTracker) Exit(ctx context.Context, succeeded bool) {
	defer t.validator.Wait()
	t.mu.Lock()
	defer t.mu.Unlock()
	for t.executing > 0 && t.attempt.Ended() {
		t.inlineReturned.Wait()
	}
	if t.stopValidator != nil && !t.exited {
		close(t.stopValidator)
	}
	if t.replay != nil {
		t.replay.exit(t.declared, succeeded, t.attempt.Left() && !t.attempt.Ended() && len(t.batch.steps) == 0)
	}

	// Finish and Fail are not called for a handler that exited through Leave.
	if t.exited = true; t.attempt.Left() && !t.mismatch && (t.attempt.Ended() || t.interruption != nil) {
		ctx, cancel := FinalContext(ctx)
		defer cancel()
		if t.discardLocked(); len(t.batch.steps) > 0 {
			_ = t.flushFinalLocked(ctx) // the attempt already has its outcome
		}
	}
}
