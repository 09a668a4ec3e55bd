package workflow

import (
	"context"
	"slices"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A retry repeats a step that was cleaned up, such as taking a lock, and keeps the
// finished steps that needed it. Whatever follows a kept step still relies on the
// lock, so it has to wait for the repeated step instead.

// RepeatWithNeeds makes a retry repeat the named step if a step that it depends
// on was cleaned up. Call it before declaring the step.
func (f *Flow) RepeatWithNeeds(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.history.withNeeds.add(name)
}

// noteRepeatedNeedsLocked records which of the declared needs of a finished step
// r have been repeated since it ran.
func (f *Flow) noteRepeatedNeedsLocked(r *store.Run, needs []store.RunID) {
	if f.history.generation == 0 || len(needs) == 0 || !r.State.Final() || r.State == store.Skipped {
		return
	}
	var original set[store.RunID]
	for _, id := range r.Step.Needs {
		original.add(id)
	}
	repeated := slices.DeleteFunc(slices.Clone(needs), func(id store.RunID) bool { return original[id] || f.declared[id] == "" })
	if len(repeated) == 0 {
		return
	}
	if f.repeatedNeeds == nil {
		f.repeatedNeeds = make(map[store.RunID][]store.RunID)
	}
	f.repeatedNeeds[r.ID] = repeated
}

// withRepeatedNeedsLocked extends needs with the repeated steps that they depend on.
func (f *Flow) withRepeatedNeedsLocked(needs []store.RunID) []store.RunID {
	all := slices.Clip(needs)
	for _, id := range needs {
		all = append(all, f.repeatedNeeds[id]...)
	}
	if len(all) == len(needs) {
		return needs
	}
	slices.SortFunc(all, store.RunID.Compare)
	return slices.Compact(all)
}

// awaitRepeatedNeeds waits for the repeated steps that step id depends on. If one
// fails, so does the run: the handler must not mistake that for a failure of id.
//
//nolint:contextcheck // the caller's deadline must not change a replayed outcome
func (f *Flow) awaitRepeatedNeeds(ctx context.Context, id store.RunID) error {
	f.mu.Lock()
	needs := f.repeatedNeeds[id]
	f.mu.Unlock()
	for _, need := range needs {
		runs, _, err := f.waitFirst(f.x.Context(), need, []store.RunID{need})
		if err != nil {
			return err
		}
		if runs[0].State != store.Succeeded {
			return f.abort(ctx, worker.Permanent(f.host.Failure(runs[0])))
		}
	}
	return nil
}
