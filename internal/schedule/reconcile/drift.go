package reconcile

import (
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/store"
)

// ruleTaskOptions is the lint rule for schedules whose options have drifted from their task's.
const ruleTaskOptions = "task-options"

// A driftLinter finds the schedules that were set at run time and have outdated options of
// their task, or no fixed placement.
type driftLinter struct {
	r      *Reconciler
	byTask map[string]*taskDrift
}

type taskDrift struct {
	releases runspec.Releases

	copies   driftGroup // they do not follow the task
	outdated driftGroup // see [runspec.Releases.Outdated]
	unplaced driftGroup // see [runspec.Releases.Unplaced]
}

// A driftGroup counts the schedules of one finding.
type driftGroup struct {
	schedules int
	example   string   // a schedule's ID
	last      string   // the one counted last, which may have several steps of the task
	options   []string // sorted
}

// WatchDrift yields schedules, which come from p. Once they are consumed, findings returns
// those for each task from whose options some of them have drifted.
func (p *Plan) WatchDrift(schedules iter.Seq[*forecast.Schedule]) (_ iter.Seq[*forecast.Schedule], findings func() []forecast.LintFinding) {
	l := &driftLinter{r: p.stored, byTask: make(map[string]*taskDrift)}
	if p.stored == nil || !p.stored.node.Replica.AtLevel(format.FollowingSchedules.Level()) { // there is no remedy yet
		return schedules, l.findings
	}
	return func(yield func(*forecast.Schedule) bool) {
		for sc := range schedules {
			if sc.Declared == 0 && p.changes[sc.ID] == nil {
				l.check(sc.Schedule)
			}
			if !yield(sc) {
				return
			}
		}
	}, l.findings
}

func (l *driftLinter) check(sc *store.Schedule) {
	for _, own := range ownForms(l.r.settled(sc)) {
		task := l.task(own.Task)
		task.outdated.add(sc.ID, task.releases.Outdated(own))
		task.unplaced.add(sc.ID, task.releases.Unplaced(own))
	}

	if sc.Spec.Task != StepsTask {
		l.compare(sc.ID, templateOf(sc))
		return
	}
	if _, inherited := splitInherited(sc.Input); inherited != nil {
		return
	}

	def, err := ReadSteps(sc.Input)
	if err != nil || (&ScheduleDefinition{steps: def}).requiresSite() {
		return
	}
	for _, s := range def.All {
		step := s.template()
		if d := l.task(s.Spec.Task).releases.InForce(); d != nil {
			if spec, err := runspec.Inherit(s.Spec, s.byName(), d); err == nil { // as when the step starts
				step.Spec = spec
			}
		}
		l.compare(sc.ID, step)
	}
}

func (l *driftLinter) task(name string) *taskDrift {
	if l.byTask[name] == nil {
		l.byTask[name] = &taskDrift{releases: l.r.releases(name)}
	}
	return l.byTask[name]
}

func (l *driftLinter) compare(id string, t runspec.RunTemplate) {
	if t.Follows() || runspec.RequiresSite(t.Labels) {
		return
	}
	task := l.task(t.Task)
	if d := task.releases.InForce(); d != nil {
		task.copies.add(id, t.Drift(runspec.TemplateOf(d)))
	}
}

// add counts the schedule id, unless options is empty.
func (g *driftGroup) add(id string, options []string) {
	for _, name := range options {
		if at, found := slices.BinarySearch(g.options, name); !found {
			g.options = slices.Insert(g.options, at, name)
		}
	}
	if len(options) == 0 || g.last == id {
		return
	}
	if g.schedules == 0 {
		g.example = id
	}
	g.schedules, g.last = g.schedules+1, id
}

func (l *driftLinter) findings() (found []forecast.LintFinding) {
	for _, name := range slices.Sorted(maps.Keys(l.byTask)) {
		report := func(g driftGroup, layout string) {
			if g.schedules > 0 {
				text := fmt.Sprintf(layout, name, listOptions(g.options), g.schedules, g.example)
				found = append(found, forecast.LintFinding{Finding: cron.Finding{Severity: cron.Warning, Rule: ruleTaskOptions, Text: text}})
			}
		}
		task := l.byTask[name]
		report(task.copies, message.LintTaskOptions)
		report(task.outdated, message.LintKeptOptions)
		report(task.unplaced, message.LintTaskVaries)
	}
	return found
}
