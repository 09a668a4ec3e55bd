package dispatch_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// A backlogFixture has a worker that is busy with an aged backlog.
type backlogFixture struct {
	*fixture
	backlog []store.RunID
	running []dispatch.LeaseGrant // runs of the backlog, oldest first
	others  []dispatch.LeaseGrant // all other grants
}

func withoutOvertaking(c *dispatch.Config) { c.NoOvertaking = true }

func classed(class store.Priority) func(*store.Spec) {
	return func(s *store.Spec) { s.Priority = class }
}

func queuedIn(queue string) func(*store.Spec) { return func(s *store.Spec) { s.Queue = queue } }

func newBacklogFixture(t *testing.T, slots int, settings []store.Queue, opts ...option) *backlogFixture {
	t.Helper()
	w := &backlogFixture{fixture: newFixture(t, 0, opts...)}
	w.reopen(slots, slots)
	w.d.SetCapacity(w.session, slots, 0)
	for _, q := range settings {
		w.batch(store.Command{Kind: store.KindPutQueue, Queue: &q})
	}
	w.backlog = w.add(40)
	w.pass(2 * time.Minute)
	w.collect()
	return w
}

func (w *backlogFixture) add(n int, change ...func(*store.Spec)) (ids []store.RunID) {
	e := &store.Enqueue{Specs: [][]byte{spec(change...).Encode()}}
	for i := range n {
		ids = append(ids, w.id())
		e.Runs = append(e.Runs, store.NewRun{ID: ids[i]})
	}
	w.batch(store.Command{Kind: store.KindEnqueue, Enqueue: e})
	return ids
}

func (w *backlogFixture) collect() {
	for _, g := range w.take() {
		if slices.Contains(w.backlog, g.Run.ID) {
			w.running = append(w.running, g)
		} else {
			w.others = append(w.others, g)
		}
	}
}

// finish ends n runs of the backlog, a second apart.
func (w *backlogFixture) finish(n int) {
	for range n {
		w.pass(time.Second)
		w.collect()
		if len(w.running) > 0 {
			w.complete(w.running[0], store.OutcomeSucceeded)
			w.running = w.running[1:]
		}
		w.collect()
	}
}

func (w *backlogFixture) wantOthers(want ...store.RunID) {
	w.t.Helper()
	var got []store.RunID
	for _, g := range w.others {
		got = append(got, g.Run.ID)
	}
	if !slices.Equal(got, want) {
		w.t.Errorf("runs that overtook: got %v, want %v", got, want)
	}
}

func TestOvertaking_TakesAQuarter(t *testing.T) {
	tenant, perSecond := store.TenantQueue(""), store.Rate{N: 1, Per: second, Burst: 1}
	for name, c := range map[string]struct {
		slots    int
		settings store.Queue
		within   int64
		want     int
	}{
		"three slots":      {slots: 3},
		"four slots":       {slots: 4, want: 1},
		"eleven slots":     {slots: 11, want: 2},
		"limit of three":   {slots: 16, settings: store.Queue{Name: "default", Limit: 3}},
		"limit of eight":   {slots: 16, settings: store.Queue{Name: "default", Limit: 8}, want: 2},
		"tenant limit":     {slots: 16, settings: store.Queue{Name: tenant, Limit: 7}, want: 1},
		"rate":             {slots: 32, settings: store.Queue{Name: "default", Rate: perSecond}, want: 3},
		"tenant rate":      {slots: 32, settings: store.Queue{Name: tenant, Rate: perSecond}},
		"key limit":        {slots: 8, settings: store.Queue{Name: "default", KeyLimit: 5}},
		"ordered":          {slots: 8, settings: store.Queue{Name: "default", Ordered: true}},
		"max active":       {slots: 8, settings: store.Queue{Name: "default", MaxActive: 100}},
		"slow StartWithin": {slots: 8, within: 2 * minute},
	} {
		t.Run(name, func(t *testing.T) {
			var settings []store.Queue
			if c.settings.Name != "" {
				settings = append(settings, c.settings)
			}
			w := newBacklogFixture(t, c.slots, settings)
			urgent := w.add(10, classed(store.High), func(s *store.Spec) { s.Within = c.within })
			if ahead := w.d.Ahead(w.st.LiveRun(urgent[1])); (ahead == 1) != (c.want > 0) {
				t.Errorf("Ahead = %d for the second urgent run, of which %d overtake", ahead, c.want)
			}
			w.finish(12)
			w.wantOthers(urgent[:c.want]...)
		})
	}
}

func TestOvertaking_DoesNotStarveBacklogBesideLongRuns(t *testing.T) {
	for name, c := range map[string]struct {
		slots    int
		settings []store.Queue
		flood    func(*store.Spec)
	}{
		"priority": {4, nil, classed(store.High)},
		"queue":    {4, nil, queuedIn("other")},
		"limit":    {16, []store.Queue{{Name: "default", Limit: 4}}, classed(store.High)},
	} {
		t.Run(name, func(t *testing.T) {
			w := newBacklogFixture(t, c.slots, c.settings)
			flood := w.add(20, c.flood)
			for round := range 2 {
				w.finish(1) // the other three slots stay occupied
				for range 5 {
					w.pass(61 * time.Second)
					w.complete(w.others[len(w.others)-1], store.OutcomeSucceeded)
					w.collect()
				}
				w.wantOthers(flood[:5*(round+1)]...)
				if len(w.running) != 4 {
					t.Fatalf("round %d: the backlog's next run has not started after five minutes", round)
				}
			}
		})
	}
}

// The later line first fills the slots that the limit leaves free.
func TestOvertaking_LargeLineSparesQueueWithLowLimit(t *testing.T) {
	for name, c := range map[string]struct {
		slots, tenantLimit, limit int
		want                      int // slots of the later line
	}{
		"one of four":          {slots: 4, limit: 1, want: 3},
		"half":                 {slots: 8, limit: 4, want: 4},
		"over half":            {slots: 8, limit: 5, want: 5},
		"half of tenant limit": {slots: 32, tenantLimit: 8, limit: 4, want: 4},
	} {
		t.Run(name, func(t *testing.T) {
			w := newBacklogFixture(t, c.slots, []store.Queue{
				{Name: "default", Limit: uint32(c.limit)}, {Name: store.TenantQueue(""), Limit: uint32(c.tenantLimit)},
			})
			later := w.add(10, queuedIn("later"), classed(store.High))
			w.finish(6)
			w.wantOthers(later[:c.want]...)
		})
	}
}

func TestOvertaking_SmallLinePassesQueueWithLowLimit(t *testing.T) {
	w := newBacklogFixture(t, 8, []store.Queue{{Name: "default", Limit: 4}})
	later := w.add(10, queuedIn("later"), classed(store.High))
	w.finish(1)
	urgent := w.add(3, queuedIn("urgent"), classed(store.High))
	w.finish(4)
	w.wantOthers(slices.Concat(later[:4], urgent[:2])...)
}

func TestOvertaking_Off(t *testing.T) {
	w := newBacklogFixture(t, 8, nil, withoutOvertaking)
	urgent := w.add(1, classed(store.High))
	w.finish(2)
	w.wantOthers()
	if got := w.d.Ahead(w.st.LiveRun(urgent[0])); got != 30 {
		t.Errorf("Ahead = %d, want 30", got)
	}
}

func TestOvertaking_IdleTenantFirstStartsThreeInOrder(t *testing.T) {
	w := newBacklogFixture(t, 4, []store.Queue{{Name: "default", Paused: true}})
	urgent := w.add(1, classed(store.High))[0]
	if got := w.d.Ahead(w.st.LiveRun(urgent)); got != 3 {
		t.Errorf("Ahead = %d, want 3", got)
	}
	w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default"}})
	w.batch()
	w.wantGranted(w.backlog[0], w.backlog[1], w.backlog[2], urgent)
}

func TestOvertaking_PrefersPriorityThenFewestSlots(t *testing.T) {
	w := newBacklogFixture(t, 20, nil)
	w.add(1, queuedIn("cleanup"), classed(store.Low))
	a, b, high := w.add(2, queuedIn("a")), w.add(1, queuedIn("b")), w.add(1, classed(store.High))
	w.finish(6)
	w.wantOthers(high[0], a[0], b[0], a[1])
}

func TestOvertaking_SerialQueueOvertakesOthersInItsOwnOrder(t *testing.T) {
	w := newBacklogFixture(t, 8, []store.Queue{{Name: "serial", Limit: 1}})
	old := w.add(1, queuedIn("serial"))
	w.pass(2 * time.Minute)
	high := w.add(1, queuedIn("serial"), classed(store.High))
	w.finish(2)
	w.wantOthers(old[0])
	w.complete(w.others[0], store.OutcomeSucceeded)
	w.collect()
	w.wantOthers(old[0], high[0])
}

func TestOvertaking_SkipsLinesUntilTheyCanStart(t *testing.T) {
	w := newBacklogFixture(t, 16, []store.Queue{{Name: "paused", Paused: true}, {Name: "rated", Rate: store.Rate{N: 1, Per: minute, Burst: 1}}})
	paused, rated, open := w.add(1, queuedIn("paused")), w.add(2, queuedIn("rated")), w.add(1, queuedIn("open"))
	w.finish(3)
	w.wantOthers(rated[0], open[0])

	w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "paused", Limit: 5}})
	w.pass(time.Minute)
	w.finish(2)
	w.wantOthers(rated[0], open[0], paused[0], rated[1])
}

func TestOvertaking_WaitsUntilDue(t *testing.T) {
	w := newBacklogFixture(t, 8, nil)
	id := w.enqueue(spec(classed(store.High)), time.Second+50*time.Millisecond)
	w.finish(1)
	w.wantOthers()
	w.finish(1)
	w.wantOthers(id)
}

// A run that needs a free slot would never find one if the backlog kept being prefetched.
func TestOvertaking_StopsPrefetchingForRateLimitedRun(t *testing.T) {
	w := newBacklogFixture(t, 8, []store.Queue{{Name: "rated", Rate: store.Rate{N: 1, Per: minute}}})
	w.d.SetCapacity(w.session, 12, 0)
	w.finish(1)
	rated := w.add(1, queuedIn("rated"))
	w.finish(5)
	w.wantOthers(rated...)
}

func TestOvertaking_NewLeaderKeepsTheQuarter(t *testing.T) {
	w := newBacklogFixture(t, 8, nil)
	urgent := w.add(5, classed(store.High))
	w.finish(3)
	w.d.Lead(w.st, true)
	w.take() // it delivers the leases again
	w.finish(3)
	w.wantOthers(urgent[:2]...)

	w.complete(w.others[0], store.OutcomeSucceeded)
	w.finish(2)
	w.wantOthers(urgent[:3]...)
}

func TestOvertaking_RunStopsCountingAtItsTurn(t *testing.T) {
	w := newBacklogFixture(t, 4, nil)
	long := w.add(1, queuedIn("video"))
	w.backlog = append(w.backlog, w.add(20)...)
	w.finish(1)
	w.pass(2 * time.Minute)
	urgent := w.add(1, classed(store.High))
	w.finish(36)
	w.wantOthers(long[0])
	w.finish(1)
	w.wantOthers(long[0], urgent[0])
}

// All slots become free at once, but each tenant gets only one of them.
func TestOvertaking_FreeSlotsDoNotEnlargeTenantsShare(t *testing.T) {
	w := &backlogFixture{fixture: newFixture(t, 0)}
	for i := range 8 {
		w.backlog = append(w.backlog, w.add(2, of(fmt.Sprint(i)))...)
	}
	w.pass(2 * time.Minute)
	w.add(1, of("0"), classed(store.High))
	w.reopen(8, 8)
	w.batch()
	w.collect()
	w.wantOthers()
	if started, indexes := len(w.running), w.d.LineIndexes(); started != 8 || indexes != 0 {
		t.Errorf("got %d starts and %d indexes, want 8 and 0", started, indexes)
	}
}

// BenchmarkDispatcher_GrantAmongMany measures one report and grant, with the backlog spread over
// 10,000 tenants or queues.
func BenchmarkDispatcher_GrantAmongMany(b *testing.B) {
	for _, by := range []string{"tenants", "queues", "limited"} {
		b.Run(by, func(b *testing.B) {
			m, specs := newBenchFixture(b), make([][]byte, 10_000)
			for i := range specs {
				s := spec()
				if by == "tenants" {
					s.Tenant = fmt.Sprint(i)
				} else {
					s.Queue = fmt.Sprint(i)
				}
				if by == "limited" {
					m.apply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: s.Queue, Limit: 4}})
				}
				specs[i] = s.Encode()
			}
			m.measure(b, 50_000, func() { m.fill(specs, 50_000, 0) })
		})
	}
}
