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

// However an order ends before its time, what it has done is undone, the last first: each entry of the log is a moment to cancel it, and
// each millisecond one at which its time is over.
func TestFlow_UndoesWhatItHasDone(t *testing.T) {
	const entries, millis = 12, 40 // more than it takes
	cuts := thorough.Rounds(t, 3, entries)
	for i := range cuts {
		at := 1 + i*entries/cuts
		endEarly(t, fmt.Sprint("canceled at entry ", at), at)
	}
	moments := thorough.Rounds(t, 4, millis/2)
	for i := range moments {
		total := time.Duration(1+i*millis/moments) * time.Millisecond
		endEarly(t, fmt.Sprint("over after ", total), 0, scheduler.TotalTimeout(total))
	}
}

// endEarly has an order canceled at an entry of the log, if that is not 0, and looks at what is left of it.
func endEarly(t *testing.T, how string, at int, opts ...scheduler.RunOption) {
	t.Helper()
	p := &play{flowCase: &flowCases[0], blow: new(blow), at: int32(at)}
	p.alone(t, func() {
		p.struck = make(chan struct{}) // in the bubble, or waiting for it would keep time from passing
		p.disk.OnAppend(p.appended)
		order, err := flow.Enqueue(p.t.Context(), p.s, "", opts...)
		if err != nil {
			p.t.Fatal(err)
		}
		if at > 0 {
			select {
			case <-p.struck:
				err := p.s.Cancel(p.t.Context(), order.ID())
				if err != nil && !errors.Is(err, scheduler.ErrConflict) { // it has ended, or undoes already
					p.t.Error(err)
				}
			case <-time.After(time.Minute): // it took fewer entries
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
		if got := p.done.late(); !slices.Equal(got, want) {
			p.t.Errorf("%s: it is %v (%s), and has undone %q, want %q", how, run.State, run.Error, got, want)
		}
	})
}
