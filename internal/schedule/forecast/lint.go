package forecast

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// Lint rules that need more than a cron expression.
const (
	RuleHotMinute cron.Rule = "hot-minute"
	RuleOverlaps  cron.Rule = "predicted-overlap"
	RuleStorm     cron.Rule = "catch-up-storm"
	RuleBlocked   cron.Rule = "blocked"
	RuleRefused   cron.Rule = "refused"
	RuleSilenced  cron.Rule = "silenced"
	RuleCalendar  cron.Rule = "calendar"
	RuleForgotten cron.Rule = "undeclared"
)

// A LintFinding is a likely mistake in one schedule or in their combination.
type LintFinding struct {
	Schedule string // "" if it is not about one schedule
	Where    string // as in [Schedule]
	cron.Finding
}

// RuntimeStats is optional runtime data for [Lint].
type RuntimeStats struct {
	Durations  map[string]time.Duration // longest recent run, by schedule ID
	Undeclared []string                 // IDs of schedules that are no longer declared
}

// Lint reports likely mistakes in the schedules, individually and as a set. It
// fails only if ctx is done.
func Lint(ctx context.Context, all []Schedule, now time.Time, history RuntimeStats) (found []LintFinding, err error) {
	for i := range all {
		sc := &all[i]
		sc.lint(now, history.Durations[sc.ID], lintFindingCollector{sc, &found})
		if err := ctx.Err(); err != nil {
			return nil, err
		}
	}
	hot, err := hotMinutes(ctx, all, now)
	if err != nil {
		return nil, err
	}
	found = append(found, hot...)
	found = append(found, missingUpstreams(all)...)

	for i := range all {
		sc := &all[i]
		out := lintFindingCollector{sc, &found}

		// Custom triggers fail lazily, so check them after all evaluations.
		if sc.Rule != nil && sc.Rule.Err() != nil {
			out.report(cron.Fault, RuleBlocked, fmt.Sprintf(message.LintTicksUnavailable, sc.Rule.Err().Error()))
		}
		if sc.Declared != 0 && slices.Contains(history.Undeclared, sc.ID) { // Declared is 0 for a proposed schedule
			out.report(cron.Warning, RuleForgotten, message.LintUndeclared)
		}
	}
	return found, nil
}

// missingUpstreams finds AfterAll triggers that refer to nonexistent schedules.
// This is only a warning, since they may be created later.
func missingUpstreams(all []Schedule) (found []LintFinding) {
	exists := make(map[string]bool, len(all))
	for i := range all {
		exists[all[i].ID] = true
	}
	for i := range all {
		for _, other := range all[i].Trigger.After {
			if !exists[other] {
				lintFindingCollector{&all[i], &found}.report(cron.Warning, cron.RuleNever, fmt.Sprintf(message.LintMissingUpstream, other))
			}
		}
	}
	return found
}

// Sort orders findings by descending severity.
func Sort(found []LintFinding) {
	slices.SortStableFunc(found, func(a, b LintFinding) int { return cmp.Compare(b.Severity, a.Severity) })
}

type lintFindingCollector struct {
	sc    *Schedule
	found *[]LintFinding
}

func (n lintFindingCollector) add(f cron.Finding) {
	*n.found = append(*n.found, LintFinding{n.sc.ID, n.sc.Where, f})
}

func (n lintFindingCollector) report(severity cron.Severity, rule cron.Rule, text string) {
	n.add(cron.Finding{Severity: severity, Rule: rule, Text: text})
}

func (sc *Schedule) lint(now time.Time, took time.Duration, out lintFindingCollector) {
	if sc.Rule == nil {
		out.report(cron.Fault, RuleBlocked, fmt.Sprintf(message.LintBadTrigger, sc.RuleErr.Error()))
		return
	}
	if sc.Skips >= store.ManySkips {
		out.report(cron.Warning, RuleSilenced, fmt.Sprintf(message.LintSkipping, DescribeSkips(sc.Schedule, sc.BlockingStep)))
	}

	over := false // the cron linter already reported that no ticks remain
	for _, f := range LintTrigger(sc.Rule, now) {
		out.add(f)
		over = over || f.Rule == cron.RuleNever || f.Rule == cron.RuleOver
	}
	follows := sc.Trigger.Kind == store.TriggerDelay || sc.Trigger.Kind == store.TriggerAfterAll // its next tick depends on runs
	if sc.Next == 0 && !follows && !over && sc.Rule.Err() == nil {
		out.report(cron.Warning, cron.RuleOver, message.LintNoTicks)
	}
	sc.lintDay(now.UnixNano(), took, out)
}

// LintTrigger checks a trigger's expression over the next year, and its iCalendar
// files. It returns the most severe findings first.
func LintTrigger(rule *trigger.CompiledTrigger, now time.Time) (found []cron.Finding) {
	if e := rule.Cron(); e != nil {
		found = e.Lint(now, now.AddDate(1, 0, 0))
	}
	for _, c := range rule.ExcludedICS() {
		if c.HasWorkdays {
			found = append(found, cron.Finding{Severity: cron.Warning, Rule: RuleCalendar, Text: message.LintCalendarWorkdays})
		}
		if c.NeedsImport {
			found = append(found, cron.Finding{Severity: cron.Warning, Rule: RuleCalendar, Text: message.LintCalendarOutdated})
		}
	}
	slices.SortStableFunc(found, func(a, b cron.Finding) int { return cmp.Compare(b.Severity, a.Severity) })
	return found
}

// DescribeSkips explains that sc is skipping ticks because an earlier run has not
// finished, and suggests an option to limit that run's duration. step is the
// workflow step that the run is waiting for, or nil.
func DescribeSkips(sc *store.Schedule, step *store.Run) string {
	run := sc.Live[0]
	if step != nil {
		if step.Step.When != store.StepNow { // the run's own TotalTimeout excludes its cleanup
			return fmt.Sprintf(message.SkippedForCleanup, sc.Skips, run, step.Step.Name)
		}
		return fmt.Sprintf(message.SkippedForStep, sc.Skips, run, step.Step.Name)
	}
	return fmt.Sprintf(message.SkippedInARow,
		sc.Skips, run, run.Time().UTC().Format("2006-01-02 15:04 MST"))
}

// lintDay checks the next 24 hours for overlapping runs and excessive catch-up.
func (sc *Schedule) lintDay(now int64, took time.Duration, out lintFindingCollector) {
	const limit = 2000
	n, last, gap := 0, int64(0), int64(math.MaxInt64)
	for at := range sc.ticks(now, now+int64(24*time.Hour)) {
		if n > 0 {
			gap = min(gap, at-last)
		}
		if last = at; n == limit {
			break
		}
		n++
	}
	sc.lintOverlap(time.Duration(gap), took, out)

	const storm = 100
	if sc.CatchUp == store.CatchUpAll && sc.Pace == 0 && n > storm && (sc.MaxCount == 0 || sc.MaxCount > storm) && sc.MaxAge == 0 {
		if sc.MaxCount > 0 {
			n = min(n, int(sc.MaxCount))
		}
		out.report(cron.Warning, RuleStorm, fmt.Sprintf(message.LintCatchUpStorm, n))
	}
}

// lintOverlap warns if a run may outlast gap, the shortest time between ticks.
func (sc *Schedule) lintOverlap(gap, took time.Duration, out lintFindingCollector) {
	jitter := time.Duration(sc.Trigger.Jitter)
	if sc.Overlap == store.OverlapAllow { // a run that has not started blocks nothing
		jitter = 0
	}
	if took+jitter <= gap || sc.Trigger.Kind == store.TriggerDelay {
		return
	}

	what := map[store.Overlap]string{
		store.OverlapSkip: message.LintOverlapSkips, store.OverlapAllow: message.LintOverlapAllows,
		store.OverlapQueue: message.LintOverlapQueues, store.OverlapReplace: message.LintOverlapCancels,
	}[sc.Overlap]
	var why []string
	if jitter > 0 {
		why = append(why, fmt.Sprintf(message.LintJitter, jitter))
	}
	if took > 0 {
		why = append(why, fmt.Sprintf(message.LintDuration, took.Round(time.Millisecond)))
	}
	out.report(cron.Warning, RuleOverlaps, fmt.Sprintf(message.LintOverlap, strings.Join(why, ", "), gap, what))
}

// hotMinutes finds minutes in the next week with far more starts than average.
func hotMinutes(ctx context.Context, all []Schedule, now time.Time) ([]LintFinding, error) {
	const week, minSchedules, times = 7 * 24 * 60, 10, 5
	from := now.Truncate(time.Minute)
	minutes, err := countByMinute(ctx, all, (*Schedule).starts, from, from.Add(week*time.Minute))
	if err != nil {
		return nil, err
	}

	sum, hottest := 0, PerMinuteLoad{}
	for _, m := range minutes {
		if sum += m.Schedules; m.Schedules > hottest.Schedules {
			hottest = m
		}
	}
	if mean := max(sum/week, 1); hottest.Schedules < minSchedules || hottest.Schedules < times*mean {
		return nil, nil
	}

	f := LintFinding{Finding: cron.Finding{Severity: cron.Note, Rule: RuleHotMinute}}
	for _, m := range minutes {
		if m.Schedules*2 > hottest.Schedules && len(f.Times) < 100 {
			f.Times = append(f.Times, m.Time)
		}
	}
	f.Text = fmt.Sprintf(message.LintHotMinute,
		hottest.Schedules, hottest.Time.UTC().Format("2006-01-02 15:04 MST"), len(f.Times))
	return []LintFinding{f}, nil
}
