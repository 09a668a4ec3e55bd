package workflow

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A stepHistory looks up the steps that a workflow recorded in earlier attempts, and
// decides which of them must execute again. Each manual restart of the finished run
// (RetryNow) begins a new generation of step records.
type stepHistory struct {
	log        StepLog
	run        *store.Run
	generation uint32
	total      uint32 // steps that the run had when it was leased
	caughtUp   bool

	causes   lazySet[store.RunID]       // failed steps that made the workflow fail, and must be repeated
	stale    lazySet[store.RunID]       // steps that were cleaned up or repeated, and their dependents
	reverted lazySet[store.RunID]       // the stale steps whose dependents are repeated by default
	policies map[string]StepRerunPolicy // by step name

	inherited lazySet[store.RunID] // steps whose outcomes the handler acted on before the run restarted
	sameInput map[store.RunID]bool // by earlier execution: whether it had the run's input

	replayProgress
}

// A stepNumberingMode is true if a step's sequence number matches its position in the
// handler's code. It is false if the two may differ, as when a code change adds the step.
type stepNumberingMode bool

const (
	sequential stepNumberingMode = true  // reaching it implies passing all lower-numbered steps
	inserted   stepNumberingMode = false // may be numbered after steps that follow it in the code
)

type stepLookupResult struct {
	id           store.RunID
	record       *store.Run  // nil if the step has to be executed
	previous     *store.Run  // the execution that is being repeated, if any
	first        store.RunID // the execution whose idempotency key is reused, if any
	revertedNeed bool        // previous depended on a step that was cleaned up
}

func newHistory(run *store.Run, log StepLog) stepHistory {
	h := stepHistory{log: log, run: run}
	if run.More != nil {
		h.generation = run.More.Revived
	}
	if st := run.Steps(); st != nil {
		h.total, h.replayProgress = st.Added, newReplayProgress(st.Added)
	}
	for _, id := range run.Waits().Repeat {
		h.causes.add(id)
	}
	return h
}

func (h *stepHistory) id(name string) store.RunID { return stepID(h.run.ID, name, h.generation) }

// find looks up a step of an earlier attempt. id must be h.id(name).
func (h *stepHistory) find(ctx context.Context, id store.RunID, name string, order stepNumberingMode) (stepLookupResult, error) {
	found := stepLookupResult{id: id}
	if h.total == 0 {
		return found, nil
	}
	latest, generation, err := h.latest(ctx, name, order)
	if latest == nil {
		return found, err
	}

	if more := latest.Step.More; more != nil {
		generation = max(generation, more.Resumed)
	}
	if generation != h.generation && (h.cleanedUp(latest) || h.hasStaleNeed(latest)) {
		h.stale.add(latest.ID) // dependents are always declared later
	}
	if generation == h.generation || !h.repeats(latest) {
		if outcome := latest.Step.Inherited(); outcome != nil && outcome.State != store.Succeeded {
			h.inherited.add(latest.ID)
		}
		return stepLookupResult{id: latest.ID, record: latest}, nil
	}

	found.previous, found.revertedNeed = latest, h.hasRevertedNeed(latest)
	if st := latest.Steps(); !h.cleanedUp(latest) && (st == nil || !st.Undone) {
		found.first = cmp.Or(latest.Step.First, latest.ID)
	}
	return found, nil
}

// latest returns the most recent record of the named step, or nil, and notes that
// the replay has reached that step. generation is the number of manual retries that
// preceded the record.
func (h *stepHistory) latest(ctx context.Context, name string, order stepNumberingMode) (latest *store.Run, generation uint32, err error) {
	if err := h.catchUp(ctx); err != nil {
		return nil, 0, err
	}
	for g := range h.generation + 1 {
		r, err := h.log.Step(ctx, stepID(h.run.ID, name, g))
		if errors.Is(err, store.ErrNotFound) {
			continue
		}
		if err != nil {
			return nil, 0, err
		}

		if latest != nil {
			h.stale.add(latest.ID)
			order = inserted
		}
		if g != h.generation && !h.policies[name].KeepDependents && (slices.Contains(h.run.Steps().Tidied, r.ID) || h.hasRevertedNeed(r)) {
			h.reverted.add(r.ID)
		}
		h.advance(r.Step, order)
		latest, generation = r, g
	}
	return latest, generation, nil
}

// repeats reports whether a retried workflow must execute its earlier step r again.
func (h *stepHistory) repeats(r *store.Run) bool {
	waits := h.run.Waits()
	switch {
	case waits.Withdrawn.Has(r.Step.Number):
		return false
	case r.State == store.Succeeded:
		// The marker of a failed wait is itself a successful step.
		return h.cleanedUp(r) || h.hasRevertedNeed(r) && !r.Spec.AtMostOnce || r.Step.Kind == store.StepValue && h.causes[r.ID]
	case r.Step.Inherited() != nil && !missedInheritance(r):
		return h.causes[r.ID]
	default:
		return h.causes[r.ID] || r.CanceledWithParent() || !waits.Handled.Has(r.Step.Number)
	}
}

// cleanedUp reports whether a retried workflow must run step r from scratch. A Finally
// step ([store.StepFinally]) runs when a workflow ends, and may undo earlier work, such
// as by deleting a machine. The result is true if:
//
//   - r is itself a Finally step;
//   - a Finally step has undone the work of r; or
//   - a dependency of r was undone or rerun, and r has [StepRerunPolicy].WithNeeds set.
func (h *stepHistory) cleanedUp(r *store.Run) bool {
	return r.Step.When == store.StepFinally || slices.Contains(h.run.Steps().Tidied, r.ID) || h.policies[r.Step.Name].WithNeeds && h.hasStaleNeed(r)
}

func (h *stepHistory) hasStaleNeed(r *store.Run) bool {
	return slices.ContainsFunc(r.Step.Needs, func(need store.RunID) bool { return h.stale[need] })
}

func (h *stepHistory) hasRevertedNeed(r *store.Run) bool {
	return slices.ContainsFunc(r.Step.Needs, func(need store.RunID) bool { return h.reverted[need] })
}

// mayHavePassed reports whether an earlier attempt may have run past the handler's
// current position. The evidence is a stored step that comes later in the code. A run
// stored in data format version 1 lacks reliable step positions. For such a run, any
// stored step that this attempt has not yet reached counts as evidence.
func (h *stepHistory) mayHavePassed() bool {
	return h.laterStep() != 0 || h.last != 0 && h.run.Steps().Waits == nil
}

func (h *stepHistory) catchUp(ctx context.Context) error {
	if h.caughtUp {
		return nil
	}
	err := h.log.CatchUp(ctx)
	h.caughtUp = err == nil
	return err
}

// resumable reports whether a retried workflow should resume this step where it
// stopped rather than restart it. Only a child workflow can be resumed.
func (l *stepLookupResult) resumable(spec *store.Spec) bool {
	r := l.previous
	// A restart would repeat the child's completed steps, unless cleanup reverted them.
	return !l.first.IsZero() && !l.revertedNeed && r.Spec.Task == spec.Task && r.Step.When == store.StepNow && r.Steps() != nil && r.Steps().Added > 0
}

// stepID derives a step's ID from its workflow's run ID, its name and the number
// of manual retries (generation).
//
// The ID starts like the workflow's, so their records are adjacent in the database
// and writing them does not rewrite the pages of older workflows.
func stepID(run store.RunID, name string, generation uint32) store.RunID {
	text := make([]byte, 0, 128)
	text = append(binary.BigEndian.AppendUint32(append(text, run[:]...), generation), name...)
	sum := sha256.Sum256(text)
	entropy := [10]byte(sum[:10])
	copy(entropy[:2], run[6:8])
	return store.NewRunID(run.Time(), entropy)
}

// SameTree reports whether two IDs share the prefix common to a workflow and its steps.
func SameTree(a, b store.RunID) bool { return [8]byte(a[:]) == [8]byte(b[:]) }
