package node

import (
	"fmt"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// restartsByDeploys returns the number of times that run was restarted by a process exit since its
// checkpoint last changed, or 0 if that is too few to report. run may be nil.
//
// Preemptions also count as interruptions. They are excluded by checking whether the attempt's
// worker is still alive.
func restartsByDeploys(st *store.State, run *store.Run) int {
	if run == nil || run.More == nil || !dispatch.OftenRestarted(run) {
		return 0
	}

	restarts, unseen := int(run.Interrupts), int(run.Interrupts)
	for i := len(run.More.Attempts) - 1; i >= 0 && unseen > 0; i-- {
		a := &run.More.Attempts[i]
		if a.Outcome != store.OutcomeInterrupted {
			continue
		}
		unseen--
		if ses, exists := st.Session(a.Session); exists && !ses.Ended {
			restarts--
		}
	}
	if restarts < dispatch.ManyRestarts {
		return 0
	}
	return restarts
}

// restartNote returns text to append to the explanation of a run that deploys keep restarting.
func (r *RunService) restartNote(run *store.Run) string {
	var restarts int
	r.replica.View(func(st *store.State) { restarts = restartsByDeploys(st, run) })
	if restarts == 0 {
		return ""
	}
	return fmt.Sprintf("; "+message.RunKeepsRestarting, restarts)
}

// checkRestarts reports each task with runs that deploys keep restarting, and names the oldest.
func (d *troubleDetector) checkRestarts() (problems []health.Problem) {
	type summary struct {
		runs, restarts int
		oldest         store.RunID
	}
	tasks := make(map[string]summary)
	for _, id := range d.dispatch.RestartedRuns() {
		var run *store.Run
		var restarts int
		d.replica.View(func(st *store.State) {
			run = st.LiveRun(id)
			restarts = restartsByDeploys(st, run)
		})
		if restarts == 0 {
			continue
		}

		s := tasks[run.Spec.Task]
		if s.runs == 0 || id.Compare(s.oldest) < 0 {
			s.oldest, s.restarts = id, restarts
		}
		s.runs++
		tasks[run.Spec.Task] = s
	}

	for task, s := range tasks {
		problems = append(problems, aboutRun(s.oldest, health.TaskRestarting.New(task, task, s.runs, s.oldest, s.restarts)))
	}
	return problems
}
