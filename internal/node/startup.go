package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// opening is how a node starts. Each step needs the ones before it.
func (n *Node) opening() []step {
	return []step{
		{message.OpeningDataDir, n.openFolder},
		{message.OpeningLog, n.openLog},
		{message.JoiningCluster, n.join},
		{message.OpeningSession, n.openSession},
		{message.StartingWorkers, n.openLoops},
		{message.Declaring, n.declare},
	}
}

// lostAfter is how long a worker that is out of contact keeps its leases.
const lostAfter = 10 * time.Second

// trailingBytes is how much of the log is kept behind the folder's database of a node that is alone: one large segment, so
// that space comes back soon.
const trailingBytes = 64 << 20

func (n *Node) openFolder(ctx context.Context) error {
	f, err := openFolder(ctx, &n.cfg)
	if err != nil {
		return err
	}
	n.Replica.setID(f.id)
	n.Replica.storage = f.storage
	n.host.starts, n.host.past = f.starts, f.past
	return nil
}

// openLog makes the dispatcher, which gets to work once this node leads, and opens the log below it.
func (n *Node) openLog(ctx context.Context) error {
	n.alarm = clock.NewTimer()
	n.Triggers.asker.Start(ctx)
	n.connect(dispatch.New(dispatch.Config{
		Kick:      func() { n.Replica.raft.Kick() },
		Now:       func() (wall, elapsed int64) { return n.Replica.raft.Now() },
		Compile:   func(st *store.State, sc *store.Schedule) (dispatch.Rule, error) { return n.Triggers.compile(st, sc) },
		Query:     n.Triggers.asker.Begin,
		Random:    rand.Uint64,
		Steady:    clock.Steady(n.cfg.Clock),
		Alarm:     n.alarm,
		Logger:    n.log,
		Retention: n.cfg.Retention,
		LostAfter: lostAfter,
	}))

	// The log calls back while it opens. So it gives the replica its node by Opened, before its goroutines run.
	if _, err := cluster.Open(ctx, n.setup()); err != nil {
		n.Replica.setRaft(nil)
		return StorageError(err)
	}
	return nil
}

// connect gives the node its dispatcher, and makes the parts that need one.
func (n *Node) connect(d *dispatch.Dispatcher) {
	n.dispatch, n.host.dispatch = d, d
	n.contact = newContact(n.Replica, n.host, n.log)
	n.RemoteWorkers.contact = n.contact
	n.Peers.dispatch, n.Peers.sessions = d, n.contact.server
	n.diagnostics = &diagnostics{replica: n.Replica, runs: n.Runs, dispatch: d, log: n.log}
}

func (n *Node) setup() cluster.Setup {
	server := &peerServer{
		replica: n.Replica, dispatch: n.dispatch, asker: n.Triggers.asker, host: n.host, sessions: n.contact.server, logs: n.logs,
	}
	setup := cluster.Setup{
		ID:  n.Replica.id,
		Dir: n.cfg.Dir,

		OpenLog:   n.cfg.OpenLog,
		Storage:   n.Replica.storage,
		MaxLevel:  n.cfg.MaxLevel,
		Clock:     n.cfg.Clock,
		Logger:    n.log,
		Opened:    n.Replica.setRaft,
		Prepare:   n.dispatch.Prepare,
		Admit:     n.pressure.admit,
		OnApply:   n.applied,
		OnLead:    n.lead,
		OnDrop:    n.dispatch.Dropped,
		OnAsk:     server.answer,
		OnReplace: func() { n.waiters.wake(); n.places.wakeAll() },
		Observe: cluster.Observe{
			Batch: n.tel.Committed,
			Flush: n.tel.Flushed,
			Leader: func(id string, _ uint64) {
				n.reign.Store(&reign{leader: id, since: n.Replica.clock.Now()})
				n.tel.Leader(id == n.Replica.id)
				n.contact.wake()
			},
		},
	}
	if n.cfg.Backups.Dir != "" {
		setup.Archived = n.backups.Archived
	}
	if n.Replica.alone {
		setup.TrailingBytes = trailingBytes // no follower will ask for what the storage has
		return setup
	}
	setup.Cluster, setup.OnSession, setup.TrailingBytes = n.cfg.Cluster, n.contact.serve, n.cfg.Behind
	return setup
}

// join returns once the node takes part in the cluster.
func (n *Node) join(ctx context.Context) error {
	if err := n.Replica.raft.Ready(ctx); err != nil {
		return StorageError(n.waitedFor(err))
	}
	return nil
}

// openSession opens this node's worker session, which is the first entry that the node writes.
func (n *Node) openSession(ctx context.Context) error {
	if err := n.host.openSession(ctx); err != nil {
		return StorageError(n.waitedFor(err))
	}

	// Before anything is acknowledged the database must know of the log. Else a folder that loses its log now would be taken for
	// an empty one.
	if n.Replica.raft.Status().Flushed == 0 {
		return n.Replica.raft.Flush(ctx)
	}
	return nil
}

// waitedFor adds to an error what the node was waiting for.
func (n *Node) waitedFor(err error) error {
	if why := n.Replica.raft.Status().Waits; why != "" && !strings.Contains(err.Error(), why) {
		return fmt.Errorf("%w: node is %s", err, why)
	}
	return err
}

// openLoops starts all that works by itself. Nothing is executed before attend.
func (n *Node) openLoops(ctx context.Context) error {
	n.works, n.stop = context.WithCancel(context.WithoutCancel(ctx))
	n.snapshots.works = n.works
	n.Go(n.dispatch.Run)
	if err := n.host.open(n.works); err != nil { //nolint:contextcheck // the workers outlive the start
		return err
	}
	if pool := n.host.pool; pool != nil {
		if !n.Replica.alone {
			n.host.client = n.contact.open()
		}
		n.Go(func(ctx context.Context) { _ = pool.Run(ctx) }) // ended by the drain, which returns its error too
		n.tel.ObserveWorker(pool.Gauge)
	}
	n.Go(func(ctx context.Context) { n.waiters.watch(ctx, n.Runs.Find) })
	n.Go(n.logs.sender.Run)
	n.Go(n.logs.tidy)
	n.Go(n.diagnostics.warnOfUnmanned)

	n.tel.ObserveQueues(n.diagnostics.queueGauges)
	if !n.Replica.alone {
		n.tel.ObserveNodes(n.diagnostics.nodeGauges)
	}
	return nil
}

// declare puts in force what the application declares.
//
// To declare something twice is to declare it once. So when the answer of a call is lost, as when the leader dies, or when the cluster has too
// much to do, everything is declared again, and the start does not fail for it.
func (n *Node) declare(ctx context.Context) error {
	n.host.warnOfLimits()

	pause := time.NewTicker(100 * time.Millisecond)
	defer pause.Stop()
	for {
		err := n.declareQueues(ctx)
		if err == nil && n.cfg.Declare != nil {
			err = n.cfg.Declare(ctx)
		}
		if !errors.Is(err, cluster.ErrOutcomeUnknown) && !errors.Is(err, cluster.ErrOverloaded) {
			return err
		}
		select {
		case <-pause.C:
		case <-ctx.Done():
			return err
		}
	}
}

// declareQueues declares queues and tenants, which are the same to the state. A tenant comes after the one that it is like.
func (n *Node) declareQueues(ctx context.Context) error {
	all := slices.Concat(slices.Collect(maps.Values(n.cfg.Queues)), slices.Collect(maps.Values(n.cfg.Tenants)))
	slices.SortFunc(all, func(a, b store.Queue) int {
		return cmp.Or(cmp.Compare(min(len(a.Like), 1), min(len(b.Like), 1)), cmp.Compare(a.Name, b.Name))
	})
	for _, q := range all {
		q.App, q.Gen = n.cfg.App, n.cfg.Generation
		err := n.Replica.PutQueue(ctx, q, store.QueueDeclare)
		if tenant, is := q.OfTenant(); err != nil && is {
			return fmt.Errorf("tenant %q: %w", tenant, err)
		} else if err != nil {
			return fmt.Errorf("queue %q: %w", q.Name, err)
		}
	}
	return nil
}

// attend lets the pool have runs: from this node's dispatcher or, on one of several, from whichever node leads.
func (n *Node) attend() {
	switch {
	case n.host.pool == nil:
	case n.Replica.alone:
		n.host.attach()
	default:
		n.Go(n.contact.attend)
		n.Go(n.host.letGo)
	}
}
