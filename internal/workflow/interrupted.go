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

// checkInterruptedLocked reports whether a write failed because the attempt is over.
// From then on, no inline function is called.
//
//nolint:contextcheck,nolintlint // reads the attempt's own context; contextcheck reports this at the callers
func (t *StepTracker) checkInterruptedLocked(err error) bool {
	if err == nil || !t.attempt.Ended() && !errors.Is(err, worker.ErrLeaseLost) {
		return false
	}
	t.interruption = cmp.Or(context.Cause(t.attempt.Context()), err)
	return true
}

// flushResultLocked commits the buffered result of a [StepTracker.Inline] call. The
// work is already done, so it tries to do so even if the attempt was interrupted.
func (t *StepTracker) flushResultLocked(ctx context.Context) error {
	err := t.flushLocked(ctx)
	if !t.checkInterruptedLocked(err) || t.batch.hasRunnable() {
		return err
	}
	ctx, cancel := FinalContext(ctx)
	defer cancel()
	return t.flushWithoutLeaseLocked(ctx, t.flushLocked(ctx))
}

func (t *StepTracker) flushFinalLocked(ctx context.Context) error {
	t.finalWrite = true
	defer func() { t.finalWrite = false }()
	err := t.flushLocked(ctx)
	if t.checkInterruptedLocked(err) && t.exited { // not earlier, since cleanup steps may start immediately
		_ = t.flushWithoutLeaseLocked(ctx, err) // fails if another attempt has taken over
	}
	return err
}

// flushWithoutLeaseLocked saves what it can after a flush failed because the lease was
// lost. From [store.Level2] on, the store still accepts cleanup steps and successful
// [StepTracker.Inline] results from the last attempt of a canceled or timed-out run.
// This method writes those, and returns nil on success. It returns flushErr, the error
// of the failed flush, if the lease was not the cause or there is nothing to write.
func (t *StepTracker) flushWithoutLeaseLocked(ctx context.Context, flushErr error) error {
	if !errors.Is(flushErr, worker.ErrLeaseLost) || !t.level.AtLevel(store.Level2) {
		return flushErr
	}
	if err := t.resolveUnknownWriteLocked(ctx); err != nil {
		return err
	}
	t.publisher.pending = nil
	if t.discardLocked(); len(t.batch.steps) == 0 {
		return flushErr
	}

	t.withoutLease = true
	defer func() { t.withoutLease = false }()
	return t.flushLocked(ctx)
}

// resolveUnknownWriteLocked finds out whether an unacknowledged write of new steps was
// committed, and updates t.batch to match. It is used after the attempt has lost its
// lease, when the write can no longer be resent.
func (t *StepTracker) resolveUnknownWriteLocked(ctx context.Context) error {
	b := &t.batch
	if b.sent == 0 || store.SurvivesCancel(b.steps[:b.sent]) {
		return nil
	}
	err := t.log.CatchUp(ctx)
	if err == nil {
		_, err = t.log.Step(ctx, b.steps[0].Run.ID)
	}
	switch {
	case err == nil:
		b.commit(b.sent)
	case errors.Is(err, store.ErrNotFound):
		b.steps, b.sent, b.early = slices.Clone(b.steps), 0, nil // the log may still read the original
	default:
		return err
	}
	return nil
}
