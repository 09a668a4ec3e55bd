package cluster

import "github.com/hashicorp/raft"

// An applyBacklogLimiter limits the memory that a follower uses for log entries
// that are committed but not yet applied.
//
// Raft loads entries as soon as they are committed, and queues thousands regardless
// of their size. A follower that is catching up could hold its whole backlog in
// memory. The limiter prevents this by raising the commit index that Raft sees in
// small steps. It also keeps Raft's queue from filling up during a slow flush,
// which would block heartbeats and cause elections.
//
// Replication is not delayed. The follower always reaches the real commit index,
// because the leader resends it even when idle.
type applyBacklogLimiter struct {
	last  uint64  // last index measured
	sizes []int64 // sizes of the unapplied entries up to last
	bytes int64   // sum of sizes

	// batches has the last index of each batch in Raft's queue. It ignores no-ops,
	// which do not advance the applied index.
	batches []uint64
}

const (
	applyWindowBytes = 16 << 20

	// applyWindowEntries is how many unapplied entries are allowed regardless of size.
	applyWindowEntries = 16

	// Raft queues up to 128 batches. Each holds up to maxAppendEntries entries that
	// were committed together.
	applyWindowBatches = 96
	maxAppendEntries   = 16 // of any size; see extendAppend
)

// limit returns the commit index to report to Raft. It lowers the leader's value,
// commit, if Raft would otherwise load too many unapplied entries into memory.
func (b *applyBacklogLimiter) limit(log raft.LogStore, applied, commit uint64) uint64 {
	if commit <= applied+applyWindowEntries {
		return commit
	}

	b.last = max(b.last, applied)
	for uint64(len(b.sizes)) > b.last-applied {
		b.bytes, b.sizes = b.bytes-b.sizes[0], b.sizes[1:]
	}
	for len(b.batches) > 0 && b.batches[0] <= applied {
		b.batches = b.batches[1:]
	}

	for added := 0; b.last < commit && b.bytes < applyWindowBytes && len(b.batches) < applyWindowBatches; {
		var l raft.Log
		if log.GetLog(b.last+1, &l) != nil {
			return commit // Raft gets the same error
		}
		size := int64(len(l.Data))
		b.last, b.bytes, b.sizes = b.last+1, b.bytes+size, append(b.sizes, size)
		if size > 0 {
			if added%maxAppendEntries == 0 {
				b.batches = append(b.batches, 0)
			}
			b.batches[len(b.batches)-1] = b.last
			added++
		}
	}
	return min(commit, b.last)
}

// A logWithRequest is a follower's log as it will be once Raft has stored a request's entries.
type logWithRequest struct {
	raft.LogStore
	entries []*raft.Log
}

func (l logWithRequest) GetLog(index uint64, log *raft.Log) error {
	if len(l.entries) == 0 || index < l.entries[0].Index || index-l.entries[0].Index >= uint64(len(l.entries)) {
		return l.LogStore.GetLog(index, log)
	}
	*log = *l.entries[index-l.entries[0].Index]
	return nil
}
