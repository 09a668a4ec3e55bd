package dispatch_test

import (
	"fmt"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// A fleet is a set of workers serving one queue.
type fleet struct {
	*fixture
	sessions []uint64
}

func newFleet(t *testing.T, routing string, slots ...int) *fleet {
	t.Helper()
	f := &fleet{fixture: newFixture(t, 0)}
	for i, n := range slots {
		session := f.machine(fmt.Sprint("m", i), nil)
		f.d.Attach(session, &f.worker, []string{"work"}, n)
		f.d.SetCapacity(session, n, 0)
		f.sessions = append(f.sessions, session)
	}
	f.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Routing: routing}})
	return f
}

// run enqueues a run, optionally completes it, and returns the index of its worker.
func (f *fleet) run(key string, ends bool) int {
	f.t.Helper()
	id := f.id()
	f.batch(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec().Encode()}, Runs: []store.NewRun{{ID: id, Key: key}}}})
	g := f.wantGranted(id)[0]
	if ends {
		f.batch(store.Command{Kind: store.KindComplete, Complete: &store.Complete{
			Session: g.Run.Session, Reports: []store.Report{{Run: id, Fence: g.Run.Fence, Outcome: store.OutcomeSucceeded}},
		}})
	}
	for i, session := range f.sessions {
		if session == g.Run.Session {
			return i
		}
	}
	return -1
}

func TestRouting_Distribution(t *testing.T) {
	for routing, want := range map[string][3]int{store.RouteLeastLoaded: {12, 0, 0}, store.RouteInTurn: {4, 4, 4}, store.RouteWeighted: {6, 3, 3}} {
		f := newFleet(t, routing, 8, 4, 4)
		var had [3]int
		for range 12 {
			had[f.run("", true)]++
		}
		if had != want {
			t.Errorf("%q: the workers had %v runs, want %v", routing, had, want)
		}
	}
}

// Keys stick to their worker when another leaves, and a hot key spills over.
func TestRouting_ByKey(t *testing.T) {
	f := newFleet(t, store.RouteByKey, 8, 8, 8, 8)
	at := make(map[string]int)
	for i := range 100 {
		key := fmt.Sprint(i)
		if at[key] = f.run(key, true); f.run(key, true) != at[key] {
			t.Fatalf("the second run of key %s has gone elsewhere", key)
		}
	}
	f.d.Detach(f.sessions[3])
	moved := 0
	for key, was := range at {
		if now := f.run(key, true); now != was {
			moved++
			if was != 3 {
				t.Errorf("key %s has left worker %d, which is still there", key, was)
			}
		}
	}
	if moved < 10 || moved > 45 {
		t.Errorf("%d of 100 keys moved, want about 25", moved)
	}

	had := make(map[int]int)
	for range 12 {
		had[f.run("busy", false)]++
	}
	if len(had) != 3 {
		t.Errorf("hot key used %d workers, want 3", len(had))
	}
}

func TestRouting_AvoidsUnhealthyWorker(t *testing.T) {
	for _, routing := range []string{store.RouteLeastLoaded, store.RouteInTurn, store.RouteByKey} {
		f := newFleet(t, routing, 8, 2)
		f.d.SetHealth(f.sessions[0], scored(20))
		if a, b, c := f.run("k", false), f.run("k", false), f.run("k", false); a != 1 || b != 1 || c != 0 {
			t.Errorf("%q: the runs went to %d, %d and %d, want 1, 1 and 0", routing, a, b, c)
		}
		f.d.SetHealth(f.sessions[0], scored(100))
		if got := f.run("k", false); got != 0 {
			t.Errorf("%q: after recovery the run went to %d, want 0", routing, got)
		}
	}
}
