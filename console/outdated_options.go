package console

import (
	"context"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

const outdatedWarning = "options_outdated"

// findOutdated is [node.RunService.OutdatedOptionsOf] within a scope.
func findOutdated(ctx context.Context, sched *scheduler.Scheduler, scope Scope, id scheduler.RunID, gate string) *node.OutdatedOptions {
	o := internals.Node(sched).Runs.OutdatedOptionsOf(ctx, store.RunID(id), gate)
	if o == nil || !scope.contains(o.Run.Spec.Tenant, o.Run.Spec.Queue) {
		return nil
	}
	return o
}

func describeOutdated(o *node.OutdatedOptions, text string) outdatedOptions {
	return outdatedOptions{Run: scheduler.RunID(o.Run.ID), Task: o.Run.Spec.Task, Options: o.Names, Text: maskText(text)}
}

// explainOutdated returns the outdated options that e mentions, or nil.
func explainOutdated(q *apiRequest, sched *scheduler.Scheduler, e *scheduler.Explanation) *outdatedOptions {
	gate := ""
	if i := slices.IndexFunc(e.Gates, func(g scheduler.Gate) bool { return !g.Open }); i >= 0 {
		gate = e.Gates[i].Name
	}
	o := findOutdated(q.ctx(), sched, q.scope, e.Run.ID, gate)
	if o == nil {
		return nil
	}
	return new(describeOutdated(o, o.ForRun()))
}

// An outdatedSampler finds the tasks with outdated options among the runs of a bulk retry. A lookup may
// read the disk, so it examines only a few of the runs that share their task, state and options.
type outdatedSampler struct {
	sched *scheduler.Scheduler
	scope Scope
	seen  map[string]int
	found []outdatedOptions // one per task
}

func (s *outdatedSampler) add(ctx context.Context, r *scheduler.Run) {
	const maxGroups, perGroup = 200, 10
	isOfTask := func(task string) func(outdatedOptions) bool {
		return func(o outdatedOptions) bool { return o.Task == task }
	}
	if len(s.seen) == maxGroups || len(s.found) == maxWarnings || slices.ContainsFunc(s.found, isOfTask(r.Task)) {
		return
	}
	group := fmt.Sprint(r.Task, r.State, r.Options)
	s.seen[group]++
	if s.seen[group] > perGroup {
		return
	}

	o := findOutdated(ctx, s.sched, s.scope, r.ID, "")
	if o != nil && !slices.ContainsFunc(s.found, isOfTask(o.Run.Spec.Task)) {
		s.found = append(s.found, describeOutdated(o, o.ForTask().English))
	}
}

// warnings returns the warnings of the operation that p previews.
func (p *Preview) warnings() (list []Warning) {
	for _, o := range p.Outdated {
		list = append(list, Warning{outdatedWarning, o.Text})
	}
	return list
}

func (o Operation) withWarnings(list []Warning) Operation {
	if len(list) > 0 {
		if o.Warnings != nil { // it has ended already
			list = append(list, *o.Warnings...)
		}
		o.Warnings = &list
	}
	return o
}
