package workflow

import (
	"context"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// heldSteps are the steps that were canceled with their branch, and that a manual retry resumes.
//
// The records do not show whether the replay will cancel that branch again. If a timeout canceled
// it, the replay will, and a step that started too early could ship an order that was already
// refunded. If a failed step canceled it, and the retry repeats that step, the replay will not. So
// these steps start only once the replay can no longer return to the path that it took before.
type heldSteps struct {
	steps  lazySet[store.RunID]
	behind lazySet[store.RunID] // the held steps, and the steps that depend on them
}

// mayHoldLocked reports whether the caller is a branch that can be canceled.
func (t *StepTracker) mayHoldLocked() bool {
	s := t.callerBranches()
	return s != nil && s.current != s.handler
}

// holdNewLocked decides whether the new step n is held. previous may be nil.
func (t *StepTracker) holdNewLocked(n *store.NewStep, previous *store.Run) {
	if isHeld(&n.Step) || previous != nil && retryplan.StoppedWithBranch(previous) { // the former in a restarted workflow
		n.Step.More = n.Step.More.Clone()
		n.Step.More.Held = n.Step.Kind == store.StepTask && n.Step.When == store.StepNow && t.mayHoldLocked()
	}
	t.held.note(n.Run.ID, isHeld(&n.Step), n.Step.Needs)
}

// holdResumedLocked is holdNewLocked for a child workflow that resumes after the steps in needs.
func (t *StepTracker) holdResumedLocked(child *store.Run, needs []store.RunID) {
	held := retryplan.StoppedWithBranch(child) && t.mayHoldLocked()
	if held {
		t.batch.branches.hold = append(t.batch.branches.hold, child.ID)
	}
	t.held.note(child.ID, held, needs)
}

// holdRecordedLocked is holdNewLocked for a step of an earlier attempt.
func (t *StepTracker) holdRecordedLocked(r *store.Run) {
	held := isHeld(r.Step) && !r.State.Final()
	if held && !t.mayHoldLocked() { // the code has changed
		t.batch.branches.release, held = append(t.batch.branches.release, r.ID), false
	}
	t.held.note(r.ID, held, r.Step.Needs)
}

func isHeld(step *store.Step) bool { return step.More != nil && step.More.Held }

func (h *heldSteps) note(id store.RunID, held bool, needs []store.RunID) {
	if held {
		h.steps.add(id)
	}
	if held || len(h.behind) > 0 && slices.ContainsFunc(needs, func(need store.RunID) bool { return h.behind[need] }) {
		h.behind.add(id)
	}
}

// releaseHeldLocked buffers the release of all held steps.
func (t *StepTracker) releaseHeldLocked() {
	t.batch.branches.release = append(t.batch.branches.release, slices.SortedFunc(maps.Keys(t.held.steps), store.RunID.Compare)...)
	t.held = heldSteps{}
}

// releaseIfCaughtUpLocked is called when all branches wait for work that has been stored.
func (s *branchSet) releaseIfCaughtUpLocked(ctx context.Context) error {
	t := s.tracker
	if len(t.held.steps) == 0 {
		return nil
	}
	if behind, err := s.mayRetraceLocked(ctx); behind || err != nil {
		return err
	}
	t.releaseHeldLocked()
	return t.flushLocked(ctx)
}

// mayRetraceLocked reports whether the branches may still return to the path that they took before
// the retry. That requires either a recorded turn, or both an unreached step and a wait that
// completed before the retry.
func (s *branchSet) mayRetraceLocked(ctx context.Context) (bool, error) {
	t := s.tracker
	switch {
	case s.outcomes.replaying():
		return true, nil
	case t.history.last == 0 && !t.inheritance.restarted():
		return false, nil
	case s.calls.executing > 0:
		return true, nil
	}

	for step := range s.steps.open {
		if t.held.behind[step.id] {
			continue
		}
		if repeats, err := t.repeatsWaitLocked(ctx, step); repeats || err != nil {
			return repeats, err
		}
	}
	return false, nil
}

// repeatsWaitLocked reports whether the open step may have had an outcome before the retry.
func (t *StepTracker) repeatsWaitLocked(ctx context.Context, step *awaitedStep) (bool, error) {
	r := step.record
	resumed := retryplan.IsWorkflow(r) && r.Step.More != nil && r.Step.More.Resumed > 0 // its earlier record is gone
	restarted := t.inheritance.restarted() && r.Step.Kind == store.StepTask && !r.Step.First.IsZero()
	wonRace := slices.ContainsFunc(step.waits, func(w *branchWait) bool { return !w.over && w.winner == step.id })
	if resumed || restarted || wonRace {
		return true, nil
	}

	find := func(id store.RunID) (*store.Run, error) { return t.log.Step(ctx, id) }
	records, err := retryplan.AppendRecords(nil, find, t.run, r.Step.Name)
	return slices.ContainsFunc(records, func(earlier *store.Run) bool { return earlier.ID != r.ID && !retryplan.WasInterrupted(earlier) }), err
}
