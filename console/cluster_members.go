package console

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node"
)

// clusterMembers lists the members, with what the leader's report says about each.
func clusterMembers(q *apiRequest, sched *scheduler.Scheduler, reports []node.MemberHealth) ([]Node, error) {
	rows := []Node{}
	nodes, err := sched.Nodes(q.ctx())
	if err != nil {
		return rows, err
	}

	self := internals.Node(sched).BasicHealth()
	leader := reportOf(reports, self.Leader)
	editions := internals.Node(sched).MemberEditions()
	for _, n := range nodes {
		row := Node{ID: n.ID, Address: n.Address, Voter: n.Voter, Leader: n.Leader, Observer: n.Observer, Self: n.ID == self.Node, Edition: editions[n.ID]}
		for _, m := range leader.Members {
			if m.ID != n.ID || m.ID == leader.Node {
				continue
			}
			if m.Contact >= 0 {
				row.Contact = m.Contact.Round(time.Millisecond).String()
				row.Behind = leader.Applied - min(m.Applied, leader.Applied)
			} else if m.Silent > 0 { // no contact in this term; it may be the previous leader
				row.Contact = m.Silent.Round(time.Millisecond).String()
			}
			if m.Error > 0 {
				row.ClockOffset, row.ClockError, row.ClockDrift = m.Offset.String(), m.Error.String(), m.Drift
			}
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// reportOf returns the report of a member, which is empty if it has none.
func reportOf(reports []node.MemberHealth, id string) node.MemberHealth {
	if i := slices.IndexFunc(reports, func(h node.MemberHealth) bool { return h.Node == id }); i >= 0 {
		return reports[i]
	}
	return node.MemberHealth{}
}

// addMemberStatus sets each member's Status and Health.
func addMemberStatus(rows []Node, reports []node.MemberHealth) {
	warned := make(map[string]bool)
	for _, h := range reports {
		for _, p := range h.Problems {
			if resource, name := p.About(); p.Severity != health.Info && resource == health.Peer {
				warned[name] = true
			} else if p.Severity != health.Info && resource == health.Self {
				warned[h.Node] = true
			}
		}
	}

	for i := range rows {
		row, h := &rows[i], reportOf(reports, rows[i].ID)
		switch {
		case h.Node == "": // not queried, as in a historical view
			continue
		case !h.Responded():
			row.Status = "unreachable"
			continue
		case !h.OK && h.Role != "past":
			row.Status = "not_ready"
		case warned[row.ID]:
			row.Status = "warning"
		default:
			row.Status = "ok"
		}

		row.Health = &scheduler.Health{
			Node: h.Node, Role: h.Role, Leader: h.Leader, OK: h.OK, Applied: h.Applied, Level: h.Level, Reasons: h.Reasons,
			Backup: scheduler.BackupHealth(h.Backup), Offsite: scheduler.OffsiteHealth(h.Offsite),
		}
		for _, p := range h.Problems {
			row.Health.Problems = append(row.Health.Problems, scheduler.HealthProblem{Kind: p.Kind, Subject: p.Subject, Severity: string(p.Severity), Reason: p.Reason})
		}
		*row.Health = maskHealth(*row.Health)
	}
}
