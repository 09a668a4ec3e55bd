package workflow

import (
	"context"

	"github.com/escapement-go/scheduler/store"
)

// declareCleanupLocked declares a cleanup (Undo or Finally) step. Unlike other steps,
// it may be stored immediately rather than buffered.
func (t *StepTracker) declareCleanupLocked(ctx context.Context, n store.NewStep, spec *store.Spec, plain []byte) (store.RunID, error) {
	if t.attempt.Ended() {
		var cancel context.CancelFunc
		ctx, cancel = FinalContext(ctx)
		defer cancel()
	}

	// Store the attempt's first cleanup step at once, so that it survives a crash and
	// makes a canceled run wait for its handler to return. Do so only if nothing else
	// is buffered: a flush stores all buffered steps, and stored steps may start.
	bufferWasEmpty := !t.hasBufferedLocked() && !t.outcomes.dirty
	if err := t.markDeferredLocked(ctx, &n); err != nil {
		return store.RunID{}, err
	}
	found, err := t.declareLocked(ctx, n, spec, sequential, plain)
	if err == nil {
		err = t.storeDeferredLocked(ctx)
	}
	if err == nil && n.Step.When == store.StepFinally && t.run.Spec.PauseOnFailure > 0 {
		t.outcomes.noteFinally(found.id)
	}
	if t.holdsCleanupLocked() {
		return found.id, err
	}

	// Also store the step at once if the handler was canceled. That handler is not
	// replayed after a crash, so a buffered step would be lost.
	stopping := (t.attempt.Ended() || t.interruption != nil) && store.SurvivesCancel(t.batch.steps)
	urgent := !t.wroteCleanup || isDeferred(&n.Step) // no write follows a suspension
	if err != nil || found.record != nil || !stopping && (!bufferWasEmpty || !urgent) {
		return found.id, err
	}
	t.wroteCleanup = true
	if err := t.flushLocked(ctx); !isRejection(err) && !t.checkInterruptedLocked(err) {
		return found.id, err
	}
	return found.id, nil // the next flush reports the error, or writes the step without a lease
}

// keepCleanupOrder gives step the place in the cleanup of previous, the execution that
// it repeats, if any. That matters after a pause on failure, when the other cleanup
// steps still exist under their original numbers.
func (t *StepTracker) keepCleanupOrder(step *store.Step, previous *store.Run) {
	if previous != nil && t.run.Spec.PauseOnFailure > 0 && (step.When != store.StepNow || step.UndoWithParent) {
		step.More = step.More.Clone()
		step.More.Order = previous.Step.CleanupOrder()
	}
}

// markUsesInlineLocked records that the workflow runs steps inside its own handler.
// Call it before the first such step.
func (t *StepTracker) markUsesInlineLocked(ctx context.Context) error {
	if t.usesInline || t.attempt.Ended() {
		return nil
	}
	if ok, err := t.atLevel2Locked(ctx); !ok {
		return err
	}
	// With this flag, a canceled run waits for its handler to return. The handler may
	// still need to declare an Undo step for the work in progress.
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

// Exit must be called on the handler's goroutine when the handler returns, panics or
// is suspended. If the attempt was interrupted, Exit waits for steps that the handler
// runs on other goroutines, so that cleanup steps cannot overlap them.
func (t *StepTracker) Exit(ctx context.Context, succeeded bool) {
	defer t.validator.wait()
	t.mu.Lock()
	defer t.mu.Unlock()
	for t.executing > 0 && (t.attempt.Ended() || t.isAbandoned()) {
		t.inlineReturned.Wait()
	}
	t.cancelAbandoned()
	t.validator.stop()
	if t.replay != nil {
		t.replay.exit(t.declared, succeeded, t.attempt.Left() && !t.attempt.Ended() && len(t.batch.steps) == 0)
	}

	// Finish and Fail are not called for a handler that exited through Leave.
	t.exited = true
	interrupted := t.attempt.Left() && (t.attempt.Ended() || t.interruption != nil)
	if (interrupted || t.isAbandoned()) && !t.mismatch {
		ctx, cancel := FinalContext(ctx)
		defer cancel()
		t.storeKeptWorkLocked(ctx)
	}
}

// storeKeptWorkLocked stores the buffered inline results and cleanup steps, and drops the rest.
func (t *StepTracker) storeKeptWorkLocked(ctx context.Context) {
	t.discardLocked()
	if len(t.batch.steps) > 0 {
		_ = t.flushFinalLocked(ctx) // the attempt already has its outcome
	}
}
