package cluster

import "time"

// proposalStallDetector records when the queue of calls last advanced, so that
// [Node.Strain] can detect a stall without timestamping each call.
type proposalStallDetector struct {
	since time.Time
	taken int
}

// Strain estimates how long a command that adds work, such as an enqueue, waits to
// enter the log. It is 0 while all waiting commands fit in one batch, since
// shedding so few would not help a slow disk.
//
// Poll it regularly: a stall is timed from the first poll that sees it.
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
