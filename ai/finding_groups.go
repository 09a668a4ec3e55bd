package ai

import (
	"slices"

	"github.com/escapement-go/scheduler/ai/internal/lintgroup"
)

// A findingGroup is one finding, or the first of many that differ only in their schedule.
type findingGroup struct {
	Finding

	Schedules int      `json:"schedules,omitzero"` // how many share it
	Examples  []string `json:"examples,omitempty"`
}

// groupFindings lists a finding that many schedules of a task share once, at the position of
// the first.
func groupFindings(found []Finding) (groups []findingGroup) {
	const maxExamples = 5
	compared := make([]lintgroup.Finding, len(found))
	for i, f := range found {
		compared[i] = lintgroup.Finding{Schedule: f.Schedule, Severity: f.Severity, Rule: f.Rule, Text: f.Text, Task: f.Task}
	}
	for _, g := range lintgroup.Of(compared) {
		ids := slices.Sorted(slices.Values(g.Schedules))
		groups = append(groups, findingGroup{found[g.Members[0]], len(ids), ids[:min(len(ids), maxExamples)]})
	}
	return groups
}
