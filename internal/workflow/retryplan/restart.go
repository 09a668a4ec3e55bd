package retryplan

import (
	"errors"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A Restart decides the steps of a child workflow that runs again from the top, with its
// original idempotency key.
//
// Such a child repeats its successful work, which is safe only if it takes the same
// branches: a card that was declined must not be charged after the wallet has paid. It
// therefore inherits the outcomes that resuming it would have kept: handled failures,
// markers such as race winners, and signals, which a service that deduplicates by key
// does not send again. So does the result of an at-most-once step.
type Restart struct {
	src        Source
	executions []*store.Run // the earlier ones, newest first
	lineage    []*store.Run // the child and its ancestors
}

// NewRestart returns the Restart of run. Unless run is a restarted child workflow, it has
// no earlier executions, and so inherits nothing.
func NewRestart(src Source, run *store.Run) (*Restart, error) {
	executions, err := EarlierExecutions(src.Run, run)
	if err != nil || len(executions) == 0 {
		return &Restart{src: src}, err
	}
	lineage, err := withAncestors(src, run)
	return &Restart{src, executions, lineage}, err
}

func withAncestors(src Source, run *store.Run) (lineage []*store.Run, err error) {
	for lineage = append(lineage, run); run.Step != nil; lineage = append(lineage, run) {
		if run, err = src.Run(run.Step.Parent); errors.Is(err, store.ErrNotFound) {
			break
		} else if err != nil {
			return nil, err
		}
	}
	return lineage, nil
}

// HasEarlierExecutions reports whether there is anything to inherit from.
func (x *Restart) HasEarlierExecutions() bool { return len(x.executions) > 0 }

// Key returns the idempotency key that the named step reuses, or zero if it needs a new
// one. That is so if the step is new or its work was undone, since a service that saw
// the old key would skip work that must be redone.
func (x *Restart) Key(name string, declared Policy) (store.RunID, error) {
	var owner, r *store.Run // the step's latest record
	atMostOnce := false
	for _, execution := range x.executions {
		records, err := AppendRecords(nil, x.src.Run, execution, name)
		if err != nil {
			return store.RunID{}, err
		}
		if r == nil && len(records) > 0 {
			owner, r = execution, records[len(records)-1]
		}
		if atMostOnce = atMostOnce || slices.ContainsFunc(records, containsAtMostOnce); r != nil && !declared.WithNeeds {
			break
		}
	}
	if r == nil || guardWithNeeds(declared, r, atMostOnce) || slices.Contains(owner.Steps().Tidied, r.ID) || wasCompensated(r) {
		return store.RunID{}, nil
	}
	return idempotencyKey(r), nil
}

// An Outcome is how a step ended in an earlier execution of a restarted workflow.
type Outcome struct {
	Record *store.Run
	// CleanedUp holds, for a received signal, the steps that were declared before the
	// wait and then cleaned up. The signal may describe their work, such as the address
	// of a deleted machine, even if the wait did not depend on them.
	CleanedUp []*store.Run
}

// Outcome returns the outcome that the named step may inherit, subject to [Inherits].
// Its Record is nil if the step must execute.
func (x *Restart) Outcome(name string) (Outcome, error) {
	owner, r, err := x.latestOutcome(name)
	if r == nil || x.isBlamed(r) {
		return Outcome{}, err
	}

	switch {
	case StoppedWithBranch(r): // it is not inherited, but makes the handler hold the step
	case r.State == store.Succeeded && r.Step.Kind == store.StepSignal:
		cleanedUp, err := x.cleanedUpBefore(owner, r)
		return Outcome{r, cleanedUp}, err
	case r.State == store.Succeeded:
		if !isMarker(r) && !isProtected(r) && !recordsIndependentRun(r) {
			return Outcome{}, nil
		}
	case r.Step.Inherited() == nil:
		if owner, err = Upgrade(x.src, owner); err != nil || endedWithParent(r) || !owner.Waits().Handled.Has(r.Step.Number) {
			return Outcome{}, err
		}
	default:
		r, err = x.withAtMostOnce(r)
	}
	return Outcome{Record: r}, err
}

// withAtMostOnce returns the inherited failure r, marked if the execution that it
// represents did at-most-once work. [Inherits] sees only the one record.
func (x *Restart) withAtMostOnce(r *store.Run) (*store.Run, error) {
	for _, owner := range x.executions {
		records, err := AppendRecords(nil, x.src.Run, owner, r.Step.Name)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(records, func(e *store.Run) bool { return e.OutcomeUnknown() || containsAtMostOnce(e) }) {
			r = new(*r)
			r.More = new(*r.More)
			r.More.Steps = &store.Steps{AtMostOnce: true}
			break
		}
	}
	return r, nil
}

// Inherits reports whether a step that is declared with the given policy takes the
// outcome r. cleanedUp holds the policies of the steps in [Outcome].CleanedUp.
func Inherits(r *store.Run, declared Policy, cleanedUp []Policy) bool {
	switch {
	case r.Step.When != store.StepNow, StoppedWithBranch(r):
		return false
	case isProtected(r):
		return true
	case guardWithNeeds(declared, r, r.OutcomeUnknown() || containsAtMostOnce(r)):
		return false
	}
	// Redoing the cleaned-up work sends the signal again.
	return !slices.ContainsFunc(cleanedUp, func(p Policy) bool { return !p.KeepDependents })
}

// MissedInheritance reports whether step r failed to take on the outcome that it was to
// inherit, for example because it was skipped. The earlier outcome then remains valid.
func MissedInheritance(r *store.Run) bool {
	outcome := r.Step.Inherited()
	if outcome == nil || r.Step.Kind == store.StepValue {
		return false
	}
	return r.State != outcome.State || isLegacy(r) && legacyMissedInheritance(r)
}

// isBlamed reports whether step r made an execution fail, or the operator named it. A
// resolution settles that.
func (x *Restart) isBlamed(r *store.Run) bool {
	blames := func(workflow *store.Run) bool {
		w := workflow.Waits()
		return slices.Contains(w.Causes, r.ID) || slices.Contains(w.Repeat, r.ID) || slices.Contains(w.Forced, r.ID)
	}
	return r.Resolution() == nil && (slices.ContainsFunc(x.lineage, blames) || slices.ContainsFunc(x.executions, blames))
}

func (x *Restart) cleanedUpBefore(owner, wait *store.Run) (steps []*store.Run, _ error) {
	for _, id := range owner.Steps().Tidied {
		switch step, err := x.src.Run(id); {
		case errors.Is(err, store.ErrNotFound): // a run outside the workflow
		case err != nil:
			return nil, err
		case step.Step == nil || step.Step.Parent != owner.ID || step.Step.Number > wait.Step.Number:
		case !SucceededAtMostOnce(step) || x.isBlamed(step): // otherwise it is not redone
			steps = append(steps, step)
		}
	}
	return steps, nil
}

// latestOutcome returns the record of the named step's latest outcome, or nil, and the
// execution that owns it.
func (x *Restart) latestOutcome(name string) (owner, step *store.Run, _ error) {
	for _, owner := range x.executions {
		records, err := AppendRecords(nil, x.src.Run, owner, name)
		if err != nil {
			return nil, nil, err
		}
		for _, r := range slices.Backward(records) {
			if !MissedInheritance(r) {
				step, err = x.lastReplacement(owner, r)
				return owner, step, err
			}
		}
	}
	return nil, nil, nil
}

// lastReplacement returns the step that holds the final outcome of step r, usually r
// itself. But a signal wait can be withdrawn, and a new step can take it over. The result
// is then the last step in that chain, or nil if that one was withdrawn too.
func (x *Restart) lastReplacement(owner, r *store.Run) (*store.Run, error) {
	for name, n := r.Step.Name, 1; owner.Waits().Withdrawn.Has(r.Step.Number); n++ {
		records, err := AppendRecords(nil, x.src.Run, owner, ReplacementName(AfterRejection, name, n))
		if err == nil && len(records) == 0 {
			records, err = AppendRecords(nil, x.src.Run, owner, ReplacementName(AfterAbandonment, name, n))
		}
		if len(records) == 0 {
			return nil, err
		}
		r = records[len(records)-1]
	}
	return r, nil
}

// UnreadSignals returns the signals that the earlier executions left unread, oldest
// first, and the execution that received the oldest one.
func (x *Restart) UnreadSignals() (unread []store.Signal, recipient *store.Run) {
	for _, earlier := range x.executions {
		st := earlier.Steps()
		if st == nil {
			continue
		}
		if len(st.Signals) > 0 {
			unread, recipient = slices.Concat(st.Signals, unread), earlier
		}
		if st.Added > 0 {
			break // it took over the older signals with its first steps
		}
	}
	return unread, recipient
}

// EarlierExecutions returns, newest first, the runs that executed the same step as r with
// the same idempotency key, before r's workflow or one of its ancestors was retried.
func EarlierExecutions(find func(store.RunID) (*store.Run, error), r *store.Run) (earlier []*store.Run, err error) {
	if r.Step == nil || r.Step.First.IsZero() {
		return nil, nil
	}
	parent, err := find(r.Step.Parent)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	owners, err := EarlierExecutions(find, parent)
	if err != nil {
		return nil, err
	}

	for _, owner := range slices.Insert(owners, 0, parent) {
		records, err := AppendRecords(nil, find, owner, r.Step.Name)
		if err != nil {
			return nil, err
		}
		for _, other := range slices.Backward(records) {
			if other.ID != r.ID && idempotencyKey(other) == r.Step.First {
				earlier = append(earlier, other)
			}
		}
	}
	return earlier, nil
}

// recordsIndependentRun reports whether r has started an independent run, or holds its outcome.
// Neither is work that the workflow's cleanup reverts.
func recordsIndependentRun(r *store.Run) bool {
	return r.Step.Started() != nil || r.Step.Watch() != nil
}

// isMarker reports whether r records the outcome of a wait, rather than work.
func isMarker(r *store.Run) bool {
	return r.Step.Kind == store.StepValue && (r.Step.Marker || isLegacy(r) && legacyIsMarker(r))
}
