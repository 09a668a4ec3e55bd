package cluster

import (
	"sync"

	"github.com/hashicorp/raft"
)

// minTrailing is the minimum number of Raft log entries that a cluster keeps after they are
// flushed to [Storage]. A follower's last entries can conflict with the leader's, and the leader
// must then resend from before the conflict. If its log does not reach back that far,
// Raft sends the follower snapshots forever (hashicorp/raft#697).
const minTrailing = 1024

// truncateStep limits the entries deleted at once, so that appends are not blocked
// for long.
const truncateStep = 1024

// logSizeEstimator estimates the size of the log to decide where to truncate it. It
// tracks entries in chunks of about retainBytes/256 bytes.
type logSizeEstimator struct {
	mu          sync.Mutex
	retainBytes int64
	total       int64
	chunks      []logChunkByteCount // oldest first
}

type logChunkByteCount struct {
	last  uint64 // index of its last entry
	bytes int64
}

// newLogSizeEstimator returns an estimator for a log whose entries, first through
// last, total the given number of bytes. It assumes that they are equal in size.
func newLogSizeEstimator(retainBytes int64, first, last uint64, bytes int64) *logSizeEstimator {
	s := &logSizeEstimator{retainBytes: retainBytes}
	if first == 0 || last < first {
		return s
	}
	const parts = 256
	n := last - first + 1
	for i := uint64(1); i <= parts; i++ {
		s.add(first+n*i/parts-1, bytes/parts)
	}
	return s
}

func entryBytes(l *raft.Log) int64 { return int64(len(l.Data)+len(l.Extensions)) + 64 }

func (s *logSizeEstimator) append(logs []*raft.Log) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range logs {
		s.add(l.Index, entryBytes(l))
	}
}

func (s *logSizeEstimator) add(last uint64, bytes int64) {
	s.total += bytes
	if n := len(s.chunks); n > 0 && (s.chunks[n-1].bytes < s.retainBytes/256 || s.chunks[n-1].last >= last) {
		s.chunks[n-1].last = last
		s.chunks[n-1].bytes += bytes
		return
	}

	s.chunks = append(s.chunks, logChunkByteCount{last, bytes})
}

// bytesBetween estimates the size of the retained log entries in (after, upTo].
func (s *logSizeEstimator) bytesBetween(after, upTo uint64) (bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.chunks {
		if after < c.last && c.last <= upTo {
			bytes += c.bytes
		}
	}
	return bytes
}

// trimToLimit returns the index up to which the log should be truncated so that about
// s.retainBytes remain, or 0 if it is small enough. It subtracts the entries to be
// deleted from the size estimate.
func (s *logSizeEstimator) trimToLimit() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()

	var upTo uint64
	for len(s.chunks) > 1 && s.total-s.chunks[0].bytes >= s.retainBytes {
		upTo = s.chunks[0].last
		s.total -= s.chunks[0].bytes
		s.chunks = s.chunks[1:]
	}
	return upTo
}
