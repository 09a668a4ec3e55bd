package store

import "slices"

const legacyMaxRevivals = 256

func (s legacyCommandHandler) enqueue(e Enqueue) Result {
	e.Specs = slices.Clone(e.Specs)
	for i, raw := range e.Specs {
		spec, _ := s.specs.Intern(raw) // enqueueCommandHandler reports the error
		if converted := s.meta.Legacy.ConvertSpec(spec); converted != spec {
			e.Specs[i] = converted.Encode()
		}
	}
	return s.enqueuer.enqueue(&e)
}

func (s legacyCommandHandler) lease(l *Lease) (res Result) {
	if ses, ok := s.Session(l.Session); !ok || ses.Ended {
		return Result{Code: CodeSessionGone}
	}
	for i, id := range l.Runs {
		res.setItem(i, len(l.Runs), s.grant(l.Session, s.runTable.LiveRun(id)))
	}
	return res
}

func (s legacyCommandHandler) grant(session uint64, r *Run) Code {
	switch {
	case r == nil:
		return CodeNotFound
	case r.State != Scheduled:
		return CodeConflict
	case s.until(r) > maxAhead:
		return CodeNotDue
	case s.missedDeadline(r):
		return CodeConflict
	}
	switch q := s.queueTable.ensure(r.Spec.Queue); {
	case q.Paused:
		return CodePaused
	case q.Limit > 0 && q.leased >= int(q.Limit):
		return CodeFull
	}

	s.meta.Fence++
	n := *r
	n.State, n.Fence, n.Session = Running, s.meta.Fence, session
	n.Attempt++
	s.runTable.replace(r, &n)
	s.emit(Event{Kind: EventLeased, Run: &n, Session: session, Fence: n.Fence})
	return OK
}

func (s legacyCommandHandler) missedDeadline(r *Run) bool {
	return r.Attempt == 0 && r.More != nil && r.More.expiredBy(s.meta.Elapsed)
}

func (s legacyCommandHandler) complete(c *Complete) (res Result) {
	for i := range c.Reports {
		res.setItem(i, len(c.Reports), s.report(c.Session, &c.Reports[i]))
	}
	return res
}

func (s legacyCommandHandler) report(session uint64, rep *Report) Code {
	r := s.leasedRun(rep.Run, rep.Fence)
	if r == nil || r.Session != session {
		return CodeStale
	}

	n := *r
	n.Started = rep.Started
	switch rep.Outcome {
	case OutcomeSucceeded:
		n.State = Succeeded
		if len(rep.Result) > 0 || r.More != nil {
			n.More = r.more()
			n.More.Result, n.More.Checkpoint, n.More.Error, n.More.Panicked = nilIfEmpty(rep.Result), nil, "", false
		}
		s.finish(r, &n, rep.Outcome)
	case OutcomeSnoozed:
		n.Snoozes++
		n.Clock, n.Due = Elapsed, s.after(rep.Delay)
		s.runTable.requeue(r, &n, rep.Outcome)
	case OutcomeReleased:
		n.Attempt--
		n.Started = r.Started
		s.runTable.requeue(r, &n, rep.Outcome)
	case OutcomeInterrupted:
		n.Interrupts++
		s.fail(r, &n, rep, false)
	case OutcomePermanent, OutcomeFailed, OutcomeRetryAfter:
		n.Failures++
		s.fail(r, &n, rep, rep.Outcome == OutcomePermanent || n.Failures >= r.Spec.Retry.Attempts)
	default:
		return CodeInvalid
	}
	return OK
}

func (s legacyCommandHandler) fail(r, n *Run, rep *Report, final bool) {
	n.More = r.more()
	n.More.Error, n.More.Panicked = rep.Error, rep.Panicked
	recent := n.More.Attempts[max(len(n.More.Attempts)-maxAttemptsKept+1, 0):]
	n.More.Attempts = append(slices.Clip(recent), Attempt{
		Number: r.Attempt, Fence: r.Fence, Session: r.Session, Started: rep.Started,
		Finished: s.meta.Wall, Outcome: rep.Outcome, Error: rep.Error, Panicked: rep.Panicked,
	})
	if final {
		n.State = Failed
		s.finish(r, n, rep.Outcome)
		return
	}

	delay := rep.Delay
	if rep.Outcome == OutcomeFailed {
		if delay = rep.Backoff; delay <= 0 {
			delay = r.Spec.Retry.Delay(n.Failures, 0)
		}
	}
	n.Clock, n.Due = Elapsed, s.after(delay)
	s.runTable.requeue(r, n, rep.Outcome)
}

// endLease records a lost lease as a crash, as the first release always did.
func (s legacyCommandHandler) endLease(e *EndLease) Result {
	r := s.leasedRun(e.Run, e.Fence)
	if r == nil {
		return Result{Code: CodeStale, Run: e.Run}
	}
	n := *r
	n.Crashes++
	s.fail(r, &n, &Report{Outcome: OutcomeCrashed, Error: e.Reason, Delay: e.Backoff}, n.Crashes >= r.Spec.CrashBudget())
	return Result{}
}

func (s legacyCommandHandler) checkpoint(c *Checkpoint) Result {
	r := s.leasedRun(c.Run, c.Fence)
	if r == nil {
		return Result{Code: CodeStale, Run: c.Run}
	}
	n := r.mutableCopy()
	n.More.Checkpoint, n.Crashes = nilIfEmpty(c.Data), 0
	s.runTable.publish(r, &n, EventCheckpointed)
	return Result{}
}

func (s legacyCommandHandler) cancel(c *RunCommand) Result {
	r := s.runTable.LiveRun(c.ID)
	if r == nil {
		return c.notLive()
	}
	s.abort(r, Canceled, OutcomeCanceled, "canceled")
	if r.State == Running {
		return Result{N: r.Session}
	}
	return Result{}
}

func (s legacyCommandHandler) expire(e *Expire) Result {
	for _, id := range e.Runs {
		if r := s.runTable.LiveRun(id); r != nil && r.State == Scheduled && s.missedDeadline(r) {
			s.abort(r, Expired, 0, "expired before it started")
		}
	}
	return Result{}
}

func (s legacyCommandHandler) abort(r *Run, state RunState, outcome Outcome, reason string) {
	n := r.mutableCopy()
	n.State = state
	n.More.Error = reason
	s.finish(r, &n, outcome)
}

func (s legacyCommandHandler) finish(r, n *Run, outcome Outcome) {
	n.Finished = s.meta.Wall
	s.runTable.archive(r, n, s.historySegmentTable.addRow(RunSegment, n.ID.hour(), n.weight()))
	s.uniqueKeyTable.release(r)
	s.leaveSchedule(n)
	s.emitOutcome(EventFinished, r, n, outcome)
}

func (s legacyCommandHandler) retryNow(c *RunCommand) Result {
	r := s.runTable.LiveRun(c.ID)
	switch {
	case r == nil:
		return s.revive(c)
	case r.State != Scheduled:
		return Result{Code: CodeConflict, Run: c.ID, Text: "run has started"}
	}
	n := *r
	n.Clock, n.Due = Elapsed, s.meta.Elapsed
	s.runTable.publish(r, &n, EventRescheduled)
	return Result{}
}

func (s legacyCommandHandler) revive(c *RunCommand) Result {
	legacy := *s.meta.Legacy
	revivedSince := func(v LegacyRevival) bool { return v.ID == c.ID && v.Index > c.AsOf }
	switch {
	case c.Row == nil:
		return Result{Code: CodeNotFound, Run: c.ID}
	case c.Row.ID != c.ID || c.Row.Spec == nil || !c.Row.State.Final() || c.Row.State == Succeeded:
		return Result{Code: CodeFinal, Run: c.ID, N: uint64(c.Row.State)}
	case c.AsOf < legacy.RevivedBefore || slices.ContainsFunc(legacy.Revivals, revivedSince):
		return Result{Code: CodeConflict, Run: c.ID, Text: "run has moved on"}
	}

	n := *c.Row
	n.Spec, n.More = s.specs.share(legacy.ConvertSpec(n.Spec)), n.more()
	n.State, n.Clock, n.Due = Scheduled, Elapsed, s.meta.Elapsed
	n.Finished, n.Failures, n.Crashes = 0, 0, 0
	n.More.Revived++
	n.More.ExpireAt, n.More.Home = 0, c.Segment.Part+1
	if key := n.More.Unique; key != "" {
		if holder, held := s.UniqueHolder(n.Spec.Task, key, s.meta.Elapsed); held && holder != n.ID {
			return Result{Code: CodeUnique, Run: holder, Text: key}
		}
		s.uniqueKeyTable.hold(&n)
	}

	if len(legacy.Revivals) == legacyMaxRevivals {
		legacy.RevivedBefore, legacy.Revivals = legacy.Revivals[0].Index, legacy.Revivals[1:]
	}
	legacy.Revivals = append(slices.Clip(legacy.Revivals), LegacyRevival{n.ID, s.meta.Index})
	s.meta.Legacy = &legacy

	s.historySegmentTable.dropRow(c.Segment, c.Row)
	if old := s.scheduleTable.of(&n); old != nil && n.Created >= old.CreatedAt {
		sc := *old
		sc.Live = append(slices.Clip(sc.Live), n.ID)
		s.scheduleTable.set(&sc)
	}
	s.runTable.publish(nil, &n, EventRescheduled)
	return Result{}
}
