package store

import "iter"

// Misuse returns the programming error that made the run's latest finished attempt
// fail, or "" if there is none or the handler will not run again.
func (r *Run) Misuse() string {
	m, last := r.Waits().Misuse, r.lastAttempt()
	if m == nil || last == nil || last.Fence != m.Fence || r.Steps().Ending != 0 {
		return ""
	}
	return m.Error
}

// countMisuse adds r to the index of [State.Misuses] if delta = 1, and removes it if
// delta = -1.
func (t *runTable) countMisuse(r *Run, delta int) {
	switch {
	case r.Misuse() == "":
	case delta < 0:
		delete(t.misused, r.ID)
	case t.misused == nil:
		t.misused = map[RunID]struct{}{r.ID: {}}
	default:
		t.misused[r.ID] = struct{}{}
	}
}

// Misuses yields, in no order, the unfinished workflows that have a [Run.Misuse].
func (t *runTable) Misuses() iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		for id := range t.misused {
			if !yield(t.LiveRun(id)) {
				return
			}
		}
	}
}
