package site

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// A copyTarget describes the copy that serves an assignment.
type copyTarget struct {
	id, key    store.RunID // key is the idempotency key
	existing   *store.Run  // the last run of its chain; nil if it must be created
	checkpoint []byte      // for a new copy
}

// errRestart rejects a restart that must keep the keys and results of the child's steps.
var errRestart = fmt.Errorf("the child workflow would start over and repeat the effects of its steps; start a new run with RunAgain: %w", store.ErrConflict)

// chooseCopy returns the copy for r. The hub gives a retried step a new ID, but only the
// site has its checkpoint or steps, so the site completes the retry's decision.
func (c *connection) chooseCopy(r *store.Run) (target copyTarget, err error) {
	target = copyTarget{key: r.ID, checkpoint: r.More.Checkpoint}
	target.id, target.existing, err = c.findCopy(r)
	if err != nil || r.Step == nil || r.Step.First.IsZero() {
		return target, err
	}

	target.key = r.Step.First
	id, previous, err := c.previousCopy(r)
	if err != nil || previous == nil {
		return target, err
	}
	source := previous.HubSource()
	target.key = cmp.Or(source.Key, id)
	inPlace := copyTarget{id: id, key: target.key, existing: previous}
	resumes := r.Step.Rerun&store.RerunRestarts == 0 && previous.State != store.Succeeded

	switch {
	case source.Run == r.ID: // it has already resumed for this assignment
		return inPlace, nil
	case !retryplan.IsWorkflow(previous):
		if resumes && (r.Spec.StrictRetry || bytes.Equal(previous.Input, r.Input)) {
			target.checkpoint = previous.More.Checkpoint
		}
	case previous.Steps().Undone && !retryplan.MayObject(previous):
		target.key = r.ID // the old key would suppress an effect that was undone
	case resumes:
		return inPlace, nil
	default:
		return target, errRestart
	}
	return target, nil
}

// previousCopy returns the ID and last run of the step's newest earlier copy, if any.
func (c *connection) previousCopy(r *store.Run) (store.RunID, *store.Run, error) {
	for _, id := range slices.Backward(earlierIDs(r)) {
		run, err := c.Node.Runs.FindLatest(id)
		switch {
		case errors.Is(err, store.ErrNotFound):
		case err != nil:
			return id, nil, err
		case run.HubSource() != nil && run.Spec.Task == r.Spec.Task:
			return id, run, nil
		}
	}
	return store.RunID{}, nil, nil
}

// maxGenerations ends the search for a step ID that its workflow did not derive.
const maxGenerations = 10_000

// earlierIDs returns the IDs that step r may have had with its current key, oldest first.
func earlierIDs(r *store.Run) []store.RunID {
	ids := []store.RunID{r.Step.First}
	for generation := range uint32(maxGenerations) {
		switch id := retryplan.StepID(r.Step.Parent, r.Step.Name, generation); id {
		case r.ID:
			return ids
		case r.Step.First:
			ids = ids[:1]
		default:
			ids = append(ids, id)
		}
	}
	return ids[:1]
}
