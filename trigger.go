package scheduler

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// A Trigger defines when a schedule fires. Create one with [Cron], [Every],
// [After], [AfterAll], [Times] or [Custom]. Validation errors are reported when the
// trigger is used.
type Trigger struct {
	data store.Trigger
	id   string // ID of the owning schedule, if any; the default hash key
	err  error

	icsFiles []reconcile.ICSFile // see [reconcile.ScheduleDefinition]
}

// A TriggerOption configures a [Trigger]. It is also a [ScheduleOption].
type TriggerOption interface {
	ScheduleOption
	applyTrigger(*Trigger)
}

type triggerOption func(*Trigger)

func (f triggerOption) applyTrigger(t *Trigger)          { f(t) }
func (f triggerOption) applySchedule(d *scheduleBuilder) { d.when = append(d.when, f) }

func newTrigger(data store.Trigger, err error, opts []TriggerOption) Trigger {
	t := Trigger{data: data, err: err}
	return t.With(opts...)
}

// Cron returns a trigger for a cron expression: five fields (minute, hour, day of
// month, month, weekday), six with seconds first, or a macro such as @daily.
// "@every 90s" is equivalent to [Every]. The day 30L is the 30th, or the last day of a
// shorter month, and requires format level 7. See package engine/cron for the syntax and
// [Dialect] for alternatives. Errors, including [*cron.SyntaxError], match [ErrInvalid].
//
// The time zone comes from a TZ= prefix or [Zone], then [WithZone], then UTC. A
// fixed time skipped by daylight saving time fires once after the gap, and a
// repeated one fires at its first occurrence; see [DST].
func Cron(expr string, opts ...TriggerOption) Trigger {
	data, err := reconcile.Cron(strings.Clone(expr)) // it becomes a cache key
	return newTrigger(data, err, opts)
}

// Every returns a trigger that fires at a fixed rate, first d after the schedule is
// created, regardless of wall-clock adjustments. d must be at least 1 ms.
func Every(d time.Duration, opts ...TriggerOption) Trigger {
	return newTrigger(store.Trigger{Kind: store.TriggerEvery, Every: int64(d)}, nil, opts)
}

// After returns a fixed-delay trigger that fires d after the schedule is created
// and d after each run finishes, whatever its outcome. Runs never overlap, and
// retry backoff is capped at d. d is monotonic time and must be at least 1 ms.
func After(d time.Duration, opts ...TriggerOption) Trigger {
	return newTrigger(store.Trigger{Kind: store.TriggerDelay, Every: int64(d)}, nil, opts)
}

// AfterAll returns a trigger that fires once every named schedule has succeeded
// since the previous tick. Manual and retried runs count, and the schedules need
// not exist yet. Cyclic dependencies are rejected with a
// [*github.com/escapement-go/scheduler/dag.CycleError].
func AfterAll(ids ...string) Trigger {
	data, err := reconcile.AfterAll(ids)
	return Trigger{data: data, err: err}
}

// Times returns a trigger that fires once at each time. Add options with [Trigger.With].
// A time that passed at most a minute before it is set runs late. An older one does not run.
func Times(times ...time.Time) Trigger {
	data, err := reconcile.Times(times)
	return Trigger{data: data, err: err}
}

// Custom returns a trigger whose firing times come from the function registered
// under name with [WithTrigger] on at least one node. params is stored as JSON.
//
// The leader computes each firing time in advance, locally or on a node that has the
// function. If the function is unavailable, panics or hangs, only this schedule is
// blocked. The leader reports that in [Scheduler.Health], [Scheduler.Ticks] and
// [Scheduler.ExplainTick]. Calls that need the firing times return
// [ErrTriggerUnavailable]. The function is retried at least every 30 seconds. Once it
// works again, the schedule's catch-up policy handles the missed ticks.
//
// If the function is unavailable when a node registers a schedule from its configuration,
// the node retries until it succeeds. Meanwhile, its Health reports the problem.
func Custom(name string, params any, opts ...TriggerOption) Trigger {
	data, err := reconcile.Custom(name, params)
	return newTrigger(data, err, opts)
}

// WithTrigger registers a [Custom] trigger. Nodes may register different ones.
//
// f builds a schedule whose Next method returns the first tick strictly after a
// time, or the zero time if there is none. Schedules from github.com/robfig/cron/v3
// qualify. Results must be deterministic, since the same tick may be computed
// repeatedly and on several nodes.
//
// f runs without locks, on one goroutine per schedule, and is abandoned after 5 seconds.
func WithTrigger(name string, f func(params json.RawMessage) (cron.Schedule, error)) Option {
	return declaration(func(c *schedulerConfig) {
		c.addError(runspec.CheckName("trigger name", name))
		switch {
		case f == nil:
			c.addError(fmt.Errorf("trigger %q is nil: %w", name, ErrInvalid))
		case c.Triggers[name] != nil:
			c.addError(fmt.Errorf("trigger %q: %w", name, ErrDuplicate))
		}
		if c.Triggers == nil {
			c.Triggers = make(map[string]triggereval.TriggerFactory)
		}
		c.Triggers[name] = f
	})
}

// With returns a copy of the trigger with opts applied.
func (t Trigger) With(opts ...TriggerOption) Trigger {
	for _, o := range opts {
		if o == nil {
			t.err = cmp.Or(t.err, fmt.Errorf("nil trigger option: %w", ErrInvalid))
			continue
		}
		o.applyTrigger(&t)
	}

	// Validate last, since one option may be valid only with another.
	if t.err == nil {
		t.err = reconcile.CheckTrigger(&t.data)
	}
	return t
}

// Zone sets the IANA time zone of a cron expression and its calendars ([Except]). An
// unknown zone is an error. For a [Custom] trigger, Zone sets the zone in which firing
// times are shown. The default from [WithZone] does not apply to custom triggers.
func Zone(name string) TriggerOption {
	return triggerOption(func(t *Trigger) { t.data.Zone = strings.Clone(name) })
}

// Dialect sets the cron syntax, which is stored with the trigger. For example,
// cron.Quartz accepts Quartz expressions, and
// cron.Standard|cron.OptionalYear|cron.And adds a year field and requires both day
// fields to match. The default is cron.Standard|cron.OptionalSeconds.
func Dialect(d cron.Dialect) TriggerOption {
	return triggerOption(func(t *Trigger) {
		t.err = cmp.Or(t.err, reconcile.SetDialect(&t.data, d))
	})
}

// Between limits a trigger to ticks in [from, to). A zero time means no bound.
func Between(from, to time.Time) TriggerOption {
	return triggerOption(func(t *Trigger) { t.data.From, t.data.Until = max(unixNanos(from), 0), unixNanos(to) })
}

// Jitter delays each run by up to d to spread out schedules that share an
// expression. The delay is determined by the [HashKey] and the tick, and does not
// change the nominal time. The default is 0.
//
// A delayed run counts as unfinished for the overlap policy, so keep d below the
// tick interval. [Scheduler.Lint] checks this.
func Jitter(d time.Duration) TriggerOption {
	return triggerOption(func(t *Trigger) { t.data.Jitter = int64(d) })
}

// HashKey sets the string that is hashed to choose [Jitter] delays and the values
// of "H" (hashed) fields in cron expressions. The default is the schedule's ID.
func HashKey(key string) TriggerOption {
	return triggerOption(func(t *Trigger) { t.data.HashKey = key })
}

// The policies for daylight saving time.
const (
	DSTRunOnce = cron.RunOnce // a skipped time fires after the gap, a repeated one only the first time
	DSTSkip    = cron.Skip    // a skipped time does not fire
	DSTShift   = cron.Shift   // a skipped time is shifted by the length of the gap
	DSTBoth    = cron.Both    // a repeated time fires twice
)

// DST sets the policy for daylight saving time. Default: [DSTRunOnce].
func DST(p cron.DSTPolicy) TriggerOption {
	return triggerOption(func(t *Trigger) { t.data.DST = uint8(p) })
}

// Next returns up to n firing times strictly after the given time. Interval
// triggers start counting at that time. Hashed (H) cron fields are seeded by
// [HashKey], or else by the ID of the schedule that the trigger was read from.
//
// Next returns [ErrInvalid] if the trigger is invalid, is [Custom] or uses a named
// calendar.
func (t Trigger) Next(after time.Time, n int) (ticks []time.Time, err error) {
	defer annotate(&err, "next ticks")
	if t.err != nil {
		return nil, t.err
	}
	rule, err := triggereval.Compile(&t.data, trigger.CompileDependencies{ID: t.id})
	if err != nil {
		return nil, err
	}

	for at := unixNanos(after); len(ticks) < n; {
		if at = rule.Next(at); at == 0 {
			break
		}
		ticks = append(ticks, time.Unix(0, at).In(rule.Location()))
	}
	return ticks, nil
}

// Lint reports likely mistakes in a cron trigger and its calendars, and the effects
// of daylight saving time in the year after from, most severe first.
// It returns nil for other triggers.
func (t Trigger) Lint(from time.Time) []Finding {
	if t.err != nil {
		return nil
	}
	emptyCalendar := func(string) *store.Calendar { return new(store.Calendar) }
	rule, err := trigger.Compile(&t.data, trigger.CompileDependencies{ID: t.id, Calendar: emptyCalendar})
	if err != nil || rule.Cron() == nil {
		return nil
	}
	var found []Finding
	for _, f := range forecast.LintTrigger(rule, from) {
		found = append(found, Finding{Finding: f})
	}
	return found
}

// unixNanos converts t to Unix nanoseconds, saturating. The zero time maps to 0.
func unixNanos(t time.Time) int64 { return trigger.Nanos(t) }

// Describe returns an English description, such as "at 09:00 on weekdays", or the
// error message if the trigger is invalid.
func (t Trigger) Describe() string { return t.DescribeIn(cron.English) }

// DescribeIn is like Describe in the given language, such as "工作日 09:00" for
// [cron.Chinese]. Errors and unsupported languages use English.
func (t Trigger) DescribeIn(lang cron.Lang) string {
	return t.describeAll(lang, func(except []store.Exclusion) string {
		return fmt.Sprintf(descriptionFormats(lang).except, len(except))
	})
}

func describeWithExclusions(t any, lang cron.Lang) string {
	return t.(Trigger).describeAll(lang, func(except []store.Exclusion) string { return trigger.DescribeExclusions(except, lang) })
}

func (t Trigger) describeAll(lang cron.Lang, exclusions func([]store.Exclusion) string) string {
	if t.err != nil {
		return t.err.Error()
	}
	w := descriptionFormats(lang)
	text := t.describe(lang, w)
	if d := time.Duration(t.data.Jitter); d > 0 {
		text += fmt.Sprintf(w.jitter, lang.Duration(d))
	}
	except, working := reconcile.SplitWorkingDays(t.data.Except)
	if len(working) > 0 {
		text += w.workingDays
	}
	if len(except) > 0 {
		text += exclusions(except)
	}
	text += w.oncePer[t.data.OncePer]
	return text
}

func (t Trigger) describe(lang cron.Lang, w triggerDescriptionFormats) string {
	switch t.data.Kind {
	case store.TriggerEvery:
		return fmt.Sprintf(w.every, lang.Duration(time.Duration(t.data.Every)))
	case store.TriggerDelay:
		return fmt.Sprintf(w.after, lang.Duration(time.Duration(t.data.Every)))
	case store.TriggerAfterAll:
		return fmt.Sprintf(w.afterAll, strings.Join(t.data.After, ", "))
	case store.TriggerTimes:
		return fmt.Sprintf(w.times, len(t.data.Times))
	case store.TriggerCustom:
		return fmt.Sprintf(w.custom, t.data.Name)
	default: // a cron expression, or unknown
	}

	expr, err := trigger.Expr(&t.data, t.id)
	if err != nil {
		return err.Error()
	}

	text := expr.Describe(lang)
	if zone := expr.Location(); zone != time.UTC {
		text += fmt.Sprintf(w.zone, zone)
	}
	return text
}

type triggerDescriptionFormats struct {
	every, after, afterAll, times, custom string // one per trigger kind
	zone, jitter, except, workingDays     string // suffixes

	oncePer map[store.Period]string
}

func descriptionFormats(lang cron.Lang) triggerDescriptionFormats {
	if lang == cron.Chinese {
		return triggerDescriptionFormats{
			every: "每 %s", after: "上次运行结束 %s后", afterAll: "在 %s 全部成功之后", times: "在 %d 个给定时间", custom: "由触发器 %s 决定",
			zone: "（%s）", jitter: "，最多推迟 %s", except: "，有 %d 项排除", workingDays: "，含调休工作日",
			oncePer: map[store.Period]string{store.PeriodDay: "，每天最多一次", store.PeriodWeek: "，每周最多一次", store.PeriodMonth: "，每月最多一次"},
		}
	}
	return triggerDescriptionFormats{
		every: "every %s", after: "%s after the previous run finishes", afterAll: "once %s have succeeded", times: "at given times (%d)", custom: "on custom trigger %s",
		zone: " (%s)", jitter: ", delayed by up to %s", except: ", exclusions: %d", workingDays: ", and on extra working days",
		oncePer: map[store.Period]string{store.PeriodDay: ", at most once per day", store.PeriodWeek: ", at most once per week", store.PeriodMonth: ", at most once per month"},
	}
}

// MarshalJSON encodes the trigger with the same fields as in a schedule file, plus
// an English description. It omits [Except] calendars.
func (t Trigger) MarshalJSON() ([]byte, error) {
	if t.err != nil {
		return nil, t.err
	}
	v := struct {
		reconcile.TriggerFields
		Description string `json:"description,omitempty"`
	}{TriggerFields: reconcile.TriggerFieldsOf(&t.data)}
	if t.data.Kind != 0 {
		v.Description = t.Describe()
	}
	return json.Marshal(v)
}

func formatDuration(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}

// OncePerMonth gives a schedule one tick per month of its local calendar, even if its
// time, day or zone is edited, or it is rolled back, or deleted and set again:
//
//   - A month that has had its tick gets no second one. The history shows the suppressed
//     tick as [TickMerged]. A tick that was skipped, paused or blocked counts as the
//     month's, but a missed one does not.
//   - If an edit moves the month's tick into the past before it has fired, the [CatchUp]
//     policy applies to it.
//   - A month in which the trigger has no tick gets none.
//
// A deleted schedule is remembered until its month ends, whatever the [Retention].
// Handlers and steps get the month from [Execution.TickTime].
//
// Manual runs and backfills are not limited. The trigger must be [Cron] or [Times], and is
// invalid if it can have several ticks in one month, ignoring [Except]. So is [DSTBoth].
// Storing the schedule returns [ErrFormatLevel] until all nodes run release 0.8.0.
func OncePerMonth() TriggerOption { return oncePer(store.PeriodMonth) }

// OncePerWeek is like [OncePerMonth] for weeks, which begin on Monday.
func OncePerWeek() TriggerOption { return oncePer(store.PeriodWeek) }

// OncePerDay is like [OncePerMonth] for days. Only it can be combined with [WorkingDays].
func OncePerDay() TriggerOption { return oncePer(store.PeriodDay) }

func oncePer(p store.Period) TriggerOption {
	return triggerOption(func(t *Trigger) { t.data.OncePer = p })
}
