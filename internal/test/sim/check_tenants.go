package sim

import (
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

// queueAndTenantSettings holds the settings of queues and tenants by name. A tenant's
// key is store.TenantQueue(tenant).
type queueAndTenantSettings map[string]store.Queue

func (b queueAndTenantSettings) follow(e *store.Event) {
	if e.Kind == store.EventQueueSet || e.Kind == store.EventTenantSet {
		b[e.Queue.Name] = *e.Queue
	}
}

// of returns the effective settings of a queue or tenant. It fills in a tenant's unset
// limits from its Like tenant and the defaults, without using the code under test.
func (b queueAndTenantSettings) of(name string) store.Queue {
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

type tenantUsage struct {
	ready    map[store.RunID]bool  // runs waiting only for a slot
	running  map[store.RunID]int64 // start time, elapsed ns
	consumed float64               // slot seconds divided by weight
}

// A tenantContentionPeriod is a span of one leader term when two tenants have backlogs.
type tenantContentionPeriod struct {
	since   int64   // ns elapsed
	began   float64 // difference in consumption at the start
	all     float64 // total slot seconds at the start
	term    uint64
	longest int64 // longest attempt, ns
}

// checkShares verifies that tenants with backlogs occupy worker slots for times
// proportional to their weights.
func checkShares(s *Trace) (b Violations) {
	set, tenants, contending := make(queueAndTenantSettings), make(map[string]*tenantUsage), make(map[[2]string]*tenantContentionPeriod)
	var now int64
	all := 0.0 // slot seconds
	for i := range s.Applied {
		a := &s.Applied[i]
		for name, u := range tenants {
			had := float64(len(u.running)) * float64(a.Elapsed-now) / 1e9
			u.consumed += had / float64(max(set.of(store.TenantQueue(name)).Weight, 1))
			all += had
		}
		now = a.Elapsed

		for j := range a.Events {
			e := &a.Events[j]
			if set.follow(e); e.Kind == store.EventTenantSet { // the weight may have changed
				name, _ := e.Queue.OfTenant()
				maps.DeleteFunc(contending, func(pair [2]string, _ *tenantContentionPeriod) bool {
					return set.concerns(name, pair[0]) || set.concerns(name, pair[1])
				})
			}
			if e.Run == nil || e.Run.Spec.Task == store.Locks {
				continue
			}
			u := tenants[e.Run.Spec.Tenant]
			if u == nil {
				u = &tenantUsage{ready: make(map[store.RunID]bool), running: make(map[store.RunID]int64)}
				tenants[e.Run.Spec.Tenant] = u
			}
			if since, had := u.running[e.Run.ID]; had && (e.Run.State != store.Running || e.Run.Place != store.PlaceHeld) {
				for pair, r := range contending {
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
					delete(contending, pair)
					continue
				}
				r := contending[pair]
				if r == nil || r.term != a.Term {
					contending[pair] = &tenantContentionPeriod{since: now, began: mine.consumed - its.consumed, all: all, term: a.Term}
					continue
				}
				more := mine.consumed - its.consumed - r.began
				for _, u := range []*tenantUsage{mine, its} {
					for _, since := range u.running {
						r.longest = max(r.longest, now-since)
					}
				}
				slots := (all - r.all) / (float64(now-r.since)/1e9 + 1e-9)
				if bound := 2 * slots * (float64(r.longest)/1e9 + 1); max(more, -more) > max(bound, 1) {
					b.add("entry %d: tenant %q got %.0f weighted slot seconds more than %q, want at most %.0f", a.Index, one, more, other, bound)
					delete(contending, pair) // report once
				}
			}
		}
	}
	return b
}

// concerns reports whether a change to tenant's settings can affect the tenant named other.
func (b queueAndTenantSettings) concerns(tenant, other string) bool {
	return tenant == other || tenant == store.AnyTenant || tenant == b[store.TenantQueue(other)].Like
}

// mayRun reports whether a tenant has due runs, is not paused, and has no concurrency
// or rate limit.
func (b queueAndTenantSettings) mayRun(tenant string, u *tenantUsage) bool {
	q := b.of(store.TenantQueue(tenant))
	return len(u.ready) > 0 && q.Limit == 0 && q.Rate.N == 0 && !q.Paused
}

func (u *tenantUsage) follow(r *store.Run, now int64, set queueAndTenantSettings) {
	delete(u.ready, r.ID)
	if r.State != store.Running || r.Place != store.PlaceHeld {
		delete(u.running, r.ID)
	} else if _, known := u.running[r.ID]; !known {
		u.running[r.ID] = now
	}

	own := set[r.Spec.Queue]
	bound := own.Limit > 0 || own.KeyLimit > 0 || own.Rate.N > 0 || own.KeyRate.N > 0 || own.Paused || own.Breaker.Min > 0 || own.ControlsAdmission() || len(r.Spec.Uses) > 0
	shares := r.Spec.Priority < store.Critical // Critical runs bypass fair sharing
	if r.State == store.Scheduled && r.Clock == store.Elapsed && r.Due <= now && shares && !bound {
		u.ready[r.ID] = true
	}
}

// checkPreempted verifies that only preemptible runs are preempted, and only after
// running for ten seconds. A run may be preempted at most three times between
// checkpoints, and preemption must not count as a failed attempt.
func checkPreempted(s *Trace) (b Violations) {
	asked := make(map[uint64]bool) // fences
	for i := range s.HandlerEvents {
		if f := &s.HandlerEvents[i]; f.Kind == Ended && f.Error == scheduler.ErrPreempted.Error() {
			asked[f.Fence] = true
		}
	}

	times := make(map[store.RunID]int) // since the last checkpoint
	for a, e := range s.events() {
		if e.Kind == store.EventCheckpointed {
			delete(times, e.Run.ID)
		}
		if e.Kind != store.EventRescheduled || !asked[e.Fence] || e.Outcome == store.OutcomeCrashed {
			continue
		}

		lease, was := s.leaseOf(e.Fence)
		worked := time.Duration(a.Elapsed - lease.Elapsed)
		if times[e.Run.ID]++; times[e.Run.ID] > 3 {
			b.add("entry %d: run %v was preempted %d times since its last checkpoint", a.Index, e.Run.ID, times[e.Run.ID])
		}
		if !was.Spec.Preemptible || was.Spec.Priority == store.Critical || worked < 10*time.Second {
			b.add("entry %d: run %v was preempted after %v; preemptible: %v", a.Index, e.Run.ID, worked, was.Spec.Preemptible)
		}
		if e.Run.Failures > was.Failures || e.Run.Crashes > was.Crashes || e.Outcome != store.OutcomeInterrupted {
			b.add("entry %d: preemption of run %v was counted as a failed attempt: %v", a.Index, e.Run.ID, e.Outcome)
		}
	}
	return b
}
