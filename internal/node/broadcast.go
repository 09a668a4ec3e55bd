package node

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// WorkerLabels returns c.Labels plus [runspec.BroadcastLabel]. That label marks a worker
// as able to coordinate broadcast runs, which older and non-Go workers cannot do.
func (c *Config) WorkerLabels() []store.Pair {
	return runspec.ReplaceLabel(c.Labels, runspec.BroadcastLabel, "1")
}

func (s workflowStepStore) BroadcastTargets(ctx context.Context) ([]runspec.BroadcastTarget, error) {
	for {
		res, err := s.runs.peers.request(ctx, "", peerRequest{Broadcast: &s.run})
		if err != nil {
			return nil, callError(err)
		}
		if res.Broadcast != nil {
			return res.Broadcast, nil
		}
		if !clock.Sleep(ctx, 100*time.Millisecond) { // leadership is changing
			return nil, context.Cause(ctx)
		}
	}
}
