package workflow

import (
	"bytes"
	"context"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A queryableStatePublisher tells new calls of Publish from those that a replay repeats.
//
// A call in an inline step is always new, since a replay skips the step. The others are
// counted, and are new beyond the position of the stored value. A retry may take another
// path, with fewer calls, so they are also new after the outcome of a later step. Its
// latest call is stored in any case once it blocks on a new step or ends the run.
type queryableStatePublisher struct {
	seq      uint64 // all calls
	calls    uint64 // those outside of inline steps
	passed   uint32 // highest number of a step whose outcome the handler has received
	caughtUp bool   // all further calls are new
	newStep  bool   // the handler has declared a step that no earlier attempt had
	named    bool   // a value has named a signal wait, which Publish may have stored in an earlier attempt
	stored   []byte // the last value that this attempt wrote

	pending  *store.Published // the latest call, if it may be a repetition
	due      bool             // pending is written with the next flush
	repeated bool             // pending was followed by a step that preceded the stored value
}

// Publish stores value as the workflow's state for clients to query, unless the call
// repeats one that preceded the stored value. It first stores the signal waits whose IDs are in
// plain, which is value before the codec.
func (t *StepTracker) Publish(ctx context.Context, value, plain []byte) error {
	if err := t.RequireLevel2(ctx, "Publish"); err != nil {
		return err
	}
	return t.withLock(ctx, func(logCtx context.Context) error {
		p, inline := &t.publisher, t.scopes.current(ctx) != nil
		if p.seq++; !inline {
			p.calls++
		}
		last, exact := t.publishedPosition()
		replaying, diverged := t.history.replaying(), p.passed > last.Steps
		retried := diverged || t.history.generation > 0
		p.caughtUp = p.caughtUp || p.calls > last.Calls || diverged && !replaying

		next := &store.Published{Value: value, Seq: p.seq}
		if format.PublishPosition.Open(&t.level) {
			next.Position = &store.PublishPosition{Calls: p.calls, Steps: t.batch.written, Inline: inline}
			if inline && !p.caughtUp { // the rest of the replay is still older
				next.Position.Calls = last.Calls
			}
		}

		waits := t.signals.namedIn(plain, t.run.ID)
		p.named = p.named || len(waits) > 0
		if err := t.storeEarlyLocked(logCtx, waits); err != nil {
			return err
		}

		switch same := p.calls == last.Calls; {
		case inline, p.caughtUp, same && !last.Inline && (!replaying || retried):
			p.pending, p.due = next, true
			return t.flushPublishedLocked(logCtx)
		case !exact && replaying && !retried:
			p.pending = nil
		default:
			p.pending, p.due, p.repeated = next, diverged && t.history.generation > 0 || !exact && !replaying, false
		}
		return nil
	})
}

// publishedPosition returns where an earlier attempt published the stored value. If the
// run has not recorded that, the count is an upper bound and exact is false.
func (t *StepTracker) publishedPosition() (_ store.PublishPosition, exact bool) {
	switch earlier := t.run.Published(); {
	case earlier == nil, t.history.total == 0 && !t.run.Waits().Inline: // a task without steps starts over
		return store.PublishPosition{}, true
	case earlier.Position != nil:
		return *earlier.Position, true
	default:
		return store.PublishPosition{Calls: earlier.Seq, Steps: t.history.total}, false
	}
}

// notePassedLocked records that the handler has received the outcome of a stored step.
func (t *StepTracker) notePassedLocked(number uint32) {
	p := &t.publisher
	p.passed = max(p.passed, number)
	if last, _ := t.publishedPosition(); number <= last.Steps {
		p.repeated = true
	}
}

// noteInlineLocked discards the pending call if the inline step that follows it may have
// published the stored value. record is nil if that step executes.
func (t *StepTracker) noteInlineLocked(record *store.Run) {
	if last, _ := t.publishedPosition(); last.Inline && !t.publisher.due && (record == nil || record.Step.Number > last.Steps) {
		t.publisher.pending = nil
	}
}

// publishBeforeBlockingLocked makes the pending call due if the handler has left the path
// of the earlier attempts.
func (t *StepTracker) publishBeforeBlockingLocked() {
	p := &t.publisher
	// A wait that was stored early is not new, although no attempt may have blocked on it.
	reachedEnd := p.named && !t.history.replaying() && !t.goroutines.concurrent.Load()
	p.due = p.due || p.newStep || reachedEnd
}

// publishBeforeFailingLocked makes the pending call due if no attempt follows the one
// whose handler has returned err.
func (t *StepTracker) publishBeforeFailingLocked(err error) {
	final := worker.IsPermanent(err) || t.run.Failures+1 >= t.run.Spec.Retry.Attempts
	t.publisher.due = t.publisher.due || final && t.abortErr == nil && !t.publisher.repeated
}

func (t *StepTracker) flushPublishedLocked(ctx context.Context) error {
	p := &t.publisher
	next := p.pending
	if next == nil || !p.due {
		return nil
	}
	p.pending = nil
	if earlier := t.run.Published(); p.stored == nil && earlier != nil {
		p.stored = earlier.Value
	}
	if bytes.Equal(next.Value, p.stored) {
		return nil
	}
	if err := t.saveOrderLocked(ctx); err != nil {
		return err
	}

	_, err := t.sendLocked(ctx, &store.AddSteps{Run: t.run.ID, Fence: t.attempt.Fence(), Publish: next})
	if err == nil {
		p.stored = next.Value
	}
	return err
}
