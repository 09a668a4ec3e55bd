package main

import (
	"slices"
	"strings"
	"time"
)

// This file has the terms in which intended differences and known regressions are described.

// reversed returns the difference with the builds exchanged.
func (d *difference) reversed() *difference {
	return &difference{
		plan: d.plan, baseline: d.candidate, candidate: d.baseline, at: d.at,
		missing: d.extra, extra: d.missing, missingWarning: d.extraWarning, extraWarning: d.missingWarning,
	}
}

// startsInstead reports whether the candidate calls a handler where the baseline
// calls another, and match accepts the two calls.
func (d *difference) startsInstead(match func(candidate, baseline event) bool) bool {
	for _, got := range filter(d.extra, isCall) {
		for _, want := range filter(d.missing, isCall) {
			if got.Run != want.Run && match(got, want) {
				return true
			}
		}
	}
	return false
}

// onlyBaselineReplacesInput reports whether the scheduled run of e started before
// the difference, and later gets another input only in the baseline.
func (d *difference) onlyBaselineReplacesInput(e event) bool {
	i := slices.IndexFunc(between(d.baseline.Events, 0, d.at), func(call event) bool { return isCall(call) && call.Run == e.Run })
	if i < 0 || e.Schedule == "" {
		return false
	}
	replaced := func(later event) bool { return later.Run == e.Run && later.Input != d.baseline.Events[i].Input }
	return slices.ContainsFunc(d.baseline.Events, replaced) && !slices.ContainsFunc(d.candidate.Events, replaced)
}

// outageOf returns the deploy during whose downtime the tick of e was missed, or nil.
func (d *difference) outageOf(e event) *action {
	starts := filter(d.baseline.Events, func(e event) bool { return e.Action == deploy })
	for i := range d.plan.Actions {
		a := &d.plan.Actions[i]
		if a.Kind != deploy || len(starts) == 0 {
			continue
		}
		if e.Schedule != "" && a.At <= e.Tick && e.Tick <= starts[0].At {
			return a
		}
		starts = starts[1:]
	}
	return nil
}

// holdsQuarter reports whether the line of a call has a quarter of its tenant's slots at the difference.
func (d *difference) holdsQuarter(call event) bool {
	held := filter(d.baseline.executing(d.at), func(e event) bool { return e.Tenant == call.Tenant })
	line := filter(held, func(e event) bool { return e.Queue == call.Queue && e.Priority == call.Priority })
	return 4*len(line) >= min(len(held)+1, d.plan.releaseAt(d.at).Slots)
}

// passedOver returns the later calls of runs that were enqueued before the difference, in a queue
// that is then below its Limit.
func (d *difference) passedOver() []event {
	executing := d.baseline.executing(d.at)
	return filter(between(d.baseline.Events, d.at+1, never), func(call event) bool {
		enqueued := func(a action) bool { return a.Kind == enqueue && a.At < d.at && a.Call.Job == jobName(call.Input) }
		busy := len(filter(executing, func(e event) bool { return e.Queue == call.Queue }))
		return isCall(call) && slices.ContainsFunc(d.plan.Actions, enqueued) && busy < d.plan.queueAt(call.Queue, d.at).Limit
	})
}

// endedByRestart returns the runs that expire or fail in the instant of the first start after a time.
func (t trace) endedByRestart(after time.Duration) []event {
	starts := filter(between(t.Events, after, never), func(e event) bool { return e.Action == deploy })
	if len(starts) == 0 {
		return nil
	}
	return filter(between(t.Events, starts[0].At, starts[0].At+1), func(e event) bool {
		return e.Kind == stateReached && (e.Detail == "expired" || e.Detail == "failed")
	})
}

// slowedBacklogs returns the enqueues whose runs take the candidate over factor
// times as long to start, beyond the time for which its extra calls hold their slots.
// It omits those that an operator or a deploy may have held up.
func (d *difference) slowedBacklogs(factor float64) (slowed []action) {
	var longest time.Duration
	for _, e := range d.extra {
		j := d.plan.Jobs[jobName(e.Input)]
		longest = max(longest, time.Duration(float64(j.Work)*(1+j.Spread)))
	}

	for _, a := range d.plan.Actions {
		if a.Kind != enqueue {
			continue
		}
		allowed := a.At + time.Duration(factor*float64(d.baseline.allStarted(a, d.plan.End)-a.At)) + longest
		disturbs := func(other action) bool {
			return other.Kind != enqueue && d.at < other.At && other.At <= allowed
		}
		if d.candidate.allStarted(a, d.plan.End) > allowed && !slices.ContainsFunc(d.plan.Actions, disturbs) {
			slowed = append(slowed, a)
		}
	}
	return slowed
}

// allStarted returns when the last run of an enqueue was first called, or end if one never was.
func (t trace) allStarted(enqueued action, end time.Duration) time.Duration {
	started := make(map[string]bool)
	for _, e := range t.Events {
		if isCall(e) && jobName(e.Input) == enqueued.Call.Job {
			started[e.Input] = true
		}
		if len(started) == enqueued.Count {
			return e.At
		}
	}
	return end
}

// executing returns the calls that began before a time, and have not returned by then.
func (t trace) executing(at time.Duration) []event { return t.callsWithout(handlerReturned, at) }

// unfinished returns the calls before a time whose runs have not finished by then.
func (t trace) unfinished(at time.Duration) []event { return t.callsWithout(stateReached, at) }

func (t trace) callsWithout(end eventKind, at time.Duration) (calls []event) {
	for _, e := range between(t.Events, 0, at+1) {
		switch {
		case e.Kind == end:
			calls = slices.DeleteFunc(calls, func(call event) bool { return call.Run == e.Run })
		case isCall(e) && e.At < at && e.Task != inlineTask:
			calls = append(calls, e)
		}
	}
	return calls
}

// releaseAt returns the release that was last deployed before a time.
func (p *plan) releaseAt(at time.Duration) (r *release) {
	for _, a := range p.Actions {
		if a.Kind == deploy && a.At <= at {
			r = a.Release
		}
	}
	return r
}

// queueAt returns a queue's settings at a time. It ignores pruning.
func (p *plan) queueAt(name string, at time.Duration) (q queue) {
	var declared queue
	for _, a := range p.Actions {
		switch {
		case a.At > at:
		case a.Kind == setQueue && a.Target == name:
			q = a.Queue
		case a.Kind == deploy:
			if next, ok := a.Release.Queues[name]; ok && next != declared {
				q, declared = next, next
			}
		}
	}
	return q
}

// hasLowLimit reports whether a queue is limited to half the slots or fewer.
func (p *plan) hasLowLimit(name string, at time.Duration) bool {
	limit := p.queueAt(name, at).Limit
	return limit > 0 && limit <= p.releaseAt(at).Slots/2
}

// isExclusive reports whether the job of e, or its task in some release, has that option.
func (p *plan) isExclusive(e event) bool {
	var calls []call
	for _, j := range p.Jobs {
		for _, s := range j.Steps {
			calls = append(calls, s.Call)
		}
	}
	for _, a := range p.Actions {
		calls = append(calls, a.Call, a.Schedule.Call)
		if a.Release == nil {
			continue
		}
		if a.Release.Tasks[e.Task].Exclusive {
			return true
		}
		for _, s := range a.Release.Schedules {
			calls = append(calls, s.Call)
		}
	}
	return slices.ContainsFunc(calls, func(c call) bool { return c.Job == jobName(e.Input) && c.Options.Exclusive })
}

// belongsTo reports whether e concerns a run of the schedule, or a step of one.
func (e event) belongsTo(schedule string) bool {
	return e.Schedule == schedule || strings.Contains(e.Input, "/"+schedule+"@")
}

func isCall(e event) bool { return e.Kind == handlerCalled }

func all[T any](values []T, f func(T) bool) bool {
	return !slices.ContainsFunc(values, func(v T) bool { return !f(v) })
}
