package store

import (
	"bytes"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// correctStrandedRuns passes a change of a schedule's task or input, from old to n, on to
// the pending runs that cannot execute without it. They would otherwise block the schedule.
//
// A run takes only what has changed, and only if that can help it. A new input does not
// help a run whose workers are merely absent, so it keeps the input of its own tick.
func (h *scheduleCommandHandler) correctStrandedRuns(old, n *Schedule) {
	newTask, newInput := old.Spec.Task != n.Spec.Task, !bytes.Equal(old.Input, n.Input)
	if !newTask && !newInput || !format.StrandedRuns.Open(h) {
		return
	}

	ids := slices.Clip(n.Live)
	for _, w := range n.Waiting {
		if w.Kind.OfRun() {
			ids = append(ids, w.Run)
		}
	}
	for _, id := range ids {
		r := h.runs.LiveRun(id)
		if r == nil || r.State != Scheduled || r.hasSteps() && n.Spec.Task == format.StepsTask {
			continue
		}

		// A workflow that has begun may have failed to decode the result of a step instead.
		undecodable := r.incompatibility() == OutcomeUnreadable && !r.hasSteps()
		moves := newTask && r.Spec.Task != n.Spec.Task
		fits := moves || newInput && r.Spec.Task == n.Spec.Task
		if fits && (undecodable || moves && !h.sessions.hasHandler(r.Spec.Task)) {
			h.correctRun(r, n, newInput)
		}
	}
}

// correctRun gives r the task of n, and its input if newInput is set.
func (h *scheduleCommandHandler) correctRun(r *Run, n *Schedule, newInput bool) {
	next := r.mutableCopy()
	next.More.Version, next.More.Unread = n.Version, 0
	if newInput {
		next.Input = n.Input
	}

	switch {
	case r.Spec.Task == n.Spec.Task:
	case r.hasSteps(): // it may hold a permit of its queue
		spec := r.Spec.Copy()
		spec.Task = n.Spec.Task
		next.Spec = h.specs.internSpec(spec)
	default:
		h.adoptOptions(&next, r, n)
	}

	// The delay rejects a lease that is in flight, which was meant for the run as it was.
	if r.Due != Never && !r.suspended() {
		next.Due = h.now(r.Clock) + maxLeaseLead + 1
		if r.incompatibility() != OutcomeUnreadable { // otherwise its backoff is now pointless
			next.Due = max(next.Due, r.Due+1)
		}
	}
	h.runs.publish(r, &next, EventRescheduled)
}
