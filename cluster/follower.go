package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
)

// leaderConnector maintains the connection that carries this node's calls and
// status to the leader.
//
// Raft heartbeats do not prove that the leader is reachable, because the leader
// dials those connections. Raft also reports no leader while the local disk is
// failing or after this node's removal; the connector then queries the peers.
type leaderConnector struct {
	node       *Node
	leaderHint atomic.Pointer[string] // the leader according to peers
}

// leaderlessTimeout is how long a node goes without a leader before it queries its
// peers. This is how a removed node learns of its removal.
const leaderlessTimeout = 2 * time.Second

// run connects to each successive leader until the node stops.
func (f *leaderConnector) run() {
	n := f.node
	for {
		changed := n.changes.wait()
		if n.stopping() {
			return
		}

		leader, _ := n.leader()
		if leader == n.cfg.ID {
			n.waits.clear()
		}
		if leader == "" || leader == n.cfg.ID {
			f.wait(changed, leader == "")
			continue
		}

		conn, err := n.conns.dial(n.ctx, leader, streamCalls)
		if err != nil {
			f.leaderHint.Store(nil)
			f.recordResult(err, unavailableReason{"unable to reach the leader, " + describeUnreachable(leader, err), waitWarnDelay})
			_ = awaitChange(n.ctx, changed) // the loop checks for shutdown
			continue
		}
		f.leaderHint.Store(&leader) // only the leader accepts this stream
		n.waits.clear()
		f.forwardTo(newPeerConn(n, conn, leader))
	}
}

// wait blocks until the node's status changes. If it times out without a leader, it
// queries the peers.
func (f *leaderConnector) wait(changed <-chan struct{}, leaderless bool) {
	n := f.node
	timeout := leaderlessTimeout
	if !n.raftRunning() {
		timeout = discoveryInterval
	}
	timer := time.NewTimer(timeout)
	defer timer.Stop()

	select {
	case <-changed:
	case <-timer.C:
		if leaderless && n.bootstrapper.joined.Load() {
			hint, waits, err := f.discoverLeader()
			f.leaderHint.Store(&hint)
			f.recordResult(err, waits)
		}
	case <-n.stop:
	case <-n.parking.parked:
	}
}

// forwardTo forwards commands to the leader over r, until the connection closes or
// the leader changes. During an election it stops forwarding, but still receives
// the replies to earlier commands.
func (f *leaderConnector) forwardTo(r *peerConn) {
	n := f.node
	var own sync.WaitGroup
	own.Go(r.read)
	own.Go(r.reportStatus)

	for over := false; !over; {
		changed := n.changes.wait()
		switch leader, _ := n.leader(); {
		case n.stopping() || leader != "" && leader != r.peer:
			over = true
			continue
		case leader == "":
			n.batcher.follow(nil)
		case n.batcher.follow(r):
			n.changes.send() // wake calls waiting for a leader
		}

		timer := time.NewTimer(leaderlessTimeout)
		select {
		case <-changed:
		case <-r.closed:
			over = true
		case <-timer.C: // a removed node sees no further changes
			leader, _ := n.leader()
			over = leader == ""
		case <-n.stop:
		case <-n.parking.parked:
		}
		timer.Stop()
	}

	n.batcher.follow(nil)
	r.fail(errors.New("leader changed"))
	own.Wait()
}

// An unavailableReason describes why a node is unavailable and how long to wait before
// logging a warning. The zero value means that the node is available.
type unavailableReason struct {
	reason    string
	warnAfter time.Duration
}

// recordResult records why the node is unavailable after an attempt to reach its
// peers, or halts the node if err shows that it can never rejoin.
func (f *leaderConnector) recordResult(err error, waits unavailableReason) {
	n := f.node
	switch {
	case errors.Is(err, ErrDuplicateID), errors.Is(err, ErrNotMember):
		n.stepDown(n.parking.park(err))
	case errors.Is(err, ErrNotLeader), n.stopping(): // transient
	case waits.reason == "":
		n.waits.clear()
	default:
		n.waits.set(waits.reason, waits.warnAfter)
	}
}

// discoverLeader queries all peers for the leader's ID. If there is no leader, the
// second result explains why. An error means that this node was removed from the
// cluster or that another process uses its ID.
func (f *leaderConnector) discoverLeader() (leader string, waits unavailableReason, err error) {
	type leaderLookupResult struct {
		id, leader string
		err        error
	}
	others := f.knownPeers()
	ctx, cancel := context.WithTimeout(f.node.ctx, handshakeTimeout)
	defer cancel()

	var queried sync.WaitGroup
	responses := make(chan leaderLookupResult, len(others)) // one per peer
	for id, addresses := range others {
		queried.Go(func() {
			leader, err := f.queryPeer(ctx, id, addresses)
			responses <- leaderLookupResult{id, leader, err}
		})
	}
	queried.Wait()
	close(responses)

	missing := make(map[string]error) // failure by node ID
	for a := range responses {
		if a.err == nil || errors.Is(a.err, ErrDuplicateID) || errors.Is(a.err, ErrNotMember) {
			leader, err = cmp.Or(leader, a.leader), cmp.Or(err, a.err)
		} else {
			missing[a.id] = a.err
		}
	}
	if leader != "" || err != nil {
		return leader, unavailableReason{}, err
	}
	return "", f.electionBlocker(missing), nil
}

// knownPeers returns the addresses of all known peers by node ID, with Config.Join
// under the key "". It includes the configured peers, because all members recorded
// in the log and the state may have been replaced.
func (f *leaderConnector) knownPeers() map[string][]string {
	n := f.node
	others := make(map[string][]string)
	if len(n.cfg.Cluster.Join) > 0 {
		others[""] = n.cfg.Cluster.Join
	}
	for _, s := range n.latestMembers().Servers {
		others[string(s.ID)] = n.conns.addresses(string(s.ID))
	}
	for id := range n.replica.voters() {
		others[id] = n.conns.addresses(id)
	}
	for _, p := range n.cfg.Cluster.Peers {
		others[p.ID] = n.conns.addresses(p.ID)
	}
	delete(others, n.cfg.ID)
	return others
}

// errPeerLostData means that a member is running with an empty data directory.
var errPeerLostData = errors.New("peer has lost its data")

// queryPeer asks one peer for the leader's ID and checks that this node is still a member.
//
// It connects as if to join, because that makes the peer record this node's
// address. Otherwise the leader could never reach a non-voter whose address has changed.
func (f *leaderConnector) queryPeer(ctx context.Context, id string, addresses []string) (leader string, err error) {
	n := f.node
	fault := errors.New("peer has no known address")
	for _, address := range addresses {
		conn, w, err := n.conns.dialAddress(ctx, address, id, streamJoin)
		if errors.Is(err, ErrDuplicateID) {
			return "", err
		} else if err != nil {
			fault = err
			continue
		}
		_ = conn.Close()

		if rec, known := n.replica.meta().Node(w.From); known && !w.Bootstrapped && rec.Incarnation != w.Incarnation {
			return "", errPeerLostData
		}
		if w.Leader != w.From && w.Leader != "" {
			if conn, w, err = n.conns.dialAddress(ctx, w.LeaderAddress, w.Leader, streamJoin); err != nil {
				continue
			}
			_ = conn.Close()
		}
		if cluster := n.replica.meta().Cluster; w.NonMember && w.Cluster == cluster {
			return "", fmt.Errorf("%w: removed from cluster %s; rejoin with an empty data directory", ErrNotMember, cluster)
		}
		if w.Leader == w.From {
			leader = w.From
		}
		return leader, nil
	}
	return "", fault
}

// electionBlocker explains why there is no leader, for example that too few voters
// are reachable. failures maps the ID of each unreachable node to its error.
func (f *leaderConnector) electionBlocker(failures map[string]error) unavailableReason {
	elect := f.latestVoters()
	missing, lost := make(map[string]string), 0
	for id, err := range failures {
		missing[id] = describeUnreachable(id, err)
		if elect[id] && errors.Is(err, errPeerLostData) {
			missing[id] = fmt.Sprintf(message.PeerLostData, id)
			lost++
		}
	}
	if len(elect) == 0 { // just joined, or the log is closed
		reason := strings.Join(append([]string{message.AwaitingLeaderContact}, slices.Sorted(maps.Values(missing))...), "; ")
		return unavailableReason{reason, electionWarnDelay}
	}

	maps.DeleteFunc(missing, func(id, _ string) bool { return !elect[id] })
	here := len(elect) - len(missing)
	reachable := describeReachable(here, len(elect), slices.Collect(maps.Values(missing)))
	if 2*here > len(elect) {
		return unavailableReason{fmt.Sprintf(message.AwaitingElection, reachable), electionWarnDelay}
	}

	remedy := message.QuorumRemedy
	if 2*lost >= len(elect) {
		remedy = message.QuorumUnrecoverable
	}
	return unavailableReason{fmt.Sprintf(message.AwaitingQuorum, reachable) + "; " + remedy, waitWarnDelay}
}

// latestVoters returns the voters of the latest configuration, committed or not,
// which is the one Raft uses for elections.
func (f *leaderConnector) latestVoters() map[string]bool {
	if inst := f.node.inst.Load(); inst != nil {
		return voterSet(inst.members())
	}
	voters := f.node.replica.voters()
	maps.DeleteFunc(voters, func(_ string, votes bool) bool { return !votes })
	return voters
}
