package store

import "slices"

// A signal releases the steps that depend on its wait without involving the
// handler, but only the handler has the Go type and codec to decode it. If the
// state cannot prove that a value decodes, the wait therefore holds the signal
// until the handler sends a [SignalVerdict]. A suspended handler is replayed for
// that purpose. One that has returned may not expect another call, so it is
// replayed only with [GuardReplay].

// Guard returns how this step validates a signal before accepting it.
func (s *Step) Guard() SignalGuard {
	if s.More == nil {
		return GuardNone
	}
	return s.More.Guard
}

// needsVerdict reports whether the workflow's handler must confirm that it can
// decode message before the waiting step r accepts it.
func (r *Run) needsVerdict(message *Signal) bool {
	switch guard := r.Step.Guard(); {
	case guard == GuardNone, r.Step.Nested: // a replay may skip a nested wait
		return false
	case guard == GuardHandler, guard == GuardReplay:
		return true
	case message.CheckedFor == r.ID:
		return false
	default:
		return guard == GuardCodec || !shapeDecides(message.Value)
	}
}

// canGetVerdict reports whether the workflow's handler can still be invoked to
// validate a signal for the given step.
func (s *runFinalizer) canGetVerdict(wait *Run) bool {
	return wait.Step.Guard() == GuardReplay || s.runs.LiveRun(wait.Step.Parent).Steps().Ending != Succeeded
}

// acceptHeld is called when a workflow's handler has returned. Some signals may
// still be waiting for that handler to validate them. If it cannot be invoked again
// to do so, they are accepted without validation.
func (s *runFinalizer) acceptHeld(run *Run) {
	for _, held := range run.Waits().Held {
		if wait := s.stepIndex.liveStep(held.Step); wait == nil || !s.canGetVerdict(wait) {
			s.applyVerdict(s.runs.LiveRun(run.ID), &SignalVerdict{Number: held.Number})
		}
	}
}

// receive delivers a signal to wait, the workflow step that is waiting for it. This
// normally completes the step. If the workflow's handler must validate the signal
// first, receive stores the signal and wakes the handler instead.
func (s *runFinalizer) receive(wait *Run, message Signal) {
	if !wait.needsVerdict(&message) || !s.canGetVerdict(wait) {
		s.completeWait(wait, message)
		return
	}

	// The signal came in time, so the wait must not expire before the verdict.
	n := wait.mutableCopy()
	held := HeldSignal{Step: wait.ID, ExpireAt: n.More.ExpireAt}
	n.More.ExpireAt, n.steps().Signals = 0, []Signal{message}
	s.stepIndex.ensure(wait.ID)
	s.runs.publish(wait, &n, EventSteps)

	s.updateSteps(s.runs.LiveRun(wait.Step.Parent), func(st *Steps) {
		w := st.waits()
		w.HeldTotal++
		held.Number = w.HeldTotal
		w.Held, w.WakeHandler = append(slices.Clip(w.Held), held), true
	})
	s.wakeForVerdict(wait.Step.Parent)
}

// wakeForVerdict reschedules a workflow whose handler is suspended or has returned,
// so that it validates a new signal. It does so once per signal, to avoid a busy
// loop if newly deployed code no longer waits for that signal.
func (s *runFinalizer) wakeForVerdict(id RunID) {
	r := s.runs.LiveRun(id)
	if r == nil || !r.Waits().WakeHandler || !r.suspended() || s.cleaningUp(r) {
		return
	}
	s.stepIndex.stopAwaiting(r)
	s.stepIndex.ensure(id).parent.open = 0

	n := r.mutableCopy()
	n.Due = s.meta.Elapsed
	st := n.steps()
	if st.Ending != 0 { // like a suspension, this does not use up an attempt
		n.Attempt--
		n.More.Result, st.Ending, st.Follow = nil, 0, RunID{}
	}
	st.Awaits, st.AwaitsAny, st.waits().WakeHandler = nil, false, false
	s.runs.publish(r, &n, EventRescheduled)
}

// applyVerdict applies the handler's validation of a signal. A valid signal
// completes its step; an invalid one is set aside and the step waits again. It is
// idempotent.
func (s *runFinalizer) applyVerdict(run *Run, v *SignalVerdict) {
	at := slices.IndexFunc(run.Waits().Held, func(h HeldSignal) bool { return h.Number == v.Number })
	if at < 0 {
		return
	}
	held := run.Waits().Held[at]
	wait := s.stepIndex.liveStep(held.Step)
	s.updateSteps(run, func(st *Steps) {
		w := st.waits()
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
		n.More.ExpireAt, n.steps().Signals = held.ExpireAt, nil
		s.runs.publish(wait, &n, EventSteps)
		s.receiveBuffered(&n)
	default:
		s.completeWait(wait, *wait.Answer())
	}
}

// guardWait sets how an unfinished step of the run validates the signal it waits for.
func (s *runFinalizer) guardWait(run RunID, g *WaitGuard) {
	wait := s.runs.LiveRun(g.Step)
	if wait == nil || !wait.IsSignalWait() || wait.Step.Parent != run {
		return
	}
	n := *wait
	n.Step = new(*wait.Step)
	n.Step.More = wait.Step.More.Clone()
	n.Step.More.Guard = g.Guard
	s.runs.publish(wait, &n, EventSteps)
}
