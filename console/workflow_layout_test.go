package console

import (
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

// Inference is quadratic and would take minutes for 100,000 sequential steps.
func TestLayout_SkipsInferenceForLargeWorkflows(t *testing.T) {
	runs := make([]scheduler.Run, 2100)
	for i := range runs {
		r := &runs[i]
		binary.BigEndian.PutUint64(r.ID[:], uint64(i+1))
		r.Task, r.Step, r.State = "load", fmt.Sprint("load ", i), scheduler.Succeeded
		r.Created = time.Date(2026, 1, 1, 0, 0, i, 0, time.UTC)
		r.Finished = r.Created.Add(time.Millisecond)
	}

	row := func(r scheduler.Run) Run { return Run{Run: r} }
	if w := layOutWorkflow(runs[:9], row); len(w.Steps) != 9 || w.Columns != 9 {
		t.Errorf("got %d steps in %d columns, want 9 in 9", len(w.Steps), w.Columns)
	}
	if w := layOutWorkflow(runs, row); len(w.Steps) != 1 || len(w.Steps[0].Parts) != len(runs) {
		t.Errorf("%d steps became %d nodes, want one collapsed group", len(runs), len(w.Steps))
	}
}

// Sorting by name would put "page 10" before "page 2".
func TestLayout_PreservesDeclarationOrder(t *testing.T) {
	runs := make([]scheduler.Run, 2)
	for i, name := range []string{"page 2", "page 10"} {
		runs[i] = scheduler.Run{ID: scheduler.RunID{byte(i + 1)}, Task: "print", Step: name, StepNumber: i + 1}
	}
	w := layOutWorkflow(runs, func(r scheduler.Run) Run { return Run{Run: r} })
	if got := []string{w.Steps[0].Step, w.Steps[1].Step}; got[0] != "page 2" || w.Steps[0].Lane > w.Steps[1].Lane {
		t.Errorf("drawn as %q, want page 2 first", got)
	}
}
