package workflow

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// maxCauses limits the failed steps that one attempt marks for repetition, so
// that they fit in a log entry. The rest are repeated by the next retry.
const maxCauses = 50_000

// A failureTracker tracks the step failures that the handler has observed.
//
// A failure is stored as handled before the handler's next durable action, so that
// a retry does not repeat the step. Failures that cause the handler itself to fail
// are the exception; see blame.
type failureTracker struct {
	failures []returnedStepError // in order of observation
	acted    int                 // how many of them preceded the last declaration

	handled     store.StepSet // as stored
	savedCauses []store.RunID // as stored
	unsaved     lazySet[uint32]
	causes      []store.RunID
	dirty       bool // must be written before the handler blocks or acts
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

// A stepRef identifies a step. The number is 0 for in-handler and internal steps,
// whose failures count as handled once they are written.
type stepRef struct {
	id     store.RunID
	number uint32
}

func (o *failureTracker) observe(f returnedStepError) {
	o.failures = append(o.failures, f)
	o.keep(f.steps...)
}

// keep marks failed steps as handled, so that a retry does not repeat them.
func (o *failureTracker) keep(steps ...stepRef) {
	for _, s := range steps {
		if s.number != 0 && !o.handled.Has(s.number) {
			o.unsaved.add(s.number)
			o.dirty = true
		}
	}
}

// act records that the handler has continued past all step failures so far, by
// declaring or completing another step.
func (o *failureTracker) act() { o.acted = len(o.failures) }

// newlyHandled returns the numbers of the failed steps that the command must mark
// as handled.
func (o *failureTracker) newlyHandled(add *store.AddSteps) (numbers []uint32) {
	if len(o.unsaved) > 0 {
		numbers = slices.Sorted(maps.Keys(o.unsaved))
	}
	for i := range add.Steps {
		if add.Steps[i].Error != "" {
			numbers = append(numbers, add.Before+uint32(i)+1)
		}
	}
	return numbers
}

// commit notes that the handled step failures in u, which may be nil, are stored.
func (o *failureTracker) commit(u *store.WaitUpdate) {
	o.unsaved, o.dirty = nil, false
	if u != nil {
		o.handled, o.savedCauses = o.handled.With(u.Handled...), u.Causes
	}
}

// wrappedBy returns the indexes of the observed step failures that err wraps,
// ascending. If several inline functions returned the same value, the latest one matches.
func (o *failureTracker) wrappedBy(err error) (indexes []int) {
	if len(o.failures) == 0 {
		return nil
	}
	counts := make(map[any]int)
	walk(err, func(e error) { counts[identity(e)]++ })
	for i, f := range slices.Backward(o.failures) {
		key := identity(f.err)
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
func (o *failureTracker) quotedBy(text string) (indexes []int) {
	for i, f := range o.failures {
		if strings.Contains(text, f.steps[0].id.String()) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// blame selects the failed steps that a retry repeats. returned holds the indexes
// of the failures in the handler's error; these are always selected. So are
// failures seen since the handler's last step, except those before returned[0]
// and, if replaying, those already stored as handled.
func (o *failureTracker) blame(returned []int, dropped lazySet[store.RunID], replaying bool) {
	from := o.acted
	if len(returned) > 0 {
		from = max(from, returned[0])
	}

	o.causes = nil
	for i, f := range o.failures {
		_, isCause := slices.BinarySearch(returned, i)
		if !isCause && i < from {
			continue
		}
		for _, s := range f.steps {
			delete(o.unsaved, s.number)
			stored := o.handled.Has(s.number) || s.number == 0 && !dropped[s.id]
			if stored && (isCause || !replaying) && len(o.causes) < maxCauses {
				o.causes = append(o.causes, s.id)
			}
		}
	}
	o.dirty = len(o.unsaved) > 0 || !slices.Equal(o.causes, o.savedCauses)
}

// identity returns a map key for an error, which may not be comparable.
func identity(err error) any {
	if reflect.ValueOf(err).Comparable() {
		return err
	}
	return keyOf(err)
}
