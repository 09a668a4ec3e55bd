package storebridge

// StoppingHandlers lists the handlers that count toward limits and overlap policies, or delay a retry,
// although their runs were canceled or timed out. Each is described by a run that has only its lease, its
// outcome, its queue, tenant, key and schedule, and as its due time the elapsed time at which it
// stops counting.
//
// Lists are ordered by that time. They must not be modified, or used after the state has changed.
type StoppingHandlers[Run, Schedule any] interface {
	All() []*Run

	// Changed returns those that the last log entry added or removed, in no order.
	Changed() []*Run

	// HoldsPermit reports whether the handler with the given fencing token counts toward limits.
	HoldsPermit(fence uint64) bool

	OfSession(session uint64) []*Run

	// InQueue returns those that count toward the limit of a queue, or of a tenant's queue.
	InQueue(name string) []*Run

	// WithKeyOf returns those that count toward the limit of r's key.
	WithKeyOf(r *Run) []*Run

	// BlockingSchedule returns those for which the overlap policy of sc makes its next run wait.
	BlockingSchedule(sc *Schedule) []*Run

	// BlockingRetry returns the exclusive handlers, of r or of its steps, for which its retry waits.
	BlockingRetry(r *Run) []*Run
}
