package workflow

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// A child workflow that restarts with its original idempotency key repeats its
// successful work, which is safe only if it takes the same branches: a card that was
// declined must not be charged after the wallet has paid. It therefore inherits the
// outcomes that resuming it would have kept: handled failures, and markers such as
// race winners. Each becomes a step of the new execution, where replays find it.

// FindInherited returns the record of the named step in an earlier execution of the
// restarted child workflow id. It returns [store.ErrNotFound] if there is none, or
// if the step must be executed again. upgrade adds the handled failures to the record
// of a workflow that ran at format level 1.
func FindInherited(find FindFunc, upgrade func(*store.Run) (*store.Run, error), id store.RunID, name string) (*store.Run, error) {
	run, err := find(id)
	if err != nil {
		return nil, err
	}
	executions, err := earlierExecutions(find, run)
	if err != nil {
		return nil, err
	}
	owner, r, err := latestOutcome(find, executions, name)
	if err != nil {
		return nil, err
	}

	switch {
	case r.State == store.Succeeded:
		// Format level 1 identifies markers only by name.
		if r.Step.Kind != store.StepValue || !r.Step.Marker && !strings.HasPrefix(name, "$") {
			return nil, store.ErrNotFound
		}
	case r.Step.Inherited() == nil:
		if owner, err = upgrade(owner); err != nil {
			return nil, err
		}
		if r.CanceledWithParent() || !owner.Waits().Handled.Has(r.Step.Number) {
			return nil, store.ErrNotFound
		}
	}

	// Any later execution can blame the step, and RetrySteps names it on an ancestor.
	blames := func(w *store.Run) bool {
		return slices.Contains(w.Waits().Causes, r.ID) || slices.Contains(w.Waits().Repeat, r.ID) || slices.Contains(w.Waits().Forced, r.ID)
	}
	for !blames(run) && run.Step != nil {
		if run, err = find(run.Step.Parent); err != nil {
			return nil, err
		}
	}
	if blames(run) || slices.ContainsFunc(executions, blames) {
		return nil, store.ErrNotFound
	}
	return r, nil
}

// latestOutcome returns the latest record of the named step in the given executions of
// a workflow, and the execution that owns it, or [store.ErrNotFound].
func latestOutcome(find FindFunc, executions []*store.Run, name string) (owner, step *store.Run, _ error) {
	for _, owner := range executions {
		records, err := stepRecords(find, owner, name)
		if err != nil {
			return nil, nil, err
		}
		if i := slices.IndexFunc(records, func(r *store.Run) bool { return !missedInheritance(r) }); i >= 0 {
			step, err = lastReplacement(find, owner, records[i])
			return owner, step, err
		}
	}
	return nil, nil, store.ErrNotFound
}

// lastReplacement returns r or, if r is a signal wait that was withdrawn, the step that
// finally took its place. It returns [store.ErrNotFound] if none did.
func lastReplacement(find FindFunc, owner, r *store.Run) (*store.Run, error) {
	w := signalWaiter{template: store.NewStep{Step: *r.Step}}
	for ; owner.Waits().Withdrawn.Has(r.Step.Number); w.replacements++ {
		records, err := stepRecords(find, owner, w.replacementName(afterRejection))
		if err == nil && len(records) == 0 {
			records, err = stepRecords(find, owner, w.replacementName(afterAbandonment))
		}
		if err != nil {
			return nil, err
		}
		if len(records) == 0 {
			return nil, store.ErrNotFound
		}
		r = records[0]
	}
	return r, nil
}

// missedInheritance reports whether step r ended before it could take its inherited
// outcome, as when a dependency failed. That outcome still stands.
func missedInheritance(r *store.Run) bool {
	outcome := r.Step.Inherited()
	return outcome != nil && r.Step.Kind != store.StepValue && (r.State != outcome.State || r.More.Error != outcome.Error)
}

// restarted reports whether the run is a step that started over with its original
// idempotency key.
func (t *StepTracker) restarted() bool { return t.run.Step != nil && !t.run.Step.First.IsZero() }

// findInheritedLocked returns the record from which a step that has to be created
// inherits its outcome, or nil.
func (t *StepTracker) findInheritedLocked(ctx context.Context, name string, found stepLookupResult) (*store.Run, error) {
	if !t.restarted() || t.history.policies[name].WithNeeds || found.previous != nil && !missedInheritance(found.previous) {
		return nil, nil
	}
	if ok, err := t.atLevel2Locked(ctx); !ok {
		return nil, err
	}
	if err := t.history.catchUp(ctx); err != nil {
		return nil, err
	}
	r, err := t.log.Inherited(ctx, name)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	return r, err
}

// inheritFailureLocked makes a new task, timer or signal step end without starting,
// if the workflow handled its failure before restarting.
func (t *StepTracker) inheritFailureLocked(ctx context.Context, step *store.Step, spec *store.Spec, found stepLookupResult) error {
	if step.When != store.StepNow {
		return nil
	}
	r, err := t.findInheritedLocked(ctx, step.Name, found)
	if r == nil || r.Step.Kind != step.Kind || r.Spec.Task != spec.Task {
		return err
	}

	outcome := &store.InheritedOutcome{State: r.State, Error: r.More.Error, TimedOut: r.More.TimedOut}
	if attempts := r.More.Attempts; len(attempts) > 0 && attempts[len(attempts)-1].Outcome == store.OutcomeCrashed {
		outcome.Crash = new(attempts[len(attempts)-1])
	}
	step.More = step.More.Clone()
	step.More.Inherited = outcome
	t.history.inherited.add(found.id)
	return nil
}

// valueRecordLocked returns the record of an inline step or marker, or nil. If the run
// has none but inherits one in the given state, it stores a copy and returns that.
func (t *StepTracker) valueRecordLocked(ctx context.Context, name string, found stepLookupResult, state store.RunState) (*store.Run, error) {
	if found.record != nil {
		return found.record, nil
	}
	if !t.history.inherited[found.id] {
		r, err := t.findInheritedLocked(ctx, name, found)
		if r == nil || r.Step.Kind != store.StepValue || r.State != state {
			return nil, err
		}
		n := store.NewStep{Run: store.NewRun{ID: found.id}}
		n.Step = store.Step{Name: name, Kind: store.StepValue, Marker: state == store.Succeeded, More: &store.StepMore{Inherited: new(store.InheritedOutcome)}}
		if r.More != nil {
			n.Result, n.Error = r.More.Result, r.More.Error
		}
		if r.Step.More != nil {
			n.Step.More.Positions = r.Step.More.Positions
		}
		t.addLocked(n, t.host.ValueSpec())
		t.history.inherited.add(found.id)
	}
	if err := t.flushLocked(ctx); err != nil {
		return nil, err
	}
	return t.log.Step(ctx, found.id)
}

// inheritedWinnerLocked returns the index in ids of the step that won the named race
// before the workflow restarted, or -1.
func (t *StepTracker) inheritedWinnerLocked(ctx context.Context, name string, race stepLookupResult, ids []store.RunID) (int, error) {
	marker, err := t.findInheritedLocked(ctx, name, race)
	if marker == nil {
		return -1, err
	}
	winner, _ := t.recordedWinnerLocked(marker, ids) // -1 if the code has changed
	return winner, t.activateWaitsLocked(ctx, ids)
}
