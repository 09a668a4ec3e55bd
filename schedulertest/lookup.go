package schedulertest

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
)

// A recordedLookup serves Find and Watch for a [Client].
type recordedLookup struct {
	bridge.RunLookup[scheduler.Run]
	sched *scheduler.Scheduler
}

// NextState fails for an unfinished run instead of blocking forever, as [Client.Await] does.
func (l recordedLookup) NextState(ctx context.Context, after workflowops.WatchCursor) (change workflowops.StateChange[scheduler.Run], _ error) {
	if run, err := l.sched.Get(ctx, scheduler.RunID(after.Run)); err == nil && !run.State.Final() {
		return change, fmt.Errorf("a schedulertest.Client executes nothing; use schedulertest.Run: %w", scheduler.ErrInvalid)
	}
	return l.RunLookup.NextState(ctx, after)
}
