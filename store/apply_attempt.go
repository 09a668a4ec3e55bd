package store

import "fmt"

// attemptCommandHandler applies the commands that start, suspend and end attempts.
//
// Every lease has a fencing token that increases across all runs. A worker's report
// is accepted only with the run's current token, so a worker that was wrongly
// presumed lost cannot change the run.
type attemptCommandHandler struct {
	*stateMachineContext
	queues    *queueTable
	sessions  *sessionTable
	runs      *runTable
	schedules *scheduleTable
	finisher  *runFinalizer
	steps     *stepCommandHandler
}

// maxAhead is how long before its due time a run may be leased, in ns. It covers
// the leader's early dispatch plus the commit latency.
const maxAhead = int64(200e6)

// maxUnread is the number of input decoding failures that fails a run. It is
// independent of the retry policy, because the handler never started, and leaves
// hours to finish a rolling deploy or revert a type change.
const maxUnread = 25

// crashAdvice is appended to the error of a run that exhausts its crash budget.
const crashAdvice = ": nobody knows how far it came; RetryNow runs it again, if that is safe"

// outcomeUnknown is the error of an interrupted at-most-once run.
const outcomeUnknown = "outcome unknown: the at-most-once run was interrupted; check its side effects before retrying it"

func (s *attemptCommandHandler) lease(l *Lease) Result {
	ses := s.sessions.byID[l.Session]
	if ses == nil || ses.Ended || ses.Stops {
		return Result{Code: CodeSessionGone}
	}
	var res Result
	for i, id := range l.Runs {
		res.setItem(i, len(l.Runs), s.grant(l.Session, id))
	}
	return res
}

// grant leases a run to a worker's session with a new fencing token, if it may start.
func (s *attemptCommandHandler) grant(session uint64, id RunID) Code {
	r := s.runs.LiveRun(id)
	switch {
	case r == nil:
		return CodeNotFound
	case r.State != Scheduled:
		return CodeConflict
	case s.until(r) > maxAhead, s.until(r) > 0 && r.Debouncing():
		return CodeNotDue
	case r.More != nil && r.More.expiredBy(s.meta.Elapsed):
		return CodeConflict
	case s.runs.PausedBy(r) != nil:
		return CodePaused
	case s.queues.admissionQueues > 0 && !s.runs.admission.admits(r):
		return CodeFull
	case len(r.Spec.Uses)+len(r.Spec.Labels) > 0 && !s.queues.resources.fits(&s.sessions.byID[session].Session, r):
		return CodeFull
	}

	// Resuming handlers have already taken the permits they could; see resume.
	if code := s.queues.mayStart(r); code != OK {
		return code
	}
	s.queues.chargeStart(r)

	s.meta.Fence++
	n := *r
	n.State = Running
	n.Fence, n.Session = s.meta.Fence, session
	n.Attempt++
	if s.AtLevel(Level2) {
		n.Worker = s.sessions.byID[session].Node // the run outlives the session
	}
	s.runs.replace(r, &n)
	s.emit(Event{Kind: EventLeased, Run: &n, Session: session, Fence: n.Fence})
	return OK
}

// complete applies each attempt outcome that a worker reported, independently.
func (s *attemptCommandHandler) complete(c *Complete) Result {
	var res Result
	for i := range c.Reports {
		res.setItem(i, len(c.Reports), s.report(c.Session, &c.Reports[i]))
	}
	return res
}

// report ends an attempt, then finishes or reschedules its run.
func (s *attemptCommandHandler) report(session uint64, rep *Report) Code {
	r := s.runs.LiveRun(rep.Run)
	if r == nil || r.State != Running || r.Fence != rep.Fence || r.Session != session {
		s.finisher.handlerStopped(RevokedLease{rep.Run, rep.Fence, session})
		return CodeStale
	}
	if rep.Outcome == OutcomeSucceeded && !rep.Follow.IsZero() && !s.steps.mayFollow(r, rep.Follow) {
		// Rejecting the report would leave the run leased forever.
		rep = &Report{
			Run: rep.Run, Fence: rep.Fence, Outcome: OutcomePermanent, Started: rep.Started, Finished: rep.Finished,
			Error: fmt.Sprintf("its result was to come from run %v, which is no step of it, or one that runs at the end", rep.Follow),
		}
	}

	n := *r
	n.Started = rep.Started

	switch rep.Outcome {
	case OutcomeWaits:
		n.Attempt--
		s.steps.suspend(r, &n, rep)
	case OutcomeSucceeded:
		if !rep.Follow.IsZero() && !s.steps.followStep(&n, rep) { // replay the handler so that it reads the result
			n.Attempt--
			s.reschedule(r, &n, OutcomeWaits, 0)
			break
		}
		n.State = Succeeded
		if len(rep.Result) > 0 || n.More != nil {
			n.More = n.more()
			n.More.Result = nilIfEmpty(rep.Result)
			n.More.Checkpoint, n.More.Error, n.More.Panicked = nil, "", false
		}
		s.finisher.finish(r, &n, rep.Outcome)
		s.finisher.cancelIfOrphaned(n.ID) // still live if it has pending steps
	case OutcomeSnoozed:
		n.Snoozes++
		s.reschedule(r, &n, rep.Outcome, max(rep.Delay, 0))
	case OutcomeReleased:
		n.Attempt--
		n.Started = r.Started
		if rep.Delay > 0 {
			s.reschedule(r, &n, rep.Outcome, rep.Delay)
		} else {
			s.requeue(r, &n, rep.Outcome)
		}
	case OutcomeInterrupted:
		n.Interrupts++
		s.fail(r, &n, rep, false)
	case OutcomePermanent:
		n.Failures++
		s.fail(r, &n, rep, true)
	case OutcomeUnreadable:
		n.More = r.more()
		n.More.Unread++
		s.fail(r, &n, rep, n.More.Unread >= maxUnread)
	case OutcomeMisfit:
		n.Attempt--
		s.fail(r, &n, rep, false)
	case OutcomeFailed, OutcomeRetryAfter:
		n.Failures++
		s.fail(r, &n, rep, n.Failures >= r.Spec.Retry.Attempts || s.finisher.blocksCleanup(r))
	default:
		return CodeInvalid
	}
	return OK
}

// fail records an unsuccessful attempt on n, the copy of run r. It then fails the
// run if final is true or the run is at-most-once, and otherwise schedules a retry.
func (s *attemptCommandHandler) fail(r, n *Run, rep *Report, final bool) {
	n.More = n.more()
	if rep.Outcome != OutcomeInterrupted { // an interruption is not the run's error
		n.More.Error, n.More.Panicked = rep.Error, rep.Panicked
	}
	if r.Spec.AtMostOnce && rep.Outcome != OutcomeUnreadable { // the handler may have started
		if final = true; rep.Outcome.abandoned() {
			n.More.Error = outcomeUnknown
		}
	}
	if s.AtLevel(Level2) && rep.Outcome != OutcomeInterrupted && rep.Outcome != OutcomeMisfit {
		n.More.FailedAttempts++
	}

	n.More.Attempts = appendLatest(n.More.Attempts, Attempt{
		Number: r.Attempt, Fence: r.Fence, Session: r.Session, Worker: r.Worker, Started: rep.Started,
		Finished: s.meta.Wall, Outcome: rep.Outcome, Error: rep.Error, Panicked: rep.Panicked,
	}, maxAttemptsKept)

	if final {
		n.State = Failed
		s.finisher.finish(r, n, rep.Outcome)
		return
	}

	delay := max(rep.Delay, 0)
	switch rep.Outcome {
	case OutcomeFailed, OutcomeUnreadable:
		if delay = rep.Backoff; delay <= 0 {
			delay = r.Spec.Retry.Delay(n.Failures+n.More.Unread, 0)
		}
		if rep.Outcome == OutcomeUnreadable { // a deploy outlasts most backoffs
			delay = max(delay, incompatibleDelay(n.More.Attempts))
		}
	case OutcomeCrashed:
		delay = max(rep.Backoff, 0)
	case OutcomeMisfit:
		delay = incompatibleDelay(n.More.Attempts)
	default: // immediately, or after the handler's delay
	}

	// A fixed-delay schedule has no next tick to shorten the backoff.
	if sc := s.schedules.of(n); sc != nil && sc.fixedDelay() && rep.Outcome != OutcomeRetryAfter && rep.Outcome != OutcomeUnreadable {
		delay = min(delay, sc.Trigger.Every)
	}
	s.reschedule(r, n, rep.Outcome, delay)
}

func (s *attemptCommandHandler) reschedule(r, n *Run, outcome Outcome, delay int64) {
	n.Clock = Elapsed
	n.Due = s.after(delay)
	if outcome == OutcomeInterrupted { // keep its queue position, even if the wall clock was set back
		n.Due = min(s.elapsedAt(r.Clock, r.Due), n.Due)
	}
	n.Asked = outcome == OutcomeSnoozed || outcome == OutcomeRetryAfter || outcome == OutcomeReleased
	if n.More != nil && n.More.ExpireAt != 0 { // it met its start deadline
		n.More = n.more()
		n.More.ExpireAt = 0
	}
	s.requeue(r, n, outcome)
}

// requeue makes a run pending again. It then cancels the run if its parent workflow
// has failed or was canceled, or if a newer debounced run replaces it.
func (s *attemptCommandHandler) requeue(r, n *Run, outcome Outcome) {
	s.runs.requeue(r, n, outcome)
	s.finisher.cancelIfOrphaned(n.ID)
	if n.DebounceState() != nil {
		s.finisher.cancelIfSuperseded(n.ID)
	}
}

// maxFreeInterrupts is how often a run may be interrupted before losing its worker
// counts as a crash even while the handler is only waiting for another run.
const maxFreeInterrupts = 100

// endLease ends the attempt of a lost worker.
func (s *attemptCommandHandler) endLease(e *EndLease) Result {
	r := s.runs.leasedRun(e.Run, e.Fence)
	if r == nil {
		s.finisher.handlerStopped(RevokedLease{e.Run, e.Fence, s.finisher.stepIndex.revoked[e.Fence].Session})
		return Result{Code: CodeStale, Run: e.Run}
	}
	n := *r
	rep := Report{Outcome: OutcomeCrashed, Error: e.Reason, Backoff: e.Backoff}

	// The run is not charged a crash if its worker was stopping or its handler was
	// waiting. The latter has two limits: another goroutine of the handler may
	// crash the process every time, and a single-attempt run restarts only if it
	// has steps, which are not repeated.
	hasSteps := r.Steps() != nil && (r.Steps().Added > 0 || !s.AtLevel(Level2))
	waits := r.Place != PlaceHeld && r.Interrupts < maxFreeInterrupts && (r.Spec.CrashBudget() > 1 || hasSteps)
	if ses := s.sessions.byID[r.Session]; waits || ses != nil && ses.Stops {
		rep.Outcome = OutcomeInterrupted
		n.Interrupts++
		s.fail(r, &n, &rep, false)
		return Result{}
	}

	n.Crashes++
	final := n.Crashes >= r.Spec.CrashBudget()
	if final {
		rep.Error += crashAdvice
	}
	s.fail(r, &n, &rep, final)
	return Result{}
}

func (s *attemptCommandHandler) checkpoint(c *Checkpoint) Result {
	r := s.runs.leasedRun(c.Run, c.Fence)
	if r == nil {
		return Result{Code: CodeStale, Run: c.Run}
	}
	n := r.mutableCopy()
	n.More.Checkpoint = nilIfEmpty(c.Data)
	n.Crashes, n.Interrupts = 0, 0 // progress resets both budgets
	s.runs.publish(r, &n, EventCheckpointed)
	return Result{}
}

// yield releases or reacquires the concurrency permit of a waiting handler.
func (s *attemptCommandHandler) yield(y *Yield) Result {
	r := s.runs.leasedRun(y.Run, y.Fence)
	if r == nil {
		return Result{Code: CodeStale, Run: y.Run}
	}

	switch {
	case !y.Back && r.Place != PlaceYielded:
		s.setPermit(r, PlaceYielded, EventYielded)
		if s.finisher.stepIndex.waitsForUnrelated(s.runs.LiveRun(r.ID)) {
			s.finisher.releaseKeys(r.ID)
		}
	case y.Back && r.Place == PlaceYielded && s.queues.fits(s.queues.of(r.Spec), r):
		// This overtakes no other handler: those that fit have already resumed.
		s.setPermit(r, PlaceHeld, EventResumed)
	case y.Back && r.Place == PlaceYielded:
		s.setPermit(r, PlaceResuming, EventResuming)
	}
	return Result{}
}

func (s *attemptCommandHandler) setPermit(r *Run, p RunPlace, kind EventKind) {
	n := *r
	n.Place = p
	s.runs.replace(r, &n)
	s.emit(Event{Kind: kind, Run: &n, Session: r.Session, Fence: r.Fence})
}

// resume lets waiting handlers continue when their queue has capacity again. A
// handler gives up its concurrency permit while it waits, and must get it back first.
//
// Permits go to the oldest lease first, even in a paused queue. resume is called
// after each command, so these handlers take precedence over new runs.
func (s *attemptCommandHandler) resume() {
	for _, q := range s.queues.freed {
		for i := 0; i < len(q.resuming) && s.queues.hasCapacity(q, Low); {
			if r := s.runs.LiveRun(q.resuming[i].run); s.queues.fits(s.queues.of(r.Spec), r) {
				s.setPermit(r, PlaceHeld, EventResumed) // removes it from q.resuming
			} else {
				i++ // blocked by another limit
			}
		}
	}
	s.queues.freed = s.queues.freed[:0]
}
