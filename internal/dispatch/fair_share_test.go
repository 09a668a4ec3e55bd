package dispatch_test

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// A tenantFixture simulates tenants competing for one worker.
type tenantFixture struct {
	*fixture
	took    map[string]time.Duration // by one run
	used    map[string]time.Duration // slot time
	running []dispatch.LeaseGrant
	ends    []int64
}

func newTenantFixture(t *testing.T, slots int, took map[string]time.Duration) *tenantFixture {
	t.Helper()
	m := &tenantFixture{fixture: newFixture(t, slots), took: took, used: make(map[string]time.Duration)}
	m.d.Attach(m.session, &m.worker, []string{"work", "other"}, slots)
	m.d.SetCapacity(m.session, slots, 0)
	return m
}

func (m *tenantFixture) enqueueFor(tenant string, n int) {
	m.t.Helper()
	e := &store.Enqueue{Specs: [][]byte{spec(func(s *store.Spec) { s.Tenant = tenant }).Encode()}}
	for range n {
		e.Runs = append(e.Runs, store.NewRun{ID: m.id()})
	}
	m.batch(store.Command{Kind: store.KindEnqueue, Enqueue: e})
}

// simulate executes runs until the given time.
func (m *tenantFixture) simulate(until int64) {
	for {
		for _, g := range m.take() {
			m.running = append(m.running, g)
			m.ends = append(m.ends, m.elapsed+int64(m.took[g.Run.Spec.Tenant]))
		}
		first := 0
		for i, end := range m.ends {
			if end < m.ends[first] {
				first = i
			}
		}
		if len(m.ends) == 0 || m.ends[first] > until {
			return
		}
		g := m.running[first]
		m.wall, m.elapsed = m.ends[first], m.ends[first]
		m.used[g.Run.Spec.Tenant] += m.took[g.Run.Spec.Tenant]
		last := len(m.ends) - 1
		m.running[first], m.ends[first] = m.running[last], m.ends[last]
		m.running, m.ends = m.running[:last], m.ends[:last]
		m.complete(g, store.OutcomeSucceeded)
	}
}

func TestLongFairShare_PauseEarnsNoCredit(t *testing.T) {
	for name, held := range map[string]store.Queue{
		"of the tenant":  {Name: store.TenantQueue("b"), Paused: true},
		"of its queue":   {Name: "apart", Paused: true},
		"of the breaker": {Name: "apart", Breaker: store.Breaker{Share: 1, Min: 1, Within: minute}, Shut: store.Shut{Until: noon + 60*minute, Pause: 60 * minute}},
	} {
		t.Run(name, func(t *testing.T) {
			m := newTenantFixture(t, 2, map[string]time.Duration{"a": time.Second, "b": time.Second, "c": time.Second})
			m.batch(store.Command{Kind: store.KindPutQueue, Queue: &held})
			m.enqueueFor("a", 3000)
			apart := spec(func(s *store.Spec) { s.Tenant, s.Queue = "b", "apart" })
			for range 1000 {
				m.enqueue(apart, 0)
			}
			m.simulate(noon + 10*minute)

			// A new tenant must not inherit b's frozen usage either.
			for _, next := range []string{"c", "b"} {
				if next == "b" {
					m.batch(store.Command{Kind: store.KindPutQueue, QueuePart: store.QueuePause, Queue: &store.Queue{Name: held.Name}})
				} else {
					m.enqueueFor("c", 1000)
				}
				before := m.used["a"]
				m.simulate(m.elapsed + 2*minute)
				if got := m.used["a"] - before; got < 70*time.Second {
					t.Errorf("competing with %s, a got %v of 4m", next, got)
				}
			}
		})
	}
}

func TestFairShare_PauseDuringLongRunEarnsNoCredit(t *testing.T) {
	m := newTenantFixture(t, 4, map[string]time.Duration{"a": time.Second, "b": time.Hour})
	m.enqueueFor("b", 1)
	m.simulate(noon)
	m.took["b"] = time.Second // the others

	name := store.TenantQueue("b")
	m.batch(store.Command{Kind: store.KindPutQueue, QueuePart: store.QueuePause, Queue: &store.Queue{Name: name, Paused: true}})
	m.enqueueFor("b", 1000)
	m.enqueueFor("a", 3000)
	m.simulate(noon + 10*minute)
	m.batch(store.Command{Kind: store.KindPutQueue, QueuePart: store.QueuePause, Queue: &store.Queue{Name: name}})

	before := m.used["a"]
	m.simulate(m.elapsed + 2*minute)
	if got := m.used["a"] - before; got < 200*time.Second {
		t.Errorf("after the resume, a got %v of 8m, want half", got)
	}
}

func TestFairShare_NewTenantIgnoresPausedTenants(t *testing.T) {
	m := newTenantFixture(t, 4, map[string]time.Duration{"a": time.Second, "c": time.Second})
	last := m.wantGranted(m.enqueue(spec(of("b")), 0))[0]
	m.batch(store.Command{Kind: store.KindPutQueue, QueuePart: store.QueuePause, Queue: &store.Queue{Name: store.TenantQueue("b"), Paused: true}})
	m.enqueue(spec(of("b")), 0)
	m.enqueueFor("a", 4000)
	m.simulate(noon + 10*minute)

	ends := store.Command{Kind: store.KindComplete, Complete: &store.Complete{
		Session: m.session, Reports: []store.Report{{Run: last.Run.ID, Fence: last.Run.Fence, Outcome: store.OutcomeSucceeded}},
	}}
	comes := store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec(of("c")).Encode()}}}
	for range 1000 {
		comes.Enqueue.Runs = append(comes.Enqueue.Runs, store.NewRun{ID: m.id()})
	}
	m.batch(ends, comes)

	before := m.used["a"]
	m.simulate(m.elapsed + 2*minute)
	if got := m.used["a"] - before; got < 200*time.Second {
		t.Errorf("competing with the new tenant, a got %v of 8m, want half", got)
	}
}

func TestLongFairShare_ForgetsOldUsage(t *testing.T) {
	m := newTenantFixture(t, 4, map[string]time.Duration{"a": time.Minute, "b": time.Minute, "c": time.Minute})
	m.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "narrow", Limit: 1}})
	m.enqueueFor("a", 1500)
	for range 500 {
		m.enqueue(spec(func(s *store.Spec) { s.Tenant, s.Queue = "b", "narrow" }), 0)
	}
	for _, next := range []string{"c", "b"} {
		m.simulate(m.elapsed + 120*minute)
		m.enqueueFor(next, 100)
		before := m.used["a"]
		m.simulate(m.elapsed + 12*minute)
		if got := m.used["a"] - before; got < 10*time.Minute {
			t.Errorf("competing with %s, a got %v of 48m", next, got)
		}
	}
}

func TestLongFairShare_DividesSlotTimeByWeight(t *testing.T) {
	for _, slots := range []int{1, 3, 16} {
		for name, took := range map[string]map[string]time.Duration{
			"runs alike":        {"a": time.Second, "b": time.Second},
			"one has long runs": {"a": 5 * time.Second, "b": 500 * time.Millisecond},
		} {
			t.Run(fmt.Sprintf("%d slots, %s", slots, name), func(t *testing.T) {
				m := newTenantFixture(t, slots, took)
				m.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: store.TenantQueue("a"), Weight: 3}})
				m.enqueueFor("b", 600*slots)
				m.enqueueFor("a", 600*slots)
				m.simulate(noon + 4*minute)

				a, b := m.used["a"].Seconds()/3, m.used["b"].Seconds()
				if limit := float64(2*slots) * (took["a"].Seconds() + 1); math.Abs(a-b) > limit || a == 0 {
					t.Errorf("by weight, a had %.0f s and b had %.0f s, want them %.0f s apart at most", a, b, limit)
				}
			})
		}
	}
}

func TestFairShare_FloodDoesNotDelayQuietTenant(t *testing.T) {
	m := newTenantFixture(t, 4, map[string]time.Duration{"flood": time.Second, "quiet": 100 * time.Millisecond})
	m.enqueueFor("flood", 2000)
	for i := range 20 {
		m.simulate(noon + int64(i+1)*10*second)
		m.enqueueFor("quiet", 1)
		queried := m.elapsed
		for m.used["quiet"] <= time.Duration(i)*100*time.Millisecond {
			m.simulate(m.elapsed + second/10)
			m.wall, m.elapsed = m.wall+second/10, m.elapsed+second/10
		}
		if waited := time.Duration(m.elapsed - queried); waited > 1300*time.Millisecond { // for one of four slots, each taken for a second
			t.Errorf("run %d of the quiet tenant took %v", i, waited)
		}
	}
}

func TestLongFairShare_PrefetchDoesNotPenalizeJoiningTenant(t *testing.T) {
	m := newTenantFixture(t, 4, map[string]time.Duration{"flood": 100 * time.Millisecond, "quiet": time.Second})
	m.d.SetCapacity(m.session, 1000, 0)
	m.enqueueFor("flood", 10_000)
	m.simulate(noon + second/2)
	m.enqueueFor("quiet", 1)
	m.d.SetCapacity(m.session, 4, 0)
	m.simulate(noon + 10*second)
	if m.used["quiet"] == 0 {
		t.Errorf("the one run of the quiet tenant has not started, and the other has had %v", m.used["flood"])
	}
}

func TestFairShare_PrefetchOfWholeBacklogDoesNotPenalizeJoiningTenant(t *testing.T) {
	m := newTenantFixture(t, 4, map[string]time.Duration{"flood": 100 * time.Millisecond, "quiet": 100 * time.Millisecond})
	m.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: store.TenantQueue("quiet"), Weight: 1}})
	m.d.SetCapacity(m.session, 1000, 0)
	m.enqueueFor("flood", 900)
	m.enqueueFor("quiet", 1)
	m.enqueueFor("flood", 5000)
	m.simulate(noon + second/4)
	m.enqueueFor("quiet", 1)
	m.d.SetCapacity(m.session, 4, 0)
	m.simulate(noon + 10*second)
	if m.used["quiet"] != 200*time.Millisecond {
		t.Errorf("quiet tenant got %v, want 200ms; the other got %v", m.used["quiet"], m.used["flood"])
	}
}

func TestLongFairShare_IdlingEarnsNoCredit(t *testing.T) {
	m := newTenantFixture(t, 4, map[string]time.Duration{"steady": time.Second, "back": time.Second})
	m.enqueueFor("back", 4)
	m.enqueueFor("steady", 4000)
	m.simulate(noon + 10*minute)
	m.enqueueFor("back", 400)
	m.used = make(map[string]time.Duration)
	m.simulate(noon + 11*minute)
	if steady, back := m.used["steady"], m.used["back"]; (steady - back).Abs() > 16*time.Second {
		t.Errorf("returning tenant got %v, steady tenant %v; want about equal", back, steady)
	}
}

func TestTenant_LimitAndPauseSpanQueues(t *testing.T) {
	w := newFixture(t, 10)
	set := func(limit uint32, paused bool) {
		w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: store.TenantQueue("acme"), Limit: limit, Paused: paused}})
	}
	of := func(queue, tenant string) store.RunID {
		return w.enqueue(spec(func(s *store.Spec) { s.Queue, s.Tenant = queue, tenant }), 0)
	}
	set(1, false)
	first := w.wantGranted(of("a", "acme"))
	second, other := of("b", "acme"), of("b", "")
	w.wantGranted(other)
	w.wantGate(second, "tenant_limit")
	w.complete(first[0], store.OutcomeSucceeded)
	w.wantGranted(second)

	set(0, true)
	third := of("a", "acme")
	w.wantGranted()
	w.wantGate(third, "tenant_paused")
	set(0, false)
	w.batch()
	w.wantGranted(third)
}

func TestFairShare_SharesRateLimit(t *testing.T) {
	m := newTenantFixture(t, 32, map[string]time.Duration{"acme": 100 * time.Millisecond, "": 100 * time.Millisecond})
	m.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Limit: 5, Rate: store.Rate{N: 10, Per: second, Burst: 5}}})
	m.enqueueFor("acme", 100)
	tick := func(d time.Duration) {
		for end := m.elapsed + int64(d); m.elapsed < end; {
			m.simulate(m.elapsed + 10*int64(time.Millisecond))
			m.pass(10 * time.Millisecond)
		}
	}
	tick(2 * time.Second)
	m.enqueueFor("", 1)
	tick(300 * time.Millisecond)
	if m.used[""] == 0 {
		t.Errorf("it waits while the other tenant had %v", m.used["acme"])
	}
}

func TestLongFairShare_SharesRateLimitDuringFlood(t *testing.T) {
	m := newTenantFixture(t, 4, map[string]time.Duration{"flood": time.Second, "acme": time.Second / 10, "b": time.Second / 10})
	m.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "mail", Rate: store.Rate{N: 1, Per: second}}})
	m.enqueueFor("flood", 6000)
	mail := func(tenant string, n int) {
		for range n {
			m.enqueue(spec(func(s *store.Spec) { s.Tenant, s.Queue = tenant, "mail" }), 0)
		}
	}
	mail("acme", 1500)
	m.simulate(noon + 15*minute)

	for range 5 {
		mail("b", 10)
		before := m.used["b"]
		m.simulate(m.elapsed + minute)
		if got := m.used["b"] - before; got != time.Second {
			t.Errorf("%v of 10 runs finished within a minute", got/(time.Second/10))
		}
	}
}

func TestExplain_NamesTenantUsingAllSlots(t *testing.T) {
	w := newFixture(t, 0)
	w.reopen(2, 2)
	flood := w.wantGranted(w.enqueue(spec(of("flood")), 0), w.enqueue(spec(of("flood")), 0))
	waits, own := w.enqueue(spec(of("quiet")), 0), w.enqueue(spec(of("flood")), 0)
	for _, c := range []struct {
		of   store.RunID
		want string
	}{
		{waits, `worker: tenant "flood" is using all 2 slots for task "work"; limit its concurrency to leave capacity for other tenants`},
		{own, `worker: task "work" of queue "default" is using 2 of the 2 slots for task "work"; raise the workers' concurrency to finish sooner`},
	} {
		if got := w.why(c.of); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}

	w.end(flood[0], store.OutcomeSucceeded)
	w.wantGranted(waits)
	if got, want := w.why(own), `worker: task "work" of queue "default" is using 2 of the 2 slots for task "work"; raise the workers' concurrency to finish sooner`; got != want {
		t.Errorf("while two tenants have them: got %q, want %q", got, want)
	}

	w = newFixture(t, 0)
	w.reopen(2, 2)
	w.wantGranted(w.enqueue(spec(), 0), w.enqueue(spec(), 0))
	if got, want := w.why(w.enqueue(spec(of("quiet")), 0)), `worker: task "work" of queue "default" is using 2 of the 2 slots for task "work"; raise the workers' concurrency to finish sooner`; got != want {
		t.Errorf("while runs without a tenant have them: got %q, want %q", got, want)
	}
}
