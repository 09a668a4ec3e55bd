package schedulertest

import (
	"context"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/workflow"
)

// ForceReplay returns an option that tests whether workflow handlers replay correctly.
// It restarts a handler from the top after each wait and each [scheduler.Step] call.
// In production that only happens after a long wait, a crash or a deploy, so ordinary
// tests miss replay bugs. Pass it to [Run], [scheduler.New] or a remote worker.
//
// The test fails if a restarted handler succeeds but leaves out a step that it had
// before the restart. Branching on the time or a random number can cause that. Side
// effects outside of steps are repeated, so the test's assertions can detect them.
// Add [CheckInputs] to detect steps whose input changes.
//
// Restarts use no attempts and no virtual time. There is no restart:
//   - while the function passed to a Step call is executing
//   - after a wait on a plain goroutine, as opposed to the handler or a [scheduler.Go] branch
//   - after a wait with its own deadline
//   - after a wait for a run that is not a step of the workflow
func ForceReplay(tb testing.TB) scheduler.Option {
	tb.Helper()
	replayer := &workflow.Replayer{Report: func(err error) { tb.Error(err) }}
	return scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
		return next(replayer.Attach(ctx))
	})
}
