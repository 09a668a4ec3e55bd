package node

import (
	"cmp"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

// describePausedWorkflows reports each task that has workflows paused on failure, and
// names the run whose cleanup starts first.
func (d *diagnosticsCollector) describePausedWorkflows() (problems []health.Problem) {
	counts, first := make(map[string]int), make(map[string]*store.Run)
	for run := range cluster.Walk(d.replica.Raft(), (*store.State).PausedOnFailure) {
		task := run.Spec.Task
		if counts[task]++; first[task] == nil || compareCleanupStart(run, first[task]) < 0 {
			first[task] = run
		}
	}

	for task, run := range first {
		p := health.WorkflowsPaused.New(task, task, counts[task], run.ID, d.runs.cleanupTime(run), displayError(run))
		if run.Steps().Paused {
			p = health.WorkflowsHeld.New(task, task, counts[task], run.ID, displayError(run))
		}
		p.Run = run.ID.String()
		problems = append(problems, p)
	}
	return health.Summarize(problems, health.MorePausedWorkflows)
}

// compareCleanupStart orders runs that are paused on failure by when their cleanup
// starts. Those whose pause was extended come last.
func compareCleanupStart(a, b *store.Run) int {
	start := func(r *store.Run) int64 {
		if r.Steps().Paused {
			return store.Never
		}
		return r.CleanupDue()
	}
	return cmp.Or(cmp.Compare(start(a), start(b)), a.ID.Compare(b.ID))
}
