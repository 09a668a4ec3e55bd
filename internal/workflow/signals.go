package workflow

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A signalWaiter represents a workflow handler's wait for one signal. The wait is
// stored as a workflow step.
//
// That step is withdrawn (canceled) if its signal cannot be decoded, or if the handler
// gave up waiting and a newer wait needs the signal. If the handler later resumes
// waiting, the same signalWaiter gets a new step.
type signalWaiter struct {
	id       store.RunID // of the current step
	template store.NewStep
	spec     *store.Spec
	decoder  SignalPayloadValidator
	scope    *inlineStepScope

	replacements int
	withdrawn    *store.Run // the current step, once it is being withdrawn
	used         bool       // read by the handler or needed by a step
	index        int        // in signalWaiterSet.all
	abandonedAt  int        // len(signalWaiterSet.all) when the handler gave up on it
}

type signalWaiterSet struct {
	all         []*signalWaiter
	byStep      map[store.RunID]*signalWaiter
	abandoned   []*signalWaiter    // lost a WaitAny or missed a deadline
	withdrawing []*signalWaiter    // to cancel with the next flush
	rejecting   []store.Withdrawal // likewise, because their signals are undecodable
	withdrawn   store.StepSet      // waits whose cancellation is stored
}

// Reasons for giving a signal wait a new step, used in that step's stored name:
//   - afterRejection: the old step received a signal that could not be decoded.
//   - afterAbandonment: the handler stopped waiting, then later waited again.
const (
	afterRejection   = "retry"
	afterAbandonment = "reopen"
)

func (s *signalWaiterSet) abandon(w *signalWaiter) {
	if !w.used && !slices.Contains(s.abandoned, w) {
		w.abandonedAt, s.abandoned = len(s.all), append(s.abandoned, w)
	}
}

// withdrawAbandoned queues abandoned signal waits for cancellation, if match returns
// true for them. A wait is abandoned when it times out or loses a WaitAny. The next
// [StepTracker.flushLocked] writes the cancellations to the log.
func (s *signalWaiterSet) withdrawAbandoned(match func(*signalWaiter) bool) {
	s.abandoned = slices.DeleteFunc(s.abandoned, func(w *signalWaiter) bool {
		if !match(w) {
			return false
		}
		s.withdrawing = append(s.withdrawing, w)
		return true
	})
}

// commit records that the queued cancellations of signal waits have been stored. u is
// the update that was written, or nil if there was none.
func (s *signalWaiterSet) commit(u *store.WaitUpdate) {
	s.withdrawing, s.rejecting = nil, nil
	if u != nil {
		for _, w := range u.Withdraw {
			s.withdrawn = s.withdrawn.With(w.Number)
		}
	}
}

// current returns the ID of the newest step that replaces step id, or id if none does.
// A step that waits for a signal can be canceled and recreated; see [signalWaiter].
func (s *signalWaiterSet) current(id store.RunID) store.RunID {
	if w := s.byStep[id]; w != nil {
		return w.id
	}
	return id
}

// NextWaitName generates a step name for a wait on signal: "x", then "x 2", and so on.
func (t *StepTracker) NextWaitName(ctx context.Context, signal string) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := t.scopes.advance(t.scopes.current(ctx), signal, 1); n > 1 {
		return fmt.Sprintf("%s %d", signal, n)
	}
	return signal
}

// DeclareSignal adds a step that waits for a signal, unless an earlier attempt already
// added it, and returns the step's ID. If decoder rejects a signal's payload, that
// signal is never delivered and the wait continues. n.Step.More must not be nil.
// The errors are those of [StepTracker.Declare].
func (t *StepTracker) DeclareSignal(ctx context.Context, n store.NewStep, spec *store.Spec, decoder SignalPayloadValidator) (id store.RunID, err error) {
	err = t.withLock(ctx, func(logCtx context.Context) error {
		w := &signalWaiter{template: n, spec: spec, decoder: decoder, scope: t.scopes.current(ctx), index: len(t.signals.all)}
		w.template.Step.Nested = w.scope != nil
		if id, err = t.declareWaitStepLocked(logCtx, w, w.template, sequential); err == nil {
			t.signals.all = append(t.signals.all, w)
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
	found, err := t.declareLocked(ctx, n, w.spec, order)
	if err != nil {
		return found.id, err
	}
	if t.signals.byStep == nil {
		t.signals.byStep = make(map[store.RunID]*signalWaiter)
	}
	w.id, w.withdrawn, t.signals.byStep[found.id] = found.id, nil, w

	if r := found.record; r != nil && t.signals.withdrawn.Has(r.Step.Number) {
		var next *store.Run
		if next, _, err = t.history.latest(ctx, w.replacementName(afterRejection), inserted); next != nil {
			err = t.replaceWaitStepLocked(ctx, w, r, afterRejection)
		}
	} else if r != nil && !r.State.Final() && r.Step.Guard() != store.GuardNone {
		if t.startValidatorLocked(ctx); r.Answer() != nil {
			err = t.validateSignalsLocked(ctx)
		}
	}
	return found.id, err
}

func (w *signalWaiter) replacementName(kind string) string {
	return fmt.Sprintf("%s #%d", internalName(kind, w.template.Step.Name), w.replacements+1)
}

// replaceWaitStepLocked adds a new workflow step so that w can keep waiting. The old
// step was canceled or received an undecodable signal; kind specifies which. The old
// deadline still applies, unless the run was manually retried after old was added.
func (t *StepTracker) replaceWaitStepLocked(ctx context.Context, w *signalWaiter, old *store.Run, kind string) error {
	n := w.template
	n.Step.Name, n.Step.More = w.replacementName(kind), new(*n.Step.More)
	n.Step.More.Replaces = old.OriginalWait()
	if old.More != nil && old.ID == t.history.id(old.Step.Name) {
		n.Step.More.ExpireAt = old.More.ExpireAt
	}
	w.replacements++
	_, err := t.declareWaitStepLocked(ctx, w, n, inserted)
	return err
}

// activateWaitsLocked prepares the signal waits among ids to receive their signals.
// The handler may have abandoned an older wait for the same signal, for example on a
// timeout. That wait would take the signal first, so it is queued for cancellation.
func (t *StepTracker) activateWaitsLocked(ctx context.Context, ids []store.RunID) error {
	s := &t.signals
	if len(s.all) == 0 {
		return nil
	}
	var active []*signalWaiter
	for _, id := range ids {
		if w := s.byStep[id]; w != nil {
			active = append(active, w)
		}
	}
	s.abandoned = slices.DeleteFunc(s.abandoned, func(w *signalWaiter) bool { return slices.Contains(active, w) })

	for _, w := range active {
		if slices.Contains(s.withdrawing, w) {
			if err := t.flushLocked(ctx); err != nil {
				return err
			}
		}
		if w.withdrawn != nil {
			w.index = len(s.all) // it is the newest wait now
			if err := t.replaceWaitStepLocked(ctx, w, w.withdrawn, afterAbandonment); err != nil {
				return err
			}
		}
		s.withdrawAbandoned(func(old *signalWaiter) bool { return old.spec.Task == w.spec.Task && old.abandonedAt <= w.index })
	}
	return nil
}

// bindNeedsLocked prepares the dependencies of the new step n. It marks the timers
// and signal waits among them as used, so they are not canceled when the handler
// returns. It also updates stale IDs in n.Step.Needs. A signal wait's ID changes
// when its step is canceled and recreated; see [signalWaiter].
func (t *StepTracker) bindNeedsLocked(ctx context.Context, n *store.NewStep) error {
	if len(t.signals.all)+len(t.idleTimers) == 0 {
		return nil
	}
	if err := t.activateWaitsLocked(ctx, n.Step.Needs); err != nil {
		return err
	}
	n.Step.Needs = slices.Clone(n.Step.Needs)
	for i, id := range n.Step.Needs {
		delete(t.idleTimers, id)
		if w := t.signals.byStep[id]; w != nil {
			w.used, n.Step.Needs[i] = true, w.id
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
	w := t.signals.byStep[r.ID]
	switch {
	case w == nil:
		return false, nil
	case w.id != r.ID: // by another goroutine
		return true, nil
	case t.signals.withdrawn.Has(r.Step.Number):
		return true, t.replaceWaitStepLocked(ctx, w, r, afterAbandonment)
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
	rejection := newWithdrawal(r)
	rejection.Rejected = true
	t.signals.rejecting = append(t.signals.rejecting, rejection)
	return true, t.replaceWaitStepLocked(ctx, w, r, afterRejection)
}

// withdrawalsLocked lists the signal waits to cancel in the next write to the log.
// These waits are no longer needed, or received an undecodable signal.
func (t *StepTracker) withdrawalsLocked(ctx context.Context) ([]store.Withdrawal, error) {
	list := slices.Clone(t.signals.rejecting)
	for _, w := range t.signals.withdrawing {
		r, err := t.log.Step(ctx, w.id)
		if err != nil {
			return nil, err
		}
		w.withdrawn = nil
		switch answer := r.Answer(); {
		case t.signals.withdrawn.Has(r.Step.Number):
			w.withdrawn = r
		// Canceling passes the wait's signal on to a later wait. That must not happen if
		// the handler has read the signal, or the sender addressed it to this step's ID.
		case t.outcomes.handled.Has(r.Step.Number), answer != nil && (answer.Direct || r.State != store.Succeeded):
		case r.State == store.Succeeded, !r.State.Final():
			w.withdrawn, list = r, append(list, newWithdrawal(r))
		}
	}
	return list, nil
}

func newWithdrawal(r *store.Run) store.Withdrawal {
	w := store.Withdrawal{Step: r.ID, Number: r.Step.Number}
	if r.State == store.Succeeded {
		w.Signal = new(*r.Answer())
		w.Signal.Value = r.More.Result
	}
	return w
}

// releaseUnreadLocked gives up the signal waits that a successful handler left
// unused. Such a wait may hold a signal that the handler never read. That signal
// returns to the run's inbox, where it stays visible or passes to the next run after
// a ContinueAsNew. The caller must first flush any buffered steps.
func (t *StepTracker) releaseUnreadLocked(ctx context.Context) error {
	t.signals.withdrawAbandoned(func(*signalWaiter) bool { return true })
	if !t.follows { // otherwise the run waits for its remaining signals
		t.signals.withdrawing = slices.DeleteFunc(slices.Clone(t.signals.all), func(w *signalWaiter) bool { return w.used })
	}
	return t.flushLocked(ctx)
}
