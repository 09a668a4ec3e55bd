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
	TickQueuedOldTrigger   = "the schedule's trigger has changed since that time; if a tick was due then under the old trigger, it is still queued"
	TickQueued             = "tick is queued"
	ScheduleCreatedLater   = "the schedule did not exist yet: it was created at %s"
	MaxRunsReached         = "the schedule reached its run limit of %d"
	TickDueNow             = "tick is due and about to be processed"
	NoIntervalTick         = "no tick is scheduled at this time: this is an interval schedule, so the time of each tick depends on the previous one"
	TickUnknown            = "no tick is recorded for the requested time: either the schedule had a different trigger then, or the record is no longer retained"
	TickNotRetained        = "the tick's outcome is no longer retained"
	CatchUpAtLimit         = "catch-up is on hold because the schedule has %d unfinished runs; it continues when there are %d or fewer"
	RunUnfinished          = "run %v has not finished"
	CatchUpPaced           = "catch-up and backfill runs are limited to one start per %v (next in %v)"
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

// The edit, deletion or calendar that removed a tick, and days without ticks.
const (
	TickRemovedByEdit     = "an edit of the trigger removed this tick"
	TickAddedLater        = "this time had already passed when the trigger was changed to include it"
	NamedCalendarExcludes = "this time is excluded by calendar %q until %s"
	CalendarChangedSince  = "no tick is recorded: either calendar %q excluded this time before it was changed, or the record is no longer retained"
	VersionSavedBy        = "%q saved version %d at %s"
	VersionSavedAt        = "version %d was saved at %s"
	CalendarChangedBy     = "%q last changed the calendar at %s"
	CalendarChangedAt     = "the calendar was last changed at %s"
	ScheduleDeletedBy     = "the schedule was deleted by %q at %s"
	NoTickOnDay           = "no tick on this day"
	NoTickOnDayNextAt     = "no tick on this day: the next one is at %s"
)

// Lint findings about schedules.
const (
	LintTicksUnavailable = "cannot compute upcoming ticks: %s"
	LintCalendarWorkdays = "an excluded holiday calendar seems to also list weekend days that are workdays, so they are excluded too: to fire on those days, filter them out with ICSFilter.Skip and add them with WorkingDays"
	LintCalendarEnded    = "a calendar has no events after %s, so later holidays are ignored: import a newer iCalendar file, or remove it"
	LintCalendarOutdated = "a calendar imported by an older scheduler version still excludes the original times of moved or canceled events: import its iCalendar file again"
	LintUndeclared       = "schedule is no longer declared by the application: delete it, or set prune: true in a schedule file (in Go, WithPrune)"
	LintMissingUpstream  = "depends on schedule %q, which does not exist"
	LintFromIgnored      = "step %q gets nothing from step %q, because task %q reads no field of that result: to only order the steps, use needs instead of from"
	LintTaskLost         = "the application no longer has a handler for task %q"
	LintTaskPerhapsLost  = "task %q may have lost its handler, unless it belongs to another program"
	LintPendingRuns      = "pending runs (at least %d, such as %s): %s"
	LintMoreCauses       = "task %q has more problems than those listed"
	LintBadTrigger       = "cannot evaluate the trigger: %s"
	LintRejected         = "this schedule definition would be rejected: %s"
	LintEditionsMixed    = "process %q has had edition %d for over an hour, but %d of its application's processes lack it, such as %q; give all of them the same WithEdition"
	LintOldGeneration    = "this schedule definition would be ignored: it is from release %d of app %q, but the newer release %d has already defined the schedule (compare their generation numbers)"
	LintUnchanged        = "this definition would be ignored because the schedule was edited after it was applied: version %d stays active until you change the definition"
	LintKeptOptions      = "no process declares task %q with the %s that some schedules have kept (%d, such as %q). Unless their workers are only stopped, set them again from your application, or unset those options"
	LintTaskVaries       = "the processes of task %q differ in %s, and some schedules were set without a value (%d, such as %q). Set each again with the value that it needs"
	LintTaskOptions      = "task %q differs in %s from schedules that keep a copy of its earlier options (%d, such as %q). To make one follow the task, set it again from your application, or unset those options"
	LintNoTicks          = "the schedule will not fire again: check its trigger, calendars and maximum number of runs"
	SkippedInARow        = "schedule %q has skipped %d ticks in a row: run %v from %s is still unfinished (set a timeout to limit its duration)"
	LintCatchUpStorm     = "a one-day outage would start at least %d catch-up runs at once: set a catch-up pace to space them out"
	LintJitter           = "jitter delays runs by up to %v"
	LintDuration         = "a recent run took %v"
	LintOverlapSkips     = "%s, but ticks are only %v apart: if the previous run has not finished, the next tick is skipped or merged into it"
	LintOverlapAllows    = "%s, but ticks are only %v apart: runs of this schedule will overlap"
	LintOverlapQueues    = "%s, but the schedule fires again after only %v: new runs will wait behind the unfinished run, and be skipped once too many are waiting"
	LintOverlapCancels   = "%s, but ticks are only %v apart: a new tick will cancel the previous run if it is still running"
	LintHotMinute        = "%d schedules start in the same minute at %s (busy minutes in the next 7 days, including this one: %d): spread them out with Jitter, or with H (a hashed value) in the cron minute field"
)

// Changes of a schedule or calendar that have not taken effect.
const (
	ScheduleHasOlderRun = "schedule %q is blocked by run %v, which still has an earlier task, input or options: cancel the run, or correct its options with escapement runs change"
	LintPauseIgnored    = "the schedule is declared as paused but is active, because that applies only to a new schedule: pause it with escapement schedules pause, or adopt edition 2027"
	LintResumeIgnored   = "the schedule is no longer declared as paused, but stays paused: resume it with escapement schedules resume, or adopt edition 2027"
	LintCalendarIgnored = "the change of calendar %q is ignored, because WithCalendar does not modify an existing calendar: adopt edition 2027, or call SetCalendar after Start"
)
