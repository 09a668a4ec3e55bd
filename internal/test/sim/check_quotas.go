package sim

import (
	"iter"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// checkQuotas: nothing new comes in beyond a quota. What is in already may come back to waiting, and workflows go on.
func checkQuotas(s *Story) (b Breaches) {
	set := make(bounds)
	waiting := make(map[string]int)
	waits := make(map[store.RunID]bool)
	count := func(r *store.Run, n int) {
		waits[r.ID] = n > 0
		waiting[r.Spec.Queue] += n
		waiting[store.TenantQueue(r.Spec.Tenant)] += n
	}

	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Events {
			e := &a.Events[j]
			switch {
			case e.Kind == store.EventQueueSet, e.Kind == store.EventTenantSet:
				set.follow(e)
			case e.Run == nil:
			case e.Kind == store.EventEnqueued && !waits[e.Run.ID]:
				for _, name := range []string{e.Run.Spec.Queue, store.TenantQueue(e.Run.Spec.Tenant)} {
					if most := int(set.of(name).MaxWaiting); most > 0 && waiting[name] >= most && e.Run.Step == nil {
						b.add("entry %d takes in run %v of %q, where %d wait and %d may", a.Index, e.Run.ID, name, waiting[name], most)
					}
				}
				count(e.Run, +1)
			case e.Run.State == store.Scheduled && !waits[e.Run.ID]:
				count(e.Run, +1)
			case e.Run.State != store.Scheduled && waits[e.Run.ID]:
				count(e.Run, -1)
			}
		}
	}
	return b
}

// checkCalls: no tenant has more schedules than it may. Who asks for many runs at once waits the longer with the next call.
func checkCalls(s *Story) (b Breaches) {
	set, owner, owned := make(bounds), make(map[string]string), make(map[string]int)
	next := make(map[string]int64) // from when on a tenant may call again, ns elapsed
	for i := range s.Applied {
		a := &s.Applied[i]
		asked := make(map[string]int)
		for j := range a.Events {
			e := &a.Events[j]
			switch set.follow(e); e.Kind {
			case store.EventTenantSet:
				clear(next) // another rate begins afresh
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
					b.add("entry %d makes schedule %q: %q has %d then, and may have %d", a.Index, id, tenant, owned[tenant], set.of(tenant).MaxSchedules)
				}
			case store.EventScheduleGone:
				owned[owner[e.Schedule.ID]]--
				delete(owner, e.Schedule.ID)
			default: // asks for nothing
			}
		}

		for tenant, n := range asked {
			if next[tenant] > a.Elapsed {
				b.add("entry %d takes in %d runs of %q, which may call again in %v", a.Index, n, tenant, time.Duration(next[tenant]-a.Elapsed))
			}
			if calls := set.of(tenant).Calls; calls.N > 0 {
				next[tenant] = a.Elapsed + int64(n+1-int(max(calls.Burst, 1)))*(calls.Per/int64(calls.N))
			}
		}
	}
	return b
}

// checkBreakers: while a breaker has closed its queue nothing starts there, and then one run after each pause.
func checkBreakers(s *Story) (b Breaches) {
	shut := make(map[string]store.Shut)
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Events {
			switch e := &a.Events[j]; e.Kind {
			case store.EventQueueSet:
				shut[e.Queue.Name] = e.Queue.Shut
			case store.EventLeased:
				now := shut[e.Run.Spec.Queue]
				if now.Pause == 0 {
					continue
				}
				if now.Until > a.Elapsed {
					b.add("entry %d leases run %v of queue %q, which is closed for another %v",
						a.Index, e.Run.ID, e.Run.Spec.Queue, time.Duration(now.Until-a.Elapsed))
				}
				now.Until = a.Elapsed + now.Pause
				shut[e.Run.Spec.Queue] = now
			default: // is of no breaker
			}
		}
	}
	return b
}

// checkCounts: at each sample, what the state counts of its queues, tenants and keys is what a look at all live runs finds.
func checkCounts(s *Story) Breaches { return s.miscounts }

// recount notes where the state has counted its live runs wrong.
func (s *Story) recount(index uint64, live iter.Seq[*store.Run]) {
	type sums struct{ waiting, leased, yielded int }
	want := make(map[string]sums)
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
		if got := (sums{q.Waiting, q.Leased, q.Yielded}); got != want[q.Name] {
			s.miscounts.add("after entry %d queue %q has %+v, and its runs are %+v", index, q.Name, got, want[q.Name])
		}
	}
	for key, n := range keys {
		if got := s.State.KeyAtWork(key); got != n {
			s.miscounts.add("after entry %d key %q has %d places, and its runs have %d", index, key.Name(), got, n)
		}
	}
}
