package schedulertest

import (
	"context"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/workflow"
)

// CheckInputs returns an option that fails the test if a replayed workflow handler
// passes a step another input than the step was created with. In production the step
// keeps its first input, so the handler goes on with a wrong idea of what the step did.
// Typical causes are a random ID or the time taken outside of a step, and steps named
// by a counter while ranging over a map.
//
// Replies to updates, signals sent with [scheduler.Signal.Step] and stream items appended
// outside of steps are compared too, since a replay does not send them again.
//
// It fails the test if a replay would get another result from an inline step, as when JSON
// turns an int in a map[string]any into a float64.
//
// It also fails the test if a step is dropped as invalid, as for a duplicate name. A
// handler that never waits for the step, such as an Undo, would not notice.
//
// CheckInputs causes no replay itself, so combine it with [ForceReplay]. Pass it to
// [Run], [scheduler.New] or a remote worker. Omit it from a test that changes an input
// on purpose, as in a simulated deploy.
//
// Inputs are compared as JSON, before any codec. They are not compared across a manual
// retry, or for steps declared inside a [scheduler.Step] function.
func CheckInputs(tb testing.TB) scheduler.Option {
	tb.Helper()
	checker := &workflow.InputChecker{Report: func(err error) { tb.Error(err) }}
	return scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
		return next(checker.Attach(ctx))
	})
}
