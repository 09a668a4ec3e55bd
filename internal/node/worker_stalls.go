package node

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/stall"
)

// stalled describes the worker's retry loops that make no progress: reporting
// results, storing run logs and connecting to the leader.
func (h *localWorker) stalled(st cluster.Status) (reasons []string) {
	if err := h.stalls.Check(); err != nil {
		reasons = append(reasons, fmt.Sprintf(message.WorkerStalled, err))
	}

	// A leader needs no connection, and a missing leader is reported separately.
	if h.client == nil || st.Role != cluster.Follower || st.LeaderID == "" {
		return reasons
	}
	if since := h.client.DisconnectedSince(); !since.IsZero() && time.Since(since) >= stall.Timeout {
		reasons = append(reasons, fmt.Sprintf(message.WorkerStalled, fmt.Sprintf("no session with the leader for %v", time.Since(since).Round(time.Second))))
	}
	return reasons
}

// stuck describes local handlers that ignore cancellation and still hold slots.
func (h *localWorker) stuck() (reasons []string) {
	if h.pool == nil {
		return nil
	}
	for _, x := range h.pool.Stuck() {
		reasons = append(reasons, fmt.Sprintf(message.HandlerStuck,
			x.Task, x.ID, x.Since.UTC().Format("2006-01-02 15:04 MST")))
	}
	return summarize(reasons, message.MoreStuckHandlers)
}
