package workflow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// finalWriteTimeout limits the writes after a handler has returned. They do not
// use the handler's context, which may already be canceled.
const finalWriteTimeout = 10 * time.Second

// FinalContext returns the context for the last writes of an attempt.
func FinalContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), finalWriteTimeout)
}

// A NonRetryableError is a handler error caused by a failure already stored in the
// workflow's history. Another attempt would replay the same failure, so the run is
// not retried automatically.
type NonRetryableError struct {
	err  error
	text string
}

func (e *NonRetryableError) Error() string { return e.text }
func (e *NonRetryableError) Unwrap() error { return e.err }

// Follow makes the result of step id the workflow's own result. It does not wait for
// the step. It returns the step's record and error if the step has finished, and
// (nil, nil) if not.
func (t *StepTracker) Follow(ctx context.Context, id store.RunID) (r *store.Run, err error) {
	err = t.withLock(ctx, func(logCtx context.Context) (err error) {
		if err := t.enableValidationLocked(logCtx, id); err != nil {
			return err
		}
		result := store.NewStep{Step: store.Step{Needs: []store.RunID{id}}}
		if err := t.bindNeedsLocked(logCtx, &result); err != nil {
			return err
		}
		if id, t.follows = result.Step.Needs[0], true; !t.batch.has(id) {
			r, err = t.log.Step(logCtx, id)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	t.attempt.Follow(id, r != nil && r.State == store.Succeeded)
	if r == nil || !r.State.Final() {
		return nil, nil
	}
	return r, t.observe(ctx, r)
}

// Finish completes the attempt after the handler has returned err, and returns the
// error to report. If next is not nil, a successful run continues as the new run next.
func (t *StepTracker) Finish(ctx context.Context, err error, next *store.Continuation) error {
	ctx, cancel := FinalContext(ctx)
	defer cancel()
	t.mu.Lock() // the handler may have left goroutines behind
	defer t.mu.Unlock()

	err = t.guardOutcomeLocked(ctx, err)
	if t.isAbandoned() {
		return t.finishAbandoned()
	}
	if err == nil && t.abortErr == nil {
		err = t.closeGuardsLocked(ctx)
	}
	switch {
	case t.mismatch:
		return t.abortErr
	case err == nil && t.abortErr == nil:
		if err = t.succeedLocked(ctx, next); isMisuse(t.NoteMisuse(err)) {
			t.recordMisuseLocked(ctx)
		}
		return err
	case err == nil || !t.attempt.Ended():
		err = cmp.Or(t.abortErr, err)
	}

	wrapped := t.outcomes.wrappedBy(err)
	if _, ofBranches := errors.AsType[branchMisuseError](err); ofBranches || len(wrapped) == 0 {
		t.recordMisuseLocked(ctx)
	}
	causes := wrapped
	if len(causes) == 0 {
		causes = t.outcomes.quotedBy(fmt.Sprint(err))
	}
	dropped := t.discardLocked()

	// If an earlier inline step returned the same sentinel, err may or may not come
	// from it. Replay the handler to find out: replayed errors are distinct values.
	ambiguous := len(wrapped) > 0 && !slices.ContainsFunc(wrapped, func(i int) bool {
		return !t.outcomes.failures[i].original || dropped[t.outcomes.failures[i].steps[0].id]
	}) && !t.attempt.Ended() && t.attempt.OnOwnGoroutine()
	if !ambiguous {
		t.outcomes.selectCauses(causes, dropped, t.inheritance.inherited, t.history.replaying())
	}
	final := t.outcomes.finalize(err, wrapped, dropped)
	t.cancelIfLastAttemptLocked(final)
	t.publishBeforeFailingLocked(final)
	if flushErr := t.flushFinalLocked(ctx); flushErr != nil {
		// Do not wrap err: if it is permanent, no further attempt would write the
		// cleanup steps.
		return fmt.Errorf("%w; the handler had failed: %v", flushErr, err)
	}
	if ambiguous {
		t.attempt.Leave(nil, t.outcomes.failures[wrapped[0]].steps[0].id)
	}
	return final
}

// finalize prevents pointless retries of a handler that failed with err. If err wraps
// a stored step failure, another attempt would only replay that failure. The result is
// then a [NonRetryableError] that names the failed steps. Otherwise the result is err.
//
// wrapped holds the indexes in t.failures of the failures that err wraps. dropped
// holds the steps that were discarded without being stored.
func (t *stepFailureTracker) finalize(err error, wrapped []int, dropped lazySet[store.RunID]) error {
	var recorded int
	var renames []string
	for _, i := range wrapped {
		if f := t.failures[i]; !f.original && !dropped[f.steps[0].id] {
			recorded++
			if old := f.err.Error(); f.text != "" && old != "" {
				renames = append(renames, old, f.text)
			}
		}
	}
	if recorded == 0 {
		return err
	}

	text := strings.NewReplacer(renames...).Replace(err.Error())
	if recorded > 1 { // listings show only the first line of joined errors
		text = strings.ReplaceAll(text, "\n", "; ")
	}
	return worker.Permanent(&NonRetryableError{err, text})
}

// IsNonRetryable reports whether err wraps a [NonRetryableError].
func IsNonRetryable(err error) bool {
	_, ok := errors.AsType[*NonRetryableError](err)
	return ok
}

// Fail completes an attempt whose handler did not return, as after a panic. Some steps
// may still be buffered in memory. Fail commits the cleanup steps among them, and the
// results of [StepTracker.Inline] calls. The other buffered steps never start.
func (t *StepTracker) Fail(ctx context.Context) error {
	ctx, cancel := FinalContext(ctx)
	defer cancel()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.mismatch || t.isAbandoned() {
		return nil
	}
	t.recordMisuseLocked(ctx)
	t.outcomes.selectCauses(nil, t.discardLocked(), t.inheritance.inherited, t.attempt.Ended() || t.history.replaying())
	return t.flushFinalLocked(ctx)
}

func (t *StepTracker) discardLocked() lazySet[store.RunID] {
	if t.batch.sent == 0 {
		t.signals.discard()
	}
	if t.attempt.Ended() {
		t.publisher.pending = nil
	}
	t.batch.keepsNested = t.draining && !t.attempt.Ended() && t.interruption == nil
	t.dropHeldCleanupLocked()
	dropped := t.batch.discard()
	t.order.withLog(func(l *releaseLog) { l.retract(dropped) })
	if t.progress != nil {
		t.progress.retract(dropped)
	}
	return dropped
}

func (t *StepTracker) succeedLocked(ctx context.Context, next *store.Continuation) error {
	if len(t.declared) == 0 {
		t.batch.discard() // outcomes of other runs, which no step depends on
	}
	if err := t.storeFinalInputsLocked(ctx); err != nil {
		return err
	}
	t.releaseHeldLocked()
	t.batch.next, t.publisher.due = next, true
	if err := t.flushFinalLocked(ctx); err != nil {
		return err
	}
	if err := t.releaseUnreadLocked(ctx); err != nil {
		return err
	}
	if t.validator.started() { // signals that still await validation would be accepted unchecked
		if err := t.validateSignalsLocked(ctx); err != nil {
			return err
		}
	}
	if t.history.total == 0 && len(t.idleTimers) == 0 {
		return nil
	}
	return t.cancelUnusedLocked(ctx)
}

// cancelUnusedLocked cancels the steps that the handler's code no longer declares,
// and the timers that nothing waits for.
func (t *StepTracker) cancelUnusedLocked(ctx context.Context) error {
	if err := t.history.catchUp(ctx); err != nil {
		return err
	}
	for after := uint32(0); ; {
		live, last, err := t.log.Live(ctx, after)
		if err != nil {
			return err
		}
		live = slices.DeleteFunc(live, func(id store.RunID) bool { return t.declared[id] != "" && !t.idleTimers[id] })

		// An empty command verifies the lease, which proves that none of these
		// steps belongs to a later attempt.
		if len(live) > 0 {
			if _, err := t.log.Add(ctx, &store.AddSteps{Run: t.run.ID, Fence: t.attempt.Fence(), Before: t.batch.written}); err != nil {
				return err
			}
		}
		for _, id := range live {
			if err := t.log.Cancel(ctx, id); err != nil {
				return err
			}
		}
		if after = last; last == 0 {
			return nil
		}
	}
}
