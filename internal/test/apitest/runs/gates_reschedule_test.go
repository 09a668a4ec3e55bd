package runs_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

func TestOrdered_RescheduleKeepsPositionWithinQueue(t *testing.T) {
	withQueue(t, ordered, func(f *gateFixture) {
		ctx := f.t.Context()
		oldest := f.enqueue("moved in", keyA, scheduler.InQueue("other"), scheduler.In(time.Hour))
		head := f.enqueue("head", keyA, scheduler.In(time.Hour))
		f.must(f.Reschedule(ctx, f.enqueue("urgent", keyA), scheduler.Priority(scheduler.Critical)))
		f.must(f.Reschedule(ctx, oldest, scheduler.InQueue("q"), scheduler.In(0)))
		f.must(f.Reschedule(ctx, head, scheduler.In(time.Minute)))
		f.restart()
		f.wantAfter(time.Second)
		f.wantAfter(time.Minute, "head", "urgent", "moved in")
	})
}

func TestOrdered_DebounceKeepsPosition(t *testing.T) {
	withQueue(t, ordered, func(f *gateFixture) {
		f.enqueue("edit 1", keyA, scheduler.Debounce("doc", time.Second))
		f.enqueue("publish", keyA)
		f.enqueue("edit 2", keyA, scheduler.Debounce("doc", time.Second))
		f.wantAfter(2*time.Second, "edit 2", "publish")
	})
}

func TestAdmission_MovingActiveRunAdmitsTheNext(t *testing.T) {
	withEachLimit(t, func(f *gateFixture, gate string) {
		first := f.enqueue("flaky 1", keyA)
		f.enqueue("flaky 2", keyA)
		f.wantAfter(time.Second, "flaky 1")
		f.must(f.Reschedule(f.t.Context(), first, scheduler.InQueue("other")))
		f.wantAfter(time.Second, "flaky 2")
		f.must(f.Reschedule(f.t.Context(), first, scheduler.InQueue("q"), scheduler.In(0)))
		f.wantGate(first, gate)
		f.wantAfter(time.Minute, "flaky 2", "flaky 1")
	})
}
