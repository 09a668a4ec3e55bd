package workflow

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// This file selects the failures of branches that a manual retry repeats.

// An inlineStepError gives the error of an inline step its own identity in a workflow with
// branches, several of which may get the same sentinel. A replayed error has one too.
type inlineStepError struct{ error }

func (e *inlineStepError) Unwrap() error { return e.error }

// unreceivedErrors holds the errors of branches that no Wait has returned. A canceled attempt
// cannot store causes, so every write lists their steps in advance. The tracker's lock guards it.
type unreceivedErrors struct {
	byBranch map[*branch]error
	listed   bool // the tracker's causes are up to date
}

// setUnreceived adds the error of b, or removes it if err is nil.
func (s *branchSet) setUnreceived(b *branch, err error) {
	s.tracker.mu.Lock()
	defer s.tracker.mu.Unlock()
	s.unreceived.byBranch[b], s.unreceived.listed = err, false
	if err == nil {
		delete(s.unreceived.byBranch, b)
	}
}

// listUnreceivedLocked brings the causes up to date for the next write. A replay keeps the
// stored ones, since a later turn may receive an error.
func (t *StepTracker) listUnreceivedLocked() {
	s, o := t.branches.Load(), &t.outcomes
	if s == nil || s.unreceived.listed || s.outcomes.replaying() {
		return
	}

	var causes []store.RunID
	for _, i := range o.wrappedBy(errors.Join(slices.Collect(maps.Values(s.unreceived.byBranch))...)) {
		f := o.failures[i]
		if _, identified := errors.AsType[*inlineStepError](f.err); f.original && !identified {
			continue // it preceded the branches
		}
		for _, step := range f.steps {
			causes = append(causes, step.id)
		}
	}
	causes = causes[:min(len(causes), maxCauses)]
	o.causes, o.unreceived, s.unreceived.listed = causes, causes, true
	o.dirty = o.dirty || !slices.Equal(causes, o.savedCauses)
	s.listFailedLocked()
}

// maxListedBranches limits the failed branches that a run stores for its reports.
const maxListedBranches = 8

// listFailedLocked has the next write store which branches have an unreceived error, so that
// the nodes can report them while the run is suspended.
func (s *branchSet) listFailedLocked() {
	if !format.UnreceivedFailures.Open(&s.tracker.level) {
		return
	}
	branches := slices.SortedFunc(maps.Keys(s.unreceived.byBranch), func(a, b *branch) int { return a.index - b.index })
	var failed []store.UnreceivedFailure
	for _, b := range branches[:min(len(branches), maxListedBranches)] {
		text, _, _ := strings.Cut(fmt.Sprintf("%s failed: %v", b.name, s.unreceived.byBranch[b]), "\n")
		failed = append(failed, store.UnreceivedFailure{Number: uint32(b.index), Error: worker.CutError(text)})
	}
	if !slices.EqualFunc(failed, s.progress.failed, func(a, b store.UnreceivedFailure) bool { return a.Number == b.Number }) {
		s.progress.failed = failed
		s.progress.markChanged()
	}
}

// keepUnreceived adds the causes that were listed in advance to those of a failed attempt.
func (t *stepFailureTracker) keepUnreceived(dropped lazySet[store.RunID]) {
	if len(t.unreceived) == 0 {
		return
	}
	var listed lazySet[store.RunID]
	for _, id := range t.causes {
		listed.add(id)
	}
	for _, id := range t.unreceived {
		if !listed[id] && !dropped[id] && len(t.causes) < maxCauses {
			t.causes = append(t.causes, id)
		}
	}
}

// blameBranches makes a manual retry repeat the failures that branches have returned and
// the workflow has not moved past, even if the handler's error wraps only one of them.
func (s *branchSet) blameBranches() {
	t := s.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	var failed, canceled []error
	for _, b := range s.started {
		switch recent := b.declared >= s.declaredAtStop; {
		case recent && b.canceled:
			canceled = append(canceled, b.err)
		case recent || b.failedUnobserved():
			failed = append(failed, b.err)
		}
	}
	t.outcomes.ofBranches = t.outcomes.wrappedBy(errors.Join(failed...))
	t.outcomes.ofCanceled = t.outcomes.wrappedBy(errors.Join(canceled...))
}
