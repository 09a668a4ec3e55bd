package console

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
)

// "escapement serve" replaces cron, whose users expect a message for each failed job. A job
// is a schedule, or the unscheduled runs of a command. Its first failure is sent at once,
// even if a success has followed, and further ones at most once per jobQuietPeriod.
const (
	jobQuietPeriod = time.Hour

	// jobAlertPeriod keeps an alert open until its last failure can have been sent.
	jobAlertPeriod = jobQuietPeriod + 2*maxCheckInterval

	maxCountedFailures = 1000
)

// failedJobs returns an alert for each job that failed recently, has not succeeded since
// it failed, or is being retried. It returns none outside of "escapement serve".
func (e *alertEvaluator) failedJobs(ctx context.Context, in *alertRuleInput) (alerts []Need, _ error) {
	commands := internals.Node(e.sched).Commands()
	if commands == nil {
		return nil, nil
	}

	add := func(job NeedAbout, active bool) error {
		run, count, err := e.recentFailures(ctx, &job, in.now)
		if err == nil && run.ID.IsZero() && active {
			run, err = e.lastRunIfFailed(ctx, job.Schedule)
		}
		if !run.ID.IsZero() {
			alerts = append(alerts, newJobAlert(job, &run, count))
		}
		return err
	}
	for i := range in.schedules {
		sc := &in.schedules[i]
		if err := add(NeedAbout{Schedule: sc.ID, Task: sc.Task}, !sc.Paused); err != nil {
			return nil, err
		}
	}
	for task := range commands.All() {
		if err := add(NeedAbout{Task: task}, false); err != nil {
			return nil, err
		}
	}
	return alerts, nil
}

// lastRunIfFailed returns a schedule's newest failed run, unless a later one succeeded.
func (e *alertEvaluator) lastRunIfFailed(ctx context.Context, schedule string) (last scheduler.Run, _ error) {
	f := scheduler.RunFilter{Schedule: schedule, States: []scheduler.RunState{scheduler.Succeeded, scheduler.Failed}, Limit: 1}
	err := forEachRun(ctx, e.sched, f, func(r *scheduler.Run) {
		if r.State == scheduler.Failed {
			last = *r
		}
	})
	return last, err
}

// recentFailures counts the runs of a job that failed within jobAlertPeriod. It returns
// the newest, or else a run that is being retried, or else a zero run.
func (e *alertEvaluator) recentFailures(ctx context.Context, job *NeedAbout, now time.Time) (newest scheduler.Run, count int, _ error) {
	f := scheduler.RunFilter{Schedule: job.Schedule, States: []scheduler.RunState{scheduler.Failed}, FinishedSince: now.Add(-jobAlertPeriod), Retrying: true, Limit: maxCountedFailures}
	if job.Schedule == "" {
		f.Tasks = []string{job.Task}
	}
	err := forEachRun(ctx, e.sched, f, func(r *scheduler.Run) {
		switch {
		case r.Schedule != job.Schedule || !r.Parent.IsZero():
		case r.State == scheduler.Failed:
			if count++; count == 1 || r.Finished.After(newest.Finished) {
				newest = *r
			}
		case newest.ID.IsZero() && r.Failures > 0: // a restart of its worker is not the job's failure
			newest = *r
		}
	})
	return newest, count, err
}

func newJobAlert(job NeedAbout, r *scheduler.Run, count int) Need {
	n := Need{Kind: "ticks", Level: "failed", Since: r.Finished, Title: job.Schedule + " failed", Proof: errorLine(r), Values: job}
	n.Values.Run, n.Values.Outcome, n.Values.Count, n.Values.Failed = r.ID, "failed", max(count, 1), count
	if job.Schedule == "" {
		n.Kind, n.Title = "job", job.Task+" failed"
	}

	switch {
	case r.State != scheduler.Failed:
		n.Since, n.Values.Retrying = r.Created, 1
		n.Text = fmt.Sprintf("The run is being retried after %s.", plural(r.Failures, "failed attempt"))
	case count > 1:
		n.Text = fmt.Sprintf("%d runs failed in about the last hour. This is the latest.", count)
	default:
		n.Text = "The run failed and will not be retried."
	}
	return n
}

// reportsFailedJob reports whether n, an alert of "escapement serve", is from [newJobAlert].
func (n *Need) reportsFailedJob() bool {
	return (n.Kind == "ticks" || n.Kind == "job") && n.Values.Outcome == "failed"
}

// coveredByJob reports whether n only repeats the alert about a failed job.
func (n *Need) coveredByJob(job *Need) bool {
	switch p := n.problem(); {
	case n.Kind == "cause", p.Is(health.TaskFailing):
		return n.Values.Task == job.Values.Task
	case p.Is(health.ScheduleFailed): // or ScheduleRetrying, which has the same kind
		return n.Values.Schedule == job.Values.Schedule
	}
	return false
}

// repeatsJobAlert reports whether an alert that was sent some time ago must be sent
// again in its current form.
func repeatsJobAlert(sent, current Need, ago time.Duration) bool {
	if !sent.reportsFailedJob() {
		return current.reportsFailedJob()
	}
	was, is := &sent.Values, &current.Values
	return ago >= jobQuietPeriod && (!current.reportsFailedJob() || is.Run != was.Run || is.Retrying < was.Retrying)
}

const (
	maxOutputLines = 40
	maxOutputBytes = 4 << 10
)

// addRunDetails adds the command and output of the alert's run to n. They are read at the
// time of sending, so that the replicated incident holds no output. A run that cannot be
// read, or is not a command, adds nothing: the alert must still be sent.
func (n *Notification) addRunDetails(ctx context.Context, s *scheduler.Scheduler) {
	r, err := s.Get(ctx, n.Alert.Values.Run)
	if err != nil {
		return
	}
	if last := len(r.Attempts) - 1; last >= 0 && r.Attempts[last].Error != "" { // a retry may have started
		r.Attempt, r.Error = r.Attempts[last].Number, r.Attempts[last].Error
	}

	c, _ := commandOfRun(ctx, s, &r)
	if c.Command == "" { // the log is lost, or the program never started
		c = localCommand(s, r.Task)
	}
	if c.Command == "" {
		return
	}
	n.Command, n.Description = fmt.Sprintf("%.2000s", c.Command), fmt.Sprintf("%.1000s", c.Description)

	var lines []string
	for line, err := range s.Logs(ctx, r.ID, scheduler.LogFilter{Attempt: r.Attempt, Last: maxOutputLines}) {
		if err == nil && (line.Source == "stdout" || line.Source == "stderr") {
			lines = append(lines, line.Text)
		}
	}
	output := strings.Join(lines, "\n")
	if output == "" {
		_, output, _ = strings.Cut(r.Error, "\n\n") // the replicated end of stderr
	}
	output = maskText(internals.Node(s).Commands().MaskOutput(r.Task, printable(output)))
	if cut := len(output) - maxOutputBytes; cut > 0 {
		output = "…" + strings.ToValidUTF8(output[cut:], "")
	}
	n.Output = output
}
