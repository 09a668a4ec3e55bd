package objective_test

import (
	"flag"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/objective"
)

// These tests model applications by the times and outcomes of their runs, and check the rule
// every ten seconds.

var seed = flag.Uint64("workload-seed", 1, "seed of the modeled workloads")

var (
	mailGoal   = target{10 * minute, 0.02, 2 * hour}
	hookGoal   = target{5 * minute, 0.1, 2 * hour}
	reportGoal = target{15 * minute, 0.02, 2 * hour}
	payoutGoal = target{within: 30 * minute}
)

// arrivals calls run for Poisson traffic that varies by half with the time of day.
func (m *model) arrivals(perMinute float64, run func()) {
	m.traffic = func() {
		mean := perMinute * checkInterval.Minutes() * (1 - 0.5*math.Cos(2*math.Pi*m.now.Hours()/24))
		for t := m.rng.ExpFloat64(); t < mean; t += m.rng.ExpFloat64() {
			run()
		}
	}
}

// periodically calls run at the given offset in each period.
func (m *model) periodically(period, offset time.Duration, run func()) {
	m.traffic = func() {
		if m.now%period == offset {
			run()
		}
	}
}

// retried returns the fate of a run with the default retry policy.
func (m *model) retried(attemptFails func(at time.Duration) bool) fate {
	at := m.now + second
	for attempt := 0; attemptFails(at); attempt++ {
		if attempt == 24 {
			return fate{at, fails}
		}
		at += time.Duration(m.rng.Float64() * float64(min(second<<attempt, hour)))
	}
	return fate{at, succeeds}
}

func (m *model) flaky(p float64) fate {
	return m.retried(func(time.Duration) bool { return m.chance(p) })
}

func (m *model) shop() string { return fmt.Sprint("shop-", m.rng.IntN(20)) }

// sendMail adds a run of which 0.5% have a bad address.
func (m *model) sendMail(tenant string) {
	if m.chance(0.005) {
		m.add(1, tenant, fails, second)
	} else {
		m.start(tenant, m.flaky(0.01))
	}
}

// deliverHook adds a run of which 5% go to a dead endpoint.
func (m *model) deliverHook(down func(at time.Duration) bool) {
	dead := m.chance(0.05)
	m.start("", m.retried(func(at time.Duration) bool { return dead || down(at) || m.chance(0.01) }))
}

// A line is a queue that starts one run at a time.
type line struct{ free time.Duration }

// next returns when a run that is due at the given time ends.
func (l *line) next(due, takes time.Duration) time.Duration {
	l.free = max(l.free, due) + takes
	return l.free
}

var healthyWorkloads = []struct {
	name   string
	goal   target
	length time.Duration
	setUp  func(m *model)
}{
	{"mail with bad addresses", mailGoal, 7 * day, func(m *model) { m.arrivals(2, func() { m.sendMail(m.shop()) }) }},
	{"webhooks with dead endpoints", hookGoal, 3 * day, func(m *model) {
		m.arrivals(1, func() { m.deliverHook(func(time.Duration) bool { return false }) })
	}},
	{"nightly batch", target{4 * hour, 0.02, 26 * hour}, 7 * day, func(m *model) {
		var l line
		m.periodically(day, 2*hour, func() {
			for range 240 {
				m.start("", fate{l.next(m.now, 30*second), succeeds})
			}
		})
	}},
	{"rate-limited crawler", target{hour, 0.1, 3 * hour}, 7 * day, func(m *model) {
		var l line
		m.periodically(hour, 0, func() {
			for range 10 + m.rng.IntN(50) {
				f := fate{l.next(m.now, 30*second), succeeds}
				if m.chance(0.03) {
					f.outcome = fails
				}
				m.start("", f)
			}
		})
	}},
	{"billing with declined cards", target{hour, 0.1, 26 * hour}, 7 * day, func(m *model) {
		m.periodically(14*minute+20*second, 0, func() {
			if m.chance(0.03) {
				m.add(1, "", fails, second)
			} else {
				m.start("", m.flaky(0.01))
			}
		})
	}},
	{"approvals that take days", target{within: 3 * day, tolerate: 0.05}, 7 * day, func(m *model) {
		m.arrivals(0.02, func() { m.add(1, "", succeeds, time.Duration(m.rng.ExpFloat64()*float64(16*hour))) })
	}},
	{"deploys and workers that scale to zero", target{within: 20 * minute, every: 7 * hour}, 7 * day, func(m *model) {
		m.periodically(6*hour, 0, func() {
			m.failOver()
			m.add(20, "", succeeds, 4*minute+time.Duration(m.rng.IntN(5))*minute)
		})
	}},
	{"flaky workflow", target{within: 2 * hour, tolerate: 0.02}, 6 * hour, func(m *model) {
		m.arrivals(10, func() { m.add(1, "", succeeds, m.flaky(0.2).at+m.flaky(0.2).at-2*m.now+30*minute) })
	}},
	{"busy mail", mailGoal, 45 * minute, func(m *model) { m.arrivals(600, func() { m.sendMail(m.shop()) }) }},
	{"flaky workflow with many waits", target{within: 3 * hour, tolerate: 0.02}, 6 * hour, func(m *model) {
		m.arrivals(8, func() {
			took := 80 * minute
			for range 9 {
				took += m.flaky(0.08).at - m.now
			}
			m.add(1, "", succeeds, took)
		})
	}},
}

func TestLongJudge_HealthyWorkloadsNeverPage(t *testing.T) {
	for _, w := range healthyWorkloads {
		t.Run(w.name, func(t *testing.T) {
			m := newModel(t, w.goal, *seed)
			w.setUp(m)
			m.advance(w.length)
			m.wantPages(0)
		})
	}
}

// An outage lasts from one time until before another.
type outage struct{ from, to time.Duration }

func (o outage) at(t time.Duration) bool { return o.from <= t && t < o.to }

// after returns t, or the end of the outage if t is in it.
func (o outage) after(t time.Duration) time.Duration {
	if o.at(t) {
		return o.to
	}
	return t
}

type incident struct {
	name     string
	goal     target
	outage   outage
	deadline time.Duration // for the first page; 0 if no run misses, so no page is expected
	setUp    func(m *model, o outage)

	retried bool   // an operator retries the failed runs afterward
	single  bool   // it is one event, whose page may end early
	tenant  string // at fault
}

// mailUnless returns the setup for a mail workload. During the outage, fault decides the outcome of
// each run for which it returns true.
func mailUnless(fault func(m *model, o outage, tenant string) (fate, bool)) func(*model, outage) {
	return func(m *model, o outage) {
		m.arrivals(2, func() {
			tenant := m.shop()
			if f, ok := fault(m, o, tenant); ok && o.at(m.now) {
				m.start(tenant, f)
			} else {
				m.sendMail(tenant)
			}
		})
	}
}

// blocked returns the set-up of runs that cannot finish during the outage.
func blocked(perMinute float64, takes time.Duration) func(*model, outage) {
	return func(m *model, o outage) {
		m.arrivals(perMinute, func() { m.start("", fate{o.after(m.now) + takes, succeeds}) })
	}
}

// failing returns the set-up of periodic runs that fail at once during the outage.
func failing(period, offset time.Duration) func(*model, outage) {
	return func(m *model, o outage) {
		m.periodically(period, offset, func() {
			if o.at(m.now) {
				m.add(1, "", fails, second)
			} else {
				m.add(1, "", succeeds, second)
			}
		})
	}
}

func retrying(period, offset time.Duration) func(*model, outage) {
	return func(m *model, o outage) {
		m.periodically(period, offset, func() { m.start("", m.retried(o.at)) })
	}
}

func hanging(period, offset time.Duration) func(*model, outage) {
	return func(m *model, o outage) {
		m.periodically(period, offset, func() { m.start("", fate{o.after(m.now) + second, succeeds}) })
	}
}

var incidents = []incident{
	{
		name: "busy task errs", goal: mailGoal, outage: outage{6 * hour, 8 * hour}, deadline: 15 * minute,
		setUp: mailUnless(func(m *model, o outage, _ string) (fate, bool) { return m.retried(o.at), true }),
	},
	{name: "rare task errs", goal: payoutGoal, outage: outage{9 * hour, 57 * hour}, deadline: hour, setUp: retrying(8*hour, hour), retried: true},
	{
		name: "busy task fails permanently", goal: mailGoal, outage: outage{6 * hour, 30 * hour}, deadline: 15 * minute,
		setUp: mailUnless(func(m *model, _ outage, _ string) (fate, bool) { return fate{m.now + second, fails}, true }),
	},
	{name: "rare task fails permanently", goal: payoutGoal, outage: outage{9 * hour, 57 * hour}, deadline: 5 * minute, setUp: failing(8*hour, hour), retried: true},
	{
		name: "a third of the runs fail", goal: mailGoal, outage: outage{10 * hour, 34 * hour}, deadline: hour,
		setUp: mailUnless(func(m *model, _ outage, _ string) (fate, bool) { return fate{m.now + second, fails}, m.chance(0.3) }),
	},
	{
		name: "retries hide failed attempts", goal: mailGoal, outage: outage{6 * hour, 14 * hour},
		setUp: mailUnless(func(m *model, _ outage, _ string) (fate, bool) { return m.flaky(0.3), true }),
	},
	{
		name: "one tenant errs", goal: mailGoal, outage: outage{8 * hour, 14 * hour}, deadline: 2 * hour, tenant: "shop-7",
		setUp: mailUnless(func(m *model, o outage, tenant string) (fate, bool) { return m.retried(o.at), tenant == "shop-7" }),
	},
	{name: "handlers hang", goal: target{within: 10 * minute, tolerate: 0.02}, outage: outage{6 * hour, 8 * hour}, deadline: 20 * minute, setUp: blocked(2, second)},
	{name: "handlers slow down", goal: reportGoal, outage: outage{6 * hour, 10 * hour}, deadline: 90 * minute, setUp: func(m *model, o outage) {
		var l line
		m.arrivals(1, func() {
			takes := 5 * second
			if o.at(max(l.free, m.now)) {
				takes *= 20
			}
			m.start("", fate{l.next(m.now, takes), succeeds})
		})
	}},
	{name: "backlog grows for days", goal: reportGoal, outage: outage{2 * hour, 50 * hour}, deadline: 12 * hour, setUp: func(m *model, o outage) {
		l, due := line{}, 0.0
		m.traffic = func() {
			takes := minute
			if max(l.free, m.now) >= o.to { // the limit is raised
				takes /= 4
			}
			due += 0.6 / 6
			if o.at(m.now) {
				due += 0.43 / 6
			}
			if due >= 1 {
				due--
				m.start("", fate{l.next(m.now, takes), succeeds})
			}
		}
	}},
	{name: "queue is left paused", goal: reportGoal, outage: outage{2 * hour, 7 * hour}, deadline: 30 * minute, setUp: blocked(1, second)},
	{name: "schedule is left paused", goal: target{10 * minute, 0, 2 * hour}, outage: outage{3 * hour, 15 * hour}, deadline: 2 * hour, setUp: func(m *model, o outage) {
		m.periodically(hour, 0, func() {
			if !o.at(m.now) {
				m.add(1, "", succeeds, second)
			}
		})
	}},
	{name: "no worker", goal: target{within: 20 * minute}, outage: outage{30 * minute, 90 * minute}, deadline: 25 * minute, setUp: hanging(5*minute, 0)},
	{name: "producer stops", goal: mailGoal, outage: outage{6 * hour, 18 * hour}, deadline: 2*hour + 5*minute, setUp: func(m *model, o outage) {
		m.arrivals(2, func() {
			if !o.at(m.now) {
				m.sendMail(m.shop())
			}
		})
	}},
	{name: "workflows are stuck", goal: target{within: 90 * minute, tolerate: 0.02}, outage: outage{6 * hour, 18 * hour}, deadline: 2 * hour, setUp: blocked(0.5, 20*minute)},
	{name: "refunds fail", goal: payoutGoal, outage: outage{4 * hour, 16 * hour}, deadline: 5 * minute, setUp: failing(2*hour, 0), retried: true},
	{name: "runs expire", goal: reportGoal, outage: outage{6 * hour, 9 * hour}, deadline: 10 * minute, setUp: func(m *model, o outage) {
		var l line
		m.arrivals(4, func() {
			switch {
			case !o.at(m.now):
				m.add(1, "", succeeds, second)
			case l.free > m.now+45*second:
				m.add(1, "", fails, 45*second)
			default:
				m.start("", fate{l.next(m.now, minute) - minute, succeeds})
			}
		})
	}},
	{name: "enqueues are rejected", goal: reportGoal, outage: outage{hour, 3 * hour}, setUp: func(m *model, _ outage) {
		m.periodically(5*minute, 0, func() { m.add(20, "", succeeds, 20*second) })
	}},
	{name: "one payout fails", goal: payoutGoal, outage: outage{hour, 2 * hour}, deadline: 5 * minute, setUp: failing(90*minute, hour), single: true},
	{name: "nightly job errs", goal: target{45 * minute, 0, 26 * hour}, outage: outage{2 * hour, 50 * hour}, deadline: hour, setUp: retrying(day, 2*hour), retried: true},
	{name: "scheduled run hangs", goal: target{30 * minute, 0, 2 * hour}, outage: outage{3 * hour, 9 * hour}, deadline: 35 * minute, setUp: func(m *model, o outage) {
		m.periodically(15*minute, 0, func() {
			if len(m.endings) == 0 { // otherwise the tick is skipped
				m.start("", fate{o.after(m.now) + second, succeeds})
			}
		})
	}},
	{
		// The warning worker_failing reports it, and no objective replaces that.
		name: "retries avoid a bad worker", goal: target{within: 10 * minute, tolerate: 0.02}, outage: outage{15 * minute, 75 * minute},
		setUp: func(m *model, o outage) {
			m.arrivals(20, func() { m.start("", m.retried(func(at time.Duration) bool { return o.at(at) && m.chance(0.2) })) })
		},
	},
	{name: "outage among dead endpoints", goal: hookGoal, outage: outage{10 * hour, 12 * hour}, deadline: 15 * minute, setUp: func(m *model, o outage) {
		m.arrivals(1, func() { m.deliverHook(o.at) })
	}},
	{name: "runs snooze endlessly", goal: reportGoal, outage: outage{6 * hour, 12 * hour}, deadline: 25 * minute, setUp: blocked(1, minute)},
	{name: "rare runs hang", goal: target{within: 10 * minute, tolerate: 0.02}, outage: outage{6 * hour, 22 * hour}, deadline: 65 * minute, setUp: hanging(25*minute, 10*minute)},
}

func TestLongJudge_IncidentsPageUntilTheyEnd(t *testing.T) {
	for _, in := range incidents {
		t.Run(in.name, func(t *testing.T) {
			m := newModel(t, in.goal, *seed)
			in.setUp(m, in.outage)
			m.advance((in.outage.from + in.outage.to) / 2)
			m.failOver()
			m.advance(in.outage.to - m.now)
			if in.retried {
				m.repair()
			}
			m.want(false, 2*hour, "after the repair")

			if in.deadline == 0 {
				m.wantPages(0)
				return
			}
			if len(m.pages) == 0 || len(m.pages) > 2 {
				t.Fatalf("got %d pages, want 1 or 2: %+v", len(m.pages), m.pages)
			}
			first, unreported := m.pages[0], in.outage.to-m.pages[0].from
			for _, p := range m.pages {
				unreported -= max(min(p.to, in.outage.to)-p.from, 0)
			}
			t.Logf("pages: %d, the first after %v; resolved %v after the repair", len(m.pages), first.from-in.outage.from, m.pages[len(m.pages)-1].to-in.outage.to)

			if first.from < in.outage.from || first.from-in.outage.from > in.deadline {
				t.Errorf("first page after %v, want within %v", first.from-in.outage.from, in.deadline)
			}
			if unreported > 5*minute && !in.single {
				t.Errorf("called resolved for %v while it lasted: %+v", unreported, m.pages)
			}
			if slices.ContainsFunc(m.pages, func(p page) bool { return p.first.Tenant != objective.TenantOf(in.tenant) }) {
				t.Errorf("want the tenant %q in each page: %+v", in.tenant, m.pages)
			}
		})
	}
}
