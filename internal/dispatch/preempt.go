package dispatch

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A Critical run that finds no slot may preempt a [store.Spec.Preemptible] run.
//
// Preemption is cooperative: the victim keeps its lease until its handler returns,
// so it never runs twice at once. Requests are not replicated; a new leader repeats them.
const (
	preemptAfter = int64(100 * time.Millisecond) // minimum wait of the Critical run
	leastWork    = int64(10 * time.Second)       // minimum run time of the victim
	mostPreempts = 3                             // per run, including interruptions by deploys
	answerWithin = int64(10 * time.Second)       // then another victim is chosen
)

// A preemptionVictim tracks the lease of a preemptible run.
type giver struct {
	since int64 // lease time, elapsed ns
	asked int64 // time of the preemption request, or 0
}

// critical yields the head of each Critical tier that lacks only a free worker.
func (b *backlog) critical(now moment, yield func(w *line, l *look)) {
	for _, c := range b.crews {
		for _, ladder := range c.ladders {
			for i := range ladder.tiers[store.Critical] {
				w, lk, g := b.front(&ladder.tiers[store.Critical][i], now)
				if w != nil && g != nil && lk.left() <= 0 && g.name == "worker" {
					yield(w, &lk)
				}
			}
		}
	}
}

// nextPreempt returns the ns until preemption should be tried, capped at sleep. It
// is retried every second, since victims become eligible over time.
func (d *Dispatcher) nextPreempt(now moment, sleep int64) int64 {
	if len(d.roster.givers) == 0 {
		return sleep
	}
	d.backlog.critical(now, func(w *line, _ *look) {
		at := w.head().since + preemptAfter
		if looked := d.roster.looked; looked >= at {
			at = looked + int64(time.Second)
		}
		sleep = min(sleep, at-now.elapsed)
	})
	return sleep
}

// preempt requests slots for Critical runs that have waited for preemptAfter.
func (d *Dispatcher) preempt(e *draft) {
	if len(d.roster.givers) == 0 {
		return
	}
	d.roster.looked = e.elapsed
	d.backlog.critical(e.moment, func(w *line, l *look) {
		if e.elapsed-w.head().since >= preemptAfter {
			d.roster.askFor(e, l, len(w.heap))
		}
	})
}

// preemptFor preempts up to wanted runs, but at most an eighth of the group's slots
// at once.
func (r *roster) askFor(e *draft, l *look, wanted int) {
	slots, asked := 0, 0
	for _, w := range l.crew.workers {
		slots += w.slots
	}

	var could []*store.Run
	for id, g := range r.givers {
		lease := r.leases[id]
		w, run := r.workers[lease.session], e.st.LiveRun(id)
		switch {
		case w == nil || w.stops() || run == nil || run.Fence != lease.fence || !slices.Contains(l.crew.workers, w):
		case g.asked != 0 && e.elapsed-g.asked < answerWithin:
			asked++
		case g.asked != 0, e.elapsed-g.since < leastWork, run.Interrupts >= mostPreempts, run.Spec.Priority == store.Critical, run.Place != store.PlaceHeld:
		case w.makesRoom(l, lease.uses):
			could = append(could, run)
		}
	}

	// Prefer the tenant with the highest usage, then the lowest priority, then the
	// newest run.
	slices.SortFunc(could, func(a, b *store.Run) int {
		return cmp.Or(
			cmp.Compare(r.backlog.orderOf(r.backlog.tenant(b.Spec.Tenant)), r.backlog.orderOf(r.backlog.tenant(a.Spec.Tenant))),
			cmp.Compare(a.Spec.Priority, b.Spec.Priority), cmp.Compare(r.givers[b.ID].since, r.givers[a.ID].since), a.ID.Compare(b.ID),
		)
	})
	for _, run := range could[:min(len(could), max(min(wanted, max(slots/8, 1))-asked, 0))] {
		w := r.workers[run.Session]
		if e.elapsed > w.keptUntil {
			w.kept = 0 // the reservation expired
		}
		w.kept, w.keptUntil = w.kept+1, e.elapsed+answerWithin
		r.givers[run.ID].asked = e.elapsed
		w.Preempt(run, run.Fence)
	}
}

// makesRoom reports whether freeing the resources in has would let the run fit on w.
func (w *worker) makesRoom(l *look, has []store.Use) bool {
	for _, u := range l.crew.uses {
		left := w.gear.Has(u.Name) - w.used[u.Name]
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

// keeps returns the number of preempted slots reserved for Critical runs.
func (w *worker) keeps(l *look) int {
	if w.kept == 0 || l.class == store.Critical || l.elapsed > w.keptUntil {
		return 0
	}
	return w.kept
}
