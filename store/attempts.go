package store

import (
	"fmt"
	"slices"
)

// attempts decides what becomes of a run that a worker executes: who gets it, and what a report, a lost worker or a handler that
// waits does to it.
//
// Each lease has a number, its fence, that grows over all runs. A report counts only while its fence is the run's current one. So
// a worker that was taken for lost, and is not, changes nothing.
type attempts struct {
	*base
	queues    *queues
	sessions  *sessions
	runs      *runs
	schedules *schedules
	ends      *ends
	steps     *steps
}

// maxAhead is how long before its due time a run may be leased (ns): the bound
// of the leader's release ahead, with room for the time its entry takes.
const maxAhead = int64(200e6)

// maxUnread is how often a worker may fail to read a run's input before the run ends. It has nothing to do with how many
// attempts the run has: it is safe to try again what has not begun. In a rolling deploy some nodes know a new type of input
// and others do not yet, and a type that was changed by mistake can be mended within hours.
const maxUnread = 25

// lostForGood tells those who look at a run that its lost workers have ended what to do.
const lostForGood = ": nobody knows how far it came; RetryNow runs it again, if that is safe"

// lease grants runs to a session, those that may be granted.
func (s *attempts) lease(l *Lease) Result {
	ses := s.sessions.byID[l.Session]
	if ses == nil || ses.Ended || ses.Stops {
		return Result{Code: CodeSessionGone}
	}
	var res Result
	for i, id := range l.Runs {
		res.part(i, len(l.Runs), s.grant(l.Session, id))
	}
	return res
}

// grant gives a run to a session, under the next fence.
func (s *attempts) grant(session uint64, id RunID) Code {
	r := s.runs.live[id]
	switch {
	case r == nil:
		return CodeNotFound
	case r.State != Scheduled:
		return CodeConflict
	case s.until(r) > maxAhead:
		return CodeNotDue
	case r.More != nil && r.More.expiredBy(s.meta.Elapsed):
		return CodeConflict
	case s.runs.PausedBy(r) != nil:
		return CodePaused
	case len(r.Spec.Uses)+len(r.Spec.Labels) > 0 && !s.queues.uses.mayHave(&s.sessions.byID[session].Session, r):
		return CodeFull
	}

	// Handlers that have waited, and want their places back, had them before this run if they could: see resume.
	if code := s.queues.mayStart(r); code != OK {
		return code
	}
	s.queues.started(r)

	s.meta.Fence++
	n := *r
	n.State = Running
	n.Fence, n.Session = s.meta.Fence, session
	n.Attempt++
	s.runs.replace(r, &n)
	s.emit(Event{Kind: EventLeased, Run: &n, Session: session, Fence: n.Fence})
	return OK
}

// complete applies a worker's reports, each for itself.
func (s *attempts) complete(c *Complete) Result {
	var res Result
	for i := range c.Reports {
		res.part(i, len(c.Reports), s.report(c.Session, &c.Reports[i]))
	}
	return res
}

// report ends an attempt. What becomes of its run depends on the outcome.
func (s *attempts) report(session uint64, rep *Report) Code {
	r := s.runs.live[rep.Run]
	if r == nil || r.State != Running || r.Fence != rep.Fence || r.Session != session {
		s.ends.handlerStopped(RevokedLease{rep.Run, rep.Fence, session})
		return CodeStale
	}
	if rep.Outcome == OutcomeSucceeded && !rep.Follow.IsZero() && !s.steps.mayFollow(r, rep.Follow) {
		// The worker is done with the run. If its report were refused, the run would never end.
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
		s.steps.leaveFor(r, &n, rep)
	case OutcomeSucceeded:
		if !rep.Follow.IsZero() && !s.steps.followStep(&n, rep) { // the handler is called again, and finds the result
			n.Attempt--
			s.giveBack(r, &n, OutcomeWaits, 0)
			break
		}
		n.State = Succeeded
		if len(rep.Result) > 0 || n.More != nil {
			n.More = n.more()
			n.More.Result = kept(rep.Result)
			n.More.Checkpoint, n.More.Error, n.More.Panicked = nil, "", false
		}
		s.ends.finish(r, &n, rep.Outcome)
		s.ends.abandon(n.ID) // it may have handed steps over
	case OutcomeSnoozed:
		n.Snoozes++
		s.giveBack(r, &n, rep.Outcome, max(rep.Delay, 0))
	case OutcomeReleased:
		n.Attempt--
		n.Started = r.Started
		if rep.Delay > 0 {
			s.giveBack(r, &n, rep.Outcome, rep.Delay)
		} else {
			s.again(r, &n, rep.Outcome)
		}
	case OutcomeInterrupted:
		n.Interrupts++
		s.failed(r, &n, rep, false)
	case OutcomePermanent:
		n.Failures++
		s.failed(r, &n, rep, true)
	case OutcomeUnreadable:
		n.More = r.more()
		n.More.Unread++
		s.failed(r, &n, rep, n.More.Unread >= maxUnread)
	case OutcomeMisfit:
		n.Attempt--
		s.failed(r, &n, rep, false)
	case OutcomeFailed, OutcomeRetryAfter:
		n.Failures++
		s.failed(r, &n, rep, n.Failures >= r.Spec.Retry.Attempts || s.ends.awaited(r))
	default:
		return CodeInvalid
	}
	return OK
}

// failed records an attempt that did not succeed, and ends the run or gives it
// back.
func (s *attempts) failed(r, n *Run, rep *Report, final bool) {
	n.More = n.more()
	if rep.Outcome != OutcomeInterrupted { // else nothing is wrong with the run
		n.More.Error, n.More.Panicked = rep.Error, rep.Panicked
	}

	kept := n.More.Attempts
	if len(kept) >= maxAttemptsKept {
		kept = kept[len(kept)-maxAttemptsKept+1:]
	}
	n.More.Attempts = append(slices.Clip(kept), Attempt{
		Number: r.Attempt, Fence: r.Fence, Session: r.Session, Started: rep.Started,
		Finished: s.meta.Wall, Outcome: rep.Outcome, Error: rep.Error, Panicked: rep.Panicked,
	})

	if final {
		n.State = Failed
		s.ends.finish(r, n, rep.Outcome)
		return
	}

	delay := max(rep.Delay, 0)
	switch rep.Outcome {
	case OutcomeFailed, OutcomeUnreadable:
		if delay = rep.Backoff; delay <= 0 {
			delay = r.Spec.Retry.Delay(n.Failures+n.More.Unread, 0)
		}
		if rep.Outcome == OutcomeUnreadable { // a deploy takes longer than what most handlers wait for
			delay = max(delay, untilFit(n.More.Attempts))
		}
	case OutcomeCrashed:
		delay = max(rep.Backoff, 0)
	case OutcomeMisfit:
		delay = untilFit(n.More.Attempts)
	default: // at once, or when the handler has said
	}

	// No tick comes to hasten a run whose schedule counts from its end.
	if sc := s.schedules.of(n); sc != nil && sc.follows() && rep.Outcome != OutcomeRetryAfter && rep.Outcome != OutcomeUnreadable {
		delay = min(delay, sc.Trigger.Every)
	}
	s.giveBack(r, n, rep.Outcome, delay)
}

// giveBack makes the run wait again, due after delay ns.
func (s *attempts) giveBack(r, n *Run, outcome Outcome, delay int64) {
	n.Clock = Elapsed
	n.Due = s.in(delay)
	if outcome == OutcomeInterrupted { // it keeps its place in line, and is due even if the wall clock was set back meanwhile
		n.Due = min(s.elapsedAt(r.Clock, r.Due), n.Due)
	}
	n.Asked = outcome == OutcomeSnoozed || outcome == OutcomeRetryAfter || outcome == OutcomeReleased
	if n.More != nil && n.More.ExpireAt != 0 { // it has started in time
		n.More = n.more()
		n.More.ExpireAt = 0
	}
	s.again(r, n, outcome)
}

// again lets a run wait for its next attempt, if it has one.
func (s *attempts) again(r, n *Run, outcome Outcome) {
	s.runs.wait(r, n, outcome)
	s.ends.abandon(n.ID)
}

// mostSpared is how often a run is interrupted before the loss of its worker counts even if its handler waits.
const mostSpared = 100

// endLease ends the attempt of a worker that is lost.
func (s *attempts) endLease(e *EndLease) Result {
	r := s.runs.live[e.Run]
	if r == nil || r.State != Running || r.Fence != e.Fence {
		s.ends.handlerStopped(RevokedLease{e.Run, e.Fence, s.ends.families.revoked[e.Fence].Session})
		return Result{Code: CodeStale, Run: e.Run}
	}
	n := *r
	rep := Report{Outcome: OutcomeCrashed, Error: e.Reason, Backoff: e.Backoff}

	// A process that is stopping may be killed before its handlers are done, and a handler that waits does nothing. The run has no part in
	// the loss then. But one goroutine of a handler may wait while another one brings the process down, each time; and a run that may be
	// attempted once begins again only if it has steps, which are not repeated.
	hasSteps := r.Steps() != nil && (r.Steps().Added > 0 || !s.AtLevel(Level2))
	waits := r.Place != PlaceHeld && r.Interrupts < mostSpared && (r.Spec.CrashBudget() > 1 || hasSteps)
	if ses := s.sessions.byID[r.Session]; waits || ses != nil && ses.Stops {
		rep.Outcome = OutcomeInterrupted
		n.Interrupts++
		s.failed(r, &n, &rep, false)
		return Result{}
	}

	n.Crashes++
	final := n.Crashes >= r.Spec.CrashBudget()
	if final {
		rep.Error += lostForGood
	}
	s.failed(r, &n, &rep, final)
	return Result{}
}

// checkpoint keeps what a handler wants to go on from.
func (s *attempts) checkpoint(c *Checkpoint) Result {
	r := s.runs.live[c.Run]
	if r == nil || r.State != Running || r.Fence != c.Fence {
		return Result{Code: CodeStale, Run: c.Run}
	}
	n := *r
	n.More = r.more()
	n.More.Checkpoint = kept(c.Data)
	n.Crashes, n.Interrupts = 0, 0 // it gets on: what becomes of its workers is not its doing, and it loses nothing by a preemption
	s.runs.publish(r, &n, EventCheckpointed)
	return Result{}
}

// yield takes the place of a handler that waits, and gives it back when the handler wants to go on.
func (s *attempts) yield(y *Yield) Result {
	r := s.runs.live[y.Run]
	if r == nil || r.State != Running || r.Fence != y.Fence {
		return Result{Code: CodeStale, Run: y.Run}
	}

	switch {
	case !y.Back && r.Place != PlaceYielded:
		s.place(r, PlaceYielded, EventYielded)
		if s.ends.families.waitsForUnrelated(s.runs.live[r.ID]) {
			s.ends.releaseKeys(r.ID)
		}
	case y.Back && r.Place == PlaceYielded && s.queues.fits(s.queues.of(r.Spec), r):
		// Nobody is before it: whoever wants to go on has done so as soon as the limits let it.
		s.place(r, PlaceHeld, EventResumed)
	case y.Back && r.Place == PlaceYielded:
		s.place(r, PlaceResuming, EventResuming)
	}
	return Result{}
}

// place changes what a run has of its queue's limit.
func (s *attempts) place(r *Run, p RunPlace, kind EventKind) {
	n := *r
	n.Place = p
	s.runs.replace(r, &n)
	s.emit(Event{Kind: kind, Run: &n, Session: r.Session, Fence: r.Fence})
}

// resume lets handlers go on that have waited, where the last command has made room: the one with the oldest lease first.
// It comes before the next command, which may be a lease, so they go before all that has not started. A paused queue lets
// them go on as well: it keeps runs from starting, and these have.
func (s *attempts) resume() {
	for _, q := range s.queues.roomy {
		for i := 0; i < len(q.resuming) && s.queues.room(q, Low); {
			if r := s.runs.live[q.resuming[i].run]; s.queues.fits(s.queues.of(r.Spec), r) {
				s.place(r, PlaceHeld, EventResumed) // it is in the list no more
			} else {
				i++ // something else keeps it
			}
		}
	}
	s.queues.roomy = s.queues.roomy[:0]
}
