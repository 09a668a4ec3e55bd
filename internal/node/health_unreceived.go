package node

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// unreceivedAfter is the time for which a handler may leave a failure unreceived before it is
// reported.
const unreceivedAfter = 10 * time.Minute

// overdueFailure describes the failed step or branch to report for run at the elapsed time
// now, or returns "".
func overdueFailure(run *store.Run, now int64) string {
	failure, since, final := storeops.Table.Unreceived(run)
	if !final && time.Duration(now-since) < unreceivedAfter {
		return ""
	}
	return failure
}

// unreceivedNote returns text to append to the explanation of a workflow's state, if it has
// not received a failure.
func (r *RunService) unreceivedNote(run *store.Run) string {
	_, now := r.replica.Now()
	if failure := overdueFailure(run, now); failure != "" {
		return fmt.Sprintf("; "+message.FailureUnreceived, failure)
	}
	return ""
}

// describeUnreceived reports the tasks whose workflows have not received a failure. Each
// notice names the oldest such run that is unfinished, or else the latest that succeeded.
func (d *diagnosticsCollector) describeUnreceived() []health.Problem {
	_, now := d.replica.Now()
	oldest, counts := make(map[string]*store.Run), make(map[string]int)
	for run := range cluster.Walk(d.replica.Raft(), storeops.Table.WithUnreceived) {
		if overdueFailure(run, now) == "" {
			continue
		}
		task := run.Spec.Task
		counts[task]++
		if oldest[task] == nil || run.ID.Compare(oldest[task].ID) < 0 {
			oldest[task] = run
		}
	}

	var problems []health.Problem
	for task, run := range oldest {
		p := health.FailureUnreceived.New(task, task, counts[task], run.ID, overdueFailure(run, now))
		p.Run = run.ID.String()
		problems = append(problems, p)
	}
	for _, o := range d.replica.Meta().Unawaited {
		if now < o.Until && oldest[o.Task] == nil { // an idle cluster applies no entry that would remove it
			p := health.FailureIgnored.New(o.Task, o.Task, o.Run, o.Error)
			p.Run = o.Run.String()
			problems = append(problems, p)
		}
	}
	return health.Summarize(problems, health.MoreUnreceivedFailures)
}
