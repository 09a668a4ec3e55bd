package dispatch_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/invariant"
	"github.com/escapement-go/scheduler/store"
)

// newRepairingFixture returns a fixture that treats faults as production does.
func newRepairingFixture(t *testing.T, capacity int, opts ...option) *fixture {
	t.Helper()
	w := newFixture(t, capacity, opts...)
	inMode(t, invariant.Repair)
	return w
}

func (w *fixture) setQueue(q store.Queue) {
	w.t.Helper()
	w.batch(store.Command{Kind: store.KindPutQueue, Queue: &q})
}

func (w *fixture) wantRepairs(want int) {
	w.t.Helper()
	if got := w.d.Repairs(); got.Count != want {
		w.t.Errorf("repairs: got %+v, want %d", got, want)
	}
}

// idle lets time pass, and prepares an entry only when the dispatcher's loop would.
func (w *fixture) idle(d time.Duration) {
	for end := w.elapsed + int64(d); w.elapsed < end; {
		step := max(min(int64(w.d.Next()), end-w.elapsed), int64(time.Millisecond))
		w.wall, w.elapsed = w.wall+step, w.elapsed+step
		if w.d.Next() <= 0 {
			w.batch()
		}
	}
}

// enqueueWithoutCapacity leaves a due run in the ready queue of a queue with a limit,
// and then gives the worker capacity without a pass.
func (w *fixture) enqueueWithoutCapacity() store.RunID {
	w.setQueue(store.Queue{Name: "default", Limit: 1})
	w.reopen(4, 0)
	id := w.enqueue(spec(), 0)
	w.d.SetCapacity(w.session, 4, 0)
	return id
}

func panicOf(f func()) (p any) {
	defer func() { p = recover() }()
	f()
	return nil
}

func TestRepair_RestartsDispatchAfterCorruption(t *testing.T) {
	for name, corrupt := range dispatch.Corruptions {
		t.Run(name, func(t *testing.T) {
			counted := 0
			w := newRepairingFixture(t, 0, func(c *dispatch.Config) { c.Repaired = func() { counted++ } })
			id := w.enqueueWithoutCapacity()
			corrupt(w.d)

			w.idle(2 * time.Minute)
			w.wantGranted(id)
			if w.wantRepairs(1); counted != 1 {
				t.Errorf("Config.Repaired was called %d times, want 1", counted)
			}
		})
	}
}

// Such a state is too large for a full audit.
func TestLongRepair_RestartsStalledQueueOfLargeState(t *testing.T) {
	for _, name := range []string{"leaked permit", "missed wake-up"} {
		t.Run(name, func(t *testing.T) {
			w := newRepairingFixture(t, 0)
			w.setQueue(store.Queue{Name: "paused", Paused: true})
			w.backlog("paused", "", 0, 10_001)
			id := w.enqueueWithoutCapacity()
			dispatch.Corruptions[name](w.d)

			w.idle(2 * time.Minute)
			w.wantGranted(id)
			w.wantRepairs(1)
		})
	}
}

func TestRepair_FirstFaultFailsTests(t *testing.T) {
	for name, corrupt := range dispatch.Corruptions {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t, 0)
			inMode(t, invariant.Audit)
			w.enqueueWithoutCapacity()
			corrupt(w.d)
			if p, fault := panicOf(func() { w.batch() }), invariant.TakeFault(); p == nil || fault == nil {
				t.Errorf("got panic %v and fault %v, want both", p, fault)
			}
		})
	}
}

// failingRandom makes the next *panics calls of Config.Random panic.
func failingRandom(panics *int) option {
	return func(c *dispatch.Config) {
		random := c.Random
		c.Random = func() uint64 {
			if *panics--; *panics >= 0 {
				panic("injected")
			}
			return random()
		}
	}
}

func TestRepair_PreparesTheEntryAgain(t *testing.T) {
	panics := 0
	w := newRepairingFixture(t, 1, failingRandom(&panics))
	for round := range 3 { // each fault follows an applied entry, so none is a recurrence
		first := w.wantGranted(w.enqueue(spec(), 0))[0]
		next := w.enqueue(spec(), 0)

		panics = 1 // when it draws the backoff
		w.complete(first, store.OutcomeFailed)
		if r := w.st.LiveRun(first.Run.ID); r.State != store.Scheduled || r.Due <= w.elapsed {
			t.Errorf("failed run is %v and due in %v, want a backoff", r.State, time.Duration(r.Due-w.elapsed))
		}
		w.complete(w.wantGranted(first.Run.ID, next)[1], store.OutcomeSucceeded) // a rebuild resends leases
		w.wantRepairs(round + 1)
	}
}

func TestRepair_GivesUpWhenFaultRecursAtOnce(t *testing.T) {
	panics := 0
	w := newRepairingFixture(t, 1, failingRandom(&panics))
	g := w.wantGranted(w.enqueue(spec(), 0))[0]

	panics = 2
	if p := panicOf(func() { w.complete(g, store.OutcomeFailed) }); !strings.Contains(fmt.Sprint(p), "injected") {
		t.Errorf("got panic %v, want the injected one", p)
	}
	w.wantRepairs(1)
}

// A panickingWorker panics in its first Cancel.
type panickingWorker struct {
	*fakeWorker
	panicked bool
}

func (w *panickingWorker) Cancel(run *store.Run, fence uint64) {
	if !w.panicked {
		w.panicked = true
		panic("injected")
	}
	w.fakeWorker.Cancel(run, fence)
}

func TestRepair_StillCancelsHandlers(t *testing.T) {
	w := newRepairingFixture(t, 1)
	w.d.Attach(w.session, &panickingWorker{fakeWorker: &w.worker}, []string{"work"}, 1)
	w.d.SetCapacity(w.session, 1, 0)
	id := w.wantGranted(w.enqueue(spec(), 0))[0].Run.ID

	w.batch(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id}})
	if got := w.worker.canceled; len(got) != 1 || got[0] != id {
		t.Errorf("canceled handlers: got %v, want %v", got, id)
	}
	w.wantRepairs(1)
	w.wantGranted(w.enqueue(spec(), 0))
}

func TestRepair_RepeatedQueryFaultsNeverHalt(t *testing.T) {
	w := newRepairingFixture(t, 1)
	for range 3 {
		w.d.Explain(nil)
		if sleep := w.d.Next(); sleep > 0 {
			t.Fatalf("the loop sleeps for %v before it rebuilds", sleep)
		}
		w.batch()
	}
	w.wantRepairs(3)
}

func TestStalledQueues_ReportsDueRunWithFreeCapacity(t *testing.T) {
	w := newRepairingFixture(t, 0)
	id := w.enqueueWithoutCapacity()
	dispatch.Corruptions["leaked permit"](w.d)
	inFlight := w.prepare(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "other"}}) // postpones audits
	w.idle(6 * time.Minute)
	if got := w.d.StalledQueues(); len(got) != 1 || got[0].Queue != "default" || got[0].Run != id || got[0].For < 4*time.Minute {
		t.Errorf("got %+v, want run %v of the default queue for over four minutes", got, id)
	}

	w.apply(inFlight)
	w.batch()
	if w.wantGranted(id); len(w.d.StalledQueues()) > 0 {
		t.Errorf("after a run started: got %+v, want none", w.d.StalledQueues())
	}
}

func TestStalledQueues_IgnoresRunsThatWaitWithCause(t *testing.T) {
	hourly := store.Rate{N: 1, Per: int64(time.Hour)}
	for name, q := range map[string]store.Queue{
		"limit": {Limit: 1}, "key limit": {KeyLimit: 1}, "rate": {Rate: hourly}, "key rate": {KeyRate: hourly},
		"paused": {Paused: true}, "ordered": {Ordered: true}, "active": {MaxActive: 1}, "busy worker": {},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t, 0)
			w.reopen(2, 2)
			q.Name = "default"
			w.setQueue(q)
			for range 4 {
				w.enqueue(spec(func(s *store.Spec) { s.Key = "k" }), 0)
			}
			for range 40 {
				if w.idle(2 * time.Minute); len(w.d.StalledQueues()) > 0 {
					t.Fatalf("got %+v, want none", w.d.StalledQueues())
				}
			}
		})
	}
}

// Each token goes to the older backlog in the other queue.
func TestStalledQueues_IgnoresQueueThatLosesSharedCapacity(t *testing.T) {
	w := newFixture(t, 0)
	w.reopen(1000, 1000)
	w.setQueue(store.Queue{Name: store.TenantQueue("a"), Rate: store.Rate{N: 1, Per: second}})
	w.backlog("first", "a", 0, 400)
	w.pass(time.Second)
	w.backlog("second", "a", 0, 1)
	for range 300 {
		if w.pass(time.Second); len(w.d.StalledQueues()) > 0 {
			t.Fatalf("got %+v, want none", w.d.StalledQueues())
		}
	}
}
