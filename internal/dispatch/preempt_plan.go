package dispatch

import (
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// Preemptions and moves are planned by supposing that some leases have ended, and asking
// the gates. So they have no rules of their own about what keeps a run from starting.

// suppose takes the runs' leases out of the counts that the gates read (n = -1), or puts them
// back (n = +1). Nothing may be leased or blocked in between.
//
// Concurrency keys stay taken: a key serializes work, and no priority interrupts its holder.
func (r *leaseTracker) suppose(n int, runs ...*store.Run) {
	for _, run := range runs {
		l := r.leases[run.ID]
		l.countShared(n)
		if w := r.workers[l.session]; w != nil {
			w.count(&l, n)
		}
	}
}

// needsOnlyWorker reports whether the run passes every gate before the choice of a worker.
func (l *runStartCandidate) needsOnlyWorker() bool {
	for i := range gates {
		if g := &gates[i]; g.name != "worker" && g.blocks(l) {
			return false
		}
	}
	return true
}

// leaveStartFor reports whether l could start after the claimants, as far as the limits go
// that no claim covers: rates, active runs and keys. Preempting for it is useless otherwise.
func (t *claimTable) leaveStartFor(l *runStartCandidate) bool {
	var ofQueue, ofTenant, ofKey int
	for _, c := range t.all {
		if !c.active {
			continue
		}
		if c.queue == l.queue {
			ofQueue++
		}
		if c.tenant == l.tenant {
			ofTenant++
		}
		if l.key != nil && c.run.KeyID() == l.key.KeyID {
			ofKey++
		}
	}

	q := l.queue
	queueStarts := q.Rate.Room(q.next, l.elapsed) / int(max(l.cost, 1))
	if l.at.activates {
		queueStarts = min(queueStarts, q.active.free(q.MaxActive))
	}
	queueAllows := ofQueue == 0 || ofQueue < queueStarts
	tenantAllows := ofTenant == 0 || ofTenant < l.tenant.Rate.Room(l.tenant.next, l.elapsed)
	keyAllows := ofKey == 0 || ofKey < q.keyCapacity(l.key, l.elapsed)
	return queueAllows && tenantAllows && keyAllows
}

// planPreemption returns the worker on which l can start after the fewest of the eligible runs
// have stopped, and those runs. Earlier runs are preferred. Victims that free a limit may be
// on other workers. The worker is nil if no choice makes room.
func (r *leaseTracker) planPreemption(l *runStartCandidate, eligible []*store.Run) (best *workerState, victims []*store.Run) {
	forLimits, ok := r.fewestVictims(eligible, l.needsOnlyWorker)
	if !ok {
		return nil, nil
	}

	bySession := make(map[uint64][]*store.Run)
	position := make(map[*store.Run]int, len(eligible))
	for i, run := range eligible {
		bySession[run.Session] = append(bySession[run.Session], run)
		position[run] = i
	}
	byPosition := func(a, b *store.Run) int { return position[a] - position[b] }

	for _, w := range l.group.workers {
		if w.draining() {
			continue
		}
		candidates := slices.Concat(bySession[w.session], forLimits)
		slices.SortFunc(candidates, byPosition)
		runs, ok := r.fewestVictims(slices.Compact(candidates), func() bool { return w.accepts(l) && l.needsOnlyWorker() })
		better := cmp.Or(len(runs)-len(victims), slices.CompareFunc(runs, victims, byPosition)) < 0
		if ok && (best == nil || better) {
			best, victims = w, runs
		}
	}
	return best, victims
}

// fewestVictims selects runs whose end makes fits return true, none of them needlessly.
// Earlier runs are preferred. ok is false if all the runs would not suffice.
func (r *leaseTracker) fewestVictims(runs []*store.Run, fits func() bool) (victims []*store.Run, ok bool) {
	fitsWithout := func(runs ...*store.Run) bool {
		r.suppose(-1, runs...)
		defer r.suppose(+1, runs...)
		return fits()
	}
	if fits() {
		return nil, true
	}

	// A single victim loses less work than several.
	for _, run := range runs {
		if fitsWithout(run) {
			return []*store.Run{run}, true
		}
	}
	if !fitsWithout(runs...) {
		return nil, false
	}

	r.suppose(-1, runs...)
	for _, run := range slices.Backward(runs) {
		r.suppose(+1, run)
		if !fits() {
			r.suppose(-1, run)
			victims = append(victims, run)
		}
	}
	r.suppose(+1, victims...)
	slices.Reverse(victims)
	return victims, true
}
