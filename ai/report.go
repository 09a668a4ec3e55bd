package ai

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/internal/cpubudget"
)

// A Subject selects what [Advisor.Analyze] reports on. Set exactly one field.
type Subject struct {
	Run      scheduler.RunID
	Task     string
	Schedule string
	Queue    string
}

// A Report holds what [Advisor.Analyze] found about a run, task, schedule or queue.
type Report struct {
	Text     string    `json:"text"` // plain-language summary
	Findings []Finding `json:"findings,omitempty"`
	Facts    []Fact    `json:"facts,omitempty"`
	Failures *Failures `json:"failures,omitempty"` // from the last week

	// SinceLastSuccess is set if the run, or the latest of the task or schedule, failed
	// after an earlier success. [Advisor.Handler] omits it, because it quotes logs.
	SinceLastSuccess *scheduler.RunComparison `json:"since_last_success,omitempty"`
}

type reportBuilder struct {
	sched    *scheduler.Scheduler
	budget   *cpubudget.Budget
	redact   *redactor
	history  *statsHistory
	analyzer *ruleBasedAnalyzer
}

func (b *reportBuilder) build(ctx context.Context, s Subject) (r Report, err error) {
	ctx = throttle(ctx, b.budget)
	atSites, siteOnly, err := describeSiteJob(ctx, b.sched, s)
	if atSites != "" {
		r.addSentence("%s", b.redact.clean(atSites))
	}
	switch {
	case err != nil, siteOnly:
	case !s.Run.IsZero():
		err = b.describeRun(ctx, s.Run, &r)
	case s.Schedule != "":
		err = b.describeSchedule(ctx, s.Schedule, &r)
	case s.Task != "":
		err = b.describeTask(ctx, s.Task, &r)
	case s.Queue != "":
		err = b.describeQueue(ctx, s.Queue, &r)
	default:
		err = fmt.Errorf("a run, task, schedule or queue is required: %w", scheduler.ErrInvalid)
	}
	if err != nil {
		return r, fmt.Errorf("ai: analyze: %w", err)
	}
	return r, nil
}

func (r *Report) addSentence(format string, args ...any) {
	if r.Text != "" {
		r.Text += " "
	}
	r.Text += fmt.Sprintf(format, args...) + "."
}

func (b *reportBuilder) addFailures(ctx context.Context, r *Report, filter scheduler.RunFilter) error {
	f, err := b.analyzer.analyzeFailures(ctx, filter)
	if err == nil && f.Failed > 0 {
		r.Failures = &f
		r.addSentence("Of its last %s, %s had a failed attempt%s", formatRuns(f.Runs), formatCount(f.Failed), f.summary())
	}
	return err
}

func (b *reportBuilder) addFindings(ctx context.Context, r *Report, about func(f *Finding) bool) error {
	all, warning, err := b.analyzer.partialFindings(ctx)
	for _, f := range all {
		if about(&f) && f.Text != "" { // Config.Redact may remove all of it
			r.Findings = append(r.Findings, f)
			r.addSentence("%s", strings.ToUpper(f.Text[:1])+f.Text[1:])
		}
	}
	if warning != "" {
		r.Facts = append(r.Facts, Fact{"missing", warning})
	}
	return err
}

func (b *reportBuilder) describeRun(ctx context.Context, id scheduler.RunID, r *Report) error {
	why, err := b.sched.Explain(ctx, id)
	if err != nil {
		return err
	}
	run := &why.Run
	r.addSentence("The run of %s is %v: %s", run.Task, run.State, strings.TrimSuffix(why.Reason, "."))
	for _, at := range run.Attempts {
		r.Facts = append(r.Facts, Fact{fmt.Sprintf("attempt %d, %s", at.Number, at.Outcome), b.redact.summarizeError(at.Error)})
	}

	cause := run.Cause()
	if cause == "" {
		return nil
	}
	alike, err := b.sched.Count(ctx, scheduler.RunFilter{Cause: cause, From: time.Now().Add(-lastWeek)})
	if err == nil && len(alike) > 0 && alike[0].N > 1 {
		r.addSentence("In the last week, %s failed with the same cause", formatRuns(alike[0].N))
	}
	return cmp.Or(err, b.addComparison(ctx, r, run))
}

func (b *reportBuilder) describeTask(ctx context.Context, task string, r *Report) error {
	week, err := b.history.lastDays(ctx, time.Now(), 7)
	if err != nil {
		return err
	}
	all := failureRates(week)[task]
	r.addSentence("Task %s had %s in the last week, of which %s failed", task, formatRuns(all.Of), formatCount(all.Bad))
	for i, d := range week {
		f := d.Tasks[task]
		name := time.Now().UTC().AddDate(0, 0, i+1-len(week)).Format("Monday, 2006-01-02")
		r.Facts = append(r.Facts, Fact{name, fmt.Sprintf("%s, %s failed, median %s, p99.5 %s", formatRuns(f.Runs), formatCount(f.Failed), formatDuration(f.Median), formatDuration(f.P995))})
	}

	suggestion, err := suggestObjective(ctx, b.sched, task, objectiveDays)
	if err != nil {
		return err
	}
	r.Facts = append(r.Facts, suggestion.facts()...)
	return cmp.Or(
		b.addFailures(ctx, r, scheduler.RunFilter{Tasks: []string{task}, From: time.Now().Add(-lastWeek)}),
		b.addLatestComparison(ctx, r, scheduler.RunFilter{Tasks: []string{task}}),
		b.addFindings(ctx, r, func(f *Finding) bool { return f.Task == task }),
	)
}

func (b *reportBuilder) describeSchedule(ctx context.Context, id string, r *Report) error {
	sc, err := findSchedule(ctx, b.sched, id)
	if err != nil {
		return err
	}
	next := "it has no next tick"
	switch {
	case sc.Paused:
		next = "it is paused"
	case !sc.Next.IsZero():
		next = "its next tick is at " + sc.Next.Format("2006-01-02 15:04:05 MST")
	}
	r.addSentence("Schedule %s runs %s %s, and %s", id, sc.Task, sc.Trigger.Describe(), next)

	outcomes, err := tickOutcomes(b.sched.Ticks(ctx, id, time.Now().Add(-lastWeek), time.Now()))
	if err != nil {
		return err
	}
	r.Facts = append(r.Facts, outcomes...)
	return cmp.Or(
		b.addFailures(ctx, r, scheduler.RunFilter{Schedule: id, From: time.Now().Add(-lastWeek)}),
		b.addLatestComparison(ctx, r, scheduler.RunFilter{Schedule: id}),
		b.addFindings(ctx, r, func(f *Finding) bool { return f.Schedule == id }),
	)
}

func tickOutcomes(ticks iter.Seq2[scheduler.Tick, error]) (facts []Fact, err error) {
	counts := make(map[scheduler.TickOutcome]int)
	n := 0
	for t, err := range ticks {
		if err != nil {
			return nil, err
		}
		counts[t.Outcome]++
		if n++; n == maxTicks {
			break
		}
	}
	for o := scheduler.TickRan; o <= scheduler.TickBlocked; o++ {
		if counts[o] > 0 {
			facts = append(facts, Fact{"ticks " + o.String(), formatCount(counts[o])})
		}
	}
	return facts, nil
}

func (b *reportBuilder) describeQueue(ctx context.Context, name string, r *Report) error {
	stats, err := b.sched.StatsFor(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(stats.Queues, func(q scheduler.QueueStats) bool { return q.Name == name })
	if i < 0 {
		return fmt.Errorf("queue %q: %w", name, scheduler.ErrNotFound)
	}
	q := stats.Queues[i]
	limit := "no limit"
	if q.Limit > 0 {
		limit = fmt.Sprintf("a limit of %d", q.Limit)
	}
	r.addSentence("Queue %s has %s waiting and %s running, with %s", name, formatCount(q.Waiting), formatCount(q.Leased), limit)

	waiting := scheduler.RunFilter{Queues: []string{name}, States: []scheduler.RunState{scheduler.Ready}, Limit: 1}
	for run, err := range b.sched.Runs(ctx, waiting) {
		if err != nil {
			return err
		}
		why, err := b.sched.Explain(ctx, run.ID)
		if err != nil {
			return err
		}
		r.addSentence("Status of the newest waiting run: %s", strings.TrimSuffix(why.Reason, "."))
	}
	return cmp.Or(
		b.addFailures(ctx, r, scheduler.RunFilter{Queues: []string{name}, From: time.Now().Add(-lastWeek)}),
		b.addFindings(ctx, r, func(f *Finding) bool { return f.Queue == name }),
	)
}
