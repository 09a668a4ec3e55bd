package ai

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/escapement-go/scheduler"
)

// orderRuns returns the runs of an action in the order that keeps their keys intact, like
// [scheduler.Scheduler.RetryMany] and CancelMany. Retries go oldest first and leave out
// superseded debounced runs. Cancellations go newest first, and started runs last.
func (ca *proposalApplier) orderRuns(ctx context.Context, act *Action) (ids []scheduler.RunID, _ error) {
	var runs []scheduler.Run
	for _, id := range act.Runs {
		r, err := ca.sched.Get(ctx, id)
		superseded := false
		if err == nil && act.Do == "retry" {
			superseded, err = ca.superseded(ctx, &r)
		}
		if err != nil && !errors.Is(err, scheduler.ErrNotFound) { // the action reports a missing run
			return nil, err
		}
		if r.ID = id; !superseded {
			runs = append(runs, r)
		}
	}

	slices.SortFunc(runs, func(a, b scheduler.Run) int {
		if act.Do == "retry" {
			return compareAge(&a, &b)
		}
		return cmp.Or(cmp.Compare(min(a.Attempt, 1), min(b.Attempt, 1)), compareAge(&b, &a))
	})
	for i := range runs {
		ids = append(ids, runs[i].ID)
	}
	return ids, nil
}

// superseded reports whether r has finished and a newer run has its debounce key.
func (ca *proposalApplier) superseded(ctx context.Context, r *scheduler.Run) (bool, error) {
	if r.DebounceKey == "" || !r.State.Final() {
		return false, nil
	}
	for other, err := range ca.sched.Runs(ctx, scheduler.RunFilter{Tasks: []string{r.Task}, Queues: []string{r.Queue}, Tenants: []string{r.Tenant}}) {
		if err != nil || other.DebounceKey == r.DebounceKey && compareAge(&other, r) > 0 {
			return err == nil, err
		}
	}
	return false, nil
}

// compareAge sorts older runs first.
func compareAge(a, b *scheduler.Run) int {
	return cmp.Or(a.Created.Compare(b.Created), slices.Compare(a.ID[:], b.ID[:]))
}
