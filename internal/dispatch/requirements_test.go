package dispatch_test

import (
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// machine attaches a ten-slot worker with labels and resources.
func (w *fixture) machine(name string, labels []store.Pair, resources ...store.Use) uint64 {
	w.t.Helper()
	res := w.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{
		Node: name, Tasks: []string{"work"}, Labels: labels, Resources: resources,
	}})
	w.d.Attach(res[0].N, &w.worker, []string{"work"}, 10)
	w.d.SetCapacity(res[0].N, 10, 0)
	return res[0].N
}

func (w *fixture) why(id store.RunID) string {
	w.t.Helper()
	all, _ := w.d.Explain(w.st.LiveRun(id))
	for _, g := range all {
		if !g.Open {
			return g.Name + ": " + g.Reason
		}
	}
	return ""
}

func gpus(n uint32, kinds ...string) func(*store.Spec) {
	return func(s *store.Spec) {
		for _, kind := range kinds {
			s.Labels = append(s.Labels, store.Pair{Key: "kind", Value: kind})
		}
		if n > 0 {
			s.Uses = []store.Use{{Name: "gpu", N: n}}
		}
	}
}

func TestRequirements_SelectWorker(t *testing.T) {
	w := newFixture(t, 10) // whose worker has neither labels nor resources
	labeled, small, none := w.enqueue(spec(gpus(0, "")), 0), w.enqueue(spec(gpus(4, "a100", "h100")), 0), w.enqueue(spec(), 0)
	w.wantGranted(none)
	if got, want := w.why(small), "labels: no live worker for this task has the labels or resources that the run requires: kind = a100 or h100"; got != want {
		t.Errorf("without a machine: got %q, want %q", got, want)
	}
	for _, of := range w.d.Unschedulable() {
		if of.Task != "work" || of.Runs != 1 || !strings.HasPrefix(of.Why.English, "no live worker for this task has the labels or resources that the run requires: kind") {
			t.Errorf("unschedulable: %+v", of)
		}
	}

	weak := w.machine("weak", []store.Pair{{Key: "kind", Value: "h100"}}, store.Use{Name: "gpu", N: 2})
	w.batch()
	if g := w.wantGranted(labeled); g[0].Run.Session != weak {
		t.Error("a run that wants a label has gone to a worker without it")
	}
	if got, want := w.why(small), "resources: run requires 4 of resource gpu, but no live worker for this task has more than 2"; got != want {
		t.Errorf("with a weak machine: got %q, want %q", got, want)
	}
	strong := w.machine("strong", []store.Pair{{Key: "kind", Value: "a100"}}, store.Use{Name: "gpu", N: 8})
	w.batch()
	if g := w.wantGranted(small); g[0].Run.Session != strong {
		t.Error("a run that uses 4 has gone to a worker with 2")
	}
}

func TestRequirements_LimitResourcesPerWorker(t *testing.T) {
	for _, elected := range []bool{false, true} {
		w := newFixture(t, 0)
		w.machine("m", nil, store.Use{Name: "gpu", N: 8})
		first, second, third := w.enqueue(spec(gpus(4)), 0), w.enqueue(spec(gpus(3)), 0), w.enqueue(spec(gpus(2)), 0)
		grants := w.wantGranted(first, second)
		small := w.enqueue(spec(), 0)
		w.wantGranted(small) // which uses none
		if elected {
			w.d.Lead(w.st, true)
			w.batch()
			w.take() // redelivered grants
		}
		if got, want := w.why(third), `worker: run requires 2 gpu, but no worker for task "work" has that much available`; got != want {
			t.Errorf("while others have them: got %q, want %q", got, want)
		}

		w.batch(store.Command{Kind: store.KindComplete, Complete: &store.Complete{
			Session: grants[1].Run.Session, Reports: []store.Report{{Run: second, Fence: grants[1].Run.Fence, Outcome: store.OutcomeSucceeded}},
		}})
		w.wantGranted(third)
	}
}

func TestRequirements_CountsResourcesExactly(t *testing.T) {
	for _, amounts := range [][]uint32{{16384}, {8192, 8192}, {8191, 8193}, {4321, 4399, 7663, 1}} {
		w := newFixture(t, 0)
		w.machine("m", nil, store.Use{Name: "gpu", N: 16384})
		for _, n := range amounts {
			w.wantGranted(w.enqueue(spec(gpus(n)), 0))
		}
		if gate := w.blockingGate(w.enqueue(spec(gpus(1)), 0)); gate != "worker" {
			t.Errorf("one unit more than %v: blocked by %q, want worker", amounts, gate)
		}
	}
}

func TestRequirements_SlightlySmallerRunsDoNotStarveLarger(t *testing.T) {
	w := newFixture(t, 0)
	w.machine("m", nil, store.Use{Name: "gpu", N: 16384})
	running := w.wantGranted(w.enqueue(spec(gpus(8192)), 0))
	larger := w.enqueue(spec(gpus(8193)), 0)
	w.pass(1)
	w.enqueue(spec(gpus(8192)), 0)
	w.wantGranted()
	w.end(running[0], store.OutcomeSucceeded)
	w.wantGranted(larger)
}

// 1 of "gpu1" must not collide with 11 of "gpu".
func TestRequirements_InterningIsUnambiguous(t *testing.T) {
	w := newFixture(t, 0)
	w.machine("m", nil, store.Use{Name: "gpu1", N: 1})
	w.enqueue(spec(gpus(11)), 0)
	w.wantGranted(w.enqueue(spec(func(s *store.Spec) { s.Uses = []store.Use{{Name: "gpu1", N: 1}} }), 0))
}

// A rebuilt dispatcher is unaware of leases in flight.
func TestRequirements_EnforcedByState(t *testing.T) {
	w := newFixture(t, 0)
	w.machine("m", nil, store.Use{Name: "gpu", N: 2})
	prepare := func(id store.RunID) *store.Batch {
		return w.prepare(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{
			Specs: [][]byte{spec(gpus(2)).Encode()}, Runs: []store.NewRun{{ID: id}},
		}})
	}
	first, second := w.id(), w.id()
	onItsWay := prepare(first)
	w.d.Dropped(w.st) // an entry before it
	after := prepare(second)
	w.apply(onItsWay)
	w.apply(after)

	g := w.wantGranted(first)
	w.batch(store.Command{Kind: store.KindComplete, Complete: &store.Complete{
		Session: g[0].Run.Session, Reports: []store.Report{{Run: first, Fence: g[0].Run.Fence, Outcome: store.OutcomeSucceeded}},
	}})
	w.wantGranted(second)
}

func TestRequirements_UnchangedByRetriedEnqueue(t *testing.T) {
	w := newFixture(t, 10)
	call := func(id store.RunID, s *store.Spec) store.Command {
		return store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{s.Encode()}, Runs: []store.NewRun{{ID: id}}}}
	}
	labeled, large := w.id(), w.id()
	w.batch(call(labeled, spec(gpus(0, "h100"))), call(large, spec(gpus(2))))
	w.batch(call(labeled, spec()), call(large, spec()))
	w.wantGranted()

	w.machine("m", []store.Pair{{Key: "kind", Value: "h100"}}, store.Use{Name: "gpu", N: 2})
	w.batch()
	w.wantGranted(labeled, large)
}

func TestLocks_SweepSparesApplicationRuns(t *testing.T) {
	w := newFixture(t, 10)
	among := func(s *store.Spec) { s.Queue = store.Locks }
	large, labeled := w.enqueue(spec(among, gpus(4)), 0), w.enqueue(spec(among, gpus(0, "h100")), 0)
	w.machine("m", nil) // triggers the sweep
	w.batch()
	if w.st.LiveRun(large) == nil || w.st.LiveRun(labeled) == nil {
		t.Error("a non-lock run was canceled")
	}
}

func TestRequirements_ArePruned(t *testing.T) {
	w := newFixture(t, 0)
	for i := range uint32(1000) {
		id := w.enqueue(spec(gpus(i+1)), 0)
		w.batch(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id}})
	}
	for range 10 {
		w.pass(time.Minute)
	}
	if got := w.d.Wanted(); got > 256 {
		t.Errorf("%d requirements remain interned", got)
	}
}
