package message

// Messages that tell users why a schedule's tick ran or did not run.
const (
	TickBackfilledAfter  = "backfilled, originally %s: %s"
	TickBackfilledWas    = "backfilled, originally %v"
	TickBackfilled       = "backfilled"
	TickCaughtUp         = "catch-up for a missed tick"
	TickWasQueued        = "queued behind an earlier run"
	TickReplacedRun      = "replaced an earlier run"
	TickRunIDInUse       = "the run ID is already in use"
	TickExpired          = "the run expired before it could start"
	TickTooOld           = "the tick was older than the maximum catch-up age"
	TickBacklogFull      = "too many catch-up ticks are pending"
	TickCatchUpLimit     = "more ticks were missed than the catch-up policy allows"
	TickOverlapQueueFull = "an earlier run had not finished, and the overlap queue (size %s) was full"
	TickOverlapped       = "an earlier run had not finished"
	TickQuotaFull        = "%s has %s pending runs, the limit is %s"
	TickRunLimit         = "the schedule had reached its run limit"
	TickTriggerTimeout   = "the trigger did not respond"
	MergedRetryLater     = "the run scheduled for %s will retry at the time its handler requested"
	MergedUndecodable    = "the run scheduled for %s was waiting for a worker that can decode its input"
	MergedRetryNow       = "the run scheduled for %s was retried instead"
	MergedNotStarted     = "the run scheduled for %s had not started yet"
)

// Display text for persisted run errors and canary outcomes.
const (
	SignalTimedOut     = "timed out waiting for signal %s"
	ParentFinished     = "the parent run finished"
	ParentReturned     = "the parent handler returned without waiting for this step"
	WaitAbandoned      = "the workflow stopped waiting for this step"
	ReplacedByLaterRun = "replaced by a later run of the same schedule"
	DeletedWhileQueued = "the schedule was deleted while the run was queued"
	TotalTimeoutWith   = "total timeout exceeded: %s"
	TotalTimeout       = "total timeout exceeded"
	WorkerLost         = "%s: the attempt may have partly run (retry it if repeating it is safe)"
	CanaryRedeclared   = "reverted: the schedule's declaration was changed back to the active version"
)

// These messages are shown to users exactly as they are stored. The code that stores
// them has its own copies; the ones here exist only for translation to other languages.
const (
	ScheduleWasPaused  = "the schedule was paused"
	ScheduleWasDeleted = "the schedule was deleted"
	TriggerChanged     = "the trigger was changed"
	SchedulerWasDown   = "the scheduler was not running"
	MovedByEdit        = "an edit moved it into the past"
	DayHadTick         = "its day already had a tick"
	WeekHadTick        = "its week already had a tick"
	MonthHadTick       = "its month already had a tick"
	CanaryReverted     = "reverted: %d of %d runs failed or took too long"
	CanaryRetried      = "reverted: %d attempts failed or took too long"
	VersionReverted    = "its version of the schedule was reverted"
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
	{"%s has %s runs waiting, and may have %s", TickQuotaFull},
	{"the schedule had made its last run", TickRunLimit},
	{"the trigger had given no answer", TickTriggerTimeout},
	{"the run of %s tries again when its handler has asked for", MergedRetryLater},
	{"the run of %s waits for a worker that can read its input", MergedUndecodable},
	{"the run of %s tries again now", MergedRetryNow},
	{"the run of %s has not started yet", MergedNotStarted},
	{"signal %s did not come in time", SignalTimedOut},
	{"the handler no longer waits for it", WaitAbandoned},
	{"its run has ended", ParentFinished},
	{"its run's handler has returned without it", ParentReturned},
	{"a later run of its schedule took its place", ReplacedByLaterRun},
	{"the schedule was deleted before it began", DeletedWhileQueued},
	{"the schedule was deleted before its turn came", DeletedWhileQueued},
	{"the time for all its attempts and steps is over: %s", TotalTimeoutWith},
	{"the time for all its attempts and steps is over", TotalTimeout},
	{"%s: nobody knows how far it came; RetryNow runs it again, if that is safe", WorkerLost},
	{"reverted: what is in force was declared", CanaryRedeclared},

	// These only wrap another persisted string.
	{"%s; step %s: %s", "%s; step %s: %s"},
	{"canceled: %s", "canceled: %s"},
	{"skipped: %s", "skipped: %s"},
	{"step %s: %s", "step %s: %s"},
}
