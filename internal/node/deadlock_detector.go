package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
)

const (
	deadlockInterval = time.Second

	// maxCheckedWaits limits the waits that each node contributes to a check, and so
	// the time for which the check holds the state lock.
	maxCheckedWaits = 10_000
)

// A deadlockDetector fails waits that cannot end because the awaited run needs a
// MaxActive or KeyMaxActive permit, or an ordered or debounce key, and the holders are
// waiting too.
//
// Waits are not replicated. While a local handler waits for a run that is blocked by
// such a limit, the node periodically collects the waits of its peers. Missing
// information, as from an unreachable peer, can hide a deadlock but not invent one.
type deadlockDetector struct {
	replica *replica.Replica
	peers   *PeerClient
	added   chan struct{} // signaled for each new wait

	mu    sync.Mutex
	waits map[*runWaitEdge]context.CancelCauseFunc
}

// A runWaitEdge records that one run's handler is blocked until another run finishes.
type runWaitEdge struct {
	Run     store.RunID `json:"run"`
	Fence   uint64      `json:"fence"`
	Awaited store.RunID `json:"awaited"`
}

func newDeadlockDetector(r *replica.Replica, peers *PeerClient) *deadlockDetector {
	return &deadlockDetector{replica: r, peers: peers, added: make(chan struct{}, 1), waits: make(map[*runWaitEdge]context.CancelCauseFunc)}
}

// watch records, until stop is called, that a handler is waiting for another run, as
// described by w. If the detector ends this wait to break a deadlock, it cancels the
// returned context with a cause that wraps [store.ErrInvalid].
func (d *deadlockDetector) watch(ctx context.Context, w runWaitEdge) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.waits[&w] = cancel
	chansync.Notify(d.added)

	return ctx, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.waits, &w)
		cancel(nil)
	}
}

// run checks for deadlocks until ctx is done. It is idle while no handler waits.
func (d *deadlockDetector) run(ctx context.Context) {
	for {
		select {
		case <-d.added:
		case <-ctx.Done():
			return
		}
		poller := timeskip.From(ctx).NewPoller("the check for deadlocks")
		for poller.Sleep(ctx, deadlockInterval) {
			waits := d.localWaits()
			if len(waits) == 0 {
				break
			}
			if slices.ContainsFunc(waits, d.needsPermit) {
				d.check(ctx, waits)
			}
		}
		poller.Stop()
	}
}

func (d *deadlockDetector) localWaits() (waits []runWaitEdge) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for w := range d.waits {
		if waits = append(waits, *w); len(waits) == maxCheckedWaits {
			break
		}
	}
	return waits
}

func (d *deadlockDetector) needsPermit(w runWaitEdge) (needs bool) {
	d.replica.View(func(st *store.State) {
		awaited := st.LiveRun(w.Awaited)
		needs = len(blockingLimits(st, awaited)) > 0 || len(blockedSteps(st, awaited)) > 0
	})
	return needs
}

// check breaks each deadlock by failing one handler's wait. All nodes choose the
// same handler, and only the node that tracks its wait fails it.
func (d *deadlockDetector) check(ctx context.Context, waits []runWaitEdge) {
	for _, node := range d.replica.OtherNodes() {
		// Missing waits can only hide a deadlock until the next check.
		if res, err := d.peers.requestBriefly(ctx, node, peerRequest{HandlerWaits: true}); err == nil {
			waits = append(waits, res.HandlerWaits...)
		}
	}

	// A lagging replica may show a limit that was raised, or a holder that has finished.
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	if d.replica.AwaitAllWrites(ctx) != nil {
		return
	}
	var graph waitGraph
	d.replica.View(func(st *store.State) { graph = newWaitGraph(st, waits) })
	victims := graph.chooseVictims()

	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.waits, func(w *runWaitEdge, fail context.CancelCauseFunc) bool {
		limit, isVictim := victims[*w]
		if isVictim {
			fail(fmt.Errorf("deadlock: the awaited run cannot start because %v has been reached, and the calling run %v or runs blocked on it hold the permits; use a workflow step or another queue instead: %w",
				limit, w.Run, store.ErrInvalid))
		}
		return isVictim
	})
}
