package reconcile

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/store"
)

// ruleTaskOptions is the lint rule for schedules that keep a copy of their task's options.
const ruleTaskOptions = "task-options"

// A driftLinter finds the schedules that were set at run time but do not follow their task,
// and differ from it.
type driftLinter struct {
	r      *Reconciler
	byTask map[string]*taskDrift
}

type taskDrift struct {
	defaults *store.TaskDefaults // nil if no process has registered any

	schedules int
	example   string // a schedule's ID
	last      string // the one counted last, which may have several steps of the task
	options   map[string]bool
}

// WatchDrift yields schedules, which come from p. Once they are consumed, findings returns
// one for each task from whose options some of them have drifted.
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
		if d := l.task(s.Spec.Task).defaults; d != nil {
			if spec, err := runspec.Inherit(s.Spec, s.byName(), d); err == nil { // as when the step starts
				step.Spec = spec
			}
		}
		l.compare(sc.ID, step)
	}
}

func (l *driftLinter) task(name string) *taskDrift {
	if l.byTask[name] == nil {
		l.byTask[name] = &taskDrift{defaults: l.r.clusterDefaults(name), options: make(map[string]bool)}
	}
	return l.byTask[name]
}

func (l *driftLinter) compare(id string, t runspec.RunTemplate) {
	if t.Follows() || runspec.RequiresSite(t.Labels) {
		return
	}
	task := l.task(t.Task)
	if task.defaults == nil {
		return
	}

	options := t.Drift(runspec.TemplateOf(task.defaults))
	for _, name := range options {
		task.options[name] = true
	}
	if len(options) == 0 || task.last == id {
		return
	}
	if task.schedules == 0 {
		task.example = id
	}
	task.schedules, task.last = task.schedules+1, id
}

func (l *driftLinter) findings() (found []forecast.LintFinding) {
	for _, name := range slices.Sorted(maps.Keys(l.byTask)) {
		if task := l.byTask[name]; task.schedules > 0 {
			options := strings.Join(slices.Sorted(maps.Keys(task.options)), ", ")
			text := fmt.Sprintf(message.LintTaskOptions, name, options, task.schedules, task.example)
			found = append(found, forecast.LintFinding{Finding: cron.Finding{Severity: cron.Warning, Rule: ruleTaskOptions, Text: text}})
		}
	}
	return found
}
