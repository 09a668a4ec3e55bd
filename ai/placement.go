package ai

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler"
)

// A placement holds the fields of a schedule or step that select a worker.
type placement struct {
	Task     string
	Requires map[string][]string
	Steps    []placement
}

// placementWarnings returns a warning for each task of sc that has workers, none of which
// would accept its runs. The warnings name no worker, because tenants may not see them.
func placementWarnings(ctx context.Context, sched *scheduler.Scheduler, sc *scheduler.Schedule) (warnings []string) {
	var definition placement
	if err := json.Unmarshal(effectiveDefinition(sc), &definition); err != nil {
		return nil
	}
	all, _ := sched.Workers(ctx) // the warnings are optional

	for _, p := range append(definition.Steps, definition) {
		workers := slices.DeleteFunc(slices.Clone(all), func(w scheduler.Worker) bool { return !slices.Contains(w.Tasks, p.Task) })
		_, requiresSite := p.Requires["site"]
		switch {
		case len(workers) == 0 || slices.ContainsFunc(workers, p.accepts):
		case !requiresSite && !slices.ContainsFunc(workers, func(w scheduler.Worker) bool { return w.Site == nil }):
			warnings = append(warnings, fmt.Sprintf("warning: only sites handle task %q, so its runs would wait; set requires.site", p.Task))
		default:
			warnings = append(warnings, fmt.Sprintf("warning: no worker of task %q has the required labels, so its runs would wait", p.Task))
		}
	}
	return warnings
}

func (p placement) accepts(w scheduler.Worker) bool {
	for label, values := range p.Requires {
		value, ok := w.Labels[label]
		if !ok || len(values) > 0 && !slices.Contains(values, value) {
			return false
		}
	}
	_, requiresSite := p.Requires["site"]
	return requiresSite || w.Site == nil
}
