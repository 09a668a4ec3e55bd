package scheduler

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/edition"
)

// This file defines which runs a bulk retry selects if its filter names no state. These defaults
// always apply over HTTP, and apply in Go with [edition.DefaultRetryStates].

// finishedRetryStates are the final states that a bulk retry selects by default.
var finishedRetryStates = []RunState{Failed, Expired}

// isRetriedByDefault reports whether r has failed or expired, waits for a retry after a
// failure, or is paused by [PauseOnFailure].
func isRetriedByDefault(r *Run) bool {
	inBackoff := r.State == Scheduled && r.Failures+r.Crashes > 0
	return slices.Contains(finishedRetryStates, r.State) || inBackoff || !r.PausedUntil.IsZero()
}

// withRetryStates narrows a filter without states to the runs that [isRetriedByDefault] may
// accept, if e has that rule. It leaves a filter without any condition invalid.
func withRetryStates(f RunFilter, e edition.Edition) (_ RunFilter, narrowed bool) {
	if !e.Has(edition.DefaultRetryStates) || f.States != nil || f.Retrying || !f.hasCondition() {
		return f, false
	}
	f.States, f.Retrying = finishedRetryStates, true
	return f, true
}
