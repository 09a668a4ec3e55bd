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

var checkRunChange func(st, run, spec any, now int64) Refusal

// RegisterRunChanges is like [Register] for [CheckRunChange].
func RegisterRunChanges(check func(st, run, spec any, now int64) Refusal) struct{} {
	checkRunChange = check
	return struct{}{}
}

// CheckRunChange returns why the *store.State would not give the *store.Run the options of the
// *store.Spec at the elapsed time now, or "". It only reads the state.
func CheckRunChange(st, run, spec any, now int64) Refusal {
	return checkRunChange(st, run, spec, now)
}
