package storebridge

// A Refusal is the reason why a run keeps its options. The values are stored in results and
// returned by the public API, so they never change.
type Refusal string

// The refusals of the state machine.
const (
	Unchanged      Refusal = "unchanged"       // the run has the options already
	Running        Refusal = "running"         // it is leased to a worker
	NotRetryable   Refusal = "not retryable"   // it succeeded, was skipped or was compensated
	NotATask       Refusal = "not a task"      // a lock, sleep, signal wait or inline step
	AtSite         Refusal = "site"            // a site has a copy, or could not execute it
	DeadlinePassed Refusal = "deadline passed" // it would expire or time out before its next attempt
	QueuePaused    Refusal = "queue paused"    // it would leave a paused queue
	QueueOrdered   Refusal = "queue ordered"   // it would leave or enter the order of its key
	QueueFull      Refusal = "queue full"      // the new queue is at MaxWaiting
	QueuePermit    Refusal = "queue permit"    // a started workflow has a permit of the old queue, or needs one of the new
	OverQuota      Refusal = "over quota"      // its tenant allows no run to use that much
	Debounced      Refusal = "debounced"       // its debounce key is scoped to its queue
)

// Variety counts the distinct values among the pending runs, due or not. The leader needs
// memory for each value once its runs are due.
type Variety struct {
	Tenants, Queues int

	// These are estimated from a sample.
	Requirements int // sets of labels and resources
	Keys         int // in queues with per-key settings
	Groups       int // combinations of tenant, queue, task and requirements, and Keys with several runs
}

// Plus returns the sum of v and other, which counts a value twice if both have it.
func (v Variety) Plus(other Variety) Variety {
	return Variety{
		Tenants: v.Tenants + other.Tenants, Queues: v.Queues + other.Queues,
		Requirements: v.Requirements + other.Requirements, Keys: v.Keys + other.Keys, Groups: v.Groups + other.Groups,
	}
}

// A DueHour is an hour of the wall clock or of the elapsed clock.
type DueHour struct {
	Wall   bool
	Number int64 // whole hours since the clock's zero
}

// Unsettled is a reason for which a finished run needs an operator.
type Unsettled uint8

// The reasons.
const (
	UnknownOutcome Unsettled = iota // an at-most-once run may have taken effect
	FailedCleanup                   // an Undo or Finally step failed or expired
)

// An UnsettledGroup summarizes the [Unsettled] runs of one kind, task, tenant and queue.
type UnsettledGroup struct {
	Task, Tenant, Queue string

	Count  int
	Oldest []UnsettledRun // the first that finished, in order
	Latest int64          // ns wall at which the last one finished
}

// An UnsettledRun is a run of an [UnsettledGroup].
type UnsettledRun struct {
	Run      [16]byte
	Finished int64 // ns wall
}
