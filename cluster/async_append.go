package cluster

import (
	"slices"

	"github.com/hashicorp/raft"
)

// An asyncAppend is a leader's log write that runs while its entries are replicated,
// so that a commit waits for one sync instead of two in a row.
//
// Raft treats the entries as durable from the start. These rules keep it from
// acting on that too early; DESIGN.md has the full argument.
//
//   - An append is asynchronous only if its commit needs a follower's response.
//   - The transport delays that response until the append has succeeded.
//   - Every other write, such as saving a new term, waits for the append.
//   - After a failed append, no entry is acknowledged or applied.
type asyncAppend struct {
	entries []*raft.Log // consecutive and never modified
	done    chan struct{}
	err     error // set before done is closed
}

// canAppendAsync reports whether logs may be replicated before they are durable. It
// runs on Raft's main goroutine, which alone changes the role and the voters.
func (s *failStopLogStore) canAppendAsync(logs []*raft.Log) bool {
	needsFollower := s.commitNeedsFollowerFunc.Load()
	if needsFollower == nil || !(*needsFollower)() {
		return false
	}

	// A configuration entry may leave a sole voter, which commits it without a response.
	return !slices.ContainsFunc(logs, func(l *raft.Log) bool { return l.Type != raft.LogCommand })
}

// appendAsync waits for the previous append and starts writing logs, which must not be
// empty. Only Raft's main goroutine calls it.
func (s *failStopLogStore) appendAsync(logs []*raft.Log) error {
	if err := s.awaitWritable(); err != nil {
		return err
	}
	a := &asyncAppend{entries: logs, done: make(chan struct{})}
	s.unsynced.Store(a)

	go func() { // awaited by close
		defer close(a.done)

		a.err = s.writeNow("write log", func() error { return s.inner.StoreLogs(logs) })
		if a.err != nil {
			s.readsDisabled.Store(true) // Raft's last index now includes entries that the disk may lack
			return
		}
		s.unsynced.Store(nil)
	}()
	return nil
}

// readUnsynced reads an entry that is being appended, and reports whether there is one.
func (s *failStopLogStore) readUnsynced(index uint64, log *raft.Log) bool {
	a := s.unsynced.Load()
	if a == nil {
		return false
	}
	at := slices.IndexFunc(a.entries, func(l *raft.Log) bool { return l.Index == index })
	if at < 0 {
		return false
	}
	*log = *a.entries[at]
	return true
}

// awaitDurable blocks until the entries that Raft has stored, up to index, are synced.
// It returns the error of a failed append.
func (s *failStopLogStore) awaitDurable(index uint64) error {
	a := s.unsynced.Load()
	if a == nil || index < a.entries[0].Index {
		return nil
	}
	<-a.done
	return a.err
}

// awaitAppend blocks until the append in progress, if any, returns. It waits even if
// the append hangs and has disabled the log.
func (s *failStopLogStore) awaitAppend() {
	if a := s.unsynced.Load(); a != nil {
		<-a.done
	}
}
