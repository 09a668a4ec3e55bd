package node

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/store"
)

// diagnosticsCollector derives health warnings and gauges from state and dispatcher data.
type diagnosticsCollector struct {
	replica  *Replica
	runs     *RunService
	dispatch *dispatch.Dispatcher
	log      *slog.Logger
}

// describeStalls describes the schedules, queues and runs that cannot make progress. Some
// are visible only on the leader.
func (d *diagnosticsCollector) describeStalls() []string {
	var blocked, skipping, noUpstream, incompatible, undecodable, tripped []string
	for _, u := range d.dispatch.StalledSchedules() {
		blocked = append(blocked, fmt.Sprintf(message.ScheduleBlocked, u.Schedule, describeStall(u)))
	}

	for sc := range cluster.Walk(d.replica.raft, (*store.State).Silenced) {
		skipping = append(skipping, forecast.DescribeSkips(sc, d.runs.BlockingStep(sc)))
	}
	for l := range cluster.Walk(d.replica.raft, (*store.State).Lacks) {
		noUpstream = append(noUpstream, fmt.Sprintf(message.ScheduleMissingUpstream, l.Schedule, l.After))
	}
	for run := range cluster.Walk(d.replica.raft, (*store.State).Misfits) {
		incompatible = append(incompatible, fmt.Sprintf(message.StepsIncompatible, run.ID, FirstLine(lastError(run))))
	}
	for u := range cluster.Walk(d.replica.raft, (*store.State).Unread) {
		undecodable = append(undecodable, fmt.Sprintf(message.InputUndecodable, u.Runs, u.Task, FirstLine(u.Error)))
	}
	for q := range cluster.Walk(d.replica.raft, (*store.State).AllQueues) {
		if q.TrippedKeys > 0 {
			tripped = append(tripped, fmt.Sprintf(message.KeyBreakersTripped, q.Name, q.TrippedKeys))
		}
		if q.Shut.Pause > 0 {
			tripped = append(tripped, fmt.Sprintf(message.BreakerProbing,
				q.Name, q.Shut.Failed, q.Shut.Of, time.Duration(q.Shut.Pause)))
		}
	}

	return slices.Concat(d.describeRepairs(), d.describeStalledQueues(), d.describeStarvedQueues(), summarize(tripped, message.MoreBreakers), summarize(d.describeFailedCanaries(), message.MoreCanaries), summarize(blocked, message.MoreBlockedSchedules),
		d.describeBlockedTicks(), d.describeUnschedulable(), summarize(skipping, message.MoreSkippingSchedules), summarize(noUpstream, message.MoreMissingUpstream),
		summarize(incompatible, message.MoreIncompatibleRuns), summarize(undecodable, message.MoreUndecodableTasks))
}

// describeRepairs reports the faults that made this node rebuild its dispatcher, until a
// day has passed without one.
func (d *diagnosticsCollector) describeRepairs() []string {
	r := d.dispatch.Repairs()
	if r.Count == 0 || r.Ago > 24*time.Hour {
		return nil
	}
	return []string{fmt.Sprintf(message.DispatcherRebuilt, r.Count, r.Ago.Round(time.Second), FirstLine(r.Cause.Error()))}
}

// describeStalledQueues describes the queues that have due runs and free capacity but
// make no progress. It returns nil on a follower.
func (d *diagnosticsCollector) describeStalledQueues() (reasons []string) {
	for _, q := range d.dispatch.StalledQueues() {
		reasons = append(reasons, fmt.Sprintf(message.QueueStalled, q.Queue, q.For.Round(time.Second), q.Run))
	}
	return summarize(reasons, message.MoreStalledQueues)
}

// describeBlockedTicks describes the schedules that cannot enqueue a run because their
// queue or tenant has reached MaxWaiting. It returns nil on a follower.
func (d *diagnosticsCollector) describeBlockedTicks() (reasons []string) {
	for _, t := range d.dispatch.BlockedTicks() {
		format := message.TickAwaitsQueue
		name, isTenant := t.Queue.OfTenant()
		if isTenant {
			format = message.TickAwaitsTenant
		}
		reasons = append(reasons, fmt.Sprintf(format, t.Schedule, name, t.Queue.MaxWaiting))
	}
	return summarize(reasons, message.MoreBlockedTicks)
}

// describeUnschedulable describes pending runs that no live worker can execute. It returns
// nil on a follower.
func (d *diagnosticsCollector) describeUnschedulable() (reasons []string) {
	for group, runs := range d.dispatch.Unschedulable() {
		reasons = append(reasons, fmt.Sprintf(message.TaskUnschedulable, runs, group.Task, cmp.Or(group.Why, message.TaskNoHandler)))
	}
	return summarize(reasons, message.MoreUnschedulableTasks)
}

// logUnschedulable logs unschedulable runs once workers have had time to connect,
// and then hourly. Such runs, as after renaming a task, never fail and would go unnoticed.
func (d *diagnosticsCollector) logUnschedulable(ctx context.Context) {
	for delay := workerLossTimeout; clock.Sleep(ctx, delay); delay = time.Hour {
		for _, reason := range d.describeUnschedulable() {
			d.log.Warn("no worker for pending runs", keyReason, reason)
		}
	}
}

func (d *diagnosticsCollector) describeFailedCanaries() (reasons []string) {
	for r := range cluster.Walk(d.replica.raft, (*store.State).Records) {
		var c dispatch.CanaryRollout
		if r.Space == dispatch.Canaries && json.Unmarshal(r.Data, &c) == nil && c.Over() {
			reasons = append(reasons, fmt.Sprintf(message.CanaryStopped,
				c.Version, r.Key, c.Failed, FirstLine(c.Error)))
		}
	}
	return reasons
}
