package cluster_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// An order that is canceled at any log entry, or times out at any millisecond,
// undoes its completed steps in reverse order.
func TestWorkflow_UndoesCompletedSteps(t *testing.T) {
	const entries, millis = 12, 40 // more than the workflow needs
	cancelRounds := thorough.Rounds(t, 3, entries)
	for i := range cancelRounds {
		at := 1 + i*entries/cancelRounds
		endEarly(t, fmt.Sprint("canceled at entry ", at), at)
	}
	timeoutRounds := thorough.Rounds(t, 4, millis/2)
	for i := range timeoutRounds {
		total := time.Duration(1+i*millis/timeoutRounds) * time.Millisecond
		endEarly(t, fmt.Sprint("timed out after ", total), 0, scheduler.TotalTimeout(total))
	}
}

// endEarly cancels an order at the given log entry, unless that is 0, and checks
// its compensation.
func endEarly(t *testing.T, how string, at int, opts ...scheduler.RunOption) {
	t.Helper()
	p := &scenario{workflowCase: &workflowCases[0], fault: new(fault), at: int32(at)}
	p.onSingleNode(t, func() {
		p.triggered = make(chan struct{}) // create it in the bubble, or waiting on it would stop virtual time
		p.disk.OnAppend(p.appended)
		order, err := flow.Enqueue(p.t.Context(), p.s, "", opts...)
		if err != nil {
			p.t.Fatal(err)
		}
		if at > 0 {
			select {
			case <-p.triggered:
				err := p.s.Cancel(p.t.Context(), order.ID())
				if err != nil && !errors.Is(err, scheduler.ErrConflict) { // already finished or compensating
					p.t.Error(err)
				}
			case <-time.After(time.Minute): // the workflow needed fewer entries
			}
		}

		run, err := p.s.Await(p.t.Context(), order.ID())
		if err != nil {
			p.t.Fatal(err)
		}
		done := make(map[string]bool)
		for r, err := range p.s.Runs(p.t.Context(), scheduler.RunFilter{Parent: run.ID}) {
			if err != nil {
				p.t.Fatal(err)
			}
			done[r.Step] = r.State == scheduler.Succeeded
		}

		var want []string
		for _, step := range []string{"charge", "reserve"} {
			if done[step] {
				want = append(want, "undo "+step)
			}
		}
		if got := p.done.cleanupSteps(); !slices.Equal(got, want) {
			p.t.Errorf("%s: workflow is %v (%s) and undid %q, want %q", how, run.State, run.Error, got, want)
		}
	})
}
