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
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
)

// diagnostics derives health warnings and gauges from the state and the dispatcher.
type diagnostics struct {
	replica  *Replica
	runs     *Runs
	dispatch *dispatch.Dispatcher
	log      *slog.Logger
}

// waiting says what stands still: schedules for their Go triggers and runs for a handler, which the leader knows, and schedules
// for a run that does not end.
func (d *diagnostics) waiting() []string {
	var unasked, silenced, lacking, unfit, unread, shut []string
	for _, u := range d.dispatch.StalledSchedules() {
		unasked = append(unasked, fmt.Sprintf(message.ScheduleBlocked, u.Schedule, unanswered(u)))
	}

	for sc := range cluster.Walk(d.replica.raft, (*store.State).Silenced) {
		silenced = append(silenced, fmt.Sprintf(message.ScheduleSkipping, sc.ID, forecast.Silenced(sc, d.runs.BlockingStep(sc))))
	}
	for l := range cluster.Walk(d.replica.raft, (*store.State).Lacks) {
		lacking = append(lacking, fmt.Sprintf(message.ScheduleMissingUpstream, l.Schedule, l.After))
	}
	for run := range cluster.Walk(d.replica.raft, (*store.State).Misfits) {
		unfit = append(unfit, fmt.Sprintf(message.StepsIncompatible, run.ID, FirstLine(errorOf(run))))
	}
	for u := range cluster.Walk(d.replica.raft, (*store.State).Unread) {
		unread = append(unread, fmt.Sprintf(message.InputUndecodable, u.Runs, u.Task, FirstLine(u.Error)))
	}
	for q := range cluster.Walk(d.replica.raft, (*store.State).AllQueues) {
		if q.Shut.Pause > 0 {
			shut = append(shut, fmt.Sprintf(message.BreakerProbing,
				q.Name, q.Shut.Failed, q.Shut.Of, time.Duration(q.Shut.Pause)))
		}
	}

	return slices.Concat(few(shut, message.MoreBreakers), few(d.canariesOver(), message.MoreCanaries), few(unasked, message.MoreBlockedSchedules),
		d.unmanned(), few(silenced, message.MoreSkippingSchedules), few(lacking, message.MoreMissingUpstream),
		few(unfit, message.MoreIncompatibleRuns), few(unread, message.MoreUndecodableTasks))
}

// unmanned says for which tasks runs wait that no live worker could have, on the leader.
func (d *diagnostics) unmanned() (reasons []string) {
	for of, runs := range d.dispatch.Unschedulable() {
		reasons = append(reasons, fmt.Sprintf(message.TaskUnschedulable, runs, of.Task, cmp.Or(of.Why, message.TaskNoHandler)))
	}
	return few(reasons, message.MoreUnschedulableTasks)
}

// warnOfUnmanned logs what unmanned says: once the workers have had time to come after a start, and then each hour. A task that was renamed with runs
// in its queue fails nothing, so nobody would look for it.
func (d *diagnostics) warnOfUnmanned(ctx context.Context) {
	look := time.NewTimer(lostAfter)
	defer look.Stop()
	for {
		select {
		case <-look.C:
		case <-ctx.Done():
			return
		}
		for _, reason := range d.unmanned() {
			d.log.Warn("runs have no worker", keyReason, reason)
		}
		look.Reset(time.Hour)
	}
}

// queueGauges measures the queues, on the leader.
func (d *diagnostics) queueGauges() []telemetry.QueueGauge {
	if !d.replica.raft.Leading() {
		return nil
	}
	ready := d.dispatch.Ready()
	var gauges []telemetry.QueueGauge
	for q := range cluster.Walk(d.replica.raft, (*store.State).AllQueues) {
		r := ready[q.Name]
		gauges = append(gauges, telemetry.QueueGauge{
			Queue: q.Name, Scheduled: max(q.Waiting-r.Runs, 0), Ready: r.Runs, Running: q.Leased, OldestAge: r.Oldest,
		})
	}
	return gauges
}

// nodeGauges measures the leader's contact to the others.
func (d *diagnostics) nodeGauges() []telemetry.NodeGauge {
	if !d.replica.raft.Leading() {
		return nil
	}
	var gauges []telemetry.NodeGauge
	for _, m := range d.replica.raft.Members() {
		if m.ID != d.replica.id && m.Contact >= 0 {
			gauges = append(gauges, telemetry.NodeGauge{Node: m.ID, Contact: m.Contact, Offset: m.Offset, Drift: m.Drift, Clock: m.Error > 0})
		}
	}
	return gauges
}

// canariesOver says which releases on trial have failed.
func (d *diagnostics) canariesOver() (over []string) {
	for r := range cluster.Walk(d.replica.raft, (*store.State).Records) {
		var c dispatch.Canary
		if r.Space == dispatch.Canaries && json.Unmarshal(r.Data, &c) == nil && c.Over() {
			over = append(over, fmt.Sprintf(message.CanaryStopped,
				c.Version, r.Key, c.Failed, FirstLine(c.Error)))
		}
	}
	return over
}
