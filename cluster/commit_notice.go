package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// commitNotifier notifies followers as soon as an entry commits. Raft alone would
// wait for the next entry or up to 100 ms, which delays reads on followers.
//
// The notice is an empty AppendEntries request. It carries the term of the
// committed entry, so it is valid however late it arrives. Using Raft's current
// term would be unsafe: if another node leads that term, the notice would make it
// step down.
type commitNotifier struct {
	node      *Node
	committed atomic.Pointer[logPosition] // last applied entry that this node proposed
	wakeup    wakeSignal                  // committed changed
}

type logPosition struct{ index, term uint64 }

// notify schedules a message telling followers that the given log position is
// committed. This node must have proposed the entry at that position.
func (c *commitNotifier) notify(at logPosition) {
	if c.node.conns == nil {
		return
	}
	c.committed.Store(&at)
	c.wakeup.wake()
}

func (c *commitNotifier) run(ctx context.Context, inst *raftInstance) {
	round := &commitIndexSender{commitNotifier: c, inst: inst, busy: make(map[raft.ServerID]bool)}
	for {
		select {
		case <-c.wakeup:
			round.send()
		case <-ctx.Done():
			return
		}
	}
}

type commitIndexSender struct {
	*commitNotifier
	inst *raftInstance

	mu   sync.Mutex
	busy map[raft.ServerID]bool
}

// send sends the commit index to the followers. A follower whose previous message
// is still in flight gets the latest index afterward.
func (r *commitIndexSender) send() {
	at := r.committed.Load()
	if at == nil || r.inst.raft.LastIndex() != at.index {
		return // the next entry carries the commit index
	}

	for _, s := range r.inst.members().Servers {
		if string(s.ID) == r.node.cfg.ID || !r.begin(s.ID) {
			continue
		}
		r.inst.notices.Go(func() { // bounded by maxNoticeAttempts
			r.sendTo(s, at)
			r.end(s.ID)
			if r.committed.Load() != at {
				r.wakeup.wake()
			}
		})
	}
}

// begin marks a commit notice to a follower as in flight, or returns false if one
// already is.
func (r *commitIndexSender) begin(id raft.ServerID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	free := !r.busy[id]
	r.busy[id] = true
	return free
}

func (r *commitIndexSender) end(id raft.ServerID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.busy[id] = false
}

// A follower outside the quorum may not have the entry yet, so notices are retried.
const (
	noticeRetryDelay  = 5 * time.Millisecond
	maxNoticeAttempts = 10
)

// sendTo tells follower s that an entry is committed, retrying briefly if s lacks it.
func (r *commitIndexSender) sendTo(s raft.Server, at *logPosition) {
	self := []byte(r.node.cfg.ID)
	for range maxNoticeAttempts {
		taken, err := r.inst.trans.sendNotice(s.ID, s.Address, &raft.AppendEntriesRequest{
			RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: self, Addr: self},
			Term:      at.term, PrevLogEntry: at.index, PrevLogTerm: at.term, LeaderCommitIndex: at.index,
		})
		if taken || err != nil || r.committed.Load() != at {
			return
		}
		timer := time.NewTimer(noticeRetryDelay)
		<-timer.C
	}
}
