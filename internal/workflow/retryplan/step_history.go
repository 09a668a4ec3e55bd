package retryplan

import (
	"cmp"
	"math"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A stepHistory holds the records of one named step of a workflow, oldest first.
type stepHistory struct {
	records  []*store.Run
	decision Decision
	visited  bool
}

func (h *stepHistory) latest() *store.Run { return h.records[len(h.records)-1] }

// position returns the step's place in the handler's code, which a repetition does not change.
func (h *stepHistory) position() uint32 { return h.records[0].Step.Number }

// histories returns the steps of a workflow, ordered by position.
func (t *tree) histories(run *store.Run) (all []*stepHistory, _ error) {
	if !IsWorkflow(run) {
		return nil, nil
	}
	records, err := t.src.Steps(run.ID)
	if err != nil {
		return nil, err
	}
	byNumber := func(a, b *store.Run) int { return cmp.Compare(a.Step.Number, b.Step.Number) }
	byName := make(map[string]*stepHistory, len(records))
	for _, r := range slices.SortedFunc(slices.Values(records), byNumber) {
		h := byName[r.Step.Name]
		if h == nil {
			h = new(stepHistory)
			byName[r.Step.Name], all = h, append(all, h)
		}
		h.records = append(h.records, r)
	}
	return all, nil
}

// decideAll decides the steps of a retried workflow, each after its dependencies. A code
// change can give a step a dependency with a higher position.
func decideAll(retried *store.Run, histories []*stepHistory) {
	byID := make(map[store.RunID]*stepHistory, len(histories))
	for _, h := range histories {
		for _, r := range h.records {
			byID[r.ID] = h
		}
	}

	planner := NewPlanner(retried)
	var visit func(*stepHistory)
	visit = func(h *stepHistory) {
		if h == nil || h.visited {
			return
		}
		h.visited = true
		for _, r := range h.records {
			for _, need := range r.Step.Needs {
				visit(byID[need])
			}
		}
		h.decision = planner.Decide(h.records, PolicyOf(h.latest().Step))
	}
	for _, h := range histories {
		visit(h)
	}
}

// firstReaction returns the position of the first step that run's handler declared after
// it had received a failure that the retry does not keep.
func firstReaction(run *store.Run, histories []*stepHistory) uint32 {
	first := uint32(math.MaxUint32)
	failures := make(map[uint32]bool) // by step number
	var earliest *store.Run           // of those that the handler moved past
	for _, h := range histories {
		r := h.latest()
		switch {
		case h.decision.Action == Keep && !newlyResolved(run, r) || r.Step.When != store.StepNow:
		case StoppedWithBranch(r): // it recurs, unless a failure that is repeated had caused it
		case isMarker(r) && !slices.Contains(run.Waits().Causes, r.ID): // the wait has succeeded since
		case r.Step.Kind == store.StepValue: // numbered at the moment that the handler received it
			first = min(first, h.position()+1)
		case r.State != store.Succeeded || newlyResolved(run, r):
			for _, record := range h.records {
				failures[record.Step.Number] = true
			}
			if run.Waits().Handled.Has(r.Step.Number) && !endedWithParent(r) && (earliest == nil || r.Finished < earliest.Finished) {
				earliest = r
			}
		}
	}

	follows := func(r *store.Run) bool {
		if isLegacy(r) {
			return earliest != nil && r.Step.When == store.StepNow && legacyFollowsFailure(run, earliest, r)
		}
		return r.Step.More != nil && slices.ContainsFunc(r.Step.More.AfterFailures, func(n uint32) bool { return failures[n] })
	}
	if i := slices.IndexFunc(histories, func(h *stepHistory) bool { return slices.ContainsFunc(h.records, follows) }); i >= 0 {
		first = min(first, histories[i].position())
	}
	return first
}

// ranAfter reports whether the step ran because of the failure, given [firstReaction].
func (h *stepHistory) ranAfter(reaction uint32) bool {
	r := h.latest()
	if r.Step.Kind == store.StepValue && h.decision.Action != Keep {
		return false // an inline step is numbered after the failures that it passes on
	}
	return (r.Step.When != store.StepNow || h.position() >= reaction) && HasRun(r)
}

// HasRun reports whether step r has executed any code, as waits and markers do not.
func HasRun(r *store.Run) bool {
	return r.Attempt > 0 || IsWorkflow(r) || r.Step.Kind == store.StepValue && !isMarker(r) && r.Step.Inherited() == nil
}
