package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"
)

// maxRounds is the number of times that both builds execute a program before a difference counts.
const maxRounds = 16

const never = time.Duration(math.MaxInt64)

// A difference is where the candidate departs from the baseline: either in the
// events of one instant, or in one warning.
type difference struct {
	plan                *plan
	baseline, candidate trace
	at                  time.Duration

	missing, extra []event // only the baseline has them, or only the candidate

	missingWarning, extraWarning warning // zero unless it differs
}

// A verdict is the result of comparing the builds on one program.
type verdict struct {
	total      int         // the baseline's events
	equal      []event     // those that were compared, and are equal
	warnings   int         // likewise
	excused    []string    // the intended differences that occurred
	difference *difference // the first that is not intended, if any

	// If the events end before the program does, one of these is set, or difference.
	unrepeatable, endedByIntent bool
}

// A runFunc executes a program once. round counts from zero.
type runFunc func(p *plan, round int) (trace, error)

// A comparison compares two builds.
type comparison struct {
	baseline, candidate runFunc
	intended            []intendedDifference
}

// judge compares the builds on one program.
//
// A difference may be due to chance, such as the order of two goroutines, so judge then repeats the
// program. Each further execution of the baseline can only narrow the comparison. A difference
// counts if at least half of the candidate's executions keep having one.
func (c *comparison) judge(p *plan) (verdict, error) {
	var baselines, candidates []trace
	for round := 0; ; round++ {
		baseline, err := c.baseline(p, round)
		if err != nil {
			return verdict{}, fmt.Errorf("the baseline failed: %w", err)
		}
		candidate, err := c.candidate(p, round)
		if err != nil {
			return verdict{}, fmt.Errorf("the candidate failed: %w", err)
		}
		baselines, candidates = append(baselines, sorted(baseline)), append(candidates, sorted(candidate))

		var passed, failed []verdict
		for _, candidate := range candidates {
			if v := c.compare(p, baselines, candidate); v.difference == nil {
				passed = append(passed, v)
			} else {
				failed = append(failed, v)
			}
		}
		switch {
		case len(passed) > len(failed):
			return passed[0], nil
		case len(candidates) == maxRounds:
			return failed[0], nil
		}
	}
}

// compare compares one execution of the candidate with the events and warnings that all executions
// of the baseline share. The traces must be sorted.
//
// One different event can change all later ones, so the comparison ends there,
// even if the difference is intended. A warning changes nothing else.
func (c *comparison) compare(p *plan, baselines []trace, candidate trace) verdict {
	baseline, repeatable := baselines[0], never
	for _, other := range baselines[1:] {
		repeatable = min(repeatable, divergence(baseline.Events, other.Events))
	}
	diverges := divergence(baseline.Events, candidate.Events)
	end := min(repeatable, diverges)

	v := verdict{total: len(baseline.Events), equal: between(baseline.Events, 0, end)}
	var found []difference
	for _, w := range baseline.Warnings {
		switch {
		case w.At >= end || countWarning(w, baselines...) < len(baselines):
		case countWarning(w, candidate) == 0:
			found = append(found, difference{at: w.At, missingWarning: w})
		default:
			v.warnings++
		}
	}
	for _, w := range candidate.Warnings {
		if w.At < end && countWarning(w, baselines...) == 0 {
			found = append(found, difference{at: w.At, extraWarning: w})
		}
	}
	if diverges < repeatable {
		want, got := between(baseline.Events, end, end+1), between(candidate.Events, end, end+1)
		found = append(found, difference{at: end, missing: without(want, got), extra: without(got, want)})
	}
	slices.SortStableFunc(found, func(a, b difference) int { return cmp.Compare(a.at, b.at) })

	for _, d := range found {
		d.plan, d.baseline, d.candidate = p, baseline, candidate
		i := slices.IndexFunc(c.intended, func(intent intendedDifference) bool { return intent.excuses(&d) })
		if i < 0 {
			v.difference = &d
			return v
		}
		if name := c.intended[i].name; !slices.Contains(v.excused, name) {
			v.excused = append(v.excused, name)
		}
	}
	v.endedByIntent = diverges < repeatable
	v.unrepeatable = !v.endedByIntent && repeatable != never
	return v
}

// sorted orders the events by time. Goroutines that run at the same instant have
// no order, so it orders those events by content. Handlers take time, so the
// order of serial work shows in the times.
func sorted(t trace) trace {
	t.Events = slices.Clone(t.Events)
	slices.SortFunc(t.Events, func(a, b event) int {
		if a.At != b.At {
			return cmp.Compare(a.At, b.At)
		}
		return cmp.Or(cmp.Compare(kindOrder[a.Kind], kindOrder[b.Kind]), cmp.Compare(a.Run, b.Run), cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)))
	})
	return t
}

// kindOrder puts causes before their effects in a timeline.
var kindOrder = map[eventKind]int{actionReturned: 0, handlerReturned: 1, stateReached: 2, handlerCalled: 3}

// divergence returns the first time at which two sorted lists differ, or never.
func divergence(a, b []event) time.Duration {
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}

	at := never
	for _, events := range [][]event{a, b} {
		if same < len(events) {
			at = min(at, events[same].At)
		}
	}
	return at
}

// between returns the events of a sorted list whose times are in [from, to).
func between(events []event, from, to time.Duration) []event {
	index := func(at time.Duration) int {
		i, _ := slices.BinarySearchFunc(events, at, func(e event, at time.Duration) int { return cmp.Compare(e.At, at) })
		return i
	}
	return events[index(from):index(to)]
}

// without returns the events that remain once each of others has removed one.
func without(events, others []event) []event {
	rest := slices.Clone(events)
	for _, e := range others {
		if i := slices.Index(rest, e); i >= 0 {
			rest = slices.Delete(rest, i, i+1)
		}
	}
	return rest
}

// countWarning returns the number of traces that have a warning with w's kind and time.
func countWarning(w warning, traces ...trace) (n int) {
	for _, t := range traces {
		if slices.ContainsFunc(t.Warnings, func(other warning) bool { return other.At == w.At && other.Kind == w.Kind }) {
			n++
		}
	}
	return n
}
