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

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/throttle"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A Node is one process of the cluster. Its parts are types of their own, each of which can be read alone; their exported
// methods are the node's. Everything up to the life is set by [New] or by the start, and left alone once the node is ready.
// Safe for concurrent use.
type Node struct {
	life
	*replica
	runs
	triggers
	peers
	guests
	locks

	present  *Node // of which this is the past; nil: it is none, see At
	cfg      Config
	tel      *telemetry.Telemetry
	log      *slog.Logger
	alarm    *clock.Timer
	dispatch *dispatch.Dispatcher
	host     *host
	contact  *contact
	copies   copies
	pressure pressure
	logs     *logs
	alerts   *alerts // nil if the application has no function for them
	beside   background
	reign    atomic.Pointer[reign]
	others   sync.Map         // of Also: func() []string
	calm     *throttle.Budget // of work on the past

	loops sync.WaitGroup
	works context.Context    //nolint:containedctx // of the loops
	stop  context.CancelFunc // ends works
}

// New makes a node and starts nothing.
func New(cfg Config) (*Node, error) {
	tel, err := telemetry.New(cfg.Meters, cfg.Tracers, cfg.LogTo)
	if err != nil {
		return nil, fmt.Errorf("telemetry: %w", err)
	}
	n := &Node{life: newLife(), cfg: cfg, tel: tel, log: tel.Logger(), calm: newCalm()}
	n.replica = &replica{id: cfg.ID, alone: cfg.Cluster == nil, app: cfg.author(), clock: cfg.Clock, life: &n.life}
	n.runs = runs{replica: n.replica, peers: &n.peers, waiters: waiters{missed: make(chan struct{}, 1)}, tel: tel}
	n.triggers = triggers{replica: n.replica, functions: cfg.Triggers}
	n.triggers.asker = n.newAsker()
	n.logs = newLogs(&n.runs, runlog.NewStore(cfg.logsPath(), n.log))
	n.host = &host{replica: n.replica, cfg: &n.cfg, tel: tel, log: n.log, places: &n.places, said: n.logs.sender}
	n.locks = locks{runs: &n.runs, host: n.host, while: n.While}
	if cfg.executes() {
		n.cfg.Handlers = maps.Clone(cfg.Handlers)
		n.cfg.Handlers[store.Locks] = n.hold
	}
	n.copies = copies{
		replica: n.replica, plan: cfg.Backups, log: n.log, calm: n.calm, inFolder: cfg.Dir != "", archive: newArchiver(n.replica, &cfg, n.log),
	}
	n.pressure.replica = n.replica
	n.alerts = newAlerts(&n.cfg, n.log)
	n.beside = newBackground(cfg.Background, n.log)
	return n, nil
}

// Logger returns the logger for the scheduler's own lines. It never blocks.
func (n *Node) Logger() *slog.Logger { return n.log }

// Logs yields what the attempts of a run have said. Errors: [store.ErrNotFound]; those of every query.
func (n *Node) Logs(ctx context.Context, id store.RunID, f LogFilter) iter.Seq2[runlog.Told, error] {
	if n.past {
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
	if err := n.begin(abort); err != nil {
		return err
	}

	n.tel.Start()
	err := n.take(opening, n.opening())
	err = n.open(err, func() {
		if n.alerts != nil {
			n.alerts.start(ctx) // not before: what it calls may call the scheduler
		}
		if n.cfg.Backups.Dir != "" {
			n.copies.writing.Go(func() { n.copies.archive.keep(n.works) }) // ended by stop, awaited by closeLoops unless its disk hangs
			n.copies.writing.Go(func() { n.copies.keep(n.works) })         // as above
		}
		n.attend()
		n.beside.start(ctx)
	})
	if err != nil {
		n.end(errors.Join(n.close(context.WithoutCancel(ctx)), n.tel.Close()))
		return err
	}
	n.log.Info("scheduler started", keyNode, n.id)
	return nil
}

// take does the steps up to the first error.
func (n *Node) take(ctx context.Context, steps []step) error {
	for _, s := range steps {
		n.does(s.name)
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
		n.does(s.name)
		faults = append(faults, s.do(ctx))
	}
	return errors.Join(faults...)
}

// Wait returns when ctx ends, when a shutdown is complete, when a function beside the node has failed, or when the node stops for
// good by itself. In the last case it returns why.
func (n *Node) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
	case <-n.done:
	case <-n.beside.failed: // the shutdown returns its error
	case <-n.raft.Parked():
		return n.raft.Status().Parked
	}
	return nil
}

// Shutdown stops the node. When ctx ends, handlers that still run are told to stop. All calls share one shutdown.
func (n *Node) Shutdown(ctx context.Context) error {
	if n.past {
		return nil
	}
	inHandler := worker.InHandler()
	if _, bounded := ctx.Deadline(); inHandler && !bounded {
		return ErrInHandler
	}

	n.mu.Lock()
	if n.phase == idle {
		n.phase = stopping
		n.mu.Unlock()
		n.end(n.tel.Close())
		return n.err
	}

	// A start that is aborted closes everything itself, and does not know ctx. And a handler cannot wait for its own end.
	leave := inHandler || n.phase == starting
	switch n.phase {
	case starting:
		n.phase = stopping // Start sees it and closes
		n.abort()
	case running:
		n.phase = stopping
		n.tellStopping(ctx)
		var drain context.Context
		drain, n.hurry = context.WithCancelCause(context.WithoutCancel(ctx))
		go n.finish(drain) // ends by closing done, for which every Shutdown waits
	default:
	}
	hurry := n.hurry
	n.mu.Unlock()

	if hurry != nil {
		unhook := context.AfterFunc(ctx, func() { hurry(context.Cause(ctx)) })
		defer unhook()
	}
	if !leave {
		<-n.done
		return n.err
	}
	select {
	case <-n.done:
		return n.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// finish brings a running node to its end. When ctx ends it does not wait for handlers any more.
func (n *Node) finish(ctx context.Context) {
	err := n.close(ctx)
	n.log.Info("scheduler stopped", keyNode, n.id)
	n.end(errors.Join(err, n.tel.Close()))
}

// tellStopping logs what the shutdown is about to wait for, and for how long.
func (n *Node) tellStopping(ctx context.Context) {
	attrs := []any{keyNode, n.id}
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
	if !n.joins(&n.loops) {
		return false
	}
	go func() { // ended by stop, awaited by closeLoops
		defer n.loops.Done()
		f(n.works)
	}()
	return true
}
