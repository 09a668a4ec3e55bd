package node

import (
	"context"
	"sync"
)

// MemberHealth is the part of [Health] that nodes report to each other.
type MemberHealth struct {
	Node    string   `json:"-"`
	OK      bool     `json:"ok,omitempty"`
	Reasons []string `json:"reasons,omitempty"`
}

// MemberHealth queries every cluster member, including this node. A member that
// does not respond is not OK and has no reasons.
func (n *Node) MemberHealth(ctx context.Context) []MemberHealth {
	members := n.Replica.Members()
	all := make([]MemberHealth, len(members))

	var wg sync.WaitGroup
	for i, m := range members {
		wg.Go(func() {
			if m.ID == n.Replica.id {
				all[i] = n.localHealth()
			} else {
				all[i] = n.Peers.tryRequest(ctx, m.ID, peerRequest{Health: true}).Health
			}
			all[i].Node = m.ID
		})
	}
	wg.Wait()
	return all
}

func (n *Node) localHealth() MemberHealth {
	h := n.Health()
	return MemberHealth{OK: h.OK, Reasons: h.Reasons}
}
