package store

import "slices"

// stepCommandHandler adds workflow steps, suspends handlers and delivers signals.
type stepCommandHandler struct {
	*stateMachineContext
	sessions  *sessionTable
	runs      *runTable
	stepIndex *stepIndex
	finisher  *runFinalizer
	enqueuer  *enqueueCommandHandler
}

func (s *stepCommandHandler) add(a *AddSteps) Result {
	r, code := s.recipient(a)
	if code != OK {
		return Result{Code: code, Run: a.Run}
	}
	if a.Publish != nil {
		return s.publishState(r, *a.Publish)
	}
	had := uint32(0)
	if st := r.Steps(); st != nil {
		had = st.Added
	}
	switch {
	case a.Before < had: // a duplicate: only the lease holder adds steps, sequentially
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

	// Progress resets the crash budget.
	n := r.mutableCopy()
	if !a.onlyRecordsWaits() {
		n.Crashes = 0
	}
	st, updatesWaits := n.steps(), a.Waits != nil && r.State == Running
	if updatesWaits {
		st.updateWaits(a.Waits)
	} else if a.Waits != nil { // the failures that led to these steps stay handled
		st.updateWaits(&WaitUpdate{Handled: a.Waits.Handled, Causes: r.Waits().Causes})
	}
	st.Added += uint32(len(a.Steps))
	f, nodes := s.stepIndex.ensure(r.ID), make([]stepGraphNode, len(a.Steps))
	if r.State.Final() {
		s.amend(&n, a)
	} else {
		s.runs.publish(r, &n, EventSteps)
	}
	if updatesWaits {
		s.updateWaitSteps(r.ID, a.Waits)
	}

	var more *RunMore // shared by steps without their own metadata
	if len(n.More.Meta) > 0 {
		more = &RunMore{Meta: n.More.Meta}
	}
	for i := range a.Steps {
		s.addOne(&a.Steps[i], specs[a.Steps[i].Run.Spec], f, &nodes[i], had+uint32(i)+1, more)
	}
	for i := 0; updatesWaits && i < len(a.Waits.ResumeAfter); i++ {
		s.blockResumed(r.ID, &a.Waits.ResumeAfter[i])
	}
	if r.State.Final() {
		s.finisher.continueRetries(r.ID)
	}
	return Result{}
}

// mayAdd validates all new workflow steps up front, so no rollback is needed.
func (s *stepCommandHandler) mayAdd(r *Run, a *AddSteps, specs []*Spec) Result {
	if st := r.Steps(); len(a.Steps) > MaxSteps || st != nil && int(st.Added)+len(a.Steps) > MaxSteps {
		return Result{Code: CodeFull, Run: r.ID, Text: "a run has at most 1,000,000 steps"}
	}
	if s.tooManyBlocked(r, a) {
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
		case !n.Run.ID.Valid() || n.Step.Name == "" || n.Run.Unique != "" || n.Run.Debounce != nil || n.Step.When != StepNow && n.Step.Kind != StepTask:
			return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "no step: " + n.Step.Name}
		case n.Step.Kind == StepTask && known != specs[n.Run.Spec] && !s.sessions.KnownTask(specs[n.Run.Spec].Task):
			return Result{Code: CodeUnknownTask, Text: specs[n.Run.Spec].Task}
		case twice || s.runs.LiveRun(n.Run.ID) != nil:
			return Result{Code: CodeConflict, Run: n.Run.ID, Text: n.Step.Name}
		case len(n.Step.Needs) > MaxNeeds:
			return Result{Code: CodeFull, Run: n.Run.ID, Text: "a step needs at most 10,000 others"}
		case int(n.Met) > len(n.Step.Needs):
			return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "more needs are met than it has"}
		}

		if n.Step.Kind == StepTask {
			known = specs[n.Run.Spec] // skip the lookup for repeated specs
		}

		// Load considers all needs, so those marked as met must have finished.
		for _, need := range n.Step.Needs[:n.Met] {
			if _, here := seen[need]; n.Skipped == "" && (here || s.runs.LiveRun(need) != nil) {
				return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "a need is said to be met, and has not ended"}
			}
		}

		// Needs refer only to earlier steps, which rules out cycles.
		for _, need := range n.Open() {
			when, here := seen[need]
			if other := s.runs.LiveRun(need); other.isStepOf(r.ID) {
				when, here = other.Step.When, true
			}
			if !here {
				return Result{Code: CodeOutdated, Run: need}
			}
			if when != StepNow {
				return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "it needs a step that runs at the end"}
			}
		}
		if n.Step.Kind != StepValue { // inline steps are already finished
			seen[n.Run.ID] = n.Step.When
		}
	}
	if a.Waits != nil && r.State == Running {
		return s.mayBlockResumed(r.ID, a.Waits, seen)
	}
	return Result{}
}

// tooManyBlocked reports whether adding a.Steps would leave workflow r with more
// than maxBlocked steps waiting for dependencies. The limit exists because a single
// log entry may have to update all of them. The steps are counted only if a cached
// upper bound exceeds the limit.
func (s *stepCommandHandler) tooManyBlocked(r *Run, a *AddSteps) bool {
	waiting := 0
	for i := range a.Steps {
		if len(a.Steps[i].Open()) > 0 {
			waiting++
		}
	}
	f := s.stepIndex.byParent[r.ID]
	if waiting == 0 || f == nil || waiting+f.blocked <= maxBlocked {
		return waiting > maxBlocked
	}

	f.blocked = 0
	for _, list := range [...][]RunID{f.steps, f.cleanup} {
		for _, id := range list {
			if step := s.stepIndex.liveStep(id); step != nil && step.Step.node.open > 0 && !step.released() {
				f.blocked++
			}
		}
	}
	return waiting+f.blocked > maxBlocked
}

// addOne adds a validated step to its workflow, whose metadata it inherits.
func (s *stepCommandHandler) addOne(n *NewStep, spec *Spec, f *workflowStepSet, t *stepGraphNode, number uint32, more *RunMore) {
	t.run = n.Run.ID
	step := n.Step
	step.Parent, step.Number, step.Adoption, step.node = f.parent.run, number, nil, t
	step.More = s.stepIndex.shareShape(step.More)
	r := &Run{ID: n.Run.ID, Spec: spec, Input: nilIfEmpty(n.Run.Input), Key: n.Run.Key, Clock: Elapsed, Due: Never, Created: s.meta.Wall, Step: &step, More: more}
	if len(n.Run.Meta) > 0 || n.Run.Trace != "" {
		r.More = &RunMore{Meta: n.Run.Meta, Trace: n.Run.Trace}
		if more != nil {
			r.More.Meta = InheritMeta(more.Meta, n.Run.Meta)
		}
	}
	open := s.stepIndex.waitFor(t, n.Open())
	if open == 0 && step.When == StepNow {
		s.finisher.makeDue(r)
	}
	s.runs.publish(nil, r, EventEnqueued)
	f.join(r)

	if r.Key != "" {
		s.finisher.releaseKeys(step.Parent)
	}
	if n.Skipped != "" {
		s.finisher.skip(r, n.Skipped)
		return
	}
	switch step.Kind {
	case StepValue:
		end := r.mutableCopy()
		end.State = Succeeded
		end.More.Result = nilIfEmpty(n.Result)
		if n.Error != "" {
			end.State, end.More.Error = Failed, n.Error
		}
		s.finisher.finish(r, &end, 0)
	case StepSignal:
		if open == 0 {
			s.finisher.receiveBuffered(r)
		}
	case StepTask, StepSleep:
	}
}

// suspend ends the lease of workflow r and blocks it on the steps in rep.Awaits. n
// is the copy of r to update and store. Only r's own unfinished, non-cleanup steps
// can wake it, so other IDs are ignored. If none remain, the run is due immediately.
func (s *stepCommandHandler) suspend(r, n *Run, rep *Report) {
	n.More = r.more()
	st := n.steps()
	st.Awaits = slices.DeleteFunc(slices.Clone(rep.Awaits), func(id RunID) bool {
		step := s.runs.LiveRun(id)
		return !step.isStepOf(r.ID) || step.Step.When != StepNow
	})
	n.More.ExpireAt = 0 // it met its start deadline
	n.Clock, n.Due = Elapsed, Never
	if len(st.Awaits) == 0 || rep.AwaitsAny && len(st.Awaits) < len(rep.Awaits) { // nil, as decoding would produce
		st.Awaits, n.Due = nil, s.meta.Elapsed
	}
	st.AwaitsAny = rep.AwaitsAny && st.Awaits != nil
	s.runs.requeue(r, n, OutcomeWaits)
	s.stepIndex.awaitSteps(n)
	s.finisher.cancelIfOrphaned(n.ID)
	s.finisher.wakeForVerdict(n.ID)
}

// followStep records that workflow n takes its result from the step rep.Follow. It
// returns false if that step has already finished but the report lacks its result.
// The handler must then be replayed to read the result.
func (s *stepCommandHandler) followStep(n *Run, rep *Report) bool {
	if !rep.Followed && s.runs.LiveRun(rep.Follow) == nil {
		return false
	}
	n.More = n.more()
	n.steps().Follow = rep.Follow
	return true
}

// mayFollow reports whether workflow r can adopt the result of the run id, which
// must be finished or a non-cleanup step of r.
func (s *stepCommandHandler) mayFollow(r *Run, id RunID) bool {
	other := s.runs.LiveRun(id)
	return other == nil || other.isStepOf(r.ID) && other.Step.When == StepNow
}
