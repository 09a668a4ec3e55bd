package ai

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/stat"
)

// suggestTimeout derives a task's timeout from two weeks of run durations. It
// returns 0 if there are too few runs or their durations are heavy-tailed.
func (s *scheduleAnalysisInput) suggestTimeout(task string) (time.Duration, []Fact) {
	const least, far = 10 * time.Second, 100
	n := 0
	var median, long, longest time.Duration
	for _, d := range s.days[max(0, len(s.days)-14):] {
		f := d.Tasks[task]
		n += f.Runs - f.Failed
		median, long, longest = max(median, f.Median), max(long, f.P995), max(longest, f.Longest)
	}
	to := stat.Timeout(long, longest)
	if n < stat.MinRuns || to > max(far*median, least) {
		return 0, nil
	}
	return to, []Fact{
		{"runs in the last two weeks", formatCount(n)}, {"p99.5 duration", formatDuration(long)}, {"maximum duration", formatDuration(longest)},
	}
}

// attemptStats summarizes a schedule's attempts under its current timeout.
type attemptStats struct {
	n        int
	timedOut int
	limit    time.Duration // longest timed-out attempt, which is the effective timeout
	longest  time.Duration // longest successful attempt
}

func (a *attemptStats) add(r *scheduler.Run) {
	a.n += len(r.Attempts)
	for _, at := range r.Attempts {
		if strings.Contains(at.Error, scheduler.ErrTimeout.Error()) {
			a.timedOut++
			a.limit = max(a.limit, at.Finished.Sub(at.Started))
		}
	}
	if r.State == scheduler.Succeeded {
		a.n++
		a.longest = max(a.longest, r.Finished.Sub(r.Started))
	}
}

// checkTimeout returns a finding if sc's timeout is too short for normal runs or
// far longer than they need. It returns nil if no attempt timed out.
func (s *scheduleAnalysisInput) checkTimeout(sc *scheduler.Schedule, week attemptStats) *Finding {
	const few, often, tooLong = 5, 1000, 20
	is := policyOf(effectiveDefinition(sc)).Timeout
	f := &Finding{Rule: "timeout", Severity: "note", Schedule: sc.ID, Task: sc.Task}
	f.Text = fmt.Sprintf("its timeout of %s terminated %s of %s attempts", formatDuration(week.limit), formatCount(week.timedOut), formatCount(week.n))

	baseline, facts := s.suggestTimeout(sc.Task)
	to := time.Duration(0)
	switch {
	case week.timedOut >= few && often*week.timedOut > week.n && 2*week.longest > week.limit:
		if to = stat.Timeout(0, week.limit); is > 0 {
			to = min(to, 2*is) // an explicit value can at most be doubled
		}
		f.Severity, facts = "warning", nil
		f.Text += fmt.Sprintf(", while successful ones took up to %s; some may just need more time", formatDuration(week.longest))
	case week.timedOut > 0 && baseline > 0 && week.limit >= tooLong*baseline:
		to = max(baseline, is/2)
		f.Text += fmt.Sprintf(", while successful ones took at most %s; hung runs could be terminated sooner", formatDuration(week.longest))
	default:
		return nil
	}
	f.draft = &Draft{Schedule: sc.ID, Version: sc.Version, Set: scheduleOrQueuePatch{"timeout": to.String()}.json(), Evidence: facts, Why: f.Text, By: "rule:timeout"}
	return f
}

// checkStuckRuns finds runs that have taken far longer than any successful run of
// their task.
func (a *ruleBasedAnalyzer) checkStuckRuns(ctx context.Context, s *scheduleAnalysisInput) (found []Finding, err error) {
	const limit = 10
	executing := scheduler.RunFilter{States: []scheduler.RunState{scheduler.Running}, Limit: maxSampledRuns}
	for r, err := range scanRuns(ctx, a.sched, executing) {
		if err != nil {
			return found, err
		}
		baseline, facts := s.suggestTimeout(r.Task)
		if baseline == 0 || s.now.Sub(r.Due) < baseline {
			continue
		}

		// The run may have been queued until recently. Only its worker has the start time.
		why, err := a.sched.Explain(ctx, r.ID)
		if errors.Is(err, scheduler.ErrNotFound) {
			continue
		}
		if err != nil {
			return found, err
		}
		took := s.now.Sub(why.Run.Started)
		if why.Run.State != scheduler.Running || why.Run.Started.IsZero() || took < baseline {
			continue
		}
		found = append(found, Finding{
			Rule: "stuck", Severity: "warning", Task: r.Task, Schedule: r.Schedule, Facts: facts,
			Text: fmt.Sprintf("run %v has been running for %s, far longer than any successful run, and is probably hung", r.ID, formatDuration(took)),
		})
		if len(found) == limit {
			break
		}
	}
	return found, nil
}
