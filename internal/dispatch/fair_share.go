package dispatch

import (
	"maps"
	"math"

	"github.com/escapement-go/scheduler/store"
)

// fairShareScheduler orders tenants so that a free slot goes to the one with the lowest
// weighted usage.
type fairShareScheduler struct {
	index *workerIndex

	defaults *store.Queue // effective limits of the tenants without settings

	tenants map[string]*tenantState
	// active includes every tenant that has partitions, shares or leased resources. Only
	// these depend on the workers. [fairShareScheduler.resetShares] removes the others.
	active map[*tenantState]struct{}

	sweeper idleSweeper // lists all tenants, and the limiter's queues

	elapsed int64                // set by [rateAndConcurrencyLimiter.advance]
	level   [numMeasures]float64 // highest usage of a tenant when it was served
	floor   [numMeasures]float64 // minimum usage of every tenant
}

func (f *fairShareScheduler) reset() {
	*f = fairShareScheduler{index: f.index, defaults: &noSettings, tenants: make(map[string]*tenantState), active: make(map[*tenantState]struct{}), elapsed: f.elapsed}
}

// resetShares discards the tenants' places in the dispatch order, and recomputes their
// shares of the workers' resources.
func (f *fairShareScheduler) resetShares() {
	before := len(f.active)
	for t := range f.active {
		t.shares = nil
		if len(t.resources.used) > 0 {
			f.updateShare(t)
			f.reorder(t)
		} else if t.partitions == 0 {
			delete(f.active, t)
		}
	}
	if len(f.active) < before/2 {
		f.active = maps.Collect(maps.All(f.active)) // a map never shrinks
	}
}

// A tenantState holds a tenant's limits and fair-share usage.
//
// Usage is the time that the tenant's runs have occupied worker slots, divided by
// the tenant's weight. It accrues while they execute, because durations are not
// known in advance. When tenants are ranked, each occupied slot counts as one extra
// second. Otherwise, slots that free up together would all go to one tenant.
// Resources are counted likewise; see [usageMeasure].
//
// Deficit round robin was rejected: it favors tenants with long runs unless each
// run's cost is known up front.
//
// There may be one per run, so keep it small.
type tenantState struct {
	limitState              // effective limits, which are read-only
	own        *store.Queue // configuration before inheritance, or &noSettings

	shares         []*perTenantReadyRuns
	firstPartition *pendingRunPartition // see [partitionTable]
	resources      *tenantResources     // see ownResources

	used  [numMeasures]float64 // weighted slot seconds, as of since
	since int64                // ns elapsed
	order [numMeasures]float64 // see [tenantState.orderAt]
	asOf  int64                // when order was computed, elapsed ns

	// For the [overtakingRule].
	slots        *heldSlot
	lines        *lineIndex            // usually nil
	owedTokens   map[*queueState]int64 // of a Rate, which the regular order gets before the next run overtakes
	severalLines bool                  // its pending runs may be in more than one line

	inherited bool // other tenants may inherit from it
	holding   bool // some shares are blocked
}

// Tenants share these read-only values until they need their own.
var (
	noSettings  store.Queue
	noResources tenantResources
)

// ownResources returns t.resources for writing.
func (t *tenantState) ownResources() *tenantResources {
	if t.resources == &noResources {
		t.resources = new(tenantResources)
	}
	return t.resources
}

// shortRun is the least worker time, in seconds, that a run adds to its tenant's
// usage. Without it, tenants with instant runs would not share a rate limit fairly.
const shortRun = 1e-3

func (t *tenantState) name() string {
	return t.Name[len(store.TenantQueue("")):]
}

func (t *tenantState) weight() float64 { return float64(max(t.Weight, 1)) }

// orderAt returns the tenant's fair-share rank at a time; lower goes first.
func (t *tenantState) orderAt(m usageMeasure, elapsed int64) float64 {
	return t.used[m] + t.load(m)*(float64(elapsed-t.since)/1e9+1)/t.weight()
}

// accrue charges the tenant for the time its runs have occupied worker slots since
// the last call. Call it before the number of occupied slots changes.
func (t *tenantState) accrue(elapsed int64) {
	if elapsed == t.since {
		return
	}
	for m := range numMeasures {
		t.used[m] += t.load(m) * float64(elapsed-t.since) / 1e9 / t.weight()
	}
	t.since = elapsed
}

// reorder recomputes the tenant's fair-share sort key and repositions the tenant in
// the heaps. Usage grows over time, so an outdated key can only be too low. To find
// the lowest usage, callers thus need to reorder only the tenant at the top.
func (t *tenantState) reorder(elapsed int64) {
	t.asOf = elapsed
	order := [numMeasures]float64{slotTime: t.orderAt(slotTime, elapsed)}
	if t.resources.partitions > 0 {
		order[dominantShare] = t.orderAt(dominantShare, elapsed)
	}
	if order == t.order {
		return
	}

	// A heap can repair only one change at a time, so each share has its own copy of the key.
	t.order = order
	for _, s := range t.shares {
		if s.at >= 0 {
			s.reposition()
		}
	}
}

// block suspends the tenant's runs that have the same queue and priority as the runs
// in heap w. It is used when a tenant limit stops those runs, and lasts until unblock.
func (t *tenantState) block(w *runHeap) {
	t.holding, w.share.held = true, true
	w.share.reposition()
}

func (t *tenantState) unblock() {
	if !t.holding {
		return
	}
	t.holding = false
	for _, s := range t.shares {
		if s.held {
			s.held = false
			s.reposition()
		}
	}
}

// usageWindow limits the usage gap between tenants, in seconds per worker slot. The
// gap can reach twice this before [fairShareScheduler.served] narrows it. Without a
// limit, a tenant that was throttled for a day could get every slot the next day.
const usageWindow = 60

// maxLead returns how far one tenant's usage may exceed another's, in slot-seconds.
func (f *fairShareScheduler) maxLead() float64 { return usageWindow * float64(f.index.workerSlots) }

// served updates the fair-share accounting when a run of tenant t is leased. by is the
// measure that ordered the run.
func (f *fairShareScheduler) served(t *tenantState, by usageMeasure) {
	f.accrue(t)
	// Raise the floor so that light users cannot build up unlimited credit. Do it
	// in large steps, because a continuous rise would leave them all tied.
	for m := range by + 1 { // every run competes by slotTime
		f.level[m] = max(f.level[m], t.used[m])
		if f.level[m] > f.floor[m]+2*f.maxLead() {
			f.floor[m] = f.level[m] - f.maxLead()
		}
	}
}

// accrue brings tenant t's usage of worker time up to date. Usage below f.floor is
// raised to f.floor. Otherwise a tenant that used little for a long time could
// monopolize the workers while it catches up.
func (f *fairShareScheduler) accrue(t *tenantState) {
	t.accrue(f.elapsed)
	for m := range numMeasures {
		t.used[m] = max(t.used[m], f.floor[m])
	}
}

func (f *fairShareScheduler) reorder(t *tenantState) {
	f.accrue(t)
	t.reorder(f.elapsed)
}

// minUsage returns the least weighted worker time used by any tenant with pending
// runs, or +Inf if there is none. Runs held back by a queue limit count as pending.
func (f *fairShareScheduler) minUsage(m usageMeasure) float64 {
	least := math.Inf(1)
	for tier := range f.index.tiers() {
		for _, groups := range [...]*fairShareHeap[*perQueueReadyRuns]{&tier.groups, &tier.held} {
			for len(*groups) > 0 && (*groups)[0].owner().asOf != f.elapsed {
				f.reorder((*groups)[0].owner()) // it may no longer be first
			}
			if t := f.firstServed(m, *groups, 0, nil); t != nil {
				f.accrue(t)
				// Use t.used, not orderAt, whose extra second per occupied slot
				// fluctuates and would penalize a new tenant that starts from here.
				least = min(least, t.used[m])
			}
		}
	}
	return least
}

// firstServed returns the tenant that is first in line for a worker slot, among those
// with runs in groups, or nil. It searches that heap recursively: at is the subtree's
// root and best is the best tenant so far. Start with 0 and nil.
func (f *fairShareScheduler) firstServed(m usageMeasure, groups fairShareHeap[*perQueueReadyRuns], at int, best *tenantState) *tenantState {
	if at >= len(groups) {
		return best
	}
	l := groups[at].shares[0].heaps[0].partition
	if l.group.locks || len(l.group.workers) == 0 || m == dominantShare && l.group.measure != m { // true for the whole tier
		return nil
	}
	if best != nil && l.group.measure == m && l.tenant.order[m] >= best.orderAt(m, f.elapsed) { // sort keys only grow
		return best
	}

	// Skip runs that cannot start, because their tenant's usage never grows.
	if !stopped(l.queue.Queue) && (best == nil || l.tenant.orderAt(m, f.elapsed) < best.orderAt(m, f.elapsed)) {
		best = l.tenant
	}
	best = f.firstServed(m, groups, 2*at+1, best)
	return f.firstServed(m, groups, 2*at+2, best)
}

func stopped(q *store.Queue) bool { return q.Paused || q.Shut.Pause > 0 }

// join gives tenant t a fair starting point when it begins to compete for workers.
// It compares t's usage with a baseline, the lowest usage of any waiting tenant:
//   - If t was idle, its usage is raised to at least the baseline, so that idling
//     earns no credit. Having all of its runs executing does not make t idle.
//   - In every case, t's usage is capped at the baseline plus maxLead.
func (f *fairShareScheduler) join(t *tenantState, m usageMeasure) {
	least := f.minUsage(m)
	if math.IsInf(least, 1) {
		least = f.level[m]
	}

	f.accrue(t)
	if !t.onlyExecuting(m) {
		t.used[m] = max(t.used[m], least)
	}
	t.used[m] = min(t.used[m], least+f.maxLead())
	t.reorder(f.elapsed)
}

// rejoin calls [fairShareScheduler.join] for a tenant whose runs were paused.
func (f *fairShareScheduler) rejoin(t *tenantState) {
	f.join(t, slotTime)
	if t.resources.partitions > 0 {
		f.join(t, dominantShare)
	}
}

// joinAll calls [fairShareScheduler.join] for each tenant of a queue that is about to
// resume, so that time spent paused does not entitle them to a larger share of workers.
func (f *fairShareScheduler) joinAll(q *queueState) {
	for _, g := range q.groups {
		for t := range g.of {
			f.rejoin(t)
		}
	}
}

func (f *fairShareScheduler) contested() bool { return len(f.tenants) > 1 }

// orderOf returns t's fair-share sort key, or 0 if there are no other tenants.
func (f *fairShareScheduler) orderOf(t *tenantState) float64 {
	switch {
	case !f.contested():
		return 0
	case t.unused():
		f.join(t, slotTime)
	case t.asOf != f.elapsed:
		f.reorder(t)
	}
	return t.order[slotTime]
}

func (f *fairShareScheduler) tenant(name string) *tenantState {
	t := f.tenants[name]
	if t == nil {
		t = &tenantState{since: f.elapsed, own: &noSettings, resources: &noResources}
		t.Name, t.Queue = store.TenantQueue(name), &noSettings
		f.tenants[t.name()] = t
		f.sweeper.tenants.add(t)
		f.resolve(t)
		if len(f.tenants) == 2 { // a sole tenant's order is not maintained
			for _, other := range f.tenants {
				other.reorder(f.elapsed)
			}
		}
	}
	return t
}

// resolve computes a tenant's effective limits, and reports whether its rate limit changed.
func (f *fairShareScheduler) resolve(t *tenantState) (rate bool) {
	t.accrue(f.elapsed)
	was := t.Rate
	t.Queue = f.limitsOf(t)
	t.resources.unblock()
	return t.Rate != was
}

func (f *fairShareScheduler) limitsOf(t *tenantState) *store.Queue {
	if t.own == &noSettings && t.name() != store.Locks {
		return f.defaults
	}

	var others []*store.Queue
	for like := t.own.Like; like != "" && f.tenants[like] != nil; like = f.tenants[like].own.Like {
		others = append(others, f.tenants[like].own)
	}
	if all := f.tenants[store.AnyTenant]; all != nil {
		others = append(others, all.own)
	}
	own := *t.own
	own.Name = t.Name
	return new(own.As(others...))
}

// setTenant applies a tenant's configuration, which is stored as a Queue. It returns
// every tenant whose rate limit changed, including those that inherit the limit.
func (f *fairShareScheduler) setTenant(set *store.Queue) (changed []*tenantState) {
	name, _ := set.OfTenant()
	if set.Like != "" {
		f.tenant(set.Like).inherited = true
	}
	t := f.tenant(name)
	if t.own.Paused && !set.Paused {
		f.rejoin(t)
	}
	t.own = &noSettings
	if *set != (store.Queue{Name: set.Name}) {
		t.own = new(*set)
	}
	if name == store.AnyTenant {
		f.defaults = new(noSettings.As(set))
	}
	if f.resolve(t) {
		changed = append(changed, t)
	}
	if t.inherited || name == store.AnyTenant {
		for _, other := range f.tenants {
			if f.resolve(other) {
				changed = append(changed, other)
			}
			other.reorder(f.elapsed) // its weight may have changed
			other.unblock()
		}
	}
	t.reorder(f.elapsed)
	t.unblock()
	return changed
}
