package node

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dirlock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/load"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/internal/stall"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// drainGrace is the extra time that handlers get to return after the shutdown
// deadline. Committing their results may take another drainGrace. With the default
// drain timeout, the total fits Docker's 10-second stop timeout.
const drainGrace = 2 * time.Second

// A localWorker owns this node's worker pool and session. A node without a pool
// still opens a session, to declare the tasks it enqueues.
type localWorker struct {
	replica   *replica.Replica
	cfg       *Config
	tel       *telemetry.Telemetry
	log       *slog.Logger
	permits   *concurrencyPermitTracker
	logSender *runlog.Sender
	stalls    *stall.StuckRetryDetector
	dispatch  *dispatch.Dispatcher
	client    *session.Client // to a remote leader; nil on a single node

	awaitedGates []format.Gate // that kept defaults out of the session when it was opened, lowest first

	session uint64
	pool    *worker.Pool           // nil if the node executes no runs
	journal *StartedAttemptJournal // nil in memory and on systems without a boot ID
	prior   *PreviousProcessAttempts
}

// openSession opens a worker session, after requeuing runs that this node leased
// before it restarted but never started; see [localWorker.releaseUnstarted].
func (w *localWorker) openSession(ctx context.Context) error {
	if err := w.releaseUnstarted(ctx); err != nil {
		return err
	}
	open := w.sessionRequest()
	stores, err := w.replica.CanStoreDefaults(ctx)
	if err != nil {
		return err
	}
	all := open.Defaults
	if !stores {
		open.Defaults = nil
		w.awaitedGates = append(w.awaitedGates, format.TaskDefaults)
	}
	if closed := w.replica.ClosedDefaultsGates(ctx, all); len(closed) > 0 {
		open.Defaults = w.replica.StorableDefaults(ctx, open.Defaults)
		w.awaitedGates = append(w.awaitedGates, closed...)
	}
	exit, clusterID := w.cfg.Recorder.Previous()
	open.Exit, err = storableExit(ctx, w.replica, exit, clusterID)
	if err != nil {
		return err
	}

	w.session, err = w.replica.Raft().OpenSession(ctx, open)
	if err != nil {
		return err
	}
	w.cfg.Recorder.Start(ctx, w.replica.Meta().Cluster, w.session)
	if w.journal == nil {
		return nil
	}
	if err := w.journal.SetSession(w.session); err != nil {
		w.log.Warn("cannot write the attempt journal; at-most-once runs wait until it is writable", keyError, err)
	}
	return nil
}

// releaseUnstarted requeues the runs that the previous process had leased but,
// according to its [StartedAttemptJournal], never started. It covers only the runs for
// which [localWorker.journals] is true.
func (w *localWorker) releaseUnstarted(ctx context.Context) error {
	if w.prior == nil || w.prior.Session == 0 {
		return nil
	}
	release := &store.Complete{Session: w.prior.Session}
	for r := range cluster.Walk(w.replica.Raft(), (*store.State).LeasedRuns) {
		if r.Session == w.prior.Session && w.journals(r) && !w.prior.Started(r.Fence) {
			release.Reports = append(release.Reports, store.Report{Run: r.ID, Fence: r.Fence, Outcome: store.OutcomeReleased})
		}
	}
	if len(release.Reports) == 0 {
		return nil
	}
	_, err := w.replica.Raft().Repeat(ctx, store.Command{Kind: store.KindComplete, Complete: release})
	return err
}

func (w *localWorker) sessionRequest() store.OpenSession {
	open := store.OpenSession{Node: w.replica.ID(), App: w.cfg.App, Gen: w.cfg.Generation, Defaults: w.cfg.SetDefaults()}
	tasks := w.cfg.sessionTasks()
	open.Tasks, open.Asks, open.Uses = tasks.Tasks, tasks.Asks, tasks.Uses
	if w.cfg.hasWorker() {
		open.Slots, open.Packs = uint32(min(w.cfg.Slots, math.MaxInt32)), len(w.cfg.Batched) > 0
		open.Labels, open.Resources = w.cfg.WorkerLabels(), w.cfg.Resources
	}
	return open
}

// sessionTasks returns the tasks and queues that a session of c registers.
func (c *Config) sessionTasks() *store.SessionUpdate {
	u := &store.SessionUpdate{Uses: slices.Compact(slices.Sorted(slices.Values(c.HandlerQueues)))}
	handled := slices.Sorted(maps.Keys(c.Handlers))
	enqueued := slices.Clone(c.Tasks)
	if c.hasWorker() {
		u.Tasks = handled
	} else {
		enqueued = append(enqueued, handled...)
	}

	slices.Sort(enqueued)
	u.Asks = slices.DeleteFunc(slices.Compact(enqueued), func(name string) bool { return slices.Contains(u.Tasks, name) })
	return u
}

// poolConfig is like [Config.Pool], but the handlers also write the attempt journal.
func (w *localWorker) poolConfig(c *Config) worker.Config {
	cfg := c.Pool(w.tel)
	if w.journal != nil {
		for task, f := range cfg.Handlers {
			cfg.Handlers[task] = w.withJournal(f)
		}
	}
	return cfg
}

// open creates the worker pool, which gets no runs until it is attached.
func (w *localWorker) open(ctx context.Context) error {
	if !w.cfg.hasWorker() {
		return nil
	}
	cfg := w.poolConfig(w.cfg)
	cfg.Log = w.logSender
	cfg.Checkpoint = w.replica.Checkpoint
	cfg.Append = func(ctx context.Context, appends []store.Append) ([]store.Code, error) {
		return w.replica.AppendItems(ctx, w.session, appends)
	}
	reporting := w.stalls.Loop("reporting results")
	cfg.Report = func(ctx context.Context, reports []store.Report) error {
		return reporting.Try(func() error {
			_, err := w.replica.Report(ctx, w.session, reports)
			return err
		})
	}
	cfg.Yield = func(ctx context.Context, r *store.Run, resume <-chan struct{}) error {
		return w.permits.yield(ctx, w.replica, r, resume)
	}
	cfg.OnCapacity = func(int) { w.reportCapacity() }
	pool, err := w.cfg.NewPool(cfg)
	if err != nil {
		return err
	}

	// Open it before shutdown can see it: draining an unopened pool would lose its runs.
	if err := pool.Open(ctx); err != nil {
		return err
	}
	w.pool = pool
	return nil
}

func (w *localWorker) attach() {
	w.dispatch.Attach(w.session, workerPoolAdapter{w.pool}, slices.Collect(maps.Keys(w.cfg.Handlers)), w.cfg.Slots)
	w.reportCapacity()
}

// reportCapacity sends the pool's capacity to both this node's dispatcher and the
// leader's.
func (w *localWorker) reportCapacity() {
	if !w.replica.SingleNode() {
		w.client.NotifyCapacity()
	}
	w.dispatch.SetSlots(w.session, w.pool.Slots())
	w.dispatch.SetCapacity(w.session, w.pool.Capacity(), w.pool.Reserved())
}

// reportHealth sends heartbeats to this node's dispatcher while it leads, until ctx is done.
func (w *localWorker) reportHealth(ctx context.Context) {
	measure := w.cfg.Load
	if measure == nil {
		if clock.Virtual() || timeskip.Of(w.cfg.Clock) != nil { // health is constant, and a timer would slow tests that skip months
			return
		}
		measure = new(load.Monitor).Report
	}
	for clock.Sleep(ctx, time.Second) {
		if w.replica.Raft().Leading() {
			w.dispatch.SetHealth(w.session, dispatch.Heartbeat{Report: measure()})
		}
	}
}

// cancelWhenParked waits for the node to halt permanently, as after removal from the
// cluster, and then cancels all local attempts. Their results can no longer be
// committed, and other nodes will execute the runs again. For a single node, that holds
// only if another process took over its data directory.
func (w *localWorker) cancelWhenParked(ctx context.Context) {
	select {
	case <-w.replica.Raft().Parked():
	case <-ctx.Done():
		return
	}
	if w.replica.SingleNode() && !errors.Is(w.replica.Raft().Status().Parked, dirlock.ErrLost) {
		return
	}
	for _, lease := range w.pool.Held() {
		w.pool.Cancel(lease.Run, lease.Fence, worker.ErrLeaseLost)
	}
}

// leaderlessDrainTimeout is how long a draining node waits for a leader to accept
// its last results.
const leaderlessDrainTimeout = 10 * time.Second

// drain stops the worker pool. If a cluster has no leader for leaderlessDrainTimeout
// after the handlers return, drain discards their uncommitted results, and those runs
// execute again. This happens to the last nodes when a whole cluster shuts down.
func (w *localWorker) drain(ctx context.Context) error {
	if w.replica.SingleNode() {
		return w.pool.Drain(ctx)
	}

	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		for since := time.Now(); clock.Sleep(ctx, time.Second); {
			if w.replica.Raft().Status().LeaderID != "" || w.pool.Running() > 0 {
				since = time.Now()
			}
			if time.Since(since) >= leaderlessDrainTimeout {
				cancel(cluster.ErrNotLeader)
			}
		}
	})

	err := w.pool.Drain(ctx)
	cancel(nil)
	watching.Wait()
	return err
}

// progress returns the progress of a run's local handler, or of all handlers if id is zero.
func (w *localWorker) progress(id store.RunID) []worker.Running {
	if w.pool == nil {
		return nil
	}
	if id.IsZero() {
		return w.pool.Snapshot().Running
	}
	if at, ok := w.pool.Find(id); ok {
		return []worker.Running{at}
	}
	return nil
}

// logUnreachableLimits warns about queue limits that exceed a single node's concurrency.
func (w *localWorker) logUnreachableLimits() {
	if w.pool == nil || !w.replica.SingleNode() {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(w.cfg.Queues)) {
		if limit := w.cfg.Queues[name].Limit; limit > uint32(w.cfg.Slots) {
			w.log.Warn("queue concurrency limit exceeds this node's worker concurrency: raise --concurrency (in Go, WithConcurrency)", keyQueue, name, keyLimit, limit, keySlots, w.cfg.Slots)
		}
	}
}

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

// journals reports whether the start of r's attempt is recorded in the
// [StartedAttemptJournal]. That is worth a write if a crash would fail the run
// permanently, or if the run may wait a long time for its batch to fill.
func (w *localWorker) journals(r *store.Run) bool {
	return r.Spec.LastChance(r.Crashes) || w.cfg.Batched[r.Spec.Task]
}

// withJournal wraps f to record the start of an attempt in the [StartedAttemptJournal].
// The record is withdrawn while the attempt waits for a batch. It exists before that,
// because middleware or decoding could be what crashes the process.
func (w *localWorker) withJournal(f worker.Handler) worker.Handler {
	return func(ctx context.Context, x *worker.Execution) ([]byte, error) {
		if !w.journals(x.Run()) {
			return f(ctx, x)
		}
		slot, err := w.journal.Begin(x.Fence())
		if err != nil {
			return nil, w.postpone(x, err)
		}
		defer w.journal.End(slot)

		x.OnCollect(func(collecting bool) error {
			if collecting {
				return w.journal.write(slot, 0)
			}
			if err := w.journal.write(slot, x.Fence()); err != nil {
				return w.postpone(x, err)
			}
			return nil
		})
		return f(ctx, x)
	}
}

// postpone returns the error for an attempt whose start could not be recorded.
func (w *localWorker) postpone(x *worker.Execution, err error) error {
	w.log.Warn("run postponed: cannot record its start on disk", keyRun, x.ID(), keyError, err)
	return worker.Snooze(time.Second)
}
