package main

import (
	"slices"
	"strings"
	"time"
)

// An intendedDifference is a change of behavior that a release documents.
type intendedDifference struct {
	name string

	// excuses reports whether the change explains a difference. It must recognize both the
	// situation and the new behavior, from the plan and the traces, and never from the seed. After
	// an excused difference in events, the rest of that program is not compared.
	excuses func(*difference) bool
}

// intendedDifferences lists the changes since each baseline.
var intendedDifferences = map[string][]intendedDifference{
	"d1b01c80": {
		{"a started run keeps its input when a tick merges into it", keepsStartedInput},
		{"schedule_older_run reports a run that kept its input", reportsKeptInput},
		{"schedule_older_run ignores an executing run", ignoresExecutingRun},
		{"missed ticks run in the order of their times", ordersMissedTicks},
		{"all missed ticks wait for a deploy's declarations, and so can start a nanosecond earlier", skipsRefreshOfMissedTick},
		{"all missed ticks wait for a deploy's declarations, and so are not lost to a run that is past its deadline", outlivesOverdueRun},
		{"a line with a quarter of the slots does not overtake a queue with a low limit", shieldsLimitedQueue},
		{"a critical run that is no longer overtaken takes a regular slot instead of an extra one", shieldsCriticalRun},
		{"RetryNow refuses a run that is still ending", refusesEndingRun},
		{"the retry of an exclusive run waits for its canceled handler", awaitsExclusiveHandler},
		{"task_failing outlasts the runs that gave up", outlastsFailedRuns},
		{"an attempt that goes on to wait counts as a success of its task", countsWaitAsSuccess},
	},

	// Only the self-test compares with 0.9.0, so this list is incomplete.
	"ccd718cc": {
		{"later runs overtake a backlog, which can take a third longer", overtakesWithinAThird},
	},
}

// intendedSince returns the changes since a commit, given by its full hash.
func intendedSince(baseline string) []intendedDifference {
	for commit, list := range intendedDifferences {
		if strings.HasPrefix(baseline, commit) {
			return list
		}
	}
	return nil
}

func keepsStartedInput(d *difference) bool {
	return slices.ContainsFunc(slices.Concat(d.missing, d.extra), d.onlyBaselineReplacesInput)
}

func reportsKeptInput(d *difference) bool {
	return d.extraWarning.Kind == "schedule_older_run" && all(d.extraWarning.Subjects, func(schedule string) bool {
		return slices.ContainsFunc(d.baseline.unfinished(d.at), func(e event) bool {
			return e.Schedule == schedule && d.onlyBaselineReplacesInput(e)
		})
	})
}

func ignoresExecutingRun(d *difference) bool {
	return d.missingWarning.Kind == "schedule_older_run" && all(d.missingWarning.Subjects, func(schedule string) bool {
		return slices.ContainsFunc(d.baseline.executing(d.at), func(e event) bool { return e.belongsTo(schedule) })
	})
}

// The earlier tick takes the later tick's slot or, if both start, another run's slot.
func ordersMissedTicks(d *difference) bool {
	precedes := func(early, late event) bool {
		outage := d.outageOf(early)
		return outage != nil && outage == d.outageOf(late) && early.Schedule != late.Schedule && early.Tick < late.Tick
	}
	started := filter(between(d.baseline.Events, d.at, d.at+1), isCall)
	return d.startsInstead(func(early, displaced event) bool {
		passed := slices.ContainsFunc(started, func(late event) bool { return precedes(early, late) })
		return precedes(early, displaced) || passed && displaced.Schedule == ""
	})
}

// A declaration delays the runs that already exist by a nanosecond.
func skipsRefreshOfMissedTick(d *difference) bool {
	return len(d.missing) == 0 && len(d.extra) > 0 && all(d.extra, func(e event) bool {
		e.At++
		return isCall(e) && d.outageOf(e) != nil && slices.Contains(d.baseline.Events, e)
	})
}

// The baseline decided the ticks of undeclared schedules before it enforced deadlines.
func outlivesOverdueRun(d *difference) bool {
	return slices.ContainsFunc(d.extra, func(tick event) bool {
		outage := d.outageOf(tick)
		if outage == nil || slices.ContainsFunc(d.baseline.Events, func(e event) bool { return e.Run == tick.Run }) {
			return false
		}
		declared := slices.ContainsFunc(outage.Release.Schedules, func(s schedule) bool { return s.ID == tick.Schedule })
		return !declared && slices.ContainsFunc(d.baseline.endedByRestart(tick.Tick), func(e event) bool { return e.Schedule == tick.Schedule })
	})
}

// The slot goes to the limited queue, or to a smaller line, which may still overtake it.
func shieldsLimitedQueue(d *difference) bool {
	return d.startsInstead(func(started, overtaking event) bool {
		shields := func(e event) bool {
			return e.Tenant == overtaking.Tenant && e.Queue != overtaking.Queue && d.plan.hasLowLimit(e.Queue, d.at)
		}
		if !d.holdsQuarter(overtaking) || started.Tenant != overtaking.Tenant {
			return false
		}
		return shields(started) || !d.holdsQuarter(started) && slices.ContainsFunc(d.passedOver(), shields)
	})
}

// Both builds start the critical run, but only the baseline also starts the run that overtook it.
func shieldsCriticalRun(d *difference) bool {
	started := filter(between(d.candidate.Events, d.at, d.at+1), isCall)
	full := len(d.candidate.executing(d.at))+len(started) >= d.plan.releaseAt(d.at).Slots
	return full && len(d.extra) == 0 && len(d.missing) == 1 && slices.ContainsFunc(started, func(e event) bool {
		overtaking := d.missing[0]
		competes := isCall(overtaking) && e.Tenant == overtaking.Tenant && e.Queue != overtaking.Queue
		return competes && e.Priority == "critical" && d.holdsQuarter(overtaking) && d.plan.hasLowLimit(e.Queue, d.at)
	})
}

// The baseline accepted the retry of a started run, which then ended without another call.
func refusesEndingRun(d *difference) bool {
	if len(d.missing) != 1 || len(d.extra) != 1 || d.missing[0].Action != retryRun || d.extra[0].Action != retryRun {
		return false
	}
	run, _, _ := strings.Cut(d.missing[0].Detail, " ")
	refused := strings.HasSuffix(d.missing[0].Detail, " ok") && strings.HasSuffix(d.extra[0].Detail, " ErrConflict")
	started := slices.ContainsFunc(d.baseline.unfinished(d.at), func(e event) bool { return e.Run == run })

	next := filter(between(d.baseline.Events, d.at, never), func(e event) bool { return e.Run == run && e.Kind != handlerReturned })
	ends := len(next) > 0 && next[0].Kind == stateReached && slices.Contains([]string{"canceled", "failed", "running"}, next[0].Detail)
	return refused && started && ends
}

// Only the baseline starts a retried run while an exclusive handler of the run, or of one of its
// steps, still executes.
func awaitsExclusiveHandler(d *difference) bool {
	return slices.ContainsFunc(d.baseline.executing(d.at), func(old event) bool {
		retried := slices.ContainsFunc(between(d.baseline.Events, old.At, d.at+1), func(e event) bool { return e.Action == retryRun || e.Action == retryMany })
		repeats := func(e event) bool { return isCall(e) && (e.Run == old.Run || strings.HasSuffix(old.Input, "/"+e.Run)) }
		return retried && d.plan.isExclusive(old) && slices.ContainsFunc(d.missing, repeats) && !slices.ContainsFunc(d.extra, repeats)
	})
}

// The baseline had warned of the task too, and no run has succeeded since the last one gave up.
func outlastsFailedRuns(d *difference) bool {
	const healthLag = 30 * time.Second
	return d.extraWarning.Kind == "task_failing" && all(d.extraWarning.Subjects, func(task string) bool {
		warned := slices.ContainsFunc(slices.Concat(d.baseline.Warnings, d.baseline.Logged), func(w warning) bool {
			return w.At < d.at && w.Kind == "task_failing" && slices.Contains(w.Subjects, task)
		})
		outcomes := filter(between(d.baseline.Events, 0, d.at+1), func(e event) bool {
			noticed := e.Detail == "succeeded" && e.At < d.at-healthLag
			return e.Kind == stateReached && e.Task == task && (noticed || e.Detail == "failed" || e.Detail == "expired")
		})
		return warned && len(outcomes) > 0 && outcomes[len(outcomes)-1].Detail != "succeeded"
	})
}

// An attempt was suspended after an unfinished run of the same task started failing.
func countsWaitAsSuccess(d *difference) bool {
	return d.missingWarning.Kind == "task_failing" && all(d.missingWarning.Subjects, func(task string) bool {
		unfinished := d.baseline.unfinished(d.at)
		returns := filter(between(d.baseline.Events, 0, d.at), func(e event) bool { return e.Kind == handlerReturned && e.Task == task })
		first := slices.IndexFunc(returns, func(e event) bool {
			failed := strings.HasPrefix(e.Detail, "error") || e.Detail == "panic"
			return failed && slices.ContainsFunc(unfinished, func(call event) bool { return call.Run == e.Run })
		})
		return first >= 0 && slices.ContainsFunc(returns[first:], func(e event) bool { return strings.HasPrefix(e.Detail, "suspension") })
	})
}

func overtakesWithinAThird(d *difference) bool {
	return overtakes(d) && len(d.slowedBacklogs(4.0/3)) == 0
}

func overtakes(d *difference) bool {
	return d.plan.releaseAt(d.at).Slots >= 4 && d.startsInstead(func(later, earlier event) bool {
		return later.Tenant == earlier.Tenant && jobName(later.Input) != jobName(earlier.Input)
	})
}
