package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// peerIdentity distinguishes processes and data directories that share a node ID.
type peerIdentity struct{ process, incarnation string }

// authorize builds the handshake response that accepts or rejects a connection.
func (l *connManager) authorize(h *handshakeRequest) handshakeResponse {
	n := l.node
	meta := n.replica.meta()
	cluster := meta.Cluster
	w := handshakeResponse{
		Cluster: cluster, From: n.cfg.ID, Incarnation: n.incarnation, Process: l.process, Level: n.cfg.MaxLevel,
		Bootstrapped: n.bootstrapper.joined.Load(), Member: n.membership.isCurrentMember(meta, h), NonMember: n.membership.removed(meta, h),
	}
	w.Leader, w.LeaderAddress = n.leader()

	reject := func(reason uint8, format string, args ...any) {
		w.Rejection, w.Text = reason, fmt.Sprintf(format, args...)
	}

	kind := streamKind(h.Stream)
	ofLeader := kind == streamCalls || kind == streamSession
	switch {
	case h.To != "" && h.To != n.cfg.ID:
		reject(rejectedNode, "node ID mismatch: this is node %q, not %q", n.cfg.ID, h.To)
	case slices.Contains(n.replacedClusters, h.Cluster):
		reject(rejectedReplaced, "cluster %s is obsolete: `escapement recover` created a new cluster from node %q", h.Cluster, n.cfg.ID)
	case kind == streamProbe:
	case h.From == n.cfg.ID && h.Process != l.process:
		reject(rejectedDuplicate, "node ID %q is in use by the process at %s", h.From, l.address)
	case h.Cluster != "" && cluster != "" && h.Cluster != cluster:
		reject(rejectedCluster, "node %q is in cluster %s, but node %q is in cluster %s", n.cfg.ID, cluster, h.From, h.Cluster)
	case kind == streamRaft && cluster != "" && h.Cluster == "" && !w.Member:
		// Raft would follow any peer with a higher term.
		reject(rejectedCluster, "node %q is in cluster %s, but node %q has no cluster ID yet", n.cfg.ID, cluster, h.From)
	case kind == streamRaft && !l.mayLead(meta, h.From):
		reject(rejectedNonMember, "node %q is not a member according to node %q", h.From, n.cfg.ID)
	case ofLeader && !n.Leading():
		reject(rejectedNotLeader, "node %q is not the leader", n.cfg.ID)
	case !l.claimID(meta, h):
		reject(rejectedDuplicate, "node ID %q is in use by another process", h.From)
	case (ofLeader || kind == streamQueries) && w.NonMember:
		reject(rejectedNonMember, "node %q was removed or has lost its data directory", h.From)
	}
	return w
}

// claimID reports whether the connecting peer may use its node ID, and if so
// records it as the ID's owner. When two processes claim one ID, the one with the
// member's registered data directory wins; otherwise the first keeps it while alive.
func (l *connManager) claimID(meta *store.Meta, h *handshakeRequest) bool {
	if h.From == l.node.cfg.ID {
		return true
	}

	l.mu.Lock()
	last := l.processes[h.From]
	l.mu.Unlock()

	rec, known := meta.Node(h.From)
	recorded := known && rec.Incarnation == h.Incarnation
	switch {
	case last.process == h.Process:
		return true
	case recorded && last.incarnation != h.Incarnation, !known && last.process == "":
	case l.idInUse(h, rec.Incarnation, recorded):
		return false
	}

	l.mu.Lock()
	l.processes[h.From] = peerIdentity{h.Process, h.Incarnation}
	if recorded || !known {
		l.advertised[h.From] = h.Address
	}
	l.mu.Unlock()
	return true
}

// idInUse reports whether another live process uses the connecting peer's node ID,
// by probing the other addresses known for that ID. If recorded is true, the
// process must also have the given data directory ID (incarnation).
func (l *connManager) idInUse(h *handshakeRequest, incarnation string, recorded bool) bool {
	ctx, cancel := context.WithTimeout(l.ctx, probeTimeout)
	defer cancel()

	for _, address := range l.addresses(h.From) {
		if address == h.Address {
			continue
		}
		conn, w, err := l.dialAddress(ctx, address, h.From, streamProbe)
		if err != nil {
			continue
		}
		_ = conn.Close()

		if w.Process != h.Process && (!recorded || w.Incarnation == incarnation) {
			return true
		}
	}
	return false
}

const probeTimeout = time.Second

// err returns the error for a rejected handshake, or nil.
func (w *handshakeResponse) err(address string) error {
	switch w.Rejection {
	case accepted:
		return nil
	case rejectedDuplicate:
		return fmt.Errorf("%w: %s", ErrDuplicateID, w.Text)
	case rejectedCluster, rejectedReplaced:
		return fmt.Errorf("%w: %s", ErrOtherCluster, w.Text)
	case rejectedNotLeader:
		return ErrNotLeader
	case rejectedNonMember:
		return fmt.Errorf("%w: %s", ErrNotMember, w.Text)
	}
	return fmt.Errorf("rejected by %s: %s", address, w.Text)
}
