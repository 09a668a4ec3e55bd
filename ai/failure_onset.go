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
}

// findOnset sets the period in which t's most common error began.
func (a *ruleBasedAnalyzer) findOnset(ctx context.Context, t *failingTask) error {
	if len(t.failures.Groups) == 0 {
		return nil
	}
	first := t.failures.Groups[0].First
	t.from, t.to = first, first
	for r, err := range scanRuns(ctx, a.sched, scheduler.RunFilter{Tasks: []string{t.finding.Task}, States: succeeded, To: first, Limit: 1}) {
		if err != nil {
			return err
		}
		t.from = r.Created
	}
	if latest := t.from.Add(time.Hour); latest.Before(t.to) { // the sample may not reach back to the first failure
		t.to = latest
	}
	return nil
}

// groupByOnset returns a finding for each set of tasks that began failing together, and
// marks their failures as an outage.
func groupByOnset(tasks []failingTask) (found []Finding) {
	const slack = 5 * time.Minute
	var rest []*failingTask
	for i := range tasks {
		if !tasks[i].to.IsZero() {
			rest = append(rest, &tasks[i])
		}
	}
	slices.SortStableFunc(rest, func(x, y *failingTask) int { return x.to.Compare(y.to) })

	for len(rest) > 0 {
		onset := rest[0].to
		var group []*failingTask
		rest = slices.DeleteFunc(rest, func(t *failingTask) bool {
			if t.from.After(onset.Add(slack)) {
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
