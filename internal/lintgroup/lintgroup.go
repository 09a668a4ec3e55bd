// Package lintgroup groups a lint finding that many schedules share, so that a view can show
// it once.
package lintgroup

import "slices"

// MinSchedules is the fewest schedules that form a group.
const MinSchedules = 5

// A Finding holds the fields by which findings are compared.
type Finding struct {
	Schedule, Severity, Rule, Text string

	Task string // optional; findings about different tasks stay apart
}

// A Group is one finding, or one that at least [MinSchedules] schedules share.
type Group struct {
	Members   []int    // indexes of its findings, in order
	Schedules []string // distinct, in the same order; nil unless it is shared
}

// variedRules have one cause and remedy, but texts that differ in times, zones or durations.
var variedRules = []string{
	"gap", "overlap", "predicted-overlap", "catch-up-storm",
	"skipped", "timeout", "near-timeout", // the advisor's
}

// Of groups findings by severity, rule, task and text. It ignores the text of notes and of the
// rules about daylight saving time and load. Groups are in the order of their first members.
func Of(findings []Finding) (groups []Group) {
	keyOf := func(f Finding) Finding {
		if f.Severity == "note" || slices.Contains(variedRules, f.Rule) {
			f.Text = ""
		}
		f.Schedule = ""
		return f
	}
	type member struct {
		key      Finding
		schedule string
	}
	alike, seen := make(map[Finding]Group), make(map[member]bool)
	for i, f := range findings {
		if f.Schedule == "" {
			continue
		}
		m := member{keyOf(f), f.Schedule}
		g := alike[m.key]
		g.Members = append(g.Members, i)
		if !seen[m] {
			g.Schedules = append(g.Schedules, f.Schedule)
		}
		alike[m.key], seen[m] = g, true
	}

	for i, f := range findings {
		switch g := alike[keyOf(f)]; {
		case f.Schedule == "" || len(g.Schedules) < MinSchedules:
			groups = append(groups, Group{Members: []int{i}})
		case g.Members[0] == i:
			groups = append(groups, g)
		}
	}
	return groups
}
