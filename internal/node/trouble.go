package node

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/attention"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node/failing"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/objective"
	"github.com/escapement-go/scheduler/store"
)

const (
	// A workflow with [store.ManySteps] is reported if it still adds steps after
	// growthTime, which exempts one wide fan-out. With hugeSteps it always is.
	growthTime = 5 * time.Minute
	hugeSteps  = store.MaxSteps / 10
)

// A troubleDetector turns the verdicts of package failing into health problems, and finds
// the jobs that starve, hang or grow without bound. It is not safe for concurrent use.
type troubleDetector struct {
	replica  *replica.Replica
	dispatch *dispatch.Dispatcher
	runs     *RunService

	objectives *ObjectiveService

	lastFailures map[scheduleFailure]health.Problem // cached, since they are read from history; zero for none
	durations    attemptDurations
	starved      map[string]starvedQueue // by the task whose timeouts starve it

	outages        failing.OutageJudge
	awaitsRecovery bool // the last check judged an outage whose runs have given up
}

// A scheduleFailure identifies a schedule's latest failed run.
type scheduleFailure struct {
	schedule uint64
	done     int64
	failing  uint32
}

// find applies all rules. It must run on the leader, and may read history.
func (d *troubleDetector) find(ctx context.Context) []health.Problem {
	filter := d.objectives.newGuessFilter()
	found := d.judgeSchedules(filter)
	cached := d.lastFailures
	d.lastFailures = make(map[scheduleFailure]health.Problem)
	describe := func(t *troubledSchedules) []health.Problem {
		return slices.Concat(
			d.runs.withOutdatedOptions(ctx, d.describeSchedules(ctx, t, cached)),
			health.Summarize(d.checkStarvation(&t.waiting), health.MoreStarvedSchedules),
		)
	}
	return slices.Concat(
		d.checkSlots(ctx),
		describe(&found.warnings), asNotices(describe(&found.notices)),
		d.runs.withOutdatedOptions(ctx, filter.summarize(d.describeTasks(ctx, found.stepTasks), 0, health.MoreFailingTasks)),
		health.Summarize(d.checkWorkflows(), health.MoreOversizedWorkflows),
		health.Summarize(d.checkRestarts(), health.MoreRestartingTasks),
	)
}

// troubledSchedules holds the unpaused schedules that fail or wait.
type troubledSchedules struct {
	failed   failing.Sample[struct{}]
	retrying failing.Sample[*store.Failing]
	waiting  failing.Sample[*store.Run] // a run or step that has been ready for [failing.MaxWait]
}

// scheduleFindings separates the troubled schedules whose task has an objective from the others.
type scheduleFindings struct {
	warnings, notices troubledSchedules
	stepTasks         map[string]bool // reported with their schedule
}

func (f *scheduleFindings) list(isNotice bool) *troubledSchedules {
	if isNotice {
		return &f.notices
	}
	return &f.warnings
}

// judgeSchedules decodes only the schedules that have an unfinished run.
func (d *troubleDetector) judgeSchedules(filter guessFilter) *scheduleFindings {
	found := &scheduleFindings{stepTasks: make(map[string]bool)}
	index, covered := d.replica.Attention(), filter.tasksWithFailedSchedules()
	wall, elapsed := d.replica.LeaderNow()
	for s := range index.With(attention.Active) {
		if s.Live {
			d.replica.View(func(st *store.State) { found.judge(st, st.Schedule(s.ID), filter.targets, wall, elapsed) })
		} else {
			isNotice := slices.ContainsFunc(covered, func(task string) bool { return index.Has(task, s.ID) })
			found.list(isNotice).failed.Add(s.ID, struct{}{})
		}
	}
	return found
}

func (f *scheduleFindings) judge(st *store.State, sc *store.Schedule, targets objective.Targets, wall, elapsed int64) {
	if sc == nil {
		return
	}
	if v := failing.JudgeSchedule(st, sc, wall, elapsed); v.Retries != nil {
		f.list(targets.CoversDelays(sc.Spec.Task) || targets.CoversDelays(v.Retries.Task)).retrying.Add(sc.ID, v.Retries)
		f.stepTasks[v.Retries.Task] = f.stepTasks[v.Retries.Task] || v.InStep
	} else if v.Streak > 0 {
		f.list(targets.CoversFailures(sc.Spec.Task)).failed.Add(sc.ID, struct{}{})
	}

	const wait = int64(failing.MaxWait)
	for r := range failing.DelayedRuns(st, sc, wall) {
		if r.Phase(wall-wait, elapsed-wait) == store.Ready && !st.Queue(r.Spec.Queue).Paused {
			f.list(targets.CoversDelays(sc.Spec.Task) || targets.CoversDelays(r.Spec.Task)).waiting.Add(sc.ID, r)
			return
		}
	}
}

func (d *troubleDetector) describeSchedules(ctx context.Context, found *troubledSchedules, cached map[scheduleFailure]health.Problem) []health.Problem {
	problems := d.describeFailedSchedules(ctx, found.failed.IDs, cached)
	for i, f := range found.retrying.Items {
		id := found.retrying.IDs[i]
		problems = append(problems, aboutRun(f.Run, health.ScheduleRetrying.New(id, id, f.Run, f.Failures, errorExcerpt(f.Error))))
	}
	omitted := found.failed.Count - len(found.failed.IDs) + found.retrying.Count - len(found.retrying.IDs)
	return health.SummarizeSample(problems, omitted, health.MoreFailingSchedules)
}

// checkStarvation reports the schedules whose run cannot start. Each check scans all leases.
func (d *troubleDetector) checkStarvation(waiting *failing.Sample[*store.Run]) (problems []health.Problem) {
	for i, run := range waiting.Items {
		sc := d.replica.Schedule(waiting.IDs[i])
		if sc == nil {
			continue
		}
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
	if at < 0 || d.dispatch.HoldExplainsWait(run) {
		return ""
	}
	switch gates[at].Name {
	case "worker", "isolation":
		return gates[at].Reason
	case "queue_limit", "tenant_limit", "tenant_resources", "key_limit", "queue_active", "key_active", "queue_rate", "tenant_rate", "key_rate":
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

// describeFailedSchedules reports the schedules, given by ID, whose last run failed. cached is
// d.lastFailures as the previous check left it.
func (d *troubleDetector) describeFailedSchedules(ctx context.Context, failed []string, cached map[scheduleFailure]health.Problem) (problems []health.Problem) {
	for _, id := range failed {
		sc := d.replica.Schedule(id)
		if sc == nil || sc.Failing == 0 {
			continue
		}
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
	run, err := failing.LastFailure(ctx, d.replica, sc.ID)
	if err != nil {
		return health.ScheduleFailed.New(sc.ID, sc.ID, sc.Failing, errorExcerpt(err.Error())), false
	}
	if run != nil && !wasLost(run) {
		p = aboutRun(run.ID, health.ScheduleFailed.New(sc.ID, sc.ID, sc.Failing, errorExcerpt(lastError(run))))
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
