package store

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
)

// The pause between the probes of a held task doubles within these bounds, in ns.
const (
	firstCrashPause = int64(10 * time.Second)
	lastCrashPause  = int64(10 * time.Minute)
)

// maxCrashingTasks limits [Meta].Crashing, which every flush writes.
const maxCrashingTasks = 64

// chargeCrash counts the lost attempt of r in n, its updated copy, and stores the leader's
// conclusions from e. It reports whether the run has used up its crash budget.
func (s *stateMachineContext) chargeCrash(r, n *Run, e *EndLease) (exhausted bool) {
	n.Crashes++
	if !format.CrashIsolation.Open(s) {
		return n.Crashes >= r.Spec.CrashBudget()
	}

	next := Suspicion{Shared: r.Suspicion().Shared}
	if e.Suspicion != nil {
		next = *e.Suspicion
		limit := r.Crashes // progress may have reset the count
		if format.Quarantine.Open(s) {
			limit = n.Crashes
		}
		next.Shared = min(next.Shared, limit)
	}
	n.setSuspicion(next)
	if e.Blame != 0 {
		s.blameTask(r, e.Blame, next.Window)
	}
	return n.Crashes-next.Shared >= r.Spec.CrashBudget()
}

func (r *Run) setSuspicion(s Suspicion) {
	switch {
	case s != Suspicion{}:
		r.More = r.cloneMore()
		r.More.Suspicion = &s
	case r.More != nil && r.More.Suspicion != nil:
		r.More = r.cloneMore()
		r.More.Suspicion = nil
	}
}

// blameTask adds the lost attempt of r to the evidence against its task. window is how long
// a trial must last to cover such a crash, or 0.
func (s *stateMachineContext) blameTask(r *Run, blame Blame, window int64) {
	c, _ := s.taskCrashes(r.Spec.Task)
	if c.Pause == 0 && c.BlamedUntil() <= s.meta.Elapsed {
		c.Crashes, c.Run, c.LastPause = 0, RunID{}, 0
	}
	c.Window = max(c.Window, window)
	c.Task, c.Queue, c.Fence, c.At = r.Spec.Task, r.Spec.Queue, s.meta.Fence, s.meta.Elapsed

	// A single bad input is stopped by its run's crash budget, and need not delay the others.
	another := blame == BlameRun && !c.Run.IsZero() && c.Run != r.ID
	probing := c.Probing() || s.meta.Losses.Task(c.Task).Trials > 0
	if c.Pause > 0 || blame != BlamePossible && (another || probing) {
		c.Pause = min(max(2*c.Pause, 2*c.LastPause, firstCrashPause), lastCrashPause)
	}
	c.Until = s.after(c.Pause)

	if blame == BlamePossible {
		c.Lost++
	} else {
		c.Crashes++
	}
	if blame == BlameRun {
		c.Run = r.ID
	}
	s.putTaskCrashes(c)

	if c.Pause > 0 { // the hold takes over
		s.releaseTask(c.Task)
	}
	if s.meta.Losses != nil { // the losses that led here are explained now
		s.mutableLosses().Recent = nil
	}
}

// beginTrial marks the new lease of n as a trial, if n is a suspect or its task is probing.
func (s *stateMachineContext) beginTrial(n *Run) {
	if n.Crashes == 0 && len(s.meta.Crashing) == 0 {
		return
	}
	suspicion := n.Suspicion()
	c, _ := s.taskCrashes(n.Spec.Task)
	if !suspicion.Suspect && !c.Probing() {
		return
	}
	suspicion.Fence, suspicion.Since, suspicion.Window = n.Fence, s.meta.Elapsed, max(suspicion.Window, c.Window)
	n.setSuspicion(suspicion)

	if c.Probing() { // between long probes, other tasks get the worker
		c.Until = s.after(max(suspicion.Window, MinTrialWindow) + MinTrialWindow + c.Pause)
		s.putTaskCrashes(c)
	}
}

// handlerReturned reports whether the outcome shows that the process survived the handler.
func (o Outcome) handlerReturned() bool {
	switch o {
	case OutcomeSucceeded, OutcomeFailed, OutcomePermanent, OutcomeRetryAfter, OutcomeSnoozed, OutcomeWaits:
		return true
	default:
		return false
	}
}

// recordSurvival clears the suspicion against run n and its task, after n's handler has
// returned.
func (s *stateMachineContext) recordSurvival(n *Run, outcome Outcome) {
	if n.More != nil && n.More.Suspicion != nil {
		n.setSuspicion(Suspicion{Shared: n.Suspicion().Shared})
	}

	switch c, found := s.taskCrashes(n.Spec.Task); {
	case !found || n.Fence <= c.Fence:
	case c.BlamedUntil() <= s.meta.Elapsed, c.Run == n.ID && outcome == OutcomeSucceeded:
		s.deleteTaskCrashes(func(other TaskCrashes) bool { return other.Task == c.Task })
	case c.Lost > 0 || c.Pause > 0:
		c.Lost, c.Pause, c.Until, c.LastPause = 0, 0, 0, max(c.Pause, c.LastPause)
		s.putTaskCrashes(c)
	}
}

// releaseTasks deletes the evidence against the tasks of a queue that an operator resumed.
func (s *State) releaseTasks(queue string) {
	if s.deleteTaskCrashes(func(c TaskCrashes) bool { return c.Queue == queue }) {
		s.emit(Event{Kind: EventQueueSet, Queue: new(s.queueTable.peek(queue).Queue)}) // for the audit log
	}
}

func (s *stateMachineContext) taskCrashes(task string) (c TaskCrashes, found bool) {
	if len(s.meta.Crashing) == 0 {
		return c, false
	}
	at, found := findTaskCrashes(s.meta.Crashing, task)
	if found {
		c = s.meta.Crashing[at]
	}
	return c, found
}

func (s *stateMachineContext) putTaskCrashes(c TaskCrashes) {
	all := slices.Clone(s.meta.Crashing) // shared with copies of Meta
	if at, found := findTaskCrashes(all, c.Task); found {
		all[at] = c
	} else {
		all = slices.Insert(all, at, c)
	}
	if len(all) > maxCrashingTasks {
		at := slices.Index(all, slices.MinFunc(all, compareCrashEvidence))
		all = slices.Delete(all, at, at+1)
	}
	s.meta.Crashing = all
}

func (s *stateMachineContext) deleteTaskCrashes(matches func(TaskCrashes) bool) (deleted bool) {
	if !slices.ContainsFunc(s.meta.Crashing, matches) {
		return false
	}
	if s.meta.Crashing = slices.DeleteFunc(slices.Clone(s.meta.Crashing), matches); len(s.meta.Crashing) == 0 {
		s.meta.Crashing = nil // as after loading
	}
	return true
}
