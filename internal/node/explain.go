package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/message"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A RunStateExplanation describes why a run is in its current state.
type RunStateExplanation struct {
	Run     *store.Run
	Handler worker.Running // progress, if it is running and its node responded
	Reason  string

	SiteAttempt sitestatus.Attempt // set if a site is retrying it, or cannot start it

	// Gates are the conditions for a pending run to start, in order. The first
	// that is not met (not Open) blocks it.
	Gates []dispatch.RunStartCheckResult
	Ahead int // runs ahead of it in its queue; see [dispatch.Dispatcher.Ahead]

	SignalWait store.RunID // the step waiting for a signal, if any
}

func (e *RunStateExplanation) setBlocked(name, reason string) {
	e.Reason, e.Gates = reason, []dispatch.RunStartCheckResult{{Name: name, Reason: reason}}
}

var genericGateReasons = map[string]string{
	"breaker": message.RedactedBreaker, "queue_limit": message.RedactedQueueLimit, "tenant_limit": message.RedactedTenantLimit,
	"worker": message.RedactedWorkersBusy, "queue_active": message.RedactedMaxActive, "tenant_resources": message.RedactedTenantQuota,
	"crash_hold": message.RedactedIsolation, "isolation": message.RedactedIsolation,
}

// GenericGateReason returns a reason for a closed gate whose own could reveal other tenants'
// runs. It returns "" for other gates.
func GenericGateReason(gate string) string { return genericGateReasons[gate] }

// Explain reports why a run has not started, its progress, or how it finished. For
// a pending run it queries the leader.
//
// Errors: [store.ErrNotFound]; [cluster.ErrNotLeader] if no leader responds before
// ctx is done.
func (r *RunService) Explain(ctx context.Context, id store.RunID) (*RunStateExplanation, error) {
	run, err := r.Resolve(ctx, id)
	if err != nil {
		return nil, err
	}

	e := &RunStateExplanation{Run: run, SignalWait: r.openSignalWait(run)}
	switch phase := run.Phase(r.replica.Now()); {
	case phase.Final():
		e.Reason = finalMessages[phase]
		switch text := displayError(run); {
		case text == "":
		case phase == store.Succeeded: // a cleanup step failed
			e.Reason += "; " + text
		case phase == store.Failed:
			e.Reason += ": " + text
		case phase == store.Expired && run.Step != nil && run.Step.Kind == store.StepSignal:
			e.Reason = text
		case phase == store.Canceled, phase == store.Skipped: // the text starts with the state's name
			e.Reason += strings.TrimPrefix(text, phase.String())
		}
	case run.FailurePause() != nil:
		r.explainFailurePause(e)
	case run.State == store.Scheduled && r.pauseReason(run) != "":
		e.setBlocked("paused", r.pauseReason(run))
	case !run.DebouncedBehind().IsZero():
		e.setBlocked("debounce", fmt.Sprintf(message.DebouncedBehind, run.DebouncedBehind()))
		e.Gates[0].By = run.DebouncedBehind()
	case waitsForSteps(run):
		r.explainWait(e)
	case run.AtSite():
		e.SiteAttempt = r.sites.AttemptLookup(ctx)(run)
		e.Reason = r.siteReason(ctx, run) + siteAttemptNote(e.SiteAttempt)
	case phase == store.Running:
		e.Handler, _ = r.Progress(ctx, run)
		gate, waits := r.yieldReason(id)
		e.Reason = runningReason(run, &e.Handler) + r.stepsReason(run) + r.unreadSignalReason(run) + waits
		if r.pauseReason(run) != "" {
			e.Reason += "; " + message.RunPausedWhileRunning
		}
		if gate != "" {
			e.Gates = []dispatch.RunStartCheckResult{{Name: gate, Reason: strings.TrimPrefix(waits, "; ")}}
		}
	case phase == store.Assigned:
		e.setBlocked("due", message.RunAssigned)
		e.Gates[0].Until = run.Due
	default:
		err = r.explainPending(ctx, e)
	}
	e.Reason += r.silentWorkerNote(ctx, run) + lateResultNote(run)
	e.Reason += r.pausedChildNote(run) + r.unreceivedNote(run) + signalNotes(run) + optionNotes(run) + r.restartNote(run) + r.trouble.notes(run)
	if reason := moveReason(run); reason != "" {
		e.Reason += "; " + reason
	}
	if o := r.OutdatedOptions(ctx, run, e.closedGate()); o != nil {
		e.Reason += "; " + o.ForRun()
	}
	return e, err
}

// closedGate returns the name of the first condition that is not met, or "".
func (e *RunStateExplanation) closedGate() string {
	if i := slices.IndexFunc(e.Gates, func(g dispatch.RunStartCheckResult) bool { return !g.Open }); i >= 0 {
		return e.Gates[i].Name
	}
	return ""
}

func (r *RunService) explainWait(e *RunStateExplanation) {
	reason, deadline := r.dependencyReason(e.Run)+r.unreadSignalReason(e.Run), r.waitDeadline(e.Run)
	_, elapsed := r.replica.Raft().Now()
	if overdue := deadline != 0 && deadline <= elapsed; overdue && r.replica.Meta().Leap != nil {
		reason += "; " + message.WaitAwaitsClock
	}
	e.setBlocked("needs", reason)
	e.Gates[0].Until = deadline
}

func (r *RunService) explainPending(ctx context.Context, e *RunStateExplanation) error {
	run := e.Run
	if r.explainStoppingOverlap(e) {
		return nil
	}
	if reason := r.overlapReason(run); reason != "" {
		e.setBlocked("overlap", reason)
		return nil
	}
	if r.explainOrder(e) {
		return nil
	}
	all, ahead, err := r.peers.startConditions(ctx, run)
	if err != nil {
		return err
	}

	e.Gates, e.Ahead = slices.Clone(all), ahead
	for i := range e.Gates {
		switch g := &e.Gates[i]; {
		case g.Open:
		case g.Name == "due":
			r.explainDue(g, run)
		case g.Name == "handler", g.Name == "labels":
			g.Reason = cmp.Or(r.silentSitesReason(ctx, run), g.Reason)
		default:
			r.nameStoppingHandler(g, run)
		}
	}
	firstUnmet := slices.IndexFunc(e.Gates, func(g dispatch.RunStartCheckResult) bool { return !g.Open })
	switch {
	case firstUnmet >= 0:
		e.Reason = e.Gates[firstUnmet].Reason
	case len(all) > 0:
		e.Reason = message.RunAboutToStart
	default: // no longer pending
		e.Reason = message.RunChangingState
	}
	return nil
}

// explainOrder reports whether the run waits behind another with the same ordering
// key in an ordered queue, and if so records that in e.
func (r *RunService) explainOrder(e *RunStateExplanation) (blocked bool) {
	r.replica.View(func(st *store.State) {
		run := st.LiveRun(e.Run.ID)
		if blocked = run != nil && st.AwaitsTurn(run); blocked {
			by, ahead := st.OrderedBehind(run)
			e.setBlocked("order", fmt.Sprintf(message.KeyOrdered, run.Key, run.Spec.Queue, by))
			e.Gates[0].By, e.Ahead = by, ahead
		}
	})
	return blocked
}

// pauseReason describes a pause of run or of a parent workflow, or returns "".
func (r *RunService) pauseReason(run *store.Run) (reason string) {
	if sites := run.HeldFor(r.replica.Meta()); sites != nil {
		return fmt.Sprintf(message.RunHeldAfterRestore, listSites(sites))
	}
	r.replica.View(func(st *store.State) {
		switch by := st.PausedBy(run); {
		case by == nil:
		case by.ID == run.ID:
			reason = message.RunPaused
		case by.FailurePause() != nil:
			reason = fmt.Sprintf(message.ParentPausedOnFailure, by.ID)
		default:
			reason = fmt.Sprintf(message.ParentPaused, by.ID)
		}
	})
	return reason
}

// stepsReason describes a running workflow's progress, or returns "" if all steps
// have finished.
func (r *RunService) stepsReason(run *store.Run) string {
	if run.Steps() == nil {
		return ""
	}
	var first *store.Run
	var more, cleanupSteps int
	r.replica.View(func(st *store.State) { first, more = st.OpenSteps(run); cleanupSteps = st.LateSteps(run.ID) })
	first = r.withAttempts(first)
	if first == nil || first.Step.When != store.StepNow {
		return ""
	}
	if run.More.Revived > 0 { // the total includes steps from before the retry, so omit it
		return "; " + fmt.Sprintf(message.FinishesAfter, describeSteps(first, more-cleanupSteps))
	}
	all, open := int(run.Steps().Added)-cleanupSteps, more+1-cleanupSteps
	return fmt.Sprintf("; "+message.StepsProgress, all-open, all, first.Step.Name) + retryReason(first) + r.retryAfterNote(first)
}

// withAttempts returns step, which may be nil, with its attempt history if that is readable.
func (r *RunService) withAttempts(step *store.Run) *store.Run {
	if loaded, err := r.Load(step); err == nil {
		return loaded
	}
	return step
}

// retryReason describes the last error of a workflow step that is being retried, or
// returns "".
func retryReason(step *store.Run) string {
	if step.Failures+step.Crashes == 0 || step.Becomes().Final() || step.FailurePause() != nil {
		return ""
	}
	all := step.More.Attempts
	for len(all) > 1 && all[len(all)-1].Outcome == store.OutcomeInterrupted { // not a failure of the step
		all = all[:len(all)-1]
	}
	last := &all[len(all)-1]
	return fmt.Sprintf("; "+message.StepRetrying, step.Step.Name, last.Number, nodeerr.FirstLine(last.Error))
}

// waitsForSteps reports whether run is a workflow that awaits its steps, or a step that
// cannot start yet. Such runs have no due time. A run queued behind an earlier run of its
// schedule has no due time either, so checking run.Due alone is not enough.
func waitsForSteps(run *store.Run) bool {
	st := run.Steps()
	return run.Due == store.Never && (run.Step != nil || st != nil && (st.Ending != 0 || len(st.Awaits) > 0))
}

// dependencyReason describes the steps, signal or timer that a workflow or step is
// waiting for.
func (r *RunService) dependencyReason(run *store.Run) string {
	var first *store.Run
	var more int
	r.replica.View(func(st *store.State) { first, more = st.OpenSteps(run) })
	first = r.withAttempts(first)
	description := describeSteps(first, more) + r.retryAfterNote(first)

	steps := run.Steps()
	switch {
	case steps != nil && steps.Ending != 0 && len(steps.Revoked) > 0 && (first == nil || first.Step.When != store.StepNow):
		return fmt.Sprintf(message.CleanupWaitsForHandler, steps.Revoked[0].Run)
	case steps != nil && steps.Ending == store.Succeeded:
		return fmt.Sprintf(message.HandlerReturned, description)
	case steps != nil && steps.Ending != 0:
		reason := finalMessages[steps.Ending]
		if steps.Ending == store.Failed {
			reason += ": " + displayError(run)
		} else if steps.Ending == store.Canceled {
			reason += strings.TrimPrefix(displayError(run), steps.Ending.String())
		}
		if first != nil && first.Step.When == store.StepUndo {
			return reason + "; " + fmt.Sprintf(message.Compensating, description)
		}
		return reason + "; " + fmt.Sprintf(message.FinishesAfter, description)
	case steps != nil && len(steps.Awaits) > 0:
		return fmt.Sprintf(message.WaitingFor, description)
	case run.Step.Kind == store.StepSignal && first == nil:
		return describeSignal(message.WaitingForSignal, message.WaitingForUpdate, nameOfWait(run))
	case run.Answer() != nil:
		return fmt.Sprintf(message.SignalReceived, cmp.Or(run.Answer().By, "an unnamed sender"), description)
	case run.Step.Kind == store.StepSleep:
		return message.Sleeping
	case run.Step.More != nil && run.Step.More.Held && first == nil:
		return message.StepHeld
	case run.Step.Watch() != nil:
		return fmt.Sprintf(message.WaitingFor, describeSteps(run, 0))
	case run.Step.When != store.StepNow:
		return message.StepDeferred
	}
	return fmt.Sprintf(message.DependsOn, description)
}

// describeSteps returns the name of one workflow step, if given, and a count of the rest.
func describeSteps(first *store.Run, more int) string {
	description, retryNote := message.OtherSteps, ""
	if first != nil {
		description, retryNote = fmt.Sprintf(message.NamedStep, first.Step.Name), retryReason(first)
		if first.Step.Kind == store.StepSignal {
			description = describeSignal(message.NamedSignal, message.NamedUpdate, nameOfWait(first))
		} else if w := first.Step.Watch(); w != nil {
			description = fmt.Sprintf(message.NamedIndependentRun, w.Run)
		}
	}
	if more > 0 {
		description = fmt.Sprintf(message.AndMore, description, more)
	}
	return description + retryNote
}

// waitDeadline returns when a run's sleep or signal wait expires, in ns on the
// cluster's monotonic clock, or 0 if there is no such deadline.
func (r *RunService) waitDeadline(run *store.Run) int64 {
	if steps := run.Steps(); steps != nil && len(steps.Awaits) == 1 {
		run = r.InMemory(steps.Awaits[0])
	}
	if run == nil || run.Step == nil || run.Step.Kind == store.StepTask || run.More == nil {
		return 0
	}
	return run.More.ExpireAt
}

// unreadSignalReason names a received signal that no workflow step waits for, which
// may be misspelled, or returns "".
func (r *RunService) unreadSignalReason(run *store.Run) string {
	if run.Step != nil && run.Step.Kind == store.StepSignal {
		run = r.InMemory(run.Step.Parent)
	}
	if run == nil || run.Steps() == nil || len(run.Steps().Signals) == 0 {
		return ""
	}

	awaited := make(map[signalName]bool) // includes waits still blocked by dependencies
	for step := range r.LiveSteps(run.ID) {
		if step.IsSignalWait() {
			awaited[nameOfWait(step)] = true
		}
	}
	for _, signal := range run.Steps().Signals {
		if name := nameOfSignal(&signal); !awaited[name] {
			return "; " + describeSignal(message.UnreadSignal, message.UnreadUpdate, name)
		}
	}
	return ""
}

// openSignalWait returns the ID of the first step that is waiting for a signal, or zero.
// It checks the given run first, and then that run's steps.
func (r *RunService) openSignalWait(run *store.Run) store.RunID {
	open := func(step *store.Run) bool {
		return step.Step.Kind == store.StepSignal && !step.Step.IsUpdateWait() && !step.State.Final() && step.Answer() == nil
	}
	if run.Step != nil && open(run) {
		return run.ID
	}

	awaitsSignal := false
	r.replica.View(func(st *store.State) { awaitsSignal = st.Asks(run.ID) })
	if !awaitsSignal { // avoid scanning a large workflow
		return store.RunID{}
	}
	for step := range r.LiveSteps(run.ID) {
		if open(step) {
			return step.ID
		}
	}
	return store.RunID{}
}

// overlapReason names the run of the same schedule that run is queued behind, or
// returns "".
func (r *RunService) overlapReason(run *store.Run) (reason string) {
	if run.More == nil || run.Due != store.Never {
		return ""
	}
	r.replica.View(func(st *store.State) {
		sc := st.Schedule(run.More.Schedule)
		if sc == nil {
			return
		}
		switch before, waits := sc.WaitsFor(run.ID); {
		case waits && before == run.ID:
			reason = message.NextInSchedule
		case waits:
			reason = fmt.Sprintf(message.BehindScheduleRun, before)
		}
	})
	return reason
}

// yieldReason explains why a running handler is idle, if it gave up its concurrency
// permit to wait for another run. Otherwise both results are empty. reason is text to
// append to the run's explanation. gate names the limit, if any, that keeps the handler
// from getting its permit back, such as "queue_limit".
func (r *RunService) yieldReason(id store.RunID) (gate, reason string) {
	r.replica.View(func(st *store.State) {
		run := st.LiveRun(id)
		if run == nil {
			return
		}
		switch q := st.Queue(run.Spec.Queue); run.Place {
		case store.PlaceYielded:
			if isLimited(st, run) {
				reason = fmt.Sprintf("; "+message.PermitReleased, q.Name)
			}
		case store.PlaceResuming:
			gate, reason = resumeReason(st, run, &q)
			reason += stoppingNote(stoppingAt(st, gate, run))
		case store.PlaceHeld:
		}
	})
	return gate, reason
}

// resumeReason explains why a handler that gave up its concurrency permit cannot get it
// back yet. gate names the concurrency limit in the way, such as "queue_limit", or is ""
// if there is none. reason is text to append to the run's explanation.
func resumeReason(st *store.State, run *store.Run, q *store.QueueStats) (gate, reason string) {
	t := st.Queue(store.TenantQueue(run.Spec.Tenant))
	limit := st.Bounds(t.Name).Limit
	inQueue := q.Leased - q.Yielded + len(stoppingAt(st, "queue_limit", run))
	ofTenant := t.Leased - t.Yielded + len(stoppingAt(st, "tenant_limit", run))
	switch {
	case q.Limit > 0 && inQueue >= int(q.Limit):
		return "queue_limit", fmt.Sprintf("; "+message.ResumeAwaitsQueue,
			q.Name, q.Limit, inQueue)
	case limit > 0 && ofTenant >= int(limit):
		return "tenant_limit", fmt.Sprintf("; "+message.ResumeAwaitsTenant,
			run.Spec.Tenant, limit, ofTenant)
	case run.Key != "":
		return "key_limit", fmt.Sprintf("; "+message.ResumeAwaitsKey, run.Key, q.Name)
	}
	return "", "; " + message.AboutToResume
}

// runningReason describes a running attempt and its progress h, which may be zero.
func runningReason(run *store.Run, h *worker.Running) string {
	text := fmt.Sprintf(message.AttemptRunning, run.Attempt)
	if !h.Since.IsZero() { // remote workers report only progress
		text = fmt.Sprintf(message.AttemptRunningSince, run.Attempt, h.Since.UTC().Format(time.RFC3339Nano))
	}
	switch {
	case h.Note != "":
		return fmt.Sprintf(message.WithProgressNote, text, 100*h.Progress, h.Note)
	case h.Progress > 0:
		return fmt.Sprintf(message.WithProgress, text, 100*h.Progress)
	}
	return text
}

var finalMessages = map[store.RunState]string{
	store.Succeeded: message.RunSucceeded, store.Failed: message.RunFailed, store.Canceled: message.RunCanceled,
	store.Expired: message.RunExpired, store.Skipped: message.RunSkipped,
}

func displayError(run *store.Run) string { return message.Display(nodeerr.FirstLine(lastError(run))) }

func lastError(run *store.Run) string {
	if run.More == nil {
		return ""
	}
	return run.More.Error
}
