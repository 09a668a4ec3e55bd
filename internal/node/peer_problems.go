package node

import (
	"slices"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

// peerProblems reports the members that are unreachable, lagging or duplicated.
func (n *Node) peerProblems(members []cluster.Member) []health.Problem {
	problems := unreachableVoters(slices.Clone(members))
	for i := range problems {
		p := &problems[i]
		if cause := storebridge.FaultsOfPeer(n.Replica.Raft(), p.Subject).DialError; cause != "" {
			p.Text = health.Join(p.Text, health.Detail(message.LastDialError, cause))
			p.Reason = p.Text.English
		}
	}

	for _, m := range members {
		faults := storebridge.FaultsOfPeer(n.Replica.Raft(), m.ID)
		if faults.Lagging && m.Voter {
			problems = append(problems, health.NodeLagging.New(m.ID, m.ID))
		}
		if faults.Duplicate != "" {
			problems = append(problems, health.NodeDuplicated.New(m.ID, faults.Duplicate, m.ID))
		}
	}
	return problems
}
