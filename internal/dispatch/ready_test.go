package dispatch_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
)

func TestLongDispatcher_MatchesFullScan(t *testing.T) {
	granted, seeds := 0, thorough.Rounds(t, 8, 100)
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			c := newRandomFixture(t, seed)
			for range 200 {
				granted += c.step()
			}
		})
	}
	if granted < 10*seeds {
		t.Errorf("only %d grants; the test is ineffective", granted)
	}
}

// A randomFixture has several workers, queues and tasks with random settings.
type randomFixture struct {
	*fixture
	rnd        *rand.Rand
	sessions   []uint64
	tasks      [][]string // by session
	running    []dispatch.LeaseGrant
	waiting    []store.RunID
	extraSlots int // added to those of each worker
	wide       int // if 2, workers declare slots and some limits exceed them
}

func newRandomFixture(t *testing.T, seed uint64) *randomFixture {
	t.Helper()
	c := &randomFixture{fixture: newFixture(t, 0), rnd: rand.New(rand.NewPCG(seed, 2)), wide: 1 + int(seed%2)}
	if c.wide == 2 {
		c.reopen(1, 0)
	}
	c.sessions, c.tasks = []uint64{c.session}, [][]string{{"work", "other"}}
	for i, tasks := range [][]string{{"work", "other"}, {"third"}, {"third", "work", "fourth"}} {
		res := c.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{
			Node: fmt.Sprint(i), Tasks: tasks, Slots: uint32(c.wide - 1), Resources: []store.Use{{Name: "gpu", N: uint32(i + 1)}}, Labels: []store.Pair{{Key: "kind", Value: fmt.Sprint(i)}},
		}})
		c.sessions, c.tasks = append(c.sessions, res[0].N), append(c.tasks, tasks)
		c.attach(i + 1)
	}
	return c
}

func (c *randomFixture) attach(i int) {
	c.d.Attach(c.sessions[i], &c.worker, c.tasks[i], c.extraSlots+1+c.rnd.IntN(3))
	c.d.SetCapacity(c.sessions[i], c.extraSlots+c.rnd.IntN(5), c.rnd.IntN(2))
}

// step performs a random operation and a grant pass.
func (c *randomFixture) step() (granted int) {
	c.wall, c.elapsed = c.wall+c.rnd.Int64N(second), 0
	c.elapsed = c.wall
	switch c.rnd.IntN(8) {
	case 0, 1, 2:
		c.enqueueSome()
	case 3, 4:
		c.completeSome()
	case 5:
		if c.rnd.IntN(3) == 0 {
			c.batch(store.Command{Kind: store.KindPutQueue, QueuePart: store.QueueConfig, Queue: &store.Queue{
				Name: store.TenantQueue([]string{"", "acme", "umbrella", store.AnyTenant}[c.rnd.IntN(4)]), Limit: uint32(c.rnd.IntN(4)),
				Weight: uint32(c.rnd.IntN(4)), Rate: c.rate(),
			}})
			break
		}
		c.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{
			Name: c.queue(), Limit: uint32(c.rnd.IntN(4) * c.wide), Paused: c.rnd.IntN(4) == 0, KeyLimit: uint32(c.rnd.IntN(3)),
			Rate: c.rate(), KeyRate: c.rate(), Routing: []string{"", store.RouteInTurn, store.RouteWeighted, store.RouteByKey}[c.rnd.IntN(4)],
		}})
	case 6:
		i := c.rnd.IntN(len(c.sessions))
		c.d.SetCapacity(c.sessions[i], c.extraSlots+c.rnd.IntN(5), c.rnd.IntN(2))
		if c.rnd.IntN(4) == 0 {
			c.d.Detach(c.sessions[i])
			c.attach(i)
		}
	default:
		if len(c.waiting) > 0 {
			c.batch(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: c.waiting[c.rnd.IntN(len(c.waiting))]}})
		}
		if c.rnd.IntN(4) == 0 {
			c.wall, c.elapsed = c.wall+minute, c.elapsed+minute // they age
		}
	}
	b := &store.Batch{Level: store.FormatLevel, Wall: c.wall, Elapsed: c.elapsed}
	granted, err := c.d.GrantByScan(b, c.st)
	if err != nil {
		c.t.Fatal(err)
	}
	c.batch(b.Commands...)
	c.running = append(c.running, c.take()...)
	return granted
}

// rate returns a random rate, usually unlimited.
func (c *randomFixture) rate() store.Rate {
	if c.rnd.IntN(3) > 0 {
		return store.Rate{}
	}
	return store.Rate{N: uint32(1 + c.rnd.IntN(200)), Per: second, Burst: uint32(c.rnd.IntN(4))}
}

func (c *randomFixture) queue() string { return []string{"default", "a", "b", "c", "d"}[c.rnd.IntN(5)] }

func (c *randomFixture) enqueueSome() {
	e := new(store.Enqueue)
	for range c.rnd.IntN(10) {
		e.Specs = append(e.Specs, spec(func(s *store.Spec) {
			s.Priority = store.Priority(c.rnd.IntN(store.NumPriorities))
			s.Task = []string{"work", "other", "third", "fourth"}[c.rnd.IntN(4)]
			s.Queue = c.queue()
			s.Tenant = []string{"", "acme", "umbrella"}[c.rnd.IntN(3)]
			s.Within = []int64{0, minute}[c.rnd.IntN(2)]
			s.Retry.Attempts = uint32(1 + c.rnd.IntN(2))
			if c.rnd.IntN(4) == 0 {
				gpus(uint32(c.rnd.IntN(4)), [][]string{nil, {"0"}, {"1", "2"}}[c.rnd.IntN(3)]...)(s)
			}
		}).Encode())
		r := store.NewRun{ID: c.id(), Spec: uint32(len(e.Runs))}
		if c.rnd.IntN(2) == 0 {
			r.Key = []string{"x", "y"}[c.rnd.IntN(2)]
		}
		if c.rnd.IntN(3) == 0 {
			r.Due = c.rnd.Int64N(second)
		}
		e.Runs = append(e.Runs, r)
		c.waiting = append(c.waiting, r.ID)
	}
	if len(e.Runs) > 0 {
		c.batch(store.Command{Kind: store.KindEnqueue, Enqueue: e})
	}
	c.running = append(c.running, c.take()...)
}

func (c *randomFixture) completeSome() {
	var kept []dispatch.LeaseGrant
	outcomes := []store.Outcome{store.OutcomeSucceeded, store.OutcomeSucceeded, store.OutcomeFailed, store.OutcomeReleased}
	for _, g := range c.running {
		if c.rnd.IntN(2) == 0 {
			kept = append(kept, g)
			continue
		}
		c.batch(store.Command{Kind: store.KindComplete, Complete: &store.Complete{
			Session: g.Run.Session, Reports: []store.Report{{Run: g.Run.ID, Fence: g.Run.Fence, Outcome: outcomes[c.rnd.IntN(4)]}},
		}})
	}
	c.running = append(kept, c.take()...)
}

// Fresh runs must not overtake equally urgent queued runs in other partitions.
func TestDispatcher_NewRunsTakeTheirTurn(t *testing.T) {
	low := func(s *store.Spec) { s.Priority = store.Low }
	elsewhere := func(s *store.Spec) { s.Queue = "elsewhere" }
	for name, c := range map[string]struct {
		waits, comes func(*store.Spec)
		first        string
	}{
		"of the same class": {elsewhere, func(*store.Spec) {}, "waits"},
		"of a lower class":  {elsewhere, low, "waits"},
		"of a higher class": {func(s *store.Spec) { elsewhere(s); low(s) }, func(*store.Spec) {}, "comes"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t, 1)
			running := w.wantGranted(w.enqueue(spec(), 0))
			waits := w.enqueue(spec(c.waits), 0)
			w.pass(time.Second)
			w.wantGranted()
			comes := w.id()
			w.batch(
				store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{
					Specs: [][]byte{spec(c.comes).Encode()}, Runs: []store.NewRun{{ID: comes}},
				}},
				store.Command{Kind: store.KindComplete, Complete: &store.Complete{
					Session: w.session, Reports: []store.Report{{Run: running[0].Run.ID, Fence: running[0].Run.Fence, Outcome: store.OutcomeSucceeded}},
				}},
			)
			w.wantGranted(map[string]store.RunID{"waits": waits, "comes": comes}[c.first])
		})
	}
}

func TestDispatcher_BlockedQueueResumesInOrder(t *testing.T) {
	limit := func(w *fixture, n uint32) {
		w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "narrow", Limit: n}})
	}
	task := func(name string) func(*store.Spec) {
		return func(s *store.Spec) { s.Queue, s.Task = "narrow", name }
	}
	w := newFixture(t, 10)
	limit(w, 1)
	first := w.enqueue(spec(task("work")), 0)
	second := w.enqueue(spec(task("other")), 0)
	third := w.enqueue(spec(task("work")), 0)
	for _, want := range []store.RunID{first, second, third} {
		g := w.wantGranted(want)
		w.pass(time.Second)
		w.wantGranted()
		if got := w.d.Next(); got <= 0 {
			t.Errorf("sleep while the queue is full: got %v", got)
		}
		w.complete(g[0], store.OutcomeSucceeded)
	}
	a, b := w.enqueue(spec(task("work")), 0), w.enqueue(spec(task("other")), 0)
	w.wantGranted(a)
	limit(w, 2)
	w.batch()
	w.wantGranted(b)
}

func TestReady_SkipsCanceledRuns(t *testing.T) {
	w := newFixture(t, 0)
	w.d.Detach(w.session)
	w.d.Attach(w.session, &w.worker, []string{"work"}, 1)
	var runs []store.RunID
	for range 3 {
		runs = append(runs, w.enqueue(spec(), 0))
		w.pass(time.Second)
	}
	nobody := w.enqueue(spec(func(s *store.Spec) { s.Task = "other" }), 0)

	for _, i := range []int{1, 0} { // the second is exposed when the first is popped
		w.batch(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: runs[i]}})
	}
	ready := w.d.Ready()["default"]
	if ready.First != runs[2] || ready.Oldest != time.Second {
		t.Errorf("first: %v for %v, want %v for 1s", ready.First, ready.Oldest, runs[2])
	}
	if !slices.Equal(ready.Unschedulable, []store.RunID{nobody}) {
		t.Errorf("Unschedulable = %v, want %v", ready.Unschedulable, nobody)
	}
}

func TestDispatcher_PrefetchesAfterRateIsRemoved(t *testing.T) {
	w := newFixture(t, 10)
	rate := func(r store.Rate) {
		w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "narrow", Rate: r}})
	}
	rate(store.Rate{N: 1, Per: second})
	id := w.enqueue(spec(func(s *store.Spec) { s.Queue = "narrow" }), 50*time.Millisecond)
	w.pass(time.Millisecond)
	w.wantGranted()
	rate(store.Rate{})
	w.pass(time.Millisecond)
	w.wantGranted(id)
}

func TestReady_CountsTenantPermitsInEachQueue(t *testing.T) {
	w := newFixture(t, 0)
	w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: store.TenantQueue("acme"), Limit: 2}})
	for _, queue := range []string{"a", "b"} {
		for range 3 {
			w.enqueue(spec(of("acme"), func(s *store.Spec) { s.Queue = queue }), 0)
		}
	}
	ready := w.d.Ready()
	for _, queue := range []string{"a", "b"} {
		if r := ready[queue]; r.Runs != 3 || r.Held != 1 {
			t.Errorf("queue %q: %d runs wait, and %d of them are held; want 3 and 1", queue, r.Runs, r.Held)
		}
	}
}
