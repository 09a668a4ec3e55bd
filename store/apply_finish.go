package store

import (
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
// Finishing a run may release or finish others. [runFinalizer.followUp] processes them
// from work lists after each command, which avoids deep recursion.
type runFinalizer struct {
	*stateMachineContext
	history       *historySegmentTable
	runs          *runTable
	uniques       *uniqueKeyTable
	stepIndex     *stepIndex
	scheduleRules *scheduleCommandHandler

	finished   []*Run  // finished steps whose dependents are not yet notified; empty between commands
	concluding []RunID // runs to pass to conclude; empty between commands
	stopped    []RunID // runs whose [Steps].Revoked is out of date; empty between commands
	batched    int     // steps canceled or expedited in bulk by this entry
}

// cancelRun cancels a run on request and records who did so. A run that represents
// a held lock is left as is, since the lock cannot be reassigned until its holder stops.
func (s *runFinalizer) cancelRun(c *RunCommand, by *Author) Result {
	r := s.runs.LiveRun(c.ID)
	if r == nil {
		return c.notLive()
	}
	if r.State == Running && r.Spec.Task == Locks { // the leader notifies the holder
		return Result{N: r.Session}
	}
	if s.cleaningUp(r) && !r.continues() {
		return Result{Code: CodeConflict, Text: "it has ended already, and its steps clean up"}
	}
	if c.Dropped && r.Step != nil { // its parent may succeed without it
		n, step := *r, *r.Step
		step.Optional = true
		n.Step = &step
		r = &n
	}
	reason := "canceled"
	if by != nil && by.Name != "" {
		reason += " by " + by.Name
		if by.Note != "" {
			reason += ": " + by.Note
		}
	}
	if s.cleaningUp(r) {
		s.cancelSuccessor(r, reason)
		return Result{}
	}
	s.cancel(r, reason)

	// N is the lease holder, whose handler may have started.
	if r.State == Running {
		return Result{N: r.Session}
	}
	return Result{}
}

// expire handles each listed run whose start deadline, total timeout or
// [StopTimeout] has passed. Expiry is also how a sleep step succeeds.
func (s *runFinalizer) expire(e *Expire) Result {
	for _, id := range e.Runs {
		r := s.runs.LiveRun(id)
		if r == nil || r.More == nil {
			continue
		}
		if at := r.stopDeadline(); at != 0 && s.passed(at) {
			s.stopWaiting(r)
			continue
		}
		if r.More.EndBy != 0 && s.passed(r.More.EndBy) {
			s.timeOut(r)
			continue
		}
		if r.State != Scheduled || !s.expired(r.More) {
			continue
		}

		n := r.mutableCopy()
		n.State = Expired
		n.More.Error = "expired before it started"
		switch {
		case r.Step != nil && r.Step.Kind == StepSleep:
			n.State, n.More.Error = Succeeded, ""
		case r.Step != nil && r.Step.Kind == StepSignal:
			n.More.Error = "signal " + strconv.Quote(r.Spec.Task) + " did not come in time"
		}
		s.finish(r, &n, 0)
	}
	return Result{}
}

// notLive returns the command result for a run that is finished or unknown.
func (c *RunCommand) notLive() Result {
	if c.Row != nil && c.Row.ID == c.ID && c.Row.State.Final() {
		return Result{Code: CodeFinal, Run: c.ID, N: uint64(c.Row.State)}
	}
	return Result{Code: CodeNotFound, Run: c.ID}
}

func (s *runFinalizer) pauseRun(c *RunCommand, pause bool) Result {
	r := s.runs.LiveRun(c.ID)
	if r == nil {
		return c.notLive()
	}
	s.pause(r, pause)
	return Result{}
}

// cancel cancels an unfinished run, unpausing it first so that cleanup can start. A
// run that is already cleaning up continues, so a second call cannot abort compensation.
func (s *runFinalizer) cancel(r *Run, reason string) {
	r = s.pause(r, false)
	if s.cleaningUp(r) {
		return
	}
	n := r.mutableCopy()
	n.State = Canceled
	n.More.Error = reason
	s.finish(r, &n, OutcomeCanceled)
}

// timeOut fails a run at its total timeout, regardless of remaining attempts. Its
// handler and steps are canceled and its compensation runs.
func (s *runFinalizer) timeOut(r *Run) {
	if st := r.Steps(); st != nil && st.Ending != 0 && s.stepIndex.byParent[r.ID].live == 0 {
		if s.AtLevel(Level2) { // a deadline that has passed would mask [Steps].StopBy
			n := r.mutableCopy()
			n.More.EndBy = 0
			s.runs.publish(r, &n, EventSteps)
		}
		return // only cleanup remains
	}
	r = s.pause(r, false)
	n := r.mutableCopy()
	n.State = Failed
	over := "the time for all its attempts and steps is over"
	if last, _, _ := strings.Cut(n.More.Error, "\n"); last != "" { // keep the last error for diagnosis
		over += ": " + last
	}
	n.More.Error, n.More.Panicked, n.More.TimedOut = over, false, true
	s.finish(r, &n, OutcomeTimedOut)
}

// pause pauses or resumes a run and returns its current record.
func (s *runFinalizer) pause(r *Run, pause bool) *Run {
	if st := r.Steps(); pause == (st != nil && st.Paused) {
		return r
	}
	n := r.mutableCopy()
	n.steps().Paused = pause
	s.stepIndex.ensure(r.ID)

	kind := EventRunResumed
	if pause {
		kind = EventRunPaused
	}
	s.runs.publish(r, &n, kind)
	return &n
}

// finish ends a run. r is its current record, and n is a copy with the final state
// set. A workflow with unfinished steps ends only after those steps do.
func (s *runFinalizer) finish(r, n *Run, outcome Outcome) {
	if !s.deferFinish(r, n, outcome) {
		s.finalize(r, n, outcome)
	}
}

// finalize replaces the unfinished run r with n, its finished copy, in the history.
// It releases r's keys, updates its schedule and starts any continue-as-new run.
func (s *runFinalizer) finalize(r, n *Run, outcome Outcome) {
	n.Finished, n.Index, n.Place = s.meta.Wall, s.meta.Index, PlaceHeld
	s.passOnRevoked(r, n, outcome)
	if n.More != nil && n.More.Schedule != "" {
		s.scheduleRules.setFailureStreak(n)
	}
	next := s.successor(n)
	seg := s.history.addRun(n)
	s.runs.archive(r, n, seg)
	s.uniques.release(r)

	if r.Step != nil {
		s.finished = append(s.finished, n)
		r.Step.node.group.leave(r.Step)
	}
	if r.Steps() != nil {
		delete(s.stepIndex.byParent, r.ID)
	}

	if m := n.More; m != nil && m.Schedule != "" {
		s.scheduleRules.removeFinishedRun(n)
	}
	s.emitOutcome(EventFinished, r, n, outcome)
	if r.DebounceState() != nil {
		s.releaseDebounceKey(r, next)
	}
	if next != nil {
		s.startSuccessor(next)
	}
}

// deferFinish postpones the end of run r if its steps or its canceled handler are
// still active, and reports whether it did. n is a copy of r with the final state
// set. That state is saved and takes effect when the wait is over.
func (s *runFinalizer) deferFinish(r, n *Run, outcome Outcome) bool {
	awaitsHandler := s.keyAwaitsHandlers(r, outcome)
	if awaitsHandler {
		s.stepIndex.ensure(r.ID)
	} else if r.Steps() == nil {
		return false
	}

	f := s.stepIndex.byParent[r.ID]
	awaitsHandler = awaitsHandler || r.Waits().Inline && len(s.revokedBy(r, outcome)) > 0
	if f == nil || f.live+f.liveCleanup == 0 && !awaitsHandler && (n.Steps() == nil || n.Steps().Follow.IsZero()) {
		return false
	}

	// Persist the outcome, since the steps may take days.
	f.parent.open = 0
	n.More = n.more()
	st := n.steps()
	st.Ending, st.Awaits = n.State, nil
	n.More.ExpireAt = 0
	n.Clock, n.Due = Elapsed, Never
	bad := st.Ending != Succeeded
	st.Cut = bad && f.live > max(maxCancelBatch-s.batched, 0) // the budget is shared by the whole entry
	if bad {
		n.More.EndBy = 0 // compensation has no deadline
	}
	if s.AtLevel(Level2) {
		st.HoldsKey = (bad || f.live == 0) && s.mayHoldKey(r)
		if leases := s.revokedBy(r, outcome); len(leases) > 0 || bad && f.live > 0 || st.HoldsKey {
			s.awaitStop(n.ID, st, leases)
		}
	}
	s.runs.requeue(r, n, outcome)

	switch {
	case st.Cut:
		at, _ := slices.BinarySearchFunc(s.stepIndex.canceling, n.ID, RunID.Compare)
		s.stepIndex.canceling = slices.Insert(s.stepIndex.canceling, at, n.ID)
	case bad:
		s.cancelSteps(f, maxCancelBatch)
	case st.returned() && f.signals > 0:
		s.cancelUnusedWaits(f.steps)
	}
	s.concluding = append(s.concluding, n.ID)
	s.acceptHeld(n)
	s.wakeForVerdict(n.ID)
	return true
}

// cancelUnusedWaits cancels those steps that wait for a signal and have no
// dependents. Once the handler has returned, they could block the run forever.
func (s *runFinalizer) cancelUnusedWaits(steps []RunID) {
	for _, id := range steps {
		if r := s.stepIndex.liveStep(id); r != nil && r.Step.Kind == StepSignal && !s.stepIndex.needed(r) {
			s.cancel(r, "canceled: its run's handler has returned without it")
		}
	}
}

// cancelSteps cancels up to limit steps of a failed or canceled workflow, and
// returns limit minus the number canceled.
//
// A step that has started may finish if a cleanup step needs its result, even if it
// is suspended or retrying. A compensation step that lists no dependencies could
// need any result, so in that case no executing step is canceled, at any depth.
func (s *runFinalizer) cancelSteps(f *workflowStepSet, limit int) (left int) {
	blanketUndo := s.stepIndex.hasBlanketUndo(f)
	for _, id := range f.steps {
		r := s.stepIndex.liveStep(id)
		switch {
		case r == nil, s.cleaningUp(r):
			continue
		case r.begun() && s.neededByCleanup(r):
			s.expedite(r, false) // compensation is waiting for these last attempts
			continue
		case blanketUndo && r.State == Running:
			continue
		}
		if limit == 0 {
			return 0
		}
		s.batched++
		s.cancel(r, canceledWithParent)
		limit--
	}
	return limit
}

// orphaned reports whether r is a non-cleanup step whose parent failed or was canceled.
func (s *runFinalizer) orphaned(r *Run) bool {
	if r.Step == nil || r.Step.When != StepNow {
		return false
	}
	parent := s.runs.LiveRun(r.Step.Parent)
	return parent == nil || parent.Steps().Ending > Succeeded
}

// blocksCleanup reports whether r is a non-cleanup step, at any depth, of a failed
// or canceled run. Cleanup waits for such a step, so it is not retried.
func (s *runFinalizer) blocksCleanup(r *Run) bool {
	for ; r != nil && r.Step != nil && r.Step.When == StepNow; r = s.runs.LiveRun(r.Step.Parent) {
		if s.orphaned(r) {
			return true
		}
	}
	return false
}

// expedite makes the pending retries of a run and its descendants due now. Delays
// requested by handlers are kept unless all is true. It returns how many runs
// changed, and whether it stopped early at the limit for one log entry.
func (s *runFinalizer) expedite(run *Run, all bool) (n int, more bool) {
	for r := range s.stepIndex.Tree(run.ID) {
		if r.State != Scheduled || !r.begun() || r.Due == Never || r.Asked && !all || s.until(r) <= 0 {
			continue
		}
		if s.batched >= maxCancelBatch {
			return n, true
		}
		s.batched++
		next := *r
		next.Clock, next.Due, next.Asked = Elapsed, s.meta.Elapsed, false
		s.runs.publish(r, &next, EventRescheduled)
		n++
	}
	return n, false
}

// cancelIfOrphaned cancels a pending step of a failed or canceled run, unless a
// cleanup step needs its result.
func (s *runFinalizer) cancelIfOrphaned(id RunID) {
	if r := s.runs.LiveRun(id); r != nil && r.State != Running && s.orphaned(r) && !s.neededByCleanup(r) {
		s.cancel(r, canceledWithParent)
	}
}

// cleaningUp reports whether r's outcome is decided and only its cleanup remains.
func (s *runFinalizer) cleaningUp(r *Run) bool {
	st := r.Steps()
	return st != nil && (st.Ending > Succeeded || st.Ending == Succeeded && s.stepIndex.byParent[r.ID].live == 0)
}

// continueCanceling cancels the next batch of steps of workflows that were too
// large to cancel in one log entry.
func (s *runFinalizer) continueCanceling() {
	for left := maxCancelBatch; left > 0 && len(s.stepIndex.canceling) > 0; {
		id := s.stepIndex.canceling[0]
		r := s.runs.LiveRun(id)
		if r != nil && r.Steps().Cut {
			if left = s.cancelSteps(s.stepIndex.byParent[r.ID], left); left == 0 {
				break
			}

			s.updateSteps(r, func(st *Steps) { st.Cut = false })
		}

		// Canceling may have inserted a child before id.
		at, _ := slices.BinarySearchFunc(s.stepIndex.canceling, id, RunID.Compare)
		s.stepIndex.canceling = slices.Delete(s.stepIndex.canceling, at, at+1)
	}
	s.followUp()
}
