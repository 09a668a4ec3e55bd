package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/store"
)

// membershipManager adds and removes nodes. It runs on the leader.
//
// A change updates Raft's configuration first and the replicated node records
// second. If the leader fails in between, the next leader completes the change. In
// the opposite order, a new node could start working before it is a Raft member,
// and a removed node could lose its session while it is still one.
type membershipManager struct {
	node *Node
	busy chansync.Mutex // serializes membership changes
}

const membershipTimeout = 10 * time.Second

// admit adds a node as a non-voter, replacing any member with the same ID but a
// different data directory.
func (m *membershipManager) admit(ctx context.Context, rec store.NodeRecord) error {
	if err := m.busy.Lock(ctx); err != nil {
		return err
	}
	defer m.busy.Unlock()

	n := m.node
	inst, meta := n.inst.Load(), n.replica.meta()
	switch {
	case inst == nil || !n.Leading():
		return ErrNotLeader
	case meta.Cluster == "":
		return errors.New("cluster is still bootstrapping")
	case rec.Level < meta.Level:
		return fmt.Errorf("node %q supports only up to data format level %d, but the cluster uses level %d; upgrade the node", rec.ID, rec.Level, meta.Level)
	}

	known, ok := meta.Node(rec.ID)
	member := isMember(inst.members(), rec.ID)
	if ok && member && known.Incarnation == rec.Incarnation {
		return nil
	}
	if member {
		n.log.Warn("node returned with an empty data directory; adding it as a new member", keyPeer, rec.ID)
		if err := inst.remove(ctx, rec.ID); err != nil {
			return err
		}
	}
	if err := m.updateMetadata(ctx, &store.SetCluster{Remove: []string{rec.ID}}); err != nil {
		return err
	}

	err := inst.await(ctx, func() raft.Future {
		return inst.raft.AddNonvoter(raft.ServerID(rec.ID), raft.ServerAddress(rec.ID), 0, membershipTimeout)
	})
	if err != nil {
		return fmt.Errorf("add node %q: %w", rec.ID, err)
	}
	if err := m.updateMetadata(ctx, &store.SetCluster{Put: []store.NodeRecord{rec}}); err != nil {
		return err
	}
	n.log.Info("node joined", keyPeer, rec.ID)
	return nil
}

var errLastMember = fmt.Errorf("%w: the only node of a cluster cannot be removed", store.ErrConflict)

func (m *membershipManager) remove(ctx context.Context, id string) error {
	if err := m.busy.Lock(ctx); err != nil {
		return err
	}
	defer m.busy.Unlock()
	return m.removeLocked(ctx, id)
}

func (m *membershipManager) removeLocked(ctx context.Context, id string) error {
	n := m.node
	inst := n.inst.Load()
	if inst == nil || !n.Leading() {
		return ErrNotLeader
	}

	members := inst.members()
	_, known := n.replica.meta().Node(id)
	if !known && !isMember(members, id) {
		return fmt.Errorf("%w: %q", ErrNotMember, id)
	}
	if len(members.Servers) == 1 && isMember(members, id) {
		return errLastMember
	}
	if reachable, voters := m.countReachableVoters(members, id); 2*reachable <= voters {
		return fmt.Errorf("remove node %q: quorum would be lost: %d voters would remain, %d of them reachable", id, voters, reachable)
	}

	// A leader that has removed itself cannot write the audit record, so it leaves an
	// audited removal to its successor.
	if id == n.cfg.ID && AuthorOf(ctx) != nil && n.StepAside(ctx) == nil {
		return ErrNotLeader
	}
	if err := inst.remove(ctx, id); err != nil {
		return err
	}
	n.log.Info("node removed", keyPeer, id)
	if id == n.cfg.ID {
		return nil // the next leader updates the state
	}
	return m.updateMetadata(ctx, &store.SetCluster{Remove: []string{id}})
}

// countReachableVoters returns how many voters are reachable and how many there are in total.
// Neither count includes the node with the given ID.
func (m *membershipManager) countReachableVoters(members raft.Configuration, without string) (reachable, voters int) {
	for _, s := range members.Servers {
		if s.Suffrage != raft.Voter || string(s.ID) == without {
			continue
		}
		voters++
		if _, ok := m.node.peerStatuses.recent(string(s.ID)); ok || string(s.ID) == m.node.cfg.ID {
			reachable++
		}
	}
	return reachable, voters
}

func (m *membershipManager) updateMetadata(ctx context.Context, set *store.SetCluster) error {
	res, err := m.node.Propose(ctx, store.Command{Kind: store.KindSetCluster, Cluster: set, By: AuthorOf(ctx)})
	if err == nil && res.Code != store.OK {
		err = fmt.Errorf("cluster metadata update rejected: %s", res.Text)
	}
	return err
}

func (inst *raftInstance) remove(ctx context.Context, id string) error {
	err := inst.await(ctx, func() raft.Future { return inst.raft.RemoveServer(raft.ServerID(id), 0, membershipTimeout) })
	if err != nil {
		return fmt.Errorf("remove node %q: %w", id, err)
	}
	return nil
}

// Remove permanently removes a node, running or not, and ends its leases. The node
// can rejoin only with an empty data directory. Remove blocks until a majority of
// the remaining voters is reachable.
//
// It returns [ErrNotMember] for an unknown node, and [store.ErrConflict] for the only
// one. When ctx is done it returns the last obstacle, such as [ErrNotLeader]; the
// removal may still have taken effect.
func (n *Node) Remove(ctx context.Context, id string) error {
	if err := AuthorOf(ctx).Check(); err != nil {
		return err
	}

	_, known := n.replica.meta().Node(id)
	for retried := false; ; retried = true {
		changed := n.changes.Next()
		err := n.remove(ctx, id)
		switch {
		case retried && known && errors.Is(err, ErrNotMember):
			return nil // an earlier attempt succeeded but its reply was lost
		case err == nil || errors.Is(err, ErrNotMember) || errors.Is(err, errLastMember) || n.stopErr() != nil:
			return err
		}

		switch ctxErr := awaitChange(ctx, changed); {
		case ctxErr != nil && errors.Is(err, ErrNotLeader):
			return n.noLeaderError(ctxErr)
		case ctxErr != nil:
			return fmt.Errorf("%w: %w", err, ctxErr)
		}
	}
}

// remove makes one removal attempt, forwarding it to the leader if necessary.
func (n *Node) remove(ctx context.Context, id string) error {
	if n.Leading() {
		return n.membership.remove(ctx, id)
	}
	leader, _ := n.leader()
	if leader == "" || n.conns == nil {
		return ErrNotLeader
	}
	conn, err := n.conns.dial(ctx, leader, streamJoin)
	if err != nil {
		return err
	}
	defer conn.Close() //nolint:errcheck // no writes are pending

	reply, err := requestMembership(ctx, conn, &joinRequest{Remove: id, By: AuthorOf(ctx)})
	switch {
	case err != nil:
		return err
	case reply.Unknown:
		return fmt.Errorf("%w: %q", ErrNotMember, id)
	case !reply.Done:
		return fmt.Errorf("remove node %q: %s", id, reply.Text)
	}
	return nil
}

func requestMembership(ctx context.Context, conn net.Conn, req *joinRequest) (joinReply, error) {
	ctx, cancel := context.WithTimeout(ctx, membershipTimeout)
	defer cancel()
	release := interruptOnDone(ctx, conn)
	defer release()

	var reply joinReply
	if _, err := conn.Write(appendFrame(nil, frameJoin, req)); err != nil {
		return reply, err
	}
	err := expectFrame(conn, maxHandshakeFrame, frameJoinReply, &reply)
	return reply, err
}

// serve handles a join or removal request. A peer that is only looking for the
// cluster or its leader closes the connection without sending one.
func (m *membershipManager) serve(conn net.Conn, h *handshakeRequest) {
	_ = conn.SetDeadline(time.Now().Add(membershipTimeout)) // the read reports any failure
	var req joinRequest
	if err := expectFrame(conn, maxHandshakeFrame, frameJoin, &req); err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(m.node.conns.ctx, membershipTimeout)
	defer cancel()

	var err error
	switch meta := m.node.replica.meta(); {
	case req.Remove != "" && (!m.isCurrentMember(meta, h) || m.isRemoved(meta, h)):
		err = fmt.Errorf("node %q is not a member and cannot remove nodes", h.From)
	case req.Remove != "":
		err = m.remove(By(ctx, req.By), req.Remove)
	default:
		err = m.admit(ctx, store.NodeRecord{
			ID: h.From, Incarnation: h.Incarnation, Address: h.Address, Level: req.Level, Observer: req.Observer,
		})
	}

	reply := joinReply{Done: err == nil, Unknown: errors.Is(err, ErrNotMember)}
	if err != nil {
		reply.Text = err.Error()
	}
	_, _ = conn.Write(appendFrame(nil, frameJoinReply, &reply)) // the peer retries
}

func (m *membershipManager) isCurrentMember(meta *store.Meta, h *handshakeRequest) bool {
	if rec, ok := meta.Node(h.From); ok {
		return rec.Incarnation == h.Incarnation
	}
	return meta.Cluster == "" && m.node.bootstrapper.isInitialMember(h)
}

// isRemoved reports whether the connecting peer is not a member or has lost its data
// directory. Only the leader can be sure, so other nodes return false.
func (m *membershipManager) isRemoved(meta *store.Meta, h *handshakeRequest) bool {
	inst := m.node.inst.Load()
	if inst == nil || !m.node.Leading() {
		return false
	}
	rec, known := meta.Node(h.From)
	return known && rec.Incarnation != h.Incarnation || !isMember(inst.members(), h.From)
}
