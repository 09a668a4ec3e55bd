package forecast

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// Lint rules for schedule problems that the cron expression alone does not reveal.
const (
	RuleHotMinute cron.Rule = "hot-minute"
	RuleOverlaps  cron.Rule = "predicted-overlap"
	RuleStorm     cron.Rule = "catch-up-storm"
	RuleBlocked   cron.Rule = "blocked"
	RuleRefused   cron.Rule = "refused"
	RuleSilenced  cron.Rule = "silenced"
	RuleCalendar  cron.Rule = "calendar"
	RuleForgotten cron.Rule = "undeclared"
	RuleInput     cron.Rule = "input"
)

// A LintFinding is a likely mistake in one schedule or in their combination.
type LintFinding struct {
	Schedule string // "" if it is not about one schedule
	Where    string // as in [Schedule]
	cron.Finding
}

// LintRuntimeData gives [Lint] what a schedule's record does not tell. All of it is optional.
type LintRuntimeData struct {
	Durations  map[string]time.Duration // longest recent run, by schedule ID
	Undeclared []string                 // IDs of schedules that are no longer declared

	Exists func(id string) bool          // reports whether there is such a schedule
	Inputs func(*Schedule) []LintFinding // checks a schedule's input
}

const minutesPerWeek = 7 * 24 * 60

// Lint reports likely mistakes in the schedules, individually and as a set, in one pass.
// It fails only if ctx is done.
func Lint(ctx context.Context, schedules iter.Seq[*Schedule], now time.Time, history LintRuntimeData) ([]LintFinding, error) {
	var inputs, own, upstreams, last []LintFinding
	from := now.Truncate(time.Minute)
	starts := newLoadCounter(from, from.Add(minutesPerWeek*time.Minute))
	starts.jitter = true
	triggers := make(triggerFindings)
	for sc := range schedules {
		if history.Inputs != nil {
			inputs = append(inputs, history.Inputs(sc)...)
		}
		sc.lint(now, history.Durations[sc.ID], triggers, lintFindingCollector{sc, &own})
		starts.add(ctx, sc)
		for _, other := range sc.Trigger.After {
			if history.Exists == nil || !history.Exists(other) { // only a warning, since it may be created later
				lintFindingCollector{sc, &upstreams}.report(cron.Warning, cron.RuleNever, fmt.Sprintf(message.LintMissingUpstream, other))
			}
		}

		// Custom triggers fail lazily, so check them after all evaluations.
		out := lintFindingCollector{sc, &last}
		if sc.Rule != nil && sc.Rule.Err() != nil {
			out.report(cron.Fault, RuleBlocked, fmt.Sprintf(message.LintTicksUnavailable, sc.Rule.Err().Error()))
		}
		if sc.Declared != 0 && slices.Contains(history.Undeclared, sc.ID) { // Declared is 0 for a proposed schedule
			out.report(cron.Warning, RuleForgotten, message.LintUndeclared)
		}
	}

	minutes, err := starts.result(ctx)
	if err != nil {
		return nil, err
	}
	return slices.Concat(inputs, own, hotMinutes(minutes), upstreams, last), nil
}

// triggerFindings caches the findings about cron expressions at one time.
type triggerFindings map[trigger.ExprKey][]cron.Finding

// of returns the result of [LintTrigger].
func (c triggerFindings) of(sc *Schedule, now time.Time) []cron.Finding {
	key, shared := trigger.KeyOf(&sc.Trigger)
	found, cached := c[key]
	if !cached || !shared {
		found = lintExpr(sc.Rule, now)
		if shared && len(c) < maxSharedTriggers.Get() {
			c[key] = found
		}
	}
	return withCalendarFindings(found, sc.Rule, now)
}

// Sort orders findings by descending severity.
func Sort(findings []LintFinding) {
	slices.SortStableFunc(findings, func(a, b LintFinding) int { return cmp.Compare(b.Severity, a.Severity) })
}

type lintFindingCollector struct {
	sc       *Schedule
	findings *[]LintFinding
}

func (c lintFindingCollector) add(f cron.Finding) {
	*c.findings = append(*c.findings, LintFinding{c.sc.ID, c.sc.Where, f})
}

func (c lintFindingCollector) report(severity cron.Severity, rule cron.Rule, text string) {
	c.add(cron.Finding{Severity: severity, Rule: rule, Text: text})
}

func (sc *Schedule) lint(now time.Time, longestRun time.Duration, triggers triggerFindings, out lintFindingCollector) {
	if sc.Rule == nil {
		out.report(cron.Fault, RuleBlocked, fmt.Sprintf(message.LintBadTrigger, sc.RuleErr.Error()))
		return
	}
	if sc.Skips >= store.ManySkips {
		out.report(cron.Warning, RuleSilenced, cmp.Or(sc.SkipReason, DescribeSkips(sc.Schedule, nil).Reason))
	}

	exhausted := false // the cron linter already reported that no ticks remain
	for _, f := range triggers.of(sc, now) {
		out.add(f)
		exhausted = exhausted || f.Rule == cron.RuleNever || f.Rule == cron.RuleOver
	}
	dependsOnRuns := sc.Trigger.Kind == store.TriggerDelay || sc.Trigger.Kind == store.TriggerAfterAll
	finished := sc.Trigger.Kind == store.TriggerTimes && sc.Fired > 0
	if sc.Next == 0 && !dependsOnRuns && !finished && !exhausted && sc.Rule.Err() == nil {
		out.report(cron.Warning, cron.RuleOver, message.LintNoTicks)
	}
	sc.lintNextDay(now.UnixNano(), longestRun, out)
}

// LintTrigger checks a trigger's iCalendar files, and the next year's firings of its
// cron expression. It returns the most severe findings first.
func LintTrigger(rule *trigger.CompiledTrigger, now time.Time) []cron.Finding {
	return withCalendarFindings(lintExpr(rule, now), rule, now)
}

func lintExpr(rule *trigger.CompiledTrigger, now time.Time) []cron.Finding {
	if e := rule.Cron(); e != nil {
		return e.Lint(now, now.AddDate(1, 0, 0))
	}
	return nil
}

// withCalendarFindings returns a sorted copy of found, with the findings about rule's
// iCalendar files.
func withCalendarFindings(found []cron.Finding, rule *trigger.CompiledTrigger, now time.Time) []cron.Finding {
	findings := slices.Concat(found, lintEndedCalendars(rule, now))
	for _, c := range rule.ExcludedICS() {
		if c.HasWorkdays {
			findings = append(findings, cron.Finding{Severity: cron.Warning, Rule: RuleCalendar, Text: message.LintCalendarWorkdays})
		}
		if c.NeedsImport {
			findings = append(findings, cron.Finding{Severity: cron.Warning, Rule: RuleCalendar, Text: message.LintCalendarOutdated})
		}
	}
	slices.SortStableFunc(findings, func(a, b cron.Finding) int { return cmp.Compare(b.Severity, a.Severity) })
	return findings
}

// DescribeSkips explains that sc is skipping ticks because an earlier run has not
// finished, and suggests an option to limit that run's duration. step is the
// workflow step that the run is waiting for, or nil.
func DescribeSkips(sc *store.Schedule, step *store.Run) health.Problem {
	run := sc.Live[0]
	if step != nil {
		if step.Step.When != store.StepNow { // the run's own TotalTimeout excludes its cleanup
			return health.SkippedForCleanup.New(sc.ID, sc.ID, sc.Skips, run, step.Step.Name)
		}
		return health.SkippedForStep.New(sc.ID, sc.ID, sc.Skips, run, step.Step.Name)
	}
	return health.SkippedInARow.New(sc.ID,
		sc.ID, sc.Skips, run, run.Time().UTC().Format("2006-01-02 15:04 MST"))
}

// lintNextDay checks the next 24 hours for overlapping runs and excessive catch-up.
func (sc *Schedule) lintNextDay(now int64, longestRun time.Duration, out lintFindingCollector) {
	if longestRun == 0 && sc.Trigger.Jitter == 0 && sc.CatchUp != store.CatchUpAll {
		return
	}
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
	sc.lintOverlap(time.Duration(gap), longestRun, out)

	const maxBurst = 100
	if sc.CatchUp == store.CatchUpAll && sc.Pace == 0 && n > maxBurst && (sc.MaxCount == 0 || sc.MaxCount > maxBurst) && sc.MaxAge == 0 {
		if sc.MaxCount > 0 {
			n = min(n, int(sc.MaxCount))
		}
		out.report(cron.Warning, RuleStorm, fmt.Sprintf(message.LintCatchUpStorm, n))
	}
}

// lintOverlap warns if a run may outlast gap, the shortest time between ticks.
func (sc *Schedule) lintOverlap(gap, longestRun time.Duration, out lintFindingCollector) {
	jitter := time.Duration(sc.Trigger.Jitter)
	if sc.Overlap == store.OverlapAllow { // jitter alone cannot make runs overlap
		jitter = 0
	}
	if longestRun+jitter <= gap || sc.Trigger.Kind == store.TriggerDelay {
		return
	}

	format := map[store.Overlap]string{
		store.OverlapSkip: message.LintOverlapSkips, store.OverlapAllow: message.LintOverlapAllows,
		store.OverlapQueue: message.LintOverlapQueues, store.OverlapReplace: message.LintOverlapCancels,
	}[sc.Overlap]
	var causes []string
	if jitter > 0 {
		causes = append(causes, fmt.Sprintf(message.LintJitter, jitter))
	}
	if longestRun > 0 {
		causes = append(causes, fmt.Sprintf(message.LintDuration, longestRun.Round(time.Millisecond)))
	}
	out.report(cron.Warning, RuleOverlaps, fmt.Sprintf(format, strings.Join(causes, ", "), gap))
}

// hotMinutes finds minutes in the next week with far more starts than average.
func hotMinutes(minutes []PerMinuteLoad) []LintFinding {
	const minSchedules, minRatio = 10, 5
	sum, hottest := 0, PerMinuteLoad{}
	for _, m := range minutes {
		if sum += m.Schedules; m.Schedules > hottest.Schedules {
			hottest = m
		}
	}
	if mean := max(sum/minutesPerWeek, 1); hottest.Schedules < minSchedules || hottest.Schedules < minRatio*mean {
		return nil
	}

	f := LintFinding{Finding: cron.Finding{Severity: cron.Note, Rule: RuleHotMinute}}
	for _, m := range minutes {
		if m.Schedules*2 > hottest.Schedules && len(f.Times) < 100 {
			f.Times = append(f.Times, m.Time)
		}
	}
	f.Text = fmt.Sprintf(message.LintHotMinute,
		hottest.Schedules, hottest.Time.UTC().Format("2006-01-02 15:04 MST"), len(f.Times))
	return []LintFinding{f}
}
