package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Raft needs only the leader's outgoing connections, but followers and workers
// must dial it. A leader that they cannot dial therefore transfers leadership.
const (
	// unreachableLeaderTimeout is how long a leader waits for a quorum to connect.
	unreachableLeaderTimeout = 10 * time.Second

	// The fault may affect every leader. So a node tries maxReachabilityTransfers
	// times, and again only after it has led a connected quorum for reachableLeaderReset.
	maxReachabilityTransfers = 3
	reachableLeaderReset     = 10 * time.Minute
)

// A reachabilityTracker records whether followers can connect to this node while it leads.
type reachabilityTracker struct {
	// Only the autopilot uses these. It counts time in passes, which excludes pauses.
	term                   uint64
	reachable, unreachable time.Duration
	transfers              int

	mu        sync.Mutex
	connected map[string]int // open streamCalls connections by node ID
}

func (t *reachabilityTracker) addConnections(id string, delta int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.connected == nil {
		t.connected = make(map[string]int)
	}
	t.connected[id] += delta
	if t.connected[id] == 0 {
		delete(t.connected, id)
	}
}

// hasQuorum reports whether this node and the connected voters form a quorum.
func (t *reachabilityTracker) hasQuorum(voters map[string]bool) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	count := 1
	for id := range t.connected {
		if voters[id] {
			count++
		}
	}
	return 2*count > len(voters)
}

// recordPass records one pass of the autopilot, and reports whether a transfer is due.
func (t *reachabilityTracker) recordPass(term uint64, hasQuorum bool) (due bool) {
	if term != t.term {
		t.term, t.reachable, t.unreachable = term, 0, 0
	}
	if hasQuorum {
		t.reachable, t.unreachable = t.reachable+autopilotInterval, 0
		if t.reachable >= reachableLeaderReset {
			t.transfers = 0
		}
		return false
	}

	t.reachable, t.unreachable = 0, t.unreachable+autopilotInterval
	if t.unreachable < unreachableLeaderTimeout {
		return false
	}
	t.unreachable = 0
	return t.transfers < maxReachabilityTransfers
}

// checkReachability transfers leadership if no quorum connects to this node, and the
// other voters that accept new connections form one.
func (a *raftAutopilot) checkReachability(ctx context.Context, members raft.Configuration) error {
	t, voters := &a.reachability, voterSet(members)
	due := t.recordPass(a.Term(), t.hasQuorum(voters))
	if !due || 2*a.countDialable(ctx, voters) <= len(voters) {
		return nil
	}

	t.transfers++
	a.log.Warn("followers cannot connect to this node; transferring leadership")
	return a.StepAside(ctx)
}

func (a *raftAutopilot) countDialable(ctx context.Context, voters map[string]bool) int {
	var count atomic.Int32
	var probes sync.WaitGroup
	for id := range voters {
		if id == a.cfg.ID {
			continue
		}
		probes.Go(func() {
			if conn, err := a.conns.dial(ctx, id, streamProbe); err == nil {
				_ = conn.Close()
				count.Add(1)
			}
		})
	}
	probes.Wait()
	return int(count.Load())
}
