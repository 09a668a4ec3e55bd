package workflow

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// maxCauses caps the list of steps blamed for a workflow's failure, so that the list
// fits in a log entry. Each retry reruns only the listed steps, so any beyond the cap
// need a further retry.
const maxCauses = 50_000

// A stepFailureTracker records what a handler did about the failures of its steps, which
// determines whether a retry of the workflow runs them again.
//
// A handler may recover from a failed step, for example by using a fallback. The step
// is then stored as "handled", before the handler blocks or starts more work. A retry
// does not run a handled step again, unless the handler later failed because of that
// step; see [stepFailureTracker.selectCauses].
type stepFailureTracker struct {
	failures []returnedStepError // in order of observation
	passed   int                 // how many of them preceded the handler's last step
	unlisted lazySet[uint32]     // numbers of their steps that no [store.StepMore].AfterFailures has
	finals   []lateFinally       // declared since the handler's last step

	// Sorted indexes in failures, set when a handler with branches fails.
	ofBranches []int // those that branches returned, and that nothing has handled
	ofCanceled []int // those that canceled branches returned

	unreceived []store.RunID // the causes that stand for [unreceivedErrors]

	handled     store.StepSet   // steps stored as handled
	savedCauses []store.RunID   // the stored value of causes
	unsaved     lazySet[uint32] // numbers of handled steps, not stored yet
	causes      []store.RunID   // steps that made the handler fail
	dirty       bool            // must be written before the handler blocks or acts

	// allCauses also lists the causes that a retry would run again anyway. It renews
	// only their deadlines.
	allCauses bool
}

// A lateFinally is a Finally step that the handler declared right after a failure, so
// that its input, or its existence, may depend on that failure.
type lateFinally struct {
	id       store.RunID
	failures int // how many the handler had observed
}

// A returnedStepError is an error that a wait or an inline step returned to the handler.
type returnedStepError struct {
	err   error
	text  string    // replaces the message of err in the run's error, unless empty
	steps []stepRef // the failed step, then the others that a retry must repeat with it

	// original marks an error that came straight from an inline function. It
	// may be a sentinel that the handler also returns for other reasons.
	original bool
	scope    *inlineStepScope // that encloses the inline step

	marker *store.Run // the record of a wait's error
}

// A stepRef identifies a failed workflow step, so that the step can be marked as
// handled (see [stepFailureTracker]). number is the step's sequence number in its
// workflow, or 0 if the step needs no separate marking. For example, a failed
// [StepTracker.Inline] step is marked by the same write that stores it.
type stepRef struct {
	id     store.RunID
	number uint32
}

func (t *stepFailureTracker) observe(f returnedStepError) {
	t.failures = append(t.failures, f)
	t.markHandled(f.steps...)
	for _, s := range f.steps {
		if s.number != 0 {
			t.unlisted.add(s.number)
		}
	}
}

// listReceived stores in a new step which failures it may be a reaction to.
func (t *stepFailureTracker) listReceived(step *store.Step) {
	if len(t.unlisted) > 0 {
		step.More = step.More.Clone()
		step.More.AfterFailures = slices.Sorted(maps.Keys(t.unlisted))
	}
}

// markListed notes that later steps need not list the failures that step does.
func (t *stepFailureTracker) markListed(step *store.Step) {
	for i := 0; step.More != nil && i < len(step.More.AfterFailures); i++ {
		delete(t.unlisted, step.More.AfterFailures[i])
	}
}

// markHandled notes that the handler has seen these steps fail, and presumes that it
// will recover. A retry of the workflow then keeps the failures instead of running the
// steps again. [stepFailureTracker.selectCauses] overrides this if the handler fails.
func (t *stepFailureTracker) markHandled(steps ...stepRef) {
	for _, s := range steps {
		if s.number != 0 && !t.handled.Has(s.number) {
			t.unsaved.add(s.number)
			t.dirty = true
		}
	}
}

// markProgress is called when the handler declares or completes another step. Earlier
// step failures are then no longer presumed to be the cause if the workflow fails.
func (t *stepFailureTracker) markProgress() { t.passed, t.finals = len(t.failures), nil }

// noteFinally is called when a workflow that can pause on failure declares a Finally step.
// If the step directly follows a failure that a retry repeats, the retry withdraws it.
func (t *stepFailureTracker) noteFinally(id store.RunID) {
	if len(t.failures) > t.passed {
		t.finals = append(t.finals, lateFinally{id, len(t.failures)})
	}
}

// newlyHandled returns the sequence numbers of the failed steps that the command add
// must mark as handled, meaning that the handler continued despite their failure.
func (t *stepFailureTracker) newlyHandled(add *store.AddSteps) (numbers []uint32) {
	if len(t.unsaved) > 0 {
		numbers = slices.Sorted(maps.Keys(t.unsaved))
	}
	// Failed inline steps are marked by the same command that stores them.
	for i := range add.Steps {
		if add.Steps[i].Error != "" {
			numbers = append(numbers, add.Before+uint32(i)+1)
		}
	}
	return numbers
}

// commit updates the tracker after a successful write, marking the step failures in
// u as stored. u may be nil.
func (t *stepFailureTracker) commit(u *store.WaitUpdate) {
	t.unsaved, t.dirty = nil, false
	if u != nil {
		t.handled, t.savedCauses = t.handled.With(u.Handled...), u.Causes
	}
}

// wrappedBy finds the step failures that err wraps, and returns their indexes in
// t.failures in ascending order. If several inline steps returned the same error
// value, it is attributed to the most recent step.
func (t *stepFailureTracker) wrappedBy(err error) (indexes []int) {
	if len(t.failures) == 0 {
		return nil
	}
	counts := make(map[any]int)
	walkErrors(err, func(e error) {
		counts[errorIdentity(e)]++
		if step, ok := e.(*inlineStepError); ok { //nolint:errorlint // the walk unwraps
			counts[errorIdentity(step.error)]-- // it is not that of another step
		}
	})
	for i, f := range slices.Backward(t.failures) {
		key := errorIdentity(f.err)
		if n, ok := counts[key]; n > 0 || ok && !f.original {
			counts[key]--
			indexes = append(indexes, i)
		}
	}
	slices.Reverse(indexes)
	return indexes
}

// quotedBy returns the indexes of the failed steps whose IDs appear in text, as
// they do when a handler formats their errors with %v.
func (t *stepFailureTracker) quotedBy(text string) (indexes []int) {
	for i, f := range t.failures {
		if strings.Contains(text, f.steps[0].id.String()) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// selectCauses sets t.causes to the failed steps to blame for the handler's failure, so
// that a retry runs them again. returned holds the sorted indexes in t.failures of the
// errors that the handler's error wraps. dropped holds the steps that were never
// stored, and inherited those whose outcome was copied from an earlier run.
func (t *stepFailureTracker) selectCauses(returned []int, dropped, inherited lazySet[store.RunID], replaying bool) {
	// Besides the returned failures, blame only recent ones: those seen after both
	// the handler's last step and the first returned failure.
	from := t.passed
	if len(returned) > 0 {
		from = max(from, returned[0])
	}

	t.causes = nil
	afterCause := false
	firstRecent := len(t.failures) // of those to repeat, since the handler's last step
	for i, f := range t.failures {
		// A cancellation that follows a cause may be a reaction to it.
		isCause := hasIndex(returned, i) || hasIndex(t.ofBranches, i) || afterCause && hasIndex(t.ofCanceled, i)
		afterCause = afterCause || isCause
		if !isCause && (i < from || inherited[f.steps[0].id]) {
			continue
		}
		if i >= t.passed && (isCause || !replaying) {
			firstRecent = min(firstRecent, i)
		}
		for _, s := range f.steps {
			delete(t.unsaved, s.number)
			// A step not stored as handled is retried anyway. During a replay, an
			// earlier attempt got further, so it recovered from the other failures.
			stored := t.handled.Has(s.number) || inherited[s.id] || s.number == 0 && !dropped[s.id]
			if (stored || t.allCauses && s.number != 0) && (isCause || !replaying) && len(t.causes) < maxCauses {
				t.causes = append(t.causes, s.id)
			}
		}
	}
	for _, step := range t.finals {
		if step.failures > firstRecent && !dropped[step.id] && len(t.causes) < maxCauses {
			t.causes = append(t.causes, step.id)
		}
	}
	t.keepUnreceived(dropped)
	t.dirty = len(t.unsaved) > 0 || !slices.Equal(t.causes, t.savedCauses)
}

func hasIndex(sorted []int, i int) bool {
	_, found := slices.BinarySearch(sorted, i)
	return found
}

// errorIdentity returns a map key for an error, which may not be comparable.
func errorIdentity(err error) any {
	if reflect.ValueOf(err).Comparable() {
		return err
	}
	return errorKey(err)
}
