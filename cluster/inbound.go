package cluster

import (
	"io"
	"slices"

	"github.com/hashicorp/raft"
)

// Consumer implements [raft.Transport]; raft calls it once. What comes passes through a goroutine that ends with Close.
//
// A copy of the state may hold nothing that this node lacks: it comes late, or the leader is new and does not know how
// far this node is. Raft must not see such a copy. It would go back to it, delete all entries after it, also
// acknowledged ones, and go on as if they were there (issue 697, and what is said there of logs that are emptied). So
// the copy is read and dropped. Raft gets a heartbeat of the same sender instead, judges its term, and its reply is the
// answer. If that is a success it is true: up to the copy's index this node has what the leader has.
func (t *transport) Consumer() <-chan raft.RPC {
	out := make(chan raft.RPC)
	go t.relay(t.Transport.Consumer(), out) // ends with Close
	return out
}

func (t *transport) relay(in <-chan raft.RPC, out chan<- raft.RPC) {
	for {
		select {
		case rpc := <-in:

			// A relay never waits for a body: raft's other messages would wait with it.
			if err := t.guard.checkCommand(rpc.Command); err != nil {
				go refuse(rpc, err) // ends with the body, or the connection
				continue
			}
			switch req := rpc.Command.(type) {
			case *raft.InstallSnapshotRequest:
				if t.has(req.LastLogIndex, req.LastLogTerm) {
					go t.skip(rpc, req, out) // ends with the body, or the connection
					continue
				}
			case *raft.AppendEntriesRequest:
				t.mend(req)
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

// has reports whether the node has all that a copy up to an entry holds.
func (t *transport) has(index, term uint64) bool {
	return index <= t.applied() || t.guard.has(index, term)
}

// skip reads over the body of a copy, so that the connection can go on, and answers as
// raft does to a heartbeat of the same sender. That comes last: a success also tells a
// leader that it still leads.
func (t *transport) skip(rpc raft.RPC, copied *raft.InstallSnapshotRequest, out chan<- raft.RPC) {
	if _, err := io.Copy(io.Discard, rpc.Reader); err != nil {
		rpc.Respond(nil, err)
		return
	}

	answer := make(chan raft.RPCResponse, 1)
	beat := &raft.AppendEntriesRequest{RPCHeader: copied.RPCHeader, Term: copied.Term}

	select {
	case out <- raft.RPC{Command: beat, RespChan: answer}:
	case <-t.done:
		return
	}

	select {
	case a := <-answer:
		if said, ok := a.Response.(*raft.AppendEntriesResponse); ok {
			a.Response = &raft.InstallSnapshotResponse{RPCHeader: said.RPCHeader, Term: said.Term, Success: said.Success}
		}
		rpc.Respond(a.Response, a.Error)
	case <-t.done:
	}
}

// mend changes a message whose entries follow one that this node has applied but that its log does not have, because
// the log begins later, after a copy. Raft would refuse these entries for ever, and the copies that a leader then sends
// bring nothing new. What is applied is in the log of every later leader, so there is nothing to compare. Whether the
// sender leads is for raft to judge, by the term.
//
// mend also limits the commit index to what the message itself covers. Raft would take its whole log for committed,
// although the log may end with entries of another leader.
func (t *transport) mend(req *raft.AppendEntriesRequest) {
	req.LeaderCommitIndex = min(req.LeaderCommitIndex, req.PrevLogEntry+uint64(len(req.Entries)))

	applied := t.applied()
	if req.PrevLogEntry == 0 || req.PrevLogEntry > applied || t.guard.reachesBack(req.PrevLogEntry) {
		return
	}

	req.PrevLogEntry, req.PrevLogTerm = 0, 0 // raft compares nothing
	req.Entries = slices.DeleteFunc(req.Entries, func(l *raft.Log) bool { return l.Index <= applied })
}
