package remote

import (
	"context"
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// admitIndependentRun validates and authorizes a step that starts or watches an independent run.
// A lease covers only the workflow's own steps, so these count as calls of a client.
func (w workersServer) admitIndependentRun(ctx context.Context, n *store.NewStep) error {
	if e := n.Enqueue; e != nil {
		return w.admitStart(ctx, n.Step.Started(), e)
	}
	if watch := n.Step.Watch(); watch != nil && watch.Ended != nil {
		watch.Ended.Error = worker.CutError(watch.Ended.Error)
	}
	if !workflowops.WatchesRun(n) {
		return nil
	}

	// The handler may never wait, so a denial fails only the wait.
	err := w.admitAs(ctx, Access{Method: "Await"})
	if status.Code(err) == codes.PermissionDenied {
		n.Skipped = worker.CutError("the worker is not authorized to wait for the run: " + status.Convert(err).Message())
		return nil
	}
	return err
}

func (w workersServer) admitStart(ctx context.Context, started *store.IndependentRun, e *store.Enqueue) error {
	errMalformed := fmt.Errorf("a step must start exactly one run of the task that it names: %w", scheduler.ErrInvalid)
	if started == nil || len(e.Runs) != 1 || len(e.Specs) != 1 {
		return errMalformed
	}
	e.Runs[0].ID = w.node.Runs.NewRunID() // only for checkCalls
	tasks, err := checkCalls(e, w.node.RemoteWorkers.MaxPayload())
	if err == nil && tasks[0] != started.Task {
		err = errMalformed
	}
	if err != nil {
		return err
	}
	return w.admitAs(ctx, Access{Method: "Enqueue", Tasks: tasks})
}
