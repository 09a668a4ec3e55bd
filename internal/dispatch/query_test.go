package dispatch_test

import (
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// queryFixture has a custom trigger that ticks every minute. Queries stay pending
// until the test responds.
type queryFixture struct {
	*fixture
	queries []*dispatch.TriggerEvalRequest
}

func newQueryFixture(t *testing.T) *queryFixture {
	t.Helper()
	a := new(queryFixture)
	a.fixture = newFixture(t, 100, func(c *dispatch.Config) {
		c.Query = func(q *dispatch.TriggerEvalRequest) { a.queries = append(a.queries, q) }
	})
	return a
}

func customTrigger(sc *store.Schedule) {
	sc.Trigger.Kind, sc.Trigger.Name = store.TriggerCustom, "each"
}

// respond delivers the results of all pending queries.
func (a *queryFixture) respond() {
	for len(a.queries) > 0 {
		q := a.queries[0]
		a.queries = a.queries[1:]
		a.d.Deliver(q, q.Evaluate(every(minute)), nil)
		a.batch()
	}
}

func (a *queryFixture) fail(text string) {
	queried := a.queries
	a.queries = nil
	for _, q := range queried {
		a.d.Deliver(q, dispatch.TriggerEvalResult{}, errors.New(text))
	}
}

func (a *queryFixture) wantTicks(want ...store.Tick) {
	a.t.Helper()
	got := a.ticks()
	ok := len(got) == len(want)
	for i := range min(len(got), len(want)) {
		g, w := got[i], want[i]
		ok = ok && g.From == w.From && g.To == w.To && g.Outcome == w.Outcome
	}
	if !ok {
		a.t.Errorf("ledger: got %+v, want %+v", got, want)
	}
}

func ran(at int64) store.Tick { return store.Tick{From: at, To: at, Outcome: store.TickRan} }

func TestQuery_CustomTrigger(t *testing.T) {
	t.Run("prefetched result keeps the tick on time", func(t *testing.T) {
		a := newQueryFixture(t)
		a.put("s", time.Minute, customTrigger)
		a.respond()
		a.pass(time.Minute - 5*time.Millisecond)
		if g := a.take(); len(g) != 1 || g[0].In != 5*time.Millisecond {
			t.Errorf("grants: got %+v, want one that is due in 5 ms", g)
		}
		a.wantTicks(ran(noon + minute))
	})
	t.Run("slow trigger delays only its own schedule", func(t *testing.T) {
		a := newQueryFixture(t)
		a.put("slow", time.Minute, customTrigger)
		slow := a.queries
		a.put("other", time.Minute, onWall)
		a.pass(time.Minute)
		a.wantTicks(ran(noon + minute))
		if sleep := a.d.Next(); sleep <= 0 {
			t.Errorf("Next = %v, want a positive sleep", sleep)
		}
		a.pass(90 * time.Second)
		a.queries = slow
		a.respond() // more ticks were missed, so it is queried again
		if got := a.st.Schedule("slow").Next; got != noon+3*minute {
			t.Errorf("next: got noon + %v, want noon + 3 min", time.Duration(got-noon))
		}
		if got := len(a.ticks()); got != 4 { // two of the other; one merged, one late
			t.Errorf("ledger: %+v", a.ticks())
		}
	})
	t.Run("failure is reported and retried with backoff", func(t *testing.T) {
		a := newQueryFixture(t)
		a.put("s", time.Minute, customTrigger)
		a.fail("on fire")
		if got := a.d.StalledSchedules(); len(got) != 1 || got[0].Schedule != "s" || got[0].Trigger != "each" || got[0].Err.Error() != "on fire" {
			t.Errorf("StalledSchedules = %+v", got)
		}
		var pauses []time.Duration
		for range 7 {
			sleep := time.Duration(0)
			for len(a.queries) == 0 {
				a.pass(time.Second)
				sleep += time.Second
			}
			a.fail("on fire")
			pauses = append(pauses, sleep)
		}
		want := []time.Duration{1, 2, 4, 8, 16, 30, 30}
		for i := range want {
			if pauses[i] != want[i]*time.Second {
				t.Fatalf("pauses: got %v, want %v s", pauses, want)
			}
		}
		// A new node may have the trigger.
		a.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "m"}})
		a.batch()
		if len(a.queries) != 1 {
			t.Fatalf("%d queries after a node joined, want 1", len(a.queries))
		}
		a.respond()
		if got := a.d.StalledSchedules(); len(got) != 0 {
			t.Errorf("StalledSchedules = %+v", got)
		}
		if got := a.st.Schedule("s").Next; got <= a.wall {
			t.Errorf("schedule is stalled")
		}
	})
	t.Run("reports only the oldest failure of a schedule", func(t *testing.T) {
		a := newQueryFixture(t)
		a.put("s", time.Minute, customTrigger)
		a.fail("on fire")
		a.pass(10 * time.Second)
		a.wall -= 30 * minute // causes a QueryNext
		a.batch()
		a.fail("flooded")
		if got := a.d.StalledSchedules(); len(got) != 1 || got[0].For != 10*time.Second {
			t.Errorf("StalledSchedules = %+v", got)
		}
	})
	t.Run("stale result is ignored", func(t *testing.T) {
		for what, change := range map[string]func(a *queryFixture){
			"another version": func(a *queryFixture) { a.put("s", 7*time.Minute, customTrigger) },
			"a pause": func(a *queryFixture) {
				for _, paused := range []bool{true, false} {
					a.batch(store.Command{Kind: store.KindPauseSchedule, Pause: &store.PauseSchedule{ID: "s", Paused: paused}})
				}
			},
			"another leader": func(a *queryFixture) { a.d.Lead(a.st, true) },
			"deleted": func(a *queryFixture) {
				a.batch(store.Command{Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: "s"}})
			},
		} {
			a := newQueryFixture(t)
			a.put("s", time.Minute, customTrigger)
			old := a.queries
			a.queries = nil
			a.pass(10 * time.Minute)
			change(a)
			for _, q := range old {
				a.d.Deliver(q, dispatch.TriggerEvalResult{Next: noon + 1}, nil)
			}
			a.batch()
			if sc := a.st.Schedule("s"); sc != nil {
				if sc.Next == noon+1 {
					t.Errorf("%s: stale result was used", what)
				}
				a.respond()
				if sc = a.st.Schedule("s"); sc.Next <= a.wall {
					t.Errorf("%s: schedule is stalled at noon + %v", what, time.Duration(sc.Next-noon))
				}
			}
		}
	})
	t.Run("exhausted trigger ends its schedule", func(t *testing.T) {
		a := newQueryFixture(t)
		a.put("s", time.Minute, customTrigger)
		for _, q := range a.queries {
			a.d.Deliver(q, dispatch.TriggerEvalResult{}, nil)
		}
		a.queries = nil
		a.pass(time.Hour)
		a.wantTicks(ran(noon + minute))
		if a.pass(time.Hour); len(a.queries) != 0 {
			t.Errorf("unexpected queries: %+v", a.queries)
		}
	})
}

// The number of trigger calls must not grow with the length of an outage.
func TestLongQuery_CatchUp(t *testing.T) {
	for what, test := range map[string]struct {
		change func(*store.Schedule)
		runs   int
		asked  int // maximum number of QueryStarts
	}{
		"latest":       {func(*store.Schedule) {}, 1, 0},
		"none":         {func(sc *store.Schedule) { sc.CatchUp = store.CatchUpNone }, 0, 0},
		"the last 700": {func(sc *store.Schedule) { sc.CatchUp, sc.MaxCount = store.CatchUpAll, 700 }, 700, 4},
		"a day's":      {func(sc *store.Schedule) { sc.CatchUp, sc.MaxAge = store.CatchUpAll, 1440*minute }, 1440, 8},
	} {
		a := newQueryFixture(t)
		a.put("s", time.Minute, customTrigger, allow, test.change)
		a.respond()
		const outage = 365*1440*minute + 30*second
		a.wall, a.elapsed = a.wall+outage, a.elapsed+outage
		a.d.Lead(a.st, true)
		calls := 0
		runs, starts := 0, 0
		for range 3000 {
			for len(a.queries) > 0 {
				q := a.queries[0]
				a.queries = a.queries[1:]
				if q.Kind == dispatch.QueryStarts {
					starts++
				}
				a.d.Deliver(q, q.Evaluate(countingRule{every(minute), &calls}), nil)
			}
			a.batch()
			for _, g := range a.take() {
				runs++
				a.complete(g, store.OutcomeSucceeded)
			}
			if runs >= test.runs && len(a.queries) == 0 && a.d.Next() > 0 {
				break
			}
		}
		if runs != test.runs || starts > test.asked {
			t.Errorf("%s: %d runs, %d lists, want %d and at most %d", what, runs, starts, test.runs, test.asked)
		}
		if limit := 500 + 5*test.runs; calls > limit {
			t.Errorf("%s: the trigger was called %d times, want at most %d", what, calls, limit)
		}
		if got := a.st.Schedule("s").Next; got <= a.wall {
			t.Errorf("%s: schedule is stalled", what)
		}
	}
}

type countingRule struct {
	every
	calls *int
}

func (c countingRule) Next(after int64) int64 { *c.calls++; return c.every.Next(after) }

// Last uses binary search, as for a real custom trigger.
func (c countingRule) Last(armed, at int64) int64 {
	low, high := armed, at
	for low < high {
		mid := low + (high-low)/2
		if next := c.Next(mid); next <= at {
			armed = max(armed, next)
			low = max(next, mid+1)
		} else {
			high = mid
		}
	}
	return armed
}

func TestQuery_RecomputesAfterClockStep(t *testing.T) {
	a := newQueryFixture(t)
	a.put("s", time.Minute, customTrigger, allow)
	a.respond()
	for range 3 {
		a.pass(time.Minute)
		a.respond()
	}
	a.wantTicks(ran(noon+minute), ran(noon+2*minute), ran(noon+3*minute))
	a.wall -= 30 * minute
	a.batch()
	a.respond()
	if got := a.st.Schedule("s").Next; got != a.wall+minute {
		t.Errorf("next after the clock was set back: noon + %v", time.Duration(got-noon))
	}
	a.pass(time.Minute)
	a.respond()
	a.wantTicks(ran(noon+minute), ran(noon+2*minute), ran(noon+3*minute), ran(noon-26*minute))

	// A result computed before a backward step is discarded.
	b := newQueryFixture(t)
	b.put("s", time.Minute, customTrigger, allow)
	b.respond()
	b.wall += 3650 * 1440 * minute
	b.pass(time.Second)
	far := b.queries
	b.queries = nil
	b.wall -= 3650 * 1440 * minute
	b.pass(time.Second)
	for _, q := range far {
		b.d.Deliver(q, q.Evaluate(every(minute)), nil)
	}
	b.respond()
	b.pass(time.Minute)
	b.respond()
	b.wantTicks(ran(noon + minute))
}
