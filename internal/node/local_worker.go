package node

import (
	"context"
	"log/slog"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/internal/stall"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// drainGrace is how long handlers get to return after the shutdown deadline, and
// again how long their results get to commit. With the default drain timeout, the
// total fits Docker's 10-second stop timeout.
const drainGrace = 2 * time.Second

// A localWorker owns this node's worker pool and session. A node without a pool
// still opens a session, to declare the tasks it enqueues.
type localWorker struct {
	replica   *Replica
	cfg       *Config
	tel       *telemetry.Telemetry
	log       *slog.Logger
	permits   *concurrencyPermitTracker
	logSender *runlog.Sender
	stalls    *stall.Tracker
	dispatch  *dispatch.Dispatcher
	client    *session.Client // to a remote leader; nil on a single node

	session uint64
	pool    *worker.Pool    // nil if the node executes no runs
	journal *AttemptJournal // nil in memory and on systems without a boot ID
	prior   *PriorAttempts
}

// openSession releases the previous process's unstarted runs and opens a new session.
func (h *localWorker) openSession(ctx context.Context) error {
	if err := h.releaseUnstarted(ctx); err != nil {
		return err
	}
	var err error
	if h.session, err = h.replica.raft.OpenSession(ctx, h.sessionRequest()); err != nil || h.journal == nil {
		return err
	}
	return h.journal.SetSession(h.session)
}

// releaseUnstarted requeues the runs that the previous process had leased but,
// according to its [AttemptJournal], never started. It covers only runs that would
// otherwise fail permanently because of the crash, such as at-most-once runs.
func (h *localWorker) releaseUnstarted(ctx context.Context) error {
	if h.prior == nil || h.prior.Session == 0 {
		return nil
	}
	release := &store.Complete{Session: h.prior.Session}
	for r := range cluster.Walk(h.replica.raft, (*store.State).LeasedRuns) {
		if r.Session == h.prior.Session && r.Spec.LastChance(r.Crashes) && !h.prior.Started(r.Fence) {
			release.Reports = append(release.Reports, store.Report{Run: r.ID, Fence: r.Fence, Outcome: store.OutcomeReleased})
		}
	}
	if len(release.Reports) == 0 {
		return nil
	}
	_, err := h.replica.raft.Repeat(ctx, store.Command{Kind: store.KindComplete, Complete: release})
	return err
}

func (h *localWorker) sessionRequest() store.OpenSession {
	open := store.OpenSession{Node: h.replica.id, App: h.cfg.App, Gen: h.cfg.Generation}
	handled := slices.Sorted(maps.Keys(h.cfg.Handlers))
	requested := slices.Clone(h.cfg.Tasks)
	if h.cfg.hasWorker() {
		open.Tasks, open.Slots, open.Packs = handled, uint32(min(h.cfg.Slots, math.MaxInt32)), h.cfg.Batches
		open.Labels, open.Resources = h.cfg.WorkerLabels(), h.cfg.Resources
	} else {
		requested = append(requested, handled...)
	}

	open.Uses = slices.Compact(slices.Sorted(slices.Values(h.cfg.HandlerQueues)))
	slices.Sort(requested)
	open.Asks = slices.DeleteFunc(slices.Compact(requested), func(name string) bool { return slices.Contains(open.Tasks, name) })
	return open
}

// open creates the worker pool, which gets no runs until it is attached.
func (h *localWorker) open(ctx context.Context) error {
	if !h.cfg.hasWorker() {
		return nil
	}
	cfg := h.cfg.Pool(h.tel)
	cfg.Log = h.logSender
	if h.journal != nil {
		for task, f := range cfg.Handlers {
			cfg.Handlers[task] = h.journaled(f)
		}
	}
	cfg.Checkpoint = h.replica.Checkpoint
	reporting := h.stalls.Loop("reporting results")
	cfg.Report = func(ctx context.Context, reports []store.Report) error {
		return reporting.Try(func() error {
			_, err := h.replica.Report(ctx, h.session, reports)
			return err
		})
	}
	cfg.Yield = func(ctx context.Context, r *store.Run, back <-chan struct{}) error {
		return h.permits.yield(ctx, h.replica, r, back)
	}
	cfg.OnCapacity = func(int) { h.offer() }
	pool, err := worker.New(cfg)
	if err != nil {
		return err
	}

	// Open it before shutdown can see it: draining an unopened pool would lose its runs.
	if err := pool.Open(ctx); err != nil {
		return err
	}
	h.pool = pool
	return nil
}

func (h *localWorker) attach() {
	h.dispatch.Attach(h.session, workerPoolAdapter{h.pool}, slices.Collect(maps.Keys(h.cfg.Handlers)), h.cfg.Slots)
	h.offer()
}

// offer reports worker capacity to the local and the leader's dispatcher.
func (h *localWorker) offer() {
	if !h.replica.singleNode {
		h.client.NotifyCapacity()
	}
	h.dispatch.SetSlots(h.session, h.pool.Slots())
	h.dispatch.SetCapacity(h.session, h.pool.Capacity(), h.pool.Reserved())
}

// cancelWhenParked cancels all attempts if the node stops permanently, as after
// removal from the cluster. Their results could not be committed, and other nodes
// rerun them.
func (h *localWorker) cancelWhenParked(ctx context.Context) {
	select {
	case <-h.replica.raft.Parked():
	case <-ctx.Done():
		return
	}
	for _, held := range h.pool.Held() {
		h.pool.Cancel(held.Run, held.Fence, worker.ErrLeaseLost)
	}
}

// leaderlessDrainTimeout is how long a draining node waits for a leader to accept
// its last results.
const leaderlessDrainTimeout = 10 * time.Second

// drain stops the worker pool.
//
// When a whole cluster shuts down, the last nodes have no quorum. Once their
// handlers have returned they eventually discard the uncommitted results, and those
// runs execute again.
func (h *localWorker) drain(ctx context.Context) error {
	if h.replica.singleNode {
		return h.pool.Drain(ctx)
	}

	ctx, giveUp := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		for since := time.Now(); clock.Sleep(ctx, time.Second); {
			if h.replica.raft.Status().LeaderID != "" || h.pool.Running() > 0 {
				since = time.Now()
			}
			if time.Since(since) >= leaderlessDrainTimeout {
				giveUp(cluster.ErrNotLeader)
			}
		}
	})

	err := h.pool.Drain(ctx)
	giveUp(nil)
	watching.Wait()
	return err
}

// running returns the progress of a run's local handler, or of all handlers if id is zero.
func (h *localWorker) running(id store.RunID) []worker.Running {
	if h.pool == nil {
		return nil
	}
	if id.IsZero() {
		return h.pool.Snapshot().Running
	}
	if at, ok := h.pool.Find(id); ok {
		return []worker.Running{at}
	}
	return nil
}

// logUnreachableLimits warns about queue limits that exceed a single node's concurrency.
func (h *localWorker) logUnreachableLimits() {
	if h.pool == nil || !h.replica.singleNode {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(h.cfg.Queues)) {
		if limit := h.cfg.Queues[name].Limit; limit > uint32(h.cfg.Slots) {
			h.log.Warn("queue concurrency limit exceeds this node's worker concurrency: raise WithConcurrency", keyQueue, name, keyLimit, limit, keySlots, h.cfg.Slots)
		}
	}
}

// workerPoolAdapter implements [dispatch.Worker] for the local pool.
type workerPoolAdapter struct{ pool *worker.Pool }

func (w workerPoolAdapter) Assign(grants []dispatch.LeaseGrant) {
	list := make([]worker.Assignment, len(grants))
	for i, g := range grants {
		list[i] = worker.Assignment{Run: g.Run, Fence: g.Run.Fence, In: g.In}
	}
	w.pool.Assign(list)
}

func (w workerPoolAdapter) Cancel(run *store.Run, fence uint64) {
	cause := worker.ErrLeaseLost
	switch {
	case run.More != nil && run.More.TimedOut:
		cause = worker.ErrTimeout
	case run.Becomes() == store.Canceled:
		cause = worker.ErrCanceled
	}
	w.pool.Cancel(run.ID, fence, cause)
}

func (w workerPoolAdapter) Preempt(run *store.Run, fence uint64) {
	w.pool.Cancel(run.ID, fence, worker.ErrPreempted)
}

// journaled wraps f to record the start of an attempt in the [AttemptJournal]. Runs
// that can be retried after a crash need no record and skip the journal.
func (h *localWorker) journaled(f worker.Handler) worker.Handler {
	return func(ctx context.Context, x *worker.Execution) ([]byte, error) {
		if r := x.Run(); !r.Spec.LastChance(r.Crashes) {
			return f(ctx, x)
		}
		permit, err := h.journal.Begin(x.Fence())
		if err != nil {
			h.log.Warn("run postponed: cannot record its start on disk", keyRun, x.ID(), keyError, err)
			return nil, worker.Snooze(time.Second)
		}
		defer h.journal.End(permit)
		return f(ctx, x)
	}
}
