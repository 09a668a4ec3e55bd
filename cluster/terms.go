package cluster

import (
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"
)

// maxTermJump is the largest plausible term increase: 68 years at two elections a
// second. Raft persists any higher term, so one message with the maximum term would
// prevent all future elections.
const maxTermJump = 1 << 32

// errRPCRejected reports a stale or invalid message from a peer. Unlike
// [ErrDamaged], it implies nothing about stored data.
var errRPCRejected = errors.New("raft message rejected")

func rejectedf(format string, args ...any) error {
	return fmt.Errorf("%w: %s", errRPCRejected, fmt.Sprintf(format, args...))
}

// checkTerm rejects an implausible term from a corrupt or malicious peer.
func (s *failStopLogStore) checkTerm(term uint64) error {
	if current := s.term.Load(); term > current && term-current > maxTermJump {
		return rejectedf("peer sent implausible term %d; current term is %d", term, current)
	}
	return nil
}

// checkStoredTerm returns ErrDamaged if the saved Raft term is implausibly far ahead
// of both the last log entry's term and flushedTerm, the last term in Storage.
func (s *failStopLogStore) checkStoredTerm(flushedTerm uint64) error {
	current, err := s.inner.GetUint64(termKey)
	if err != nil && !isNotFound(err) {
		return corruptf("read the stored Raft term: %v", err)
	}

	last, err := s.inner.LastIndex()
	if err != nil {
		return corruptf("read last index of the log: %v", err)
	}

	var entry raft.Log
	if last > 0 {
		if err := s.GetLog(last, &entry); err != nil {
			return err
		}
	}

	if lastTerm := max(flushedTerm, entry.Term); current > lastTerm && current-lastTerm > maxTermJump {
		return corruptf("implausible stored term %d; last entry has term %d", current, lastTerm)
	}
	return nil
}

// checkRPC rejects malformed Raft RPCs. That includes entries with a term above
// the sender's: a node that stored one would win every election or never vote again.
func (s *failStopLogStore) checkRPC(command any) error {
	var term, last uint64
	switch req := command.(type) {
	case *raft.AppendEntriesRequest:
		term, last = req.Term, req.PrevLogTerm
		for i, entry := range req.Entries {
			index := req.PrevLogEntry + uint64(i) + 1
			if err := checkEntry(index, entry); err != nil {
				return rejectedf("received invalid entry %d: %v", index, err)
			}
			if entry.Term < last {
				return rejectedf("entry %d has term %d, lower than the preceding entry's term %d", index, entry.Term, last)
			}
			last = entry.Term
		}
	case *raft.RequestVoteRequest:
		term, last = req.Term, req.LastLogTerm
	case *raft.RequestPreVoteRequest:
		term, last = req.Term, req.LastLogTerm
	case *raft.InstallSnapshotRequest:
		term, last = req.Term, req.LastLogTerm
		if err := checkConfiguration(req.Configuration); err != nil || req.SnapshotVersion < 1 {
			return rejectedf("received invalid snapshot at index %d, version %d: %v", req.LastLogIndex, req.SnapshotVersion, err)
		}
		// A deposed leader's replication goroutine can outlive its term and pick
		// up a snapshot that already has the next leader's entries.
		if last > term {
			return rejectedf("snapshot from a former leader: sent in term %d, but has entries of term %d", term, last)
		}
	}

	if last > term {
		return rejectedf("peer in Raft term %d reported a log entry from the later term %d", term, last)
	}
	return s.checkTerm(term)
}

// rejectRPC drains an RPC's body, keeping the connection usable, and responds with err.
func rejectRPC(rpc raft.RPC, err error) {
	if rpc.Reader != nil {
		_, _ = io.Copy(io.Discard, rpc.Reader) // writing the response reports any failure
	}
	rpc.Respond(nil, err)
}
