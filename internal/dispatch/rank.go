package dispatch

import "container/heap"

// A priorityTier holds pending runs with the same priority, eligible workers and
// [prefetchPolicy]. Runs of the tenant with the lowest worker usage come first, then
// the earliest due. Blocked runs are left out; see [runStartBlocker].
type priorityTier struct {
	groups fairShareHeap[*perQueueReadyRuns]
	held   fairShareHeap[*perQueueReadyRuns] // blocked by their queue
	free   *perQueueReadyRuns                // shared by all queues that cannot block
}

// A perQueueReadyRuns groups one queue's ready runs of the same [priorityTier]. When
// the queue reaches a limit, the whole group is held back at once. Queues whose
// settings never hold runs back share a single group.
type perQueueReadyRuns struct {
	heapPosition
	tier   *priorityTier
	shares fairShareHeap[*perTenantReadyRuns]
	of     map[*tenantState]*perTenantReadyRuns

	activates bool // see [queueState.activates]
	probe     probeClass
}

// A perTenantReadyRuns holds one tenant's ready runs of one queue and priority.
type perTenantReadyRuns struct {
	heapPosition
	group   *perQueueReadyRuns
	tenant  *tenantState
	measure usageMeasure // of its tier
	usage   float64      // the tenant's order as of the last reposition
	heaps   fairShareHeap[*runHeap]
}

type heapPosition struct {
	at   int32 // -1 if absent
	held bool
}

func (r *heapPosition) place() *heapPosition { return r }

func (w *runHeap) head() *queuedRun              { return &w.entries[0] }
func (s *perTenantReadyRuns) head() *queuedRun   { return s.heaps[0].head() }
func (g *perQueueReadyRuns) head() *queuedRun    { return g.shares[0].head() }
func (g *perQueueReadyRuns) owner() *tenantState { return g.shares[0].tenant }

func (w *runHeap) order() float64            { return w.partition.tenant.order[w.partition.group.measure] }
func (s *perTenantReadyRuns) order() float64 { return s.usage }
func (g *perQueueReadyRuns) order() float64  { return g.shares[0].order() }

// A fairShareHeap orders groups of queued runs so that the tenant with the least usage
// goes first. Ties go to the group whose first run is the most urgent.
type fairShareHeap[T interface {
	head() *queuedRun
	order() float64
	place() *heapPosition
}] []T

func (r fairShareHeap[T]) Len() int { return len(r) }

func (r fairShareHeap[T]) Less(i, j int) bool {
	if a, b := r[i].order(), r[j].order(); a != b {
		return a < b
	}
	return r[i].head().before(r[j].head())
}

func (r fairShareHeap[T]) Swap(i, j int) {
	r[i], r[j] = r[j], r[i]
	r[i].place().at, r[j].place().at = int32(i), int32(j)
}

func (r *fairShareHeap[T]) Push(x any) {
	t := x.(T)
	t.place().at = int32(len(*r))
	*r = append(*r, t)
}

func (r *fairShareHeap[T]) Pop() any {
	var none T
	last := len(*r) - 1
	t := (*r)[last]
	(*r)[last] = none
	*r = (*r)[:last]
	t.place().at = -1
	return t
}

func (r *fairShareHeap[T]) put(t T, in bool) {
	switch at := int(t.place().at); {
	case in && at < 0:
		heap.Push(r, t)
	case in:
		heap.Fix(r, at)
	case at >= 0:
		heap.Remove(r, at)
	}
}

// reposition updates the heap's place in the dispatch order. Call it when the run at
// the top changes, or when the heap becomes blocked or unblocked.
func (w *runHeap) reposition() {
	// An empty heap has no share. A key or timer may unblock it long after its partition
	// was deleted, when the dispatch order that it belonged to has been replaced.
	var to *perTenantReadyRuns
	if len(w.entries) > 0 {
		to = w.findShare()
	}

	if from := w.share; from != nil && from != to {
		from.heaps.put(w, false)
		from.reposition()
	}
	if w.share = to; to != nil {
		to.heaps.put(w, w.blockedBy == nil)
		to.reposition()
	}
	if x := w.partition.tenant.lines; x != nil {
		x.update(w)
	}
}

func (s *perTenantReadyRuns) reposition() {
	if s.tenant.Paused { // block eagerly, so that [fairShareScheduler.minUsage] ignores it
		s.held, s.tenant.holding = true, true
	}
	s.usage = s.tenant.order[s.measure]
	s.group.shares.put(s, len(s.heaps) > 0 && !s.held)
	s.group.reposition()
}

func (g *perQueueReadyRuns) reposition() { g.parent().put(g, len(g.shares) > 0) }

// parent returns the heap that g belongs in. Each priority tier has one heap for
// blocked queues and another for unblocked queues.
func (g *perQueueReadyRuns) parent() *fairShareHeap[*perQueueReadyRuns] {
	if g.held {
		return &g.tier.held
	}
	return &g.tier.groups
}

// block suspends dispatch of the queue's runs, or resumes it if held is false.
func (g *perQueueReadyRuns) block(held bool) {
	if g.held != held {
		g.parent().put(g, false)
		g.held = held
		g.reposition()
	}
}

func (w *runHeap) findShare() *perTenantReadyRuns {
	t := w.partition.group.tier(w)
	g := t.free
	if w.partition.queue.mayBlock() {
		g = w.partition.queue.group(t, w.partition.at.activates, w.partition.at.probe)
	} else if g == nil {
		g = newQueueReadyRuns(t)
		t.free = g
	}
	if w.share != nil && w.share.group == g {
		return w.share
	}

	s := g.of[w.partition.tenant]
	if s == nil {
		s = &perTenantReadyRuns{heapPosition: heapPosition{at: -1}, group: g, tenant: w.partition.tenant, measure: w.partition.group.measure}
		g.of[s.tenant] = s
		s.tenant.shares = append(s.tenant.shares, s)
	}
	return s
}

func newQueueReadyRuns(t *priorityTier) *perQueueReadyRuns {
	return &perQueueReadyRuns{heapPosition: heapPosition{at: -1}, tier: t, of: make(map[*tenantState]*perTenantReadyRuns)}
}
