package workflow

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// This file declares the steps of signal waits. [signalWaiterSet] holds their state.

// NextWaitName generates a step name for a wait on signal: "x", then "x 2", and so on.
func (t *StepTracker) NextWaitName(ctx context.Context, signal string) (string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	scope := t.scopes.current(ctx)
	switch inTurn := t.branches.Load() == nil || t.callerBranches() != nil; {
	case !inTurn && scope != nil:
		return "", errNestedNext
	case !inTurn:
		return "", errNotOnBranch
	}
	if n := t.scopes.advance(scope, signal, 1); n > 1 {
		return fmt.Sprintf("%s %d", signal, n), nil
	}
	return signal, nil
}

// DeclareSignal adds a step that waits for a signal, unless an earlier attempt already
// added it, and returns the step's ID. If decoder rejects a signal's payload, that
// signal is never delivered and the wait continues. n.Step.More must not be nil.
// The errors are those of [StepTracker.Declare].
func (t *StepTracker) DeclareSignal(ctx context.Context, n store.NewStep, spec *store.Spec, decoder SignalPayloadValidator) (id store.RunID, err error) {
	if err := t.admitStep(ctx, &n.Step); err != nil {
		return id, err
	}
	err = t.withLock(ctx, func(logCtx context.Context) error {
		w := &signalWaiter{template: n, spec: spec, decoder: decoder, scope: t.scopes.current(ctx)}
		w.template.Step.Nested = w.scope != nil
		if id, err = t.declareWaitStepLocked(logCtx, w, w.template, sequential); err == nil {
			t.signals.add(w)
		}
		return err
	})
	return id, err
}

// declareWaitStepLocked adds step n to the workflow to receive the signal that w waits
// for, and returns the step's ID. In an earlier attempt, that step may have received an
// undecodable signal, and a second step was added to keep waiting. If so, w is pointed
// at the second step.
func (t *StepTracker) declareWaitStepLocked(ctx context.Context, w *signalWaiter, n store.NewStep, order stepNumberingMode) (store.RunID, error) {
	found, err := t.declareLocked(ctx, n, w.spec, order, nil)
	if err != nil {
		return found.id, err
	}
	t.signals.bind(w, found.id)
	if slices.Contains(t.run.Waits().Early, found.id) {
		t.batch.startEarly = append(t.batch.startEarly, found.id)
	}

	if r := found.record; r != nil && t.signals.wasWithdrawn(r) {
		var next []*store.Run
		if next, err = t.history.records(ctx, w.replacementName(retryplan.AfterRejection), inserted); len(next) > 0 {
			err = t.replaceWaitStepLocked(ctx, w, r, retryplan.AfterRejection)
		}
	} else if r != nil && !r.State.Final() && r.Step.Guard() != store.GuardNone {
		if t.validator.start(ctx, t.goroutines.group(), t.pollSignals); r.Answer() != nil {
			err = t.validateSignalsLocked(ctx)
		}
	}
	return found.id, err
}

// replaceWaitStepLocked adds a new workflow step so that w can keep waiting. The old
// step was canceled or received an undecodable signal; kind specifies which. The old
// deadline still applies, unless the run was manually retried after old was added
// and does not have StrictRetry.
func (t *StepTracker) replaceWaitStepLocked(ctx context.Context, w *signalWaiter, old *store.Run, kind string) error {
	n := w.replacement(old, kind, old.ID == t.history.id(old.Step.Name) || t.run.Spec.StrictRetry)
	_, err := t.declareWaitStepLocked(ctx, w, n, inserted)
	return err
}

// activateWaitsLocked prepares the signal waits among ids to receive their signals.
// The handler may have abandoned an older wait for the same signal, for example on a
// timeout. That wait would take the signal first, so it is queued for cancellation.
func (t *StepTracker) activateWaitsLocked(ctx context.Context, ids []store.RunID) error {
	for _, w := range t.signals.reclaim(ids) {
		if t.signals.isWithdrawing(w) {
			if err := t.flushLocked(ctx); err != nil {
				return err
			}
		}
		if w.withdrawn != nil {
			t.signals.renew(w)
			if err := t.replaceWaitStepLocked(ctx, w, w.withdrawn, retryplan.AfterAbandonment); err != nil {
				return err
			}
		}
		t.signals.withdrawOlder(w)
	}
	return nil
}

// bindNeedsLocked prepares the dependencies of the new step n. It marks the timers
// and signal waits among them as used, so they are not canceled when the handler
// returns. It also updates stale IDs in n.Step.Needs. A signal wait's ID changes
// when its step is canceled and recreated; see [signalWaiter].
func (t *StepTracker) bindNeedsLocked(ctx context.Context, n *store.NewStep) error {
	if slices.ContainsFunc(n.Step.Needs, func(id store.RunID) bool { return t.branchIDs[id] }) {
		return errNeedsBranch
	}
	if t.signals.empty() && len(t.idleTimers) == 0 {
		return nil
	}
	if err := t.activateWaitsLocked(ctx, n.Step.Needs); err != nil {
		return err
	}
	n.Step.Needs = slices.Clone(n.Step.Needs)
	for i, id := range n.Step.Needs {
		delete(t.idleTimers, id)
		if t.signals.use(id) {
			n.Step.Needs[i] = t.signals.current(id)
		}
	}
	return nil
}

// BindInput returns a step's encoded input with any stale step IDs replaced. An
// input refers to the result of another step by containing that step's ID. The needs
// argument lists those IDs. An ID goes stale when a step that waits for a signal is
// canceled and recreated, for example because the signal could not be decoded.
func (t *StepTracker) BindInput(ctx context.Context, input []byte, needs []store.RunID) ([]byte, error) {
	if len(needs) == 0 {
		return input, nil
	}
	err := t.withLock(ctx, func(logCtx context.Context) error {
		if err := t.activateWaitsLocked(logCtx, needs); err != nil {
			return err
		}
		for _, id := range needs {
			if err := t.enableValidationLocked(logCtx, id); err != nil {
				return err
			}
			if current := t.signals.current(id); current != id {
				input = bytes.ReplaceAll(input, []byte(id.String()), []byte(current.String()))
			}
		}
		return nil
	})
	return input, err
}

// replaceIfUnusableLocked restarts a signal wait whose step r finished without a
// usable signal. Either the signal cannot be decoded, or r was canceled when the handler
// stopped waiting. It returns true if a new step now waits in place of r.
func (t *StepTracker) replaceIfUnusableLocked(ctx context.Context, r *store.Run) (replaced bool, err error) {
	w := t.signals.find(r.ID)
	switch {
	case w == nil:
		return false, nil
	case w.id != r.ID: // by another goroutine
		return true, nil
	case t.signals.wasWithdrawn(r):
		return true, t.replaceWaitStepLocked(ctx, w, r, retryplan.AfterAbandonment)
	case r.State != store.Succeeded:
		return false, nil
	case t.outcomes.handled.Has(r.Step.Number), r.Step.More == nil && t.history.replaying():
		// An earlier attempt used the signal, so a decoding error means incompatible
		// code. Format level 1 does not record which signals were used.
		return false, nil
	}

	value, err := t.host.Result(ctx, r)
	if err != nil || w.decoder.accepts(value) {
		return false, err
	}
	if ok, err := t.atLevel2Locked(ctx); !ok {
		return false, err
	}
	t.signals.reject(r)
	return true, t.replaceWaitStepLocked(ctx, w, r, retryplan.AfterRejection)
}

// releaseUnreadLocked gives up the signal waits that a successful handler left
// unused. Such a wait may hold a signal that the handler never read. That signal
// returns to the run's inbox, where it stays visible or passes to the next run after
// a ContinueAsNew. The caller must first flush any buffered steps.
func (t *StepTracker) releaseUnreadLocked(ctx context.Context) error {
	t.signals.withdrawUnused(t.follows) // a run that follows a step waits for its remaining signals
	return t.flushLocked(ctx)
}
