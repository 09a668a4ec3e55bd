package message

// Lint findings about queue and tenant settings.
const (
	LintQueueUndeclared     = "queue %q keeps settings that the application no longer declares: clear them, or enable pruning"
	LintTenantUndeclared    = "tenant %q keeps settings that the application no longer declares: clear them, or enable pruning"
	LintKeyHoldsPermits     = "one key suspended by the KeyBreaker of queue %q can hold all of its MaxActive permits: set KeyMaxActive below MaxActive"
	LintBreakerTripsFirst   = "one failing key can trip the Breaker of queue %q, which stops all keys: raise its Min above that of KeyBreaker"
	LintBreakerUnreachable  = "the %[2]s of queue %[1]q needs more attempts within its window than %[3]s allows: lower Min or raise Within"
	LintBreakerMissesHangs  = "the %s of queue %q cannot trip while its calls hang: with a limit of %d and a timeout of %v, at most %d attempts end within its window, but Min is %d: lower Min or raise Within"
	LintProbesSpendRuns     = "the %s of queue %q probes often, and each failed probe can lose a run of the at-most-once task %q: make the task repeatable, or keep the default breaker for it"
	LintKeyLimitUnreachable = "the %[2]s of queue %[1]q has no effect, because %[3]s is lower"
)

// SuspendedKeysHoldPermits is a health reason.
const SuspendedKeysHoldPermits = "queue %q is at its MaxActive limit, and keys suspended by KeyBreaker hold %d of its %d permits: set a lower KeyMaxActive, or raise MaxActive"

// MoreStarvedQueues counts the [SuspendedKeysHoldPermits] reasons omitted from a health report.
const MoreStarvedQueues = "additional queues whose permits are held by suspended keys: %d"

// Details of a tripped circuit breaker.
const (
	BreakerRemedy      = "a breaker closes when a probe run succeeds or its queue is resumed"
	KeySuspended       = "key %q is suspended"
	TenantKeySuspended = "key %q of tenant %q is suspended"
)
