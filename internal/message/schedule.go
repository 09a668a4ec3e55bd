package message

// Outcome of a tick.
const (
	TickRan     = "tick started run %v (schedule version %d)"
	TickRanLate = "tick fired %v late and started run %v (schedule version %d)"
	TickNotRun  = "tick did not run (%v)"
	WithRun     = "%s (run %v)"
)

// Reasons why a time has no recorded tick.
const (
	ScheduleIsPaused       = "the schedule is paused"
	ScheduleDeletedAt      = "the schedule was deleted at %s"
	TickDueIn              = "tick is due in %v"
	TickDueBut             = "tick is due in %v, but %s"
	TriggerUnavailableHere = "this node cannot evaluate the trigger: %s"
	TickQueuedOldTrigger   = "the trigger has changed since this time, and if the previous trigger had a tick then, that tick is queued"
	TickQueued             = "tick is queued"
	ScheduleCreatedLater   = "the schedule was created later, at %s"
	MaxRunsReached         = "the schedule reached its run limit of %d"
	TickDueNow             = "tick is due and about to be processed"
	NoIntervalTick         = "no tick at this time: each interval is measured from the previous tick"
	TickUnknown            = "no tick is recorded at this time: either the schedule had a different trigger then, or the tick's outcome is no longer retained"
	TickNotRetained        = "the tick's outcome is no longer retained"
	CatchUpAtLimit         = "catch-up is on hold until the schedule's unfinished runs drop from %d to %d"
	RunUnfinished          = "run %v has not finished"
	CatchUpPaced           = "starts are paced at one per %v (next in %v)"
	CatchUpOverQuota       = "the queue or tenant is at its MaxWaiting limit"
	CatchUpQueueFull       = "the queue or tenant is at its MaxWaiting limit (next check in %v)"
	NoTickUntilUpstream    = "no tick is scheduled yet: waiting for schedule %s to succeed"
	NoTickUntilRunEnds     = "no tick is scheduled yet: the delay is measured from the end of the previous run"
	NoTick                 = "no tick at this time"
	NoTickNextAt           = "no tick at this time: the next one is at %s"
	CalendarExcludes       = "this time is excluded by a calendar until %s"
	ClockMovesForward      = "clocks in %v move forward by %v at %s"
	ClockMovesBack         = "clocks in %v move back by %v at %s"
)

// Lint findings about schedules.
const (
	LintTicksUnavailable = "cannot compute upcoming ticks: %s"
	LintCalendarWorkdays = "an excluded calendar appears to list weekend days that are worked in exchange for a holiday: to fire on them, omit them with ICSFilter.Skip and add them with WorkingDays"
	LintCalendarOutdated = "a calendar stored by an earlier release still excludes events that were moved or canceled: import its iCalendar file again"
	LintUndeclared       = "schedule is no longer declared: remove it with DeleteSchedule or scheduler.WithPrune()"
	LintMissingUpstream  = "depends on schedule %q, which does not exist"
	LintBadTrigger       = "cannot evaluate the trigger: %s"
	LintRejected         = "declaration would be rejected: %s"
	LintOldGeneration    = "declaration would be ignored: it is from generation %d of app %q, but the newer generation %d owns the schedule (see WithApp)"
	LintUnchanged        = "declaration would be ignored: the schedule was changed after this declaration was applied, so version %d stays active until the declaration changes"
	LintNoTicks          = "no future ticks: check the trigger, calendars and run limit"
	SkippedInARow        = "schedule %q has skipped %d ticks in a row: run %v from %s is still unfinished (set scheduler.Timeout to limit its duration)"
	LintCatchUpStorm     = "a one-day outage would start at least %d catch-up runs at once: set CatchUp.Pace to space them out"
	LintJitter           = "jitter delays runs by up to %v"
	LintDuration         = "a recent run took %v"
	LintOverlapSkips     = "%s, but ticks are only %v apart: while a run is unfinished, new ticks will be skipped or merged into it"
	LintOverlapAllows    = "%s, but ticks are only %v apart: runs of this schedule will overlap"
	LintOverlapQueues    = "%s, but ticks are only %v apart: new ticks will queue behind the unfinished run, and be skipped once that queue is full"
	LintOverlapCancels   = "%s, but ticks are only %v apart: a new tick will cancel the previous run if it is still running"
	LintHotMinute        = "%d schedules start in the same minute at %s (busy minutes in the next 7 days: %d): spread them with Jitter, or with H in the cron minute field"
)
