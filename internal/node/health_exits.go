package node

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

// describeExits reports the processes that recently ran out of memory or crashed outside any run.
func (d *diagnosticsCollector) describeExits() (problems []health.Problem) {
	_, now := d.replica.Now()
	for _, exit := range slices.Backward(d.replica.Meta().Exits) {
		var p health.Problem
		switch {
		case exit.Until <= now, exit.Task != "":
			continue
		case exit.Cause == store.ExitOutOfMemory:
			p = health.ProcessOutOfMemory.New(exit.Node, exit.Node)
		case exit.Summary == "":
			p = health.ProcessCrashed.New(exit.Node, exit.Node)
		default:
			p = health.ProcessCrashedWith.New(exit.Node, exit.Node, exit.Summary)
		}
		if !slices.ContainsFunc(problems, func(later health.Problem) bool { return later.Key() == p.Key() }) {
			problems = append(problems, p)
		}
	}
	return problems
}

// describeCrashes reports a task that crashes its process, with the latest panic if one was recorded.
func (d *diagnosticsCollector) describeCrashes(c store.TaskCrashes) health.Problem {
	for _, exit := range slices.Backward(d.replica.Meta().Exits) {
		if exit.Task == c.Task && exit.Summary != "" {
			return health.TaskCrashedWith.New(c.Task, c.Task, c.Crashes, exit.Summary)
		}
	}
	return health.TaskCrashing.New(c.Task, c.Task, c.Crashes)
}
