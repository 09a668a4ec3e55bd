package worker_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

func TestPool_LimitsStuckHandlersPerSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := start(t, 16, handlers{"deaf": sleep(time.Minute), "ok": ok})
		of := func(schedule string) func(*store.Run) {
			return func(r *store.Run) { r.More = &store.RunMore{Schedule: schedule} }
		}
		for range 2 { // an eighth of the slots
			a := r.assign("deaf", of("s"))
			synctest.Wait()
			r.Cancel(a.Run.ID, a.Fence, worker.ErrCanceled)
		}
		held := r.outcome(t, r.assign("deaf", of("s")))
		if held.Outcome != store.OutcomeReleased || held.Delay != int64(time.Second) {
			t.Errorf("third run: got %+v, want released with a 1s delay", held)
		}
		for _, schedule := range []string{"", "another"} {
			if got := r.outcome(t, r.assign("ok", of(schedule))).Outcome; got != store.OutcomeSucceeded {
				t.Errorf("a run of schedule %q: got %v", schedule, got)
			}
		}
		time.Sleep(2 * time.Minute)
		if got := r.outcome(t, r.assign("ok", of("s"))).Outcome; got != store.OutcomeSucceeded {
			t.Errorf("once they have returned: got %v", got)
		}
	})
}
