package format

// Declare each change of format as a constant of type [Gate], whose value is the first level
// that no release has written. Describe the old and the new behavior in its comment.
//
// Level 10 is open. Level 9 is frozen, and a test in package store rejects new gates at a
// frozen level. If store.FormatLevel is frozen, first follow "Opening the next format level"
// in docs/releasing.md.

// AtMostOnceEffects records whether the side effects of an at-most-once run are known
// each time an attempt ends. Before, an attempt that timed out looked like one that
// returned an error, and a run canceled between attempts like one canceled during one.
const AtMostOnceEffects Gate = 3

// CheckpointProgress resets a run's crash and interruption counts only while its
// checkpoint differs from the one that the attempt began with. Before, every
// checkpoint reset them.
const CheckpointProgress Gate = 3

// CrashIsolation stores which runs and tasks are suspected of crashing their process, and
// charges a repeated crash only to a run that was apart from the other suspects. Before,
// every run in a lost process was charged.
const CrashIsolation Gate = 4

// Quarantine stores the history of lost processes, and lets the leader leave any loss
// uncharged or charge one to a waiting handler. Before, a run's first loss always counted.
const Quarantine Gate = 5

// Acquittal stores with which process a run or task was lost, and clears it if that process
// returns. Before, a network fault counted like a crash.
const Acquittal Gate = 6

// CrashEvidence stores the record that a process left of its death. Before, the leader saw
// only that the process was gone.
const CrashEvidence Gate = 5

// CanaryAttempts judges a schedule's canary on every attempt, including one that is still
// running, and lets a tick cancel the runs of a reverted version that block it. Before, only
// finished runs counted, and such a run blocked the schedule until its last retry.
const CanaryAttempts Gate = 4

// CanaryBlame keeps lost workers, backlogs and delayed reports from counting against a
// schedule's canary. Before, every lost attempt did, and every run that never started.
const CanaryBlame Gate = 5

// Moves stores that a run was moved off an overloaded worker. Before, no run was.
const Moves Gate = 5

// Sites adds the sessions whose leases never expire, and the copies of a hub's runs that a
// site executes. Before, a run could not leave its cluster.
const Sites Gate = 5

// SiteRestores records which at-most-once runs a site has, holds such runs at a restored hub,
// and lets a restored site rejoin. Before, restoring either side could repeat them.
const SiteRestores Gate = 6

// DebounceKeepsOrder gives a debounced follow-up run the position of its latest call in
// an ordered queue. Before, it joined at the back when its predecessor finished.
const DebounceKeepsOrder Gate = 3

// UndecodableKeepsOrder lets a run with unlimited attempts wait indefinitely for a
// worker that can decode its input, if it or an enclosing workflow holds an ordered
// key. Before, it failed after 25 decoding failures and the next run started.
const UndecodableKeepsOrder Gate = 3

// ConditionalQueueDeclaration makes a queue declaration that sets Declared apply only if
// the stored settings are still that declaration's, so that pruning cannot overwrite a
// concurrent change. Before, the field was ignored.
const ConditionalQueueDeclaration Gate = 3

// ConditionalQueueUpdate makes a change of a queue's or tenant's settings that sets Declared
// apply only if that is their current hash. Before, concurrent edits overwrote each other.
const ConditionalQueueUpdate Gate = 6

// QueueDeletion adds the command that deletes a queue's settings, and the queue itself if
// nothing uses it. Before, settings could only be replaced.
const QueueDeletion Gate = 3

// ResourceQuotas limits the worker resources of a tenant's runs, in total and per run.
// Before, only their number could be limited.
const ResourceQuotas Gate = 5

// NewLimitExemptsSteps exempts the pending steps of a queue's runs from Ordered,
// MaxActive and KeyMaxActive when the queue first gets one of those settings. Before,
// such steps stayed subject to them while their workflows held permits, and could deadlock.
const NewLimitExemptsSteps Gate = 3

// UnstartedKeepsExpiry keeps the start deadline of a run that its handler has not
// received. Before, undecodable input or a release with a delay, as for resources that
// are still in use, removed it.
const UnstartedKeepsExpiry Gate = 3

// PauseOnFailure allows the run option of that name, with which a failing workflow
// waits for a retry before its cleanup. Before, the cleanup always started at once.
const PauseOnFailure Gate = 3

// PauseAtFirstStep pauses a failing workflow whose only step was inline and failed.
// Before, it ended at once, because such a failure is not stored as a step.
const PauseAtFirstStep Gate = 4

// ChildDeadlines renews the total timeout of a strict child workflow on a retry if that
// child failed its parent or was paused on failure. Before, it was renewed if it had passed.
const ChildDeadlines Gate = 4

// RetentionClasses stores finished runs in separate history segments by outcome and by
// their Retain options, and keeps the steps of an unsuccessful workflow, at any depth,
// for as long as the workflow. Before, all runs of an hour expired together.
const RetentionClasses Gate = 3

// Erasure adds the commands that delete finished runs and that purge deleted data from
// every node's files, and records when data was deleted. Before, only retention deleted
// runs, and their data stayed in the Raft log until it was truncated by size.
const Erasure Gate = 3

// AuditRedaction lets a purge remove the values of filters, and of the signals to expired
// runs, from the audit log and the journal. Before, only a deletion removed signal values.
const AuditRedaction Gate = 4

// KeyOutcomes records which unsuccessful runs are still the latest of their unique or
// debounce key. Before, only the newer run's record showed that one was superseded.
const KeyOutcomes Gate = 4

// ChainLowestID records the lowest ID that a continue-as-new chain has generated. Before, the
// IDs of a finished chain addressed any later chain that began with the same ID.
const ChainLowestID Gate = 4

// FinishedChains records the last run of each finished continue-as-new chain while that run
// is retained. Before, the IDs of deleted runs addressed only an unfinished chain.
const FinishedChains Gate = 5

// ConcurrentWorkflows lets a workflow record that its handler has goroutines. Its steps
// then record their position when they finish, so that a replay can keep the goroutines
// in order. Before, such a handler could not be suspended safely.
const ConcurrentWorkflows Gate = 3

// ReleaseOrder lets a workflow with goroutines record the order in which its waits
// returned, or that it could not keep that order. Before, a replay inferred the order.
const ReleaseOrder Gate = 4

// SignalIndex stores the log index at which a signal arrived. Before, only the wall clock
// ordered signals of different names.
const SignalIndex Gate = 4

// StartingSignal marks the signal or request with which a run was started. Before,
// CallOrStart could not tell whether it was safe to start another run.
const StartingSignal Gate = 4

// PublishPosition stores where in its handler a workflow published its state. Before, a
// replay compared counts that included the calls of the inline steps that it skips.
const PublishPosition Gate = 4

// SkipReasonKeepsCause passes the original failure along a chain of skipped steps.
// Before, a step that depended on a skipped step named only that step.
const SkipReasonKeepsCause Gate = 3

// WorkflowMisuse lets a workflow record that a programming error failed its attempt
// or kept a step from running. Before, that looked like any other failure, or none.
const WorkflowMisuse Gate = 3

// StepRetryFacts stores with each workflow step what a retry of the workflow is planned
// from: its rerun options, the failures that preceded it, and whether it ended with its
// workflow. Before, only the handler had the options, and the rest was inferred.
const StepRetryFacts Gate = 3

// StepKeepsCheckpoint lets a step that a retry of its workflow resumes start from its
// last checkpoint. Before, it started without one.
const StepKeepsCheckpoint Gate = 3

// StrictRetry allows the run option of that name, with which a retry of a workflow
// repeats no step that succeeded, and continues the others with their deadlines.
const StrictRetry Gate = 3

// Resolve adds the command that records the result of an unsuccessful run by hand, and the
// run's mark of that. Before, only a handler could make a run succeed.
const Resolve Gate = 4

// ResolutionTurn stores the log index at which a step was resolved, which gives its success
// a new place in the order of its workflow's waits. Before, it took that of its failure.
const ResolutionTurn Gate = 5

// LateResults marks the leases that remote workers lose, and adds the command that replaces
// such an attempt with its real outcome. Before, that outcome was discarded.
const LateResults Gate = 5

// KeptResults stores a late result that cannot replace its attempt with the run, and lists
// it for operators. Before, it was discarded.
const KeptResults Gate = 6

// ExtendedLeases lets an attempt that cannot be repeated keep its lease for longer while its
// remote worker is silent. Before, all leases of a worker expired together.
const ExtendedLeases Gate = 6

// Updates adds signals that expect a reply, the steps that hold the replies, and a run's
// record of both. Before, a sender could only poll the run's published state.
const Updates Gate = 3

// SharedTrace allows the run option of that name, with which a run and its steps store
// their caller's trace context and baggage. Before, a run stored only a span to link to.
const SharedTrace Gate = 3

// SealedHistory lets a node move finished runs from state.db to files of their own, which
// its snapshots then include. Before, all history stayed in state.db, and earlier releases
// can install only such snapshots.
const SealedHistory Gate = 3

// UnconvertedSnapshots lets a snapshot hold runs and events that are still in the first
// release's layout. Before, a migration converted them all at once, and earlier releases
// can install only such snapshots.
const UnconvertedSnapshots Gate = 3

// IncrementalBackups lets a periodic backup be an index of parts that it shares with other
// backups. Before, each was a full copy, and earlier releases can read only those.
const IncrementalBackups Gate = 3

// TaskDefaults lets nodes and workers register their tasks' defaults, which then apply to
// runs enqueued by name on any node, and makes a run at-most-once when it is leased to a
// handler that was declared so. Before, only a node with the handler knew the defaults.
const TaskDefaults Gate = 3

// BootClock stores when the leader's machine booted, so that a restart within that boot
// measures its downtime. Before, only the wall clock did.
const BootClock Gate = 6

// SleepAcrossLeap ends a workflow's timer that became due during unverified downtime.
// Before, it waited like an expiry until the clock was verified.
const SleepAcrossLeap Gate = 6

// StoredTraceState lets a run without [SharedTrace] store its caller's tracestate. Before, a
// node could not parse such a run's trace context, and started a new trace.
const StoredTraceState Gate = 7

// SessionUpdates lets a node or worker change its tasks, and report a problem, while it
// keeps its leases. Before, only a new session could have other tasks.
const SessionUpdates Gate = 4

// SessionSlots lets a session update raise the session's slots. Before, that took a restart.
const SessionSlots Gate = 5

// ReturningSchedules restores a pruned schedule, with its state and next tick, if its
// application defines it again within an hour. Before, only its history continued.
const ReturningSchedules Gate = 5

// ScheduleUndo records who paused a schedule, and what a bulk pause or deletion changed, so
// that it can be undone. Before, only the audit log had the author, and no list of schedules.
const ScheduleUndo Gate = 7

// RemovalAuthors records who deleted a schedule or last changed a calendar, which explains a
// missing tick. Before, only the audit log had the author.
const RemovalAuthors Gate = 7

// FreshPeriods starts the first period of a schedule that is set again as for a new one, if
// it was deleted over an hour ago or purged. Before, the period began at its last success.
const FreshPeriods Gate = 7

// JitterKeepsTicks keeps a schedule's armed and queued ticks when only its jitter changes.
// Before, that counted as a new trigger, which restarted an interval.
const JitterKeepsTicks Gate = 7

// LateTimes arms a listed time that passed just before its trigger was set. Before, it never ran.
const LateTimes Gate = 7

// DayOrLast allows the cron syntax nL in the day of the month. Before, a node could not parse it.
const DayOrLast Gate = 7

// SignalKinds stores with a signal wait whether its type is an approval. Before, that field
// of a step was ignored.
const SignalKinds Gate = 7

// RemoteAuthors lets the author of a routine call have an address. Before, any address
// marked the call as an operator's.
const RemoteAuthors Gate = 7

// ManagedSchedules lets a command require that a schedule is undeclared and unchanged, and a
// purge erase the versions of deleted schedules. Before, only retention removed those.
const ManagedSchedules Gate = 6

// CommandInfo stores the descriptions and parameters of commands with their defaults, and
// reloads in the audit log. Before, only the process with the handler had them.
const CommandInfo Gate = 6

// HandlerInfo stores the input fields that a task's current and earlier handlers read, and
// whether nodes or workers handle it. Before, a release could not be compared with the last.
const HandlerInfo Gate = 7

// NullableFields stores which input fields of a handler tell null from zero. Before, a check
// could not see that a field had been a pointer.
const NullableFields Gate = 8

// SessionEditions stores the edition of each process, for the console and Lint. Before, there
// were no editions.
const SessionEditions Gate = 10

// Objectives stores a task's objective with its defaults, the outcomes of its runs, and when each
// was first due. Before, tasks had no objectives.
const Objectives Gate = 10

// StoppingHandlers lets a session ask that its canceled handlers count toward limits and overlap
// policies until they return. Before, they stopped counting with their leases.
const StoppingHandlers Gate = 10

// StoppingHandlerSpace is the record namespace of those handlers.
const StoppingHandlerSpace = "\x01stopping-handlers"

// ExclusiveRetries makes the retry of an exclusive run, or of the workflow of an exclusive step,
// wait for the canceled handler. Before, it started at once.
const ExclusiveRetries Gate = 10

// EndingRefusesRetry rejects the retry of an unfinished run that is ending as canceled or failed,
// unless it skips a step's backoff. Before, it succeeded without an effect.
const EndingRefusesRetry Gate = 10

// RevisedSegments stores a finished run that is changed or resolved apart from the other runs of its
// hour. Before, the change restarted their retention too.
const RevisedSegments Gate = 10

// ReusedIDLogs stores the last fencing token with a new run that may have the ID of a deleted one.
// Before, its log included the lines of that run.
const ReusedIDLogs Gate = 10

// ReplayStartsOver counts how often a workflow's replay has started over. Before, a replay that
// had lost the recorded order always continued.
const ReplayStartsOver Gate = 8

// RepeatedSteps records that a workflow continued with a step that has the input of another.
// Before, such a run was stopped.
const RepeatedSteps Gate = 9

// UnorderedSteps records which steps a run had when it lost the order of its goroutines.
// Before, later replays could not tell that it had.
const UnorderedSteps Gate = 9

// BlockedBranches records that a branch of a workflow blocked outside of a wait.
const BlockedBranches Gate = 9

// Branches records how far the branches of a workflow have run, and lets them replace the input
// of a provisional cleanup step. Workflows cannot have branches without it.
const Branches Gate = 9

// IndependentRuns lets a workflow's step enqueue an independent run, and another receive its outcome.
// Before, the run and the step took two commands, and a wait for the run stayed in memory.
const IndependentRuns Gate = 10

// UpdateTraces stores the span of an update's caller with its request. Before, the trace ended
// at the node.
const UpdateTraces Gate = 10

// Streams adds the command with which attempts append items to the streams of their runs.
const Streams Gate = 3

// StreamCheckpoints labels stream items with the offset that their writer's checkpoint
// covers. Before, a retry that resumed looked like one that started over.
const StreamCheckpoints Gate = 4

// StreamDigests stores digests of the items that a workflow appends outside of steps.
// Before, a retry skipped them by count even if its own items differed.
const StreamDigests Gate = 4

// TypedErrors stores the names and payloads of declared errors with a failed run, the
// steps that it skips and the graph that it fails. Before, only the message was stored.
const TypedErrors Gate = 3

// OptionTable allows requires, uses, preemptible and start_within on a schedule's steps, and
// means that all nodes merge retry fields one by one. Before, a node could not read such steps.
const OptionTable Gate = 6

// SiteDefaults records which options of a run its site supplies, and keeps a site's edit from
// replacing defaults that others use. Before, the last edit applied to every site.
const SiteDefaults Gate = 6

// SiteDeletions makes a hub remember the delegated runs that it deletes until their sites
// have deleted them too. Before, a site kept its copies until they expired.
const SiteDeletions Gate = 7

// VersionErasure lets a command delete single versions of a schedule. Before, only a deleted
// schedule could lose its versions, and only all of them.
const VersionErasure Gate = 7

// SiteBroadcasts lets a node coordinate a broadcast to sites. Before, that was rejected.
const SiteBroadcasts Gate = 6

// HeartbeatTimeout allows the run option of that name, with which a worker fails an
// attempt that reports no progress. Before, only a fixed timeout could end a hung attempt.
const HeartbeatTimeout Gate = 3

// LateReportKeepsTime records when an attempt finished by its worker's clock if the report
// arrives late. Before, the delay counted toward the durations of the attempt and the run.
const LateReportKeepsTime Gate = 4

// WorkflowLogPosition stores how many records a suspended workflow has logged, so that its
// replay can omit them. Before, that field of a report was ignored.
const WorkflowLogPosition Gate = 3

// InputSchedule records the schedule of a run that is run again, so that a Python worker
// can restore the input's types. Before, the copy had no link to the schedule.
const InputSchedule Gate = 6

// RunGeneration records the application generation of a run's worker. Before, the release
// that executed a run was unknown once its process had exited.
const RunGeneration Gate = 6

// SignalSender lets a workflow remember the idempotency keys of the signals that it sends.
// Before, only the recipient did, and many senders could make it forget one.
const SignalSender Gate = 3

// FollowingSchedules lets a schedule store only its own options, and take the rest from its
// task whenever it creates a run. Before, it copied the task's defaults when it was set.
const FollowingSchedules Gate = 7

// VaryingPlacement records a task's recent options and whether its processes disagree on its
// tenant or labels, and lets a schedule keep its caller's. Before, the process that started last
// moved all schedules to its region.
const VaryingPlacement Gate = 8

// PlacementMarks keeps schedules where they are when a task begins to vary by process, and lets
// reloads or an operator end that. Before, they returned for good to the values they were set with.
const PlacementMarks Gate = 9

// UnstartedRunsFollow passes a task's new defaults on to the unstarted runs of the schedules that
// follow it. Before, a tick in the downtime of a deploy could run with the old ones.
const UnstartedRunsFollow Gate = 8

// StrandedRuns passes a schedule's new task or input on to its runs that lack a handler or
// cannot be decoded. Before, they kept the old ones and blocked the schedule.
const StrandedRuns Gate = 7

// CopyKeepsQueues keeps a pending run of a restored copy in its paused queue when its schedule
// changes. Before, it could move to a queue that the restore had not paused, and execute.
const CopyKeepsQueues Gate = 8

// OncePerPeriod lets a schedule tick once per day, week or month through changes of its
// trigger. Before, a new time or zone could repeat or skip a period.
const OncePerPeriod Gate = 7

// InheritedTicks passes a scheduled run's tick on to its steps and copies. Before, they had
// only their own due time.
const InheritedTicks Gate = 8

// InheritedPeriods passes the start of a scheduled run's period on with its tick. Before, its
// steps and copies had only the end.
const InheritedPeriods Gate = 10

// LogDigest stores a digest of the applied entries. Before, nodes could not detect that two
// leaders of one term had sent them different entries.
const LogDigest Gate = 8

// UnknownOutcomes lists the runs that end with an unknown outcome, for their alert. Before,
// only a search of the history found them.
const UnknownOutcomes Gate = 8

// PeriodTombstones keeps the tombstone of a once-per-period schedule until its period ends.
// Before, retention could drop it, and setting the schedule again then repeated the period.
const PeriodTombstones Gate = 8

// UndoRestoresTicks saves a schedule's paused and queued ticks with its bulk deletion. Before,
// an undo restored the schedule without them.
const UndoRestoresTicks Gate = 8

// RunChanges lets an operator change the options of a stored run, and records which ones. Before,
// only the queue and priority of a pending run could change.
const RunChanges Gate = 9

// RetryKeepsPlace lets a run that is already due keep its due time when it is retried. Before, it
// went to the back of its queue. The audit log records every accepted retry, even if it changes nothing.
const RetryKeepsPlace Gate = 9

// BranchCancellation lets a workflow cancel the steps of a canceled branch, and hold them in a
// retry. Before, they continued.
const BranchCancellation Gate = 10

// DeferredCleanup marks the cleanup steps that a handler declares while it exits, and lets a
// canceled handler replace their input.
const DeferredCleanup Gate = 10

// UnreceivedFailures records the failures of steps and branches that their workflow has not received.
const UnreceivedFailures Gate = 10

// FailedCleanups lists the Undo and Finally steps that have failed, until they are retried,
// resolved or deleted. Before, only their own workflow listed them, so they raised no alert.
const FailedCleanups Gate = 10

// DeletionEndsUndo lets a deletion by ID make a bulk deletion final. Before, it had no effect,
// and an undo restored the schedule.
const DeletionEndsUndo Gate = 8

// NestedDeletions lets a second bulk deletion keep a schedule deleted until it is undone too.
// Before, undoing the first one restored the schedule.
const NestedDeletions Gate = 8

// DeclarationsBeforeCatchUp lets a starting leader hold missed ticks until its declarations are
// stored. Before, the previous release's catch-up policy decided them.
const DeclarationsBeforeCatchUp Gate = 9

// WorkerDeclarations records that a remote worker declared a schedule, so that a new leader can
// hold its missed ticks for that worker. Before, the previous release's catch-up policy decided them.
const WorkerDeclarations Gate = 10

// DrainedTicks stores whether a schedule treats a leader's drain as an outage. Before, a tick of
// that time got a run, which waited for the restart even under CatchUpNone.
const DrainedTicks Gate = 10

// DeclarationRecords stores a description of a schedule's last declaration. Before, only its hash
// was known, so a change of the task's options replaced all edits of the schedule.
const DeclarationRecords Gate = 9

// ScheduleCorrections passes a schedule's changes on to the run into which a tick merges, and to
// a catch-up in progress. Before, a failing run with old options could absorb all later ticks.
const ScheduleCorrections Gate = 9

// StartedRunKeepsInput cancels a started run at its next error if a tick with a newly declared
// input has merged into it, and gives that tick a new run. Before, the started run got the input.
const StartedRunKeepsInput Gate = 10

// InheritedServerWait makes a tick under OverlapReplace wait for the Retry-After header that an
// unchanged HTTP task received. Before, it repeated the request at once.
const InheritedServerWait Gate = 10

// OrderedCatchUp queues a tick behind an unpaced catch-up under OverlapQueue. Before, it ran
// ahead of the remaining missed ticks.
const OrderedCatchUp Gate = 9

// ScheduleRunOwnership gives a recreated schedule only its own unfinished runs. Before, it
// adopted any run that had reused the ID of one of them.
const ScheduleRunOwnership Gate = 9

// LiftedAttempts lets a process lift the default attempt limit of a workflow and its steps, and
// stores whether a program chose that limit. Before, a chosen 25 looked like the default.
const LiftedAttempts Gate = 10

// RetryAfterHolds lets an attempt that returns RetryAfter hold its queue or key, if their breaker
// asks for it. Before, it delayed only its own run, and always used an attempt.
const RetryAfterHolds Gate = 10

// BreakerMaxPause stores the longest pause between a breaker's probes. Before, it was ten minutes.
const BreakerMaxPause Gate = 10

// DebounceDelays stores the delay and maximum of a debounced run's latest call. Before, the run
// had only the due time that they gave it.
const DebounceDelays Gate = 10

// StepNesting records whether an inline step, marker or timer was declared inside an inline step.
// Before, the records of an unfinished inline step looked like steps that a replay had skipped.
const StepNesting Gate = 10

// EarlyWaits lets Publish store a signal wait whose deadlines start only when its handler blocks.
// Before, a wait with a deadline was not stored until then, and an answer to it was rejected.
const EarlyWaits Gate = 10

// TaskHistory records a task's first defaults and its last handler. Before, a task that a
// release had dropped looked like one whose workers were scaled to zero.
const TaskHistory Gate = 7

// SchedulePages lets a node store schedules in pages of slots and definitions. Before, each had a
// row that every tick rewrote, and that earlier releases read from snapshots and backups.
const SchedulePages Gate = 7

// StepsTask names the built-in task that every node handles, and that only declares steps.
const StepsTask = "schedule.steps"

// SiteRecordSpace is the namespace of the few records that a site needs to connect to its
// hub. From the level of [Sites], they can be written even if the record table is full.
const SiteRecordSpace = "scheduler.site"
