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
// outcomes that resuming it would have kept: handled failures, markers such as race
// winners, and signals, which a service that deduplicates by key does not send again.
// Each becomes a step of the new execution, where replays find it. So does the result
// of an at-most-once step, which must not be repeated.

// unreadName is the step name for which [FindInherited] returns the ID of the earlier
// execution that left signals unread. No step has this name.
const unreadName = ""

// FindInherited returns the record of the named step in an earlier execution of the
// restarted child workflow id. It returns [store.ErrNotFound] if there is none, or
// if the step must be executed again. upgrade adds the handled failures to the record
// of a workflow that ran at format level 1.
//
// The dependencies of a successful signal wait are replaced; see [withCleanedUpNeeds].
func FindInherited(find RunLookupFunc, upgrade func(*store.Run) (*store.Run, error), id store.RunID, name string) (*store.Run, error) {
	run, err := find(id)
	if err != nil {
		return nil, err
	}
	executions, err := earlierExecutions(find, run)
	if err != nil {
		return nil, err
	}
	if name == unreadName {
		if _, recipient := unreadSignals(executions); recipient != nil {
			return &store.Run{ID: recipient.ID, Spec: recipient.Spec}, nil
		}
		return nil, store.ErrNotFound
	}
	owner, r, err := latestOutcome(find, executions, name)
	if err != nil {
		return nil, err
	}

	switch {
	case r.State == store.Succeeded:
		if !keepsSuccess(owner, r) {
			return nil, store.ErrNotFound
		}
		if r.Step.Kind == store.StepSignal {
			if r, err = withCleanedUpNeeds(find, run, owner, r); err != nil {
				return nil, err
			}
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

// keepsSuccess reports whether the result of owner's successful step r can still stand
// when that workflow restarts.
func keepsSuccess(owner, r *store.Run) bool {
	if r.Step.Kind == store.StepValue {
		return isMarker(r.Step)
	}
	return r.Step.Kind == store.StepSignal || r.Spec.AtMostOnce && !slices.Contains(owner.Steps().Tidied, r.ID)
}

// withCleanedUpNeeds returns a copy of owner's signal wait r that needs the steps which
// owner declared earlier and then cleaned up. They have the IDs that they get in run.
//
// The signal may describe such a step's work, such as the address of a deleted machine,
// even if the handler waited for that step instead of declaring a dependency.
func withCleanedUpNeeds(find RunLookupFunc, run, owner, r *store.Run) (*store.Run, error) {
	r = new(*r)
	r.Step = new(*r.Step)
	r.Step.Needs = nil
	history := newHistory(run, nil)
	for _, id := range owner.Steps().Tidied {
		switch step, err := find(id); {
		case errors.Is(err, store.ErrNotFound): // a run outside the workflow
		case err != nil:
			return nil, err
		case step.Step != nil && step.Step.Parent == owner.ID && step.Step.Number <= r.Step.Number:
			r.Step.Needs = append(r.Step.Needs, history.id(step.Step.Name))
		}
	}
	return r, nil
}

// isMarker reports whether a [store.StepValue] is a marker rather than an inline step.
// Format level 1 identifies markers only by name.
func isMarker(step *store.Step) bool { return step.Marker || strings.HasPrefix(step.Name, "$") }

// FindUnreadSignals returns the signals that run id had not read before it restarted,
// oldest first. It returns nil unless the run is a restarted child workflow.
func FindUnreadSignals(find RunLookupFunc, id store.RunID) (unread []store.Signal, _ error) {
	run, err := find(id)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	executions, err := earlierExecutions(find, run)
	unread, _ = unreadSignals(executions)
	return unread, err
}

// unreadSignals returns the signals that the given executions of a workflow left unread,
// and the execution that received the oldest one.
func unreadSignals(executions []*store.Run) (unread []store.Signal, recipient *store.Run) {
	for _, earlier := range executions {
		st := earlier.Steps()
		if st == nil {
			continue
		}
		if len(st.Signals) > 0 {
			unread, recipient = slices.Concat(st.Signals, unread), earlier
		}
		if st.Added > 0 {
			break // it took over the older signals with its first steps
		}
	}
	return unread, recipient
}

// inheritsUnreadLocked reports whether the run has restarted, and has unread signals
// from an earlier execution with the same input.
func (t *StepTracker) inheritsUnreadLocked(ctx context.Context) (bool, error) {
	recipient, err := t.findInheritedLocked(ctx, unreadName, stepLookupResult{})
	if recipient == nil {
		return false, err
	}
	return t.sameInputLocked(ctx, recipient.ID)
}

// latestOutcome searches earlier runs of a restarted workflow, given newest first, for
// the named step. It returns the run that owns the step's latest outcome and the record
// of that outcome, or [store.ErrNotFound].
func latestOutcome(find RunLookupFunc, executions []*store.Run, name string) (owner, step *store.Run, _ error) {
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

// lastReplacement returns the step that holds the final outcome of step r, usually r
// itself. But a step that waits for a signal can be canceled, and a new step can take
// over the wait (see [signalWaiter]). The result is then the last step in that chain,
// or [store.ErrNotFound] if the last step was also canceled and never replaced.
func lastReplacement(find RunLookupFunc, owner, r *store.Run) (*store.Run, error) {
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

// missedInheritance reports whether step r failed to take on the outcome assigned to it.
// A restarted workflow can assign a step the outcome that the step had before the
// restart. The step may still end differently, for example by being skipped because
// a dependency failed. The outcome from before the restart then remains valid.
func missedInheritance(r *store.Run) bool {
	outcome := r.Step.Inherited()
	return outcome != nil && r.Step.Kind != store.StepValue && (r.State != outcome.State || r.More.Error != outcome.Error)
}

// restarted reports whether the run is a workflow step that is executing again, with
// its original idempotency key, because its parent workflow was retried.
func (t *StepTracker) restarted() bool { return t.run.Step != nil && !t.run.Step.First.IsZero() }

// findInheritedLocked returns the named step from an earlier run of this restarted
// child workflow, so that its outcome can be reused. It returns nil if none applies.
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

// sameInputLocked reports whether an earlier execution of the restarted workflow had
// the same input. If not, it worked on something else, such as a deleted machine.
func (t *StepTracker) sameInputLocked(ctx context.Context, execution store.RunID) (bool, error) {
	if same, known := t.history.sameInput[execution]; known {
		return same, nil
	}
	earlier, err := t.log.Step(ctx, execution)
	if err != nil {
		return false, err
	}
	same, err := t.host.SameInput(ctx, earlier)
	if err != nil {
		return false, err
	}
	if t.history.sameInput == nil {
		t.history.sameInput = make(map[store.RunID]bool)
	}
	t.history.sameInput[execution] = same
	return same, nil
}

// inheritOutcomeLocked makes a new task, timer or signal step end without starting,
// if its outcome from before the workflow restarted still stands.
func (t *StepTracker) inheritOutcomeLocked(ctx context.Context, step *store.Step, spec *store.Spec, found stepLookupResult) error {
	if step.When != store.StepNow {
		return nil
	}
	r, err := t.findInheritedLocked(ctx, step.Name, found)
	if r == nil || r.Step.Kind != step.Kind || r.Spec.Task != spec.Task {
		return err
	}

	outcome := &store.InheritedOutcome{State: r.State}
	switch {
	case r.State != store.Succeeded:
		outcome.Error, outcome.TimedOut = r.More.Error, r.More.TimedOut
		if attempts := r.More.Attempts; len(attempts) > 0 && attempts[len(attempts)-1].Outcome == store.OutcomeCrashed {
			outcome.Crash = new(attempts[len(attempts)-1])
		}
		t.history.inherited.add(found.id)
	case r.Answer() != nil:
		if slices.ContainsFunc(r.Step.Needs, func(id store.RunID) bool { return !t.history.policies[t.declared[id]].KeepDependents }) {
			return nil // redoing the cleaned-up work sends the signal again
		}
		if same, err := t.sameInputLocked(ctx, r.Step.Parent); !same {
			return err
		}
		// If r replaced this step, the step must not pass the signal to a newer wait,
		// or its own replacement would inherit the signal a second time.
		outcome.Result, outcome.Signal = r.More.Result, new(*r.Answer())
		outcome.Signal.Direct = outcome.Signal.Direct || r.Step.Name != step.Name
	case r.More != nil:
		outcome.Result = r.More.Result
	}
	step.More = step.More.Clone()
	step.More.Inherited = outcome
	return nil
}

// valueRecordLocked returns the stored record of a [StepTracker.Inline] call or other
// value saved for replay, or nil. state is the outcome that the caller is looking for.
func (t *StepTracker) valueRecordLocked(ctx context.Context, name string, found stepLookupResult, state store.RunState) (*store.Run, error) {
	if found.record != nil {
		return found.record, nil
	}
	if !t.history.inherited[found.id] {
		// A restarted child workflow may have a record with that outcome from before the
		// restart. Copy it into this run.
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
