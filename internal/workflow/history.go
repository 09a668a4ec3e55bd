package workflow

import (
	"context"

	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// A stepHistory looks up the steps that a workflow recorded in earlier attempts, and asks
// the planner which of them must execute again. Each manual retry of the run (RetryNow)
// begins a new generation of step records.
type stepHistory struct {
	log        StepLog
	run        *store.Run
	generation uint32
	total      uint32 // steps that the run had when it was leased
	caughtUp   bool

	planner       retryplan.Planner
	repeatedNeeds map[store.RunID][]store.RunID // by finished step: its dependencies that have run again since
	onReplaced    func(*store.Run)              // called for each step whose failure a retry or Resolve has replaced
	scratch       []*store.Run                  // backs the result of records
	probe         *Probe                        // may be nil

	// turnsAhead reports whether branches have recorded turns left. It is nil without branches.
	turnsAhead func() bool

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
	id       store.RunID
	record   *store.Run         // nil if the step has to be executed
	previous *store.Run         // the execution that is being resumed or repeated, if any
	rerun    retryplan.Decision // for previous
}

func newHistory(run *store.Run, log StepLog) stepHistory {
	h := stepHistory{log: log, run: run, generation: retryplan.Generation(run), planner: retryplan.NewPlanner(run)}
	if st := run.Steps(); st != nil {
		h.total, h.replayProgress = st.Added, newReplayProgress(st.Added)
	}
	return h
}

func (h *stepHistory) id(name string) store.RunID {
	return retryplan.StepID(h.run.ID, name, h.generation)
}

// find looks up a step of an earlier attempt. id must be h.id(name).
func (h *stepHistory) find(ctx context.Context, id store.RunID, name string, order stepNumberingMode, policy retryplan.Policy) (stepLookupResult, error) {
	if h.total == 0 {
		return stepLookupResult{id: id}, nil
	}
	records, err := h.records(ctx, name, order)
	if len(records) == 0 {
		return stepLookupResult{id: id}, err
	}

	latest := records[len(records)-1]
	decision := h.planner.Decide(records, policy)
	failed := latest.State != store.Succeeded || decision.Reason == retryplan.Failed // the latter for a marker
	if failed && decision.Action != retryplan.Keep || resolvedAt(latest) != 0 {
		h.onReplaced(latest)
	}
	if decision.Action != retryplan.Keep {
		return stepLookupResult{id: id, previous: latest, rerun: decision}, nil
	}
	return stepLookupResult{id: latest.ID, record: latest}, nil
}

// records returns the records of the named step, oldest first, and notes that the replay
// has reached that step. The next call overwrites the result.
func (h *stepHistory) records(ctx context.Context, name string, order stepNumberingMode) (_ []*store.Run, err error) {
	if err := h.catchUp(ctx); err != nil {
		return nil, err
	}
	find := func(id store.RunID) (*store.Run, error) { return h.log.Step(ctx, id) }
	h.scratch, err = retryplan.AppendRecords(h.scratch[:0], find, h.run, name)
	for _, r := range h.scratch {
		if h.turnsAhead != nil && r.Step.Kind == store.StepValue && r.Step.Reply() == nil {
			order = inserted // it was numbered when it ended, so it counts in its turn
		}
		h.advance(r.Step, order)
		h.probe.noteReached(r)
		order = inserted
	}
	return h.scratch, err
}

// mayHavePassed reports whether an earlier attempt may have run past the handler's
// current position. The evidence is a stored step that comes later in the code. A run
// stored in data format version 1 lacks reliable step positions. For such a run, any
// stored step that this attempt has not yet reached counts as evidence.
func (h *stepHistory) mayHavePassed() bool {
	return h.laterStep() != 0 || h.hasTurnsAhead() || h.last != 0 && h.run.Steps().Waits == nil
}

// pastRecords reports whether a step that executes now ends the replay. One that a code
// change has inserted before recorded steps does not.
func (h *stepHistory) pastRecords() bool {
	return h.generation > 0 || h.laterStep() == 0 && !h.hasTurnsAhead()
}

func (h *stepHistory) hasTurnsAhead() bool { return h.turnsAhead != nil && h.turnsAhead() }

func (h *stepHistory) catchUp(ctx context.Context) error {
	if h.caughtUp {
		return nil
	}
	err := h.log.CatchUp(ctx)
	h.caughtUp = err == nil
	return err
}

// resumes reports whether the step, now declared with spec, continues its previous execution.
func (l *stepLookupResult) resumes(spec *store.Spec) bool {
	return l.rerun.Action == retryplan.Resume && l.previous.Spec.Task == spec.Task
}

// resumesInPlace reports whether the step continues under its previous ID, as a child
// workflow must in order to find its steps.
func (l *stepLookupResult) resumesInPlace(spec *store.Spec) bool {
	return l.resumes(spec) && retryplan.IsWorkflow(l.previous)
}

// SameTree reports whether two IDs share the prefix common to a workflow and its steps.
func SameTree(a, b store.RunID) bool { return [8]byte(a[:]) == [8]byte(b[:]) }
