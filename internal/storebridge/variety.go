package storebridge

// Variety counts the distinct values among the pending runs, due or not. The leader needs
// memory for each value once its runs are due.
type Variety struct {
	Tenants, Queues int

	// These are estimated from a sample.
	Requirements int // sets of labels and resources
	Keys         int // in queues with per-key settings
	Groups       int // combinations of tenant, queue, task and requirements, and Keys with several runs
}

var pendingVariety func(st any) Variety

// RegisterPendingVariety is like [Register] for [PendingVariety].
func RegisterPendingVariety(read func(st any) Variety) struct{} {
	pendingVariety = read
	return struct{}{}
}

// PendingVariety returns the variety of a state's pending runs, in constant time.
func PendingVariety(st any) Variety { return pendingVariety(st) }
