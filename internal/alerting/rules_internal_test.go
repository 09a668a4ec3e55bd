package alerting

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
	ran, skipped := Tick{Outcome: scheduler.TickRan, State: "succeeded"}, Tick{At: now, Outcome: scheduler.TickSkipped}
	schedule := func(id string, paused bool, last ...Tick) Schedule {
		return Schedule{ID: id, Task: id, Paused: paused, Last: last}
	}
	queue := func(q scheduler.QueueStats, waits time.Duration) Queue {
		return Queue{QueueStats: q, Longest: waits.String(), Oldest: &scheduler.Run{Due: now.Add(-waits)}}
	}
	person := func(signal string) scheduler.Run { return scheduler.Run{Signal: signal, Created: now} }
	reports := func(ok bool, problems ...health.Problem) []node.MemberHealth {
		return []node.MemberHealth{{Node: "a", OK: ok, Problems: problems}}
	}
	payrollFailed := failing.Verdicts{{Schedule: "payroll"}: {Streak: 1}}
	renamed := []scheduler.Run{{Task: "mail"}}

	examples := []struct {
		name  string
		input Input
	}{
		{"healthy", Input{Health: reports(true, health.ClockUnverified.New("")), Schedules: []Schedule{schedule("daily", false, skipped, ran)}}},
		{"a node without a leader", Input{Health: reports(false, health.NoLeader.New(""))}},
		{"a node with a late backup", Input{Health: reports(true, health.BackupFailed.New("", "disk full"))}},
		{"19 failures at the baseline rate", Input{Causes: []Cause{{Cause: "c", Task: "mail", N: 19, Failed: 19}}, Baseline: map[string]int{"c": 19 * 96}}},
		{"20 failures at the baseline rate", Input{Causes: []Cause{{Cause: "c", Task: "mail", N: 20, Failed: 20}}, Baseline: map[string]int{"c": 20 * 96}}},
		{"five retrying runs with a new cause", Input{Causes: []Cause{{Cause: "c", Task: "mail", N: 5, Retrying: 5}}}},
		{"the same once their task keeps failing", Input{
			Causes: []Cause{{Cause: "c", Task: "mail", N: 5, Retrying: 5}}, Verdicts: failing.Verdicts{{Task: "mail"}: {Retries: new(store.Failing)}},
			Health: reports(true, health.TaskFailing.New("mail", "mail", 5, "r", "refused")),
		}},
		{"runs of two tasks that were lost with a process", Input{Causes: []Cause{
			{Cause: "c", Task: "mail", N: 30, Failed: 20, Retrying: 10, Lost: true}, {Cause: "d", Task: "sms", N: 5, Failed: 5, Lost: true},
		}}},
		{"lost runs that are being retried", Input{Causes: []Cause{{Cause: "c", Task: "mail", N: 30, Retrying: 30, Lost: true}}}},
		{"a failing schedule that also skips ticks", Input{
			Schedules: []Schedule{schedule("sync", false, ran, skipped)},
			Health:    reports(true, health.ScheduleRetrying.New("sync", "sync", "r", 9, "denied for password=hunter2")),
		}},
		{"a run that hangs", Input{Schedules: []Schedule{schedule("sync", false, ran, Tick{Outcome: scheduler.TickRan, State: "running"}, skipped, skipped)}}},
		{"a failed tick that a later success has cleared", Input{Schedules: []Schedule{schedule("payroll", false, Tick{Outcome: scheduler.TickRan, State: "failed"})}}},
		{"a run that has failed", Input{Verdicts: payrollFailed, Schedules: []Schedule{schedule("payroll", false, ran, Tick{Outcome: scheduler.TickRan, State: "failed"})}}},
		{"a schedule whose task already has an alert", Input{
			Verdicts:  payrollFailed,
			Causes:    []Cause{{Cause: "c", Task: "payroll", N: 20, Failed: 20}},
			Schedules: []Schedule{schedule("payroll", false, Tick{Outcome: scheduler.TickRan, State: "failed"})},
		}},
		{"a job of serve that every rule finds", Input{
			Verdicts:  payrollFailed,
			jobs:      map[failing.Job]failing.Recent{{Schedule: "payroll"}: {Run: &store.Run{Spec: &store.Spec{Task: "payroll"}, State: store.Failed}, Failed: 20}},
			Causes:    []Cause{{Cause: "c", Task: "payroll", N: 20, Failed: 20}},
			Schedules: []Schedule{schedule("payroll", false, Tick{Outcome: scheduler.TickRan, State: "failed"})},
			Health:    reports(true, health.ScheduleFailed.New("payroll", "payroll", 20, "refused")),
		}},
		{"an unregistered trigger", Input{Schedules: []Schedule{schedule("tides", false, Tick{Outcome: scheduler.TickBlocked})}}},
		{"ticks that were missed in a pause", Input{Schedules: []Schedule{schedule("purge", true, ran, Tick{Outcome: scheduler.TickMissed})}}},
		{"a queue at its limit", Input{Now: now, Queues: []Queue{queue(scheduler.QueueStats{Name: "media", Limit: 16, Leased: 16, Waiting: 900}, 9*time.Minute)}}},
		{"a queue that is paused", Input{Now: now, Queues: []Queue{queue(scheduler.QueueStats{Name: "mail", Paused: true, Waiting: 1}, time.Hour)}}},
		{"a short wait", Input{Now: now, Queues: []Queue{queue(scheduler.QueueStats{Name: "mail", Waiting: 5}, 59*time.Second)}}},
		{"a task without a handler", Input{Unschedulable: []scheduler.Run{{Task: "old.name"}}}},
		{"a task whose label no worker has", Input{Unschedulable: renamed, Health: reports(true, health.TaskUnschedulable.New("mail", 1, "mail", "no worker has the label gpu"))}},
		{"a warning about a task that already has an alert", Input{Unschedulable: renamed, Health: reports(true, health.TaskUnschedulable.New("mail", 1, "mail", "no worker"))}},
		{"the same from an earlier release", Input{Unschedulable: renamed, Health: reports(true, health.FromReason(`task "mail" cannot run (1 pending): no worker`))}},
		{"warnings that only quote that task's name", Input{Unschedulable: renamed, Health: reports(true,
			health.KeyBreakersTripped.New("mail", "mail", 2), health.BackupFailed.New("", `cannot open "mail"`))}},
		{"three waits on two signals", Input{SignalWaits: []scheduler.Run{person("editors"), person("editors"), person("legal")}}},
		{"a proposal", Input{Proposals: []time.Time{now}}},
	}
	var got bytes.Buffer
	for _, x := range examples {
		fmt.Fprintf(&got, "%s\n", x.name)
		for _, n := range Evaluate(&x.input) {
			fmt.Fprintf(&got, "\t%-8s %s. %s\n", n.Level, n.Title, n.Text)
		}
	}

	golden.Check(t, "testdata/alerts.txt", got.String())
}
