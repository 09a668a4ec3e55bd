package node

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/memlimit"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	"github.com/escapement-go/scheduler/internal/postmortem"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/stall"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/store"
)

// A Node assembles, starts and stops the components of one scheduler process.
// It is safe for concurrent use. Its components are wired by [New] and
// [Node.Start] and never replaced once the node is ready.
type Node struct {
	Replica       *replica.Replica
	Runs          *RunService
	Workflows     *workflowops.Service
	Storage       *storageops.Service
	Locks         *LockService
	Files         *FileVersions
	Peers         *PeerClient
	Triggers      *TriggerService
	RemoteWorkers *RemoteWorkerService
	Sites         *SiteMonitor
	SiteCalls     *SiteCalls
	Objectives    *ObjectiveService

	cfg       Config
	tel       *telemetry.Telemetry
	log       *slog.Logger
	lifecycle *lifecycle
	standby   standbyState

	alarm        *clock.Timer
	flushWanted  chan struct{} // capacity 1: requests coalesce
	dispatch     *dispatch.Dispatcher
	worker       *localWorker
	connector    *dispatcherConnector
	waiters      *runWaiters
	permits      *concurrencyPermitTracker
	backpressure *backpressureController
	logs         *runLogService
	alerts       *alertQueue // nil if no callbacks are configured
	events       *eventTelemetryReporter
	usage        *usage.Monitor
	diagnostics  *diagnosticsCollector
	trouble      *troubleMonitor
	stepTasks    stepTaskCounter
	fileLimits   *fileLimits
	background   backgroundTaskGroup

	observedLeader atomic.Pointer[observedLeader]
	scheduleEdits  atomic.Uint64
	certificates   sync.Map // func() certs.Status by listener
	healthChecks   sync.Map // of func() []health.Problem; see AddHealthCheck
	live           *Node    // the live node, if this is a historical view

	loops  sync.WaitGroup
	runCtx context.Context    //nolint:containedctx // lifetime of the loops
	stop   context.CancelFunc // stops the loops
}

// New creates a node without starting it.
func New(cfg Config) (*Node, error) {
	tel, err := telemetry.New(cfg.Meters, cfg.Tracers, cfg.LogHandler, cfg.ScrapedMeters)
	if err != nil {
		return nil, fmt.Errorf("telemetry: %w", err)
	}
	if cfg.CrashReports {
		cfg.Recorder = postmortem.New(cfg.Dir, tel.Logger())
	}
	n := &Node{
		cfg: cfg, tel: tel, log: tel.Logger(), lifecycle: newLifecycle(), flushWanted: make(chan struct{}, 1),
		waiters: &runWaiters{rescan: make(chan struct{}, 1)}, permits: new(concurrencyPermitTracker),
		standby: standbyState{usable: make(chan struct{}), settled: make(chan struct{})},
	}
	r := replica.New(replica.Config{
		ID: cfg.ID, SingleNode: cfg.Cluster == nil, App: AppAuthor(cfg.App, cfg.Generation), Clock: cfg.Clock, Logger: n.log, Lifecycle: n.lifecycle,
		Defaults: func(task string) *store.TaskDefaults { return n.cfg.currentDefaults(task) }, AwaitTakeover: n.AwaitTakeover,
	})
	n.Replica, n.Files = r, &FileVersions{r}
	n.fileLimits = &fileLimits{replica: r, log: n.log, generation: n.cfg.Generation}
	n.backpressure = &backpressureController{
		replica: r, disk: storageops.DiskMonitor{FixedReserve: cfg.DiskReserve},
		memory: memlimit.NewMeter(cfg.Edition.Has(edition.EnforcedMemoryLimit), n.log),
	}

	logStore := runlog.NewStore(cfg.logsPath(), n.log)
	logStore.VerifyOwner = func() error { return n.Storage.VerifyOwner() }
	stalls := new(stall.StuckRetryDetector)
	storing := stalls.Loop("storing run logs")
	sender := runlog.NewLocalSender(func(_ context.Context, chunks []runlog.Chunk) error {
		return storing.Try(func() error { return n.logs.appendLocal(chunks) })
	})
	n.worker = &localWorker{replica: r, cfg: &n.cfg, tel: tel, log: n.log, permits: n.permits, logSender: sender, stalls: stalls}
	n.Peers = &PeerClient{replica: r, worker: n.worker, log: n.log}
	n.Sites = &SiteMonitor{replica: r, peers: n.Peers}
	n.SiteCalls = &SiteCalls{peers: n.Peers}
	n.Objectives = newObjectiveService(r)
	n.trouble = &troubleMonitor{replica: r, sites: n.Sites, peers: n.Peers, log: n.log, applied: make(chan struct{}, 1)}
	n.Runs = &RunService{RunReader: r.Runs(), replica: r, peers: n.Peers, waiters: n.waiters, deadlocks: newDeadlockDetector(r, n.Peers, cfg.Usage), sites: n.Sites, trouble: n.trouble, tel: tel, usage: cfg.Usage}
	n.Workflows = workflowops.New(r, n.Runs, n.Peers, cfg.Codec)
	n.logs = &runLogService{replica: r, runs: n.Runs, peers: n.Peers, waiters: n.waiters, store: logStore, sender: sender}
	n.RemoteWorkers = &RemoteWorkerService{replica: r, runs: n.Runs, permits: n.permits, maxPayload: cfg.MaxPayload}
	n.Triggers = newTriggerService(r, n.Peers, func(q *dispatch.TriggerEvalRequest, res dispatch.TriggerEvalResult, err error) {
		n.dispatch.Deliver(q, res, err)
	})

	n.Locks = &LockService{runs: n.Runs, worker: n.worker, tryGo: n.TryGo}
	n.setRegistry(cfg.Registry)

	n.Storage = storageops.New(storageops.Config{
		ID: cfg.ID, Dir: cfg.Dir, Storage: cfg.Storage, RunCache: cfg.RunCache, Clock: cfg.Clock, LockTimeout: cfg.longestShutdown(), OnLocked: n.onLocked(),
		Backups: cfg.Backups, Offsite: cfg.Offsite, BackupKeys: cfg.BackupKeys, AutoRestore: cfg.AutoRestore, PurgeLogs: n.logs.purge, RedactAudit: n.redactAudit,
	}, r, n.Peers, n.lifecycle, n.log)
	n.alerts = newAlertQueue(&n.cfg, n.Runs, n.log)
	n.events = &eventTelemetryReporter{tel: tel, alerts: n.alerts, log: n.log}
	n.usage = usage.NewMonitor(cfg.Usage, n.Runs.Find)
	n.background = newBackgroundTaskGroup(cfg.Background, n.log)
	return n, nil
}

// Ready returns a channel that is closed once Start has succeeded.
func (n *Node) Ready() <-chan struct{} {
	if n.cfg.Standby != nil && !n.Replica.Historical() {
		return n.standby.usable
	}
	return n.lifecycle.ready
}

// Started reports whether Start or Shutdown has been called.
func (n *Node) Started() bool {
	phase, _ := n.lifecycle.status()
	return phase != idle
}

// Check returns an error unless the node accepts calls.
func (n *Node) Check() error { return n.lifecycle.Check() }

// Zone returns the default time zone of cron expressions.
func (n *Node) Zone() string { return n.cfg.Zone }

// Commands returns [Config].Commands.
func (n *Node) Commands() *taskinfo.Catalog { return n.cfg.Commands }

// RetentionPeriod returns the maximum age of finished runs, or 0 if unlimited.
func (n *Node) RetentionPeriod() time.Duration { return n.cfg.Retention.MaxAge }

// DrainTimeout returns how long a graceful shutdown waits for handlers.
func (n *Node) DrainTimeout() time.Duration { return n.cfg.DrainTimeout }

// Logger returns the scheduler's non-blocking logger.
func (n *Node) Logger() *slog.Logger { return n.log }

// MemoryUsage returns the fraction of the memory limit that the process would use if its live
// heap grew by extra bytes, or 0 if it has no limit.
func (n *Node) MemoryUsage(extra uint64) float64 { return n.backpressure.memory.UsageWith(extra) }

// Logs yields the log lines of a run's attempts. Errors: those of [replica.RunReader.Get].
func (n *Node) Logs(ctx context.Context, id store.RunID, f LogFilter) iter.Seq2[runlog.AttemptLogLine, error] {
	if n.Replica.Historical() {
		return n.historicalLogs(ctx, id, f)
	}
	return n.logs.read(ctx, id, f)
}

// AppendWorkerLogs stores run logs sent by a remote worker.
func (n *Node) AppendWorkerLogs(ctx context.Context, from store.Session, chunks []runlog.Chunk) error {
	return n.logs.appendRemote(ctx, from, chunks)
}

// Dir returns the data directory, or "" for an in-memory node.
func (n *Node) Dir() string { return n.cfg.Dir }

type lifecycleStep struct {
	name string
	do   func(ctx context.Context) error
}

// Start opens the node and returns once it is ready or a standby. ctx limits only
// startup. On error, everything is closed again.
func (n *Node) Start(ctx context.Context) error {
	startCtx, abort := context.WithCancel(ctx)
	defer abort()
	if err := n.lifecycle.beginStart(abort); err != nil {
		return err
	}

	n.tel.Start()
	var err error
	if n.cfg.Standby != nil {
		n.standby.link, err = n.cfg.Standby(n.cfg.Host)
	}
	if err == nil {
		err = n.runSteps(startCtx, n.startupSteps())
	}
	if errors.Is(err, errAttached) {
		if err = n.standBy(ctx); err == nil {
			return nil
		}
	}

	if err = n.finishStart(ctx, err); err != nil {
		n.lifecycle.markStopped(errors.Join(n.close(context.WithoutCancel(ctx)), n.tel.Close()))
	}
	return err
}

// finishStart makes the node ready, unless its startup steps failed with err or a shutdown
// has begun. The caller must then close it.
func (n *Node) finishStart(ctx context.Context, err error) error {
	err = n.lifecycle.finishStart(err, func() {
		n.usage.Start(n.Go) // only now, since earlier entries may be from a release that was since corrected
		n.serveStandbys()
		if n.alerts != nil {
			n.alerts.start(ctx) // only now, since callbacks may call the scheduler
		}
		n.Storage.StartBackups()
		n.startOffsite(ctx)
		n.attachWorker()
		if n.cfg.Feed != nil {
			n.Go(n.followFeed)
		}
		if n.cfg.Cluster != nil && n.cfg.Cluster.TLS != nil {
			n.Go(n.watchClusterCertificate)
		}
		n.background.start(ctx)
	})
	if err != nil {
		return err
	}
	n.backpressure.memory.LogMissingLimit()
	n.log.Info("scheduler started", keyNode, n.Replica.ID())
	return nil
}

func (n *Node) runSteps(ctx context.Context, steps []lifecycleStep) error {
	for _, s := range steps {
		n.lifecycle.SetStep(s.name)
		if err := s.do(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (n *Node) close(ctx context.Context) error {
	var errs []error
	for _, s := range n.shutdownSteps() {
		n.lifecycle.SetStep(s.name)
		errs = append(errs, s.do(ctx))
	}
	return errors.Join(errs...)
}

// Wait blocks until ctx is done, shutdown completes, a background function fails or
// the node permanently stops applying the log. Only the last case returns an error.
func (n *Node) Wait(ctx context.Context) error {
	select {
	case <-n.lifecycle.ready: // a standby has no log until then
	case <-ctx.Done():
		return nil
	case <-n.lifecycle.done:
		return nil
	case <-n.background.failed:
		return nil
	}

	select {
	case <-ctx.Done():
	case <-n.lifecycle.done:
	case <-n.background.failed: // Shutdown returns the error
	case <-n.Replica.Raft().Parked():
		return n.Replica.Raft().Status().Parked
	}
	return nil
}

// Shutdown stops the node, canceling any remaining handlers when ctx is done.
// Concurrent calls share one shutdown.
func (n *Node) Shutdown(ctx context.Context) error {
	if n.Replica.Historical() {
		return nil
	}
	return n.lifecycle.shutdown(ctx, n.tel.Close, func(drain context.Context) {
		n.logStopping(ctx)
		go n.finishShutdown(drain) // Shutdown waits for it
	})
}

// finishShutdown shuts down a running node. ctx limits the drain.
func (n *Node) finishShutdown(ctx context.Context) {
	err := n.close(ctx)
	n.log.Info("scheduler stopped", keyNode, n.Replica.ID())
	n.lifecycle.markStopped(errors.Join(err, n.tel.Close()))
}

func (n *Node) logStopping(ctx context.Context) {
	attrs := []any{keyNode, n.Replica.ID()}
	if pool := n.worker.pool; pool != nil {
		attrs = append(attrs, keyHandlers, pool.Running())
	}
	if deadline, hasDeadline := ctx.Deadline(); hasDeadline {
		attrs = append(attrs, keyWithin, max(time.Until(deadline), 0).Round(time.Millisecond))
	}
	n.log.Info("scheduler stopping", attrs...)
}

// Go runs f on a goroutine that shutdown cancels and waits for. Call it only during
// startup, such as from Config.Declare, or from another such goroutine.
func (n *Node) Go(f func(ctx context.Context)) {
	n.loops.Go(func() { f(n.runCtx) })
}

// TryGo is like [Node.Go] but safe to call at any time. It reports false, without
// calling f, unless the node is running. Shutdown waits for f before closing the log,
// so f may still call the node after its context is canceled.
func (n *Node) TryGo(f func(ctx context.Context)) bool {
	if !n.lifecycle.TryAdd(&n.loops) {
		return false
	}
	go func() {
		defer n.loops.Done()
		f(n.runCtx)
	}()
	return true
}

// Telemetry returns the node's metrics and tracer, for packages such as outbox.
func (n *Node) Telemetry() *telemetry.Telemetry { return n.tel }

// Walk iterates over list's results without holding n's state lock for long; see
// [cluster.Walk].
func Walk[T any](n *Node, list func(*store.State) iter.Seq[T]) iter.Seq[T] {
	return cluster.Walk(n.Replica.Raft(), list)
}

// DeleteQueue removes a queue's settings, and keeps its runs and its pause. A queue
// that nothing else refers to then ceases to exist.
//
// Errors: [store.ErrNotFound] if it does not exist.
func (n *Node) DeleteQueue(ctx context.Context, name string) error {
	q := &store.Queue{Name: name, Known: slices.Contains(n.cfg.WithInstalled().HandlerQueues, name)}
	err := n.Replica.Call(ctx, store.Command{Kind: store.KindPutQueue, Queue: q, QueuePart: store.QueueDelete})
	if errors.Is(err, store.ErrNotFound) && n.Replica.HasQueue(name) { // it had runs recently, and has no settings
		return nil
	}
	return err
}
