package scheduler

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// A Trigger is a rule that says when, as data. Make one with [Cron], [Every],
// [After], [AfterAll], [Times] or [Custom]. Faults are reported by whatever uses it.
type Trigger struct {
	data store.Trigger
	id   string // the schedule's that has it, "" if none does yet: the hash key if it names none
	err  error
}

// A TriggerOption changes a [Trigger], or the trigger of a schedule.
type TriggerOption interface {
	ScheduleOption
	applyTrigger(*Trigger)
}

type triggerOption func(*Trigger)

func (f triggerOption) applyTrigger(t *Trigger)      { f(t) }
func (f triggerOption) applySchedule(d *scheduleDef) { d.when = append(d.when, f) }

// newTrigger returns a trigger of data that was checked, with options.
func newTrigger(data store.Trigger, err error, opts []TriggerOption) Trigger {
	t := Trigger{data: data, err: err}
	return t.With(opts...)
}

// Cron triggers by a cron expression: five fields (minute, hour, day of month,
// month, weekday), six with seconds first, or a macro such as @daily; [Dialect] has
// it read otherwise. The zone is the one of a TZ= prefix or of [Zone], else the scheduler's
// that it is given to ([WithZone]), else UTC.
// "@every 90s" is [Every]. Errors: [*cron.SyntaxError], and those of zones and dialects that
// package engine/cron has, all of them [ErrInvalid].
//
// In a zone with daylight saving time, an expression with fixed hours whose time
// does not exist on a day runs once right after the gap; one whose time comes
// twice runs at the first. See package engine/cron for the language and [DST]
// for other policies.
func Cron(expr string, opts ...TriggerOption) Trigger {
	data, err := reconcile.Cron(expr)
	return newTrigger(data, err, opts)
}

// Every triggers each d on the elapsed clock, the first time d after the
// schedule was made; no step of the time of day moves it. d is at least a
// millisecond.
func Every(d time.Duration, opts ...TriggerOption) Trigger {
	return newTrigger(store.Trigger{Kind: store.TriggerEvery, Every: int64(d)}, nil, opts)
}

// After triggers d after the run before has ended, however it did, and the first
// time d after the schedule was made; d is on the elapsed clock and at least a
// millisecond. Runs of it never overlap. One that has failed tries again after d at the latest.
func After(d time.Duration, opts ...TriggerOption) Trigger {
	return newTrigger(store.Trigger{Kind: store.TriggerDelay, Every: int64(d)}, nil, opts)
}

// AfterAll triggers once each of the named schedules has succeeded since the tick before. A run that was started by hand, or
// retried, counts as well. The schedules need not exist yet.
//
// Schedules that would wait for each other are refused with a [*dag.CycleError], which has the path.
func AfterAll(ids ...string) Trigger {
	data, err := reconcile.AfterAll(ids)
	return Trigger{data: data, err: err}
}

// Times triggers at each of the given times once. [Trigger.With] adds options.
func Times(times ...time.Time) Trigger {
	data, err := reconcile.Times(times)
	return Trigger{data: data, err: err}
}

// Custom triggers by a Go function that is registered under the name ([WithTrigger]) on
// at least one node. params are its parameters, which are stored as JSON.
//
// The leader asks for the next tick as soon as one is armed: itself, or else a node that
// has the function. As long as none has it, or it panics or does not return, the
// schedule waits, alone: [Scheduler.Health] of the leader says so, and from the time of
// its tick on the ledger and [Scheduler.ExplainTick], which show it as blocked. It is
// asked again, after 30 s at most, and goes on by itself, with its catch-up policy for
// what came meanwhile. Calls that need its ticks at once return [ErrTriggerUnavailable]
// then.
//
// A schedule of [WithSchedule] or a file whose trigger cannot be asked stays as it is, and
// is declared again until it can; Health of the node that declares it says so.
func Custom(name string, params any, opts ...TriggerOption) Trigger {
	data, err := reconcile.Custom(name, params)
	return newTrigger(data, err, opts)
}

// WithTrigger registers a Go trigger under a name for [Custom]. Nodes may have different ones.
//
// f turns the parameters into a schedule, which is then asked for the first tick strictly after
// a time; the zero Time means never. Any schedule of github.com/robfig/cron/v3 will do. Equal
// questions must have equal answers on every node that has the function: the same question may
// be asked of several nodes, and more than once.
//
// f is called without a lock, for each schedule on a goroutine of its own. It has five seconds;
// a goroutine that does not return is left behind.
func WithTrigger(name string, f func(params json.RawMessage) (cron.Schedule, error)) Option {
	return option(func(c *config) {
		c.fault(reconcile.Name("trigger name", name))
		switch {
		case f == nil:
			c.fault(fmt.Errorf("trigger %q is nil: %w", name, ErrInvalid))
		case c.Triggers[name] != nil:
			c.fault(fmt.Errorf("trigger %q: %w", name, ErrDuplicate))
		}
		if c.Triggers == nil {
			c.Triggers = make(map[string]triggereval.Func)
		}
		c.Triggers[name] = f
	})
}

// With returns the trigger with further options.
func (t Trigger) With(opts ...TriggerOption) Trigger {
	for _, o := range opts {
		if o == nil {
			t.err = cmp.Or(t.err, fmt.Errorf("nil option of a trigger: %w", ErrInvalid))
			continue
		}
		o.applyTrigger(&t)
	}

	// Only now all is there: one option may be valid only beside another.
	if t.err == nil {
		t.err = reconcile.Trigger(&t.data)
	}
	return t
}

// Zone names the IANA time zone in which a cron expression is read, and the days and
// windows of calendars ([Except]) with it. The times of [Custom] are shown in it, for which [WithZone] does not hold. A zone
// that this build does not know is an error, never UTC.
func Zone(name string) TriggerOption {
	return triggerOption(func(t *Trigger) { t.data.Zone = name })
}

// Dialect says in which dialect a cron expression is read. It is stored with the trigger. cron.Quartz has the
// expressions of the Java scheduler; cron.Standard|cron.OptionalYear|cron.And has a year field last, and needs days
// that fit both day fields. Default: cron.Standard|cron.OptionalSeconds.
func Dialect(d cron.Dialect) TriggerOption {
	return triggerOption(func(t *Trigger) {
		t.err = cmp.Or(t.err, reconcile.SetDialect(&t.data, d))
	})
}

// Between limits the trigger to ticks from the first time on and before the
// second. A zero time is no limit.
func Between(from, to time.Time) TriggerOption {
	return triggerOption(func(t *Trigger) { t.data.From, t.data.Until = max(nanos(from), 0), nanos(to) })
}

// Jitter makes each run start later than its tick, by a share of d that depends only on the hash key and the tick. So
// schedules with the same expression do not start together. The nominal time stays the tick's. Default: 0.
//
// A run that has not started yet counts as live for the overlap policy. So d should be shorter than the time between
// two ticks: otherwise ticks are merged or skipped, which [Scheduler.Lint] warns about.
func Jitter(d time.Duration) TriggerOption {
	return triggerOption(func(t *Trigger) { t.data.Jitter = int64(d) })
}

// HashKey is the identity from which H in a cron expression chooses its value,
// and [Jitter] its share. Default: the schedule's ID.
func HashKey(key string) TriggerOption {
	return triggerOption(func(t *Trigger) { t.data.HashKey = key })
}

// The policies for daylight saving time.
const (
	DSTRunOnce = cron.RunOnce // a missing time runs once after the gap, a repeated one at the first pass
	DSTSkip    = cron.Skip    // a missing time does not run
	DSTShift   = cron.Shift   // a missing time runs later by the length of the gap
	DSTBoth    = cron.Both    // a repeated time runs at both passes
)

// DST sets the policy for daylight saving time. Default: [DSTRunOnce].
func DST(p cron.DSTPolicy) TriggerOption {
	return triggerOption(func(t *Trigger) { t.data.DST = uint8(p) })
}

// Next returns the first n ticks strictly after a time; fewer if there are no
// more. An interval is counted from after. H in a cron expression goes by [HashKey];
// without one, by the ID of the schedule if the trigger was read from one.
// Errors: those of the trigger itself; [ErrInvalid] for one that needs what only a
// scheduler knows, which are named calendars and Go triggers.
func (t Trigger) Next(after time.Time, n int) (ticks []time.Time, err error) {
	defer during(&err, "next ticks")
	if t.err != nil {
		return nil, t.err
	}
	rule, err := triggereval.Compile(&t.data, trigger.Env{ID: t.id})
	if err != nil {
		return nil, err
	}

	for at := nanos(after); len(ticks) < n; {
		if at = rule.Next(at); at == 0 {
			break
		}
		ticks = append(ticks, time.Unix(0, at).In(rule.Location()))
	}
	return ticks, nil
}

// Lint looks for what is well formed but probably meant otherwise, and for what
// daylight saving time will do to it from the given time on for a year. The worst
// comes first; nil if there is nothing to say, and for triggers that are not cron
// expressions.
func (t Trigger) Lint(from time.Time) []Finding {
	if t.err != nil {
		return nil
	}
	expr, err := trigger.Expr(&t.data, t.id)
	if err != nil {
		return nil
	}
	var found []Finding
	for _, f := range expr.Lint(from, from.AddDate(1, 0, 0)) {
		found = append(found, Finding{Finding: f})
	}
	return found
}

// nanos returns a time as it is stored: 0 is the zero time, and one beyond the
// range of 64 bits is an end of it.
func nanos(t time.Time) int64 { return trigger.Nanos(t) }

// Describe says in plain English when the trigger fires, such as "at 09:00 on
// weekdays"; the error's text if the trigger is faulty.
func (t Trigger) Describe() string { return t.DescribeIn(cron.English) }

// DescribeIn is Describe in a language: [cron.Chinese] says "工作日 09:00". One that is
// not known is taken for English, and errors are told in English.
func (t Trigger) DescribeIn(lang cron.Lang) string {
	if t.err != nil {
		return t.err.Error()
	}
	w := wordsOf(lang)
	text := t.describe(lang, w)
	if d := time.Duration(t.data.Jitter); d > 0 {
		text += fmt.Sprintf(w.jitter, lang.Duration(d))
	}
	if n := len(t.data.Except); n > 0 {
		text += fmt.Sprintf(w.except, n)
	}
	return text
}

func (t Trigger) describe(lang cron.Lang, w words) string {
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

// words are the sentences in which a language describes triggers.
type words struct {
	every, after, afterAll, times, custom string // the kinds
	zone, jitter, except                  string // what comes behind them
}

func wordsOf(lang cron.Lang) words {
	if lang == cron.Chinese {
		return words{
			every: "每 %s", after: "上次运行结束 %s后", afterAll: "在 %s 全部成功之后", times: "在 %d 个给定时间", custom: "由触发器 %s 决定",
			zone: "（%s）", jitter: "，最多推迟 %s", except: "，有 %d 项排除",
		}
	}
	return words{
		every: "every %s", after: "%s after the run before has ended", afterAll: "once %s have succeeded", times: "at given times (%d)", custom: "as the trigger %s says",
		zone: " (%s)", jitter: ", later by up to %s", except: ", exclusions: %d",
	}
}

// MarshalJSON implements [json.Marshaler]: an object with the fields of a schedule file that
// say when, and a description in English. What [Except] excludes is in none of them.
func (t Trigger) MarshalJSON() ([]byte, error) {
	if t.err != nil {
		return nil, t.err
	}
	v := struct {
		reconcile.When
		Description string `json:"description,omitempty"`
	}{When: reconcile.WhenOf(&t.data)}
	if t.data.Kind != 0 {
		v.Description = t.Describe()
	}
	return json.Marshal(v)
}

// duration returns the text of a duration, "" of 0.
func duration(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}
