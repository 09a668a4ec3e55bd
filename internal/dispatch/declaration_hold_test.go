package dispatch_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

func newStartingFixture(t *testing.T) *fixture {
	t.Helper()
	return newFixture(t, 1, func(c *dispatch.Config) { c.HoldsForDeclarations = func(*store.State) bool { return true } })
}

// putEvery sets a schedule that runs no missed ticks. declared is its declaration's hash, or 0.
func (w *fixture) putEvery(id string, interval time.Duration, declared uint64) store.Result {
	w.t.Helper()
	sc := store.Schedule{ID: id, Spec: spec(), Trigger: store.Trigger{Kind: store.TriggerCron, Every: int64(interval)}, CatchUp: store.CatchUpNone}
	return w.batch(store.Command{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{Schedule: sc, Declared: declared}})[0]
}

func (w *fixture) wantFired(want map[string]uint64) {
	w.t.Helper()
	for id, runs := range want {
		if got := w.st.Schedule(id).Fired; got != runs {
			w.t.Errorf("schedule %q: got %d runs, want %d", id, got, runs)
		}
	}
}

func TestDeclarationHold_DelaysTicksWithoutAgingThem(t *testing.T) {
	for name, end := range map[string]func(*fixture){
		"declared":   func(w *fixture) { w.d.Declared(); w.pass(0) },
		"time limit": func(w *fixture) { w.pass(10 * time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newStartingFixture(t)
			w.put("customer", time.Hour, onWall, func(sc *store.Schedule) { sc.MaxAge = int64(time.Second) })
			w.putEvery("missed", time.Hour, 1)
			w.putEvery("on time", 2*time.Hour, 1)

			w.pass(2 * time.Hour)
			w.pass(20 * time.Second)
			w.wantFired(map[string]uint64{"customer": 0, "on time": 0, "missed": 0})

			end(w)
			w.wantFired(map[string]uint64{"customer": 1, "on time": 1, "missed": 1})
		})
	}
}

func TestDeclarationHold_NeedsMissedDeclaredTick(t *testing.T) {
	w := newStartingFixture(t)
	w.put("customer", time.Hour, onWall)
	w.putEvery("on time", 2*time.Hour, 1)
	w.pass(2 * time.Hour)
	w.wantFired(map[string]uint64{"customer": 1, "on time": 1})
}

func TestDeclarationHold_DecidesTicksBeforeAnyTriggerChanges(t *testing.T) {
	w := newStartingFixture(t)
	w.put("customer", time.Hour, onWall)
	w.putEvery("missed", time.Hour, 1)
	w.pass(2*time.Hour + time.Minute)

	if res := w.putEvery("customer", time.Minute, 0); res.Code != store.CodeConflict {
		t.Errorf("got %+v, want the first edit to be rejected", res)
	}
	if res := w.putEvery("customer", time.Minute, 0); res.Code != store.OK {
		t.Errorf("got %+v, want the edit to be accepted", res)
	}
	w.wantFired(map[string]uint64{"customer": 1})
}

func TestLongDeclarationHold_PutDoesNotWaitForBurst(t *testing.T) {
	const customers = 1500
	w := newStartingFixture(t)
	for i := range customers {
		w.put(fmt.Sprint(i), 2*time.Hour, onWall)
	}
	w.putEvery("report", time.Hour, 1)
	fired := func() (n uint64) {
		for i := range customers {
			n += w.st.Schedule(fmt.Sprint(i)).Fired
		}
		return n
	}

	w.pass(3*time.Hour + time.Minute)
	w.putEvery("report", 5*time.Hour, 2)
	if res := w.putEvery("report", 5*time.Hour, 2); res.Code != store.OK {
		t.Errorf("got %+v, want the declaration to be accepted", res)
	}
	if got := fired(); got == 0 || got == customers {
		t.Errorf("got %d runs before the declaration, want one log entry's worth", got)
	}

	w.d.Declared()
	w.pass(0)
	if got := fired(); got != customers {
		t.Errorf("got %d runs after the hold, want %d", got, customers)
	}
}
