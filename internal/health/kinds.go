package health

import "github.com/escapement-go/scheduler/internal/message"

// The names of kinds are public API: never change one. List each in
// docs/reference/health.md.

// The node's lifecycle and its place in the cluster.
var (
	NodeNotStarted   = define("not_started", Error, Self, message.NodeNotStarted)
	NodeStarting     = define("starting", Error, Self, message.NodeStarting)
	NodeShuttingDown = define("shutting_down", Error, Self, message.NodeShuttingDown)
	NodeShutDown     = define("shut_down", Error, Self, message.NodeShutDown)
	HistoricalView   = define("historical_view", Info, Self, message.HistoricalView)
	ApplyStopped     = define("apply_stopped", Error, Self, message.ApplyStopped)
	NoLeader         = define("no_leader", Error, Self, message.NoLeader)
	NodeWaiting      = define("not_ready", Error, Self, message.NodeWaiting)
	ClockSkewed      = define("clock_skewed", Error, Self, message.ClockSkewed)
	ClockUnverified  = define("clock_unverified", Info, Self, message.ClockUnverified)
	ClockOffset      = define("clock_offset", Warning, Peer, message.ClockOffset)
	NodeUnreachable  = define("node_unreachable", Warning, Peer, message.NodeUnreachable)
	ObserverVotes    = define("observer_votes", Warning, Self, message.ObserverVotes)
)

// A standby, which waits for another process to release the data directory.
var (
	OwnerSilent        = define("owner_silent", Error, Self, message.OwnerSilent)
	TakeoverImpossible = define("takeover_impossible", Error, Self, message.TakeoverImpossible)
	StandbyUnavailable = define("standby_unavailable", Warning, Self, message.StandbyUnavailable)
)

// The network between nodes. The subject of a certificate's problem is its listener.
var (
	ConnectionFailing   = define("connection_failing", Info, Peer, message.ConnectionFailing)
	NodeDiverged        = define("node_diverged", Warning, Peer, message.NodeDiverged)
	NodeLagging         = define("node_lagging", Warning, Peer, message.NodeLagging)
	NodeDuplicated      = define("node_duplicated", Warning, Peer, message.NodeDuplicated)
	CertificateExpiring = define("certificate_expiring", Warning, Self, message.CertificateExpiring)
	CertificateExpired  = define("certificate_expired", Warning, Self, message.CertificateExpired)
	CertificateRejected = define("certificate_rejected", Warning, Self, message.CertificateRejected)
)

// Storage and backpressure.
var (
	DiskUnwritable  = define("disk_unwritable", Error, Self, message.DiskUnwritable)
	DatabaseCorrupt = define("database_corrupt", Warning, Self, message.DatabaseCorrupt)
	HistoryCorrupt  = define("history_corrupt", Warning, Self, message.HistoryCorrupt)
	LogCorrupt      = define("log_corrupt", Warning, Self, message.LogCorrupt)
	SheddingLow     = define("overloaded/low", Warning, Self, message.SheddingLow)
	SheddingAll     = define("overloaded/all", Warning, Self, message.SheddingAll)
	SheddingHour    = define("overloaded/hour", Warning, Self, message.SheddingHour)
	MemoryForecast  = define("memory_forecast", Info, Self, message.MemoryForecast)
)

// The subjects of [SheddingLow], [SheddingAll] and [SheddingHour].
const (
	LogLatency = "log_latency"
	Memory     = "memory"
	DiskSpace  = "disk_space"
)

// Backups.
var (
	BackupFailed         = define("backup_failed", Warning, Self, message.BackupFailed)
	BackupsIgnored       = define("backups_ignored", Warning, Self, message.BackupsIgnored)
	BackupHeld           = define("backup_held", Warning, Self, message.BackupHeld)
	BackupShared         = define("backup_shared", Warning, Self, message.BackupShared)
	BackupFilesLost      = define("backup_files_lost", Warning, Self, message.BackupFilesLost)
	BackupKeyMissing     = define("backup_key_missing", Warning, Self, message.BackupKeyMissing)
	ArchivingFailed      = define("archiving_failed", Warning, Self, message.ArchivingFailed)
	ArchiveCorrupt       = define("archive_corrupt", Warning, Self, message.ArchiveCorrupt)
	ArchiveUnverified    = define("archive_unverified", Warning, Self, message.ArchiveUnverified)
	ArchiveGap           = define("archive_gap", Warning, Self, message.ArchiveGap)
	OffsiteFailed        = define("offsite_failed", Warning, Self, message.OffsiteFailed)
	OffsiteNeedsSnapshot = define("offsite_needs_snapshot", Warning, Self, message.OffsiteNeedsSnapshot)
	OffsiteHeld          = define("offsite_held", Warning, Self, message.OffsiteHeld)
	OffsiteShared        = define("offsite_shared", Warning, Self, message.OffsiteShared)
)

// Schedules.
var (
	ScheduleBlocked         = define("schedule_blocked", Warning, Schedule, message.ScheduleBlocked)
	TickAwaitsQueue         = define("schedule_over_quota/queue", Warning, Schedule, message.TickAwaitsQueue)
	TickAwaitsTenant        = define("schedule_over_quota/tenant", Warning, Schedule, message.TickAwaitsTenant)
	ScheduleHasOlderRun     = define("schedule_older_run", Warning, Schedule, message.ScheduleHasOlderRun)
	SkippedInARow           = define("schedule_skipping", Warning, Schedule, message.SkippedInARow)
	SkippedForStep          = define("schedule_skipping/step", Warning, Schedule, message.SkippedForStep)
	SkippedForCleanup       = define("schedule_skipping/cleanup", Warning, Schedule, message.SkippedForCleanup)
	SkippedForWorker        = define("schedule_skipping/worker", Warning, Schedule, message.SkippedForWorker)
	ScheduleMissingUpstream = define("schedule_missing_dependency", Warning, Schedule, message.ScheduleMissingUpstream)
	ScheduleRecreated       = define("schedule_recreated", Warning, Schedule, message.ScheduleRecreated)
	ScheduledTaskDropped    = define("schedule_task_unhandled", Warning, Task, message.ScheduledTaskDropped)
	ScheduleFilesRejected   = define("schedule_files_rejected", Warning, Self, message.ScheduleFilesRejected)
	SchedulesUnchanged      = define("schedule_source_failed", Warning, Self, message.SchedulesUnchanged)
	DeclarationPending      = define("schedules_not_applied", Warning, Self, message.DeclarationPending)
)

// The files of "escapement serve".
var (
	CommandsRejected   = define("commands_file_rejected", Warning, Self, message.CommandsRejected)
	CommandsPending    = define("commands_not_applied", Warning, Self, message.CommandsPending)
	CommandUnavailable = define("command_unavailable", Warning, Task, message.CommandUnavailable)
	CommandsOutdated   = define("file_outdated/commands", Warning, Self, message.CommandsOutdated)
	SchedulesOutdated  = define("file_outdated/schedules", Warning, Self, message.SchedulesOutdated)
	ScheduleUndeclared = define("schedule_undeclared", Warning, Schedule, message.ScheduleUndeclared)
	QueueUndeclared    = define("limits_undeclared/queue", Warning, Cluster, message.QueueUndeclared)
	TenantUndeclared   = define("limits_undeclared/tenant", Warning, Cluster, message.TenantUndeclared)
	WorkerWarning      = define("worker_warning", Warning, Peer, message.WorkerWarning)

	MoreUnavailableCommands = define("omitted/command_unavailable", Warning, Self, message.MoreUnavailableCommands)
	MoreUndeclared          = define("omitted/schedule_undeclared", Warning, Self, message.MoreUndeclared)
	MoreUndeclaredLimits    = define("omitted/limits_undeclared", Warning, Self, message.MoreUndeclaredLimits)
	MoreWorkerWarnings      = define("omitted/worker_warning", Warning, Self, message.MoreWorkerWarnings)
)

// A hub and its sites.
var (
	SiteSilent          = define("site_silent", Warning, Site, message.SiteSilent)
	SiteRefused         = define("site_refused", Warning, Site, message.SiteRefused)
	SiteProblem         = define("site_problem", Warning, Site, message.SiteProblem)
	SiteClockOffset     = define("site_problem/clock", Warning, Site, message.SiteClockOffset)
	SiteScheduleFailed  = define("site_schedule_failed", Warning, Site, message.SiteScheduleFailed)
	SiteScheduleFailing = define("site_schedule_failed/ongoing", Warning, Site, message.SiteProblem)

	RestoredRunsHeld = define("restored_runs_held", Warning, Cluster, message.RestoredRunsHeld)

	SiteFilesUnused = define("site_files_unused", Warning, Self, message.SiteFilesUnused)

	HubUnreachable       = define("hub_unreachable", Warning, Cluster, message.HubUnreachable)
	HubRefused           = define("hub_refused", Warning, Cluster, message.HubRefused)
	HubSyncFailed        = define("hub_sync_failed", Warning, Cluster, message.HubSyncFailed)
	HubSchedulesRejected = define("hub_schedules_rejected", Warning, Cluster, message.HubSchedulesRejected)

	MoreSilentSites  = define("omitted/site_silent", Warning, Self, message.MoreSilentSites)
	MoreRefusedSites = define("omitted/site_refused", Warning, Self, message.MoreRefusedSites)
	MoreSiteFailures = define("omitted/site_schedule_failed", Warning, Self, message.MoreSiteFailures)
	MoreSiteProblems = define("omitted/site_problem", Warning, Self, message.MoreSiteProblems)
)

// diagnostics lists the kinds for which [Problem.Diagnostic] is true.
var diagnostics = []*Definition{ScheduleFilesRejected, CommandsRejected, CommandsPending, CommandUnavailable, WorkerWarning, HubSchedulesRejected}

// Runs, tasks and queues.
var (
	StepsIncompatible        = define("workflow_incompatible", Warning, Run, message.StepsIncompatible)
	WorkflowsPaused          = define("workflow_paused", Warning, Task, message.WorkflowsPaused)
	WorkflowsHeld            = define("workflow_paused/extended", Warning, Task, message.WorkflowsHeld)
	WorkflowStepOmitted      = define("workflow_step_omitted", Warning, Task, message.WorkflowStepOmitted)
	WorkflowStepRepeated     = define("workflow_step_repeated", Warning, Task, message.WorkflowStepRepeated)
	WorkflowUnordered        = define("workflow_unordered", Warning, Task, message.WorkflowUnordered)
	WorkflowBranchBlocked    = define("workflow_branch_blocked", Warning, Task, message.WorkflowBranchBlocked)
	WorkflowMisuse           = define("workflow_misuse", Warning, Task, message.WorkflowMisuse)
	FailureUnreceived        = define("workflow_failure_unreceived", Info, Task, message.WorkflowFailureUnreceived)
	FailureIgnored           = define("workflow_failure_unreceived/succeeded", Info, Task, message.WorkflowFailureIgnored)
	InputUndecodable         = define("input_undecodable", Warning, Task, message.InputUndecodable)
	TaskUnschedulable        = define("task_unschedulable", Warning, Task, message.TaskUnschedulable)
	SchedulesStranded        = define("schedules_stranded", Warning, Task, message.SchedulesStranded)
	SchedulesStrandedIdle    = define("schedules_stranded/idle", Info, Task, message.SchedulesStranded)
	TaskRestarting           = define("task_restarting", Info, Task, message.TaskRestarting)
	TaskCrashing             = define("task_crashing", Warning, Task, message.TaskCrashing)
	TaskAwaitsVoter          = define("task_awaits_voter", Warning, Task, message.TaskAwaitsVoter)
	TaskQuarantined          = define("task_quarantined", Warning, Task, message.TaskQuarantined)
	WorkersLost              = define("workers_lost", Warning, Cluster, message.WorkersLost)
	TaskCrashHold            = define("task_held", Warning, Task, message.TaskCrashHold)
	CanaryStopped            = define("canary_stopped", Warning, Task, message.CanaryStopped)
	WorkerFailing            = define("worker_failing", Warning, Peer, message.WorkerFailing)
	HandlerStuck             = define("handler_stuck", Warning, Task, message.HandlerStuck)
	QueueStalled             = define("queue_stalled", Warning, Queue, message.QueueStalled)
	ManyQueues               = define("many_queues", Info, Cluster, message.ManyQueues)
	TicksPostponed           = define("ticks_postponed", Warning, Task, message.TicksPostponed)
	BreakerProbing           = define("breaker_tripped", Warning, Queue, message.BreakerProbing)
	HoldOverdue              = define("breaker_tripped/hold", Warning, Queue, message.HoldOverdue)
	BreakerTripped           = define("breaker_tripped/redacted", Warning, Queue, message.RedactedBreaker)
	KeyBreakersTripped       = define("key_breakers_tripped", Warning, Queue, message.KeyBreakersTripped)
	SuspendedKeysHoldPermits = define("permits_held", Warning, Queue, message.SuspendedKeysHoldPermits)
)

// Schedules and tasks that harm themselves or others.
var (
	ScheduleRetrying  = define("schedule_failing", Warning, Schedule, message.ScheduleRetrying)
	ScheduleFailed    = define("schedule_failing/final", Warning, Schedule, message.ScheduleFailed)
	ScheduleStarved   = define("schedule_starved", Warning, Schedule, message.ScheduleStarved)
	TaskFailing       = define("task_failing", Warning, Task, message.TaskFailing)
	TaskGaveUp        = define("task_failing/final", Warning, Task, message.TaskGaveUp)
	SlotsHeld         = define("slots_held", Warning, Task, message.SlotsHeld)
	SlotsTimingOut    = define("slots_held/timeouts", Warning, Task, message.SlotsTimingOut)
	WorkflowOversized = define("workflow_oversized", Warning, Task, message.WorkflowOversized)
)

// Tasks that miss the objective that they declare.
var (
	ObjectiveMissed          = define("objective_missed", Warning, Task, message.ObjectiveMissed)
	ObjectiveMissedForTenant = define("objective_missed/tenant", Warning, Task, message.ObjectiveMissedForTenant)
	ObjectiveSilent          = define("objective_missed/silent", Warning, Task, message.ObjectiveSilent)
)

// blaming lists the kinds, other than the urgent ones, for which [Problem.Blames] is true.
var blaming = []*Definition{ObjectiveMissed, ScheduleRetrying, ScheduleStarved, TaskFailing, SlotsHeld}

// guessed lists the kinds for which [Problem.Guessed] is true.
var guessed = []*Definition{ScheduleRetrying, ScheduleStarved, SkippedInARow, TaskFailing, TaskUnschedulable}

// urgent lists the kinds for which [Problem.Urgent] is true. Such a problem must derive
// from the replicated state, so that it neither flickers nor ends with a restart.
var urgent = []*Definition{TaskCrashing, TaskCrashHold, WorkersLost, WorkflowOversized, ProcessCrashed, ProcessOutOfMemory}

// Outages of remote workers.
var (
	WorkerSilent = define("worker_silent", Warning, Peer, message.WorkerSilent)
	LateSuccess  = define("late_result", Warning, Run, message.LateSuccess)
	LateStep     = define("late_result/step", Warning, Run, message.LateStep)
	LateFailure  = define("late_result/failure", Warning, Run, message.LateFailure)
	LateReturn   = define("late_result/stopped", Warning, Run, message.LateReturn)

	LateAfterResolve = define("late_result/resolved", Warning, Run, message.LateAfterResolve)
	LateAfterRetry   = define("late_result/repeated", Warning, Run, message.LateAfterRetry)
	LateDuringRetry  = define("late_result/retrying", Warning, Run, message.LateDuringRetry)

	MoreSilentWorkers = define("omitted/worker_silent", Warning, Self, message.MoreSilentWorkers)
	MoreLateResults   = define("omitted/late_result", Warning, Self, message.MoreLateResults)
)

// Deaths of processes that left a record.
var (
	TaskCrashedWith    = define("task_crashing/panic", Warning, Task, message.TaskCrashedWith)
	ProcessCrashed     = define("process_crashed", Warning, Peer, message.ProcessCrashed)
	ProcessCrashedWith = define("process_crashed/panic", Warning, Peer, message.ProcessCrashedWith)
	ProcessOutOfMemory = define("out_of_memory", Warning, Peer, message.ProcessOutOfMemory)
)

// The node's other components.
var (
	WorkerStalled     = define("worker_stalled", Warning, Self, message.WorkerStalled)
	DispatcherRebuilt = define("dispatcher_rebuilt", Warning, Self, message.DispatcherRebuilt)
	PurgeFailed       = define("purge_failed", Warning, Self, message.PurgeFailed)
	BackgroundFailed  = define("background_failed", Warning, Self, message.BackgroundFailed)
	WebhookFailing    = define("webhook_failing", Warning, Self, message.WebhookFailing)
	MailFailing       = define("mail_failing", Warning, Self, message.MailFailing)
	ConsoleOpen       = define("console_unauthenticated", Warning, Self, message.ConsoleOpen)
	OutboxStalled     = define("outbox_stalled", Warning, Self, message.OutboxStalled)
	OutboxRejected    = define("outbox_rejected", Warning, Task, message.OutboxRejected)
	OutboxNotPruned   = define("outbox_not_pruned", Warning, Self, message.OutboxNotPruned)
)

// Counts of the problems that [Summarize] omitted.
var (
	MoreBreakers           = define("omitted/breaker_tripped", Warning, Self, message.MoreBreakers)
	MoreStalledQueues      = define("omitted/queue_stalled", Warning, Self, message.MoreStalledQueues)
	MoreStarvedQueues      = define("omitted/permits_held", Warning, Self, message.MoreStarvedQueues)
	MoreCorruptHistory     = define("omitted/history_corrupt", Warning, Self, message.MoreCorruptHistory)
	MoreFailingWorkers     = define("omitted/worker_failing", Warning, Self, message.MoreFailingWorkers)
	MoreCanaries           = define("omitted/canary_stopped", Warning, Self, message.MoreCanaries)
	MoreQuarantinedTasks   = define("omitted/task_quarantined", Warning, Self, message.MoreQuarantinedTasks)
	MoreCrashingTasks      = define("omitted/task_crashing", Warning, Self, message.MoreCrashingTasks)
	MoreBlockedSchedules   = define("omitted/schedule_blocked", Warning, Self, message.MoreBlockedSchedules)
	MoreBlockedTicks       = define("omitted/schedule_over_quota", Warning, Self, message.MoreBlockedTicks)
	MoreOlderRuns          = define("omitted/schedule_older_run", Warning, Self, message.MoreOlderRuns)
	MoreSkippingSchedules  = define("omitted/schedule_skipping", Warning, Self, message.MoreSkippingSchedules)
	MoreFailingSchedules   = define("omitted/schedule_failing", Warning, Self, message.MoreFailingSchedules)
	MoreStarvedSchedules   = define("omitted/schedule_starved", Warning, Self, message.MoreStarvedSchedules)
	MoreFailingTasks       = define("omitted/task_failing", Warning, Self, message.MoreFailingTasks)
	MoreSlotHolders        = define("omitted/slots_held", Warning, Self, message.MoreSlotHolders)
	MoreOversizedWorkflows = define("omitted/workflow_oversized", Warning, Self, message.MoreOversizedWorkflows)
	MoreMissingUpstream    = define("omitted/schedule_missing_dependency", Warning, Self, message.MoreMissingUpstream)
	MoreRecreatedSchedules = define("omitted/schedule_recreated", Warning, Self, message.MoreRecreatedSchedules)
	MoreIncompatibleRuns   = define("omitted/workflow_incompatible", Warning, Self, message.MoreIncompatibleRuns)
	MorePausedWorkflows    = define("omitted/workflow_paused", Warning, Self, message.MorePausedWorkflows)
	MoreMisusedWorkflows   = define("omitted/workflow_misuse", Warning, Self, message.MoreMisusedWorkflows)
	MoreRestartingTasks    = define("omitted/task_restarting", Info, Self, message.MoreRestartingTasks)
	MoreUnreceivedFailures = define("omitted/workflow_failure_unreceived", Info, Self, message.MoreUnreceivedFailures)
	MoreUndecodableTasks   = define("omitted/input_undecodable", Warning, Self, message.MoreUndecodableTasks)
	MoreUnschedulableTasks = define("omitted/task_unschedulable", Warning, Self, message.MoreUnschedulableTasks)
	MoreStuckHandlers      = define("omitted/handler_stuck", Warning, Self, message.MoreStuckHandlers)
)

// detailIDs lists the messages that are nested in problems or follow them. Nodes send
// these IDs to each other, so keep an ID when its message is reworded.
var detailIDs = map[string]string{
	message.MissedRun:           "detail/missed_run",
	message.MissedRunAndError:   "detail/missed_run_and_error",
	message.MissedRunSucceeded:  "detail/missed_run_succeeded",
	message.MissedRunsGone:      "detail/missed_runs_gone",
	message.NoRunDue:            "detail/no_run_due",
	message.NoRunDueWhilePaused: "detail/no_run_due_while_paused",

	message.OpeningDataDir:       "detail/opening_data_dir",
	message.OpeningLog:           "detail/opening_log",
	message.JoiningCluster:       "detail/joining_cluster",
	message.OpeningSession:       "detail/opening_session",
	message.StartingWorkers:      "detail/starting_workers",
	message.Declaring:            "detail/declaring",
	message.RestoringBackup:      "detail/restoring_backup",
	message.AwaitingQuietBackups: "detail/awaiting_quiet_backups",

	message.AwaitingLeaderContact: "detail/awaiting_leader_contact",
	message.AwaitingQuorum:        "detail/awaiting_quorum",
	message.AwaitingElection:      "detail/awaiting_election",
	message.AwaitingAdmission:     "detail/awaiting_admission",
	message.AwaitingMember:        "detail/awaiting_member",
	message.AwaitingCluster:       "detail/awaiting_cluster",
	message.AwaitingPeers:         "detail/awaiting_peers",
	message.AwaitingBootstrap:     "detail/awaiting_bootstrap",
	message.AwaitingPromotion:     "detail/awaiting_promotion",
	message.LeaderUnreachable:     "detail/leader_unreachable",
	message.AwaitingEntries:       "detail/awaiting_entries",
	message.LeaderNotConnected:    "detail/leader_not_connected",
	message.QuorumElsewhere:       "detail/quorum_elsewhere",
	message.LastDialError:         "detail/last_dial_error",
	message.NodesReachable:        "detail/nodes_reachable",
	message.PeerLostData:          "detail/peer_lost_data",
	message.QuorumAtRisk:          "detail/quorum_at_risk",
	message.QuorumRemedy:          "detail/quorum_remedy",
	message.QuorumUnrecoverable:   "detail/quorum_unrecoverable",

	message.LogLatency:         "detail/log_latency",
	message.MemoryUsed:         "detail/memory_used",
	message.MemoryExpected:     "detail/memory_expected",
	message.MemoryOfHour:       "detail/memory_of_hour",
	message.DiskSpaceLow:       "detail/disk_space_low",
	message.VerifyBackups:      "detail/verify_backups",
	message.ArchiveNeedsBackup: "detail/archive_needs_backup",

	message.TaskOptionsOutdated: "detail/task_options_outdated",

	message.BreakerRemedy:      "detail/breaker_remedy",
	message.KeySuspended:       "detail/key_suspended",
	message.TenantKeySuspended: "detail/tenant_key_suspended",

	message.TriggerUnresponsive:    "detail/trigger_unresponsive",
	message.NoLeaderSession:        "detail/no_leader_session",
	message.TaskNoHandler:          "detail/task_no_handler",
	message.NoHandler:              "detail/no_handler",
	message.NoMatchingWorker:       "detail/no_matching_worker",
	message.OtherRequirements:      "detail/other_requirements",
	message.ResourceTooLarge:       "detail/resource_too_large",
	message.RunExceedsQuota:        "detail/run_exceeds_quota",
	message.LockRequesterLost:      "detail/lock_requester_lost",
	message.ShardWorkerUnreachable: "detail/shard_worker_unreachable",
	message.NoBroadcastSupport:     "detail/no_broadcast_support",
	message.RunLacksSiteLabel:      "detail/run_lacks_site_label",
}
