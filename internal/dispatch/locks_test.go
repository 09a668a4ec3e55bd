package dispatch_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// lockWorker attaches a worker that can hold locks, and returns its session.
func (w *fixture) lockWorker(node string) uint64 {
	w.t.Helper()
	tasks := []string{"work", store.Locks}
	session := w.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: node, Tasks: tasks}})[0].N
	w.d.Attach(session, &w.worker, tasks, 1)
	w.d.SetCapacity(session, 1, 0)
	return session
}

// lock requests a lock for a session.
func (w *fixture) lock(session uint64, name string) store.RunID {
	w.t.Helper()
	s := &store.Spec{
		Task: store.Locks, Queue: store.Locks, Tenant: store.Locks, Priority: store.Normal, Exclusive: true,
		Retry:  store.Retry{Factor: 1, Attempts: 1},
		Labels: []store.Pair{{Key: store.SessionLabel, Value: strconv.FormatUint(session, 10)}},
	}
	id := w.id()
	w.batch(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{s.Encode()}, Runs: []store.NewRun{{ID: id, Key: name}}}})
	return id
}

func TestLocks_DoNotWaitForSlots(t *testing.T) {
	w := newFixture(t, 0)
	w.d.Detach(w.session)
	session := w.lockWorker("m")
	first := w.wantGranted(w.lock(session, "a"))[0]
	w.wantGranted(w.lock(session, "b"))
	w.wantGranted(w.lock(session, "c")) // locks now exceed their fair share
	w.d.SetSlots(session, 4)
	w.d.SetCapacity(session, 4, 0)
	once := func(s *store.Spec) { s.Retry.Attempts = 1 }
	w.wantGranted(w.enqueue(spec(once), 0))
	w.enqueue(spec(once), 0)
	next := w.lock(session, "a")
	w.pass(time.Minute)
	w.wantGranted()

	w.d.SetSlots(session, 3)
	w.d.SetCapacity(session, 3, 0)
	w.batch(store.Command{Kind: store.KindComplete, Complete: &store.Complete{
		Session: session, Reports: []store.Report{{Run: first.Run.ID, Fence: first.Run.Fence, Outcome: store.OutcomeSucceeded}},
	}})
	w.wantGranted(next)
}

func TestLocks_CanceledAfterProcessDiesWhileDraining(t *testing.T) {
	w := newFixture(t, 0)
	session := w.lockWorker("m")
	id := w.lock(session, "a")
	w.wantGranted(id)
	w.batch(store.Command{Kind: store.KindStopSession, End: &store.EndSession{ID: session}})
	w.d.Detach(session)
	w.lockWorker("m") // the process has started again
	for range 3 {
		w.pass(time.Second)
	}
	if r := w.st.LiveRun(id); r != nil {
		t.Errorf("the lock still waits for the process that is gone: %+v", r)
	}
}
