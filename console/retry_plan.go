package console

import (
	"errors"
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

// maxPlannedSteps limits the steps in a response, since a workflow may have a million.
const maxPlannedSteps = 2000

type retryPlanInput struct {
	runPathParams
	Steps []string `query:"steps"` // step IDs, to get the plan of retry-steps instead of retry

	Options string `query:"options"` // in JSON, as in the body of runs/{id}/change, to preview that change before the retry
}

// A retryPlan describes what a retry would do with each step of a workflow.
type retryPlan struct {
	Run               scheduler.RunID         `json:"run"`
	Strict            bool                    `json:"strict,omitempty"`             // the run has strict_retry
	Refusal           string                  `json:"refusal,omitempty"`            // why the retry would return status 409; omitted if it would be accepted
	NeedsConfirmation bool                    `json:"needs_confirmation,omitempty"` // it would repeat a step that succeeded, or continue after one that ran because of the failure
	Steps             []scheduler.PlannedStep `json:"steps"`                        // up to 2,000, in order of declaration; a child workflow precedes its steps
	Omitted           int                     `json:"omitted,omitempty"`            // steps that the caller may not see or that exceed the limit; kept steps are omitted first

	Differences   []string         `json:"differences,omitempty"`    // with options: the old and new values, such as "timeout: 1s -> 5m0s"
	ChangeRefusal string           `json:"change_refusal,omitempty"` // with options: why the change would be refused, such as "running"
	Warnings      []Warning        `json:"warnings,omitempty"`       // with options: about the change
	Outdated      *outdatedOptions `json:"outdated,omitempty"`       // options because of which the run failed, and that the retry would keep
}

func (h *runHTTPHandler) planRetry(q *apiRequest, in retryPlanInput) (retryPlan, error) {
	steps := make([]scheduler.RunID, len(in.Steps))
	for i, text := range in.Steps {
		if err := steps[i].UnmarshalText([]byte(text)); err != nil {
			return retryPlan{}, invalid("parameter steps: %.64q is not a run ID", text)
		}
	}
	if err := h.checkStepsInScope(q, steps); err != nil {
		return retryPlan{}, err
	}
	plan, err := h.sched.PlanRetry(q.ctx(), in.ID, steps...)
	if err != nil {
		return retryPlan{}, err
	}

	shown, err := h.visibleSteps(q, mostImportantSteps(plan.Steps, maxPlannedSteps))
	if err != nil {
		return retryPlan{}, err
	}
	out := retryPlan{
		Run: in.ID, Strict: plan.Strict, Refusal: maskText(plan.Refusal), NeedsConfirmation: plan.NeedsConfirmation(),
		Steps: shown, Omitted: len(plan.Steps) - len(shown),
	}

	var change runChangePreview
	if in.Options != "" {
		if change, err = previewRunChange(q, h.sched, in.ID, []byte(in.Options), nil); err != nil {
			return retryPlan{}, err
		}
		out.Differences, out.ChangeRefusal, out.Warnings = change.differences, string(change.refusal), change.warnings
	}
	if o := findOutdated(q.ctx(), h.sched, q.scope, in.ID, ""); o != nil {
		if o.Run.ID == store.RunID(in.ID) { // a change leaves the steps as they are
			o.Names = slices.DeleteFunc(o.Names, func(name string) bool { return slices.Contains(change.options, name) })
		}
		if len(o.Names) > 0 {
			out.Outdated = new(describeOutdated(o, o.ForRun()))
		}
	}
	return out, nil
}

// visibleSteps returns the steps whose tenant and queue are in the caller's scope.
func (h *runHTTPHandler) visibleSteps(q *apiRequest, steps []scheduler.PlannedStep) ([]scheduler.PlannedStep, error) {
	if q.scope.unrestricted() {
		return steps, nil
	}
	visible := []scheduler.PlannedStep{}
	for _, step := range steps {
		switch r, err := internals.Node(h.sched).Runs.Find(store.RunID(step.Run)); {
		case errors.Is(err, scheduler.ErrNotFound): // deleted since
		case err != nil:
			return nil, err
		case q.scope.contains(r.Spec.Tenant, r.Spec.Queue):
			visible = append(visible, step)
		}
	}
	return visible, nil
}

// mostImportantSteps returns up to limit steps in their original order. It prefers
// those that need the operator's attention, and then those that run again.
func mostImportantSteps(steps []scheduler.PlannedStep, limit int) []scheduler.PlannedStep {
	if len(steps) <= limit {
		return steps
	}
	rank := func(s scheduler.PlannedStep) int {
		switch {
		case s.Blocking, scheduler.RetryPlan{Steps: []scheduler.PlannedStep{s}}.NeedsConfirmation():
			return 0
		case s.Action != scheduler.RetryKeep:
			return 1
		}
		return 2
	}

	var quota [3]int // by rank
	for _, s := range steps {
		quota[rank(s)]++
	}
	for i := range quota {
		quota[i] = min(quota[i], limit)
		limit -= quota[i]
	}
	return slices.DeleteFunc(slices.Clone(steps), func(s scheduler.PlannedStep) bool {
		quota[rank(s)]--
		return quota[rank(s)] < 0
	})
}
