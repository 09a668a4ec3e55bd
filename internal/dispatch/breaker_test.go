package dispatch_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

func TestBreaker(t *testing.T) {
	w := newFixture(t, 100)
	w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{
		Name: "partner", Breaker: store.Breaker{Share: 0.8, Min: 5, Within: minute},
	}})
	partner := spec(func(s *store.Spec) { s.Queue = "partner"; s.Retry.Attempts = 100 })
	shut := func() store.Shut { return w.st.Queue("partner").Shut }

	// One success, then only failures.
	for i := range 15 {
		w.enqueue(partner, 0)
		g := w.take()[0]
		if i == 0 {
			w.complete(g, store.OutcomeSucceeded)
		} else {
			w.complete(g, store.OutcomePermanent)
		}
		if shut().Pause != 0 {
			if i != 4 {
				t.Fatalf("tripped after %d attempts, want 5", i+1)
			}
			break
		}
	}
	if got := shut(); got.Failed != 4 || got.Of != 5 || got.Until != w.elapsed+10*second {
		t.Fatalf("after four failures in five: got %+v, want tripped for 10s", got)
	}

	// Only this queue is blocked.
	first, second2 := w.enqueue(partner, 0), w.enqueue(partner, 0)
	w.wantGranted()
	w.wantGate(first, "breaker")
	w.wantGranted(w.enqueue(spec(), 0))

	// After the pause a single probe starts. Its failure doubles the pause.
	w.pass(10 * time.Second)
	g := w.wantGranted(first)
	w.pass(9 * time.Second)
	w.wantGranted()
	w.wantGate(second2, "breaker")
	w.complete(g[0], store.OutcomeFailed)
	if got := shut(); got.Pause != 20*second || got.Until != w.elapsed+20*second {
		t.Errorf("after the run has failed: got %+v, want 20 s", got)
	}
	w.wantGranted()

	// The breaker stays tripped across a leader change.
	w.d.Lead(w.st, false)
	w.d.Lead(w.st, true)
	w.take() // redelivered grants
	w.pass(19 * time.Second)
	w.wantGranted()
	w.pass(time.Second)
	g = w.take()
	if len(g) != 1 {
		t.Fatalf("after the second pause: %d runs start, want one", len(g))
	}

	// A new leader also recognizes the probe.
	w.d.Lead(w.st, false)
	w.d.Lead(w.st, true)
	w.take()
	w.complete(g[0], store.OutcomeSucceeded)
	if got := shut(); got != (store.Shut{}) {
		t.Errorf("after a success: got %+v, want reset", got)
	}
	if got := len(w.take()); got != 1 {
		t.Errorf("%d grants after the reset, want 1", got)
	}
}

func TestBreaker_IgnoresOldAndInconclusiveAttempts(t *testing.T) {
	w := newFixture(t, 100)
	w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{
		Name: "partner", Breaker: store.Breaker{Share: 0.5, Min: 3, Within: minute},
	}})
	partner := spec(func(s *store.Spec) { s.Queue = "partner"; s.Retry.Attempts = 100 })
	end := func(o store.Outcome) {
		w.enqueue(partner, 0)
		w.complete(w.take()[0], o)
	}
	for range 6 {
		end(store.OutcomePermanent)
		w.pass(31 * time.Second)
	}
	for range 6 {
		end(store.OutcomeSnoozed)
		w.take()
	}
	if got := w.st.Queue("partner").Shut; got.Pause != 0 {
		t.Errorf("one failure every 31s: got %+v, want not tripped", got)
	}

	// ResumeQueue resets the breaker.
	w.pass(2 * time.Minute)
	w.take()
	for range 3 {
		end(store.OutcomePermanent)
	}
	if got := w.st.Queue("partner").Shut; got.Pause == 0 {
		t.Fatal("not tripped after three failures")
	}
	w.batch(store.Command{Kind: store.KindPutQueue, QueuePart: store.QueuePause, Queue: &store.Queue{Name: "partner"}})
	w.wantGranted(w.enqueue(partner, 0))
}

func TestBreaker_ProbesAgainAfterInconclusiveProbe(t *testing.T) {
	w := newFixture(t, 100)
	w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{
		Name: "partner", Breaker: store.Breaker{Share: 0.5, Min: 3, Within: minute},
	}})
	partner := spec(func(s *store.Spec) { s.Queue = "partner" })
	for range 3 {
		w.enqueue(partner, 0)
		w.complete(w.take()[0], store.OutcomePermanent)
	}

	first, second2, third := w.enqueue(partner, 0), w.enqueue(partner, 0), w.enqueue(partner, 0)
	w.wantGranted()
	w.pass(10 * time.Second)
	w.complete(w.wantGranted(first)[0], store.OutcomeSnoozed)
	w.complete(w.wantGranted(second2)[0], store.OutcomeSucceeded)
	if got := w.st.Queue("partner").Shut; got != (store.Shut{}) {
		t.Errorf("after a success: got %+v, want reset", got)
	}
	if g := w.take(); len(g) == 0 || g[0].Run.ID != third {
		t.Errorf("after the reset: got %d grants, want run %v first", len(g), third)
	}
}

func TestBreaker_ResetsOnlyWhenItsOwnSettingsChange(t *testing.T) {
	for _, part := range []store.QueuePart{store.QueueConfig, store.QueueDeclare} {
		w := newFixture(t, 100)
		set := func(limit, after uint32) {
			w.batch(store.Command{Kind: store.KindPutQueue, QueuePart: part, Queue: &store.Queue{
				Name: "partner", Limit: limit, Breaker: store.Breaker{Share: 0.5, Min: after, Within: minute},
			}})
		}
		set(5, 3)
		partner := spec(func(s *store.Spec) { s.Queue = "partner" })
		for range 3 {
			w.enqueue(partner, 0)
			w.complete(w.take()[0], store.OutcomePermanent)
		}

		set(4, 3)
		if got := w.st.Queue("partner"); got.Limit != 4 || got.Shut.Pause == 0 {
			t.Errorf("after changing Limit: got %+v, want still tripped", got.Queue)
		}
		waits := w.enqueue(partner, 0)
		w.wantGranted()
		set(4, 2)
		w.pass(0)
		w.wantGranted(waits)
	}
}
