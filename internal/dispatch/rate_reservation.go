package dispatch

import "github.com/escapement-go/scheduler/store"

// A rateLimitReservation keeps cheap runs from taking a rate limit's tokens while
// they accumulate for an expensive run ([store.Spec].Cost). For each priority, it
// holds the time (elapsed ns) before which no run starts. After that time all
// runs compete as usual, and the expensive run reserves again if it loses.
//
// A run waits for at most Burst tokens, so a reservation wastes none.
type rateLimitReservation [store.NumPriorities]int64

// rateOpens returns when a rate limit allows the run to start, in elapsed ns.
func (u *rateAndConcurrencyUsage) rateOpens(rate store.Rate, l *runStartCheckInput) int64 {
	at := rate.OpensFor(u.next, l.cost)
	if u.reserved != nil {
		return max(at, u.reserved[l.class])
	}
	return at
}

// reserveRate reserves rate limit tokens for the first run in w. Only runs with a
// higher priority than that run has after aging may still take them.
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

// cancelReservations drops the rate limit reservations of r's queue and concurrency
// key. Other runs that still need one reserve again.
func (lim *rateAndConcurrencyLimiter) cancelReservations(r *store.Run) {
	q := lim.queue(r.Spec.Queue)
	q.reserved = nil
	q.unblock()
	if k := lim.keyOf(r); k != nil {
		k.reserved = nil
		k.unblock()
	}
}
