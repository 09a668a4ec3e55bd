package store

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// runFinalizer moves runs to a final state on completion, cancellation or expiry.
//
// A workflow finishes in two phases. When its handler is done, the outcome is
// stored in Steps.Ending. The run becomes final after its steps have finished and
// its cleanup steps have run one at a time.
//
// Finishing a run may release or finish others. [runFinalizer.propagate] processes them
// from work lists after each command, which avoids deep recursion.
type runFinalizer struct {
	*stateMachineContext
	history         *historySegmentTable
	runs            *runTable
	uniques         *uniqueKeyTable
	stepIndex       *stepIndex
	scheduleHandler *scheduleCommandHandler

	finished     []*Run  // finished steps whose dependents are not yet notified; empty between commands
	cleanupReady []RunID // runs to pass to advanceCleanup; empty between commands
	stopped      []RunID // runs whose [Steps].Revoked is out of date; empty between commands
	batched      int     // steps canceled or expedited in bulk by this entry
}

// cancelRun cancels a run on request and records who asked. A run that represents a
// held distributed lock ([Locks]) is not canceled, because the holder must stop first.
func (f *runFinalizer) cancelRun(c *RunCommand, author *Author) Result {
	r := f.runs.LiveRun(c.ID)
	if r == nil {
		return c.notLiveResult()
	}
	if r.State == Running && r.Spec.Task == Locks { // the leader notifies the holder
		return Result{N: r.Session}
	}
	if f.cleaningUp(r) && !r.continuesAsNew() {
		return Result{Code: CodeConflict, Text: "it has ended already, and its steps clean up"}
	}
	if c.Dropped && r.Step != nil { // its parent may succeed without it
		n, step := *r, *r.Step
		step.Optional = true
		n.Step = &step
		r = &n
	}
	reason := "canceled"
	if author != nil && author.Name != "" {
		reason += " by " + author.Name
		if author.Note != "" {
			reason += ": " + author.Note
		}
	}
	if f.cleaningUp(r) {
		f.cancelSuccessor(r, reason)
		return Result{}
	}
	f.cancel(r, reason)

	// N is the lease holder, whose handler may have started.
	if r.State == Running {
		return Result{N: r.Session}
	}
	return Result{}
}

// expire enforces the deadlines that have passed for the runs in e: [StopTimeout], the
// end of a pause on failure, the total timeout and the start deadline.
func (f *runFinalizer) expire(e *Expire) Result {
	for _, id := range e.Runs {
		r := f.runs.LiveRun(id)
		if r == nil || r.More == nil || r.AtSite() {
			continue
		}
		if at := r.stopDeadline(); at != 0 && f.passed(at) {
			f.stopWaiting(r)
			continue
		}
		if at := r.pauseDeadline(); at != 0 && f.passed(at) {
			f.endFailurePause(r)
			continue
		}
		if r.More.EndBy != 0 && f.passed(r.More.EndBy) {
			f.timeOut(r)
			continue
		}
		due := f.expired(r.More) || f.sleepEnded(r)
		if r.State != Scheduled || !due {
			continue
		}

		n := r.mutableCopy()
		n.State = Expired
		n.More.Error, n.More.Typed = "expired before it started", nil
		switch {
		// A sleep step's start deadline is its wake-up time.
		case r.Step != nil && r.Step.Kind == StepSleep:
			n.State, n.More.Error = Succeeded, ""
		case r.Step.IsUpdateWait():
			n.More.Error = "timed out waiting for update " + strconv.Quote(r.Spec.Task)
		case r.Step != nil && r.Step.Kind == StepSignal:
			n.More.Error = "signal " + strconv.Quote(r.Spec.Task) + " did not come in time"
		}
		f.finish(r, &n, 0)
	}
	return Result{}
}

func (c *RunCommand) notLiveResult() Result {
	if c.Row != nil && c.Row.ID == c.ID && c.Row.State.Final() {
		return Result{Code: CodeFinal, Run: c.ID, N: uint64(c.Row.State)}
	}
	return Result{Code: CodeNotFound, Run: c.ID}
}

func (f *runFinalizer) pauseRun(c *RunCommand, paused bool) Result {
	r := f.runs.LiveRun(c.ID)
	if r == nil {
		return c.notLiveResult()
	}
	if !paused && r.FailurePause() != nil && !r.Steps().Paused {
		return Result{Code: CodeConflict, Run: r.ID, Text: "it is paused on failure: retry it, or cancel it to start its cleanup"}
	}
	f.setPaused(r, paused)
	return Result{}
}

// cancel cancels an unfinished run, unpausing it first so that cleanup can start. A
// run that is already cleaning up continues, so a second call cannot abort compensation.
// One that is paused on failure starts its cleanup, and fails.
func (f *runFinalizer) cancel(r *Run, reason string) { f.cancelAs(r, reason, false) }

// cancelAs is [runFinalizer.cancel] with a value for [RunMore].EndedWithParent.
func (f *runFinalizer) cancelAs(r *Run, reason string, withParent bool) {
	if r.AtSite() {
		f.requestCancel(r, reason, withParent)
		return
	}

	r = f.setPaused(r, false)
	if f.cleaningUp(r) {
		return
	}
	if r.FailurePause() != nil {
		f.endFailurePause(r)
		return
	}
	n := r.mutableCopy()
	n.State = Canceled
	n.More.Error, n.More.Typed, n.More.EndedWithParent = reason, nil, withParent
	f.finish(r, &n, OutcomeCanceled)
}

// timeOut fails a run at its total timeout, regardless of remaining attempts. Its
// handler and steps are canceled and its compensation runs.
func (f *runFinalizer) timeOut(r *Run) {
	if st := r.Steps(); st != nil && st.Ending != 0 && f.stepIndex.byParent[r.ID].live == 0 {
		if f.AtLevel(Level2) { // a deadline that has passed would mask [Steps].StopBy
			n := r.mutableCopy()
			n.More.EndBy = 0
			f.runs.publish(r, &n, EventSteps)
		}
		return // only cleanup remains
	}
	if r = f.setPaused(r, false); r.FailurePause() != nil {
		f.endFailurePause(r)
		return
	}
	n := r.mutableCopy()
	n.State = Failed
	message := "the time for all its attempts and steps is over"
	if last, _, _ := strings.Cut(n.More.Error, "\n"); last != "" { // keep the last error for diagnosis
		message += ": " + last
	}
	n.More.Error, n.More.Typed, n.More.Panicked, n.More.TimedOut = message, nil, false, true
	f.finish(r, &n, OutcomeTimedOut)
}

func (f *runFinalizer) setPaused(r *Run, paused bool) *Run {
	if st := r.Steps(); paused == (st != nil && st.Paused) {
		return r
	}
	n := r.mutableCopy()
	n.editSteps().Paused = paused
	f.stepIndex.ensure(r.ID)

	kind := EventRunResumed
	if paused {
		kind = EventRunPaused
	}
	f.runs.publish(r, &n, kind)
	return &n
}

// finish ends a run. r is its current record, and n is a copy with the final state
// set. A workflow with unfinished steps ends only after those steps do.
func (f *runFinalizer) finish(r, n *Run, outcome Outcome) { f.finishAt(r, n, outcome, f.meta.Wall) }

// finishAt is [runFinalizer.finish] with the finish time, in ns wall, of a run that need not wait.
func (f *runFinalizer) finishAt(r, n *Run, outcome Outcome, at int64) {
	executing := len(f.revokedBy(r, outcome)) > 0 // as far as the state can tell
	if executing {
		f.recordEffects(n, EffectsUnknown)
	}
	if n.State == Succeeded && r.hasSteps() {
		f.skipWatches(r.ID)
	}
	if !f.deferFinish(r, n, outcome) {
		f.finalize(r, n, outcome, at)
	}
	if executing {
		f.countStopping(r, n)
	}
}

// finalize moves run r to the history, storing n, a copy of r in its final state. It
// releases the run's unique and debounce keys and reports the outcome to its schedule.
// If the handler asked to continue in a new run, finalize starts that run.
func (f *runFinalizer) finalize(r, n *Run, outcome Outcome, at int64) {
	n.Finished, n.Index, n.Place = at, f.meta.Index, PlaceHeld
	f.recordFinishOrder(n)
	f.transferRevoked(r, n, outcome)
	if n.More != nil && n.More.Schedule != "" {
		f.scheduleHandler.setFailureStreak(n)
	}
	f.runs.streams.finish(n)
	f.recordKeyOutcome(n)
	f.noteUnawaited(n)
	f.history.chains.forget(n.ID)
	next := f.buildSuccessor(n)
	f.runs.objectives.finish(r, n)
	seg := f.history.addRun(n, f.runs.retentionOf(n))
	for _, table := range f.history.unsettled {
		table.finished(n, seg)
	}
	f.runs.archive(r, n, seg)
	f.uniques.release(r)

	if r.Step != nil {
		f.finished = append(f.finished, n)
		r.Step.node.group.remove(r.Step)
	}
	if r.Steps() != nil {
		delete(f.stepIndex.byParent, r.ID)
	}

	if m := n.More; m != nil && m.Schedule != "" {
		f.scheduleHandler.removeFinishedRun(n)
	}
	f.emitOutcome(EventFinished, r, n, outcome)
	if r.DebounceState() != nil {
		f.releaseDebounceKey(r, next)
	}
	f.notifyWatches(n, next)
	if next != nil {
		f.startSuccessor(next)
	}
}

// deferFinish postpones the end of run r if its steps or its canceled handler are
// still active, and reports whether it did. n is a copy of r with the final state
// set. That state is saved and takes effect when the wait is over.
func (f *runFinalizer) deferFinish(r, n *Run, outcome Outcome) bool {
	awaitsHandler := f.keyAwaitsHandlers(r, outcome)
	if awaitsHandler {
		f.stepIndex.ensure(r.ID)
	} else if r.Steps() == nil {
		return false
	}

	group := f.stepIndex.byParent[r.ID]
	awaitsHandler = awaitsHandler || r.AwaitsHandler() && len(f.revokedBy(r, outcome)) > 0
	if group == nil || group.live+group.liveCleanup == 0 && !awaitsHandler && (n.Steps() == nil || n.Steps().Follow.IsZero()) {
		return false
	}

	// Persist the outcome, since the steps may take days.
	group.parent.unmet = 0
	n.More = n.cloneMore()
	st := n.editSteps()
	st.Ending, st.Awaits = n.State, nil
	n.More.ExpireAt = 0
	n.Clock, n.Due = Elapsed, Never
	unsuccessful := st.Ending != Succeeded
	st.Cut = unsuccessful && group.live > max(maxCancelBatch-f.batched, 0) // the budget is shared by the whole entry
	if unsuccessful {
		if n.isStrictChild() {
			st.EndBy = cmp.Or(n.More.EndBy, st.EndBy)
		}
		n.More.EndBy = 0 // compensation has no deadline
	}
	if f.AtLevel(Level2) {
		st.HoldsKey = (unsuccessful || group.live == 0) && f.mayHoldKey(r)
		if leases := f.revokedBy(r, outcome); len(leases) > 0 || unsuccessful && group.live > 0 || st.HoldsKey {
			f.awaitStop(n.ID, st, leases)
		}
	}
	f.runs.requeue(r, n, outcome)

	switch {
	case st.Cut:
		at, _ := slices.BinarySearchFunc(f.stepIndex.canceling, n.ID, RunID.Compare)
		f.stepIndex.canceling = slices.Insert(f.stepIndex.canceling, at, n.ID)
	case unsuccessful:
		f.cancelSteps(group, maxCancelBatch)
	case st.hasOwnResult() && group.signals > 0:
		f.cancelUnusedWaits(group.steps)
	}
	f.cleanupReady = append(f.cleanupReady, n.ID)
	f.acceptUnvalidatedSignals(n)
	f.wakeForVerdict(n.ID)
	return true
}

// cancelUnusedWaits cancels each step that waits for a signal, unless another step needs
// it. After the workflow's handler returns, such a wait could keep the run open forever.
func (f *runFinalizer) cancelUnusedWaits(steps []RunID) {
	for _, id := range steps {
		if r := f.stepIndex.liveStep(id); r != nil && r.Step.Kind == StepSignal && !f.stepIndex.hasDependents(r) {
			f.cancel(r, "canceled: its run's handler has returned without it")
		}
	}
}

// cancelSteps cancels up to limit steps of a failed or canceled workflow. It returns
// limit minus the number canceled.
//
// A started step, even a suspended or retrying one, is left to finish if a cleanup step
// depends on its result. Every Running step is left to finish if an undo step might
// read any result; see [stepIndex.hasBlanketUndo].
func (f *runFinalizer) cancelSteps(group *workflowStepSet, limit int) (remaining int) {
	blanketUndo := f.stepIndex.hasBlanketUndo(group)
	for _, id := range group.steps {
		r := f.stepIndex.liveStep(id)
		switch {
		case r == nil, f.cleaningUp(r), r.awaitsSiteCancel():
			continue
		case r.hasStarted() && !r.Step.held() && f.neededByCleanup(r):
			f.expedite(r, false) // compensation is waiting for these last attempts
			f.endBlockingPauses(id)
			continue
		case blanketUndo && r.State == Running:
			f.endBlockingPauses(id)
			continue
		}
		if limit == 0 {
			return 0
		}
		f.batched++
		f.cancelWithParent(r)
		limit--
	}
	return limit
}

// orphaned reports whether r is a non-cleanup step whose parent failed or was canceled.
func (f *runFinalizer) orphaned(r *Run) bool {
	if r.Step == nil || r.Step.When != StepNow {
		return false
	}
	parent := f.runs.LiveRun(r.Step.Parent)
	return parent == nil || parent.Steps().Ending > Succeeded
}

// blocksCleanup reports whether retrying run r would delay a workflow's cleanup.
// A failed or canceled workflow waits for its ordinary steps before it cleans up.
// The result is true for those steps, and for ordinary steps nested inside them.
func (f *runFinalizer) blocksCleanup(r *Run) bool {
	for ; r != nil && r.Step != nil && r.Step.When == StepNow; r = f.runs.LiveRun(r.Step.Parent) {
		if f.orphaned(r) {
			return true
		}
	}
	return false
}

// expedite makes the pending retries of a run and its descendants due now. Delays
// requested by handlers are kept unless all is true. It returns how many runs
// changed, and whether it stopped early at the limit for one log entry.
func (f *runFinalizer) expedite(run *Run, all bool) (n int, more bool) {
	for r := range f.stepIndex.Tree(run.ID) {
		if !f.inBackoff(r, all) {
			continue
		}
		if f.batched >= maxCancelBatch {
			return n, true
		}
		f.batched++
		next := *r
		next.Clock, next.Due, next.Asked = Elapsed, f.meta.Elapsed, false
		f.runs.publish(r, &next, EventRescheduled)
		n++
	}
	return n, false
}

// inBackoff reports whether r has started and waits for its next attempt. A delay that
// its handler requested counts only if requested is true.
func (f *runFinalizer) inBackoff(r *Run, requested bool) bool {
	return r.State == Scheduled && r.hasStarted() && r.Due != Never && (!r.Asked || requested) && f.timeUntilDue(r) > 0
}

// cancelIfOrphaned cancels step id if its workflow has failed or was canceled. It spares
// the step if it is running, or if one of the workflow's cleanup steps needs its result.
func (f *runFinalizer) cancelIfOrphaned(id RunID) {
	if r := f.runs.LiveRun(id); r != nil && r.State != Running && f.orphaned(r) && !f.neededByCleanup(r) {
		f.cancelWithParent(r)
	}
}

// cleaningUp reports whether r's outcome is decided and only its cleanup remains.
func (f *runFinalizer) cleaningUp(r *Run) bool {
	st := r.Steps()
	return st != nil && (st.Ending > Succeeded || st.Ending == Succeeded && f.stepIndex.byParent[r.ID].live == 0)
}

// continueCanceling cancels the next batch of steps of workflows that were too
// large to cancel in one log entry.
func (f *runFinalizer) continueCanceling() {
	for remaining := maxCancelBatch; remaining > 0 && len(f.stepIndex.canceling) > 0; {
		id := f.stepIndex.canceling[0]
		r := f.runs.LiveRun(id)
		if r != nil && r.Steps().Cut {
			if remaining = f.cancelSteps(f.stepIndex.byParent[r.ID], remaining); remaining == 0 {
				break
			}

			f.updateSteps(r, func(st *Steps) { st.Cut = false })
		}

		// Canceling may have inserted a child before id.
		at, _ := slices.BinarySearchFunc(f.stepIndex.canceling, id, RunID.Compare)
		f.stepIndex.canceling = slices.Delete(f.stepIndex.canceling, at, at+1)
	}
	f.propagate()
}
