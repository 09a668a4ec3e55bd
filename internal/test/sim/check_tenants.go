package sim

import (
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

// bounds are what was set of queues and tenants, by the names that they have in the store. They are a second opinion on what holds for whom.
type bounds map[string]store.Queue

// follow takes note of an event that sets some.
func (b bounds) follow(e *store.Event) {
	if e.Kind == store.EventQueueSet || e.Kind == store.EventTenantSet {
		b[e.Queue.Name] = *e.Queue
	}
}

// of returns what holds for a queue or a tenant.
func (b bounds) of(name string) store.Queue {
	q := b[name]
	if name == "" || name[0] != 0 || name == store.TenantQueue(store.Locks) {
		return q
	}

	for _, other := range []store.Queue{b[store.TenantQueue(q.Like)], b[store.TenantQueue(store.AnyTenant)]} {
		if q.Like == "" && other.Name != store.TenantQueue(store.AnyTenant) {
			continue
		}
		for _, n := range [][2]*uint32{{&q.Limit, &other.Limit}, {&q.Weight, &other.Weight}, {&q.MaxWaiting, &other.MaxWaiting}, {&q.MaxSchedules, &other.MaxSchedules}} {
			if *n[0] == 0 {
				*n[0] = *n[1]
			}
		}
		for _, r := range [][2]*store.Rate{{&q.Rate, &other.Rate}, {&q.Calls, &other.Calls}} {
			if r[0].N == 0 {
				*r[0] = *r[1]
			}
		}
	}
	for _, n := range []*uint32{&q.Limit, &q.MaxWaiting, &q.MaxSchedules} {
		if *n == store.Unlimited {
			*n = 0
		}
	}
	return q
}

// usage is what a tenant has of the workers.
type usage struct {
	waits map[store.RunID]bool  // runs that could start if a worker had room
	has   map[store.RunID]int64 // runs at work, with since when, ns elapsed
	had   float64               // seconds of slots, by weight
}

// A rivalry is a time in which two tenants have more to do than the workers can. It ends with the leader: the next one lets all begin alike.
type rivalry struct {
	since   int64   // ns elapsed
	began   float64 // by how much the one had more than the other then
	all     float64 // slot seconds of all tenants up to then
	term    uint64
	longest int64 // run that was at work in it, ns
}

// checkShares: tenants that wait for workers all the time get slot time by their weights.
func checkShares(s *Story) (b Breaches) {
	set, tenants, rivals := make(bounds), make(map[string]*usage), make(map[[2]string]*rivalry)
	var now int64
	all := 0.0 // slot seconds
	for i := range s.Applied {
		a := &s.Applied[i]
		for name, u := range tenants {
			had := float64(len(u.has)) * float64(a.Elapsed-now) / 1e9
			u.had += had / float64(max(set.of(store.TenantQueue(name)).Weight, 1))
			all += had
		}
		now = a.Elapsed

		for j := range a.Events {
			e := &a.Events[j]
			if set.follow(e); e.Kind == store.EventTenantSet { // it may have another weight now
				name, _ := e.Queue.OfTenant()
				maps.DeleteFunc(rivals, func(pair [2]string, _ *rivalry) bool {
					return set.concerns(name, pair[0]) || set.concerns(name, pair[1])
				})
			}
			if e.Run == nil || e.Run.Spec.Task == store.Locks {
				continue
			}
			u := tenants[e.Run.Spec.Tenant]
			if u == nil {
				u = &usage{waits: make(map[store.RunID]bool), has: make(map[store.RunID]int64)}
				tenants[e.Run.Spec.Tenant] = u
			}
			if since, had := u.has[e.Run.ID]; had && (e.Run.State != store.Running || e.Run.Place != store.PlaceHeld) {
				for pair, r := range rivals {
					if slices.Contains(pair[:], e.Run.Spec.Tenant) {
						r.longest = max(r.longest, now-since)
					}
				}
			}
			u.follow(e.Run, now, set)
		}

		names := slices.Sorted(maps.Keys(tenants))
		for n, one := range names {
			for _, other := range names[n+1:] {
				pair, mine, its := [2]string{one, other}, tenants[one], tenants[other]
				if !set.mayRun(one, mine) || !set.mayRun(other, its) {
					delete(rivals, pair)
					continue
				}
				r := rivals[pair]
				if r == nil || r.term != a.Term {
					rivals[pair] = &rivalry{since: now, began: mine.had - its.had, all: all, term: a.Term}
					continue
				}
				more := mine.had - its.had - r.began
				for _, u := range []*usage{mine, its} {
					for _, since := range u.has {
						r.longest = max(r.longest, now-since)
					}
				}
				slots := (all - r.all) / (float64(now-r.since)/1e9 + 1e-9)
				if bound := 2 * slots * (float64(r.longest)/1e9 + 1); max(more, -more) > max(bound, 1) {
					b.add("entry %d: tenant %q has had %.0f slot seconds more than %q for its weight, want %.0f at most", a.Index, one, more, other, bound)
					delete(rivals, pair) // tell it once
				}
			}
		}
	}
	return b
}

// concerns reports whether what is set of one tenant may hold for another one.
func (b bounds) concerns(tenant, other string) bool {
	return tenant == other || tenant == store.AnyTenant || tenant == b[store.TenantQueue(other)].Like
}

// mayRun reports whether only the workers keep runs of a tenant from starting.
func (b bounds) mayRun(tenant string, u *usage) bool {
	q := b.of(store.TenantQueue(tenant))
	return len(u.waits) > 0 && q.Limit == 0 && q.Rate.N == 0 && !q.Paused
}

func (u *usage) follow(r *store.Run, now int64, set bounds) {
	delete(u.waits, r.ID)
	if r.State != store.Running || r.Place != store.PlaceHeld {
		delete(u.has, r.ID)
	} else if _, known := u.has[r.ID]; !known {
		u.has[r.ID] = now
	}

	own := set[r.Spec.Queue]
	bound := own.Limit > 0 || own.KeyLimit > 0 || own.Rate.N > 0 || own.KeyRate.N > 0 || own.Paused || own.Breaker.Min > 0 || len(r.Spec.Uses) > 0
	shares := r.Spec.Priority < store.Critical // that class goes before all others, whatever its tenant has had
	if r.State == store.Scheduled && r.Clock == store.Elapsed && r.Due <= now && shares && !bound {
		u.waits[r.ID] = true
	}
}

// checkPreempted: a run gives its slot to a more urgent one only if it allows that, after ten seconds of work, and three times between two
// checkpoints at most. That spends no attempt.
func checkPreempted(s *Story) (b Breaches) {
	asked := make(map[uint64]bool) // fences
	for i := range s.Facts {
		if f := &s.Facts[i]; f.What == Ended && f.Error == scheduler.ErrPreempted.Error() {
			asked[f.Fence] = true
		}
	}

	times := make(map[store.RunID]int) // since the last checkpoint
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Events {
			e := &a.Events[j]
			if e.Kind == store.EventCheckpointed {
				delete(times, e.Run.ID)
			}
			if e.Kind != store.EventRescheduled || !asked[e.Fence] || e.Outcome == store.OutcomeCrashed {
				continue
			}

			lease, was := s.leaseOf(e.Fence)
			worked := time.Duration(a.Elapsed - lease.Elapsed)
			if times[e.Run.ID]++; times[e.Run.ID] > 3 {
				b.add("entry %d: run %v has given its slot away %d times since its last checkpoint", a.Index, e.Run.ID, times[e.Run.ID])
			}
			if !was.Spec.Preemptible || was.Spec.Priority == store.Critical || worked < 10*time.Second {
				b.add("entry %d: run %v gives its slot away after %v, and allows it: %v", a.Index, e.Run.ID, worked, was.Spec.Preemptible)
			}
			if e.Run.Failures > was.Failures || e.Run.Crashes > was.Crashes || e.Outcome != store.OutcomeInterrupted {
				b.add("entry %d: run %v has spent an attempt by giving its slot away: %v", a.Index, e.Run.ID, e.Outcome)
			}
		}
	}
	return b
}
