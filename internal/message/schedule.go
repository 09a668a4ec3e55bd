package message

// Outcome of a tick.
const (
	TickRan     = "it ran, as run %v of version %d"
	TickRanLate = "it ran, %v late, as run %v of version %d"
	TickNotRun  = "it did not run, it was %v"
	WithRun     = "%s (run %v)"
)

// Reasons why a time has no recorded tick.
const (
	ScheduleIsPaused       = "the schedule is paused"
	ScheduleDeletedAt      = "the schedule was deleted at %s"
	TickDueIn              = "it is to come in %v"
	TickDueBut             = "%s, but %s"
	TriggerUnavailableHere = "this node cannot evaluate its trigger: %s"
	TickQueuedOldTrigger   = "the schedule had another trigger then; a tick that this had here waits for its turn"
	TickQueued             = "it waits for its turn"
	ScheduleCreatedLater   = "the schedule was made later, at %s"
	MaxRunsReached         = "the schedule has made all the runs that it may: %d"
	TickDueNow             = "its time has come, and it is about to be decided"
	NoIntervalTick         = "it is no tick of the schedule, whose ticks are counted from the one before"
	TickUnknown            = "the schedule had another trigger then, or its outcome is not kept any more"
	TickNotRetained        = "its outcome is not kept any more"
	CatchUpAtLimit         = "%d runs have not ended, and ticks are made up beside %d at most"
	RunUnfinished          = "run %v has not ended"
	CatchUpPaced           = "one starts every %v, and the next one in %v"
	CatchUpQueueFull       = "its queue or its tenant has as many runs waiting as it may, which is looked at again in %v"
	NoTickUntilUpstream    = "it is no tick of the schedule as far as is known: the next one comes once %q has succeeded, and %d more"
	NoTickUntilRunEnds     = "it is no tick of the schedule as far as is known: each is counted from the end of the run before"
	NoTick                 = "it is no tick of the schedule"
	NoTickNextAt           = "it is no tick of the schedule: the next one is at %s"
	CalendarExcludes       = "a calendar of the trigger excludes it, up to %s"
	ClockMovesForward      = "%s, and the clock of %v is put forward by %v at %s"
	ClockMovesBack         = "%s, and the clock of %v is put back by %v at %s"
)

// Lint findings about schedules.
const (
	LintTicksUnavailable = "its ticks could not be looked at: %s"
	LintUndeclared       = "it is no longer declared: DeleteSchedule, or scheduler.WithPrune()"
	LintMissingUpstream  = "it waits for schedule %q, which does not exist"
	LintBadTrigger       = "its trigger cannot be evaluated: %s"
	LintNoTicks          = "it has no tick any more: its trigger, its calendars or its number of runs leave none"
	LintSkipping         = "it %s"
	SkippedInARow        = "has skipped %d ticks in a row: run %v has not ended since %s; set scheduler.Timeout if it should have"
	LintCatchUpStorm     = "after an outage of a day, %d ticks or more are caught up at once: set a Pace"
	LintOverlap          = "%s, and ticks are only %v apart: %s"
	LintJitter           = "a run starts up to %v after its tick"
	LintDuration         = "a run took %v lately"
	LintOverlapSkips     = "ticks will be skipped or merged"
	LintOverlapAllows    = "runs will be beside each other"
	LintOverlapQueues    = "ticks will wait, and be skipped"
	LintOverlapCancels   = "runs will be canceled"
	LintHotMinute        = "%d schedules start in the minute of %s, and many in %d minutes of the week: H or Jitter spreads them"
)
