package workflowops

import (
	"context"
	"errors"
	"slices"

	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

// withIndependentRuns returns add with the run that it starts ready to be stored, and with the
// current state of the runs that it watches. It does not modify add, which may be sent again.
func (s workflowStepStore) withIndependentRuns(ctx context.Context, add *store.AddSteps) (_ *store.AddSteps, err error) {
	if !slices.ContainsFunc(add.Steps, func(n store.NewStep) bool { return n.Enqueue != nil || WatchesRun(&n) }) {
		return add, nil
	}
	add = new(*add)
	add.Steps = slices.Clone(add.Steps)
	for i := range add.Steps {
		switch n := &add.Steps[i]; {
		case n.Enqueue != nil && n.Step.Started() != nil:
			n.Enqueue, err = s.runner.PrepareStart(ctx, n.Step.Started().Task, n.Enqueue)
		case WatchesRun(n):
			err = s.resolveWatch(ctx, n)
		}
		if err != nil {
			return nil, err
		}
	}
	return add, nil
}

// WatchesRun reports whether adding n reads the outcome of an independent run.
func WatchesRun(n *store.NewStep) bool {
	return n.Step.Watch() != nil && n.Step.Inherited() == nil && n.Skipped == ""
}

// resolveWatch points n at the latest run of its chain. If that has finished, it attaches
// the outcome, because the state machine cannot read the history.
func (s workflowStepStore) resolveWatch(ctx context.Context, n *store.NewStep) error {
	watch := &store.RunWatch{Run: n.Step.Watch().Run}
	run, err := s.runs.Latest(ctx, watch.Run)
	if errors.Is(err, store.ErrNotFound) {
		run, err = s.runs.Latest(replica.Linearizable(ctx), watch.Run)
	}
	switch {
	case errors.Is(err, store.ErrNotFound):
		watch.Ended = &store.RunEnding{Missing: true}
	case err != nil:
		return err
	case run.State.Final():
		n.WatchFinished(run)
		return nil
	default:
		watch.Run = run.ID
	}
	n.Step.More = n.Step.More.Clone()
	n.Step.More.Watch = watch
	return nil
}
