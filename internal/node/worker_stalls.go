package node

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/stall"
)

// describeStalls describes the worker's retry loops that make no progress: reporting
// results, storing run logs and connecting to the leader.
func (w *localWorker) describeStalls(st cluster.Status) (reasons []string) {
	if err := w.stalls.Check(); err != nil {
		reasons = append(reasons, fmt.Sprintf(message.WorkerStalled, err))
	}

	// A leader needs no connection, and a missing leader is reported separately.
	if w.client == nil || st.Role != cluster.Follower || st.LeaderID == "" {
		return reasons
	}
	if since := w.client.DisconnectedSince(); !since.IsZero() && time.Since(since) >= stall.Timeout {
		reasons = append(reasons, fmt.Sprintf(message.WorkerStalled, fmt.Sprintf("no session with the leader for %v", time.Since(since).Round(time.Second))))
	}
	return reasons
}

// describeStuckHandlers describes local handlers that ignore cancellation and still
// hold slots.
func (w *localWorker) describeStuckHandlers() (reasons []string) {
	if w.pool == nil {
		return nil
	}
	for _, x := range w.pool.Stuck() {
		reasons = append(reasons, fmt.Sprintf(message.HandlerStuck,
			x.Task, x.ID, x.Since.UTC().Format("2006-01-02 15:04 MST")))
	}
	return summarize(reasons, message.MoreStuckHandlers)
}
