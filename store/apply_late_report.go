package store

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// maxReportDelay is the longest delay (ns) after which a report counts as prompt. The
// leader's clock then gives the finish time, so that such times follow the log's order.
const maxReportDelay = int64(1e9)

// finishTime returns when the attempt of r that ended with rep finished, in ns wall. For a
// report that an outage delayed, that is the worker's time, unless its clock is evidently wrong.
func (s *stateMachineContext) finishTime(r *Run, rep *Report) int64 {
	if rep.plausibleFor(r) && rep.Finished < s.meta.Wall-maxReportDelay && format.LateReportKeepsTime.Open(s) {
		return rep.Finished
	}
	return s.meta.Wall
}

func (rep *Report) plausibleFor(r *Run) bool {
	timed := rep.Started != 0 || rep.Site != nil // a copy that expired or crashed has no start time
	return timed && rep.Finished >= max(rep.Started, r.Created)
}

// markLost notes in n, the copy of a run whose lease is being revoked, that its worker may
// still deliver a result. The session, which shows that the worker is remote, may be
// deleted by then.
func (h *attemptCommandHandler) markLost(n *Run) {
	if ses := h.sessions.byID[n.Session]; ses != nil && ses.Worker && format.LateResults.Open(h) {
		n.More = n.cloneMore()
		n.More.LostFence = n.Fence
	}
}

// AcceptsLateResult reports whether rep may replace the lost attempt of r: a remote worker
// lost the lease, its handler returned by itself, and the run is pending, or failed as the
// loss left it. A workflow is excluded, because a replay repeats none of its work.
func (r *Run) AcceptsLateResult(rep *Report) bool {
	lost := r.lastAttempt() != nil && r.More.LostFence == r.Fence && r.Fence == rep.Fence
	if !lost || rep.Started == 0 || !rep.Follow.IsZero() {
		return false
	}
	if st := r.Steps(); st != nil && (st.Added > 0 || st.Ending != 0 || st.Waits != nil || r.FailurePause() != nil) {
		return false
	}

	// Only a success makes a manual retry unnecessary.
	retriedSince := r.More.Revived > 0 && r.Crashes == 0
	if retriedSince && rep.Outcome != OutcomeSucceeded {
		return false
	}

	switch rep.Outcome {
	case OutcomeSucceeded, OutcomeFailed, OutcomePermanent, OutcomeRetryAfter:
		return r.State == Scheduled || r.State == Failed && !r.More.TimedOut
	case OutcomeSnoozed:
		return r.State == Scheduled
	default:
		return false
	}
}

// lateResult applies a report as if its lease had not expired, or only stores c.Keep.
func (h *attemptCommandHandler) lateResult(c *LateResult) Result {
	if c.Keep != nil {
		return h.finalizer.keepResult(&c.Run, c.Keep)
	}

	id, row, rep := c.Run.ID, c.Run.Row, &c.Report
	if row == nil || row.ID != id || row.Spec == nil || !row.AcceptsLateResult(rep) {
		return Result{Code: CodeInvalid, Run: id, Text: "the run accepts no late result"}
	}
	if row.State.Final() {
		return h.correctFailure(&c.Run, rep)
	}

	r := h.runs.LiveRun(id)
	if r == nil || !r.AcceptsLateResult(rep) {
		return Result{Code: CodeOutdated, Run: id}
	}
	return Result{Code: h.endAttempt(r, r.withoutLostAttempt(row.More.Attempts), rep, noHold)}
}

// correctFailure replaces the history row of a run that failed because its worker was lost.
// The run has released its keys, so it stays finished whatever the outcome.
func (h *attemptCommandHandler) correctFailure(c *RunCommand, rep *Report) Result {
	f, old := h.finalizer, c.Row
	if old.Step != nil {
		return Result{Code: CodeInvalid, Run: c.ID, Text: "its workflow may have acted on the failure"}
	}
	if f.rowOutdated(c) {
		return Result{Code: CodeOutdated, Run: c.ID}
	}

	n := old.withoutLostAttempt(old.More.Attempts)
	n.Started, n.Finished = rep.Started, h.finishTime(old, rep)
	h.recordSurvival(&n, rep.Outcome)
	h.sessions.recordReturn(&n)
	if rep.Outcome != OutcomeSucceeded {
		n.Failures++
		h.recordFailure(old, &n, rep)
		f.replaceRow(c, &n)
		h.emit(Event{Kind: EventSteps, Run: &n}) // the run was already reported as failed
		return Result{}
	}

	n.setSucceeded(rep.Result)
	f.scheduleHandler.recordLateSuccess(&n)
	f.uniques.outcomes.resolve(old)
	f.replaceRow(c, &n)
	h.emitOutcome(EventFinished, old, &n, rep.Outcome)
	return Result{}
}

// withoutLostAttempt returns a copy of r in which its last attempt is neither listed nor
// charged. attempts is the run's complete list.
func (r *Run) withoutLostAttempt(attempts []Attempt) Run {
	n := r.mutableCopy()
	m := n.More
	m.LostFence, m.Effects = 0, 0
	m.Error, m.Typed, m.Panicked = "", nil, false
	m.Attempts, m.evicted = nil, nil
	if last := len(attempts) - 1; last > 0 {
		m.Attempts = slices.Clone(attempts[:last])
	}
	if at := r.findLoss(r.Fence); at >= 0 {
		m.Lost = append([]LostAttempt(nil), m.Lost[:at]...)
	}

	if r.lastAttempt().Outcome == OutcomeInterrupted {
		n.Interrupts -= min(n.Interrupts, 1)
		return n
	}
	n.Crashes -= min(n.Crashes, 1)
	m.FailedAttempts -= min(m.FailedAttempts, 1)
	n.setSuspicion(Suspicion{Shared: min(n.Suspicion().Shared, n.Crashes)})
	return n
}

// recordLateSuccess corrects the schedule that counted run r as failed, unless a later run
// has succeeded. It modifies r in place, which keeps its failure streak only if it ends it.
func (h *scheduleCommandHandler) recordLateSuccess(r *Run) {
	streak := r.More.Failing
	r.More.Failing = 0
	old := h.schedules.scheduleOf(r)
	if old == nil {
		h.recordSuccessInTombstone(r)
		return
	}
	nominal := h.nominalTime(old, r)
	if nominal < old.Done {
		return
	}

	n := *old
	n.Failing -= min(n.Failing, streak)
	if n.Failing == 0 {
		r.More.Failing = old.Failing
	}
	h.advanceLastSuccess(&n, nominal)
	h.schedules.attention.Succeed(n.Number, r.More.Nominal)
	h.schedules.set(&n)
	h.notifyDependents(n.ID)
}
