package node

import (
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/store"
)

// diagnosticsCollector derives health warnings and gauges from state and dispatcher data.
type diagnosticsCollector struct {
	replica  *replica.Replica
	runs     *RunService
	dispatch dispatchInspector
	upcoming *upcomingEstimator
	log      *slog.Logger

	objectives *ObjectiveService
}

// A dispatchInspector is the read-only side of a [dispatch.Dispatcher].
type dispatchInspector interface {
	PostponedTicks() map[string]int
	Backlog(dispatch.BacklogQuery) *dispatch.Backlog
	BlockedTicks() []dispatch.QuotaBlockedSchedule
	FailingWorkers() []dispatch.FailingWorker
	QuarantinedTasks(*store.State) []dispatch.QuarantinedTask
	Repairs() dispatch.RepairStatus
	Silence(session uint64) time.Duration
	SilentWorkers(*store.State) map[uint64]dispatch.SilentWorker
	StalledQueues() []dispatch.StalledQueue
	StalledSchedules() []dispatch.StalledSchedule
	TasksAwaitingVoter() []string
	Unschedulable() []dispatch.UnschedulableRuns
	Waits(dispatch.BacklogQuery) map[string]dispatch.QueueWait
	WaitsBehindKeys(dispatch.StateView) map[string]time.Duration
}

// describeStalls describes the schedules, queues and runs that cannot make progress. Some
// are visible only on the leader.
func (d *diagnosticsCollector) describeStalls() []health.Problem {
	var blocked, noUpstream, incompatible, undecodable []health.Problem
	for _, u := range d.dispatch.StalledSchedules() {
		blocked = append(blocked, health.ScheduleBlocked.New(u.Schedule, u.Schedule, describeStall(u)))
	}

	for l := range cluster.Walk(d.replica.Raft(), (*store.State).Lacks) {
		noUpstream = append(noUpstream, health.ScheduleMissingUpstream.New(l.Schedule, l.Schedule, l.After))
	}
	for run := range cluster.Walk(d.replica.Raft(), (*store.State).Misfits) {
		incompatible = append(incompatible, health.StepsIncompatible.New(run.ID.String(), run.ID, nodeerr.FirstLine(lastError(run))))
	}
	for u := range cluster.Walk(d.replica.Raft(), (*store.State).Unread) {
		p := health.InputUndecodable.New(u.Task, u.Runs, u.Task, nodeerr.FirstLine(u.Error))
		p.Run = u.Run.String()
		undecodable = append(undecodable, p)
	}

	return slices.Concat(d.describeRepairs(), d.describeCrashingTasks(), d.describeStalledQueues(), d.describePausedWorkflows(), d.describeQueues(), health.Summarize(d.describeFailedCanaries(), health.MoreCanaries), health.Summarize(blocked, health.MoreBlockedSchedules),
		d.describeFailingWorkers(), d.describeBlockedTicks(), d.describePostponedTicks(), d.describeUnschedulable(), d.describeSkips(), d.describeOlderRuns(), health.Summarize(noUpstream, health.MoreMissingUpstream),
		health.Summarize(incompatible, health.MoreIncompatibleRuns), d.describeMisuses(), d.describeUnreceived(), health.Summarize(undecodable, health.MoreUndecodableTasks))
}

// describeSkips describes the schedules that keep skipping ticks.
func (d *diagnosticsCollector) describeSkips() (problems []health.Problem) {
	const maxExamined = 100 * health.MaxListed // in search of schedules without an objective
	filter, warnings := d.objectives.newGuessFilter(), 0
	for sc := range cluster.Walk(d.replica.Raft(), (*store.State).Silenced) {
		if warnings == health.MaxListed || len(problems) == maxExamined {
			var total int
			d.replica.View(func(st *store.State) { total = st.NumSilenced() })
			return filter.summarize(problems, total-len(problems), health.MoreSkippingSchedules)
		}
		problems = append(problems, forecast.DescribeSkips(sc, d.runs.BlockingStep(sc)))
		if !filter.targets.CoversDelays(sc.Spec.Task) {
			warnings++
		}
	}
	return filter.summarize(problems, 0, health.MoreSkippingSchedules)
}

// describeRepairs reports the faults that made this node rebuild its dispatcher, until a
// day has passed without one.
func (d *diagnosticsCollector) describeRepairs() []health.Problem {
	r := d.dispatch.Repairs()
	if r.Count == 0 || r.Ago > 24*time.Hour {
		return nil
	}
	return []health.Problem{health.DispatcherRebuilt.New("", r.Count, r.Ago.Round(time.Second), nodeerr.FirstLine(r.Cause.Error()))}
}

// describeStalledQueues describes the queues that have due runs and free capacity but
// make no progress. It returns nil on a follower.
func (d *diagnosticsCollector) describeStalledQueues() (problems []health.Problem) {
	for _, q := range d.dispatch.StalledQueues() {
		problems = append(problems, health.QueueStalled.New(q.Queue, q.Queue, q.For.Round(time.Second), q.Run))
	}
	return health.Summarize(problems, health.MoreStalledQueues)
}

// describeBlockedTicks describes the schedules that cannot enqueue a run because their
// queue or tenant has reached MaxWaiting. It returns nil on a follower.
func (d *diagnosticsCollector) describeBlockedTicks() (problems []health.Problem) {
	for _, t := range d.dispatch.BlockedTicks() {
		blocked := health.TickAwaitsQueue
		name, isTenant := t.Queue.OfTenant()
		if isTenant {
			blocked = health.TickAwaitsTenant
		}
		problems = append(problems, blocked.New(t.Schedule, t.Schedule, name, t.Queue.MaxWaiting))
	}
	return health.Summarize(problems, health.MoreBlockedTicks)
}

// describeUnschedulable describes pending runs that no live worker can execute. It returns
// nil on a follower.
func (d *diagnosticsCollector) describeUnschedulable() (problems []health.Problem) {
	for _, group := range d.dispatch.Unschedulable() {
		problems = append(problems, health.TaskUnschedulable.New(group.Task, group.Runs, group.Task, group.Why))
	}
	return d.objectives.newGuessFilter().summarize(problems, 0, health.MoreUnschedulableTasks)
}

// UnschedulableTasks returns the tasks with a due run that no live worker can execute. It is
// empty on a follower, and may scan the ready queue.
func (n *Node) UnschedulableTasks() map[string]bool {
	tasks := make(map[string]bool)
	for _, group := range n.dispatch.Unschedulable() {
		tasks[group.Task] = true
	}
	return tasks
}

// logUnschedulable logs unschedulable runs once workers have had time to connect,
// and then hourly. Such runs, as after renaming a task, never fail and would go unnoticed.
func (d *diagnosticsCollector) logUnschedulable(ctx context.Context) {
	for delay := workerLossTimeout; clock.Sleep(ctx, delay); delay = time.Hour {
		for _, p := range d.describeUnschedulable() {
			if p.Severity != health.Info {
				d.log.Warn("no worker for pending runs", keyReason, p.Reason)
			}
		}
	}
}

// describeFailingWorkers describes the workers that fail a task which succeeds on others.
// It returns nil on a follower.
func (d *diagnosticsCollector) describeFailingWorkers() (problems []health.Problem) {
	for _, w := range d.dispatch.FailingWorkers() {
		problems = append(problems, health.WorkerFailing.New(w.Name, w.Name, w.Task, w.Tasks, nodeerr.FirstLine(w.Error)))
	}
	return health.Summarize(problems, health.MoreFailingWorkers)
}

func (d *diagnosticsCollector) describeFailedCanaries() (problems []health.Problem) {
	for r := range cluster.Walk(d.replica.Raft(), (*store.State).Records) {
		var c dispatch.CanaryRollout
		if r.Space == dispatch.Canaries && json.Unmarshal(r.Data, &c) == nil && c.Over() {
			problems = append(problems, health.CanaryStopped.New(r.Key,
				c.Version, r.Key, c.Failed, nodeerr.FirstLine(c.Error)))
		}
	}
	return problems
}
