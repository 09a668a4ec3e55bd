package dispatch_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// passRebuilding lets time pass while an unrelated queue changes every second, in a way that
// rebuilds the dispatcher.
func (w *fixture) passRebuilding(d time.Duration) {
	for range d / time.Second {
		keyLimit := uint32(w.elapsed / int64(time.Second) % 2)
		w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "unrelated", KeyLimit: keyLimit}})
		w.pass(time.Second)
	}
}

// leaseToRemoteWorker starts a run on a worker with a minute of patience.
func (w *fixture) leaseToRemoteWorker(s *store.Spec) (session uint64, id store.RunID) {
	w.t.Helper()
	session = w.open("press", time.Minute)
	w.d.Attach(session, &w.worker, []string{"work"}, 1)
	w.d.SetCapacity(session, 1, 0)
	id = w.enqueue(s, 0)
	w.wantGranted(id)
	return session, id
}

func TestRebuild_LeaseOfALostWorkerEndsOnTime(t *testing.T) {
	for name, lose := range map[string]func(w *fixture, session uint64){
		"disconnected": func(w *fixture, session uint64) { w.d.Detach(session) },
		"replaced":     func(w *fixture, _ uint64) { w.open("press", time.Minute) },
		"disconnected again": func(w *fixture, session uint64) {
			w.d.Detach(session)
			w.passRebuilding(30 * time.Second)
			w.d.Attach(session, &w.worker, []string{"work"}, 1)
			w.d.Detach(session)
		},
		"absent at an election": func(w *fixture, session uint64) {
			w.d.Detach(session)
			w.passRebuilding(30 * time.Second)
			w.d.Lead(w.st, true) // it may have been in contact with another leader
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t, 0)
			session, id := w.leaseToRemoteWorker(spec(func(s *store.Spec) { s.Exclusive = true }))
			lose(w, session)
			w.passRebuilding(time.Minute - time.Second)
			w.wantCrashes(id, 0)
			w.passRebuilding(time.Second)
			w.wantCrashes(id, 1)
		})
	}
}

func TestRebuild_CanceledAttemptOfALostWorkerEndsOnTime(t *testing.T) {
	w := newFixture(t, 1)
	w.cancelRunningOrderedRun()
	w.d.Detach(w.session)
	w.wantKeyReleasedAtTimeout(w.passRebuilding)
}

// cancelRunningOrderedRun leaves a handler that holds its key until it has stopped.
func (w *fixture) cancelRunningOrderedRun() {
	w.t.Helper()
	w.batch(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: store.FormatLevel}})
	w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", KeyLimit: 1, Ordered: true}})
	id := w.id()
	w.batch(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec().Encode()}, Runs: []store.NewRun{{ID: id, Key: "k"}}}})
	w.pass(time.Second)
	w.wantGranted(id)
	w.batch(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id}})
}

func (w *fixture) wantKeyReleasedAtTimeout(pass func(time.Duration)) {
	w.t.Helper()
	pass(9 * time.Second)
	if !w.st.HasRevoked(w.session) {
		w.t.Fatal("the key was released before the lease timeout")
	}
	pass(time.Second)
	if w.st.HasRevoked(w.session) {
		w.t.Error("the key is still held after the lease timeout")
	}
}

func TestRebuild_LostWorkerIsRemoved(t *testing.T) {
	w := newFixture(t, 0)
	left, _ := w.leaseToRemoteWorker(spec())
	never := w.open("never attached", 0)
	w.d.Detach(left)
	w.passRebuilding(12 * time.Minute)
	if w.hasSession(left) || w.hasSession(never) {
		t.Errorf("sessions exist: got %v and %v, want neither", w.hasSession(left), w.hasSession(never))
	}
}

func TestRebuild_AttemptKeepsItsAge(t *testing.T) {
	w := newFixture(t, 0)
	w.leaseToRemoteWorker(spec())
	w.passRebuilding(time.Minute)
	if got := w.d.OccupiedWorkers(w.view, time.Second); len(got) != 1 || got[0].For != time.Minute {
		t.Errorf("OccupiedWorkers = %+v, want one for a minute", got)
	}
}

func TestRebuild_HistoryIsPruned(t *testing.T) {
	w := newFixture(t, 1, func(c *dispatch.Config) { c.Retention.MaxRuns = 1 })
	w.hour(1)
	w.enqueue(spec(), 0)
	w.complete(w.take()[0], store.OutcomeSucceeded)
	w.passRebuilding(time.Minute)
	if w.st.Meta().Dropped == 0 {
		t.Error("history exceeds its limit")
	}
}

func TestRebuild_CriticalRunPreemptsOnce(t *testing.T) {
	w := newFixture(t, 1)
	w.wantGranted(w.enqueue(spec(preemptible), 0))
	w.enqueue(spec(urgent), 0)
	w.passRebuilding(15 * time.Second)
	if got := len(w.worker.preempted); got != 1 {
		t.Errorf("%d requests to preempt, want 1", got)
	}
}

func TestRebuild_CanaryCountsALossOnce(t *testing.T) {
	lossesToStop := func(rebuilds int) (losses int) {
		w := newFixture(t, 0)
		w.machine("stable", nil)
		w.setCanary(dispatch.CanaryRollout{Version: "2", Share: 1, Failures: 2})
		for stored := new(dispatch.CanaryRollout); !stored.Over() && losses < 20; losses++ {
			lost := w.machine(fmt.Sprint("new", losses), []store.Pair{{Key: "version", Value: "2"}})
			id := w.enqueue(spec(), 0)
			w.d.Detach(lost)
			w.wall, w.elapsed = w.wall+10*second, w.elapsed+10*second
			for range rebuilds {
				w.prepare()
				w.d.Dropped(w.st)
			}
			w.idle(time.Minute)
			w.end(dispatch.LeaseGrant{Run: w.st.LiveRun(id)}, store.OutcomeSucceeded)
			if err := json.Unmarshal(w.st.Record(dispatch.Canaries, "work").Data, stored); err != nil {
				t.Fatal(err)
			}
		}
		return losses
	}
	if got, want := lossesToStop(3), lossesToStop(0); got != want {
		t.Errorf("the canary stopped after %d losses, want %d", got, want)
	}
}
