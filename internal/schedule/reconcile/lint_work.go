package reconcile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/breakage"
	"github.com/escapement-go/scheduler/internal/inputfields"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/store"
)

// ruleHandler is the lint rule for stored work whose task the application no longer has.
const ruleHandler = "handler"

// A workLinter holds the rules by which a build is compared with stored runs and schedules.
// Lint applies them to the running build, and [Reconciler.Check] to one that is not deployed.
type workLinter struct {
	stored   *Reconciler // nil before the node has started
	cfg      *Config
	deployed bool

	owners *taskOwners // loaded on first use
	tasks  map[string]*taskRules
}

// taskRules holds a workLinter's cached results for one task.
type taskRules struct {
	lost     breakage.Problem // if the build lacks the task
	defaults *TaskDefaults    // nil if its inputs are not checked

	reads   *inputfields.Reader   // of the build; nil if unknown
	last    []*inputfields.Reader // of the releases that the build replaces
	earlier []*inputfields.Reader // of any others
	unknown bool                  // one that it replaces has recorded no fields

	opaque        bool // the build's input type decodes itself
	fieldsChanged bool // one that it replaces read other fields
	nullsChanged  bool // in one that it replaces, other fields may have been pointers
}

func newWorkLinter(stored *Reconciler, c *Config, deployed bool) *workLinter {
	return &workLinter{stored: stored, cfg: c, deployed: deployed, tasks: make(map[string]*taskRules)}
}

func (l *workLinter) taskOwners() *taskOwners {
	if l.owners == nil {
		l.owners = l.stored.newTaskOwners(l.cfg, l.deployed)
	}
	return l.owners
}

func (l *workLinter) rules(task string) *taskRules {
	t := l.tasks[task]
	if t != nil {
		return t
	}
	t = new(taskRules)
	l.tasks[task] = t
	if l.stored == nil || isBuiltIn(task) {
		return t
	}
	if !l.cfg.provides(task) {
		t.lost = l.lostProblem(task)
	}

	// A running node also checks the tasks of other processes, using their registrations.
	versions := l.stored.taskVersions(task)
	var build *store.HandlerInfo
	switch local := l.cfg.localTask(task); {
	case local != nil && local.InputType != nil:
		build, t.reads = inputfields.Describe(local.InputType), inputfields.For(local.InputType)
		t.opaque = local.Command == nil && inputfields.Opaque(local.InputType)
	case !l.deployed || len(versions.All) == 0:
		return t
	case versions.All[0].Defaults.Handler != nil:
		build = versions.All[0].Defaults.Handler
		t.reads = inputfields.NewReader(build)
	}
	t.defaults = l.cfg.taskDefaults(task)
	l.addReleases(t, versions, build)
	return t
}

// addReleases sorts the other releases of a task into those that the build replaces and the rest.
func (l *workLinter) addReleases(t *taskRules, versions store.TaskVersions, build *store.HandlerInfo) {
	all := slices.Concat(versions.All, versions.Earlier)
	from, to := 0, len(versions.All)

	// Once the build has registered, it has replaced the versions that rank after it, and
	// the one that left last. Another release may read the same fields, so only its
	// generation identifies a build that is not running.
	at := slices.IndexFunc(versions.All, func(v store.TaskVersion) bool {
		return build.Equal(v.Defaults.Handler) && (l.deployed || v.App == l.cfg.App && v.Gen == l.cfg.Generation)
	})
	if at >= 0 && l.deployed {
		from = at + 1
	}
	if at >= 0 && to < len(all) && (l.deployed || all[to].Gen < l.cfg.Generation) {
		to++
	}

	t.unknown = from == to
	for i, v := range all {
		replaced := from <= i && i < to
		switch h := v.Defaults.Handler; {
		case h == nil:
			t.unknown = t.unknown || replaced
		case replaced:
			t.last = append(t.last, inputfields.NewReader(h))
			t.fieldsChanged = t.fieldsChanged || !h.Equal(build)
			t.nullsChanged = t.fieldsChanged || t.nullsChanged || !slices.Equal(h.Nullable, build.Nullable)
		default:
			t.earlier = append(t.earlier, inputfields.NewReader(h))
		}
	}
	t.nullsChanged = t.nullsChanged || t.unknown
}

// examines reports whether the rules apply to a call, rather than leave it to another program.
func (l *workLinter) examines(spec *store.Spec) bool {
	t := l.rules(spec.Task)
	return !runspec.RequiresSite(spec.Labels) && (t.lost.Found() || t.defaults != nil || spec.Task == StepsTask)
}

func (l *workLinter) lostProblem(task string) breakage.Problem {
	judge := l.taskOwners().of
	if l.deployed {
		judge = l.taskOwners().ofUnhandled
	}
	p := breakage.Problem{Name: breakage.Name("handler", task), Rule: ruleHandler, Task: task}
	p.Remedy = "keep a handler under this name until its work has finished or moved; if another program handles it, name it in --tasks (in Go, WithTasks)"
	switch judge(task) {
	case own:
		p.Severity, p.Cause = cron.Fault, fmt.Sprintf(message.LintTaskLost, task)
	case perhapsOwn:
		p.Severity, p.Cause = cron.Warning, fmt.Sprintf(message.LintTaskPerhapsLost, task)
	case foreign:
	}
	return p
}

// lintInput checks a decoded input. If secret is set, it names no field that might be the key
// of a former map.
func (t *taskRules) lintInput(task string, input []byte, secret bool) breakage.Problem {
	if t.defaults == nil {
		return breakage.Problem{}
	}
	p := breakage.Problem{Severity: cron.Fault, Rule: forecast.RuleInput, Task: task, Cause: t.defaults.describeRejection(task, input)}
	switch {
	case !p.Found():
		return t.lintFields(task, input, secret)
	case t.defaults.Command != nil:
		p.Remedy = "keep the old parameters under this task's name, and give the changed command a new name"
	default:
		p.Remedy = "accept the stored form too, with an UnmarshalJSON method"
	}
	p.Name = breakage.Name("input-type", task)
	return p
}

// lintFields finds the fields of an input that the build ignores although another release
// read them, or may have.
func (t *taskRules) lintFields(task string, input []byte, secret bool) breakage.Problem {
	if t.reads == nil {
		return breakage.Problem{}
	}
	var dropped, doubtful []inputfields.Field
	for _, f := range t.reads.Ignored(input) {
		reads := func(r *inputfields.Reader) bool { return r.Reads(f) }
		switch {
		case f.Null && !t.defaults.Strict:
		case slices.ContainsFunc(t.last, reads):
			dropped = append(dropped, f)
		case slices.ContainsFunc(t.earlier, reads), (t.unknown || t.defaults.Strict) && !secret:
			doubtful = append(doubtful, f)
		}
	}

	p := breakage.Problem{Rule: forecast.RuleInput, Task: task}
	switch all := slices.Concat(dropped, doubtful); {
	case t.defaults.Strict && len(all) > 0:
		p.Name = breakage.FieldsName("input-strict", task, inputfields.Names(all))
		p.Severity, p.Cause = cron.Fault, fmt.Sprintf(message.InputFieldsUnknown, task, joinFields(all))
		p.Remedy = "declare each field under its stored JSON name, or do without WithStrictInputs"
	case len(dropped) > 0:
		p.Name = breakage.FieldsName("input-fields", task, inputfields.Names(dropped))
		p.Severity, p.Cause = cron.Fault, fmt.Sprintf(message.InputFieldsDropped, task, joinFields(dropped))
		p.Remedy = "keep each field's JSON name in a struct tag, or read the old name in an UnmarshalJSON method"
	case len(doubtful) > 0:
		p.Name = breakage.FieldsName("input-fields", task, inputfields.Names(doubtful))
		p.Severity, p.Cause = cron.Warning, fmt.Sprintf(message.InputFieldsIgnored, task, joinFields(doubtful))
		p.Remedy = "if a field was renamed, keep its JSON name in a struct tag"
	}
	return p
}

func joinFields(fields []inputfields.Field) string {
	return fmt.Sprintf("%.200s", strings.Join(inputfields.Names(fields), ", "))
}

// lintCall checks one of the calls that a schedule makes. A site's task is checked at the site.
func (l *workLinter) lintCall(call *WorkflowStep) breakage.Problem {
	task := call.Spec.Task
	switch t := l.rules(task); {
	case runspec.RequiresSite(call.Spec.Labels):
		return breakage.Problem{}
	case t.lost.Found() || call.From != "":
		return t.lost
	default:
		return t.lintInput(task, call.Input, false)
	}
}

// callsOf returns the steps that a schedule or run lists, or else its task as the only one.
func callsOf(spec *store.Spec, input []byte) []WorkflowStep {
	if spec.Task == StepsTask {
		if w, err := ReadSteps(input); err == nil { // it was validated when it was stored
			return w.All
		}
	}
	return []WorkflowStep{{Spec: spec, Input: input}}
}

// isSpent reports whether a schedule will start no more runs, like a reminder that has fired.
func isSpent(sc *store.Schedule) bool {
	waitsForRuns := sc.Trigger.Kind == store.TriggerDelay || sc.Trigger.Kind == store.TriggerAfterAll
	ended := sc.Next == 0 && !waitsForRuns || sc.MaxRuns > 0 && sc.Fired >= sc.MaxRuns
	return ended && len(sc.Waiting) == 0
}
