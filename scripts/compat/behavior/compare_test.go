package main

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

func called(at time.Duration, input string) event {
	return event{At: at, Kind: handlerCalled, Run: input, Task: mailTask, Input: input}
}

func traceOf(events ...event) trace { return trace{Events: events} }

func (t trace) warning(at time.Duration, kind string, subjects ...string) trace {
	t.Warnings = append(slices.Clip(t.Warnings), warning{at, kind, subjects})
	return t
}

// replay returns a build that gives the traces in turn, and then begins again.
func replay(traces ...trace) runFunc {
	return func(_ *plan, round int) (trace, error) { return traces[round%len(traces)], nil }
}

func mustJudge(t *testing.T, c comparison) verdict {
	t.Helper()
	v, err := c.judge(&plan{})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestJudge_ComparesWhatTheBaselineRepeats(t *testing.T) {
	a, b, c := called(1, "a"), called(2, "b"), called(3, "c")
	usual, otherEnd, otherMiddle := traceOf(a, b, c), traceOf(a, b, called(3, "x")), traceOf(a, called(2, "x"), c)
	otherKey := b
	otherKey.Run = "b#2"

	for name, test := range map[string]struct {
		baseline, candidate runFunc
		equal               int
		differsAt           time.Duration // 0 if it passes
	}{
		"equal":                {replay(usual), replay(usual), 3, 0},
		"order in one instant": {replay(traceOf(a, called(1, "z"))), replay(traceOf(called(1, "z"), a)), 2, 0},
		"order in time":        {replay(usual), replay(traceOf(called(1, "b"), called(2, "a"), c)), 0, 1},
		"other input":          {replay(usual), replay(otherMiddle), 1, 2},
		"other key":            {replay(usual), replay(traceOf(a, otherKey, c)), 1, 2},
		"later":                {replay(usual), replay(traceOf(a, b, called(4, "c"))), 2, 3},
		"lost":                 {replay(usual), replay(traceOf(a, b)), 2, 3},
		"added":                {replay(usual), replay(traceOf(a, b, c, called(4, "d"))), 3, 4},
		"twice":                {replay(usual), replay(traceOf(a, b, b, c)), 1, 2},

		"where the baseline varies":  {replay(usual, otherMiddle), replay(traceOf(a, called(2, "y"), c)), 1, 0},
		"after the baseline varies":  {replay(usual, otherMiddle), replay(otherEnd), 1, 0},
		"before the baseline varies": {replay(usual, otherEnd), replay(otherMiddle), 1, 2},
		"the baseline rarely varies": {replay(append(slices.Repeat([]trace{usual}, maxRounds-1), otherEnd)...), replay(otherEnd), 2, 0},
		"in one execution":           {replay(usual), replay(otherEnd, usual, usual), 3, 0},
		"in half the executions":     {replay(usual), replay(otherEnd, usual), 2, 3},
	} {
		t.Run(name, func(t *testing.T) {
			v := mustJudge(t, comparison{baseline: test.baseline, candidate: test.candidate})
			var differsAt time.Duration
			if v.difference != nil {
				differsAt = v.difference.at
			}
			if len(v.equal) != test.equal || differsAt != test.differsAt {
				t.Errorf("%d equal events and a difference at %v, want %d and %v", len(v.equal), differsAt, test.equal, test.differsAt)
			}
			if want := differsAt == 0 && test.equal < v.total; v.unrepeatable != want {
				t.Errorf("unrepeatable = %v, want %v", v.unrepeatable, want)
			}
		})
	}
}

func TestJudge_ComparesKindsOfWarning(t *testing.T) {
	quiet := traceOf(called(1, "a"), called(3, "b"))
	loud := quiet.warning(2, "task_failing", "mail")

	for name, test := range map[string]struct {
		baseline, candidate runFunc
		missing, extra      string
	}{
		"equal":           {replay(loud), replay(loud), "", ""},
		"other subject":   {replay(loud), replay(quiet.warning(2, "task_failing", "export")), "", ""},
		"lost":            {replay(loud), replay(quiet), "task_failing", ""},
		"added":           {replay(quiet), replay(loud), "", "task_failing"},
		"sometimes lost":  {replay(loud, quiet), replay(quiet), "", ""},
		"sometimes added": {replay(quiet, loud), replay(loud), "", ""},
		"after the baseline varies": {
			replay(quiet, traceOf(called(1, "x"))), replay(loud), "", "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			var d difference
			if v := mustJudge(t, comparison{baseline: test.baseline, candidate: test.candidate}); v.difference != nil {
				d = *v.difference
			}
			if d.missingWarning.Kind != test.missing || d.extraWarning.Kind != test.extra || len(d.missing)+len(d.extra) > 0 {
				t.Errorf("got %+v, want the warning %q lost and %q added", d, test.missing, test.extra)
			}
		})
	}
}

func TestJudge_ExcusesOnlyIntendedDifferences(t *testing.T) {
	intended := []intendedDifference{
		{"renamed", func(d *difference) bool { return len(d.extra) == 1 && d.extra[0].Input == "new" }},
		{"quieter", func(d *difference) bool { return d.missingWarning.Kind == "noisy" }},
	}
	baseline := traceOf(called(1, "a"), called(3, "old"), called(4, "c")).warning(2, "noisy")
	judge := func(candidate trace) verdict {
		return mustJudge(t, comparison{baseline: replay(baseline), candidate: replay(candidate), intended: intended})
	}

	v := judge(traceOf(called(1, "a"), called(3, "new"), called(5, "c")))
	if v.difference != nil || !v.endedByIntent || len(v.equal) != 1 || !slices.Equal(v.excused, []string{"quieter", "renamed"}) {
		t.Errorf("both intended: got %+v", v)
	}
	if v := judge(traceOf(called(1, "a"), called(3, "other"), called(4, "c"))); v.difference == nil || v.difference.at != 3 {
		t.Errorf("an intended warning hides a later event: got %+v", v)
	}
	if v := judge(traceOf(called(1, "a"), called(3, "new")).warning(2, "added")); v.difference == nil || v.difference.at != 2 {
		t.Errorf("an intended event hides an earlier warning: got %+v", v)
	}
}

func TestJudge_FailsIfABuildCrashes(t *testing.T) {
	crash := errors.New("exit status 2")
	works, crashes := replay(trace{}), func(*plan, int) (trace, error) { return trace{}, crash }
	for _, c := range []comparison{{baseline: works, candidate: crashes}, {baseline: crashes, candidate: works}} {
		if _, err := c.judge(&plan{}); !errors.Is(err, crash) {
			t.Errorf("got %v, want the crash", err)
		}
	}
}

func TestJudgeSeeds_YieldsEachSeedInOrder(t *testing.T) {
	var got []uint64
	for r := range judgeSeeds(7, 5, func(p *plan) (verdict, error) { return verdict{total: int(p.Seed)}, nil }) {
		got = append(got, r.seed, uint64(r.total))
	}
	if want := []uint64{7, 7, 8, 8, 9, 9, 10, 10, 11, 11}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestSummary_RejectsAVacuousPass(t *testing.T) {
	for name, test := range map[string]struct {
		verdict verdict
		passes  bool
	}{
		"most":        {verdict{total: 10, equal: make([]event, 8), warnings: 1}, true},
		"under half":  {verdict{total: 10, equal: make([]event, 4), warnings: 1}, false},
		"no events":   {verdict{warnings: 1}, false},
		"no warnings": {verdict{total: 10, equal: make([]event, 10)}, false},
	} {
		var s summary
		s.add(test.verdict)
		if err := s.checkCoverage(); (err == nil) != test.passes {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestTimeline_IsShortAndShowsTheRunsHistory(t *testing.T) {
	events := []event{called(1, "payout")}
	for at := range time.Duration(100) {
		events = append(events, called(2+at, "other"))
	}
	retry := called(time.Minute, "payout")
	changed := retry
	changed.Input = "refund"

	v := mustJudge(t, comparison{
		baseline: replay(traceOf(append(slices.Clip(events), retry)...)), candidate: replay(traceOf(append(events, changed)...)),
	})
	got := strings.Split(strings.TrimSpace(v.difference.timeline()), "\n")
	want := []string{
		"00:00:00.000000001 call   mail(payout) key payout []: ",
		"  00:00:00.000000099 call   mail(other) key other []: ",
		"  00:00:00.000000100 call   mail(other) key other []: ",
		"  00:00:00.000000101 call   mail(other) key other []: ",
		"- 00:01:00.000000000 call   mail(payout) key payout []: ",
		"+ 00:01:00.000000000 call   mail(refund) key payout []:",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
