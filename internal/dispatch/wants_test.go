package dispatch_test

import (
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// machine attaches a worker with labels and resources, and room for ten runs.
func (w *world) machine(name string, labels []store.Pair, resources ...store.Use) uint64 {
	w.t.Helper()
	res := w.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{
		Node: name, Tasks: []string{"work"}, Labels: labels, Resources: resources,
	}})
	w.d.Attach(res[0].N, &w.worker, []string{"work"}, 10)
	w.d.SetCapacity(res[0].N, 10, 0)
	return res[0].N
}

func (w *world) why(id store.RunID) string {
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

// A run goes to a worker that has what it wants, and waits with a reason while there is none.
func TestWants_choose_the_worker(t *testing.T) {
	w := newWorld(t, 10) // whose worker has neither labels nor resources
	labeled, small, none := w.enqueue(spec(gpus(0, "")), 0), w.enqueue(spec(gpus(4, "a100", "h100")), 0), w.enqueue(spec(), 0)
	w.wantGranted(none)
	if got, want := w.why(small), "labels: no live worker for this task has kind = a100 or h100"; got != want {
		t.Errorf("without a machine: got %q, want %q", got, want)
	}
	for of, n := range w.d.Unmanned() {
		if of.Task != "work" || n != 1 || !strings.HasPrefix(of.Why, "no live worker for this task has kind") {
			t.Errorf("unmanned: %d of %+v", n, of)
		}
	}

	weak := w.machine("weak", []store.Pair{{Key: "kind", Value: "h100"}}, store.Use{Name: "gpu", N: 2})
	w.batch()
	if g := w.wantGranted(labeled); g[0].Run.Session != weak {
		t.Error("a run that wants a label has gone to a worker without it")
	}
	if got, want := w.why(small), "resources: run requires 4 gpu, but no live worker for this task has more than 2"; got != want {
		t.Errorf("with a weak machine: got %q, want %q", got, want)
	}
	strong := w.machine("strong", []store.Pair{{Key: "kind", Value: "a100"}}, store.Use{Name: "gpu", N: 8})
	w.batch()
	if g := w.wantGranted(small); g[0].Run.Session != strong {
		t.Error("a run that uses 4 has gone to a worker with 2")
	}
}

// What runs use is bounded on each worker, also for a new leader, and is free again when they end.
func TestWants_resources_are_bounded(t *testing.T) {
	for _, elected := range []bool{false, true} {
		w := newWorld(t, 0)
		w.machine("m", nil, store.Use{Name: "gpu", N: 8})
		first, second, third := w.enqueue(spec(gpus(4)), 0), w.enqueue(spec(gpus(3)), 0), w.enqueue(spec(gpus(2)), 0)
		grants := w.wantGranted(first, second)
		small := w.enqueue(spec(), 0)
		w.wantGranted(small) // which uses none
		if elected {
			w.d.Lead(w.st, true)
			w.batch()
			w.take() // the worker is told again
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

// A run that wants nearly all that a worker has goes there, though amounts are rounded up when they are counted.
func TestWants_nearly_all(t *testing.T) {
	w := newWorld(t, 0)
	w.machine("small", nil, store.Use{Name: "gpu", N: 4350})
	first, small := w.enqueue(spec(gpus(4321)), 0), w.enqueue(spec(gpus(10)), 0)
	g := w.wantGranted(first)
	w.machine("large", nil, store.Use{Name: "gpu", N: 5000})
	w.batch()
	w.wantGranted(small)
	w.wantGranted(w.enqueue(spec(gpus(4321)), 0))
	w.end(g[0], store.OutcomeSucceeded)
	w.wantGranted(w.enqueue(spec(gpus(4350)), 0))
}

// 1 of "gpu1" is something else than 11 of "gpu".
func TestWants_are_told_apart(t *testing.T) {
	w := newWorld(t, 0)
	w.machine("m", nil, store.Use{Name: "gpu1", N: 1})
	w.enqueue(spec(gpus(11)), 0)
	w.wantGranted(w.enqueue(spec(func(s *store.Spec) { s.Uses = []store.Use{{Name: "gpu1", N: 1}} }), 0))
}

// A leader that begins again does not know of leases that are on their way, and hands out no more than there is all the same.
func TestWants_resources_are_bounded_by_the_state(t *testing.T) {
	w := newWorld(t, 0)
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

// A call that is repeated with other options changes nothing of the run: it still goes to nobody who lacks what it wants.
func TestWants_of_a_repeated_call(t *testing.T) {
	w := newWorld(t, 10)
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

// Locks whose processes are gone are dropped, and nothing else that somebody has put into their queue.
func TestWants_in_the_queue_of_locks(t *testing.T) {
	w := newWorld(t, 10)
	among := func(s *store.Spec) { s.Queue = store.Locks }
	large, labeled := w.enqueue(spec(among, gpus(4)), 0), w.enqueue(spec(among, gpus(0, "h100")), 0)
	w.machine("m", nil) // before it, somebody may have gone
	w.batch()
	if w.st.LiveRun(large) == nil || w.st.LiveRun(labeled) == nil {
		t.Error("a run that is no lock was canceled")
	}
}

// Callers may want something else each time, and that is forgotten with their runs.
func TestWants_are_forgotten(t *testing.T) {
	w := newWorld(t, 0)
	for i := range uint32(1000) {
		id := w.enqueue(spec(gpus(i+1)), 0)
		w.batch(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id}})
	}
	for range 10 {
		w.pass(time.Minute)
	}
	if got := w.d.Wanted(); got > 256 {
		t.Errorf("%d different wants are remembered of runs that have ended", got)
	}
}
