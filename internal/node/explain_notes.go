package node

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// explainDue sets g.Reason to why a pending run is not due yet, such as a retry backoff.
func (r *RunService) explainDue(g *dispatch.RunStartCheckResult, run *store.Run) {
	wall, elapsed := r.replica.LeaderNow()
	q := run.Quarantine()
	pauseLeft := q.At + q.Pause - elapsed

	switch {
	case q.Suspect && q.Fence == 0 && pauseLeft > 0:
		g.Name = "crash_hold"
		g.Reason = fmt.Sprintf(message.RunQuarantined, time.Unix(0, wall+pauseLeft).UTC().Format(time.RFC3339))
	case run.UnreadableTo() != 0: // this does not use up an attempt
		g.Reason = fmt.Sprintf(message.AwaitingCompatibleCode, displayError(run))
	case awaitsRetryAfter(run):
		g.Reason, g.RetryAfter = fmt.Sprintf(message.AwaitingRetry, displayError(run))+r.retryAfterNote(run), true
	case run.Failures+run.Crashes > 0:
		g.Reason = fmt.Sprintf(message.AwaitingRetry, displayError(run))
	case run.Debouncing():
		explainDebounce(g, run, wall-elapsed)
	case run.More != nil && run.More.Rescheduled > run.Started:
		g.Reason = fmt.Sprintf(message.Rescheduled, time.Unix(0, run.More.Rescheduled).UTC().Format(time.RFC3339))
	case run.More != nil && run.More.ServerWait != nil && run.Attempt == 0:
		g.Reason, g.RetryAfter = message.InheritedDelay, true
	}
}

// awaitsRetryAfter reports whether the due time of a pending run is the one that its last
// attempt asked for.
func awaitsRetryAfter(run *store.Run) bool {
	if run.State != store.Scheduled || !run.Asked || run.Clock != store.Elapsed || run.More == nil || len(run.More.Attempts) == 0 {
		return false
	}
	last := &run.More.Attempts[len(run.More.Attempts)-1]
	return last.Outcome == store.OutcomeRetryAfter && last.Fence == run.Fence && run.More.Rescheduled < last.Finished
}

// retryAfterNote returns text to append to the explanation of a run, if it [awaitsRetryAfter].
func (r *RunService) retryAfterNote(run *store.Run) string {
	wall, elapsed := r.replica.LeaderNow()
	if run == nil || !awaitsRetryAfter(run) || run.Due <= elapsed {
		return ""
	}
	waited := wall - run.More.Attempts[len(run.More.Attempts)-1].Finished
	delay := time.Duration(run.Due - elapsed + waited).Round(time.Millisecond)
	if delay >= time.Second { // the clocks of the worker and the leader differ a little
		delay = delay.Round(time.Second)
	}

	note := fmt.Sprintf("; "+message.AskedForDelay, delay)
	if limit := time.Duration(run.Spec.Retry.Max); delay > limit {
		note += fmt.Sprintf("; "+message.BeyondMaxBackoff, limit)
	}
	return note
}

// explainDebounce turns the closed gate "due" of a debounced run into "debounce". toWall
// converts elapsed time to wall time.
func explainDebounce(g *dispatch.RunStartCheckResult, run *store.Run, toWall int64) {
	d := run.More.Debounce
	effect := message.DebounceMovable
	switch {
	case d.MaxDelay > 0:
		effect = fmt.Sprintf(message.DebounceCapped, time.Duration(d.Delay), time.Duration(d.MaxDelay))
		since := d.Since
		if run.Clock == store.Wall {
			since += toWall
		}
		g.Latest = max(g.Until, since+min(d.MaxDelay, store.Never-max(since, 0)))
	case d.Delay > 0:
		effect = fmt.Sprintf(message.DebounceEndless, time.Duration(d.Delay))
	}
	g.Name, g.Provisional = "debounce", true
	g.Reason = fmt.Sprintf(message.Debouncing, d.Key, d.Calls) + "; " + effect
}

// optionNotes returns text to append to the explanation of a run's state, if the run
// executes at most once or holds a key that is unique within its tenant.
func optionNotes(run *store.Run) (notes string) {
	if run.Spec.AtMostOnce && run.OutcomeUnknown() && displayError(run) != message.RunOutcomeUnknown { // do not say it twice
		return "; " + message.RunOutcomeUnknown
	}
	if run.State.Final() {
		return ""
	}
	if run.Spec.UniquePerTenant && run.More != nil && run.More.Unique != "" {
		notes += fmt.Sprintf("; "+message.HoldsTenantKey, run.More.Unique)
	}
	if run.Spec.AtMostOnce {
		notes += "; " + message.RunsAtMostOnce
	}
	return notes
}

// signalNotes returns remarks to append to the explanation of a run's state. They name
// a signal that was never read and a signal that could not be decoded, if any. If the
// run is a workflow that continued as a new run, they also name that new run.
func signalNotes(run *store.Run) (notes string) {
	w := run.Waits()
	if !w.ContinuedAs.IsZero() {
		notes += fmt.Sprintf("; "+message.RunContinued, w.ContinuedAs)
	}
	if st := run.Steps(); st != nil && len(st.Signals) > 0 && run.State.Final() && !run.IsSignalWait() {
		notes += "; " + describeSignal(message.SignalNeverRead, message.UpdateNeverRead, nameOfSignal(&st.Signals[0]))
	}
	if n := len(w.Rejected); n > 0 {
		notes += "; " + describeSignal(message.SignalSetAside, message.UpdateSetAside, nameOfSignal(&w.Rejected[n-1]))
	}
	return notes
}

// A signalName identifies a type of signal or update, which may share a name.
type signalName struct {
	name   string
	update bool
}

func nameOfSignal(s *store.Signal) signalName { return signalName{s.Name, s.Request != 0} }
func nameOfWait(r *store.Run) signalName      { return signalName{r.Spec.Task, r.Step.IsUpdateWait()} }

// describeSignal formats a message about a signal or an update.
func describeSignal(signalFormat, updateFormat string, signal signalName) string {
	if signal.update {
		return fmt.Sprintf(updateFormat, signal.name)
	}
	return fmt.Sprintf(signalFormat, signal.name)
}

// explainFailurePause explains e.Run, which is paused on failure.
func (r *RunService) explainFailurePause(e *RunStateExplanation) {
	reason := fmt.Sprintf(message.PausedOnFailure, displayError(e.Run)) + "; "
	if e.Run.Steps().Paused {
		e.setBlocked("paused_on_failure", reason+message.PauseExtended)
		return
	}
	e.setBlocked("paused_on_failure", reason+fmt.Sprintf(message.PausedUntil, r.cleanupTime(e.Run)))
	e.Gates[0].Until = e.Run.CleanupDue()
}

// cleanupTime formats the time at which run, which is paused on failure, is to start
// its cleanup.
func (r *RunService) cleanupTime(run *store.Run) string {
	wall, elapsed := r.replica.Now()
	return time.Unix(0, wall).Add(time.Duration(run.CleanupDue() - elapsed)).Round(time.Second).UTC().Format(time.RFC3339)
}

// pausedChildNote returns text to append to the explanation of a workflow's state, if
// one of its descendants is paused on failure.
func (r *RunService) pausedChildNote(run *store.Run) string {
	if run.Steps() == nil || run.State.Final() {
		return ""
	}
	for _, child := range r.PausedIn(run.ID) {
		if child.ID != run.ID {
			return fmt.Sprintf("; "+message.ChildPausedOnFailure, child.Step.Name, child.ID)
		}
	}
	return ""
}
