package reconcile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// A schedulePatch is a set of parsed fields to convert to a [ScheduleDefinition].
//
// The fields override the existing schedule or, for a new one, its task's defaults.
// A null or zero value resets a field to its default.
type schedulePatch struct {
	*schedfile.Schedule
	old *store.Schedule // nil for a complete definition
	ics icsFileImportFunc

	icsFiles []ICSFile // imported so far
}

// buildDefinition builds a complete schedule definition from p, the fields that a user
// wrote in a file or API request. Errors point to the mistake in that text.
func (c *Config) buildDefinition(p *schedulePatch) (*ScheduleDefinition, error) {
	d := &ScheduleDefinition{At: p.At("id")}
	d.Note = p.Note
	d.Schedule = store.Schedule{ID: p.ID}
	if p.old != nil {
		d.Schedule = definitionOf(p.old)
		d.ZoneResolved = p.old.Trigger.Kind == store.TriggerCron && !(p.Has("zone") && p.Zone == "")
	}
	sc := &d.Schedule
	if err := p.applyTrigger(sc); err != nil {
		return nil, err
	}

	task, err := c.resolveTask(d, p)
	if err != nil {
		return nil, err
	}
	defaults := c.taskDefaults(task)
	var base *runspec.RunTemplate
	if p.old != nil {
		if base, err = c.keptOptions(p, sc, defaults); err != nil {
			return nil, err
		}
	}
	run, err := c.resolveRun(&p.RunOptionFields, task, defaults, base)
	if err := cmp.Or(err, p.applyPolicies(sc)); err != nil {
		return nil, err
	}
	run = c.ownOptions(p, base, run)
	sc.Spec, sc.Input, sc.Meta = run.Spec, run.Input, run.Meta

	d.ICSFiles = p.icsFiles
	if canary := p.Canary; canary != nil {
		d.Canary = NewCanary(canary.Share, canary.Failures, canary.MaxLatency, canary.Runs)
	}
	if err := cmp.Or(d.Check(), c.Finalize(d)); err != nil {
		return nil, &schedfile.Error{Pos: p.Pos, Err: err}
	}
	return d, nil
}

// resolveTask returns the schedule's task, which is [StepsTask] for a workflow.
func (c *Config) resolveTask(d *ScheduleDefinition, p *schedulePatch) (task string, err error) {
	if len(p.Steps) > 0 {
		if p.Task != "" || p.Input != nil {
			return "", p.FieldError("steps", fmt.Errorf("steps cannot be combined with task or input: %w", store.ErrInvalid))
		}
		if d.steps, err = c.buildWorkflow(p.Schedule); err != nil {
			if cause, ok := errors.AsType[*schedfile.Error](err); ok {
				cause.Field = "steps" // report the top-level field
			}
			return "", err
		}
		p.Input, err = c.encodeSteps(d.steps, p.old)
		p.Positions["input"] = p.At("steps")
		return StepsTask, p.FieldError("steps", err)
	}

	hadSteps := p.old != nil && p.old.Spec.Task == StepsTask
	if task = p.Task; task == "" && p.old != nil && !(hadSteps && p.Has("steps")) {
		task = p.old.Spec.Task
	}
	if hadSteps && task != StepsTask {
		d.Schedule.Input = nil // no other task can read steps
	}
	return task, nil
}

// keptOptions returns the options of the existing schedule sc that p starts from. If p
// changes the task, the new task's defaults replace those of the old one.
func (c *Config) keptOptions(p *schedulePatch, sc *store.Schedule, task *TaskDefaults) (*runspec.RunTemplate, error) {
	kept := templateOf(sc)
	newTask := task.Spec.Task != sc.Spec.Task
	switch {
	case kept.Follows():
		kept.Spec, kept.Meta = (&store.TaskDefaults{Spec: &task.Spec, Meta: task.Meta}).Complete(kept.Spec, kept.Meta)
	case newTask:
		kept = kept.Rebase(c.taskDefaults(sc.Spec.Task).template(), task.template())
	}
	if !newTask || p.Has("requires") {
		return &kept, nil
	}
	// A label that was chosen for the old task must not send the new one to other machines.
	return &kept, p.FieldError("requires", runspec.CheckRequiresWithin(kept.Spec, &task.Spec))
}

func templateOf(sc *store.Schedule) runspec.RunTemplate {
	return runspec.RunTemplate{Spec: sc.Spec, Input: sc.Input, Meta: sc.Meta}
}

// resolveRun builds the template for a schedule's or step's runs from the fields in f.
// Omitted fields come from old or, if old is nil, from the task's defaults.
func (c *Config) resolveRun(f *schedfile.RunOptionFields, task string, defaults *TaskDefaults, old *runspec.RunTemplate) (runspec.RunTemplate, error) {
	if err := runspec.CheckName("task name", task); err != nil {
		return runspec.RunTemplate{}, f.FieldError("task", err)
	}
	inherited := defaults.template()
	if c.legacyMerge {
		inherited.Spec = new(f.Options.LegacyDefaults(defaults.Spec))
	}
	t, field, err := f.Options.Apply(old, inherited)
	if err != nil {
		return t, f.FieldError(field, err)
	}

	if task == StepsTask && runspec.BroadcastPolicy(t.Spec) != "" {
		return t, f.FieldError("broadcast", &runspec.OptionConflictError{Option: "Broadcast", Other: "Steps", Reason: "a whole workflow cannot be broadcast; set broadcast on individual steps"})
	}

	t.Task = task
	if f.Has("input") {
		if err := runspec.CheckInputDepth(f.Input); err != nil {
			return t, f.FieldError("input", err)
		}
		t.Input = f.Input
	}
	if t.Input == nil {
		t.Input = []byte("null")
	}
	if err := defaults.CheckInput(t.Input); err != nil {
		return t, f.FieldError("input", fmt.Errorf("input of task %q: %w: %w", task, store.ErrInvalid, err))
	}
	return t, nil
}

func definitionOf(sc *store.Schedule) store.Schedule {
	return store.Schedule{
		ID: sc.ID, Spec: sc.Spec, Trigger: sc.Trigger, Input: sc.Input, Meta: sc.Meta, Overlap: sc.Overlap, QueueMax: sc.QueueMax,
		CatchUp: sc.CatchUp, MaxAge: sc.MaxAge, MaxCount: sc.MaxCount, Pace: sc.Pace, MaxRuns: sc.MaxRuns, Paused: sc.Paused,
	}
}

func acceptAnyInput([]byte) error { return nil }

func (p *schedulePatch) applyTrigger(sc *store.Schedule) error {
	t, field, err := p.parseTrigger()
	if err != nil {
		return err
	}
	if field == "" {
		t = sc.Trigger
	} else {
		inheritTriggerOptions(&t, &sc.Trigger)
	}

	if p.Dialect != "" || p.Has("dialect") && t.Kind == store.TriggerCron {
		dialect, err := defaultCronDialect, error(nil)
		if p.Dialect != "" {
			dialect, err = cron.ParseDialect(p.Dialect)
		}
		if err != nil {
			return p.FieldError("dialect", fmt.Errorf("%w: %w", store.ErrInvalid, err))
		}
		if err := SetDialect(&t, dialect); err != nil {
			return p.FieldError("dialect", err)
		}
	}

	if p.Has("dst") {
		policies := []cron.DSTPolicy{cron.RunOnce, cron.Skip, cron.Shift, cron.Both}
		i := slices.IndexFunc(policies, func(policy cron.DSTPolicy) bool { return policy.String() == cmp.Or(p.DST, cron.RunOnce.String()) })
		if i < 0 {
			return p.FieldError("dst", fmt.Errorf("unknown DST policy %q: want run-once, skip, shift or both: %w", p.DST, store.ErrInvalid))
		}
		t.DST = uint8(policies[i])
	}

	if p.Has("once_per") {
		if t.OncePer, err = trigger.ParsePeriod(p.OncePer); err != nil {
			return p.FieldError("once_per", err)
		}
	}

	// [Fields] renders an empty zone as UTC, which must round-trip unchanged.
	if p.Has("zone") && !(p.Zone == "UTC" && p.old != nil && p.old.Trigger.Zone == "") {
		t.Zone = p.Zone
	}
	setIfPresent(p, "hash_key", &t.HashKey, p.HashKey)
	setIfPresent(p, "jitter", &t.Jitter, int64(p.Jitter))
	setIfPresent(p, "start", &t.From, max(trigger.Nanos(p.Start), 0))
	setIfPresent(p, "end", &t.Until, trigger.Nanos(p.End))
	if err := p.applyExclusions(&t); err != nil {
		return err
	}

	sc.Trigger = t
	return p.triggerError(field, CheckTrigger(&t))
}

func setIfPresent[T any](p *schedulePatch, field string, to *T, value T) {
	if p.Has(field) {
		*to = value
	}
}

// parseTrigger returns the patch's trigger and the field that specifies it. field
// is "" if the patch keeps the existing trigger.
func (p *schedulePatch) parseTrigger() (t store.Trigger, field string, err error) {
	n := 0
	for name, given := range map[string]bool{
		"cron": p.Cron != "", "every": p.Every != 0, "after": p.After != 0, "after_all": len(p.AfterAll) > 0,
		"times": len(p.Times) > 0, "custom": p.Custom != nil,
	} {
		if given {
			field, n = name, n+1
		}
	}
	if n > 1 || n == 0 && p.old == nil {
		return t, "", &schedfile.Error{Pos: p.Pos, Err: fmt.Errorf("exactly one of cron, every, after, after_all, times or custom is required: %w", store.ErrInvalid)}
	}

	switch field {
	case "cron":
		t, err = Cron(p.Cron)
	case "every":
		t = store.Trigger{Kind: store.TriggerEvery, Every: int64(p.Every)}
	case "after":
		t = store.Trigger{Kind: store.TriggerDelay, Every: int64(p.After)}
	case "after_all":
		t, err = AfterAll(p.AfterAll)
	case "times":
		t, err = Times(p.Times)
	case "custom":
		t, err = Custom(p.Custom.Name, json.RawMessage(cmp.Or(string(p.Custom.Params), "null")))
	}
	return t, field, p.triggerError(field, err)
}

// triggerError wraps a non-nil err with the line and column where the user wrote the
// field. For a cron syntax error, the column points inside the expression.
func (p *schedulePatch) triggerError(field string, err error) error {
	if err == nil {
		return nil
	}
	at := p.At(field)
	if syntax, ok := errors.AsType[*cron.SyntaxError](err); ok && field == "cron" {
		at.Column += syntax.Pos
	}
	if _, ok := errors.AsType[*cron.ZoneError](err); ok && p.Zone != "" {
		at, field = p.At("zone"), "zone"
	}
	return &schedfile.Error{Pos: at, Err: err, Field: field}
}

// inheritTriggerOptions copies options such as the zone and jitter from old to its
// replacement t, if t's kind of trigger supports them.
func inheritTriggerOptions(t, old *store.Trigger) {
	t.Jitter, t.From, t.Until = old.Jitter, old.From, old.Until
	t.OncePer = old.OncePer // always, so that an unsuitable trigger is rejected instead of losing it
	wallClock := followsWallClock(t)
	if wallClock {
		t.Zone, t.DST, t.Except = old.Zone, old.DST, old.Except
	}
	if wallClock || t.Jitter > 0 {
		t.HashKey = old.HashKey
	}
	if t.Kind == store.TriggerCron && old.Kind == store.TriggerCron {
		t.Dialect, t.Version = old.Dialect, old.Version
	}
}

func followsWallClock(t *store.Trigger) bool {
	return t.Kind == store.TriggerCron || t.Kind == store.TriggerTimes || t.Kind == store.TriggerCustom
}

// applyExclusions applies the patch's "except" and "working_days" fields to t. Both
// are stored in t.Except.
func (p *schedulePatch) applyExclusions(t *store.Trigger) error {
	except, working := SplitWorkingDays(t.Except)
	except, exceptErr := p.convertExclusions("except", p.Except, except)
	working, workingErr := p.convertExclusions("working_days", p.WorkingDays, working)
	t.Except = slices.Concat(except, AsWorkingDays(working))
	return cmp.Or(exceptErr, workingErr)
}

// convertExclusions converts the entries of the named field, "except" or "working_days",
// to their stored form. It returns old if the patch omits that field.
func (p *schedulePatch) convertExclusions(field string, entries []schedfile.Exclusion, old []store.Exclusion) (list []store.Exclusion, err error) {
	if !p.Has(field) {
		return old, nil
	}
	for i := range entries {
		x, err := p.convertExclusion(&entries[i])
		if err != nil {
			return nil, &schedfile.Error{Pos: entries[i].Pos, Err: err, Field: field}
		}
		list = append(list, x)
	}
	return list, nil
}

func (p *schedulePatch) convertExclusion(x *schedfile.Exclusion) (out store.Exclusion, err error) {
	forms := 0
	form := func(given bool, read func() (store.Exclusion, error)) {
		if given {
			forms++
			out, err = read()
		}
	}

	form(x.Calendar != "", func() (store.Exclusion, error) {
		return store.Exclusion{Calendar: x.Calendar}, runspec.CheckName("calendar name", x.Calendar)
	})
	form(x.Window != "", func() (store.Exclusion, error) { return Window(x.Window, x.Length) })
	form(len(x.Days) > 0, func() (store.Exclusion, error) { return Days(x.Days) })
	form(!x.From.IsZero() || !x.To.IsZero(), func() (store.Exclusion, error) { return Blackout(x.From, x.To) })
	form(x.ICS != "", func() (store.Exclusion, error) {
		f, err := p.ics(x)
		p.icsFiles = append(p.icsFiles, f)
		return f.Exclusion(), err
	})

	if x.ICS == "" && len(x.Match)+len(x.Skip) > 0 {
		return out, fmt.Errorf("calendar filters \"match\" and \"skip\" require an iCalendar file in \"ics\": %w", store.ErrInvalid)
	}
	if forms != 1 || x.Length != 0 && x.Window == "" {
		return out, fmt.Errorf("set exactly one of \"days\", \"calendar\", \"ics\", \"window\" (with \"length\") or \"from\" (with \"to\"): %w", store.ErrInvalid)
	}
	return out, err
}

func (p *schedulePatch) applyPolicies(sc *store.Schedule) error {
	if p.Has("overlap") {
		if err := setOverlap(sc, cmp.Or(p.Overlap, overlapNames[store.OverlapSkip])); err != nil {
			return p.FieldError("overlap", err)
		}
	}

	if p.Has("catch_up") {
		names := []string{store.CatchUpLatest.String(), store.CatchUpNone.String(), store.CatchUpAll.String()}
		policy := slices.Index(names, cmp.Or(p.CatchUp, names[0]))
		if policy < 0 {
			return p.FieldError("catch_up", fmt.Errorf("unknown catch-up policy %q: want latest, none or all: %w", p.CatchUp, store.ErrInvalid))
		}
		sc.CatchUp = store.CatchUp(policy)
	}

	setIfPresent(p, "catch_up_age", &sc.MaxAge, int64(p.CatchUpAge))
	setIfPresent(p, "catch_up_count", &sc.MaxCount, uint32(p.CatchUpCount))
	setIfPresent(p, "catch_up_pace", &sc.Pace, int64(p.CatchUpPace))
	setIfPresent(p, "max_runs", &sc.MaxRuns, uint64(p.MaxRuns))
	setIfPresent(p, "paused", &sc.Paused, p.Paused)

	return p.FieldError("catch_up", checkCatchUp(sc))
}

// NewCanary returns the settings for a canary rollout, which tries a new version of
// a schedule on some of its ticks. The parameters are:
//   - share: the fraction of ticks to use, validated by [ScheduleDefinition.Check].
//   - failures: how many failed runs are tolerated. One more reverts the canary.
//   - maxLatency: a run that takes longer counts as failed. 0 means no limit.
//   - runs: how many runs must finish before the new version is promoted
//     automatically. 0 means that it must be promoted manually.
func NewCanary(share float64, failures int, maxLatency time.Duration, runs int) *store.Canary {
	return &store.Canary{
		Share: uint32(max(min(share, 2), 0)*1000 + 0.5), Allowed: uint32(min(max(failures, 0), math.MaxInt32)),
		MaxTook: int64(max(maxLatency, 0)), Need: uint32(min(max(runs, 0), math.MaxInt32)),
	}
}
