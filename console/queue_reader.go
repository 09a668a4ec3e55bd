package console

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/memlimit"
	"github.com/escapement-go/scheduler/store"
)

const (
	// maxListedQueues limits the queues of a page, and of a brief overview or status.
	maxListedQueues = 1000

	// queuesPerQuery is large, since the leader visits every waiting queue for each query.
	queuesPerQuery = 10 * maxListedQueues

	// bytesPerListedQueue estimates the memory of a queue's row, oldest run and alert, and their JSON.
	bytesPerListedQueue = 10_000
)

// A queueReader builds the rows of queues for one request, within its scope.
type queueReader struct {
	h       *queueHTTPHandler
	q       *apiRequest
	waiting waitingRuns
	counts  map[string]queueStateCounts // by queue
}

// waitingRuns describes the queues with the longest waits in a scope. Its runs have no inputs.
type waitingRuns struct {
	backlog       dispatch.Backlog
	oldest        map[string]*scheduler.Run // by queue; nil if none is ready and in scope
	unschedulable []*scheduler.Run          // the oldest of each task that no worker can execute
}

type queueStateCounts struct{ ready, retrying, later, leased int }

func (c queueStateCounts) waiting() int { return c.ready + c.retrying + c.later }

// newReader waits until the state is readable, and loads what all rows share.
func (h *queueHTTPHandler) newReader(q *apiRequest) (_ *queueReader, err error) {
	if err := awaitReadable(q.ctx(), h.sched); err != nil {
		return nil, err
	}

	r, scope := &queueReader{h: h, q: q}, q.scope
	r.waiting, err = cachedIfUnrestricted(q, &h.longestWaits, shortTTL, func(ctx context.Context) (waitingRuns, error) {
		return h.loadWaiting(ctx, scope, maxListedQueues)
	})
	if err := q.allowPartial(err); err != nil {
		return nil, err
	}
	r.counts, err = cachedIfUnrestricted(q, &h.stateCounts, shortTTL, func(ctx context.Context) (map[string]queueStateCounts, error) { return h.countStates(ctx, scope) })
	return r, q.allowPartial(err)
}

// loadAllWaiting extends r.waiting to every queue and task, unless their rows would exceed the
// memory limit of the process. The result is too large to cache.
func (r *queueReader) loadAllWaiting() error {
	b := &r.waiting.backlog
	complete := b.Omitted == 0 && len(b.Unschedulable) < maxListedQueues
	if complete || b.Omitted > 0 && memlimit.UsageWith(uint64(b.Omitted)*bytesPerListedQueue) > 1 {
		return nil
	}
	const noLimit = math.MaxInt32 / 2 // with 0, no alert would name what holds the slots
	all, err := r.h.loadWaiting(scheduler.Relaxed(r.q.ctx()), r.q.scope, noLimit)
	if err == nil {
		r.waiting = all
	}
	return r.q.allowPartial(err)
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
func (h *queueHTTPHandler) loadWaiting(ctx context.Context, scope Scope, limit int) (w waitingRuns, err error) {
	w.backlog, err = h.queryBacklog(ctx, dispatch.BacklogQuery{Tenants: scope.Tenants, Queues: scope.Queues, Limit: limit})
	if err != nil {
		return w, err
	}

	w.oldest = make(map[string]*scheduler.Run)
	for name, queue := range w.backlog.Queues {
		w.oldest[name] = h.loadIfReady(ctx, scope, queue.First.ID)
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
func (h *queueHTTPHandler) countStates(ctx context.Context, scope Scope) (map[string]queueStateCounts, error) {
	f := scheduler.RunFilter{
		Queues: scope.Queues, Tenants: scope.Tenants,
		States: []scheduler.RunState{scheduler.Ready, scheduler.Scheduled, scheduler.Assigned, scheduler.Running},
	}
	groups, err := internals.Node(h.sched).Runs.Count(ctx, internals.Query(h.sched, &f), store.ByQueue|store.ByState|store.ByCause)
	if err != nil {
		return nil, internals.Error(err, "count runs")
	}

	counts := make(map[string]queueStateCounts, len(groups))
	for g, runs := range groups {
		name, n := cmp.Or(g.Queue, scheduler.DefaultQueue), int(runs.N)
		c := counts[name]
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
		counts[name] = c
	}
	return counts, nil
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
	for chunk := range slices.Chunk(names, queuesPerQuery) {
		others, err := r.queryOmitted(chunk)
		if err := cmp.Or(r.q.allowPartial(err), r.q.ctx().Err()); err != nil {
			return err
		}
		for _, stats := range statsOf(r.h.sched, chunk, nil).Queues {
			backlog, listed := r.waiting.backlog.Queues[stats.Name]
			oldest := r.waiting.oldest[stats.Name]
			if !listed {
				backlog = others.Queues[stats.Name]
				oldest = r.h.loadIfReady(r.q.ctx(), r.q.scope, backlog.First.ID)
			}
			if err := visit(r.row(stats, backlog, oldest)); err != nil {
				return err
			}
		}
	}
	return nil
}

// queryOmitted returns the backlog of those named queues that r.waiting may have omitted.
func (r *queueReader) queryOmitted(names []string) (dispatch.Backlog, error) {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, listed := r.waiting.backlog.Queues[name]
		return listed
	})
	if r.waiting.backlog.Omitted == 0 || len(names) == 0 {
		return dispatch.Backlog{}, nil
	}
	return r.h.queryBacklog(r.q.ctx(), dispatch.BacklogQuery{Tenants: r.q.scope.Tenants, Queues: names})
}

func (r *queueReader) row(stats scheduler.QueueStats, backlog dispatch.QueueBacklog, oldest *scheduler.Run) *Queue {
	counts := r.counts[stats.Name]
	row := &Queue{QueueStats: stats, Ready: counts.ready, Retrying: counts.retrying, Later: counts.later}
	if oldest != nil {
		row.Oldest, row.Longest = new(r.q.runSummary(*oldest)), r.h.now().Sub(oldest.Due).Round(time.Millisecond).String()
	}
	if len(r.q.scope.Tenants) > 0 {
		row.Waiting, row.Leased = counts.waiting(), counts.leased
		row.Active, row.TrippedKeys = 0, 0 // they include other tenants
		return row
	}

	row.Gates = make(map[string]int)
	for _, g := range backlog.Gates {
		row.Gates[g.Gate] = g.Runs
	}
	return row
}
