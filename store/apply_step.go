package store

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// workflowStepCommandHandler adds workflow steps, suspends handlers and delivers signals.
type workflowStepCommandHandler struct {
	*stateMachineContext
	sessions  *sessionTable
	runs      *runTable
	stepIndex *stepIndex
	finalizer *runFinalizer
	enqueuer  *enqueueCommandHandler
}

func (h *workflowStepCommandHandler) add(a *AddSteps) Result {
	if h.replacesInputLate(a) {
		h.replaceCleanupInput(a.Run, a.Waits.Cleanup)
		return Result{}
	}
	r, code := h.targetRun(a)
	if code != OK {
		return Result{Code: code, Run: a.Run}
	}
	if a.Publish != nil {
		return h.publishState(r, *a.Publish)
	}
	lifts := a.LiftAttempts && r.State == Running && format.LiftedAttempts.Open(h)
	if lifts && len(a.Steps) == 0 {
		return h.liftWorkflow(r)
	}
	added := uint32(0)
	if st := r.Steps(); st != nil {
		added = st.Added
	}
	switch {
	case a.Before < added: // a duplicate: only the lease holder adds steps, sequentially
		return Result{}
	case a.Before > added:
		return Result{Code: CodeInvalid, Run: a.Run, Text: "the run has fewer steps"}
	}
	specs, err := h.specs.internAll(a.Specs)
	if err != nil {
		return Result{Code: CodeInvalid, Text: err.Error()}
	}
	if res := h.validateSteps(r, a, specs); res.Code != OK {
		return res
	}
	a, res := h.startRun(r, a)
	if res.Code != OK {
		return res
	}

	// Progress resets the crash budget.
	n := r.mutableCopy()
	if !a.onlyRecordsWaits() {
		n.resetCrashes()
	}
	if lifts {
		n.Spec = h.liftedWorkflowSpec(r)
	}
	st, updatesWaits := n.editSteps(), a.Waits != nil && r.State == Running
	if updatesWaits {
		st.updateWaits(a.Waits)
		st.updateUnreceived(r.Waits(), h.meta.Elapsed)
		st.addEarlyWaits(a.Waits.Early)
	} else if a.Waits != nil { // the failures that led to these steps stay handled
		st.updateWaits(&WaitUpdate{Handled: a.Waits.Handled, Causes: r.Waits().Causes, Unread: a.Waits.Unread})
	}
	if len(a.Steps) > 0 && r.Waits().StartedOver > 0 {
		st.editWaits().StartedOver = 0
	}
	st.Added += uint32(len(a.Steps))
	st.recordReplies(a.Steps)
	group, nodes := h.stepIndex.ensure(r.ID), make([]stepGraphNode, len(a.Steps))
	if r.State.Final() {
		h.amendFinished(&n, a)
	} else {
		h.runs.publish(r, &n, EventSteps)
	}
	hold := h.childrenToHold(a.Waits)
	if updatesWaits {
		h.finalizer.startEarlyWaits(r.ID, a.Waits.StartEarly)
		h.updateWaitSteps(r.ID, a.Waits)
		h.recordOmittedStep(r, OmittedStep{Error: a.Waits.Omitted})
		h.recordOmittedStep(r, OmittedStep{Error: a.Waits.Unordered, Unordered: true})
		h.recordOmittedStep(r, OmittedStep{Error: a.Waits.Repeated, Repeated: true})
		h.recordOmittedStep(r, OmittedStep{Error: a.Waits.Blocked, Blocked: true})
	}

	var more *RunMore // shared by steps without their own metadata
	if len(n.More.Meta) > 0 {
		more = &RunMore{Meta: n.More.Meta}
	}
	withTick := h.runs.withTickOf(r, more)
	liftsSteps := lifts && h.mayLiftSteps(&n)
	for i := range a.Steps {
		inherited := more
		if a.Steps[i].Step.Kind == StepTask { // the others have no handler
			inherited = withTick
		}
		spec := specs[a.Steps[i].Run.Spec]
		if liftsSteps {
			spec = h.liftedStepSpec(&a.Steps[i], spec)
		}
		h.addStep(&a.Steps[i], spec, group, &nodes[i], added+uint32(i)+1, inherited)
	}
	for i := 0; updatesWaits && i < len(a.Waits.ResumeAfter); i++ {
		h.blockResumed(r.ID, &a.Waits.ResumeAfter[i])
	}
	h.finishInheritedSteps(a.Steps)
	h.failOversizedSteps(a.Steps, specs)
	if updatesWaits {
		h.updateBranchSteps(r.ID, hold, a.Waits)
	}
	if r.State.Final() {
		h.finalizer.startNextCleanupRetry(r.ID)
	}
	return Result{}
}

// validateSteps validates all new workflow steps up front, so no rollback is needed.
func (h *workflowStepCommandHandler) validateSteps(r *Run, a *AddSteps, specs []*Spec) Result {
	if st := r.Steps(); len(a.Steps) > MaxSteps || st != nil && int(st.Added)+len(a.Steps) > MaxSteps {
		return Result{Code: CodeFull, Run: r.ID, Text: "a run has at most 1,000,000 steps"}
	}
	if h.tooManyBlocked(r, a) {
		return Result{Code: CodeFull, Run: r.ID, Text: "40,000 of its steps need others that have not ended: wait for some of them before you ask for more"}
	}

	if res := h.validateIndependentRuns(a.Steps); res.Code != OK {
		return res
	}

	seen, known := make(map[RunID]StepWhen, len(a.Steps)), (*Spec)(nil)
	if res := h.validateWaitUpdate(r, a, seen); res.Code != OK {
		return res
	}
	for i := range a.Steps {
		n := &a.Steps[i]
		_, duplicate := seen[n.Run.ID]
		switch {
		case int(n.Run.Spec) >= len(specs):
			return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "no such spec"}
		case n.Run.ID.millis() != r.ID.millis():
			return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "the ID of a step has the time of its run"}
		case !n.Run.ID.Valid() || n.Step.Name == "" || n.Run.Unique != "" || n.Run.Debounce != nil || n.Step.When != StepNow && n.Step.Kind != StepTask:
			return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "no step: " + n.Step.Name}
		case !n.Step.validInheritance(), !n.validContinuation(), !n.validUpdateRole():
			return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "no step: " + n.Step.Name}
		case n.Step.Kind == StepTask && known != specs[n.Run.Spec] && !h.sessions.KnownTask(specs[n.Run.Spec].Task):
			return Result{Code: CodeUnknownTask, Text: specs[n.Run.Spec].Task}
		case duplicate || h.runs.LiveRun(n.Run.ID) != nil:
			return Result{Code: CodeConflict, Run: n.Run.ID, Text: n.Step.Name}
		case len(n.Step.Needs) > MaxNeeds:
			return Result{Code: CodeFull, Run: n.Run.ID, Text: "a step needs at most 10,000 others"}
		case int(n.Met) > len(n.Step.Needs):
			return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "more needs are met than it has"}
		}

		if n.Step.Kind == StepTask {
			known = specs[n.Run.Spec] // skip the lookup for repeated specs
			if res := h.sessions.checkSiteOptions(known, &n.Step); res.Code != OK {
				return res
			}
		}

		// Load considers all needs, so those marked as met must have finished.
		for _, need := range n.Step.Needs[:n.Met] {
			if _, found := seen[need]; n.Skipped == "" && (found || h.runs.LiveRun(need) != nil) {
				return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "a need is said to be met, and has not ended"}
			}
		}

		// Needs refer only to earlier steps, which rules out cycles.
		for _, need := range n.Open() {
			when, found := seen[need]
			if other := h.runs.LiveRun(need); other.isStepOf(r.ID) {
				when, found = other.Step.When, true
			}
			if !found {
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
		return h.validateResumeAfter(r.ID, a.Waits, seen)
	}
	return Result{}
}

// tooManyBlocked reports whether adding a.Steps would leave workflow r with more
// than maxBlocked steps waiting for dependencies. The limit exists because a single
// log entry may have to update all of them. The steps are counted only if a cached
// upper bound exceeds the limit.
func (h *workflowStepCommandHandler) tooManyBlocked(r *Run, a *AddSteps) bool {
	waiting := 0
	for i := range a.Steps {
		if len(a.Steps[i].Open()) > 0 {
			waiting++
		}
	}
	group := h.stepIndex.byParent[r.ID]
	if waiting == 0 || group == nil || waiting+group.blocked <= maxBlocked {
		return waiting > maxBlocked
	}

	group.blocked = 0
	for _, list := range [...][]RunID{group.steps, group.cleanup} {
		for _, id := range list {
			if step := h.stepIndex.liveStep(id); step != nil && step.Step.node.unmet > 0 && !step.unblocked() {
				group.blocked++
			}
		}
	}
	return waiting+group.blocked > maxBlocked
}

// addStep adds a validated step to a workflow. The step inherits the metadata and tick of more.
func (h *workflowStepCommandHandler) addStep(n *NewStep, spec *Spec, group *workflowStepSet, node *stepGraphNode, number uint32, more *RunMore) {
	node.run = n.Run.ID
	step := n.Step
	step.Parent, step.Number, step.Adoption, step.node = group.parent.run, number, nil, node
	if step.More != nil && step.More.SignalKind != 0 && !format.SignalKinds.Open(h) { // older nodes skip the field
		step.More = new(*step.More)
		step.More.SignalKind = 0
	}
	step.Root, step.More = h.runs.rootAbove(step.Parent), h.stepIndex.internShape(step.More)
	r := &Run{ID: n.Run.ID, Spec: spec, Input: nilIfEmpty(n.Run.Input), Key: n.Run.Key, Clock: Elapsed, Due: Never, Created: h.meta.Wall, Step: &step, More: more}
	if len(n.Run.Meta) > 0 || n.Run.Trace != "" {
		r.More = &RunMore{Meta: n.Run.Meta, Trace: n.Run.Trace}
		if more != nil {
			r.More.Meta = InheritMeta(more.Meta, n.Run.Meta)
			r.More.Tick, r.More.OncePer = more.Tick, more.OncePer
		}
	}
	h.continueExecution(r, n)
	unmet := h.stepIndex.addDependencies(node, n.Open())
	if unmet == 0 && step.When == StepNow && !step.skipsExecution() && !step.held() {
		h.finalizer.makeDue(r)
	}
	h.runs.publish(nil, r, EventEnqueued)
	if step.When != StepNow && step.CleanupOrder() != number {
		h.stepIndex.insertCleanup(r)
	} else {
		group.add(r)
	}

	if r.Key != "" {
		h.finalizer.releaseKeys(step.Parent)
	}
	if n.Skipped != "" {
		h.finalizer.skip(r, n.Skipped, n.Typed)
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
		h.finalizer.finish(r, &end, 0)
	case StepSignal:
		if unmet == 0 && !step.skipsExecution() {
			h.finalizer.receiveBuffered(r)
		}
	case StepWatch:
		if step.Watch().Ended != nil && !step.skipsExecution() {
			h.finalizer.finishWatch(r, n)
		}
	case StepTask, StepSleep:
	}
}

// suspend ends workflow r's lease until the steps in rep.Awaits have finished, or
// any one of them if rep.AwaitsAny is set. It modifies and stores n, a copy of r.
func (h *workflowStepCommandHandler) suspend(r, n *Run, rep *Report) {
	n.More = n.cloneMore()
	st := n.editSteps()
	// Only r's own unfinished, non-cleanup steps can wake it. Treat the rest as done.
	st.Awaits = slices.DeleteFunc(slices.Clone(rep.Awaits), func(id RunID) bool {
		step := h.runs.LiveRun(id)
		return !step.isStepOf(r.ID) || step.Step.When != StepNow
	})
	if r.Waits().Misuse != nil { // the code has been fixed
		st.editWaits().Misuse = nil
	}
	if format.WorkflowLogPosition.Open(h) {
		st.Logged = max(st.Logged, rep.Logged) // a replay may be suspended before it has caught up
	}
	n.More.ExpireAt = 0 // it met its start deadline
	n.Clock, n.Due = Elapsed, Never
	if len(st.Awaits) == 0 || rep.AwaitsAny && len(st.Awaits) < len(rep.Awaits) { // nil, as decoding would produce
		st.Awaits, n.Due = nil, h.meta.Elapsed
	}
	st.AwaitsAny = rep.AwaitsAny && st.Awaits != nil
	h.runs.requeue(r, n, OutcomeWaits)
	h.stepIndex.awaitSteps(n)
	h.finalizer.cancelIfOrphaned(n.ID)
	h.finalizer.wakeForVerdict(n.ID)
}

// delegateResult makes workflow n use the result of one of its steps as its own. rep is
// the worker's report of the attempt, and rep.Follow is the step that the handler chose.
// It returns false if that step has finished but the report lacks the step's result.
// The handler must then be replayed so that it can read the result.
func (h *workflowStepCommandHandler) delegateResult(n *Run, rep *Report) bool {
	if !rep.Followed && h.runs.LiveRun(rep.Follow) == nil {
		return false
	}
	n.More = n.cloneMore()
	n.editSteps().Follow = rep.Follow
	return true
}

// canDelegateResult reports whether workflow r may use the result of run id as its own.
// Any finished run is allowed. An unfinished run must be a non-cleanup step of r.
func (h *workflowStepCommandHandler) canDelegateResult(r *Run, id RunID) bool {
	other := h.runs.LiveRun(id)
	return other == nil || other.isStepOf(r.ID) && other.Step.When == StepNow
}
