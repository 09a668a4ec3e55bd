package ai

import (
	"context"
	"iter"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/internal/cpubudget"
)

// newBudget returns what the advisor may take from the runs beside it: half a percent of a processor, for all that reads or reckons, however many
// ask. If that were more than one percent, one run in a hundred would meet it. After four seconds in which nobody has asked, a question that takes
// 20 ms of work is answered in a quarter of a second.
func newBudget() *cpubudget.Budget {
	return &cpubudget.Budget{PauseRatio: 200, MaxCredit: 4 * time.Second}
}

// calmly returns a context for all that takes long. What the advisor reads with it may be a second or two old.
func (a *Advisor) calmly(ctx context.Context) context.Context {
	if cpubudget.IsMetered(ctx) {
		return ctx
	}
	return a.budget.Context(scheduler.Relaxed(ctx))
}

// runsOf yields runs as [scheduler.Scheduler.Runs] does, and lets the advisor rest in between.
func (a *Advisor) runsOf(ctx context.Context, chosen scheduler.RunFilter) iter.Seq2[scheduler.Run, error] {
	return func(yield func(scheduler.Run, error) bool) {
		for r, err := range a.s.Runs(ctx, chosen) {
			if !yield(r, err) {
				return
			}
			_ = ctx.Err() // Runs says so if it has ended
		}
	}
}
