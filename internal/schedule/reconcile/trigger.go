package reconcile

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// defaultCronDialect accepts five cron fields, or six with leading seconds.
const defaultCronDialect = cron.Standard&^cron.Every | cron.OptionalSeconds | cron.DialectVersion<<24

// Cron returns a cron trigger, or an interval trigger for "@every". Only "@every"
// expressions are validated here. To validate any other expression, set its dialect
// if needed ([SetDialect]) and then call [CheckTrigger].
func Cron(expr string) (store.Trigger, error) {
	if strings.HasPrefix(strings.TrimSpace(expr), "@every") {
		e, err := cron.Parse(expr)
		if err != nil {
			return store.Trigger{}, fmt.Errorf("%w: %w", store.ErrInvalid, err)
		}
		return store.Trigger{Kind: store.TriggerEvery, Every: int64(e.AST().Every)}, nil
	}
	return store.Trigger{Kind: store.TriggerCron, Expr: expr, Dialect: uint32(defaultCronDialect), Version: cron.DialectVersion}, nil
}

// SetDialect sets a cron trigger's dialect.
func SetDialect(t *store.Trigger, d cron.Dialect) error {
	switch {
	case t.Kind == store.TriggerCron:
		stored := (d &^ cron.Every).Pinned() // Cron converts @every to an interval
		t.Dialect, t.Version = uint32(stored), uint32(stored.Version())
	case t.Kind == store.TriggerEvery && d.Has(cron.Every): // may have come from @every
	default:
		return fmt.Errorf("dialect %v: applies only to cron triggers: %w", d, store.ErrInvalid)
	}
	return nil
}

// Times returns a trigger that fires at the given times.
func Times(times []time.Time) (store.Trigger, error) {
	t := store.Trigger{Kind: store.TriggerTimes}
	if len(times) == 0 {
		return t, fmt.Errorf("at least one time is required: %w", store.ErrInvalid)
	}
	for _, at := range times {
		if err := runspec.CheckTime(at); err != nil {
			return t, err
		}
		t.Times = append(t.Times, at.UnixNano())
	}
	slices.Sort(t.Times)
	t.Times = slices.Compact(t.Times)
	return t, nil
}

// AfterAll returns a trigger that fires once the given schedules have succeeded.
func AfterAll(ids []string) (store.Trigger, error) {
	t := store.Trigger{Kind: store.TriggerAfterAll, After: slices.Compact(slices.Sorted(slices.Values(ids)))}
	if len(ids) == 0 {
		return t, fmt.Errorf("AfterAll requires at least one schedule: %w", store.ErrInvalid)
	}
	for _, id := range ids {
		if err := runspec.CheckName("schedule ID", id); err != nil {
			return t, err
		}
	}
	return t, nil
}

// Custom returns a custom trigger. params must be encodable as JSON.
func Custom(name string, params any) (store.Trigger, error) {
	t := store.Trigger{Kind: store.TriggerCustom, Name: name}
	if err := runspec.CheckName("trigger name", name); err != nil {
		return t, err
	}
	data, err := json.Marshal(params)
	if err != nil {
		return t, fmt.Errorf("parameters of trigger %q: %w: %w", name, store.ErrInvalid, err)
	}
	t.Params = data
	return t, nil
}

// CheckTrigger validates t, assuming that its calendars and custom trigger exist.
func CheckTrigger(t *store.Trigger) error {
	every := time.Duration(t.Every)
	interval := t.Kind == store.TriggerEvery || t.Kind == store.TriggerDelay
	switch {
	case t.Kind == 0:
		return fmt.Errorf("a trigger is required, got the zero Trigger: %w", store.ErrInvalid)
	case t.Kind == store.TriggerEvery && every < time.Millisecond:
		return fmt.Errorf("the interval of an Every trigger must be at least a millisecond, got %v: %w", every, store.ErrInvalid)
	case t.Kind == store.TriggerDelay && every < time.Millisecond:
		return fmt.Errorf("the delay of an After trigger must be at least a millisecond, got %v: %w", every, store.ErrInvalid)
	case t.Kind == store.TriggerAfterAll && (t.Zone != "" || t.DST != 0 || len(t.Except) > 0):
		return fmt.Errorf("an AfterAll trigger fires after other schedules succeed, so it cannot have a time zone, DST policy or calendar: %w", store.ErrInvalid)
	case interval && (t.Zone != "" || t.DST != 0):
		return fmt.Errorf("every %v: an interval trigger cannot have a time zone or DST policy: %w", every, store.ErrInvalid)
	case t.Kind == store.TriggerEvery && t.HashKey != "" && t.Jitter == 0:
		return fmt.Errorf("every %v: HashKey has no effect on an interval without Jitter: %w", every, store.ErrInvalid)
	case t.Jitter < 0:
		return fmt.Errorf("jitter must not be negative, got %v: %w", time.Duration(t.Jitter), store.ErrInvalid)
	case t.From != 0 && t.Until != 0 && t.From >= t.Until:
		return fmt.Errorf("the start %v is not before the end %v: %w", timeOrZero(t.From), timeOrZero(t.Until), store.ErrInvalid)
	}

	// The periods of listed times depend on the zone, which a later option may set.
	if _, err := triggereval.Compile(t, validationEnv("")); err != nil || t.Kind == store.TriggerTimes {
		return err
	}
	return trigger.CheckPeriod(t, "")
}

// CheckFires rejects a cron expression that never matches.
func CheckFires(rule *trigger.CompiledTrigger, t *store.Trigger) error {
	if c := rule.Cron(); c != nil && c.Next(time.Unix(0, 0)).IsZero() {
		return fmt.Errorf("cron %q never fires: %w", t.Expr, store.ErrInvalid)
	}
	return nil
}

// CheckFires rejects a cron expression that never matches, ignoring other errors.
func (d *ScheduleDefinition) CheckFires() error {
	if d.Invalid {
		return nil
	}
	rule, err := triggereval.Compile(&d.Schedule.Trigger, validationEnv(d.Schedule.ID))
	if err != nil {
		return nil //nolint:nilerr // reported by Check, or the zone exists on other nodes
	}
	return CheckFires(rule, &d.Schedule.Trigger)
}

// unwrapAWS strips the AWS-style "cron(...)" wrapper from t's expression, which
// must be valid. Nodes that run earlier releases cannot parse the wrapper.
func unwrapAWS(t *store.Trigger) {
	if before, fields, ok := strings.Cut(t.Expr, "cron("); ok {
		t.Expr = before + strings.TrimSuffix(strings.TrimSpace(fields), ")")
	}
}

func setDefaultZone(t *store.Trigger, id, zone string) {
	if zone == "" || t.Zone != "" {
		return
	}
	expr, err := trigger.Expr(t, id)
	if err != nil || expr.AST().Zone != "" { // not cron, or has a TZ= prefix
		return
	}
	t.Zone = zone
}

// validationEnv returns stub dependencies for compiling a trigger just to validate it.
// Named calendars are empty, and custom triggers never fire.
func validationEnv(id string) trigger.CompileDependencies {
	return trigger.CompileDependencies{ID: id, SkipICS: true, Calendar: anyCalendar, Custom: func(string, []byte) (cron.Schedule, error) { return neverFiringSchedule{}, nil }}
}

func anyCalendar(name string) *store.Calendar { return &store.Calendar{Name: name} }

type neverFiringSchedule struct{}

func (neverFiringSchedule) Next(time.Time) time.Time { return time.Time{} }

func timeOrZero(ns int64) time.Time {
	if ns == 0 {
		return time.Time{}
	}
	return time.Unix(0, ns).UTC()
}
