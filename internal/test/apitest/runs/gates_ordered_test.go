package runs_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var ordered = scheduler.Queue{Ordered: true}

func TestOrdered_HoldsThroughRetryAndRestart(t *testing.T) {
	withQueue(t, ordered, func(f *gateFixture) {
		early := scheduler.NewRunID()
		time.Sleep(time.Second)
		ids, err := f.EnqueueMany(f.t.Context(), []scheduler.Call{
			job.With("flaky create", keyA), job.With("update", keyA), job.With("delete", keyA, scheduler.WithID(early), scheduler.Priority(scheduler.Critical)),
		})
		f.must(err)
		f.wantAfter(time.Second, "flaky create")
		f.enqueue("other key", keyB)
		f.enqueue("other tenant", keyA, scheduler.ForTenant("acme"))
		f.enqueue("no key")
		f.wantAfter(time.Second, "other key", "other tenant", "no key")

		f.restart()
		if e := f.wantGate(ids[2], "order"); e.Ahead != 2 || e.Gates[0].By != ids[0] {
			f.t.Errorf("got %d ahead and blocker %v, want 2 and %v", e.Ahead, e.Gates[0].By, ids[0])
		}
		f.wantHeld(2)
		f.wantAfter(time.Minute, "flaky create", "update", "delete")
	})
}

func TestOrdered_FailedHeadReleasesKeyAndRetriesLast(t *testing.T) {
	withQueue(t, ordered, func(f *gateFixture) {
		head := f.enqueue("down", keyA, scheduler.In(time.Second))
		f.enqueue("flaky", keyA)
		f.enqueue("third", keyA)
		f.wantAfter(2*time.Second, "down", "flaky")
		f.must(f.RetryNow(f.t.Context(), head))
		f.restart()
		f.wantAfter(time.Minute, "flaky", "third", "down")
	})
}

func TestOrdered_SkipsCanceledAndExpiredRuns(t *testing.T) {
	withQueue(t, ordered, func(f *gateFixture) {
		head := f.enqueue("delayed", keyA, scheduler.In(time.Hour))
		expiring := f.enqueue("expiring", keyA, scheduler.ExpireAfter(time.Second))
		f.enqueue("last", keyA)
		f.wantAfter(2 * time.Second)
		apitest.WantState(f.t, f.Scheduler, expiring, scheduler.Expired)
		f.must(f.Cancel(f.t.Context(), head))
		f.wantAfter(time.Second, "last")
	})
}

func TestOrdered_ChangeAppliesToExistingRuns(t *testing.T) {
	withQueue(t, scheduler.Queue{}, func(f *gateFixture) {
		older := f.enqueue("older", keyA, scheduler.In(10*time.Second))
		started := f.enqueue("flaky", keyA)
		f.enqueue("newer", keyA, scheduler.In(5*time.Second))
		f.setQueue(ordered)
		f.wantAfter(30*time.Second, "flaky")
		if by := f.wantGate(older, "order").Gates[0].By; by != started {
			f.t.Errorf("blocker: got %v, want the started run %v", by, started)
		}
		f.wantAfter(time.Minute, "flaky", "older", "newer")

		f.enqueue("delayed", keyA, scheduler.In(time.Hour))
		f.enqueue("blocked", keyA)
		f.wantAfter(time.Second)
		f.setQueue(scheduler.Queue{})
		f.wantAfter(time.Second, "blocked")
	})
}

func TestOrdered_IncludesScheduledRuns(t *testing.T) {
	withQueue(t, ordered, func(f *gateFixture) {
		f.enqueue("flaky", keyA)
		f.must(f.Schedule(f.t.Context(), "s", scheduler.Every(40*time.Second), job.With("tick", keyA)))
		f.wantAfter(70*time.Second, "flaky", "flaky", "tick")
	})
}
