package dispatch_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// hour completes n runs and advances the clock by an hour.
func (w *fixture) hour(n int) {
	w.t.Helper()
	for range n {
		w.enqueue(spec(), 0)
		w.complete(w.take()[0], store.OutcomeSucceeded)
	}
	w.pass(time.Hour)
}

// A small recent segment must not be dropped in place of a large older one.
func TestRetention_KeepsNewestRuns(t *testing.T) {
	w := newFixture(t, 1, func(c *dispatch.Config) { c.Retention.MaxRuns = 10 })
	for _, test := range []struct {
		runs int
		want []int64
	}{
		{9, []int64{9}},
		{2, []int64{9, 2}},
		{1, []int64{9, 2, 1}},
		{8, []int64{2, 1, 8}},
		{1, []int64{1, 8, 1}},
	} {
		w.hour(test.runs)
		var got []int64
		for s := range w.st.Segments() {
			if s.Kind == store.RunSegment {
				got = append(got, s.Rows)
			}
		}
		if diff := cmp.Diff(test.want, got); diff != "" {
			t.Errorf("after an hour with %d runs: runs by the hour, -want +got\n%s", test.runs, diff)
		}
	}
}

func TestRetention_PinnedStepsDoNotEvictNewRuns(t *testing.T) {
	w := newFixture(t, 10, func(c *dispatch.Config) { c.Retention = dispatch.RetentionPolicy{MaxRuns: 3, MaxBytes: 1000} })
	w.enqueue(spec(), 0)
	workflow := w.take()[0]
	for _, name := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
		w.batch(w.newSteps(workflow, w.newStep(name)))
		w.complete(w.take()[0], store.OutcomeSucceeded)
	}
	w.pass(time.Hour)

	run := w.enqueue(spec(), 0)
	w.complete(w.take()[0], store.OutcomeSucceeded)
	w.pass(time.Minute)
	if w.st.Run(run) == nil {
		t.Error("a recently finished run was pruned")
	}
}

// Allocations serve as a deterministic proxy for cost.
func TestLongRetention_CostIsIndependentOfHistoryLength(t *testing.T) {
	allocs := func(hours int) float64 {
		w := newFixture(t, 1, func(c *dispatch.Config) {
			c.Retention = dispatch.RetentionPolicy{MaxAge: 1 << 62, MaxRuns: 5000, MaxBytes: 1 << 40}
		})
		for range hours {
			w.hour(1)
		}
		return testing.AllocsPerRun(100, func() {
			w.elapsed += minute
			w.prepare()
		})
	}
	if short, long := allocs(10), allocs(1000); long > short {
		t.Errorf("%v allocations with 10 hours of history, %v with 1000", short, long)
	}
}

func TestRetention_SkipsWorkflowScanBelowLimits(t *testing.T) {
	allocs := func(workflows int) float64 {
		w := newFixture(t, 1000, func(c *dispatch.Config) {
			c.Retention = dispatch.RetentionPolicy{MaxAge: 1 << 62, MaxRuns: 5000, MaxBytes: 1 << 40}
		})
		w.hour(0)
		for range workflows {
			w.enqueue(spec(), 0)
			w.batch(w.newSteps(w.take()[0], w.newStep("charge")))
			w.complete(w.take()[0], store.OutcomeSucceeded)
		}
		return testing.AllocsPerRun(100, func() {
			w.pass(time.Minute)
		})
	}
	if one, many := allocs(1), allocs(100); many > one { // the first creates a queue, which the sweep visits
		t.Errorf("%v allocations with one workflow, %v with 100", one, many)
	}
}
