package console

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/failing"
	"github.com/escapement-go/scheduler/internal/test/golden"
	"github.com/escapement-go/scheduler/store"
)

func TestAlerts_MatchGoldenFile(t *testing.T) {
	now := time.Date(2000, 1, 1, 3, 0, 0, 0, time.UTC)
	ran, skipped := Mark{Outcome: scheduler.TickRan, State: "succeeded"}, Mark{At: now, Outcome: scheduler.TickSkipped}
	schedule := func(id string, paused bool, last ...Mark) Schedule {
		return Schedule{Schedule: scheduler.Schedule{ID: id, Task: id, Paused: paused}, Last: last}
	}
	queue := func(q scheduler.QueueStats, waits time.Duration) Queue {
		return Queue{QueueStats: q, Longest: waits.String(), Oldest: &Run{Run: scheduler.Run{Due: now.Add(-waits)}}}
	}
	person := func(signal string) Run { return Run{Run: scheduler.Run{Signal: signal, Created: now}} }
	reports := func(ok bool, problems ...health.Problem) []node.MemberHealth {
		return []node.MemberHealth{{Node: "a", OK: ok, Problems: problems}}
	}
	payrollFailed := failing.Verdicts{{Schedule: "payroll"}: {Streak: 1}}
	renamed := []Run{{Run: scheduler.Run{Task: "mail"}}}

	examples := []struct {
		name  string
		input alertRuleInput
	}{
		{"healthy", alertRuleInput{health: reports(true, health.ClockUnverified.New("")), schedules: []Schedule{schedule("daily", false, skipped, ran)}}},
		{"a node without a leader", alertRuleInput{health: reports(false, health.NoLeader.New(""))}},
		{"a node with a late backup", alertRuleInput{health: reports(true, health.BackupFailed.New("", "disk full"))}},
		{"19 failures at the baseline rate", alertRuleInput{causes: []Cause{{Cause: "c", Task: "mail", N: 19, Failed: 19}}, baseline: map[string]int{"c": 19 * 96}}},
		{"20 failures at the baseline rate", alertRuleInput{causes: []Cause{{Cause: "c", Task: "mail", N: 20, Failed: 20}}, baseline: map[string]int{"c": 20 * 96}}},
		{"five retrying runs with a new cause", alertRuleInput{causes: []Cause{{Cause: "c", Task: "mail", N: 5, Retrying: 5}}}},
		{"the same once their task keeps failing", alertRuleInput{
			causes: []Cause{{Cause: "c", Task: "mail", N: 5, Retrying: 5}}, verdicts: failing.Verdicts{{Task: "mail"}: {Retries: new(store.Failing)}},
			health: reports(true, health.TaskFailing.New("mail", "mail", 5, "r", "refused")),
		}},
		{"runs of two tasks that were lost with a process", alertRuleInput{causes: []Cause{
			{Cause: "c", Task: "mail", N: 30, Failed: 20, Retrying: 10, lost: true}, {Cause: "d", Task: "sms", N: 5, Failed: 5, lost: true},
		}}},
		{"lost runs that are being retried", alertRuleInput{causes: []Cause{{Cause: "c", Task: "mail", N: 30, Retrying: 30, lost: true}}}},
		{"a failing schedule that also skips ticks", alertRuleInput{
			schedules: []Schedule{schedule("sync", false, ran, skipped)},
			health:    reports(true, health.ScheduleRetrying.New("sync", "sync", "r", 9, "denied for password=hunter2")),
		}},
		{"a run that hangs", alertRuleInput{schedules: []Schedule{schedule("sync", false, ran, Mark{Outcome: scheduler.TickRan, State: "running"}, skipped, skipped)}}},
		{"a failed tick that a later success has cleared", alertRuleInput{schedules: []Schedule{schedule("payroll", false, Mark{Outcome: scheduler.TickRan, State: "failed"})}}},
		{"a run that has failed", alertRuleInput{verdicts: payrollFailed, schedules: []Schedule{schedule("payroll", false, ran, Mark{Outcome: scheduler.TickRan, State: "failed"})}}},
		{"a schedule whose task already has an alert", alertRuleInput{
			verdicts:  payrollFailed,
			causes:    []Cause{{Cause: "c", Task: "payroll", N: 20, Failed: 20}},
			schedules: []Schedule{schedule("payroll", false, Mark{Outcome: scheduler.TickRan, State: "failed"})},
		}},
		{"a job of serve that every rule finds", alertRuleInput{
			verdicts:  payrollFailed,
			jobs:      map[failing.Job]failing.Recent{{Schedule: "payroll"}: {Run: &store.Run{Spec: &store.Spec{Task: "payroll"}, State: store.Failed}, Failed: 20}},
			causes:    []Cause{{Cause: "c", Task: "payroll", N: 20, Failed: 20}},
			schedules: []Schedule{schedule("payroll", false, Mark{Outcome: scheduler.TickRan, State: "failed"})},
			health:    reports(true, health.ScheduleFailed.New("payroll", "payroll", 20, "refused")),
		}},
		{"an unregistered trigger", alertRuleInput{schedules: []Schedule{schedule("tides", false, Mark{Outcome: scheduler.TickBlocked})}}},
		{"ticks that were missed in a pause", alertRuleInput{schedules: []Schedule{schedule("purge", true, ran, Mark{Outcome: scheduler.TickMissed})}}},
		{"a queue at its limit", alertRuleInput{now: now, queues: []Queue{queue(scheduler.QueueStats{Name: "media", Limit: 16, Leased: 16, Waiting: 900}, 9*time.Minute)}}},
		{"a queue that is paused", alertRuleInput{now: now, queues: []Queue{queue(scheduler.QueueStats{Name: "mail", Paused: true, Waiting: 1}, time.Hour)}}},
		{"a short wait", alertRuleInput{now: now, queues: []Queue{queue(scheduler.QueueStats{Name: "mail", Waiting: 5}, 59*time.Second)}}},
		{"a task without a handler", alertRuleInput{unschedulable: []Run{{Run: scheduler.Run{Task: "old.name"}}}}},
		{"a task whose label no worker has", alertRuleInput{unschedulable: renamed, health: reports(true, health.TaskUnschedulable.New("mail", 1, "mail", "no worker has the label gpu"))}},
		{"a warning about a task that already has an alert", alertRuleInput{unschedulable: renamed, health: reports(true, health.TaskUnschedulable.New("mail", 1, "mail", "no worker"))}},
		{"the same from an earlier release", alertRuleInput{unschedulable: renamed, health: reports(true, health.FromReason(`task "mail" cannot run (1 pending): no worker`))}},
		{"warnings that only quote that task's name", alertRuleInput{unschedulable: renamed, health: reports(true,
			health.KeyBreakersTripped.New("mail", "mail", 2), health.BackupFailed.New("", `cannot open "mail"`))}},
		{"three waits on two signals", alertRuleInput{signalWaits: []Run{person("editors"), person("editors"), person("legal")}}},
		{"a proposal", alertRuleInput{proposals: []unreviewedAIProposal{{Created: now}}}},
	}
	var got bytes.Buffer
	for _, x := range examples {
		fmt.Fprintf(&got, "%s\n", x.name)
		for _, n := range evaluateAlerts(&x.input) {
			fmt.Fprintf(&got, "\t%-8s %s. %s\n", n.Level, n.Title, n.Text)
		}
	}

	golden.Check(t, "testdata/alerts.txt", got.String())
}
