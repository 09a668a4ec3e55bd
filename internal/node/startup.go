package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/message"
)

// startupSteps returns the startup stages in dependency order.
func (n *Node) startupSteps() []lifecycleStep {
	return []lifecycleStep{
		{message.OpeningDataDir, n.openDataDir},
		{message.OpeningLog, n.openLog},
		{message.JoiningCluster, n.join},
		{message.OpeningSession, n.openSession},
		{message.StartingWorkers, n.startLoops},
		{message.Declaring, n.declare},
	}
}

// workerLossTimeout is how long a disconnected worker retains its leases.
const workerLossTimeout = 10 * time.Second

// trailingBytes is how much Raft log a single node retains after flushing it to the
// database. It is small because every start reads the whole log.
const trailingBytes = 16 << 20

func (n *Node) openDataDir(ctx context.Context) error {
	dir, err := openDataDir(ctx, &n.cfg, n.log)
	if err != nil {
		return withOwnerHint(err, n.cfg.Dir)
	}
	if n.cfg.Offsite != nil {
		n.cfg.Offsite.UseKeys(n.cfg.BackupKeys)
	}
	if err := n.cfg.recordBackupLocations(); err != nil {
		n.log.Warn("failed to record the backup locations in the data directory", keyError, err)
	}
	n.Replica.setID(dir.id)
	n.Replica.storage = dir.storage
	n.snapshots.startedEmpty = dir.storage.Configuration() == nil
	n.worker.journal, n.worker.prior = dir.journal, dir.prior
	return nil
}

// openLog creates the dispatcher, which is idle until this node leads, and opens
// the Raft log.
func (n *Node) openLog(ctx context.Context) error {
	n.alarm = clock.NewTimer()
	n.Triggers.evaluator.Start(ctx)
	n.setDispatcher(dispatch.New(dispatch.Config{
		Kick:      func() { n.Replica.raft.Kick() },
		Now:       func() (wall, elapsed int64) { return n.Replica.raft.Now() },
		Compile:   n.Triggers.compile,
		Query:     n.Triggers.evaluator.Begin,
		Random:    rand.Uint64,
		Repaired:  n.tel.DispatcherRebuilt,
		Steady:    clock.Steady(n.cfg.Clock),
		Alarm:     n.alarm,
		Logger:    n.log,
		Retention: n.cfg.Retention,
		LostAfter: workerLossTimeout,
	}))

	// Open invokes callbacks before it returns, so the replica gets its Raft node
	// through Setup.Opened.
	if _, err := cluster.Open(ctx, n.setup()); err != nil {
		n.Replica.setRaft(nil)
		return StorageError(err)
	}
	n.backpressure.disk.measure(n.Replica)
	return nil
}

func (n *Node) setDispatcher(d *dispatch.Dispatcher) {
	n.dispatch, n.worker.dispatch = d, d
	n.connector = newLeaderConnector(n.Replica, n.worker, n.log)
	n.RemoteWorkers.link = n.connector
	n.Peers.dispatch, n.Peers.sessions = d, n.connector.server
	n.diagnostics = &diagnosticsCollector{replica: n.Replica, runs: n.Runs, dispatch: d, log: n.log}
}

func (n *Node) setup() cluster.Setup {
	server := &peerServer{
		replica: n.Replica, dispatch: n.dispatch, evaluator: n.Triggers.evaluator, worker: n.worker, sessions: n.connector.server, logs: n.logs,
		health: n.LocalHealth, deadlocks: n.Runs.deadlocks, purger: n.purger,
	}
	setup := cluster.Setup{
		ID:  n.Replica.id,
		Dir: n.cfg.Dir,

		OpenLog:  n.cfg.OpenLog,
		Storage:  n.Replica.storage,
		Eviction: n.cfg.eviction(n.Replica.storage),
		MaxLevel: n.cfg.MaxLevel,
		Clock:    n.cfg.Clock,
		Logger:   n.log,
		Opened:   n.Replica.setRaft,
		Prepare:  n.dispatch.Prepare,
		Admit:    n.backpressure.admit,
		OnApply:  n.onApply,
		OnLead:   n.onLeadership,
		OnDrop:   n.dispatch.Dropped,
		OnAsk:    server.serve,
		OnReplace: func() {
			n.waiters.recheck()
			n.Runs.WakeAll()
			n.permits.wakeAll()
			chansync.Notify(n.purger.wakeup)
		},
		Observe: cluster.Observe{
			Batch: n.tel.Committed,
			Flush: func(rows int, duration time.Duration, err error) {
				n.tel.Flushed(rows, duration, err)
				n.backpressure.disk.measure(n.Replica)
				n.backpressure.checkDisk()
			},
			Leader: func(id string, _ uint64) {
				n.observedLeader.Store(&observedLeader{leader: id, since: n.Replica.clock.Now()})
				n.tel.Leader(id == n.Replica.id)
				n.connector.wake()
			},
		},
	}
	setup.FindPayloads = n.findPayloads
	if n.cfg.Backups.Dir != "" {
		setup.Archived = n.backups.Archived
	}
	if n.cfg.AutoRestore && n.cfg.Dir != "" {
		setup.BeforeBootstrap = n.beforeBootstrap
	} else if n.cfg.mayHaveHandedOver() {
		setup.BeforeBootstrap = n.checkNoSuccessor
	}
	if n.Replica.singleNode {
		setup.TrailingBytes = trailingBytes // there are no followers to catch up
		return setup
	}
	setup.Cluster, setup.OnSession, setup.TrailingBytes = n.cfg.Cluster, n.connector.serve, n.cfg.TrailingBytes
	return setup
}

func (n *Node) join(ctx context.Context) error {
	if err := n.Replica.raft.Ready(ctx); err != nil {
		return StorageError(n.withWaitReason(err))
	}
	return nil
}

// openSession registers this node's worker so that it can be given runs. The
// registration is the node's first write to the Raft log.
func (n *Node) openSession(ctx context.Context) error {
	if err := n.worker.openSession(ctx); err != nil {
		return StorageError(n.withWaitReason(err))
	}

	// Flush before acknowledging anything. Otherwise a data directory that lost its
	// log would look new.
	if n.Replica.raft.Status().Flushed == 0 {
		return n.Replica.raft.Flush(ctx)
	}
	return nil
}

func (n *Node) withWaitReason(err error) error {
	if reason := n.Replica.raft.Status().Waits; reason != "" && !strings.Contains(err.Error(), reason) {
		return fmt.Errorf("%w: node is %s", err, reason)
	}
	return err
}

// startLoops starts the node's goroutines. No run executes before attachWorker.
func (n *Node) startLoops(ctx context.Context) error {
	n.runCtx, n.stop = context.WithCancel(context.WithoutCancel(ctx))
	n.snapshots.runCtx = n.runCtx
	if n.cfg.Backups.Dir != "" && n.snapshots.startedEmpty {
		n.snapshots.writing.Go(func() { n.warnOfIgnoredBackups(ctx) })
	}
	n.Go(n.dispatch.Run)
	n.Go(func(ctx context.Context) { n.dispatch.RunLoader(ctx, n.Replica.raft.LoadPayloads) })
	if err := n.worker.open(n.runCtx); err != nil { //nolint:contextcheck // the workers outlive the start
		return err
	}
	if pool := n.worker.pool; pool != nil {
		if !n.Replica.singleNode {
			n.worker.client = n.connector.newClient()
		}
		n.Go(func(ctx context.Context) { _ = pool.Run(ctx) }) // the drain stops it and returns its error
		n.tel.ObserveWorker(pool.Gauge)
	}
	n.Go(func(ctx context.Context) { n.waiters.watch(ctx, n.Runs.Find) })
	n.Go(n.Runs.deadlocks.run)
	n.Go(n.logs.sender.Run)
	n.Go(n.logs.pruneHourly)
	n.Go(n.purger.run)
	n.startStorageMaintenance()
	n.Go(n.diagnostics.logUnschedulable)

	n.observeStatus()
	n.tel.ObserveQueues(n.diagnostics.queueGauges)
	if !n.Replica.singleNode {
		n.tel.ObserveNodes(n.diagnostics.nodeGauges)
	}
	return nil
}

// declare applies the application's declared settings, such as queues and schedules.
// This is idempotent, so it starts over if the cluster is overloaded or a write's
// outcome is unknown.
func (n *Node) declare(ctx context.Context) error {
	n.worker.logUnreachableLimits()
	if err := n.registerDefaults(ctx); err != nil {
		return err
	}

	for {
		err := n.declareOnce(ctx)
		if !errors.Is(err, cluster.ErrOutcomeUnknown) && !errors.Is(err, cluster.ErrOverloaded) {
			return err
		}
		if !clock.Sleep(ctx, 100*time.Millisecond) {
			return err
		}
	}
}

func (n *Node) declareOnce(ctx context.Context) error {
	queues := slices.Concat(slices.Collect(maps.Values(n.cfg.Queues)), slices.Collect(maps.Values(n.cfg.Tenants)))
	if err := n.Replica.DeclareQueues(ctx, queues, n.cfg.App, n.cfg.Generation); err != nil || n.cfg.Declare == nil {
		return err
	}
	return n.cfg.Declare(ctx)
}

func (n *Node) attachWorker() {
	switch {
	case n.worker.pool == nil:
	case n.Replica.singleNode:
		n.worker.attach()
	default:
		n.Go(n.connector.run)
		n.Go(n.worker.cancelWhenParked)
		n.Go(n.worker.pauseWhileStalled)
	}
}
