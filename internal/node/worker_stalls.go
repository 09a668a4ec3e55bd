package node

import (
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/stall"
)

// describeStalls describes the worker's retry loops that make no progress: reporting
// results, storing run logs and connecting to the leader.
func (w *localWorker) describeStalls(st cluster.Status) (problems []health.Problem) {
	if err := w.stalls.Check(); err != nil {
		problems = append(problems, health.WorkerStalled.New("", err))
	}

	// A leader needs no connection, and a missing leader is reported separately.
	if w.client == nil || st.Role != cluster.Follower || st.LeaderID == "" {
		return problems
	}
	if since := w.client.DisconnectedSince(); !since.IsZero() && time.Since(since) >= stall.Timeout {
		problems = append(problems, health.WorkerStalled.New("", health.Detail(message.NoLeaderSession, time.Since(since).Round(time.Second))))
	}
	return problems
}

// describeStuckHandlers describes local handlers that ignore cancellation and still
// hold slots.
func (w *localWorker) describeStuckHandlers() (problems []health.Problem) {
	if w.pool == nil {
		return nil
	}
	for _, x := range w.pool.Stuck() {
		problems = append(problems, health.HandlerStuck.New(x.Task,
			x.Task, x.ID, x.Since.UTC().Format("2006-01-02 15:04 MST")))
	}
	return health.Summarize(problems, health.MoreStuckHandlers)
}
