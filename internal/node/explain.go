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
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// An Explanation says why a run is where it is.
type Explanation struct {
	Run     *store.Run
	Handler worker.Running // how far it is, if it runs and its node answers
	Reason  string         // a sentence

	// Gates are what a waiting run has to pass before it starts, in order. The first one that is closed holds it.
	Gates []dispatch.Gate
	Ahead int // how many runs of its queue come before it, as [dispatch.Dispatcher.Ahead] counts them

	Question store.RunID // the step that waits for a signal; zero if nobody has to answer
}

// hold makes a closed gate the reason, and the only one that is known.
func (e *Explanation) hold(name, reason string) {
	e.Reason, e.Gates = reason, []dispatch.Gate{{Name: name, Reason: reason}}
}

// Explain says why a run has not started, how far it is, or how it ended. For a waiting run the leader is asked, whose gates
// decide when it starts. Errors: [store.ErrNotFound]; [cluster.ErrNotLeader] if no leader answers before ctx ends.
func (r *Runs) Explain(ctx context.Context, id store.RunID) (*Explanation, error) {
	run, err := r.Get(ctx, id)
	if err != nil {
		return nil, err
	}

	e := &Explanation{Run: run, Question: r.question(run)}
	switch phase := run.Phase(r.replica.Now()); {
	case phase.Final():
		e.Reason = finalWords[phase]
		switch text := displayError(run); {
		case text == "":
		case phase == store.Succeeded: // but a step that came last has not
			e.Reason += "; " + text
		case phase == store.Failed:
			e.Reason += ": " + text
		case phase == store.Expired && run.Step != nil && run.Step.Kind == store.StepSignal:
			e.Reason = text
		case phase == store.Canceled, phase == store.Skipped: // the text begins with the same word
			e.Reason += strings.TrimPrefix(text, phase.String())
		}
	case run.State == store.Scheduled && r.pauseReason(run) != "":
		e.hold("paused", r.pauseReason(run))
	case waitsForSteps(run):
		e.hold("needs", r.needsReason(run)+r.unaskedReason(run))
		e.Gates[0].Until = r.waitsUntil(run)
	case phase == store.Running:
		e.Handler, _ = r.Handler(ctx, run)
		gate, waits := r.waitingReason(id)
		e.Reason = runningReason(run, &e.Handler) + r.stepsReason(run) + r.unaskedReason(run) + waits
		if r.pauseReason(run) != "" {
			e.Reason += "; " + message.RunPausedWhileRunning
		}
		if gate != "" {
			e.Gates = []dispatch.Gate{{Name: gate, Reason: strings.TrimPrefix(waits, "; ")}}
		}
	case phase == store.Assigned:
		e.hold("due", message.RunAssigned)
		e.Gates[0].Until = run.Due
	default:
		err = r.explainWaiting(ctx, e)
	}
	e.Reason += signalNotes(run)
	return e, err
}

// explainWaiting says what a run waits for that no worker has.
func (r *Runs) explainWaiting(ctx context.Context, e *Explanation) error {
	run := e.Run
	if why := r.turnReason(run); why != "" {
		e.hold("overlap", why)
		return nil
	}
	all, ahead, err := r.peers.gates(ctx, run)
	if err != nil {
		return err
	}

	e.Gates, e.Ahead = slices.Clone(all), ahead
	for i := range e.Gates {
		if g := &e.Gates[i]; g.Name == "due" && !g.Open && (run.Failures+run.Crashes > 0 || run.UnreadableTo() != 0) {
			format := message.AwaitingRetry
			if run.UnreadableTo() != 0 { // no attempt is spent
				format = message.AwaitingCompatibleCode
			}
			g.Reason = fmt.Sprintf(format, displayError(run))
		}
	}
	closed := slices.IndexFunc(e.Gates, func(g dispatch.Gate) bool { return !g.Open })
	switch {
	case closed >= 0:
		e.Reason = e.Gates[closed].Reason
	case len(all) > 0:
		e.Reason = message.RunAboutToStart
	default: // it does not wait any more
		e.Reason = message.RunChangingState
	}
	return nil
}

// pauseReason says which run was paused that keeps another one from starting; "" if none does.
func (r *Runs) pauseReason(run *store.Run) (why string) {
	r.replica.View(func(st *store.State) {
		switch by := st.PausedBy(run); {
		case by == nil:
		case by.ID == run.ID:
			why = message.RunPaused
		default:
			why = fmt.Sprintf(message.ParentPaused, by.ID)
		}
	})
	return why
}

// stepsReason says how many steps have ended of a run whose handler runs, "" if none is open.
func (r *Runs) stepsReason(run *store.Run) string {
	if run.Steps() == nil {
		return ""
	}
	var first *store.Run
	var more, late int
	r.replica.View(func(st *store.State) { first, more = st.OpenSteps(run); late = st.LateSteps(run.ID) })
	if first == nil || first.Step.When != store.StepNow {
		return ""
	}
	if run.More.Revived > 0 { // the steps of earlier tries count too, and nobody knows how many were asked for again
		return "; " + fmt.Sprintf(message.FinishesAfter, stepsFrom(first, more-late))
	}
	all, open := int(run.Steps().Added)-late, more+1-late
	return fmt.Sprintf("; "+message.StepsProgress, all-open, all, first.Step.Name) + againReason(first)
}

// againReason says after which error a live step is tried again; "" if no attempt at it has failed.
func againReason(step *store.Run) string {
	if step.Failures+step.Crashes == 0 || step.Becomes().Final() {
		return ""
	}
	all := step.More.Attempts
	for len(all) > 1 && all[len(all)-1].Outcome == store.OutcomeInterrupted { // nothing was wrong with the step then
		all = all[:len(all)-1]
	}
	last := &all[len(all)-1]
	return fmt.Sprintf("; "+message.StepRetrying, step.Step.Name, last.Number, FirstLine(last.Error))
}

// waitsForSteps reports whether a run waits for steps, or is itself a step that is due at no time. Another run that is due at no time waits for its
// turn in its schedule, also if it has had steps, messages or a pause.
func waitsForSteps(run *store.Run) bool {
	st := run.Steps()
	return run.Due == store.Never && (run.Step != nil || st != nil && (st.Ending != 0 || len(st.Awaits) > 0))
}

// needsReason says for which steps, or for what else, a run waits of which waitsForSteps is true.
func (r *Runs) needsReason(run *store.Run) string {
	var first *store.Run
	var more int
	r.replica.View(func(st *store.State) { first, more = st.OpenSteps(run) })
	which := stepsFrom(first, more)

	steps := run.Steps()
	switch {
	case steps != nil && steps.Ending != 0 && len(steps.Revoked) > 0 && first != nil && first.Step.When != store.StepNow:
		return fmt.Sprintf(message.CleanupWaitsForHandler, steps.Revoked[0].Run)
	case steps != nil && steps.Ending == store.Succeeded:
		return fmt.Sprintf(message.HandlerReturned, which)
	case steps != nil && steps.Ending != 0:
		why := finalWords[steps.Ending]
		if steps.Ending == store.Failed {
			why += ": " + displayError(run)
		} else if steps.Ending == store.Canceled {
			why += strings.TrimPrefix(displayError(run), steps.Ending.String())
		}
		if first != nil && first.Step.When == store.StepUndo {
			return why + "; " + fmt.Sprintf(message.Compensating, which)
		}
		return why + "; " + fmt.Sprintf(message.FinishesAfter, which)
	case steps != nil && len(steps.Awaits) > 0:
		return fmt.Sprintf(message.WaitingFor, which)
	case run.Step.Kind == store.StepSignal && first == nil:
		return fmt.Sprintf(message.WaitingForSignal, run.Spec.Task)
	case run.Answer() != nil:
		return fmt.Sprintf(message.SignalReceived, cmp.Or(run.Answer().By, "somebody"), which)
	case run.Step.Kind == store.StepSleep:
		return message.Sleeping
	case run.Step.When != store.StepNow:
		return message.StepDeferred
	}
	return fmt.Sprintf(message.DependsOn, which)
}

// stepsFrom names the first of some live steps, if it is known, and says how many more there are.
func stepsFrom(first *store.Run, more int) string {
	which, again := message.OtherSteps, ""
	if first != nil {
		which, again = fmt.Sprintf(message.NamedStep, first.Step.Name), againReason(first)
		if first.Step.Kind == store.StepSignal {
			which = fmt.Sprintf(message.NamedSignal, first.Spec.Task)
		}
	}
	if more > 0 {
		which = fmt.Sprintf(message.AndMore, which, more)
	}
	return which + again
}

// waitsUntil returns when the signal or the sleep ends for which a run waits, or that it is, ns elapsed; 0 if there is no such time.
func (r *Runs) waitsUntil(run *store.Run) int64 {
	if steps := run.Steps(); steps != nil && len(steps.Awaits) == 1 {
		run = r.inMemory(steps.Awaits[0])
	}
	if run == nil || run.Step == nil || run.Step.Kind == store.StepTask || run.More == nil {
		return 0
	}
	return run.More.ExpireAt
}

// unaskedReason names a message that has come to a run, or to the run of a step that waits for one, and that nobody has asked for: its
// name may be misspelled. It is "" if there is none.
func (r *Runs) unaskedReason(run *store.Run) string {
	if run.Step != nil && run.Step.Kind == store.StepSignal {
		run = r.inMemory(run.Step.Parent)
	}
	if run == nil || run.Steps() == nil || len(run.Steps().Signals) == 0 {
		return ""
	}

	asked := make(map[string]bool) // by steps that need others before
	for step := range r.liveSteps(run.ID) {
		asked[step.Spec.Task] = asked[step.Spec.Task] || step.Step.Kind == store.StepSignal
	}
	for _, signal := range run.Steps().Signals {
		if !asked[signal.Name] {
			return fmt.Sprintf("; "+message.UnreadSignal, signal.Name)
		}
	}
	return ""
}

// question returns the first step of a run that waits for a signal which nobody has sent, or the run itself if it is such a step.
func (r *Runs) question(run *store.Run) store.RunID {
	open := func(step *store.Run) bool {
		return step.Step.Kind == store.StepSignal && !step.State.Final() && step.Answer() == nil
	}
	if run.Step != nil && open(run) {
		return run.ID
	}

	asks := false
	r.replica.View(func(st *store.State) { asks = st.Asks(run.ID) })
	if !asks { // it may have a million steps
		return store.RunID{}
	}
	for step := range r.liveSteps(run.ID) {
		if open(step) {
			return step.ID
		}
	}
	return store.RunID{}
}

// turnReason says for which run of its schedule a run waits; "" if it does not wait for its turn.
func (r *Runs) turnReason(run *store.Run) (why string) {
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
			why = message.NextInSchedule
		case waits:
			why = fmt.Sprintf(message.BehindScheduleRun, before)
		}
	})
	return why
}

// waitingReason says what a leased run waits for, "" if it works.
func (r *Runs) waitingReason(id store.RunID) (gate, reason string) {
	r.replica.View(func(st *store.State) {
		run := st.LiveRun(id)
		if run == nil {
			return
		}
		switch q := st.Queue(run.Spec.Queue); run.Place {
		case store.PlaceYielded:
			if counted(st, run) {
				reason = fmt.Sprintf("; "+message.PermitReleased, q.Name)
			}
		case store.PlaceResuming:
			gate, reason = goesOn(st, run, &q)
		case store.PlaceHeld:
		}
	})
	return gate, reason
}

// goesOn says what keeps a handler that has waited, and wants to go on.
func goesOn(st *store.State, run *store.Run, q *store.QueueStats) (gate, reason string) {
	t := st.Queue(store.TenantQueue(run.Spec.Tenant))
	most := st.Bounds(t.Name).Limit
	switch {
	case q.Limit > 0 && q.Leased-q.Yielded >= int(q.Limit):
		return "queue_limit", fmt.Sprintf("; "+message.ResumeAwaitsQueue,
			q.Name, q.Limit, q.Leased-q.Yielded)
	case most > 0 && t.Leased-t.Yielded >= int(most):
		return "tenant_limit", fmt.Sprintf("; "+message.ResumeAwaitsTenant,
			run.Spec.Tenant, most, t.Leased-t.Yielded)
	case run.Key != "":
		return "key_limit", fmt.Sprintf("; "+message.ResumeAwaitsKey, run.Key, q.Name)
	}
	return "", "; " + message.AboutToResume
}

// runningReason says how far a run is that a worker has and that is due. The handler is zero if its node has not answered.
func runningReason(run *store.Run, h *worker.Running) string {
	text := fmt.Sprintf(message.AttemptRunning, run.Attempt)
	if !h.Since.IsZero() { // a worker elsewhere says only how far it is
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

// finalWords say what became of a run.
var finalWords = map[store.RunState]string{
	store.Succeeded: message.RunSucceeded, store.Failed: message.RunFailed, store.Canceled: message.RunCanceled,
	store.Expired: message.RunExpired, store.Skipped: message.RunSkipped,
}

// displayError returns the first line of a run's last error, worded for display.
func displayError(run *store.Run) string { return message.Display(FirstLine(errorOf(run))) }

// errorOf returns the text of a run's last error, "" if it has none.
func errorOf(run *store.Run) string {
	if run.More == nil {
		return ""
	}
	return run.More.Error
}

// FirstLine returns a text up to its first line break: of a panic, what it said without the stack.
func FirstLine(text string) string {
	first, _, _ := strings.Cut(text, "\n")
	return first
}
