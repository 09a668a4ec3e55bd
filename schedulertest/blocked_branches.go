package schedulertest

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/worker"
)

// failOnBlockedBranch returns an option with which m fails the test if a branch of a
// workflow blocks the others. It also cancels that run, which the test may be waiting for.
func failOnBlockedBranch(tb testing.TB, m *workflow.BranchMonitor) scheduler.Option {
	tb.Helper()
	m.Report = func(x *worker.Execution, err error) {
		tb.Error(err)
		_ = x.Host().(scheduler.Client).Cancel(tb.Context(), scheduler.RunID(x.ID())) // the test has failed anyway
	}
	return scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
		return next(m.Attach(ctx))
	})
}

// panicIfBranchIsLocked ends the process if a stalled bubble is due to a branch that waits
// for a mutex. Nothing can interrupt that wait, and the test could not end without it.
func (w *bubbleWatchdog) panicIfBranchIsLocked(blockers []goroutine) {
	var report string
	for _, g := range blockers {
		if !strings.HasPrefix(g.State, "sync.") { // it may hold the mutex, and return
			return
		}
		if err := w.branches.Blame(g.ID); err != nil {
			report = fmt.Sprintf("schedulertest: %s: %v\n\n%v", w.test, err, g)
		}
	}
	if report != "" {
		panic(report)
	}
}
