package dispatch

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A Critical run that finds no slot may preempt a [store.Spec.Preemptible] run.
//
// The victim is asked to stop, but keeps its lease until its handler returns, so it
// never runs twice at once. That request is not replicated; a new leader asks again.
const (
	preemptAfter     = int64(100 * time.Millisecond) // minimum wait of the Critical run
	minVictimRunTime = int64(10 * time.Second)       // minimum run time of the victim
	maxPreemptions   = 3                             // per run, including interruptions by deploys
	preemptTimeout   = int64(10 * time.Second)       // then another victim is chosen
)

// A preemptionVictim tracks the lease of a preemptible run.
type preemptionVictim struct {
	since     int64 // lease time, elapsed ns
	requested int64 // time of the preemption request, or 0
}

// critical calls yield for each Critical run that is next in line and waits only
// for a free worker. st is nil outside a pass.
func (b *readyQueue) critical(st *store.State, now clockReading, yield func(w *runHeap, l *runStartCandidate)) {
	for _, c := range b.index.groups {
		for _, aging := range c.aging {
			for i := range aging.tiers[store.Critical] {
				w, lk, g := b.front(&aging.tiers[store.Critical][i], st, now)
				if w != nil && g != nil && lk.left() <= 0 && g.name == "worker" {
					yield(w, &lk)
				}
			}
		}
	}
}

// nextPreempt returns the time until preemption should next be tried, or the sleep
// argument if that is shorter. Both are in ns. Preemption is retried every second,
// because a run can be preempted only after it has executed for a while.
func (d *Dispatcher) nextPreempt(now clockReading, sleep int64) int64 {
	for _, w := range d.index.workers {
		if w.kept > 0 && now.elapsed <= w.keptUntil { // other runs may then use the slots
			sleep = min(sleep, w.keptUntil+1-now.elapsed)
		}
	}
	if len(d.tracker.victims) == 0 {
		return sleep
	}
	d.ready.critical(nil, now, func(w *runHeap, _ *runStartCandidate) {
		at := w.head().since + preemptAfter
		if looked := d.tracker.lastPreempt; looked >= at {
			at = looked + int64(time.Second)
		}
		sleep = min(sleep, at-now.elapsed)
	})
	return sleep
}

// preempt frees worker slots for Critical runs that have waited preemptAfter.
func (d *Dispatcher) preempt(e *logEntryBuilder) {
	if len(d.tracker.victims) == 0 {
		return
	}
	d.tracker.lastPreempt = e.elapsed
	d.ready.critical(e.st, e.clockReading, func(w *runHeap, l *runStartCandidate) {
		if e.elapsed-w.head().since >= preemptAfter {
			d.tracker.preemptFor(e, l, len(w.entries))
		}
	})
}

// preemptFor interrupts executing runs to free worker slots for the Critical run
// described by l. wanted is the number of slots needed. Preemptions in progress are
// limited to an eighth of the eligible workers' slots, but one is always allowed.
func (r *leaseTracker) preemptFor(e *logEntryBuilder, l *runStartCandidate, wanted int) {
	slots, queried := 0, 0
	for _, w := range l.group.workers {
		slots += w.slots
	}

	var eligible []*store.Run
	for id, g := range r.victims {
		lease := r.leases[id]
		w, run := r.workers[lease.session], e.st.LiveRun(id)
		switch {
		case w == nil || w.draining() || run == nil || run.Fence != lease.fence || !slices.Contains(l.group.workers, w):
		case g.requested != 0 && e.elapsed-g.requested < preemptTimeout:
			queried++
		case g.requested != 0, e.elapsed-g.since < minVictimRunTime, run.Interrupts >= maxPreemptions, run.Spec.Priority == store.Critical, run.Place != store.PlaceHeld:
		case w.makesRoom(l, lease.uses):
			eligible = append(eligible, run)
		}
	}

	// Prefer the tenant with the highest usage, then the lowest priority, then the
	// newest run.
	slices.SortFunc(eligible, func(a, b *store.Run) int {
		return cmp.Or(
			cmp.Compare(r.fair.orderOf(r.fair.tenant(b.Spec.Tenant)), r.fair.orderOf(r.fair.tenant(a.Spec.Tenant))),
			cmp.Compare(a.Spec.Priority, b.Spec.Priority), cmp.Compare(r.victims[b.ID].since, r.victims[a.ID].since), a.ID.Compare(b.ID),
		)
	})
	for _, run := range eligible[:min(len(eligible), max(min(wanted, max(slots/8, 1))-queried, 0))] {
		w := r.workers[run.Session]
		if e.elapsed > w.keptUntil {
			w.kept = 0 // the reservation expired
		}
		w.kept, w.keptUntil = w.kept+1, e.elapsed+preemptTimeout
		r.victims[run.ID].requested = e.elapsed
		w.Preempt(run, run.Fence)
	}
}

// makesRoom reports whether freeing the given resources would leave the worker with
// enough for the run that l describes.
func (w *workerState) makesRoom(l *runStartCandidate, has []store.Use) bool {
	for _, u := range l.at.uses() {
		left := w.capabilities.Has(u.Name) - w.used[u.Name]
		for _, had := range has {
			if had.Name == u.Name {
				left += int(had.N)
			}
		}
		if left < int(u.N) {
			return false
		}
	}
	return true
}

// keeps returns how many of the worker's slots the candidate run l may not use. A slot
// freed by interrupting a run is briefly reserved for runs of Critical priority.
func (w *workerState) keeps(l *runStartCandidate) int {
	if w.kept == 0 || l.class == store.Critical || l.elapsed > w.keptUntil {
		return 0
	}
	return w.kept
}
