package dispatch_test

import (
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

func TestPrefetch_DoesNotStarveRunsThatNeedFreeSlot(t *testing.T) {
	for name, tt := range map[string]struct {
		option func(*store.Spec)
		leases int // the most that the worker may hold, including the run
	}{
		"slow rate limit": {func(s *store.Spec) { s.Queue, s.Task = "slow", "other" }, 4},
		"last attempt":    {func(s *store.Spec) { s.Retry.Attempts, s.Task = 1, "other" }, 6},
	} {
		t.Run(name, func(t *testing.T) {
			const capacity = 10
			w := newFixture(t, 0)
			w.reopen(4, capacity)
			w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "slow", Rate: store.Rate{N: 1, Per: int64(time.Second)}}})
			for range capacity {
				w.enqueue(spec(), 0)
			}
			held := w.take()
			waiting := w.enqueue(spec(tt.option), 0)
			w.pass(time.Millisecond)

			for len(held) > tt.leases {
				w.complete(held[0], store.OutcomeSucceeded)
				held = held[1:]
				w.enqueue(spec(), 0)
				w.enqueue(spec(), 0)
				if got := w.take(); len(got) > 0 {
					t.Fatalf("%d newer runs overtook the waiting run", len(got))
				}
			}
			w.complete(held[0], store.OutcomeSucceeded)
			held = append(held[1:], w.take()...)
			if at := slices.IndexFunc(held, func(g dispatch.LeaseGrant) bool { return g.Run.ID == waiting }); at != tt.leases-1 || len(held) != capacity {
				t.Errorf("the run is lease %d of %d, want %d of %d", at+1, len(held), tt.leases, capacity)
			}
		})
	}
}
