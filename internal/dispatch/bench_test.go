package dispatch_test

import (
	"fmt"
	"log/slog"
	"testing"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// BenchmarkDispatcher_Grant measures one report and grant with 20,000 due runs.
func BenchmarkDispatcher_Grant(b *testing.B) {
	for _, partitions := range []int{1, 10, 4_000} {
		b.Run(fmt.Sprintf("partitions=%d", partitions), func(b *testing.B) { benchmarkGrant(b, partitions) })
	}
}

func benchmarkGrant(b *testing.B, partitions int) {
	b.Helper()
	specs := make([][]byte, partitions)
	for i := range specs {
		specs[i] = spec(func(s *store.Spec) { s.Queue = fmt.Sprint("q", i) }).Encode()
	}
	m := newBenchFixture(b)
	m.measure(b, 20_000, func() { m.fill(specs, 20_000, 0) })
}

// BenchmarkDispatcher_GrantByKey adds key routing, which scans all workers.
func BenchmarkDispatcher_GrantByKey(b *testing.B) {
	for _, workers := range []int{10, 1000} {
		b.Run(fmt.Sprintf("workers=%d", workers), func(b *testing.B) {
			m := newBenchFixture(b)
			m.apply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Routing: store.RouteByKey}})
			for range workers { // with zero capacity
				m.d.Attach(m.apply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: fmt.Sprint(m.index), Tasks: []string{"work"}}})[0].N,
					&m.worker, []string{"work"}, benchSlots)
			}
			m.measure(b, 20_000, func() { m.fill([][]byte{spec().Encode()}, 20_000, 100) })
		})
	}
}

// BenchmarkDispatcher_GrantWithBacklog grants while a million runs are blocked on
// 100,000 keys of 10,000 tenants. The target is at most twice the cost without them.
func BenchmarkDispatcher_GrantWithBacklog(b *testing.B) {
	const tenants, keys, free = 10_000, 100_000, 100
	b.Run("none", func(b *testing.B) { benchmarkGrant(b, 1) })
	b.Run("held", func(b *testing.B) {
		m := newBenchFixture(b)
		m.apply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", KeyLimit: 1}})
		specs := func(prefix string, n int) [][]byte {
			all := make([][]byte, n)
			for i := range all {
				all[i] = spec(func(s *store.Spec) { s.Tenant = fmt.Sprint(prefix, i) }).Encode()
			}
			return all
		}
		held := specs("held", tenants)

		elsewhere := m.apply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "other", Tasks: []string{"work"}}})[0].N
		m.d.Attach(elsewhere, &m.worker, []string{"work"}, keys)
		m.d.SetCapacity(elsewhere, keys, 0)
		m.fill(held, keys, keys)
		for len(m.worker.grants) < keys {
			m.apply()
		}
		m.worker.grants = nil
		m.d.SetCapacity(elsewhere, 0, 0)

		calls := 10
		if testing.Short() {
			calls = 1
		}
		for range calls {
			m.fill(held, keys, keys)
		}
		others := specs("free", free)
		m.measure(b, 10_000, func() { m.fill(others, 10_000, 0) })
	})
}

// BenchmarkDispatcher_GrantIdleTenant measures fairShareScheduler.join, whose cost must not
// depend on the number of queues.
func BenchmarkDispatcher_GrantIdleTenant(b *testing.B) {
	for _, queues := range []int{1, 10_000} {
		b.Run(fmt.Sprintf("queues=%d", queues), func(b *testing.B) {
			m := newBenchFixture(b)
			for i := range queues {
				m.apply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: fmt.Sprint("q", i), Limit: 100}})
			}
			m.fill([][]byte{spec(func(s *store.Spec) { s.Tenant = "busy" }).Encode()}, 20_000, 0)
			newcomer := [][]byte{spec(func(s *store.Spec) { s.Tenant = "quiet" }).Encode()}
			calls := 0
			m.d.SetCapacity(m.session, benchSlots, 0)
			m.apply()
			for b.Loop() {
				m.apply(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: newcomer, Runs: []store.NewRun{{ID: m.id()}}}})
				m.report()
				if calls++; calls%10_000 == 0 {
					m.st.Flushed(m.st.TakeFlush())
				}
			}
		})
	}
}

// benchFixture keeps a small worker saturated.
type benchFixture struct {
	*fixture
	made int
}

const benchSlots = 16

func newBenchFixture(tb testing.TB) *benchFixture {
	tb.Helper()
	m := &benchFixture{fixture: &fixture{st: store.NewState(), wall: noon, elapsed: noon}}
	m.d = dispatch.New(dispatch.Config{
		Kick: func() {}, Now: func() (int64, int64) { return m.wall, m.elapsed },
		Random: func() uint64 { return 1 }, Logger: slog.New(slog.DiscardHandler),
	})
	m.d.Lead(m.st, true)
	m.session = m.apply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "n", Tasks: []string{"work"}, Slots: benchSlots}})[0].N
	m.d.Attach(m.session, &m.worker, []string{"work"}, benchSlots)
	return m
}

// apply skips the codec, which is not being measured.
func (m *benchFixture) apply(cmds ...store.Command) []store.Result {
	e := &store.Batch{Level: store.FormatLevel, Wall: m.wall, Elapsed: m.elapsed, Commands: cmds}
	m.d.Prepare(e, m.st)
	m.index++
	results, events := m.st.Apply(m.index, 1, e)
	m.d.Applied(m.st, e, results, events)
	return results
}

// fill enqueues runs, cycling through the specs and keys.
func (m *benchFixture) fill(specs [][]byte, runs, keys int) {
	m.st.Flushed(m.st.TakeFlush())
	e := &store.Enqueue{Specs: specs, Runs: make([]store.NewRun, runs)}
	for i := range e.Runs {
		e.Runs[i] = store.NewRun{ID: m.id(), Spec: uint32(m.made % len(specs))}
		if keys > 0 {
			e.Runs[i].Key = fmt.Sprint(m.made % keys)
		}
		m.made++
	}
	m.apply(store.Command{Kind: store.KindEnqueue, Enqueue: e})
}

// measure times reports, each of which frees a slot, and calls fill to replenish the queue.
func (m *benchFixture) measure(b *testing.B, runs int, fill func()) {
	b.Helper()
	fill()
	m.d.SetCapacity(m.session, benchSlots, 0)
	m.apply()
	done := 0
	for b.Loop() {
		if done == runs-benchSlots {
			b.StopTimer()
			fill()
			done = 0
			b.StartTimer()
		}
		m.report()
		done++
	}
}

// report ends the run that was granted first.
func (m *benchFixture) report() {
	g := m.worker.grants[0]
	m.worker.grants = m.worker.grants[1:]
	m.apply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{
		Session: m.session, Reports: []store.Report{{Run: g.Run.ID, Fence: g.Run.Fence, Outcome: store.OutcomeSucceeded}},
	}})
}

// BenchmarkDispatcher_Limits measures the per-run overhead of limits that are never
// reached, in batches of 1,000.
func BenchmarkDispatcher_Limits(b *testing.B) {
	much := store.Rate{N: 1_000_000, Per: second, Burst: 1_000_000}
	for _, c := range []struct {
		name          string
		tenants, keys int
		queue, tenant store.Queue
	}{
		{name: "none"},
		{name: "queue", queue: store.Queue{Limit: benchSlots}},
		{name: "tenants", tenants: 10_000, tenant: store.Queue{Limit: 1000}},
		{name: "keys", keys: 100_000, queue: store.Queue{KeyLimit: 10}},
		{
			name: "all", tenants: 10_000, keys: 100_000,
			queue: store.Queue{Limit: benchSlots, KeyLimit: 10, Rate: much, KeyRate: much}, tenant: store.Queue{Limit: 1000, Rate: much},
		},
	} {
		b.Run(c.name, func(b *testing.B) {
			m := newBenchFixture(b)
			c.queue.Name, c.tenant.Name = "default", store.TenantQueue(store.AnyTenant)
			m.apply(store.Command{Kind: store.KindPutQueue, Queue: &c.queue}, store.Command{Kind: store.KindPutQueue, Queue: &c.tenant})
			m.d.SetCapacity(m.session, 4000, 0)
			m.measureCalls(b, c.tenants, c.keys)
		})
	}
}

func (m *benchFixture) measureCalls(b *testing.B, tenants, keys int) {
	b.Helper()
	const runs = 1000
	of := ""
	for n := 0; b.Loop(); n++ {
		if n%runs > 0 {
			continue
		}
		b.StopTimer()
		m.st.Flushed(m.st.TakeFlush())
		if tenants > 0 {
			of = fmt.Sprint("t", n*7919%tenants)
		}
		call := &store.Enqueue{Specs: [][]byte{spec(func(s *store.Spec) { s.Tenant = of }).Encode()}, Runs: make([]store.NewRun, runs)}
		for i := range call.Runs {
			call.Runs[i].ID = m.id()
			if keys > 0 {
				call.Runs[i].Key = fmt.Sprint((n + i) * 7919 % keys)
			}
		}
		ended := &store.Complete{Session: m.session}
		for _, g := range m.take() {
			ended.Reports = append(ended.Reports, store.Report{Run: g.Run.ID, Fence: g.Run.Fence, Outcome: store.OutcomeSucceeded})
		}
		m.wall, m.elapsed = m.wall+minute/1000, m.elapsed+minute/1000
		b.StartTimer()

		m.apply(store.Command{Kind: store.KindComplete, Complete: ended}, store.Command{Kind: store.KindEnqueue, Enqueue: call})
	}
}
