package cluster

import (
	"fmt"

	"github.com/hashicorp/raft"
)

// installedKey is the Raft stable store key for the index of the last snapshot that this
// node began to install. Saved state that is newer than the Raft log normally indicates
// corruption. At this index it is accepted, because the snapshot explains it.
var installedKey = []byte("escapement.installed")

// checkConsistency returns ErrDamaged if the Raft log does not continue from the last
// entry flushed to Storage, lacks applied entries, or has an implausibly high term.
func (s *failStopLogStore) checkConsistency(at flushedLogPosition, applied uint64) error {
	if err := s.checkStorage(at.index, at.term); err != nil {
		return err
	}
	if err := s.checkStoredTerm(at.term); err != nil {
		return err
	}

	// A reopened log lacks applied entries only if the disk lost synced writes.
	last, err := s.inner.LastIndex()
	if err != nil {
		return corruptf("read last index of the log: %v", err)
	}
	if applied > max(last, at.index) {
		return corruptf("entries up to %d are applied, but the log ends at %d", applied, last)
	}
	return nil
}

// checkStorage verifies that the log continues without a gap from the last entry
// flushed to Storage, given by index and term. A mismatch is expected if a crash
// interrupted a snapshot installation. In that case it empties the obsolete log.
func (s *failStopLogStore) checkStorage(index, term uint64) error {
	first, last, err := logBounds(s.inner)
	if err != nil {
		return err
	}

	if index > last {
		if s.isInstalledSnapshot(index) {
			return s.discard(first, last)
		}
		return corruptf("stored state is at index %d, but the Raft log ends at %d", index, last)
	}
	if first > index+1 {
		return corruptf("stored state is at index %d, but the Raft log begins at %d", index, first)
	}
	if index < first || index == 0 {
		return nil
	}

	var l raft.Log
	if err := s.GetLog(index, &l); err != nil {
		return err
	}
	if l.Term != term && s.isInstalledSnapshot(index) {
		return s.discard(first, last)
	}
	if l.Term != term {
		return corruptf("entry %d has term %d in the log and %d in storage", index, l.Term, term)
	}
	return nil
}

func (s *failStopLogStore) isInstalledSnapshot(index uint64) bool {
	at, err := s.inner.GetUint64(installedKey)
	return err == nil && at == index
}

func (s *failStopLogStore) discard(first, last uint64) error {
	if last == 0 {
		return nil
	}
	if err := s.inner.DeleteRange(first, last); err != nil {
		return fmt.Errorf("discard Raft log entries replaced by a snapshot: %w", err)
	}
	return nil
}
