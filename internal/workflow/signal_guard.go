package workflow

import (
	"context"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// This file keeps undecodable signals from starting the steps that depend on a
// wait. See [store.SignalGuard] for the state machine's side.

// heldSignalPoll is how often a running handler checks for signals that await its
// validation. The state machine wakes a suspended handler immediately.
const heldSignalPoll = time.Second

// guardLocked enables payload validation for step id, if that step waits for a
// signal. Call it before another step depends on id, so that an undecodable signal
// cannot start the dependent step. A signal already received is validated too.
func (f *StepTracker) guardLocked(ctx context.Context, id store.RunID) error {
	w := f.signals.byStep[id]
	if w == nil || w.used || f.x.Ended() {
		return nil
	}
	if ok, err := f.upgradedLocked(ctx); !ok {
		return err
	}
	f.startVerifierLocked(ctx)

	for {
		if err := f.resendLocked(ctx); err != nil {
			return err
		}
		if n := f.batch.find(w.id); n != nil {
			n.Step.More = n.Step.More.Clone()
			n.Step.More.Guard = w.decoder.Guard
			return nil
		}
		r, err := f.log.Step(ctx, w.id)
		if err == nil && !r.State.Final() && r.Step.Guard() == store.GuardNone {
			r, err = f.guardStoredLocked(ctx, w, r)
		}
		if err != nil || f.history.replaying() {
			return err
		}
		if replaced, err := f.screenLocked(ctx, r); !replaced || err != nil {
			return err
		}
	}
}

// guardStoredLocked enables payload validation for r, a stored step that waits for
// a signal. It rereads and returns the step, because a signal may have completed it
// in the meantime.
func (f *StepTracker) guardStoredLocked(ctx context.Context, w *signalWaiter, r *store.Run) (*store.Run, error) {
	guard := store.WaitGuard{Step: r.ID, Guard: w.decoder.Guard}
	if r.Step.More == nil || r.Step.More.Shape != w.template.Step.More.Shape { // declared by another release
		guard.Guard = max(guard.Guard, store.GuardHandler)
	}
	if err := f.updateWaitsLocked(ctx, store.WaitUpdate{Guard: &guard}); err != nil {
		return nil, err
	}
	return f.log.Step(ctx, r.ID)
}

// verifyHeldLocked validates the signals that the run holds pending a payload
// check. It accepts a signal if the payload decodes, and rejects it otherwise. A
// signal is skipped if the handler has not yet declared the step that waits for it.
func (f *StepTracker) verifyHeldLocked(ctx context.Context) error {
	for done := lazySet[uint64](nil); ; {
		run, err := f.log.Step(ctx, f.run.ID)
		if err != nil {
			return err
		}
		at := slices.IndexFunc(run.Waits().Held, func(h store.HeldSignal) bool { return f.signals.byStep[h.Step] != nil && !done[h.Number] })
		if at < 0 {
			return nil
		}
		held := run.Waits().Held[at]
		done.add(held.Number)

		wait, err := f.log.Step(ctx, held.Step)
		if err != nil || wait.Answer() == nil {
			return err
		}
		wait = new(*wait)
		wait.More = &store.RunMore{Meta: wait.More.Meta, Result: wait.Answer().Value}
		value, err := f.host.Result(ctx, wait)
		if err != nil {
			return err
		}
		verdict := store.SignalVerdict{Number: held.Number, Rejected: !f.signals.byStep[held.Step].decoder.accepts(value)}
		if err := f.updateWaitsLocked(ctx, store.WaitUpdate{Verdict: &verdict}); err != nil {
			return err
		}
	}
}

// startVerifierLocked validates incoming signals in the background until
// [StepTracker.Exit], because the handler may be busy or blocked on a dependent step.
func (f *StepTracker) startVerifierLocked(ctx context.Context) {
	if f.stopVerifier != nil || f.exited {
		return
	}
	stop := make(chan struct{})
	f.stopVerifier = stop
	f.verifier.Go(func() {
		ticker := time.NewTicker(heldSignalPoll)
		defer ticker.Stop()
		for {
			select {
			case <-stop:
				return
			case <-ticker.C:
			}
			f.mu.Lock()
			if !f.exited && f.batch.sent == 0 {
				_ = f.verifyHeldLocked(ctx) // the next tick or replay retries
			}
			f.mu.Unlock()
		}
	})
}

// A SignalDecoder validates the payloads of signals that a workflow awaits.
type SignalDecoder struct {
	Decode func(value []byte) error
	Guard  store.SignalGuard // applies once a step depends on the wait
}

// accepts reports whether value decodes without an error or panic.
func (d SignalDecoder) accepts(value []byte) (ok bool) {
	defer func() { _ = recover() }()
	return d.Decode(value) == nil
}
