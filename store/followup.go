package store

import "slices"

// followUp goes through the steps that this command has ended, in the order of their ends, and through the runs that are over except
// for their steps. Either may add to the other.
func (s *ends) followUp() {
	if len(s.stopped) > 0 {
		s.settleStopped()
	}
	for len(s.ended)+len(s.concluding) > 0 {
		for i := 0; i < len(s.ended); i++ { // skipped steps are added to it
			s.stepOver(s.ended[i])
		}
		clear(s.ended)
		s.ended = s.ended[:0]

		ready := s.concluding
		s.concluding = nil
		for _, id := range ready {
			s.conclude(id)
		}
	}
}

// stepOver releases the runs that have waited for a step that has ended, or skips them if it has not succeeded.
func (s *ends) stepOver(n *Run) {
	t := n.Step.tie
	t.open = 0
	for _, other := range t.needers {
		if other.open == 0 {
			continue // it does not wait any more
		}
		fails := other.run != n.Step.Parent && n.State != Succeeded
		if !fails {
			if other.open--; other.open > 0 {
				continue
			}
		}

		switch r := s.runs.live[other.run]; {
		case r == nil: // it has ended
		case fails:
			s.skip(r, n.Fault())
		case other.run == n.Step.Parent || r.Step.When == StepNow:
			s.release(r)
		}
	}

	t.family.unsettled--
	if s.AtLevel(Level2) {
		s.inherit(n)
	}
	s.tellParent(n)
	n.Step.tie = nil
}

// skip ends a step that can never start.
func (s *ends) skip(r *Run, why string) {
	n := *r
	n.State, n.More = Skipped, r.more()
	n.More.Error = "skipped: " + why
	s.finish(r, &n, 0)
}

// release lets a run start that has waited for steps.
func (s *ends) release(r *Run) {
	n := *r
	if st := r.Steps(); st != nil && len(st.Awaits) > 0 {
		n.More = r.more()
		n.steps().Awaits = nil
		if st.AwaitsAny {
			n.More.Steps.AwaitsAny = false
			s.families.stopAwaiting(r)
		}
		n.Due = s.meta.Elapsed
	} else {
		s.makeDue(&n)
	}
	s.runs.publish(r, &n, EventRescheduled)
	if n.Step != nil && n.Step.Kind == StepSignal {
		s.answer(&n)
	}
}

// makeDue makes a step, not yet published, due as soon as its delay is over. A step that no worker executes only expires.
func (s *ends) makeDue(r *Run) {
	due := s.in(r.Step.Delay)
	timed := r.Step.At != 0 && r.Step.At > s.meta.Wall
	if timed {
		due = s.in(r.Step.At - s.meta.Wall)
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
	r.endBy(due)
}

// tellParent takes a step that has ended out of its family, and notes what it means for its parent.
func (s *ends) tellParent(n *Run) {
	f, parent := n.Step.tie.family, s.runs.live[n.Step.Owner()]
	if parent == nil {
		return
	}
	if n.Step.When == StepNow {
		f.steps = s.families.weed(f.steps, f.live)
	} else {
		f.late = s.families.weed(f.late, f.lateLive)
	}

	// followed: its result is the run's. failed: the run cannot succeed, if the log judges its steps. broken: something
	// was not undone, or not cleaned up.
	st := parent.Steps()
	followed := st.Follow == n.ID && n.State == Succeeded
	failed := n.State != Succeeded && st.Failed == "" && !st.returned() &&
		(st.Follow == n.ID || n.State != Skipped && !n.Step.Optional && n.Step.When == StepNow && st.Ending <= Succeeded)
	broken := n.State != Succeeded && n.State != Skipped && n.Step.When != StepNow && len(parent.More.Error) < maxFaults
	if followed || failed || broken {
		next := *parent
		next.More = parent.more()
		switch {
		case followed:
			if n.More != nil {
				next.More.Result = n.More.Result
			}
		case failed:
			next.steps().Failed = n.fault()
		default: // the others go on, and the run's error has as many as there is room for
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
		s.forsake(n.Step.Needs)
	}
	if st.Ending != 0 && f.live == 0 {
		s.concluding = append(s.concluding, parent.ID)
	}
}

// conclude does what comes next for a run whose handler and steps are over. Steps that undo something or come last run one by one, the
// last one first. Then the run ends.
func (s *ends) conclude(id RunID) {
	r, f := s.runs.live[id], s.families.byParent[id]
	if r == nil || r.Steps().Ending == 0 || f.live > 0 {
		return
	}
	if f.unsettled > 0 && s.AtLevel(Level2) {
		return // tellParent brings it back, after it has inherited from these steps
	}

	// A run that has left the rest to its steps succeeds only if they do.
	if st := r.Steps(); st.Ending == Succeeded && !st.Follow.IsZero() && st.Failed != "" {
		n := *r
		n.More = r.more()
		n.steps().Ending = Failed
		n.More.Error = st.Failed
		s.runs.publish(r, &n, EventSteps)
		r = &n
	}

	bad := r.Steps().Ending != Succeeded
	if !bad && r.Step != nil && r.Step.UndoWithParent && r.Step.When == StepNow {
		s.handOverUndo(r, f)
	}
	for _, last := range slices.Backward(f.late) {
		step := s.runs.live[last]
		switch {
		case step == nil:
		case step.released():
			return // it runs, or waits for its next attempt
		case step.Step.When == StepUndo && !bad:
			s.skip(step, "there is nothing to undo")
		case len(r.Steps().Revoked) > 0:
			return // a canceled handler is still executing
		default:
			if bad {
				s.noteCleaning(r, step.Step)
			}
			s.release(step)
			return
		}
	}

	n := *r
	n.More = r.more()
	st := n.steps()
	n.State, st.Ending = st.Ending, 0
	s.end(r, &n, 0)
}

// noteCleaning writes down what is not there any more once a step has cleaned up: somebody may retry the run.
func (s *ends) noteCleaning(r *Run, step *Step) {
	undoes := step.When == StepUndo
	if undoes && r.Steps().Undone || !undoes && len(step.Needs) == 0 {
		return
	}
	n := *r
	n.More = r.more()
	if st := n.steps(); undoes {
		st.Undone = true
	} else {
		st.Tidied = slices.Concat(st.Tidied, step.Needs)
	}
	s.runs.publish(r, &n, EventSteps)
}
