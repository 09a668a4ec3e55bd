package store

import (
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// This file records the failures that a workflow has not received, so that every node can
// report them while the workflow is suspended, or after it has succeeded.

// maxUnreceived limits the steps, and the branches, that one workflow lists.
const maxUnreceived = 32

// recordUnawaited adds the step n, which has just finished, to [Steps].Unawaited if it belongs there.
func (f *runFinalizer) recordUnawaited(n *Run) {
	failed := n.State == Failed || n.State == Expired
	if !failed || n.Step.Kind != StepTask || n.Step.When != StepNow || n.Step.Optional || !format.UnreceivedFailures.Open(f) {
		return
	}
	parent := f.runs.LiveRun(n.Step.Parent)
	if parent == nil || !parent.mayIgnoreFailures() || len(parent.Steps().Unawaited) >= maxUnreceived {
		return
	}
	if w := parent.Steps().Waits; w == nil || w.Handled.Has(n.Step.Number) {
		return
	}

	failure := UnreceivedFailure{Number: n.Step.Number, Error: cutNoticeText(n.Fault()), Since: f.meta.Elapsed}
	f.updateSteps(parent, func(st *Steps) { st.Unawaited = append(slices.Clip(st.Unawaited), failure) })
}

// mayIgnoreFailures reports whether workflow r may succeed, or has, without looking at a failed
// step. A graph fails with its steps, and a broadcast reads them all.
func (r *Run) mayIgnoreFailures() bool {
	st := r.Steps()
	unsuccessful := r.Becomes().Final() && r.Becomes() != Succeeded || st.FailurePause != nil
	return !unsuccessful && st.Follow.IsZero() && !r.Spec.broadcasts()
}

// updateUnreceived is called after [Steps.updateWaits], with the previous waits in old. It removes
// the failures that the handler has received, and timestamps the failures of branches.
func (st *Steps) updateUnreceived(old *Waits, now int64) {
	handled := func(f UnreceivedFailure) bool { return st.Waits.Handled.Has(f.Number) }
	if slices.ContainsFunc(st.Unawaited, handled) {
		st.Unawaited = slices.Concat(slices.DeleteFunc(slices.Clone(st.Unawaited), handled)) // nil if empty, as after loading
	}

	p := st.Waits.Branches
	if p == old.Branches { // otherwise p is a new copy
		return
	}
	for i := range p.Failed {
		f := &p.Failed[i]
		f.Error, f.Since = cutNoticeText(f.Error), now
		for _, earlier := range old.failedBranches() {
			if earlier.Number == f.Number {
				f.Since = earlier.Since
			}
		}
	}
}

func (w *Waits) failedBranches() []UnreceivedFailure {
	if w.Branches == nil {
		return nil
	}
	return w.Branches.Failed
}

// oldestUnreceived returns the oldest failure that run r has not received. It returns nil if there
// is no such failure, or if r itself has failed. final means that the handler has returned, and so
// will never receive it.
func oldestUnreceived(r *Run) (oldest *UnreceivedFailure, final bool) {
	st := r.Steps()
	if st == nil || len(st.Unawaited)+len(r.Waits().failedBranches()) == 0 || !r.mayIgnoreFailures() {
		return nil, false
	}
	lists := [][]UnreceivedFailure{st.Unawaited, r.Waits().failedBranches()}
	final = r.Becomes() == Succeeded
	if final { // no handler succeeds with such a branch
		lists = lists[:1]
	}
	for _, list := range lists {
		for i := range list {
			if oldest == nil || list[i].Since < oldest.Since {
				oldest = &list[i]
			}
		}
	}
	return oldest, final
}

// countUnreceived adds r to the index of [runTable.withUnreceived] if delta = 1, and removes it
// if delta = -1.
func (t *runTable) countUnreceived(r *Run, delta int) {
	switch oldest, _ := oldestUnreceived(r); {
	case oldest == nil:
	case delta < 0:
		delete(t.unreceived, r.ID)
	case t.unreceived == nil:
		t.unreceived = map[RunID]struct{}{r.ID: {}}
	default:
		t.unreceived[r.ID] = struct{}{}
	}
}

// withUnreceived yields, in no order, the unfinished workflows that have an [oldestUnreceived].
func (t *runTable) withUnreceived() iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		for id := range t.unreceived {
			if !yield(t.LiveRun(id)) {
				return
			}
		}
	}
}

// noteUnawaited adds the finished run n to [Meta].Unawaited if it belongs there.
func (s *stateMachineContext) noteUnawaited(n *Run) {
	oldest, _ := oldestUnreceived(n)
	if oldest == nil {
		return
	}
	s.dismissUnawaited(func(o OmittedStep) bool { return o.Task == n.Spec.Task })
	notice := OmittedStep{Task: n.Spec.Task, Run: n.ID, Error: oldest.Error, Until: s.after(int64(omittedStepLifetime))}
	s.meta.Unawaited = appendLatest(s.meta.Unawaited, notice, maxOmittedSteps)
}

func (s *stateMachineContext) expireUnawaited() {
	if len(s.meta.Unawaited) > 0 && s.meta.Unawaited[0].Until <= s.meta.Elapsed {
		s.dismissUnawaited(func(o OmittedStep) bool { return o.Until <= s.meta.Elapsed })
	}
}

func (s *stateMachineContext) dismissUnawaited(matches func(OmittedStep) bool) {
	if slices.ContainsFunc(s.meta.Unawaited, matches) {
		s.meta.Unawaited = slices.Concat(slices.DeleteFunc(slices.Clone(s.meta.Unawaited), matches)) // nil if empty, as after loading
	}
}
