package dispatch

import (
	"fmt"
	"math"
	"slices"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/quota"
	"github.com/escapement-go/scheduler/store"
)

// quotaGate is the gate of a tenant's quotas on resources.
const quotaGate = "tenant_resources"

// tenantResources tracks the worker resources of one tenant's runs. As a
// [runStartBlocker] it blocks single heaps, since the tenant's other runs may fit.
type tenantResources struct {
	used       map[string]int // by applied and proposed leases; no amount is zero
	share      float64        // see [fairShareScheduler.updateShare]
	partitions int            // of pending runs that use resources
	blocked    []*runHeap
	reserved   quotaReservation
	claims     []*preemptionClaim // active ones
}

func quotaBlocker(w *runHeap) runStartBlocker { return w.partition.tenant.ownResources() }

func (r *tenantResources) count(uses []store.Use, n int) {
	if r.used == nil {
		r.used = make(map[string]int)
	}
	for _, u := range uses {
		r.used[u.Name] += n * int(u.N)
		if r.used[u.Name] == 0 {
			delete(r.used, u.Name)
		}
	}
}

func (r *tenantResources) block(w *runHeap) {
	w.blockedBy = r
	r.blocked = append(r.blocked, w)
	w.reposition()
}

func (r *tenantResources) unblock() {
	if len(r.blocked) == 0 {
		return // r may be noResources
	}
	for _, w := range r.blocked {
		w.blockedBy = nil
		w.reposition()
	}
	r.blocked = nil
}

// overQuota reports whether the run exceeds a resource quota of its tenant.
func (l *runStartCandidate) overQuota() bool {
	if l.at.requires == nil {
		return false
	}
	_, _, oversized := l.tenant.Oversized(l.at.uses())
	return oversized || slices.ContainsFunc(l.at.uses(), l.exceedsTotal)
}

func (l *runStartCandidate) exceedsTotal(u store.Use) bool {
	r := l.tenant.resources
	free := quota.Limit(l.tenant.MaxUses, u.Name) - r.used[u.Name]
	if l.claim == nil {
		free -= claimedAmount(r.claims, u.Name) + r.reserved.withheld(l, u.Name)
	}
	return int(u.N) > free
}

func (l *runStartCandidate) quotaReason() string {
	uses, r := l.at.uses(), l.tenant.resources
	if u, limit, oversized := l.tenant.Oversized(uses); oversized {
		return fmt.Sprintf(message.RunExceedsQuota, u.N, u.Name, l.at.tenant, limit)
	}

	u := uses[slices.IndexFunc(uses, l.exceedsTotal)]
	reason := fmt.Sprintf(message.TenantAtQuota, l.at.tenant, r.used[u.Name], quota.Limit(l.tenant.MaxUses, u.Name), u.Name, u.N)
	if l.claim != nil {
		return reason
	}
	for _, c := range r.claims {
		if n := c.amount(u.Name); n > 0 {
			return reason + fmt.Sprintf("; "+message.QuotaReserved, n, c.run.ID)
		}
	}
	if n := r.reserved.withheld(l, u.Name); n > 0 {
		reason += fmt.Sprintf("; "+message.QuotaReserved, n, r.reserved.run)
	}
	return reason
}

// runsWithinQuota returns the number of additional runs with these resources that t may execute at once,
// if planned is in use besides its leases.
func (t *tenantState) runsWithinQuota(uses []store.Use, planned map[string]int) int {
	if _, _, oversized := t.Oversized(uses); oversized {
		return 0
	}
	runs := math.MaxInt
	for _, u := range uses {
		free := quota.Limit(t.MaxUses, u.Name) - t.resources.used[u.Name] - planned[u.Name]
		runs = min(runs, max(free, 0)/max(int(u.N), 1))
	}
	return runs
}
