package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/internal/chansync"
)

// followerCommitNotifier notifies followers as soon as an entry commits, with an
// empty AppendEntries request. Raft alone would wait for the next entry or up to
// 100 ms, which delays reads on followers.
type followerCommitNotifier struct {
	node      *Node
	committed atomic.Pointer[logPosition] // last applied entry that this node proposed
	wakeup    chan struct{}               // committed changed
}

type logPosition struct{ index, term uint64 }

// notify schedules a message telling followers that the given log position is
// committed. This node must have proposed the entry at that position.
func (c *followerCommitNotifier) notify(pos logPosition) {
	if c.node.conns == nil {
		return
	}
	c.committed.Store(&pos)
	chansync.Notify(c.wakeup)
}

func (c *followerCommitNotifier) run(ctx context.Context, inst *raftInstance) {
	sender := &commitIndexSender{followerCommitNotifier: c, inst: inst, inflight: make(map[raft.ServerID]bool)}
	for {
		select {
		case <-c.wakeup:
			sender.send()
		case <-ctx.Done():
			return
		}
	}
}

type commitIndexSender struct {
	*followerCommitNotifier
	inst *raftInstance

	mu       sync.Mutex
	inflight map[raft.ServerID]bool
}

// send sends the commit index to the followers. A follower whose previous message
// is still in flight gets the latest index afterward.
func (r *commitIndexSender) send() {
	pos := r.committed.Load()
	if pos == nil || r.inst.raft.LastIndex() != pos.index {
		return // the next entry carries the commit index
	}

	for _, s := range r.inst.members().Servers {
		if string(s.ID) == r.node.cfg.ID || !r.begin(s.ID) {
			continue
		}
		r.inst.notices.Go(func() { // bounded by maxNoticeAttempts
			r.sendTo(s, pos)
			r.end(s.ID)
			if r.committed.Load() != pos {
				chansync.Notify(r.wakeup)
			}
		})
	}
}

// begin reserves the right to send the commit index to follower id. It returns false
// if an earlier send to that follower has not finished.
func (r *commitIndexSender) begin(id raft.ServerID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	free := !r.inflight[id]
	r.inflight[id] = true
	return free
}

func (r *commitIndexSender) end(id raft.ServerID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.inflight[id] = false
}

// Retry settings for reporting a commit to a follower that still lacks the log entry.
const (
	noticeRetryDelay  = 5 * time.Millisecond
	maxNoticeAttempts = 10
)

// sendTo tells follower s that an entry is committed, retrying briefly if s lacks it.
func (r *commitIndexSender) sendTo(s raft.Server, pos *logPosition) {
	self := []byte(r.node.cfg.ID)
	for range maxNoticeAttempts {
		// Send the entry's term, which is valid however late the request arrives.
		// Raft's current term may already belong to a new leader, and a request in
		// that term would make the new leader step down.
		accepted, err := r.inst.transport.sendNotice(s.ID, s.Address, &raft.AppendEntriesRequest{
			RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: self, Addr: self},
			Term:      pos.term, PrevLogEntry: pos.index, PrevLogTerm: pos.term, LeaderCommitIndex: pos.index,
		})
		if accepted || err != nil || r.committed.Load() != pos {
			return
		}
		time.Sleep(noticeRetryDelay)
	}
}
