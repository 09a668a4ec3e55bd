package dispatch_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// If it needed an idle slot, cheap runs would overtake it indefinitely.
func TestCost_ExpensiveRunIsPrefetchedInOrder(t *testing.T) {
	w := newFixture(t, 0)
	w.reopen(1, 3)
	w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Rate: store.Rate{N: 10_000, Per: int64(time.Second), Burst: 10_000}}})
	w.wantGranted(w.enqueue(spec(), 0), w.enqueue(spec(func(s *store.Spec) { s.Cost = 1000 }), 0), w.enqueue(spec(), 0))
}
