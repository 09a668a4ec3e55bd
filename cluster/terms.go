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
func (g *faultHandlingLogStore) checkTerm(term uint64) error {
	if now := g.term.Load(); term > now && term-now > maxTermJump {
		return rejectedf("peer sent implausible term %d; current term is %d", term, now)
	}
	return nil
}

// checkStoredTerm returns ErrDamaged if the saved Raft term is implausibly far
// ahead of the last entry's term. The argument is the term of the last entry
// flushed to Storage, which the log may no longer hold.
func (g *faultHandlingLogStore) checkStoredTerm(storage uint64) error {
	now, err := g.inner.GetUint64(termKey)
	if err != nil && !isNotFound(err) {
		return corruptf("read the stored Raft term: %v", err)
	}

	last, err := g.inner.LastIndex()
	if err != nil {
		return corruptf("read last index of the log: %v", err)
	}

	var entry raft.Log
	if last > 0 {
		if err := g.GetLog(last, &entry); err != nil {
			return err
		}
	}

	if entered := max(storage, entry.Term); now > entered && now-entered > maxTermJump {
		return corruptf("implausible stored term %d; last entry has term %d", now, entered)
	}
	return nil
}

// checkCommand rejects malformed Raft RPCs. That includes entries with a term above
// the sender's: a node that stored one would win every election or never vote again.
func (g *faultHandlingLogStore) checkCommand(command any) error {
	var term, last uint64
	switch req := command.(type) {
	case *raft.AppendEntriesRequest:
		term, last = req.Term, req.PrevLogTerm
		for i, entry := range req.Entries {
			at := req.PrevLogEntry + uint64(i) + 1
			if err := checkEntry(at, entry); err != nil {
				return rejectedf("received invalid entry %d: %v", at, err)
			}
			if entry.Term < last {
				return rejectedf("entry %d has term %d, lower than the preceding entry's term %d", at, entry.Term, last)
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
	return g.checkTerm(term)
}

// rejectRPC drains an RPC's body, keeping the connection usable, and responds with err.
func rejectRPC(rpc raft.RPC, err error) {
	if rpc.Reader != nil {
		_, _ = io.Copy(io.Discard, rpc.Reader) // writing the response reports any failure
	}
	rpc.Respond(nil, err)
}
