package sim

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// checkQueues: a queue runs no more at a time than its limit when one more starts, or
// goes on after it has waited, and none starts while it is paused, or while one that
// has waited wants to go on.
func checkQueues(s *Story) (b Breaches) {
	queues := make(bounds)
	counts := make(map[store.RunID]bool)
	busy := make(map[string]int) // by queue, and by key
	wants := make(map[store.RunID]*store.Run)
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Events {
			e := &a.Events[j]
			if queues.follow(e); e.Run == nil {
				continue
			}

			id, name := e.Run.ID, e.Run.Spec.Queue
			if e.Kind == store.EventResumed || e.Kind == store.EventRescheduled || e.Kind == store.EventFinished {
				delete(wants, id)
			}

			switch q := queues[name]; e.Kind {
			case store.EventLeased, store.EventResumed:
				if e.Kind == store.EventLeased && couldGoOn(wants, queues, name, busy) {
					b.add("entry %d leases run %v of queue %q, in which one that has waited wants to go on", a.Index, id, name)
				}
				counts[id] = true
				busy[name]++
				tenant := queues.of(store.TenantQueue(e.Run.Spec.Tenant))
				if busy[tenant.Name]++; tenant.Limit > 0 && busy[tenant.Name] > int(tenant.Limit) {
					b.add("entry %d leases run %v of tenant %q, or lets it go on: %d at a time, its limit is %d", a.Index, id, e.Run.Spec.Tenant, busy[tenant.Name], tenant.Limit)
				}
				if key := e.Run.KeyID().Name(); key != "" {
					if busy[key]++; q.KeyLimit > 0 && busy[key] > int(q.KeyLimit) {
						b.add("entry %d leases run %v of key %q, or lets it go on: %d at a time, the limit is %d", a.Index, id, e.Run.Key, busy[key], q.KeyLimit)
					}
				}
				if (q.Paused || tenant.Paused) && e.Kind == store.EventLeased {
					b.add("entry %d leases run %v of queue %q and tenant %q, one of which is paused", a.Index, id, name, e.Run.Spec.Tenant)
				}
				if q.Limit > 0 && name != wide && busy[name] > int(q.Limit) {
					b.add("entry %d leases run %v of queue %q, or lets it go on: %d at a time, its limit is %d", a.Index, id, name, busy[name], q.Limit)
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
			default: // changes nothing of it
			}
		}
	}
	return b
}

// couldGoOn reports whether a run of the queue that has waited could go on: neither its key nor its tenant has as many at work as it may.
func couldGoOn(wants map[store.RunID]*store.Run, queues bounds, name string, busy map[string]int) bool {
	for _, r := range wants {
		own, tenant := queues[name], queues.of(store.TenantQueue(r.Spec.Tenant))
		if r.Spec.Queue == name && (r.Key == "" || own.KeyLimit == 0 || busy[r.KeyID().Name()] < int(own.KeyLimit)) &&
			(tenant.Limit == 0 || busy[tenant.Name] < int(tenant.Limit)) {
			return true
		}
	}
	return false
}

// checkRates: however long it is looked at, and whoever leads, a queue and a key start no more runs than their rates allow. A run that was
// interrupted, or has not begun, gives its start back.
func checkRates(s *Story) (b Breaches) {
	queues := make(bounds)
	starts, returned := make(map[string][]int64), make(map[string][]int64) // ns elapsed, by queue and by key
	start := func(a *Applied, r *store.Run, key string, rate store.Rate) {
		if rate.N == 0 || key == "" {
			return
		}
		old := func(at int64) bool { return at <= a.Elapsed-rate.Per }
		starts[key] = append(slices.DeleteFunc(starts[key], old), a.Elapsed)
		returned[key] = slices.DeleteFunc(returned[key], old)
		if most := int(rate.N+max(rate.Burst, 1)-1) + len(returned[key]); len(starts[key]) > most {
			b.add("entry %d leases run %v of %q: %d starts within %v, want %d at most", a.Index, r.ID, key, len(starts[key]), time.Duration(rate.Per), most)
		}
	}

	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Events {
			switch e := &a.Events[j]; e.Kind {
			case store.EventQueueSet, store.EventTenantSet:
				if was := queues[e.Queue.Name]; was.Rate != e.Queue.Rate || was.KeyRate != e.Queue.KeyRate || was.Like != e.Queue.Like { // they begin afresh
					maps.DeleteFunc(starts, func(key string, _ []int64) bool {
						return key == e.Queue.Name || strings.HasPrefix(key, e.Queue.Name+"\x00") || e.Kind == store.EventTenantSet && key[0] == 0
					})
				}
				queues.follow(e)
			case store.EventLeased:
				q := queues[e.Run.Spec.Queue]
				start(a, e.Run, q.Name, q.Rate)
				start(a, e.Run, e.Run.KeyID().Name(), q.KeyRate)
				tenant := store.TenantQueue(e.Run.Spec.Tenant)
				start(a, e.Run, tenant, queues.of(tenant).Rate)
			case store.EventRescheduled:
				if e.Outcome.ReturnsStart() {
					for _, key := range places(e.Run) {
						returned[key] = append(returned[key], a.Elapsed)
					}
				}
			default: // starts nothing
			}
		}
	}
	return b
}

// checkPlaces: a handler that has waited, and has given its place in its queue to others
// meanwhile, goes on only once it has it again.
func checkPlaces(s *Story) (b Breaches) {
	type change struct {
		at    time.Time
		place store.RunPlace
	}

	changes := make(map[uint64][]change) // by fence
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Events {
			switch e := &a.Events[j]; e.Kind {
			case store.EventYielded, store.EventResuming, store.EventResumed:
				changes[e.Fence] = append(changes[e.Fence], change{a.At, e.Run.Place})
			default: // is of no place
			}
		}
	}

	for i := range s.Facts {
		f := &s.Facts[i]
		if f.What != Went {
			continue
		}
		place := store.PlaceHeld
		for _, c := range changes[f.Fence] {
			if !c.at.After(f.At) {
				place = c.place
			}
		}
		if place != store.PlaceHeld {
			b.add("run %v goes on at %v on %s, and has not got its place back", f.Run, f.At.Format(clockFormat), f.Node)
		}
	}
	return b
}
