package ai

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// A failingTask is a task whose failure rate has risen.
type failingTask struct {
	finding  Finding
	failures Failures
	from, to time.Time // it began failing in this period; zero if unknown
	until    time.Time // its last failure, if it has succeeded since
}

// findOnset sets the period in which t's latest streak of failed runs began: between its
// last success and its first failure. A task that only fails now and then has no onset.
func (a *ruleBasedAnalyzer) findOnset(ctx context.Context, t *failingTask) error {
	const minStreak, unknownPeriod = 3, 5 * time.Minute
	filter := scheduler.RunFilter{Tasks: []string{t.finding.Task}, States: []scheduler.RunState{scheduler.Failed}}
	failure, err := newestRun(ctx, a.sched, filter)
	if err != nil || failure.ID.IsZero() || len(t.failures.Groups) == 0 {
		return err
	}

	// A workflow always fails together with the task of its failed step.
	step, err := newestRun(ctx, a.sched, scheduler.RunFilter{Parent: failure.ID, States: filter.States})
	if err != nil || !step.ID.IsZero() && step.StepKind == "" && step.Task != failure.Task {
		return err
	}

	success, err := newestRun(ctx, a.sched, scheduler.RunFilter{Tasks: filter.Tasks, States: succeeded, Before: failure.ID})
	if err != nil {
		return err
	}

	latest, err := newestRun(ctx, a.sched, scheduler.RunFilter{Tasks: filter.Tasks, States: succeeded})
	if err != nil {
		return err
	}
	if latest.ID != success.ID {
		t.until = failure.Finished
	}

	streak := 0
	filter.From, filter.Limit = success.Created, maxSampledRuns
	for r, err := range scanRuns(ctx, a.sched, filter) {
		if err != nil {
			return err
		}
		failure = r
		streak++
	}
	if streak < minStreak {
		return nil
	}

	t.from, t.to = success.Created, failure.Finished
	if len(failure.Attempts) > 0 {
		t.to = failure.Attempts[0].Finished
	}
	switch {
	case success.ID.IsZero():
		t.from = t.to.Add(-unknownPeriod)
	case streak == maxSampledRuns: // the first failure is beyond the sample, so runs are frequent
		t.to = t.from.Add(time.Minute)
	}
	return nil
}

// newestRun returns the zero Run if none matches.
func newestRun(ctx context.Context, sched *scheduler.Scheduler, filter scheduler.RunFilter) (scheduler.Run, error) {
	for r, err := range sched.Runs(ctx, filter) {
		return r, err
	}
	return scheduler.Run{}, nil
}

// groupByOnset returns a finding for each set of tasks of which none succeeded after
// another began to fail, and marks their failures as an outage.
func groupByOnset(tasks []failingTask) (found []Finding) {
	const slack = 5 * time.Second // for clock skew and concurrent runs
	var rest []*failingTask
	for i := range tasks {
		if !tasks[i].to.IsZero() {
			rest = append(rest, &tasks[i])
		}
	}
	slices.SortStableFunc(rest, func(x, y *failingTask) int { return x.to.Compare(y.to) })

	for len(rest) > 0 {
		onset := rest[0].to
		group := []*failingTask{rest[0]}
		rest = slices.DeleteFunc(rest[1:], func(t *failingTask) bool {
			recoveredBefore := func(other *failingTask) bool { return !other.until.IsZero() && t.to.After(other.until.Add(slack)) }
			if t.from.After(onset.Add(slack)) || slices.ContainsFunc(group, recoveredBefore) {
				return false
			}
			group = append(group, t)
			return true
		})
		if len(group) < 2 {
			continue
		}

		f := Finding{Rule: "failing-together", Severity: "warning"}
		var names []string
		for _, t := range group {
			if t.failures.outage = true; t.finding.Severity == "fault" {
				f.Severity = "fault"
			}
			names = append(names, t.finding.Task)
			f.Facts = append(f.Facts, Fact{t.finding.Task, t.failures.Groups[0].Text})
		}
		slices.Sort(names)
		f.Text = fmt.Sprintf("the tasks %s began failing together at about %s; look for a dependency or release that they share",
			strings.Join(names, ", "), onset.UTC().Format("2006-01-02 15:04 MST"))
		found = append(found, f)
	}
	return found
}
