package store

import (
	"slices"
	"strconv"
	"strings"
)

// ends decides how runs end: by themselves, because somebody cancels them, or because their time is over.
//
// A run that has steps ends in two moves. First its handler is over, and what it will become is written down (Steps.Ending).
// Then its steps end, those that undo or come last run one by one, and the run ends for good.
//
// The end of a run may release other runs, or end them. They wait in two lists until the command is carried out, and are followed up
// one after another (followup.go): in one call that leads to the next, a long chain of steps would need a deep stack.
type ends struct {
	*base
	history   *history
	runs      *runs
	uniques   *uniques
	families  *families
	timetable *timetable

	ended      []*Run  // steps that have ended, and whose followers do not know it; empty between commands
	concluding []RunID // runs that are over except for their steps, to be looked at; empty between commands
	stopped    []RunID // runs whose [Steps].Revoked is out of date; empty between commands
	cut        int     // steps that this entry has canceled with their runs, or hastened
}

// cancelRun cancels a run because somebody asks for it, and notes who. A lock that somebody has is not taken away: nobody else could have it safely.
func (s *ends) cancelRun(c *RunCommand, by *Author) Result {
	r := s.runs.live[c.ID]
	if r == nil {
		return c.gone()
	}
	if r.State == Running && r.Spec.Task == Locks { // the leader asks for it, and its holder needs a moment to stop
		return Result{N: r.Session}
	}
	if s.cleansUp(r) {
		return Result{Code: CodeConflict, Text: "it has ended already, and its steps clean up"}
	}
	if c.Dropped && r.Step != nil { // its run succeeds without it
		n, step := *r, *r.Step
		step.Optional = true
		n.Step = &step
		r = &n
	}
	why := "canceled"
	if by != nil && by.Name != "" {
		why += " by " + by.Name
		if by.Note != "" {
			why += ": " + by.Note
		}
	}
	s.cancel(r, why)

	// N says whether a worker has the run: its handler may have started.
	if r.State == Running {
		return Result{N: r.Session}
	}
	return Result{}
}

// expire ends runs whose time is over.
func (s *ends) expire(e *Expire) Result {
	for _, id := range e.Runs {
		r := s.runs.live[id]
		if r == nil || r.More == nil {
			continue
		}
		if at := r.stopDeadline(); at != 0 && s.over(at) {
			s.stopWaiting(r)
			continue
		}
		if r.More.EndBy != 0 && s.over(r.More.EndBy) {
			s.timeOut(r)
			continue
		}
		if r.State != Scheduled || !s.expired(r.More) {
			continue
		}

		n := *r
		n.State = Expired
		n.More = r.more()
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

// gone is the answer to a command about a run that is not live.
func (c *RunCommand) gone() Result {
	if c.Row != nil && c.Row.ID == c.ID && c.Row.State.Final() {
		return Result{Code: CodeFinal, Run: c.ID, N: uint64(c.Row.State)}
	}
	return Result{Code: CodeNotFound, Run: c.ID}
}

// pauseRun pauses a run, or lets it go on, because somebody asks for it.
func (s *ends) pauseRun(c *RunCommand, pause bool) Result {
	r := s.runs.live[c.ID]
	if r == nil {
		return c.gone()
	}
	s.pause(r, pause)
	return Result{}
}

// cancel ends a live run for good, and says why. A pause ends too: what is to be undone could not start in it. One that is over except for
// the steps that undo or come last is left alone: a call that comes twice must not leave half of its work undone.
func (s *ends) cancel(r *Run, why string) {
	r = s.pause(r, false)
	if s.cleansUp(r) {
		return
	}
	n := *r
	n.State = Canceled
	n.More = r.more()
	n.More.Error = why
	s.finish(r, &n, OutcomeCanceled)
}

// timeOut ends a run whose time is over, however many attempts it had left. Its handler is told, its steps are canceled, and
// what was done is undone.
func (s *ends) timeOut(r *Run) {
	if st := r.Steps(); st != nil && st.Ending != 0 && s.families.byParent[r.ID].live == 0 {
		if s.AtLevel(Level2) { // a deadline that has passed would mask [Steps].StopBy
			n := *r
			n.More = r.more()
			n.More.EndBy = 0
			s.runs.publish(r, &n, EventSteps)
		}
		return // it is over, and only cleans up
	}
	r = s.pause(r, false)
	n := *r
	n.State, n.More = Failed, r.more()
	over := "the time for all its attempts and steps is over"
	if last, _, _ := strings.Cut(n.More.Error, "\n"); last != "" { // whoever has to decide what to do needs to know it
		over += ": " + last
	}
	n.More.Error, n.More.Panicked, n.More.TimedOut = over, false, true
	s.finish(r, &n, OutcomeTimedOut)
}

// pause pauses a run or lets it go on, and returns its newest record.
func (s *ends) pause(r *Run, pause bool) *Run {
	if st := r.Steps(); pause == (st != nil && st.Paused) {
		return r
	}
	n := *r
	n.More = r.more()
	n.steps().Paused = pause
	s.families.use(r.ID)

	kind := EventRunResumed
	if pause {
		kind = EventRunPaused
	}
	s.runs.publish(r, &n, kind)
	return &n
}

// finish ends the live run r as n, whose state is final; later, if it has steps that are live.
func (s *ends) finish(r, n *Run, outcome Outcome) {
	if r.Steps() != nil && s.lingers(r, n, outcome) {
		return
	}
	s.end(r, n, outcome)
}

// end ends the live run r as n for good.
func (s *ends) end(r, n *Run, outcome Outcome) {
	n.Finished, n.Index, n.Place = s.meta.Wall, s.meta.Index, PlaceHeld
	s.passOnRevoked(r, n, outcome)
	if n.More != nil && n.More.Schedule != "" {
		s.timetable.noteFailing(n)
	}
	next := s.successor(n)
	seg := s.history.addRun(n)
	s.runs.end(r, n, seg)
	s.uniques.release(r)

	if r.Step != nil {
		s.ended = append(s.ended, n)
		r.Step.tie.family.ended(r.Step)
	}
	if r.Steps() != nil {
		delete(s.families.byParent, r.ID)
	}

	if m := n.More; m != nil && m.Schedule != "" {
		s.timetable.leave(n)
	}
	ev := Event{Kind: EventFinished, Run: n, Outcome: outcome}
	if r.State == Running {
		ev.Session, ev.Fence = r.Session, r.Fence
	}
	s.emit(ev)
	if next != nil {
		s.startSuccessor(next)
	}
}

// lingers keeps a run alive that is over except for its steps. n is what it would be without them.
func (s *ends) lingers(r, n *Run, outcome Outcome) bool {
	f := s.families.byParent[r.ID]
	if f == nil || f.live+f.lateLive == 0 && (n.Steps() == nil || n.Steps().Follow.IsZero()) {
		return false
	}

	// What it becomes is written down, since its steps may take days.
	f.parent.open = 0
	n.More = n.more()
	st := n.steps()
	st.Ending, st.Awaits = n.State, nil
	n.More.ExpireAt = 0
	n.Clock, n.Due = Elapsed, Never
	bad := st.Ending != Succeeded
	st.Cut = bad && f.live > max(maxCut-s.cut, 0) // it may be one of many that end with their run
	if bad {
		n.More.EndBy = 0 // what undoes it takes the time that it needs
	}
	if s.AtLevel(Level2) {
		st.HoldsKey = (bad || f.live == 0) && s.mayHoldKey(r)
		if leases := s.revokedBy(r, outcome); len(leases) > 0 || bad && f.live > 0 || st.HoldsKey {
			s.awaitStop(n.ID, st, leases)
		}
	}
	s.runs.wait(r, n, outcome)

	switch {
	case st.Cut:
		at, _ := slices.BinarySearchFunc(s.families.cuts, n.ID, RunID.Compare)
		s.families.cuts = slices.Insert(s.families.cuts, at, n.ID)
	case bad:
		s.cancelSteps(f, maxCut)
	case st.returned() && f.signals > 0:
		s.forsake(f.steps)
	}
	s.concluding = append(s.concluding, n.ID)
	return true
}

// forsake cancels those of some steps that wait for a message and that no live step needs. Their run's handler has returned a value, so
// nobody will read the message, and the run would wait for it for ever.
func (s *ends) forsake(steps []RunID) {
	for _, id := range steps {
		if r := s.runs.live[id]; r != nil && r.Step.Kind == StepSignal && !s.families.needed(r) {
			s.cancel(r, "canceled: its run's handler has returned without it")
		}
	}
}

// cancelSteps ends the steps of a run that has ended badly. One that has begun, and whose result a cleanup step
// needs, is brought to its end first, also if its handler has left for steps of its own, or is to be called again: else nobody would know what there is to undo.
// Where such a step needs none, that holds for all that execute, also for the steps of steps. It ends as many as it may, and returns how many
// more that would be.
func (s *ends) cancelSteps(f *family, most int) (left int) {
	anything := s.families.undoesAnything(f)
	for _, id := range f.steps {
		r := s.runs.live[id]
		switch {
		case r == nil, s.cleansUp(r):
			continue
		case r.begun() && s.neededByCleanup(r):
			s.hasten(r, false) // these are its last attempts, and nothing is undone before they are over
			continue
		case anything && r.State == Running:
			continue
		}
		if most == 0 {
			return 0
		}
		s.cut++
		s.cancel(r, canceledWithParent)
		most--
	}
	return most
}

// orphaned reports whether a run is a step whose run has ended badly. It is not tried again.
func (s *ends) orphaned(r *Run) bool {
	if r.Step == nil || r.Step.When != StepNow {
		return false
	}
	parent := s.runs.live[r.Step.Parent]
	return parent == nil || parent.Steps().Ending > Succeeded
}

// awaited reports whether a run is a step of one that has ended badly, directly or not, and that is undone only after it. So it is not tried again.
func (s *ends) awaited(r *Run) bool {
	for ; r != nil && r.Step != nil && r.Step.When == StepNow; r = s.runs.live[r.Step.Parent] {
		if s.orphaned(r) {
			return true
		}
	}
	return false
}

// hasten lets a run and the steps below it have their next attempts now. Without all, those wait on whose handlers have asked for the time between.
// It returns how many it has hastened, and whether there are more than one entry may change.
func (s *ends) hasten(run *Run, all bool) (n int, more bool) {
	for r := range s.families.Tree(run.ID) {
		if r.State != Scheduled || !r.begun() || r.Due == Never || r.Asked && !all || s.until(r) <= 0 {
			continue
		}
		if s.cut >= maxCut {
			return n, true
		}
		s.cut++
		next := *r
		next.Clock, next.Due, next.Asked = Elapsed, s.meta.Elapsed, false
		s.runs.publish(r, &next, EventRescheduled)
		n++
	}
	return n, false
}

// abandon cancels a run that no worker has any more if it is a step whose run has ended badly, unless a cleanup step needs its
// result. It was left alone only because it executed.
func (s *ends) abandon(id RunID) {
	if r := s.runs.live[id]; r != nil && r.State != Running && s.orphaned(r) && !s.neededByCleanup(r) {
		s.cancel(r, canceledWithParent)
	}
}

// cleansUp reports whether a run is over except for steps that undo or come last.
func (s *ends) cleansUp(r *Run) bool {
	st := r.Steps()
	return st != nil && (st.Ending > Succeeded || st.Ending == Succeeded && s.families.byParent[r.ID].live == 0)
}

// cutOn cancels steps of runs that have ended badly with more steps than one entry may end.
func (s *ends) cutOn() {
	for left := maxCut; left > 0 && len(s.families.cuts) > 0; {
		id := s.families.cuts[0]
		r := s.runs.live[id]
		if r != nil && r.Steps().Cut {
			if left = s.cancelSteps(s.families.byParent[r.ID], left); left == 0 {
				break
			}

			n := *r
			n.More = r.more()
			n.steps().Cut = false
			s.runs.publish(r, &n, EventSteps)
		}

		// A step that was canceled just now may be in the list too, and before its run.
		at, _ := slices.BinarySearchFunc(s.families.cuts, id, RunID.Compare)
		s.families.cuts = slices.Delete(s.families.cuts, at, at+1)
	}
	s.followUp()
}
