package dispatch

import (
	"math"

	"github.com/escapement-go/scheduler/store"
)

// A blocker keeps run heaps out of their tiers until they may be able to start.
type holder interface {
	hold(w *line)
	letGo()
}

// usage counts the permits and rate budget used by a queue or key. A lease counts
// from the moment it is proposed.
type usage struct {
	places [store.PlaceResuming + 1]int32 // leases by permit state
	lanes  int32
	next   int64 // see [store.Rate.Opens]
}

// full reports whether limit blocks new starts. Resuming handlers go first.
func (u *usage) full(limit uint32) bool {
	return limit > 0 && u.busy() >= int(limit)
}

// busy returns the number of leases that hold or are reacquiring a permit.
func (u *usage) busy() int { return int(u.places[store.PlaceHeld] + u.places[store.PlaceResuming]) }

// freePermits returns the number of unused permits; a limit of 0 is unlimited.
func room(limit uint32, busy int) int {
	if limit == 0 {
		return math.MaxInt
	}
	return max(int(limit)-busy, 0)
}

// limitExceedsSlots reports whether the workers have too few slots to exceed the
// limit (see [store.State.Slots]), so that they may prefetch runs. It is false
// while a Critical run is pending, which prefetching would starve.
func (q *queue) ample(l *look) bool {
	return l.class < store.Critical && q.urgent == 0 && q.places[store.PlaceResuming] == 0 && l.slots+uint64(q.critical) <= uint64(q.Limit)
}

// executing estimates the number of running handlers, excluding prefetched runs.
func (q *queue) atWork(slots uint64) int {
	return int(min(uint64(q.places[store.PlaceHeld]), slots+uint64(q.critical)))
}

func (u *usage) unused() bool { return u.lanes == 0 && u.places == [len(u.places)]int32{} }

// queue is the configuration and usage of a queue, as seen by the gates.
type queue struct {
	store.Queue
	usage
	breaker
	critical int // leases of class Critical
	urgent   int // pending Critical runs
	groups   []*group

	turns map[uint64]float64 // see [queue.turn]; by session
	last  float64            // turn of the most recently chosen worker
}

// mayBlock reports whether the queue has any setting that can block runs.
func (q *queue) holds() bool { return q.Limit > 0 || q.Rate.N > 0 || q.Paused || q.Breaker.Min > 0 }

// idle reports whether the queue's state can be dropped.
func (q *queue) idle() bool {
	return !q.holds() && !q.Keyed() && q.Routing == "" && q.unused()
}

// group returns the queue's group in t, creating it if needed.
func (q *queue) group(t *tier) *group {
	for _, g := range q.groups {
		if g.tier == t {
			return g
		}
	}
	g := newGroup(t)
	q.groups = append(q.groups, g)
	return g
}

// block removes w's whole group from its tier.
func (q *queue) hold(w *line) { w.share.group.hold(true) }

func (q *queue) letGo() {
	for _, g := range q.groups {
		g.hold(false)
	}
}

// key is the usage of one key in a queue with per-key limits. There may be one per
// run, so keep it small.
type key struct {
	usage
	loose int32 // runs waiting in keyless lanes; see [queue.laneKeyFor]
	store.Keyed
	last  store.RunID // the last run that was leased
	lines []*line     // blocked by this key
}

// idle reports whether the key's state can be dropped.
func (k *key) idle(elapsed int64) bool { return k.unused() && k.loose == 0 && k.next <= elapsed }

func (k *key) hold(w *line) {
	w.by = k
	k.lines = append(k.lines, w)
	w.seat()
}

func (k *key) letGo() {
	lines := k.lines
	k.lines = nil
	for _, w := range lines {
		w.by = nil
		w.seat()
	}
}

// A lease records the capacity a run occupies, from proposal to release.
type lease struct {
	session uint64
	fence   uint64 // 0 while the grant is being proposed
	queue   *queue // retained while it has leases
	tenant  *tenant
	key     *key // nil if the queue does not use keys
	place   store.RunPlace
	uses    []store.Use // worker resources
	trial   bool        // probe for the queue's tripped circuit breaker
	urgent  bool        // Critical priority
}

// queues returns the run's queue and its tenant's queue.
func (l *lease) in() [2]*queue { return [2]*queue{l.queue, &l.tenant.queue} }

// start charges a proposed lease to its limits and rates.
func (b *backlog) start(l *lease, run store.RunID) {
	l.tenant.had += shortRun / l.tenant.weight()
	b.count(l, +1)
	if l.queue.Shut.Pause > 0 {
		l.trial = true
		l.queue.Shut = l.queue.Shut.After(b.elapsed)
	}
	for _, q := range l.in() {
		q.next = q.Rate.After(q.next, b.elapsed)
	}
	if l.key != nil {
		l.key.next = l.queue.KeyRate.After(l.key.next, b.elapsed)
		l.key.last = run
	}
}

// count adds n (+1 or -1) to the permit counts of the lease's queue, tenant and key.
func (b *backlog) count(l *lease, n int) {
	b.settle(l.tenant)
	for _, q := range l.in() {
		if q.places[l.place] += int32(n); l.urgent {
			q.critical += n
		}
	}
	if l.key != nil {
		l.key.places[l.place] += int32(n)
	}
	if b.contested() {
		l.tenant.move(b.elapsed)
	}
}

// end releases a lease, refunding its rate budget if it was never applied.
func (b *backlog) end(l *lease) {
	b.count(l, -1)
	if l.fence == 0 {
		l.stepBack()
	}
	l.letGo()
	if l.key != nil && l.fence != 0 {
		b.forgetKey(l.key)
	}
}

// refundRate returns one start to the rate limits.
func (l *lease) stepBack() {
	for _, q := range l.in() {
		q.next = q.Rate.Undo(q.next)
	}
	if l.key != nil {
		l.key.next = l.queue.KeyRate.Undo(l.key.next)
	}
}

// startReturned refunds the rate budget of a run that did not use its start. This
// happens when the run is requeued, not when it is reported, so that another run
// cannot take the refund first.
func (b *backlog) startReturned(st *store.State, r *store.Run) {
	l := lease{queue: b.queue(r.Spec.Queue), tenant: b.tenant(r.Spec.Tenant), key: b.keyOf(r)}
	l.stepBack()
	l.follow(st) // the refund may have expired, or the entry may contain other starts
	l.letGo()
}

// unblock reconsiders the runs blocked by the lease's queue, tenant and key.
func (l *lease) letGo() {
	l.queue.letGo()
	l.tenant.letGo()
	if l.key != nil {
		l.key.letGo()
	}
}

// syncRates catches up with the rate limiter state in st, which includes other
// leaders' leases.
func (l *lease) follow(st *store.State) {
	if l.trial {
		l.queue.Shut = st.Queue(l.queue.Name).Shut
	}
	for _, q := range l.in() {
		if q.Rate.N > 0 {
			q.next = max(q.next, st.NextStart(store.KeyID{Queue: q.Name}))
		}
	}
	if l.key != nil && l.queue.KeyRate.N > 0 {
		l.key.next = max(l.key.next, st.NextStart(l.key.KeyID))
	}
}
