package schedulertest

import (
	"context"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/workflow"
)

// ForceReplay returns an option that restarts a workflow handler from the top
// after each of its waits and inline steps. In production that only happens
// after a long wait, a crash or a deploy, so ordinary tests miss handlers that
// do not replay correctly. Pass it to [Run], [scheduler.New] or a remote worker.
//
// The test fails if a handler succeeds without declaring a step that it declared
// before a restart, as when it branches on the time or on a random number. Side
// effects outside of steps are repeated, so the test's assertions can detect them.
//
// Restarts use no attempts and no virtual time. A handler is not restarted while an
// inline step is executing. Nor is it restarted after a wait that ran on another
// goroutine, had its own deadline, or was for a run that is not a step.
func ForceReplay(tb testing.TB) scheduler.Option {
	tb.Helper()
	replayer := &workflow.Replayer{Report: func(err error) { tb.Error(err) }}
	return scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
		return next(replayer.Attach(ctx))
	})
}
