package store

import (
	"bytes"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// correctStrandedRuns passes a change of a schedule's task or input, from old to n, on to
// the pending runs that cannot execute without it. They would otherwise block the schedule.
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
		if h.needsCorrection(r, n.Spec.Task, newTask, newInput) {
			h.correctRun(r, n, newInput)
		}
	}
}

// correctStrandedSteps is like correctStrandedRuns for the steps of the workflows of the
// schedule old. changes may be nil.
func (h *scheduleCommandHandler) correctStrandedSteps(old *Schedule, changes *StepChanges) {
	if changes == nil || changes.Version != old.Version || !format.StrandedRuns.Open(h) {
		return
	}
	byName := make(map[string]*StepChange, len(changes.Steps))
	for i := range changes.Steps {
		if c := &changes.Steps[i]; c.Spec != nil {
			byName[c.Name] = c
		}
	}

	steps := h.finalizer.stepIndex
	for _, id := range old.Live {
		parent, group := h.runs.LiveRun(id), steps.byParent[id]
		if parent == nil || group == nil || parent.Spec.Task != format.StepsTask {
			continue
		}
		for _, stepID := range slices.Concat(group.steps, group.cleanup) {
			r := steps.liveStep(stepID)
			if !r.isStepOf(id) || r.State != Scheduled || r.hasStarted() && !r.undecodable() {
				continue
			}
			if c := byName[r.Step.Name]; c != nil && h.needsCorrection(r, c.Spec.Task, c.NewTask, len(c.Input) > 0) {
				h.correctStep(r, c)
			}
		}
	}
}

// needsCorrection reports whether the pending run or step r cannot execute, and an edit can
// help it. task is the one that its definition names after the edit.
//
// A run takes only the changed fields. A new input does not help a run whose workers are
// merely absent, so it keeps the input of its own tick.
func (h *scheduleCommandHandler) needsCorrection(r *Run, task string, newTask, newInput bool) bool {
	moves := newTask && r.Spec.Task != task
	fits := moves || newInput && r.Spec.Task == task
	return fits && (r.undecodable() || moves && !h.sessions.hasHandler(r.Spec.Task))
}

// undecodable reports whether the last worker could not decode r's input. A workflow that
// has begun may have failed to decode the result of a step instead.
func (r *Run) undecodable() bool { return r.incompatibility() == OutcomeUnreadable && !r.hasSteps() }

// correctStep applies c to step r. The step keeps the options that it may have from its
// workflow, and its metadata, which a codec may have seen.
func (h *scheduleCommandHandler) correctStep(r *Run, c *StepChange) {
	next := r.mutableCopy()
	if len(c.Input) > 0 {
		next.Input = c.Input
	}
	if r.Spec.Task != c.Spec.Task {
		spec := c.Spec.Copy()
		spec.Key, spec.Tenant, spec.Priority = "", r.Spec.Tenant, r.Spec.Priority // steps share specs, so those have no key
		spec.StrictRetry = spec.StrictRetry || r.Spec.StrictRetry
		spec.SharedTrace = spec.SharedTrace || r.Spec.SharedTrace
		if h.sessions.checkSiteOptions(spec, r.Step).Code != OK {
			return
		}
		next.Spec, next.Key = h.specs.internSpec(spec), c.Spec.Key
		h.keepPausedQueue(&next, r)
		if r.unblocked() { // otherwise it gets its deadlines when it becomes due
			next.adoptDeadlines(r)
		}
	}

	h.publishCorrected(r, &next)
	if next.Key != "" {
		h.finalizer.releaseKeys(r.Step.Parent)
	}
}

// correctRun gives r the task of n, and its input if newInput is set.
func (h *scheduleCommandHandler) correctRun(r *Run, n *Schedule, newInput bool) {
	next := r.mutableCopy()
	next.More.Version = n.Version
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
	h.publishCorrected(r, &next)
}

// publishCorrected replaces r with next, its corrected mutable copy.
func (h *scheduleCommandHandler) publishCorrected(r, next *Run) {
	next.More.Unread = 0

	// The delay rejects a lease that is in flight, which was meant for the run as it was.
	if r.Due != Never && !r.suspended() {
		next.Due = h.now(r.Clock) + maxLeaseLead + 1
		if r.incompatibility() != OutcomeUnreadable { // otherwise its backoff is now pointless
			next.Due = max(next.Due, r.Due+1)
		}
	}
	h.runs.publishMoved(r, next)
}
