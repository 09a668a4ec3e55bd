package dispatch

import (
	"encoding/json"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// ReadyRunStats summarizes a queue's due runs. Only [Dispatcher.Ready] sets First, Gates,
// FirstByGate and Unschedulable.
type ReadyRunStats struct {
	Runs   int           `json:"runs"`           // includes canceled runs not yet popped
	Held   int           `json:"held,omitempty"` // blocked by a limit or pause, so more workers would not help
	Work   time.Duration `json:"work,omitempty"` // estimated total run time, excluding runs blocked by a rate or key
	Oldest time.Duration `json:"oldest"`         // wait of the oldest run; see also [Dispatcher.WaitsBehindKeys]
	First  store.RunID   `json:"first,omitzero"` // the oldest run; zero if all wait for their key or are at sites

	// AtSites counts the queue's leased runs that sites hold. Runs that wait for a site are Held.
	AtSites int `json:"at_sites,omitempty"`

	// Gates counts the runs by blocking gate; "worker" means they only need a slot.
	Gates map[string]int `json:"gates,omitempty"`

	// FirstByGate holds the oldest run that each gate blocks, except for the gate "order".
	// Leaders before 0.9.0 omit it.
	FirstByGate map[string]BlockedRun `json:"first_by_gate,omitempty"`

	// Unschedulable lists runs without an eligible worker, including the oldest of each task.
	Unschedulable []store.RunID `json:"unmanned,omitempty"`
}

// UnmarshalJSON also accepts the zero ID in First, which leaders before 0.8.0 send.
func (s *ReadyRunStats) UnmarshalJSON(data []byte) error {
	type plain ReadyRunStats
	form := struct {
		*plain
		First string `json:"first"`
	}{plain: (*plain)(s)}
	if err := json.Unmarshal(data, &form); err != nil {
		return err
	}
	if form.First == "" || form.First == (store.RunID{}).String() {
		return nil
	}
	return s.First.UnmarshalText([]byte(form.First))
}

// Demand summarizes the due runs by queue, or returns nil on a follower. It scans
// every partition of the ready queue, and every lease.
func (d *Dispatcher) Demand() map[string]ReadyRunStats { return scanned(d, (*scan).demand) }

func (s *scan) demand() map[string]ReadyRunStats {
	d := s.d
	var ready map[string]ReadyRunStats
	size := d.ready.maxWaitingQueues()
	s.unlocked(func() { ready = make(map[string]ReadyRunStats, size) })

	open := newSpareCapacities(d.limits.slots)
	for l := range s.partitions() {
		l.addDemand(s.now.elapsed, open)
	}
	sites := d.tracker.siteLabels()
	var ages map[string]time.Duration
	if d.ready.partitions.len() > 0 {
		ages = s.medianAges()
	}
	for l := range s.partitions() {
		key := &l.at
		r := ready[key.queue]
		n, first := l.waiting(s.start)

		eligible, follow, overQuota := 0, 0.0, open.planQuota(l, s.now.elapsed)
		if key.requires == nil || !slices.ContainsFunc(key.requires.labels, func(p store.Pair) bool { return sites[p] }) {
			eligible, follow = l.startable(s.now.elapsed, open, overQuota)
		}
		r.Runs += n
		r.Held += n - eligible
		r.Work += time.Duration(follow * float64(max(d.tracker.took[key.task], ages[key.task])))
		r.Oldest = max(r.Oldest, first.Wait)
		ready[key.queue] = r
	}

	for name, behind := range s.countsBehindKeys() {
		r := ready[name]
		r.Runs, r.Held = r.Runs+behind, r.Held+behind
		ready[name] = r
	}
	if len(sites) > 0 {
		s.countAtSites(ready)
	}
	return ready
}

// countsBehindKeys yields the queues with runs behind an ordered key, and their number.
func (s *scan) countsBehindKeys() iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for name, q := range s.d.limits.queues {
			if q.behind > 0 && !yield(name, q.behind) {
				return
			}
			s.step()
		}
	}
}

// medianAges returns, by task, how long the attempts that hold a slot have been running.
// That is a lower bound on their duration, and known before any has finished. The median
// keeps a few stuck attempts from making all runs of the task look slow.
func (s *scan) medianAges() map[string]time.Duration {
	starts := make(map[string][]int64)
	for _, l := range s.leases() {
		if l.fence != 0 && l.place == store.PlaceHeld {
			starts[l.spec.Task] = append(starts[l.spec.Task], l.since)
		}
	}
	ages := make(map[string]time.Duration, len(starts))
	s.unlocked(func() {
		for task, list := range starts {
			slices.Sort(list)
			ages[task] = time.Duration(s.now.elapsed - list[len(list)/2])
		}
	})
	return ages
}

// siteLabels returns the labels for which [store.State.GoesToSite] is true.
func (r *leaseTracker) siteLabels() map[store.Pair]bool {
	labels := make(map[store.Pair]bool)
	for _, ses := range r.sessions {
		if ses.Site != nil {
			labels[store.Pair{Key: store.SiteLabel}] = true
			labels[store.Pair{Key: store.SiteLabel, Value: ses.Node}] = true
		}
	}
	return labels
}

func (s *scan) countAtSites(queues map[string]ReadyRunStats) {
	for _, l := range s.leases() {
		if ses := s.d.tracker.sessions[l.session]; l.fence != 0 && ses != nil && ses.Site != nil {
			stats := queues[l.spec.Queue]
			stats.AtSites++
			queues[l.spec.Queue] = stats
		}
	}
}

// heldBy names the limit that blocks the first of the pending runs in w. If no limit
// does, the run only lacks a worker, and the result is "worker".
func (b *readyQueue) heldBy(w *runHeap, now clockReading) string {
	l := &b.candidate
	*l = b.headInput(w, now)
	for i := range gates {
		if gates[i].name == "due" { // the remaining gates concern workers
			break
		}
		if gates[i].blocks(l) {
			return gates[i].name
		}
	}
	if l.awaitsIsolation() {
		return "isolation"
	}
	return "worker"
}

// demandAhead is the window (ns) for estimating demand: a rate-limited run counts if it
// could start within this time. An instantaneous count would make an autoscaler flap.
const demandAhead = int64(time.Minute)

// spareCapacity is the unused concurrency and rate budget of a queue or tenant.
type spareCapacity struct {
	permits int // free permits, capped at starts
	starts  int // rate limit units within demandAhead
	demand  int // units that pending runs need
	active  int // runs that MaxActive still admits
	taken   int // a queue's assigned permits; see startable
}

// spareCapacities holds the spare capacity of each queue and tenant with due runs.
type spareCapacities struct {
	slots   uint64 // of all workers
	known   map[*limitState]*spareCapacity
	taken   map[[2]*limitState]int            // a limited tenant's assigned permits, by queue and tenant
	planned map[[2]*limitState]map[string]int // likewise for the resources under a tenant's quota

	unlimited spareCapacity // shared by the tenants without limits
}

func newSpareCapacities(slots uint64) *spareCapacities {
	return &spareCapacities{
		slots: slots, known: make(map[*limitState]*spareCapacity), taken: make(map[[2]*limitState]int), planned: make(map[[2]*limitState]map[string]int),
		unlimited: spareCapacity{permits: math.MaxInt, starts: math.MaxInt},
	}
}

// of returns the spare capacity of l's queue and tenant, as of the first call for each.
func (c *spareCapacities) of(l *pendingRunPartition, elapsed int64) (queue, tenant *spareCapacity) {
	find := func(q *limitState) *spareCapacity {
		spare := c.known[q]
		if spare == nil {
			spare = q.headroom(elapsed, c.slots)
			c.known[q] = spare
		}
		return spare
	}
	if t := l.tenant; t.Limit == 0 && t.Rate.N == 0 && !stopped(t.Queue) {
		return find(&l.queue.limitState), &c.unlimited
	}
	return find(&l.queue.limitState), find(&l.tenant.limitState)
}

func (q *limitState) headroom(elapsed int64, slots uint64) *spareCapacity {
	end := elapsed + demandAhead
	limit := q.Rate.RoomUntil(q.next, elapsed, end)
	switch {
	case q.Paused, q.Shut.Until > end:
		limit = 0
	case q.Shut.Pause > 0: // only a probe may start
		limit = min(limit, 1)
	}
	places := freePermits(q.Limit, q.executing(slots))
	return &spareCapacity{permits: min(places, limit), starts: limit, active: q.active.free(q.MaxActive)}
}

// fraction returns how much of the pending work a queue's or tenant's rate limit allows.
// It is the tokens available divided by the tokens that pending runs need, at most 1.
func (o *spareCapacity) fraction() float64 {
	return min(float64(o.starts)/float64(max(o.demand, 1)), 1)
}

func (l *pendingRunPartition) queues() [2]*limitState {
	return [2]*limitState{&l.queue.limitState, &l.tenant.limitState}
}

// demand estimates how many of the partition's runs could start within demandAhead ns
// of elapsed, the current monotonic time. It considers only the limits of their
// concurrency key, not those of their queue or tenant.
func (l *pendingRunPartition) demand(elapsed int64) (n int) {
	for w := range l.heaps() {
		n += len(w.entries)
	}
	if l.group.restriction.probing { // only a probe may start
		n = min(n, 1)
	}
	if k := l.at.key; k != nil {
		n = min(n, freePermits(l.queue.KeyLimit, k.busy()), l.runsFor(l.queue.KeyRate, l.queue.KeyRate.RoomUntil(k.next, elapsed, elapsed+demandAhead)))
		if l.at.activates {
			n = min(n, k.active.free(l.queue.KeyMaxActive))
		}
		if k.breakerState().Pause > 0 { // only a probe may start
			n = min(n, 1)
		}
	}
	return n
}

// cost estimates how many rate limit tokens one of l's runs uses. It samples the
// first run of each priority and returns the highest cost.
func (l *pendingRunPartition) cost(rate store.Rate) int {
	units := 1
	for w := range l.heaps() {
		if rate.N > 0 {
			units = max(units, int(w.head().cost))
		}
	}
	return units
}

// runsFor estimates how many runs can start with the given rate limit tokens.
func (l *pendingRunPartition) runsFor(rate store.Rate, units int) int {
	return max(units/l.cost(rate), min(units, 1))
}

// addDemand adds the rate limit tokens that the partition's runs need to the entries
// for their queue and tenant in open. elapsed is the current monotonic time (ns).
func (l *pendingRunPartition) addDemand(elapsed int64, open *spareCapacities) {
	own, tenant := open.of(l, elapsed)
	if own.permits == 0 || tenant.permits == 0 { // the queue or tenant cannot start any more runs
		return
	}
	n := l.demand(elapsed)
	own.demand += n * l.cost(l.queue.Rate)
	tenant.demand += n
}

// planQuota assigns what is left of a tenant's resource quotas to the demand of l, and returns
// how many of those runs do not fit. As with permits, each queue may count all of the unused quota.
func (c *spareCapacities) planQuota(l *pendingRunPartition, elapsed int64) (over int) {
	t, uses := l.tenant, l.at.uses()
	if len(uses) == 0 || t.MaxUses == "" && t.MaxUsesPerRun == "" {
		return 0
	}
	planned := c.planned[l.queues()]
	demand := l.demand(elapsed)
	fit := min(demand, t.runsWithinQuota(uses, planned))
	if t.resources.partitions == 1 { // there may be a million such tenants
		return demand - fit
	}

	if planned == nil {
		planned = make(map[string]int)
		c.planned[l.queues()] = planned
	}
	for _, u := range uses {
		planned[u.Name] += fit * int(u.N)
	}
	return demand - fit
}

// startable estimates how many of the partition's runs could start given enough workers:
// at counts immediate starts, and follow counts starts within demandAhead ns. open
// holds the spare capacity of each queue and tenant. The caller must first fill it by
// calling addDemand on every partition. overQuota of the runs do not fit a resource quota.
func (l *pendingRunPartition) startable(elapsed int64, open *spareCapacities, overQuota int) (at int, follow float64) {
	own, tenant := open.of(l, elapsed)
	if own.permits == 0 || tenant.permits == 0 {
		return 0, 0
	}
	n := l.demand(elapsed)
	withinQuota := n - overQuota
	if withinQuota == 0 {
		return 0, 0
	}
	if l.at.activates {
		n = min(n, own.active)
		own.active -= n
	}
	permits := min(own.permits, l.runsFor(l.queue.Rate, own.starts))
	// A queue's totals must not depend on the order in which partitions are visited. So
	// each queue may count all of its tenant's free permits, and partitions share rate
	// limit tokens in proportion to their demand.
	at = min(n, withinQuota, max(permits-own.taken, 0))
	if tenant.permits < math.MaxInt {
		at = min(at, tenant.permits-open.taken[l.queues()])
		open.taken[l.queues()] += at
	}
	own.taken += at
	return at, float64(n) * min(own.fraction(), tenant.fraction())
}
