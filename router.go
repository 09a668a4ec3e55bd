package scheduler

import (
	"context"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/node"
)

// A Router scores the workers that can execute a task; see [WithRouter]. It returns
// one score per candidate, in the same order, and higher is better. Returning no
// scores selects [LeastLoaded] routing for the task.
type Router func(ctx context.Context, task string, candidates []RouteCandidate) ([]float64, error)

// A RouteCandidate is a connected worker that has a handler for the task being scored.
type RouteCandidate struct {
	Worker Worker // its maps and slices are read-only

	// The remaining fields cover the task's attempts that the worker has reported
	// since the [Router] was last called.
	Succeeded, Failed int
	MeanDuration      time.Duration // of the successful attempts; 0 if there are none
}

// WithRouter lets function r choose workers for runs by giving each worker a score.
// It applies to queues that use the default routing strategy, [LeastLoaded]. A run
// goes to the highest-scoring worker that has a free slot. If scores are equal or all
// workers are busy, it goes to the least-loaded one. Scores never delay a run, and do
// not override [Requires], [Uses], [Scheduler.SetCanary] or poor [Worker].Health.
//
// Once a second, the leader calls r for each task with more than one worker. The
// calls are sequential and hold no locks, so r may query the scheduler. If r returns
// an error or invalid scores, or panics, that task falls back to LeastLoaded until
// the next round. If a round exceeds one second, its context is canceled and all
// tasks fall back. The log and [Scheduler.Explain] report failures.
//
// Only the leader's router is used, so set it on every node. A leader without one
// uses LeastLoaded. Repeating the option is an [*OptionConflictError].
func WithRouter(r Router) Option {
	return optionFunc(func(c *schedulerConfig) {
		switch {
		case r == nil:
			c.addError(fmt.Errorf("WithRouter: nil function: %w", ErrInvalid))
		case c.router != nil:
			c.addError(&OptionConflictError{Option: "WithRouter", Other: "WithRouter", Reason: "a node has only one router"})
		default:
			c.router = r
		}
	})
}

// forNode converts r to a [node.WorkerScoreFunc]. The result caches worker details across
// tasks, so create a new one each time the leader rescores the workers.
func (r Router) forNode(s *Scheduler) node.WorkerScoreFunc {
	views := make(map[*node.WorkerInfo]Worker)
	return func(ctx context.Context, task string, workers []node.CandidateWorker) ([]float64, error) {
		if isBuiltinTask(task) {
			return nil, nil
		}
		candidates := make([]RouteCandidate, len(workers))
		for i, w := range workers {
			if _, ok := views[w.WorkerInfo]; !ok {
				views[w.WorkerInfo] = s.publicWorker(w.WorkerInfo)
			}
			candidates[i] = RouteCandidate{
				Worker: views[w.WorkerInfo], Succeeded: w.Succeeded, Failed: w.Failed,
				MeanDuration: w.Duration / time.Duration(max(w.Succeeded, 1)),
			}
		}
		return r(ctx, task, candidates)
	}
}
