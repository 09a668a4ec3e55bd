package store

import "slices"

// steps does what a handler asks of the steps of its run: it adds some, waits for them, and gives them signals.
type steps struct {
	*base
	sessions *sessions
	runs     *runs
	families *families
	ends     *ends
	intake   *intake
}

// add adds steps to a run, all or none.
func (s *steps) add(a *AddSteps) Result {
	r := s.runs.live[a.Run]
	if r == nil || r.Fence != a.Fence || r.State != Running && !s.acceptsRevoked(r, a) {
		return Result{Code: CodeStale, Run: a.Run}
	}
	if a.Publish != nil {
		return s.publishState(r, *a.Publish)
	}
	had := uint32(0)
	if st := r.Steps(); st != nil {
		had = st.Added
	}
	switch {
	case a.Before < had: // nobody but the holder of the lease adds steps, and one call after another
		return Result{}
	case a.Before > had:
		return Result{Code: CodeInvalid, Run: a.Run, Text: "the run has fewer steps"}
	}
	specs, err := s.specs.internAll(a.Specs)
	if err != nil {
		return Result{Code: CodeInvalid, Text: err.Error()}
	}
	if res := s.mayAdd(r, a, specs); res.Code != OK {
		return res
	}

	// The run gets on: what becomes of its workers is not its doing.
	n := *r
	n.More = r.more()
	if !a.onlyRecordsWaits() {
		n.Crashes = 0
	}
	st, updatesWaits := n.steps(), a.Waits != nil && r.State == Running
	if updatesWaits {
		st.updateWaits(a.Waits)
	}
	first := st.Added
	st.Added += uint32(len(a.Steps))
	f, ties := s.families.use(r.ID), make([]tie, len(a.Steps))
	s.runs.publish(r, &n, EventSteps)
	if updatesWaits {
		s.updateWaitSteps(r.ID, a.Waits)
	}

	var more *RunMore // of steps that have nothing of their own in it: there may be a million of them
	if len(n.More.Meta) > 0 {
		more = &RunMore{Meta: n.More.Meta}
	}
	for i := range a.Steps {
		s.addOne(&a.Steps[i], specs[a.Steps[i].Run.Spec], f, &ties[i], first+uint32(i)+1, more)
	}
	return Result{}
}

// mayAdd looks at all steps of the command before any is added, so that there is nothing to take back.
func (s *steps) mayAdd(r *Run, a *AddSteps, specs []*Spec) Result {
	if st := r.Steps(); len(a.Steps) > MaxSteps || st != nil && int(st.Added)+len(a.Steps) > MaxSteps {
		return Result{Code: CodeFull, Run: r.ID, Text: "a run has at most 1,000,000 steps"}
	}
	if s.mostWait(r, a) {
		return Result{Code: CodeFull, Run: r.ID, Text: "40,000 of its steps need others that have not ended: wait for some of them before you ask for more"}
	}

	seen, known := make(map[RunID]StepWhen, len(a.Steps)), (*Spec)(nil)
	if res := s.mayUpdateWaits(r, a, seen); res.Code != OK {
		return res
	}
	for i := range a.Steps {
		n := &a.Steps[i]
		_, twice := seen[n.Run.ID]
		switch {
		case int(n.Run.Spec) >= len(specs):
			return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "no such spec"}
		case n.Run.ID.millis() != r.ID.millis():
			return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "the ID of a step has the time of its run"}
		case !n.Run.ID.Valid() || n.Step.Name == "" || n.Run.Unique != "" || n.Step.When != StepNow && n.Step.Kind != StepTask:
			return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "no step: " + n.Step.Name}
		case n.Step.Kind == StepTask && known != specs[n.Run.Spec] && !s.sessions.KnownTask(specs[n.Run.Spec].Task):
			return Result{Code: CodeUnknownTask, Text: specs[n.Run.Spec].Task}
		case twice || s.runs.live[n.Run.ID] != nil:
			return Result{Code: CodeConflict, Run: n.Run.ID, Text: n.Step.Name}
		case len(n.Step.Needs) > MaxNeeds:
			return Result{Code: CodeFull, Run: n.Run.ID, Text: "a step needs at most 10,000 others"}
		case int(n.Met) > len(n.Step.Needs):
			return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "more needs are met than it has"}
		}

		if n.Step.Kind == StepTask {
			known = specs[n.Run.Spec] // most are like the one before
		}

		// Whoever loads the state looks at all that a step needs. So what is said to be met must have ended.
		for _, need := range n.Step.Needs[:n.Met] {
			if _, here := seen[need]; n.Skipped == "" && (here || s.runs.live[need] != nil) {
				return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "a need is said to be met, and has not ended"}
			}
		}

		// A step can need only what was asked for before it, so no circle can come about.
		for _, need := range n.Open() {
			when, here := seen[need]
			if other := s.runs.live[need]; other != nil && other.Step != nil && other.Step.Parent == r.ID {
				when, here = other.Step.When, true
			}
			if !here {
				return Result{Code: CodeOutdated, Run: need}
			}
			if when != StepNow {
				return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "it needs a step that runs at the end"}
			}
		}
		if n.Step.Kind != StepValue { // nobody can need what has ended
			seen[n.Run.ID] = n.Step.When
		}
	}
	return Result{}
}

// mostWait reports whether too many steps of a run would wait for others. The entry that ends one step releases or skips, in the worst case, all
// that wait. A step whose handler waits for steps of its own has all that it needs.
//
// They are counted only when there may be too many: a run may have a million steps, and asks for a thousand at a time.
func (s *steps) mostWait(r *Run, a *AddSteps) bool {
	waiting := 0
	for i := range a.Steps {
		if len(a.Steps[i].Open()) > 0 {
			waiting++
		}
	}
	f := s.families.byParent[r.ID]
	if waiting == 0 || f == nil || waiting+f.blocked <= maxBlocked { // nearly always
		return waiting > maxBlocked
	}

	f.blocked = 0
	for _, list := range [...][]RunID{f.steps, f.late} {
		for _, id := range list {
			if step := s.runs.live[id]; step != nil && step.Step.tie.open > 0 && !step.released() {
				f.blocked++
			}
		}
	}
	return waiting+f.blocked > maxBlocked
}

// addOne adds a step that was looked at. It has the Meta of its run, with its own.
func (s *steps) addOne(n *NewStep, spec *Spec, f *family, t *tie, number uint32, more *RunMore) {
	t.run = n.Run.ID
	step := n.Step
	step.Parent, step.Number, step.Adoption, step.tie = f.parent.run, number, nil, t
	r := &Run{ID: n.Run.ID, Spec: spec, Input: kept(n.Run.Input), Key: n.Run.Key, Clock: Elapsed, Due: Never, Created: s.meta.Wall, Step: &step, More: more}
	if len(n.Run.Meta) > 0 || n.Run.Trace != "" {
		r.More = &RunMore{Meta: n.Run.Meta, Trace: n.Run.Trace}
		if more != nil {
			r.More.Meta = InheritMeta(more.Meta, n.Run.Meta)
		}
	}
	open := s.families.waitFor(t, n.Open())
	if open == 0 && step.When == StepNow {
		s.ends.makeDue(r)
	}
	s.runs.replace(nil, r)
	f.join(r)
	s.emit(Event{Kind: EventEnqueued, Run: r})

	if r.Key != "" {
		s.ends.releaseKeys(step.Parent)
	}
	if n.Skipped != "" {
		s.ends.skip(r, n.Skipped)
		return
	}
	switch step.Kind {
	case StepValue:
		end := *r
		end.State, end.More = Succeeded, r.more()
		end.More.Result = kept(n.Result)
		if n.Error != "" {
			end.State, end.More.Error = Failed, n.Error
		}
		s.ends.finish(r, &end, 0)
	case StepSignal:
		if open == 0 {
			s.ends.answer(r)
		}
	case StepTask, StepSleep:
	}
}

// leaveFor gives back the run of a handler that waits for steps, and has left. It is called again when all have ended. Only steps of its
// own that run before its end count, whatever the worker says: the others would never release it.
func (s *steps) leaveFor(r, n *Run, rep *Report) {
	n.More = r.more()
	st := n.steps()
	st.Awaits = slices.DeleteFunc(slices.Clone(rep.Awaits), func(id RunID) bool {
		step := s.runs.live[id]
		return step == nil || step.Step == nil || step.Step.Parent != r.ID || step.Step.When != StepNow
	})
	n.More.ExpireAt = 0 // it has started in time
	n.Clock, n.Due = Elapsed, Never
	if len(st.Awaits) == 0 || rep.AwaitsAny && len(st.Awaits) < len(rep.Awaits) { // nil, as it will be read again
		st.Awaits, n.Due = nil, s.meta.Elapsed
	}
	st.AwaitsAny = rep.AwaitsAny && st.Awaits != nil
	s.runs.wait(r, n, OutcomeWaits)
	s.families.awaitSteps(n)
	s.ends.abandon(n.ID)
}

// followStep notes which step the result of a run is to come from. It returns false if that has ended unseen.
func (s *steps) followStep(n *Run, rep *Report) bool {
	if !rep.Followed && s.runs.live[rep.Follow] == nil {
		return false
	}
	n.More = n.more()
	n.steps().Follow = rep.Follow
	return true
}

// mayFollow reports whether the result of a run may come from that step. One that has ended may be followed as well.
func (s *steps) mayFollow(r *Run, id RunID) bool {
	other := s.runs.live[id]
	return other == nil || other.Step != nil && other.Step.Parent == r.ID && other.Step.When == StepNow
}
