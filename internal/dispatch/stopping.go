package dispatch

import (
	"time"

	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// stoppingPermits mirrors the permits of the canceled handlers that have not returned;
// see [storebridge.StoppingHandlers].
type stoppingPermits struct {
	byFence  map[uint64]leaseState
	sessions map[uint64]bool // of all such handlers, including those without a permit
	expiry   int64           // when the oldest exceeds [store.StopTimeout], elapsed ns, or 0
}

func stoppingIn(st *store.State) storebridge.StoppingHandlers[store.Run, store.Schedule] {
	return storeops.Table.Stopping(st)
}

// followStopping takes or releases the permits of the given handlers, as st requires.
func (d *Dispatcher) followStopping(st *store.State, handlers []*store.Run) {
	if len(handlers) == 0 {
		return
	}

	s, listed := &d.tracker.stopping, stoppingIn(st)
	for _, h := range handlers {
		switch l, counted := s.byFence[h.Fence]; {
		case !listed.HoldsPermit(h.Fence):
			if counted {
				delete(s.byFence, h.Fence)
				d.limits.end(&l)
			}
			d.timers.freed(st, h)
		case !counted:
			// Like a Critical run, the handler counts in addition to the workers' slots, because
			// its own worker may no longer be attached.
			l = leaseState{
				session: h.Session, fence: h.Fence, urgent: true,
				queue: d.limits.queue(h.Spec.Queue), tenant: d.fair.tenant(h.Spec.Tenant), key: d.limits.keyOf(h),
			}
			if l.key != nil {
				l.key.last = h.ID
			}
			d.limits.count(&l, +1)
			s.byFence[h.Fence] = l
		}
		s.sessions[h.Session] = true
		if len(listed.OfSession(h.Session)) == 0 {
			delete(s.sessions, h.Session)
		}
	}

	s.expiry = 0
	if all := listed.All(); len(all) > 0 {
		s.expiry = all[0].Due
	}
}

// expire forces a log entry once a handler has exceeded its time, since any entry releases it.
func (s *stoppingPermits) expire(e *logEntryBuilder) {
	if s.expiry != 0 && s.expiry <= e.elapsed {
		s.expiry = e.elapsed + int64(time.Second) // the entry is in flight
		e.add(store.Command{Kind: store.KindExpire, Expire: new(store.Expire)})
	}
}

// sleep returns the time until a handler exceeds its time, capped at limit. Both are ns.
func (s *stoppingPermits) sleep(elapsed, limit int64) int64 {
	if s.expiry == 0 {
		return limit
	}
	return min(limit, s.expiry-elapsed)
}

// repeatCancellations cancels the stopping handlers of w again. The worker reports those that it
// does not have, as when the lease and its cancellation were both lost with a connection.
func repeatCancellations(st *store.State, w *workerState) {
	for _, h := range stoppingIn(st).OfSession(w.session) {
		w.Cancel(h, h.Fence)
	}
}
