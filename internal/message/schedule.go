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
	TickDueBut             = "%s, but %s"
	TriggerUnavailableHere = "this node cannot evaluate the trigger: %s"
	TickQueuedOldTrigger   = "the schedule had a different trigger then, and any tick it had at that time is queued"
	TickQueued             = "tick is queued"
	ScheduleCreatedLater   = "the schedule was created later, at %s"
	MaxRunsReached         = "the schedule reached its run limit of %d"
	TickDueNow             = "tick is due and about to be processed"
	NoIntervalTick         = "no tick at this time: each interval is measured from the previous tick"
	TickUnknown            = "the schedule had a different trigger then, or the tick's outcome is no longer retained"
	TickNotRetained        = "the tick's outcome is no longer retained"
	CatchUpAtLimit         = "the schedule has %d unfinished runs, and catch-up resumes at %d or fewer"
	RunUnfinished          = "run %v has not finished"
	CatchUpPaced           = "starts are paced at one per %v (next in %v)"
	CatchUpOverQuota       = "the queue or tenant is at its MaxWaiting limit"
	CatchUpQueueFull       = "the queue or tenant is at its MaxWaiting limit (next check in %v)"
	NoTickUntilUpstream    = "no tick is scheduled yet: waiting for schedule %s to succeed"
	NoTickUntilRunEnds     = "no tick is scheduled yet: the delay is measured from the end of the previous run"
	NoTick                 = "no tick at this time"
	NoTickNextAt           = "no tick at this time: the next one is at %s"
	CalendarExcludes       = "this time is excluded by a calendar until %s"
	ClockMovesForward      = "%s; clocks in %v move forward by %v at %s"
	ClockMovesBack         = "%s; clocks in %v move back by %v at %s"
)

// Lint findings about schedules.
const (
	LintTicksUnavailable = "cannot compute upcoming ticks: %s"
	LintCalendarWorkdays = "an excluded calendar appears to list make-up working days: skip those events, and add them as working days"
	LintCalendarOutdated = "a calendar stored by an earlier release has moved or canceled events that are still excluded: import its iCalendar file again"
	LintUndeclared       = "schedule is no longer declared: remove it with DeleteSchedule or scheduler.WithPrune()"
	LintMissingUpstream  = "depends on schedule %q, which does not exist"
	LintBadTrigger       = "cannot evaluate the trigger: %s"
	LintRejected         = "declaration would be rejected: %s"
	LintOldGeneration    = "declaration would be ignored: it belongs to generation %d of %q, but generation %d is active"
	LintUnchanged        = "declaration would be ignored: it was already applied, so version %d stays active until the declaration changes"
	LintNoTicks          = "no future ticks: check the trigger, calendars and run limit"
	LintSkipping         = "this schedule %s"
	SkippedInARow        = "has skipped %d ticks in a row: run %v from %s is still unfinished (set scheduler.Timeout to limit its duration)"
	LintCatchUpStorm     = "a one-day outage would start at least %d catch-up runs at once: set CatchUp.Pace to space them out"
	LintOverlap          = "%s, but ticks are only %v apart: %s"
	LintJitter           = "jitter delays runs by up to %v"
	LintDuration         = "a recent run took %v"
	LintOverlapSkips     = "ticks will be skipped or merged"
	LintOverlapAllows    = "runs will overlap"
	LintOverlapQueues    = "ticks will queue up and then be skipped"
	LintOverlapCancels   = "runs will be canceled"
	LintHotMinute        = "%d schedules start in the same minute at %s (peak minutes this week: %d): spread them with Jitter, or with H in the cron minute field"
)
