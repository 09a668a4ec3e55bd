package ai

import (
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
)

// A findingGroup is one finding, or the first of many that differ only in their schedule.
type findingGroup struct {
	Finding

	Schedules int      `json:"schedules,omitzero"` // how many share it
	Examples  []string `json:"examples,omitempty"`
}

// variedRules have one cause and remedy, but texts that differ in times, zones or durations.
var variedRules = []cron.Rule{cron.RuleGap, cron.RuleOverlap, scheduler.RuleOverlaps, scheduler.RuleStorm, "skipped", "timeout", ruleNearTimeout}

// groupFindings lists a finding that five or more schedules of a task share once, at the
// position of the first. As in the console, it ignores the text of notes and of variedRules.
func groupFindings(found []Finding) (groups []findingGroup) {
	const minSchedules, maxExamples = 5, 5
	type key struct{ rule, severity, task, text string }
	keyOf := func(f *Finding) key {
		k := key{f.Rule, f.Severity, f.Task, f.Text}
		if f.Severity == "note" || slices.Contains(variedRules, cron.Rule(f.Rule)) {
			k.text = ""
		}
		return k
	}

	schedules := make(map[key][]string)
	for i := range found {
		if f := &found[i]; f.Schedule != "" {
			schedules[keyOf(f)] = append(schedules[keyOf(f)], f.Schedule)
		}
	}
	for k, ids := range schedules {
		slices.Sort(ids)
		schedules[k] = slices.Compact(ids)
	}

	listed := make(map[key]bool)
	for _, f := range found {
		k := keyOf(&f)
		switch ids := schedules[k]; {
		case f.Schedule == "" || len(ids) < minSchedules:
			groups = append(groups, findingGroup{Finding: f})
		case !listed[k]:
			groups, listed[k] = append(groups, findingGroup{f, len(ids), ids[:maxExamples]}), true
		}
	}
	return groups
}
