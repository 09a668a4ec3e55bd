package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/message"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
)

// startupSteps returns the startup stages in dependency order.
func (n *Node) startupSteps() []lifecycleStep {
	return []lifecycleStep{
		{message.OpeningDataDir, n.openOrAttach},
		{message.OpeningLog, n.openLog},
		{message.JoiningCluster, n.join},
		{message.OpeningSession, n.openSession},
		{message.StartingWorkers, n.startLoops},
		{message.Declaring, n.declare},
		{message.Declaring, n.catchUp},
	}
}

// workerLossTimeout is how long a disconnected worker retains its leases.
const workerLossTimeout = 10 * time.Second

// trailingBytes is how much Raft log a single node retains after flushing it to the
// database. It is small because no follower needs the entries.
const trailingBytes = 16 << 20

func (n *Node) openDataDir(ctx context.Context) error {
	err := n.Storage.Open(ctx, func() (err error) {
		n.worker.journal, n.worker.prior, err = OpenAttemptJournal(filepath.Join(n.cfg.Dir, storageops.JournalFile))
		if n.worker.journal != nil {
			n.worker.journal.verifyOwner = n.Storage.VerifyOwner
		}
		return err
	})
	if weakness := n.Storage.LockWeakness(); weakness != "" && n.cfg.Usage != nil {
		n.cfg.Usage.Option("WithDataDir", message.LintSharedDataDir, n.cfg.Dir, weakness)
	}
	return err
}

// openLog creates the dispatcher, which is idle until this node leads, and opens
// the Raft log.
func (n *Node) openLog(ctx context.Context) error {
	n.alarm = clock.NewTimer()
	n.Triggers.evaluator.Start(ctx)
	var voters func() []dispatch.Voter
	if n.cfg.Cluster != nil {
		voters = n.voters
	}
	cfg := dispatch.Config{
		Voters:      voters,
		Kick:        func() { n.Replica.Raft().Kick() },
		Flush:       func() { chansync.Notify(n.flushWanted) },
		Now:         func() (wall, elapsed int64) { return n.Replica.Raft().Now() },
		Compile:     n.Triggers.compile,
		PlanPeriods: n.Triggers.planPeriods,
		Query:       n.Triggers.evaluator.Begin,
		MemoryUsage: n.MemoryUsage,
		Random:      rand.Uint64,
		Repaired:    n.tel.DispatcherRebuilt,
		Steady:      clock.Steady(n.cfg.Clock),
		Alarm:       n.alarm,
		Logger:      n.log,
		Retention:   n.cfg.Retention,
		LostAfter:   workerLossTimeout,

		NoOvertaking:         n.cfg.NoOvertaking,
		HoldsForDeclarations: n.holdsForDeclarations,
	}
	if timeskip.Of(n.cfg.Clock) != nil {
		cfg.Steady, cfg.Alarm = true, silentAlarm{}
	}
	if n.cfg.AdjustDispatch != nil {
		n.cfg.AdjustDispatch(&cfg)
	}
	n.setDispatcher(dispatch.New(cfg))

	// Open invokes callbacks before it returns, so the replica gets its Raft node
	// through Setup.Opened.
	if _, err := cluster.Open(ctx, n.setup()); err != nil {
		n.Replica.SetRaft(nil)
		return nodeerr.StorageError(err)
	}
	n.backpressure.disk.Measure(n.Replica)
	return nil
}

// flushOnRequest serves [dispatch.Config].Flush.
func (n *Node) flushOnRequest(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.flushWanted:
			_ = n.Replica.Raft().Flush(ctx) // the flusher reports and retries a failure
		}
	}
}

func (n *Node) setDispatcher(d *dispatch.Dispatcher) {
	n.dispatch, n.worker.dispatch, n.backpressure.dispatch = d, d, d
	n.connector = newLeaderConnector(n.Replica, n.worker, n.log)
	n.RemoteWorkers.link = n.connector
	n.Peers.dispatch, n.Peers.sessions = d, n.connector.server
	n.Peers.upcoming = &upcomingEstimator{replica: n.Replica, dispatch: d, triggers: n.Triggers, spawn: n.TryGo}
	n.diagnostics = &diagnosticsCollector{replica: n.Replica, runs: n.Runs, dispatch: d, upcoming: n.Peers.upcoming, objectives: n.Objectives, log: n.log}
}

func (n *Node) setup() cluster.Setup {
	server := &peerServer{
		diagnostics: n.diagnostics, siteCalls: &n.SiteCalls.Router,
		replica: n.Replica, dispatch: n.dispatch, evaluator: n.Triggers.evaluator, worker: n.worker, sessions: n.connector.server, logs: n.logs,
		health: n.LocalHealth, task: n.reportTask, upcoming: n.Peers.upcoming, trouble: n.trouble, sites: n.Sites, deadlocks: n.Runs.deadlocks, storage: n.Storage,
	}
	setup := cluster.Setup{
		ID:  n.Replica.ID(),
		Dir: n.cfg.Dir,

		OpenLog:  n.cfg.OpenLog,
		Storage:  n.Replica.Storage(),
		Eviction: n.cfg.eviction(n.Replica.Storage()),
		MaxLevel: n.cfg.MaxLevel,
		Clock:    n.cfg.Clock,
		Logger:   n.log,
		Opened:   n.Replica.SetRaft,
		Prepare:  n.dispatch.Prepare,
		Admit:    n.backpressure.admit,
		OnApply:  n.onApply,
		OnLead:   n.onLeadership,
		OnDrop:   n.dispatch.Dropped,
		OnAsk:    server.serve,
		OnReplace: func() {
			n.scheduleEdits.Add(1)
			n.waiters.recheck()
			n.Workflows.WakeAll()
			n.permits.wakeAll()
			n.Storage.SnapshotInstalled()
		},
		Observe: cluster.Observe{
			Batch: n.tel.Committed,
			Flush: func(rows int, duration time.Duration, err error) {
				n.tel.Flushed(rows, duration, err)
				n.backpressure.disk.Measure(n.Replica)
				n.backpressure.checkDisk()
			},
			Leader: func(id string, _ uint64) {
				n.observedLeader.Store(&observedLeader{leader: id, since: n.Replica.Clock().Now()})
				n.tel.Leader(id == n.Replica.ID())
				n.connector.wake()
			},
		},
	}
	if timeskip.Of(n.cfg.Clock) != nil {
		setup.Prepare = n.dispatch.PrepareIfDue
	}
	setup.FindPayloads = n.Storage.FindPayloads
	if n.cfg.Backups.Dir != "" {
		setup.Archived = n.Storage.Backups.Archived
	}
	if n.cfg.AutoRestore && n.cfg.Dir != "" {
		setup.BeforeBootstrap = n.Storage.AutoRestore
	} else if n.cfg.mayHaveHandedOver() {
		setup.BeforeBootstrap = n.Storage.CheckNoSuccessor
	}
	if n.Replica.SingleNode() {
		setup.TrailingBytes = trailingBytes // there are no followers to catch up
		return setup
	}
	setup.Cluster, setup.OnSession, setup.TrailingBytes = n.cfg.Cluster, n.connector.serve, n.cfg.TrailingBytes
	return setup
}

func (n *Node) join(ctx context.Context) error {
	if err := n.Replica.Raft().Ready(ctx); err != nil {
		return nodeerr.StorageError(n.withWaitReason(err))
	}
	return nil
}

// openSession registers this node's worker so that it can be given runs. The
// registration is the node's first write to the Raft log.
func (n *Node) openSession(ctx context.Context) error {
	if err := n.worker.openSession(ctx); err != nil {
		return nodeerr.StorageError(n.withWaitReason(err))
	}

	// Flush before acknowledging anything. Otherwise a data directory that lost its
	// log would look new.
	if n.Replica.Raft().Status().Flushed == 0 {
		return n.Replica.Raft().Flush(ctx)
	}
	return nil
}

func (n *Node) withWaitReason(err error) error {
	if reason := n.Replica.Raft().Status().Waits; reason != "" && !strings.Contains(err.Error(), reason) {
		return fmt.Errorf("%w: node is %s", err, reason)
	}
	return err
}

// startLoops starts the node's goroutines. No run executes before attachWorker.
func (n *Node) startLoops(ctx context.Context) error {
	n.runCtx, n.stop = context.WithCancel(context.WithoutCancel(ctx))
	n.Storage.SetLifetime(n.runCtx) //nolint:contextcheck // backups outlive the start
	n.Go(n.dispatch.Run)
	n.Go(n.flushOnRequest)
	n.Go(func(ctx context.Context) { n.dispatch.RunLoader(ctx, n.Replica.Raft().LoadPayloads) })
	if err := n.worker.open(n.runCtx); err != nil { //nolint:contextcheck // the workers outlive the start
		return err
	}
	if pool := n.worker.pool; pool != nil {
		if !n.Replica.SingleNode() {
			n.worker.client = n.connector.newClient()
		}
		n.Go(func(ctx context.Context) { _ = pool.Run(ctx) }) // the drain stops it and returns its error
		n.tel.ObserveWorker(pool.Gauge)
	}
	n.Go(func(ctx context.Context) { n.waiters.watch(ctx, n.Runs.Find) })
	n.Go(n.Runs.deadlocks.run)
	n.Go(n.logs.sender.Run)
	n.Go(n.logs.pruneHourly)
	n.Storage.StartMaintenance(n.Go)
	n.Go(n.diagnostics.logUnschedulable)
	n.Go(func(ctx context.Context) {
		n.trouble.run(ctx, &troubleDetector{replica: n.Replica, dispatch: n.dispatch, runs: n.Runs, objectives: n.Objectives})
	})
	n.Go(func(ctx context.Context) { n.WhileLeading(ctx, n.Sites.lead) })
	n.Go(func(ctx context.Context) { n.WhileLeading(ctx, n.leadObjectives) })

	n.observeStatus()
	n.tel.ObserveQueues(n.diagnostics.queueGauges)
	if !n.Replica.SingleNode() {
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
	if n.cfg.Feed != nil {
		if err := n.fileLimits.declare(ctx, n.cfg.Feed.initial); err != nil {
			return err
		}
	}
	queues := slices.Concat(slices.Collect(maps.Values(n.cfg.Queues)), slices.Collect(maps.Values(n.cfg.Tenants)))
	if err := n.Replica.DeclareQueues(ctx, queues, n.cfg.App, n.cfg.Generation, n.log); err != nil || n.cfg.Declare == nil {
		return err
	}
	return n.cfg.Declare(ctx)
}

// holdsForDeclarations serves [dispatch.Config].HoldsForDeclarations. An upgraded single node
// reaches its format level with its first write, which would already decide the missed ticks.
func (n *Node) holdsForDeclarations(st *store.State) bool {
	gate := format.DeclarationsBeforeCatchUp
	return gate.Open(st) || n.cfg.Cluster == nil && cmp.Or(n.cfg.MaxLevel, store.FormatLevel) >= gate.Level()
}

// KeepTicksHeld passes the result of outdated to [dispatch.Dispatcher.KeepHeld]. It does not
// call outdated once the node has stored its declarations.
func (n *Node) KeepTicksHeld(outdated func() map[string]uint64) {
	if n.dispatch.MayHold() {
		n.dispatch.KeepHeld(outdated())
	}
}

// catchUp releases the missed ticks that waited for the declarations. It commits an empty
// command, so that they are decided before the calls that follow Start.
func (n *Node) catchUp(ctx context.Context) error {
	if n.dispatch.Declared() {
		_, _ = n.Replica.Raft().Call(ctx, store.Command{Kind: store.KindExpire, Expire: new(store.Expire)}) // any later entry decides them too
	}
	return nil
}

func (n *Node) attachWorker() {
	switch {
	case n.worker.pool == nil:
	case n.Replica.SingleNode():
		n.worker.attach()
		n.Go(n.worker.cancelWhenParked)
		n.Go(n.worker.reportHealth)
	default:
		n.Go(n.connector.run)
		n.Go(n.worker.reportHealth)
		n.Go(n.worker.cancelWhenParked)
		n.Go(n.worker.pauseWhileStalled)
	}
}

// upgradePollInterval is how often a node checks whether it can register its defaults.
const upgradePollInterval = 5 * time.Second

// registerDefaults registers the task defaults that the node's session was opened
// without. A single node reaches its format level with its first write. A cluster may
// take until its last node is upgraded, so that case continues in the background.
func (n *Node) registerDefaults(ctx context.Context) error {
	awaited := n.worker.awaitedGates
	register := func(ctx context.Context) error {
		closed := slices.DeleteFunc(slices.Clone(awaited), func(g format.Gate) bool { return g.Open(n.Replica) })
		if len(closed) == len(awaited) {
			return nil
		}
		if set := n.cfg.WithInstalled().SetDefaults(); set != nil {
			set.Session = n.worker.session
			if err := n.Replica.SetDefaults(ctx, set); err != nil {
				return err
			}
		}
		awaited = closed
		return nil
	}

	// A single node that still awaits a gate is held at an older level.
	if err := register(ctx); err != nil || len(awaited) == 0 || n.Replica.SingleNode() {
		return err
	}
	n.Go(func(ctx context.Context) {
		for len(awaited) > 0 && clock.Sleep(ctx, upgradePollInterval) {
			if err := register(ctx); errors.Is(err, store.ErrNotFound) {
				return
			}
		}
	})
	return nil
}

// eviction returns the settings for dropping run payloads from memory and reloading
// them from source. It returns nil for an in-memory node, which would gain nothing.
func (c *Config) eviction(source store.RunSource) *store.Eviction {
	if c.Dir == "" && c.Storage == nil {
		return nil
	}
	return &store.Eviction{CacheBytes: cmp.Or(c.RunCache, store.DefaultCacheBytes), Source: source}
}
