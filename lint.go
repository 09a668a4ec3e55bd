package scheduler

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
)

// Rules that [Scheduler.Lint] checks in addition to those of [Trigger.Lint].
const (
	RuleHotMinute = forecast.RuleHotMinute // many schedules start in the same minute
	RuleOverlaps  = forecast.RuleOverlaps  // runs take longer than the tick interval
	RuleStorm     = forecast.RuleStorm     // catch-up would start a burst of runs
	RuleBlocked   = forecast.RuleBlocked   // the trigger cannot be evaluated on this node
	RuleRefused   = forecast.RuleRefused   // a declaration would be rejected
	RuleSilenced  = forecast.RuleSilenced  // a stuck run causes ticks to be skipped
	RuleCalendar  = forecast.RuleCalendar  // an iCalendar file probably excludes the wrong days
	RuleForgotten = forecast.RuleForgotten // the application no longer declares the schedule, queue or tenant
	RuleInput     = forecast.RuleInput     // the handler would reject the input, or ignore some of it
)

// A Severity ranks a [Finding].
type Severity = cron.Severity

// Severity levels.
const (
	Note    = cron.Note    // informational
	Warning = cron.Warning // probably a mistake
	Fault   = cron.Fault   // certainly a mistake
)

// A Finding is a likely mistake in a trigger, a schedule or a set of schedules.
type Finding struct {
	Schedule string `json:"schedule,omitzero"` // empty unless specific to one schedule
	Where    string `json:"where,omitzero"`    // file:line:column of a definition that has not been applied
	cron.Finding
}

// String formats f as "file:line:column: schedule: severity: rule: text". It omits
// the position or the schedule if that field is empty.
func (f Finding) String() string {
	text := f.Finding.String()
	for _, s := range []string{f.Schedule, f.Where} {
		if s != "" {
			text = s + ": " + text
		}
	}
	return text
}

// Lint checks all schedules for likely mistakes, most severe first:
//
//   - the findings of [Trigger.Lint]
//   - schedules that never fire, including [AfterAll] with a missing schedule
//   - minutes in the next week in which many schedules fire
//   - runs that outlast the tick interval, based on jitter and the last 10,000 runs
//   - catch-up policies that would start a burst of runs after a one-day outage
//   - inputs that this node's handler, or else the leader's, cannot decode, or that have
//     fields it ignores
//   - missing, unknown or invalid parameters of commands
//   - tasks that the application no longer has, and input fields that its previous release
//     read and this one ignores, as [Check] finds them
//   - queue and tenant settings that are no longer declared, and limits of a queue that
//     defeat each other
//   - under the rule "option", this node's options that replace a codec, hook, backup
//     destination or key, a partial [Backoff] or [Retention] that lifts a limit, and a
//     data directory on a network or shared file system
//   - under the rule "edition", an application whose nodes and workers have differed in
//     [WithEdition] for over an hour
//   - under the rule "ignored", as notes, changes of [Paused] and [WithCalendar] that have no
//     effect because the schedule or calendar exists
//   - under the rule "value", the values that changed when this node stored them; see
//     [WithStrictValues]
//   - under the rule "effect", as notes, the probably unintended effects that this node has
//     logged since it started, such as a run that expires before it is due
//
// It applies the rules for tasks and inputs to a sample of the pending runs too: the oldest
// 100,000, and the inputs of 1,000 per task, or 20 if a codec has encoded them.
//
// To check schedules without applying them, pass [WithSchedule], [WithCron],
// [WithScheduleFile] or [WithScheduleSource] options. Lint also reports those that
// would be rejected. A file passed here is checked in place of the one passed to
// [New], and a source in place of the one with the same name.
//
// Before Start, Lint checks only declared schedules, which suits CI. Named
// calendars are then treated as empty, and task names are checked against the
// configured tasks, if any.
//
// Invalid declarations produce a joined error, with line and column for files.
func (s *Scheduler) Lint(ctx context.Context, declared ...Option) (found []Finding, err error) {
	defer annotate(&err, "lint")
	p, started, err := planDryRun(ctx, s, declared)
	if err != nil {
		return nil, err
	}
	if found, err = lintPlan(ctx, s, p, started); err != nil {
		return nil, err
	}

	warnings, errs := lintUsage(componentsOf(s).cfg, declared)
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	found = append(found, warnings...)
	slices.SortStableFunc(found, func(a, b Finding) int { return cmp.Compare(b.Severity, a.Severity) })
	return found, nil
}

// LintSchedules is like [Scheduler.Lint] on a started scheduler, but examines only the
// schedules with the given IDs, or all without any. Its cost does not depend on the others,
// which do not count toward [RuleHotMinute]. Unknown IDs are ignored.
func (s *Scheduler) LintSchedules(ctx context.Context, ids ...string) (found []Finding, err error) {
	defer annotate(&err, "lint")
	if err := s.awaitReadable(ctx); err != nil {
		return nil, err
	}
	p, started, err := planDryRun(ctx, s, nil)
	if err != nil {
		return nil, err
	}
	return lintPlan(ctx, s, p, started, ids...)
}

const previewedTicks = 12 // see [Schedule].Upcoming

// PreviewSchedule is a dry run of [Scheduler.DefineSchedule]. It returns the resulting
// schedule, without a version, and its [Scheduler.Lint] findings. Errors are as for
// DefineSchedule, except that reasons to reject the schedule as a whole, such as an
// unknown task, are returned as findings instead. The findings include the warnings that the
// edit would cause now, with the rules "tick_repeated", "tick_dropped" and "time_passed".
func (s *Scheduler) PreviewSchedule(ctx context.Context, id string, version int, fields json.RawMessage) (sc Schedule, found []Finding, err error) {
	defer annotate(&err, "preview schedule %q", id)
	if version < 0 {
		return Schedule{}, nil, fmt.Errorf("schedule version %d is negative: %w", version, ErrInvalid)
	}
	if err := s.awaitReadable(ctx); err != nil {
		return Schedule{}, nil, err
	}
	d, current, err := componentsOf(s).reconciler.Draft(id, uint64(version), fields)
	if err != nil {
		return Schedule{}, nil, err
	}
	if current != nil && d.Only != current.Version {
		return Schedule{}, nil, fmt.Errorf("version mismatch: the schedule's current version is %d: %w", current.Version, ErrConflict)
	}
	if err := d.CheckFires(); err != nil {
		return Schedule{}, nil, err
	}

	decls := componentsOf(s).cfg.declarations()
	decls.Schedules, decls.File, decls.Sources = []*reconcile.ScheduleDefinition{d}, "", nil
	p, err := componentsOf(s).reconciler.Plan(ctx, decls, true, 0)
	if err != nil {
		return Schedule{}, nil, err
	}
	all, err := lintPlan(ctx, s, p, true, id)
	if err != nil {
		return Schedule{}, nil, err
	}

	wall, elapsed := componentsOf(s).node.Replica.Now()
	for planned := range p.Schedules(ctx, id) {
		sc = publicSchedule(s, planned.Schedule, wall, elapsed)
		sc.Upcoming = planned.NextTicks(wall, previewedTicks)
		for _, w := range componentsOf(s).reconciler.PreviewTicks(current, planned.Schedule) {
			all = append(all, Finding{Schedule: id, Finding: cron.Finding{Severity: Warning, Rule: cron.Rule(w.Kind), Text: w.Text}})
		}
	}
	slices.SortStableFunc(all, func(a, b Finding) int { return cmp.Compare(b.Severity, a.Severity) })
	return sc, slices.DeleteFunc(all, func(f Finding) bool { return f.Schedule != id }), nil
}

// lintPlan checks the proposed schedules, and the stored ones in ids, or all without ids.
func lintPlan(ctx context.Context, s *Scheduler, p *reconcile.Plan, started bool, ids ...string) (found []Finding, err error) {
	if started {
		if p.History.Durations, err = componentsOf(s).reconciler.RecentDurations(ctx); err != nil {
			return nil, err
		}
	}

	schedules, drift := p.WatchDrift(p.Schedules(ctx, ids...))
	findings, err := forecast.Lint(ctx, schedules, time.Unix(0, p.Wall), p.History)
	if err != nil {
		return nil, err
	}
	all := slices.Concat(p.Rejected, findings, drift())
	if len(ids) == 0 {
		if findings, err = p.LintRuns(ctx); err != nil {
			return nil, err
		}
		all = slices.Concat(all, findings, p.LintCalendars())
	}
	forecast.Sort(all)
	for _, f := range all {
		found = append(found, Finding(f))
	}
	return found, nil
}

// planDryRun computes the schedules that would exist if the options in declared were applied.
func planDryRun(ctx context.Context, s *Scheduler, declared []Option) (p *reconcile.Plan, started bool, err error) {
	c := componentsOf(s) // once, since Add may replace it
	if started = c.node.Started(); started {
		if err := s.awaitReadable(ctx); err != nil {
			return nil, true, err
		}
	}
	decls, err := c.cfg.with(declared, started)
	if err != nil {
		return nil, started, err
	}
	p, err = c.reconciler.Plan(ctx, decls, started, c.cfg.Clock.Now().UnixNano())
	return p, started, err
}

// with returns the schedule declarations for a dry run, such as [Scheduler.Lint]. It
// applies the given options to a copy of c. If the scheduler has not started, the
// result also includes c's own declarations.
func (c *schedulerConfig) with(declared []Option, started bool) (*reconcile.Config, error) {
	all := c.clone()
	all.scheduleFile, all.sources, all.errs = "", nil, nil
	if started {
		all.schedules = nil
		clear(all.Handlers)
	}

	own := len(all.schedules)
	for _, o := range declared {
		if o == nil {
			all.addError(fmt.Errorf("schedule declaration must not be nil: %w", ErrInvalid))
			continue
		}
		o.applyScheduler(all)
	}
	// Files and sources are applied as one set. If the options name any, add the
	// rest from c, even after Start.
	if !started || all.scheduleFile != "" || len(all.sources) > 0 {
		all.scheduleFile = cmp.Or(all.scheduleFile, c.scheduleFile)
		for _, own := range c.sources {
			if !slices.ContainsFunc(all.sources, func(s reconcile.ScheduleFileSource) bool { return s.Name == own.Name }) {
				all.sources = append(all.sources, own)
			}
		}
	}
	decls := all.declarations()
	all.errs = append(all.errs, decls.FinalizeDeclared(decls.Schedules[own:])...)
	return decls, errors.Join(all.errs...)
}
