package scheduler

import "github.com/escapement-go/scheduler/store"

// OncePerMonth gives a schedule one tick per month of its local calendar, even if its
// time, day or zone is edited, or it is rolled back, or deleted and set again:
//
//   - A month that has had its tick gets no second one. The history shows the suppressed
//     tick as [TickMerged]. A tick that was skipped, paused or blocked counts as the
//     month's, but a missed one does not.
//   - If an edit moves the month's tick into the past before it has fired, the [CatchUp]
//     policy applies to it.
//   - A month in which the trigger has no tick gets none.
//
// A deleted schedule is remembered until its month ends, whatever the [Retention].
// Handlers and steps get the month from [Execution.TickTime].
//
// Manual runs and backfills are not limited. The trigger must be [Cron] or [Times], and is
// invalid if it can have several ticks in one month, ignoring [Except]. So is [DSTBoth].
// Storing the schedule returns [ErrFormatLevel] until all nodes run release 0.8.0.
func OncePerMonth() TriggerOption { return oncePer(store.PeriodMonth) }

// OncePerWeek is like [OncePerMonth] for weeks, which begin on Monday.
func OncePerWeek() TriggerOption { return oncePer(store.PeriodWeek) }

// OncePerDay is like [OncePerMonth] for days. Only it can be combined with [WorkingDays].
func OncePerDay() TriggerOption { return oncePer(store.PeriodDay) }

func oncePer(p store.Period) TriggerOption {
	return triggerOption(func(t *Trigger) { t.data.OncePer = p })
}
