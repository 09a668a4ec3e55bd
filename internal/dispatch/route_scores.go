package dispatch

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// AttemptStats summarizes the attempts of one task on one worker.
type AttemptStats struct {
	Succeeded, Failed int
	Duration          time.Duration // total of the successful attempts
}

// TaskRoutingScores rates how well each worker suits one task. The scores come from
// the router, an application callback that influences which worker gets a run.
type TaskRoutingScores struct {
	BySession map[uint64]float64 // higher is better
	Error     string             // why there are no scores, if the router failed
}

// TakeAttemptStats returns statistics on the attempts reported since the previous
// call, by worker session and task. Nothing is collected before the first call, so
// only nodes that score their workers pay for the statistics.
func (d *Dispatcher) TakeAttemptStats() map[uint64]map[string]AttemptStats {
	d.mu.Lock()
	defer d.mu.Unlock()
	stats := d.tracker.attemptStats
	d.tracker.attemptStats = make(map[uint64]map[string]AttemptStats)
	return stats
}

func (r *leaseTracker) countAttempt(run *store.Run, rep *store.Report) {
	if run == nil {
		return
	}
	stats := r.attemptStats[run.Session][run.Spec.Task]
	switch rep.Outcome {
	case store.OutcomeSucceeded:
		if runspec.BroadcastPolicy(run.Spec) != "" { // the task's handler was not called
			return
		}
		stats.Succeeded++
		stats.Duration += time.Duration(max(rep.Finished-rep.Started, 0))
	case store.OutcomeFailed, store.OutcomePermanent, store.OutcomeRetryAfter, store.OutcomeUnreadable, store.OutcomeMisfit:
		stats.Failed++
	default:
		return
	}
	if r.attemptStats[run.Session] == nil {
		r.attemptStats[run.Session] = make(map[string]AttemptStats)
	}
	r.attemptStats[run.Session][run.Spec.Task] = stats
}

// SetScores takes ownership of the custom router's new worker scores, by task.
func (d *Dispatcher) SetScores(scores map[string]TaskRoutingScores) {
	d.mu.Lock()
	defer d.unlock()
	d.scores = scores
	for session, w := range d.tracker.workers {
		w.scores = nil
		for task := range w.tasks {
			if score, ok := scores[task].BySession[session]; ok {
				if w.scores == nil {
					w.scores = make(map[string]float64)
				}
				w.scores[task] = score
			}
		}
	}
}

// score returns the score that the application's router gave w for a task. ok is
// false if there is no score. It is also false if w has no free slot, so that runs
// never queue up behind a preferred worker.
func (w *workerState) score(task string) (score float64, ok bool) {
	if w.scores == nil || w.held >= w.effectiveSlots {
		return 0, false
	}
	score, ok = w.scores[task]
	return score, ok
}

// explainRouter adds the custom router's view to the given results, which explain why a
// run can or cannot start. It appends the router's error, or else its preferred worker.
// The caller must first evaluate the start conditions for l, which sets l.worker.
func (d *Dispatcher) explainRouter(all []RunStartCheckResult, l *runStartCandidate) []RunStartCheckResult {
	if l.queue.Routing != store.RouteLeastLoaded {
		return all
	}
	if text := d.scores[l.at.task].Error; text != "" {
		return append(all, RunStartCheckResult{Name: "router", Open: true, Reason: fmt.Sprintf(message.RouterFailed, text)})
	}
	if w := l.worker; w != nil {
		if _, ok := w.score(l.at.task); ok {
			return append(all, RunStartCheckResult{Name: "router", Open: true, Reason: fmt.Sprintf(message.RouterPrefers, w.capabilities.Node)})
		}
	}
	return all
}
