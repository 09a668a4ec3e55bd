package dispatch

import (
	"math"

	"github.com/escapement-go/scheduler/store"
)

// A tenant holds a tenant's limits and usage.
//
// Usage is slot time divided by weight, accrued as it passes because run times are
// unknown in advance. Each held slot adds one second, so slots that free up
// together are spread across tenants.
//
// Deficit round robin was rejected: it needs a run's cost up front, and would
// otherwise favor tenants with long runs.
type tenant struct {
	queue  // effective limits; see [store.TenantQueue]
	shares []*share

	own   store.Queue // configuration before inheritance
	liked bool        // other tenants may inherit from it

	had   float64 // weighted slot seconds, as of since
	since int64   // ns elapsed
	order float64 // see [tenant.orderAt]
	asOf  int64   // when order was computed, elapsed ns

	moving []*share // scratch buffer

	holding bool // some shares are blocked
}

// shortRun is the minimum usage (s) charged per start, so that tenants share a rate
// limit even if their runs are instantaneous.
const shortRun = 1e-3

func (t *tenant) name() string {
	name, _ := t.own.OfTenant()
	return name
}

func (t *tenant) weight() float64 { return float64(max(t.Weight, 1)) }

// orderAt returns the tenant's sort key at the given time; lower goes first.
func (t *tenant) orderAt(elapsed int64) float64 {
	return t.had + float64(t.places[store.PlaceHeld])*(float64(elapsed-t.since)/1e9+1)/t.weight()
}

// accrue brings the usage up to date. It must precede any change in held slots.
func (t *tenant) settle(elapsed int64) {
	t.had += float64(t.places[store.PlaceHeld]) * float64(elapsed-t.since) / 1e9 / t.weight()
	t.since = elapsed
}

// reorder recomputes the sort key and repositions the tenant's shares. Between
// lease changes the key only grows, so it suffices to refresh a tenant when it
// reaches the front.
func (t *tenant) move(elapsed int64) {
	t.asOf = elapsed
	order := t.orderAt(elapsed)
	if order == t.order {
		return
	}

	// Remove all shares first: a heap can repair only one change at a time.
	stands := t.moving[:0]
	for _, s := range t.shares {
		if s.at >= 0 {
			stands = append(stands, s)
			s.group.shares.put(s, false)
			s.group.seat()
		}
	}
	t.order = order
	for _, s := range stands {
		s.seat()
	}
	t.moving = stands
}

// block removes w's share from its group.
func (t *tenant) hold(w *line) {
	t.holding, w.share.held = true, true
	w.share.seat()
}

func (t *tenant) letGo() {
	if !t.holding {
		return
	}
	t.holding = false
	for _, s := range t.shares {
		if s.held {
			s.held = false
			s.seat()
		}
	}
}

// usageWindow caps the remembered difference between tenants, in seconds of all
// slots. A tenant throttled for a day must not get every slot for the next day.
const oldUse = 60

// maxLead returns usageWindow in slot seconds.
func (b *backlog) oldest() float64 { return oldUse * float64(b.workerSlots) }

// served records that t was granted a run. The floor rises in steps, so that
// between steps low-usage tenants stay distinct and take turns.
func (b *backlog) served(t *tenant) {
	b.settle(t)
	if b.level = max(b.level, t.had); b.level > b.floor+2*b.oldest() {
		b.floor = b.level - b.oldest()
	}
}

// accrue is [tenant.accrue], clamped to the floor.
func (b *backlog) settle(t *tenant) {
	t.settle(b.elapsed)
	t.had = max(t.had, b.floor)
}

func (b *backlog) move(t *tenant) {
	b.settle(t)
	t.move(b.elapsed)
}

// minUsage returns the lowest usage among tenants with pending runs, including in
// blocked queues, or +Inf. It omits the per-slot surcharge, which fluctuates widely
// with short runs and would penalize a joining tenant.
func (b *backlog) leastOf() float64 {
	least := math.Inf(1)
	for tier := range b.tiers() {
		for _, groups := range [...]*ranking[*group]{&tier.groups, &tier.held} {
			for len(*groups) > 0 && (*groups)[0].owner().asOf != b.elapsed {
				b.move((*groups)[0].owner()) // it may no longer be first
			}
			if t := b.firstServed(*groups, 0, nil); t != nil {
				b.settle(t)
				least = min(least, t.had)
			}
		}
	}
	return least
}

// firstServed returns the lowest-usage tenant among best and the subtree at index
// at, or nil. It skips tenants whose runs cannot start at all, since their usage is
// frozen, and prunes subtrees that cannot beat best.
func (b *backlog) firstServed(groups ranking[*group], at int, best *tenant) *tenant {
	if at >= len(groups) {
		return best
	}
	l := groups[at].shares[0].lines[0].lane
	if l.crew.locks || len(l.crew.workers) == 0 { // true for the whole tier
		return nil
	}
	if best != nil && l.tenant.order >= best.orderAt(b.elapsed) { // sort keys only grow
		return best
	}

	if !stopped(&l.queue.Queue) && (best == nil || l.tenant.orderAt(b.elapsed) < best.orderAt(b.elapsed)) {
		best = l.tenant
	}
	best = b.firstServed(groups, 2*at+1, best)
	return b.firstServed(groups, 2*at+2, best)
}

// stopped reports whether a queue is paused or its breaker has tripped.
func stopped(q *store.Queue) bool { return q.Paused || q.Shut.Pause > 0 }

// join raises the usage of an idle or paused tenant to the current minimum, so
// idling earns no credit, and caps its lead. A tenant with only running runs was not idle.
func (b *backlog) join(t *tenant) {
	least := b.leastOf()
	if math.IsInf(least, 1) {
		least = b.level
	}

	b.settle(t)
	if t.places[store.PlaceHeld] == 0 || t.lanes > 0 {
		t.had = max(t.had, least)
	}
	t.had = min(t.had, least+b.oldest())
	t.move(b.elapsed)
}

// joinAll joins the tenants of a queue that is about to resume.
func (b *backlog) joinAll(q *queue) {
	for _, g := range q.groups {
		for t := range g.of {
			b.join(t)
		}
	}
}

// contested reports whether there is more than one tenant.
func (b *backlog) contested() bool { return len(b.tenants) > 1 }

// orderOf returns t's current sort key, or 0 if it is the only tenant.
func (b *backlog) orderOf(t *tenant) float64 {
	switch {
	case !b.contested():
		return 0
	case t.unused():
		b.join(t)
	case t.asOf != b.elapsed:
		b.move(t)
	}
	return t.order
}

// tenant returns the named tenant, creating it if needed.
func (b *backlog) tenant(name string) *tenant {
	t := b.tenants[name]
	if t == nil {
		t = &tenant{since: b.elapsed}
		t.own.Name = store.TenantQueue(name)
		b.tenants[name] = t
		b.resolve(t)
		if len(b.tenants) == 2 { // a sole tenant's order is not maintained
			for _, other := range b.tenants {
				other.move(b.elapsed)
			}
		}
	}
	return t
}

// resolve computes a tenant's effective limits, and reports whether its rate changed.
func (b *backlog) resolve(t *tenant) (rate bool) {
	var others []*store.Queue
	for like := t.own.Like; like != "" && b.tenants[like] != nil; like = b.tenants[like].own.Like {
		others = append(others, &b.tenants[like].own)
	}
	if all := b.tenants[store.AnyTenant]; all != nil {
		others = append(others, &all.own)
	}
	t.settle(b.elapsed)
	was := t.Rate
	if t.Queue = t.own.As(others...); t.Rate == was {
		return false
	}
	t.next = 0
	return true
}

// setTenant applies a tenant's configuration, and reports whether any rate changed.
func (b *backlog) setTenant(set *store.Queue) {
	name, _ := set.OfTenant()
	if set.Like != "" {
		b.tenant(set.Like).liked = true
	}
	t := b.tenant(name)
	if t.own.Paused && !set.Paused {
		b.join(t)
	}
	t.own = *set
	changed := b.resolve(t)
	if t.liked || name == store.AnyTenant {
		for _, other := range b.tenants {
			changed = b.resolve(other) || changed
			other.move(b.elapsed) // its weight may have changed
			other.letGo()
		}
	}
	t.move(b.elapsed)
	t.letGo()
	if changed { // runs under a rate are of other tiers
		b.seatAll(func(*lane) bool { return true })
	}
}
