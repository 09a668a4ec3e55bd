package dispatch_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

func TestCanary_CountsLossesOnlyIfStableWorkersSurvive(t *testing.T) {
	for name, c := range map[string]struct {
		losses  int
		before  func(w *fixture, r *store.Run)
		stopped bool
	}{
		"a few": {2, func(*fixture, *store.Run) {}, false},
		"many":  {8, func(*fixture, *store.Run) {}, true},
		"of both releases": {8, func(w *fixture, _ *store.Run) {
			w.d.Detach(w.machine("spot", nil))
		}, false},
		"while they stop": {8, func(w *fixture, r *store.Run) {
			w.batch(store.Command{Kind: store.KindStopSession, End: &store.EndSession{ID: r.Session}})
		}, false},
		"while handlers wait": {8, func(w *fixture, r *store.Run) {
			w.batch(store.Command{Kind: store.KindYield, Yield: &store.Yield{Run: r.ID, Fence: r.Fence}})
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t, 0)
			w.machine("stable", nil)
			w.setCanary(dispatch.CanaryRollout{Version: "2", Share: 1, MaxLatency: 5 * time.Second})
			for i := range c.losses {
				lost := w.machine(fmt.Sprint("new", i), []store.Pair{{Key: "version", Value: "2"}})
				id := w.enqueue(spec(), 0)
				c.before(w, w.st.LiveRun(id))
				w.d.Detach(lost)
				w.idle(time.Minute)
				w.end(dispatch.LeaseGrant{Run: w.st.LiveRun(id)}, store.OutcomeSucceeded)
			}

			var stored dispatch.CanaryRollout
			if err := json.Unmarshal(w.st.Record(dispatch.Canaries, "work").Data, &stored); err != nil || stored.Over() != c.stopped {
				t.Errorf("canary = %+v, %v, want stopped = %v", stored, err, c.stopped)
			}
		})
	}
}

func TestCanary_OfScheduleCountsOnlyBlamedLosses(t *testing.T) {
	for _, c := range []struct {
		level    uint16
		blame    store.Blame
		reverted bool
	}{{store.Level4, 0, true}, {store.Level5, 0, false}, {store.Level5, store.BlameRun, true}} {
		w := newFixture(t, 1)
		w.putWithCanary(c.level)
		r := w.take()[0].Run
		w.batch(store.Command{Kind: store.KindEndLease, EndLease: &store.EndLease{Run: r.ID, Fence: r.Fence, Blame: c.blame}})
		if got := w.st.Schedule("s").Canary == nil; got != c.reverted {
			t.Errorf("level %d, blame %d: reverted = %v, want %v", c.level, c.blame, got, c.reverted)
		}
	}
}

func TestCanary_OfScheduleIgnoresDelayOfReport(t *testing.T) {
	w := newFixture(t, 1)
	w.putWithCanary(store.Level5)
	w.pass(4 * time.Second)
	done := w.ended(w.take()[0], store.OutcomeSucceeded)
	done.Complete.Reports[0].Started = w.wall - 5*second
	w.pass(500 * time.Millisecond)
	w.batch(done)
	if c := w.st.Schedule("s").Canary; c == nil || c.Ended != 1 {
		t.Errorf("canary = %+v, want one run within its limit", c)
	}
}
