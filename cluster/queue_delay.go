package cluster

import "time"

// stands is since when no entry has taken calls that bring in work, as far as [Node.Strain] has seen: no call has to look at the clock.
type stands struct {
	since time.Time
	taken int
}

// Strain returns how long calls that bring in work wait for the log, or for Storage, while they pile up there; 0 if less waits than one
// entry takes. A few calls that wait for a slow disk are no strain: they would not be better off if they were refused.
//
// It has to be asked every now and then: a wait that it has not seen begin is longer than it says.
func (n *Node) Strain() time.Duration {
	b := n.batcher
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.adding.bytes <= n.cfg.MaxBatchBytes {
		b.stands = stands{}
		return 0
	}
	if b.stands.since.IsZero() || b.stands.taken != b.adding.taken {
		b.stands = stands{time.Now(), b.adding.taken}
	}
	ahead := time.Duration(int64(b.adding.bytes/n.cfg.MaxBatchBytes) * b.pace.Load())
	return max(ahead, time.Since(b.stands.since))
}
