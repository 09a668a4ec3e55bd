package dispatch

import (
	"cmp"

	"github.com/escapement-go/scheduler/store"
)

// movedByEdit is the reason for a tick that was already past when an edit gave it its time.
// It is persisted in the ledger and must not change.
const movedByEdit = "an edit moved it into the past"

// planPeriods gives put the plan that it needs to replace a trigger that has a period, or to
// introduce one. Ticks need no such step: an unchanged trigger has at most one per period.
func (d *Dispatcher) planPeriods(e *logEntryBuilder, put *store.PutSchedule) {
	put.Period = nil
	old := cmp.Or(e.st.Schedule(put.Schedule.ID), e.st.DeletedSchedule(put.Schedule.ID))
	if plan := d.timers.cfg.PlanPeriods; plan != nil && old.NeedsPeriodPlan(&put.Schedule.Trigger) {
		put.Period = plan(e.st, old, put, store.Moment{Wall: e.wall, Elapsed: e.elapsed})
	}
}

// isOwedTick reports whether sc's next tick is the one with which an edit made up for a
// period. Its time may differ slightly from the trigger's, and was checked against calendars.
func isOwedTick(sc *store.Schedule) bool {
	return sc.Period != nil && sc.Period.Through+1 == sc.Next && sc.Next <= max(sc.Period.Moved, sc.Period.Tick)+missedAfter
}

// blameEdit corrects the reason that t records for the late ticks that an edit of sc caused.
func blameEdit(sc *store.Schedule, t *store.TickCommand) {
	if sc.Period == nil || sc.Trigger.OncePer == 0 {
		return
	}
	if t.Reason == notRunning && t.Nominal <= sc.Period.Moved {
		t.Reason = movedByEdit
	}
	for i := range t.Spans {
		if s := &t.Spans[i]; s.Reason == notRunning && s.To <= sc.Period.Moved {
			s.Reason = movedByEdit
		}
	}
}
