package dispatch_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// newLevel2Fixture returns a fixture whose queues "default" and "other" admit one run each.
func newLevel2Fixture(t *testing.T) *fixture {
	w := newFixture(t, 4)
	w.batch(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: store.Level2}})
	for _, name := range []string{"default", "other"} {
		w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: name, Limit: 1}})
	}
	return w
}

func TestReschedule_LeaseInFlightCountsInNewQueue(t *testing.T) {
	w := newLevel2Fixture(t)
	id := w.enqueue(spec(), time.Second)
	w.wall, w.elapsed = w.wall+second, w.elapsed+second
	w.batch(store.Command{Kind: store.KindReschedule, Reschedule: &store.Reschedule{ID: id, Queue: "other"}})
	w.wantGranted(id)

	w.wantGranted(w.enqueue(spec(), 0))
	w.wantGate(w.enqueue(spec(func(s *store.Spec) { s.Queue = "other" }), 0), "queue_limit")
}

func TestDebounce_CallInvalidatesLeaseInFlight(t *testing.T) {
	const delay = int64(50 * time.Millisecond)
	w := newLevel2Fixture(t)
	call := func(id store.RunID) {
		w.batch(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{
			Specs: [][]byte{spec().Encode()}, Runs: []store.NewRun{{ID: id, Debounce: &store.Debounce{Key: "k", Delay: delay}}},
		}})
	}
	id := w.id()
	call(id)
	w.wall, w.elapsed = w.wall+delay, w.elapsed+delay
	call(w.id())
	w.wantGranted()

	w.pass(time.Duration(delay))
	w.wantGranted(id)
}
