package dispatch_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// hour lets n runs end, and an hour pass.
func (w *world) hour(n int) {
	w.t.Helper()
	for range n {
		w.enqueue(spec(), 0)
		w.complete(w.take()[0], store.OutcomeSucceeded)
	}
	w.pass(time.Hour)
}

// The hours are of different size. One that is small enough to go must not go in place of an older one: it may be the one that has just begun.
func TestRetention_keeps_the_newest_runs(t *testing.T) {
	w := newWorld(t, 1, func(c *dispatch.Config) { c.Retention.MaxRuns = 10 })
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

// The steps of a workflow that lives stay, however many they are. If they took up the room of others, nobody could see any more how a run has ended.
func TestRetention_keeps_new_runs_beside_a_large_workflow(t *testing.T) {
	w := newWorld(t, 10, func(c *dispatch.Config) { c.Retention = dispatch.Retention{MaxRuns: 3, MaxBytes: 1000} })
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
		t.Error("a run that has just ended is gone")
	}
}

// The leader looks every few seconds, for years. What it makes tells how much it looks at.
func TestRetention_a_look_at_a_long_history(t *testing.T) {
	input := func(hours int) float64 {
		w := newWorld(t, 1, func(c *dispatch.Config) {
			c.Retention = dispatch.Retention{MaxAge: 1 << 62, MaxRuns: 5000, MaxBytes: 1 << 40}
		})
		for range hours {
			w.hour(1)
		}
		return testing.AllocsPerRun(100, func() {
			w.elapsed += minute
			w.prepare()
		})
	}
	if short, long := input(10), input(1000); long > short {
		t.Errorf("a look takes %v allocations after ten hours, and %v after a thousand", short, long)
	}
}

// Whether the steps of a live workflow hold an hour takes a look at all live workflows. There may be a million of them.
func TestRetention_looks_at_no_workflows_while_there_is_room(t *testing.T) {
	input := func(workflows int) float64 {
		w := newWorld(t, 1000, func(c *dispatch.Config) {
			c.Retention = dispatch.Retention{MaxAge: 1 << 62, MaxRuns: 5000, MaxBytes: 1 << 40}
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
	if none, many := input(0), input(100); many > none {
		t.Errorf("a look takes %v allocations without workflows, and %v with a hundred", none, many)
	}
}
