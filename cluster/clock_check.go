package cluster

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/store"
)

// clockSkewChecker verifies a leader's wall clock against its peers.
//
// That clock fires cron schedules and measures the downtime after a full cluster
// restart. The downtime is added to the cluster's monotonic clock, so a wall clock
// that is briefly years ahead would irreversibly start or expire every delayed run.
type clockSkewChecker struct {
	node *Node
	inst *raftInstance
}

// beforeLeading checks a newly elected leader's wall clock, and transfers
// leadership if a quorum agrees on a different time. leads reports whether this
// node remains the leader, and verified whether its clock was confirmed to be correct.
//
// Peers are not queried if the clock matches the previous leader's, because a dead
// peer would delay failover by probeTimeout.
func (c *clockSkewChecker) beforeLeading() (leads, verified bool) {
	n, members := c.node, c.inst.members()
	if n.conns == nil || isSoleVoter(members, n.cfg.ID) {
		return true, isSynchronized(n.cfg.Clock)
	}
	maxSkew := int64(n.cfg.Cluster.MaxClockSkew)
	if offset, leader := n.clocks.leaderOffset(); leader != "" && abs(offset) <= maxSkew {
		return true, false // elapsed time was inherited from the last leader
	}
	offset, agreed := c.samplePeers(members)
	if !agreed || abs(offset) <= maxSkew {
		return true, agreed
	}

	n.skewed.Store(true)
	n.log.Error("clock skew exceeds the limit; declining leadership", keyBound, time.Duration(maxSkew), keyOffset, time.Duration(offset))
	ctx, cancel := context.WithTimeout(n.ctx, membershipTimeout)
	defer cancel()
	if err := c.inst.await(ctx, c.inst.raft.LeadershipTransfer); err != nil {
		n.log.Warn("leadership transfer failed", keyError, err)
		return true, false // a skewed leader is better than none
	}
	return false, false
}

const (
	clockCheckInterval = time.Second      // between checks of an unverified wall clock
	clockStablePeriod  = 10 * time.Minute // a clock that has not stepped for this long is trusted
	clockSettleUptime  = time.Minute      // the part of that period that must follow the last restart
)

// settleLeap corrects the cluster's monotonic clock after a full cluster restart.
// The restart advanced that clock by the downtime, measured with a wall clock that
// may have been wrong (see [store.Leap]). settleLeap waits until the wall clock can
// be trusted, but no longer than that downtime, and then measures again. It gives up
// if the leadership term ends.
func (c *clockSkewChecker) settleLeap(term uint64) {
	n := c.node
	timer := time.NewTimer(clockCheckInterval)
	defer timer.Stop()

	stableSince, ahead := time.Now(), n.clocks.wallMinusElapsed()
	for n.Leading() && n.Term() == term {
		meta := c.downtimeBaseline()
		leap := meta.Leap
		if leap == nil && meta.Correction == nil && n.clocks.leapEnd.Load() == 0 {
			return
		}

		// A clock step restarts the stability period.
		if now := n.clocks.wallMinusElapsed(); abs(now-ahead) > maxUnverifiedLeap {
			stableSince, ahead = time.Now(), now
		}
		wait := clockCheckInterval
		if leap != nil && n.clocks.leapRecorded() {
			wait = c.trySettle(meta, time.Since(stableSince))
		}
		n.Kick() // record the leap or its correction

		timer.Reset(wait)
		select {
		case <-timer.C:
		case <-n.stop:
			return
		case <-n.haltState.halted:
			return
		}
	}
}

// trySettle settles meta.Leap if it can, and returns how long to wait before the next
// check. observed is how long this leader has seen no step of the wall clock.
func (c *clockSkewChecker) trySettle(meta *store.Meta, observed time.Duration) time.Duration {
	clocks := c.node.clocks
	wall, elapsed := clocks.now()
	left, downtime := doubtLeft(meta.Leap, elapsed)

	switch {
	case isClockStable(meta.Leap, store.Moment{Wall: wall, Elapsed: elapsed}, observed) || c.verifyWallClock():
		clocks.settle(meta, math.MaxInt64)
	case left == 0: // the wall clock may still be wrong, so it can at most take back the leap
		clocks.settle(meta, downtime)
	default:
		return min(time.Duration(left), clockCheckInterval)
	}
	return clockCheckInterval
}

// doubtLeft returns how much longer the cluster must run until every deadline that leap
// skipped is due even if the outages took no time, and their total length. All are in ns.
func doubtLeft(leap *store.Leap, elapsed int64) (left, downtime int64) {
	for _, outage := range slices.Backward(leap.Over) {
		length := outage.To - outage.From
		ranSince := elapsed - outage.To - downtime
		left = max(left, length-ranSince)
		downtime += length
	}
	return left, downtime
}

// isClockStable reports whether the wall clock has not stepped for clockStablePeriod.
// observed is how long this leader has seen no step.
//
// The period may span restarts, or a node that restarts often would hold its deadlines
// forever. An outage can hide a step of its own length, so all of them must be short.
func isClockStable(leap *store.Leap, now store.Moment, observed time.Duration) bool {
	if observed >= clockStablePeriod {
		return true
	}
	if leap == nil || observed < clockSettleUptime {
		return false
	}

	first := leap.Over[0]
	before := store.Moment{Wall: leap.Wall, Elapsed: first.From}
	stepped := abs(now.Ahead()-before.Ahead()) > maxUnverifiedLeap
	longOutage := slices.ContainsFunc(leap.Over, func(s store.Span) bool { return s.To-s.From > int64(clockStablePeriod) })
	return !stepped && !longOutage && now.Elapsed-first.To >= int64(clockStablePeriod)
}

// downtimeBaseline returns a copy of the metadata, whose timestamps are the starting
// point for measuring how long the cluster was down.
func (c *clockSkewChecker) downtimeBaseline() *store.Meta {
	n := c.node
	meta := n.replica.meta()
	if n.conns != nil && !isSoleVoter(c.inst.members(), n.cfg.ID) {
		// Measure from the last log entry instead. Peers have verified its timestamp,
		// and the saved clock reading in Known may be older.
		meta.Known = nil
	}
	return meta
}

// verifyWallClock reports whether a quorum agrees with the local wall clock or, for a sole
// voter, whether the clock is synchronized.
func (c *clockSkewChecker) verifyWallClock() bool {
	n, members := c.node, c.inst.members()
	if n.conns == nil || isSoleVoter(members, n.cfg.ID) {
		return isSynchronized(n.cfg.Clock)
	}
	offset, agreed := c.samplePeers(members)
	return agreed && abs(offset) <= int64(n.cfg.Cluster.MaxClockSkew)
}

type clockSample struct {
	node          string
	wall, elapsed int64 // elapsed is 0 if the peer does not track it
	offset        int64 // local minus peer wall time in ns, less the error margin
	ok            bool  // the peer responded
}

// samplePeers returns how far the local wall clock is ahead of the voters' median,
// in ns, and whether a quorum of clocks is close to that median. It also updates
// this node's estimate of the cluster's monotonic time.
func (c *clockSkewChecker) samplePeers(members raft.Configuration) (offset int64, agreed bool) {
	n := c.node
	ctx, cancel := context.WithTimeout(n.ctx, probeTimeout)
	defer cancel()
	samples := make(chan clockSample, len(members.Servers)) // late senders must not block
	voters, queried := voterSet(members), 0
	for _, s := range members.Servers {
		if id := string(s.ID); id != n.cfg.ID {
			queried++
			go func() { samples <- c.samplePeer(ctx, id) }() // exits when ctx is done
		}
	}

	// The previous leader is probably dead, but its clock can be extrapolated.
	offsets := map[string]int64{n.cfg.ID: 0}
	if ahead, leader := n.clocks.leaderOffset(); voters[leader] && leader != n.cfg.ID {
		offsets[leader] = ahead
	}

	for range queried {
		resp := <-samples
		if !resp.ok {
			continue
		}
		// A follower may have been suspended, so its elapsed time is only a lower bound.
		n.clocks.observe(resp.node, resp.elapsed, resp.wall, math.MaxInt64-resp.elapsed)
		if voters[resp.node] {
			offsets[resp.node] = resp.offset
		}
		offset, agreed = clockQuorum(slices.Collect(maps.Values(offsets)), len(voters), int64(n.cfg.Cluster.MaxClockSkew))
		if agreed && n.clocks.elapsed() != 0 {
			break
		}
	}
	return offset, agreed
}

func (c *clockSkewChecker) samplePeer(ctx context.Context, id string) clockSample {
	n := c.node
	for _, address := range n.conns.addresses(id) {
		sent := n.cfg.Clock.Now().UnixNano()
		conn, resp, err := n.conns.dialAddress(ctx, address, id, streamProbe)
		if err != nil {
			continue
		}
		_ = conn.Close()

		roundTrip := n.cfg.Clock.Now().UnixNano() - sent
		if roundTrip < 0 {
			continue // the local clock stepped back
		}
		return clockSample{id, resp.Now, resp.Elapsed, minimumOffset(sent+roundTrip/2-resp.Now, (roundTrip+1)/2), true}
	}
	return clockSample{}
}

// clockQuorum returns the median of the clock offsets, and whether a majority of
// the voters are within maxSkew ns of that median.
func clockQuorum(offsets []int64, voters int, maxSkew int64) (offset int64, agreed bool) {
	offset = median(offsets)
	agreeing := 0
	for _, o := range offsets {
		if abs(o-offset) <= maxSkew {
			agreeing++
		}
	}
	return offset, 2*agreeing > voters
}
