package failing

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

const (
	maxCountedRuns = 1000 // of one job
	maxScannedRuns = 5000 // in one search for failed schedules
)

// Recent describes a job's latest failures, for notifications that report each one.
type Recent struct {
	// Run is the newest run that failed in the period, or else one that is being retried, or
	// else the last of the job's [Verdict].Streak. It is nil if there is nothing to report.
	Run *store.Run

	Failed int // runs that failed permanently in the period
}

// Recent reads the failures of job from history, even if a success has followed them.
func (v Verdicts) Recent(ctx context.Context, r *replica.Replica, job Job, period time.Duration) (recent Recent, err error) {
	q := failuresIn(r, period)
	q.Schedule = job.Schedule
	if job.Schedule == "" {
		q.Tasks = []string{job.Task}
	}

	seen, copies := 0, stepCopies{replica: r}
	for run, err := range r.Runs().List(ctx, q) {
		if err != nil {
			return Recent{}, err
		}
		replaced, err := copies.replaced(ctx, run)
		if err != nil {
			return Recent{}, err
		}
		if !replaced && run.Step == nil && (run.More == nil || run.More.Schedule == job.Schedule) {
			recent.add(run)
		}
		seen++
		if seen == maxCountedRuns {
			break
		}
	}

	if recent.Run == nil && v[job].Streak > 0 {
		recent.Run, err = LastFailure(ctx, r, job.Schedule)
	}
	return recent, err
}

func failuresIn(r *replica.Replica, period time.Duration) *store.Query {
	q := &store.Query{States: store.StatesOf(store.Failed), Retrying: true}
	q.Wall, q.Elapsed = r.Now()
	q.FinishedSince = q.Wall - int64(period)
	return q
}

// RecentSchedules returns, by task, the schedules of the newest runs that failed in the
// period or are being retried.
func RecentSchedules(ctx context.Context, r *replica.Replica, period time.Duration) (map[string][]string, error) {
	byTask, listed := make(map[string][]string), make(map[string]bool)
	scan := func(tasks ...string) (complete bool, _ error) {
		q, seen := failuresIn(r, period), 0
		q.Tasks = tasks
		for run, err := range r.Runs().List(ctx, q) {
			seen++
			if err != nil || seen > maxScannedRuns {
				return false, err
			}
			if m := run.More; m != nil && !listed[m.Schedule] && r.Schedule(m.Schedule) != nil {
				listed[m.Schedule] = true
				byTask[run.Spec.Task] = append(byTask[run.Spec.Task], m.Schedule)
			}
		}
		return true, nil
	}
	if complete, err := scan(); complete || err != nil {
		return byTask, err
	}

	// A flood of one task's failures must not hide those of another.
	for task := range cluster.Walk(r.Raft(), (*store.State).ScheduledTasks) {
		if len(byTask[task]) > MaxPerTask {
			continue
		}
		if _, err := scan(task); err != nil {
			return nil, err
		}
	}
	return byTask, nil
}

func (r *Recent) add(run *store.Run) {
	switch {
	case run.State == store.Failed:
		r.Failed++
		if r.Failed == 1 || run.Finished > r.Run.Finished {
			r.Run = run
		}
	case r.Run == nil && run.Failures > 0: // a restart of its worker is not the job's failure
		r.Run = run
	}
}

// LastFailure returns the newest run of a schedule's [Verdict].Streak, or nil if those
// runs were deleted or are being retried.
func LastFailure(ctx context.Context, r *replica.Replica, schedule string) (*store.Run, error) {
	var lastSuccess int64
	seen := 0
	for run, err := range r.Runs().List(ctx, &store.Query{Schedule: schedule, States: store.StatesOf(store.Failed, store.Succeeded)}) {
		seen++
		switch {
		case err != nil, seen > maxCountedRuns:
			return nil, err
		case run.State == store.Succeeded: // an older run may have overlapped it
			lastSuccess = max(lastSuccess, run.Finished)
		case run.Finished >= lastSuccess:
			return run, nil
		}
	}
	return nil, nil
}
