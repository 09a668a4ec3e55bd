package ai

import (
	"context"
	"iter"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/internal/cpubudget"
)

// newCPUBudget returns a limit of 0.5% of a core. Requests share one and background work
// another, so that neither waits for the other. Over 1% affects the p99 latency of runs.
func newCPUBudget(burst time.Duration) *cpubudget.Budget {
	// Idle time counts as pauses already taken, up to MaxCredit. An occasional 20 ms
	// burst of work then takes about 250 ms instead of four seconds.
	const pauseRatio = 200
	return &cpubudget.Budget{PauseRatio: pauseRatio, MaxCredit: pauseRatio * burst}
}

// throttle returns a context that keeps queries within the CPU budget and lets them
// read data that is a few seconds stale.
func throttle(ctx context.Context, budget *cpubudget.Budget) context.Context {
	if cpubudget.IsMetered(ctx) {
		return ctx
	}
	return budget.Context(scheduler.Relaxed(ctx))
}

// forWrite returns a context for reads that decide a write, and so must not be stale.
func forWrite(ctx context.Context) context.Context {
	return cpubudget.Derive(ctx, scheduler.Linearizable)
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
