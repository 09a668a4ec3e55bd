package node

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/store"
)

type periodWarningKey struct{}

// WithPeriodWarnings returns a context in which a retry or Resolve passes its warning about a
// period to report, even if the node has logged it before. A bulk call may do so concurrently.
func WithPeriodWarnings(ctx context.Context, report func(text string)) context.Context {
	return context.WithValue(ctx, periodWarningKey{}, report)
}

// WatchRetry must be called before run is retried, and the returned function afterward. If the
// retry was accepted and makes a schedule process the same period twice, that function warns.
func (r *RunService) WatchRetry(ctx context.Context, run *store.Run) (done func(accepted bool)) {
	if !run.State.Final() || run.More == nil || run.More.Schedule == "" {
		return func(bool) {}
	}
	end := r.periodRetries.Begin(run)
	var repeats bool
	r.replica.View(func(st *store.State) { repeats = usage.RepeatsPeriod(st, run) })

	return func(accepted bool) {
		if !accepted {
			end(false)
			return
		}

		// Check again, because another run may have been restarted since the first check. If this
		// run has already finished, the state cannot show that, since the run itself may now be
		// the schedule's last success.
		applied := !repeats && r.replica.AwaitOwnWrites(ctx) == nil
		others := end(true)
		if applied {
			r.replica.View(func(st *store.State) {
				repeats = usage.SharesPeriod(st, run, others) || st.LiveRun(run.ID) != nil && usage.RepeatsPeriod(st, run)
			})
		}
		if repeats {
			r.warnOfPeriod(ctx, message.UsageRetryRepeatsPeriod, run)
		}
	}
}

// NoteResolved warns if another run processes the period of run, which has just been resolved.
func (r *RunService) NoteResolved(ctx context.Context, run *store.Run) {
	var leaves bool
	r.replica.View(func(st *store.State) { leaves = usage.LeavesPeriod(st, run) })
	if leaves {
		r.warnOfPeriod(ctx, message.UsageResolveLeavesPeriod, run)
	}
}

func (r *RunService) warnOfPeriod(ctx context.Context, format string, run *store.Run) {
	schedule := run.More.Schedule
	r.usage.Effect(schedule, format, schedule)
	if report, ok := ctx.Value(periodWarningKey{}).(func(string)); ok {
		report(fmt.Sprintf(format, schedule))
	}
}
