package alerting

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node/failing"
	"github.com/escapement-go/scheduler/store"
)

// workloadRules generate the alerts other than health problems. They are few, to avoid alert fatigue.
var workloadRules = []func(*Input) []Alert{unknownOutcomeAlerts, failedCleanupAlerts, causeAlerts, lostRunAlerts, TickAlerts, jobAlerts, workerAlerts, queueAlerts, omittedQueueAlerts, signalAlerts, proposalAlerts, siteAlerts}

// alertLevels is ordered by decreasing severity. "person" marks alerts that await
// a human decision.
var alertLevels = []string{"failed", "blocked", "warn", "person"}

// Evaluate returns the alerts to display, deduplicated and most severe first. It omits
// a cause that has cleared, which notifications keep so that no brief outage goes unreported.
func Evaluate(in *Input) []Alert {
	alerts := in.markSymptoms(withoutRedundant(slices.DeleteFunc(allAlerts(in), in.hasCleared)))
	slices.SortStableFunc(alerts, CompareLevels)
	return alerts
}

// CompareLevels orders alerts by level, the most urgent first.
func CompareLevels(a, b Alert) int {
	return cmp.Compare(slices.Index(alertLevels, a.Level), slices.Index(alertLevels, b.Level))
}

func allAlerts(in *Input) []Alert {
	alerts := append([]Alert{}, HealthAlerts(in)...)
	for _, rule := range workloadRules {
		alerts = append(alerts, rule(in)...)
	}
	return slices.DeleteFunc(alerts, func(a Alert) bool { return in.isReplaced(&a) })
}

func withoutRedundant(alerts []Alert) []Alert {
	return slices.DeleteFunc(slices.Clone(alerts), func(n Alert) bool { return n.CoveredBy(alerts) != nil })
}

// covers reports whether alert n makes other redundant. Among the alerts about one failure, the
// most detailed wins: job, then cause, then ticks, then health. A health warning that blames no job
// is also covered by an overview alert about its task or schedule. A backlog alert is covered by
// the alert about its cause: a missing worker, or a hold after a crash.
func (n *Alert) covers(other *Alert) bool {
	sameTask := n.Values.Task != "" && n.Values.Task == other.Values.Task
	sameSchedule := n.Values.Schedule != "" && n.Values.Schedule == other.Values.Schedule
	byJob, byCause := n.Kind == "job", n.Kind == "cause"
	atSite := n.Values.Site != "" || other.Values.Site != "" // sites have their own names
	if atSite || n.reportsUnsettled() || n.Kind == "queue" || !sameTask && !sameSchedule {
		return false
	}

	switch p := other.problem(); {
	case other.Kind == "queue":
		return n.Kind == "no_worker" || n.problem().Is(health.TaskUnschedulable) || other.Values.Gate == crashHoldGate && isCrashHold(n.problem())
	case other.Kind == "cause":
		return byJob
	case other.Kind == "ticks":
		byGroup := n.Values.Schedules > 0 && other.Values.Schedules == 0 && (n.Proof != "" || other.Proof == "")
		return byGroup || byJob && sameSchedule || byCause && other.Values.Outcome == "failed"
	case p.Is(health.TaskFailing):
		return byJob || byCause
	case p.Is(health.ScheduleFailed): // or ScheduleRetrying, which has the same kind
		return byJob || n.Proof != ""
	case other.Kind != "health", p.Blames(), p.Is(health.WorkflowsPaused): // no other alert states a pause's deadline
		return false
	case p.Is(health.SchedulesStranded): // it always comes with "no worker", which lacks the remedy
		return false
	}
	return !byJob && n.Kind != "health" && other.Level == "warn"
}

// usualCount returns the number of runs that normally fail with c in 15 minutes.
func (in *Input) usualCount(c *Cause) float64 {
	return float64(in.Baseline[c.Cause]) / (24 * 4)
}

// hasCleared reports whether n is about a cause from which its task has recovered.
func (in *Input) hasCleared(n Alert) bool {
	return n.Kind == "cause" && slices.ContainsFunc(in.Causes, func(c Cause) bool {
		retrying := c.Retrying > 0 && in.Verdicts[failing.Job{Task: c.Task}].Retries != nil
		return c.Cause == n.Values.Cause && c.Recovered && !c.Unrecovered && !retrying
	})
}

// causeAlerts alerts on each frequent error of a handler, until its task has recovered.
func causeAlerts(in *Input) (alerts []Alert) {
	for _, c := range in.Causes {
		if !in.isFrequent(&c) && !c.Unrecovered {
			continue
		}
		text := fmt.Sprintf("%s: %d failed permanently in the last 15 minutes, %d retrying.", plural(c.N, "run"), c.Failed, c.Retrying)
		if c.N == 0 {
			text = "The task has not recovered since its last failure."
		}
		alerts = append(alerts, Alert{
			Kind: "cause", Level: "failed", Since: c.First, Proof: c.Error,
			Title: c.Task + " keeps failing with the same error", Text: text,
			Values: About{Task: c.Task, Queue: c.Queue, Cause: c.Cause, Run: c.Run, Count: c.N, Failed: c.Failed, Retrying: c.Retrying},
		})
	}
	return alerts
}

// lostRunAlerts raises one alert for the runs that failed because they were lost with their
// process. It names no task, since any task in that process may have caused the crash.
func lostRunAlerts(in *Input) []Alert {
	n := Alert{Kind: "cause", Level: "failed", Title: "Runs were lost with their worker", Values: About{Outcome: "crashed"}}
	for _, c := range in.Causes {
		if !c.Lost || !in.Verdicts.IsFrequent(c.Task, c.Failed, 0, in.usualCount(&c)) {
			continue
		}
		if n.Values.Failed == 0 || c.First.Before(n.Since) {
			n.Since, n.Values.Run = c.First, c.Run
		}
		n.Values.Failed += c.Failed
	}
	if n.Values.Count = n.Values.Failed; n.Values.Count == 0 {
		return nil
	}
	n.Text = plural(n.Values.Count, "run") + " failed permanently in the last 15 minutes because a worker's process ended."
	return []Alert{n}
}

// TickAlerts raises an alert for each unpaused schedule that has had a failed, blocked,
// skipped or missed tick since its last successful run.
func TickAlerts(in *Input) (alerts []Alert) {
	for _, sc := range in.Schedules {
		if sc.Paused {
			continue
		}

		n := Alert{Kind: "ticks", Level: "warn", Values: About{Schedule: sc.ID, Task: sc.Task}}
		isFailing := in.Verdicts[failing.Job{Schedule: sc.ID}].Streak > 0
		var runningSince time.Time // tick time of the oldest run in progress
		var failed scheduler.RunID // the newest failed run
		for _, tick := range slices.Backward(sc.Last) {
			if tick.Outcome == scheduler.TickRan && tick.State == scheduler.Succeeded.String() {
				break
			}

			if tick.State == scheduler.Running.String() {
				runningSince = tick.At
			}
			outcome := tick.Outcome.String()
			switch {
			case isFailing && tick.State == scheduler.Failed.String():
				failed = cmp.Or(failed, tick.Run)
				outcome, n.Level, n.Proof = tick.State, "failed", cmp.Or(n.Proof, tick.Failure)
			case tick.Outcome == scheduler.TickBlocked:
				n.Level = "blocked"
			case tick.Outcome != scheduler.TickSkipped && tick.Outcome != scheduler.TickMissed:
				continue
			}

			n.Since, n.Values.Run = cmp.Or(tick.FailedAt, tick.At), cmp.Or(failed, n.Values.Run, tick.Run)
			if n.Values.Count++; n.Values.Outcome == "" {
				n.Values.Outcome = outcome // the newest tick's outcome
			}
		}

		if n.Values.Count == 0 {
			continue
		}
		if !runningSince.IsZero() {
			n.Values.Wait, n.Values.Usual = in.Now.Sub(runningSince).Round(time.Second).String(), sc.Took
		}

		n.Title, n.Text = ticksTitle(&n), plural(n.Values.Count, "tick")+" failed or did not run since the last success."
		alerts = append(alerts, n)
	}
	return append(alerts, groupAlerts(in, alerts)...)
}

func ticksTitle(n *Alert) string {
	switch n.Values.Outcome {
	case "failed":
		return n.Values.Schedule + " failed"
	case "skipped":
		return n.Values.Schedule + " is skipping ticks"
	case "blocked":
		return n.Values.Schedule + " has blocked ticks"
	default:
		return n.Values.Schedule + " missed ticks"
	}
}

func workerAlerts(in *Input) (alerts []Alert) {
	for _, r := range in.Unschedulable {
		n := Alert{
			Kind: "no_worker", Level: "blocked", Since: r.Due, Title: "No worker for " + r.Task,
			Text:   unschedulableText(in, r.Task),
			Values: About{Task: r.Task, Queue: r.Queue, Run: r.ID},
		}
		if requires, _ := r.Options["requires"].(map[string]any); requires[store.SiteLabel] != nil {
			n.Values.Gate = "site"
			n.Text = "Its runs wait for a site. None that is connected has the task, labels and resources that they require."
		}
		alerts = append(alerts, n)
	}
	return alerts
}

// unschedulableText explains why no worker can run a task. Only the leader's health has the cause.
func unschedulableText(in *Input, task string) string {
	var reasons []string
	for _, member := range in.Health {
		for _, p := range member.Problems {
			if p.Is(health.TaskUnschedulable) && p.Subject == task {
				reasons = append(reasons, p.Reason)
			}
		}
	}
	if len(reasons) == 0 {
		return "No worker has a handler for this task together with the labels and resources that it requires."
	}
	return "The " + strings.Join(reasons, "; ") + "."
}

// signalAlerts raises one alert per signal name for which workflows may need a person.
func signalAlerts(in *Input) (alerts []Alert) {
	for _, r := range in.SignalWaits {
		if in.Objectives.CoversDelays(r.Task) {
			continue
		}
		i := slices.IndexFunc(alerts, func(n Alert) bool { return n.Values.Signal == r.Signal })
		if i < 0 {
			i = len(alerts)
			alerts = append(alerts, Alert{Kind: "person", Level: "person", Values: About{Task: r.Task, Signal: r.Signal, Run: r.Parent}})
		}
		n := &alerts[i]
		if n.Values.Count++; n.Since.IsZero() || r.Created.Before(n.Since) {
			n.Since, n.Values.Run = r.Created, r.Parent
		}
		n.Title = "1 workflow is waiting for a signal: " + r.Signal
		if n.Values.Count > 1 {
			n.Title = fmt.Sprintf("%d workflows are waiting for a signal: %s", n.Values.Count, r.Signal)
		}
	}
	return alerts
}

func proposalAlerts(in *Input) []Alert {
	if len(in.Proposals) == 0 {
		return nil
	}
	n := Alert{Kind: "proposal", Level: "person", Title: plural(len(in.Proposals), "proposal") + " awaiting review", Values: About{Count: len(in.Proposals)}}
	for _, created := range in.Proposals {
		if n.Since.IsZero() || created.Before(n.Since) {
			n.Since = created
		}
	}
	return []Alert{n}
}

func plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
