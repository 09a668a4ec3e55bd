package node

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

// dialFailureDelay tolerates restarts during a deploy.
const dialFailureDelay = 10 * time.Second

// peerProblems reports the members that are unreachable, lagging or duplicated.
func (n *Node) peerProblems(members []cluster.Member) []health.Problem {
	problems := n.unreachableVoters(slices.Clone(members))
	for _, m := range members {
		faults := storebridge.FaultsOfPeer(n.Replica.Raft(), m.ID)
		reported := slices.ContainsFunc(problems, func(p health.Problem) bool { return p.Subject == m.ID })
		if faults.FailingFor >= dialFailureDelay && !reported {
			problems = append(problems, health.ConnectionFailing.New(m.ID, faults.DialError))
		}
		if faults.Lagging && m.Voter {
			problems = append(problems, health.NodeLagging.New(m.ID, m.ID))
		}
		if faults.Diverged {
			problems = append(problems, health.NodeDiverged.New(m.ID, m.ID))
		}
		if faults.Duplicate != "" {
			problems = append(problems, health.NodeDuplicated.New(m.ID, faults.Duplicate, m.ID))
		}
	}
	return problems
}

// withDialError adds the last connection error, if any, to the problem of a member.
func (n *Node) withDialError(p health.Problem) health.Problem {
	if cause := storebridge.FaultsOfPeer(n.Replica.Raft(), p.Subject).DialError; cause != "" {
		p.Text = health.Join(p.Text, health.Detail(message.LastDialError, cause))
		p.Reason = p.Text.English
	}
	return p
}
