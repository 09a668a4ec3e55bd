package dispatch

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A resourceReservation keeps small runs from starving a run that needs many resources.
//
// One worker is reserved for the most urgent large run. That worker gets no other runs
// that use the same resources, so they free up as its current runs finish. This may
// take arbitrarily long, so the reservation is switched off half of the time to limit
// idle capacity. Each on/off cycle is twice as long as the last, so the reservation
// eventually stays on long enough.
type resourceReservation struct {
	run       store.RunID
	partition *pendingRunPartition // the run's partition; unlike its group, it survives worker changes
	worker    *workerState         // nil during the off phase
	phase     int64                // length of this phase, ns
	until     int64                // end of this phase, elapsed ns
}

const firstPhase = int64(30 * time.Second)

// updateReservation sets a worker aside for the most urgent run that is waiting for
// worker resources, if any. A reserved worker may sit partly idle, so the reservation is
// lifted for half of the time, in alternating phases; see [resourceReservation].
func (b *readyQueue) updateReservation(st *store.State, now clockReading) {
	if len(b.index.interned) == 0 {
		return
	}
	first, needs, in := leastUrgent, (*runStartCandidate)(nil), (*pendingRunPartition)(nil)
	for t := range b.index.tiers() {
		w, lk, g := b.front(t, st, now)
		if w == nil || g == nil || g.name != "worker" || lk.left() > 0 || !lk.needsResources() {
			continue
		}
		if u := b.fair.urgencyInGroup(w, now.elapsed); u.before(&first) {
			first, needs, in = u, &lk, w.partition
		}
	}

	s := &b.reservation
	switch {
	case needs == nil:
		*s = resourceReservation{}
	case s.run != first.id || s.partition != in:
		*s = resourceReservation{run: first.id, partition: in, worker: needs.nearest(), phase: firstPhase, until: now.elapsed + firstPhase}
	case s.worker != nil && !slices.Contains(needs.group.workers, s.worker): // it detached
		s.worker = needs.nearest()
	case now.elapsed < s.until:
	case s.worker != nil:
		s.worker, s.until = nil, now.elapsed+s.phase
	default:
		s.phase *= 2
		s.worker, s.until = needs.nearest(), now.elapsed+s.phase
	}
}

// nearest returns the worker that is closest to having enough free resources for
// the run, or nil if all workers are draining.
func (l *runStartCandidate) nearest() (best *workerState) {
	least := 0
	for _, w := range l.group.workers {
		if w.draining() {
			continue
		}
		lacks := 0
		for _, u := range l.at.uses() {
			lacks += max(w.used[u.Name]+int(u.N)-w.capabilities.Has(u.Name), 0)
		}
		if best == nil || lacks < least {
			best, least = w, lacks
		}
	}
	return best
}

// excludes reports whether the run would use resources reserved on w.
func (s *resourceReservation) excludes(w *workerState, l *runStartCandidate) bool {
	if s.worker != w || l.claimsWorker(w) || s.partition.group == l.group && slices.Equal(s.partition.at.uses(), l.at.uses()) {
		return false
	}
	return slices.ContainsFunc(l.at.uses(), func(u store.Use) bool {
		return slices.ContainsFunc(s.partition.at.uses(), func(kept store.Use) bool { return kept.Name == u.Name })
	})
}
