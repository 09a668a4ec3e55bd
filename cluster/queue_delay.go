package cluster

import "time"

// proposalQueueProgress records when [Node.Strain] last saw the intake queue advance, so
// that calls need no timestamps.
type proposalQueueProgress struct {
	since time.Time
	taken int
}

// Strain estimates the queueing delay of calls that add work. It is 0 while they
// fit in one batch, since rejecting a few calls would not help a slow disk.
//
// Call it periodically: a stall is measured from the first call that observes it.
func (n *Node) Strain() time.Duration {
	b := n.batcher
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.intake.bytes <= n.cfg.MaxBatchBytes {
		b.progress = proposalQueueProgress{}
		return 0
	}
	if b.progress.since.IsZero() || b.progress.taken != b.intake.taken {
		b.progress = proposalQueueProgress{time.Now(), b.intake.taken}
	}
	ahead := time.Duration(int64(b.intake.bytes/n.cfg.MaxBatchBytes) * b.commitLatency.Load())
	return max(ahead, time.Since(b.progress.since))
}
