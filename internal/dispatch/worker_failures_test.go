package dispatch_test

import (
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// serve enqueues n runs, one a second, and fails those that reach a broken worker. It
// returns the attempts by worker.
func (f *fleet) serve(n int, broken ...int) []int {
	attempts := make([]int, len(f.sessions))
	for range n {
		f.enqueue(spec(), 0)
		for _, g := range f.take() {
			i, outcome := slices.Index(f.sessions, g.Run.Session), store.OutcomeSucceeded
			if attempts[i]++; slices.Contains(broken, i) {
				outcome = store.OutcomePermanent
			}
			f.end(g, outcome)
		}
		f.pass(time.Second)
	}
	return attempts
}

func TestFailures_SuspendWorkerUntilItRecovers(t *testing.T) {
	f := newFleet(t, store.RouteLeastLoaded, 2, 2)
	if got := f.serve(60, 0); got[0] > 10 {
		t.Errorf("attempts = %v, want few on the broken worker", got)
	}
	want := []dispatch.FailingWorker{{Name: "m0", Tasks: 1, Task: "work", Error: "failed"}}
	if got, health := f.d.FailingWorkers(), f.d.Attached()[f.sessions[0]].Health; !slices.Equal(got, want) || health >= 30 {
		t.Errorf("failing workers = %v with a health of %d, want %v", got, health, want)
	}

	f.serve(70)
	if got := f.serve(5); got[0] != 5 || len(f.d.FailingWorkers()) > 0 || f.d.Attached()[f.sessions[0]].Health != 100 {
		t.Errorf("after recovery: attempts = %v, workers = %v", got, f.d.Attached())
	}
}

func TestFailures_OutagePenalizesNobody(t *testing.T) {
	f := newFleet(t, store.RouteLeastLoaded, 2, 2)
	for _, broken := range [][]int{{0, 1}, nil, {0, 1}, nil} {
		for range 12 {
			f.serve(1, broken...)
			for session, w := range f.d.Attached() {
				if w.Health != 100 {
					t.Fatalf("health of session %d = %d, want 100", session, w.Health)
				}
			}
		}
	}
}

func TestFailures_BrokenWorkerSparesBacklog(t *testing.T) {
	f := newFleet(t, store.RouteLeastLoaded, 2, 2)
	failed := 0
	for range 60 {
		f.enqueue(spec(), 0)
		for _, g := range f.take() {
			if g.Run.Session == f.sessions[0] { // the other worker's attempts go on
				f.end(g, store.OutcomePermanent)
				failed++
			}
		}
	}
	if failed > 20 {
		t.Errorf("%d of 60 runs failed, want at most 20", failed)
	}

	f.d.Detach(f.sessions[1])
	if f.batch(); len(f.take()) == 0 {
		t.Error("the only worker gets no runs")
	}
}

func TestRouting_RetryPrefersAnotherWorker(t *testing.T) {
	f := newFleet(t, store.RouteLeastLoaded, 2, 2)
	id := f.enqueue(spec(), 0)
	first := f.wantGranted(id)[0]
	f.end(first, store.OutcomeFailed)
	f.pass(time.Minute)
	if g := f.wantGranted(id)[0]; g.Run.Session == first.Run.Session {
		t.Error("the retry went to the worker that had failed it")
	}
}

func TestFailures_OutageThatBusyWorkerMissesPenalizesNobody(t *testing.T) {
	f := newFleet(t, store.RouteLeastLoaded, 1, 8)
	f.d.SetCapacity(f.sessions[0], 0, 0)
	for range 8 {
		f.enqueue(spec(), 0)
	}
	earlier := f.take()
	f.d.SetCapacity(f.sessions[0], 1, 0)
	f.pass(time.Second)

	f.serve(20, 0)
	for _, g := range earlier {
		f.end(g, store.OutcomeSucceeded)
	}
	for range 10 {
		f.serve(1)
		if got := f.d.Attached()[f.sessions[0]].Health; got != 100 {
			t.Fatalf("health = %d, want 100", got)
		}
	}
}

// Failures end sooner than successes, so an ordinary failure after an outage extends the
// outage's streak while the worker's good attempts are still running.
func TestFailures_ReportWaitsForRunningAttempts(t *testing.T) {
	for name, tc := range map[string]struct {
		then     func(*fleet, dispatch.LeaseGrant)
		reported int
	}{
		"succeeds": {func(f *fleet, g dispatch.LeaseGrant) { f.end(g, store.OutcomeSucceeded) }, 0},
		"fails":    {func(f *fleet, g dispatch.LeaseGrant) { f.end(g, store.OutcomePermanent) }, 1},
		"hangs":    {func(f *fleet, _ dispatch.LeaseGrant) { f.serve(3, 0) }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFleet(t, store.RouteLeastLoaded, 2, 2)
			useOnly := func(i int) {
				f.d.SetCapacity(f.sessions[i], 2, 0)
				f.d.SetCapacity(f.sessions[1-i], 0, 0)
			}
			useOnly(0)
			f.serve(15, 0)
			running := f.wantGranted(f.enqueue(spec(), 0))[0]
			useOnly(1)
			f.serve(5)
			useOnly(0)
			f.serve(3, 0)

			f.pass(6 * time.Second)
			if got := f.d.FailingWorkers(); len(got) > 0 {
				t.Errorf("failing workers = %v while an attempt may still succeed", got)
			}
			tc.then(f, running)
			if got := f.d.FailingWorkers(); len(got) != tc.reported {
				t.Errorf("failing workers = %v, want %d", got, tc.reported)
			}
		})
	}
}

func TestFailures_OneFailureAfterOutageIsNotReported(t *testing.T) {
	f := newFleet(t, store.RouteLeastLoaded, 2, 2)
	serveOn := func(i, n int) {
		f.d.SetCapacity(f.sessions[i], 2, 0)
		f.d.SetCapacity(f.sessions[1-i], 0, 0)
		f.serve(n, 0)
		f.pass(6 * time.Second)
	}
	serveOn(0, 15) // the other worker misses the outage
	serveOn(1, 5)
	serveOn(0, 1)
	if got := f.d.FailingWorkers(); len(got) > 0 {
		t.Errorf("failing workers = %v after one failure since the task works again", got)
	}

	serveOn(0, 2)
	if got := f.d.FailingWorkers(); len(got) != 1 {
		t.Errorf("failing workers = %v after three, want one", got)
	}
}

func TestFailures_WaitCountsAsSuccess(t *testing.T) {
	f := newFleet(t, store.RouteLeastLoaded, 2, 2)
	f.serve(60, 0)
	if len(f.d.FailingWorkers()) != 1 {
		t.Fatalf("failing workers = %v, want one", f.d.FailingWorkers())
	}

	for range 90 { // its attempts now wait, and none ends a run
		f.enqueue(spec(), 0)
		for _, g := range f.take() {
			outcome := store.OutcomeSucceeded
			if g.Run.Session == f.sessions[0] {
				outcome = store.OutcomeWaits
			}
			f.end(g, outcome)
		}
		f.pass(time.Second)
	}
	if got := f.d.FailingWorkers(); len(got) > 0 {
		t.Errorf("failing workers = %v, want none", got)
	}
}
