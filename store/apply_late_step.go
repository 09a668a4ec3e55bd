package store

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// A canceled run can finish before its handler returns: after [StopTimeout] if it
// has pending cleanup or [Run.AwaitsHandler] holds, and otherwise at once. Steps that
// the handler records later amend the finished run, and execute like retried
// cleanup steps.
//
// Keeping every canceled run live until its handler returns would delay the
// outcome, unique key and schedule of all the runs that never declare cleanup.

// SurvivesCancel reports whether a workflow's handler may still add these steps
// after it was canceled. Only two kinds are allowed: cleanup steps, and records of
// work that the handler has already completed itself.
func SurvivesCancel(steps []NewStep) bool {
	return len(steps) > 0 && !slices.ContainsFunc(steps, func(n NewStep) bool {
		return n.Step.When == StepNow && (n.Step.Kind != StepValue || n.Error != "" || n.Step.Marker || n.Enqueue != nil)
	})
}

// AcceptsLateSteps reports whether the attempt with the given fencing token may
// still record workflow steps after losing its lease. Only the last attempt of a
// canceled or timed-out run may, so that it can register cleanup for its work.
func (r *Run) AcceptsLateSteps(fence uint64) bool {
	return fence != 0 && r.Fence == fence && (r.Becomes() == Canceled || r.Becomes() == Failed && r.More != nil && r.More.TimedOut)
}

// replacesInputLate reports whether a gives a cleanup step the input with which a canceled or
// timed-out handler has declared it.
func (h *workflowStepCommandHandler) replacesInputLate(a *AddSteps) bool {
	if a.Waits == nil || a.Waits.Cleanup == nil || len(a.Steps) > 0 || !format.DeferredCleanup.Open(h) {
		return false
	}
	r := h.runs.LiveRun(a.Run)
	return r != nil && r.AcceptsLateSteps(a.Fence)
}

// targetRun returns the workflow run to which the command adds steps. If the
// sending attempt may no longer add them, it returns nil and the rejection code.
func (h *workflowStepCommandHandler) targetRun(a *AddSteps) (*Run, Code) {
	r, late := h.runs.LiveRun(a.Run), a.Late
	if r != nil && r.Fence == a.Fence && (r.State == Running || h.acceptsRevoked(r, a)) {
		return r, OK
	}
	if late == nil || a.Publish != nil || !SurvivesCancel(a.Steps) {
		return nil, CodeStale
	}

	if r == nil {
		if r = late.Row; r == nil || late.AsOf < h.meta.Forgotten || h.runs.recent.addedAfter(a.Run, late.AsOf) {
			return nil, CodeOutdated
		}
		if r.ID != a.Run || r.Spec == nil || !r.State.Final() || h.finalizer.history.segments[late.Segment] == nil {
			return nil, CodeStale
		}
	}
	if !r.AcceptsLateSteps(a.Fence) {
		return nil, CodeStale
	}
	return r, OK
}

// amendFinished updates the history of n, a finished workflow run, with steps that its
// handler reported after being canceled. It emits no event: the outcome is unchanged.
func (h *workflowStepCommandHandler) amendFinished(n *Run, a *AddSteps) {
	st := n.More.Steps
	for i := range a.Steps {
		step := &a.Steps[i]
		if step.Skipped != "" || step.Step.When == StepNow {
			continue
		}
		undo := step.Step.When == StepUndo
		if st.Undone = st.Undone || undo; !undo {
			st.Tidied = slices.Concat(st.Tidied, step.Step.Needs)
		}
		if len(st.FailedCleanup) < maxFailedCleanup {
			st.FailedCleanup = append(slices.Clip(st.FailedCleanup), FailedCleanup{Run: step.Run.ID, Name: step.Step.Name, Undo: undo, Late: true})
		}
	}

	history, old := h.finalizer.history, a.Late
	history.removeRun(old.Segment, old.Row)
	n.Spec, n.More.Home = h.specs.internSpec(n.Spec), old.Segment.Part+1
	h.runs.rearchive(n, history.addRun(n, h.runs.retentionOf(n)))
}
