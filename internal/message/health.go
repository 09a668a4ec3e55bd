package message

// Lifecycle of a node.
const (
	NodeNotStarted   = "it has not been started"
	NodeShuttingDown = "it is shutting down"
	NodeShutDown     = "it was shut down"
	HistoricalView   = "it is the past, as it was at %s"
	NodeStarting     = "it %s"
	OpeningDataDir   = "opens its data folder"
	OpeningLog       = "opens its log"
	JoiningCluster   = "is about to take part"
	OpeningSession   = "opens its worker session"
	StartingWorkers  = "starts its workers"
	Declaring        = "declares its queues and schedules"
)

// Cluster membership and leadership.
const (
	NoLeader              = "no leader is known: calls wait and nothing new starts"
	NodeWaiting           = "the node %s"
	AwaitingLeaderContact = "waits to hear from the leader"
	AwaitingQuorum        = "waits for a majority: %s"
	AwaitingElection      = "waits for a leader: %s"
	AwaitingAdmission     = "waits to be let in: %s"
	AwaitingMember        = "waits for a node of the cluster: %s"
	AwaitingCluster       = "waits for a cluster: nobody at the Join addresses is in one"
	AwaitingPeers         = "waits for all Peers, to found the cluster: %s"
	AwaitingBootstrap     = "waits for node %q to found the cluster"
	NodesReachable        = "%d of %d %s here"
	NodeUnreachable       = "node %q has been out of contact since %s"
	QuorumAtRisk          = "if another one is lost, nothing new starts"
	ClockSkewed           = "this machine's clock differs from the clocks of the other nodes"
	ClockUnverified       = "it is not known yet if the clock was right at the start: history is not dropped for its age, and runs that have expired by that clock wait"
)

// Storage, backups and backpressure.
const (
	ApplyStopped        = "the node has stopped applying: %s"
	DiskUnwritable      = "this node cannot write to its disk: %s"
	BackupFailed        = "the last backup has failed: %s"
	ArchivingFailed     = "the log is not archived, so newer moments cannot be opened: %s"
	ArchiveCorrupt      = "a file of the archive is damaged: %s"
	ArchiveGap          = "the archive of the log has a gap from %s to %s"
	ArchiveNeedsBackup  = "%s, and what came after it cannot be restored before the next backup is written"
	LogLatency          = "calls wait %v for the log"
	MemoryUsed          = "%.0f %% of the memory is in use"
	Backpressure        = "%s: while this node leads it takes %s"
	SheddingLow         = "no runs of class Low, and none of tenants that have more than twice their share"
	SheddingAll         = "no new runs but those of class Critical"
	RejectedNotCritical = "%s, and only runs of class Critical are taken"
	RejectedLow         = "%s, and no runs of class Low are taken"
	RejectedOverShare   = "%s, and tenant %q has more than twice its share of the runs that wait"
)

// Stalled runs, schedules and queues.
const (
	ScheduleBlocked         = "schedule %q waits: %s"
	TriggerUnresponsive     = "its trigger %q gives no answer for %v: %v"
	ScheduleSkipping        = "schedule %q %s"
	ScheduleMissingUpstream = "schedule %q does not tick: it waits for schedule %q, which does not exist"
	StepsIncompatible       = "run %v waits for code that fits its steps: %s"
	InputUndecodable        = "%d runs of task %q wait for code that can read their input: %s"
	TaskUnschedulable       = "%d runs of task %q wait: %s"
	TaskNoHandler           = "no live worker has a handler"
	BreakerProbing          = "queue %q is closed, since %d of %d attempts have failed: it lets one run through every %v"
	CanaryStopped           = "version %q of task %q gets no more runs: %d attempts have failed, the last one with: %s"
	HandlerStuck            = "handler of task %q ignores the end of its context: run %v, since %s; the log has its stack"
	BackgroundFailed        = "a function of WithBackground has failed: %s"
	ScheduleFilesRejected   = "the schedule files are not in force: %s"
	SchedulesUnchanged      = "schedules are as they were last: %s"
	DeclarationPending      = "not in force yet: %s"
)

// Summaries that end a truncated list of health reasons.
const (
	MoreBreakers           = "%d further queues are closed"
	MoreCanaries           = "%d further releases have failed"
	MoreBlockedSchedules   = "%d further schedules wait for their triggers"
	MoreSkippingSchedules  = "%d further schedules skip their ticks"
	MoreMissingUpstream    = "%d further schedules wait for others that do not exist"
	MoreIncompatibleRuns   = "%d further runs wait for code that fits their steps"
	MoreUndecodableTasks   = "%d further tasks wait for code that can read their input"
	MoreUnschedulableTasks = "%d further tasks have no worker"
	MoreStuckHandlers      = "%d further handlers ignore the end of their contexts"
)
