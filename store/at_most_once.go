package store

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// OutcomeUnknown reports whether r is an at-most-once run that ended without an answer
// from its handler, so that its side effects may or may not have happened. That is so if
// its last started attempt lost its worker, was interrupted or canceled, timed out or
// panicked. Every decision about repeating such a run must use this method.
//
// Any run's outcome is unknown if its site was removed, or lost the run's copy, or if
// it ended while it was one of [State.HeldRuns].
func (r *Run) OutcomeUnknown() bool {
	if r.More != nil && r.More.Site != nil && r.HubSource() == nil {
		return r.unknownAtSite()
	}
	if state := r.Becomes(); !r.Spec.AtMostOnce || r.More == nil || !state.Final() || state == Succeeded {
		return false
	}
	if r.More.Effects != 0 {
		return r.More.Effects == EffectsUnknown
	}

	// The run predates [format.AtMostOnceEffects] or never started.
	if last := r.lastAttempt(); last != nil && last.Fence == r.Fence {
		return last.Outcome.abandoned() || last.Panicked
	}
	return r.Attempt > 0 && r.AcceptsLateSteps(r.Fence)
}

// effectsOf returns whether the side effects of r's attempt, which ended with rep,
// are known.
func (r *Run) effectsOf(rep *Report) Effects {
	// A report has no field for a timeout, but workers of every release send the times.
	timeout, _ := r.Timeout()
	timedOut := rep.Outcome == OutcomeFailed && timeout > 0 && rep.Started != 0 && rep.Finished-rep.Started >= timeout
	stalled := rep.Typed != nil && slices.Contains(rep.Typed.Names, HeartbeatTimeoutType)
	if timedOut || stalled || rep.Outcome.abandoned() || rep.Panicked && rep.Started != 0 {
		return EffectsUnknown
	}
	return EffectsKnown
}

// recordEffects stores effects in n, the new record of a run whose attempt has ended,
// if the run is at-most-once.
func (s *stateMachineContext) recordEffects(n *Run, effects Effects) {
	if n.Spec.AtMostOnce && format.AtMostOnceEffects.Open(s) {
		n.More = n.cloneMore()
		n.More.Effects = effects
	}
}
