package workflow

import (
	"cmp"
	"context"
	"slices"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// With KeepDependents, a retry acquires a lock again without repeating the payment that
// needed it. The steps after the payment still rely on the lock, so they have to wait
// for the step that acquires it.

// noteRepeatedNeeds records which of needs, the dependencies of the finished step
// r, were rerun after r. [stepHistory.withRepeatedNeeds] uses the record. declared holds
// the steps of the workflow.
func (h *stepHistory) noteRepeatedNeeds(r *store.Run, needs []store.RunID, declared map[store.RunID]string) {
	if h.generation == 0 || len(needs) == 0 || !r.State.Final() || r.State == store.Skipped {
		return
	}
	var original lazySet[store.RunID]
	for _, id := range r.Step.Needs {
		original.add(id)
	}
	repeated := slices.DeleteFunc(slices.Clone(needs), func(id store.RunID) bool { return original[id] || declared[id] == "" })
	if len(repeated) == 0 {
		return
	}
	if h.repeatedNeeds == nil {
		h.repeatedNeeds = make(map[store.RunID][]store.RunID)
	}
	h.repeatedNeeds[r.ID] = repeated
}

// withRepeatedNeeds extends needs, a step's dependencies, during a workflow retry.
// Suppose C needs B, B needs A, and the retry reruns only A. C would start at once,
// because B has already finished. This method adds A to the list, so that C waits.
func (h *stepHistory) withRepeatedNeeds(needs []store.RunID) []store.RunID {
	all := slices.Clip(needs)
	for _, id := range needs {
		all = append(all, h.repeatedNeeds[id]...)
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
	needs := t.history.repeatedNeeds[id]
	t.mu.Unlock()
	for _, need := range needs {
		runs, _, err := t.waitFirst(t.attempt.Context(), need, []store.RunID{need})
		if err != nil {
			return err
		}
		if runs[0].State != store.Succeeded {
			stepErr, err := t.host.Failure(ctx, runs[0])
			return t.abort(ctx, cmp.Or(err, worker.Permanent(stepErr)))
		}
	}
	return nil
}
