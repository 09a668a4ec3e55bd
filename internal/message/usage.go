package message

// Warnings about options.
const (
	LintOptionReplaced   = "%v is passed more than once, so only the last one takes effect: remove one, or combine them"
	LintAttemptsRaised   = "a Backoff without Attempts raises the attempts of task %q from %d to %d: set Attempts too"
	LintRunsKeptForever  = "WithRetention replaces all default limits, so successful runs are never deleted: set MaxAge, MaxRuns or MaxBytes"
	LintTicksKeptForever = "WithRetention replaces all default limits, so the tick history is never deleted: set MaxAge, MaxTicks or MaxBytes"
)

// UsageEditionRemedy ends each warning that the edition turns into an error.
const UsageEditionRemedy = "; edition 2027 refuses this mistake"

// Warnings about values that change when they are stored. The last argument is a loss.
const (
	LintSharedDataDir     = "data directory %s is on a network or shared file system (%s), whose locks may not exclude a second process; use a local disk or a named volume"
	LintInputChanged      = "the input of task %q changes when it is stored: %s"
	LintResultChanged     = "the result of task %q changes when it is stored: %s"
	LintStepChanged       = "a step of task %q returns another value on replay: %s"
	LintCheckpointChanged = "the checkpoint of task %q changes when it is stored: %s"
	LintMessageChanged    = "the value of signal or update %q changes when it is stored: %s"
	LintReplyChanged      = "the reply to update %q changes when it is stored: %s"
	LintItemChanged       = "an item of stream %q changes when it is stored: %s"
)

// Losses, with their remedies. The first argument is a field or a type.
const (
	LossUnexported  = `field %s is unexported, so it is dropped: export it, or tag it json:"-" if it is not needed`
	LossRetyped     = "an interface in %s holds %s, which is decoded as %s: use a concrete type"
	LossInterface   = "an interface in %s has methods, so it cannot be decoded: use a concrete type, or protojson for a protobuf oneof"
	LossInvalidUTF8 = "text in %s is not valid UTF-8: use []byte"
	LossDiffers     = "the content of %s is decoded as another value: give it a unique JSON name, and check any MarshalJSON and UnmarshalJSON methods, including embedded ones"
	LossUndecodable = "the JSON of %s cannot be decoded: give its type matching MarshalJSON and UnmarshalJSON methods"
)

// Warnings about calls that had an effect which the application probably did not intend.
const (
	UsageDelaySkipped     = "RetryMany without States started a delayed run of task %q early: adopt edition 2027, or set States or Retrying; list Scheduled only to start delayed runs"
	UsageOnlySteps        = "a bulk retry retried nothing, because the failed runs of task %q that it matched are steps: retry their workflows, or run a step again if its workflow cannot be retried"
	UsageExpiresEarly     = "a run of task %q expires before it is due, because ExpireAfter (expire_after) counts from the enqueue: add the delay to it"
	UsageEnqueueReplayed  = "a replay of workflow %q enqueues task %q again: enqueue it with Task.Start"
	UsageStepDeferred     = "workflow %q declares a step in a deferred call, which is dropped when the handler exits to be replayed, and never runs if the workflow is canceled meanwhile: use Finally"
	UsageWaitDeadline     = "workflow %q waits under a context deadline that is over a minute away, which keeps its handler in memory and which every replay restarts: race a Timer with WaitAny"
	UsageWaitDeadlocked   = "a handler of task %q is deadlocked, because the run that it waits for needs a permit or key that waiting handlers hold: enqueue that run in another queue, or use a workflow step; with WithEdition(2027), such a wait returns an error"
	UsageKeyOfOther       = "a run of task %q was not enqueued, because another tenant holds its unique key: set UniquePerTenant (unique_per_tenant), or enqueue shared work for a single tenant"
	UsageKeysRescoped     = "task %q now has UniquePerTenant (unique_per_tenant), so the keys that its runs held before no longer reject duplicates: do not enqueue that work again until those keys are free, or skip what Find returns"
	UsageCancelIncomplete = "runs of task %q still match after a bulk cancel, because they were enqueued during it, as when jobs enqueue their successors: pause their queue, tenant or schedule, wait for the running ones to end, and cancel again"
	UsageKeyMoved         = "moving runs of task %q from queue %q to %q lets them overlap an active run with the same key, because key limits apply per queue: pause the new queue until that run has ended"
	UsageQueueMisspelled  = "task %q uses the undeclared queue %q, so the settings of queue %q do not apply: correct the name, or declare both queues"
	UsageZeroDelay        = "a run of task %q used up its attempts without waiting, because its handler asked for a retry with no delay (RetryAfter): if the delay is missing or in the past, return a plain error or a positive delay"
	UsageRetriesPileUp    = "schedule %q allows overlap, and starts more runs while %d or more are being retried: limit its runs to one attempt, or set its overlap policy to skip"
)

// Warnings about calls that leave a schedule or its period as they are.
const (
	UsageStillActive         = "schedule %q was set as paused but stays active, because Paused (paused) applies only to a new schedule: pause it with PauseSchedule, a client's Pause or escapement schedules pause"
	UsageRetryRepeatsPeriod  = "a retried run of schedule %q shares its period with another run, so a handler that uses Since or Period processes it twice: for such a handler, cancel the retry and leave a failed period to the next run, or start that with RunNow"
	UsageResolveLeavesPeriod = "the period of a resolved run of schedule %q also belongs to its next successful run, because Resolve does not advance Since: if its handler uses Since or Period and the work is done, pause the schedule until the handler skips that work, and check whether a later run has repeated it"
)
