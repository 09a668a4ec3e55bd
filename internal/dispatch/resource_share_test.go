package dispatch_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/invariant"
	"github.com/escapement-go/scheduler/store"
)

func cpus(n uint32) store.Use   { return store.Use{Name: "cpu", N: n} }
func memory(n uint32) store.Use { return store.Use{Name: "memory", N: n} }

func using(tenant string, uses ...store.Use) *store.Spec {
	return spec(func(s *store.Spec) { s.Tenant, s.Uses = tenant, uses })
}

// A resourceFixture has one worker with resources.
type resourceFixture struct {
	*fixture
	running []dispatch.LeaseGrant
	left    map[store.RunID]int // steps
}

func newResourceFixture(t *testing.T, slots int, resources ...store.Use) *resourceFixture {
	t.Helper()
	w := &resourceFixture{fixture: newFixture(t, 0), left: make(map[store.RunID]int)}
	w.d.Detach(w.session)
	w.session = w.addWorker("m", slots, resources...)
	return w
}

func (w *resourceFixture) addWorker(name string, slots int, resources ...store.Use) (session uint64) {
	tasks := []string{"work"}
	session = w.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: name, Tasks: tasks, Resources: resources}})[0].N
	w.d.Attach(session, &w.worker, tasks, slots)
	w.d.SetCapacity(session, slots, 0)
	return session
}

func (w *resourceFixture) setTenant(name string, q store.Queue) {
	q.Name = store.TenantQueue(name)
	w.batch(store.Command{Kind: store.KindPutQueue, Queue: &q, QueuePart: store.QueueConfig})
}

// backlog enqueues more runs than can start. meanRunning replaces those that finish.
func (w *resourceFixture) backlog(s *store.Spec) {
	e := &store.Enqueue{Specs: [][]byte{s.Encode()}}
	for range 40 {
		e.Runs = append(e.Runs, store.NewRun{ID: w.id()})
	}
	w.batch(store.Command{Kind: store.KindEnqueue, Enqueue: e})
}

// meanRunning executes runs of 8 to 12 steps, and returns each tenant's mean concurrency.
func (w *resourceFixture) meanRunning(steps int, step time.Duration) map[string]float64 {
	mean := make(map[string]float64)
	for range steps {
		w.batch() // a reservation may have moved
		for _, g := range w.take() {
			w.running = append(w.running, g)
			w.left[g.Run.ID] = 8 + int(g.Run.Fence%5)
		}
		w.pass(step)

		var still []dispatch.LeaseGrant
		for _, g := range w.running {
			mean[g.Run.Spec.Tenant] += 1 / float64(steps)
			w.left[g.Run.ID]--
			if w.left[g.Run.ID] == 0 {
				w.complete(g, store.OutcomeSucceeded)
				w.enqueue(g.Run.Spec, 0)
			} else {
				still = append(still, g)
			}
		}
		w.running = still
	}
	return mean
}

func TestLongFairShare_DominantResource(t *testing.T) {
	for name, tc := range map[string]struct {
		a, b    []store.Use
		weightA uint32
		step    time.Duration
		want    float64 // a's runs for each of b's
	}{
		"large and small":     {[]store.Use{cpus(8)}, []store.Use{cpus(1)}, 1, time.Second, 1.0 / 8},
		"small and large":     {[]store.Use{cpus(1)}, []store.Use{cpus(8)}, 1, time.Second, 8},
		"short runs":          {[]store.Use{cpus(8)}, []store.Use{cpus(1)}, 1, 50 * time.Millisecond, 1.0 / 8},
		"long runs":           {[]store.Use{cpus(1)}, []store.Use{cpus(8)}, 1, time.Minute, 8},
		"weights":             {[]store.Use{cpus(4)}, []store.Use{cpus(1)}, 3, time.Second, 3.0 / 4},
		"different resources": {[]store.Use{cpus(1), memory(4)}, []store.Use{cpus(3), memory(1)}, 1, time.Second, 3.0 / 2},
	} {
		t.Run(name, func(t *testing.T) {
			w := newResourceFixture(t, 64, cpus(32), memory(64))
			w.setTenant("a", store.Queue{Weight: tc.weightA})
			w.backlog(using("a", tc.a...))
			w.meanRunning(200, tc.step) // b earns no credit meanwhile
			w.backlog(using("b", tc.b...))
			w.meanRunning(50, tc.step)

			mean := w.meanRunning(500, tc.step)
			ratio := mean["a"] / mean["b"]
			busy := mean["a"]*float64(tc.a[0].N) + mean["b"]*float64(tc.b[0].N)
			t.Logf("mean runs %.1f and %.1f, on %.1f CPUs", mean["a"], mean["b"], busy)
			if ratio < 0.8*tc.want || ratio > 1.25*tc.want || busy < 27 {
				t.Errorf("ratio = %.2f, want %.2f with most of the 32 CPUs busy", ratio, tc.want)
			}
		})
	}
}

func TestLongFairShare_ScarceResourceCostsNoSlots(t *testing.T) {
	w := newResourceFixture(t, 10, cpus(1))
	w.enqueue(using("a", cpus(1)), 0)
	w.take() // it never ends
	w.backlog(using("a"))
	w.backlog(using("b"))
	if mean := w.meanRunning(500, time.Second); mean["a"] < 3.5 || mean["b"] < 4.5 {
		t.Errorf("mean runs without resources = %v, want 4 and 5", mean)
	}
}

func TestResourceQuota_HoldsAcrossLeaders(t *testing.T) {
	inMode(t, invariant.Audit)
	w := newResourceFixture(t, 10, cpus(32))
	w.setTenant("a", store.Queue{MaxUses: "cpu=3\n"})
	first := w.wantGranted(w.enqueue(using("a", cpus(2)), 0))
	next := w.enqueue(using("a", cpus(2)), 0)
	plain := w.enqueue(using("a"), 0)
	other := w.enqueue(using("b", cpus(2)), 0)
	w.batch()
	w.wantGranted(plain, other)

	w.d.Lead(w.st, true)
	w.take() // redelivered
	w.batch()
	w.wantGranted()
	w.wantGate(next, "tenant_resources")
	if r := w.d.Ready()["default"]; r.Held != 1 || r.Work != 0 {
		t.Errorf("backlog = %+v, want one held run", r)
	}

	// An earlier leader's lease may still commit.
	w.batch(store.Command{Kind: store.KindLease, Lease: &store.Lease{Session: w.session, Runs: []store.RunID{next}}})
	w.wantGranted()
	w.complete(first[0], store.OutcomeSucceeded)
	w.wantGranted(next)
}

func TestResourceQuota_Reservation(t *testing.T) {
	type scene struct {
		*resourceFixture
		holder       dispatch.LeaseGrant
		large, small store.RunID
	}
	for name, next := range map[string]func(scene) store.RunID{
		"lets the large run start": func(s scene) store.RunID {
			s.complete(s.holder, store.OutcomeSucceeded)
			return s.large
		},
		"lapses, in case the holder needs the small run": func(s scene) store.RunID {
			s.pass(30 * time.Second)
			return s.small
		},
		"yields to a higher priority": func(s scene) store.RunID {
			urgent := using("a", cpus(1))
			urgent.Priority = store.High
			return s.enqueue(urgent, 0)
		},
		"ends with the run": func(s scene) store.RunID {
			s.batch(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: s.large}})
			return s.small
		},
		"ends when its queue is paused": func(s scene) store.RunID {
			s.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "large", Paused: true}})
			return s.small
		},
		"ends when the run can no longer fit": func(s scene) store.RunID {
			s.setTenant("a", store.Queue{MaxUses: "cpu=3\n"})
			return s.small
		},
	} {
		t.Run(name, func(t *testing.T) {
			inMode(t, invariant.Audit)
			s := scene{resourceFixture: newResourceFixture(t, 10, cpus(32))}
			s.setTenant("a", store.Queue{MaxUses: "cpu=4\n"})
			s.holder = s.wantGranted(s.enqueue(using("a", cpus(1)), 0))[0]
			large := using("a", cpus(4))
			large.Queue = "large"
			s.large = s.enqueue(large, 0)
			s.pass(time.Second)
			for range 8 { // these may overtake it
				s.complete(s.wantGranted(s.enqueue(using("a", cpus(1)), 0))[0], store.OutcomeSucceeded)
			}
			s.small = s.enqueue(using("a", cpus(1)), 0)
			s.wantGate(s.small, "tenant_resources")

			want := next(s)
			s.batch()
			s.wantGranted(want)
		})
	}
}

func TestLongResourceQuota_LargeRunOutlastsLongSmallOnes(t *testing.T) {
	w := newResourceFixture(t, 10, cpus(32))
	w.setTenant("a", store.Queue{MaxUses: "cpu=4\n"})
	w.enqueue(using("a", cpus(1)), 0)
	large := w.enqueue(using("a", cpus(4)), 0)
	w.backlog(using("a", cpus(1)))
	w.meanRunning(100, 30*time.Second)
	if w.st.LiveRun(large) != nil {
		t.Errorf("the large run is unfinished: %s", w.why(large))
	}
}

func TestResourceQuota_LowerPriorityDoesNotOvertake(t *testing.T) {
	w := newResourceFixture(t, 10, cpus(32))
	w.setTenant("a", store.Queue{MaxUses: "cpu=4\n"})
	w.wantGranted(w.enqueue(using("a", cpus(1)), 0))
	large := using("a", cpus(4))
	large.Priority = store.High
	w.enqueue(large, 0)
	w.pass(time.Second)
	w.wantGate(w.enqueue(using("a", cpus(1)), 0), "tenant_resources")
}

func TestAttach_VisitsOnlyTenantsWithRuns(t *testing.T) {
	w := newResourceFixture(t, 4, cpus(1))
	for _, name := range []string{"idle", "leased", "waiting"} {
		w.setTenant(name, store.Queue{Limit: 5})
	}
	w.enqueue(using("leased", cpus(1)), 0)
	w.enqueue(using("waiting", cpus(1)), 0)

	for i, worker := range []string{"a", "b", "c"} {
		w.addWorker(worker, 1)
		if got, want := w.d.ActiveTenants(), 2-i; got != want {
			t.Fatalf("%d active tenants after %d runs finished, want %d", got, i, want)
		}
		for _, g := range w.take() {
			w.complete(g, store.OutcomeSucceeded)
		}
		w.batch()
	}
}
