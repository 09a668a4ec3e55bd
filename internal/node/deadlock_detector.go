package node

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
)

const (
	deadlockInterval = time.Second

	// maxCheckedWaits limits the waits that each node contributes to a check, and so
	// the time for which the check holds the state lock.
	maxCheckedWaits = 10_000
)

// A deadlockDetector fails waits that cannot end because the awaited run needs a
// permit of a limit, or an ordered or debounce key, and the holders are waiting too.
// Of some deadlocks it only warns; see [workerbridge.WaitTraits].
//
// Waits are not replicated. While a local handler waits for a run that is blocked by
// such a limit, the node periodically collects the waits of its peers. Missing
// information, as from an unreachable peer, can hide a deadlock but not invent one.
type deadlockDetector struct {
	replica *replica.Replica
	peers   *PeerClient
	usage   *usage.Reporter
	added   chan struct{} // signaled for each new wait

	mu    sync.Mutex
	waits map[*runWaitEdge]context.CancelCauseFunc
}

// A runWaitEdge records that one run's handler is blocked until another run finishes.
type runWaitEdge struct {
	Run     store.RunID `json:"run"`
	Fence   uint64      `json:"fence"`
	Awaited store.RunID `json:"awaited"`
	workerbridge.WaitTraits
}

func newDeadlockDetector(r *replica.Replica, peers *PeerClient, reporter *usage.Reporter) *deadlockDetector {
	return &deadlockDetector{replica: r, peers: peers, usage: reporter, added: make(chan struct{}, 1), waits: make(map[*runWaitEdge]context.CancelCauseFunc)}
}

// watch records, until stop is called, that a handler is waiting for the run awaited, as
// described by w. If the detector ends this wait to break a deadlock, it cancels the
// returned context with a cause that wraps [store.ErrInvalid].
func (d *deadlockDetector) watch(ctx context.Context, w workerbridge.HandlerWait, awaited store.RunID) (_ context.Context, stop func()) {
	edges := make([]runWaitEdge, len(w.Attempts))
	ctx, cancel := context.WithCancelCause(ctx)
	d.mu.Lock()
	defer d.mu.Unlock()
	for i, attempt := range w.Attempts {
		edges[i] = runWaitEdge{Run: attempt.Run, Fence: attempt.Fence, Awaited: awaited, WaitTraits: w.WaitTraits}
		d.waits[&edges[i]] = cancel
	}
	chansync.Notify(d.added)

	return ctx, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		for i := range edges {
			delete(d.waits, &edges[i])
		}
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
			d.check(ctx, waits)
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

func splitLenient(waits []runWaitEdge) (ordinary, lenient []runWaitEdge) {
	for _, w := range waits {
		if w.Lenient {
			lenient = append(lenient, w)
		} else {
			ordinary = append(ordinary, w)
		}
	}
	return ordinary, lenient
}

// needsAdmission reports whether an active run limit or a key blocks the run that w awaits.
func (d *deadlockDetector) needsAdmission(w runWaitEdge) (needs bool) {
	d.replica.View(func(st *store.State) {
		awaited := st.LiveRun(w.Awaited)
		needs = len(blockingLimits(st, awaited)) > 0 || len(blockedSteps(st, awaited)) > 0
	})
	return needs
}

// needsConcurrency reports whether the run that w awaits is pending under a concurrency limit.
func (d *deadlockDetector) needsConcurrency(w runWaitEdge) (needs bool) {
	d.replica.View(func(st *store.State) { needs = len(neededConcurrency(st, st.LiveRun(w.Awaited))) > 0 })
	return needs
}

// check breaks each deadlock by failing one handler's wait. All nodes choose the
// same handler, and only the node that tracks its wait fails it, or warns of it.
func (d *deadlockDetector) check(ctx context.Context, local []runWaitEdge) {
	needsAdmission := slices.ContainsFunc(local, d.needsAdmission)
	if !needsAdmission && !slices.ContainsFunc(local, d.needsConcurrency) {
		return
	}
	waits := slices.Concat(local, d.peerWaits(ctx))
	if !needsAdmission && !slices.ContainsFunc(waits, func(w runWaitEdge) bool { return w.KeepsPermit }) {
		return
	}

	// A lagging replica may show a limit that was raised, or a holder that has finished.
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	if d.replica.AwaitAllWrites(ctx) != nil {
		return
	}

	if victims := d.findVictims(waits, failingDeadlocks); len(victims) > 0 {
		d.fail(victims)
	} else if slices.ContainsFunc(waits, runWaitEdge.mayOnlyWarn) {
		d.warn(local, d.findVictims(waits, allDeadlocks))
	}
}

// mayOnlyWarn reports whether w can be part of a deadlock that fails no wait.
func (w runWaitEdge) mayOnlyWarn() bool { return !w.Strict && (w.Lenient || w.KeepsPermit) }

func (d *deadlockDetector) peerWaits(ctx context.Context) (waits []runWaitEdge) {
	for _, node := range d.replica.OtherNodes() {
		// Missing waits can only hide a deadlock until the next check.
		if res, err := d.peers.requestBriefly(ctx, node, peerRequest{HandlerWaits: true}); err == nil {
			waits = append(append(waits, res.HandlerWaits...), res.LenientWaits...)
		}
	}
	return waits
}

func (d *deadlockDetector) findVictims(waits []runWaitEdge, scope deadlockScope) map[runWaitEdge]contendedResource {
	var graph waitGraph
	d.replica.View(func(st *store.State) { graph = newWaitGraph(st, waits, scope) })
	return graph.chooseVictims()
}

func (d *deadlockDetector) fail(victims map[runWaitEdge]contendedResource) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for w, cancel := range d.waits {
		if limit, isVictim := victims[*w]; isVictim {
			cancel(fmt.Errorf("deadlock: the awaited run cannot start because %v has been reached, and the calling run %v or runs blocked on it hold the permits; use a workflow step or another queue instead: %w",
				limit, w.Run, store.ErrInvalid))
			delete(d.waits, w)
		}
	}
}

func (d *deadlockDetector) warn(local []runWaitEdge, victims map[runWaitEdge]contendedResource) {
	for _, w := range local {
		if _, isVictim := victims[w]; !isVictim {
			continue
		}
		var run *store.Run
		d.replica.View(func(st *store.State) { run = st.LiveRun(w.Run) })
		if run != nil {
			d.usage.Effect(run.Spec.Task, message.UsageWaitDeadlocked, run.Spec.Task)
		}
	}
}
