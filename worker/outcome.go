package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/escapement-go/scheduler/store"
)

// unstarted returns the outcome to report for an attempt that was canceled before its
// handler started. If the cause is a lost lease, the worker no longer owns the run.
// unstarted then returns 0, which means that no report is sent.
func unstarted(cause error) store.Outcome {
	switch {
	case errors.Is(cause, ErrLeaseLost):
		return 0
	case errors.Is(cause, ErrPreempted), errors.Is(cause, ErrShutdown):
		return store.OutcomeReleased
	}
	return store.OutcomeCanceled
}

// conclude cancels the handler's context and builds the attempt's report. The report's
// Outcome is 0 if the lease was lost.
func (x *Execution) conclude(result []byte, err error, now clockReading) store.Report {
	var typed *store.TypedErrors
	switch { // the codec needs the context, so this precedes close
	case x.Left() && x.steps.why != nil:
		typed, x.steps.why = x.encodeTypedErrors(x.steps.why)
	case err != nil:
		typed, err = x.encodeTypedErrors(err)
	}
	verdict := x.close(now.at)

	started, received := x.startTime()
	rep := store.Report{Run: x.run.ID, Fence: x.fence, Started: started.wall, Finished: now.wall}
	switch {
	case !received && (verdict != nil || x.InBatch()):
		rep.Started = 0
	case x.run.Spec.AtMostOnce: // the duration shows whether it timed out, so ignore changes of the wall clock
		rep.Finished = started.wall + now.at - started.at
	}

	if x.steps != nil {
		if d := x.steps.discarded.Load(); d != nil && rank(verdict) < rank(ErrCanceled) {
			return x.reportDiscarded(rep, d.mismatch)
		}
		if x.steps.waits(verdict) {
			rep.Outcome, rep.Awaits, rep.AwaitsAny = store.OutcomeWaits, x.steps.awaits, x.steps.awaitsAny
			rep.Logged = x.steps.loggedRecords()
			return rep
		}
		if x.Left() {
			err = cmp.Or(x.steps.why, verdict, err)
		}
		rep.Follow, rep.Followed = x.steps.follow, x.steps.followed
	}

	if verdict == nil && err == nil && len(result) <= x.pool.cfg.MaxResult {
		rep.Outcome, rep.Result = store.OutcomeSucceeded, result // fast path
		return rep
	}

	if err == nil && len(result) > x.pool.cfg.MaxResult {
		err = Permanent(&SizeError{"result", len(result), x.pool.cfg.MaxResult})
	}
	if rep.Outcome, rep.Delay = classify(err, verdict); rep.Outcome == store.OutcomeSucceeded {
		rep.Result = result
	}
	if rep.Outcome == store.OutcomeRetryAfter {
		rep.ServerDelay = serverDelay(err)
	}
	if rep.Outcome == store.OutcomeInterrupted && !received {
		rep.Outcome = store.OutcomeReleased
		return rep
	}

	if err != nil && rep.Outcome != store.OutcomeSnoozed {
		rep.Panicked, rep.Typed = errors.Is(err, ErrPanic), typed
		rep.Error = x.errorText(err, verdict, rep.Outcome)
		if errors.Is(verdict, ErrHeartbeatTimeout) {
			markHeartbeatTimeout(&rep)
		}
		if verdict == nil && x.wasRejected() {
			rep.Started = 0 // without it, a late report is discarded
		}
	}
	return rep
}

// withLostResult returns the report of [Config].ReportLost if the end of the lease kept
// result out of rep, and otherwise rep.
func (x *Execution) withLostResult(rep store.Report, result []byte) store.Report {
	started, received := x.startTime()
	lost := rep.Outcome == 0 || rep.Outcome == store.OutcomeFailed && x.wasRejected()
	if !lost || !received || x.Left() || x.Task() == store.Locks {
		return rep
	}
	if len(result) == 0 || len(result) > x.pool.cfg.MaxResult {
		result = []byte("null")
	}
	return store.Report{Run: rep.Run, Fence: rep.Fence, Outcome: store.OutcomeCanceled, Started: started.wall, Finished: rep.Finished, Result: result}
}

// noteRejection records that a call to the scheduler failed because the lease had ended, if
// err says so. A failure that follows is no result, and must not replace the lost attempt.
func (x *Execution) noteRejection(err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.rejected = x.rejected || errors.Is(err, ErrLeaseLost)
}

func (x *Execution) wasRejected() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.rejected
}

// classify returns an attempt's outcome, or 0 if its lease was lost. err is the
// handler's error, and verdict is the cancellation cause of its context. delay is
// the wait, in ns, that the handler requested with Snooze or RetryAfter.
func classify(err, verdict error) (outcome store.Outcome, delay int64) {
	switch {
	case rank(verdict) == rank(ErrLeaseLost):
		return 0, 0
	case rank(verdict) == rank(ErrCanceled):
		return store.OutcomeCanceled, 0
	case err == nil:
		return store.OutcomeSucceeded, 0
	}

	if snooze, ok := errors.AsType[*snoozeError](err); ok {
		return store.OutcomeSnoozed, int64(snooze.delay)
	}
	if errors.Is(err, ErrPanic) {
		return store.OutcomeFailed, 0
	}

	// A permanent error overrides cancellation, unless it merely wraps the context's error.
	_, permanent := errors.AsType[*permanentError](err)
	ended := verdict != nil && (wrapsCause(err, verdict) || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded))
	switch {
	case permanent && !ended && !isMisfit(err):
		return store.OutcomePermanent, 0
	case errors.Is(verdict, ErrTimeout):
		return store.OutcomeFailed, 0
	case verdict != nil: // ErrPreempted, ErrShutdown
		return store.OutcomeInterrupted, 0
	case isMisfit(err):
		return store.OutcomeMisfit, 0
	}

	if _, ok := errors.AsType[*undecodableInputError](err); ok {
		return store.OutcomeUnreadable, 0
	}
	if retry, ok := errors.AsType[*retryAfterError](err); ok {
		return store.OutcomeRetryAfter, int64(retry.delay)
	}
	return store.OutcomeFailed, 0
}

// wrapsCause reports whether a handler's error comes from the cancellation of its
// context. err is the handler's error, and verdict is the context's cancellation cause.
// The result is true if err wraps verdict, or if both errors wrap [ErrTimeout].
func wrapsCause(err, verdict error) bool {
	return errors.Is(err, verdict) || errors.Is(verdict, ErrTimeout) && errors.Is(err, ErrTimeout)
}

// errorText returns the truncated message to record for err.
func (x *Execution) errorText(err, verdict error, outcome store.Outcome) string {
	text := fmt.Sprint(err) // unlike err.Error, it survives a method that panics

	reason := outcome == store.OutcomeInterrupted || outcome == store.OutcomeFailed && errors.Is(verdict, ErrTimeout)
	if reason && !wrapsCause(err, verdict) {
		text = verdict.Error() + ": " + text
	}

	return cutText(text, x.pool.cfg.MaxError)
}

// CutError truncates an error message to the default limit and makes it valid
// UTF-8, as a [Pool] does.
func CutError(text string) string { return cutText(text, defaultMaxError) }

// cutText returns text as valid UTF-8 of at most limit bytes, marking any
// truncation. The result does not retain a longer input.
func cutText(text string, limit int) string {
	size := len(text)
	if size > limit {
		mark := fmt.Sprintf("… [cut: %d bytes in all]", size)
		end := limit - len(mark)
		for end > 0 && !utf8.RuneStart(text[end]) {
			end--
		}
		return strings.ToValidUTF8(text[:end], "?") + mark
	}
	return strings.Clone(strings.ToValidUTF8(text, "?")) // the handler may reuse its memory
}

func (p *Pool) logFinished(x *Execution, rep *store.Report, took time.Duration) {
	if !p.cfg.Logger.Enabled(p.base, slog.LevelDebug) {
		return
	}

	outcome := rep.Outcome.String()
	if rep.Outcome == 0 {
		outcome = "lease_lost"
	}
	x.PoolLogger().LogAttrs(p.base, slog.LevelDebug, "attempt finished", slog.String(keyOutcome, outcome),
		slog.Duration(keyTook, took), slog.Bool(keyPanicked, rep.Panicked))
}
