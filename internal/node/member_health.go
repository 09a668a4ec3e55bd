package node

import (
	"context"
	"sync"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/health"
)

// MemberHealth is the part of [Health] that nodes report to each other.
type MemberHealth struct {
	Node     string           `json:"-"`
	OK       bool             `json:"ok,omitempty"`
	Reasons  []string         `json:"reasons,omitempty"` // all that releases up to format level 2 send and read
	Problems []health.Problem `json:"problems,omitempty"`

	Role    string                     `json:"role,omitempty"`
	Leader  string                     `json:"leader,omitempty"`
	Applied uint64                     `json:"applied,omitempty"`
	Level   int                        `json:"level,omitempty"`
	Backup  backup.Status              `json:"backup,omitzero"`
	Offsite backup.OffsiteUploadStatus `json:"offsite,omitzero"`
	Members []cluster.Member           `json:"members,omitempty"` // from the leader only
}

// Responded reports whether the member answered the query.
func (h *MemberHealth) Responded() bool { return h.OK || len(h.Problems) > 0 }

// MemberHealth queries every cluster member, including this node. A member that
// does not respond is not OK and has no problems.
func (n *Node) MemberHealth(ctx context.Context) []MemberHealth {
	_, raft := n.Replica.Identity() // nil until the data directory is open
	if raft == nil || n.Replica.Historical() {
		return []MemberHealth{n.LocalHealth()}
	}
	members := n.Replica.Members()
	all := make([]MemberHealth, len(members))

	var wg sync.WaitGroup
	for i, m := range members {
		wg.Go(func() {
			if m.ID == n.Replica.ID() {
				all[i] = n.LocalHealth()
			} else if res, err := n.Peers.requestBriefly(ctx, m.ID, peerRequest{Health: true}); err == nil {
				all[i] = res.Health
			}
			all[i].Node = m.ID
			all[i].addReleasedProblems()
		})
	}
	wg.Wait()
	return all
}

// LocalHealth returns what this node reports to the other members.
func (n *Node) LocalHealth() MemberHealth {
	h := n.Health()
	report := MemberHealth{
		Node: h.Node, OK: h.OK, Reasons: health.Reasons(h.Problems), Problems: h.Problems,
		Role: h.Role, Leader: h.Leader, Applied: h.Applied, Level: h.Level, Backup: h.Backup, Offsite: h.Offsite,
	}
	if h.Role == roles[cluster.Leader] {
		report.Members = n.Replica.Members()
	}
	return report
}

// addReleasedProblems fills in Problems for a member that sent only Reasons.
func (h *MemberHealth) addReleasedProblems() {
	if len(h.Problems) > 0 {
		return
	}
	for i, reason := range h.Reasons {
		p := health.FromReason(reason)
		if i == 0 && !h.OK {
			p.Severity = health.Error
		}
		h.Problems = append(h.Problems, p)
	}
}
