package node

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/throttle"
	"github.com/escapement-go/scheduler/store"
)

// A Node assembles, starts and stops the components of one scheduler process.
// It is safe for concurrent use. Its components are wired by [New] and
// [Node.Start] and never replaced once the node is ready.
type Node struct {
	Replica       *Replica
	Runs          *Runs
	Locks         *Locks
	Peers         *Peers
	Triggers      *Triggers
	RemoteWorkers *RemoteWorkers

	cfg  Config
	tel  *telemetry.Telemetry
	log  *slog.Logger
	life *life

	alarm       *clock.Timer
	dispatch    *dispatch.Dispatcher
	host        *host
	contact     *contact
	waiters     *waiters
	places      *places
	pressure    *pressure
	logs        *logs
	snapshots   *backupSource
	backups     *backup.Service
	alerts      *alerts // nil if no callbacks are configured
	events      *eventRecorder
	diagnostics *diagnostics
	beside      background

	reign   atomic.Pointer[reign]
	others  sync.Map         // of func() []string; see AddHealthCheck
	present *Node            // the live node, if this is a historical view
	calm    *throttle.Budget // shared by all work on the archive

	loops sync.WaitGroup
	works context.Context    //nolint:containedctx // lifetime of the loops
	stop  context.CancelFunc // stops the loops
}

// New makes a node and starts nothing.
func New(cfg Config) (*Node, error) {
	tel, err := telemetry.New(cfg.Meters, cfg.Tracers, cfg.LogTo)
	if err != nil {
		return nil, fmt.Errorf("telemetry: %w", err)
	}
	n := &Node{
		cfg: cfg, tel: tel, log: tel.Logger(), life: newLife(), calm: newCalm(),
		waiters: &waiters{missed: make(chan struct{}, 1)}, places: new(places),
	}
	replica := &Replica{id: cfg.ID, alone: cfg.Cluster == nil, app: cfg.author(), clock: cfg.Clock, life: n.life}
	n.Replica = replica
	n.pressure = &pressure{replica: replica}

	logStore := runlog.NewStore(cfg.logsPath(), n.log)
	sender := runlog.NewSender(func(_ context.Context, chunks []runlog.Chunk) error { return logStore.Put(chunks) })
	n.host = &host{replica: replica, cfg: &n.cfg, tel: tel, log: n.log, places: n.places, said: sender}
	n.Peers = &Peers{replica: replica, host: n.host}
	n.Runs = &Runs{replica: replica, peers: n.Peers, waiters: n.waiters, tel: tel}
	n.logs = &logs{replica: replica, runs: n.Runs, peers: n.Peers, waiters: n.waiters, kept: logStore, sender: sender}
	n.RemoteWorkers = &RemoteWorkers{replica: replica, vacant: n.places, maxPayload: cfg.MaxPayload}
	n.Triggers = newTriggers(replica, n.Peers, cfg.Triggers, func(q *dispatch.Query, res dispatch.QueryResult, err error) {
		n.dispatch.Deliver(q, res, err)
	})

	n.Locks = &Locks{runs: n.Runs, host: n.host, while: n.While}
	if cfg.executes() {
		n.cfg.Handlers = maps.Clone(cfg.Handlers)
		n.cfg.Handlers[store.Locks] = n.Locks.hold
	}

	n.snapshots = &backupSource{replica: replica, life: n.life, log: n.log, onDisk: cfg.Dir != ""}
	n.backups = backup.New(n.snapshots, backup.Config{Policy: cfg.Backups, DataDir: cfg.Dir, Clock: cfg.Clock, Logger: n.log, Throttle: n.calm})
	n.alerts = newAlerts(&n.cfg, n.log)
	n.events = &eventRecorder{tel: tel, alerts: n.alerts, log: n.log}
	n.beside = newBackground(cfg.Background, n.log)
	return n, nil
}

// Ready returns a channel that is closed once Start has succeeded.
func (n *Node) Ready() <-chan struct{} { return n.life.ready }

// Begun reports whether Start or Shutdown has been called.
func (n *Node) Begun() bool {
	phase, _ := n.life.status()
	return phase != idle
}

// Check returns an error unless the node accepts calls.
func (n *Node) Check() error { return n.life.Check() }

// Zone returns the default time zone of cron expressions.
func (n *Node) Zone() string { return n.cfg.Zone }

// DrainTimeout returns how long a graceful shutdown waits for handlers.
func (n *Node) DrainTimeout() time.Duration { return n.cfg.Drain }

// Logger returns the logger for the scheduler's own lines. It never blocks.
func (n *Node) Logger() *slog.Logger { return n.log }

// Logs yields what the attempts of a run have said. Errors: [store.ErrNotFound]; those of every query.
func (n *Node) Logs(ctx context.Context, id store.RunID, f LogFilter) iter.Seq2[runlog.Told, error] {
	if n.Replica.past {
		return n.toldUntil(ctx, id, f)
	}
	return n.logs.read(ctx, id, f)
}

// Hear keeps what a worker that is no node has said. Errors: those of every call.
func (n *Node) Hear(ctx context.Context, from store.Session, chunks []runlog.Chunk) error {
	return n.logs.hear(ctx, from, chunks)
}

// Dir returns the data folder, "" if everything is in memory.
func (n *Node) Dir() string { return n.cfg.Dir }

// A step is a part of a start or of a shutdown. Its name says what the node does meanwhile.
type step struct {
	name string
	do   func(ctx context.Context) error
}

// Start opens the node, and returns once it is ready. ctx bounds the starting alone. After an error everything is closed again.
func (n *Node) Start(ctx context.Context) error {
	opening, abort := context.WithCancel(ctx)
	defer abort()
	if err := n.life.begin(abort); err != nil {
		return err
	}

	n.tel.Start()
	err := n.take(opening, n.opening())
	err = n.life.open(err, func() {
		if n.alerts != nil {
			n.alerts.start(ctx) // not before: what it calls may call the scheduler
		}
		if n.cfg.Backups.Dir != "" {
			n.snapshots.writing.Go(func() { n.backups.Run(n.works) })
		}
		n.attend()
		n.beside.start(ctx)
	})
	if err != nil {
		n.life.end(errors.Join(n.close(context.WithoutCancel(ctx)), n.tel.Close()))
		return err
	}
	n.log.Info("scheduler started", keyNode, n.Replica.id)
	return nil
}

// take does the steps up to the first error.
func (n *Node) take(ctx context.Context, steps []step) error {
	for _, s := range steps {
		n.life.does(s.name)
		if err := s.do(ctx); err != nil {
			return err
		}
	}
	return nil
}

// close does all steps of a shutdown, also after one has failed.
func (n *Node) close(ctx context.Context) error {
	var faults []error
	for _, s := range n.closing() {
		n.life.does(s.name)
		faults = append(faults, s.do(ctx))
	}
	return errors.Join(faults...)
}

// Wait returns when ctx ends, when a shutdown is complete, when a function beside the node has failed, or when the node stops for
// good by itself. In the last case it returns why.
func (n *Node) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
	case <-n.life.done:
	case <-n.beside.failed: // the shutdown returns its error
	case <-n.Replica.raft.Parked():
		return n.Replica.raft.Status().Parked
	}
	return nil
}

// Shutdown stops the node. When ctx ends, handlers that still run are told to stop. All calls share one shutdown.
func (n *Node) Shutdown(ctx context.Context) error {
	if n.Replica.past {
		return nil
	}
	return n.life.shutdown(ctx, n.tel.Close, func(drain context.Context) {
		n.tellStopping(ctx)
		go n.finish(drain) // Shutdown waits for it
	})
}

// finish brings a running node to its end. When ctx ends it does not wait for handlers any more.
func (n *Node) finish(ctx context.Context) {
	err := n.close(ctx)
	n.log.Info("scheduler stopped", keyNode, n.Replica.id)
	n.life.end(errors.Join(err, n.tel.Close()))
}

// tellStopping logs what the shutdown is about to wait for, and for how long.
func (n *Node) tellStopping(ctx context.Context) {
	attrs := []any{keyNode, n.Replica.id}
	if pool := n.host.pool; pool != nil {
		attrs = append(attrs, keyHandlers, pool.Running())
	}
	if end, bounded := ctx.Deadline(); bounded {
		attrs = append(attrs, keyWithin, max(time.Until(end), 0).Round(time.Millisecond))
	}
	n.log.Info("scheduler stopping", attrs...)
}

// Go runs f on a goroutine of its own, with a context that ends when the node stops. It may be called from the declarations
// of the start on, and by what runs in this way.
func (n *Node) Go(f func(ctx context.Context)) {
	n.loops.Go(func() { f(n.works) }) // ended by stop, awaited by closeLoops
}

// While runs f on a goroutine of its own for as long as the node works, for those who come from outside. When the context of f has
// ended, f may still make its last calls: the shutdown waits for it. Unless the node runs, While reports false and calls nothing.
func (n *Node) While(f func(ctx context.Context)) bool {
	if !n.life.joins(&n.loops) {
		return false
	}
	go func() { // ended by stop, awaited by closeLoops
		defer n.loops.Done()
		f(n.works)
	}()
	return true
}
