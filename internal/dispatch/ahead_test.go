package dispatch_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// A limit that all slots together cannot pass keeps no worker from getting runs ahead of time.
func TestLimit_of_all_slots_holds_nobody_up(t *testing.T) {
	w := newWorld(t, 0)
	w.staff(4, 20)
	limit := func(n uint32) {
		w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Limit: n}})
	}
	limit(4)
	var ids []store.RunID
	for range 30 {
		ids = append(ids, w.enqueue(spec(), 0))
	}
	had := w.wantGranted(ids[:20]...)

	// A run of class Critical has a slot of its own, which would be the fifth. So it waits until no more than three are leased, and nobody
	// else gets anything meanwhile.
	urgent := w.enqueue(spec(func(s *store.Spec) { s.Priority = store.Critical }), 0)
	if got, want := w.why(urgent), `queue_limit: queue "default" is at its concurrency limit of 4 (4 running)`; got != want {
		t.Errorf("the urgent run: got %q, want %q", got, want)
	}
	for len(had) > 4 {
		w.complete(had[0], store.OutcomeSucceeded)
		had = had[1:]
		w.wantGranted()
	}
	w.complete(had[0], store.OutcomeSucceeded)
	g := w.wantGranted(urgent)
	w.complete(had[1], store.OutcomeSucceeded)
	w.wantGranted(ids[20]) // beside it three others, counted one by one
	w.complete(g[0], store.OutcomeSucceeded)
	w.wantGranted(ids[21:]...)

	// Under a lower limit each place counts.
	limit(3)
	w.enqueue(spec(), 0)
	w.complete(had[2], store.OutcomeSucceeded)
	w.wantGranted()
}

// Another worker may make a limit one that counts.
func TestLimit_counts_once_there_are_more_slots(t *testing.T) {
	w := newWorld(t, 0)
	w.staff(4, 8)
	w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Limit: 4}})
	for range 20 {
		w.enqueue(spec(), 0)
	}
	had := w.take()
	if len(had) != 8 {
		t.Fatalf("the only worker has %d runs, want 8", len(had))
	}

	var other fakeWorker
	res := w.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "m", Tasks: []string{"work"}, Slots: 4}})
	w.d.Attach(res[0].N, &other, []string{"work"}, 4)
	w.d.SetCapacity(res[0].N, 8, 0)
	w.pass(0)
	for i, g := range had {
		if n := len(other.grants) + len(w.take()); n > max(0, i-4) {
			t.Fatalf("%d runs are leased beside the %d of before, want 4 in all", n, len(had)-i)
		}
		w.complete(g, store.OutcomeSucceeded)
	}
	if n := len(other.grants) + len(w.worker.grants); n == 0 {
		t.Error("nothing goes on once there is room")
	}
}

// Runs of a key that has room for all of them wait among those without a key. If the limit of keys is lowered meanwhile, it holds for them.
func TestKeyLimit_holds_for_runs_that_wait_already(t *testing.T) {
	w := newWorld(t, 0)
	keys := func(n uint32) {
		w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", KeyLimit: n}})
	}
	keys(3)
	call := &store.Enqueue{Specs: [][]byte{spec().Encode()}}
	for _, key := range []string{"a", "a", "a", "b"} {
		call.Runs = append(call.Runs, store.NewRun{ID: w.id(), Key: key})
	}
	w.batch(store.Command{Kind: store.KindEnqueue, Enqueue: call})

	keys(1)
	w.d.SetCapacity(w.session, 10, 0)
	w.pass(0)
	g := w.wantGranted(call.Runs[0].ID, call.Runs[3].ID)
	for _, next := range call.Runs[1:3] {
		if got := w.holds(next.ID); got != "key_limit" {
			t.Errorf("run %v is held by %q, want key_limit", next.ID, got)
		}
		w.complete(g[0], store.OutcomeSucceeded)
		g = []dispatch.Grant{w.wantGranted(next.ID)[0]}
	}
}

// A run is not before itself, however the time of day has been corrected since it came.
func TestDispatcher_Ahead_of_a_lone_run(t *testing.T) {
	w := newWorld(t, 0)
	id := w.id()
	w.batch(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{
		Specs: [][]byte{spec().Encode()}, Runs: []store.NewRun{{ID: id, Clock: store.Wall, Due: w.wall}},
	}})
	for _, by := range []int64{-1000, 2000} {
		w.wall += by
		if n := w.d.Ahead(w.st.LiveRun(id)); n != 0 {
			t.Errorf("the clock has moved by %d ns: %d runs are before the only one", by, n)
		}
	}
}
