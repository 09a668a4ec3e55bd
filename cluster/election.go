package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// timeElections keeps Raft's timeouts current (see starvation.go), and makes it notice a
// dead leader sooner. It runs until ctx is done.
//
// Raft checks for missed heartbeats at random intervals of one to two timeouts. A voter
// supports an election only after noticing the loss itself, so failover takes two or
// three timeouts. timeElections forces the check as soon as the leader is overdue.
//
// To avoid split votes, voters check in ID order, a quarter timeout apart. That gap is
// large enough even though their last heartbeats arrived at slightly different times.
func (n *Node) timeElections(ctx context.Context, r *raft.Raft) {
	timeout := n.cfg.Heartbeat
	configured := raftTimeouts{timeout, n.cfg.Election, n.cfg.Lease}
	timer := time.NewTimer(timeout)
	defer timer.Stop()

	changed := n.starvation.changes.Next()
	for due, applied := time.Now().Add(timeout), configured; ; {
		select {
		case <-timer.C:
		case <-changed:
			changed = n.starvation.changes.Next()
		case <-ctx.Done():
			return
		}

		_, leader := r.LeaderWithID()
		if t := n.currentTimeouts(string(leader)); t != applied {
			applied = t
			t.apply(r)
		}

		// A late timer means this process was starved and heartbeats may be unread,
		// so wait a little longer.
		delay := timeout / 10
		if time.Since(due) < delay {
			delay = checkLeader(r, n.cfg.ID, timeout, applied.heartbeat-timeout)
		}
		if applied != configured { // follow changes of role, and lapsing slack
			delay = min(delay, probeInterval)
		}
		due = time.Now().Add(delay)
		timer.Reset(delay)
	}
}

// checkLeader makes Raft check whether to start an election once the leader has been
// silent for timeout and slack, plus a delay that differs per voter to avoid split
// votes. It returns the time to wait before the next call.
func checkLeader(r *raft.Raft, id string, timeout, slack time.Duration) time.Duration {
	_, leader := r.LeaderWithID()
	rank := electionRank(r.GetConfiguration().Configuration(), id, string(leader))
	if leader == "" || rank < 0 || r.State() != raft.Follower {
		return timeout
	}

	due := timeout + slack + time.Duration(rank+1)*timeout/4
	if silent := time.Since(r.LastContact()); silent < due {
		return due - silent
	}
	forceHeartbeatCheck(r)
	return timeout
}

// electionRank counts the voters whose IDs sort before id, excluding the leader. It
// returns -1 if id is not a voter.
func electionRank(members raft.Configuration, id, leader string) (rank int) {
	voters := voterSet(members)
	if !voters[id] {
		return -1
	}

	for voter := range voters {
		if voter != leader && voter < id {
			rank++
		}
	}
	return rank
}

// forceHeartbeatCheck makes Raft check now whether the leader's heartbeat is overdue.
// Raft has no API for that, but checks whenever its timeout is lowered.
func forceHeartbeatCheck(r *raft.Raft) {
	timers := r.ReloadableConfig()
	longer := timers
	longer.HeartbeatTimeout++
	longer.ElectionTimeout++ // must be at least HeartbeatTimeout

	for _, t := range []raft.ReloadableConfig{longer, timers} {
		_ = r.ReloadConfig(t) // always valid
	}
}

// StepAside transfers leadership to another voter and waits for the result. It does
// nothing on a follower or a sole voter. Calls block during the transfer and then
// go to the new leader.
//
// A transfer can leave the cluster briefly leaderless, so it is meant for shutdown
// and clock skew.
func (n *Node) StepAside(ctx context.Context) error {
	inst := n.inst.Load()
	if inst == nil || !n.Leading() || isSoleVoter(inst.members(), n.cfg.ID) {
		return nil
	}

	n.log.Info("transferring leadership")
	if err := inst.await(ctx, inst.raft.LeadershipTransfer); err != nil {
		return fmt.Errorf("transfer leadership: %w", err)
	}
	return nil
}
