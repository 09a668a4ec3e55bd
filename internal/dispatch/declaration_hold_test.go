package dispatch_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

func TestDeclarationHold_DelaysOnlyMissedDeclaredTicks(t *testing.T) {
	for name, end := range map[string]func(*fixture){
		"declared":   func(w *fixture) { w.d.Declared(); w.pass(0) },
		"time limit": func(w *fixture) { w.pass(10 * time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t, 1, func(c *dispatch.Config) { c.HoldsForDeclarations = func(*store.State) bool { return true } })
			w.put("customer", time.Hour, onWall)
			for id, interval := range map[string]time.Duration{"missed": time.Hour, "on time": 2 * time.Hour} {
				sc := store.Schedule{ID: id, Spec: spec(), Trigger: w.st.Schedule("customer").Trigger, CatchUp: store.CatchUpNone}
				sc.Trigger.Every = int64(interval)
				w.batch(store.Command{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{Schedule: sc, Declared: 1}})
			}

			w.pass(2 * time.Hour)
			w.pass(20 * time.Second)
			for id, want := range map[string]uint64{"customer": 1, "on time": 1, "missed": 0} {
				if got := w.st.Schedule(id).Fired; got != want {
					t.Errorf("schedule %q: got %d runs during the hold, want %d", id, got, want)
				}
			}

			end(w)
			if got := w.st.Schedule("missed").Fired; got != 1 {
				t.Errorf("got %d runs, want 1 for the tick that was on time when the hold began", got)
			}
		})
	}
}
