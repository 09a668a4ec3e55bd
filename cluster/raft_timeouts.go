package cluster

import (
	"reflect"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// raftTimeouts are the timeouts of a running Raft; see [Config].Heartbeat.
type raftTimeouts struct{ heartbeat, election, lease time.Duration }

// currentTimeouts returns the configured timeouts plus the slack for starved nodes, given
// the current leader or "".
func (n *Node) currentTimeouts(leader string) raftTimeouts {
	slack := n.starvation.slack(theFollowers)
	t := raftTimeouts{n.cfg.Heartbeat, n.cfg.Election + slack, n.cfg.Lease + slack}
	if leader == n.cfg.ID {
		return t // on a leader, heartbeat sets only how often it sends one
	}

	// A follower does not use its lease, but ReloadConfig checks the order of all three.
	t.heartbeat += n.starvation.leaderSlack(leader)
	t.election, t.lease = max(t.election, t.heartbeat), min(t.lease, t.heartbeat)
	return t
}

// apply changes the timeouts of r. It must not overlap other changes to r's configuration.
//
// ReloadConfig cannot change the leader lease, although Raft reads it again for every
// check, so apply replaces the private configuration. With a version of Raft that stores
// it differently, the lease stays as configured.
func (t raftTimeouts) apply(r *raft.Raft) {
	if field := reflect.ValueOf(r).Elem().FieldByName("conf"); field.IsValid() && field.Type() == reflect.TypeFor[atomic.Value]() {
		holder := (*atomic.Value)(field.Addr().UnsafePointer())
		if c, ok := holder.Load().(raft.Config); ok {
			c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = t.heartbeat, t.election, t.lease
			holder.Store(c)
			return
		}
	}

	c := r.ReloadableConfig()
	c.HeartbeatTimeout, c.ElectionTimeout = t.heartbeat, t.election
	_ = r.ReloadConfig(c) // always valid
}
