package cluster

import (
	"io"
	"slices"

	"github.com/hashicorp/raft"
)

// Consumer implements [raft.Transport] and filters incoming RPCs. Raft calls it once.
//
// A delayed snapshot, or one from a new leader, may be older than the local log.
// Raft would install it and delete later, acknowledged entries, yet act as if it
// still had them (hashicorp/raft#697). Such a snapshot is replaced by a heartbeat
// from the same sender. Reporting success is correct, because this node already has
// all of the snapshot's entries.
func (t *raftTransport) Consumer() <-chan raft.RPC {
	out := make(chan raft.RPC)
	go t.relay(t.Transport.Consumer(), out) // exits on Close
	return out
}

func (t *raftTransport) relay(in <-chan raft.RPC, out chan<- raft.RPC) {
	for {
		select {
		case rpc := <-in:

			// Drain bodies on other goroutines so that they do not block other RPCs.
			if err := t.guard.checkRPC(rpc.Command); err != nil {
				go rejectRPC(rpc, err) // exits with the body or the connection
				continue
			}
			switch req := rpc.Command.(type) {
			case *raft.InstallSnapshotRequest:
				if t.hasEntriesThrough(req.LastLogIndex, req.LastLogTerm) {
					go t.skipSnapshot(rpc, req, out) // exits with the body or the connection
					continue
				}
			case *raft.AppendEntriesRequest:
				t.adjustAppend(req)
				if t.paused() {
					req.LeaderCommitIndex = 0 // store the entries without applying them
				}
				req.LeaderCommitIndex = t.backlog.limit(logWithRequest{t.guard.inner, req.Entries}, t.applied(), req.LeaderCommitIndex)
			case *raft.RequestPreVoteRequest:
				acceptPromotedCandidate(&req.RPCHeader, t.members())
			case *raft.RequestVoteRequest:
				acceptPromotedCandidate(&req.RPCHeader, t.members())
			}

			select {
			case out <- rpc:
			case <-t.done:
				return
			}
		case <-t.done:
			return
		}
	}
}

// hasEntriesThrough reports whether the node already has every entry of a snapshot.
func (t *raftTransport) hasEntriesThrough(index, term uint64) bool {
	return index <= t.applied() || t.guard.hasEntry(index, term)
}

// skipSnapshot discards a snapshot that this node does not need. It passes the
// local Raft a heartbeat instead, and relays the response to the leader.
func (t *raftTransport) skipSnapshot(rpc raft.RPC, snapshot *raft.InstallSnapshotRequest, out chan<- raft.RPC) {
	// The leader takes the response as proof that it still leads. Finish the slow
	// transfer before the heartbeat, so that the proof is fresh.
	if _, err := io.Copy(io.Discard, rpc.Reader); err != nil {
		rpc.Respond(nil, err)
		return
	}

	response := make(chan raft.RPCResponse, 1)
	heartbeat := &raft.AppendEntriesRequest{RPCHeader: snapshot.RPCHeader, Term: snapshot.Term}

	select {
	case out <- raft.RPC{Command: heartbeat, RespChan: response}:
	case <-t.done:
		return
	}

	select {
	case result := <-response:
		if resp, ok := result.Response.(*raft.AppendEntriesResponse); ok {
			result.Response = &raft.InstallSnapshotResponse{RPCHeader: resp.RPCHeader, Term: resp.Term, Success: resp.Success}
		}
		rpc.Respond(result.Response, result.Error)
	case <-t.done:
	}
}

// adjustAppend edits an incoming AppendEntries request to avoid two Raft defects.
//
// First, it caps the commit index at the request's last entry. Raft would otherwise
// also commit later local entries, which may be left over from another leader.
//
// Second, Raft checks that the entry preceding the request is in the local log. If
// that entry was applied and then compacted, the check would fail forever, so
// adjustAppend disables it. This is safe because every later leader has all applied
// entries, and Raft still checks the sender's term.
func (t *raftTransport) adjustAppend(req *raft.AppendEntriesRequest) {
	req.LeaderCommitIndex = min(req.LeaderCommitIndex, req.PrevLogEntry+uint64(len(req.Entries)))

	applied := t.applied()
	if req.PrevLogEntry == 0 || req.PrevLogEntry > applied || t.guard.startsAtOrBefore(req.PrevLogEntry) {
		return
	}

	req.PrevLogEntry, req.PrevLogTerm = 0, 0 // disables the check
	req.Entries = slices.DeleteFunc(req.Entries, func(l *raft.Log) bool { return l.Index <= applied })
}
