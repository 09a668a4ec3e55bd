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
// effects outside of steps are repeated, where the test's assertions see them.
//
// Restarts use no attempts and no virtual time. There are none while an inline
// step is executing, or after waits on other goroutines, with a deadline of
// their own, or for runs that are not steps.
func ForceReplay(tb testing.TB) scheduler.Option {
	tb.Helper()
	replayer := &workflow.Replayer{Report: func(err error) { tb.Error(err) }}
	return scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
		return next(replayer.Attach(ctx))
	})
}
