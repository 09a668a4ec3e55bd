package ai

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

const (
	ruleNearTimeout = "near-timeout"

	nearShare    = 0.75 // of the timeout
	minGrowth    = 1.25 // a job that has always taken this long is sized that way on purpose
	marginPeriod = 32   // days, to include monthly jobs

	maxMarginTasks = 200 // per pass
	maxMarginJobs  = 50
	maxSlowRuns    = 200 // per task
)

// A timedJob is a task's runs in one schedule, or those outside any.
type timedJob struct{ task, schedule string }

// checkTimeoutMargins finds jobs whose successful runs have grown to most of their timeout.
// It reads runs only of tasks whose daily statistics come close to a timeout.
func (a *ruleBasedAnalyzer) checkTimeoutMargins(ctx context.Context, s *scheduleAnalysisInput) (found []Finding, err error) {
	longest := make(map[string]time.Duration)
	for _, d := range s.days[max(len(s.days)-marginPeriod, 0):] {
		for task, stats := range d.Tasks {
			if stats.Longest >= time.Second { // shorter runs vary too much
				longest[task] = max(longest[task], stats.Longest)
			}
		}
	}
	timeouts := make(map[string]map[string]time.Duration) // by task and schedule
	for i := range s.schedules {
		if sc := &s.schedules[i]; longest[sc.Task] > 0 && ctx.Err() == nil {
			if timeouts[sc.Task] == nil {
				timeouts[sc.Task] = make(map[string]time.Duration)
			}
			timeouts[sc.Task][sc.ID] = scheduleTimeout(sc, s.now)
		}
	}

	tasks := slices.SortedFunc(maps.Keys(longest), func(x, y string) int { return cmp.Or(cmp.Compare(longest[y], longest[x]), cmp.Compare(x, y)) })
	shares := make(map[timedJob]float64)
	sampled := 0
	for _, task := range tasks[:min(len(tasks), maxMarginTasks)] {
		complete, err := a.addSlowJobs(ctx, s, task, longest[task], timeouts[task], shares)
		if err != nil {
			return nil, err
		}
		if !complete {
			sampled++
		}
	}

	jobs := slices.SortedFunc(maps.Keys(shares), func(x, y timedJob) int {
		return cmp.Or(cmp.Compare(shares[y], shares[x]), cmp.Compare(x.task, y.task), cmp.Compare(x.schedule, y.schedule))
	})
	for _, job := range jobs[:min(len(jobs), maxMarginJobs)] {
		f, err := a.checkMargin(ctx, s, job)
		if err != nil {
			return found, err
		}
		if f != nil {
			found = append(found, *f)
		}
	}

	omitted := slices.Concat(
		countFact("tasks not examined", max(len(tasks)-maxMarginTasks, 0)),
		countFact("tasks with too many slow runs to read", sampled),
		countFact("jobs with a slow run not examined", max(len(jobs)-maxMarginJobs, 0)),
	)
	if len(omitted) > 0 {
		found = append(found, Finding{
			Rule: ruleNearTimeout, Severity: "note", Facts: omitted,
			Text: "the search for jobs near their timeout reached its limit, so there may be more; compare a job's durations with its timeout to be sure",
		})
	}
	return found, nil
}

// addSlowJobs records the jobs of a task that had a run near its timeout, with the largest
// share of it that one used. It reports whether it can have found all of them.
func (a *ruleBasedAnalyzer) addSlowJobs(
	ctx context.Context, s *scheduleAnalysisInput, task string, longest time.Duration, bySchedule map[string]time.Duration, shares map[timedJob]float64,
) (complete bool, err error) {
	filter := scheduler.RunFilter{Tasks: []string{task}, States: succeeded, From: s.now.AddDate(0, 0, -marginPeriod)}
	newest, err := newestRun(ctx, a.sched, filter)
	timeouts := slices.DeleteFunc(append(slices.Collect(maps.Values(bySchedule)), timeoutOf(&newest)), func(d time.Duration) bool { return d <= 0 })
	if err != nil || len(timeouts) == 0 {
		return true, err
	}

	filter.Took, filter.Limit = time.Duration(nearShare*float64(slices.Min(timeouts))), maxSlowRuns
	if longest < filter.Took {
		return true, nil
	}
	read, seen := 0, make(map[string]bool)
	for r, err := range scanRuns(ctx, a.sched, filter) {
		if err != nil {
			return false, err
		}
		read, seen[r.Schedule] = read+1, true
		job, timeout := timedJob{task, r.Schedule}, cmp.Or(timeoutOf(&r), bySchedule[r.Schedule])
		if share := float64(r.Finished.Sub(r.Started)) / float64(timeout); timeout > 0 && share >= nearShare {
			shares[job] = max(shares[job], share)
		}
	}
	maps.DeleteFunc(bySchedule, func(id string, _ time.Duration) bool { return seen[id] })
	return read < maxSlowRuns || len(bySchedule) == 0, nil
}

// scheduleTimeout returns the timeout of the run of sc's next tick, or 0 if it has none or it
// is unknown. The default is as documented at [scheduler.Timeout].
func scheduleTimeout(sc *scheduler.Schedule, now time.Time) time.Duration {
	definition := effectiveDefinition(sc)
	if fieldsOf(definition)["timeout"] != nil || sc.Task == stepsTask {
		return policyOf(definition).Timeout
	}
	ticks, _ := sc.Trigger.Next(now, 4) // fails for custom triggers and named calendars
	if len(ticks) < 4 {
		return 0
	}
	return max(ticks[3].Sub(ticks[0]), time.Hour)
}

// timeoutOf returns the configured timeout of r's attempts, or 0.
func timeoutOf(r *scheduler.Run) time.Duration {
	text, _ := r.Options["timeout"].(string)
	timeout, _ := time.ParseDuration(text) // fails for "none"
	return timeout
}

// checkMargin returns a finding if job typically uses most of its current timeout, and used
// to take much less.
func (a *ruleBasedAnalyzer) checkMargin(ctx context.Context, s *scheduleAnalysisInput, job timedJob) (*Finding, error) {
	const sample = 20
	filter := scheduler.RunFilter{Tasks: []string{job.task}, Schedule: job.schedule, States: succeeded, Limit: sample}
	var runs []scheduler.Run
	for r, err := range scanRuns(ctx, a.sched, filter) {
		if err != nil {
			return nil, err
		}
		if r.Schedule == job.schedule {
			runs = append(runs, r)
		}
	}
	if len(runs) < 2 {
		return nil, nil
	}

	timeout, err := a.currentTimeout(ctx, &runs[0])
	took := typicalDuration(runs)
	if err != nil || timeout <= 0 || float64(took) < nearShare*float64(timeout) {
		return nil, err
	}
	before, err := a.earlierDuration(ctx, s, filter, took)
	if err != nil || before == 0 || float64(took) < minGrowth*float64(before) {
		return nil, err
	}

	percent := func(d time.Duration) string { return formatPercent(int(d.Milliseconds()), int(timeout.Milliseconds())) }
	return &Finding{
		Rule: ruleNearTimeout, Severity: "warning", Task: job.task, Schedule: job.schedule,
		Text: fmt.Sprintf("its runs have grown from %s to %s of their timeout of %s; speed them up or raise it before they fail",
			percent(before), percent(took), formatDuration(timeout)),
		Facts: []Fact{{"duration now", formatDuration(took)}, {"earlier duration", formatDuration(before)}},
	}, nil
}

// currentTimeout returns the timeout of the next run like r, or 0 if none is expected.
func (a *ruleBasedAnalyzer) currentTimeout(ctx context.Context, r *scheduler.Run) (time.Duration, error) {
	if r.Schedule == "" {
		return timeoutOf(r), nil
	}
	sc, err := findSchedule(ctx, a.sched, r.Schedule)
	switch {
	case errors.Is(err, scheduler.ErrNotFound), sc.Paused:
		return 0, nil
	case err != nil:
		return 0, err
	case r.Step != "": // a step has its own options
		return timeoutOf(r), nil
	case sc.Task != r.Task:
		return 0, nil
	}
	return scheduleTimeout(&sc, time.Now()), nil
}

// typicalDuration returns the median duration of the last day of runs, which must be at least
// two, newest first. A job that runs less often is judged by its last run, unless that is
// far longer than the one before, as at the end of a month.
func typicalDuration(runs []scheduler.Run) time.Duration {
	const maxJump = 1.5
	var took []time.Duration
	for i := range runs {
		if i < 2 || runs[0].Started.Sub(runs[i].Started) < 24*time.Hour {
			took = append(took, runs[i].Finished.Sub(runs[i].Started))
		}
	}
	if len(took) == 2 && float64(took[0]) <= maxJump*float64(took[1]) {
		return took[0]
	}

	// The median lags behind steady growth, during which the newest runs are slower than the older half.
	const newest, minForTrend = 3, 10
	if len(took) >= minForTrend && slices.Min(took[:newest]) > slices.Max(took[len(took)/2:]) {
		took = took[:newest]
	}
	return lowerMedian(took)
}

func lowerMedian(list []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(list))[(len(list)-1)/2]
}

// earlierDuration returns how long the matching runs took on the slowest of their earliest
// days, so that a quiet weekend does not pass for the norm. A job with fewer than three days
// is compared with its first runs.
func (a *ruleBasedAnalyzer) earlierDuration(ctx context.Context, s *scheduleAnalysisInput, filter scheduler.RunFilter, now time.Duration) (time.Duration, error) {
	filter.From = s.now.Add(-dayRetention)
	hours, err := a.sched.Count(ctx, filter, "hour")
	if err != nil {
		return 0, err
	}
	var days []time.Duration // oldest first
	for i, h := range hours {
		if i == 0 || h.Time.YearDay() != hours[i-1].Time.YearDay() {
			days = append(days, 0)
		}
		days[len(days)-1] = max(days[len(days)-1], h.Took.Quantile(0.5))
	}

	// The task's statistics outlive runs, but describe the job only if it is like the others.
	ofTask := s.dailyMedians(filter.Tasks[0])
	if len(ofTask) > len(days) && float64(max(ofTask[0], now)) < minGrowth*float64(min(ofTask[0], now)) {
		slices.Reverse(ofTask)
		days = ofTask
	}
	if len(days) < 3 {
		return a.initialDuration(ctx, filter, hours)
	}
	return slices.Max(days[:min(max(len(days)/3, 2), 7)]), nil
}

// initialDuration returns the median duration in the first minutes that have matching runs,
// or 0 if there are too few. hours holds their counts, oldest first.
func (a *ruleBasedAnalyzer) initialDuration(ctx context.Context, filter scheduler.RunFilter, hours []scheduler.Count) (time.Duration, error) {
	const sample = 3
	if len(hours) > sample {
		filter.To = hours[sample].Time
	}
	minutes, err := a.sched.Count(ctx, filter, "minute")
	if err != nil || len(minutes) < sample {
		return 0, err
	}

	var took []time.Duration
	for _, m := range minutes[:sample] {
		took = append(took, m.Took.Quantile(0.5))
	}
	return lowerMedian(took), nil
}
