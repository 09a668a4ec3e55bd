package workflow

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
)

// warn reports a probable mistake in the workflow, once per task. format takes the task's name.
func (t *StepTracker) warn(format string) {
	if t.probe == nil {
		t.host.Usage().Effect(t.run.Spec.Task, format, t.run.Spec.Task)
	}
}

// warnOfDeadline is called before a wait with ctx. A deadline of the application's own keeps
// the handler in memory, and starts over in a replay. That matters only if it is far away.
func (t *StepTracker) warnOfDeadline(ctx context.Context) {
	if deadline, _ := ctx.Deadline(); t.attempt.Bounded(ctx) && time.Until(deadline) > suspendAfter {
		t.warn(message.UsageWaitDeadline)
	}
}
