package message

// Reasons why a gate blocks a pending run.
const (
	QueuePaused        = "queue %q is paused"
	BreakerTripped     = "queue %q is closed, since %d of %d attempts have failed: one run starts in %v"
	TenantPaused       = "tenant %q is paused"
	TenantAtLimit      = "tenant %q runs %d at a time and %d are running"
	QueueAtLimit       = "queue %q runs %d at a time and %d are running"
	ResumingAhead      = "%d that have waited for other runs go on before it"
	LockHeld           = "another one has lock %q: run %v"
	KeyHeld            = "key %q of queue %q runs %d at a time, and run %v has it"
	KeyAtLimit         = "key %q of queue %q runs %d at a time and as many are running"
	TenantRateLimited  = "tenant %q starts %s"
	QueueRateLimited   = "queue %q starts %s"
	KeyRateLimited     = "key %q of queue %q starts %s"
	RateAndNextStart   = "%d in %v, and the next one in %v"
	ExpiryUnverified   = "it has expired if this machine's clock is right, which is not known yet since the start: until then it neither starts nor expires"
	NoHandler          = "no live worker has a handler for task %q"
	LockRequesterLost  = "the process that asks for the lock is out of contact"
	NoMatchingWorker   = "no live worker with its handler has %s"
	ResourceTooLarge   = "it needs %d %s, and no live worker with its handler has more than %d"
	ResourcesBusy      = "it needs %s, and no worker with a handler for task %q has so much free"
	NotDue             = "it is not due yet"
	NoWorkerAccepting  = "no worker with a handler for task %q takes runs now"
	OnlySlotBusy       = "the one slot for task %q is in use; raise WithConcurrency"
	AllSlotsBusy       = "all %d slots for task %q are in use; raise WithConcurrency"
	TenantUsesOnlySlot = "tenant %q has the one slot for task %q; raise WithConcurrency"
	TenantUsesAllSlots = "tenant %q has all %d slots for task %q; a limit of its runs leaves room for others"
)

// Gate reasons for console users who may not see other tenants' runs.
const (
	RedactedBreaker     = "its queue is closed for a while"
	RedactedQueueLimit  = "its queue has no room"
	RedactedTenantLimit = "its tenant has no room"
	RedactedWorkersBusy = "no worker has room"
)

// Status of a pending or running run.
const (
	RunAssigned            = "a worker has it and starts it when it is due"
	AwaitingRetry          = "it waits for its next attempt after: %s"
	AwaitingCompatibleCode = "it waits for code that fits it: %s"
	RunAboutToStart        = "nothing holds it, and it is about to start"
	RunChangingState       = "it is about to change"
	RunPaused              = "it is paused, and goes on after ResumeRun"
	RunPausedWhileRunning  = "it is paused, so nothing else of it starts"
	ParentPaused           = "run %v is paused, of which it is a step"
	NextInSchedule         = "its turn has come, and it is about to start"
	BehindScheduleRun      = "it waits for its turn: run %v of its schedule has not ended"
	PermitReleased         = "it waits, and has given its place in queue %q to others"
	ResumeAwaitsQueue      = "it has waited and goes on as soon as queue %q has room: it runs %d at a time and %d are running"
	ResumeAwaitsTenant     = "it has waited and goes on as soon as tenant %q has room: it runs %d at a time and %d are running"
	ResumeAwaitsKey        = "it has waited and goes on as soon as no other run of key %q is at work in queue %q"
	AboutToResume          = "it has waited, and is about to go on"
	AttemptRunning         = "a worker has attempt %d"
	AttemptRunningSince    = "attempt %d runs since %v"
	WithProgress           = "%s, %.0f %% done"
	WithProgressNote       = "%s, %.0f %% done: %s"
)

// Status of a workflow or one of its steps.
const (
	StepsProgress    = "%d of %d steps have ended, and %q has not"
	StepRetrying     = "%q is tried again after attempt %d: %s"
	HandlerReturned  = "its handler has returned, and it ends after %s"
	Compensating     = "what it has done is being undone by %s"
	FinishesAfter    = "it ends after %s"
	WaitingFor       = "it waits for %s"
	WaitingForSignal = "it waits for signal %q"
	SignalReceived   = "%s has answered it, and it needs %s"
	Sleeping         = "it waits until its time is over"
	StepDeferred     = "it runs at the end of its run"
	DependsOn        = "it needs %s"
	UnreadSignal     = "signal %q has come, which it has not asked for"
	NamedStep        = "step %q"
	NamedSignal      = "signal %q"
	OtherSteps       = "other steps"
	AndMore          = "%s and %d more"
)

// Outcome of a finished run.
const (
	RunSucceeded    = "it has succeeded"
	RunFailed       = "it has failed"
	RunCanceled     = "it was canceled"
	RunExpired      = "it expired before it started"
	RunSkipped      = "it was skipped"
	AlreadyFinished = "it has ended as %v"
)

// Outcomes as they read after Explain appends the run's stored error. They are
// listed for translation only.
const (
	RunFailedWith     = "it has failed: %s"
	RunCanceledWith   = "it was canceled: %s"
	RunCanceledBy     = "it was canceled by %s"
	RunCanceledByWith = "it was canceled by %s: %s"
	RunSkippedWith    = "it was skipped: %s"
	StepFailedWith    = "step %q failed: %s"
)
