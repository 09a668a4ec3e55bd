package dispatch_test

import (
	"context"
	"fmt"
	"math"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

func TestDispatcher_Grant(t *testing.T) {
	t.Run("a run is leased in the entry that adds it", func(t *testing.T) {
		w := newFixture(t, 1)
		before := w.index
		id := w.enqueue(spec(), 0)
		w.wantGranted(id)
		if got, want := w.index-before, uint64(1); got != want {
			t.Errorf("entries: got %d, want %d", got, want)
		}
	})
	t.Run("report and next lease share an entry", func(t *testing.T) {
		w := newFixture(t, 1)
		first, second := w.enqueue(spec(), 0), w.enqueue(spec(), 0)
		g := w.wantGranted(first)
		before := w.index
		w.complete(g[0], store.OutcomeSucceeded)
		w.wantGranted(second)
		if got, want := w.index-before, uint64(1); got != want {
			t.Errorf("entries: got %d, want %d", got, want)
		}
	})
	t.Run("priority comes first, then due time", func(t *testing.T) {
		w := newFixture(t, 0)
		low := w.enqueue(spec(func(s *store.Spec) { s.Priority = store.Low }), 0)
		normal1 := w.enqueue(spec(), 0)
		normal2 := w.enqueue(spec(), 0)
		high := w.enqueue(spec(func(s *store.Spec) { s.Priority = store.High; s.Task = "other" }), 0)
		w.d.SetCapacity(w.session, 4, 0)
		w.batch()
		w.wantGranted(high, normal1, normal2, low)
	})
	t.Run("aging prevents starvation", func(t *testing.T) {
		w := newFixture(t, 0)
		low := w.enqueue(spec(func(s *store.Spec) { s.Priority = store.Low }), 0)
		w.pass(5 * time.Minute)
		critical := w.enqueue(spec(func(s *store.Spec) { s.Priority = store.Critical }), 0)
		w.d.SetCapacity(w.session, 2, 0)
		w.batch()
		w.wantGranted(low, critical)
	})
	t.Run("a delayed run is not granted before it is near", func(t *testing.T) {
		w := newFixture(t, 1)
		id := w.enqueue(spec(), time.Minute)
		w.pass(time.Minute - 150*time.Millisecond)
		w.wantGranted()
		w.pass(145 * time.Millisecond)
		g := w.wantGranted(id)
		if got, want := g[0].In, 5*time.Millisecond; got != want {
			t.Errorf("time left: got %v, want %v", got, want)
		}
	})
	t.Run("a busy worker is not granted ahead of time", func(t *testing.T) {
		w := newFixture(t, 1)
		w.enqueue(spec(), 0)
		w.take()
		w.enqueue(spec(), time.Minute)
		w.pass(time.Minute - 5*time.Millisecond)
		w.wantGranted()
	})
	t.Run("missing handler blocks the run", func(t *testing.T) {
		w := newFixture(t, 4)
		w.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "m", Tasks: []string{"elsewhere"}}})
		id := w.enqueue(spec(func(s *store.Spec) { s.Task = "elsewhere" }), 0)
		w.wantGranted()
		w.wantGate(id, "handler")
	})
	t.Run("a run that was canceled while it waited is not granted", func(t *testing.T) {
		w := newFixture(t, 0)
		gone, stays := w.enqueue(spec(), 0), w.enqueue(spec(), 0)
		w.batch(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: gone}})
		w.d.SetCapacity(w.session, 2, 0)
		w.batch()
		w.wantGranted(stays)
	})
	t.Run("aged runs do not block reserved critical slots", func(t *testing.T) {
		w := newFixture(t, 1)
		w.d.SetCapacity(w.session, 1, 1)
		busy := w.enqueue(spec(), 0)
		w.wantGranted(busy)
		w.enqueue(spec(), 0)
		w.pass(5 * time.Minute)
		critical := w.enqueue(spec(func(s *store.Spec) { s.Priority = store.Critical }), 0)
		w.batch()
		w.wantGranted(critical)
	})
	t.Run("draining worker is not regranted a released run", func(t *testing.T) {
		w := newFixture(t, 1)
		id := w.enqueue(spec(), time.Minute)
		w.pass(time.Minute - 20*time.Millisecond)
		g := w.wantGranted(id)
		w.d.SetCapacity(w.session, 0, 0)
		w.complete(g[0], store.OutcomeReleased)
		w.batch()
		w.wantGranted()
	})
	t.Run("last attempt is not prefetched", func(t *testing.T) {
		once := func(s *store.Spec) { s.Retry.Attempts = 1 }
		w := newFixture(t, 10) // capacity 10, one slot
		first, second := w.enqueue(spec(once), 0), w.enqueue(spec(once), 0)
		g := w.wantGranted(first)
		w.wantGate(second, "worker")
		w.complete(g[0], store.OutcomeSucceeded)
		g = w.wantGranted(second)
		w.complete(g[0], store.OutcomeSucceeded)
		later := w.enqueue(spec(once), time.Minute)
		w.pass(time.Minute - 5*time.Millisecond)
		w.wantGranted()
		w.pass(5 * time.Millisecond)
		w.wantGranted(later)
	})
	t.Run("cached gate input does not outlive its entry", func(t *testing.T) {
		w := newFixture(t, 1)
		g := w.wantGranted(w.enqueue(spec(), 0))
		w.complete(g[0], store.OutcomeSucceeded)
		w.pass(time.Hour) // its queue is forgotten
		w.d.Detach(w.session)
		w.enqueue(spec(), 0)
		w.wantGranted()

		var other fakeWorker
		session := w.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "m", Tasks: []string{"work"}}})[0].N
		w.d.Attach(session, &other, []string{"work"}, 1)
		w.d.SetCapacity(session, 3, 0)
		w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Limit: 2}})
		for range 3 {
			w.enqueue(spec(), 0)
		}
		if got, want := len(other.grants), 2; got != want {
			t.Errorf("grants to the worker that came since: got %d, want %d", got, want)
		}
		w.wantGranted()
	})
	t.Run("retried enqueue takes one permit", func(t *testing.T) {
		w := newFixture(t, 0)
		w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Limit: 2}})
		call := store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec().Encode()}, Runs: []store.NewRun{{ID: w.id()}}}}
		w.batch(call)
		w.pass(time.Second)
		w.d.SetCapacity(w.session, 4, 0)
		w.batch(call) // this entry also leases it
		w.wantGranted(call.Enqueue.Runs[0].ID)
		w.wantGranted(w.enqueue(spec(), 0))
	})
	t.Run("rejected enqueue reserves nothing", func(t *testing.T) {
		w := newFixture(t, 1)
		unknown := spec(func(s *store.Spec) { s.Task = "work"; s.Queue = "q" })
		id := w.id()
		res := w.batch(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{
			Specs: [][]byte{unknown.Encode()}, Runs: []store.NewRun{{ID: id}, {ID: id}},
		}})
		if got, want := res[0].Code, store.CodeConflict; got != want {
			t.Fatalf("code: got %v, want %v", got, want)
		}
		w.wantGranted()
		next := w.enqueue(spec(), 0)
		w.wantGranted(next)
	})
}

func TestDispatcher_Queue(t *testing.T) {
	limit := func(w *fixture, n uint32, paused bool) {
		w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Limit: n, Paused: paused}})
	}
	t.Run("limit is enforced and explained", func(t *testing.T) {
		w := newFixture(t, 10)
		limit(w, 2, false)
		a, b, c := w.enqueue(spec(), 0), w.enqueue(spec(), 0), w.enqueue(spec(), 0)
		g := w.wantGranted(a, b)
		w.wantGate(c, "queue_limit")
		w.complete(g[0], store.OutcomeSucceeded)
		w.wantGranted(c)
	})
	t.Run("a paused queue starts nothing until it is resumed", func(t *testing.T) {
		w := newFixture(t, 10)
		limit(w, 0, true)
		a := w.enqueue(spec(), 0)
		w.wantGranted()
		w.wantGate(a, "paused")
		limit(w, 0, false)
		w.batch()
		w.wantGranted(a)
	})
	t.Run("limit does not affect other queues", func(t *testing.T) {
		w := newFixture(t, 10)
		limit(w, 1, false)
		a := w.enqueue(spec(), 0)
		w.enqueue(spec(), 0)
		other := w.enqueue(spec(func(s *store.Spec) { s.Queue = "other" }), 0)
		w.wantGranted(a, other)
	})
}

func TestDispatcher_Retry(t *testing.T) {
	t.Run("a failure is retried after its backoff, and at last fails", func(t *testing.T) {
		w := newFixture(t, 1)
		id := w.enqueue(spec(), 0)
		for want := uint32(1); want <= 3; want++ {
			g := w.wantGranted(id)
			if got := g[0].Run.Attempt; got != want {
				t.Fatalf("attempt: got %d, want %d", got, want)
			}
			w.complete(g[0], store.OutcomeFailed)
			w.pass(3 * time.Second) // backoff of 1 s, then 2 s
			w.batch()
		}
		if got, want := w.st.Run(id).State, store.Failed; got != want {
			t.Errorf("state: got %v, want %v", got, want)
		}
	})
	t.Run("lost worker keeps its lease until the timeout", func(t *testing.T) {
		w := newFixture(t, 1)
		id := w.enqueue(spec(), 0)
		w.take()
		w.d.Detach(w.session)
		w.pass(9 * time.Second)
		if got, want := w.st.LiveRun(id).State, store.Running; got != want {
			t.Fatalf("state before the bound: got %v, want %v", got, want)
		}
		w.pass(time.Second)
		w.wantCrashes(id, 1)
	})
	t.Run("in-flight lease of a lost worker is revoked", func(t *testing.T) {
		w := newFixture(t, 1)
		id := w.id()
		b := &store.Batch{Level: store.FormatLevel, Wall: w.wall, Elapsed: w.elapsed, Commands: []store.Command{{
			Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec().Encode()}, Runs: []store.NewRun{{ID: id}}},
		}}}
		w.d.Prepare(b, w.st)
		w.d.Detach(w.session)
		w.apply(b)
		w.pass(10 * time.Second)
		w.wantCrashes(id, 1)
	})
	t.Run("a new session of the node ends the old one's leases at once", func(t *testing.T) {
		w := newFixture(t, 1)
		id := w.enqueue(spec(), 0)
		w.take()
		w.d.Detach(w.session)
		w.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "n", Tasks: []string{"work"}}})
		w.batch()
		w.wantCrashes(id, 1)
	})
	t.Run("new session evicts the old session's worker", func(t *testing.T) {
		w := newFixture(t, 2)
		id := w.enqueue(spec(), 0)
		w.take()
		w.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "n", Tasks: []string{"work"}}})
		w.batch()
		w.wantCrashes(id, 1)
		w.enqueue(spec(), 0)
		w.wantGranted()
	})
	t.Run("late worker is notified of the revocation", func(t *testing.T) {
		w := newFixture(t, 1)
		id := w.enqueue(spec(), 0)
		w.take()
		w.d.Detach(w.session)
		w.wall, w.elapsed = w.wall+10*second, w.elapsed+10*second
		b := &store.Batch{Level: store.FormatLevel, Wall: w.wall, Elapsed: w.elapsed}
		w.d.Prepare(b, w.st)
		w.d.Attach(w.session, &w.worker, []string{"work"}, 1)
		w.apply(b)
		if got := w.worker.canceled; len(got) != 1 || got[0] != id {
			t.Errorf("canceled: got %v, want [%v]", got, id)
		}
	})
	t.Run("worker is notified of cancellation", func(t *testing.T) {
		w := newFixture(t, 1)
		id := w.enqueue(spec(), 0)
		w.take()
		w.batch(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id}})
		if got := w.worker.canceled; len(got) != 1 || got[0] != id {
			t.Errorf("canceled: got %v, want [%v]", got, id)
		}
	})
}

func TestDispatcher_Expire(t *testing.T) {
	expires := func(after int64) *store.Spec { return spec(func(s *store.Spec) { s.ExpireAfter = after }) }
	t.Run("at its time and not before", func(t *testing.T) {
		w := newFixture(t, 0)
		id := w.enqueue(expires(10*second), 0)
		w.pass(10*time.Second - time.Millisecond)
		if got, want := w.st.LiveRun(id) != nil, true; got != want {
			t.Fatalf("live before its time is over: got %v, want %v", got, want)
		}
		w.pass(time.Millisecond)
		if got, want := w.st.Run(id).State, store.Expired; got != want {
			t.Errorf("state: got %v, want %v", got, want)
		}
	})
	t.Run("a run that started in time leaves no timer behind", func(t *testing.T) {
		w := newFixture(t, 0)
		for range 3 {
			w.enqueue(expires(int64(24*time.Hour)), 0)
		}
		w.d.SetCapacity(w.session, 3, 0)
		w.batch()
		if got := w.d.Timers(); got != 0 {
			t.Errorf("timers: got %d, want none", got)
		}
	})
	t.Run("maximum duration never expires", func(t *testing.T) {
		w := newFixture(t, 1)
		id := w.enqueue(expires(math.MaxInt64), time.Minute)
		w.pass(time.Minute)
		w.wantGranted(id)
	})
}

func TestDispatcher_RegainsLeadership(t *testing.T) {
	t.Run("rearms pending runs and keeps leases", func(t *testing.T) {
		w := newFixture(t, 1)
		running := w.enqueue(spec(), 0)
		waiting := w.enqueue(spec(), 0)
		later := w.enqueue(spec(), time.Minute)
		g := w.wantGranted(running)
		w.d.Lead(w.st, false)
		w.d.Lead(w.st, true)
		w.batch()
		w.wantGranted(running) // redelivered
		g2 := g[0]
		w.complete(g2, store.OutcomeSucceeded)
		g = w.wantGranted(waiting)
		w.complete(g[0], store.OutcomeSucceeded)
		w.pass(time.Minute)
		w.wantGranted(later)
	})
}

func TestDispatcher_DeliversLeaseAppliedBetweenTerms(t *testing.T) {
	w := newFixture(t, 1)
	id := w.id()
	b := &store.Batch{Level: store.FormatLevel, Wall: w.wall, Elapsed: w.elapsed, Commands: []store.Command{{
		Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec().Encode()}, Runs: []store.NewRun{{ID: id}}},
	}}}
	w.d.Prepare(b, w.st)
	w.d.Lead(w.st, false)
	w.apply(b)
	w.wantGranted()
	w.d.Lead(w.st, true)
	w.wantGranted(id)
}

func TestDispatcher_Dropped(t *testing.T) {
	w := newFixture(t, 4)
	b := &store.Batch{Level: store.FormatLevel, Wall: w.wall, Elapsed: w.elapsed, Commands: []store.Command{{
		Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec().Encode()}, Runs: []store.NewRun{{ID: w.id()}}},
	}}}
	w.d.Prepare(b, w.st) // reserves, and is never applied
	w.d.Dropped(w.st)
	w.d.SetCapacity(w.session, 1, 0)
	id := w.enqueue(spec(), 0)
	w.wantGranted(id)
}

// An alarm is the runtime's timer.
type alarm struct{ *time.Timer }

func (a alarm) Reset(d time.Duration) { a.Timer.Reset(d) }
func (a alarm) C() <-chan time.Time   { return a.Timer.C }

func TestDispatcher_RejectedLeaseWakesLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 1, func(c *dispatch.Config) { c.Alarm = alarm{time.NewTimer(time.Hour)} })
		w.d.SetCapacity(w.session, 0, 0)
		gone, next := w.enqueue(spec(), 0), w.enqueue(spec(), 0)
		w.d.SetCapacity(w.session, 1, 0)
		lease := &store.Batch{Level: store.FormatLevel, Wall: w.wall, Elapsed: w.elapsed}
		w.d.Prepare(lease, w.st)
		cancel := &store.Batch{Level: store.FormatLevel, Wall: w.wall, Elapsed: w.elapsed, Commands: []store.Command{
			{Kind: store.KindCancel, Run: &store.RunCommand{ID: gone}},
		}}
		w.apply(cancel) // ordered before the lease
		var loop sync.WaitGroup
		ctx, stop := context.WithCancel(t.Context())
		loop.Go(func() { w.d.Run(ctx) })
		synctest.Wait()
		w.kicked = 0
		w.apply(lease)
		synctest.Wait()
		stop()
		loop.Wait()
		if w.kicked == 0 {
			t.Error("Kick was not called")
		}
		w.batch()
		w.wantGranted(next)
	})
}

var _ dispatch.Worker = (*fakeWorker)(nil)

// Avoiding only the last worker would alternate between the two oldest.
func TestDispatcher_OffersUndecodableInputToEveryWorker(t *testing.T) {
	w := newFixture(t, 10)
	w.enqueue(spec(), 0)
	w.complete(w.take()[0], store.OutcomeUnreadable)

	others := []*fakeWorker{{}, {}, {}}
	var sessions []uint64
	for i, other := range others {
		opened := w.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: fmt.Sprint("other", i), Tasks: []string{"work"}}})
		w.d.Attach(opened[0].N, other, []string{"work"}, 1)
		w.d.SetCapacity(opened[0].N, 10, 0)
		sessions = append(sessions, opened[0].N)
	}
	for i, other := range others {
		w.pass(time.Hour)
		if len(other.grants) != 1 {
			t.Fatalf("retry %d: the next worker got %d runs, want 1", i+1, len(other.grants))
		}
		w.session = sessions[i]
		w.complete(other.grants[0], store.OutcomeUnreadable)
	}
}

func TestDispatcher_AvoidsWorkerThatCannotDecodeInput(t *testing.T) {
	w := newFixture(t, 10)
	other := new(fakeWorker)
	opened := w.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "other", Tasks: []string{"work"}}})
	for range 10 {
		w.enqueue(spec(), 0)
		g := w.take()[0]
		if res := w.complete(g, store.OutcomeUnreadable); res.Each != nil {
			t.Fatalf("report: got %+v", res)
		}
		w.d.Attach(opened[0].N, other, []string{"work"}, 1)
		w.d.SetCapacity(opened[0].N, 1, 0)
		w.pass(time.Minute)
		if len(other.grants) != 1 || other.grants[0].Run.ID != g.Run.ID {
			t.Fatalf("the other worker got %d runs, want the one that the first could not read", len(other.grants))
		}
		other.grants = nil
		w.d.Detach(opened[0].N)
		w.batch(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: g.Run.ID}})
	}

	w.enqueue(spec(), 0)
	g := w.take()[0]
	w.complete(g, store.OutcomeUnreadable)
	w.pass(time.Minute)
	w.wantGranted(g.Run.ID)
}
