package alerting

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node/failing"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/redact"
	"github.com/escapement-go/scheduler/store"
)

// "escapement serve" replaces cron, whose users expect a message for each failed job. A job
// is a schedule, or the unscheduled runs of a command. Its first failure is sent at once,
// even if a success has followed, and further ones at most once per jobQuietPeriod.
const (
	jobQuietPeriod = time.Hour

	// jobAlertPeriod keeps an alert open until its last failure can have been sent.
	jobAlertPeriod = jobQuietPeriod + 4*time.Minute
)

// loadJobs sets in.jobs, under "escapement serve".
func (e *Evaluator) loadJobs(ctx context.Context, in *Input) error {
	n := internals.Node(e.sched)
	if n.Commands() == nil {
		return nil
	}

	ctx = replica.SkipCorrupt(ctx, nil)
	byTask, err := failing.RecentSchedules(ctx, n.Replica, jobAlertPeriod)
	if err != nil {
		return err
	}
	maps.DeleteFunc(byTask, func(_ string, ids []string) bool { return len(ids) > failing.MaxPerTask }) // causeAlerts reports them
	for _, s := range in.Schedules {
		if !slices.Contains(byTask[s.Task], s.ID) {
			byTask[s.Task] = append(byTask[s.Task], s.ID)
		}
	}
	maps.DeleteFunc(byTask, func(task string, _ []string) bool { return in.Groups[task].ManyFailed })

	var jobs []failing.Job
	for _, ids := range byTask {
		for _, id := range ids {
			jobs = append(jobs, failing.Job{Schedule: id})
		}
	}
	for task := range n.Commands().All() {
		jobs = append(jobs, failing.Job{Task: task})
	}

	in.jobs = make(map[failing.Job]failing.Recent)
	for _, job := range jobs {
		recent, err := in.Verdicts.Recent(ctx, n.Replica, job, jobAlertPeriod)
		if err != nil {
			return err
		}
		if recent.Run != nil {
			in.jobs[job] = recent
		}
	}
	return e.loadUnrecoveredJobs(ctx, in)
}

// loadUnrecoveredJobs adds to in.jobs the reported commands that have not succeeded since their
// last failure, however old that is. A schedule's verdict does the same for its runs.
func (e *Evaluator) loadUnrecoveredJobs(ctx context.Context, in *Input) error {
	sent, err := e.openAlerts(ctx, "job")
	if err != nil {
		return err
	}
	for i := range sent {
		job := failing.Job{Task: sent[i].Values.Task}
		if _, isRecent := in.jobs[job]; isRecent {
			continue
		}
		outage := failing.OpenOutage{Task: job.Task, Since: sent[i].Since.UnixNano()}
		run, err := e.jobJudge.LastFailure(ctx, internals.Node(e.sched).Replica, outage)
		if err != nil {
			return err
		}
		if run != nil && run.State == store.Failed {
			in.jobs[job] = failing.Recent{Run: run}
		}
	}
	return nil
}

func jobAlerts(in *Input) (alerts []Alert) {
	for job, recent := range in.jobs {
		alerts = append(alerts, newJobAlert(job, recent.Run, recent.Failed))
	}
	return alerts
}

func newJobAlert(job failing.Job, r *store.Run, count int) Alert {
	n := Alert{
		Kind: "job", Level: "failed", Since: time.Unix(0, r.Finished).UTC(), Title: cmp.Or(job.Schedule, job.Task) + " failed",
		Values: About{Schedule: job.Schedule, Task: r.Spec.Task, Run: scheduler.RunID(r.ID), Outcome: "failed", Count: max(count, 1), Failed: count},
	}
	if r.More != nil {
		n.Proof, _, _ = strings.Cut(redact.Text(r.More.Error), "\n")
	}

	switch {
	case r.State != store.Failed:
		n.Since, n.Values.Retrying = firstFailure(r), 1
		n.Text = fmt.Sprintf("The run is being retried after %s.", plural(int(r.Failures), "failed attempt"))
	case count > 1:
		n.Text = fmt.Sprintf("%d runs failed in about the last hour. This is the latest.", count)
	default:
		n.Text = "The run failed and will not be retried."
	}
	return n
}

// firstFailure returns when r, which is being retried, began to fail, as far as it is on record.
func firstFailure(r *store.Run) time.Time {
	first := r.Failing().First
	if r.More != nil && len(r.More.Attempts) > 0 { // First may be the time of enqueueing
		first = max(first, r.More.Attempts[0].Finished)
	}
	return time.Unix(0, cmp.Or(first, r.Started, r.Created)).UTC()
}

// reportsFailedJob reports whether n, an alert of "escapement serve", is from [newJobAlert].
func (n *Alert) reportsFailedJob() bool {
	return (n.Kind == "ticks" || n.Kind == "job") && n.Values.Outcome == "failed"
}

// repeatsJobAlert reports whether an alert that was sent some time ago must be sent
// again in its current form.
func repeatsJobAlert(sent, current Alert, ago time.Duration) bool {
	if !sent.reportsFailedJob() {
		return current.reportsFailedJob()
	}
	was, is := &sent.Values, &current.Values
	return ago >= jobQuietPeriod && (!current.reportsFailedJob() || is.Run != was.Run || is.Retrying < was.Retrying)
}
