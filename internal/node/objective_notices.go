package node

import (
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/objective"
)

// A guessFilter turns the warnings that objectives replace into notices.
type guessFilter struct {
	replica *replica.Replica
	targets objective.Targets
}

func (s *ObjectiveService) newGuessFilter() guessFilter { return guessFilter{s.replica, s.Active()} }

// replaces reports whether p is a heuristic warning about runs that their task's objective covers.
func (f guessFilter) replaces(p health.Problem) bool {
	if len(f.targets) == 0 || !p.Guessed() {
		return false
	}
	resource, task := p.About()
	if resource == health.Schedule {
		sc := f.replica.Schedule(p.Subject)
		if sc == nil {
			return false
		}
		task = sc.Spec.Task
	}
	if p.HasText(health.ScheduleFailed) || p.HasText(health.TaskGaveUp) {
		return f.targets.CoversFailures(task)
	}
	return f.targets.CoversDelays(task)
}

// apply modifies problems, and returns it.
func (f guessFilter) apply(problems []health.Problem) []health.Problem {
	for i, p := range problems {
		if f.replaces(p) {
			problems[i].Severity = health.Info
		}
	}
	return problems
}

// summarize is like [health.SummarizeSample], but lists and counts notices separately, so that they
// neither displace a warning nor add up to one. The omitted problems count as warnings, unless the
// sample contains only notices.
func (f guessFilter) summarize(problems []health.Problem, omitted int, more *health.Definition) []health.Problem {
	var warnings, notices []health.Problem
	for _, p := range problems {
		if f.replaces(p) {
			notices = append(notices, p)
		} else {
			warnings = append(warnings, p)
		}
	}
	if len(warnings) == 0 && len(notices) > 0 {
		return asNotices(health.SummarizeSample(notices, omitted, more))
	}
	return slices.Concat(health.SummarizeSample(warnings, omitted, more), asNotices(health.Summarize(notices, more)))
}

// tasksWithFailedSchedules returns the tasks with an objective whose schedules may have failed.
func (f guessFilter) tasksWithFailedSchedules() []string {
	if len(f.targets) == 0 {
		return nil
	}
	tasks := slices.Collect(maps.Keys(f.replica.Attention().Groups(0)))
	return slices.DeleteFunc(tasks, func(task string) bool { return !f.targets.CoversFailures(task) })
}

// asNotices modifies problems, and returns it.
func asNotices(problems []health.Problem) []health.Problem {
	for i := range problems {
		problems[i].Severity = health.Info
	}
	return problems
}
