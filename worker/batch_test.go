package worker_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// batchOf returns the handler of a batch that collects for a minute and then takes a second.
func batchOf(size int) handlers {
	batch := worker.NewBatch(size, time.Minute, func(_ context.Context, in []int) ([]int, []error) {
		time.Sleep(time.Second)
		return in, []error{nil}
	})
	return handlers{"job": func(ctx context.Context, _ *worker.Execution) ([]byte, error) {
		_, err := batch.Do(ctx, 0)
		return nil, err
	}}
}

func TestBatch_AttemptStoppedWhileCollectingNeverStarted(t *testing.T) {
	for cause, want := range map[error]store.Outcome{
		worker.ErrPreempted: store.OutcomeReleased, worker.ErrShutdown: store.OutcomeReleased, worker.ErrCanceled: store.OutcomeCanceled,
	} {
		for _, declared := range []bool{true, false} {
			synctest.Test(t, func(t *testing.T) {
				r := start(t, 1, batchOf(3), func(c *worker.Config) { c.Batched = map[string]bool{"job": declared} })
				stopped, kept := r.assign("job"), r.assign("job")
				time.Sleep(time.Second)
				r.Cancel(stopped.Run.ID, stopped.Fence, cause)
				time.Sleep(2 * time.Minute)
				if got := r.outcome(t, stopped); got.Outcome != want || got.Started != 0 {
					t.Errorf("after %v: got %+v, want %v without a start time", cause, got, want)
				}
				if got := r.outcome(t, kept); got.Outcome != store.OutcomeSucceeded || got.Finished-got.Started != int64(time.Second) {
					t.Errorf("after %v: the other attempt reported %+v, want success after a second", cause, got)
				}
			})
		}
	}
}

func TestBatch_ObservesStartWhenReceived(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		late := make(chan time.Duration, 1)
		r := start(t, 1, batchOf(2), func(c *worker.Config) {
			c.Batched = map[string]bool{"job": true}
			c.Observer.Started = func(_ *store.Run, d time.Duration) { late <- d }
		})
		r.assign("job", timeout(2*time.Second))
		time.Sleep(30 * time.Second)
		if stuck := r.Stuck(); len(stuck) > 0 {
			t.Errorf("stuck while collecting: %+v", stuck)
		}
		if got := <-late; got != time.Minute {
			t.Errorf("started %v after it was due, want 1m", got)
		}
	})
}
