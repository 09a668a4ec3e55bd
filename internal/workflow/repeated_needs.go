package workflow

import (
	"context"
	"slices"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

const keyStep = "step" // log attribute

// A retry repeats a step that a Finally step has cleaned up. The graph does not show
// whether the effects of its dependents are gone too (an installation on a deleted
// machine) or not (a payment under a released lock). By default they are therefore
// repeated with their original idempotency keys, which suits both.
//
// With KeepDependents the payment is not repeated, but the steps after it still rely
// on the lock, so they have to wait for the step that acquires it again.

// A StepRerunPolicy controls how much work is redone when a workflow is retried
// after cleanup. A cleanup step undoes another step's work, for example by deleting
// a machine that the step created. A retry must then run that step again. By default
// it also reruns the steps that depend on it, with their original idempotency keys.
type StepRerunPolicy struct {
	KeepDependents bool // repeating this step does not repeat its dependents
	WithNeeds      bool // start over with a new idempotency key if a dependency was cleaned up
}

// SetRerunPolicy sets the [StepRerunPolicy] of the named step. It must be called
// before the step is declared.
func (t *StepTracker) SetRerunPolicy(name string, p StepRerunPolicy) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.history.policies == nil {
		t.history.policies = make(map[string]StepRerunPolicy)
	}
	t.history.policies[name] = p
}

// idempotencyKeyLocked returns the idempotency key that a step reuses when its workflow
// is retried, or zero if there is none. The key is the ID of an earlier run of the step.
func (t *StepTracker) idempotencyKeyLocked(ctx context.Context, step *store.Step, found stepLookupResult) (store.RunID, error) {
	switch r := found.previous; {
	case step.Kind != store.StepTask || step.When != store.StepNow:
	case r == nil && t.restarted() && !t.history.policies[step.Name].WithNeeds:
		// A child workflow that started over with its original key passes that on.
		if ok, err := t.atLevel2Locked(ctx); !ok {
			return found.first, err
		}
		return assumedKey(t.run, step.Name), nil
	case found.revertedNeed && !found.first.IsZero() && (r.State == store.Succeeded || r.Steps() != nil):
		t.attempt.PoolLogger().WarnContext(ctx, "workflow retry is redoing a step because a step it depends on was cleaned up and must run again; to keep the earlier result, set KeepDependents on the cleaned-up step", keyStep, step.Name)
	}
	return found.first, nil
}

// noteRepeatedNeedsLocked records which of needs, the dependencies of the finished step
// r, were rerun after r. [StepTracker.withRepeatedNeedsLocked] uses the record.
func (t *StepTracker) noteRepeatedNeedsLocked(r *store.Run, needs []store.RunID) {
	if t.history.generation == 0 || len(needs) == 0 || !r.State.Final() || r.State == store.Skipped {
		return
	}
	var original lazySet[store.RunID]
	for _, id := range r.Step.Needs {
		original.add(id)
	}
	repeated := slices.DeleteFunc(slices.Clone(needs), func(id store.RunID) bool { return original[id] || t.declared[id] == "" })
	if len(repeated) == 0 {
		return
	}
	if t.repeatedNeeds == nil {
		t.repeatedNeeds = make(map[store.RunID][]store.RunID)
	}
	t.repeatedNeeds[r.ID] = repeated
}

// withRepeatedNeedsLocked extends needs, a step's dependencies, during a workflow retry.
// Suppose C needs B, B needs A, and the retry reruns only A. C would start at once,
// because B has already finished. This method adds A to the list, so that C waits.
func (t *StepTracker) withRepeatedNeedsLocked(needs []store.RunID) []store.RunID {
	all := slices.Clip(needs)
	for _, id := range needs {
		all = append(all, t.repeatedNeeds[id]...)
	}
	if len(all) == len(needs) {
		return needs
	}
	slices.SortFunc(all, store.RunID.Compare)
	return slices.Compact(all)
}

// awaitRepeatedNeeds waits for the dependencies of step id that a retry restarted.
// If one fails, the workflow fails, so that the handler cannot blame step id.
//
//nolint:contextcheck // the caller's deadline must not change a replayed outcome
func (t *StepTracker) awaitRepeatedNeeds(ctx context.Context, id store.RunID) error {
	t.mu.Lock()
	needs := t.repeatedNeeds[id]
	t.mu.Unlock()
	for _, need := range needs {
		runs, _, err := t.waitFirst(t.attempt.Context(), need, []store.RunID{need})
		if err != nil {
			return err
		}
		if runs[0].State != store.Succeeded {
			return t.abort(ctx, worker.Permanent(t.host.Failure(runs[0])))
		}
	}
	return nil
}
