package node

import (
	"context"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/worker"
)

// replicaCheckInterval is how often a node checks whether a disk fault has stopped it
// from applying the Raft log. A workflow handler that waits for a log entry is then
// stuck. It must be interrupted well before its final writes time out, because a
// timeout would cost the run an attempt.
const replicaCheckInterval = 500 * time.Millisecond

// errReplicaStalled interrupts a handler. Like any preemption, it consumes no attempt.
var errReplicaStalled = fmt.Errorf("%w because the node's disk is failing", worker.ErrPreempted)

// pauseWhileStalled moves work to other nodes while a disk fault keeps this follower
// from applying the Raft log. It checks periodically until ctx is done.
//
// The first check that finds a stall pauses the worker, which then takes no new runs.
// Running handlers keep their leases and report through the leader. If the next check
// still finds the stall, the handlers that it blocks are interrupted. That delay lets a
// brief fault pass, and gives the leader time to stop leasing runs to this node.
func (w *localWorker) pauseWhileStalled(ctx context.Context) {
	paused := false
	for clock.Sleep(ctx, replicaCheckInterval) {
		switch stalled := w.replica.Raft().Stalled(); {
		case stalled && paused:
			w.interruptWaitingHandlers()
		case stalled:
			paused = true
			w.client.SetPaused(true)
			w.log.Warn("worker paused until the disk recovers")
		case paused && w.replica.Raft().Status().Fault == nil: // outlasts the occasional write that a full disk accepts
			paused = false
			w.client.SetPaused(false)
			w.log.Info("worker resumed because the disk recovered")
		}
	}
}

// interruptWaitingHandlers cancels the handlers that are waiting for this node to apply
// Raft log entries, which a disk fault is preventing. Their runs can then move to another
// node. It skips at-most-once runs, which would fail permanently instead.
func (w *localWorker) interruptWaitingHandlers() {
	for _, x := range w.replica.Waiting() {
		if !x.Run().Spec.AtMostOnce {
			w.pool.Cancel(x.ID(), x.Fence(), errReplicaStalled)
		}
	}
}
