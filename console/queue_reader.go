package console

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/node/failing"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// maxListedQueues limits the queues of a page, and of a brief overview or status.
const maxListedQueues = 1000

// A queueReader builds the rows of queues for one request, within its scope.
type queueReader struct {
	h       *queueHTTPHandler
	q       *apiRequest
	waiting waitingRuns
	counts  countsByQueue
	started map[string]bool // queues with ready runs, whose oldest started before its row was built
	except  []string        // the tasks that waiting omits
}

// waitingRuns describes the queues with the longest waits in a scope. Its runs have no inputs.
type waitingRuns struct {
	backlog       dispatch.Backlog
	oldest        map[string]*scheduler.Run // by queue, if loaded; nil if none is ready and in scope
	unschedulable []*scheduler.Run          // the oldest of each task that no worker can execute
}

type queueStateCounts struct{ ready, retrying, later, leased int32 }

func (c queueStateCounts) waiting() int { return int(c.ready + c.retrying + c.later) }

// countsByQueue is the sink of a count of unfinished runs by queue, state and cause.
type countsByQueue map[string]queueStateCounts

func (m countsByQueue) Reset() { clear(m) }

func (m countsByQueue) Add(g store.Group, runs int64) {
	name, n := cmp.Or(g.Queue, scheduler.DefaultQueue), int32(runs)
	c := m[name]
	switch {
	case g.State == store.Ready:
		c.ready += n
	case g.State != store.Scheduled:
		c.leased += n
	case g.Cause != 0:
		c.retrying += n
	default:
		c.later += n
	}
	m[name] = c
}

// newReader waits until the state is readable, and loads what all rows share.
func (h *queueHTTPHandler) newReader(q *apiRequest) (_ *queueReader, err error) {
	if err := awaitReadable(q.ctx(), h.sched); err != nil {
		return nil, err
	}

	r, scope := &queueReader{h: h, q: q, started: make(map[string]bool)}, q.scope
	r.waiting, err = cachedIfUnrestricted(q, &h.longestWaits, shortTTL, func(ctx context.Context) (waitingRuns, error) {
		return h.loadWaiting(ctx, scope, maxListedQueues, nil)
	})
	if err := q.allowPartial(err); err != nil {
		return nil, err
	}
	r.counts, err = cachedIfUnrestricted(q, &h.stateCounts, shortTTL, func(ctx context.Context) (countsByQueue, error) { return h.countStates(ctx, scope) })
	return r, q.allowPartial(err)
}

// loadAllWaiting extends r.waiting to every queue and task. The result is too large to cache.
func (r *queueReader) loadAllWaiting() error {
	if b := &r.waiting.backlog; b.Omitted == 0 && len(b.Unschedulable) < maxListedQueues {
		return nil
	}
	const noLimit = math.MaxInt32 / 2 // with 0, no alert would name what holds the slots
	all, err := r.h.loadWaiting(scheduler.Relaxed(r.q.ctx()), r.q.scope, noLimit, r.except)
	if err == nil {
		r.waiting = all
	}
	return r.q.allowPartial(err)
}

// without returns a reader whose oldest runs and gates omit the given tasks.
func (r *queueReader) without(tasks []string) (_ *queueReader, err error) {
	other := &queueReader{h: r.h, q: r.q, counts: r.counts, started: make(map[string]bool), except: tasks}
	other.waiting, err = r.h.loadWaiting(scheduler.Relaxed(r.q.ctx()), r.q.scope, maxListedQueues, tasks)
	return other, r.q.allowPartial(err)
}

func awaitReadable(ctx context.Context, sched *scheduler.Scheduler) error {
	return internals.Error(internals.Node(sched).Replica.Read(ctx), "stats")
}

// statsOf is like [scheduler.Scheduler.StatsFor], but lists only the given queues. Call
// awaitReadable first.
func statsOf(sched *scheduler.Scheduler, queues, tenants []string) scheduler.Stats {
	return internals.Stats(sched, queues, tenants).(scheduler.Stats)
}

// loadWaiting queries the leader. The result is empty if there is none.
func (h *queueHTTPHandler) loadWaiting(ctx context.Context, scope Scope, limit int, except []string) (w waitingRuns, err error) {
	w.backlog, err = h.queryBacklog(ctx, dispatch.BacklogQuery{Tenants: scope.Tenants, Queues: scope.Queues, Limit: limit, Except: except})
	if err != nil {
		return w, err
	}

	if len(w.backlog.Queues) <= maxListedQueues {
		w.oldest = make(map[string]*scheduler.Run)
		for name, queue := range w.backlog.Queues {
			w.oldest[name] = h.loadIfReady(ctx, scope, queue.First.ID)
		}
	}
	for _, run := range w.backlog.Unschedulable {
		if r := h.loadIfReady(ctx, scope, run.ID); r != nil {
			w.unschedulable = append(w.unschedulable, r)
		}
	}
	slices.SortFunc(w.unschedulable, func(a, b *scheduler.Run) int { return cmp.Or(cmp.Compare(a.Task, b.Task), a.Due.Compare(b.Due)) })
	w.unschedulable = slices.CompactFunc(w.unschedulable, func(a, b *scheduler.Run) bool { return a.Task == b.Task })
	return w, nil
}

func (h *queueHTTPHandler) queryBacklog(ctx context.Context, query dispatch.BacklogQuery) (dispatch.Backlog, error) {
	backlog, err := internals.Node(h.sched).Peers.Backlog(ctx, query)
	return backlog, internals.Error(err, "list waiting runs")
}

// loadIfReady returns a run without its input. It returns nil if the run is outside the
// scope, or has started since the leader named it.
func (h *queueHTTPHandler) loadIfReady(ctx context.Context, scope Scope, id store.RunID) *scheduler.Run {
	if id.IsZero() {
		return nil
	}
	r, err := h.sched.Get(ctx, scheduler.RunID(id))
	if err != nil || r.State != scheduler.Ready || !scope.contains(r.Tenant, r.Queue) {
		return nil
	}
	r.Input = nil
	return &r
}

// countStates counts the unfinished runs in scope by queue. It avoids [countRuns], whose
// rows take several times the memory.
func (h *queueHTTPHandler) countStates(ctx context.Context, scope Scope) (countsByQueue, error) {
	f := scheduler.RunFilter{
		Queues: scope.Queues, Tenants: scope.Tenants,
		States: []scheduler.RunState{scheduler.Ready, scheduler.Scheduled, scheduler.Assigned, scheduler.Running},
	}
	n, size := internals.Node(h.sched), 0
	if scope.unrestricted() {
		n.Replica.View(func(st *store.State) { size = storeops.Table.PendingVariety(st).Total().Queues })
	}
	counts := make(countsByQueue, size)
	err := n.Runs.CountInto(ctx, internals.Query(h.sched, &f), store.ByQueue|store.ByState|store.ByCause, counts)
	return counts, internals.Error(err, "count runs")
}

// collect returns the rows of the named queues, which must be in scope. It omits those that
// do not exist.
func (r *queueReader) collect(names []string) ([]Queue, error) {
	rows := make([]Queue, 0, len(names))
	err := r.forEach(names, func(row *Queue) error {
		rows = append(rows, *row)
		return nil
	})
	return rows, err
}

// forEach is like [queueReader.collect], but holds one row at a time.
func (r *queueReader) forEach(names []string, visit func(*Queue) error) error {
	for chunk := range slices.Chunk(names, maxListedQueues) {
		others, err := r.queryOmitted(chunk)
		if err := cmp.Or(r.q.allowPartial(err), r.q.ctx().Err()); err != nil {
			return err
		}
		for _, stats := range statsOf(r.h.sched, chunk, nil).Queues {
			backlog, listed := r.waiting.backlog.Queues[stats.Name]
			if !listed {
				backlog = others.Queues[stats.Name]
			}
			oldest, loaded := r.waiting.oldest[stats.Name]
			if !loaded {
				oldest = r.h.loadIfReady(r.q.ctx(), r.q.scope, backlog.First.ID)
			}
			if oldest == nil && !backlog.First.ID.IsZero() && r.counts[stats.Name].ready > 0 {
				r.started[stats.Name] = true
			}
			if err := visit(r.row(stats, backlog, oldest)); err != nil {
				return err
			}
		}
	}
	return r.q.ctx().Err() // after which rows lack their oldest run
}

// queryOmitted returns the backlog of those named queues that r.waiting may have omitted.
func (r *queueReader) queryOmitted(names []string) (dispatch.Backlog, error) {
	if r.waiting.backlog.Omitted == 0 {
		return dispatch.Backlog{}, nil
	}
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, listed := r.waiting.backlog.Queues[name]
		return listed
	})
	if len(names) == 0 {
		return dispatch.Backlog{}, nil
	}
	return r.h.queryBacklog(r.q.ctx(), dispatch.BacklogQuery{Tenants: r.q.scope.Tenants, Queues: names, Except: r.except})
}

func (r *queueReader) row(stats scheduler.QueueStats, backlog dispatch.QueueBacklog, oldest *scheduler.Run) *Queue {
	counts := r.counts[stats.Name]
	row := &Queue{QueueStats: stats, Ready: int(counts.ready), Retrying: int(counts.retrying), Later: int(counts.later)}
	if oldest != nil {
		row.Oldest, row.Longest = new(r.q.runSummary(*oldest)), r.h.now().Sub(oldest.Due).Round(time.Millisecond).String()
	}
	row.held, row.otherWait = backlog.Held, backlog.OtherWait
	if stats.Closed || stats.TrippedKeys > 0 {
		state := internals.Node(r.h.sched).Replica
		stored := state.Queue(stats.Name)
		stopped, keys := failing.Breakers(state, stored)
		row.HeldUntil, row.failing, row.failingKeys = holdEnd(r.h.sched, stored.Shut), stopped, keys > 0
	}
	if stats.Ordered {
		_, row.BlockedKeys = findBlockedKeys(r.h.sched, r.q.scope, stats.Name, 0)
	}
	if len(r.q.scope.Tenants) > 0 {
		row.Waiting, row.Leased = counts.waiting(), int(counts.leased)
		row.Active, row.TrippedKeys = 0, 0 // they include other tenants
		return row
	}

	row.Gates = make(map[string]int)
	for _, g := range backlog.Gates {
		row.Gates[g.Gate] = g.Runs
	}
	return row
}
