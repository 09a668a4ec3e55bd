package node

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

const (
	// troubleWait is how long a run may wait for a retry or a slot, and how long one task
	// may hold all slots of a worker. It leaves time to notify within 15 minutes.
	troubleWait = 10 * time.Minute

	// manyLongFailures is the number of runs that must keep failing if others of their
	// task succeed. Fewer are bad inputs, which most busy tasks have.
	manyLongFailures = 5

	// manySlots is the smallest worker that is suspect when it is full of long attempts
	// although nothing waits. A few long attempts at once are normal.
	manySlots = 8

	// A workflow with [store.ManySteps] is reported if it still adds steps after
	// growthTime, which exempts one wide fan-out. With hugeSteps it always is.
	growthTime = 5 * time.Minute
	hugeSteps  = store.MaxSteps / 10

	maxCheckedRuns   = 100 // unfinished runs of one schedule
	maxStarvedChecks = 100 // each scans all leases
)

// A troubleDetector holds the rules that decide whether a schedule or task is in
// trouble. They judge by failed attempts and waiting times in the replicated state, so
// a new leader reaches the same verdicts. It is not safe for concurrent use.
type troubleDetector struct {
	replica  *replica.Replica
	dispatch *dispatch.Dispatcher

	lastFailures map[scheduleFailure]health.Problem // cached, since they are read from history; zero for none
}

// A scheduleFailure identifies a schedule's latest failed run.
type scheduleFailure struct {
	schedule uint64
	done     int64
	failing  uint32
}

// find applies all rules. It must run on the leader, and may read history.
func (d *troubleDetector) find(ctx context.Context) []health.Problem {
	schedules, failingTasks := d.checkSchedules(ctx)
	var tasks []health.Problem
	for f := range failingTaskSummaries(d.replica) {
		if !failingTasks[f.Task] { // otherwise it is reported as the step of a schedule
			tasks = append(tasks, aboutRun(f.Run, health.TaskFailing.New(f.Task, f.Task, f.Runs, f.Run, errorExcerpt(f.Error))))
		}
	}
	return slices.Concat(health.Summarize(d.checkSlots(), health.MoreSlotHolders), schedules,
		health.Summarize(tasks, health.MoreFailingTasks), health.Summarize(d.checkWorkflows(), health.MoreOversizedWorkflows))
}

// keepsFailing reports whether failures have outlasted a brief outage: they lasted for
// [store.LongFailure], or the backoff has delayed the next attempt by troubleWait.
func keepsFailing(f *store.Failing, wall, elapsed int64) bool {
	if f.LongRuns >= manyLongFailures {
		return true
	}
	waited := wall + min(f.RetryAt-elapsed, 0) - f.First
	return f.Failures >= 2 && (f.Last-f.First >= int64(store.LongFailure) || f.RetryAt != 0 && waited >= int64(troubleWait))
}

// failingTaskSummaries yields the tasks that keep failing, apart from their scheduled runs.
func failingTaskSummaries(r *replica.Replica) iter.Seq[store.Failing] {
	return func(yield func(store.Failing) bool) {
		wall, elapsed := r.LeaderNow()
		for f := range cluster.Walk(r.Raft(), (*store.State).FailingTasks) {
			if keepsFailing(&f, wall, elapsed) && !yield(f) {
				return
			}
		}
	}
}

// FailingTasks returns the set of tasks whose retries are not a brief failure. It
// ignores the runs of schedules.
func (n *Node) FailingTasks() map[string]bool {
	tasks := make(map[string]bool)
	for f := range failingTaskSummaries(n.Replica) {
		tasks[f.Task] = true
	}
	return tasks
}

// checkSchedules reports the schedules that fail or cannot start. stepTasks is the set
// of tasks that are reported because they fail as a step of a scheduled workflow.
func (d *troubleDetector) checkSchedules(ctx context.Context) (_ []health.Problem, stepTasks map[string]bool) {
	var failing []health.Problem
	failed, waits := make(map[string]*store.Schedule), make(map[*store.Schedule]*store.Run)
	stepTasks = make(map[string]bool)
	wall, elapsed := d.replica.Now()

	for sc := range cluster.Walk(d.replica.Raft(), (*store.State).ActiveSchedules) {
		if sc.Paused {
			continue
		}
		retrying, waiting := d.delayedRuns(sc, wall, elapsed)
		if retrying != nil {
			f := retrying.Failing()
			failing = append(failing, aboutRun(f.Run, health.ScheduleRetrying.New(sc.ID, sc.ID, f.Run, f.Failures, errorExcerpt(f.Error))))
			stepTasks[f.Task] = stepTasks[f.Task] || retrying.Step != nil
		} else if sc.Failing > 0 {
			failed[sc.ID] = sc
		}
		if waiting != nil {
			waits[sc] = waiting
		}
	}
	failing = append(failing, d.describeFailedSchedules(ctx, failed)...)
	return slices.Concat(health.Summarize(failing, health.MoreFailingSchedules), health.Summarize(d.describeStarvedSchedules(waits), health.MoreStarvedSchedules)), stepTasks
}

// delayedRuns returns a run of sc that keeps failing, and one that has been ready for
// troubleWait. Either may be nil, or the step that a run is waiting for.
func (d *troubleDetector) delayedRuns(sc *store.Schedule, wall, elapsed int64) (retrying, waiting *store.Run) {
	d.replica.View(func(st *store.State) {
		for _, id := range sc.Live[:min(len(sc.Live), maxCheckedRuns)] {
			run := st.LiveRun(id)
			if run == nil || wall-run.Created < int64(store.LongFailure) { // too young for any rule
				continue
			}
			for _, r := range [...]*store.Run{run, st.BlockingStep(id)} {
				if r == nil || st.PausedBy(r) != nil {
					continue
				}
				if retrying == nil && keepsFailing(new(r.Failing()), wall, elapsed) {
					retrying = r
				}
				if waiting == nil && r.Phase(wall-int64(troubleWait), elapsed-int64(troubleWait)) == store.Ready && !st.Queue(r.Spec.Queue).Paused {
					waiting = r
				}
			}
		}
	})
	return retrying, waiting
}

// describeStarvedSchedules reports the schedules whose run, given in waits, is starved.
func (d *troubleDetector) describeStarvedSchedules(waits map[*store.Schedule]*store.Run) (problems []health.Problem) {
	schedules := slices.SortedFunc(maps.Keys(waits), func(a, b *store.Schedule) int { return cmp.Compare(a.ID, b.ID) })
	for _, sc := range schedules[:min(len(schedules), maxStarvedChecks)] {
		run := waits[sc]
		if blocker := d.starvedBy(sc, run); blocker != "" {
			problems = append(problems, aboutRun(run.ID, health.ScheduleStarved.New(sc.ID, sc.ID, run.ID, blocker)))
		}
	}
	return problems
}

// starvedBy describes the blocker of run, of schedule sc, or "" if the wait is
// intended or reported by another rule.
func (d *troubleDetector) starvedBy(sc *store.Schedule, run *store.Run) string {
	gates, _ := d.dispatch.Explain(run)
	at := slices.IndexFunc(gates, func(g dispatch.RunStartCheckResult) bool { return !g.Open })
	if at < 0 {
		return ""
	}
	switch gates[at].Name {
	case "worker", "isolation":
		return gates[at].Reason
	case "queue_limit", "tenant_limit", "key_limit", "queue_active", "key_active", "queue_rate", "tenant_rate", "key_rate":
		if tickedSince(sc, run) { // waiting one's turn under a limit is intended, but falling behind is not
			return gates[at].Reason
		}
	}
	return ""
}

// tickedSince reports whether sc has had a tick since run became due.
func tickedSince(sc *store.Schedule, run *store.Run) bool {
	since := run.Created
	if sc.Trigger.TickClock() == store.Elapsed {
		since = run.Due
	}
	since += int64(time.Second) // the run's own tick is processed slightly early
	return slices.ContainsFunc(sc.Decided, func(s store.Span) bool { return s.To > since }) ||
		slices.ContainsFunc(sc.Loose, func(t store.Tick) bool { return t.To > since })
}

// describeFailedSchedules reports the schedules, given by ID, whose last run failed.
func (d *troubleDetector) describeFailedSchedules(ctx context.Context, failed map[string]*store.Schedule) (problems []health.Problem) {
	cached := d.lastFailures
	d.lastFailures = make(map[scheduleFailure]health.Problem)
	for _, id := range slices.Sorted(maps.Keys(failed)) {
		sc := failed[id]
		if len(problems) >= health.MaxListed { // it is only counted, so do not read its error
			problems = append(problems, health.ScheduleFailed.New(id, id, sc.Failing, ""))
			continue
		}

		key := scheduleFailure{sc.Number, sc.Done, sc.Failing}
		p, ok := cached[key]
		if !ok {
			p, ok = d.describeLastFailure(ctx, sc)
		}
		if ok {
			d.lastFailures[key] = p
		}
		if p.Kind != "" {
			problems = append(problems, p)
		}
	}
	return problems
}

// describeLastFailure returns a zero problem if sc's last failed run was deleted, or was
// lost with its worker through no fault of its own. ok is false if history is unreadable.
func (d *troubleDetector) describeLastFailure(ctx context.Context, sc *store.Schedule) (p health.Problem, ok bool) {
	for run, err := range d.replica.Runs().List(ctx, &store.Query{Schedule: sc.ID, States: store.StatesOf(store.Failed)}) {
		if err != nil {
			return health.ScheduleFailed.New(sc.ID, sc.ID, sc.Failing, errorExcerpt(err.Error())), false
		}
		if !wasLost(run) {
			p = aboutRun(run.ID, health.ScheduleFailed.New(sc.ID, sc.ID, sc.Failing, errorExcerpt(lastError(run))))
		}
		break
	}
	return p, true
}

// wasLost reports whether a failed run ended with the process that executed it.
func wasLost(run *store.Run) bool {
	if run.More == nil || len(run.More.Attempts) == 0 || run.More.TimedOut {
		return false
	}
	last := &run.More.Attempts[len(run.More.Attempts)-1]
	return last.Fence == run.Fence && (last.Outcome == store.OutcomeCrashed || last.Outcome == store.OutcomeInterrupted)
}

// checkSlots reports the task that holds the most slots of each worker on which no
// attempt has finished for troubleWait. Long attempts are acceptable if they have a time
// limit and delay no other task.
func (d *troubleDetector) checkSlots() (problems []health.Problem) {
	var workers []dispatch.OccupiedWorker
	d.replica.View(func(st *store.State) { workers = d.dispatch.OccupiedWorkers(st, troubleWait) })
	slices.SortFunc(workers, func(a, b dispatch.OccupiedWorker) int { return cmp.Compare(a.Name, b.Name) })

	reported := make(map[string]bool)
	for _, w := range workers {
		run, held := largestHolder(w.Runs)
		task := run.Spec.Task
		ownWaits := w.Waiting[task]
		delete(w.Waiting, task)
		if !reported[task] && (len(w.Waiting) > 0 || mayHang(run) && (ownWaits || w.Slots >= manySlots)) {
			reported[task] = true
			problems = append(problems, aboutRun(run.ID, health.SlotsHeld.New(task, task, min(held, w.Slots), w.Slots, w.Name, run.ID)))
		}
	}
	return problems
}

// largestHolder returns the oldest of the runs of the most frequent task, and their number.
func largestHolder(runs []*store.Run) (oldest *store.Run, n int) {
	counts := make(map[string]int)
	for _, r := range runs {
		counts[r.Spec.Task]++
	}
	oldest = slices.MinFunc(runs, func(a, b *store.Run) int {
		return cmp.Or(cmp.Compare(counts[b.Spec.Task], counts[a.Spec.Task]), cmp.Compare(a.Fence, b.Fence))
	})
	return oldest, counts[oldest.Spec.Task]
}

// mayHang reports whether nothing limits the duration of r's attempt.
func mayHang(r *store.Run) bool {
	timeout, _ := r.Timeout()
	return (timeout == 0 || timeout == store.NoTimeout) && r.Spec.EndAfter == 0 && r.Spec.HeartbeatTimeout == 0
}

// checkWorkflows reports each task with a workflow that grows toward the step limit,
// and names its largest.
func (d *troubleDetector) checkWorkflows() (problems []health.Problem) {
	wall, _ := d.replica.Now()
	largest := make(map[string]*store.Run)
	for run := range cluster.Walk(d.replica.Raft(), (*store.State).LargeWorkflows) {
		other := largest[run.Spec.Task]
		if d.keepsGrowing(run, wall) && (other == nil || run.Steps().Added > other.Steps().Added) {
			largest[run.Spec.Task] = run
		}
	}
	for task, run := range largest {
		problems = append(problems, aboutRun(run.ID, health.WorkflowOversized.New(task, task, run.ID, run.Steps().Added, store.MaxSteps)))
	}
	return problems
}

func (d *troubleDetector) keepsGrowing(run *store.Run, wall int64) bool {
	if run.Steps().Ending != 0 { // its handler adds no more steps
		return false
	}
	grew := wall
	d.replica.View(func(st *store.State) {
		if step := st.NewestStep(run.ID); step != nil && step.Step.Kind == store.StepTask {
			grew = step.Created
		}
	})
	return run.Steps().Added >= hugeSteps || grew-run.Created >= int64(growthTime)
}

func aboutRun(id store.RunID, p health.Problem) health.Problem {
	p.Run = id.String()
	return p
}

// errorExcerpt returns the start of an error, short enough for one line of a report.
func errorExcerpt(text string) string {
	return fmt.Sprintf("%.500s", message.Display(nodeerr.FirstLine(text)))
}
