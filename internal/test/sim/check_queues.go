package sim

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// checkQueues verifies that queue, tenant and key concurrency limits hold, and that
// paused queues and tenants start no runs. It also verifies that a run waiting to regain
// its concurrency permit resumes before its queue starts a new run.
func checkQueues(s *Trace) (b Violations) {
	queues := make(queueAndTenantSettings)
	counts := make(map[store.RunID]bool)
	busy := make(map[string]int) // by queue, and by key
	wants := make(map[store.RunID]*store.Run)
	for a, e := range s.events() {
		if queues.follow(e); e.Run == nil {
			continue
		}

		id, name := e.Run.ID, e.Run.Spec.Queue
		if e.Kind == store.EventResumed || e.Kind == store.EventRescheduled || e.Kind == store.EventFinished {
			delete(wants, id)
		}

		switch q := queues[name]; e.Kind {
		case store.EventLeased, store.EventResumed:
			if e.Kind == store.EventLeased && couldResume(wants, queues, name, busy) {
				b.add("entry %d leases run %v of queue %q ahead of a resuming run", a.Index, id, name)
			}
			counts[id] = true
			busy[name]++
			tenant := queues.of(store.TenantQueue(e.Run.Spec.Tenant))
			if busy[tenant.Name]++; tenant.Limit > 0 && busy[tenant.Name] > int(tenant.Limit) {
				b.add("entry %d starts or resumes run %v of tenant %q: %d running, limit %d", a.Index, id, e.Run.Spec.Tenant, busy[tenant.Name], tenant.Limit)
			}
			if key := e.Run.KeyID().Name(); key != "" {
				if busy[key]++; q.KeyLimit > 0 && busy[key] > int(q.KeyLimit) {
					b.add("entry %d starts or resumes run %v of key %q: %d running, limit %d", a.Index, id, e.Run.Key, busy[key], q.KeyLimit)
				}
			}
			if (q.Paused || tenant.Paused) && e.Kind == store.EventLeased {
				b.add("entry %d leases run %v of queue %q and tenant %q, one of which is paused", a.Index, id, name, e.Run.Spec.Tenant)
			}
			if q.Limit > 0 && name != wide && busy[name] > int(q.Limit) {
				b.add("entry %d starts or resumes run %v of queue %q: %d running, limit %d", a.Index, id, name, busy[name], q.Limit)
			}
		case store.EventResuming:
			wants[id] = e.Run
		case store.EventFinished, store.EventRescheduled, store.EventYielded:
			if counts[id] {
				delete(counts, id)
				busy[name]--
				busy[store.TenantQueue(e.Run.Spec.Tenant)]--
				busy[e.Run.KeyID().Name()]--
			}
		default:
		}
	}
	return b
}

// couldResume reports whether any run of the named queue could resume without
// exceeding the concurrency limit of its key or tenant. wants holds the runs that
// are waiting to resume, and busy holds the usage of each limit.
func couldResume(wants map[store.RunID]*store.Run, queues queueAndTenantSettings, name string, busy map[string]int) bool {
	for _, r := range wants {
		own, tenant := queues[name], queues.of(store.TenantQueue(r.Spec.Tenant))
		if r.Spec.Queue == name && (r.Key == "" || own.KeyLimit == 0 || busy[r.KeyID().Name()] < int(own.KeyLimit)) &&
			(tenant.Limit == 0 || busy[tenant.Name] < int(tenant.Limit)) {
			return true
		}
	}
	return false
}

// checkRates verifies rate limits over a sliding window, across leader changes.
// Interrupted and unstarted attempts do not count toward the limit.
func checkRates(s *Trace) (b Violations) {
	queues := make(queueAndTenantSettings)
	starts, returned := make(map[string][]int64), make(map[string][]int64) // ns elapsed, by queue and by key
	start := func(a *AppliedEntry, r *store.Run, key string, rate store.Rate, cost uint32) {
		if rate.N == 0 || key == "" {
			return
		}
		old := func(at int64) bool { return at <= a.Elapsed-rate.Per }
		starts[key] = append(slices.DeleteFunc(starts[key], old), perUnit(a, cost)...)
		returned[key] = slices.DeleteFunc(returned[key], old)
		if maximum := int(rate.N+max(rate.Burst, 1)-1) + len(returned[key]); len(starts[key]) > maximum {
			b.add("entry %d leases run %v of %q: %d starts within %v, want %d at most", a.Index, r.ID, key, len(starts[key]), time.Duration(rate.Per), maximum)
		}
	}

	for a, e := range s.events() {
		switch e.Kind {
		case store.EventQueueSet, store.EventTenantSet:
			if was := queues[e.Queue.Name]; was.Rate != e.Queue.Rate || was.KeyRate != e.Queue.KeyRate || was.Like != e.Queue.Like { // resets the window
				maps.DeleteFunc(starts, func(key string, _ []int64) bool {
					return key == e.Queue.Name || strings.HasPrefix(key, e.Queue.Name+"\x00") || e.Kind == store.EventTenantSet && key[0] == 0
				})
			}
			queues.follow(e)
		case store.EventLeased:
			q := queues[e.Run.Spec.Queue]
			start(a, e.Run, q.Name, q.Rate, e.Run.Spec.Cost)
			start(a, e.Run, e.Run.KeyID().Name(), q.KeyRate, e.Run.Spec.Cost)
			tenant := store.TenantQueue(e.Run.Spec.Tenant)
			start(a, e.Run, tenant, queues.of(tenant).Rate, 1)
		case store.EventRescheduled:
			if e.Outcome.ReturnsStart() {
				for _, key := range limitScopes(e.Run) {
					returned[key] = append(returned[key], perUnit(a, e.Run.Spec.Cost)...)
				}
			}
		default:
		}
	}
	return b
}

// perUnit returns one timestamp for each rate limit token that a run uses, so that the
// caller can count tokens per time window. cost is the number of tokens; 0 means 1.
// Every timestamp is a.Elapsed, the time of the log entry being checked.
func perUnit(a *AppliedEntry, cost uint32) []int64 {
	return slices.Repeat([]int64{a.Elapsed}, int(max(cost, 1)))
}

// checkPermits verifies that a handler that released its concurrency permit resumes
// only after reacquiring it.
func checkPermits(s *Trace) (b Violations) {
	type concurrencyPermitChange struct {
		at    time.Time
		place store.RunPlace
	}

	changes := make(map[uint64][]concurrencyPermitChange) // by fence
	for a, e := range s.events() {
		switch e.Kind {
		case store.EventYielded, store.EventResuming, store.EventResumed:
			changes[e.Fence] = append(changes[e.Fence], concurrencyPermitChange{a.At, e.Run.Place})
		default:
		}
	}

	for i := range s.HandlerEvents {
		f := &s.HandlerEvents[i]
		if f.Kind != Resumed {
			continue
		}
		place := store.PlaceHeld
		for _, c := range changes[f.Fence] {
			if !c.at.After(f.At) {
				place = c.place
			}
		}
		if place != store.PlaceHeld {
			b.add("run %v resumed at %v on %s without its concurrency permit", f.Run, f.At.Format(clockFormat), f.Node)
		}
	}
	return b
}
