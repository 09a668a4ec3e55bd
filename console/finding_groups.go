package console

import "github.com/escapement-go/scheduler/internal/lintgroup"

// groupFindings returns one finding for each group of all, and the groups.
func groupFindings(all []Finding) ([]Finding, []lintgroup.Group) {
	const maxExamples = 5
	compared := make([]lintgroup.Finding, len(all))
	for i, f := range all {
		compared[i] = lintgroup.Finding{Schedule: f.Schedule, Severity: f.Severity, Rule: f.Rule, Text: f.Text}
	}

	groups := lintgroup.Of(compared)
	grouped := make([]Finding, len(groups))
	for i, g := range groups {
		grouped[i] = all[g.Members[0]]
		grouped[i].Schedules, grouped[i].Examples = len(g.Schedules), new(g.Schedules[:min(len(g.Schedules), maxExamples)])
	}
	return grouped, groups
}

// markSharedFindings returns the findings that many of rows share, and marks them in rows.
func markSharedFindings(rows []Schedule) (shared []Finding) {
	var all []Finding
	var inRows []*Finding
	for i := range rows {
		for j, f := range rows[i].Findings {
			all, inRows = append(all, f), append(inRows, &rows[i].Findings[j])
		}
	}

	grouped, groups := groupFindings(all)
	for i, g := range groups {
		if g.Schedules == nil {
			continue
		}
		shared = append(shared, grouped[i])
		for _, member := range g.Members {
			inRows[member].Shared = true
		}
	}
	return shared
}
