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

// The rules of [Scheduler.Lint] that look at more than a trigger.
const (
	RuleHotMinute = forecast.RuleHotMinute // many schedules start in the same minute
	RuleOverlaps  = forecast.RuleOverlaps  // runs take longer than it is to the next tick
	RuleStorm     = forecast.RuleStorm     // an outage would be followed by many runs at once
	RuleBlocked   = forecast.RuleBlocked   // the trigger cannot be evaluated here
	RuleRefused   = forecast.RuleRefused   // a declaration would not be applied
	RuleSilenced  = forecast.RuleSilenced  // a run does not end, so ticks are skipped
	RuleForgotten = forecast.RuleForgotten // its application does not declare it any more
)

// A Severity says how much a [Finding] matters.
type Severity = cron.Severity

// The severities.
const (
	Note    = cron.Note    // worth knowing
	Warning = cron.Warning // probably not what was meant
	Fault   = cron.Fault   // surely not what was meant
)

// A Finding is something that is probably not meant, or a fault: of a schedule, of a trigger
// alone ([Trigger.Lint]), or of all schedules together.
type Finding struct {
	Schedule string `json:"schedule,omitzero"` // "" if it is not about one schedule
	Where    string `json:"where,omitzero"`    // file:line:column of the definition, if that is one of a file and not yet applied
	cron.Finding
}

// String returns "schedules.yaml:3:5: digest: warning: either-day: ...".
func (f Finding) String() string {
	text := f.Finding.String()
	for _, s := range []string{f.Schedule, f.Where} {
		if s != "" {
			text = s + ": " + text
		}
	}
	return text
}

// Lint looks at all schedules for what is probably not meant. It finds:
//
//   - what [Trigger.Lint] finds
//   - ticks that never come, also because [AfterAll] names a schedule that does not exist
//   - minutes of the coming week in which many schedules start
//   - runs that take longer than the time to the next tick, by the last ten thousand runs of the history and the
//     trigger's jitter
//   - catch-up policies that would start a storm of runs after an outage of a day
//
// The worst comes first.
//
// With declarations ([WithSchedule], [WithCron], [WithScheduleFile], [WithScheduleSource]) it looks at the schedules as they would be with
// these, and applies nothing. It also finds what would be refused. A file given here is read instead of the options' own,
// and a source instead of the one of its name. Before Start there are only the schedules that the options and the
// declarations declare, so that files can be checked where nothing runs. Named calendars then count as empty, and tasks
// are looked up among the tasks of the options, if there are any.
//
// Errors: the errors of reading; the faults of declarations, joined, each of a file with its line and column.
func (s *Scheduler) Lint(ctx context.Context, declared ...Option) (found []Finding, err error) {
	defer during(&err, "lint")
	p, started, err := plan(ctx, s, declared)
	if err != nil {
		return nil, err
	}
	return s.lint(ctx, p, started)
}

// PreviewSchedule returns what [Scheduler.DefineSchedule] would make of a schedule, and what [Scheduler.Lint] would say about it then.
// It changes nothing. What it returns has no version; its Trigger tells the next ticks. What would be refused for the
// schedule as a whole, such as an unknown task, is a finding.
//
// Errors: those of DefineSchedule.
func (s *Scheduler) PreviewSchedule(ctx context.Context, id string, version int, fields json.RawMessage) (sc Schedule, found []Finding, err error) {
	defer during(&err, "preview schedule %q", id)
	if version < 0 {
		return Schedule{}, nil, fmt.Errorf("version %d is negative: %w", version, ErrInvalid)
	}
	if err := s.reading(ctx); err != nil {
		return Schedule{}, nil, err
	}
	d, was, err := in(s).keeper.Draft(id, uint64(version), fields)
	if err != nil {
		return Schedule{}, nil, err
	}
	if was != nil && d.Only != was.Version {
		return Schedule{}, nil, fmt.Errorf("it is at version %d by now: %w", was.Version, ErrConflict)
	}
	if err := d.Fires(); err != nil {
		return Schedule{}, nil, err
	}

	as := in(s).cfg.declares()
	as.Schedules, as.File, as.Sources = []*reconcile.Definition{d}, "", nil
	p, err := in(s).keeper.Plan(ctx, as, true, 0)
	if err != nil {
		return Schedule{}, nil, err
	}
	all, err := s.lint(ctx, p, true)
	if err != nil {
		return Schedule{}, nil, err
	}

	wall, elapsed := in(s).node.Now()
	for i := range p.Schedules {
		if p.Schedules[i].ID == id {
			sc = viewSchedule(p.Schedules[i].Schedule, wall, elapsed)
		}
	}
	return sc, slices.DeleteFunc(all, func(f Finding) bool { return f.Schedule != id }), nil
}

// lint looks at the schedules of a plan.
func (s *Scheduler) lint(ctx context.Context, p *reconcile.Plan, started bool) (found []Finding, err error) {
	if started {
		if p.Past.Took, err = in(s).keeper.Lately(ctx); err != nil {
			return nil, err
		}
	}

	meant, err := forecast.Lint(ctx, p.Schedules, time.Unix(0, p.Wall), p.Past)
	if err != nil {
		return nil, err
	}
	all := slices.Concat(p.Refused, meant)
	forecast.Sort(all)
	for _, f := range all {
		found = append(found, Finding(f))
	}
	return found, nil
}

// plan looks at all schedules, as they would be with the declarations.
func plan(ctx context.Context, s *Scheduler, declared []Option) (p *reconcile.Plan, started bool, err error) {
	if started = in(s).node.Begun(); started {
		if err := s.reading(ctx); err != nil {
			return nil, true, err
		}
	}
	as, err := in(s).cfg.with(declared, started)
	if err != nil {
		return nil, started, err
	}
	p, err = in(s).keeper.Plan(ctx, as, started, in(s).cfg.Clock.Now().UnixNano())
	return p, started, err
}

// with returns what further declarations declare. Before Start, what the options declare is added: afterwards it is in the
// state, and may be declared again. But files and sources are one set: with one of them come the others that the options name.
func (c *config) with(declared []Option, started bool) (*reconcile.Config, error) {
	all := c.clone()
	all.scheduleFile, all.sources, all.faults = "", nil, nil
	if started {
		all.schedules = nil
		clear(all.Handlers)
	}

	own := len(all.schedules)
	for _, o := range declared {
		if o == nil {
			all.fault(fmt.Errorf("nil declaration: %w", ErrInvalid))
			continue
		}
		o.applyScheduler(all)
	}
	if !started || all.scheduleFile != "" || len(all.sources) > 0 {
		all.scheduleFile = cmp.Or(all.scheduleFile, c.scheduleFile)
		for _, own := range c.sources {
			if !slices.ContainsFunc(all.sources, func(s reconcile.Source) bool { return s.Name == own.Name }) {
				all.sources = append(all.sources, own)
			}
		}
	}
	as := all.declares()
	all.faults = append(all.faults, as.SettleDeclared(as.Schedules[own:])...)
	return as, errors.Join(all.faults...)
}
