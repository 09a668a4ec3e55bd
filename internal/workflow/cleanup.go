package workflow

import (
	"context"

	"github.com/escapement-go/scheduler/store"
)

// declareCleanupLocked declares an Undo or Finally step.
//
// The log accepts cleanup steps from a canceled handler for as long as its run
// is live, and one pending cleanup step keeps it live. The first is therefore
// written immediately, unless that would start or record anything else.
func (f *Flow) declareCleanupLocked(ctx context.Context, n store.NewStep, spec *store.Spec) (store.RunID, error) {
	if f.x.Ended() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), finalWriteTimeout)
		defer cancel()
	}

	alone := !f.bufferedLocked() && !f.outcomes.dirty
	found, err := f.declareLocked(ctx, n, spec, sequential)
	if err != nil || found.record != nil || !alone || f.wroteCleanup {
		return found.id, err
	}
	f.wroteCleanup = true
	if err := f.flushLocked(ctx); !isRejection(err) {
		return found.id, err
	}
	return found.id, nil // the next flush reports the invalid step
}

// executeInline calls an inline function, which [Flow.Exit] may wait for.
func (f *Flow) executeInline(ctx context.Context, in *scope, fn InlineFunc) ([]byte, error) {
	defer func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.executing--
		f.inlineReturned.Broadcast()
	}()
	return callInScope(ctx, in, fn)
}

// Exit is called on the handler's goroutine when the handler has returned,
// panicked or been suspended. If the attempt was interrupted, Exit waits for the
// inline steps on other goroutines, because its report lets cleanup start.
func (f *Flow) Exit(succeeded bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for f.executing > 0 && f.x.Ended() {
		f.inlineReturned.Wait()
	}
	if f.replay != nil {
		f.replay.exit(f.declared, succeeded, f.x.Left() && !f.x.Ended() && len(f.batch.steps) == 0)
	}
}
