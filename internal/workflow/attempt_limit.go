package workflow

import (
	"context"
	"errors"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Under [edition.UnlimitedWorkflowAttempts], every write of steps requests lifting the default
// attempt limit. The state machine decides which runs are eligible. A workflow that may fail
// before such a write requests it separately.

// LiftsOwnLimit reports whether the run of x has a limit that its process lifts in a workflow.
func LiftsOwnLimit(x *worker.Execution) bool {
	return workerbridge.Follows(x, edition.UnlimitedWorkflowAttempts) && storeops.Table.MayLiftAttempts(x.Run())
}

// LiftLimit lifts the limit of the workflow of x without adding a step. It does nothing until
// the cluster can store that. After an error, the next attempt requests it again.
func LiftLimit(ctx context.Context, x *worker.Execution, log StepLog) {
	timedOut := errors.Is(context.Cause(x.Context()), worker.ErrTimeout) //nolint:contextcheck // the attempt's context, not the caller's
	if x.Ended() && !timedOut {                                          // it uses no attempt
		return
	}
	ctx, cancel := FinalContext(ctx)
	defer cancel()

	level := clusterLevel{log: log}
	if ok, _ := level.reaches(ctx, format.LiftedAttempts.Level()); ok {
		_, _ = log.Add(ctx, &store.AddSteps{Run: x.ID(), Fence: x.Fence(), LiftAttempts: true})
	}
}

// HasSteps reports whether the handler has declared a step, and whether the run has stored one.
func (t *StepTracker) HasSteps() (declared, stored bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.declared) > 0, t.batch.written > 0
}

// liftsLimitsLocked returns [store.AddSteps].LiftAttempts. A job that only waits for other
// runs may store their outcomes, but is no workflow.
func (t *StepTracker) liftsLimitsLocked() bool {
	return len(t.declared) > 0 && workerbridge.Follows(t.attempt, edition.UnlimitedWorkflowAttempts)
}

// CheckResult is passed the stored form of the handler's result, or the error of encoding it. If
// the limit is lifted, a result that cannot be stored fails only the attempt: a replay repeats
// no step, and a deploy can fix it.
func (t *StepTracker) CheckResult(data []byte, err error) ([]byte, error) {
	limit := t.host.MaxPayload()
	switch unstorable := worker.IsPermanent(err) || err == nil && len(data) > limit; {
	case !unstorable || !t.isLifted():
		return data, err
	case err != nil:
		return nil, errors.New(err.Error()) // no longer permanent
	}
	return nil, &worker.SizeError{What: "result", Size: len(data), Limit: limit}
}

// isLifted reports whether the run is a workflow whose limit was lifted, possibly by this attempt.
func (t *StepTracker) isLifted() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	liftedNow := format.LiftedAttempts.Open(&t.level) && LiftsOwnLimit(t.attempt)
	return len(t.declared) > 0 && (t.run.Spec.LiftedAttempts || liftedNow)
}
