package workflow

import (
	"context"
	"errors"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// UnreadSignalsName is the step name for which [StepLog.Inherited] returns the ID of the
// earlier execution that left signals unread. No step has this name.
const UnreadSignalsName = ""

// PendingKey returns the idempotency key that the named step of a restarted child workflow
// is sent with. The child's handler can read only its own steps, so the node replaces this
// key with the planner's. It is the step's key in the child's first execution.
func PendingKey(child *store.Run, name string) store.RunID {
	return retryplan.StepID(child.Step.First, name, 0)
}

// A stepInheritance gives the steps of a restarted child workflow the keys and outcomes
// that they keep from its earlier executions; see [retryplan.Restart]. Each inherited
// outcome becomes a step of the new execution, where replays find it.
type stepInheritance struct {
	run     *store.Run
	log     StepLog
	host    PublicAPIAdapter
	level   *clusterLevel
	history *stepHistory

	inherited lazySet[store.RunID]             // steps whose outcomes the handler acted on before the run restarted
	policies  map[store.RunID]retryplan.Policy // of the declared steps that have one, by ID in this generation
	sameInput map[store.RunID]bool             // by earlier execution: whether it had the run's input
}

// restarted reports whether the run is a workflow step that is executing again, with
// its original idempotency key, because its parent workflow was retried.
func (h *stepInheritance) restarted() bool { return h.run.Step != nil && !h.run.Step.First.IsZero() }

// noteDeclared records a step that the handler has declared. record is nil if it is new.
func (h *stepInheritance) noteDeclared(id store.RunID, policy retryplan.Policy, record *store.Run) {
	if !h.restarted() {
		return
	}
	if policy != (retryplan.Policy{}) {
		if h.policies == nil {
			h.policies = make(map[store.RunID]retryplan.Policy)
		}
		h.policies[id] = policy
	}
	if record != nil && record.Step.Inherited() != nil && record.Step.Inherited().State != store.Succeeded {
		h.inherited.add(record.ID)
	}
}

// key returns the idempotency key to send a step with that this execution has not run
// before, or zero if it gets a new one.
func (h *stepInheritance) key(ctx context.Context, step *store.Step) (store.RunID, error) {
	if !h.restarted() || step.Kind != store.StepTask || step.When != store.StepNow {
		return store.RunID{}, nil
	}
	if ok, err := h.level.reaches(ctx, store.Level2); !ok {
		return store.RunID{}, err
	}
	if retryplan.PolicyOf(step).WithNeeds && !format.StepRetryFacts.Open(h.level) { // the node does not get the policy
		return store.RunID{}, nil
	}
	return PendingKey(h.run, step.Name), nil
}

// find returns the record of the named step's outcome in an earlier execution, or nil.
func (h *stepInheritance) find(ctx context.Context, name string, found stepLookupResult) (*store.Run, error) {
	if !h.restarted() || found.previous != nil && !retryplan.MissedInheritance(found.previous) {
		return nil, nil
	}
	if ok, err := h.level.reaches(ctx, store.Level2); !ok {
		return nil, err
	}
	if err := h.history.catchUp(ctx); err != nil {
		return nil, err
	}
	r, err := h.log.Inherited(ctx, name)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	return r, err
}

// hasUnreadSignals reports whether an earlier execution with the same input left signals unread.
func (h *stepInheritance) hasUnreadSignals(ctx context.Context) (bool, error) {
	recipient, err := h.find(ctx, UnreadSignalsName, stepLookupResult{})
	if recipient == nil {
		return false, err
	}
	return h.hadSameInput(ctx, recipient.ID)
}

// hadSameInput reports whether an earlier execution had the same input. If not, it worked
// on something else, such as a deleted machine.
func (h *stepInheritance) hadSameInput(ctx context.Context, execution store.RunID) (bool, error) {
	if same, known := h.sameInput[execution]; known {
		return same, nil
	}
	earlier, err := h.log.Step(ctx, execution)
	if err != nil {
		return false, err
	}
	same, err := h.host.SameInput(ctx, earlier)
	if err != nil {
		return false, err
	}
	if h.sameInput == nil {
		h.sameInput = make(map[store.RunID]bool)
	}
	h.sameInput[execution] = same
	return same, nil
}

// inheritOutcome makes a new task, timer or signal step end without starting, if its
// outcome from before the workflow restarted is still valid.
func (h *stepInheritance) inheritOutcome(ctx context.Context, step *store.Step, spec *store.Spec, found stepLookupResult) error {
	if step.When != store.StepNow {
		return nil
	}
	r, err := h.find(ctx, step.Name, found)
	if r == nil || !sameKind(r.Step, step) || r.Spec.Task != spec.Task {
		return err
	}
	if retryplan.StoppedWithBranch(r) {
		step.More = step.More.Clone()
		step.More.Held = true
		return nil
	}
	received := r.State == store.Succeeded && r.Answer() != nil
	var cleanedUp []retryplan.Policy
	for i := 0; received && i < len(r.Step.Needs); i++ { // the node lists them in place of the dependencies
		cleanedUp = append(cleanedUp, h.policies[r.Step.Needs[i]])
	}
	if !retryplan.Inherits(r, retryplan.PolicyOf(step), cleanedUp) {
		return nil
	}

	outcome := &store.InheritedOutcome{State: r.State}
	switch {
	case r.State != store.Succeeded:
		outcome.Error, outcome.TimedOut, outcome.Typed = r.More.Error, r.More.TimedOut, r.More.Typed
		if attempts := r.More.Attempts; len(attempts) > 0 && attempts[len(attempts)-1].Outcome == store.OutcomeCrashed {
			outcome.Crash = new(attempts[len(attempts)-1])
		}
		h.inherited.add(found.id)
	case received:
		if same, err := h.hadSameInput(ctx, r.Step.Parent); !same {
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
	step.More.Inherited, step.More.Watch = outcome, r.Step.Watch()
	return nil
}

// inheritValue returns a new step that copies the named marker or inline step from an
// earlier execution, or nil if that has none in the given state.
func (h *stepInheritance) inheritValue(ctx context.Context, name string, found stepLookupResult, state store.RunState) (*store.NewStep, error) {
	r, err := h.find(ctx, name, found)
	if r == nil || r.Step.Kind != store.StepValue || r.State != state {
		return nil, err
	}
	n := &store.NewStep{Run: store.NewRun{ID: found.id}}
	n.Step = store.Step{Name: name, Kind: store.StepValue, Marker: state == store.Succeeded, More: &store.StepMore{Inherited: new(store.InheritedOutcome)}}
	if r.More != nil {
		n.Result, n.Error = r.More.Result, r.More.Error
	}
	if r.Step.More != nil {
		n.Step.More.Positions, n.Step.More.Started = r.Step.More.Positions, r.Step.More.Started
	}
	h.inherited.add(found.id)
	return n, nil
}

// valueRecordLocked returns the stored record of a [StepTracker.Inline] call or other
// value saved for replay, or nil. state is the outcome that the caller is looking for.
func (t *StepTracker) valueRecordLocked(ctx context.Context, name string, found stepLookupResult, state store.RunState) (*store.Run, error) {
	if found.record != nil {
		return found.record, nil
	}
	if !t.inheritance.inherited[found.id] {
		n, err := t.inheritance.inheritValue(ctx, name, found, state)
		if n == nil {
			return nil, err
		}
		t.addLocked(*n, t.host.ValueSpec())
	}
	if err := t.flushLocked(ctx); err != nil {
		return nil, err
	}
	return t.log.Step(ctx, found.id)
}

// inheritedWinnerLocked returns the index in ids of the step that won the named race
// before the workflow restarted, or -1.
func (t *StepTracker) inheritedWinnerLocked(ctx context.Context, name string, race stepLookupResult, ids []store.RunID) (int, error) {
	marker, err := t.inheritance.find(ctx, name, race)
	if marker == nil {
		return -1, err
	}
	winner, _ := t.recordedWinnerLocked(marker, ids) // -1 if the code has changed
	return winner, t.activateWaitsLocked(ctx, ids)
}
