package node

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

// describeCrashingTasks reports the tasks that have recently crashed a process, and frequent
// losses that no task explains.
func (d *diagnosticsCollector) describeCrashingTasks() (problems []health.Problem) {
	_, now := d.replica.Now()
	meta, awaitVoter := d.replica.Meta(), d.dispatch.TasksAwaitingVoter()
	for _, c := range meta.Crashing {
		if c.BlamedUntil() <= now {
			continue
		}
		p := d.describeCrashes(c)
		if !c.Run.IsZero() {
			p.Run = c.Run.String()
		}
		problems = append(problems, p)
		if c.Pause > 0 { // a problem of its own, so that it is notified too
			problems = append(problems, health.TaskCrashHold.New(c.Task, c.Task, c.Crashes, time.Duration(c.Pause), c.Queue))
		}
		if slices.Contains(awaitVoter, c.Task) {
			problems = append(problems, health.TaskAwaitsVoter.New(c.Task, c.Task, c.Queue))
		}
	}
	problems = health.Summarize(problems, health.MoreCrashingTasks)

	hasCulprit := slices.ContainsFunc(meta.Crashing, func(c store.TaskCrashes) bool {
		return c.Crashes > 0 && now-c.At < int64(dispatch.RecentLossPeriod)
	})
	if lost, frequent := dispatch.RecentLosses(meta.Losses, now); frequent && !hasCulprit {
		problems = append(problems, health.WorkersLost.New("", lost, int(dispatch.RecentLossPeriod.Minutes())))
	}
	return problems
}

func (d *diagnosticsCollector) describeQuarantines() (problems []health.Problem) {
	var tasks []dispatch.QuarantinedTask
	d.replica.View(func(st *store.State) { tasks = d.dispatch.QuarantinedTasks(st) })
	for _, q := range tasks {
		p := health.TaskQuarantined.New(q.Task, q.Task)
		if !q.Run.IsZero() {
			p.Run = q.Run.String()
		}
		problems = append(problems, p)
	}
	return health.Summarize(problems, health.MoreQuarantinedTasks)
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
