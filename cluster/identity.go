package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// peerIdentity distinguishes processes and data directories that share a node ID.
type peerIdentity struct{ process, incarnation string }

// admit is like authorize, but first rejects a second process with a member's data.
// It fails if ctx is done before that is decided.
func (m *connManager) admit(ctx context.Context, conn *progressConn, req *handshakeRequest) (resp handshakeResponse, err error) {
	if streamKind(req.Stream) == streamProbe {
		return m.authorize(req), nil //nolint:contextcheck // its probes have their own timeout
	}

	err = m.registry.admit(ctx, dataDirectory{req.From, req.Incarnation}, req.Process, conn, func() bool { //nolint:contextcheck // its probes have their own timeout
		resp = m.authorize(req)
		return resp.Rejection == accepted
	})
	if errors.Is(err, errDuplicateProcess) {
		m.node.log.Warn("refused a second process with a copy of a node's data", keyPeer, req.From, keyAddress, conn.remoteHost())
		text := fmt.Sprintf("node %q is connected to another process of node %q, with the same data; one of them is a copy, so keep both directories until you know which", m.node.cfg.ID, req.From)
		return handshakeResponse{From: m.node.cfg.ID, Rejection: rejectedDuplicate, Cloned: true, Text: text}, nil
	}
	return resp, err
}

// authorize builds the handshake response that accepts or rejects a connection.
func (m *connManager) authorize(req *handshakeRequest) handshakeResponse {
	n := m.node
	meta := n.replica.meta()
	cluster := meta.Cluster
	resp := handshakeResponse{
		Cluster: cluster, From: n.cfg.ID, Incarnation: n.incarnation, Process: m.processID, Level: n.cfg.MaxLevel,
		Bootstrapped: n.bootstrapper.joined.Load(), Member: n.membership.isCurrentMember(meta, req), NonMember: n.membership.isRemoved(meta, req),
	}
	resp.Leader, resp.LeaderAddress = n.leader()

	reject := func(reason uint8, format string, args ...any) {
		resp.Rejection, resp.Text = reason, fmt.Sprintf(format, args...)
	}

	kind := streamKind(req.Stream)
	needsLeader := kind == streamCalls || kind == streamSession
	switch {
	case req.To != "" && req.To != n.cfg.ID:
		reject(rejectedNode, "node ID mismatch: this is node %q, not %q", n.cfg.ID, req.To)
	case slices.Contains(n.replacedClusters, req.Cluster):
		reject(rejectedReplaced, "cluster %s is obsolete: `escapement recover` created a new cluster from node %q", req.Cluster, n.cfg.ID)
	case kind == streamProbe:
	case req.From == n.cfg.ID && req.Process != m.processID:
		reject(rejectedDuplicate, "node ID %q is in use by the process at %s", req.From, m.address)
	case req.Cluster != "" && cluster != "" && req.Cluster != cluster:
		reject(rejectedCluster, "node %q is in cluster %s, but node %q is in cluster %s", n.cfg.ID, cluster, req.From, req.Cluster)
	case kind == streamRaft && cluster != "" && req.Cluster == "" && !resp.Member:
		// Raft would follow any peer with a higher term.
		reject(rejectedCluster, "node %q is in cluster %s, but node %q has no cluster ID yet", n.cfg.ID, cluster, req.From)
	case kind == streamRaft && !m.mayLead(meta, req.From):
		reject(rejectedNonMember, "node %q is not a member according to node %q", req.From, n.cfg.ID)
	case needsLeader && !n.Leading():
		reject(rejectedNotLeader, "node %q is not the leader", n.cfg.ID)
	case !m.claimID(meta, req):
		reject(rejectedDuplicate, "node ID %q is in use by another process", req.From)
	case (needsLeader || kind == streamQueries) && resp.NonMember:
		reject(rejectedNonMember, "node %q was removed or has lost its data directory; %s", req.From, rejoinHint)
	}
	return resp
}

// claimID reports whether the connecting peer may use its node ID, and if so records
// it as the ID's owner. If two processes claim one ID, the one with the member's
// registered data directory wins. Otherwise the first keeps the ID until it dies.
func (m *connManager) claimID(meta *store.Meta, req *handshakeRequest) bool {
	if req.From == m.node.cfg.ID {
		return true
	}

	m.mu.Lock()
	last := m.processes[req.From]
	m.mu.Unlock()

	rec, known := meta.Node(req.From)
	recorded := known && rec.Incarnation == req.Incarnation
	switch {
	case last.process == req.Process:
		return true
	case recorded && last.incarnation != req.Incarnation, !known && last.process == "":
	case m.idInUse(req, rec.Incarnation, recorded):
		return false
	}

	m.mu.Lock()
	m.processes[req.From] = peerIdentity{req.Process, req.Incarnation}
	if recorded || !known {
		m.advertised[req.From] = req.Address
	}
	m.mu.Unlock()
	return true
}

// idInUse reports whether another live process has the node ID that a connecting
// peer claims. incarnation identifies the data directory registered for that ID.
// recorded is true if the connecting peer has that directory.
func (m *connManager) idInUse(req *handshakeRequest, incarnation string, recorded bool) bool {
	ctx, cancel := context.WithTimeout(m.ctx, probeTimeout)
	defer cancel()

	for _, address := range m.addresses(req.From) {
		if address == req.Address {
			continue
		}
		conn, resp, err := m.dialAddress(ctx, address, req.From, streamProbe)
		if err != nil {
			continue
		}
		_ = conn.Close()

		// A peer with the registered directory outranks a process without it.
		if resp.Process != req.Process && (!recorded || resp.Incarnation == incarnation) {
			return true
		}
	}
	return false
}

const probeTimeout = time.Second

func (r *handshakeResponse) err(address string) error {
	switch r.Rejection {
	case accepted:
		return nil
	case rejectedDuplicate:
		return fmt.Errorf("%w: %s", ErrDuplicateID, r.Text)
	case rejectedCluster, rejectedReplaced:
		return fmt.Errorf("%w: %s", ErrOtherCluster, r.Text)
	case rejectedNotLeader:
		return ErrNotLeader
	case rejectedNonMember:
		return fmt.Errorf("%w: %s", ErrNotMember, r.Text)
	}
	return fmt.Errorf("rejected by %s: %s", address, r.Text)
}
