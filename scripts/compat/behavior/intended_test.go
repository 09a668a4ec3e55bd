package main

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// differ returns the first difference between two traces that both begin with common.
func differ(t *testing.T, p *plan, common []event, baseline, candidate trace) *difference {
	t.Helper()
	baseline.Events, candidate.Events = slices.Concat(common, baseline.Events), slices.Concat(common, candidate.Events)
	d := new(comparison).compare(p, []trace{sorted(baseline)}, sorted(candidate)).difference
	if d == nil {
		t.Fatal("the traces do not differ")
	}
	return d
}

// wantExcused checks whether any change since 0.10.0 excuses d.
func wantExcused(t *testing.T, situation string, d *difference, want bool) {
	t.Helper()
	got := slices.ContainsFunc(intendedSince("d1b01c80e5d4"), func(i intendedDifference) bool { return i.excuses(d) })
	if got != want {
		t.Errorf("%s: excused = %v, want %v", situation, got, want)
	}
}

func programWith(r release, later ...action) *plan {
	return &plan{Actions: append([]action{{Kind: deploy, Release: &r}}, later...), End: 10 * time.Hour}
}

func tickCall(at time.Duration, schedule string, tick time.Duration, input string) event {
	e := called(at, input)
	e.Run, e.Schedule, e.Tick = schedule+"@"+tick.String(), schedule, tick
	return e
}

func queueCall(at time.Duration, queue, input string) event {
	e := called(at, input)
	e.Queue = queue
	return e
}

func returnOf(call event, at time.Duration) event {
	call.At, call.Kind = at, handlerReturned
	return call
}

func TestIntended_StartedRunKeepsItsInput(t *testing.T) {
	p := programWith(release{Slots: 1})
	start := tickCall(1, "s", 1, "old")
	started := []event{start, returnOf(start, 2)}
	old, replaced := traceOf(tickCall(5, "s", 1, "old")), traceOf(tickCall(5, "s", 1, "new"))

	wantExcused(t, "kept", differ(t, p, started, replaced, old), true)
	wantExcused(t, "replaced", differ(t, p, started, old, replaced), false)
	wantExcused(t, "not started", differ(t, p, nil, replaced, old), false)
	wantExcused(t, "only later", differ(t, p, started, old, traceOf(tickCall(6, "s", 1, "old"))), false)
	wantExcused(t, "reported", differ(t, p, started, replaced, old.warning(3, "schedule_older_run", "s")), true)
	wantExcused(t, "another is reported", differ(t, p, started, replaced, old.warning(3, "schedule_older_run", "s", "other")), false)

	if !replacesInput(differ(t, p, started, old, replaced)) || replacesInput(differ(t, p, started, replaced, old)) {
		t.Error("the self-test does not tell the regression from its repair")
	}
}

func TestIntended_ExecutingRunIsNotReported(t *testing.T) {
	p := programWith(release{Slots: 1})
	start, reported := tickCall(1, "s", 1, "old"), trace{}.warning(3, "schedule_older_run", "s")

	wantExcused(t, "executing", differ(t, p, []event{start, returnOf(start, 4)}, reported, trace{}), true)
	wantExcused(t, "its step is executing", differ(t, p, []event{called(1, "step/"+start.Run)}, reported, trace{}), true)
	wantExcused(t, "waiting", differ(t, p, []event{start, returnOf(start, 2)}, reported, trace{}), false)
	wantExcused(t, "another kind", differ(t, p, []event{start}, trace{}.warning(3, "schedule_failing", "s"), trace{}), false)
}

func TestIntended_WarningOutlastsFailedRuns(t *testing.T) {
	p := programWith(release{Slots: 1})
	ended := func(at time.Duration, state string) event {
		return event{At: at, Kind: stateReached, Run: state, Task: mailTask, Detail: state}
	}
	failed, recovered := ended(2*time.Minute, "failed"), ended(3*time.Minute, "succeeded")
	before := trace{}.warning(time.Minute, "task_failing", mailTask)
	after := before.warning(5*time.Minute, "task_failing", mailTask)

	wantExcused(t, "gave up", differ(t, p, []event{failed}, before, after), true)
	wantExcused(t, "recovered", differ(t, p, []event{failed, recovered}, before, after), false)
	wantExcused(t, "canceled", differ(t, p, []event{ended(2*time.Minute, "canceled")}, before, after), false)
	wantExcused(t, "never reported", differ(t, p, []event{failed}, trace{}, trace{}.warning(5*time.Minute, "task_failing", mailTask)), false)
	wantExcused(t, "reported between two polls", differ(t, p, []event{failed}, trace{Logged: before.Warnings}, trace{}.warning(5*time.Minute, "task_failing", mailTask)), true)
	wantExcused(t, "another task", differ(t, p, []event{failed}, before, before.warning(5*time.Minute, "task_failing", "other")), false)
	wantExcused(t, "ends early", differ(t, p, []event{failed}, after, before), false)
}

func TestIntended_WaitCountsAsSuccess(t *testing.T) {
	p := programWith(release{Slots: 2})
	returned := func(at time.Duration, run, detail string) event {
		return event{At: at, Kind: handlerReturned, Run: run, Task: mailTask, Detail: detail}
	}
	failing := []event{called(1, "a"), returned(3, "a", "error scripted")}
	waits := func(at time.Duration) []event {
		return append(slices.Clone(failing), returned(at, "b", "suspension or panic"))
	}
	warned := trace{}.warning(5, "task_failing", mailTask)

	wantExcused(t, "after the error", differ(t, p, waits(4), warned, trace{}), true)
	wantExcused(t, "before the error", differ(t, p, waits(2), warned, trace{}), false)
	wantExcused(t, "no wait", differ(t, p, failing, warned, trace{}), false)
	wantExcused(t, "a new warning", differ(t, p, waits(4), trace{}, warned), false)

	failing[1].Detail = "panic"
	wantExcused(t, "after a panic", differ(t, p, waits(4), warned, trace{}), true)
	wantExcused(t, "only panics", differ(t, p, append(failing, returned(4, "b", "panic")), warned, trace{}), false)
}

func TestIntended_MissedTicksKeepTheirOrder(t *testing.T) {
	p := programWith(release{Slots: 1}, action{At: 10, Kind: deploy, Release: &release{Slots: 1}})
	starts := []event{{Kind: actionReturned, Action: deploy}, {At: 20, Kind: actionReturned, Action: deploy}}
	calls := func(schedule string, tick time.Duration) trace { return traceOf(tickCall(30, schedule, tick, "x")) }

	wantExcused(t, "earlier first", differ(t, p, starts, calls("b", 12), calls("a", 11)), true)
	wantExcused(t, "later first", differ(t, p, starts, calls("a", 11), calls("b", 12)), false)
	wantExcused(t, "one schedule", differ(t, p, starts, calls("a", 12), calls("a", 11)), false)
	wantExcused(t, "not missed", differ(t, p, starts, calls("b", 22), calls("a", 21)), false)
	wantExcused(t, "a nanosecond earlier", differ(t, p, starts, calls("a", 11), traceOf(tickCall(29, "a", 11, "x"))), true)
	wantExcused(t, "still earlier", differ(t, p, starts, calls("a", 11), traceOf(tickCall(25, "a", 11, "x"))), false)
	wantExcused(t, "lost", differ(t, p, starts, calls("a", 11), trace{}), false)

	beside := func(tick time.Duration) []event { return append(slices.Clone(starts), tickCall(30, "b", tick, "x")) }
	enqueued := traceOf(called(30, "backlog/0"))
	wantExcused(t, "beside a later one", differ(t, p, beside(12), enqueued, calls("a", 11)), true)
	wantExcused(t, "beside an earlier one", differ(t, p, beside(11), enqueued, calls("a", 12)), false)
	wantExcused(t, "left behind", differ(t, p, beside(12), calls("a", 11), enqueued), false)
	wantExcused(t, "alone", differ(t, p, starts, enqueued, calls("a", 11)), false)
}

func TestIntended_MissedTickOutlivesOverdueRun(t *testing.T) {
	p := programWith(release{Slots: 1}, action{At: 10, Kind: deploy, Release: &release{Slots: 1, Schedules: []schedule{{ID: "declared"}}}})
	ended := func(at time.Duration, schedule, state string) []event {
		end := event{At: at, Kind: stateReached, Run: "old", Schedule: schedule, Detail: state}
		return []event{{Kind: actionReturned, Action: deploy}, {At: 20, Kind: actionReturned, Action: deploy}, end}
	}
	missed := traceOf(tickCall(30, "s", 11, "x"))

	wantExcused(t, "expired", differ(t, p, ended(20, "s", "expired"), trace{}, missed), true)
	wantExcused(t, "lost", differ(t, p, ended(20, "s", "expired"), missed, trace{}), false)
	wantExcused(t, "only earlier", differ(t, p, ended(20, "s", "expired"), traceOf(tickCall(40, "s", 11, "x")), missed), false)
	wantExcused(t, "before the outage", differ(t, p, ended(5, "s", "expired"), trace{}, missed), false)
	wantExcused(t, "canceled", differ(t, p, ended(20, "s", "canceled"), trace{}, missed), false)
	wantExcused(t, "another schedule", differ(t, p, ended(20, "other", "expired"), trace{}, missed), false)
	wantExcused(t, "not missed", differ(t, p, ended(20, "s", "expired"), trace{}, traceOf(tickCall(30, "s", 21, "x"))), false)
	wantExcused(t, "declared", differ(t, p, ended(20, "declared", "expired"), trace{}, traceOf(tickCall(30, "declared", 11, "x"))), false)
}

func TestIntended_LimitedQueueIsNotOvertaken(t *testing.T) {
	limit := func(n int) *plan { return programWith(release{Slots: 4, Queues: map[string]queue{"bulk": {Limit: n}}}) }
	busyWith := func(queue string) []event {
		return []event{queueCall(1, queue, "x/0"), queueCall(1, queue, "x/1"), queueCall(1, queue, "x/2")}
	}
	backlog, later := traceOf(queueCall(2, "bulk", "backlog/0")), traceOf(queueCall(2, "default", "later/0"))

	wantExcused(t, "the line has its quarter", differ(t, limit(2), busyWith("default"), later, backlog), true)
	wantExcused(t, "the line has no slot", differ(t, limit(2), busyWith("other"), later, backlog), false)
	wantExcused(t, "a high limit", differ(t, limit(3), busyWith("default"), later, backlog), false)
	wantExcused(t, "no limit", differ(t, limit(0), busyWith("default"), later, backlog), false)
	wantExcused(t, "overtaken", differ(t, limit(2), busyWith("default"), backlog, later), false)

	waiting := limit(2)
	waiting.Actions = append(waiting.Actions, action{At: 1, Kind: enqueue, Call: call{Job: "backlog"}})
	next := queueCall(3, "bulk", "backlog/0")
	large, small := traceOf(queueCall(2, "default", "later/0"), next), traceOf(queueCall(2, "other", "small/0"), next)
	full := append(busyWith("bulk")[:2], queueCall(1, "default", "y/0"))

	wantExcused(t, "a smaller line overtakes instead", differ(t, waiting, busyWith("default"), large, small), true)
	wantExcused(t, "a larger line overtakes instead", differ(t, waiting, busyWith("default"), small, large), false)
	wantExcused(t, "nothing waits in the queue", differ(t, limit(2), busyWith("default"), large, small), false)
	wantExcused(t, "the queue is at its limit", differ(t, waiting, full, large, small), false)

	critical := queueCall(2, "bulk", "backlog/0")
	critical.Priority = "critical"
	wantExcused(t, "no extra slot", differ(t, limit(2), append(busyWith("default"), critical), later, trace{}), true)
	wantExcused(t, "not critical", differ(t, limit(2), append(busyWith("default"), backlog.Events...), later, trace{}), false)
	wantExcused(t, "a slot stays empty", differ(t, limit(2), append(busyWith("default")[:2], critical), later, trace{}), false)
}

func TestSelfTest_TellsAStarvedBacklogFromOvertaking(t *testing.T) {
	bulk := action{Kind: enqueue, Count: 20, Call: call{Job: "backlog", Options: options{Queue: "bulk"}}}
	r := release{Slots: 4, Queues: map[string]queue{"bulk": {Limit: 1}}}
	var started []event
	for i := range bulk.Count - 1 {
		started = append(started, queueCall(0, "bulk", fmt.Sprint("backlog/", i)))
	}
	overtakenUntil := func(p *plan, end time.Duration) *difference {
		return differ(t, p, started,
			traceOf(queueCall(9*time.Minute, "bulk", "backlog/last")),
			traceOf(queueCall(9*time.Minute, "default", "later/0"), queueCall(end, "bulk", "backlog/last")))
	}

	if d := overtakenUntil(programWith(r, bulk), 12*time.Minute); !overtakesWithinAThird(d) || starvesLimitedQueue(d) {
		t.Error("a third longer counts as a regression")
	}
	if d := overtakenUntil(programWith(r, bulk), time.Hour); overtakesWithinAThird(d) || !starvesLimitedQueue(d) {
		t.Error("an hour instead of nine minutes does not count as a regression")
	}
	paused := programWith(r, bulk, action{At: 10 * time.Minute, Kind: pauseQueue, Target: "bulk"})
	if starvesLimitedQueue(overtakenUntil(paused, time.Hour)) {
		t.Error("a pause counts as a regression")
	}
}

func TestIntended_RetryOfEndingRunIsRefused(t *testing.T) {
	p := programWith(release{Slots: 1})
	retry := func(result string) event {
		return event{At: 2, Kind: actionReturned, Action: retryRun, Detail: "a/0 <nil> " + result}
	}
	started := []event{called(1, "a/0")}
	canceled := event{At: 5, Kind: stateReached, Run: "a/0", Detail: "canceled"}
	dropped, refused := traceOf(retry("ok"), canceled), traceOf(retry("error ErrConflict"), canceled)

	wantExcused(t, "refused", differ(t, p, started, dropped, refused), true)
	wantExcused(t, "accepted", differ(t, p, started, refused, dropped), false)
	wantExcused(t, "not started", differ(t, p, nil, dropped, refused), false)
	wantExcused(t, "it took effect", differ(t, p, started, traceOf(retry("ok"), called(3, "a/0"), canceled), refused), false)
}

func TestIntended_ExclusiveRetryWaits(t *testing.T) {
	program := func(exclusive bool) *plan {
		return programWith(release{Slots: 2}, action{Kind: enqueue, Call: call{Job: "a", Options: options{Exclusive: exclusive}}})
	}
	first, retry := called(1, "a/0"), event{At: 3, Kind: actionReturned, Action: retryRun}
	atOnce, later := traceOf(called(3, "a/0")), traceOf(called(9, "a/0"))

	wantExcused(t, "waits", differ(t, program(true), []event{first, retry}, atOnce, later), true)
	wantExcused(t, "overlaps", differ(t, program(true), []event{first, retry}, later, atOnce), false)
	wantExcused(t, "not exclusive", differ(t, program(false), []event{first, retry}, atOnce, later), false)
	wantExcused(t, "it has returned", differ(t, program(true), []event{first, returnOf(first, 2), retry}, atOnce, later), false)
}
