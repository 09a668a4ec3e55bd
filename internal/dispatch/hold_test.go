package dispatch_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

var holding = store.Breaker{Min: 1, OnRetryAfter: true}

func raiseToLevel10() store.Command {
	return store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: store.Level10}}
}

func (w *fixture) refusal(delay time.Duration, grants ...dispatch.LeaseGrant) store.Command {
	c := &store.Complete{Session: w.session}
	for _, g := range grants {
		c.Reports = append(c.Reports, store.Report{Run: g.Run.ID, Fence: g.Run.Fence, Outcome: store.OutcomeRetryAfter, Delay: int64(delay)})
	}
	return store.Command{Kind: store.KindComplete, Complete: c}
}

func TestHold_EndsOnlyWithSuccessAfterLastRefusal(t *testing.T) {
	w := newFixture(t, 100)
	w.batch(raiseToLevel10(), store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Limit: 3, Breaker: holding}})
	var ids []store.RunID
	for range 8 {
		ids = append(ids, w.enqueue(spec(), 0))
	}
	early := w.wantGranted(ids[:3]...)

	entry := w.prepare(w.refusal(time.Minute, early[0]))
	if len(entry.Commands) != 1 {
		t.Errorf("the entry of a refusal has %d commands, want no lease", len(entry.Commands))
	}
	w.apply(entry)
	w.batch(w.refusal(time.Second, early[1])) // it does not shorten the hold
	w.pass(59 * time.Second)
	w.wantGranted()

	w.pass(time.Second)
	slow := w.wantGranted(ids[3])
	w.complete(early[2], store.OutcomeSucceeded)
	w.pass(0)
	w.wantGranted()

	// A slow probe does not block the next, and its success is obsolete after a further refusal.
	w.pass(time.Second)
	w.batch(w.refusal(time.Minute, w.wantGranted(ids[4])...))
	w.complete(slow[0], store.OutcomeSucceeded)
	w.pass(59 * time.Second)
	w.wantGranted()

	w.pass(time.Second)
	w.complete(w.wantGranted(ids[5])[0], store.OutcomePermanent)
	w.pass(0)
	w.complete(w.wantGranted(ids[6])[0], store.OutcomeSucceeded)
	w.pass(0)
	if got := len(w.take()); got != 3 {
		t.Errorf("got %d grants after the hold, want 3", got)
	}
}

func TestBreaker_ChoosesProbeOnlyWithMaxPause(t *testing.T) {
	for _, maxPause := range []int64{0, 3 * second} {
		w := newFixture(t, 100)
		w.batch(raiseToLevel10(), store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{
			Name: "default", Breaker: store.Breaker{Share: 1, Min: 1, Within: minute, MaxPause: maxPause},
		}})
		w.enqueue(spec(), 0)
		w.complete(w.take()[0], store.OutcomePermanent)
		want, pause := w.enqueue(spec(func(s *store.Spec) { s.AtMostOnce = true }), 0), 10*second
		if repeatable := w.enqueue(spec(), 0); maxPause > 0 {
			want, pause = repeatable, maxPause
		}

		w.pass(time.Duration(pause))
		w.complete(w.wantGranted(want)[0], store.OutcomePermanent)
		if maxPause == 0 {
			pause *= 2
		}
		if got := w.st.Queue("default").Shut.Pause; got != pause {
			t.Errorf("MaxPause %d: got a pause of %d, want %d", maxPause, got, pause)
		}
	}
}

// holdKeys puts n keys on hold for an hour, each with a refused run and a due one.
func (m *benchFixture) holdKeys(n int) {
	m.apply(raiseToLevel10(), store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", KeyLimit: 1, Breaker: holding, KeyBreaker: holding}})
	m.d.SetCapacity(m.session, benchSlots, 0)
	m.fill([][]byte{spec().Encode()}, 2*n, n)
	for len(m.worker.grants) > 0 {
		m.apply(m.refusal(time.Hour, m.take()...))
	}
}

// cycleHold takes a further key and then the queue through a hold: six dispatches in all.
func (m *benchFixture) cycleHold() {
	for _, key := range []string{"other", ""} {
		m.apply(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec().Encode()}, Runs: []store.NewRun{{ID: m.id(), Key: key}}}})
		for range 2 {
			m.apply(m.refusal(time.Microsecond, m.take()...))
			m.wall, m.elapsed = m.wall+int64(time.Millisecond), m.elapsed+int64(time.Millisecond)
			m.apply()
		}
		m.report()
	}
}

func BenchmarkDispatcher_GrantWithHeldKeys(b *testing.B) {
	for _, keys := range []int{10, 100_000} {
		b.Run(fmt.Sprintf("keys=%d", keys), func(b *testing.B) {
			m := newBenchFixture(b)
			m.holdKeys(keys)
			for n := 0; b.Loop(); n++ {
				if n%1000 == 0 {
					b.StopTimer()
					m.st.Flushed(m.st.TakeFlush())
					b.StartTimer()
				}
				m.cycleHold()
			}
		})
	}
}

func TestLongHold_DispatchVisitsNoOtherKeys(t *testing.T) {
	checksWith := func(keys int) int {
		m := newBenchFixture(t)
		m.holdKeys(keys)
		m.cycleHold()

		// A sentinel is out of date, so any walk that synchronizes all keys would change it.
		unchanged := m.d.MarkKey(store.KeyID{Queue: "default", Key: "7"})
		checks := dispatch.CountGateChecks(func() {
			for range 100 {
				m.cycleHold()
			}
		})
		if !unchanged() {
			t.Errorf("with %d keys, dispatch updated an unrelated key", keys)
		}
		if q := m.st.Queue("default"); q.TrippedKeys != keys || q.Waiting != 2*keys {
			t.Fatalf("got %d held keys with %d runs, want %d with two each", q.TrippedKeys, q.Waiting, keys)
		}
		return checks
	}
	if few, many := checksWith(10), checksWith(100_000); few == 0 || many > few {
		t.Errorf("got %d gate checks with 100,000 held keys, and %d with ten", many, few)
	}
}
