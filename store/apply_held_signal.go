package store

import "slices"

// A signal releases the steps that depend on its wait without involving the
// handler, but only the handler has the Go type and codec to decode it. If the
// state cannot prove that a value decodes, the wait therefore holds the signal
// until the handler sends a [SignalVerdict]. A suspended handler is replayed for
// that purpose. One that has returned may not expect another call, so it is
// replayed only with [GuardReplay].

// Guard returns the check that a signal must pass before this step accepts it.
func (s *Step) Guard() SignalGuard {
	if s.More == nil {
		return GuardNone
	}
	return s.More.Guard
}

// needsVerdict reports whether the workflow's handler must confirm that it can decode
// a signal before the waiting step r accepts that signal; see [SignalGuard].
func (r *Run) needsVerdict(message *Signal) bool {
	switch guard := r.Step.Guard(); {
	case guard == GuardNone, r.Step.Nested: // a replay may skip a nested wait
		return false
	case guard == GuardHandler, guard == GuardReplay:
		return true
	case message.CheckedFor == r.ID:
		return false
	default:
		return guard == GuardCodec || !shapeCheckSuffices(message.Value)
	}
}

// canGetVerdict reports whether a workflow's handler can still validate a signal for
// the given waiting step.
func (f *runFinalizer) canGetVerdict(wait *Run) bool {
	// GuardReplay reruns even a handler that has returned, just to decode the signal.
	return wait.Step.Guard() == GuardReplay || f.runs.LiveRun(wait.Step.Parent).Steps().Ending != Succeeded
}

// acceptUnvalidatedSignals keeps a workflow's signals from being held forever. Some
// signals are held until the handler confirms that it can decode them. If the handler
// has returned and cannot be called again, they are accepted without confirmation.
func (f *runFinalizer) acceptUnvalidatedSignals(run *Run) {
	for _, held := range run.Waits().Held {
		if wait := f.stepIndex.liveStep(held.Step); wait == nil || !f.canGetVerdict(wait) {
			f.applyVerdict(f.runs.LiveRun(run.ID), &SignalVerdict{Number: held.Number})
		}
	}
}

// receiveSignal delivers a signal to the workflow step that is waiting for it. The step
// completes, unless the workflow's handler must validate the signal first. In that case
// the signal is stored on the step and the handler is woken.
func (f *runFinalizer) receiveSignal(wait *Run, message Signal) {
	if !wait.needsVerdict(&message) || !f.canGetVerdict(wait) {
		f.completeWait(wait, message)
		return
	}

	// The signal came in time, so the wait must not expire before the verdict.
	n := wait.mutableCopy()
	held := HeldSignal{Step: wait.ID, ExpireAt: n.More.ExpireAt}
	n.More.ExpireAt, n.editSteps().Signals = 0, []Signal{message}
	f.stepIndex.ensure(wait.ID)
	f.runs.publish(wait, &n, EventSteps)

	f.updateSteps(f.runs.LiveRun(wait.Step.Parent), func(st *Steps) {
		w := st.editWaits()
		w.HeldTotal++
		held.Number = w.HeldTotal
		w.Held, w.WakeHandler = append(slices.Clip(w.Held), held), true
	})
	f.wakeForVerdict(wait.Step.Parent)
}

// wakeForVerdict runs a workflow's handler again so that it can accept or reject a new
// signal. Only the handler has the Go type needed to decode the signal's value.
// Each signal wakes the handler only once. After a deploy, the handler may no longer
// read that signal, and waking it until it responds would loop forever.
func (f *runFinalizer) wakeForVerdict(id RunID) {
	r := f.runs.LiveRun(id)
	if r == nil || !r.Waits().WakeHandler || !r.suspended() || f.cleaningUp(r) || r.FailurePause() != nil {
		return
	}
	f.stepIndex.stopAwaiting(r)
	f.stepIndex.ensure(id).parent.unmet = 0

	n := r.mutableCopy()
	n.Due = f.meta.Elapsed
	st := n.editSteps()
	if st.Ending != 0 { // like a suspension, this does not use up an attempt
		n.Attempt--
		n.More.Result, st.Ending, st.Follow = nil, 0, RunID{}
	}
	st.Awaits, st.AwaitsAny, st.editWaits().WakeHandler = nil, false, false
	f.runs.publish(r, &n, EventRescheduled)
}

// applyVerdict acts, idempotently, on the handler's validation of a signal. A valid one
// completes the waiting step. An invalid one is rejected, and the step keeps waiting.
func (f *runFinalizer) applyVerdict(run *Run, v *SignalVerdict) {
	at := slices.IndexFunc(run.Waits().Held, func(h HeldSignal) bool { return h.Number == v.Number })
	if at < 0 {
		return
	}
	held := run.Waits().Held[at]
	wait := f.stepIndex.liveStep(held.Step)
	f.updateSteps(run, func(st *Steps) {
		w := st.editWaits()
		w.Held = slices.Concat(w.Held[:at], w.Held[at+1:])
		w.WakeHandler = w.WakeHandler && len(w.Held) > 0
		if wait != nil && v.Rejected {
			w.reject(*wait.Answer())
		} else if wait != nil {
			w.Handled = w.Handled.With(wait.Step.Number)
		}
	})

	switch {
	case wait == nil: // canceled in the meantime
	case v.Rejected:
		n := wait.mutableCopy()
		n.More.ExpireAt, n.editSteps().Signals = held.ExpireAt, nil
		f.runs.publish(wait, &n, EventSteps)
		f.receiveBuffered(&n)
	default:
		f.completeWait(wait, *wait.Answer())
	}
}

func (f *runFinalizer) setSignalGuard(run RunID, g *WaitGuard) {
	wait := f.runs.LiveRun(g.Step)
	if wait == nil || !wait.IsSignalWait() || wait.Step.Parent != run {
		return
	}
	n := *wait
	n.Step = new(*wait.Step)
	n.Step.More = wait.Step.More.Clone()
	n.Step.More.Guard = g.Guard
	f.runs.publish(wait, &n, EventSteps)
}
