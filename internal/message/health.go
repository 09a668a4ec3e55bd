package message

// Messages that describe how far a node is in starting up or shutting down.
const (
	NodeNotStarted   = "node has not been started"
	NodeShuttingDown = "node is shutting down"
	NodeShutDown     = "node was shut down"
	HistoricalView   = "read-only historical view as of %s"
	NodeStarting     = "node is starting: %s"
	OpeningDataDir   = "opening the data directory"
	OpeningLog       = "opening the Raft log"
	JoiningCluster   = "joining the cluster"
	OpeningSession   = "opening the worker session"
	StartingWorkers  = "starting workers"
	Declaring        = "applying the configured queues and schedules"
)

// Cluster membership and leadership.
const (
	NoLeader              = "no leader: calls block and no runs can start"
	NodeWaiting           = "node is not ready: %s"
	AwaitingLeaderContact = "waiting for contact from the leader"
	AwaitingQuorum        = "waiting for quorum: %s"
	AwaitingElection      = "waiting for leader election: %s"
	AwaitingAdmission     = "waiting to be admitted to the cluster: %s"
	AwaitingMember        = "waiting to reach a cluster member: %s"
	AwaitingCluster       = "waiting to join a cluster: none of the nodes at the Join addresses is in a cluster yet"
	AwaitingPeers         = "waiting for all Peers to bootstrap the cluster: %s"
	AwaitingBootstrap     = "waiting for node %q to bootstrap the cluster"
	LeaderUnreachable     = "unable to reach the leader, %s"
	NodesReachable        = "%d of %d nodes reachable"
	NodeUnreachable       = "node %q has been unreachable since %s"
	QuorumAtRisk          = "one more node failure will lose quorum"
	ObserverVotes         = "this observer once ran as a voter, and the quorum still depends on it; unset the observer option, or remove the node while it is running and start it with an empty data directory"
	ClockSkewed           = "this node's clock is out of sync with the other nodes"
	ClockOffset           = "the clock of node %q differs from the leader's by %v: check its time synchronization (NTP)"
	ClockUnverified       = "run expiry and age-based history cleanup are on hold after the restart until the system clock is verified (automatic, usually within ten minutes)"
)

// Health and rejection messages about storage, backups and backpressure.
const (
	ApplyStopped        = "node stopped applying the Raft log: %s"
	DiskUnwritable      = "this node cannot write to its disk: %s"
	DatabaseCorrupt     = "part of state.db is unreadable, so replace this node or recover its data directory: %s"
	HistoryCorrupt      = "the finished runs in %s are unreadable until the file is repaired from another node or a backup: %s"
	MoreCorruptHistory  = "additional corrupt history files: %d"
	LogCorrupt          = "part of the Raft log was unreadable, so check this node's disk: %s"
	BackupFailed        = "the last backup failed: %s"
	ArchivingFailed     = "log archiving failed, so point-in-time recovery does not cover recent changes: %s"
	ArchiveCorrupt      = "an archive file is corrupt: %s"
	ArchiveUnverified   = "daily verification of the log archive failed, so restoring to a time between %v and %v may give incorrect data: %s"
	ArchiveGap          = "the log archive has a gap from %v to %v"
	ArchiveNeedsBackup  = "changes made after the gap cannot be restored until the next backup"
	LogLatency          = "Raft log writes are delayed by %v"
	MemoryUsed          = "memory usage is at %.0f%%"
	DiskSpaceLow        = "disk space is low (%d MiB available, %d MiB must stay free)"
	SheddingLow         = "%s: while this node is the leader, it rejects all Low priority runs and all runs of tenants that have more than twice their fair share of pending runs"
	SheddingAll         = "%s: while this node is the leader, it rejects new runs unless they have Critical priority"
	RejectedNotCritical = "%s, so only Critical priority runs are accepted"
	RejectedLow         = "%s, so Low priority runs are rejected"
	RejectedOverShare   = "%s, and tenant %q has more than twice its fair share of pending runs"
)

// Health messages about work that is blocked or failing.
const (
	ScheduleBlocked         = "schedule %q is blocked: %s"
	TriggerUnresponsive     = "trigger %q has not responded for %v: %s"
	TickAwaitsQueue         = "schedule %q cannot enqueue an overdue run: queue %q has reached MaxWaiting (%d)"
	TickAwaitsTenant        = "schedule %q cannot enqueue an overdue run: tenant %q has reached MaxWaiting (%d)"
	WorkerStalled           = "this node's worker is stalled: %s"
	NoLeaderSession         = "no session with the leader for %v"
	ScheduleMissingUpstream = "schedule %q cannot fire: it depends on schedule %q, which does not exist"
	ScheduledTaskDropped    = "task %q has schedules (%d), but the process that handled it now runs without a handler for it. Register the handler again, or give the schedules another task"
	ScheduleRecreated       = "schedule %q was pruned by generation %d of application %q, but an older generation has recreated it. To keep it, deploy that code with a higher generation. Otherwise stop the older process and delete the schedule"
	WorkflowsPaused         = "task %q has failed workflows that are paused before their cleanup (%d), and run %v starts its cleanup at %s unless it is retried: %s"
	WorkflowsHeld           = "task %q has failed workflows that are paused before their cleanup (%d), and run %v waits until it is retried or resumed: %s"
	StepsIncompatible       = "run %v is waiting for a worker whose workflow code matches its recorded steps: %s"
	WorkflowStepOmitted     = "workflow %q declared an invalid step, which did not run (latest run: %v): %s"
	WorkflowStepRepeated    = "workflow %q may have done the same work twice; check what both steps did, and whether an item was left out (latest run: %v): %s"
	WorkflowUnordered       = "workflow %q could not keep its goroutines in order, so a replay may see other values in the variables that they share (run %v): %s"
	WorkflowMisuse          = "workflow %q has a programming error that retries cannot fix (runs: %d, such as %v): %s"
	InputUndecodable        = "no worker can decode the input of task %[2]q (%[1]d pending): %[3]s"
	TaskUnschedulable       = "task %[2]q cannot run (%[1]d pending): %[3]s"
	TaskNoHandler           = "no live worker has a handler for this task"
	QueueStalled            = "queue %q is stalled: it has had free capacity for %v but has not started due run %v"
	DispatcherRebuilt       = "the dispatcher was rebuilt after an internal error (rebuilds: %d, last %v ago): %s"
	KeyBreakersTripped      = "queue %q has tripped per-key circuit breakers: %d"
	BreakerProbing          = "circuit breaker of queue %q tripped after %d of %d attempts failed: one probe run starts every %v"
	CanaryStopped           = "canary version %q of task %q was stopped (failed attempts: %d), last error: %s"
	WorkerFailing           = "worker %q fails task %q, which succeeds on other workers, and gets only probe runs of it (failing tasks: %d), last error: %s"
	HandlerStuck            = "handler of task %q is ignoring context cancellation (run %v, since %s); see the log for its stack trace"
	TaskCrashing            = "task %q is the likely cause of crashes of its process in the last hour (crashes: %d); check what that process printed before it ended"
	TaskAwaitsVoter         = "task %q crashes its process, and its runs wait because one more lost node would cost the quorum; restore the unreachable node, add a remote worker, or resume queue %q to start them anyway"
	TaskQuarantined         = "runs of task %q lost their worker repeatedly, and are withheld to test whether they are the cause; a pause lasts 10 minutes at most"
	MoreQuarantinedTasks    = "additional tasks with quarantined runs: %d"
	WorkersLost             = "worker processes are being lost (%d in the last %d minutes), and no task is known to be the cause; check for evictions, failed liveness probes, reclaimed machines and stops without a grace period"
	TaskCrashHold           = "task %q keeps crashing its process (crashes: %d) and is held: probe runs start %v apart; resume queue %q to release it"
	OutboxRejected          = "outbox cannot enqueue task %q (attempts: %d): %s (run %v)"
	OutboxStalled           = "outbox relay is stalled: %s"
	OutboxNotPruned         = "cannot delete expired outbox.Once results: %s"
	MailFailing             = "the alert %q cannot be sent by mail: %s"
	WebhookFailing          = "the alert %q cannot be delivered to a webhook: %s"
	ConsoleOpen             = "the console has no authentication, and a proxy on this machine would open it to anyone: set Password, Token or Authorize in console.Config"
	PurgeFailed             = "deleted data is still on disk because the purge failed: %s"
	BackgroundFailed        = "a WithBackground function failed: %s"
	ScheduleFilesRejected   = "schedule files were not applied: %s"
	SchedulesUnchanged      = "a WithScheduleSource function failed, so the schedules that it last returned stay active: %s"
	DeclarationPending      = "schedules declared in code or files are not applied yet: %s"
)

// Health messages about the files of "escapement serve".
const (
	CommandsRejected        = "commands file was not applied, so the previous commands stay in effect: %s"
	CommandsPending         = "added or deleted commands and changed run options are not in effect yet: %s"
	CommandUnavailable      = "task %q cannot run on this machine, so its runs fail: %s"
	CommandsOutdated        = "this node runs an older commands file than node %q: copy that file here"
	SchedulesOutdated       = "schedule %q in this node's files is ignored because node %q has changed or removed it: copy that change here, or edit the schedule to replace it"
	ScheduleUndeclared      = "schedule %q is not in the schedule files but still runs: add it again, or delete it in the console or with escapement schedules delete"
	WorkerWarning           = "worker %q reports: %s"
	MoreUnavailableCommands = "additional commands that cannot run: %d"
	QueueUndeclared         = "queue %q is not in the commands file but keeps its limits: add it again, set prune: true in that file, or clear them with escapement queues delete"
	TenantUndeclared        = "tenant %q is not in the commands file but keeps its limits: add it again, set prune: true in that file, or clear them with escapement tenants set"
	MoreUndeclaredLimits    = "additional queues and tenants that are not in the commands file: %d"
	MoreUndeclared          = "additional schedules that are not in the files: %d"
	MoreWorkerWarnings      = "additional workers that report a problem: %d"
)

// Health messages that blame a schedule or task, and their notes in a run's explanation.
const (
	ScheduleRetrying  = "schedule %q keeps failing (run %v, failed attempts: %d): %s"
	ScheduleFailed    = "schedule %q has failed (runs in a row: %d): %s"
	ScheduleStarved   = "schedule %q has been unable to start run %v for over ten minutes: %s"
	TaskFailing       = "task %q keeps failing (retrying runs: %d, such as %v): %s"
	SlotsHeld         = "task %q has held %d of the %d slots of worker %q for over ten minutes (oldest run: %v); give it a timeout or a queue with a limit"
	WorkflowOversized = "workflow %q keeps adding steps: run %v has %d, and the limit is %d; end its loop, or use ContinueAsNew or child workflows"

	ScheduleKeepsFailing = "its schedule is reported as failing"
	TaskKeepsFailing     = "its task is reported as failing"
	TaskMayHang          = "its task has held a worker's slots for over ten minutes, and may be hung"
	WorkflowKeepsGrowing = "it keeps adding steps, and is reported as oversized"
)

// Messages that count the problems omitted from a health report that lists too many.
const (
	MoreBreakers           = "additional queues with a tripped circuit breaker: %d"
	MoreCrashingTasks      = "additional tasks that crash their process: %d"
	MoreStalledQueues      = "additional stalled queues: %d"
	MoreFailingWorkers     = "additional failing workers: %d"
	MoreCanaries           = "additional failed canaries: %d"
	MoreBlockedSchedules   = "additional schedules whose trigger is not responding: %d"
	MoreBlockedTicks       = "additional schedules blocked by MaxWaiting: %d"
	MoreSkippingSchedules  = "additional schedules that are skipping ticks: %d"
	MoreFailingSchedules   = "additional failing schedules: %d"
	MoreStarvedSchedules   = "additional schedules that cannot start a run: %d"
	MoreFailingTasks       = "additional failing tasks: %d"
	MoreSlotHolders        = "additional tasks that hold a worker's slots: %d"
	MoreOversizedWorkflows = "additional workflows that keep adding steps: %d"
	MoreMissingUpstream    = "additional schedules with a missing dependency: %d"
	MoreRecreatedSchedules = "additional schedules that an older generation has recreated: %d"
	MoreIncompatibleRuns   = "additional runs waiting for a worker with compatible workflow code: %d"
	MorePausedWorkflows    = "additional tasks with workflows that are paused on failure: %d"
	MoreMisusedWorkflows   = "additional workflows with a programming error: %d"
	MoreUndecodableTasks   = "additional tasks with undecodable input: %d"
	MoreUnschedulableTasks = "additional tasks without a worker: %d"
	MoreStuckHandlers      = "additional handlers ignoring context cancellation: %d"
)

// Deaths of processes that left a record.
const (
	TaskCrashedWith    = "task %q crashed its process in the last hour (crashes: %d): %s"
	ProcessCrashed     = "the process of %q restarted after a crash outside any run; see its log"
	ProcessCrashedWith = "the process of %q restarted after a crash outside any run: %s"
	ProcessOutOfMemory = "the process of %q restarted after running out of memory; raise its memory limit or lower its concurrency"
)
