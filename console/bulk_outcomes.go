package console

import (
	"context"
	"errors"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

// trackOutcomes polls the runs that a finished bulk operation retried and publishes
// their results. It returns when all have finished, the scheduler stops, or
// operationRetention has passed.
func (b *bulkOperationRunner) trackOutcomes(ctx context.Context, op *bulkOperation) {
	ctx, cancel := context.WithTimeout(ctx, operationRetention)
	defer cancel()
	op.mu.Lock()
	pending, outcomes := op.retried, op.state.Outcomes
	op.retried = nil
	op.mu.Unlock()

	n := internals.Node(b.sched)
	for interval := 200 * time.Millisecond; len(pending) > 0 && clock.Sleep(ctx, interval) && n.Check() == nil; {
		started, unfinished := time.Now(), pending[:0]
		for _, id := range pending {
			// Scheduler.Get would also query the worker of each running run.
			switch r, err := n.Runs.Find(store.RunID(id)); {
			case errors.Is(err, scheduler.ErrNotFound): // deleted by retention
			case err != nil || !r.State.Final() && r.FailurePause() == nil:
				unfinished = append(unfinished, id)
			case r.State == store.Succeeded:
				outcomes.Succeeded++
			default:
				outcomes.Failed++
			}
		}
		pending, interval = unfinished, max(time.Second, 20*time.Since(started)) // at most 5% of a core

		if len(pending) < outcomes.Pending {
			outcomes.Pending = len(pending)
			op.mu.Lock()
			op.state.Outcomes = outcomes
			op.mu.Unlock()
			b.publish(ctx, op)
		}
	}
}
