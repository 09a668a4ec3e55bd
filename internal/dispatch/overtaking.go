package dispatch

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// overtakingDivisor limits overtaking to a quarter of the slots, permits or starts.
const overtakingDivisor = 4

// maxOvertakenSeconds limits how long the next run of the regular order is overtaken. Otherwise
// it would starve while runs that do not end hold the other three quarters.
const maxOvertakenSeconds = 5 * 60

// The overtakingRule keeps urgent work from waiting behind a backlog.
//
// The regular order ([runSortKey]) chooses a tenant and its first run. Under a backlog all
// runs have aged to the top class, so that is simply the oldest. The rule may then substitute
// a later run of the same tenant: the first run of the line ([lineKey]) with the highest
// priority, and among those with the best [standing]. Such runs hold at most a quarter of the
// tenant's slots, rounded down. The rule only ever replaces one start with another, so it
// leaves no slot empty, and the other three quarters and [maxOvertakenSeconds] prevent starvation.
//
// A queue with a low limit cannot use three quarters, so later lines fill them in the regular
// order. Overtaking would then take the queue's few slots too; see [queueState.shieldedFrom].
//
// A tenant's slots are those that it holds, and the one being assigned. Other free slots do
// not count: they may go to other tenants, and one with a single slot would always overtake.
//
// Rejected alternatives:
//   - Ordering all starts by line breaks programs that rely on a limit of one for their
//     order, and lets many small lines make an earlier backlog expire.
//   - Sharing starts instead of slots gives all slots to the line with the longest runs.
//   - Never overtaking a queue with a low limit makes urgent runs wait behind two such queues.
//   - A line for every task would end the FIFO order of a queue.
//   - Replicating which leases overtook is needless; see [overtakingRule.adopt].
type overtakingRule struct {
	ready *readyQueue
	off   bool // see [Config].NoOvertaking

	indexed map[*tenantState]struct{} // the tenants that have a [lineIndex]
	unused  *heldSlot                 // free list

	candidate, best leaseCandidate // scratch space for choose
}

// An overtakingClaim orders the runs that could take a slot of the quarter.
type overtakingClaim struct {
	priority int64
	standing
}

func (c *overtakingClaim) before(other *overtakingClaim) bool {
	if c.priority != other.priority {
		return c.priority > other.priority
	}
	return c.standing.before(&other.standing)
}

func (b *lineBranch) claim(elapsed int64) overtakingClaim {
	return overtakingClaim{b.line.priorityOf(b.first().head(), elapsed), b.standing()}
}

// priorityOf returns the priority with which the line's run e overtakes. That is the declared
// one, unless the run asked to rise faster than by default.
func (k *lineKey) priorityOf(e *queuedRun, elapsed int64) int64 {
	if agingInterval(k.class, k.within) < agingStep {
		return e.rank(k.class, k.within, elapsed)
	}
	return int64(k.class)
}

// excluded reports whether the line's runs in a group never overtake. Reservations of
// resources and the [trialPlanner] depend on the regular order, and a run that rises more
// slowly than by default has asked to wait.
func (k *lineKey) excluded(group *workerGroup) bool {
	return k.usesResources || k.refused || k.queue.Name == store.Locks || group.class.needsTrial() || agingInterval(k.class, k.within) > agingStep
}

// keepsOrder reports whether the queue's settings forbid overtaking among its own runs,
// whatever its limits. A change of the result rebuilds the dispatcher.
func (q *queueState) keepsOrder() bool { return q.Keyed() || q.ControlsAdmission() }

// restricts reports whether any of the queue's settings concern overtaking.
func (q *queueState) restricts() bool { return q.mayBlock() || q.keepsOrder() }

// lineKind returns the kind of line in which q's runs of the given origin wait.
func (o *overtakingRule) lineKind(q *queueState, origin lineKind) lineKind {
	if origin == enqueuedLine || o.off || q.keepsOrder() {
		return enqueuedLine
	}
	return origin
}

// choose returns the run to lease when first is next in the regular order: first, or a run
// that overtakes it. The result is valid until the next call.
func (o *overtakingRule) choose(first *leaseCandidate) *leaseCandidate {
	l, t := &first.input, first.input.tenant
	if o.off || !t.severalLines || t.Rate.N > 0 {
		return first
	}
	takesSlot := len(first.prefetching) == 0 && l.left() <= 0 && !l.group.locks && !l.group.class.needsTrial()
	seconds := uint32(l.elapsed / int64(time.Second))
	overdue := first.heap.turnAt != 0 && seconds >= first.heap.turnAt
	if !takesSlot || overdue || l.startsBeforeQuarter() > 0 {
		return first
	}

	tiers := o.index(t).tiers
	chosen, bound := first, first.heap.member.branch.claim(l.elapsed)
	for _, tier := range tiers {
		if b := o.front(tier, &bound, first); b != nil && o.candidate.mayOvertake(first) {
			o.best = o.candidate
			chosen, bound = &o.best, b.claim(l.elapsed)
		}
	}
	if chosen != first && first.heap.turnAt == 0 {
		first.heap.turnAt = seconds + maxOvertakenSeconds
	}
	return chosen
}

// startsBeforeQuarter returns how many more slots the tenant needs before the runs of l's
// queue can be overtaken.
func (l *runStartCandidate) startsBeforeQuarter() int {
	if l.queue.Rate.N > 0 { // free slots count there; see mayOvertake
		return 0
	}
	return max(overtakingDivisor-1-l.tenant.busy(), 0)
}

// front returns the tier's best line that precedes bound and whose first run could start, or
// nil. It leaves that run in o.candidate.
func (o *overtakingRule) front(tier *lineTier, bound *overtakingClaim, first *leaseCandidate) *lineBranch {
	now := first.input.clockReading
	for len(tier.queues) > 0 {
		queue := tier.queues[0].owner.(*queueBranch)
		b, passesQueue := queue.offer(now.elapsed)
		if b == nil {
			queue.setAside()
			continue
		}
		claim := b.claim(now.elapsed)
		if claim.standing != queue.node.key {
			queue.node.put(&tier.queues, claim.standing)
			continue
		}
		if !claim.before(bound) {
			return nil
		}

		c := &o.candidate
		*c = leaseCandidate{heap: b.first(), input: o.ready.headInput(b.first(), now), overtakes: true, passesQueue: passesQueue}
		closed := c.input.blocked()
		c.prefetching = c.input.prefetchingWorkers(closed)
		switch {
		case b.awaitsYielded(first.heap.head().position(), passesQueue):
			b.block(c.heap)
		case o.suspend(b, &c.input, closed):
		case closed == nil || len(c.prefetching) > 0:
			return b
		default: // the whole tier waits
			return nil
		}
	}
	return nil
}

// offer returns the best line in b that the queue's settings allow to start, or nil.
// passesQueue reports whether the queue has restrictions and another of its runs is first.
func (b *queueBranch) offer(elapsed int64) (_ *lineBranch, passesQueue bool) {
	best := b.best()
	if best == nil || b.of.queue == nil {
		return best, false
	}
	switch first := b.of.first(elapsed); {
	case first == nil:
	case first == best:
		return best, false
	case b.of.mayPass(first):
		return best, true
	case first.parent == b && first.node.in != nil: // it may still overtake other queues
		return first, false
	}
	return nil, false
}

// mayPass reports whether a run of the queue may start before first, the queue's next.
func (q *queueLines) mayPass(first *lineBranch) bool {
	queue := q.queue
	if queue.keepsOrder() || queue.Rate.N > 0 && first.first().partition.tenant.owedTokens[queue] > 0 {
		return false
	}
	return queue.Limit == 0 || q.admits(first.position(), queue.permitsFor(q.held))
}

// permitsFor returns how much of the limit is available to a tenant that holds some of it.
func (q *queueState) permitsFor(held int) int {
	return min(int(q.Limit), held+freePermits(q.Limit, q.busy()))
}

// suspend takes b, or its queue, out of the index if its first run l must wait for a reason
// that does not apply to the whole tier. It reports whether it did. closed is l's first
// closed gate, if any. A run reserves nothing before its turn in the regular order.
func (o *overtakingRule) suspend(b *lineBranch, l *runStartCandidate, closed *runStartCondition) bool {
	w, limits := b.first(), o.ready.limits
	switch {
	case l.left() > 0:
		b.block(w)
		limits.reopenTimers.Set(l.elapsedAt(l.clock, l.due), b)
	case closed == nil && b.passesOwnLine(l.worker):
		b.block(w)
	case closed == nil || closed.blocker == nil || closed.blocker(w) == tenantBlocker(w):
		return false
	case l.reservesAt(closed): // a cheaper run may pass the gate
		b.block(w)
		limits.reopenTimers.Set(closed.opens(l), b)
	case closed.blocker(w) == queueBlocker(w):
		b.parent.setAside()
		if closed.opens != nil {
			limits.reopenTimers.Set(closed.opens(l), l.queue)
		}
	default:
		limits.block(w, l, closed)
	}
	return true
}

// awaitsYielded reports whether b's line would fill the quarter if its waiting handlers resumed,
// which the leader cannot prevent. They count only against their own line, since they may be
// waiting for steps in another.
func (b *lineBranch) awaitsYielded(passed queuePosition, passesQueue bool) bool {
	if b.line.yielded == 0 {
		return false
	}
	slots, _ := b.pool().group.slots()
	slots = min(slots, freePermits(b.first().partition.tenant.Limit, 0))
	if passesQueue {
		slots = min(slots, freePermits(b.line.queue.Limit, 0))
	}
	return !b.line.leases.admits(passed, slots)
}

// passesOwnLine reports whether an earlier run of b's line, in another tier, could use w.
func (b *lineBranch) passesOwnLine(w *workerState) bool {
	return slices.ContainsFunc(b.line.branches, func(other *lineBranch) bool {
		return other.position().compare(b.position()) < 0 && other.pool().group.includes(w.session)
	})
}

// mayOvertake reports whether c competes with first, and fits in the quarter of all that they
// compete for. A run that does not compete starts in the same pass anyway.
func (c *leaseCandidate) mayOvertake(first *leaseCandidate) bool {
	own, other := c.heap.member.branch, first.heap.member.branch
	t, q, passed := c.input.tenant, c.input.queue, other.position()
	if own.line == other.line || own.position().compare(passed) < 0 {
		return false
	}
	sameQueue := q == first.input.queue
	if !sameQueue && (c.input.takesTurns() || first.input.takesTurns()) {
		return false // the tenant may not be next in both queues
	}

	// Behind a rate limit, slots are free and stay so. owedTokens prevents starvation there.
	sharesRate := sameQueue && q.Rate.N > 0
	slots, free := first.input.group.slots()
	assigning := 1
	if sharesRate {
		assigning = max(free, 1)
	}
	admits := func(o *occupancy, limit int) bool { return o.admits(passed, min(limit, o.held+assigning)) }

	sharesLimit, sharesWorker := sameQueue && q.Limit > 0, c.needsWorkerOf(first.input.group)
	ownSlots, _ := c.input.group.slots()
	shielded := func(lineHolds int, o *occupancy, limit int) bool {
		return first.input.queue.shieldedFrom(q, lineHolds, min(limit, o.held+max(free, 1)))
	}
	switch {
	case sharesWorker && shielded(own.line.heldIn(other.pool()), &other.pool().occupancy, slots):
	case t.Limit > 0 && shielded(own.line.leases.held-own.line.yielded, &t.lines.occupancy, int(t.Limit)):
	case !own.pool().admits(passed, ownSlots):
	case sharesWorker && !admits(&other.pool().occupancy, slots):
	case sharesLimit && !admits(&own.line.of.occupancy, int(q.Limit)):
	case t.Limit > 0 && !admits(&t.lines.occupancy, int(t.Limit)):
	default:
		return sharesWorker || sharesLimit || sharesRate || t.Limit > 0
	}
	return false
}

// shieldedFrom reports whether a line of the queue other must not overtake q, given how many of
// its tenant's slots the line holds. It must not if it already holds a quarter of them, however
// it got them, and q is limited to half of them or fewer.
func (q *queueState) shieldedFrom(other *queueState, lineHolds, slots int) bool {
	lowLimit := q.Limit > 0 && int(q.Limit) <= slots/2
	return q != other && lowLimit && overtakingDivisor*lineHolds >= slots
}

// takesTurns reports whether a [rateShare] chooses between the tenants of the run's queue.
func (l *runStartCandidate) takesTurns() bool {
	return l.queue.rateShare.active(l.elapsed) && len(l.queue.rateShare.turns) > 1
}

func (c *leaseCandidate) needsWorkerOf(group *workerGroup) bool {
	included := func(w *workerState) bool { return w != nil && group.includes(w.session) }
	return included(c.input.worker) || slices.ContainsFunc(c.prefetching, included)
}

// slots returns the concurrency of the workers that accept runs, and how much of it is unused.
func (c *workerGroup) slots() (total, free int) {
	for _, w := range c.workers {
		if !w.draining() {
			total += min(w.slots, w.effectiveSlots)
			free += max(w.effectiveSlots-w.held, 0)
		}
	}
	return total, free
}

// An overtakingObstacle is the reason that a run cannot overtake.
type overtakingObstacle uint8

const (
	canOvertake       overtakingObstacle = iota
	overtakingOff                        // see [Config].NoOvertaking
	excludedRun                          // see [lineKey.excluded]
	refusedRun                           // see [lineKey].refused
	tenantRateLimited                    // its tenant has a rate limit
	tooFewSlots                          // a quarter of its tenant's slots or limit is less than one
	queueKeepsOrder                      // only the first run of its queue may overtake, and only other queues
	quarterFull                          // until a run that overtook ends, or one of its line; see [queueState.shieldedFrom]
)

// obstacle returns what keeps l from overtaking other lines of its priority or a lower one. It
// serves explanations: it changes nothing, and is linear in the tenant's leases and queues.
func (o *overtakingRule) obstacle(l *runStartCandidate) overtakingObstacle {
	t, q, key := l.tenant, l.queue, l.lineKey()
	switch {
	case o.off:
		return overtakingOff
	case key.refused:
		return refusedRun
	case key.excluded(l.group):
		return excludedRun
	case t.Rate.N > 0:
		return tenantRateLimited
	}

	var pool, queue occupancy
	lineHolds := 0
	for _, s := range t.slotsByPosition() {
		counts := !s.yielded || s.overtook && s.key == key
		if counts && l.group.includes(s.session) {
			pool.count(s, +1)
		}
		if counts && s.key.queue == q {
			queue.count(s, +1)
		}
		if !s.yielded && s.key == key && l.group.includes(s.session) {
			lineHolds++
		}
	}
	oldest, oldestQueue := queuePosition{since: l.elapsed}, q
	for _, s := range t.shares {
		competes := len(s.heaps) > 0 && len(s.heaps[0].partition.group.workers) > 0 && !stopped(s.heaps[0].partition.queue.Queue)
		if competes && s.head().position().compare(oldest) < 0 {
			oldest, oldestQueue = s.head().position(), s.heaps[0].partition.queue
		}
	}

	total, free := l.group.slots()
	slots := min(total, pool.held+free, freePermits(t.Limit, 0))
	switch {
	case slots < overtakingDivisor:
		return tooFewSlots
	case q.keepsOrder(), q.Limit > 0 && q.permitsFor(queue.held) < overtakingDivisor:
		return queueKeepsOrder
	case !pool.admits(oldest, slots), q.Limit > 0 && !queue.admits(oldest, q.permitsFor(queue.held)):
		return quarterFull
	case oldestQueue.shieldedFrom(q, lineHolds, slots):
		return quarterFull
	}
	return canOvertake
}
