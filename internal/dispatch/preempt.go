package dispatch

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A Critical run may preempt [store.Spec.Preemptible] runs if it would then pass the gates.
//
// A victim is asked to stop, but keeps its lease until its handler returns, so it
// never runs twice at once. That request is not replicated; a new leader asks again.
const (
	preemptAfter     = int64(100 * time.Millisecond) // minimum wait of the Critical run
	minVictimRunTime = int64(10 * time.Second)       // minimum run time of the victim
	maxPreemptions   = 3                             // per run, including interruptions by deploys
	preemptTimeout   = int64(10 * time.Second)       // then another victim is chosen
	preemptRetry     = int64(time.Second)            // runs become old enough to preempt
)

// A preemptionVictim tracks the lease of a preemptible run.
type preemptionVictim struct {
	since     int64 // lease time, elapsed ns
	requested int64 // time of the preemption request, or 0

	claim *preemptionClaim // that caused the request
}

// interruptible reports whether the victim's run may be asked to stop.
func (g *preemptionVictim) interruptible(run *store.Run, elapsed int64) bool {
	return g.requested == 0 && elapsed-g.since >= minVictimRunTime && run.Interrupts < maxPreemptions && run.Place == store.PlaceHeld
}

// request records that the victim is to stop for the sake of c.
func (g *preemptionVictim) request(c *preemptionClaim, elapsed int64) {
	g.requested, g.claim = elapsed, c
	c.stopping++
}

// criticalBacklog indexes the heaps of Critical runs, since those that a limit blocks are not
// in the dispatch order.
type criticalBacklog struct {
	heaps    map[*runHeap]bool // not empty
	reviewed int64             // when preemption was last considered, elapsed ns
	next     int64             // when to consider it again, elapsed ns
}

// reviewFor schedules a review for a run that has waited since the given time (elapsed ns).
func (b *criticalBacklog) reviewFor(since int64) {
	b.next = min(b.next, max(since, b.reviewed)+preemptAfter)
}

// nextPreempt returns the time until a preemption, move or claim needs a pass, or the sleep
// argument if that is shorter. Both are in ns.
func (d *Dispatcher) nextPreempt(now clockReading, sleep int64) int64 {
	if d.tracker.movesDue {
		return 0
	}
	if d.tracker.mayPreempt() {
		sleep = min(sleep, d.ready.critical.next-now.elapsed)
	}
	return d.tracker.claims.sleep(now.elapsed, sleep)
}

func (r *leaseTracker) mayPreempt() bool {
	return len(r.victims) > 0 && len(r.ready.critical.heaps) > 0
}

// preempt makes room for the Critical runs that have waited preemptAfter.
func (r *leaseTracker) preempt(e *logEntryBuilder) {
	backlog := &r.ready.critical
	if !r.mayPreempt() || e.elapsed < backlog.next {
		return
	}
	backlog.reviewed, backlog.next = e.elapsed, e.elapsed+preemptRetry
	heaps := r.ready.criticalHeaps(e)

	// What the preemptions in progress free beyond their claims is available.
	round := r.newPreemptionRound(e)
	r.suppose(-1, round.stopping...)
	for _, w := range round.promising(heaps) {
		round.preemptFor(w)
	}
	r.suppose(+1, round.stopping...)
}

// criticalHeaps returns, in no order, the heaps that begin with a Critical run that is ready.
func (b *readyQueue) criticalHeaps(e *logEntryBuilder) (heaps []*runHeap) {
	for w := range b.critical.heaps {
		for len(w.entries) > 0 {
			b.candidate = b.headInput(w, e.clockReading)
			removed := b.removeUnready(w, e.st, &b.candidate)
			if !removed {
				heaps = append(heaps, w)
				break
			}
		}
	}
	return heaps
}

// A preemptionRound is one review of the Critical runs that wait.
type preemptionRound struct {
	*logEntryBuilder
	tracker *leaseTracker

	eligible []*store.Run // may be preempted; in order of preference
	stopping []*store.Run // victims of active claims; see [leaseTracker.suppose]
}

func (r *leaseTracker) newPreemptionRound(e *logEntryBuilder) *preemptionRound {
	p := &preemptionRound{logEntryBuilder: e, tracker: r}
	for id, g := range r.victims {
		lease := r.leases[id]
		w, run := r.workers[lease.session], e.st.LiveRun(id)
		switch {
		case w == nil || run == nil || run.Fence != lease.fence:
		case g.claim != nil && g.claim.active:
			p.stopping = append(p.stopping, run)
		case !w.draining() && g.interruptible(run, e.elapsed) && run.Spec.Priority != store.Critical:
			p.eligible = append(p.eligible, run)
		}
	}

	// Prefer the tenant with the highest usage, then the lowest priority, then the
	// newest run.
	slices.SortFunc(p.eligible, func(a, b *store.Run) int {
		return cmp.Or(
			cmp.Compare(r.fair.orderOf(r.fair.tenant(b.Spec.Tenant)), r.fair.orderOf(r.fair.tenant(a.Spec.Tenant))),
			cmp.Compare(a.Spec.Priority, b.Spec.Priority), cmp.Compare(r.victims[b.ID].since, r.victims[a.ID].since), a.ID.Compare(b.ID),
		)
	})
	return p
}

// promising returns the heaps whose first run could start if all eligible runs stopped, most
// urgent first. It spares the others a plan, whose cost grows with the eligible runs.
func (p *preemptionRound) promising(heaps []*runHeap) []*runHeap {
	r := p.tracker
	l := &r.ready.candidate
	r.suppose(-1, p.eligible...)
	heaps = slices.DeleteFunc(heaps, func(w *runHeap) bool {
		*l = r.ready.headInput(w, p.clockReading)
		accepts := func(w *workerState) bool { return w.accepts(l) }
		return !p.hasWaited(w.head()) || !l.needsOnlyWorker() || !slices.ContainsFunc(l.group.workers, accepts)
	})
	r.suppose(+1, p.eligible...)

	slices.SortFunc(heaps, func(a, b *runHeap) int {
		return cmp.Or(cmp.Compare(a.order(), b.order()), a.head().compare(b.head()))
	})
	return heaps
}

// hasWaited reports whether a run may preempt yet. If not, it schedules another review.
func (p *preemptionRound) hasWaited(e *queuedRun) bool {
	waited := p.elapsed-e.since >= preemptAfter
	if !waited {
		p.tracker.ready.critical.reviewFor(e.since)
	}
	return waited
}

// preemptFor makes room for the runs of w in order, until one cannot have any.
func (p *preemptionRound) preemptFor(w *runHeap) {
	budget := w.partition.group.preemptionBudget()
	for e := range w.inOrder() {
		if budget <= 0 || !w.isReady(e, p.st) || !p.hasWaited(e) {
			return
		}
		if _, leased := p.tracker.leases[e.id]; leased || p.tracker.claims.active(e.id) != nil {
			continue
		}
		if ok := p.makeRoom(p.st.LiveRun(e.id)); !ok {
			return
		}
		budget--
	}
}

// preemptionBudget returns for how many more runs a preemption may begin. Those in progress
// are limited to an eighth of the workers' slots, but one is always allowed.
func (c *workerGroup) preemptionBudget() int {
	slots, inProgress := 0, 0
	for _, w := range c.workers {
		slots += w.slots
		for _, claim := range w.claims {
			if claim.stopping > 0 && !claim.isMove() {
				inProgress++
			}
		}
	}
	return max(slots/8, 1) - inProgress
}

// makeRoom asks victims to stop for run, and claims what they free. It reports whether it could.
func (p *preemptionRound) makeRoom(run *store.Run) bool {
	r := p.tracker
	l := r.ready.inputOf(run, p.clockReading)
	if !r.claims.leaveStartFor(&l) {
		return false
	}
	w, victims := r.planPreemption(&l, p.eligible)
	if w == nil {
		return false
	}

	c := r.claims.add(run, &l, w)
	for _, victim := range victims {
		r.victims[victim.ID].request(c, p.elapsed)
		r.workers[victim.Session].Preempt(victim, victim.Fence)
	}
	r.suppose(-1, victims...)
	p.stopping = append(p.stopping, victims...)
	p.eligible = slices.DeleteFunc(p.eligible, func(run *store.Run) bool { return r.victims[run.ID].claim == c })
	return true
}

// forgetVictim stops tracking a run whose lease has ended. If it was asked to stop, its claim
// is renewed, and the next preemption may begin.
func (r *leaseTracker) forgetVictim(run store.RunID) {
	g := r.victims[run]
	if g == nil {
		return
	}
	delete(r.victims, run)
	if c := g.claim; c != nil {
		c.stopping--
		c.until = r.limits.elapsed + preemptTimeout
		r.ready.critical.next = r.limits.elapsed
	}
}
