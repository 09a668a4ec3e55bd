package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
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
		switch stalled := w.replica.raft.Stalled(); {
		case stalled && paused:
			w.interruptWaitingHandlers()
		case stalled:
			paused = true
			w.client.SetPaused(true)
			w.log.Warn("worker paused until the disk recovers")
		case paused && w.replica.raft.Status().Fault == nil: // outlasts the occasional write that a full disk accepts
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
	for _, x := range w.replica.waiting.list() {
		if !x.Run().Spec.AtMostOnce {
			w.pool.Cancel(x.ID(), x.Fence(), errReplicaStalled)
		}
	}
}

// trackWait marks ctx's handler, if any, as waiting for this node to apply the Raft log.
// If a disk fault stalls the node, marked handlers are canceled so that their runs can
// move elsewhere. Call end when the wait is over.
func (r *Replica) trackWait(ctx context.Context) (end func()) {
	if r.singleNode {
		return func() {}
	}
	attempts := worker.CurrentBatch(ctx)
	if x := worker.Current(ctx); x != nil && attempts == nil {
		attempts = []*worker.Execution{x}
	}
	if len(attempts) == 0 {
		return func() {}
	}
	r.waiting.add(attempts, 1)
	return func() { r.waiting.add(attempts, -1) }
}

// waitingAttempts is the set of attempts whose handlers are waiting for this node to
// apply Raft log entries. The zero value is ready for concurrent use.
type waitingAttempts struct {
	mu    sync.Mutex
	waits map[*worker.Execution]int // a handler may wait on several goroutines
}

func (s *waitingAttempts) add(attempts []*worker.Execution, delta int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.waits == nil {
		s.waits = make(map[*worker.Execution]int)
	}
	for _, x := range attempts {
		if s.waits[x] += delta; s.waits[x] == 0 {
			delete(s.waits, x)
		}
	}
}

func (s *waitingAttempts) list() []*worker.Execution {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.waits))
}
