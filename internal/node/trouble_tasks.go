package node

import (
	"context"
	"slices"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node/failing"
)

// describeTasks reports the tasks whose runs keep failing, and those that have not recovered
// since such runs gave up. It omits the tasks in except.
func (d *troubleDetector) describeTasks(ctx context.Context, except map[string]bool) (problems []health.Problem) {
	now, _ := d.replica.LeaderNow()
	var retrying, ended []failing.OpenOutage
	for job, v := range failing.Judge(d.replica) {
		if f := v.Retries; !except[job.Task] {
			problems = append(problems, aboutRun(f.Run, health.TaskFailing.New(f.Task, f.Task, f.Runs, f.Run, errorExcerpt(f.Error))))
			retrying = append(retrying, failing.OpenOutage{Task: job.Task, Since: now})
		}
	}

	d.awaitsRecovery = false
	for _, o := range failing.OpenOutages(d.replica) {
		if o.Cause != 0 || except[o.Task] || slices.ContainsFunc(retrying, o.Same) {
			continue
		}
		switch run, err := d.outages.LastFailure(ctx, d.replica, o); {
		case err != nil: // unreadable history is no evidence of a recovery
			problems = append(problems, health.TaskGaveUp.New(o.Task, o.Task, errorExcerpt(err.Error())))
		case run != nil:
			problems = append(problems, aboutRun(run.ID, health.TaskGaveUp.New(o.Task, o.Task, errorExcerpt(lastError(run)))))
		default:
			ended = append(ended, o)
		}
		d.awaitsRecovery = true
	}

	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	_ = failing.UpdateOutages(ctx, d.replica, retrying, ended) // the next check repeats it
	return problems
}
