package runspec

import (
	"fmt"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A Place is a set of the places where a run option can be set.
type Place uint8

// The places.
const (
	OnRun      Place = 1 << iota // an enqueue request
	OnTask                       // the defaults of a command or of a worker's task
	OnSchedule                   // a schedule or one of its steps

	anywhere = OnRun | OnTask | OnSchedule
)

// A RunOptionField is a run option as it appears in files, requests and flags.
type RunOptionField struct {
	Name    string
	places  Place
	Example any // valid, and not the default
	runOptionCodec
	Description string
}

// AllFields lists the run options. The JSON encoding of a step's options is hashed to
// detect schedule changes, and runs store indexes (see siteBits), so keep this order, and
// leave any new option out of the JSON when it is unset.
var AllFields = []RunOptionField{
	{
		"queue", anywhere, "reports", nameCodec("queue name", func(t *RunTemplate) *string { return &t.Queue }),
		"Queue of the runs. Defaults to the task's queue.",
	},
	{
		"tenant", anywhere, "acme", nameCodec("tenant name", func(t *RunTemplate) *string { return &t.Tenant }),
		"Tenant of the runs. Defaults to the task's tenant.",
	},
	{
		"key", anywhere, "customer-42", nameCodec("key", func(t *RunTemplate) *string { return &t.Key }),
		"Concurrency key for the queue's per-key limits.",
	},
	{
		"priority", anywhere, "high", priorityCodec(),
		"Priority class. Defaults to the task's priority.",
	},
	{
		"timeout", anywhere, "90s", timeoutCodec(),
		`Time limit per attempt, or "none". By default, a scheduled run times out at the third tick after it starts, but not before an hour.`,
	},
	{
		"total_timeout", anywhere, "6h", limitCodec(false, func(t *RunTemplate) *int64 { return &t.EndAfter }),
		`Time limit for the whole run, including retries, or "none". Unlimited by default.`,
	},
	{
		"expire_after", anywhere, "90s", limitCodec(false, func(t *RunTemplate) *int64 { return &t.ExpireAfter }),
		`A run expires if it has not started this long after its enqueue (including any delay) or its tick. "none" overrides the task's setting.`,
	},
	{
		"exclusive", anywhere, true, boolCodec(func(t *RunTemplate) *bool { return &t.Exclusive }),
		"Prevents attempts from overlapping during a network partition.",
	},
	{
		"at_most_once", anywhere, true, atMostOnceCodec(),
		"Never repeats a run automatically. An interrupted run fails with an unknown outcome.",
	},
	{
		"attempts", anywhere, 3, attemptsCodec(),
		`Maximum attempts including the first, or "unlimited". Defaults to the task's setting, or 25.`,
	},
	{
		"backoff", anywhere, "90s", durationCodec(func(t *RunTemplate) *int64 { return &t.Retry.Initial }),
		"Delay before the first retry. Defaults to the task's setting, or 1s.",
	},
	{
		"max_backoff", anywhere, "10m", durationCodec(func(t *RunTemplate) *int64 { return &t.Retry.Max }),
		"Maximum delay between retries. Defaults to the task's setting, or 1h.",
	},
	{
		"backoff_factor", anywhere, 1.5, numberCodec(1, maxFactor, defaultFactor, func(t *RunTemplate) *float64 { return &t.Retry.Factor }),
		"Multiplier applied to the delay after each retry. Defaults to the task's setting, or 2.",
	},
	{
		"backoff_jitter", anywhere, 0.5, numberCodec(0, 1, defaultJitter, func(t *RunTemplate) *float64 { return &t.Retry.Jitter }),
		"Fraction of each delay that is randomized. Defaults to the task's setting, or 1.",
	},
	{
		"meta", anywhere,
		map[string]string{"team": "mail"},
		metaCodec(),
		"Searchable key-value pairs, merged with those of the task.",
	},
	{
		"cost", anywhere, 500, countCodec(func(t *RunTemplate) *uint32 { return &t.Cost }),
		"Units of the queue's rate limits that each start consumes. Defaults to the task's cost, or 1.",
	},
	{
		"broadcast", OnRun | OnSchedule, SkipIfLost, broadcastCodec(),
		"Runs the task once on every matching worker. The value specifies what happens to the shard of a lost worker.",
	},
	{
		"pause_on_failure", anywhere, "6h", limitCodec(true, func(t *RunTemplate) *int64 { return &t.PauseOnFailure }),
		"How long a failing workflow waits for a retry before its cleanup starts. Defaults to the task's setting.",
	},
	{
		"retain", anywhere, "2160h", durationCodec(func(t *RunTemplate) *int64 { return &t.Retain }),
		"Time to keep a finished run in the history. Defaults to the task's setting, or else the scheduler's.",
	},
	{
		"retain_failed", anywhere, "2160h", durationCodec(func(t *RunTemplate) *int64 { return &t.RetainFailed }),
		"Replaces retain for a run that fails, is canceled or expires.",
	},
	{
		"strict_retry", anywhere, true, boolCodec(func(t *RunTemplate) *bool { return &t.StrictRetry }),
		"A retry of the workflow repeats no step that succeeded, and is refused if any step ran after the failure.",
	},
	{
		"shared_trace", anywhere, true, boolCodec(func(t *RunTemplate) *bool { return &t.SharedTrace }),
		"The run's attempts and steps share one trace, which is the caller's if it has one.",
	},
	{
		"heartbeat_timeout", anywhere, "2m", limitCodec(true, func(t *RunTemplate) *int64 { return &t.HeartbeatTimeout }),
		"Time after which an attempt that reports no progress fails. Defaults to the task's setting.",
	},
	{
		"requires", anywhere,
		map[string][]string{"zone": {"eu", "us"}},
		placement(0, requiresCodec()),
		"Worker labels and their accepted values, merged with those of the task. A label without values accepts any.",
	},
	{
		"uses", anywhere,
		map[string]int{"gpu": 2},
		placement(store.OwnUses, usesCodec()),
		"Units of worker resources to reserve, merged with those of the task. 0 removes a resource.",
	},
	{
		"preemptible", anywhere, true, placement(OwnPreemptible, boolCodec(func(t *RunTemplate) *bool { return &t.Preemptible })),
		"A critical run may interrupt this one and take its slot.",
	},
	{
		"start_within", anywhere, "20s", placement(0, startWithinCodec()),
		"Time in which a waiting run's priority rises to critical, rounded up to 1, 2 or 5 times a power of ten.",
	},
	{
		"unique", OnRun | OnTask, "invoice-7", nameCodec("unique key", func(t *RunTemplate) *string { return &t.Unique }),
		"Allows one unfinished run of the task with this key.",
	},
	{
		"unique_for", OnRun | OnTask, "6h", needs("unique", limitCodec(false, func(t *RunTemplate) *int64 { return &t.UniqueFor })),
		"Minimum time to hold the unique key.",
	},
	{
		"unique_per_tenant", OnRun | OnTask, true, needs("unique", boolCodec(func(t *RunTemplate) *bool { return &t.UniquePerTenant })),
		"Scopes the unique key to the tenant.",
	},
	{
		"debounce", OnRun | OnTask, "document-7", nameCodec("debounce key", func(t *RunTemplate) *string { return &t.DebounceKey }),
		"Merges requests with this key into one run with the last input.",
	},
	{
		"debounce_delay", OnRun | OnTask, "30s", needs("debounce", delayCodec(func(t *RunTemplate) *int64 { return &t.DebounceDelay })),
		"Time from the last debounced request to the run. Defaults to the task's setting, or 0s.",
	},
	{
		"debounce_max_delay", OnRun | OnTask, "5m", needs("debounce", durationCodec(func(t *RunTemplate) *int64 { return &t.DebounceMaxDelay })),
		"Maximum time from the first debounced request to the run.",
	},
	{
		"expect_within", OnTask, "10m", objectiveDurationCodec(func(o *store.Objective) *int64 { return &o.Within }),
		"Objective of the task: time in which a run should succeed after it is first due. No deadline by default.",
	},
	{
		"expect_tolerate", OnTask, 0.02, tolerateCodec(),
		"Objective of the task: share of its runs that may fail, expire or be late. Defaults to 0 if another expect option is set.",
	},
	{
		"expect_every", OnTask, "2h", objectiveDurationCodec(func(o *store.Objective) *int64 { return &o.Every }),
		"Objective of the task: longest normal time between two successes. No limit by default.",
	},
}

// Fields lists the options of schedules and their steps.
var Fields = FieldsFor(OnSchedule)

// FieldsFor returns the options that can be set at place.
func FieldsFor(place Place) []RunOptionField {
	return slices.DeleteFunc(slices.Clone(AllFields), func(f RunOptionField) bool { return f.places&place == 0 })
}

// Lookup returns the option with the given name.
func Lookup(name string) (RunOptionField, bool) {
	for i := range AllFields {
		if AllFields[i].Name == name {
			return AllFields[i], true
		}
	}
	return RunOptionField{}, false
}

// Check returns an error that names the option if it cannot be set at place.
func (f RunOptionField) Check(place Place) error {
	switch {
	case f.places&place != 0:
		return nil
	case f.places == OnTask:
		return fmt.Errorf("%s is an option of a task, not of a run or schedule: set it where the task's handler or command is declared", f.Name)
	case place == OnSchedule:
		return fmt.Errorf("%s applies only to enqueued runs, not to a schedule or its steps", f.Name)
	default:
		return fmt.Errorf("%s is an option of a run or schedule, not a default of a task", f.Name)
	}
}

// Parse reads this run option's value from d. Store the result in [OptionValues].
func (f RunOptionField) Parse(d OptionValueDecoder) any { return f.parse(d) }

// Ignores reports whether a parsed value is a zero that selects the default. Its author
// may have meant "never" or "no limit".
func (f RunOptionField) Ignores(value any) bool {
	return f.zeroIsUnset && (value == int64(0) || value == uint32(0))
}

// Schema returns the field's JSON Schema.
func (f RunOptionField) Schema() map[string]any {
	s := maps.Clone(f.schema)
	s["description"], s["examples"] = f.Description, []any{f.Example}
	return s
}
