package dispatch

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A usageMeasure is a way to count a tenant's usage. Both are in slot seconds.
//
// Runs that use resources are ordered among themselves by dominantShare, as in Dominant
// Resource Fairness. The first of them then competes with all other runs by slotTime.
// With one measure for all runs, a tenant that holds the only GPU would get no slots.
type usageMeasure uint8

const (
	slotTime      usageMeasure = iota
	dominantShare              // the largest fraction of any resource or of the slots, times all slots
	numMeasures
)

// load returns the growth rate of the tenant's unweighted usage, in slots.
func (t *tenantState) load(m usageMeasure) float64 {
	slots := float64(t.permits[store.PlaceHeld])
	if m == dominantShare && t.resources.share > slots {
		return t.resources.share
	}
	return slots
}

// onlyExecuting reports whether the tenant has runs that m orders, and all are leased.
func (t *tenantState) onlyExecuting(m usageMeasure) bool {
	if m == dominantShare {
		return len(t.resources.used) > 0 && t.resources.partitions == 0
	}
	return t.permits[store.PlaceHeld] > 0 && t.partitions == 0
}

// updateShare recomputes t's largest share of a resource, after its leases or the
// workers changed. The caller must reorder t.
func (f *fairShareScheduler) updateShare(t *tenantState) {
	f.accrue(t)
	largest := 0.0
	for resource, n := range t.resources.used {
		if total := f.index.resources[resource]; total > 0 {
			largest = max(largest, float64(n)/float64(total))
		}
	}
	t.ownResources().share = min(largest, 1) * float64(f.index.workerSlots) // detached workers keep their leases
}

// urgencyInGroup is like urgencyOf, but by the measure that orders w's runs.
func (f *fairShareScheduler) urgencyInGroup(w *runHeap, elapsed int64) runSortKey {
	key := f.urgencyOf(w, elapsed)
	if f.contested() {
		key.order = w.order()
	}
	return key
}

// contestsResources reports whether a new run must enter the ready queue, so that its
// tenant's dominant share is compared with the waiting tenants' shares.
func (f *fairShareScheduler) contestsResources(l *runStartCandidate) bool {
	if l.group.measure != dominantShare || !f.contested() {
		return false
	}
	return slices.ContainsFunc(f.index.groups, func(c *workerGroup) bool { return c.measure == dominantShare && c.partitions > 0 })
}
