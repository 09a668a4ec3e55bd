package usage

import (
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// IsDelayed reports whether r, which may be nil, waits for a time that the application chose,
// rather than for a retry or another run.
func IsDelayed(r *store.Run, wall, elapsed int64) bool {
	return r != nil && r.Phase(wall, elapsed) == store.Scheduled && r.Due != store.Never && r.Failures+r.Crashes+r.Interrupts == 0
}

// maxSkippedSteps limits the steps whose workflows [SkippedSteps.Report] reads.
const maxSkippedSteps = 32

// SkippedSteps is a sample of the failed steps that a bulk retry matched and left to their workflows.
type SkippedSteps struct{ ids []store.RunID }

// Add notes a skipped step in the given state. s may be nil.
func (s *SkippedSteps) Add(id store.RunID, state store.RunState) {
	if s != nil && isFailure(state) && len(s.ids) < maxSkippedSteps {
		s.ids = append(s.ids, id)
	}
}

// Report warns if the filter of a bulk retry that retried nothing selects steps instead of
// their workflows. It returns the warning, even if r has logged it before, or "".
func (s *SkippedSteps) Report(r *Reporter, filter *store.Query, find RunFinder) string {
	for _, id := range s.ids {
		step, err := find(id)
		if err != nil {
			continue
		}
		if workflow, err := find(step.Root()); err == nil && missesWorkflow(filter, workflow) {
			r.Effect(step.Spec.Task, message.UsageOnlySteps, step.Spec.Task)
			return fmt.Sprintf(message.UsageOnlySteps, step.Spec.Task)
		}
	}
	return ""
}

// missesWorkflow reports whether a filter that matches a failed step should have selected
// its workflow. A sweep of all failures also matches steps whose errors were handled, or
// whose workflows it has already retried. That is no mistake.
func missesWorkflow(filter *store.Query, workflow *store.Run) bool {
	if isFailure(workflow.State) || workflow.FailurePause() != nil {
		return !filter.Matches(workflow)
	}
	namesOtherTasks := len(filter.Tasks) > 0 && !slices.Contains(filter.Tasks, workflow.Spec.Task)
	return namesOtherTasks || !filter.Parent.IsZero()
}

func isFailure(state store.RunState) bool { return state == store.Failed || state == store.Expired }
