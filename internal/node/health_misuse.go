package node

import (
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/health"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/store"
)

// describeMisuses reports the tasks whose workflows are retrying a programming error.
// One bug affects all runs of a task, so each task has one problem, which names its
// oldest such run.
func (d *diagnosticsCollector) describeMisuses() []health.Problem {
	oldest, counts := make(map[string]*store.Run), make(map[string]int)
	for run := range cluster.Walk(d.replica.Raft(), (*store.State).Misuses) {
		task := run.Spec.Task
		if counts[task]++; oldest[task] == nil || run.ID.Compare(oldest[task].ID) < 0 {
			oldest[task] = run
		}
	}

	var problems []health.Problem
	for task, run := range oldest {
		p := health.WorkflowMisuse.New(task, task, counts[task], run.ID, nodeerr.FirstLine(run.Misuse()))
		p.Run = run.ID.String()
		problems = append(problems, p)
	}
	return health.Summarize(append(problems, d.describeOmittedSteps()...), health.MoreMisusedWorkflows)
}

// describeOmittedSteps reports the tasks whose workflows recently went on without a step,
// with a repeated one, with a blocked branch, or without keeping their goroutines in order.
func (d *diagnosticsCollector) describeOmittedSteps() (problems []health.Problem) {
	_, now := d.replica.Now()
	for o := range cluster.Walk(d.replica.Raft(), func(s *store.State) iter.Seq[store.OmittedStep] { return slices.Values(s.Meta().Omitted) }) {
		if now < o.Until { // an idle cluster applies no entry that would remove it
			kind := health.WorkflowStepOmitted
			switch {
			case o.Repeated:
				kind = health.WorkflowStepRepeated
			case o.Blocked:
				kind = health.WorkflowBranchBlocked
			case o.Unordered:
				kind = health.WorkflowUnordered
			}
			p := kind.New(o.Task, o.Task, o.Run, nodeerr.FirstLine(o.Error))
			p.Run = o.Run.String()
			problems = append(problems, p)
		}
	}
	return problems
}
