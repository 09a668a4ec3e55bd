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
	ics icsResolver

	icsFiles []ICSFile // imported so far
}

// define converts a patch to a schedule definition. Errors include their position.
func (c *Config) define(e *schedulePatch) (*ScheduleDefinition, error) {
	d := &ScheduleDefinition{At: e.At("id")}
	d.Note = e.Note
	d.Schedule = store.Schedule{ID: e.ID}
	if e.old != nil {
		d.Schedule = definitionOf(e.old)
		d.ZoneResolved = e.old.Trigger.Kind == store.TriggerCron && !(e.Has("zone") && e.Zone == "")
	}
	sc := &d.Schedule
	if err := e.applyTrigger(sc); err != nil {
		return nil, err
	}

	task, err := c.resolveTask(d, e)
	if err != nil {
		return nil, err
	}
	var base *runspec.RunTemplate
	if e.old != nil {
		base = &runspec.RunTemplate{Spec: sc.Spec, Input: sc.Input, Meta: sc.Meta}
	}
	run, err := resolveRun(&e.RunOptionFields, task, c.task(task), base)
	if err := cmp.Or(err, e.applyPolicies(sc)); err != nil {
		return nil, err
	}
	sc.Spec, sc.Input, sc.Meta = run.Spec, run.Input, run.Meta

	d.Canary, d.ICSFiles = e.canary(), e.icsFiles
	if err := cmp.Or(d.Check(), c.Finalize(d)); err != nil {
		return nil, &schedfile.Error{Pos: e.Pos, Err: err}
	}
	return d, nil
}

// resolveTask returns the schedule's task, which is [StepsTask] for a workflow.
func (c *Config) resolveTask(d *ScheduleDefinition, e *schedulePatch) (task string, err error) {
	if len(e.Steps) > 0 {
		if e.Task != "" || e.Input != nil {
			return "", e.FieldError("steps", fmt.Errorf("steps cannot be combined with task or input: %w", store.ErrInvalid))
		}
		if d.steps, err = c.steps(e.Schedule); err != nil {
			if cause, ok := errors.AsType[*schedfile.Error](err); ok {
				cause.Field = "steps" // report the top-level field
			}
			return "", err
		}
		e.Input, err = d.steps.encode(e.Steps)
		e.Positions["input"] = e.At("steps")
		return StepsTask, e.FieldError("steps", err)
	}

	hadSteps := e.old != nil && e.old.Spec.Task == StepsTask
	if task = e.Task; task == "" && e.old != nil && !(hadSteps && e.Has("steps")) {
		task = e.old.Spec.Task
	}
	if hadSteps && task != StepsTask {
		d.Schedule.Input = nil // no other task can read steps
	}
	return task, nil
}

// resolveRun applies the parsed run options to old, or to the task's defaults if
// old is nil.
func resolveRun(f *schedfile.RunOptionFields, task string, defaults *TaskDefaults, old *runspec.RunTemplate) (runspec.RunTemplate, error) {
	if err := runspec.CheckName("task name", task); err != nil {
		return runspec.RunTemplate{}, f.FieldError("task", err)
	}
	t, field, err := f.Options.Apply(old, runspec.RunTemplate{Spec: &defaults.Spec, Meta: defaults.Meta})
	if err != nil {
		return t, f.FieldError(field, err)
	}

	if task == StepsTask && runspec.BroadcastPolicy(t.Spec) != "" {
		return t, f.FieldError("broadcast", &runspec.OptionConflictError{Option: "Broadcast", Other: "Steps", Reason: "set broadcast on individual steps"})
	}

	t.Task = task
	if f.Has("input") {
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

// definitionOf copies a schedule without its runtime state.
func definitionOf(sc *store.Schedule) store.Schedule {
	return store.Schedule{
		ID: sc.ID, Spec: sc.Spec, Trigger: sc.Trigger, Input: sc.Input, Meta: sc.Meta, Overlap: sc.Overlap, QueueMax: sc.QueueMax,
		CatchUp: sc.CatchUp, MaxAge: sc.MaxAge, MaxCount: sc.MaxCount, Pace: sc.Pace, MaxRuns: sc.MaxRuns, Paused: sc.Paused,
	}
}

// task returns a task's defaults, or the global ones if it has no local handler.
func (c *Config) task(name string) *TaskDefaults {
	if name == StepsTask {
		return &TaskDefaults{Spec: runspec.Default(name), CheckInput: func(input []byte) error {
			_, err := ReadSteps(input)
			return err
		}}
	}
	if c.Task != nil {
		if t := c.Task(name); t != nil {
			return t
		}
	}
	return &TaskDefaults{Spec: runspec.Default(name), CheckInput: acceptAnyInput}
}

func acceptAnyInput([]byte) error { return nil }

func (e *schedulePatch) applyTrigger(sc *store.Schedule) error {
	t, field, err := e.parseTrigger()
	if err != nil {
		return err
	}
	if field == "" {
		t = sc.Trigger
	} else {
		keepOptions(&t, &sc.Trigger)
	}

	if e.Dialect != "" || e.Has("dialect") && t.Kind == store.TriggerCron {
		dialect, err := cronDialect, error(nil)
		if e.Dialect != "" {
			dialect, err = cron.ParseDialect(e.Dialect)
		}
		if err != nil {
			return e.FieldError("dialect", fmt.Errorf("%w: %w", store.ErrInvalid, err))
		}
		if err := SetDialect(&t, dialect); err != nil {
			return e.FieldError("dialect", err)
		}
	}

	if e.Has("dst") {
		policies := []cron.DSTPolicy{cron.RunOnce, cron.Skip, cron.Shift, cron.Both}
		p := slices.IndexFunc(policies, func(p cron.DSTPolicy) bool { return p.String() == cmp.Or(e.DST, cron.RunOnce.String()) })
		if p < 0 {
			return e.FieldError("dst", fmt.Errorf("unknown DST policy %q: want run-once, skip, shift or both: %w", e.DST, store.ErrInvalid))
		}
		t.DST = uint8(policies[p])
	}

	// [Fields] renders an empty zone as UTC, which must round-trip unchanged.
	if e.Has("zone") && !(e.Zone == "UTC" && e.old != nil && e.old.Trigger.Zone == "") {
		t.Zone = e.Zone
	}
	set(e, "hash_key", &t.HashKey, e.HashKey)
	set(e, "jitter", &t.Jitter, int64(e.Jitter))
	set(e, "start", &t.From, max(trigger.Nanos(e.Start), 0))
	set(e, "end", &t.Until, trigger.Nanos(e.End))
	if err := e.applyExclusions(&t); err != nil {
		return err
	}

	sc.Trigger = t
	return e.triggerError(field, CheckTrigger(&t))
}

// set stores value in *to if the schedule patch specifies field.
func set[T any](e *schedulePatch, field string, to *T, value T) {
	if e.Has(field) {
		*to = value
	}
}

// parseTrigger returns the patch's trigger and the field that specifies it. field
// is "" if the patch keeps the existing trigger.
func (e *schedulePatch) parseTrigger() (t store.Trigger, field string, err error) {
	n := 0
	for name, given := range map[string]bool{
		"cron": e.Cron != "", "every": e.Every != 0, "after": e.After != 0, "after_all": len(e.AfterAll) > 0,
		"times": len(e.Times) > 0, "custom": e.Custom != nil,
	} {
		if given {
			field, n = name, n+1
		}
	}
	if n > 1 || n == 0 && e.old == nil {
		return t, "", &schedfile.Error{Pos: e.Pos, Err: fmt.Errorf("exactly one of cron, every, after, after_all, times or custom is required: %w", store.ErrInvalid)}
	}

	switch field {
	case "cron":
		t, err = Cron(e.Cron)
	case "every":
		t = store.Trigger{Kind: store.TriggerEvery, Every: int64(e.Every)}
	case "after":
		t = store.Trigger{Kind: store.TriggerDelay, Every: int64(e.After)}
	case "after_all":
		t, err = AfterAll(e.AfterAll)
	case "times":
		t, err = Times(e.Times)
	case "custom":
		t, err = Custom(e.Custom.Name, json.RawMessage(cmp.Or(string(e.Custom.Params), "null")))
	}
	return t, field, e.triggerError(field, err)
}

// triggerError adds a position to err, including the offset in a cron expression.
func (e *schedulePatch) triggerError(field string, err error) error {
	if err == nil {
		return nil
	}
	at := e.At(field)
	if syntax, ok := errors.AsType[*cron.SyntaxError](err); ok && field == "cron" {
		at.Column += syntax.Pos
	}
	if _, ok := errors.AsType[*cron.ZoneError](err); ok && e.Zone != "" {
		at, field = e.At("zone"), "zone"
	}
	return &schedfile.Error{Pos: at, Err: err, Field: field}
}

// keepOptions copies the old trigger's options that apply to the new one.
func keepOptions(t, old *store.Trigger) {
	t.Jitter, t.From, t.Until = old.Jitter, old.From, old.Until
	wallClock := t.Kind == store.TriggerCron || t.Kind == store.TriggerTimes || t.Kind == store.TriggerCustom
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

// applyExclusions applies the patch's "except" and "working_days" fields to t. Both
// are stored in t.Except.
func (e *schedulePatch) applyExclusions(t *store.Trigger) error {
	except, working := SplitWorkingDays(t.Except)
	except, exceptErr := e.exclusions("except", e.Except, except)
	working, workingErr := e.exclusions("working_days", e.WorkingDays, working)
	t.Except = slices.Concat(except, AsWorkingDays(working))
	return cmp.Or(exceptErr, workingErr)
}

// exclusions converts the entries of the named field, "except" or "working_days",
// to their stored form. It returns old if the patch omits that field.
func (e *schedulePatch) exclusions(field string, entries []schedfile.Exclusion, old []store.Exclusion) (list []store.Exclusion, err error) {
	if !e.Has(field) {
		return old, nil
	}
	for i := range entries {
		x, err := e.exclusion(&entries[i])
		if err != nil {
			return nil, &schedfile.Error{Pos: entries[i].Pos, Err: err, Field: field}
		}
		list = append(list, x)
	}
	return list, nil
}

func (e *schedulePatch) exclusion(x *schedfile.Exclusion) (out store.Exclusion, err error) {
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
		f, err := e.ics(x)
		e.icsFiles = append(e.icsFiles, f)
		return f.Exclusion(), err
	})

	if x.ICS == "" && len(x.Match)+len(x.Skip) > 0 {
		return out, fmt.Errorf("calendar filters \"match\" and \"skip\" require an iCalendar file in \"ics\": %w", store.ErrInvalid)
	}
	if forms != 1 || x.Length != 0 && x.Window == "" {
		return out, fmt.Errorf("exactly one of days, calendar, window and length, from and to, or ics is required: %w", store.ErrInvalid)
	}
	return out, err
}

// applyPolicies sets the overlap, catch-up, run limit and pause fields.
func (e *schedulePatch) applyPolicies(sc *store.Schedule) error {
	if e.Has("overlap") {
		if err := setOverlap(sc, cmp.Or(e.Overlap, overlaps[store.OverlapSkip])); err != nil {
			return e.FieldError("overlap", err)
		}
	}

	if e.Has("catch_up") {
		words := []string{store.CatchUpLatest.String(), store.CatchUpNone.String(), store.CatchUpAll.String()}
		policy := slices.Index(words, cmp.Or(e.CatchUp, words[0]))
		if policy < 0 {
			return e.FieldError("catch_up", fmt.Errorf("unknown catch-up policy %q: want latest, none or all: %w", e.CatchUp, store.ErrInvalid))
		}
		sc.CatchUp = store.CatchUp(policy)
	}

	set(e, "catch_up_age", &sc.MaxAge, int64(e.CatchUpAge))
	set(e, "catch_up_count", &sc.MaxCount, uint32(e.CatchUpCount))
	set(e, "catch_up_pace", &sc.Pace, int64(e.CatchUpPace))
	set(e, "max_runs", &sc.MaxRuns, uint64(e.MaxRuns))
	set(e, "paused", &sc.Paused, e.Paused)

	return e.FieldError("catch_up", checkCatchUp(sc))
}

func (e *schedulePatch) canary() *store.Canary {
	if e.Canary == nil {
		return nil
	}
	return NewCanary(e.Canary.Share, e.Canary.Failures, e.Canary.MaxLatency, e.Canary.Runs)
}

// NewCanary converts canary rollout settings to their stored form. It does not
// validate share, the fraction of runs that use the new version;
// [ScheduleDefinition.Check] rejects a value that is out of range.
func NewCanary(share float64, failures int, maxLatency time.Duration, runs int) *store.Canary {
	return &store.Canary{
		Share: uint32(max(min(share, 2), 0)*1000 + 0.5), Allowed: uint32(min(max(failures, 0), math.MaxInt32)),
		MaxTook: int64(max(maxLatency, 0)), Need: uint32(min(max(runs, 0), math.MaxInt32)),
	}
}
