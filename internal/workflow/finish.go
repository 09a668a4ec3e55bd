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

// Follow makes the workflow use the result of step id as its own result. If the
// step has finished, Follow returns the step's record and error. Otherwise it
// returns nil without waiting.
func (f *StepTracker) Follow(ctx context.Context, id store.RunID) (r *store.Run, err error) {
	err = f.locked(ctx, func(op context.Context) (err error) {
		if err := f.guardLocked(op, id); err != nil {
			return err
		}
		result := store.NewStep{Step: store.Step{Needs: []store.RunID{id}}}
		if err := f.bindNeedsLocked(op, &result); err != nil {
			return err
		}
		if id, f.follows = result.Step.Needs[0], true; !f.batch.has(id) {
			r, err = f.log.Step(op, id)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	f.x.Follow(id, r != nil && r.State == store.Succeeded)
	if r == nil || !r.State.Final() {
		return nil, nil
	}
	return r, f.deliver(ctx, r)
}

// Finish completes the attempt after the handler has returned err, and returns
// the error to report. If next is not nil, the run continues as that new run.
func (f *StepTracker) Finish(ctx context.Context, err error, next *store.Continuation) error {
	ctx, cancel := FinalContext(ctx)
	defer cancel()
	f.mu.Lock() // the handler may have left goroutines behind
	defer f.mu.Unlock()

	switch {
	case f.misfit:
		return f.aborted
	case err == nil && f.aborted == nil:
		return f.succeedLocked(ctx, next)
	case err == nil || !f.x.Ended():
		err = cmp.Or(f.aborted, err)
	}

	wrapped := f.outcomes.wrappedBy(err)
	causes := wrapped
	if len(causes) == 0 {
		causes = f.outcomes.quotedBy(fmt.Sprint(err))
	}
	dropped := f.discardLocked()

	// If an earlier inline step returned the same sentinel, err may or may not come
	// from it. Replay the handler to find out: replayed errors are distinct values.
	ambiguous := len(wrapped) > 0 && !slices.ContainsFunc(wrapped, func(i int) bool {
		return !f.outcomes.failures[i].original || dropped[f.outcomes.failures[i].steps[0].id]
	}) && !f.x.Ended() && f.x.OnOwnGoroutine()
	if !ambiguous {
		f.outcomes.blame(causes, dropped, f.history.replaying())
	}
	if lost := f.flushFinalLocked(ctx); lost != nil {
		// Do not wrap err: if it is permanent, no further attempt would write the
		// cleanup steps.
		return fmt.Errorf("%w; the handler had failed: %v", lost, err)
	}
	if ambiguous {
		f.x.Leave(nil, f.outcomes.failures[wrapped[0]].steps[0].id)
	}
	return f.outcomes.finalize(err, wrapped, dropped)
}

// finalize makes err permanent if it wraps a stored step failure, and rewrites
// its message to name the failed steps.
func (o *failureTracker) finalize(err error, wrapped []int, dropped lazySet[store.RunID]) error {
	var recorded int
	var renames []string
	for _, i := range wrapped {
		if f := o.failures[i]; !f.original && !dropped[f.steps[0].id] {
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

// IsFinal reports whether err wraps a [NonRetryableError].
func IsFinal(err error) bool {
	_, ok := errors.AsType[*NonRetryableError](err)
	return ok
}

// Fail completes an attempt whose handler did not return, as after a panic. It
// writes inline results and cleanup steps. Other buffered steps never start.
func (f *StepTracker) Fail(ctx context.Context) error {
	ctx, cancel := FinalContext(ctx)
	defer cancel()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.misfit {
		return nil
	}
	f.outcomes.blame(nil, f.discardLocked(), f.x.Ended() || f.history.replaying())
	return f.flushFinalLocked(ctx)
}

func (f *StepTracker) discardLocked() lazySet[store.RunID] {
	if f.batch.sent == 0 {
		f.signals.withdrawing, f.signals.rejecting = nil, nil
	}
	f.publisher.pending = nil
	return f.batch.discard()
}

func (f *StepTracker) succeedLocked(ctx context.Context, next *store.Continuation) error {
	if len(f.declared) == 0 {
		f.batch.discard() // outcomes of other runs, which no step depends on
	}
	f.batch.next = next
	if err := f.flushFinalLocked(ctx); err != nil {
		return err
	}
	if err := f.releaseUnreadLocked(ctx); err != nil {
		return err
	}
	if f.stopVerifier != nil { // signals that still await validation would be accepted unchecked
		if err := f.verifyHeldLocked(ctx); err != nil {
			return err
		}
	}
	if f.history.total == 0 && len(f.idleTimers) == 0 {
		return nil
	}
	return f.cancelUnusedLocked(ctx)
}

// cancelUnusedLocked cancels the steps that the handler's code no longer declares,
// and the timers that nothing waits for.
func (f *StepTracker) cancelUnusedLocked(ctx context.Context) error {
	if err := f.history.catchUp(ctx); err != nil {
		return err
	}
	for after := uint32(0); ; {
		live, last, err := f.log.Live(ctx, after)
		if err != nil {
			return err
		}
		live = slices.DeleteFunc(live, func(id store.RunID) bool { return f.declared[id] != "" && !f.idleTimers[id] })

		// An empty command verifies the lease, which proves that none of these
		// steps belongs to a later attempt.
		if len(live) > 0 {
			if _, err := f.log.Add(ctx, &store.AddSteps{Run: f.run.ID, Fence: f.x.Fence(), Before: f.batch.written}); err != nil {
				return err
			}
		}
		for _, id := range live {
			if err := f.log.Cancel(ctx, id); err != nil {
				return err
			}
		}
		if after = last; last == 0 {
			return nil
		}
	}
}
