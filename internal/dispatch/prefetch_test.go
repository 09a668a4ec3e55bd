package dispatch_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

func TestLimit_AllowsPrefetchWhenAboveSlotCount(t *testing.T) {
	w := newFixture(t, 0)
	w.reopen(4, 20)
	limit := func(n uint32) {
		w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Limit: n}})
	}
	limit(4)
	var ids []store.RunID
	for range 30 {
		ids = append(ids, w.enqueue(spec(), 0))
	}
	had := w.wantGranted(ids[:20]...)

	// A Critical run would use a fifth, reserved slot. It waits until at most three
	// runs are leased, and blocks other grants meanwhile.
	urgent := w.enqueue(spec(func(s *store.Spec) { s.Priority = store.Critical }), 0)
	if got, want := w.why(urgent), `queue_limit: queue "default" is at its concurrency limit of 4 (4 running); task "work" of queue "default" is using 4 of that limit`; got != want {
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
	w.wantGranted(ids[20]) // three others may run alongside it
	w.complete(g[0], store.OutcomeSucceeded)
	w.wantGranted(ids[21:]...)

	// A lower limit disables prefetching.
	limit(3)
	w.enqueue(spec(), 0)
	w.complete(had[2], store.OutcomeSucceeded)
	w.wantGranted()
}

func TestLimit_AppliesAfterWorkerJoins(t *testing.T) {
	w := newFixture(t, 0)
	w.reopen(4, 8)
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
			t.Fatalf("%d new and %d earlier leases, want at most 4 in total", n, len(had)-i)
		}
		w.complete(g, store.OutcomeSucceeded)
	}
	if n := len(other.grants) + len(w.worker.grants); n == 0 {
		t.Error("no grants after capacity was freed")
	}
}

// Lowering KeyLimit must affect runs that are already in the keyless partition.
func TestKeyLimit_AppliesToQueuedRuns(t *testing.T) {
	w := newFixture(t, 0)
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
		w.wantGate(next.ID, "key_limit")
		w.complete(g[0], store.OutcomeSucceeded)
		g = []dispatch.LeaseGrant{w.wantGranted(next.ID)[0]}
	}
}

func TestAhead_ExcludesRunItselfAfterClockStep(t *testing.T) {
	w := newFixture(t, 0)
	id := w.id()
	w.batch(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{
		Specs: [][]byte{spec().Encode()}, Runs: []store.NewRun{{ID: id, Clock: store.Wall, Due: w.wall}},
	}})
	for _, by := range []int64{-1000, 2000} {
		w.wall += by
		if n := w.d.Ahead(w.st.LiveRun(id)); n != 0 {
			t.Errorf("after a step of %d ns: Ahead = %d, want 0", by, n)
		}
	}
}
