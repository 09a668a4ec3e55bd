package workflow

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/escapement-go/scheduler/store"
)

// An [inputGuard] cannot stop a step that starts before the replay declares the one that it
// repeats. From then on both are recorded, and one of them seems merely to have a changed
// input. This file reports such a run when it succeeds. It needs only the records, so a
// suspension or a crash in between hides nothing.

// mayHaveRunEarly reports whether a step may have started before its replay had declared all
// the steps that were recorded then.
func (t *StepTracker) mayHaveRunEarly(step *store.Step) bool {
	return t.run.Waits().Concurrent || step.More != nil && step.More.Precedes != 0
}

// closeGuardsLocked is called when the handler has succeeded. It reports a repeat if
// more steps have recorded an input than the handler gave it to, because one of them ran early.
// An input that the handler gave to no step has merely changed.
func (t *StepTracker) closeGuardsLocked(ctx context.Context) error {
	for _, g := range t.guards {
		if g.comparison != nil {
			t.memory().comparisons.remove(g.key)
		}
	}
	if t.work.comparison != nil {
		t.memory().comparisons.remove(t.comparisonKey(""))
	}
	if !t.seeksRepeats {
		return nil
	}

	for _, task := range slices.Sorted(maps.Keys(t.guards)) {
		g := t.guards[task]
		g.decode(func(r *store.Run) (inputHash, bool) { return t.hashRecordedInputLocked(ctx, r) })
		for input, d := range g.displaced {
			if steps := g.holders[input]; d.count > 0 && d.count < len(steps) {
				if err := t.reportIfEarlyLocked(ctx, input, steps); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// reportIfEarlyLocked examines the named steps, which have all recorded input. Only numbered
// steps count, since a deploy may well change the input of one of two unrelated steps.
func (t *StepTracker) reportIfEarlyLocked(ctx context.Context, input inputHash, names []string) error {
	var steps []*store.Step // the first execution of each with that input
	for _, name := range names {
		records, err := t.history.records(ctx, name, inserted)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(records, func(r *store.Run) bool { return t.hadInputLocked(ctx, r, input) }); i >= 0 {
			steps = append(steps, records[i].Step)
		}
	}
	slices.SortFunc(steps, func(a, b *store.Step) int { return cmp.Compare(a.Number, b.Number) })

	earlier := make(map[string]string) // by name without digits
	for _, step := range steps {
		series := strings.Join(strings.FieldsFunc(step.Name, unicode.IsDigit), "")
		if repeated, ok := earlier[series]; ok && t.mayHaveRunEarly(step) {
			return t.reportRepeatLocked(ctx, step.Name, repeated, repeatStarted)
		}
		earlier[series] = step.Name
	}
	return nil
}
