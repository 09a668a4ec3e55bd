package dispatch_test

import (
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// sized returns the options of a tenant's run that uses n CPUs.
func sized(tenant string, n uint32, change ...func(*store.Spec)) *store.Spec {
	s := spec(change...)
	s.Tenant, s.Uses = tenant, []store.Use{cpus(n)}
	return s
}

func (w *fixture) limitDefaultQueue(q store.Queue) {
	q.Name = "default"
	w.batch(store.Command{Kind: store.KindPutQueue, Queue: &q})
}

// stopVictims checks the number of runs that were asked to stop, and stops them a second apart.
func (w *fixture) stopVictims(want int) (victims []store.RunID) {
	w.t.Helper()
	victims, w.worker.preempted = w.worker.preempted, nil
	if len(victims) != want {
		w.t.Fatalf("%d runs were asked to stop, want %d", len(victims), want)
	}
	for _, id := range victims {
		w.end(dispatch.LeaseGrant{Run: w.st.LiveRun(id)}, store.OutcomeInterrupted)
		w.idle(time.Second)
	}
	return victims
}

// Four runs fill a limit, on two workers with room to spare, and more wait for it.
func TestPreempt_UnderLimits(t *testing.T) {
	oncePerHour := store.Rate{N: 1, Per: int64(time.Hour), Burst: 4}
	for name, c := range map[string]struct {
		tenant, queue store.Queue
		needs         uint32
		victims       int
	}{
		"tenant limit":        {tenant: store.Queue{Limit: 4}, needs: 1, victims: 1},
		"queue limit":         {queue: store.Queue{Limit: 4}, needs: 1, victims: 1},
		"quota":               {tenant: store.Queue{MaxUses: "cpu=4\n"}, needs: 1, victims: 1},
		"most of the quota":   {tenant: store.Queue{MaxUses: "cpu=4\n"}, needs: 3, victims: 3},
		"all three":           {tenant: store.Queue{Limit: 4, MaxUses: "cpu=4\n"}, queue: store.Queue{Limit: 4}, needs: 2, victims: 2},
		"limit and a worker":  {tenant: store.Queue{Limit: 4}, needs: 8, victims: 2},
		"too large anyway":    {tenant: store.Queue{Limit: 4}, needs: 9},
		"rate limited anyway": {tenant: store.Queue{Limit: 4, Rate: oncePerHour}, needs: 1},
		"victims stay active": {queue: store.Queue{MaxActive: 4}, needs: 1},
		"key is held":         {queue: store.Queue{KeyLimit: 4}, needs: 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := newResourceFixture(t, 8, cpus(8))
			w.batch(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: store.FormatLevel}})
			w.addWorker("second", 8, cpus(8))
			w.setTenant("a", c.tenant)
			w.limitDefaultQueue(c.queue)
			sameKey := func(s *store.Spec) { s.Key = "k" }
			for range 7 {
				w.enqueue(sized("a", 1, preemptible, sameKey), 0)
			}
			w.pass(5 * time.Minute) // the backlog ages to the highest rank
			w.take()

			critical := w.enqueue(sized("a", c.needs, urgent, sameKey), 0)
			w.idle(3 * time.Second)
			w.stopVictims(c.victims)
			if started := w.st.LiveRun(critical).State == store.Running; started != (c.victims > 0) {
				t.Errorf("critical run started: %t, gate %q", started, w.blockingGate(critical))
			}
			w.idle(time.Minute)
			w.stopVictims(0)
		})
	}
}

func TestPreempt_SparesRunsThatFreeNothingNeeded(t *testing.T) {
	for _, ownIsPreemptible := range []bool{true, false} {
		w := newResourceFixture(t, 2, cpus(8))
		w.setTenant("a", store.Queue{Limit: 1})
		own := w.enqueue(sized("a", 1, func(s *store.Spec) { s.Preemptible = ownIsPreemptible }), 0)
		w.enqueue(sized("b", 7, preemptible, func(s *store.Spec) { s.Priority = store.Low }), 0)
		w.pass(time.Minute)
		w.enqueue(sized("a", 1, urgent), 0)
		w.idle(time.Minute)

		var want []store.RunID
		if ownIsPreemptible {
			want = append(want, own)
		}
		if got := w.worker.preempted; !slices.Equal(got, want) {
			t.Errorf("preempted = %v, want %v", got, want)
		}
	}
}

func TestPreempt_OneVictimPerRunThatCanStart(t *testing.T) {
	for keyLimit, want := range map[uint32]int{0: 5, 2: 2} {
		w := newResourceFixture(t, 64, cpus(64))
		w.limitDefaultQueue(store.Queue{Limit: 8, KeyLimit: keyLimit})
		w.backlog(sized("a", 1, preemptible))
		w.pass(5 * time.Minute)
		w.take()

		var critical []store.RunID
		for range 5 {
			critical = append(critical, w.enqueue(sized("b", 1, urgent, func(s *store.Spec) { s.Key = "k" }), 0))
		}
		w.idle(3 * time.Second)
		w.stopVictims(want)
		w.wantGranted(critical[:want]...)
	}
}

func TestPreempt_ClaimOutlastsResumingHandler(t *testing.T) {
	w := newResourceFixture(t, 8, cpus(8))
	w.limitDefaultQueue(store.Queue{Limit: 1})
	waiter := w.wantGranted(w.enqueue(spec(), 0))[0]
	w.batch(store.Command{Kind: store.KindYield, Yield: &store.Yield{Run: waiter.Run.ID, Fence: waiter.Run.Fence}})
	w.wantGranted(w.enqueue(spec(preemptible), 0))
	w.batch(store.Command{Kind: store.KindYield, Yield: &store.Yield{Run: waiter.Run.ID, Fence: waiter.Run.Fence, Back: true}})
	w.pass(5 * time.Minute)

	critical := w.enqueue(spec(urgent), 0)
	w.idle(time.Second)
	w.stopVictims(1)
	w.end(waiter, store.OutcomeSucceeded)
	w.wantGranted(critical)
}

// The rival precedes the moving run in the dispatch order.
func TestMove_KeepsItsPlaceUnderLimits(t *testing.T) {
	for name, c := range map[string]struct {
		tenant, queue store.Queue
		rival         string
	}{
		"queue limit":  {queue: store.Queue{Limit: 1}, rival: "b"},
		"key limit":    {queue: store.Queue{KeyLimit: 1}, rival: "a"},
		"tenant limit": {tenant: store.Queue{Limit: 1}, rival: "a"},
		"quota":        {tenant: store.Queue{MaxUses: "cpu=1\n"}, rival: "a"},
	} {
		for _, stopsAfter := range []time.Duration{0, 15 * time.Second} {
			t.Run(name+"/"+stopsAfter.String(), func(t *testing.T) {
				w := newResourceFixture(t, 4, cpus(4))
				w.batch(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: store.Level5}})
				w.setTenant("a", c.tenant)
				w.limitDefaultQueue(c.queue)
				w.wantGranted(w.enqueue(sized("a", 1, preemptible, func(s *store.Spec) { s.Key, s.Priority = "k", store.Low }), 0))
				w.enqueue(sized(c.rival, 1, func(s *store.Spec) { s.Key, s.Priority = "k", store.High }), 0)

				f := &fleet{fixture: w.fixture, sessions: []uint64{w.session, w.addWorker("idle", 4, cpus(4))}}
				f.beat(62, scored(10), scored(100))
				f.wantMoves(1)
				f.idle(stopsAfter)
				f.finishMove(store.OutcomeInterrupted)
			})
		}
	}
}

func TestMove_NotAboveALoweredLimit(t *testing.T) {
	f := loadedFleet(t, store.Level5, 2, true)
	f.limitDefaultQueue(store.Queue{Limit: 1})
	f.beat(90, scored(10), scored(100))
	f.wantMoves(0)
}
