package workflow

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// maxCauses caps the list of steps blamed for a workflow's failure, so that the list
// fits in a log entry. A retry of the workflow runs the listed steps again. A step
// that does not fit is treated as if the handler had recovered from its failure.
// The next retry does not run that step again, though a later retry may.
const maxCauses = 50_000

// A stepFailureTracker decides which failed steps run again when a workflow is retried.
//
// A handler may recover from a failed step, for example by using a fallback. The step
// is then stored as "handled", before the handler blocks or starts more work. A retry
// does not run a handled step again, unless the handler later failed because of that
// step; see [stepFailureTracker.selectCauses].
type stepFailureTracker struct {
	failures []returnedStepError // in order of observation
	passed   int                 // how many of them preceded the handler's last step

	handled     store.StepSet   // steps stored as handled
	savedCauses []store.RunID   // the stored value of causes
	unsaved     lazySet[uint32] // numbers of handled steps, not stored yet
	causes      []store.RunID   // steps that made the handler fail
	dirty       bool            // must be written before the handler blocks or acts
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
func (t *stepFailureTracker) markProgress() { t.passed = len(t.failures) }

// newlyHandled returns the sequence numbers of the steps that the next write must mark
// as handled. A step is handled if it failed and the handler kept going. The argument
// is the command for that write, and any failed steps that it stores are included.
func (t *stepFailureTracker) newlyHandled(add *store.AddSteps) (numbers []uint32) {
	if len(t.unsaved) > 0 {
		numbers = slices.Sorted(maps.Keys(t.unsaved))
	}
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
	walkErrors(err, func(e error) { counts[errorIdentity(e)]++ })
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

// selectCauses decides which failed steps to blame for the handler's failure, so that
// a retry runs them again. It always blames the failures that the handler's error
// wraps; returned holds their indexes in t.failures. It blames other failures too,
// unless the handler evidently recovered from them:
//
//   - The handler went on to another step, or to the first failure in returned.
//   - An earlier attempt got further (replaying is true, or the step is in inherited).
//
// dropped holds the steps that were discarded without being stored.
func (t *stepFailureTracker) selectCauses(returned []int, dropped, inherited lazySet[store.RunID], replaying bool) {
	from := t.passed
	if len(returned) > 0 {
		from = max(from, returned[0])
	}

	t.causes = nil
	for i, f := range t.failures {
		_, isCause := slices.BinarySearch(returned, i)
		if !isCause && (i < from || inherited[f.steps[0].id]) {
			continue
		}
		for _, s := range f.steps {
			delete(t.unsaved, s.number)
			stored := t.handled.Has(s.number) || inherited[s.id] || s.number == 0 && !dropped[s.id]
			if stored && (isCause || !replaying) && len(t.causes) < maxCauses {
				t.causes = append(t.causes, s.id)
			}
		}
	}
	t.dirty = len(t.unsaved) > 0 || !slices.Equal(t.causes, t.savedCauses)
}

// errorIdentity returns a map key for an error, which may not be comparable.
func errorIdentity(err error) any {
	if reflect.ValueOf(err).Comparable() {
		return err
	}
	return errorKey(err)
}
