package dispatch

import (
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A readyQueue holds the runs that are due, or nearly due, and need a worker.
//
// It must find the next run among a million when most are blocked by a limit or by
// busy workers. A single heap would be rescanned each time, so runs are kept in
// nested heaps and selection is logarithmic. From the outside in, the levels are:
//
//	workerGroup ─▶ priorityTier (priority, prefetch policy) ─▶
//	perQueueReadyRuns ─▶ perTenantReadyRuns ─▶ runHeap ─▶ queuedRun
//
// All runs in a priorityTier need the same workers: if the first finds none, neither do
// the rest. While a queue, tenant or concurrency key is blocked, its runs are taken
// out of the priorityTier together, so blocked runs are inspected only once.
//
// This is the regular order. The [overtakingRule] makes the exceptions to it.
//
// Entries may be stale and are checked against the state when popped.
type readyQueue struct {
	limits *rateAndConcurrencyLimiter
	fair   *fairShareScheduler
	index  *workerIndex

	partitions  partitionTable
	byKey       partitionsByKey
	overtaking  overtakingRule
	reservation resourceReservation
	critical    criticalBacklog
	strays      bool   // see strayLocks
	resets      uint64 // see [scan]
	specs       specDecoder
	looseKeys   keyInterner

	candidate    runStartCandidate // scratch space for front and heldBy, since a local variable would escape to the gates
	firstByShare leaseCandidate    // scratch space for pick
}

// clear removes all runs, and updates the queues, tenants and keys that count them.
func (b *readyQueue) clear(workers map[uint64]*workerState) {
	b.overtaking.discardAll()
	for _, l := range slices.Clone(b.partitions.list) {
		l.release()
		b.partitions.remove(l)
		for w := range l.heaps() {
			w.countCritical(-len(w.entries))
			w.entries, w.share = nil, nil // a timer may still unblock the heap
		}
	}
	for k := range b.limits.keys.All() {
		k.loose, k.heaps = 0, nil
	}
	b.reset(workers)
}

// reset discards all runs. The limiter and the fair share scheduler must be empty of them.
func (b *readyQueue) reset(workers map[uint64]*workerState) {
	b.resets++
	b.looseKeys, b.candidate, b.firstByShare = keyInterner{}, runStartCandidate{}, leaseCandidate{}
	b.overtaking = overtakingRule{ready: b, off: b.overtaking.off, indexed: make(map[*tenantState]struct{})}
	b.byKey = make(partitionsByKey)
	b.critical = criticalBacklog{heaps: make(map[*runHeap]bool)}
	b.partitions, b.index.interned, b.reservation = partitionTable{}, make(map[string]*workerRequirements), resourceReservation{}
	b.setWorkers(workers)
}

// setWorkers recomputes the runs' eligible workers after workers come or go.
func (b *readyQueue) setWorkers(workers map[uint64]*workerState) {
	b.index.setWorkers(workers)
	b.rankAll()
}

// rankAll recomputes the eligible workers and dispatch order of all ready runs.
func (b *readyQueue) rankAll() {
	b.overtaking.discardAll()
	b.index.resetGroups()
	for _, q := range b.limits.queues {
		q.groups, q.turns, q.last = nil, nil, 0
	}
	b.fair.resetShares()
	for _, l := range b.partitions.all() {
		l.group = b.index.group(l.at.task, l.at.requires)
		l.group.partitions++
		for w := range l.heaps() {
			w.share, w.at = nil, -1
			w.reposition()
		}
	}
}

// setQueue applies a queue's configuration. It reports whether the queue's runs
// must be reinserted because its per-key, ordering, probe or MaxActive settings changed.
func (b *readyQueue) setQueue(st *store.State, set *store.Queue) (again bool) {
	q := b.limits.queue(set.Name)
	was, held, restricted := *q.Queue, q.mayBlock(), q.restricts()
	if stopped(&was) && !stopped(set) {
		b.fair.joinAll(q)
	}
	q.followRelease(was.Shut, set.Shut, b.limits.elapsed)
	*q.Queue = *set
	b.limits.mayHold = b.limits.mayHold || q.followsRetryAfter()
	if restricted != q.restricts() && !q.unused() {
		b.overtaking.discardAll()
	}
	q.reserved = nil
	q.syncAdmission(st)
	for id := range st.TrippedKeys(q.Name) {
		b.limits.key(id) // synchronized below
	}
	if was.Rate != set.Rate {
		q.next, q.rateShare.until = st.NextStart(store.KeyID{Queue: q.Name}), 0
	}

	for k := range b.limits.keys.All() {
		if k.Queue == q.Name {
			if was.KeyRate != set.KeyRate {
				k.next = st.NextStart(k.KeyID)
			}
			k.reserved = nil
			k.syncBreaker(st, b.limits.elapsed)
			k.unblock()
		}
	}
	if held != q.mayBlock() || was.Rate != set.Rate || was.KeyRate != set.KeyRate { // its partitions belong to different tiers or groups now
		for _, l := range b.partitions.all() {
			if l.queue == q {
				l.reposition()
			}
		}
	}
	q.unblock()
	return was.Keyed() != set.Keyed() || partitionPerKey(&was) != partitionPerKey(set) || !was.SameAdmission(set) || !sameProbeChoice(&was, set)
}

func (b *readyQueue) partition(at runPartitionKey) *pendingRunPartition {
	t := b.fair.tenant(at.tenant)
	l := b.partitions.get(t, at)
	if l == nil {
		at.tenant = t.name() // not a further copy
		l = &pendingRunPartition{at: at, queue: b.limits.queue(at.queue), tenant: t, group: b.index.group(at.task, at.requires)}
		if l.tenant.partitions == 0 && b.fair.contested() {
			b.fair.join(l.tenant, slotTime)
		}
		joinsResources := len(at.uses()) > 0 && l.tenant.resources.partitions == 0 && b.fair.contested()
		if joinsResources {
			b.fair.join(l.tenant, dominantShare)
		}
		l.retain()
		b.fair.active[l.tenant] = struct{}{}
		if joinsResources { // that order is maintained only while such runs wait
			b.fair.reorder(l.tenant)
		}
		l.group.partitions++
		b.partitions.add(l)
		b.byKey.add(l)
	}
	return l
}

func (b *readyQueue) partitionOf(r *store.Run, q *queueState, k *concurrencyKeyUsage) runPartitionKey {
	return runPartitionKey{r.Spec.Queue, r.Spec.Task, r.Spec.Tenant, k, r.Spec.Within, b.index.requirementsOfRun(r), q.activates(r), q.probeClassOf(r)}
}

func (b *readyQueue) push(r *store.Run, now clockReading) {
	e, q, k := entryOf(r, now), b.limits.queue(r.Spec.Queue), b.limits.keyOf(r)
	q.rateShare.weighted = q.rateShare.weighted || e.cost > 1
	at := q.partitionKeyFor(k, now.elapsed)
	if e.cost > 1 && q.KeyRate.N > 0 { // partitionKeyFor assumes one unit per run
		at = k
	}
	if k != at {
		e.loose = b.looseKeys.retain(k)
	}
	l := b.partition(b.partitionOf(r, q, at))
	b.pushEntry(l, r, e)
	if l.group.locks && len(l.group.workers) == 0 {
		b.strays = true // the process that requested the lock may be gone
	}
}

func (b *readyQueue) pushEntry(p *pendingRunPartition, r *store.Run, e queuedRun) {
	w := p.heap(r.Spec.Priority, b.overtaking.lineKind(p.queue, lineKindOf(r)))
	w.push(e)
	if w.class == store.Critical {
		b.critical.heaps[w] = true
		b.critical.reviewFor(e.since)
	}
}

// admitKey reports whether the limits of run r's concurrency key allow r to start.
// If not, it puts r back in the ready queue, in a [pendingRunPartition] for that key
// alone. There r can wait without blocking runs that have other keys.
func (b *readyQueue) admitKey(key *concurrencyKeyUsage, r *store.Run, l *runStartCandidate) bool {
	if key == nil {
		return true
	}
	l.key = key
	if !l.keyBlocks() {
		return true
	}
	own := b.partition(b.partitionOf(r, l.queue, key))
	b.pushEntry(own, r, entryOf(r, l.clockReading))
	return false
}

func entryOf(r *store.Run, now clockReading) queuedRun {
	since := now.elapsedAt(r.Clock, r.Due)
	if ofWorkflow(r) {
		since = queuedSince(r.ID, r.Spec, since, now)
	}
	if r.Step != nil && since <= now.elapsed { // a nanosecond offset keeps steps in declaration order
		since += int64(r.Step.Number) - store.MaxSteps
	}
	return queuedRun{
		id: r.ID, due: r.Due, clock: r.Clock, since: since,
		lastAttempt: r.Spec.LastChance(r.Crashes), debouncing: r.Debouncing(), avoidSession: sessionToAvoid(r), cost: r.Spec.Cost,
	}
}

// pop removes and returns the first run in heap w. If that empties the heap's group of
// runs (its [pendingRunPartition]), pop deletes the group. If the group mixes concurrency
// keys, pop also returns the usage record of the run's key, so that the caller can check
// its limits. Otherwise the second result is nil.
func (b *readyQueue) pop(w *runHeap) (e queuedRun, key *concurrencyKeyUsage) {
	w.turnAt = 0
	e = w.pop()
	if w.class == store.Critical && len(w.entries) == 0 {
		delete(b.critical.heaps, w)
	}
	if e.loose != 0 {
		key = b.looseKeys.release(e.loose)
	}
	if w.partition.empty() {
		w.partition.release()
		w.partition.group.partitions--
		b.partitions.remove(w.partition)
		b.byKey.remove(w.partition)
		b.overtaking.trim(w.partition.tenant)
	}
	return e, key
}

// ended cleans up after a pending run that finished or was rescheduled. It cancels the
// run's reservations and pops obsolete entries off the top of the run's heaps, so that
// none is reported as the oldest pending run. Deeper entries are dropped later.
func (b *readyQueue) ended(st *store.State, r *store.Run) {
	if r.Spec.Cost > 1 {
		b.limits.cancelReservations(r)
	}
	if r.ID == b.reservation.run {
		b.reservation = resourceReservation{}
	}
	for _, k := range [...]*concurrencyKeyUsage{nil, b.limits.keyOf(r)} {
		l := b.partitions.get(b.fair.tenants[r.Spec.Tenant], b.partitionOf(r, b.limits.queue(r.Spec.Queue), k))
		if l == nil {
			continue
		}
		for w := range l.heaps() {
			for w.class == r.Spec.Priority && len(w.entries) > 0 && !w.isCurrent(w.head(), st.LiveRun(w.head().id)) {
				b.pop(w)
			}
		}
	}
}

// front finds the next run to lease in t, skipping runs blocked by a queue, tenant
// or key limit. It returns:
//
//   - the heap with that run at its top, or nil if there is no such run
//   - the input for the run's start checks
//   - the first check that the run fails, such as having no free worker, or nil if
//     it can start
//
// st is nil outside a pass. A run that would reserve rate limit tokens is then returned
// as if it could start, so that a pass examines it.
func (b *readyQueue) front(t *priorityTier, st *store.State, now clockReading) (*runHeap, runStartCandidate, *runStartCondition) {
	for len(t.groups) > 0 {
		w := t.groups[0].shares[0].heaps[0]
		if own := w.partition.tenant; own.asOf != b.limits.elapsed && b.fair.contested() {
			b.fair.reorder(own) // it may no longer be first
			continue
		}
		if s := &w.partition.queue.rateShare; s.active(now.elapsed) {
			w = s.first(t.groups[0])
		}
		lk := &b.candidate
		*lk = b.headInput(w, now)
		g := lk.blocked()
		if g != nil && lk.reservesAt(g) {
			switch g = lk.lastingGate(g); {
			case st == nil && g.reserve != nil:
				return w, *lk, nil
			case st != nil && b.removeUnready(w, st, lk):
				continue
			}
		}
		if g == nil || g.blocker == nil || lk.left() > releaseAhead {
			return w, *lk, g
		}
		b.limits.block(w, lk, g)
	}
	return nil, runStartCandidate{}, nil
}

// next returns the time, in ns, until a blocked run may become eligible to start.
func (b *readyQueue) next(now clockReading) int64 {
	b.limits.advance(now.elapsed)
	wait := int64(time.Hour)
	for t := range b.index.tiers() {
		w, lk, g := b.front(t, nil, now)
		switch {
		case w == nil:
		case g == nil:
			return 0
		case g.opens != nil:
			wait = min(wait, lk.left()-lk.ahead())
		case lk.left() > 0: // it may pass when it is due
			wait = min(wait, lk.left())
		}
	}
	if at, ok := b.limits.reopenTimers.Next(); ok {
		wait = min(wait, at-now.elapsed)
	}
	return wait
}

// pruneRequirements removes the cached worker requirements (labels and resources)
// that no queued run uses. Every run may have different requirements, so the cache
// would otherwise grow without limit. It is scanned only once it has doubled in size.
func (b *readyQueue) pruneRequirements() {
	if len(b.index.interned) <= max(2*b.index.internedLeft, maxInterned.Get()) {
		return
	}
	wanted := make(map[*workerRequirements]bool)
	for at := range b.partitions.all() {
		wanted[at.requires] = true
	}
	maps.DeleteFunc(b.index.interned, func(_ string, n *workerRequirements) bool { return !wanted[n] })
	if b.index.internedLeft = len(b.index.interned); len(b.index.groups) > maxInterned.Get() {
		b.rankAll()
	}
}

// drainChanged handles a worker that stopped or resumed accepting runs.
func (b *readyQueue) drainChanged() {
	if len(b.index.canaries.byTask)+len(b.index.failures.byTask) > 0 { // only canaries and suspensions depend on it
		b.rankAll()
	}
}

func (b *readyQueue) setTenant(st *store.State, set *store.Queue) {
	for _, t := range b.fair.setTenant(set) {
		t.next = st.NextStart(store.KeyID{Queue: t.Name})
		for l := range t.allPartitions() { // rate-limited runs belong to different tiers
			l.reposition()
		}
	}
}
