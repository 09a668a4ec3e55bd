package store

import (
	"fmt"

	"github.com/escapement-go/scheduler/internal/format"
)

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
	finalizer *runFinalizer
	steps     *workflowStepCommandHandler
}

// maxLeaseLead is how long before its due time a run may be leased, in ns. It covers
// the leader's early dispatch plus the commit latency.
const maxLeaseLead = int64(200e6)

// maxDecodeFailures is how often decoding a run's input may fail before the run fails.
// The retry policy's attempt limit does not apply, because the handler never started.
// The value leaves hours to finish a rolling deploy or revert a type change.
const maxDecodeFailures = 25

// crashAdvice is appended to the error of a run that fails after too many worker crashes.
const crashAdvice = ": nobody knows how far it came; RetryNow runs it again, if that is safe"

// outcomeUnknown is the error of an interrupted at-most-once run.
const outcomeUnknown = "outcome unknown: the at-most-once run was interrupted; check its side effects before retrying it"

func (h *attemptCommandHandler) lease(l *Lease) Result {
	ses := h.sessions.byID[l.Session]
	if ses == nil || ses.Ended || ses.Stops {
		return Result{Code: CodeSessionGone}
	}
	var res Result
	for i, id := range l.Runs {
		res.setItem(i, len(l.Runs), h.leaseRun(l.Session, id))
	}
	return res
}

// fits reports whether a worker meets r's requirements, or is a node that only coordinates r.
func (h *attemptCommandHandler) fits(ses *Session, r *Run) bool {
	coordinates := !ses.Worker && format.SiteBroadcasts.Open(h) && r.Spec.BroadcastsToSites()
	return coordinates || h.queues.resources.fits(ses, r)
}

// leaseRun leases a run to a worker's session with a new fencing token, if it may start.
func (h *attemptCommandHandler) leaseRun(session uint64, id RunID) Code {
	r := h.runs.LiveRun(id)
	toSite := len(h.sessions.sites) > 0 && h.sessions.byID[session].Site != nil
	switch {
	case r == nil:
		return CodeNotFound
	case r.State != Scheduled, len(h.queues.stopping.BlockingRetry(r)) > 0:
		return CodeConflict
	case h.timeUntilDue(r) > maxLeaseLead, h.timeUntilDue(r) > 0 && r.Debouncing():
		return CodeNotDue
	case r.More != nil && r.More.expiredBy(h.meta.Elapsed):
		return CodeConflict
	case toSite && !requiresSite(r.Spec.Labels):
		return CodeFull
	case h.runs.PausedBy(r) != nil, h.withholds(r.Spec.Task):
		return CodePaused
	case h.queues.admissionQueues > 0 && !h.runs.admission.admits(r):
		return CodeFull
	case len(r.Spec.Uses) > 0 && !h.queues.withinResourceQuota(r.Spec):
		return CodeFull
	case len(r.Spec.Uses)+len(r.Spec.Labels) > 0 && !h.fits(&h.sessions.byID[session].Session, r):
		return CodeFull
	}

	// Resuming handlers have already taken the permits they could; see resumeHandlers.
	if code := h.queues.checkStart(r); code != OK {
		return code
	}
	h.queues.chargeStart(r)

	h.meta.Fence++
	n := *r
	n.State = Running
	n.Fence, n.Session = h.meta.Fence, session
	n.Attempt++
	if h.AtLevel(Level2) {
		n.Worker = h.sessions.byID[session].Node // the run outlives the session
	}
	if format.RunGeneration.Open(h) {
		n.Gen = h.sessions.byID[session].Gen
	}
	if format.TaskDefaults.Open(h) && !r.hasSteps() { // a workflow must be able to finish
		n.Spec = h.sessions.defaults.specFor(&h.sessions.byID[session].Session, r.Spec)
	}
	if toSite {
		n.More = n.cloneMore()
		n.More.Site = new(Delegation)
	} else {
		h.beginTrial(&n)
		h.sessions.recordLease(&n)
	}
	h.runs.streams.lease(&n)
	h.runs.replace(r, &n)
	h.emit(Event{Kind: EventLeased, Run: &n, Session: session, Fence: n.Fence})
	return OK
}

// complete applies each attempt outcome that a worker reported, independently.
func (h *attemptCommandHandler) complete(c *Complete) Result {
	var res Result
	for i := range c.Reports {
		res.setItem(i, len(c.Reports), h.applyReport(c.Session, &c.Reports[i]))
	}
	return res
}

// applyReport ends an attempt, then finishes or reschedules its run.
func (h *attemptCommandHandler) applyReport(session uint64, rep *Report) Code {
	r := h.runs.LiveRun(rep.Run)
	if r == nil || r.State != Running || r.Fence != rep.Fence || r.Session != session {
		h.finalizer.handlerStopped(RevokedLease{rep.Run, rep.Fence, session})
		return CodeStale
	}
	hold := h.queues.followReport(r, rep)
	if r.AtSite() {
		h.finishAtSite(r, rep)
		return OK
	}
	if rep.Outcome == OutcomeSucceeded && !rep.Follow.IsZero() && !h.steps.canDelegateResult(r, rep.Follow) {
		// Rejecting the report would leave the run leased forever.
		rep = &Report{
			Run: rep.Run, Fence: rep.Fence, Outcome: OutcomePermanent, Started: rep.Started, Finished: rep.Finished,
			Error: fmt.Sprintf("its result was to come from run %v, which is no step of it, or one that runs at the end", rep.Follow),
		}
	}

	return h.endAttempt(r, *r, rep, hold)
}

// endAttempt finishes or reschedules run r according to rep. n is the copy of r to update.
func (h *attemptCommandHandler) endAttempt(r *Run, n Run, rep *Report, hold holdEffect) Code {
	n.Started = rep.Started
	if rep.Outcome.handlerReturned() {
		h.recordSurvival(&n, rep.Outcome)
		h.sessions.recordReturn(&n)
		n.clearServerWait()
	}

	switch rep.Outcome {
	case OutcomeWaits:
		n.Attempt--
		h.steps.suspend(r, &n, rep)
	case OutcomeSucceeded:
		if !rep.Follow.IsZero() && !h.steps.delegateResult(&n, rep) { // replay the handler so that it reads the result
			n.Attempt--
			h.reschedule(r, &n, OutcomeWaits, 0)
			break
		}
		n.setSucceeded(rep.Result)
		h.finalizer.finishAt(r, &n, rep.Outcome, h.finalizer.scheduleHandler.successTime(r, rep))
		h.finalizer.cancelIfOrphaned(n.ID) // still live if it has pending steps
	case OutcomeSnoozed:
		n.Snoozes++
		h.recordEffects(&n, EffectsKnown)
		h.reschedule(r, &n, rep.Outcome, max(rep.Delay, 0))
	case OutcomeReleased:
		n.Attempt--
		n.Started = r.Started
		if rep.Delay > 0 {
			h.reschedule(r, &n, rep.Outcome, rep.Delay)
		} else {
			h.requeue(r, &n, rep.Outcome)
		}
	case OutcomeInterrupted:
		if r.Crashes+r.Interrupts == 0 { // progress has made the record obsolete
			n.setQuarantine(nil)
		}
		n.Interrupts++
		h.fail(r, &n, rep, false)
	case OutcomePermanent:
		n.Failures++
		h.fail(r, &n, rep, true)
	case OutcomeUnreadable:
		n.More = r.cloneMore()
		n.More.Unread++
		h.restoreLimitIfLeftBehind(&n)
		h.fail(r, &n, rep, n.More.Unread >= maxDecodeFailures && !h.awaitsDecoder(&n))
	case OutcomeMisfit:
		n.Attempt--
		h.fail(r, &n, rep, false)
	case OutcomeFailed, OutcomeRetryAfter:
		if hold.waivesAttempt(r) {
			h.fail(r, &n, rep, h.finalizer.blocksCleanup(r))
			break
		}
		n.Failures++
		if hold == startsHold {
			n.More = n.cloneMore()
			n.More.Holds++
		}
		h.restoreLimitIfLeftBehind(&n)
		h.fail(r, &n, rep, n.Failures >= n.Spec.Retry.Attempts || h.finalizer.blocksCleanup(r))
	default:
		return CodeInvalid
	}

	if rep.Outcome == OutcomeWaits || rep.Outcome == OutcomeSucceeded { // an older worker does not start them
		h.finalizer.startEarlyWaits(r.ID, r.Waits().Early)
	}
	return OK
}

// fail records an unsuccessful attempt on n, the updated copy of run r. It then fails
// the run if final is true or an at-most-once handler may have started. Otherwise it
// schedules a retry.
func (h *attemptCommandHandler) fail(r, n *Run, rep *Report, final bool) {
	finished := h.recordFailure(r, n, rep)
	if final || r.Spec.AtMostOnce && rep.Outcome != OutcomeUnreadable { // the handler may have started
		if !h.finalizer.pauseOnFailure(r, n, rep.Outcome) {
			n.State = Failed
			h.finalizer.finishAt(r, n, rep.Outcome, finished)
		}
		return
	}

	delay := max(rep.Delay, 0)
	switch rep.Outcome {
	case OutcomeFailed, OutcomeUnreadable:
		if delay = rep.Backoff; delay <= 0 {
			delay = r.Spec.Retry.Delay(n.Failures+n.More.Unread, 0)
		}
		if rep.Outcome == OutcomeUnreadable { // a deploy outlasts most backoffs
			delay = max(delay, incompatibleDelay(n.More.outcomes()))
		}
	case OutcomeCrashed:
		delay = max(rep.Backoff, 0)
	case OutcomeMisfit:
		delay = incompatibleDelay(n.More.outcomes())
	default: // immediately, or after the handler's delay
	}

	// A fixed-delay schedule has no next tick to shorten the backoff.
	if sc := h.schedules.scheduleOf(n); sc != nil && sc.fixedDelay() && rep.Outcome != OutcomeRetryAfter && rep.Outcome != OutcomeUnreadable {
		delay = min(delay, sc.Trigger.Every)
	}
	n.More.ServerWait = h.serverWait(r, rep)
	h.reschedule(r, n, rep.Outcome, delay)
	if !rep.Outcome.abandoned() { // a deploy or a lost worker is not the input's fault
		h.finalizer.scheduleHandler.yieldToMergedTick(n)
	}
}

// recordFailure adds an unsuccessful attempt to n, the updated copy of run r, and returns
// when the attempt finished, in ns wall.
func (h *attemptCommandHandler) recordFailure(r, n *Run, rep *Report) int64 {
	n.More = n.cloneMore()
	h.recordEffects(n, r.effectsOf(rep))
	if rep.Outcome != OutcomeInterrupted { // an interruption is not the run's error
		n.More.Error, n.More.Panicked, n.More.Typed = rep.Error, rep.Panicked, rep.Typed
	}
	if r.Spec.AtMostOnce && rep.Outcome.abandoned() {
		n.More.Error, n.More.Typed = outcomeUnknown, nil
		n.More.Panicked = n.More.Panicked && rep.Outcome != OutcomeCrashed // only the attempt keeps the stack
	}
	if h.AtLevel(Level2) && rep.Outcome != OutcomeInterrupted && rep.Outcome != OutcomeMisfit {
		n.More.FailedAttempts++
	}

	finished := h.finishTime(r, rep)
	n.More.addAttempt(Attempt{
		Number: r.Attempt, Fence: r.Fence, Session: r.Session, Worker: r.Worker, Started: rep.Started,
		Finished: finished, Outcome: rep.Outcome, Error: rep.Error, Panicked: rep.Panicked,
	})
	return finished
}

// setSucceeded gives r the state and result of a success. It modifies r in place.
// r.More may remain shared with the previous record.
func (r *Run) setSucceeded(result []byte) {
	r.State = Succeeded
	m := r.More
	outdated := m != nil && (m.Result != nil || m.Checkpoint != nil || m.Progress != nil || m.Error != "" || m.Panicked || m.Typed != nil)
	if len(result) > 0 || outdated {
		r.More = r.cloneMore()
		r.More.Result = nilIfEmpty(result)
		r.More.Checkpoint, r.More.Progress, r.More.Error, r.More.Panicked = nil, nil, "", false
		r.More.Typed = nil
	}
}

func (h *attemptCommandHandler) reschedule(r, n *Run, outcome Outcome, delay int64) {
	h.finalizer.scheduleHandler.scoreRetry(n, outcome)
	n.Clock = Elapsed
	n.Due = h.after(delay)
	if outcome == OutcomeInterrupted { // keep its queue position, even if the wall clock was set back
		n.Due = min(h.elapsedAt(r.Clock, r.Due), n.Due)
	}
	if q := n.Quarantine(); q.Suspect && q.Fence == 0 {
		n.Due = max(n.Due, h.after(q.Pause))
	}
	n.Asked = outcome == OutcomeSnoozed || outcome == OutcomeRetryAfter || outcome == OutcomeReleased
	unstarted := (outcome == OutcomeReleased || outcome == OutcomeUnreadable) && format.UnstartedKeepsExpiry.Open(h)
	if n.More != nil && n.More.ExpireAt != 0 && !unstarted { // it met its start deadline
		n.More = n.cloneMore()
		n.More.ExpireAt = 0
	}
	h.requeue(r, n, outcome)
}

// requeue makes run r pending again, replacing it with its updated copy n. It cancels
// the run if its workflow failed or was canceled, or if debouncing has superseded it.
func (h *attemptCommandHandler) requeue(r, n *Run, outcome Outcome) {
	h.runs.requeue(r, n, outcome)
	h.finalizer.cancelIfOrphaned(n.ID)
	h.finalizer.cancelIfBranchCanceled(n.ID, outcome)
	if n.DebounceState() != nil {
		h.finalizer.cancelIfSuperseded(n.ID)
	}
}

// maxFreeInterrupts limits how often a run may lose its worker while waiting for another
// run without being charged a crash ([Spec.CrashBudget]). It prevents endless restarts.
const maxFreeInterrupts = 100

// endLease ends the attempt of a lost worker.
func (h *attemptCommandHandler) endLease(e *EndLease) Result {
	r := h.runs.leasedRun(e.Run, e.Fence)
	if r == nil || r.AtSite() {
		h.finalizer.handlerStopped(RevokedLease{e.Run, e.Fence, h.finalizer.revokedSession(e.Fence)})
		return Result{Code: CodeStale, Run: e.Run}
	}
	n := *r
	h.markLost(&n)
	rep := Report{Outcome: OutcomeCrashed, Error: e.Reason, Backoff: e.Backoff}

	// The run is not charged a crash if its worker was stopping or its handler was
	// waiting. The latter has two limits: another goroutine of the handler may
	// crash the process every time, and a single-attempt run restarts only if it
	// has steps, which are not repeated.
	hasSteps := r.Steps() != nil && (r.Steps().Added > 0 || !h.AtLevel(Level2))
	wasWaiting := r.Place != PlaceHeld && r.Interrupts < maxFreeInterrupts && (r.Spec.CrashBudget() > 1 || hasSteps)
	ses := h.sessions.byID[r.Session]
	if ses != nil {
		rep.Error, rep.Panicked = ses.Exit.describe(e.Reason, r.Spec.Task, r.Fence)
	}
	spared := wasWaiting || ses != nil && ses.Stops
	if format.Quarantine.Open(h) {
		n.setQuarantine(e.Quarantine)
		spared = spared && e.Blame == 0
	}
	if spared {
		rep.Outcome = OutcomeInterrupted
		n.Interrupts++
		h.recordLoss(r, &n, e)
		h.fail(r, &n, &rep, false)
		return Result{}
	}

	final := h.chargeCrash(r, &n, e)
	h.recordLoss(r, &n, e)
	if final && !rep.Panicked {
		rep.Error += crashAdvice
	}
	h.fail(r, &n, &rep, final)
	return Result{}
}

// move records that the leader will preempt an attempt.
func (h *attemptCommandHandler) move(c *MoveRun) Result {
	r := h.runs.leasedRun(c.Run, c.Move.Fence)
	if r == nil {
		return Result{Code: CodeStale, Run: c.Run}
	}
	n := r.mutableCopy()
	n.More.Move = new(c.Move)
	h.runs.publish(r, &n, EventSteps)
	return Result{}
}

// yield stops counting a run against its queue's concurrency limit while its handler
// waits for another run. If y.Back is set, that wait is over and the run asks to resume.
func (h *attemptCommandHandler) yield(y *Yield) Result {
	r := h.runs.leasedRun(y.Run, y.Fence)
	if r == nil {
		if stopping := h.queues.stopping.byFence[y.Fence]; stopping != nil && stopping.ID == y.Run && !y.Back {
			h.finalizer.yieldStopping(stopping)
		}
		return Result{Code: CodeStale, Run: y.Run}
	}

	switch {
	case !y.Back && r.Place != PlaceYielded:
		h.setPermit(r, PlaceYielded, EventYielded)
		if h.finalizer.stepIndex.waitsForUnrelated(h.runs.LiveRun(r.ID)) {
			h.finalizer.releaseKeys(r.ID)
		}
	case y.Back && r.Place == PlaceYielded && h.queues.withinConcurrency(h.queues.queuesFor(r.Spec), r):
		// This overtakes no other handler: those that fit have already resumed.
		h.setPermit(r, PlaceHeld, EventResumed)
	case y.Back && r.Place == PlaceYielded:
		h.setPermit(r, PlaceResuming, EventResuming)
	}
	return Result{}
}

func (h *attemptCommandHandler) setPermit(r *Run, p RunPlace, kind EventKind) {
	n := *r
	n.Place = p
	h.runs.replace(r, &n)
	h.emit(Event{Kind: kind, Run: &n, Session: r.Session, Fence: r.Fence})
}

// resumeHandlers lets waiting handlers continue when their queue has capacity again. A
// handler gives up its concurrency permit while it waits, and must get it back first.
//
// Permits go to the oldest lease first, even in a paused queue. It is called
// after each command, so these handlers take precedence over new runs.
func (h *attemptCommandHandler) resumeHandlers() {
	for _, q := range h.queues.freed {
		for i := 0; i < len(q.resuming) && h.queues.hasCapacity(q, Low); {
			if r := h.runs.LiveRun(q.resuming[i].run); h.queues.withinConcurrency(h.queues.queuesFor(r.Spec), r) {
				h.setPermit(r, PlaceHeld, EventResumed) // removes it from q.resuming
			} else {
				i++ // blocked by another limit
			}
		}
	}
	h.queues.freed = h.queues.freed[:0]
}
