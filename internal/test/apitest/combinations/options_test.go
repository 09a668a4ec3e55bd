package combinations_test

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// runValues holds the values to draw for the rows of [runspec.AllFields]. They are
// few and small, so that runs collide. A row that is missing here gets its example.
var runValues = map[string][]any{
	"queue":             {"q1", "q1", "q1", "q2"},
	"tenant":            {"t1", "t2"},
	"key":               {"a", "a", "b", "c"},
	"priority":          {"low", "normal", "high", "critical"},
	"timeout":           {"700ms", "2500ms", "20s", "none"},
	"total_timeout":     {"3s", "15s", "2m"},
	"expire_after":      {"1s", "6s", "40s"},
	"attempts":          {1, 2, 3, "unlimited", "unlimited"},
	"backoff":           {"100ms", "2s"},
	"max_backoff":       {"1s", "3s"},
	"backoff_factor":    {1.0, 3.0},
	"backoff_jitter":    {0.0, 0.5},
	"cost":              {1, 2, 5},
	"broadcast":         {runspec.FailIfLost, runspec.SkipIfLost, runspec.ReassignIfLost},
	"pause_on_failure":  {"2s", "20s", "3m"},
	"heartbeat_timeout": {"1700ms", "2300ms", "19s"},
	"unique_for":        {"2s", "20s"},
}

// goOptions lists the run options that are set through their constructors.
var goOptions = map[string]struct {
	values []any
	option func(value any) scheduler.RunOption
}{
	"In":               {[]any{"50ms", "1s", "8s"}, func(v any) scheduler.RunOption { return scheduler.In(duration(v)) }},
	"At":               {[]any{"1ms", "10s", "40s"}, func(v any) scheduler.RunOption { return scheduler.At(apitest.Epoch.Add(duration(v))) }},
	"StartWithin":      {[]any{"1s", "1h"}, func(v any) scheduler.RunOption { return scheduler.StartWithin(duration(v)) }},
	"Unique":           {[]any{"u1", "u2"}, func(v any) scheduler.RunOption { return scheduler.Unique(v.(string)) }},
	"DebounceMaxDelay": {[]any{"1s", "4s"}, func(v any) scheduler.RunOption { return scheduler.DebounceMaxDelay(duration(v)) }},
	"Requires":         {[]any{"east"}, func(v any) scheduler.RunOption { return scheduler.Requires(zoneLabel, v.(string)) }},
	"Uses":             {[]any{1, gpus}, func(v any) scheduler.RunOption { return scheduler.Uses(gpuResource, v.(int)) }},
	"Preemptible":      {[]any{true}, func(any) scheduler.RunOption { return scheduler.Preemptible() }},
	"WithID":           {[]any{true}, func(any) scheduler.RunOption { return scheduler.WithID(scheduler.NewRunID()) }},
	"Debounce": {
		[]any{debounce{"d1", 0}, debounce{"d1", 2 * time.Second}, debounce{"d2", 0}},
		func(v any) scheduler.RunOption { return scheduler.Debounce(v.(debounce).key, v.(debounce).delay) },
	},
}

// setInGo lists the rows of [runspec.AllFields] that goOptions covers.
var setInGo = []string{"requires", "uses", "preemptible", "start_within", "unique", "debounce", "debounce_delay", "debounce_max_delay"}

// prerequisites maps an option to another one without which it is rejected.
var prerequisites = map[string]string{"unique_for": "Unique", "unique_per_tenant": "Unique", "DebounceMaxDelay": "Debounce"}

// stepOptions lists the options of workflow steps. previous is the step before, if any.
var stepOptions = map[string]func(previous []interface{ ID() scheduler.RunID }) scheduler.StepOption{
	"Needs": func(previous []interface{ ID() scheduler.RunID }) scheduler.StepOption {
		return scheduler.Needs(previous...)
	},
	"Optional":        always(scheduler.Optional()),
	"Undo":            always(scheduler.Undo()),
	"Finally":         always(scheduler.Finally()),
	"UndoWithParent":  always(scheduler.UndoWithParent()),
	"KeepDependents":  always(scheduler.KeepDependents()),
	"RepeatWithNeeds": always(scheduler.RepeatWithNeeds()),
}

func always(o scheduler.StepOption) func([]interface{ ID() scheduler.RunID }) scheduler.StepOption {
	return func([]interface{ ID() scheduler.RunID }) scheduler.StepOption { return o }
}

// settingValues holds the values to draw for a field of [scheduler.Queue] or
// [scheduler.Tenant], by the field's name or else by its type.
var settingValues = map[any][]any{
	"Queue.MaxWaiting":    {4, 20},
	"Tenant.MaxWaiting":   {4, 20},
	"Tenant.MaxSchedules": {1},
	"Tenant.Like":         {tier},

	reflect.TypeFor[int]():  {1, 1, 2, 3},
	reflect.TypeFor[bool](): {true},
	reflect.TypeFor[scheduler.Rate](): {
		scheduler.Rate{N: 1, Per: time.Second},
		scheduler.Rate{N: 4, Per: 2 * time.Second, Burst: 3},
		scheduler.Rate{N: 5, Per: time.Second},
	},
	reflect.TypeFor[scheduler.Breaker](): {
		scheduler.Breaker{Share: 0.5, Min: 2, Within: 30 * time.Second},
		scheduler.Breaker{Min: 3},
		scheduler.Breaker{OnRetryAfter: true},
		scheduler.Breaker{Min: 3, MaxPause: 15 * time.Second},
	},
	reflect.TypeFor[scheduler.Routing](): {scheduler.LeastLoaded, scheduler.RoundRobin, scheduler.Weighted, scheduler.ByKey},

	// Every run must fit, because a step that does not would wait forever.
	reflect.TypeFor[scheduler.Resources](): {
		scheduler.NewResources(map[string]int{gpuResource: gpus}),
		scheduler.NewResources(map[string]int{gpuResource: gpus + 1}),
	},
}

// settingFields returns the fields of T with their names in the option tables.
func settingFields[T any]() (names []string, values [][]any) {
	t := reflect.TypeFor[T]()
	for f := range t.Fields() {
		name := t.Name() + "." + f.Name
		list, ok := settingValues[name]
		if !ok {
			list = settingValues[f.Type]
		}
		names, values = append(names, name), append(values, list)
	}
	return names, values
}

// runOptionNames lists every run option in a fixed order.
func runOptionNames() (names []string) {
	for _, f := range runspec.FieldsFor(runspec.OnRun) {
		if !slices.Contains(setInGo, f.Name) {
			names = append(names, f.Name)
		}
	}
	return append(names, slices.Sorted(maps.Keys(goOptions))...)
}

// valuesOf returns the values to draw for a run option.
func valuesOf(name string) []any {
	if o, ok := goOptions[name]; ok {
		return o.values
	}
	if values, ok := runValues[name]; ok {
		return values
	}
	at := slices.IndexFunc(runspec.AllFields, func(f runspec.RunOptionField) bool { return f.Name == name })
	return runspec.AllFields[at].Schema()["examples"].([]any)
}

type debounce struct {
	key   string
	delay time.Duration
}

func (d debounce) String() string { return fmt.Sprintf("%s/%v", d.key, d.delay) }

// options maps the names of run options to drawn values.
type options map[string]any

func (o options) has(name string) bool { return o[name] != nil }

func (o options) text(name string) string {
	s, _ := o[name].(string)
	return s
}

// duration returns 0 if the option is unset or has a keyword as its value.
func (o options) duration(name string) time.Duration { return duration(o[name]) }

func (o options) count(name string, otherwise int) int {
	if n, ok := o[name].(int); ok {
		return n
	}
	return otherwise
}

func (o options) number(name string, otherwise float64) float64 {
	if n, ok := o[name].(float64); ok {
		return n
	}
	return otherwise
}

// attempts returns the number of handler errors that fail the run.
func (o options) attempts() int {
	switch {
	case o.has("at_most_once"):
		return 1
	case o.text("attempts") == "unlimited":
		return scheduler.Unlimited
	}
	return o.count("attempts", 25)
}

// build converts the options. Those in the table take the path of the HTTP API.
func (o options) build() (list []scheduler.RunOption) {
	parsed := make(map[string]any)
	for _, f := range runspec.AllFields {
		if o.has(f.Name) {
			parsed[f.Name] = f.Parse(decoder{o[f.Name]})
		}
	}
	list = append(list, apitest.Root.RunOption(parsed).(scheduler.RunOption))
	for _, name := range slices.Sorted(maps.Keys(goOptions)) {
		if o.has(name) {
			list = append(list, goOptions[name].option(o[name]))
		}
	}
	if o.has(atSite) {
		list = append(list, scheduler.Requires("site"))
	}
	return list
}

func duration(value any) time.Duration {
	text, _ := value.(string)
	d, _ := time.ParseDuration(text)
	return d
}

// decoder implements [runspec.OptionValueDecoder] for a drawn value.
type decoder struct{ value any }

func (d decoder) Is(keyword string) bool       { return d.value == keyword }
func (d decoder) Text() string                 { return d.value.(string) }
func (d decoder) Bool() bool                   { return d.value.(bool) }
func (d decoder) Count() int                   { return d.value.(int) }
func (d decoder) Duration() time.Duration      { return duration(d.value) }
func (d decoder) Number(_, _ float64) float64  { return d.value.(float64) }
func (d decoder) StringMap() map[string]string { return d.value.(map[string]string) }
func (d decoder) CountMap() map[string]int     { return d.value.(map[string]int) }
func (d decoder) ListMap() map[string][]string { return d.value.(map[string][]string) }
