package retryplan

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// A Source provides the records of workflows and their steps.
type Source struct {
	// Run returns the current record of a run, or [store.ErrNotFound].
	Run func(store.RunID) (*store.Run, error)
	// Steps returns the records of a workflow's steps, in any order.
	Steps func(workflow store.RunID) ([]*store.Run, error)
	// Level1 is set if the cluster is at format level 1, where a retry keeps no
	// failure and every child workflow starts over.
	Level1 bool
}

// StepID derives a step's ID from its workflow's run ID, its name and the number
// of manual retries (generation).
//
// The ID starts like the workflow's, so their records are adjacent in the database
// and writing them does not rewrite the pages of older workflows.
func StepID(run store.RunID, name string, generation uint32) store.RunID {
	text := make([]byte, 0, 128)
	text = append(binary.BigEndian.AppendUint32(append(text, run[:]...), generation), name...)
	sum := sha256.Sum256(text)
	entropy := [10]byte(sum[:10])
	copy(entropy[:2], run[6:8])
	return store.NewRunID(run.Time(), entropy)
}

// Generation returns the number of times that a run has been retried manually.
func Generation(run *store.Run) uint32 {
	if run.More == nil {
		return 0
	}
	return run.More.Revived
}

// AppendRecords appends the records of owner's step of the given name to list, oldest
// first. There can be several, as each retry of the workflow may run the step again.
func AppendRecords(list []*store.Run, find func(store.RunID) (*store.Run, error), owner *store.Run, name string) ([]*store.Run, error) {
	if owner.Steps() == nil {
		return list, nil
	}
	for generation := range Generation(owner) + 1 {
		switch r, err := find(StepID(owner.ID, name, generation)); {
		case errors.Is(err, store.ErrNotFound):
		case err != nil:
			return nil, err
		case r.Step != nil:
			list = append(list, r)
		}
	}
	return list, nil
}

// InternalName returns a name for a step that the library adds on its own. A long
// subject is shortened to fit the length limit for step names. The names are a storage format.
func InternalName(kind, subject string) string {
	const maxSubject = 200
	if len(subject) > maxSubject {
		sum := sha256.Sum256([]byte(subject))
		subject = fmt.Sprintf("%s~%x", strings.ToValidUTF8(subject[:maxSubject], ""), sum[:8])
	}
	return "$" + kind + " " + subject
}

// ReplyName returns the name of the step that holds the reply to an update's request.
func ReplyName(update string, request uint64) string {
	return fmt.Sprintf("%s #%016x", InternalName("reply", update), request)
}

// Reasons for giving a signal wait a new step, used in that step's stored name.
const (
	AfterRejection   = "retry"  // the old step received a signal that could not be decoded
	AfterAbandonment = "reopen" // the handler stopped waiting, then later waited again
)

// ReplacementName returns the name of the nth step, from 1, that takes over the signal
// wait of the given name.
func ReplacementName(why, wait string, n int) string {
	return fmt.Sprintf("%s #%d", InternalName(why, wait), n)
}

// IsStrict reports whether the rules of StrictRetry apply to owner's step r. In another
// workflow they apply to a step that has the option itself, unless it is a cleanup step.
func IsStrict(owner, r *store.Run) bool {
	return owner.Spec.StrictRetry || r.Spec.StrictRetry && r.Step.When == store.StepNow
}

// IsWorkflow reports whether r has declared any steps.
func IsWorkflow(r *store.Run) bool { return r.Steps() != nil && r.Steps().Added > 0 }

// SucceededAtMostOnce reports whether r has had an effect that must not happen twice.
func SucceededAtMostOnce(r *store.Run) bool { return r.Spec.AtMostOnce && r.State == store.Succeeded }

// isProtected reports whether r succeeded, and a restart of its workflow keeps its result.
func isProtected(r *store.Run) bool { return SucceededAtMostOnce(r) || r.Resolution() != nil }

// newlyResolved reports whether step r was resolved after owner's handler last executed,
// so that the handler has seen only its failure.
func newlyResolved(owner, r *store.Run) bool {
	return r.Resolution() != nil && r.Resolution().Generation == Generation(owner)
}

func containsAtMostOnce(r *store.Run) bool { return r.Steps() != nil && r.Steps().AtMostOnce }
func wasCompensated(r *store.Run) bool     { return r.Steps() != nil && r.Steps().Undone }
func idempotencyKey(r *store.Run) store.RunID {
	return cmp.Or(r.Step.First, r.ID)
}

// An idSet allocates on the first add, because most stay empty.
type idSet map[store.RunID]bool

func (s *idSet) add(ids ...store.RunID) {
	for _, id := range ids {
		if *s == nil {
			*s = make(idSet)
		}
		(*s)[id] = true
	}
}

func (s idSet) hasNeedOf(r *store.Run) bool {
	for _, id := range r.Step.Needs {
		if s[id] {
			return true
		}
	}
	return false
}
