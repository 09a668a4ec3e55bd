package workflow

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A run can be canceled between an inline step's effect and the declaration of
// its compensation. Its handler may therefore still record inline results and
// cleanup steps, even if the run has finished. It starts nothing else.

// interruptedLocked reports whether a write failed because the attempt is over.
// From then on, no inline function is called.
//
//nolint:contextcheck,nolintlint // reads the attempt's own context; contextcheck reports this at the callers
func (f *StepTracker) interruptedLocked(err error) bool {
	if err == nil || !f.x.Ended() && !errors.Is(err, worker.ErrLeaseLost) {
		return false
	}
	f.interruption = cmp.Or(context.Cause(f.x.Context()), err)
	return true
}

// flushResultLocked commits the result of a step that ran inside the handler.
func (f *StepTracker) flushResultLocked(ctx context.Context) error {
	err := f.flushLocked(ctx)
	if !f.interruptedLocked(err) || f.batch.hasDeclared() {
		return err
	}
	ctx, cancel := FinalContext(ctx)
	defer cancel()
	return f.salvageLocked(ctx, f.flushLocked(ctx))
}

// flushFinalLocked commits the buffered steps of an attempt that is ending.
func (f *StepTracker) flushFinalLocked(ctx context.Context) error {
	err := f.flushLocked(ctx)
	if f.interruptedLocked(err) && f.exited { // not earlier, since cleanup steps may start immediately
		_ = f.salvageLocked(ctx, err) // fails if another attempt has taken over
	}
	return err
}

// salvageLocked recovers from a flush that failed because the lease was lost. It
// writes the steps that are still accepted without a lease: cleanup steps and the
// results of inline steps. Any other flushErr is returned unchanged.
func (f *StepTracker) salvageLocked(ctx context.Context, flushErr error) error {
	if !errors.Is(flushErr, worker.ErrLeaseLost) || f.level < store.Level2 {
		return flushErr
	}
	if err := f.settleSentLocked(ctx); err != nil {
		return err
	}
	if f.discardLocked(); len(f.batch.steps) == 0 {
		return flushErr
	}

	f.late = true
	defer func() { f.late = false }()
	return f.flushLocked(ctx)
}

// settleSentLocked resolves a write of steps whose outcome is unknown, after the
// lease was lost. Resending would require the lease, so it looks up whether the
// steps were committed and updates the buffer to match.
func (f *StepTracker) settleSentLocked(ctx context.Context) error {
	b := &f.batch
	if b.sent == 0 || store.SurvivesCancel(b.steps[:b.sent]) {
		return nil
	}
	err := f.log.CatchUp(ctx)
	if err == nil {
		_, err = f.log.Step(ctx, b.steps[0].Run.ID)
	}
	switch {
	case err == nil:
		b.commit(b.sent)
	case errors.Is(err, store.ErrNotFound):
		b.steps, b.sent = slices.Clone(b.steps), 0 // the log may still read the original
	default:
		return err
	}
	return nil
}
