package dispatch_test

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

func (w *fixture) setCanary(c dispatch.CanaryRollout) {
	w.t.Helper()
	if res := w.batch(w.canaryCommand(c)); res[0].Code != store.OK {
		w.t.Fatalf("put canary: got %+v, want OK", res[0])
	}
}

func (w *fixture) canaryCommand(c dispatch.CanaryRollout) store.Command {
	w.t.Helper()
	data, err := json.Marshal(c)
	if err != nil {
		w.t.Fatal(err)
	}
	rec := store.Record{Space: dispatch.Canaries, Key: "work", Data: data}
	if old := w.st.Record(rec.Space, rec.Key); old != nil {
		rec.Version = old.Version
	}
	return store.Command{Kind: store.KindPutRecord, Record: &store.PutRecord{Record: rec}}
}

func of(tenant string) func(*store.Spec) { return func(s *store.Spec) { s.Tenant = tenant } }

// end reports a grant to the session that has it.
func (w *fixture) end(g dispatch.LeaseGrant, o store.Outcome) { w.batch(w.ended(g, o)) }

func (w *fixture) ended(g dispatch.LeaseGrant, o store.Outcome) store.Command {
	return store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: g.Run.Session, Reports: []store.Report{{
		Run: g.Run.ID, Fence: g.Run.Fence, Outcome: o, Error: "failed", Started: w.wall - second, Finished: w.wall,
	}}}}
}

func TestCanary(t *testing.T) {
	w := newFixture(t, 0)
	before := w.machine("a", []store.Pair{{Key: "version", Value: "1"}})
	next := w.machine("b", []store.Pair{{Key: "version", Value: "2"}})
	w.setCanary(dispatch.CanaryRollout{Version: "2", Tenants: []string{"beta"}, Failures: 1, MaxLatency: time.Minute})

	run := func(tenant string, want uint64) dispatch.LeaseGrant {
		t.Helper()
		g := w.wantGranted(w.enqueue(spec(of(tenant)), 0))[0]
		if g.Run.Session != want {
			t.Errorf("a run of tenant %q goes to session %d, want %d", tenant, g.Run.Session, want)
		}
		return g
	}
	for range 3 {
		w.end(run("beta", next), store.OutcomeSucceeded)
		w.end(run("acme", before), store.OutcomePermanent) // does not count against the canary
	}

	// Without a canary worker, stable workers take over.
	w.d.Detach(next)
	w.end(run("beta", before), store.OutcomeSucceeded)
	w.d.Attach(next, &w.worker, []string{"work"}, 10)
	w.d.SetCapacity(next, 10, 0)

	w.end(run("beta", next), store.OutcomePermanent)
	w.d.Lead(w.st, false)
	w.d.Lead(w.st, true)
	w.end(run("beta", next), store.OutcomePermanent) // exceeds the threshold
	w.end(run("beta", before), store.OutcomeSucceeded)
	w.d.Lead(w.st, false)
	w.d.Lead(w.st, true)
	w.end(run("beta", before), store.OutcomeSucceeded)

	// A new canary resets the count.
	w.setCanary(dispatch.CanaryRollout{Version: "2", Tenants: []string{"beta"}, MaxLatency: 500 * time.Millisecond})
	w.end(run("beta", next), store.OutcomeSucceeded) // too slow
	w.end(run("beta", before), store.OutcomeSucceeded)
}

func TestCanary_ReplacementWinsOverConcurrentFailure(t *testing.T) {
	w := newFixture(t, 0)
	w.machine("a", []store.Pair{{Key: "version", Value: "2"}})
	next := w.machine("b", []store.Pair{{Key: "version", Value: "3"}})
	w.setCanary(dispatch.CanaryRollout{Version: "2", Tenants: []string{"beta"}, Failures: 5})
	g := w.wantGranted(w.enqueue(spec(of("beta")), 0))[0]

	w.batch(w.ended(g, store.OutcomePermanent), w.canaryCommand(dispatch.CanaryRollout{Version: "3", Tenants: []string{"beta"}}))
	if g := w.wantGranted(w.enqueue(spec(of("beta")), 0))[0]; g.Run.Session != next {
		t.Errorf("session = %d, want the new canary's %d", g.Run.Session, next)
	}
}

func TestCanary_FallsBackWhileWorkerDrains(t *testing.T) {
	w := newFixture(t, 0)
	before := w.machine("a", nil)
	next := w.machine("b", []store.Pair{{Key: "version", Value: "2"}})
	w.setCanary(dispatch.CanaryRollout{Version: "2", Tenants: []string{"beta"}})
	for _, c := range []struct {
		capacity int
		want     uint64
	}{{10, next}, {0, before}, {10, next}} {
		w.d.SetCapacity(next, c.capacity, 0)
		if g := w.wantGranted(w.enqueue(spec(of("beta")), 0))[0]; g.Run.Session != c.want {
			t.Errorf("with a capacity of %d: the run goes to session %d, want %d", c.capacity, g.Run.Session, c.want)
		}
	}
}

// Sampling is per tenant, or per run if there is no tenant.
func TestCanary_Share(t *testing.T) {
	w := newFixture(t, 0)
	w.machine("a", nil)
	next := w.machine("b", []store.Pair{{Key: "version", Value: "2"}})
	w.setCanary(dispatch.CanaryRollout{Version: "2", Share: 0.3})
	for what, tenant := range map[string]func(i int) string{
		"tenants": func(i int) string { return "t" + string(rune('a'+i%500)) },
		"runs":    func(int) string { return "" },
	} {
		tried, of2 := 0, make(map[string]bool)
		for i := range 1000 {
			name := tenant(i)
			g := w.wantGranted(w.enqueue(spec(of(name)), 0))[0]
			is := g.Run.Session == next
			if had, seen := of2[name]; name != "" && seen && had != is {
				t.Fatalf("tenant %q has runs in both releases", name)
			}
			if of2[name] = is; is {
				tried++
			}
			w.end(g, store.OutcomeSucceeded)
		}
		if tried < 200 || tried > 400 {
			t.Errorf("%s: %d of 1000 runs went to the canary, want about 300", what, tried)
		}
	}
}

func TestCanary_CountsEveryUnsuccessfulAttempt(t *testing.T) {
	const hangs store.Outcome = 0
	for outcome, counts := range map[store.Outcome]bool{
		hangs: true, store.OutcomeFailed: true, store.OutcomeRetryAfter: true, store.OutcomeUnreadable: true, store.OutcomeMisfit: true,
		store.OutcomeSucceeded: false, store.OutcomeInterrupted: false, store.OutcomeSnoozed: false,
	} {
		attempt := func(w *fixture) {
			if g := w.take()[0]; outcome == hangs {
				w.idle(10 * time.Second)
			} else {
				w.end(g, outcome)
			}
		}

		w := newFixture(t, 0)
		w.machine("b", []store.Pair{{Key: "version", Value: "2"}})
		w.setCanary(dispatch.CanaryRollout{Version: "2", Share: 1, MaxLatency: 5 * time.Second})
		w.enqueue(spec(), 0)
		attempt(w)
		var stored dispatch.CanaryRollout
		if err := json.Unmarshal(w.st.Record(dispatch.Canaries, "work").Data, &stored); err != nil || stored.Over() != counts {
			t.Errorf("outcome %q: worker canary = %+v, %v, want stopped = %v", outcome, stored, err, counts)
		}

		w = newFixture(t, 1)
		w.putWithCanary(store.Level4)
		attempt(w)
		if reverted := w.st.Schedule("s").Canary == nil; reverted != counts {
			t.Errorf("outcome %q: schedule canary reverted = %v, want %v", outcome, reverted, counts)
		}
	}
}

// putWithCanary creates the minutely schedule "s" with a canary, and passes its first tick.
func (w *fixture) putWithCanary(level uint16) {
	w.t.Helper()
	w.batch(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: level}})
	w.put("s", time.Minute)
	next := *w.st.Schedule("s")
	next.Input = []byte("2")
	w.batch(store.Command{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{
		Schedule: next, Next: next.Next, Canary: &store.Canary{Share: 1000, MaxTook: 5 * second},
	}})
	w.idle(time.Minute + time.Second)
}

func TestCanary_RevertedRunStopsBlockingSchedule(t *testing.T) {
	w := newFixture(t, 1)
	w.putWithCanary(store.Level4)
	hung := w.take()[0].Run.ID
	w.idle(2 * time.Minute)
	if got := w.take(); !slices.Contains(w.worker.canceled, hung) || len(got) != 1 || got[0].Run.More.Version != 1 {
		t.Errorf("canceled = %v, grants = %v, want the hung run canceled and one run of version 1", w.worker.canceled, got)
	}
}

func TestCanary_Level3JudgesOnlyFinishedRuns(t *testing.T) {
	w := newFixture(t, 1)
	w.putWithCanary(store.Level3)
	w.idle(10 * time.Second)
	w.end(w.take()[0], store.OutcomeFailed)
	if c := w.st.Schedule("s").Canary; c == nil || c.Retried != 0 {
		t.Errorf("canary = %+v, want it unchanged", c)
	}
}
