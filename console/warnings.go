package console

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/suggest"
)

// A Warning points out a likely mistake in a write that succeeded.
type Warning struct {
	Kind string `json:"kind"` // such as unknown_queue, input_rejected, tenant_changed, missing_days, time_passed, tick_repeated, tick_dropped or options_outdated
	Text string `json:"text"`
}

// maxWarnings limits the warnings of one response.
const maxWarnings = 10

// A warningCollector checks a write for mistakes that are not errors.
type warningCollector struct {
	q     *apiRequest
	sched *scheduler.Scheduler
	list  []Warning
}

func (w *warningCollector) full() bool { return len(w.list) >= maxWarnings }

func (w *warningCollector) add(kind, text string) {
	if warning := (Warning{kind, text}); !w.full() && !slices.Contains(w.list, warning) {
		w.list = append(w.list, warning)
	}
}

func (w *warningCollector) addAll(list []reconcile.Warning) {
	for _, warning := range list {
		w.add(warning.Kind, warning.Text)
	}
}

// periodWarning is the kind of a warning that a scheduled run's period is processed twice.
const periodWarning = "period_repeated"

// checkPeriod returns the context for one retry or Resolve, whose warning it adds.
func (w *warningCollector) checkPeriod() context.Context {
	return node.WithPeriodWarnings(w.q.ctx(), func(text string) { w.add(periodWarning, text) })
}

// checkQueue warns of a queue that does not exist. Call it before the write creates it.
func (w *warningCollector) checkQueue(name string) {
	replica := internals.Node(w.sched).Replica
	if name == "" || name == scheduler.DefaultQueue || w.full() || replica.HasQueue(name) {
		return
	}
	visible := slices.DeleteFunc(slices.Collect(replica.QueueNames()), func(other string) bool { return !matchesAny(w.q.scope.Queues, other) })
	text := fmt.Sprintf(message.QueueIsNew, name)
	if near := suggest.Nearest(name, slices.Values(visible)); near != "" {
		text = fmt.Sprintf(message.QueueIsNewNear, name, near)
	}
	w.add("unknown_queue", text)
}

// checkInput warns of input that does not fit the type of this node's handler.
func (w *warningCollector) checkInput(task string, input json.RawMessage) {
	if w.full() {
		return
	}
	if text, rejected := internals.DescribeInput(w.sched, task, input); rejected {
		w.add("input_rejected", text)
	} else if text != "" {
		w.add("input_field_ignored", text)
	}
}

func (w *warningCollector) checkEnqueue(req *enqueueRequest) {
	target := req.asTarget()
	w.checkQueue(target.Queue)
	w.checkInput(target.Task, req.input())
}

// checkCalendars warns of calendars that schedule prev lost in an edit that did not
// name them. saved is the definition after the edit.
func (w *warningCollector) checkCalendars(prev *scheduler.Schedule, edit, saved Fields) {
	if prev.Version == 0 || !edit.hasTrigger() {
		return
	}
	before := comparableDefinition(prev)
	for _, field := range []string{"except", "working_days"} {
		_, named := edit[field]
		removed := before[field] != nil && saved[field] == nil
		if removed && !named {
			w.add("calendars_removed", fmt.Sprintf(message.CalendarsRemoved, field, prev.Version))
		}
	}
}

// checkSignal warns if run r, just signaled, holds that signal and no step waits for it.
// The signal has been sent, so a failure to read the steps is not reported.
func (w *warningCollector) checkSignal(r *Run, name string) {
	if r.Signal != "" || !slices.ContainsFunc(r.UnreadSignals, func(s scheduler.UnreadSignal) bool { return s.Name == name && !s.Update }) {
		return
	}
	f := w.q.scopeMatcher().RunFilter
	f.Parent, f.States = r.ID, []scheduler.RunState{scheduler.Blocked, scheduler.Scheduled}
	var awaited []string
	err := forEachRun(w.q.ctx(), w.sched, f, func(step *scheduler.Run) {
		if step.Signal != "" {
			awaited = append(awaited, strconv.Quote(step.Signal))
		}
	})
	slices.Sort(awaited)

	switch {
	case err != nil, slices.Contains(awaited, strconv.Quote(name)):
	case len(awaited) == 0:
		w.add("signal_not_awaited", fmt.Sprintf(message.SignalNotAwaited, name))
	default:
		awaited = slices.Compact(awaited)
		w.add("signal_not_awaited", fmt.Sprintf(message.SignalNotAwaitedBy, strings.Join(awaited[:min(len(awaited), 5)], ", "), name))
	}
}
