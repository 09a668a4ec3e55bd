package message

// Display text for persisted tick reasons.
const (
	TickBackfilledAfter  = "it was backfilled; it was %s before: %s"
	TickBackfilledWas    = "it was backfilled; it was %s before"
	TickBackfilled       = "it was backfilled"
	TickCaughtUp         = "it was made up"
	TickWasQueued        = "it waited for an earlier run"
	TickReplacedRun      = "it took the place of an earlier run"
	TickRunIDInUse       = "its run ID is in use"
	TickExpired          = "it had expired before it could start"
	TickTooOld           = "it was older than the schedule allows"
	TickBacklogFull      = "too many ticks wait to be made up"
	TickCatchUpLimit     = "more ticks were missed than the schedule makes up"
	TickOverlapQueueFull = "an earlier run has not ended, and the queue of %s is full"
	TickOverlapped       = "an earlier run has not ended"
	TickRunLimit         = "the schedule had made its last run"
	TickTriggerTimeout   = "the trigger had given no answer"
	MergedRetryLater     = "the run of %s tries again when its handler has asked for"
	MergedUndecodable    = "the run of %s waits for a worker that can read its input"
	MergedRetryNow       = "the run of %s tries again now"
	MergedNotStarted     = "the run of %s has not started yet"
)

// Display text for persisted run errors and canary outcomes.
const (
	SignalTimedOut     = "signal %s did not come in time"
	ParentFinished     = "its run has ended"
	ParentReturned     = "its run's handler has returned without it"
	ReplacedByLaterRun = "a later run of its schedule took its place"
	DeletedWhileQueued = "the schedule was deleted before its turn came"
	TotalTimeoutWith   = "the time for all its attempts and steps is over: %s"
	TotalTimeout       = "the time for all its attempts and steps is over"
	WorkerLost         = "%s: nobody knows how far it came; RetryNow runs it again, if that is safe"
	CanaryRedeclared   = "reverted: what is in force was declared"
)

// Persisted strings that are displayed as stored. They are listed for
// translation only.
const (
	ScheduleWasPaused  = "the schedule was paused"
	ScheduleWasDeleted = "the schedule was deleted"
	TriggerChanged     = "the trigger was changed"
	SchedulerWasDown   = "the scheduler was not running"
	CanaryReverted     = "reverted: %d of %d runs failed or took too long"
	CanaryPromoted     = "promoted after %d runs"
)

// displayForms maps persisted strings to their display text. The first match
// wins. The stored side is replicated data and must never change.
var displayForms = []struct{ stored, display string }{
	{"it was backfilled; it was %s before: %s", TickBackfilledAfter},
	{"it was backfilled; it was %s before", TickBackfilledWas},
	{"it was backfilled", TickBackfilled},
	{"it was made up", TickCaughtUp},
	{"it waited for an earlier run", TickWasQueued},
	{"it took the place of an earlier run", TickReplacedRun},
	{"its run ID is in use", TickRunIDInUse},
	{"it had expired before it could start", TickExpired},
	{"it was older than the schedule allows", TickTooOld},
	{"too many ticks wait to be made up", TickBacklogFull},
	{"more ticks were missed than the schedule makes up", TickCatchUpLimit},
	{"an earlier run has not ended, and the queue of %s is full", TickOverlapQueueFull},
	{"an earlier run has not ended", TickOverlapped},
	{"the schedule had made its last run", TickRunLimit},
	{"the trigger had given no answer", TickTriggerTimeout},
	{"the run of %s tries again when its handler has asked for", MergedRetryLater},
	{"the run of %s waits for a worker that can read its input", MergedUndecodable},
	{"the run of %s tries again now", MergedRetryNow},
	{"the run of %s has not started yet", MergedNotStarted},
	{"signal %s did not come in time", SignalTimedOut},
	{"its run has ended", ParentFinished},
	{"its run's handler has returned without it", ParentReturned},
	{"a later run of its schedule took its place", ReplacedByLaterRun},
	{"the schedule was deleted before its turn came", DeletedWhileQueued},
	{"the time for all its attempts and steps is over: %s", TotalTimeoutWith},
	{"the time for all its attempts and steps is over", TotalTimeout},
	{"%s: nobody knows how far it came; RetryNow runs it again, if that is safe", WorkerLost},
	{"reverted: what is in force was declared", CanaryRedeclared},

	// These only wrap another persisted string.
	{"canceled: %s", "canceled: %s"},
	{"skipped: %s", "skipped: %s"},
	{"step %s: %s", "step %s: %s"},
}
