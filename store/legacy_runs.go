package store

import "slices"

const legacyMaxRevivals = 256

func (h legacyCommandHandler) enqueue(e Enqueue) Result {
	e.Specs = slices.Clone(e.Specs)
	for i, raw := range e.Specs {
		spec, _ := h.specs.Intern(raw) // enqueueCommandHandler reports the error
		if converted := h.meta.Legacy.ConvertSpec(spec); converted != spec {
			e.Specs[i] = converted.Encode()
		}
	}
	return h.enqueuer.enqueue(&e)
}

func (h legacyCommandHandler) lease(l *Lease) (res Result) {
	if ses, ok := h.Session(l.Session); !ok || ses.Ended {
		return Result{Code: CodeSessionGone}
	}
	for i, id := range l.Runs {
		res.setItem(i, len(l.Runs), h.leaseRun(l.Session, h.runTable.LiveRun(id)))
	}
	return res
}

func (h legacyCommandHandler) leaseRun(session uint64, r *Run) Code {
	switch {
	case r == nil:
		return CodeNotFound
	case r.State != Scheduled:
		return CodeConflict
	case h.timeUntilDue(r) > maxLeaseLead:
		return CodeNotDue
	case h.missedDeadline(r):
		return CodeConflict
	}
	switch q := h.queueTable.ensure(r.Spec.Queue); {
	case q.Paused:
		return CodePaused
	case q.Limit > 0 && q.leased >= int(q.Limit):
		return CodeFull
	}

	h.meta.Fence++
	n := *r
	n.State, n.Fence, n.Session = Running, h.meta.Fence, session
	n.Attempt++
	h.runTable.replace(r, &n)
	h.emit(Event{Kind: EventLeased, Run: &n, Session: session, Fence: n.Fence})
	return OK
}

func (h legacyCommandHandler) missedDeadline(r *Run) bool {
	return r.Attempt == 0 && r.More != nil && r.More.expiredBy(h.meta.Elapsed)
}

func (h legacyCommandHandler) complete(c *Complete) (res Result) {
	for i := range c.Reports {
		res.setItem(i, len(c.Reports), h.applyReport(c.Session, &c.Reports[i]))
	}
	return res
}

func (h legacyCommandHandler) applyReport(session uint64, rep *Report) Code {
	r := h.leasedRun(rep.Run, rep.Fence)
	if r == nil || r.Session != session {
		return CodeStale
	}

	n := *r
	n.Started = rep.Started
	switch rep.Outcome {
	case OutcomeSucceeded:
		n.State = Succeeded
		if len(rep.Result) > 0 || r.More != nil {
			n.More = r.cloneMore()
			n.More.Result, n.More.Checkpoint, n.More.Error, n.More.Panicked = nilIfEmpty(rep.Result), nil, "", false
		}
		h.finish(r, &n, rep.Outcome)
	case OutcomeSnoozed:
		n.Snoozes++
		n.Clock, n.Due = Elapsed, h.after(rep.Delay)
		h.runTable.requeue(r, &n, rep.Outcome)
	case OutcomeReleased:
		n.Attempt--
		n.Started = r.Started
		h.runTable.requeue(r, &n, rep.Outcome)
	case OutcomeInterrupted:
		n.Interrupts++
		h.fail(r, &n, rep, false)
	case OutcomePermanent, OutcomeFailed, OutcomeRetryAfter:
		n.Failures++
		h.fail(r, &n, rep, rep.Outcome == OutcomePermanent || n.Failures >= r.Spec.Retry.Attempts)
	default:
		return CodeInvalid
	}
	return OK
}

func (h legacyCommandHandler) fail(r, n *Run, rep *Report, final bool) {
	n.More = r.cloneMore()
	n.More.Error, n.More.Panicked = rep.Error, rep.Panicked
	n.More.addAttempt(Attempt{
		Number: r.Attempt, Fence: r.Fence, Session: r.Session, Started: rep.Started,
		Finished: h.meta.Wall, Outcome: rep.Outcome, Error: rep.Error, Panicked: rep.Panicked,
	})
	if final {
		n.State = Failed
		h.finish(r, n, rep.Outcome)
		return
	}

	delay := rep.Delay
	if rep.Outcome == OutcomeFailed {
		if delay = rep.Backoff; delay <= 0 {
			delay = r.Spec.Retry.Delay(n.Failures, 0)
		}
	}
	n.Clock, n.Due = Elapsed, h.after(delay)
	h.runTable.requeue(r, n, rep.Outcome)
}

// endLease ends a lost lease and always counts the attempt as a crash. Current code makes
// exceptions, such as for a worker that was stopping. Escapement's first release made
// none, and its log entries must replay with the same results.
func (h legacyCommandHandler) endLease(e *EndLease) Result {
	r := h.leasedRun(e.Run, e.Fence)
	if r == nil {
		return Result{Code: CodeStale, Run: e.Run}
	}
	n := *r
	n.Crashes++
	h.fail(r, &n, &Report{Outcome: OutcomeCrashed, Error: e.Reason, Delay: e.Backoff}, n.Crashes >= r.Spec.CrashBudget())
	return Result{}
}

func (h legacyCommandHandler) checkpoint(c *Checkpoint) Result {
	r := h.leasedRun(c.Run, c.Fence)
	if r == nil {
		return Result{Code: CodeStale, Run: c.Run}
	}
	n := r.mutableCopy()
	n.More.Checkpoint, n.Crashes = nilIfEmpty(c.Data), 0
	h.runTable.publish(r, &n, EventCheckpointed)
	return Result{}
}

func (h legacyCommandHandler) cancel(c *RunCommand) Result {
	r := h.runTable.LiveRun(c.ID)
	if r == nil {
		return c.notLiveResult()
	}
	h.abort(r, Canceled, OutcomeCanceled, "canceled")
	if r.State == Running {
		return Result{N: r.Session}
	}
	return Result{}
}

func (h legacyCommandHandler) expire(e *Expire) Result {
	for _, id := range e.Runs {
		if r := h.runTable.LiveRun(id); r != nil && r.State == Scheduled && h.missedDeadline(r) {
			h.abort(r, Expired, 0, "expired before it started")
		}
	}
	return Result{}
}

func (h legacyCommandHandler) abort(r *Run, state RunState, outcome Outcome, reason string) {
	n := r.mutableCopy()
	n.State = state
	n.More.Error = reason
	h.finish(r, &n, outcome)
}

func (h legacyCommandHandler) finish(r, n *Run, outcome Outcome) {
	n.Finished = h.meta.Wall
	h.runTable.archive(r, n, h.historySegmentTable.addRow(RunSegment, n.ID.hour(), segmentRetention{}, n.storedSize()).Key())
	h.uniqueKeyTable.release(r)
	h.removeFromSchedule(n)
	h.emitOutcome(EventFinished, r, n, outcome)
}

func (h legacyCommandHandler) retryNow(c *RunCommand) Result {
	r := h.runTable.LiveRun(c.ID)
	switch {
	case r == nil:
		return h.retryFinished(c)
	case r.State != Scheduled:
		return Result{Code: CodeConflict, Run: c.ID, Text: "run has started"}
	}
	n := *r
	n.Clock, n.Due = Elapsed, h.meta.Elapsed
	h.runTable.publish(r, &n, EventRescheduled)
	return Result{}
}

func (h legacyCommandHandler) retryFinished(c *RunCommand) Result {
	legacy := *h.meta.Legacy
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
	n.Spec, n.More = h.specs.internSpec(legacy.ConvertSpec(n.Spec)), n.cloneMore()
	n.State, n.Clock, n.Due = Scheduled, Elapsed, h.meta.Elapsed
	n.Finished, n.Failures, n.Crashes = 0, 0, 0
	n.More.Revived++
	n.More.ExpireAt, n.More.Home = 0, c.Segment.Part+1
	if key := n.More.Unique; key != "" {
		if holder, held := h.UniqueHolder(n.Spec.Task, key, h.meta.Elapsed); held && holder != n.ID {
			return Result{Code: CodeUnique, Run: holder, Text: key}
		}
		h.uniqueKeyTable.acquire(&n)
	}

	if len(legacy.Revivals) == legacyMaxRevivals {
		legacy.RevivedBefore, legacy.Revivals = legacy.Revivals[0].Index, legacy.Revivals[1:]
	}
	legacy.Revivals = append(slices.Clip(legacy.Revivals), LegacyRevival{n.ID, h.meta.Index})
	h.meta.Legacy = &legacy

	h.historySegmentTable.removeRun(c.Segment, c.Row)
	if old := h.scheduleTable.scheduleOf(&n); old != nil && n.Created >= old.CreatedAt {
		sc := *old
		sc.Live = append(slices.Clip(sc.Live), n.ID)
		h.scheduleTable.set(&sc)
	}
	h.runTable.publish(nil, &n, EventRescheduled)
	return Result{}
}
