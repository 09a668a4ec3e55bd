package dispatch

import (
	"fmt"
	"maps"
	"math"

	"github.com/escapement-go/scheduler/store"
)

// AuditStall audits d as if the queue had stalled. No entry may be in flight.
func (d *Dispatcher) AuditStall(st *store.State, queue string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for at := range d.ready.partitions.all() {
		if at.queue == queue {
			d.stalls.suspects = map[string]stallSuspect{queue: {at: at, confirmed: true}}
			break
		}
	}
	d.audits.requested = true
	d.auditIfDue(st, d.cfg.now())
	if f := d.repairs.pending; f != nil {
		return f
	}
	return nil
}

// Compact rebuilds the timers, as if most were stale.
func (d *Dispatcher) Compact(st *store.State) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.timers.stale = math.MaxInt
	d.compact(st, d.cfg.now())
}

// Timers returns the number of timers that are set.
func (d *Dispatcher) Timers() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.timers.count()
}

// Wanted returns the number of interned requirements.
func (d *Dispatcher) Wanted() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.index.interned)
}

// Miscounted returns an error if the permit counts disagree with the leases.
func (d *Dispatcher) Miscounted() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	type places = [store.PlaceResuming + 1]int32
	has, want := make(map[*rateAndConcurrencyUsage]places), make(map[*rateAndConcurrencyUsage]places)
	for _, q := range d.limits.queues {
		has[&q.rateAndConcurrencyUsage] = q.permits
	}
	for _, t := range d.fair.tenants {
		has[&t.rateAndConcurrencyUsage] = t.permits
	}
	for k := range d.limits.keys.All() {
		has[&k.rateAndConcurrencyUsage] = k.permits
	}

	for _, l := range d.tracker.leases {
		of := []*rateAndConcurrencyUsage{&l.queue.rateAndConcurrencyUsage, &l.tenant.rateAndConcurrencyUsage}
		if l.key != nil {
			of = append(of, &l.key.rateAndConcurrencyUsage)
		}
		for _, u := range of {
			p := want[u]
			p[l.place]++
			want[u] = p
		}
	}
	for u, p := range has {
		if p != want[u] {
			return fmt.Errorf("permits = %v, want %v", p, want[u])
		}
	}
	return nil
}

// GrantByScan grants queued runs, checks each pick against a full scan, and returns
// the number granted.
func (d *Dispatcher) GrantByScan(b *store.Batch, st *store.State) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.limits.advance(b.Elapsed)
	g := d.newSchedulingPass(&logEntryBuilder{clockReading: clockReading{b.Wall, b.Elapsed}, b: b, st: st})
	for g.left > 0 {
		want, queued := g.scan(), g.queuedRuns()
		got := g.pick()

		// pick moves an unready run that would reserve a worker; see [readyQueue.removeUnready].
		if !maps.Equal(queued, g.queuedRuns()) {
			want = g.scan()
		}
		if got.heap != want.heap || got.runSortKey != want.runSortKey {
			return 0, fmt.Errorf("pick: got %+v of %+v, a scan has %+v of %+v, %s", got.runSortKey, got.input.at, want.runSortKey, want.input.at, want.heap.where())
		}
		if got.heap == nil {
			break
		}
		g.take(g.ready.overtaking.choose(&got))
	}
	g.finish()
	d.audits.proposed(b)
	return maxGrants.Get() - g.left, nil
}

// queuedRuns counts the runs of each partition.
func (g *schedulingPass) queuedRuns() map[*pendingRunPartition]int {
	counts := make(map[*pendingRunPartition]int)
	for _, l := range g.ready.partitions.all() {
		for w := range l.heaps() {
			counts[l] += len(w.entries)
		}
	}
	return counts
}

// scan is a brute-force pick.
func (g *schedulingPass) scan() leaseCandidate {
	best, byShare := g.scanBy(slotTime), g.scanBy(dominantShare)
	if byShare.heap != nil {
		byShare.order = g.fair.orderOf(byShare.input.tenant)
	}
	if byShare.before(&best.runSortKey) {
		return byShare
	}
	return best
}

func (g *schedulingPass) scanBy(m usageMeasure) leaseCandidate {
	best := leaseCandidate{runSortKey: leastUrgent}
	for _, l := range g.ready.partitions.all() {
		for w := range l.heaps() {
			if l.group.measure != m {
				continue
			}
			e := w.head()
			u := runSortKey{g.fair.orderOf(l.tenant), e.rank(w.class, l.at.within, g.elapsed), e.since, e.id}
			if g.fair.contested() {
				u.order = l.tenant.order[m]
			}
			lk := g.ready.headInput(w, g.clockReading)
			closed := lk.blocked()
			if prefetching := lk.prefetchingWorkers(closed); u.before(&best.runSortKey) && (closed == nil || len(prefetching) > 0) {
				best = leaseCandidate{heap: w, input: lk, runSortKey: u, prefetching: prefetching}
			}
		}
	}
	return best
}

// where describes the heap's position for failure messages.
func (w *runHeap) where() string {
	if w == nil || w.share == nil {
		return "not ranked"
	}
	s, g := w.share, w.share.group
	fronts := ""
	if g.tier.groups.Len() > 0 {
		f := g.tier.groups[0].shares[0].heaps[0]
		fronts = fmt.Sprintf("; tier head %+v, prefetch %v, due %v", f.partition.at, f.prefetch(), f.head())
	}
	return fmt.Sprintf("blocked by %T, share %v, group %v; positions %d, %d, %d; prefetch %v, correct tier %v%s",
		w.blockedBy, s.held, g.held, w.at, s.at, g.at, w.prefetch(), w.partition.group.tier(w) == g.tier, fronts)
}

// Corruptions are bugs that tests inject. Each assumes that the queue "default" has a
// limit and a pending run.
var Corruptions = map[string]func(*Dispatcher){
	"lost run":       func(d *Dispatcher) { d.ready.clear(d.tracker.workers) },
	"leaked permit":  func(d *Dispatcher) { d.limits.queue("default").permits[store.PlaceHeld]++ },
	"missed wake-up": func(d *Dispatcher) { d.limits.queue("default").groups[0].block(true) },
	"leaked slots":   func(d *Dispatcher) { d.index.workers[0].held += 100 },
	"broken index": func(d *Dispatcher) {
		for _, p := range d.ready.partitions.all() {
			p.firstHeap.entries = nil
		}
	},
}

// LineIndexes returns the number of tenants that have one.
func (d *Dispatcher) LineIndexes() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.ready.overtaking.indexed)
}

// ActiveTenants returns the number of tenants that a change of workers visits.
func (d *Dispatcher) ActiveTenants() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.fair.active)
}

// CountGateChecks returns how often f evaluates a run's gates.
func CountGateChecks(f func()) (n int) {
	first := gates[0].blocks
	defer func() { gates[0].blocks = first }()
	gates[0].blocks = func(l *runStartCandidate) bool {
		n++
		return first(l)
	}
	f()
	return n
}

// MarkKey makes the dispatcher's copy of a tripped key differ from the state, until the
// returned function reports whether it still does.
func (d *Dispatcher) MarkKey(id store.KeyID) (unchanged func() bool) {
	k := d.limits.keys.Get(id)
	k.breaker.state.Of++
	marked := k.breaker.state
	return func() bool {
		defer func() { k.breaker.state.Of = k.breaker.state.Failed }()
		return k.breaker.state == marked
	}
}

// SliceSize is the number of items that a scan or sweep visits in one hold of the lock.
func SliceSize() int { return sliceSize.Get() }

// ObserveScans makes scans call ended with the work of each slice, and between with the
// lock released.
func (d *Dispatcher) ObserveScans(ended func(work int), between func()) {
	d.scanObserver = &scanObserver{ended, between}
}

// Tracked returns the number of queues and tenants that the dispatcher has counters for.
func (d *Dispatcher) Tracked() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.limits.queues) + len(d.fair.tenants)
}

// BehindKeyEntries returns the size of the index of runs behind ordered keys.
func (d *Dispatcher) BehindKeyEntries() (n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, heaps := range d.timers.behindKey {
		n += len(heaps[store.Elapsed]) + len(heaps[store.Wall])
	}
	return n
}
