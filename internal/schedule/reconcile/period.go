package reconcile

import (
	"context"

	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// maxReplans limits how often a put is repeated for a new [store.PeriodPlan].
const maxReplans = 32

// propose applies put. It sends it again if a concurrent tick or edit outdates the leader's
// plan for the schedule's periods, or if the leader first had to decide missed ticks.
func (r *Reconciler) propose(ctx context.Context, put *store.PutSchedule, guard *store.ScheduleGuard) error {
	for replans := 0; ; replans++ {
		res, err := r.node.Replica.Propose(ctx, store.Command{Kind: store.KindPutSchedule, Schedule: new(*put), Guard: guard})
		if err != nil {
			return err
		}
		if outdated := res.Code == store.CodeConflict && res.N == 1; !outdated || replans == maxReplans {
			return r.node.Replica.ResultError(res)
		}
	}
}

// firstTick returns the tick with which rule, the compiled trigger of u, would begin.
func (u *proposedSchedule) firstTick(rule *trigger.CompiledTrigger, wall, elapsed int64) int64 {
	if u.sc.Trigger.OncePer == 0 || u.replaces == nil {
		return rule.Next(selectClock(u.sc.Trigger.TickClock(), wall, elapsed))
	}
	change := trigger.PeriodChange{Old: u.replaces, New: rule, Calendar: u.oldCalendar, Cache: u.env.Cache, Wall: wall, Elapsed: elapsed}
	change.Returns = trigger.Returns(u.replaces, &u.def.PutSchedule, elapsed)
	return change.Plan().Next
}

// overdueTick returns the first past tick of sc that a period is owed if sc replaces old, or 0.
// old may be nil. rule is the compiled trigger of sc.
func (r *Reconciler) overdueTick(old, sc *store.Schedule, rule *trigger.CompiledTrigger, now store.Moment) (at int64) {
	if old == nil || sc.Trigger.OncePer == 0 {
		return 0
	}
	r.node.Replica.View(func(st *store.State) {
		change := trigger.PeriodChange{Old: old, New: rule, Calendar: st.Calendar, Wall: now.Wall, Elapsed: now.Elapsed}
		at = change.Overdue()
	})
	return at
}
