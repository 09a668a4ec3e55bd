package dispatch

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// A [store.Spec.Preemptible] run moves off an overloaded worker by preemption, with a claim
// on a healthy worker. The move is committed first, so that it happens once.
const (
	defaultMoveInterval = 20 * time.Second       // lets both workers' scores reflect a move
	overloadedAfter     = 3                      // such intervals of poor health
	moveRetry           = int64(5 * time.Second) // after no run could move
)

func (r *leaseTracker) moveInterval() int64 {
	return int64(cmp.Or(r.cfg.MoveInterval, defaultMoveInterval))
}

// sheds reports whether it is time to move a run off a worker.
func (r *leaseTracker) sheds(h *heartbeatHistory, elapsed int64) bool {
	return h.poorSince != 0 && elapsed-h.poorSince >= overloadedAfter*r.moveInterval() && elapsed >= h.nextMove
}

// receives reports whether a run that needs the given bytes of memory may move to a worker.
func (r *leaseTracker) receives(h *heartbeatHistory, memory uint64, elapsed int64) bool {
	healthy := h.goodSince != 0 && elapsed-h.goodSince >= r.moveInterval() && h.health().Score >= goodHealth
	silent := time.Duration(elapsed-h.at) >= 2*heartbeatInterval+h.last.Pause // only the next heartbeat lowers the score
	return healthy && !silent && elapsed >= h.nextMove && h.last.MemoryAvailable >= memory
}

// moveRuns moves at most one run off each overloaded worker.
func (r *leaseTracker) moveRuns(e *logEntryBuilder) {
	if !r.movesDue {
		return
	}
	r.movesDue = false

	for _, w := range r.ready.index.workers {
		h := r.heartbeatsOf(w.session)
		if !r.sheds(h, e.elapsed) {
			continue
		}
		h.nextMove = e.elapsed + moveRetry
		if format.Moves.Open(e.st) && !r.cfg.NoMoves && !w.draining() {
			r.moveFrom(e, w, h)
		}
	}
}

func (r *leaseTracker) moveFrom(e *logEntryBuilder, from *workerState, h *heartbeatHistory) {
	// A run's memory is not measured, so assume an equal share of the worker's usage.
	memory := h.last.MemoryUsed / uint64(max(min(from.held, from.effectiveSlots), 1))
	targets := slices.DeleteFunc(slices.Clone(r.ready.index.workers), func(w *workerState) bool {
		return !r.receives(r.heartbeatsOf(w.session), memory, e.elapsed)
	})
	if len(targets) == 0 {
		return
	}

	for _, run := range r.movableRuns(e, from) {
		l := r.ready.inputFor(run.Spec, r.ready.index.requirementsOfRun(run), run.KeyID(), run.Crashes, e.clockReading)
		to := r.destination(&l, run, targets)
		if to == nil {
			continue
		}
		h.nextMove = e.elapsed + r.moveInterval()
		r.heartbeatsOf(to.session).nextMove = h.nextMove

		r.victims[run.ID].request(r.claims.add(run, &l, to), e.elapsed)
		move := store.Move{Fence: run.Fence, From: from.capabilities.Node, Cause: h.last.Cause}
		e.add(store.Command{Kind: store.KindMove, Move: &store.MoveRun{Run: run.ID, Move: move}})
		return
	}
}

// movableRuns returns the runs that may move off w. The newest is first, since it has the
// least work to lose.
func (r *leaseTracker) movableRuns(e *logEntryBuilder, w *workerState) (runs []*store.Run) {
	for id, victim := range r.victims {
		lease, run := r.leases[id], e.st.LiveRun(id)
		if lease.session != w.session || run == nil || run.Fence != lease.fence {
			continue
		}
		moved := run.More != nil && run.More.Move != nil && run.More.Move.Fence != run.Fence // a new leader may repeat the request
		if !moved && victim.interruptible(run, e.elapsed) && e.st.PausedBy(run) == nil {
			runs = append(runs, run)
		}
	}
	slices.SortFunc(runs, func(a, b *store.Run) int { return cmp.Compare(b.Fence, a.Fence) })
	return runs
}

// destination returns the best of the targets on which run, which l describes, could start as
// soon as it has stopped, or nil.
func (r *leaseTracker) destination(l *runStartCandidate, run *store.Run, targets []*workerState) (best *workerState) {
	if l.queue.owesPermit(l.queue.Limit) || l.tenant.owesPermit(l.tenant.Limit) || l.key != nil && l.key.owesPermit(l.queue.KeyLimit) {
		return nil
	}

	lease := r.leases[run.ID]
	r.limits.count(&lease, -1) // including its key
	defer r.limits.count(&lease, +1)
	l.prefetch = prefetchNone
	if !l.needsOnlyWorker() {
		return nil
	}

	failures := l.group.failures.of(run.Spec.Task)
	for _, w := range targets {
		failing := failures != nil && failures.bySession[w.session].doubted()
		fits := slices.Contains(l.group.workers, w) && w.accepts(l) && !l.reservation.excludes(w, l)
		if fits && !failing && (best == nil || l.prefers(w, best, nil)) {
			best = w
		}
	}
	return best
}

// startMove preempts the attempt of a committed move. After a rebuild it does not, since
// the claim on the destination is gone.
func (r *leaseTracker) startMove(st *store.State, c *store.MoveRun) {
	run := st.LiveRun(c.Run)
	if run != nil && r.moving(c.Run) && r.workers[run.Session] != nil {
		r.workers[run.Session].Preempt(run, c.Move.Fence)
	}
}

func (r *leaseTracker) moving(run store.RunID) bool {
	g := r.victims[run]
	return g != nil && g.claim != nil && g.claim.isMove()
}
