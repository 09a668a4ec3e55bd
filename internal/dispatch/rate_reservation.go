package dispatch

import "github.com/escapement-go/scheduler/store"

// A rateLimitReservation keeps a run that needs many rate limit tokens
// ([store.Spec].Cost) from being starved by cheaper runs. For each priority, it
// holds a time (elapsed ns) before which no run may start, so that tokens
// accumulate. After that time all runs compete as usual. If another run takes the
// tokens first, the expensive run makes a new reservation.
//
// The token bucket never overflows during the wait, because a run never waits for
// more tokens than the bucket can hold (Burst).
type rateLimitReservation [store.NumPriorities]int64

// rateOpens returns the monotonic time (ns) at which a rate limit lets the run start.
func (u *rateAndConcurrencyUsage) rateOpens(rate store.Rate, l *runStartCandidate) int64 {
	at := rate.OpensFor(u.next, l.cost)
	if u.reserved != nil {
		return max(at, u.reserved[l.class])
	}
	return at
}

// reserveRate saves up rate limit tokens for the run at the head of w, which may cost
// several tokens. Runs of the same or lower priority are held back until there are
// enough. The head run's priority includes any increase earned by waiting.
func (lim *rateAndConcurrencyLimiter) reserveRate(w *runHeap, u *rateAndConcurrencyUsage, rate store.Rate) {
	if u.reserved == nil {
		u.reserved = new(rateLimitReservation)
	}
	head := w.head()
	for class := range head.rank(w.class, w.partition.at.within, lim.elapsed) + 1 {
		u.reserved[class] = max(u.reserved[class], rate.OpensFor(u.next, head.cost))
	}
	lim.reservations++
}

// cancelReservations stops saving up rate limit tokens for r, and unblocks the runs
// that were held back; see [rateLimitReservation].
func (lim *rateAndConcurrencyLimiter) cancelReservations(r *store.Run) {
	q := lim.queue(r.Spec.Queue)
	// This also drops other runs' reservations. Those runs reserve again.
	q.reserved = nil
	q.unblock()
	if k := lim.keyOf(r); k != nil {
		k.reserved = nil
		k.unblock()
	}
}

// paused cancels the reservations of a paused run and its steps.
func (lim *rateAndConcurrencyLimiter) paused(st *store.State, id store.RunID) {
	for r := range st.Tree(id) {
		if r.State == store.Scheduled && r.Spec.Cost > 1 {
			lim.cancelReservations(r)
		}
	}
}
