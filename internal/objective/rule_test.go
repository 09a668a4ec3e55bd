package objective_test

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/objective"
	"github.com/escapement-go/scheduler/internal/test/golden"
)

func TestJudge_Scripts(t *testing.T) {
	strict, tolerant := target{within: 10 * minute}, target{within: 10 * minute, tolerate: 0.02}
	for name, c := range map[string]struct {
		goal   target
		script func(m *model)
	}{
		"a failure lasts until a later success": {strict, func(m *model) {
			m.add(1, "", fails, second)
			m.add(9, "", succeeds, minute)
			m.want(true, hour, "after the rest of its batch")
			m.add(1, "", succeeds, second)
			m.want(false, 10*second, "after a later success")
			m.wantPages(1)
		}},
		"a failure pages although the next run succeeds": {strict, func(m *model) {
			m.add(1, "", fails, second)
			m.advance(10 * second)
			m.add(1, "", succeeds, second)
			m.want(false, 6*minute, "after a success")
			m.wantPages(1)
		}},
		"repairs end it once they are complete": {strict, func(m *model) {
			m.add(1, "", fails, second)
			m.add(1, "", fails, 5*minute)
			m.advance(6 * minute)
			last := m.failed[1:]
			m.failed = m.failed[:1]
			m.repair()
			m.want(true, minute, "after one repair")
			m.failed = last
			m.repair()
			m.want(false, 10*second, "after both")
		}},
		"an overdue run outlasts later successes": {strict, func(m *model) {
			m.add(1, "", succeeds, hour)
			m.want(false, 10*minute, "at the deadline")
			m.want(true, 10*second, "after the deadline")
			m.add(5, "", succeeds, second)
			m.want(true, 40*minute, "while it is overdue")
			m.want(false, 10*minute, "after it succeeded")
		}},
		"a task that is always late stops flapping": {strict, func(m *model) {
			m.periodically(hour, 0, func() { m.add(1, "", succeeds, 15*minute) })
			m.want(true, 5*hour, "between late runs")
			m.wantPages(2)
		}},
		"intermittent failures are one incident": {strict, func(m *model) {
			m.periodically(minute, 0, func() {
				if m.now%(10*minute) == 0 {
					m.add(1, "", fails, second)
				} else {
					m.add(1, "", succeeds, second)
				}
			})
			m.want(true, 3*hour, "between failures")
			m.wantPages(2)
		}},
		"a canceled run neither misses nor recovers": {strict, func(m *model) {
			m.add(1, "", isCanceled, 5*minute)
			m.want(false, 20*minute, "canceled in time")
			m.add(1, "", isCanceled, 20*minute)
			m.want(true, hour, "canceled when overdue")
			m.add(1, "", succeeds, second)
			m.want(false, 10*second, "after a success")
		}},
		"without a deadline, only failures miss": {target{}, func(m *model) {
			m.add(1, "", fails, hour)
			m.want(false, 59*minute, "while it runs")
			m.want(true, minute, "after it failed")
		}},
		"silence counts from the declaration": {target{every: 20 * minute}, func(m *model) {
			m.want(false, 20*minute, "at the limit")
			m.want(true, 10*second, "after it")
			m.add(1, "", succeeds, second)
			m.want(false, 10*second, "after a success")
		}},
		"an added Every starts anew": {strict, func(m *model) {
			m.advance(30 * minute)
			m.summary.SetTarget(target{10 * minute, 0, 20 * minute}.convert(), int64(m.now))
			m.want(false, 20*minute, "at the limit")
			m.want(true, 10*second, "after it")
		}},
		"stopped traffic is no recovery": {tolerant, func(m *model) {
			m.add(10, "", fails, hour/2)
			m.want(true, 2*hour, "after the runs gave up")
			m.failOver()
			m.want(true, minute, "after a failover")
			m.add(10, "", succeeds, second)
			m.want(false, minute, "after successes")
			m.wantPages(1)
		}},
		"slow failures of a batch count against all of it": {target{within: hour, tolerate: 0.02}, func(m *model) {
			m.add(990, "acme", succeeds, minute)
			m.add(5, "acme", fails, 50*minute)
			m.add(5, "acme", succeeds, 70*minute)
			m.advance(80 * minute)
			m.wantPages(0)
		}},
		"quick failures count against the unfinished runs": {target{within: hour, tolerate: 0.02}, func(m *model) {
			m.add(990, "acme", succeeds, 30*minute)
			m.add(10, "acme", fails, second)
			m.advance(40 * minute)
			m.wantPages(0)
		}},
		"a run misses once": {tolerant, func(m *model) {
			m.add(2, "", fails, 20*minute)
			m.want(false, 30*minute, "after two runs were late and then failed")
		}},
		"a change applies to the unfinished runs": {target{within: hour, tolerate: 0.02}, func(m *model) {
			m.add(10, "", succeeds, 50*minute)
			m.want(false, 20*minute, "in time")
			m.summary.SetTarget(tolerant.convert(), int64(m.now))
			m.want(true, 10*second, "with a shorter deadline")
			m.summary.SetTarget(target{within: hour, tolerate: 0.02}.convert(), int64(m.now))
			m.want(false, 10*second, "with the longer one again")
		}},
		"a stricter tolerance ignores tolerated failures": {tolerant, func(m *model) {
			m.add(1, "", fails, second)
			m.advance(minute)
			m.summary.SetTarget(strict.convert(), int64(m.now))
			m.want(false, minute, "after the change")
		}},
		"a tenant's problem needs its own successes": {tolerant, func(m *model) {
			m.periodically(10*second, 0, func() { m.add(20, m.shop(), succeeds, second) })
			m.advance(5 * minute)
			m.add(6, "acme", fails, second)
			m.want(true, 20*minute, "while the others succeed")
			if m.finding.Tenant != objective.TenantOf("acme") {
				m.Errorf("got %+v, want the tenant acme", m.finding)
			}
			m.add(10, "acme", succeeds, second)
			m.want(false, minute, "after its successes")
		}},
	} {
		t.Run(name, func(t *testing.T) { c.script(newModel(t, c.goal, 1)) })
	}
}

func TestLongJudge_FindsOneTenantAmongVeryMany(t *testing.T) {
	for name, fault := range map[string]fate{"failing": {second, fails}, "hanging": {never, succeeds}} {
		t.Run(name, func(t *testing.T) {
			m := newModel(t, target{within: 5 * minute, tolerate: 0.02}, 1)
			m.periodically(10*second, 0, func() {
				for i := range 500 {
					m.sendMail(fmt.Sprint(m.now, i))
					if i%250 == 249 && m.now > 5*minute {
						m.add(1, "acme", fault.outcome, fault.at)
					}
				}
			})
			m.want(false, 5*minute, "before the fault")
			m.want(true, 10*minute, "after it")
			if m.finding.Tenant != objective.TenantOf("acme") || m.finding.Example == (objective.RunID{}) {
				t.Errorf("got %+v, want the tenant acme and an example", m.finding)
			}
			if size := len(m.summary.Encode()); size > 20<<10 {
				t.Errorf("the summary takes %d bytes", size)
			}
		})
	}
}

func TestLongUnfinished_IsBoundedAndNeverEarly(t *testing.T) {
	const within = int64(10 * minute)
	rng := rand.New(rand.NewPCG(1, 2))
	var u objective.Unfinished
	var runs []objective.Run
	for range 60_000 {
		r := objective.Run{Tenant: objective.TenantID(rng.Uint64()), Due: rng.Int64N(int64(30 * day))}
		u.Add(r, within, 0)
		runs = append(runs, r)
		if i := rng.IntN(3 * len(runs)); i < len(runs) {
			u.Remove(runs[i])
			runs[i], runs = runs[len(runs)-1], runs[:len(runs)-1]
		}
	}
	if u.Len() > 8192 {
		t.Errorf("got %d buckets", u.Len())
	}

	summary := objective.NewSummary(objective.Target{Within: within}, 1, 0)
	for now := int64(0); now < int64(32*day); now += int64(77 * hour) {
		var most, least int64
		for _, r := range runs {
			if r.Due+within < now {
				most++
			}
			if r.Due+within+int64(20*minute) < now {
				least++
			}
		}
		_, f := objective.Judge(objective.Verdict{}, objective.Facts{Summary: summary, Unfinished: u.AppendDue(nil, now, 0), Now: now})
		if f.Overdue < least || f.Overdue > most {
			t.Errorf("at %v: %d runs are overdue, want %d to %d", time.Duration(now), f.Overdue, least, most)
		}
	}

	for _, r := range runs {
		u.Remove(r)
	}
	if u.Len() != 0 {
		t.Errorf("%d buckets remain", u.Len())
	}
}

// Replicas of different releases must compute the same summary. Never regenerate the file once
// its level is released.
func TestSummary_MatchesLevel10(t *testing.T) {
	l := objective.NewSummary(target{10 * minute, 0.02, hour}.convert(), 7, 1)
	for i := range int64(400) {
		r := objective.Run{ID: objective.RunID{byte(i)}, Tenant: objective.TenantOf(fmt.Sprint(i * i % 199)), Due: i * int64(45*second)}
		now := r.Due + i%13*int64(minute)
		if i%10 == 0 {
			l.Fail(r, now)
		} else {
			l.Succeed(r, now, now)
		}
		if i%20 == 0 {
			l.Repair(r, now)
		}
	}
	data := l.Encode()
	golden.Check(t, "testdata/summary10.hex", hex.EncodeToString(data)+"\n")

	decoded, err := objective.Decode(data)
	if err != nil || !bytes.Equal(decoded.Encode(), data) {
		t.Errorf("the summary changed in a round trip: %v", err)
	}
	for _, size := range []int{0, 40, len(data) / 2, len(data) - 1} {
		if _, err := objective.Decode(data[:size]); err == nil {
			t.Errorf("Decode accepted the first %d bytes", size)
		}
	}
}

func TestTarget_Check(t *testing.T) {
	for _, invalid := range []objective.Target{{Within: -1}, {Every: -1}, {Tolerate: -0.1}, {Tolerate: 1}, {Tolerate: math.NaN()}} {
		if invalid.Check() == nil {
			t.Errorf("%+v is accepted", invalid)
		}
	}
	if err := (objective.Target{}).Check(); err != nil {
		t.Error(err)
	}
}
