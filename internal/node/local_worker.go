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
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// drainGrace is how long handlers have to return once the time for the shutdown is over, and then their results to be written.
// With the default of WithDrainTimeout all is over in less than the ten seconds after which Docker kills.
const drainGrace = 2 * time.Second

// A host has the worker pool of this node, and the session under which the state knows it. A node that executes nothing has a
// session too, which says for which tasks it asks.
type host struct {
	replica  *Replica
	cfg      *Config
	tel      *telemetry.Telemetry
	log      *slog.Logger
	places   *places
	said     *runlog.Sender // takes what the handlers say
	dispatch *dispatch.Dispatcher
	client   *session.Client // to a remote leader; nil on a single node

	session uint64
	pool    *worker.Pool    // nil on a node that executes nothing
	starts  *attemptJournal // nil without a folder, and where it could tell nothing
	past    *priorAttempts  // which attempts the process before this one had begun
}

// openSession opens this node's session, after the last one has given back what it had not begun.
func (h *host) openSession(ctx context.Context) error {
	if err := h.handBack(ctx); err != nil {
		return err
	}
	var err error
	if h.session, err = h.replica.raft.OpenSession(ctx, h.introduction()); err != nil || h.starts == nil {
		return err
	}
	return h.starts.Follow(h.session)
}

// handBack gives back the runs that were on their way to a handler when the process before was killed. It does so for those that
// the loss of their worker would end: of these it is known that they have not begun.
func (h *host) handBack(ctx context.Context) error {
	if h.past == nil || h.past.Session == 0 {
		return nil
	}
	back := &store.Complete{Session: h.past.Session}
	for r := range cluster.Walk(h.replica.raft, (*store.State).LiveRuns) {
		if r.State == store.Running && r.Session == h.past.Session && r.Spec.LastChance(r.Crashes) && !h.past.Begun(r.Fence) {
			back.Reports = append(back.Reports, store.Report{Run: r.ID, Fence: r.Fence, Outcome: store.OutcomeReleased})
		}
	}
	if len(back.Reports) == 0 {
		return nil
	}
	_, err := h.replica.raft.Repeat(ctx, store.Command{Kind: store.KindComplete, Complete: back})
	return err
}

// introduction says who this node is, and what it can do.
func (h *host) introduction() store.OpenSession {
	open := store.OpenSession{Node: h.replica.id, App: h.cfg.App, Gen: h.cfg.Generation}
	handled := slices.Sorted(maps.Keys(h.cfg.Handlers))
	asked := slices.Clone(h.cfg.Tasks)
	if h.cfg.executes() {
		open.Tasks, open.Slots, open.Packs = handled, uint32(min(h.cfg.Slots, math.MaxInt32)), h.cfg.Packs
		open.Labels, open.Resources = h.cfg.Labels, h.cfg.Resources
	} else {
		asked = append(asked, handled...)
	}

	open.Uses = slices.Compact(slices.Sorted(slices.Values(h.cfg.Uses)))
	slices.Sort(asked)
	open.Asks = slices.DeleteFunc(slices.Compact(asked), func(name string) bool { return slices.Contains(open.Tasks, name) })
	return open
}

// open makes the pool, which gets nothing to execute before [host.attach].
func (h *host) open(ctx context.Context) error {
	if !h.cfg.executes() {
		return nil
	}
	cfg := h.cfg.Pool(h.tel)
	cfg.Log = h.said
	if h.starts != nil {
		for task, f := range cfg.Handlers {
			cfg.Handlers[task] = h.noted(f)
		}
	}
	cfg.Checkpoint = h.replica.Checkpoint
	cfg.Report = func(ctx context.Context, reports []store.Report) error {
		_, err := h.replica.Report(ctx, h.session, reports)
		return err
	}
	cfg.Yield = func(ctx context.Context, r *store.Run, back <-chan struct{}) error {
		return h.places.yield(ctx, h.replica, r, back)
	}
	cfg.OnCapacity = func(int) { h.offer() }
	pool, err := worker.New(cfg)
	if err != nil {
		return err
	}

	// It is open before anybody can drain it: a pool that was never open takes its runs with it.
	if err := pool.Open(ctx); err != nil {
		return err
	}
	h.pool = pool
	return nil
}

// attach lets the dispatcher of this node give runs to the pool.
func (h *host) attach() {
	h.dispatch.Attach(h.session, poolWorker{h.pool}, slices.Collect(maps.Keys(h.cfg.Handlers)), h.cfg.Slots)
	h.offer()
}

// offer tells the dispatcher, this node's or the leader's, how much the pool wants.
func (h *host) offer() {
	if !h.replica.alone {
		h.client.Offer()
	}
	h.dispatch.SetSlots(h.session, h.pool.Slots())
	h.dispatch.SetCapacity(h.session, h.pool.Capacity(), h.pool.Reserved())
}

// letGo ends what the pool has if this node stops for good, as one does that was taken out of the cluster: the others execute
// it again, and nobody takes its results.
func (h *host) letGo(ctx context.Context) {
	select {
	case <-h.replica.raft.Parked():
	case <-ctx.Done():
		return
	}
	for _, held := range h.pool.Held() {
		h.pool.Cancel(held.Run, held.Fence, worker.ErrLeaseLost)
	}
}

// undeliverable is how long a node that stops waits for somebody to take the last reports.
const undeliverable = 10 * time.Second

// drain ends the pool.
//
// Of nodes that all stop, the last ones find no majority. So results that nobody has taken, because there is no leader, are
// given up once no handler runs any more. Their runs are executed again.
func (h *host) drain(ctx context.Context) error {
	if h.replica.alone {
		return h.pool.Drain(ctx)
	}

	ctx, giveUp := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() { // ends with ctx, awaited below
		ticker := time.NewTicker(time.Second)
		defer ticker.Stop()
		for since := time.Now(); ; {
			select {
			case <-ticker.C:
			case <-ctx.Done():
				return
			}
			if h.replica.raft.Status().LeaderID != "" || h.pool.Running() > 0 {
				since = time.Now()
			}
			if time.Since(since) >= undeliverable {
				giveUp(cluster.ErrNotLeader)
			}
		}
	})

	err := h.pool.Drain(ctx)
	giveUp(nil)
	watching.Wait()
	return err
}

// running returns how far the handlers of this node are: the handler of one run, or all if id is zero.
func (h *host) running(id store.RunID) []worker.Running {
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

// warnOfLimits logs the queues that can never run as many at a time as they are declared to, because this node, which has no
// others beside it, does not.
func (h *host) warnOfLimits() {
	if h.pool == nil || !h.replica.alone {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(h.cfg.Queues)) {
		if limit := h.cfg.Queues[name].Limit; limit > uint32(h.cfg.Slots) {
			h.log.Warn("queue cannot reach its limit: raise WithConcurrency", keyQueue, name, keyLimit, limit, keySlots, h.cfg.Slots)
		}
	}
}

// poolWorker is the pool as the dispatcher of its own node sees it.
type poolWorker struct{ pool *worker.Pool }

func (w poolWorker) Assign(grants []dispatch.Grant) {
	list := make([]worker.Assignment, len(grants))
	for i, g := range grants {
		list[i] = worker.Assignment{Run: g.Run, Fence: g.Run.Fence, In: g.In}
	}
	w.pool.Assign(list)
}

func (w poolWorker) Cancel(run *store.Run, fence uint64) {
	cause := worker.ErrLeaseLost
	switch {
	case run.More != nil && run.More.TimedOut:
		cause = worker.ErrTimeout
	case run.Becomes() == store.Canceled:
		cause = worker.ErrCanceled
	}
	w.pool.Cancel(run.ID, fence, cause)
}

func (w poolWorker) Preempt(run *store.Run, fence uint64) {
	w.pool.Cancel(run.ID, fence, worker.ErrPreempted)
}

// noted returns a handler whose starts are noted, if the loss of the worker would end the run.
func (h *host) noted(f worker.Handler) worker.Handler {
	return func(ctx context.Context, x *worker.Execution) ([]byte, error) {
		if r := x.Run(); !r.Spec.LastChance(r.Crashes) {
			return f(ctx, x)
		}
		place, err := h.starts.Begin(x.Fence())
		if err != nil {
			h.log.Warn("run is postponed: its start cannot be recorded", keyRun, x.ID(), keyError, err)
			return nil, worker.Snooze(time.Second)
		}
		defer h.starts.End(place)
		return f(ctx, x)
	}
}
