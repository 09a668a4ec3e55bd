package dispatch_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// open opens a remote worker's session.
func (w *fixture) open(name string, patience time.Duration) uint64 {
	w.t.Helper()
	res := w.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{
		Node: name, Tasks: []string{"work"}, Worker: true, Patience: int64(patience),
	}})
	return res[0].N
}

func (w *fixture) hasSession(session uint64) bool {
	ses, ok := w.st.Session(session)
	return ok && !ses.Ended
}

func TestDispatcher_RemoteWorkers(t *testing.T) {
	t.Run("lease lasts for the worker's own timeout", func(t *testing.T) {
		for _, elected := range []bool{false, true} {
			w := newFixture(t, 0)
			session := w.open("press", time.Hour)
			w.d.Attach(session, &w.worker, []string{"work"}, 1)
			w.d.SetCapacity(session, 1, 0)
			id := w.enqueue(spec(), 0)
			w.wantGranted(id)
			w.d.Detach(session)
			if elected {
				w.d.Lead(w.st, true) // a new leader
			}

			w.pass(time.Hour - time.Second)
			if got, want := w.st.LiveRun(id).State, store.Running; got != want {
				t.Fatalf("state before the hour is over: got %v, want %v", got, want)
			}
			w.pass(time.Second)
			w.wantCrashes(id, 1)
		}
	})
	t.Run("worker may share a node's name", func(t *testing.T) {
		w := newFixture(t, 1)
		id := w.enqueue(spec(), 0)
		w.wantGranted(id)
		w.open("n", 0)
		w.batch()
		if got := w.st.LiveRun(id); got.Crashes != 0 || !w.hasSession(w.session) {
			t.Errorf("node lost its session: %+v", got)
		}
	})
	t.Run("disconnected worker is eventually removed", func(t *testing.T) {
		w := newFixture(t, 1)
		never, left, stays := w.open("never attached", 0), w.open("left", 0), w.open("stays", 0)
		w.d.Attach(left, &w.worker, nil, 1)
		w.d.Attach(stays, &w.worker, nil, 1)
		w.d.Detach(left)
		w.d.Detach(w.session) // a node's session stays

		w.pass(10 * time.Minute)
		if !w.hasSession(never) || !w.hasSession(left) {
			t.Fatal("sessions were deleted too soon")
		}
		for range 10 { // pruning is periodic
			w.pass(time.Minute)
		}
		if w.hasSession(never) || w.hasSession(left) || !w.hasSession(stays) || !w.hasSession(w.session) {
			t.Errorf("known: got %v, %v, %v and %v; want false, false, true and true",
				w.hasSession(never), w.hasSession(left), w.hasSession(stays), w.hasSession(w.session))
		}
	})
}

// A removed node may be partitioned and still executing its exclusive runs.
func TestDispatcher_ExclusiveRunsOutlastTheRemovalOfTheirNode(t *testing.T) {
	for name, end := range map[string]struct {
		by    store.Command
		waits bool
	}{
		"removed":       {store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Remove: []string{"n"}}}, true},
		"started again": {store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "n"}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t, 2)
			alone := w.enqueue(spec(func(s *store.Spec) { s.Exclusive = true }), 0)
			other := w.enqueue(spec(), 0)
			w.wantGranted(alone, other)

			w.batch(end.by)
			w.batch()
			if got := w.st.LiveRun(other).Crashes; got != 1 {
				t.Errorf("crashes of another run: got %d, want 1 at once", got)
			}
			if got := w.st.LiveRun(alone).Crashes == 0; got != end.waits {
				t.Errorf("the exclusive run has kept its lease: got %v, want %v", got, end.waits)
			}
			w.pass(10 * time.Second)
			if got := w.st.LiveRun(alone).Crashes; got != 1 {
				t.Errorf("crashes of the exclusive run in the end: got %d, want 1", got)
			}
		})
	}
}

func TestDispatcher_BriefReconnectRestartsTheLeaseTimeout(t *testing.T) {
	w := newFixture(t, 0)
	session, id := w.leaseToRemoteWorker(spec())
	w.d.Detach(session)
	w.pass(30 * time.Second)
	w.d.Attach(session, &w.worker, []string{"work"}, 1)
	w.d.Detach(session)
	w.pass(time.Minute - time.Second)
	w.wantCrashes(id, 0)
	w.pass(time.Second)
	w.wantCrashes(id, 1)
}

// The removed node may still be executing the canceled handler.
func TestDispatcher_CanceledAttemptOutlastsTheRemovalOfItsNode(t *testing.T) {
	w := newFixture(t, 1)
	w.cancelRunningOrderedRun()
	w.pass(time.Minute)
	w.batch(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Remove: []string{"n"}}})
	w.wantKeyReleasedAtTimeout(w.pass)
}
