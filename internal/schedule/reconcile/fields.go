package reconcile

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/icalendar"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// Change applies a JSON object of schedule file fields to old and returns the new
// definition. If old is nil, the fields must define a complete schedule.
func (c *Config) Change(id string, old *store.Schedule, fields []byte) (*ScheduleDefinition, error) {
	parsed, err := schedfile.ParseFields("fields", fields)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", store.ErrInvalid, err)
	}
	if parsed.ID != "" && parsed.ID != id {
		return nil, fmt.Errorf("schedule ID mismatch: the definition is for schedule %q: %w", parsed.ID, store.ErrInvalid)
	}
	parsed.ID = id
	if old != nil && parsed.Has("paused") && parsed.Paused != old.Paused {
		return nil, fmt.Errorf("field \"paused\" cannot be changed on an existing schedule: pause or resume the schedule instead: %w", store.ErrInvalid)
	}

	namesTenant := c.fillTenantField(parsed)
	d, err := c.buildDefinition(&schedulePatch{Schedule: parsed, old: old, ics: inlineICSWithSource(old)})
	if err != nil {
		return nil, err
	}
	d.At, d.namesTenant = schedfile.Pos{}, namesTenant
	d.Schedule.SkipsDrain = c.SkipsDrain
	return d, nil
}

// TriggerFields is a trigger in the schedule file format.
type TriggerFields struct {
	Cron     string               `json:"cron,omitempty"`
	Every    string               `json:"every,omitempty"`
	After    string               `json:"after,omitempty"`
	AfterAll []string             `json:"after_all,omitempty"`
	Times    []time.Time          `json:"times,omitempty"`
	Custom   *customTriggerFields `json:"custom,omitempty"`
	Zone     string               `json:"zone,omitempty"`
	Dialect  string               `json:"dialect,omitempty"`
	DST      string               `json:"dst,omitempty"`
	HashKey  string               `json:"hash_key,omitempty"`
	Jitter   string               `json:"jitter,omitempty"`
	Start    time.Time            `json:"start,omitzero"`
	End      time.Time            `json:"end,omitzero"`
	OncePer  string               `json:"once_per,omitempty"`
}

type customTriggerFields struct {
	Name   string          `json:"name"`
	Params json.RawMessage `json:"params,omitempty"`
}

// TriggerFieldsOf converts t to the schedule file format, omitting its exclusions.
func TriggerFieldsOf(t *store.Trigger) TriggerFields {
	f := TriggerFields{
		Cron: t.Expr, AfterAll: t.After, Zone: t.Zone, HashKey: t.HashKey, OncePer: t.OncePer.String(),
		Jitter: durationOrEmpty(t.Jitter), Start: timeOrZero(t.From), End: timeOrZero(t.Until),
	}
	if t.Kind == store.TriggerCron && cron.Dialect(t.Dialect) != defaultCronDialect {
		_, f.Dialect, _ = strings.Cut(cron.Dialect(t.Dialect).String(), " ") // drop the version
	}
	if t.DST != 0 {
		f.DST = cron.DSTPolicy(t.DST).String()
	}

	switch t.Kind {
	case store.TriggerEvery:
		f.Every = durationOrEmpty(t.Every)
	case store.TriggerDelay:
		f.After = durationOrEmpty(t.Every)
	case store.TriggerCustom:
		f.Custom = &customTriggerFields{t.Name, t.Params}
	default: // other kinds need only the common fields
	}

	for _, at := range t.Times {
		f.Times = append(f.Times, timeOrZero(at))
	}
	return f
}

// scheduleTimingFields are the first fields of a schedule's JSON form: its ID and
// when it fires.
type scheduleTimingFields struct {
	ID string `json:"id"`
	TriggerFields
	Except      []calendarExclusionFields `json:"except,omitempty"`
	WorkingDays []calendarExclusionFields `json:"working_days,omitempty"`
}

// schedulePolicyJSON are the last fields of a schedule's JSON form: its overlap,
// catch-up, run limit and pause settings.
type schedulePolicyJSON struct {
	Overlap      string `json:"overlap,omitempty"`
	CatchUp      string `json:"catch_up,omitempty"`
	CatchUpAge   string `json:"catch_up_age,omitempty"`
	CatchUpCount uint32 `json:"catch_up_count,omitempty"`
	CatchUpPace  string `json:"catch_up_pace,omitempty"`
	MaxRuns      uint64 `json:"max_runs,omitempty"`
	Paused       bool   `json:"paused,omitempty"`
}

type calendarExclusionFields struct {
	Days     []string  `json:"days,omitempty"`
	Calendar string    `json:"calendar,omitempty"`
	Window   string    `json:"window,omitempty"`
	Length   string    `json:"length,omitempty"`
	ICS      string    `json:"ics,omitempty"`
	From     time.Time `json:"from,omitzero"`
	To       time.Time `json:"to,omitzero"`
}

// Fields renders a schedule as a JSON schedule file entry. It spells out values
// whose defaults vary between applications, such as the time zone, so that
// [Config.Change] recreates the same schedule in any of them. defaults are those of
// its tasks, from [Reconciler.DefaultsOf]. If it follows them, their options are omitted.
func Fields(sc *store.Schedule, defaults ...*store.TaskDefaults) json.RawMessage {
	f := scheduleTimingFields{ID: sc.ID, TriggerFields: TriggerFieldsOf(&sc.Trigger)}
	run := runspec.RunTemplate{Spec: sc.Spec.Copy(), Input: sc.Input, Meta: sc.Meta}
	policy := schedulePolicyJSON{
		CatchUpAge: durationOrEmpty(sc.MaxAge), CatchUpCount: sc.MaxCount, CatchUpPace: durationOrEmpty(sc.Pace), MaxRuns: sc.MaxRuns, Paused: sc.Paused,
	}

	if expr, err := trigger.Expr(&sc.Trigger, sc.ID); err == nil && expr.AST().Zone == "" {
		f.Zone = cmp.Or(f.Zone, "UTC")
	}
	for i := range sc.Trigger.Except {
		if x := &sc.Trigger.Except[i]; x.WorkingDays {
			f.WorkingDays = append(f.WorkingDays, exclusionFields(x)...)
		} else {
			f.Except = append(f.Except, exclusionFields(x)...)
		}
	}
	var steps workflowInput
	if run.Task == StepsTask && json.Unmarshal(sc.Input, &steps) == nil {
		run.Task, run.Input = "", nil
		if own, follows := ownSteps(sc.Input); follows {
			steps = own
		} else {
			steps.addOverrides(sc.Input, defaults)
		}
	}

	if sc.Overlap != store.OverlapSkip {
		policy.Overlap = OverlapText(sc.Overlap, sc.QueueMax)
	}
	if sc.CatchUp != store.CatchUpLatest {
		policy.CatchUp = sc.CatchUp.String()
	}
	options, optionsErr := marshalOptions(run, findDefaults(defaults, sc.Spec.Task))
	data, err := marshalMerged(f, options, steps, policy)
	if err := cmp.Or(optionsErr, err); err != nil { // stored values are always encodable
		panic(fmt.Sprintf("reconcile: encode schedule %q: %v", sc.ID, err))
	}
	return data
}

func marshalOptions(run, defaults runspec.RunTemplate) (json.RawMessage, error) {
	if run.Follows() {
		return run.MarshalOwn()
	}
	return run.MarshalOver(defaults)
}

// DefaultsOf returns the defaults of the tasks that sc runs, omitting empty ones.
func (r *Reconciler) DefaultsOf(sc *store.Schedule) (defaults []*store.TaskDefaults) {
	add := func(task string) {
		if d := r.node.Replica.TaskDefaults(task); d != nil && !d.Empty() && !slices.Contains(defaults, d) {
			defaults = append(defaults, d)
		}
	}
	if sc.Spec.Task != StepsTask {
		add(sc.Spec.Task)
		return defaults
	}

	var input struct{ Steps []struct{ Task string } }
	_ = json.Unmarshal(sc.Input, &input) // invalid steps run no task
	for _, s := range input.Steps {
		add(s.Task)
	}
	return defaults
}

func findDefaults(all []*store.TaskDefaults, task string) runspec.RunTemplate {
	for _, d := range all {
		if d.Task == task {
			return runspec.TemplateOf(d)
		}
	}
	return runspec.TemplateOf(&store.TaskDefaults{Task: task})
}

// marshalMerged encodes several JSON objects as one, preserving field order.
func marshalMerged(objects ...any) (json.RawMessage, error) {
	var members []string
	for _, o := range objects {
		data, err := json.Marshal(o)
		if err != nil {
			return nil, err
		}
		if len(data) > len("{}") {
			members = append(members, string(data[1:len(data)-1]))
		}
	}
	return json.RawMessage("{" + strings.Join(members, ",") + "}"), nil
}

// MarshalExclusions renders the "except" field of a schedule file as JSON.
func MarshalExclusions(all []store.Exclusion) ([]byte, error) {
	list := []calendarExclusionFields{}
	for i := range all {
		list = append(list, exclusionFields(&all[i])...)
	}
	return json.Marshal(list)
}

// exclusionFields converts x to the schedule file format, one item per time range.
func exclusionFields(x *store.Exclusion) (list []calendarExclusionFields) {
	for _, span := range x.Spans {
		list = append(list, calendarExclusionFields{From: timeOrZero(span.From), To: timeOrZero(span.To)})
	}
	if len(list) > 0 {
		return list
	}
	f := calendarExclusionFields{Calendar: x.Calendar, Window: x.Expr, Length: durationOrEmpty(x.Length), ICS: string(icalendar.Source(x.ICS))}
	for _, day := range x.Days {
		f.Days = append(f.Days, time.Unix(int64(day)*86_400, 0).UTC().Format(time.DateOnly))
	}
	return []calendarExclusionFields{f}
}

func durationOrEmpty(ns int64) string {
	if ns == 0 {
		return ""
	}
	return time.Duration(ns).String()
}
