package scheduler

import (
	"context"

	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/worker"
)

// liftAttemptLimit calls [workflow.LiftLimit], unless x is a dry run.
func liftAttemptLimit(ctx context.Context, x *worker.Execution) {
	if workflow.ProbeOf(x) != nil {
		return
	}
	switch host := x.Host().(type) {
	case *Scheduler:
		workflow.LiftLimit(ctx, x, componentsOf(host).node.Workflows.StepLog(x.ID()))
	case remoteWorkflowClient:
		workflow.LiftLimit(ctx, x, host.StepLog(x))
	}
}

// liftBeforeFirstStep lifts the limit of a run that had no steps when its unsuccessful
// attempt x began, if it is a workflow and has still not stored one.
func liftBeforeFirstStep(ctx context.Context, x *worker.Execution, kind handlerKind) {
	var declared, stored bool
	if f, ok := x.Flow(nil).(*workflowAttempt); ok {
		declared, stored = f.HasSteps()
	}
	if !stored && (declared || kind == workflowHandler) {
		liftAttemptLimit(ctx, x)
	}
}
