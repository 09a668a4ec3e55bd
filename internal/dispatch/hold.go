package dispatch

import (
	"cmp"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// State.Apply decides the holds of a breaker with OnRetryAfter; see store/table_hold.go, which also
// defines a refusal. The dispatcher copies the holds after each attempt. The only change that it
// makes in advance is to close the gate when an attempt reports RetryAfter. Otherwise the log entry
// with that report would be full of leases that State.Apply rejects.

// After a hold, a backlog is attributed to it for a drain period. That period is as long as the
// hold was, clamped to these limits (ns).
const (
	shortestDrain = int64(time.Minute)
	longestDrain  = int64(time.Hour)
)

func (q *queueState) followsRetryAfter() bool {
	return q.Breaker.OnRetryAfter || q.KeyBreaker.OnRetryAfter
}

// anticipateHold closes the gate that a refusal will close, and reports whether rep is one.
func (lim *rateAndConcurrencyLimiter) anticipateHold(l *leaseState, rep *store.Report) (refused bool) {
	if rep.Outcome != store.OutcomeRetryAfter || rep.Delay <= 0 {
		return false
	}
	var state *store.Shut
	switch {
	case l.queue.KeyBreaker.OnRetryAfter && l.key != nil:
		if l.key.breaker == nil {
			l.key.breaker = new(concurrencyKeyCircuitBreaker)
		}
		state = &l.key.breaker.state
	case l.queue.Breaker.OnRetryAfter:
		state = &l.queue.Shut
	default:
		return false
	}
	wait := min(cmp.Or(rep.ServerDelay, rep.Delay), firstPause) // enough for the entry to be applied
	state.Until, state.Pause = max(state.Until, lim.elapsed+wait), wait
	return true
}

// followHolds copies from st the holds of r's queue and key, after an attempt of r has started
// or ended. Its cost does not depend on the number of keys.
func (lim *rateAndConcurrencyLimiter) followHolds(st *store.State, r *store.Run) {
	if !lim.mayHold || r == nil {
		return
	}
	q := lim.queues[r.Spec.Queue]
	if q == nil {
		return
	}

	if q.Breaker.OnRetryAfter {
		lim.syncHold(q, st.Queue(q.Name).Shut)
	}
	if q.KeyBreaker.OnRetryAfter && r.Key != "" {
		k := lim.keys.Get(r.KeyID())
		if k == nil && st.KeyBreaker(r.KeyID()).Pause > 0 {
			k = lim.key(r.KeyID())
		}
		if k != nil {
			k.syncBreaker(st, lim.elapsed)
		}
	}
}

func (lim *rateAndConcurrencyLimiter) syncHold(q *queueState, next store.Shut) {
	if next == q.Shut {
		return
	}
	if q.Shut.Pause > 0 && next.Pause == 0 {
		lim.fair.joinAll(q)
	}
	q.followRelease(q.Shut, next, lim.elapsed)
	q.Shut = next
	q.unblock()
}

// followRelease starts the drain period if the change from was to next ends a hold.
func (k *circuitBreaker) followRelease(was, next store.Shut, elapsed int64) {
	if was.Since != 0 && was.Since != next.Since {
		k.drainsUntil = max(k.drainsUntil, drainEnd(was, elapsed))
	}
}

// drainEnd returns the end of the drain period, in elapsed ns, for a hold that ends at end.
func drainEnd(s store.Shut, end int64) int64 {
	return end + min(max(end-s.Since, shortestDrain), longestDrain)
}

// explainsWait reports whether a hold in state s, or one that ended recently, is a normal reason
// for runs to wait. One that is overdue is not, and neither is one whose probes do not start.
func (k *circuitBreaker) explainsWait(s store.Shut, elapsed int64) bool {
	return !s.Overdue && (elapsed < k.drainsUntil || s.Since != 0 && elapsed < drainEnd(s, s.Asked))
}

// holdExplainsWait reports whether a hold of q, or of its key k, is a normal reason for a run
// to wait. k may be nil.
func (q *queueState) holdExplainsWait(k *concurrencyKeyUsage, elapsed int64) bool {
	if q.Shut.Overdue || !q.followsRetryAfter() {
		return false
	}
	return q.explainsWait(q.Shut, elapsed) || k != nil && k.breaker != nil && k.breaker.explainsWait(k.breaker.state, elapsed)
}

// HoldExplainsWait reports whether r waits because its queue or key is held as announced, or
// was until recently. It returns false on a follower.
func (d *Dispatcher) HoldExplainsWait(r *store.Run) bool {
	now := d.cfg.now()
	d.mu.Lock()
	defer d.unlockQuery()
	q := d.limits.queues[r.Spec.Queue]
	return q != nil && q.holdExplainsWait(d.limits.keys.Get(r.KeyID()), now.elapsed)
}

// addWait accounts for the wait of w's first run in q.Held and q.OtherWait.
func (q *QueueBacklog) addWait(ready *readyQueue, w *runHeap, wait time.Duration, elapsed int64) {
	switch p := w.partition; {
	case !p.queue.followsRetryAfter():
	case !p.queue.Paused && !p.tenant.Paused && p.queue.holdExplainsWait(ready.keyOfHead(w), elapsed):
		q.Held = true
	default:
		q.OtherWait = max(q.OtherWait, wait)
	}
}
