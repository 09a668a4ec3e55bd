package runs_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// withEachRate runs test with a queue rate and a key rate of one unit per second.
func withEachRate(t *testing.T, test func(f *gateFixture, gate string)) {
	t.Helper()
	rate := scheduler.Rate{N: 1, Per: time.Second, Burst: 10}
	for gate, q := range map[string]scheduler.Queue{"queue_rate": {Rate: rate}, "key_rate": {KeyRate: rate}} {
		t.Run(gate, func(t *testing.T) { withQueue(t, q, func(f *gateFixture) { test(f, gate) }) })
	}
}

func TestCost_WaitsForUnits(t *testing.T) {
	withEachRate(t, func(f *gateFixture, gate string) {
		f.must(f.SetTenant(f.t.Context(), "", scheduler.Tenant{Rate: scheduler.Rate{N: 1, Per: time.Hour, Burst: 4}})) // counts starts
		f.enqueue("first", keyA, scheduler.Cost(8))
		second := f.enqueue("second", keyA, scheduler.Cost(6))
		f.enqueue("above burst", keyA, scheduler.Cost(30))
		f.enqueue("cheap", keyA)
		f.wantGate(second, gate)
		f.wantAfter(3500*time.Millisecond, "first")
		f.wantAfter(time.Second, "second")
		f.wantAfter(9 * time.Second)
		f.wantAfter(time.Second, "above burst")
		f.restart()
		f.wantAfter(19 * time.Second)
		f.wantAfter(2*time.Second, "cheap")
	})
}

func TestCost_ExpensiveRunDoesNotStarve(t *testing.T) {
	withEachRate(t, func(f *gateFixture, _ string) {
		f.enqueue("drain", keyA, scheduler.Cost(10))
		expensive := f.enqueue("expensive", keyA, scheduler.Cost(10), scheduler.Priority(scheduler.Low), scheduler.StartWithin(20*time.Second))
		time.Sleep(time.Millisecond)
		_, err := job.EnqueueMany(f.t.Context(), f.Scheduler, make([]string, 100), keyA, scheduler.Priority(scheduler.High))
		f.must(err)
		time.Sleep(40500 * time.Millisecond)
		apitest.WantState(f.t, f.Scheduler, expensive, scheduler.Succeeded)
		if got := f.log.Take(); len(got) != 32 || got[1] == "expensive" {
			f.t.Errorf("got %q, want all 50 units used, by the urgent runs first", got)
		}
	})
}

func TestCost_CancelReleasesReservedUnits(t *testing.T) {
	withEachRate(t, func(f *gateFixture, _ string) {
		f.enqueue("first", keyA, scheduler.Cost(9))
		expensive := f.enqueue("expensive", keyA, scheduler.Cost(10))
		f.enqueue("cheap", keyA, scheduler.Priority(scheduler.Low))
		f.wantAfter(time.Second, "first")
		f.must(f.Cancel(f.t.Context(), expensive))
		f.wantAfter(time.Second, "cheap")
	})
}
