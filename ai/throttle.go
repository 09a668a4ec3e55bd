package ai

import (
	"context"
	"iter"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/internal/cpubudget"
)

// newCPUBudget returns the CPU limit that all of the advisor's analysis shares. Analysis
// pauses regularly to average 0.5% of a core; over 1% affects the p99 latency of runs.
// At that rate, 20 ms of work needs four seconds of pauses. To keep occasional work
// fast, up to four seconds of earlier idle time count as pauses already taken.
func newCPUBudget() *cpubudget.Budget {
	return &cpubudget.Budget{PauseRatio: 200, MaxCredit: 4 * time.Second}
}

// throttle returns a context that keeps queries within the CPU budget and lets them
// read data that is a second or two stale.
func throttle(ctx context.Context, budget *cpubudget.Budget) context.Context {
	if cpubudget.IsMetered(ctx) {
		return ctx
	}
	return budget.Context(scheduler.Relaxed(ctx))
}

// scanRuns is like [scheduler.Scheduler.Runs], but pauses between runs as needed to
// stay within the advisor's CPU budget.
func scanRuns(ctx context.Context, sched *scheduler.Scheduler, filter scheduler.RunFilter) iter.Seq2[scheduler.Run, error] {
	return func(yield func(scheduler.Run, error) bool) {
		for r, err := range sched.Runs(ctx, filter) {
			if !yield(r, err) {
				return
			}
			_ = ctx.Err() // a throttled context pauses in Err; Runs reports cancellation
		}
	}
}
