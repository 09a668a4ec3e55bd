package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// withHandledFailures prepares a workflow run stored in data format 1 for a retry. A
// retry must not repeat failed steps that the workflow handled, but format 1 did not
// list them. The returned run lists them, by inference: a failed step counts as handled
// if the workflow declared a later step and the workflow's error does not mention the
// failed one. Runs in newer formats are returned unchanged.
func (r *RunService) withHandledFailures(ctx context.Context, row *store.Run) (*store.Run, error) {
	if st := row.Steps(); st == nil || st.Added == 0 || st.Waits != nil || !r.replica.AtLevel(store.Level2) {
		return row, nil
	}

	var failed []*store.Run
	var last *store.Run // the last ordinary step
	for step, err := range r.allSteps(ctx, row.ID) {
		if err != nil {
			return nil, err
		}
		if step.Step.When != store.StepNow {
			continue
		}
		if step.State != store.Succeeded {
			failed = append(failed, step)
		}
		if last == nil || step.Step.Number > last.Step.Number {
			last = step
		}
	}

	// Visit dependents first, so that blame passes from a skipped step to its
	// dependencies.
	slices.SortFunc(failed, func(a, b *store.Run) int { return cmp.Compare(b.Step.Number, a.Step.Number) })
	var handled []uint32
	causes := make(map[store.RunID]bool)
	for _, step := range failed {
		named := strings.Contains(row.More.Error, fmt.Sprintf("step %q", step.Step.Name)) || strings.Contains(row.More.Error, step.ID.String())
		if named || causes[step.ID] {
			for _, need := range step.Step.Needs {
				causes[need] = true
			}
		} else if step != last && step.Finished <= last.Created {
			handled = append(handled, step.Step.Number)
		}
	}

	return withWaits(row, &store.Waits{Handled: store.StepSet(nil).With(handled...)}), nil
}
