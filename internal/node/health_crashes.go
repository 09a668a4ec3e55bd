package node

import (
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
)

// describeCrashingTasks reports the tasks that have recently crashed a process.
func (d *diagnosticsCollector) describeCrashingTasks() (problems []health.Problem) {
	_, now := d.replica.Now()
	for _, c := range d.replica.Meta().Crashing {
		if c.BlamedUntil() <= now {
			continue
		}
		p := health.TaskCrashing.New(c.Task, c.Task, c.Crashes)
		if !c.Run.IsZero() {
			p.Run = c.Run.String()
		}
		problems = append(problems, p)
		if c.Pause > 0 { // a problem of its own, so that it is notified too
			problems = append(problems, health.TaskCrashHold.New(c.Task, c.Task, c.Crashes, time.Duration(c.Pause), c.Queue))
		}
	}
	return health.Summarize(problems, health.MoreCrashingTasks)
}

// voters lists the cluster's voters as the leader sees them.
func (n *Node) voters() (voters []dispatch.Voter) {
	for _, m := range n.Replica.Raft().Members() {
		if m.Voter {
			voters = append(voters, dispatch.Voter{ID: m.ID, Leader: m.Leader, Reachable: m.Contact >= 0 && m.Silent == 0})
		}
	}
	return voters
}
