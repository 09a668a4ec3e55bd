package retryplan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// This file infers the facts that older step records lack. It is the only one that reads
// error text, all of which is frozen in released formats. Such records also lack a
// [Policy], so [PolicyOf] returns the default.

// isLegacy reports whether step r was declared below format level 3, or by a worker
// of a release that predates it.
func isLegacy(r *store.Run) bool { return r.Step.Rerun&store.RerunRecorded == 0 }

func legacyEndedWithParent(r *store.Run) bool { return r.CanceledWithParent() }

func legacyMissedInheritance(r *store.Run) bool { return r.More.Error != r.Step.Inherited().Error }

// legacyIsMarker recognizes the markers of format level 1, which have no flag.
func legacyIsMarker(r *store.Run) bool { return strings.HasPrefix(r.Step.Name, "$") }

// legacyFollowsFailure reports whether owner's handler may have received the error of
// the failed step before it declared r.
func legacyFollowsFailure(owner, failed, r *store.Run) bool {
	return owner.Waits().Handled.Has(failed.Step.Number) && r.Step.Number > failed.Step.Number && r.Created >= failed.Finished
}

// Upgrade returns the record of a workflow with its handled failures listed, which
// format level 1 did not do. A failed step counts as handled if the workflow declared a
// later step and the workflow's error does not mention the failed one. Other records are
// returned unchanged.
func Upgrade(src Source, run *store.Run) (*store.Run, error) {
	if !IsWorkflow(run) || run.Steps().Waits != nil || src.Level1 {
		return run, nil
	}
	steps, err := src.Steps(run.ID)
	if err != nil {
		return nil, err
	}

	var failed []*store.Run
	var last *store.Run // the last ordinary step
	for _, step := range steps {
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
	var causes idSet
	for _, step := range failed {
		named := strings.Contains(run.More.Error, fmt.Sprintf("step %q", step.Step.Name)) || strings.Contains(run.More.Error, step.ID.String())
		if named || causes[step.ID] {
			causes.add(step.Step.Needs...)
		} else if step != last && step.Finished <= last.Created {
			handled = append(handled, step.Step.Number)
		}
	}
	return WithWaits(run, &store.Waits{Handled: store.StepSet(nil).With(handled...)}), nil
}

// WithWaits returns a copy of the workflow's record with the given waits.
func WithWaits(run *store.Run, waits *store.Waits) *store.Run {
	run = new(*run)
	run.More = new(*run.More)
	run.More.Steps = new(*run.More.Steps)
	run.More.Steps.Waits = waits
	return run
}
