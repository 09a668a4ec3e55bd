package node

import (
	"context"
	"slices"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// WarnOfOwnKey logs a warning for the handler in ctx, if any, if its own run or workflow is
// among holders, the runs that its enqueue duplicated. Zero IDs are ignored.
//
// Callers treat a duplicate as success, so a job that enqueues its next round under its own
// key would otherwise stop silently.
func WarnOfOwnKey(ctx context.Context, holders ...store.RunID) {
	if len(holders) == 0 {
		return
	}
	x := worker.Current(ctx)
	if x == nil {
		return
	}

	own := []store.RunID{x.ID(), x.First()}
	if step := x.Run().Step; step != nil {
		own = append(own, step.Parent, step.Root)
	}
	if slices.ContainsFunc(holders, func(id store.RunID) bool { return !id.IsZero() && slices.Contains(own, id) }) {
		x.Logger().WarnContext(ctx, "no run was enqueued, because the enqueuing run holds the unique key; to repeat a run, use a schedule, or snooze it with unlimited attempts")
	}
}
