package cluster

import (
	"slices"

	"github.com/hashicorp/raft"
)

// awaitsPromotion reports whether the node is configured to vote but is not a voter
// yet. Until then it must not report ready, or an operator might replace the next
// node while the cluster is one voter short and lose the quorum.
func (n *Node) awaitsPromotion() bool {
	if n.cfg.Cluster == nil || n.cfg.Cluster.Observer || n.promoted.Load() {
		return false
	}

	// A replacement node replays configurations in which its predecessor voted
	// under the same ID. Its data directory ID is recorded after the predecessor's
	// removal, so check that first.
	rec, known := n.replica.meta().Node(n.cfg.ID)
	if !known || rec.Incarnation != n.incarnation || !n.replica.voters()[n.cfg.ID] {
		return true
	}
	n.promoted.Store(true)
	return false
}

// acceptPromotedCandidate lets Raft consider a vote request from a member that
// is still a non-voter in this node's log.
//
// In a three-node cluster, the leader and the promoted node can commit a
// promotion without this node. If the leader is then lost, only the promoted
// node has a log recent enough to win, but hashicorp/raft rejects it as a
// non-voter and no leader is ever elected. The Raft algorithm has no such
// check; comparing logs is what makes a vote safe. The library uses header.ID
// only for this check and records the vote under header.Addr, so substituting
// a voter's ID skips the check and changes nothing else.
func acceptPromotedCandidate(header *raft.RPCHeader, members raft.Configuration) {
	nonvoter := slices.ContainsFunc(members.Servers, func(s raft.Server) bool {
		return s.ID == raft.ServerID(header.ID) && s.Suffrage != raft.Voter
	})
	voter := slices.IndexFunc(members.Servers, func(s raft.Server) bool { return s.Suffrage == raft.Voter })
	if nonvoter && voter >= 0 {
		header.ID = []byte(members.Servers[voter].ID)
	}
}
