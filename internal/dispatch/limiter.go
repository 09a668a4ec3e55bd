package dispatch

import (
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// A rateAndConcurrencyLimiter accounts for concurrency limits, rate limits and circuit breakers.
type rateAndConcurrencyLimiter struct {
	fair *fairShareScheduler

	queues          map[string]*queueState
	keys            store.KeyMap[concurrencyKeyUsage, *concurrencyKeyUsage] // only for queues with per-key limits
	keysLeft        int                                                     // size after the last forgetKeys
	reopenTimers    blockerWheel                                            // blockers that open at a known time
	changedBreakers []*queueState                                           // breaker changes not yet proposed
	changedKeys     []*store.Queue                                          // likewise for keys; see [store.QueueKeyShut]
	reservations    int                                                     // calls of reserveRate
	mayHold         bool                                                    // a queue may have a breaker with OnRetryAfter
	elapsed         int64                                                   // monotonic, ns
	slots           uint64                                                  // [store.State.Slots]

	atQuota        map[*tenantState]bool // tenants that may need a [quotaReservation]
	nextQuotaPhase int64                 // when one of those changes, elapsed ns; 0 if there is none
}

func (lim *rateAndConcurrencyLimiter) reset() {
	*lim = rateAndConcurrencyLimiter{fair: lim.fair, queues: make(map[string]*queueState), elapsed: lim.elapsed, slots: lim.slots}
	lim.atQuota = make(map[*tenantState]bool)
}

func (lim *rateAndConcurrencyLimiter) lead(now clockReading) {
	lim.reopenTimers = newBlockerWheel(now.elapsed)
	lim.advance(now.elapsed)
}

// fewKeys is how many concurrency keys may be tracked before idle ones are swept.
var fewKeys = threshold.New(4096, 1)

func (lim *rateAndConcurrencyLimiter) queue(name string) *queueState {
	q := lim.queues[name]
	if q == nil {
		q = &queueState{limitState: limitState{Name: name, Queue: new(store.NewQueue(name))}}
		lim.queues[name] = q
		lim.fair.sweeper.queues.add(q)
	}
	return q
}

// key returns a concurrency key's usage counters, creating them if needed. It
// returns nil for an empty key.
func (lim *rateAndConcurrencyLimiter) key(id store.KeyID) *concurrencyKeyUsage {
	if id.Key == "" {
		return nil
	}
	return lim.keys.At(lim.keys.Hash(id), id)
}

func (lim *rateAndConcurrencyLimiter) forgetKey(k *concurrencyKeyUsage) {
	if k.idle(lim.elapsed) {
		lim.keys.Delete(k)
	}
}

// forgetKeys frees the usage counters of idle concurrency keys. Most are freed when
// their last lease ends, and this scan finds the rest. To amortize its cost, it
// runs only once the number of keys has doubled.
func (lim *rateAndConcurrencyLimiter) forgetKeys() {
	if lim.keys.Len() <= max(2*lim.keysLeft, fewKeys.Get()) {
		return
	}
	for _, k := range slices.Collect(lim.keys.All()) {
		lim.forgetKey(k)
	}
	lim.keysLeft = lim.keys.Len()
}

// setSlots records the total number of worker slots and reconsiders blocked runs.
func (lim *rateAndConcurrencyLimiter) setSlots(n uint64) {
	if lim.slots == n {
		return
	}
	lim.slots = n
	for _, q := range lim.queues {
		q.unblock()
	}
	for t := range lim.fair.active {
		t.unblock()
	}
}

// restoreRate loads the stored rate limiter of a queue, tenant or concurrency key.
func (lim *rateAndConcurrencyLimiter) restoreRate(r *store.Rated) {
	switch tenant, is := strings.CutPrefix(r.Key, "\x00"); {
	case is:
		lim.fair.tenant(tenant).next = r.Next
	case strings.Contains(r.Key, "\x00"):
		id := store.KeyNamed(r.Key)
		lim.key(id).next = r.Next
	default:
		lim.queue(r.Key).next = r.Next
	}
}

// keyOf returns the usage counters of r's concurrency key, or nil if r has no key or
// its queue has no per-key settings.
func (lim *rateAndConcurrencyLimiter) keyOf(r *store.Run) *concurrencyKeyUsage {
	if r.Key == "" {
		return nil
	}
	if !lim.queue(r.Spec.Queue).Keyed() {
		return nil
	}
	return lim.key(r.KeyID())
}

// block suspends dispatch from the run heap w, whose first run failed the start check
// g. Some checks suspend the run's whole queue or tenant. If the check will pass at
// a known time, block sets a timer to resume dispatch.
func (lim *rateAndConcurrencyLimiter) block(w *runHeap, l *runStartCandidate, g *runStartCondition) {
	by := g.blocker(w)
	by.block(w)
	if l.cost > 1 && g.reserve != nil {
		g.reserve(lim, w)
	}
	if g.name == quotaGate {
		lim.atQuota[l.tenant] = true
	}
	if g.name == "queue_rate" {
		l.queue.rateShare.blocked(lim.elapsed, g.opens(l))
	}
	if g.opens != nil {
		lim.reopenTimers.Set(g.opens(l), by)
	}
}

// advance moves the clock forward and unblocks the runs whose delay has elapsed.
func (lim *rateAndConcurrencyLimiter) advance(elapsed int64) {
	lim.elapsed = max(lim.elapsed, elapsed)
	lim.fair.elapsed = lim.elapsed
	for {
		by, _, ok := lim.reopenTimers.Pop(elapsed)
		if !ok {
			return
		}
		by.unblock()
	}
}

// A leaseState records the capacity that a run occupies, from when its lease is
// proposed to Raft until the lease is released.
type leaseState struct {
	session uint64
	fence   uint64      // 0 while the grant is being proposed
	queue   *queueState // retained while it has leases
	tenant  *tenantState
	key     *concurrencyKeyUsage // nil if the queue does not use keys
	slot    *heldSlot            // nil if the [overtakingRule] ignores the lease
	place   store.RunPlace
	uses    []store.Use // worker resources
	probe   bool        // probe for the queue's tripped circuit breaker
	urgent  bool        // Critical priority
	fragile bool        // see fragileRuns

	keyProbe  bool   // like probe, for the key
	activates bool   // see [queueState.activates]
	adopted   bool   // granted before since, as by an earlier leader
	cost      uint32 // [store.Spec].Cost

	loadedBytes int32 // see maxLoadedBytes

	// Set once the lease is committed, for [scan.medianAges].
	spec  *store.Spec
	since int64 // elapsed ns at which it was granted or adopted
}

func (l *leaseState) queues() [2]*limitState {
	return [2]*limitState{&l.queue.limitState, &l.tenant.limitState}
}

// start counts a new lease, not yet committed, toward the concurrency and rate limits
// of the run's queue, tenant and concurrency key.
func (lim *rateAndConcurrencyLimiter) start(l *leaseState, run store.RunID) {
	l.tenant.used[slotTime] += shortRun / l.tenant.weight()
	if len(l.uses) > 0 {
		l.tenant.used[dominantShare] += shortRun / l.tenant.weight()
		l.tenant.ownResources().reserved.started(run)
	}
	if s := &l.queue.rateShare; s.active(lim.elapsed) {
		s.charge(l.tenant, l.cost)
	}
	lim.count(l, +1)
	l.countProposed(+1)
	if state := l.key.breakerState(); state.Pause > 0 {
		l.keyProbe, l.key.breaker.state = true, state.After(lim.elapsed)
	}
	if l.queue.Shut.Pause > 0 {
		l.probe = true
		l.queue.Shut = l.queue.Shut.After(lim.elapsed)
	}
	l.queue.next = l.queue.Rate.Scaled(l.cost).After(l.queue.next, lim.elapsed)
	l.tenant.next = l.tenant.Rate.After(l.tenant.next, lim.elapsed)
	if l.key != nil {
		l.key.next = l.queue.KeyRate.Scaled(l.cost).After(l.key.next, lim.elapsed)
		l.key.last = run
	}
}

// count adds n (+1 or -1) to the concurrency in use by the lease's queue, tenant and key.
func (lim *rateAndConcurrencyLimiter) count(l *leaseState, n int) {
	lim.fair.accrue(l.tenant)
	l.countShared(n)
	if len(l.uses) > 0 {
		lim.fair.active[l.tenant] = struct{}{}
		lim.fair.updateShare(l.tenant)
	}
	if l.key != nil {
		l.key.permits[l.place] += int32(n)
	}
	if lim.fair.contested() {
		l.tenant.reorder(lim.elapsed)
	}
}

// countShared adds n (+1 or -1) to the permits and resources in use by the queue and tenant.
func (l *leaseState) countShared(n int) {
	if len(l.uses) > 0 {
		l.tenant.ownResources().count(l.uses, n)
	}
	for _, q := range l.queues() {
		q.permits[l.place] += int32(n)
		if l.urgent {
			q.critical += int32(n)
		}
	}
}

// end releases a lease, and refunds its rate limit tokens if Raft never committed it.
func (lim *rateAndConcurrencyLimiter) end(l *leaseState) {
	lim.count(l, -1)
	l.countProposed(-1)
	if l.fence == 0 {
		l.refundRate()
	}
	l.unblock()
	if l.key != nil && l.fence != 0 {
		lim.forgetKey(l.key)
	}
}

func (l *leaseState) refundRate() {
	l.queue.next = l.queue.Rate.Scaled(l.cost).Undo(l.queue.next)
	l.tenant.next = l.tenant.Rate.Undo(l.tenant.next)
	if l.key != nil {
		l.key.next = l.queue.KeyRate.Scaled(l.cost).Undo(l.key.next)
	}
}

// startReturned refunds the rate limit tokens of a run that a worker gave back
// without starting it. It is called only once the run is requeued. An earlier
// refund would let another run take the tokens first.
func (lim *rateAndConcurrencyLimiter) startReturned(st *store.State, r *store.Run) {
	l := leaseState{queue: lim.queue(r.Spec.Queue), tenant: lim.fair.tenant(r.Spec.Tenant), key: lim.keyOf(r), cost: r.Spec.Cost}
	l.refundRate()
	l.syncRates(st) // the state may have denied the refund, or the entry may contain other starts
	l.unblock()
}

func (l *leaseState) unblock() {
	l.queue.unblock()
	l.tenant.unblock()
	if len(l.uses) > 0 {
		l.tenant.resources.unblock()
	}
	if l.key != nil {
		l.key.unblock()
	}
}

// syncRates updates the leader's in-memory rate limiters from the replicated state st.
// They can miss run starts, such as those that a previous leader granted. It covers
// the limiters of the lease's queue, tenant and concurrency key.
func (l *leaseState) syncRates(st *store.State) {
	if l.keyProbe {
		l.key.syncBreaker(st, st.Meta().Elapsed)
	}
	if l.probe {
		l.queue.Shut = st.Queue(l.queue.Name).Shut
	}
	for _, q := range l.queues() {
		if q.Rate.N > 0 {
			q.next = max(q.next, st.NextStart(store.KeyID{Queue: q.Name}))
		}
	}
	if l.key != nil && l.queue.KeyRate.N > 0 {
		l.key.next = max(l.key.next, st.NextStart(l.key.KeyID))
	}
}
