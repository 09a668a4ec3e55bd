package message

// Reasons why a pending run cannot start.
const (
	QueuePaused        = "queue %q is paused"
	BreakerTripped     = "circuit breaker of queue %q tripped after %d of %d attempts failed: next probe run in %v"
	QueueOnHold        = "queue %q is on hold because an attempt returned RetryAfter: next probe run in %v"
	KeyOnHold          = "key %q in queue %q is on hold because an attempt returned RetryAfter: next probe run in %v"
	TenantPaused       = "tenant %q is paused"
	TenantAtLimit      = "tenant %q is at its concurrency limit of %d (%d running)"
	TenantAtQuota      = "tenant %q uses %d of its quota of %d %s, and the run needs %d"
	QuotaReserved      = "%d of the quota is reserved for run %v"
	RunExceedsQuota    = "the run uses %d %s, but the quota of tenant %q allows a run at most %d"
	QueueAtLimit       = "queue %q is at its concurrency limit of %d (%d running)"
	ResumingAhead      = "runs that already started and are waiting to resume (%d) take priority over new runs"
	LockHeld           = "lock %q is held by run %v"
	KeyHeld            = "concurrency key %q in queue %q is at its limit of %d (held by run %v)"
	KeyAtLimit         = "key %q in queue %q is at its concurrency limit of %d"
	KeyBreakerTripped  = "circuit breaker for concurrency key %q in queue %q tripped after %d of %d attempts failed: next probe run in %v"
	QueueAtMaxActive   = "queue %q is at its limit of %d active runs, including waiting workflows and retries"
	KeyAtMaxActive     = "key %q in queue %q is at its limit of %d started but unfinished runs (KeyMaxActive), including waiting workflows and retries"
	KeyOrdered         = "key %q in ordered queue %q is waiting for run %v to finish"
	RunCosts           = "the run consumes %d rate limit tokens"
	TenantRateLimited  = "tenant %q is rate limited to %s"
	QueueRateLimited   = "queue %q is rate limited to %s"
	KeyRateLimited     = "concurrency key %q in queue %q is rate limited to %s"
	RateAndNextStart   = "%d per %v (next start in %v)"
	AwaitingClockSync  = "run appears due, but is waiting up to two minutes for the system clock to synchronize after the restart"
	WaitAwaitsClock    = "the wait appears to be over, but is on hold until the system clock is verified after the restart (automatic, for no longer than the outage)"
	ExpiryUnverified   = "run may have expired while the scheduler was down, so it is on hold until the system clock is verified (automatic, usually within ten minutes)"
	NoHandler          = "no live worker has a handler for task %q"
	LockRequesterLost  = "the process that requested the lock is unreachable"
	NoMatchingWorker   = "no live worker for this task has the labels or resources that the run requires: %s"
	ResourceTooLarge   = "run requires %d of resource %s, but no live worker for this task has more than %d"
	ResourcesBusy      = "run requires %s, but no worker for task %q has that much available"
	NotDue             = "run is not due yet"
	NoWorkerAccepting  = "no worker for task %q is accepting runs"
	OnlySlotBusy       = "the only slot for task %q is in use; raise the workers' concurrency"
	AllSlotsBusy       = "all %d slots for task %q are in use; raise the workers' concurrency"
	TaskUsesSlots      = "task %q of queue %q is using %d of the %d slots for task %q"
	TaskUsesLimit      = "task %q of queue %q is using %d of that limit"
	TenantUsesOnlySlot = "tenant %q is using the only worker slot for task %q; raise the workers' concurrency to run more at once"
	TenantUsesAllSlots = "tenant %q is using all %d slots for task %q; limit its concurrency to leave capacity for other tenants"
)

// Reasons why a run does not overtake the work that holds the slots, and remedies.
const (
	OvertakingOff         = "overtaking is turned off"
	RefusedRunKeepsOrder  = "a run that asked for a delay does not overtake in a queue with OnRetryAfter"
	RunNeverOvertakes     = "a run that uses resources or is suspected of a crash does not overtake"
	TenantKeepsOrder      = "nothing overtakes under a tenant's rate limit"
	TooFewSlotsToOvertake = "nothing overtakes on fewer than four slots"
	QueueKeepsOrder       = "the queue's settings keep its runs in order (%s)"
	LimitKeepsOrder       = "the queue's Limit of %d keeps its runs in order, because nothing overtakes under a limit below four"
	LimitShareKeepsOrder  = "nothing overtakes while other tenants leave fewer than four of the queue's Limit of %d"
	QuarterFull           = "the quarter on which runs may overtake is in use"
	LineKeepsOrder        = "runs of one queue and priority start in order, so give urgent work a higher priority or another queue"
	BehindLowerPriority   = "older runs of a lower priority get most or all starts, unless you give them a long StartWithin"
	DeferBulkWork         = "give the bulk work a long StartWithin, or its own queue with a limit"
	LimitHolder           = "give it a timeout or a queue with a limit, or raise the workers' concurrency"
	RaiseConcurrency      = "raise the workers' concurrency to finish sooner"
)

// Reasons why a run waits while the cause of repeated crashes is sought.
const (
	TaskHeld            = "task %q is held because its runs keep crashing their process: next probe run in %v; resume queue %q to release it"
	TaskProbing         = "runs of task %q were lost repeatedly, so the task is quarantined to test whether it is the cause: next run in %v"
	RunQuarantined      = "run lost its worker repeatedly, and is quarantined until %s to test whether it is the cause; RetryNow ends the pause"
	SuspectAwaitsWorker = "run is suspected of crashing its process, and is waiting for a worker without other suspects or single-attempt runs"
	FragileAwaitsTrial  = "run would fail with its process, so it waits up to 30 seconds while a run that may crash that process is tested"
)

// Reasons why a run cannot start, without details that would expose other tenants' runs.
const (
	RedactedBreaker     = "the queue's circuit breaker has tripped"
	RedactedQueueLimit  = "the queue is at its concurrency limit"
	RedactedMaxActive   = "the queue is at its limit of active runs"
	RedactedTenantLimit = "the tenant is at its concurrency limit"
	RedactedTenantQuota = "the run does not fit the resource quota of its tenant"
	RedactedWorkersBusy = "all workers are busy"
	RedactedIsolation   = "the run is waiting while the cause of repeated crashes is isolated"
)

// Status of a pending or running run.
const (
	RunAssigned            = "run is assigned to a worker and will start when due"
	AwaitingRetry          = "waiting to retry after error: %s"
	AskedForDelay          = "the last attempt asked for a delay of %v with RetryAfter"
	BeyondMaxBackoff       = "the maximum backoff of %v does not limit that delay"
	InheritedDelay         = "waiting for the delay that a server asked of the run that this one replaced"
	AwaitingCompatibleCode = "waiting for a worker with compatible code: %s"
	RunAboutToStart        = "run is about to start"
	RunChangingState       = "run just changed state: check again for its current status"
	RunPaused              = "run is paused until it is resumed"
	MovedForCPU            = "moved off worker %q, which was low on CPU"
	MovedForMemory         = "moved off worker %q, which was low on memory"
	MovedForLoad           = "moved off worker %q, which was overloaded"
	RunPausedWhileRunning  = "run is paused, so no new steps or attempts will start"
	ParentPaused           = "parent run %v is paused"
	PausedOnFailure        = "run failed and is paused before its cleanup: %s"
	PausedUntil            = "retry it before %s, or cancel it to start the cleanup now"
	PauseExtended          = "the cleanup is postponed until it is resumed"
	ParentPausedOnFailure  = "parent run %v failed and is paused before its cleanup"
	ChildPausedOnFailure   = "child workflow %q (%v) failed and is paused before its cleanup"
	NextInSchedule         = "run is next in its schedule and about to start"
	HandlerStopping        = "run %v was canceled or timed out, but its handler has not returned"
	BehindScheduleRun      = "waiting for run %v of the same schedule to finish"
	PermitReleased         = "handler is waiting, so it does not count against concurrency limits in queue %q"
	ResumeAwaitsQueue      = "waiting to resume: queue %q is at its concurrency limit of %d (%d running)"
	ResumeAwaitsTenant     = "waiting to resume: tenant %q is at its concurrency limit of %d (%d running)"
	ResumeAwaitsKey        = "waiting to resume: concurrency key %q in queue %q is held by another run"
	AboutToResume          = "handler is about to resume"
	AttemptRunning         = "attempt %d is running"
	AttemptRunningSince    = "attempt %d has been running since %v"
	WithProgress           = "%s, %.0f%% done"
	WithProgressNote       = "%s, %.0f%% done: %s"
)

// Status of a workflow or one of its steps.
const (
	StepsProgress       = "%d of %d steps finished, waiting for %q"
	StepRetrying        = "retrying %q after attempt %d: %s"
	HandlerReturned     = "handler returned, and the run will finish after %s"
	Compensating        = "compensation in progress: %s"
	FinishesAfter       = "run will finish after %s"
	WaitingFor          = "waiting for %s"
	WaitingForSignal    = "waiting for signal %q"
	SignalReceived      = "signal received from %s, but the step is still waiting for %s"
	Sleeping            = "sleeping until the timer fires"
	StepDeferred        = "step is deferred until the end of its workflow"
	StepHeld            = "step was canceled with its branch, and resumes unless the retry of its workflow cancels that branch again"
	DependsOn           = "step depends on %s"
	UnreadSignal        = "signal %q was received, but no step is waiting for it"
	NamedStep           = "step %q"
	NamedIndependentRun = "independent run %v"
	NamedSignal         = "signal %q"
	OtherSteps          = "other steps"
	AndMore             = "%s and %d more"
)

// Outcome of a finished run.
const (
	RunSucceeded    = "run succeeded"
	RunFailed       = "run failed"
	RunCanceled     = "run was canceled"
	RunExpired      = "run expired before it started"
	RunSkipped      = "run was skipped"
	AlreadyFinished = "run already finished (%v)"
)

// Messages that report how a run ended, with its error or who canceled it. These
// constants exist only so that the console can recognize and translate the text.
const (
	RunFailedWith     = "run failed: %s"
	RunCanceledWith   = "run was canceled: %s"
	RunCanceledBy     = "run was canceled by %s"
	RunCanceledByWith = "run was canceled by %s: %s"
	RunSkippedWith    = "run was skipped: %s"
	StepFailedWith    = "step %q failed: %s"
)

// Warnings about a name in the filter of a listing.
const (
	FilterUnknownTenant   = "no tenant named %q is known, so check the spelling"
	FilterUnknownTask     = "no task named %q is known, so check the spelling"
	FilterUnknownQueue    = "no queue named %q is known, so check the spelling"
	FilterUnknownWorker   = "no worker named %q is known, so check the spelling"
	FilterUnknownSchedule = "no schedule named %q is known, so check the spelling"
	WorkerNotConnected    = "no worker named %q is connected, so check the spelling"
)
