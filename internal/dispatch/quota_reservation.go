package dispatch

import (
	"math"
	"slices"

	"github.com/escapement-go/scheduler/internal/quota"
	"github.com/escapement-go/scheduler/store"
)

// A quotaReservation sets part of a tenant's resource quota aside for its most urgent
// run, which smaller runs would otherwise starve.
//
// Like a [resourceReservation], it is off half of the time, in phases that double. The
// runs that hold the quota may never end, or may be waiting for the smaller runs.
type quotaReservation struct {
	run   store.RunID
	uses  []store.Use
	rank  int64 // the run's priority after aging
	off   bool
	phase int64 // length of this phase, ns
	until int64 // end of this phase, elapsed ns

	class     store.Priority // the run's priority before aging
	overtaken int            // runs with resources that have started ahead of it
}

// maxOvertakes limits the runs of equal priority that start ahead of a run before its
// reservation applies to them. Most runs fit by then, so little of the quota sits idle.
const maxOvertakes = 8

// withheld returns the amount of a resource that the candidate must leave unused. Runs of
// the same size need no reservation, because they start in order.
func (s *quotaReservation) withheld(l *runStartCandidate, resource string) int {
	at := slices.IndexFunc(s.uses, func(u store.Use) bool { return u.Name == resource })
	if at < 0 || s.off || int64(l.class) > s.rank || slices.Equal(s.uses, l.at.uses()) {
		return 0
	}
	if l.class >= s.class && s.overtaken < maxOvertakes {
		return 0
	}
	return int(s.uses[at].N)
}

// started records a lease for one of the tenant's runs with resources.
func (s *quotaReservation) started(run store.RunID) {
	if s.run == run {
		*s = quotaReservation{}
	} else {
		s.overtaken++
	}
}

// reserveFor moves the reservation to the first run of w, or ends it if w is nil.
func (r *tenantResources) reserveFor(w *runHeap, elapsed int64) {
	s, before := &r.reserved, r.reserved
	if w == nil {
		*s = quotaReservation{}
	} else {
		s.follow(w, elapsed)
	}
	reranked := s.rank != before.rank || s.class != before.class
	if s.run != before.run || s.off != before.off || reranked || !slices.Equal(s.uses, before.uses) {
		r.unblock()
	}
}

func (s *quotaReservation) follow(w *runHeap, elapsed int64) {
	switch {
	case s.run != w.head().id:
		*s = quotaReservation{run: w.head().id, phase: firstPhase, until: elapsed + firstPhase}
	case elapsed >= s.until:
		if s.off {
			s.phase *= 2
		}
		s.off = !s.off
		s.until = elapsed + s.phase
	}
	s.uses, s.class = w.partition.at.uses(), w.class
	s.rank = w.head().rank(w.class, w.partition.at.within, elapsed)
}

// updateQuotaReservations reviews the tenants that have reached a quota and still have a
// backlog. Call it after leases were released and before new ones are granted.
func (d *Dispatcher) updateQuotaReservations(st *store.State, now clockReading) {
	d.limits.nextQuotaPhase = 0
	if len(d.limits.atQuota) == 0 || d.cfg.NoQuotaReservations {
		return
	}
	for t := range d.limits.atQuota {
		w := d.ready.firstUnderQuota(t, now)
		for w != nil && d.ready.removeUnready(w, st, new(d.ready.headInput(w, now))) {
			w = d.ready.firstUnderQuota(t, now)
		}
		t.resources.reserveFor(w, now.elapsed)

		until := t.resources.reserved.until
		if w != nil && (d.limits.nextQuotaPhase == 0 || until < d.limits.nextQuotaPhase) {
			d.limits.nextQuotaPhase = until
		}
		if t.resources.partitions == 0 {
			t.resources.unblock() // drops the empty heaps
			delete(d.limits.atQuota, t)
		}
	}
}

// firstUnderQuota returns the heap with t's most urgent run that counts toward a total
// quota and could use a reservation, or nil.
func (b *readyQueue) firstUnderQuota(t *tenantState, now clockReading) (first *runHeap) {
	best := leastUrgent
	for p := range t.allPartitions() {
		for w := range p.heaps() {
			if len(p.at.uses()) == 0 {
				continue
			}
			e := w.head()
			key := runSortKey{rank: e.rank(w.class, p.at.within, now.elapsed), since: e.since, id: e.id}
			if !key.before(&best) {
				continue
			}
			b.candidate = b.headInput(w, now)
			if b.candidate.mayReserveQuota() {
				first, best = w, key
			}
		}
	}
	return first
}

// mayReserveQuota reports whether the run lacks only things that it can reserve. If it
// needed all of those at one instant, it could starve.
func (l *runStartCandidate) mayReserveQuota() bool {
	limited := func(u store.Use) bool { return quota.Limit(l.tenant.MaxUses, u.Name) != math.MaxInt }
	_, _, oversized := l.tenant.Oversized(l.at.uses())
	if oversized || !slices.ContainsFunc(l.at.uses(), limited) {
		return false
	}
	for i := range gates {
		if g := &gates[i]; g.name != quotaGate && !l.reservesAt(g) && g.blocks(l) {
			return false
		}
	}
	return true
}
