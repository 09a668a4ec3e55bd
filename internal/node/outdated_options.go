package node

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// OutdatedOptions names the options because of which a run fails or waits, and which its task's
// current definition would relieve. Explain, Health, alerts and retries all report these.
type OutdatedOptions struct {
	Run   *store.Run // the run in question, or one of its steps
	Names []string

	ofStep  bool
	current *store.Spec
}

// Definition returns the options that stored runs of task can take from it, or nil.
func (r *RunService) Definition(task string) *store.TaskDefaults {
	if task == format.StepsTask { // its runs have only the options of their schedules
		return nil
	}
	return r.replica.TaskDefaults(task)
}

// OutdatedOptions examines run, and then the step that it waits for or that made it fail. It returns
// nil if neither has any. gate names the condition that keeps run from starting, if the caller has asked
// the leader.
func (r *RunService) OutdatedOptions(ctx context.Context, run *store.Run, gate string) *OutdatedOptions {
	for at := run; at != nil; gate = "" {
		if o := r.ownOutdatedOptions(at, gate); o != nil {
			o.ofStep = at != run
			return o
		}

		switch failed := at.State == store.Failed || at.FailurePause() != nil; {
		case failed && at.Spec.Task == format.StepsTask:
			at = r.lastFailedStep(ctx, at.ID)
		case at.Steps() == nil || at.State.Final():
			return nil
		default:
			r.replica.View(func(st *store.State) { at, _ = st.OpenSteps(at) })
		}
	}
	return nil
}

// lastFailedStep returns the newest required step of a workflow that failed or expired, or nil.
func (r *RunService) lastFailedStep(ctx context.Context, id store.RunID) (last *store.Run) {
	for step, err := range r.AllSteps(ctx, id) {
		if err != nil {
			return nil
		}
		failed := step.State == store.Failed || step.State == store.Expired
		if failed && !step.Step.Optional && (last == nil || step.Step.Number > last.Step.Number) {
			last = step
		}
	}
	return last
}

// OutdatedOptionsOf is [RunService.OutdatedOptions] by ID. It returns nil if the run is unreadable.
func (r *RunService) OutdatedOptionsOf(ctx context.Context, id store.RunID, gate string) *OutdatedOptions {
	run, err := r.Find(id)
	if err != nil {
		return nil
	}
	return r.OutdatedOptions(ctx, run, gate)
}

func (r *RunService) ownOutdatedOptions(run *store.Run, gate string) *OutdatedOptions {
	if run.State == store.Succeeded {
		return nil
	}
	task := r.Definition(run.Spec.Task)
	if task == nil {
		return nil
	}
	current := runspec.WithTaskOptions(run.Spec, task, runspec.Changeable...)
	names := runspec.Differing(run.Spec, current)
	if len(names) == 0 || r.retryRedeclares(run) {
		return nil
	}

	wall, elapsed := r.replica.Now()
	r.replica.View(func(st *store.State) {
		j := optionJudge{st: st, run: run, task: task, current: current, gate: gate, phase: run.Phase(wall, elapsed), now: elapsed}
		names = slices.DeleteFunc(names, func(name string) bool { return !j.hinders(name) || j.isChosen(name) || !j.canChange(name) })
	})
	if len(names) == 0 {
		return nil
	}
	return &OutdatedOptions{Run: run, Names: names, current: current}
}

// retryRedeclares reports whether run is a finished step that a retry of its workflow executes
// with current options, if at all.
func (r *RunService) retryRedeclares(run *store.Run) bool {
	plainStep := run.Step != nil && run.Step.When == store.StepNow && run.Steps() == nil
	if !plainStep || !run.State.Final() || run.More != nil && run.More.Overridden != 0 {
		return false
	}
	parent, err := r.Find(run.Step.Parent)
	return err != nil || parent.State == store.Succeeded || !storesStepOptions(parent)
}

// storesStepOptions reports whether the input of a workflow holds the complete options of its steps,
// as for a declared schedule. Those of other schedules inherit from their tasks at each retry.
func storesStepOptions(workflow *store.Run) bool {
	var in struct{ Inherited json.RawMessage }
	return workflow.Spec.Task == format.StepsTask && json.Unmarshal(workflow.Input, &in) == nil && in.Inherited == nil
}

// An optionJudge examines the options in which a run differs from its task, under the state's lock.
type optionJudge struct {
	st      *store.State
	run     *store.Run
	task    *store.TaskDefaults
	current *store.Spec // the run's options, had it those of task
	gate    string
	phase   store.RunState
	now     int64 // ns elapsed
}

// hinders reports whether the run failed or waits because of its value of an option.
func (j *optionJudge) hinders(name string) bool {
	run, was, is := j.run, j.run.Spec, j.current
	more := cmp.Or(run.More, new(store.RunMore))
	relaxed := func(old, limit int64) bool { return old != 0 && (limit == 0 || limit > old) }
	switch name {
	case "timeout":
		limit, _ := run.Timeout()
		return relaxed(limit, is.Timeout) && lastAttemptTook(more, limit)
	case "heartbeat_timeout":
		stalled := more.Typed != nil && slices.Contains(more.Typed.Names, store.HeartbeatTimeoutType)
		return stalled && relaxed(was.HeartbeatTimeout, is.HeartbeatTimeout)
	case "total_timeout":
		return more.TimedOut && relaxed(was.EndAfter, is.EndAfter)
	case "expire_after":
		return run.State == store.Expired && relaxed(was.ExpireAfter, is.ExpireAfter)
	case "attempts":
		return run.State == store.Failed && run.Failures >= was.Retry.Attempts && is.Retry.Attempts > was.Retry.Attempts
	case "backoff", "max_backoff", "backoff_factor":
		inBackoff := j.phase == store.Scheduled && run.Failures > 0 && !run.Asked && run.Due != store.Never
		return inBackoff && run.Due-j.now > is.Retry.Delay(run.Failures, 0)
	case "requires", "uses":
		return (j.phase == store.Ready || j.phase == store.Expired) && !j.hasWorker()
	case "queue":
		return slices.Contains([]string{"breaker", "queue_active", "queue_limit", "queue_rate"}, j.gate)
	case "priority":
		return j.phase == store.Ready && is.Priority > was.Priority && slices.Contains([]string{"worker", "queue_limit", "queue_rate"}, j.gate)
	}
	return false
}

// lastAttemptTook reports whether the last attempt failed at about limit. Reports have no field for
// a timeout, and an attempt's start and end may come from different clocks.
func lastAttemptTook(m *store.RunMore, limit int64) bool {
	if len(m.Attempts) == 0 {
		return false
	}
	last := &m.Attempts[len(m.Attempts)-1]
	return last.Outcome == store.OutcomeFailed && last.Started != 0 && last.Finished-last.Started >= limit-limit/10
}

// hasWorker reports whether a process has the run's handler, labels and resources.
func (j *optionJudge) hasWorker() bool {
	spec := j.run.Spec
	for ses := range j.st.Sessions() {
		live := !ses.Ended && !ses.Lost && !ses.Stops
		lacks := func(u store.Use) bool { return ses.Has(u.Name) < int(u.N) }
		if live && ses.Labeled(spec.Labels) && !slices.ContainsFunc(spec.Uses, lacks) && slices.Contains(ses.Tasks, spec.Task) {
			return true
		}
	}
	return false
}

// isChosen reports whether the run's schedule or caller evidently wants its value of an option. Runs do
// not record where a value came from, so this compares it with the task's earlier definitions.
func (j *optionJudge) isChosen(name string) bool {
	shares := func(other *store.Spec) bool { return !slices.Contains(runspec.Differing(j.run.Spec, other), name) }
	if m := j.run.More; m != nil && m.Schedule != "" {
		if sc := j.st.Schedule(m.Schedule); sc != nil && shares(j.st.RunOptions(sc.Spec, j.now)) {
			return true
		}
	}

	versions := j.st.TaskVersions(j.run.Spec.Task, j.now)
	for _, v := range slices.Concat(versions.All, versions.Recent) {
		v.Defaults.Varying = j.task.Varying
		if shares(runspec.WithTaskOptions(j.run.Spec, &v.Defaults, name)) {
			return false
		}
	}

	// Callers routinely route single runs. Another value may be that of a producer's old definition.
	routes := slices.Contains([]string{"queue", "priority", "requires", "uses"}, name)
	return routes || !slices.Contains(runspec.Differing(j.current, new(runspec.Default(""))), name)
}

// canChange reports whether the suggested command would work, at the latest after this attempt.
func (j *optionJudge) canChange(name string) bool {
	refusal := storeops.Table.CheckRunChange(j.st, j.run, runspec.WithTaskOptions(j.run.Spec, j.task, name), j.now)
	return format.RunChanges.Open(j.st) && (refusal == "" || refusal == storebridge.Running)
}

// ForRun returns the notice with the command that changes the one run.
func (o *OutdatedOptions) ForRun() string {
	was, is, args := o.describe(o.Run.Spec), o.describe(o.current), o.arguments(o.Run.ID.String())
	if o.ofStep {
		return fmt.Sprintf(message.StepOptionsOutdated, o.Run.Step.Name, was, is, args)
	}
	return fmt.Sprintf(message.RunOptionsOutdated, was, is, args)
}

var shellWord = regexp.MustCompile(`^[\w./:@-]+$`)

// ForTask returns the notice with the command that changes all runs of the task.
func (o *OutdatedOptions) ForTask() health.Text {
	task := o.Run.Spec.Task
	filter := "--task " + task
	if !shellWord.MatchString(task) {
		filter = "--task-exact '" + strings.ReplaceAll(task, "'", `'\''`) + "'"
	}
	return health.Detail(message.TaskOptionsOutdated, task, o.describe(o.Run.Spec), o.describe(o.current), o.arguments(filter))
}

func (o *OutdatedOptions) arguments(selection string) string {
	return selection + " --from-task " + strings.Join(o.Names, ",")
}

func (o *OutdatedOptions) describe(spec *store.Spec) string {
	terms := make([]string, len(o.Names))
	for i, name := range o.Names {
		terms[i] = fmt.Sprintf("%s=%.200s", name, runspec.FormatOption(spec, name))
	}
	return strings.Join(terms, " ")
}

// withOutdatedOptions adds the notice to each of the problems whose run has one.
func (r *RunService) withOutdatedOptions(ctx context.Context, problems []health.Problem) []health.Problem {
	for i := range problems {
		p := &problems[i]
		id, err := store.ParseRunID(p.Run)
		if err != nil {
			continue
		}
		if o := r.OutdatedOptionsOf(ctx, id, ""); o != nil {
			p.Text = health.Join(p.Text, o.ForTask())
			p.Reason = p.Text.English
		}
	}
	return problems
}

// NoteRetry logs a warning if run, which is being retried or repeated, has outdated options. It logs
// at most one per task in each minute.
func (r *RunService) NoteRetry(ctx context.Context, run *store.Run) {
	minute := time.Now().Unix() / 60
	if last, _ := r.retryWarnings.Load(run.Spec.Task); last == minute {
		return
	}
	o := r.OutdatedOptions(ctx, run, "")
	if o == nil {
		return
	}
	last, _ := r.retryWarnings.Swap(run.Spec.Task, minute)
	if last != minute {
		r.trouble.log.Warn("retried run has outdated options", keyRun, run.ID, keyReason, o.ForTask().English)
	}
}
