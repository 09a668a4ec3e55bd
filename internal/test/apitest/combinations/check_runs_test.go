package combinations_test

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

// checkIdentity checks that each run has the options of its call and its caller's tenant.
func (w *world) checkIdentity() {
	for _, x := range w.executions {
		o, v := x.call.opts, x.view
		moved := slices.ContainsFunc(x.run.changesOf(), func(c change) bool { return c.kind == "reschedule" }) || x.run.enqueue == nil && o.has("Debounce") ||
			w.drawn["reschedule"] && w.drawn["ContinueAsNew"] || x.optionsChanged()
		meta, _ := o["meta"].(map[string]string)
		switch {
		case v.Tenant != x.input.Tenant:
			w.violateLocked("identity", "%v belongs to the tenant %q, want %q", x, v.Tenant, x.input.Tenant)
		case v.Task != x.call.task,
			!moved && o.has("queue") && v.Queue != o.text("queue"),
			!moved && x.run.parent == nil && o.has("priority") && v.Priority.String() != o.text("priority"),
			!o.has("Debounce") && o.has("key") && v.Key != o.text("key"):
			w.violateLocked("identity", "%v has the task %s, queue %s, priority %v and key %q", x, v.Task, v.Queue, v.Priority, v.Key)
		}
		wantRetention := defaultRetention
		if o.has("site") && o.has("retain") && w.taskDefaults { // a site keeps a failed copy as long as a successful one
			wantRetention = max(wantRetention, o.duration("retain"))
		}
		if got := v.Options["retain_failed"]; !o.has("retain_failed") && !o.has("Debounce") && w.taskDefaults != (got == wantRetention.String()) {
			w.violateLocked("identity", "%v has retain_failed %v (task defaults: %t)", x, got, w.taskDefaults)
		}
		for key, want := range meta {
			if v.Meta[key] != want {
				w.violateLocked("identity", "%v has the metadata %v, want %v", x, v.Meta, meta)
			}
		}
	}
}

// checkTimes checks when the client's runs started: not before they were due, and not too late.
func (w *world) checkTimes() {
	for _, e := range w.enqueues {
		at := slices.IndexFunc(e.run.executions, func(x *execution) bool { return x.call == e.call })
		if at < 0 || len(e.run.changes) > 0 || w.uncertain {
			continue
		}
		o, first := e.call.opts, e.run.executions[at]
		due := e.from + o.duration("In")
		if o.has("At") && !o.has("In") { // In is applied last
			due = o.duration("At")
		}
		if d, ok := o["Debounce"].(debounce); ok && !w.drawn["DebounceMaxDelay"] {
			due += d.delay
		}
		if first.from < due {
			w.violateLocked("times", "%v was not due until %v", first, due)
		}

		if w.disturbed(span{e.from, first.from}) || o.has("Debounce") || first.batch != nil || first.view.Attempt > 1 {
			continue
		}
		if d := o.duration("expire_after"); d > 0 && first.from > e.to+d+grace {
			w.violateLocked("times", "%v should have expired at %v", first, e.to+d)
		}
		last := e.run.executions[len(e.run.executions)-1]
		if d := o.duration("total_timeout"); d > 0 && last.batch == nil && !w.disturbed(span{e.from, last.to}) && min(last.to, last.stopAt) > max(due, e.to)+d+slack {
			w.violateLocked("times", "%v outlasted its total timeout of %v", last, d)
		}
	}
}

// checkContexts checks when and why the contexts of handlers ended.
func (w *world) checkContexts() {
	for _, x := range w.executions {
		timeout, lasted := x.timeout(), min(x.to, x.stopAt)-x.from
		w.checkHeartbeat(x)
		total := false
		for r := x.run; r != nil; r = r.parent {
			total = total || r.last.Options["total_timeout"] != nil
		}

		// The leader counts a run's age from its assignment, which an isolated worker receives late.
		deliveredLate := x.process.remote && w.disturbed(span{x.from - slack, x.from})
		tooYoung := lasted < 10*time.Second-slack-x.process.batchWait && !deliveredLate
		switch {
		case x.killed():
		case timeout > 0 && lasted > timeout+slack:
			w.violateLocked("contexts", "%v continued for %v with a timeout of %v", x, lasted, timeout)
		case errors.Is(x.cause, scheduler.ErrTimeout) && !errors.Is(x.cause, scheduler.ErrHeartbeatTimeout) && !total && lasted < cmp.Or(timeout, time.Hour)-slack:
			w.violateLocked("contexts", "%v timed out after %v with a timeout of %v", x, lasted, timeout)
		case errors.Is(x.cause, scheduler.ErrPreempted) && (!x.call.opts.has("Preemptible") || tooYoung):
			w.violateLocked("contexts", "%v was preempted after %v", x, lasted)
		case errors.Is(x.cause, scheduler.ErrLeaseLost) && x.saved == unknownCheckpoint: // its rejection overtook the notice of a cancellation
		case errors.Is(x.cause, scheduler.ErrLeaseLost) && !w.disturbed(x.span):
			w.violateLocked("contexts", "%v lost its lease without a fault", x)
		case errors.Is(x.cause, scheduler.ErrShutdown) && x.stopAt < x.process.stoppedAt+x.process.drain-slack && (len(x.busy) == 1 && x.busy[0].to >= x.stopAt && x.call.child == nil && x.call.steps == nil || x.call.opts.has("at_most_once")):
			w.violateLocked("contexts", "%v was interrupted before the drain timeout of %v", x, x.process.drain)
		}
	}
}

// checkAttempts checks the number and spacing of each run's executions.
func (w *world) checkAttempts() {
	for _, l := range w.lives() {
		failures := 0
		for i, x := range l.executions[:len(l.executions)-1] {
			next, o := l.executions[i+1], x.call.opts
			if !w.reported(x) && !(errors.Is(x.cause, scheduler.ErrTimeout) && !w.disturbed(x.span)) || next.call != x.call {
				continue
			}

			var delay time.Duration
			switch x.outcome {
			case succeeds, givesUp:
				if x.call.task != flowTask.Name() || x.outcome == givesUp {
					w.violateLocked("attempts", "%v %s, but executed again at %v", x, x.outcome, next.from)
				}
			case snoozes:
				delay = askedDelay
			case asksToRetry:
				if !w.mayHold(x.view.Queue) {
					failures++
				}
				delay = askedDelay
			case fails, panics, stopped:
				failures++
				delay = minBackoff(o, failures)
			default:
			}
			if x.call.task == flowTask.Name() {
				failures = 0 // steps reset the count
			}
			if failures >= o.attempts() {
				w.violateLocked("attempts", "%v executed again after %d failures", next, failures)
			}
			changed := l.began != nil && l.began.to >= x.from
			if next.from < x.to+delay-slack && x.view.Schedule == "" && !changed && x.outcome != stopped {
				w.violateLocked("attempts", "%v %s at %v and executed again at %v, want a delay of %v", x, x.outcome, x.to, next.from, delay)
			}
		}
	}
}

func minBackoff(o options, failures int) time.Duration {
	delay := float64(cmp.Or(o.duration("backoff"), time.Second)) * math.Pow(o.number("backoff_factor", 2), float64(failures-1))
	return time.Duration(min(delay, float64(cmp.Or(o.duration("max_backoff"), time.Hour))) * (1 - o.number("backoff_jitter", 1)))
}

// checkCrashes checks that a run which makes no progress cannot crash its host indefinitely,
// and that it fails no other run that has attempts left.
func (w *world) checkCrashes() {
	w.checkNeighbors()
	for _, l := range w.lives() {
		crashed := 0
		for _, x := range l.executions {
			budget := min(3, x.call.opts.attempts())
			if budget > 1 && len(w.order) > 1 {
				budget += 20 // the most that are not charged because another run may be the cause
			}
			if crashed >= budget {
				w.violateLocked("crashes", "%v executed again after %d crashes without progress", x, crashed)
				break
			}
			if x.saved != 0 && x.saved != x.resumed || x.call.task == flowTask.Name() {
				crashed = 0
			}
			if x.process.killedAt < min(x.to, x.stopAt)+1 && x.process.killedAt > x.from && x.call.task == workTask.Name() && !x.call.await {
				crashed++
			}
		}
	}
}

// checkNeighbors checks that no healthy run uses up a full crash budget, in a seed whose
// only crashes come from a fatal run.
func (w *world) checkNeighbors() {
	if !w.drawn["poison"] || w.drawn["crash"] || w.drawn["partition"] {
		return
	}
	for _, r := range w.order {
		v, n := r.last, len(r.executions)
		if n == 0 || v.State != scheduler.Failed || v.TimedOut || r.executions[n-1].call.opts.attempts() < 3 || !r.executions[n-1].killed() {
			continue
		}
		fatal := slices.ContainsFunc(r.executions[n-1].call.script, func(a act) bool { return a.outcome == crashes })
		if last := r.executions[n-1]; !fatal && last.view.Fence == v.Fence && v.Crashes > last.view.Crashes {
			w.violateLocked("crashes", "%v failed after %d crashes that another run caused", r, v.Crashes)
		}
	}
}

// checkCheckpoints checks that each execution reads the last stored checkpoint, and
// that the attempts of an exclusive run never overlap.
func (w *world) checkCheckpoints() {
	for _, r := range w.order {
		want := 0
		for i, x := range r.executions {
			if i > 0 && x.call == r.executions[i-1].call && want != unknownCheckpoint && x.resumed != want && !w.disturbed(span{r.executions[i-1].from, x.from}) {
				w.violateLocked("checkpoints", "%v resumed from %d, want %d", x, x.resumed, want)
			}
			if want = cmp.Or(x.saved, x.resumed); x.outcome == succeeds {
				want = unknownCheckpoint // success discards it
			}
		}
	}
}

func (w *world) checkExclusive() {
	for _, r := range w.order {
		for i, x := range r.executions[min(1, len(r.executions)):] {
			before := r.executions[i]
			switch {
			case x.view.Fence <= before.view.Fence && !w.disturbed(span{before.from, x.from}):
				w.violateLocked("exclusive", "%v has the fence %d after %d", x, x.view.Fence, before.view.Fence)
			case len(r.changesOf()) > 0 || before.batch != nil:
			case x.from < min(before.to, before.stopAt, before.process.killedAt) && (x.call.opts.has("exclusive") || !w.disturbed(before.span)):
				w.violateLocked("exclusive", "%v overlaps %v", x, before)
			}
		}
	}
}

// interrupted reports whether the side effects of x are unknown.
func (x *execution) interrupted() bool {
	return x.killed() || x.outcome == stopped || x.outcome == panics
}

func (w *world) checkAtMostOnce() {
	for _, r := range w.order {
		if r.call == nil || !r.call.opts.has("at_most_once") {
			continue
		}
		for i, x := range r.executions[min(1, len(r.executions)):] {
			before := r.executions[i]
			allowed := slices.ContainsFunc(r.changesOf(), func(c change) bool {
				return c.to >= before.from && c.from <= x.from && (c.kind == "retry" || c.kind == "bulk retry" && !before.interrupted())
			})
			if before.outcome != snoozes && !allowed && before.call.opts.has("at_most_once") {
				w.violateLocked("at most once", "%v repeats %v", x, before)
			}
		}

		var last *execution
		if n := len(r.executions); n > 0 && r.executions[n-1].hasLastLease() {
			last = r.executions[n-1]
		}
		lifetime := span{instantOf(r.last.Created), instantOf(r.last.Finished)}
		switch {
		case r.last.State != scheduler.Failed:
		case last != nil && last.interrupted() && !r.last.OutcomeUnknown:
			w.violateLocked("at most once", "%v was interrupted (%v), but its outcome counts as known", last, last.cause)
		case r.last.OutcomeUnknown && !w.crashed(lifetime) && !r.last.TimedOut && (last == nil || last.outcome != panics && last.to < last.stopAt && !last.process.remote):
			w.violateLocked("at most once", "the outcome of %v counts as unknown, but no handler was interrupted", r)
		}
	}
}

// checkOutcomes checks that each run's final state has a cause.
func (w *world) checkOutcomes() {
	for _, r := range w.order {
		if r.last.ID.IsZero() {
			w.violateLocked("found", "%v is not listed", r)
		}
		if r.call == nil || r.last.Broadcast != "" {
			continue
		}
		count := func(outcomes ...outcome) (n int) {
			for _, x := range r.executions {
				if slices.Contains(outcomes, x.outcome) {
					n++
				}
			}
			return n
		}

		o, v, ok := r.call.opts, r.last, true
		lifetime := span{instantOf(v.Created), instantOf(v.Finished)}
		switch v.State {
		case scheduler.Succeeded:
			ok = count(succeeds) > 0 || v.Resolution != nil
		case scheduler.Expired:
			ok = v.Options["expire_after"] != nil && (len(r.executions) == 0 || len(r.changesOf()) > 0 || w.disturbed(lifetime))
		case scheduler.Canceled:
			ok = w.drawn["cancel"] || w.drawn["bulk cancel"] || r.parent != nil || v.DebounceKey != "" || v.Schedule != ""
		case scheduler.Failed:
			blocksKey := v.Key != "" && r.parent == nil && o.attempts() == scheduler.Unlimited &&
				steady(&w.trace, lifetime, func(s *settings) bool { return s.queues[v.Queue].Ordered })
			ok = count(givesUp) > 0 || count(fails, panics, asksToRetry, stopped, crashes) >= o.attempts() || r.call.task == flowTask.Name() ||
				v.TimedOut && v.Options["total_timeout"] != nil || w.crashed(lifetime) || v.OutcomeUnknown ||
				r.parent != nil && count(fails, panics, asksToRetry, stopped) > 0 || // a retry would delay the workflow's cleanup
				r.call.legacy && w.everStrict && !blocksKey
		default:
		}
		if !ok {
			w.violateLocked("outcomes", "%v is %v without cause", r, v.State)
		}
	}
}

// checkWorkflows checks that steps follow their dependencies, and that cleanup follows the work.
func (w *world) checkWorkflows() {
	for _, r := range w.order {
		flow := r.parent
		if flow == nil || len(r.changesOf()) > 0 || len(r.executions) == 0 {
			continue
		}
		first := r.executions[0]
		for _, id := range r.last.Needs {
			if need := w.runs[id]; need.last.State != scheduler.Succeeded || instantOf(need.last.Finished) > first.from {
				w.violateLocked("workflows", "%v started before its dependency %v had succeeded", first, need)
			}
		}
		if r.last.Undo && flow.last.State == scheduler.Succeeded && !flow.last.UndoWithParent {
			w.violateLocked("workflows", "%v compensates a workflow that succeeded", first)
		}
		if !r.last.Undo && !r.last.Finally {
			continue
		}
		for _, x := range w.executions {
			sibling := x.run == flow || x.run.parent == flow && x.run != r
			if sibling && x.index < first.index && first.from < x.to && x.batch == nil && len(x.run.changes) == 0 && !w.disturbed(x.span) && !(x.run.last.Canceled && (x.run.last.Undo || x.run.last.Finally)) {
				w.violateLocked("workflows", "the cleanup step %v started while %v was executing", first, x)
			}
		}
	}
}

// checkFailurePauses checks that a failed workflow, unless something ended its pause,
// waited for the whole of it before it cleaned up and finished.
func (w *world) checkFailurePauses() {
	if w.drawn["cancel"] || w.drawn["bulk cancel"] {
		return
	}
	for _, r := range w.order {
		v, n := r.last, len(r.executions)
		d := duration(v.Options["pause_on_failure"])
		if d == 0 || n == 0 || v.State != scheduler.Failed || v.Steps == 0 || r.parent != nil || v.Schedule != "" || v.Options["total_timeout"] != nil {
			continue
		}
		last := r.executions[n-1]
		until := last.from + d - slack
		if instantOf(v.Finished) < until {
			w.violateLocked("failure pauses", "%v finished at %v, within its pause of %v", r, instantOf(v.Finished), d)
		}
		for _, x := range w.executions {
			if x.run.parent == r && (x.view.Undo || x.view.Finally) && x.index > last.index && x.from < until {
				w.violateLocked("failure pauses", "the cleanup step %v started within the pause of %v", x, r)
			}
		}
	}
}

// checkStrictRetries checks that the steps of a workflow with StrictRetry inherit it, and
// that no retry gives a step that succeeded another run.
func (w *world) checkStrictRetries() {
	for _, r := range w.order {
		if r.parent == nil || r.parent.last.Options["strict_retry"] == nil || r.last.State != scheduler.Succeeded || r.last.StepKind == "marker" {
			continue
		}
		if r.last.StepKind == "" && r.last.Options["strict_retry"] == nil {
			w.violateLocked("strict", "%v did not inherit StrictRetry", r)
		}
		for _, other := range w.order {
			if other.parent == r.parent && other.last.Step == r.last.Step && other.last.StepNumber > r.last.StepNumber {
				w.violateLocked("strict", "%v repeats %v, which had succeeded", other, r)
			}
		}
	}
}

// checkOverlap checks that the runs of a schedule do not execute together unless it allows that.
func (w *world) checkOverlap() {
	w.checkClaims("overlap", "the limit of a schedule", w.activeClaims(w.countedUntil), func(x *execution) (scope, bool) {
		return scope{key: x.view.Schedule}, slices.ContainsFunc(w.schedules, func(s schedule) bool { return s.id == x.view.Schedule && s.overlap != scheduler.OverlapAllow })
	}, func(*settings, scope) int { return 1 })
}

// checkBroadcasts checks that a broadcast executes once on each matching process.
func (w *world) checkBroadcasts() {
	for _, r := range w.order {
		if r.last.Broadcast == "" || r.last.State != scheduler.Succeeded || r.last.Resolution != nil || len(r.changesOf()) > 0 ||
			w.disturbed(span{instantOf(r.last.Created), instantOf(r.last.Finished)}) {
			continue
		}
		var got, want []string
		var o options
		for _, x := range w.executions {
			if x.run.parent == r && x.outcome == succeeds && !slices.Contains(got, x.process.name) {
				got, o = append(got, x.process.name), x.call.opts
			}
		}
		for _, h := range w.hosts {
			if h.slots > 0 && h.gpus >= o.count("Uses", 0) && (!o.has("Requires") || h.zone == o.text("Requires")) {
				want = append(want, h.name)
			}
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			w.violateLocked("broadcasts", "%v succeeded on %v, want %v", r, got, want)
		}
	}
}
