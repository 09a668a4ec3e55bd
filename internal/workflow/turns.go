package workflow

import (
	"context"
	"math"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/spawn"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
)

// This file connects the tracker's waits to its [releaseOrder], and stores that order
// before anything that may depend on it.

// newOutcome represents the record of step id, which this attempt has just added.
func newOutcome(id store.RunID) *store.Run {
	return &store.Run{ID: id, Index: math.MaxUint64, Finished: math.MaxInt64, State: store.Succeeded, Step: &store.Step{Kind: store.StepValue, Number: math.MaxUint32}}
}

// awaitTurn blocks until the handler may act on the outcome in the finished step r. The
// caller must return an error instead of that outcome.
func (t *StepTracker) awaitTurn(ctx context.Context, r *store.Run) error {
	resume := workerbridge.PauseHeartbeat(t.attempt)
	defer resume()

	t.mu.Lock()
	nested := t.scopes.current(ctx) != nil
	t.mu.Unlock()

	if !nested && t.branches.Load() != nil { // its wait began just before the first branch
		return t.NoteMisuse(errNotOnBranch)
	}
	if t.order.enabled.Load() && !nested {
		t.goroutines.show(ctx) // a goroutine of a pool has not inherited the label
	}

	inserted := r.Step.Number > t.history.total || r.Step.More != nil && r.Step.More.Precedes != 0
	w := &turn{step: r, mayOvertake: nested || inserted || t.history.generation > 0}
	if !nested {
		w.id = r.ID
		w.followsLog = t.history.generation > 0 && r.Step.Kind != store.StepValue
	}
	if t.order.enabled.Load() && t.attempt.Bounded(ctx) {
		deadline, _ := ctx.Deadline()
		w.timeLeft = time.Until(deadline)
	}
	w.refuse = func(overtakes bool) error {
		switch {
		case t.goroutines.stopped.Load() && !t.attempt.OnOwnGoroutine():
			return errSuspended
		case overtakes && r.Step.Kind != store.StepValue && t.canceledBySibling(ctx):
			return context.Cause(ctx) // the step had not finished when an earlier attempt came here
		}
		return nil
	}
	count := func(after spawn.Mark) (spawn.Count, bool) { return t.goroutines.census(ctx, after) }
	err := t.order.await(t.attempt.Context(), w, count) //nolint:contextcheck // the caller's deadline must not end the wait for a turn
	if err != nil {
		return err
	}
	return t.reportUnordered(ctx)
}

// reportUnordered reports, once per attempt, that the order could not be established.
func (t *StepTracker) reportUnordered(ctx context.Context) error {
	reason := t.order.lostReason()
	if reason == "" || t.attempt.Ended() || t.isAbandoned() || t.reportedUnordered.Swap(true) {
		return nil
	}

	t.order.beginCall()
	t.attempt.Logger().WarnContext(ctx, "workflow cannot keep its goroutines in order", keyError, reason)
	t.order.endCall()
	return t.locked(ctx, func(logCtx context.Context) error {
		if ok, err := t.level.reaches(logCtx, format.ReleaseOrder.Level()); !ok {
			return err
		}
		update := store.WaitUpdate{Unordered: reason}
		if format.UnorderedSteps.Open(&t.level) {
			update.UnorderedSteps = t.batch.written
		}
		return t.updateWaitsLocked(logCtx, update)
	})
}

// recordsOrderLocked reports whether the release order is stored. It is false until the
// cluster's level is known.
func (t *StepTracker) recordsOrderLocked() bool {
	return t.goroutines.concurrent.Load() && format.ReleaseOrder.Open(&t.level) && !t.isAbandoned()
}

// orderUnsavedLocked reports whether the release order must be written before the
// handler blocks or acts.
func (t *StepTracker) orderUnsavedLocked() (unsaved bool) {
	if t.recordsOrderLocked() && !t.attempt.Ended() {
		t.order.withLog(func(l *releaseLog) { unsaved = l.unsaved() })
	}
	return unsaved
}

// orderUpdateLocked returns the unsaved part of the release order, or nil. Call commit
// once it is stored.
func (t *StepTracker) orderUpdateLocked() (update *store.ReleaseOrder, commit func()) {
	var released int
	if t.recordsOrderLocked() {
		t.order.withLog(func(l *releaseLog) { update, released = l.update() })
	}
	if update == nil {
		return nil, func() {}
	}
	return update, func() { t.order.withLog(func(l *releaseLog) { l.commit(released) }) }
}

// saveOrderLocked stores the release order without the buffered steps.
func (t *StepTracker) saveOrderLocked(ctx context.Context) error {
	if t.writesBarredLocked() {
		return errAbandoned
	}
	if !t.orderUnsavedLocked() {
		return nil
	}
	update, commit := t.orderUpdateLocked()
	err := t.updateWaitsLocked(ctx, store.WaitUpdate{Order: update, Branches: t.progressUpdateLocked()})
	if err == nil {
		commit()
	}
	return err
}

// SaveOrder stores the order in which the handler's waits have returned. Call it before
// an effect that the tracker does not write, such as a stream item.
func (t *StepTracker) SaveOrder(ctx context.Context) error {
	if !t.goroutines.concurrent.Load() {
		return nil
	}
	return t.locked(ctx, t.saveOrderLocked)
}

// BeginCall marks the start of work that may block, such as a call of a codec. The
// handler's other goroutines do not overtake the caller until it calls end.
func (t *StepTracker) BeginCall() (end func()) {
	t.order.beginCall()
	return t.order.endCall
}
