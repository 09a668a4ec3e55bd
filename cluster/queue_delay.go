package cluster

import "time"

// proposalStallDetector records when the queue of calls last advanced, so that
// [Node.Strain] can detect a stall without timestamping each call.
type proposalStallDetector struct {
	since time.Time
	taken int
}

// Strain estimates how long a command that adds work, such as an enqueue, waits to
// enter the Raft log. Callers use it to decide when to reject new work. It is 0 while
// all waiting commands fit in one batch, as rejecting so few would not help a slow disk.
//
// If the queue of commands stops moving, Strain reports at least how long it has been
// stuck. That time counts from the first call that notices, so call Strain regularly.
func (n *Node) Strain() time.Duration {
	b := n.batcher
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.intake.bytes <= n.cfg.MaxBatchBytes {
		b.stall = proposalStallDetector{}
		return 0
	}
	if b.stall.since.IsZero() || b.stall.taken != b.intake.batchesTaken {
		b.stall = proposalStallDetector{time.Now(), b.intake.batchesTaken}
	}
	ahead := time.Duration(int64(b.intake.bytes/n.cfg.MaxBatchBytes) * b.commitLatency.Load())
	return max(ahead, time.Since(b.stall.since))
}
