package dispatch

import "github.com/escapement-go/scheduler/store"

// A resumeReservation keeps a resuming handler from starving between the concurrency
// limits of its queue and its tenant.
//
// The handler needs a permit of both at once, and normally reserves neither. If other
// runs keep both limits full, that moment may never come. So once each limit has had room
// that the handler could not use, it reserves a permit of both. The reservation lapses
// after a while, in case a long run holds the other permit, and the next lasts twice as long.
//
// A handler reserves nothing while its key is full, because the key's holder may need the
// permits to clean up. It cannot starve there: runs of its key need the same permits.
type resumeReservation struct {
	hadRoom [2]bool     // in the order of [leaseState.queues]
	queue   *queueState // nil unless permits are reserved
	tenant  *tenantState
	until   int64 // end of the reservation, elapsed ns
	phase   int64 // its length, ns
}

// trackResuming starts tracking a lease if it waits for both limits.
func (r *leaseTracker) trackResuming(id store.RunID, l *leaseState) {
	if l.place == store.PlaceResuming && l.queue.Limit > 0 && l.tenant.Limit > 0 && r.resuming[id] == nil {
		r.resuming[id] = &resumeReservation{phase: firstPhase}
	}
}

// updateResuming makes and ends reservations. Call it after permits were released and
// before they are given to new runs.
func (r *leaseTracker) updateResuming(elapsed int64) {
	if r.limitsChanged {
		r.limitsChanged = false
		for id, l := range r.leases {
			r.trackResuming(id, &l)
		}
	}

	for id, s := range r.resuming {
		l, leased := r.leases[id]
		switch {
		case !leased || l.place != store.PlaceResuming:
			s.release()
			delete(r.resuming, id)
		case l.key != nil && l.key.full(l.queue.KeyLimit):
			s.release()
		case s.queue == nil:
			s.observe(&l, elapsed)
		case elapsed >= s.until:
			s.release()
			s.phase *= 2
		}
	}
}

func (s *resumeReservation) observe(l *leaseState, elapsed int64) {
	for i, q := range l.queues() {
		s.hadRoom[i] = s.hadRoom[i] || freePermits(q.Limit, q.busy()) > 0
	}
	if s.hadRoom[0] && s.hadRoom[1] {
		s.queue, s.tenant, s.until = l.queue, l.tenant, elapsed+s.phase
		l.queue.reservedPermits++
		l.tenant.reservedPermits++
	}
}

func (s *resumeReservation) release() {
	if s.queue != nil {
		s.queue.reservedPermits--
		s.tenant.reservedPermits--
		s.queue.unblock()
		s.tenant.unblock()
	}
	*s = resumeReservation{phase: s.phase}
}

// nextResuming returns the time until a reservation lapses, capped at sleep. Both are ns.
func (r *leaseTracker) nextResuming(elapsed, sleep int64) int64 {
	for _, s := range r.resuming {
		if s.queue != nil {
			sleep = min(sleep, s.until-elapsed)
		}
	}
	return sleep
}
