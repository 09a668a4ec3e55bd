package workflow

import (
	"context"

	"github.com/escapement-go/scheduler/store"
)

// declareCleanupLocked declares an Undo or Finally step. Steps are normally
// buffered, but it writes the step immediately in two cases:
//
//   - It is the first cleanup step, and nothing else is buffered. Once stored, it
//     survives a crash and keeps a canceled run from finishing before its handler returns.
//   - The handler was canceled. It would not be replayed after a crash, so a
//     buffered step would be lost.
func (f *StepTracker) declareCleanupLocked(ctx context.Context, n store.NewStep, spec *store.Spec) (store.RunID, error) {
	if f.x.Ended() {
		var cancel context.CancelFunc
		ctx, cancel = FinalContext(ctx)
		defer cancel()
	}

	alone := !f.bufferedLocked() && !f.outcomes.dirty
	found, err := f.declareLocked(ctx, n, spec, sequential)
	stopping := (f.x.Ended() || f.interruption != nil) && store.SurvivesCancel(f.batch.steps)
	if err != nil || found.record != nil || !stopping && (!alone || f.wroteCleanup) {
		return found.id, err
	}
	f.wroteCleanup = true
	if err := f.flushLocked(ctx); !isRejection(err) && !f.interruptedLocked(err) {
		return found.id, err
	}
	return found.id, nil // the next flush reports the error, or writes the step without a lease
}

// announceInlineLocked sets [store.Waits].Inline on the run before the first step
// executes inside its handler. If the run is then canceled, the flag makes it wait
// for the handler, which may still declare a compensation for that step.
func (f *StepTracker) announceInlineLocked(ctx context.Context) error {
	if f.usesInline || f.x.Ended() {
		return nil
	}
	if ok, err := f.upgradedLocked(ctx); !ok {
		return err
	}
	err := f.updateWaitsLocked(ctx, store.WaitUpdate{Inline: true})
	f.usesInline = err == nil
	return err
}

// inlineDone notifies [StepTracker.Exit] that an in-handler step has returned.
func (f *StepTracker) inlineDone() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.executing--
	f.inlineReturned.Broadcast()
}

// Exit must be called on the handler's goroutine when the handler returns, panics
// or is suspended. If the attempt was interrupted, Exit waits for inline steps on
// other goroutines, so that cleanup steps cannot overlap them.
func (f *StepTracker) Exit(ctx context.Context, succeeded bool) {
	defer f.verifier.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	for f.executing > 0 && f.x.Ended() {
		f.inlineReturned.Wait()
	}
	if f.stopVerifier != nil && !f.exited {
		close(f.stopVerifier)
	}
	if f.replay != nil {
		f.replay.exit(f.declared, succeeded, f.x.Left() && !f.x.Ended() && len(f.batch.steps) == 0)
	}

	// Finish and Fail are not called for a handler that exited through Leave.
	if f.exited = true; f.x.Left() && !f.misfit && (f.x.Ended() || f.interruption != nil) {
		ctx, cancel := FinalContext(ctx)
		defer cancel()
		if f.discardLocked(); len(f.batch.steps) > 0 {
			_ = f.flushFinalLocked(ctx) // the attempt already has its outcome
		}
	}
}
