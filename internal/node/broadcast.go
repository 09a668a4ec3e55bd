package node

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// WorkerLabels returns c.Labels plus [runspec.BroadcastLabel]. That label marks a worker
// as able to coordinate broadcast runs, which older and non-Go workers cannot do.
func (c *Config) WorkerLabels() []store.Pair {
	labels := c.Labels
	if c.Site != "" { // for the site's own runs of a task that requires it
		labels = runspec.ReplaceLabel(labels, store.SiteLabel, c.Site)
	}
	return runspec.ReplaceLabel(labels, runspec.BroadcastLabel, "1")
}

// BroadcastTargets queries the leader for the workers that match a broadcast.
func (p *PeerClient) BroadcastTargets(ctx context.Context, id store.RunID) ([]runspec.BroadcastTarget, error) {
	for {
		res, err := p.request(ctx, "", peerRequest{Broadcast: &id})
		if err != nil {
			return nil, nodeerr.CallError(err)
		}
		if res.Broadcast != nil {
			return res.Broadcast, nil
		}
		if !clock.Sleep(ctx, 100*time.Millisecond) { // leadership is changing
			return nil, context.Cause(ctx)
		}
	}
}
