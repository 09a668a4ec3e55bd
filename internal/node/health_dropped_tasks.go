package node

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

// droppedTaskDelay is how long a task must lack a handler before its schedules are reported.
// It is longer than a deploy takes to move a task from one process to another.
const droppedTaskDelay = 10 * time.Minute

// droppedTaskProblems reports the schedules whose task a release no longer handles.
func (n *Node) droppedTaskProblems() (problems []health.Problem) {
	_, now := n.Replica.LeaderNow()
	since := now - int64(droppedTaskDelay)
	for d := range Walk(n, func(st *store.State) iter.Seq[store.DroppedTask] { return st.DroppedTasks(since) }) {
		problems = append(problems, health.ScheduledTaskDropped.New(d.Task, d.Task, d.Schedules))
	}
	slices.SortFunc(problems, func(a, b health.Problem) int { return cmp.Compare(a.Reason, b.Reason) })
	return problems
}
