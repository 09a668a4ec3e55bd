package node

import (
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

// describeMisuses reports the tasks whose workflows are retrying a programming error.
// One bug affects all runs of a task, so each task has one problem, which names its
// oldest such run.
func (d *diagnosticsCollector) describeMisuses() []health.Problem {
	oldest, counts := make(map[string]*store.Run), make(map[string]int)
	for run := range cluster.Walk(d.replica.raft, (*store.State).Misuses) {
		task := run.Spec.Task
		if counts[task]++; oldest[task] == nil || run.ID.Compare(oldest[task].ID) < 0 {
			oldest[task] = run
		}
	}

	var problems []health.Problem
	for task, run := range oldest {
		p := health.WorkflowMisuse.New(task, task, counts[task], run.ID, FirstLine(run.Misuse()))
		p.Run = run.ID.String()
		problems = append(problems, p)
	}
	return health.Summarize(problems, health.MoreMisusedWorkflows)
}
