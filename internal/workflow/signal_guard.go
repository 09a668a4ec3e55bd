package workflow

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/spawn"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
)

// This file keeps undecodable signals from starting the steps that depend on a
// wait. See [store.SignalGuard] for the state machine's side.

// signalValidationInterval is how often a running handler polls for new signals to
// validate. A suspended handler need not poll: the state machine wakes it immediately.
const signalValidationInterval = time.Second

// enableValidationLocked enables payload validation for step id, if that step waits for a
// signal. Call it before another step depends on id, so that an undecodable signal
// cannot start the dependent step. A signal already received is validated too.
func (t *StepTracker) enableValidationLocked(ctx context.Context, id store.RunID) error {
	w := t.signals.find(id)
	if w == nil || w.used || t.attempt.Ended() {
		return nil
	}
	if ok, err := t.atLevel2Locked(ctx); !ok {
		return err
	}
	t.validator.start(ctx, t.goroutines.group(), t.pollSignals)

	for {
		if err := t.resendLocked(ctx); err != nil {
			return err
		}
		if n := t.batch.find(w.id); n != nil {
			n.Step.More = n.Step.More.Clone()
			n.Step.More.Guard = w.decoder.Guard
			return nil
		}
		r, err := t.log.Step(ctx, w.id)
		if err == nil && !r.State.Final() && r.Step.Guard() == store.GuardNone {
			r, err = t.enableStoredValidationLocked(ctx, w, r)
		}
		if err != nil || t.history.replaying() {
			return err
		}
		if replaced, err := t.replaceIfUnusableLocked(ctx, r); !replaced || err != nil {
			return err
		}
	}
}

// enableStoredValidationLocked makes the stored step r, which waits for a signal,
// accept only payloads that w can decode. It returns r's current record.
func (t *StepTracker) enableStoredValidationLocked(ctx context.Context, w *signalWaiter, r *store.Run) (*store.Run, error) {
	guard := store.WaitGuard{Step: r.ID, Guard: w.decoder.Guard}
	if r.Step.More == nil || r.Step.More.Shape != w.template.Step.More.Shape { // declared by another release
		guard.Guard = max(guard.Guard, store.GuardHandler)
	}
	if err := t.updateWaitsLocked(ctx, store.WaitUpdate{Guard: &guard}); err != nil {
		return nil, err
	}
	// A signal may have completed the step before the update was committed.
	return t.log.Step(ctx, r.ID)
}

// validateSignalsLocked accepts or rejects each signal that awaits validation,
// depending on whether its payload decodes. It skips signals that the handler has
// not started to wait for.
func (t *StepTracker) validateSignalsLocked(ctx context.Context) error {
	for done := lazySet[uint64](nil); ; {
		run, err := t.log.Step(ctx, t.run.ID)
		if err != nil {
			return err
		}
		at := slices.IndexFunc(run.Waits().Held, func(h store.HeldSignal) bool { return t.signals.find(h.Step) != nil && !done[h.Number] })
		if at < 0 {
			return nil
		}
		held := run.Waits().Held[at]
		done.add(held.Number)

		wait, err := t.log.Step(ctx, held.Step)
		if err != nil || wait.Answer() == nil {
			return err
		}
		wait = new(*wait)
		wait.More = &store.RunMore{Meta: wait.More.Meta, Result: wait.Answer().Value}
		value, err := t.host.Result(ctx, wait)
		if err != nil {
			return err
		}
		verdict := store.SignalVerdict{Number: held.Number, Rejected: !t.signals.find(held.Step).decoder.accepts(value)}
		if err := t.updateWaitsLocked(ctx, store.WaitUpdate{Verdict: &verdict}); err != nil {
			return err
		}
	}
}

// pollSignals validates the signals that have arrived while the handler is busy or
// blocked. It looks for them without t.mu, so that an unreachable node does not block
// the handler. After an error, the next poll or replay tries again.
func (t *StepTracker) pollSignals(ctx context.Context) {
	if run, err := t.log.Step(ctx, t.run.ID); err != nil || len(run.Waits().Held) == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.exited && t.batch.sent == 0 {
		_ = t.validateSignalsLocked(ctx)
	}
}

// A signalPoller owns the goroutine that validates an attempt's incoming signals. Its
// methods other than wait require the tracker's mutex.
type signalPoller struct {
	cancel  context.CancelFunc // nil until it starts
	stopped bool
	wg      sync.WaitGroup
}

// start calls poll periodically until stop is called. Further calls have no effect.
func (p *signalPoller) start(ctx context.Context, handler *spawn.Group, poll func(context.Context)) {
	if p.started() || p.stopped {
		return
	}
	ctx, p.cancel = context.WithCancel(ctx)
	p.wg.Go(func() {
		handler.Hide()
		poller := timeskip.From(ctx).NewPoller("the validation of signals")
		defer poller.Stop()
		for poller.Sleep(ctx, signalValidationInterval) {
			poll(ctx)
		}
	})
}

func (p *signalPoller) started() bool { return p.cancel != nil }

func (p *signalPoller) stop() {
	if p.stopped = true; p.started() {
		p.cancel()
	}
}

func (p *signalPoller) wait() { p.wg.Wait() }

// A SignalPayloadValidator validates the payloads of signals that a workflow awaits.
type SignalPayloadValidator struct {
	Decode func(value []byte) error
	Guard  store.SignalGuard // applies once a step depends on the wait
}

func (d SignalPayloadValidator) accepts(value []byte) (ok bool) {
	defer func() { _ = recover() }()
	return d.Decode(value) == nil
}
