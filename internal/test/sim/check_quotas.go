package sim

import (
	"iter"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// checkQuotas verifies that no run is enqueued while its queue or tenant is at its
// MaxWaiting limit. Workflow steps and rescheduled runs may exceed the limit.
func checkQuotas(s *Trace) (b Violations) {
	set := make(queueAndTenantSettings)
	waiting := make(map[string]int)
	waits := make(map[store.RunID]bool)
	count := func(r *store.Run, n int) {
		waits[r.ID] = n > 0
		waiting[r.Spec.Queue] += n
		waiting[store.TenantQueue(r.Spec.Tenant)] += n
	}

	for a, e := range s.events() {
		switch {
		case e.Kind == store.EventQueueSet, e.Kind == store.EventTenantSet:
			set.follow(e)
		case e.Run == nil:
		case e.Kind == store.EventEnqueued && !waits[e.Run.ID]:
			for _, name := range []string{e.Run.Spec.Queue, store.TenantQueue(e.Run.Spec.Tenant)} {
				if maximum := int(set.of(name).MaxWaiting); maximum > 0 && waiting[name] >= maximum && e.Run.Step == nil {
					b.add("entry %d admits run %v to %q with %d pending, limit %d", a.Index, e.Run.ID, name, waiting[name], maximum)
				}
			}
			count(e.Run, +1)
		case e.Previous != nil && waits[e.Run.ID]: // may have changed its queue
			count(e.Previous, -1)
			count(e.Run, +1)
		case e.Run.State == store.Scheduled && !waits[e.Run.ID]:
			count(e.Run, +1)
		case e.Run.State != store.Scheduled && waits[e.Run.ID]:
			count(e.Run, -1)
		}
	}
	return b
}

// checkCalls verifies each tenant's schedule quota and enqueue rate. Every run in a
// batch counts.
func checkCalls(s *Trace) (b Violations) {
	set, owner, owned := make(queueAndTenantSettings), make(map[string]string), make(map[string]int)
	next := make(map[string]int64) // earliest next call by tenant, elapsed ns
	for i := range s.Applied {
		a := &s.Applied[i]
		asked := make(map[string]int)
		for j := range a.Events {
			e := &a.Events[j]
			switch set.follow(e); e.Kind {
			case store.EventTenantSet:
				clear(next) // resets the rate limit
			case store.EventEnqueued:
				if r := e.Run; r.Step == nil && (r.More == nil || r.More.Schedule == "") {
					asked[store.TenantQueue(r.Spec.Tenant)]++
				}
			case store.EventScheduleSet:
				id, tenant := e.Schedule.ID, store.TenantQueue(e.Schedule.Spec.Tenant)
				if owner[id] == tenant {
					continue
				}
				owned[owner[id]]--
				owner[id] = tenant
				if owned[tenant]++; set.of(tenant).MaxSchedules > 0 && owned[tenant] > int(set.of(tenant).MaxSchedules) {
					b.add("entry %d creates schedule %q: tenant %q has %d, limit %d", a.Index, id, tenant, owned[tenant], set.of(tenant).MaxSchedules)
				}
			case store.EventScheduleGone:
				owned[owner[e.Schedule.ID]]--
				delete(owner, e.Schedule.ID)
			default:
			}
		}

		for tenant, n := range asked {
			if next[tenant] > a.Elapsed {
				b.add("entry %d admits %d runs of %q, which is rate limited for %v", a.Index, n, tenant, time.Duration(next[tenant]-a.Elapsed))
			}
			if calls := set.of(tenant).Calls; calls.N > 0 {
				next[tenant] = a.Elapsed + int64(n+1-int(max(calls.Burst, 1)))*(calls.Per/int64(calls.N))
			}
		}
	}
	return b
}

// checkBreakers verifies that a queue whose circuit breaker has tripped starts at most
// one run per cooldown period.
func checkBreakers(s *Trace) (b Violations) {
	shut := make(map[string]store.Shut)
	for a, e := range s.events() {
		switch e.Kind {
		case store.EventQueueSet:
			shut[e.Queue.Name] = e.Queue.Shut
		case store.EventLeased:
			now := shut[e.Run.Spec.Queue]
			if now.Pause == 0 {
				continue
			}
			if now.Until > a.Elapsed {
				b.add("entry %d leases run %v of queue %q, whose breaker is tripped for another %v",
					a.Index, e.Run.ID, e.Run.Spec.Queue, time.Duration(now.Until-a.Elapsed))
			}
			now.Until = a.Elapsed + now.Pause
			shut[e.Run.Spec.Queue] = now
		default:
		}
	}
	return b
}

// checkCounts reports errors in the store's counts of runs, such as the number waiting
// in each queue. [Trace.recount] found these errors while the log was being replayed.
func checkCounts(s *Trace) Violations { return s.miscounts }

// recount verifies the store's counts of runs per queue, tenant and concurrency key. It
// counts the unfinished runs in live from scratch and adds any mismatch to s.miscounts.
// index is the log entry just applied, and is used only in the messages.
func (s *Trace) recount(index uint64, live iter.Seq[*store.Run]) {
	type runCounts struct{ waiting, leased, yielded int }
	want := make(map[string]runCounts)
	keys := make(map[store.KeyID]int)
	for key := range s.keys {
		keys[key] = 0
	}
	for r := range live {
		if r.Key != "" && r.State == store.Running && r.Place == store.PlaceHeld {
			keys[r.KeyID()]++
			s.keys[r.KeyID()] = true
		}
		for _, name := range []string{r.Spec.Queue, store.TenantQueue(r.Spec.Tenant)} {
			n := want[name]
			switch {
			case r.State != store.Running:
				n.waiting++
			case r.Place != store.PlaceHeld:
				n.yielded++
				n.leased++
			default:
				n.leased++
			}
			want[name] = n
		}
	}

	for _, q := range append(s.State.Queues(), s.State.Tenants()...) {
		if got := (runCounts{q.Waiting, q.Leased, q.Yielded}); got != want[q.Name] {
			s.miscounts.add("after entry %d queue %q counts %+v, but a scan finds %+v", index, q.Name, got, want[q.Name])
		}
	}
	for key, n := range keys {
		if got := s.State.KeyAtWork(key); got != n {
			s.miscounts.add("after entry %d key %q counts %d permits, want %d", index, key.Name(), got, n)
		}
	}
}
