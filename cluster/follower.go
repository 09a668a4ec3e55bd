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

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/internal/message"
)

// follower keeps a connection to the node that leads, as long as that is another node. This node's
// calls go through it, and its status.
//
// Raft's heartbeats are no substitute. They come by connections that the leader makes, so they
// arrive even when this node cannot reach the leader, for example behind a firewall. And raft
// says nothing of the leader while this node's disk fails or after it was removed. Then the
// follower asks the other nodes.
type follower struct {
	node *Node
	said atomic.Pointer[string] // who leads, by the word of others: for when raft cannot say
}

// lonely is after how long without a leader the others are asked whether this node is
// still one of them: nobody calls on one that was removed.
const lonely = 2 * time.Second

// run follows one leader after the other until the node ends.
func (f *follower) run() {
	n := f.node
	for {
		changed := n.changes.wait()
		if n.ending() {
			return
		}

		leader, _ := n.leader()
		if leader == n.cfg.ID {
			n.waits.none()
		}
		if leader == "" || leader == n.cfg.ID {
			f.wait(changed, leader == "")
			continue
		}

		conn, err := n.links.dial(n.life, leader, streamCalls)
		if err != nil {
			f.said.Store(nil)
			f.note(err, lack{"cannot reach the leader, " + away(leader, err), complainAfter})
			_ = pause(n.life, changed) // its end is seen above
			continue
		}
		f.said.Store(&leader) // it says so by taking the connection
		n.waits.none()
		f.use(newRemote(n, conn, leader))
	}
}

// wait waits for a change while there is no leader to follow. If none is known for a while it
// asks the others.
func (f *follower) wait(changed <-chan struct{}, leaderless bool) {
	n := f.node
	patience := lonely
	if !n.hears() {
		patience = foundPause
	}
	timer := time.NewTimer(patience)
	defer timer.Stop()

	select {
	case <-changed:
	case <-timer.C:
		if leaderless && n.founding.begun.Load() {
			said, waits, err := f.askAround()
			f.said.Store(&said)
			f.note(err, waits)
		}
	case <-n.stop:
	case <-n.parking.parked:
	}
}

// use sends this node's calls through r as long as its node leads. While nobody
// is known to, none are sent, but those that were sent may still be answered.
func (f *follower) use(r *remote) {
	n := f.node
	var own sync.WaitGroup
	own.Go(r.read)
	own.Go(r.reportStatus)

	for over := false; !over; {
		changed := n.changes.wait()
		switch leader, _ := n.leader(); {
		case n.ending() || leader != "" && leader != r.peer:
			over = true
			continue
		case leader == "":
			n.batcher.follow(nil)
		case n.batcher.follow(r):
			n.changes.send() // calls that wait for a leader may come
		}

		timer := time.NewTimer(lonely)
		select {
		case <-changed:
		case <-r.closed:
			over = true
		case <-timer.C: // of one that was removed nothing changes
			leader, _ := n.leader()
			over = leader == ""
		case <-n.stop:
		case <-n.parking.parked:
		}
		timer.Stop()
	}

	n.batcher.follow(nil)
	r.fail(errors.New("another node leads"))
	own.Wait()
}

// A lack is what a node waits for, "" for nothing, and for how long it is yet too early to complain.
type lack struct {
	why      string
	patience time.Duration
}

// note takes in what came of an attempt to talk to the others: what this node waits for, or
// that it can never take part. Raft may hear from the leader
// all the same, by a connection that the leader has made; calls and runs need one that this
// node makes.
func (f *follower) note(err error, waits lack) {
	n := f.node
	switch {
	case errors.Is(err, ErrDuplicateID), errors.Is(err, ErrNotMember):
		n.standDown(n.parking.park(err))
	case errors.Is(err, ErrNotLeader), n.ending(): // it leads no more, or not yet
	case waits.why == "":
		n.waits.none()
	default:
		n.waits.set(waits.why, waits.patience)
	}
}

// askAround asks the others who leads, and returns what is lacking if nobody does: nothing if
// somebody leads. err says that this node is not in the cluster.
func (f *follower) askAround() (leader string, waits lack, err error) {
	type answer struct {
		id, leader string
		err        error
	}
	others := f.others()
	ctx, cancel := context.WithTimeout(f.node.life, handshakeTime)
	defer cancel()

	var asked sync.WaitGroup
	answers := make(chan answer, len(others)) // one of each
	for id, addresses := range others {
		asked.Go(func() {
			leader, err := f.ask(ctx, id, addresses)
			answers <- answer{id, leader, err}
		})
	}
	asked.Wait()
	close(answers)

	missing := make(map[string]string) // why a node does not answer, by ID
	for a := range answers {
		if a.err == nil || errors.Is(a.err, ErrDuplicateID) || errors.Is(a.err, ErrNotMember) {
			leader, err = cmp.Or(leader, a.leader), cmp.Or(err, a.err)
		} else {
			missing[a.id] = away(a.id, a.err)
		}
	}
	if leader != "" || err != nil {
		return leader, lack{}, err
	}
	return "", f.lacking(missing), nil
}

// others returns the addresses of all who may know of the cluster, by node ID: the addresses of the
// members by the log or, while that is closed, by the state; and those whom the
// configuration names, "" for those without a name. Perhaps none of
// the members that this node knows is left, and only another node can say who leads now.
func (f *follower) others() map[string][]string {
	n := f.node
	others := make(map[string][]string)
	if len(n.cfg.Cluster.Join) > 0 {
		others[""] = n.cfg.Cluster.Join
	}
	if inst := n.inst.Load(); inst != nil {
		for _, s := range inst.members().Servers {
			others[string(s.ID)] = n.links.addresses(string(s.ID))
		}
	}

	for id := range n.replica.voters() {
		others[id] = n.links.addresses(id)
	}
	for _, p := range n.cfg.Cluster.Peers {
		others[p.ID] = n.links.addresses(p.ID)
	}
	delete(others, n.cfg.ID)
	return others
}

// ask asks a node, and the one that leads by its word, whether this one was removed, and
// returns which of them says of itself that it leads.
//
// It asks as a node that joins does. So the others hear where this node is: one that has moved
// and never votes would otherwise wait for a leader who looks for it elsewhere.
func (f *follower) ask(ctx context.Context, id string, addresses []string) (leader string, err error) {
	n := f.node
	fault := errors.New("no address is known")
	for _, address := range addresses {
		conn, w, err := n.links.dialAddress(ctx, address, id, streamJoin)
		if errors.Is(err, ErrDuplicateID) {
			return "", err
		} else if err != nil {
			fault = err
			continue
		}
		_ = conn.Close() // it has said what there is to say

		if w.Leader != w.From && w.Leader != "" {
			if conn, w, err = n.links.dialAddress(ctx, w.LeaderAddress, w.Leader, streamJoin); err != nil {
				continue
			}
			_ = conn.Close() // as above
		}
		if cluster := n.replica.meta().Cluster; w.Stranger && w.Cluster == cluster {
			return "", fmt.Errorf("%w: it was removed from cluster %s, and can come back with an empty folder", ErrNotMember, cluster)
		}
		if w.Leader == w.From {
			leader = w.From
		}
		return leader, nil
	}
	return "", fault
}

// lacking says what is lacking for an election. missing are those who do not answer, by ID,
// and why.
func (f *follower) lacking(missing map[string]string) lack {
	elect := f.electorate()
	if len(elect) == 0 { // it has just been let in, or has no log now
		why := strings.Join(append([]string{message.AwaitingLeaderContact}, slices.Sorted(maps.Values(missing))...), "; ")
		return lack{why, electedWithin}
	}

	maps.DeleteFunc(missing, func(id, _ string) bool { return !elect[id] })
	here := len(elect) - len(missing)
	format, patience := message.AwaitingQuorum, complainAfter
	if 2*here > len(elect) {
		format, patience = message.AwaitingElection, electedWithin
	}
	return lack{fmt.Sprintf(format, count(here, len(elect), slices.Collect(maps.Values(missing)))), patience}
}

// electorate returns who votes for the next leader: raft goes by what its log has, committed
// or not.
func (f *follower) electorate() map[string]bool {
	voters := f.node.replica.voters()
	if inst := f.node.inst.Load(); inst != nil {
		clear(voters)
		for _, s := range inst.members().Servers {
			voters[string(s.ID)] = s.Suffrage == raft.Voter
		}
	}
	maps.DeleteFunc(voters, func(_ string, votes bool) bool { return !votes })
	return voters
}
