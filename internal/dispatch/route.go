package dispatch

import (
	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/store"
)

// Worker health in percent. Below poorHealth a worker is used only as a last resort.
const (
	fullHealth = 100
	poorHealth = 30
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
	if a, b := l.avoids(w), l.avoids(other); a != b {
		return b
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

// avoids reports whether the run should go to w only as a last resort, because w is
// unhealthy or has just failed the run.
func (l *runStartCandidate) avoids(w *workerState) bool {
	return w.health < poorHealth || l.avoidSession != 0 && l.avoidSession.distance(w) == 0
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

// SetHealth sets a worker's health in percent.
func (d *Dispatcher) SetHealth(session uint64, health int) {
	d.mu.Lock()
	defer d.unlock()
	if w := d.tracker.workers[session]; w != nil {
		w.health = min(max(health, 1), fullHealth)
	}
}

// WorkerStatus is the load and health of an attached worker.
type WorkerStatus struct {
	Runs   int `json:"runs"`
	Health int `json:"health"` // percent
}

// Attached returns the status of each worker registered through [Dispatcher.Attach],
// keyed by the worker's session ID. It returns nil if this node is not the leader.
func (d *Dispatcher) Attached() map[uint64]WorkerStatus {
	now := d.cfg.now()
	d.mu.Lock()
	defer d.unlockQuery()
	if !d.leading {
		return nil
	}
	all := make(map[uint64]WorkerStatus, len(d.tracker.workers))
	for session, w := range d.tracker.workers {
		all[session] = WorkerStatus{w.held, min(w.health, d.index.failures.healthOf(session, now.elapsed))}
	}
	return all
}
