package store

import (
	"cmp"
	"iter"
	"reflect"
	"slices"

	"github.com/escapement-go/scheduler/internal/threshold"
)

// stepIndex tracks the parents and dependencies of unfinished workflow steps. It is
// derived from the live runs and not stored. Each step points directly to its
// [stepGraphNode], so only parents need a map lookup.
type stepIndex struct {
	runs *runTable

	byParent  map[RunID]*workflowStepSet // live runs that have had steps
	canceling []RunID                    // runs with [Steps.Cut], sorted

	revoked          map[uint64]revokedLeaseEntry // index of [Steps].Revoked, by fence
	revokedBySession map[uint64]int               // number of entries in revoked
	leasesForOwner   map[RunID][]RevokedLease     // left by finished steps for their owners; empty between commands

	shapes map[waitType]*StepMore // see internShape
}

var maxSharedShapes = threshold.New(256, 1)

// A waitType holds the fields of [StepMore] that describe what a signal wait expects.
type waitType struct {
	shape  string
	update bool
	kind   SignalKind
}

// internShape returns a shared copy of m if only its [waitType] is set, and otherwise m.
// This saves memory when many steps wait for the same signal.
func (s *stepIndex) internShape(m *StepMore) *StepMore {
	if m == nil || m.Shape == "" || !reflect.DeepEqual(m, &StepMore{Shape: m.Shape, Update: m.Update, SignalKind: m.SignalKind}) {
		return m
	}
	key := waitType{m.Shape, m.Update, m.SignalKind}
	if shared := s.shapes[key]; shared != nil {
		return shared
	}
	if s.shapes == nil || len(s.shapes) >= maxSharedShapes.Get() {
		s.shapes = make(map[waitType]*StepMore)
	}
	m = &StepMore{Shape: m.Shape, Update: m.Update, SignalKind: m.SignalKind} // the command may still belong to its caller
	s.shapes[key] = m
	return m
}

// A stepGraphNode is a live run's node in a workflow's dependency graph. Unlike the
// Run that points to it, it is mutable and private to the state.
type stepGraphNode struct {
	run        RunID
	group      *workflowStepSet // nil unless the run is a step
	dependents []*stepGraphNode // ordered by step number, with the parent last
	unmet      int              // number of live steps it waits for
}

// A workflowStepSet holds the unfinished steps of one workflow run.
type workflowStepSet struct {
	parent *stepGraphNode

	steps   []RunID // regular steps by number; finished ones are removed lazily
	cleanup []RunID // cleanup steps, likewise
	live    int     // live regular steps

	liveCleanup  int
	unpropagated int // finished steps that [runFinalizer.propagate] has yet to process
	signals      int // live signal waits
	blocked      int // upper bound on steps with unmet needs; see [workflowStepCommandHandler.tooManyBlocked]
}

func (s *workflowStepSet) remove(step *Step) {
	s.unpropagated++
	if step.When == StepNow {
		s.live--
	} else {
		s.liveCleanup--
	}
	if step.Kind == StepSignal {
		s.signals--
	}
}

func (s *workflowStepSet) add(r *Run) {
	r.Step.node.group = s
	if r.Step.When == StepNow {
		s.steps = append(s.steps, r.ID)
		s.live++
	} else {
		s.cleanup = append(s.cleanup, r.ID)
		s.liveCleanup++
	}
	if r.Step.Kind == StepSignal {
		s.signals++
	}
	if r.Step.node.unmet > 0 {
		s.blocked++
	}
}

func newStepIndex(r *runTable) *stepIndex {
	return &stepIndex{
		runs: r, byParent: make(map[RunID]*workflowStepSet),
		revoked: make(map[uint64]revokedLeaseEntry), revokedBySession: make(map[uint64]int), leasesForOwner: make(map[RunID][]RevokedLease),
	}
}

func (s *stepIndex) ensure(parent RunID) *workflowStepSet {
	group := s.byParent[parent]
	if group == nil {
		group = &workflowStepSet{parent: &stepGraphNode{run: parent}}
		if r := s.runs.LiveRun(parent); r != nil && r.Step != nil { // a child workflow
			group.parent = r.Step.node
		}
		s.byParent[parent] = group
	}
	return group
}

// liveStep returns the unfinished step with the given ID, or nil. It ignores runs
// that are not steps, since one may have reused a finished step's ID.
func (s *stepIndex) liveStep(id RunID) *Run {
	if r := s.runs.LiveRun(id); r != nil && r.Step != nil {
		return r
	}
	return nil
}

// addDependencies makes node depend on each of the given workflow steps that is still
// unfinished, and returns how many there are.
func (s *stepIndex) addDependencies(node *stepGraphNode, steps []RunID) (n int) {
	for _, id := range steps {
		if step := s.liveStep(id); step != nil {
			step.Step.node.dependents = append(step.Step.node.dependents, node)
			n++
		}
	}
	if n > 0 {
		node.unmet = n
	}
	return n
}

func (s *stepIndex) load() {
	var steps, parents []*Run
	for _, r := range s.runs.decoded { // steps and workflows are never packed
		if r.Step != nil {
			r.Step.node = &stepGraphNode{run: r.ID}
			steps = append(steps, r)
		}
		if r.Steps() != nil {
			parents = append(parents, r)
		}
	}

	// Restore declaration order, to match replicas that applied every entry.
	slices.SortFunc(steps, func(a, b *Run) int {
		return cmp.Or(a.Step.Owner().Compare(b.Step.Owner()), slices.Compare(a.Step.path(), b.Step.path()))
	})
	for _, r := range steps {
		if !r.unblocked() {
			s.addDependencies(r.Step.node, r.Step.Needs)
		}
		if r.Step.When == StepNow {
			s.ensure(r.Step.Owner()).add(r)
		} else {
			s.insertCleanup(r)
		}
	}

	for _, r := range parents { // order does not matter: each waits for its own steps
		s.awaitSteps(r)
		s.indexRevoked(r.ID, r.Steps().Revoked...)
		if r.Steps().Cut {
			s.canceling = append(s.canceling, r.ID)
		}
	}

	slices.SortFunc(s.canceling, RunID.Compare)
}

// compact removes finished steps from list once they make up half of it.
func (s *stepIndex) compact(list []RunID, live int) []RunID {
	if len(list) < 2*live+16 {
		return list
	}
	return slices.DeleteFunc(list, func(id RunID) bool { return s.liveStep(id) == nil })
}

// neededBy reports whether an unfinished step of the given [StepWhen] kind (normal,
// undo or finally) depends on step.
func (s *stepIndex) neededBy(step *Run, when StepWhen) bool {
	return slices.ContainsFunc(step.Step.node.dependents, func(other *stepGraphNode) bool {
		r := s.liveStep(other.run)
		return r != nil && r.Step.When == when && (r.ID != step.Step.Parent || !s.runs.AtLevel(Level2))
	})
}

// hasDependents reports whether another unfinished step depends on the given step. It
// ignores undo steps ([StepUndo]), which run only if the workflow fails or is canceled.
func (s *stepIndex) hasDependents(step *Run) bool {
	return slices.ContainsFunc(step.Step.node.dependents, func(other *stepGraphNode) bool {
		r := s.liveStep(other.run)
		return r != nil && r.ID != step.Step.Parent && r.Step.When != StepUndo
	})
}

// hasBlanketUndo reports whether a failed or canceled workflow has an undo step
// ([StepUndo]) with no declared dependencies. That step might read any step's result.
// The search starts at the workflow that owns the steps in group. It continues through
// the enclosing workflows, and stops at the first that is not failed or canceled.
func (s *stepIndex) hasBlanketUndo(group *workflowStepSet) bool {
	for ; group != nil; group = group.parent.group {
		if r := s.runs.LiveRun(group.parent.run); r == nil || r.Steps().Ending <= Succeeded {
			return false
		}
		if s.declaresBlanketUndo(group) {
			return true
		}
	}
	return false
}

// declaresBlanketUndo reports whether group has an undo step of its own without dependencies.
func (s *stepIndex) declaresBlanketUndo(group *workflowStepSet) bool {
	return group.liveCleanup > 0 && slices.ContainsFunc(group.cleanup, func(id RunID) bool {
		r := s.liveStep(id)
		return r != nil && r.Step.When == StepUndo && len(r.Step.Needs) == 0 && r.Step.Adoption == nil
	})
}

// stepsToRetain finds the finished steps that retention must keep, because a workflow or
// its cleanup steps may still read their results. It adds them to the element of byHour
// for the workflow's creation time, and skips the hours that have none.
// Cost: O(unfinished workflows and their cleanup steps).
func (s *stepIndex) stepsToRetain(byHour map[uint32]*neededSteps) {
	for id, group := range s.byParent { // order does not matter: only counted
		needed := byHour[id.hour()]
		if needed == nil {
			continue
		}

		// Adopted and retried cleanup steps outlive their parents, and still
		// read the results of their siblings.
		r, own := s.runs.LiveRun(id), group.live+group.liveCleanup
		for _, cleanupID := range group.cleanup {
			if step := s.liveStep(cleanupID); step != nil && (r == nil || step.Step.Adoption != nil) {
				needed.add(step.Step.Parent, len(step.Step.Needs))
				own--
			}
		}
		if r != nil && r.Steps() != nil {
			needed.add(id, int(r.Steps().Added)-own)
		}
	}
}

// Cutting reports whether the cancellation of a large workflow is incomplete. Each
// log entry cancels one batch of its steps, so the leader must append another entry.
func (s *stepIndex) Cutting() bool { return len(s.canceling) > 0 }

// Asks reports whether a workflow is asking for outside input, meaning that one of
// its steps is waiting for a signal.
func (s *stepIndex) Asks(id RunID) bool {
	group := s.byParent[id]
	return group != nil && group.signals > 0
}

// LiveSteps yields a workflow's unfinished steps, except for cleanup steps ([StepUndo]
// and [StepFinally]).
func (s *stepIndex) LiveSteps(id RunID) iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		group := s.byParent[id]
		if group == nil {
			return
		}
		for _, step := range group.steps {
			if r := s.liveStep(step); r != nil && !yield(r) {
				return
			}
		}
	}
}

// OpenSteps returns the first unfinished step that r waits for, and how many others it
// waits for. A running workflow counts as waiting for all its steps. Undo and finally
// steps are considered last, in the order in which they run. Cost: O(awaited steps).
func (s *stepIndex) OpenSteps(r *Run) (first *Run, more int) {
	var ids []RunID
	switch st, group := r.Steps(), s.byParent[r.ID]; {
	case st != nil && group != nil && (st.Ending != 0 || r.State == Running):
		ids, more = slices.Concat(group.steps, group.cleanup), group.live+group.liveCleanup-1
		slices.Reverse(ids[len(group.steps):])
	case st != nil && group != nil && len(st.Awaits) > 0:
		ids, more = st.Awaits, group.parent.unmet-1
	case r.Step != nil && r.Step.node != nil:
		ids, more = r.Step.Needs, r.Step.node.unmet-1
	}

	for _, id := range ids {
		if other := s.liveStep(id); other != nil {
			return other, max(more, 0)
		}
	}
	return nil, 0
}

// LateSteps counts a workflow's unfinished [StepUndo] and [StepFinally] steps.
func (s *stepIndex) LateSteps(id RunID) int {
	if group := s.byParent[id]; group != nil {
		return group.liveCleanup
	}
	return 0
}

// Tree yields an unfinished run and its unfinished workflow steps, at any depth.
func (s *stepIndex) Tree(id RunID) iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		for stack := []RunID{id}; len(stack) > 0; {
			last := stack[len(stack)-1]
			stack = stack[:len(stack)-1]
			r := s.runs.LiveRun(last)
			if r == nil || r.Step == nil && last != id { // see liveStep
				continue
			}
			if !yield(r) {
				return
			}

			if group := s.byParent[last]; group != nil {
				stack = append(append(stack, group.steps...), group.cleanup...)
			}
		}
	}
}
