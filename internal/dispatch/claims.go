package dispatch

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// claimReviewEvery (ns) bounds the delay of a claimant whose gates open without a log entry.
const claimReviewEvery = int64(100 * time.Millisecond)

// A preemptionClaim reserves what preempted runs free for the run that caused the preemption:
// a Critical run, or the victim itself if it is moving. It covers a slot and resources of one
// worker, a permit of the queue and of the tenant, and the run's part of the tenant's quota.
//
// A claimant is leased before all other runs, and ignores reservations, including the other
// claims. Those lose nothing by it, since its own victims free as much as it takes.
type preemptionClaim struct {
	run    *store.Run // as it was when the claim was made
	worker *workerState
	queue  *queueState
	tenant *tenantState

	until    int64 // elapsed ns; a victim that stops renews it
	stopping int   // victims that still hold their leases
	active   bool  // false once it has lapsed, and while its lease is being proposed
}

func (c *preemptionClaim) isMove() bool { return c.run.State == store.Running }

// setActive reserves or releases what c covers. It is idempotent.
func (c *preemptionClaim) setActive(active bool) {
	if c.active == active {
		return
	}
	c.active = active
	resources := c.tenant.ownResources()
	if active {
		c.queue.reservedPermits++
		c.tenant.reservedPermits++
		c.worker.claims = append(c.worker.claims, c)
		resources.claims = append(resources.claims, c)
		return
	}

	same := func(other *preemptionClaim) bool { return other == c }
	c.queue.reservedPermits--
	c.tenant.reservedPermits--
	c.worker.claims = slices.DeleteFunc(c.worker.claims, same)
	resources.claims = slices.DeleteFunc(resources.claims, same)
	c.queue.unblock()
	c.tenant.unblock()
	resources.unblock()
}

// obsolete reports whether the claimant has no more use for c.
func (c *preemptionClaim) obsolete(st *store.State, now clockReading) bool {
	r := st.LiveRun(c.run.ID)
	if r == nil || r.Fence != c.run.Fence {
		return true
	}
	changed := r.Spec.Queue != c.run.Spec.Queue || r.Spec.Priority != c.run.Spec.Priority
	postponed := r.State == store.Scheduled && r.Due > now.on(r.Clock)
	lapsed := now.elapsed > c.until && c.stopping == 0
	return changed || postponed || lapsed || st.PausedBy(r) != nil
}

// A claimTable holds the claims, at most one per run. They are not replicated.
type claimTable struct {
	all  []*preemptionClaim // oldest first
	next int64              // when to review them, elapsed ns
}

// add makes a claim on w for run, which l describes. It replaces a lapsed one.
func (t *claimTable) add(run *store.Run, l *runStartCandidate, w *workerState) *preemptionClaim {
	t.remove(func(c *preemptionClaim) bool { return c.run.ID == run.ID })
	c := &preemptionClaim{run: run, worker: w, queue: l.queue, tenant: l.tenant, until: l.elapsed + preemptTimeout}
	c.setActive(true)
	t.all = append(t.all, c)
	return c
}

// active returns the run's active claim, or nil.
func (t *claimTable) active(run store.RunID) *preemptionClaim {
	for _, c := range t.all {
		if c.run.ID == run && c.active {
			return c
		}
	}
	return nil
}

func (t *claimTable) remove(matches func(*preemptionClaim) bool) {
	t.all = slices.DeleteFunc(t.all, func(c *preemptionClaim) bool {
		if !matches(c) {
			return false
		}
		c.setActive(false)
		return true
	})
}

// sleep returns the time until the claims need a pass, capped at limit. Both are in ns.
func (t *claimTable) sleep(elapsed, limit int64) int64 {
	if !slices.ContainsFunc(t.all, func(c *preemptionClaim) bool { return c.active || c.stopping == 0 }) {
		return limit
	}
	return min(limit, t.next-elapsed)
}

// grantClaimed ends the obsolete claims, and leases the claimants that can start. A claim
// outlasts the proposal of its lease, which is rejected if a resuming handler takes the permit.
func (g *schedulingPass) grantClaimed() {
	claims := &g.tracker.claims
	claims.next = g.elapsed + claimReviewEvery
	claims.remove(func(c *preemptionClaim) bool { return c.obsolete(g.st, g.clockReading) })

	for _, c := range claims.all {
		if r := g.st.LiveRun(c.run.ID); r.State == store.Scheduled && g.left > 0 {
			g.takeClaimant(c, r)
		}
		lease, leased := g.tracker.leases[c.run.ID]
		proposed := leased && lease.fence == 0
		c.setActive(!proposed && g.elapsed <= c.until)
	}
}

// takeClaimant leases r if it passes the gates, whatever its position in the ready queue.
func (g *schedulingPass) takeClaimant(c *preemptionClaim, r *store.Run) {
	if _, leased := g.tracker.leases[r.ID]; leased || g.elapsed > c.until {
		return
	}
	l := g.ready.inputOf(r, g.clockReading)
	l.claim = c
	if l.blocked() != nil {
		return
	}

	for _, key := range [...]*concurrencyKeyUsage{l.key, nil} {
		p := g.ready.partitions.get(l.tenant, g.ready.partitionOf(r, l.queue, key))
		if p == nil {
			continue
		}
		for w := range p.heaps() {
			if w.class == l.class && w.promote(r) {
				g.take(&leaseCandidate{heap: w, input: l})
				return
			}
		}
	}
}

// claimsWorker reports whether the run has a claim on w.
func (l *runStartCandidate) claimsWorker(w *workerState) bool {
	return l.claim != nil && l.claim.worker == w
}

// limitAfterClaims lowers limit, the number of leases that w may hold, by the slots that
// are claimed for other runs. It returns 0 if l would take claimed resources.
func (w *workerState) limitAfterClaims(l *runStartCandidate, limit int) int {
	if l.claimsWorker(w) {
		return limit
	}
	for _, u := range l.at.uses() {
		if w.used[u.Name]+claimedAmount(w.claims, u.Name)+int(u.N) > w.capabilities.Has(u.Name) {
			return 0
		}
	}
	return limit - len(w.claims)
}

func claimedAmount(claims []*preemptionClaim, resource string) (n int) {
	for _, c := range claims {
		n += c.amount(resource)
	}
	return n
}

func (c *preemptionClaim) amount(resource string) int {
	for _, u := range c.run.Spec.Uses {
		if u.Name == resource {
			return int(u.N)
		}
	}
	return 0
}
