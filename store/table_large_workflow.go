package store

import (
	"iter"
	"slices"
)

// ManySteps is the number of steps from which [State.LargeWorkflows] lists a run.
const ManySteps = 10_000

// countLarge adds r, which has at least [ManySteps], to the index of
// [State.LargeWorkflows] if delta = 1, and removes it if delta = -1.
func (t *runTable) countLarge(r *Run, delta int) {
	if t.large[r.ID] = struct{}{}; delta < 0 {
		delete(t.large, r.ID)
	}
}

// LargeWorkflows yields, in no order, the unfinished runs with at least [ManySteps].
func (t *runTable) LargeWorkflows() iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		for id := range t.large {
			if !yield(t.LiveRun(id)) {
				return
			}
		}
	}
}

// NewestStep returns the unfinished step that a workflow declared last, or nil. It
// ignores cleanup steps.
func (s *stepIndex) NewestStep(id RunID) *Run {
	if group := s.byParent[id]; group != nil {
		for _, step := range slices.Backward(group.steps) {
			if r := s.liveStep(step); r != nil {
				return r
			}
		}
	}
	return nil
}
