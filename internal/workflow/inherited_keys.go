package workflow

import (
	"cmp"
	"errors"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A child workflow that restarts with its original idempotency key passes that
// on to its steps. Its handler can read only its own steps, so it assumes that
// each one last ran in the child's first execution and is still in effect. The
// node corrects this from the records of the child's earlier executions.

// A RunLookupFunc returns the current record of a run, or [store.ErrNotFound].
type RunLookupFunc func(store.RunID) (*store.Run, error)

// assumedKey guesses the idempotency key for the named step of a restarted child
// workflow. The guess is the key that the step had the first time the child ran. If
// that work has since been undone, [CorrectInheritedKeys] replaces the key.
func assumedKey(run *store.Run, name string) store.RunID { return stepID(run.Step.First, name, 0) }

// ReusesKeys reports whether any step in add reuses an idempotency key.
func ReusesKeys(add *store.AddSteps) bool {
	return slices.ContainsFunc(add.Steps, func(n store.NewStep) bool { return !n.Step.First.IsZero() })
}

// CorrectInheritedKeys returns the command add with the right idempotency key on each
// new step. It does not modify add. When a child workflow restarts, its steps normally
// reuse their previous keys, so that external services do not do the work twice. But a
// cleanup or compensation step may have undone a step's work. That step gets a new
// key, because a service that saw the old key would skip work that must be redone.
func CorrectInheritedKeys(find RunLookupFunc, add *store.AddSteps) (*store.AddSteps, error) {
	run, err := find(add.Run)
	if errors.Is(err, store.ErrNotFound) { // Apply rejects the command
		return add, nil
	}
	if err != nil {
		return nil, err
	}
	earlier, err := earlierExecutions(find, run)
	if err != nil || len(earlier) == 0 {
		return add, err
	}

	corrected := *add
	corrected.Steps = slices.Clone(add.Steps)
	for i := range corrected.Steps {
		if step := &corrected.Steps[i].Step; step.First == assumedKey(run, step.Name) {
			if step.First, err = inheritedKey(find, earlier, step.Name); err != nil {
				return nil, err
			}
		}
	}
	return &corrected, nil
}

// inheritedKey returns the idempotency key that the named step should reuse after its
// workflow has restarted. executions lists the workflow's earlier runs, newest first.
// The result is zero if the step is new or its work was undone, and so needs a new key.
func inheritedKey(find RunLookupFunc, executions []*store.Run, name string) (store.RunID, error) {
	for _, owner := range executions {
		records, err := stepRecords(find, owner, name)
		if err != nil {
			return store.RunID{}, err
		}
		if len(records) == 0 {
			continue
		}
		r := records[0]
		if slices.Contains(owner.Steps().Tidied, r.ID) || r.Steps() != nil && r.Steps().Undone {
			return store.RunID{}, nil
		}
		return cmp.Or(r.Step.First, r.ID), nil
	}
	return store.RunID{}, nil
}

// IsEarlierExecution reports whether other is an execution of the child workflow id from
// before it restarted.
func IsEarlierExecution(find RunLookupFunc, id, other store.RunID) (bool, error) {
	run, err := find(id)
	if err != nil {
		return false, err
	}
	executions, err := earlierExecutions(find, run)
	return slices.ContainsFunc(executions, func(r *store.Run) bool { return r.ID == other }), err
}

// earlierExecutions returns, newest first, the runs that executed the same step as r with
// the same idempotency key, before r's workflow or one of its ancestors was retried.
func earlierExecutions(find RunLookupFunc, r *store.Run) (earlier []*store.Run, err error) {
	if r.Step == nil || r.Step.First.IsZero() {
		return nil, nil
	}
	parent, err := find(r.Step.Parent)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	owners, err := earlierExecutions(find, parent)
	if err != nil {
		return nil, err
	}

	for _, owner := range slices.Insert(owners, 0, parent) {
		records, err := stepRecords(find, owner, r.Step.Name)
		if err != nil {
			return nil, err
		}
		for _, other := range records {
			if other.ID != r.ID && cmp.Or(other.Step.First, other.ID) == r.Step.First {
				earlier = append(earlier, other)
			}
		}
	}
	return earlier, nil
}

// stepRecords returns every stored run of the named step in the given workflow, newest
// first. There can be several, as each retry of the workflow may run the step again.
func stepRecords(find RunLookupFunc, owner *store.Run, name string) (records []*store.Run, _ error) {
	if owner.Steps() == nil {
		return nil, nil
	}
	for generation := range owner.More.Revived + 1 {
		switch r, err := find(stepID(owner.ID, name, generation)); {
		case errors.Is(err, store.ErrNotFound):
		case err != nil:
			return nil, err
		case r.Step != nil:
			records = append(records, r)
		}
	}
	slices.Reverse(records)
	return records, nil
}
