package runs_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

// withEachLimit runs test with each setting that admits one run of a key at a time.
func withEachLimit(t *testing.T, test func(f *gateFixture, gate string)) {
	t.Helper()
	for gate, q := range map[string]scheduler.Queue{"queue_active": {MaxActive: 1, Limit: 1}, "key_active": {KeyMaxActive: 1}, "order": ordered} {
		t.Run(gate, func(t *testing.T) { withQueue(t, q, func(f *gateFixture) { test(f, gate) }) })
	}
}

func TestAdmission_CountsWaitingWorkflowsButNotTheirSteps(t *testing.T) {
	withEachLimit(t, func(f *gateFixture, gate string) {
		runs, err := job.EnqueueMany(f.t.Context(), f.Scheduler, []string{"flow 1", "flow 2", "flow 3"}, keyA)
		f.must(err)
		f.wantAfter(time.Minute, "1")
		f.restart()
		f.wantAfter(time.Second)
		f.wantGate(runs[1].ID(), gate)
		f.wantHeld(2)
		if got := f.stats().Active; got != 1 {
			f.t.Errorf("active: got %d, want 1", got)
		}

		f.must(proceed.Send(f.t.Context(), f.Scheduler, runs[0].ID(), 0))
		f.wantAfter(time.Second, "2")
		f.must(f.Cancel(f.t.Context(), runs[1].ID()))
		f.wantAfter(time.Second, "3")
		f.must(f.RetryNow(f.t.Context(), runs[1].ID()))
		f.wantGate(runs[1].ID(), gate)
	})
}

func TestAdmission_LimitsStepsOfUnlimitedWorkflow(t *testing.T) {
	withEachLimit(t, func(f *gateFixture, _ string) {
		f.enqueue("children", scheduler.InQueue("other"))
		f.wantAfter(time.Second, "flaky child")
		f.restart()
		f.wantAfter(time.Minute, "flaky child", "child")
	})
}

func TestAdmission_ContinueAsNewKeepsItsTurn(t *testing.T) {
	withEachLimit(t, func(f *gateFixture, _ string) {
		_, err := job.EnqueueMany(f.t.Context(), f.Scheduler, []string{"continue flaky", "second"}, keyA)
		f.must(err)
		f.wantAfter(61*time.Second, "flaky", "flaky", "second")
	})
}

func TestMaxActive_CountsExistingRunsAndAdmitsByPriority(t *testing.T) {
	withQueue(t, scheduler.Queue{}, func(f *gateFixture) {
		f.enqueue("flow 1")
		f.wantAfter(time.Minute, "1")
		f.setQueue(scheduler.Queue{MaxActive: 1})
		f.enqueue("flow normal")
		f.enqueue("flow high", scheduler.Priority(scheduler.High))
		f.wantAfter(time.Second)
		f.setQueue(scheduler.Queue{MaxActive: 2})
		f.wantAfter(time.Second, "high")
	})
}
