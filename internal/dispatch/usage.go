package dispatch

import (
	"math"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// A runStartBlocker excludes runs from dispatch while a limit, pause or due time prevents
// them from starting.
type runStartBlocker interface {
	block(w *runHeap)
	unblock()
}

// rateAndConcurrencyUsage tracks how much of its concurrency and rate limits a queue or
// concurrency key is using. It includes leases that Raft has not committed yet.
type rateAndConcurrencyUsage struct {
	permits    [store.PlaceResuming + 1]int32 // leases by permit state
	partitions int32
	next       int64 // see [store.Rate.Opens]

	active   activeRunCount
	reserved *rateLimitReservation // usually nil
}

// full reports whether the concurrency limit is reached.
func (u *rateAndConcurrencyUsage) full(limit uint32) bool {
	return limit > 0 && u.busy() >= int(limit)
}

// busy returns how many attempts hold a permit of the concurrency limit.
//
// A handler that asks for its permit back does not count until it has it, because
// another of its limits may be held by the very run that needs this one. It still
// precedes new runs: State.Apply resumes it as soon as it fits all its limits, and
// rejects a lease that was proposed for the same permit. See also [resumeReservation].
func (u *rateAndConcurrencyUsage) busy() int { return int(u.permits[store.PlaceHeld]) }

// owesPermit reports whether a resuming handler may take the next permit that is released.
func (u *rateAndConcurrencyUsage) owesPermit(limit uint32) bool {
	return u.full(limit) && u.permits[store.PlaceResuming] > 0
}

// freePermits returns how many more runs a concurrency limit allows when busy
// permits are in use. A limit of 0 means unlimited.
func freePermits(limit uint32, busy int) int {
	if limit == 0 {
		return math.MaxInt
	}
	return max(int(limit)-busy, 0)
}

// limitExceedsSlots reports whether run l may be leased although the queue is at its
// concurrency limit. That is safe if the limit is at least the total number of worker
// slots. With a limit of 10 and 8 slots, only 8 runs can execute, and the rest wait in
// the workers' buffers. The result is false while a run of Critical priority is pending,
// because buffered runs would keep the queue at its limit and block that run.
func (q *limitState) limitExceedsSlots(l *runStartCandidate) bool {
	return l.class < store.Critical && q.urgent == 0 && q.permits[store.PlaceResuming] == 0 && l.slots+uint64(q.critical) <= uint64(q.Limit)
}

// executing estimates the number of running handlers, excluding prefetched runs.
func (q *limitState) executing(slots uint64) int {
	return int(min(uint64(q.permits[store.PlaceHeld]), slots+uint64(q.critical)))
}

func (u *rateAndConcurrencyUsage) unused() bool {
	return u.partitions == 0 && u.permits == [len(u.permits)]int32{}
}

// A limitState holds the settings of a queue or tenant, and its usage of the limits that both have.
type limitState struct {
	*store.Queue        // tenants share these, so Queue.Name may be empty
	Name         string // for a tenant, see [store.TenantQueue]
	rateAndConcurrencyUsage

	critical        int32 // leases of class Critical
	urgent          int32 // pending Critical runs
	reservedPermits int   // see [resumeReservation] and [preemptionClaim]
}

// queueState holds a queue's configuration and its usage of each limit.
type queueState struct {
	limitState
	circuitBreaker
	behind    int // see [store.AdmissionCounts]
	groups    []*perQueueReadyRuns
	setAside  standingHeap // see [queueBranch.setAside]
	rateShare rateShare

	turns map[uint64]float64 // see [queueState.turn]; by session
	last  float64            // turn of the most recently chosen worker
}

// atLimit reports whether run l finds no permit.
func (q *limitState) atLimit(l *runStartCandidate) bool {
	if l.claim != nil {
		return q.full(q.Limit)
	}
	return freePermits(q.Limit, q.busy()+q.reservedPermits) == 0
}

func (q *queueState) mayBlock() bool {
	return q.Limit > 0 || q.Rate.N > 0 || q.Paused || q.Breaker.Min > 0 || q.MaxActive > 0
}

func (q *queueState) idle() bool {
	return !q.mayBlock() && !q.Keyed() && !q.Ordered && q.Routing == "" && q.unused()
}

func (q *queueState) group(t *priorityTier, activates bool, probe probeClass) *perQueueReadyRuns {
	for _, g := range q.groups {
		if g.tier == t && g.activates == activates && g.probe == probe {
			return g
		}
	}
	g := newQueueReadyRuns(t)
	g.activates, g.probe = activates, probe
	q.groups = append(q.groups, g)
	return g
}

// block suspends dispatch of the queue's runs that have the same priority as w.
func (q *queueState) block(w *runHeap) { w.share.group.block(true) }

func (q *queueState) unblock() {
	for _, g := range q.groups {
		g.block(false)
	}
	for len(q.setAside) > 0 {
		q.setAside[0].owner.(*queueBranch).reconsider()
	}
}

// concurrencyKeyUsage is the usage of one concurrency key in a queue with per-key limits.
// There may be one per run, so keep it small.
type concurrencyKeyUsage struct {
	rateAndConcurrencyUsage
	loose  int32         // runs waiting in shared partitions; see [queueState.partitionKeyFor]
	handle internedKeyID // valid while loose > 0
	store.Keyed
	last  store.RunID // the last run that was leased
	heaps []*runHeap  // blocked by this key

	breaker *concurrencyKeyCircuitBreaker // nil unless the queue has a KeyBreaker
}

func (k *concurrencyKeyUsage) idle(elapsed int64) bool {
	return k.unused() && k.loose == 0 && k.next <= elapsed && k.active.total() == 0 && k.breaker.idle(elapsed)
}

func (k *concurrencyKeyUsage) block(w *runHeap) {
	w.blockedBy = k
	k.heaps = append(k.heaps, w)
	w.reposition()
}

func (k *concurrencyKeyUsage) unblock() {
	lines := k.heaps
	k.heaps = nil
	for _, w := range lines {
		w.blockedBy = nil
		w.reposition()
	}
}

// partitionKeyFor chooses the group in which a run with concurrency key k will wait.
// The runs in a group ([pendingRunPartition]) are blocked and unblocked together. If k's
// limits may block the run, the result is k, which selects a group for that key alone.
// Otherwise the result is nil, which selects a group shared with other concurrency keys.
// Sharing makes it cheap to have many keys with a run or two each.
func (q *queueState) partitionKeyFor(k *concurrencyKeyUsage, elapsed int64) *concurrencyKeyUsage {
	if k == nil || !partitionPerKey(q.Queue) && k.partitions == 0 && q.keyCapacity(k, elapsed) > int(k.loose) {
		return nil
	}
	return k
}

// maxLooseWithBreaker limits how many runs of one concurrency key may wait in the same
// [pendingRunPartition] as other keys. If the key's circuit breaker trips, each such run
// must move to a separate partition to unblock the rest. The limit keeps that work small.
var maxLooseWithBreaker = threshold.New(16, 1)

// keyCapacity estimates how many more runs a concurrency key's limits let start.
func (q *queueState) keyCapacity(k *concurrencyKeyUsage, elapsed int64) int {
	n := min(freePermits(q.KeyLimit, k.busy()), k.active.free(q.KeyMaxActive), q.KeyRate.Room(k.next, elapsed))
	switch {
	case q.KeyBreaker.Min == 0:
		return n
	case k.breakerState().Pause > 0:
		return 0
	}
	return min(n, maxLooseWithBreaker.Get())
}

// partitionPerKey reports whether the queue's runs must always be grouped by concurrency key.
func partitionPerKey(q *store.Queue) bool { return q.Routing == store.RouteByKey }
