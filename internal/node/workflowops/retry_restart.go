package workflowops

import (
	"context"
	"errors"
	"slices"

	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// The handler of a restarted child workflow can read only its own steps. The node queries
// the planner on its behalf for the keys and outcomes from the child's earlier executions.

// restartOf returns the record of run id and its [retryplan.Restart].
func (r *Service) restartOf(ctx context.Context, id store.RunID) (*store.Run, *retryplan.Restart, error) {
	run, err := r.runs.Find(id)
	if err != nil {
		return nil, nil, err
	}
	restart, err := retryplan.NewRestart(r.planSource(ctx), run)
	return run, restart, err
}

// IsEarlierExecution reports whether other is an execution of the child workflow id from
// before it restarted.
func (r *Service) IsEarlierExecution(id, other store.RunID) (bool, error) {
	run, err := r.runs.Find(id)
	if err != nil {
		return false, err
	}
	executions, err := retryplan.EarlierExecutions(r.runs.Find, run)
	return slices.ContainsFunc(executions, func(e *store.Run) bool { return e.ID == other }), err
}

func (s workflowStepStore) Inherited(ctx context.Context, name string) (*store.Run, error) {
	if err := s.replica.Read(ctx); err != nil {
		return nil, err
	}
	run, restart, err := s.restartOf(ctx, s.run)
	if err != nil {
		return nil, err
	}
	if name == workflow.UnreadSignalsName {
		if _, recipient := restart.UnreadSignals(); recipient != nil {
			return &store.Run{ID: recipient.ID, Spec: recipient.Spec}, nil
		}
		return nil, store.ErrNotFound
	}

	outcome, err := restart.Outcome(name)
	r := outcome.Record
	switch {
	case err != nil:
		return nil, err
	case r == nil:
		return nil, store.ErrNotFound
	case r.State == store.Succeeded && r.IsSignalWait():
		// The cleaned-up steps replace its dependencies, with the IDs that they get in run.
		r = new(*r)
		r.Step = new(*r.Step)
		r.Step.Needs = nil
		for _, step := range outcome.CleanedUp {
			r.Step.Needs = append(r.Step.Needs, retryplan.StepID(run.ID, step.Step.Name, retryplan.Generation(run)))
		}
	}
	return r, nil
}

// withInheritance returns add with the idempotency keys and the unread signals that a
// restarted child workflow inherits. It does not modify add.
func (s workflowStepStore) withInheritance(ctx context.Context, add *store.AddSteps) (*store.AddSteps, error) {
	wantsUnread := add.Before == 0 && len(add.Steps) > 0 && add.Waits != nil && add.Waits.InheritUnread
	if !wantsUnread && !slices.ContainsFunc(add.Steps, func(n store.NewStep) bool { return !n.Step.First.IsZero() }) {
		return add, nil
	}
	if err := s.CatchUp(ctx); err != nil {
		return nil, err
	}
	run, restart, err := s.restartOf(ctx, s.run)
	if errors.Is(err, store.ErrNotFound) { // Apply rejects the command
		return add, nil
	}
	if err != nil || !restart.HasEarlierExecutions() {
		return add, err
	}

	add = new(*add)
	add.Steps = slices.Clone(add.Steps)
	for i := range add.Steps {
		if step := &add.Steps[i].Step; step.First == workflow.PendingKey(run, step.Name) {
			if step.First, err = restart.Key(step.Name, retryplan.PolicyOf(step)); err != nil {
				return nil, err
			}
		}
	}
	if wantsUnread {
		add.Waits = new(*add.Waits)
		add.Waits.Unread, _ = restart.UnreadSignals()
	}
	return add, nil
}
