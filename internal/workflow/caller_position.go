package workflow

import (
	"context"

	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/worker"
)

// BetweenSteps reports whether ctx belongs to a workflow's handler and the caller is outside
// its steps, where a replay repeats side effects. If so, it also returns the position.
func BetweenSteps(ctx context.Context) (at usage.ReplayPosition, between bool) {
	x := worker.Current(ctx)
	if x == nil || x.Ended() || ProbeOf(x) != nil {
		return usage.PositionUnknown, false
	}
	t := currentTracker(ctx)
	if t == nil { // this attempt has not reached its first step
		steps := x.Run().Steps()
		return usage.BeforeAllSteps, steps != nil && steps.Added > 0
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if t.executing > 0 && t.callerBranches() == nil {
		return usage.PositionUnknown, false
	}
	sequential := t.branches.Load() == nil && !t.goroutines.concurrent.Load() // otherwise a later step may be another's
	if sequential && !t.addedWork && t.history.replaying() {
		return usage.BeforeSomeSteps, true
	}
	return usage.PositionUnknown, true
}
