package dispatch_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// obstacles are reasons why a run could not start even with its reservation.
// Each function enqueues such a run.
var obstacles = map[string]func(w *fixture, s *store.Spec){
	"no worker": func(w *fixture, s *store.Spec) {
		s.Labels = []store.Pair{{Key: "gpu"}}
		w.enqueue(s, 0)
	},
	"paused while due": func(w *fixture, s *store.Spec) {
		w.batch(store.Command{Kind: store.KindPauseRun, Run: &store.RunCommand{ID: w.enqueue(s, 0)}})
	},
	"paused before due": func(w *fixture, s *store.Spec) {
		w.batch(store.Command{Kind: store.KindPauseRun, Run: &store.RunCommand{ID: w.enqueue(s, 200*time.Millisecond)}})
		w.pass(200 * time.Millisecond)
	},
}

func TestReservation_BlockedRunReservesNoTokens(t *testing.T) {
	for name, enqueue := range obstacles {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t, 0)
			w.reopen(4, 4)
			w.setQueue(store.Queue{Name: "default", Rate: store.Rate{N: 1, Per: minute, Burst: 100}})
			w.wantGranted(w.enqueue(spec(func(s *store.Spec) { s.Cost = 50 }), 0))

			enqueue(w, spec(func(s *store.Spec) { s.Cost = 100 }))
			w.wantGranted(w.enqueue(spec(), 0))
			if w.batch(); w.d.Next() <= 0 {
				t.Error("the loop does not sleep after an empty entry")
			}
		})
	}
}

func TestReservation_RunBlockedByKeyRateReservesNoQueueTokens(t *testing.T) {
	w := newFixture(t, 0)
	w.reopen(4, 4)
	w.setQueue(store.Queue{Name: "default", Rate: store.Rate{N: 1, Per: minute, Burst: 100}, KeyRate: store.Rate{N: 1, Per: 60 * minute}})
	costly := spec(func(s *store.Spec) { s.Cost, s.Key = 60, "k" })
	w.wantGranted(w.enqueue(costly, 0))

	w.enqueue(costly, 0)
	w.wantGranted(w.enqueue(spec(), 0))
}

func TestReservation_BlockedRunPreemptsNothing(t *testing.T) {
	for name, enqueue := range obstacles {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t, 1)
			w.wantGranted(w.enqueue(spec(preemptible), 0))
			w.pass(time.Minute)

			enqueue(w, spec(urgent))
			if w.idle(time.Minute); len(w.worker.preempted) > 0 {
				t.Errorf("preempted %v for a run that cannot start", w.worker.preempted)
			}
		})
	}
}
