package dispatch

import (
	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/store"
)

// choose returns the best worker with capacity for the run, or nil.
func (l *runStartCandidate) choose() *workerState {
	if l.queue.Routing == store.RouteByKey && l.key != nil {
		l.loadLimit = l.group.loadLimit()
	}
	var best *workerState
	workers, failures := l.group.workers, l.group.failures.of(l.at.task)
	if failures != nil { // the group is not rebuilt during a pass
		workers = failures.withoutPaused(workers)
		if l.group.failures.tracker.cfg.NoFailureRouting {
			failures, l.avoidSession = nil, 0
		}
	}
	for _, w := range workers {
		if w.accepts(l) && !l.reservation.excludes(w, l) && (best == nil || l.prefers(w, best, failures)) { // ties go to the oldest session
			best = w
		}
	}
	return best
}

// prefetchingWorkers returns the busy workers on which the run is waiting for a free
// slot, because its [prefetchPolicy] forbids buffering it there. The caller must stop
// them from buffering less urgent runs, which would take every slot that frees up.
// closed is the start condition that the run failed.
func (l *runStartCandidate) prefetchingWorkers(closed *runStartCondition) (workers []*workerState) {
	if l.prefetch == prefetchFull || closed == nil || closed.name != "worker" {
		return nil
	}
	unrestricted := *l
	unrestricted.prefetch = prefetchFull
	for _, w := range l.group.workers {
		if w.prefetch < l.prefetch && w.accepts(&unrestricted) && !l.reservation.excludes(w, l) {
			workers = append(workers, w)
		}
	}
	return workers
}

// prefers reports whether w is a better choice than other under the queue's routing.
// failures is nil unless the task has failed recently.
func (l *runStartCandidate) prefers(w, other *workerState, failures *taskFailures) bool {
	if a, b := l.aversion(w), l.aversion(other); a != b {
		return a < b
	}

	if l.group.class.kind != ordinaryRuns && l.crashHarm(w) != l.crashHarm(other) {
		return l.crashHarm(w) < l.crashHarm(other)
	}

	switch q := l.queue; {
	case l.avoidSession&incompatibleCode != 0:
		// Only some workers may have compatible code, so try them all in turn. The
		// subtraction wraps around, which orders them cyclically after the last one tried.
		return l.avoidSession.distance(w)-1 < l.avoidSession.distance(other)-1
	case q.Routing == store.RouteInTurn, q.Routing == store.RouteWeighted:
		return q.turn(w) < q.turn(other)
	case q.Routing == store.RouteByKey && l.key != nil:
		if a, b := w.held > l.loadLimit, other.held > l.loadLimit; a != b {
			return b
		}
		return affinity(l.key.KeyID, w) > affinity(l.key.KeyID, other)
	case failures != nil && failures.rank(w, l) != failures.rank(other, l):
		return failures.rank(w, l) > failures.rank(other, l)
	case q.Routing == store.RouteLeastLoaded:
		a, aScored := w.score(l.at.task)
		b, bScored := other.score(l.at.task)
		if aScored != bScored {
			return aScored
		}
		if a != b {
			return a > b
		}
	}
	return w.held*other.capacity*other.health < other.held*w.capacity*w.health
}

// aversion counts the reasons to use w only as a last resort: it is unhealthy, or has just
// failed the run. It is negative if the run is moving to w.
func (l *runStartCandidate) aversion(w *workerState) (n int) {
	if l.claimsWorker(w) && l.claim.isMove() {
		return -1
	}
	if w.health < poorHealth {
		n++
	}
	if l.avoidSession != 0 && l.avoidSession.distance(w) == 0 {
		n++
	}
	return n
}

// An avoidedSession holds the low 31 bits of the session on which a run last failed, and
// the flag incompatibleCode. It is zero if the run has not failed.
type avoidedSession uint32

// incompatibleCode means that the worker could not decode the input or replay the steps.
const incompatibleCode avoidedSession = 1 << 31

func sessionToAvoid(r *store.Run) avoidedSession {
	if session := r.UnreadableTo(); session != 0 {
		return avoidedSession(session) | incompatibleCode
	}
	if r.Failures > 0 {
		return avoidedSession(r.Session) &^ incompatibleCode
	}
	return 0
}

// distance returns how far w's session follows s, in cyclic order.
func (s avoidedSession) distance(w *workerState) uint32 {
	return uint32((avoidedSession(w.session) - s) &^ incompatibleCode)
}

// affinity scores a worker for a run's key by rendezvous hashing, so that adding or
// removing a worker moves few keys.
func affinity(key store.KeyID, w *workerState) uint64 {
	var h xxhash.Digest
	h.Reset()
	for _, part := range [...]string{key.Queue, key.Tenant, key.Key, w.capabilities.Node} {
		_, _ = h.WriteString(part) // it cannot fail
		_, _ = h.WriteString("\x00")
	}
	return h.Sum64()
}

// loadLimit returns the load above which routing by key passes over a worker and
// tries the next: 125% of the group's average load, plus one. It keeps a hot key
// from blocking other keys while workers are idle.
func (c *workerGroup) loadLimit() int {
	all, n := 0, max(len(c.workers), 1)
	for _, w := range c.workers {
		all += w.held
	}
	return (5*all + 4*n) / (4 * n)
}

// turn returns worker w's round-robin counter. The worker with the lowest counter gets
// the queue's next run. No counter is below q.last, that of the latest turn, so a
// worker that missed turns while busy does not get a burst of runs.
func (q *queueState) turn(w *workerState) float64 { return max(q.turns[w.session], q.last) }

// advanceTurn moves worker w back in the queue's round-robin order after w gets a run.
// With weighted routing, larger and healthier workers move less, so they get more runs.
func (q *queueState) advanceTurn(w *workerState) {
	if q.Routing != store.RouteInTurn && q.Routing != store.RouteWeighted {
		return
	}
	weight := 1.0
	if q.Routing == store.RouteWeighted {
		weight = float64(max(w.slots, 1)*w.health) / fullHealth
	}
	if q.turns == nil {
		q.turns = make(map[uint64]float64)
	}
	q.last = q.turn(w)
	q.turns[w.session] = q.last + 1/weight
}
