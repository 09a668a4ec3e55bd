package alerting

import (
	"context"
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/objective"
	"github.com/escapement-go/scheduler/store"
)

// An objective replaces some of its task's built-in alerts. A new objective has no evidence yet, so
// adding it must not resolve those alerts. An alert that was already sent stays open until its own
// condition clears, the objective's alert has been sent to the receiver, or the task is shown to
// meet the objective.

// judgeReplaced decides whether each open alert that an objective has replaced stays open. The
// result is indexed by alert key. It omits an alert if its condition is absent and the objective
// has neither taken it over nor refuted it; the usual rules then apply.
func (e *Evaluator) judgeReplaced(ctx context.Context, in *Input) (staysOpen map[string]bool, _ error) {
	if len(in.Objectives) == 0 || e.incidents == nil {
		return nil, nil
	}

	replaced := make(map[string][]Alert) // by task
	takenOver := make(map[string]bool)   // likewise
	for r, err := range e.incidents.All(ctx) {
		if err != nil {
			return nil, err
		}
		switch a := &r.Value.Problem; {
		case !r.Value.Resolved.IsZero(), a.Values.Site != "":
		case a.problem().Is(health.ObjectiveMissed):
			takenOver[a.Values.Task] = takenOver[a.Values.Task] || r.Value.Announced
		default:
			if task := e.replacedTask(in, a); task != "" {
				replaced[task] = append(replaced[task], *a)
			}
		}
	}
	if len(replaced) == 0 {
		return nil, nil
	}

	staysOpen = make(map[string]bool)
	found := in.guessedKeys()
	for _, status := range internals.Node(e.sched).Objectives.Statuses() {
		for i := range replaced[status.Task] {
			a := &replaced[status.Task][i]
			switch key := a.key(); {
			case takenOver[status.Task], a.isRefutedBy(status.Evidence):
				staysOpen[key] = false
			case found[key], a.Kind == "queue" && in.hasAnyBacklog(e.sched, a.Values.Queue):
				staysOpen[key] = true
			}
		}
	}
	return staysOpen, nil
}

// replacedTask returns the task whose objective may have replaced the sent alert a, or "".
func (e *Evaluator) replacedTask(in *Input, a *Alert) string {
	task := a.Values.Task
	switch {
	case a.Kind == "health" && a.problem().Guessed():
		if sc := internals.Node(e.sched).Replica.Schedule(a.Values.Schedule); sc != nil {
			task = sc.Spec.Task
		}
		if in.Objectives.CoversFailures(task) {
			return task
		}
	case a.Kind == "queue", a.Kind == "person":
		if task == "" {
			task = e.waitingTask(in, a)
		}
		if in.Objectives.CoversDelays(task) {
			return task
		}
	case in.isReplaced(a):
		return task
	}
	return ""
}

// waitingTask returns the task of the run that alert a refers to. If that run is gone, it uses the
// oldest run in a's queue instead. It returns "" if neither exists.
func (e *Evaluator) waitingTask(in *Input, a *Alert) string {
	for _, id := range []store.RunID{store.RunID(a.Values.Run), in.AllBacklog.Queues[a.Values.Queue].First.ID} {
		if run, err := internals.Node(e.sched).Runs.Find(id); err == nil {
			return run.Spec.Task
		}
	}
	return ""
}

// isRefutedBy reports whether e shows that the condition in n is normal for the task. Alerts about
// a backlog or an approval need less evidence, because unfinished runs are expected there. For
// other alerts, the unfinished runs may be the failing ones.
func (n *Alert) isRefutedBy(e objective.Evidence) bool {
	if n.Kind == "queue" || n.Kind == "person" {
		return e >= objective.MetSoFar
	}
	return e == objective.Met
}

// guessedKeys returns the keys of the alerts that in would raise if no task had an objective. It
// omits queue alerts.
func (in *Input) guessedKeys() map[string]bool {
	guessing := Input{SignalWaits: in.SignalWaits, Unschedulable: in.AllUnschedulable}
	alerts := slices.Concat(causeAlerts(in), TickAlerts(in), jobAlerts(in), workerAlerts(&guessing), signalAlerts(&guessing))
	for _, h := range in.Health {
		for _, p := range h.Problems {
			if p.Guessed() {
				alerts = append(alerts, newHealthAlert(h.Node, p))
			}
		}
	}

	keys := make(map[string]bool, len(alerts))
	for i := range alerts {
		keys[alerts[i].key()] = true
	}
	return keys
}

// hasAnyBacklog reports whether a run of any task may have been ready in a queue for [BacklogAge].
func (in *Input) hasAnyBacklog(sched *scheduler.Scheduler, queue string) bool {
	if backlog, listed := in.AllBacklog.Queues[queue]; listed {
		return backlog.First.Wait >= BacklogAge
	}
	return in.AllBacklog.OmittedWait >= BacklogAge && internals.Node(sched).Replica.Queue(queue).Waiting > 0
}
