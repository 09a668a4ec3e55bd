package store

import "slices"

// followUp propagates the effects of finished steps to their dependents and
// parents, repeating until no more runs finish.
func (s *runFinalizer) followUp() {
	if len(s.stopped) > 0 {
		s.settleStopped()
	}
	for len(s.finished)+len(s.concluding) > 0 {
		for i := 0; i < len(s.finished); i++ { // grows as steps are skipped
			s.stepFinished(s.finished[i])
		}
		clear(s.finished)
		s.finished = s.finished[:0]

		ready := s.concluding
		s.concluding = nil
		for _, id := range ready {
			s.conclude(id)
		}
	}
}

// stepFinished unblocks a step's dependents, or skips them if it did not succeed.
func (s *runFinalizer) stepFinished(n *Run) {
	t := n.Step.node
	t.open = 0
	for _, other := range t.dependents {
		if other.open == 0 {
			continue // no longer waiting
		}
		fails := other.run != n.Step.Parent && n.State != Succeeded
		if !fails {
			if other.open--; other.open > 0 {
				continue
			}
		}

		switch r := s.runs.LiveRun(other.run); {
		case r == nil: // already finished
		case fails:
			s.skip(r, n.Fault())
		case other.run == n.Step.Parent || r.Step.When == StepNow:
			s.release(r)
		}
	}

	t.group.unsettled--
	if s.AtLevel(Level2) {
		s.inherit(n)
	}
	s.notifyParent(n)
	n.Step.node = nil
}

func (s *runFinalizer) skip(r *Run, reason string) {
	n := r.mutableCopy()
	n.State = Skipped
	n.More.Error = "skipped: " + reason
	s.finish(r, &n, 0)
}

// release unblocks a run that was waiting for steps.
func (s *runFinalizer) release(r *Run) {
	n := *r
	if st := r.Steps(); st != nil && len(st.Awaits) > 0 {
		n.More = r.more()
		n.steps().Awaits = nil
		if st.AwaitsAny {
			n.More.Steps.AwaitsAny = false
			s.stepIndex.stopAwaiting(r)
		}
		n.Due = s.meta.Elapsed
	} else {
		s.makeDue(&n)
	}
	s.runs.publish(r, &n, EventRescheduled)
	if n.IsSignalWait() {
		s.receiveBuffered(&n)
	}
}

// makeDue sets the due time and deadlines of a step whose dependencies have
// succeeded, modifying r in place. Timers and signal waits get no due time.
func (s *runFinalizer) makeDue(r *Run) {
	due := s.after(r.Step.Delay)
	timed := r.Step.At != 0 && r.Step.At > s.meta.Wall
	if timed {
		due = s.after(r.Step.At - s.meta.Wall)
	}

	if r.Step.Kind == StepTask {
		if r.Due = due; timed {
			r.Clock, r.Due = Wall, r.Step.At
		}
	}
	if r.Spec.ExpireAfter > 0 {
		r.More = r.more()
		r.More.expireAfter(r.Spec, due)
	}
	if m := r.Step.More; m != nil && m.ExpireAt != 0 {
		r.More = r.more()
		r.More.ExpireAt = m.ExpireAt
	}
	r.setDeadline(due)
}

// notifyParent records a finished step's result or failure on its workflow.
func (s *runFinalizer) notifyParent(n *Run) {
	f, parent := n.Step.node.group, s.runs.LiveRun(n.Step.Owner())
	if parent == nil {
		return
	}
	if n.Step.When == StepNow {
		f.steps = s.stepIndex.compact(f.steps, f.live)
	} else {
		f.cleanup = s.stepIndex.compact(f.cleanup, f.liveCleanup)
	}

	st := parent.Steps()
	followed := st.Follow == n.ID && n.State == Succeeded
	failed := n.State != Succeeded && st.Failed == "" && !st.returned() &&
		(st.Follow == n.ID || n.State != Skipped && !n.Step.Optional && n.Step.When == StepNow && st.Ending <= Succeeded)
	broken := n.State != Succeeded && n.State != Skipped && n.Step.When != StepNow && len(parent.More.Error) < maxFaults
	if followed || failed || broken {
		next := parent.mutableCopy()
		switch {
		case followed:
			if n.More != nil {
				next.More.Result = n.More.Result
			}
		case failed:
			next.steps().Failed = n.fault()
		default: // cleanup continues, and errors accumulate up to maxFaults
			if next.More.Error != "" {
				next.More.Error += "; "
			}
			if next.More.Error += n.fault(); len(next.More.Error) >= maxFaults {
				next.More.Error += "; there may be more"
			}
		}
		s.runs.publish(parent, &next, EventSteps)
	}

	if n.State != Succeeded && f.signals > 0 && st.returned() {
		s.cancelUnusedWaits(n.Step.Needs)
	}
	if st.Ending != 0 && f.live == 0 {
		s.concluding = append(s.concluding, parent.ID)
	}
}

// conclude starts the next cleanup step, in reverse declaration order, of a run
// whose handler and other steps are done. When none is left, it finalizes the run.
func (s *runFinalizer) conclude(id RunID) {
	r, f := s.runs.LiveRun(id), s.stepIndex.byParent[id]
	if r == nil || r.Steps().Ending == 0 || f.live > 0 {
		return
	}
	if f.unsettled > 0 && s.AtLevel(Level2) {
		return // notifyParent queues it again after these steps are processed
	}

	// A run that delegated its result succeeds only if its steps do.
	if st := r.Steps(); st.Ending == Succeeded && !st.Follow.IsZero() && st.Failed != "" {
		n := r.mutableCopy()
		n.steps().Ending = Failed
		n.More.Error = st.Failed
		s.runs.publish(r, &n, EventSteps)
		r = &n
	}

	bad := r.Steps().Ending != Succeeded
	if !bad && r.Step != nil && r.Step.UndoWithParent && r.Step.When == StepNow {
		s.handOverUndo(r, f)
	}
	for _, last := range slices.Backward(f.cleanup) {
		step := s.stepIndex.liveStep(last)
		switch {
		case step == nil:
		case step.released():
			return // executing or retrying
		case step.Step.When == StepUndo && !bad:
			s.skip(step, "there is nothing to undo")
		case len(r.Steps().Revoked) > 0:
			return // a canceled handler is still executing
		default:
			if bad {
				s.recordCleanup(r, step.Step)
			}
			s.release(step)
			return
		}
	}
	if s.stepIndex.mayDeclareCleanup(r) || len(r.Steps().Revoked) > 0 && s.runs.BlocksKey(r) {
		return
	}

	n := r.mutableCopy()
	st := n.steps()
	n.State, st.Ending = st.Ending, 0
	s.finalize(r, &n, 0)
}

// recordCleanup notes on workflow r that the given cleanup step is about to undo
// some of its work. A later retry of r must not assume that this work is still in place.
func (s *runFinalizer) recordCleanup(r *Run, step *Step) {
	switch undoes := step.When == StepUndo; {
	case undoes && !r.Steps().Undone:
		s.updateSteps(r, func(st *Steps) { st.Undone = true })
	case !undoes && len(step.Needs) > 0:
		s.updateSteps(r, func(st *Steps) { st.Tidied = slices.Concat(st.Tidied, step.Needs) })
	}
}
