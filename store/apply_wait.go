package store

import (
	"cmp"
	"slices"
	"strings"
)

// canceledWithParent is the error of a step whose run failed or was canceled.
const canceledWithParent = "canceled: its run has ended"

// CanceledWithParent reports whether a step was canceled only because its workflow
// failed or was canceled.
func (r *Run) CanceledWithParent() bool {
	return r.State == Canceled && r.More != nil && strings.HasPrefix(r.More.Error, canceledWithParent)
}

// usesWaits reports whether c records what a workflow waited for, which needs [Level2].
func usesWaits(c *Command) bool {
	return c.Steps != nil && (c.Steps.Waits != nil || slices.ContainsFunc(c.Steps.Steps, func(n NewStep) bool {
		return n.Step.More != nil || n.Step.Marker || n.Step.Nested
	}))
}

func usesWaitAny(c *Command) bool {
	return c.Complete != nil && slices.ContainsFunc(c.Complete.Reports, func(r Report) bool { return r.AwaitsAny })
}

// onlyRecordsWaits reports whether the command adds no work, and only records which
// steps and signals a workflow's handler waited for.
func (a *AddSteps) onlyRecordsWaits() bool {
	return (a.Waits != nil || len(a.Steps) > 0) && !slices.ContainsFunc(a.Steps, func(n NewStep) bool { return !n.Step.Marker })
}

// mayUpdateWaits validates a.Waits, the changes to what workflow r is waiting for.
// If the attempt has lost its lease, only a.Waits.Handled will be applied.
//
// needable is the set of steps that the command's new steps may depend on. Child
// workflows that a.Waits retries are added to it.
func (s *stepCommandHandler) mayUpdateWaits(r *Run, a *AddSteps, needable map[RunID]StepWhen) Result {
	u := a.Waits
	if u == nil {
		return Result{}
	}
	invalid := Result{Code: CodeInvalid, Run: r.ID, Text: "invalid wait update"}
	if len(u.Handled) > 0 && int(slices.Max(u.Handled)) > int(a.Before)+len(a.Steps) {
		return invalid
	}
	if u.Verdict != nil && len(a.Steps) > 0 { // it would finish a step that they may list as open
		return invalid
	}
	if r.State != Running {
		return Result{}
	}
	if next := u.Next; next != nil && (!next.Run.Valid() || s.runs.LiveRun(next.Run) != nil || !r.CanContinue()) {
		return invalid
	}

	for _, w := range u.Withdraw {
		switch step := s.runs.LiveRun(w.Step); {
		case r.Waits().Withdrawn.Has(w.Number):
		case w.Number > a.Before, step != nil && (w.Signal != nil || !step.IsSignalWait() || step.Step.Parent != r.ID):
			return invalid
		case w.Signal == nil && (step == nil || step.Answer() != nil):
			return Result{Code: CodeOutdated, Run: w.Step}
		}
	}

	for _, c := range u.Resume {
		if s.runs.LiveRun(c.ID) != nil {
			continue
		}
		if !c.Row.isStepOf(r.ID) || c.Row.Step.When != StepNow || c.Row.Steps() == nil {
			return invalid
		}
		c.Row = new(*c.Row)
		c.Row.Step = nil // the conditions are those for a top-level run
		if res := s.enqueuer.mayRevive(&c); res.Code != OK {
			return res
		}
		needable[c.ID] = StepNow
	}
	return Result{}
}

// updateWaits records in st which step outcomes and signals the handler has consumed.
func (st *Steps) updateWaits(u *WaitUpdate) {
	if st.Waits == nil && len(u.Handled)+len(u.Causes)+len(u.Withdraw) == 0 && u.Next == nil && !u.Inline { // most workflows
		st.Waits = &noWaits
		return
	}
	w := st.waits()
	w.Handled, w.Causes = w.Handled.With(u.Handled...), slices.Concat(u.Causes)
	w.Inline = w.Inline || u.Inline
	if u.Next != nil {
		w.Next = &Continuation{Run: u.Next.Run, Fence: u.Next.Fence, Input: nilIfEmpty(u.Next.Input)}
	}

	for _, wd := range slices.Backward(u.Withdraw) {
		if w.Withdrawn.Has(wd.Number) {
			continue
		}
		if w.Withdrawn = w.Withdrawn.With(wd.Number); wd.Signal == nil {
			continue
		}
		message := *wd.Signal
		if message.Value = nilIfEmpty(message.Value); wd.Rejected {
			w.reject(message)
		} else { // it arrived before the buffered signals of its name
			st.Signals = slices.Concat([]Signal{message}, st.Signals)
		}
	}
}

// updateWaitSteps applies u to a workflow's steps: it cancels abandoned signal
// waits, redelivers their signals, updates signal validation and retries child workflows.
func (s *stepCommandHandler) updateWaitSteps(run RunID, u *WaitUpdate) {
	for _, w := range u.Withdraw {
		if r := s.runs.LiveRun(w.Step); r != nil && r.IsSignalWait() && r.Step.Parent == run {
			n := *r
			n.Step = new(*r.Step)
			n.Step.Optional = true
			s.finisher.cancel(&n, "canceled: the handler no longer waits for it")
		}
	}
	for _, w := range u.Withdraw {
		if w.Signal != nil {
			if step := s.findWait(run, w.Signal.Name); step != nil && step.Step.node.open == 0 {
				s.finisher.receiveBuffered(step)
			}
		}
	}
	if u.Guard != nil {
		s.finisher.guardWait(run, u.Guard)
	}
	if u.Verdict != nil {
		s.finisher.applyVerdict(s.runs.LiveRun(run), u.Verdict)
	}
	for i := range u.Resume {
		if c := &u.Resume[i]; c.Row != nil && s.runs.LiveRun(c.ID) == nil {
			s.enqueuer.revive(c)
		}
	}
}

// resumeChild requeues a retried child workflow, and marks its outcome as not yet
// handled by the parent.
func (s *runFinalizer) resumeChild(n *Run) {
	parent, step := s.runs.LiveRun(n.Step.Parent), *n.Step
	step.More, step.node = step.More.Clone(), s.stepIndex.ensure(n.ID).parent
	step.More.Resumed, n.Step = parent.More.Revived, &step
	s.runs.publish(nil, n, EventRescheduled)
	s.updateSteps(parent, func(st *Steps) {
		w := st.waits()
		w.Handled = w.Handled.without(step.Number)
		w.Repeat = slices.Concat(slices.DeleteFunc(slices.Clone(w.Repeat), func(id RunID) bool { return id == n.ID }))
	})

	// Live steps stay ordered by number, as in a state loaded from disk.
	f := s.stepIndex.ensure(parent.ID)
	f.join(n)
	for i := len(f.steps) - 1; i > 0; i-- {
		if prev := s.stepIndex.liveStep(f.steps[i-1]); prev != nil && prev.Step.Number < step.Number {
			break
		}
		f.steps[i-1], f.steps[i] = f.steps[i], f.steps[i-1]
	}
}

// awaitSteps registers a suspended handler with the steps that it waits for.
func (s *stepIndex) awaitSteps(r *Run) {
	t := s.ensure(r.ID).parent
	if s.waitFor(t, r.Steps().Awaits) > 0 && r.Steps().AwaitsAny {
		t.open = 1
	}
}

// stopAwaiting unregisters r from the remaining steps of a completed WaitAny, so
// that they cannot wake the handler during a later wait.
func (s *stepIndex) stopAwaiting(r *Run) {
	for _, id := range r.Steps().Awaits {
		if step := s.liveStep(id); step != nil {
			t := step.Step.node
			t.dependents = slices.DeleteFunc(t.dependents, func(other *stepGraphNode) bool { return other.run == r.ID })
		}
	}
}

// CanContinue reports whether the run may use continue-as-new. Steps and scheduled
// runs may not, because their parent or schedule would consider the work complete.
func (r *Run) CanContinue() bool { return r.Step == nil && (r.More == nil || r.More.Schedule == "") }

// continues reports whether the run succeeded with a continue-as-new request.
func (r *Run) continues() bool {
	next := r.Waits().Next
	return next != nil && next.Fence == r.Fence && r.Becomes() == Succeeded
}

// successor builds the continue-as-new run that follows run n, or returns nil. It
// modifies n, moving the unread signals to the new run, and stores neither.
func (s *runFinalizer) successor(n *Run) *Run {
	if !n.continues() || s.runs.LiveRun(n.Waits().Next.Run) != nil {
		return nil
	}
	n.More = n.more()
	st := n.steps()
	w := st.waits()
	next := &Run{
		ID: w.Next.Run, Spec: n.Spec, Input: w.Next.Input, Key: n.Key, Clock: Elapsed, Due: s.meta.Elapsed, Created: s.meta.Wall,
		More: &RunMore{Unique: n.More.Unique, Meta: n.More.Meta, Error: w.Next.Canceled, Steps: &Steps{
			Signals: st.Signals, Paused: st.Paused,
			Waits: &Waits{Origin: cmp.Or(w.Origin, n.ID), SignalKeys: w.SignalKeys},
		}},
	}
	next.setDeadline(next.Due)
	st.Signals, w.SignalKeys, w.Next, w.ContinuedAs = nil, nil, nil, next.ID
	return next
}

// startSuccessor stores a continue-as-new run. Its predecessor was already
// admitted, so no quota applies.
func (s *runFinalizer) startSuccessor(next *Run) {
	if next.More.Unique != "" {
		s.uniques.hold(next)
	}
	s.stepIndex.ensure(next.ID)
	s.runs.publish(nil, next, EventEnqueued)
	if reason := next.More.Error; reason != "" {
		s.cancel(next, reason)
	}
}

// cancelSuccessor handles canceling r after it requested continue-as-new but before
// its cleanup is done: the next run will be canceled as soon as it is created.
func (s *runFinalizer) cancelSuccessor(r *Run, reason string) {
	s.updateSteps(s.pause(r, false), func(st *Steps) {
		w := st.waits()
		w.Next = new(*w.Next)
		w.Next.Canceled = reason
	})
}

// countSuccessor maintains the map from the first run of each continue-as-new chain
// to its current run. It adds r if by is positive, and otherwise removes it.
func (s *runTable) countSuccessor(r *Run, by int) {
	switch origin := r.Waits().Origin; {
	case origin.IsZero():
	case by > 0:
		s.successors[origin] = r.ID
	default:
		delete(s.successors, origin)
	}
}

// LiveSuccessor returns the current run of the continue-as-new chain that began
// with origin, or nil.
func (s *runTable) LiveSuccessor(origin RunID) *Run { return s.LiveRun(s.successors[origin]) }
