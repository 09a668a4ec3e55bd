package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// minCompared is the share of the baseline's events that a pass must compare.
const minCompared = 0.5

// timelineLength is the number of events in each part of a timeline.
const timelineLength = 6

// A summary adds up the verdicts of a pass.
type summary struct {
	programs, unrepeatable, endedByIntent int
	total, equal, warnings                int
	excused                               map[string]int // programs, by intended difference
}

func (s *summary) add(v verdict) {
	s.programs++
	s.total += v.total
	s.equal += len(v.equal)
	s.warnings += v.warnings
	if v.unrepeatable {
		s.unrepeatable++
	}
	if v.endedByIntent {
		s.endedByIntent++
	}
	for _, name := range v.excused {
		if s.excused == nil {
			s.excused = make(map[string]int)
		}
		s.excused[name]++
	}
}

func (s *summary) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d programs: compared %d of %d events (%d%%) and %d warnings\n",
		s.programs, s.equal, s.total, 100*s.equal/max(s.total, 1), s.warnings)
	fmt.Fprintf(&b, "%d were compared until the baseline varied, and %d until an intended difference\n", s.unrepeatable, s.endedByIntent)
	for _, name := range slices.Sorted(maps.Keys(s.excused)) {
		fmt.Fprintf(&b, "intended in %d: %s\n", s.excused[name], name)
	}
	return b.String()
}

// checkCoverage returns an error if the pass compared too little to show anything.
func (s *summary) checkCoverage() error {
	switch {
	case s.equal == 0 || float64(s.equal) < minCompared*float64(s.total):
		return fmt.Errorf("less than %.0f%% of the events were compared: make the programs repeatable, or the intended differences narrower", 100*minCompared)
	case s.warnings == 0:
		return errors.New("no warning was compared")
	}
	return nil
}

// timeline formats the events that led to the difference, followed by each build's next events.
func (d *difference) timeline() string {
	var b strings.Builder
	list := func(mark string, events []event) {
		for _, e := range events {
			fmt.Fprintln(&b, mark, e.line())
		}
	}

	// Other runs are noise, except just before the difference.
	before, differing := between(d.baseline.Events, 0, d.at), slices.Concat(d.missing, d.extra)
	subjects := slices.Concat(d.missingWarning.Subjects, d.extraWarning.Subjects)
	recent := last(before, timelineLength/2)
	related := filter(before[:len(before)-len(recent)], func(e event) bool {
		sameRun := func(other event) bool { return e.Run != "" && e.Run == other.Run }
		isOperator := e.Kind == actionReturned && e.Action != enqueue
		return isOperator || slices.ContainsFunc(differing, sameRun) || slices.Contains(subjects, e.Schedule)
	})
	list(" ", last(related, timelineLength))
	list(" ", recent)

	switch {
	case d.missingWarning.Kind != "":
		fmt.Fprintln(&b, "-", d.missingWarning.line())
	case d.extraWarning.Kind != "":
		fmt.Fprintln(&b, "+", d.extraWarning.line())
	default:
		want, got := between(d.baseline.Events, d.at, never), between(d.candidate.Events, d.at, never)
		list("-", first(without(want, got), timelineLength))
		list("+", first(without(got, want), timelineLength))
	}
	return b.String()
}

func (e event) line() string {
	if e.Kind == actionReturned {
		return fmt.Sprintf("%s %s %s", clock(e.At), e.Action, e.Detail)
	}
	place := strings.Fields(e.Queue + " " + e.Tenant + " " + e.Priority)
	return fmt.Sprintf("%s %-6s %s(%s) key %s %v: %s", clock(e.At), e.Kind, e.Task, e.Input, e.Run, place, e.Detail)
}

func (w warning) line() string {
	return fmt.Sprintf("%s Health warns of %s %q", clock(w.At), w.Kind, w.Subjects)
}

func clock(at time.Duration) string { return time.Time{}.Add(at).Format("15:04:05.000000000") }

func first(events []event, n int) []event { return events[:min(n, len(events))] }

func last(events []event, n int) []event { return events[max(len(events)-n, 0):] }

func filter(events []event, keep func(event) bool) []event {
	return slices.DeleteFunc(slices.Clone(events), func(e event) bool { return !keep(e) })
}
