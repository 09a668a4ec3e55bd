package workflow

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// maxCauses limits how many steps are recorded as causes of a workflow's failure, so
// that the list fits in a log entry. Any others are repeated only by a later retry.
const maxCauses = 50_000

// A stepFailureTracker tracks the step failures that a workflow handler has seen, to
// decide which steps a retry repeats.
//
// If the handler continues past a failure, the failure is stored as "handled"
// before the handler's next durable action. A retry does not repeat such a step,
// unless it caused the handler itself to fail; see [stepFailureTracker.selectCauses].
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

// A stepRef identifies a failed workflow step, so that it can be marked as handled
// (not to be retried). number is the step's sequence number. It is 0 for inline and
// internal steps, which are marked as handled when they are written.
type stepRef struct {
	id     store.RunID
	number uint32
}

func (t *stepFailureTracker) observe(f returnedStepError) {
	t.failures = append(t.failures, f)
	t.markHandled(f.steps...)
}

// markHandled marks failed steps as handled, so that a retry does not repeat them.
func (t *stepFailureTracker) markHandled(steps ...stepRef) {
	for _, s := range steps {
		if s.number != 0 && !t.handled.Has(s.number) {
			t.unsaved.add(s.number)
			t.dirty = true
		}
	}
}

// markProgress records that the handler has continued past all step failures so far, by
// declaring or completing another step.
func (t *stepFailureTracker) markProgress() { t.passed = len(t.failures) }

// newlyHandled returns the sequence numbers of failed steps that the handler has
// recovered from since the last write, including failed steps in add. They are
// stored so that a retry does not repeat those steps.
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

// selectCauses decides which failed steps caused the handler to fail, so that a
// retry repeats them. returned lists the failures that the handler's error wraps,
// as indexes into t.failures. These always count.
//
// Other failures count if the handler saw them after its last step and after
// returned[0]. During a replay, they do not count if an earlier attempt had
// recovered from them. The same holds for the failures of inherited steps.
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
