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

// replicaCheckInterval is how often a cluster member checks for a stalled replica.
// It is far below the timeout of a workflow's final writes, whose expiry would
// consume an attempt.
const replicaCheckInterval = 500 * time.Millisecond

// errReplicaStalled interrupts a handler. Like any preemption, it consumes no attempt.
var errReplicaStalled = fmt.Errorf("%w because the node's disk is failing", worker.ErrPreempted)

// pauseWhileStalled moves work to other nodes while a disk fault keeps this follower
// from applying entries. It returns when ctx is done.
//
// The worker advertises no capacity but keeps its session, so running handlers
// retain their leases and report through the leader. Only those that wait for the
// replica are interrupted, beginning with the second check. By then a momentary
// fault has passed, and the leader no longer leases their runs to this node.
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
			w.log.Info("worker resumed")
		}
	}
}

// interruptWaitingHandlers cancels the handlers that wait for the replica. It skips
// at-most-once runs, which would fail permanently instead of moving to another node.
func (w *localWorker) interruptWaitingHandlers() {
	for _, x := range w.replica.waiting.list() {
		if !x.Run().Spec.AtMostOnce {
			w.pool.Cancel(x.ID(), x.Fence(), errReplicaStalled)
		}
	}
}

// trackWait records that the handler to which ctx belongs, if any, is waiting for
// log entries to be applied. Call end when the wait is over.
func (r *Replica) trackWait(ctx context.Context) (end func()) {
	if r.singleNode {
		return func() {}
	}
	attempts := worker.CurrentBatch(ctx)
	if x := worker.Current(ctx); x != nil {
		attempts = []*worker.Execution{x}
	}
	if len(attempts) == 0 {
		return func() {}
	}
	r.waiting.add(attempts, 1)
	return func() { r.waiting.add(attempts, -1) }
}

// waitingAttempts is the set of attempts that are waiting for the replica. The zero
// value is ready for concurrent use.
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
