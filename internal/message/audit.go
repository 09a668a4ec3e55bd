package message

// Audit log actions. Package store persists these strings, and package console
// those of denied requests. They are listed for translation only and must not
// be reworded.
const (
	AuditEnqueue          = "enqueue"
	AuditCancel           = "cancel"
	AuditRetry            = "retry"
	AuditPauseRun         = "pause run"
	AuditResumeRun        = "resume run"
	AuditSignal           = "signal"
	AuditRunSchedule      = "run schedule"
	AuditSetSchedule      = "set schedule"
	AuditPauseSchedule    = "pause schedule"
	AuditResumeSchedule   = "resume schedule"
	AuditDeleteSchedule   = "delete schedule"
	AuditBackfillSchedule = "backfill schedule"
	AuditPromoteSchedule  = "promote schedule"
	AuditRevertSchedule   = "revert schedule"
	AuditSetQueue         = "set queue"
	AuditPauseQueue       = "pause queue"
	AuditResumeQueue      = "resume queue"
	AuditSetTenant        = "set tenant"
	AuditPauseTenant      = "pause tenant"
	AuditResumeTenant     = "resume tenant"
	AuditSetCalendar      = "set calendar"
	AuditDeleteCalendar   = "delete calendar"
	AuditRemoveNode       = "remove node"
	AuditReadInput        = "read input"
	AuditReadAudit        = "read audit"
	AuditBulk             = "bulk"
	AuditApprove          = "approve"
	AuditChangeSchedule   = "change schedule"
	AuditChangeQueue      = "change queue"
	AuditChangeCluster    = "change cluster"
	AuditRead             = "read"
	AuditCommand          = "command %d"
)

// Parts of audit log details, also persisted by package store.
const (
	AuditChange       = "%s: %s → %s"
	AuditBurst        = "%v, burst %d"
	AuditRun          = "run %v"
	AuditLimit        = "limit"
	AuditKeyLimit     = "key limit"
	AuditRate         = "rate"
	AuditKeyRate      = "key rate"
	AuditMaxWaiting   = "max waiting"
	AuditMaxSchedules = "max schedules"
	AuditWeight       = "weight"
	AuditBreaker      = "breaker"
	AuditCalls        = "calls"
	AuditUnlimited    = "unlimited"
)
