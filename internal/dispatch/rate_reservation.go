package dispatch

import "github.com/escapement-go/scheduler/store"

// A rateLimitReservation keeps a run that needs many rate limit tokens
// ([store.Spec].Cost) from being starved by cheaper runs. For each priority, it
// holds a time (elapsed ns) before which no run may start, so that tokens
// accumulate. After that time all runs compete as usual. If the expensive run
// loses, it reserves again.
//
// No tokens are wasted, because a run never waits for more than the bucket can hold
// (Burst).
type rateLimitReservation [store.NumPriorities]int64

// rateOpens returns when a rate limit allows the run to start, in elapsed ns.
func (u *rateAndConcurrencyUsage) rateOpens(rate store.Rate, l *runStartCheckInput) int64 {
	at := rate.OpensFor(u.next, l.cost)
	if u.reserved != nil {
		return max(at, u.reserved[l.class])
	}
	return at
}

// reserveRate lets rate limit tokens accumulate for the first run in w, by holding
// back runs of the same or lower priority. The run's priority includes any increase
// that it has earned by waiting.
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
