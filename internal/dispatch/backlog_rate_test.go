package dispatch_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

func TestBacklog_NamesTheRateLimitWhileAWorkerIsFree(t *testing.T) {
	w := newFixture(t, 1)
	w.setQueue(store.Queue{Name: "default", Rate: store.Rate{N: 1, Per: second, Burst: 1}})
	for range 3 {
		w.enqueue(spec(), 0)
	}
	wantGate := func(want string) {
		t.Helper()
		if gates := w.d.Backlog(dispatch.BacklogQuery{}).Queues["default"].Gates; len(gates) != 1 || gates[0].Gate != want {
			t.Errorf("got the gates %+v, want only %s", gates, want)
		}
	}

	w.complete(w.take()[0], store.OutcomeSucceeded)
	w.wall, w.elapsed = w.wall+2*second, w.elapsed+2*second
	wantGate("queue_rate")

	w.batch()
	w.wall, w.elapsed = w.wall+2*second, w.elapsed+2*second
	wantGate("worker")
}
