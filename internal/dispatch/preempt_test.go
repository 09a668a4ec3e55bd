package dispatch_test

import (
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

func preemptible(s *store.Spec) { s.Preemptible = true }
func urgent(s *store.Spec)      { s.Priority = store.Critical }

func TestPreempt_FreesSlotForCriticalRun(t *testing.T) {
	w := newFixture(t, 2)
	w.d.Attach(w.session, &w.worker, []string{"work"}, 2)
	w.d.SetCapacity(w.session, 2, 0)
	older := w.wantGranted(w.enqueue(spec(preemptible), 0))
	w.pass(time.Second)
	last := w.wantGranted(w.enqueue(spec(preemptible), 0))
	w.pass(time.Second)
	normal, critical := w.enqueue(spec(), 0), w.enqueue(spec(urgent), 0)
	w.pass(time.Second)
	if len(w.worker.preempted) > 0 {
		t.Fatal("preempted a run that had just started")
	}

	w.pass(7500 * time.Millisecond) // the older run passes ten seconds
	if got := w.worker.preempted; len(got) != 1 || got[0] != older[0].Run.ID {
		t.Fatalf("preempted = %v, want only the older run", got)
	}
	w.pass(time.Second)
	if got := w.worker.preempted; len(got) != 1 {
		t.Errorf("preempted %d runs, want 1", len(got))
	}
	w.complete(older[0], store.OutcomeInterrupted)
	w.wantGranted(critical)
	if r := w.st.LiveRun(older[0].Run.ID); r.Failures+r.Crashes > 0 || r.Due != older[0].Run.Due {
		t.Errorf("preempted run = %+v, want its attempts and due time unchanged", r)
	}

	w.complete(last[0], store.OutcomeSucceeded)
	w.wantGranted(older[0].Run.ID) // it has waited longest
	_ = normal
}

// A handler that ignores preemption keeps its lease, and no run is preempted more
// than three times.
func TestPreempt_IsCooperativeAndBounded(t *testing.T) {
	w := newFixture(t, 2)
	w.d.Attach(w.session, &w.worker, []string{"work"}, 2)
	w.d.SetCapacity(w.session, 2, 0)
	w.wantGranted(w.enqueue(spec(preemptible), 0))
	w.wantGranted(w.enqueue(spec(preemptible), 0))
	w.pass(11 * time.Second)
	w.enqueue(spec(urgent), 0)
	for range 30 {
		w.pass(time.Second)
	}
	if got := w.worker.preempted; len(got) != 2 || got[0] == got[1] {
		t.Errorf("preempted = %v, want each run once", got)
	}

	w = newFixture(t, 1)
	id := w.enqueue(spec(preemptible), 0)
	for i := range 5 {
		g := w.wantGranted(id)
		w.pass(11 * time.Second)
		above := w.enqueue(spec(urgent), 0)
		w.pass(time.Second)
		if queried := len(w.worker.preempted) > i; queried != (i < 3) {
			t.Fatalf("round %d: preempted = %v", i+1, queried)
		} else if !queried {
			return
		}
		w.complete(g[0], store.OutcomeInterrupted)
		w.complete(w.wantGranted(above)[0], store.OutcomeSucceeded)
	}
}

func TestInterrupt_ResumesDespiteClockStep(t *testing.T) {
	w := newFixture(t, 1)
	id := w.id()
	w.batch(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{
		Specs: [][]byte{spec().Encode()}, Runs: []store.NewRun{{ID: id, Clock: store.Wall, Due: w.wall}},
	}})
	w.pass(time.Second)
	g := w.wantGranted(id)
	w.wall -= int64(time.Hour)
	w.complete(g[0], store.OutcomeInterrupted)
	w.pass(time.Second)
	w.wantGranted(id)
}

func TestReservation_PreventsStarvation(t *testing.T) {
	w := newFixture(t, 0)
	w.machine("m", nil, store.Use{Name: "gpu", N: 4})
	type busy struct {
		id    store.RunID
		fence uint64
		until int64
	}
	var running []busy
	var large store.RunID
	for began, at := w.elapsed, 0; w.elapsed < began+int64(time.Hour); at++ {
		w.enqueue(spec(gpus(1)), 0) // there are always more than can run
		if at == 10 {
			large = w.enqueue(spec(gpus(4)), 0)
		}
		for _, g := range w.take() {
			if g.Run.ID == large {
				return
			}
			running = append(running, busy{g.Run.ID, g.Run.Fence, w.elapsed + int64(time.Duration(60+7*at%30)*time.Second)})
		}
		for i := 0; i < len(running); i++ {
			if r := running[i]; r.until <= w.elapsed {
				w.batch(store.Command{Kind: store.KindComplete, Complete: &store.Complete{
					Session: w.st.LiveRun(r.id).Session, Reports: []store.Report{{Run: r.id, Fence: r.fence, Outcome: store.OutcomeSucceeded}},
				}})
				running = append(running[:i], running[i+1:]...)
				i--
			}
		}
		w.pass(time.Second)
	}
	t.Error("the large run has waited for an hour")
}

func TestReservation_SurvivesWorkerChange(t *testing.T) {
	w := newFixture(t, 0)
	w.machine("m", nil, store.Use{Name: "gpu", N: 4})
	first, second := w.enqueue(spec(gpus(2)), 0), w.enqueue(spec(gpus(2)), 0)
	busy := w.wantGranted(first, second)
	large := w.enqueue(spec(gpus(4)), 0)
	w.end(busy[0], store.OutcomeSucceeded)

	w.machine("other", nil)
	w.enqueue(spec(gpus(2)), 0)
	w.wantGranted()
	w.end(busy[1], store.OutcomeSucceeded)
	w.wantGranted(large)
}

func TestReservation_EndsWhenRunIsCanceled(t *testing.T) {
	w := newFixture(t, 0)
	w.machine("m", nil, store.Use{Name: "gpu", N: 4})
	w.wantGranted(w.enqueue(spec(gpus(2)), 0))
	large := w.enqueue(spec(gpus(4)), 0)
	w.batch()
	small := w.enqueue(spec(gpus(2)), 0)
	w.wantGranted()

	w.batch(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: large}})
	if sleeps := w.d.Next(); sleeps > 0 {
		t.Errorf("the leader sleeps for %v, and a run could start", sleeps)
	}
	w.batch()
	w.wantGranted(small)
}

func TestDrainingWorker_IsNeitherPreemptedNorReserved(t *testing.T) {
	f := newFleet(t, store.RouteLeastLoaded, 1, 1)
	stays := f.wantGranted(f.enqueue(spec(preemptible), 0))[0]
	f.pass(time.Second)
	last := f.wantGranted(f.enqueue(spec(preemptible), 0))[0]
	f.pass(11 * time.Second)
	f.d.SetCapacity(last.Run.Session, 0, 0)
	f.enqueue(spec(urgent), 0)
	f.pass(time.Second)
	if got := f.worker.preempted; len(got) != 1 || got[0] != stays.Run.ID {
		t.Errorf("preempted = %v, want the run on the active worker", got)
	}

	w := newFixture(t, 0)
	w.machine("a", nil, store.Use{Name: "gpu", N: 4})
	stops := w.machine("b", nil, store.Use{Name: "gpu", N: 4})
	w.wantGranted(w.enqueue(spec(gpus(3)), 0))
	if g := w.wantGranted(w.enqueue(spec(gpus(1)), 0))[0]; g.Run.Session != stops {
		t.Fatal("the second run has gone to the busier worker")
	}
	w.d.SetCapacity(stops, 0, 0)
	w.enqueue(spec(gpus(4)), 0)
	w.pass(time.Second)
	w.enqueue(spec(gpus(1)), 0)
	w.wantGranted()
}

func TestPreempt_CanceledRunReleasesItsClaim(t *testing.T) {
	w := newFixture(t, 1, func(c *dispatch.Config) { c.Steady = true })
	victim := w.wantGranted(w.enqueue(spec(preemptible), 0))[0]
	w.idle(time.Minute + time.Second)
	critical := w.enqueue(spec(urgent), 0)
	w.idle(time.Second)
	w.batch(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: critical}})
	w.complete(victim, store.OutcomeInterrupted)
	w.idle(time.Millisecond)
	w.wantGranted(victim.Run.ID)
}

func TestPreempt_DeliversResourcesToCriticalRun(t *testing.T) {
	for _, c := range []struct {
		needs     uint32
		stopAfter time.Duration
	}{{1, 0}, {2, 0}, {1, 15 * time.Second}} {
		w := newFixture(t, 0)
		w.machine("m", nil, store.Use{Name: "gpu", N: 2})
		for range 5 {
			w.enqueue(spec(gpus(1), preemptible), 0)
		}
		holders := w.take()
		w.pass(5 * time.Minute) // the backlog ages to the highest rank
		critical := w.enqueue(spec(gpus(c.needs), urgent), 0)
		w.pass(time.Second)
		victims := slices.Clone(w.worker.preempted)
		if len(victims) != int(c.needs) {
			t.Fatalf("%+v: preempted %d runs", c, len(victims))
		}

		w.pass(c.stopAfter)
		for _, g := range holders {
			if slices.Contains(victims, g.Run.ID) {
				w.end(g, store.OutcomeInterrupted)
			}
		}
		w.wantGranted(critical)
	}
}
