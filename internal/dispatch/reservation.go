package dispatch

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A reservation keeps small runs from starving a run that needs many resources.
//
// One worker at a time is reserved for the most urgent such run, and gets no other
// runs that use those resources. Since run times are unknown, the reservation
// alternates between on and off, doubling the period each cycle. It eventually
// outlasts the worker's runs, and idles at most half of its capacity.
type saving struct {
	run    store.RunID
	lane   *lane   // the run's lane; unlike its group, it survives worker changes
	worker *worker // nil during the off phase
	turn   int64   // length of this phase, ns
	until  int64   // end of this phase, elapsed ns
}

const firstTurn = int64(30 * time.Second)

// updateReservation starts, advances or ends the reservation after a grant pass.
func (b *backlog) save(now moment) {
	if len(b.wanted) == 0 {
		return
	}
	first, wants, in := leastUrgent, (*look)(nil), (*lane)(nil)
	for t := range b.tiers() {
		w, lk, g := b.front(t, now)
		if w == nil || g == nil || g.name != "worker" || lk.left() > 0 || !lk.short() {
			continue
		}
		if u := b.urgencyOf(w, now.elapsed); u.before(&first) {
			first, wants, in = u, &lk, w.lane
		}
	}

	s := &b.saving
	switch {
	case wants == nil:
		*s = saving{}
	case s.run != first.id || s.lane != in:
		*s = saving{run: first.id, lane: in, worker: wants.nearest(), turn: firstTurn, until: now.elapsed + firstTurn}
	case s.worker != nil && !slices.Contains(wants.crew.workers, s.worker): // it detached
		s.worker = wants.nearest()
	case now.elapsed < s.until:
	case s.worker != nil:
		s.worker, s.until = nil, now.elapsed+s.turn
	default:
		s.turn *= 2
		s.worker, s.until = wants.nearest(), now.elapsed+s.turn
	}
}

// nearest returns the worker with the smallest resource shortfall, or nil if all
// are draining.
func (l *look) nearest() (best *worker) {
	least := 0
	for _, w := range l.crew.workers {
		if w.stops() {
			continue
		}
		lacks := 0
		for _, u := range l.crew.uses {
			lacks += max(w.used[u.Name]+int(u.N)-w.gear.Has(u.Name), 0)
		}
		if best == nil || lacks < least {
			best, least = w, lacks
		}
	}
	return best
}

// excludes reports whether the run would use resources reserved on w.
func (s *saving) bars(w *worker, l *look) bool {
	return s.worker == w && s.lane.crew != l.crew && slices.ContainsFunc(l.crew.uses, func(u store.Use) bool {
		return slices.ContainsFunc(s.lane.crew.uses, func(kept store.Use) bool { return kept.Name == u.Name })
	})
}
