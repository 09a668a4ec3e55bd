package runspec

import (
	"maps"
	"slices"
)

// A RunOptionField is a run option as it appears in schedule files and the HTTP API.
type RunOptionField struct {
	Name    string
	example any
	runOptionCodec
	description string
}

// AllFields lists the run options that have a text form.
var AllFields = slices.Concat(Fields, enqueueOnlyFields)

// Fields lists the options that apply to both scheduled and enqueued runs. Their JSON
// encoding is hashed to detect schedule changes, so keep this order, and leave any new
// option out of the JSON when it is unset.
var Fields = []RunOptionField{
	{
		"queue", "reports", nameCodec("queue name", func(t *RunTemplate) *string { return &t.Queue }),
		"Queue of the runs. Defaults to the task's queue.",
	},
	{
		"tenant", "acme", nameCodec("tenant name", func(t *RunTemplate) *string { return &t.Tenant }),
		"Tenant of the runs. Defaults to the task's tenant.",
	},
	{
		"key", "customer-42", nameCodec("key", func(t *RunTemplate) *string { return &t.Key }),
		"Concurrency key for the queue's per-key limits.",
	},
	{
		"priority", "high", priorityCodec(),
		"Priority class. Defaults to the task's priority.",
	},
	{
		"timeout", "90s", timeoutCodec(),
		`Time limit per attempt, or "none". By default, a scheduled run times out at the third tick after it starts, but not before an hour.`,
	},
	{
		"total_timeout", "6h", limitCodec(false, func(t *RunTemplate) *int64 { return &t.EndAfter }),
		`Time limit for the whole run, including retries, or "none". Unlimited by default.`,
	},
	{
		"expire_after", "90s", limitCodec(false, func(t *RunTemplate) *int64 { return &t.ExpireAfter }),
		`A run expires if it has not started within this duration. "none" overrides the task's setting.`,
	},
	{
		"exclusive", true, boolCodec(func(t *RunTemplate) *bool { return &t.Exclusive }),
		"Prevents attempts from overlapping during a network partition.",
	},
	{
		"at_most_once", true, atMostOnceCodec(),
		"Never repeats a run automatically. An interrupted run fails with an unknown outcome.",
	},
	{
		"attempts", 3, attemptsCodec(),
		`Maximum attempts including the first, or "unlimited". Defaults to 25.`,
	},
	{
		"backoff", "90s", delayCodec(func(t *RunTemplate) *int64 { return &t.Retry.Initial }),
		"Delay before the first retry. Defaults to 1s.",
	},
	{
		"max_backoff", "10m", delayCodec(func(t *RunTemplate) *int64 { return &t.Retry.Max }),
		"Maximum delay between retries. Defaults to 1h.",
	},
	{
		"backoff_factor", 1.5, numberCodec(1, maxFactor, defaultFactor, func(t *RunTemplate) *float64 { return &t.Retry.Factor }),
		"Multiplier applied to the delay after each retry. Defaults to 2.",
	},
	{
		"backoff_jitter", 0.5, numberCodec(0, 1, defaultJitter, func(t *RunTemplate) *float64 { return &t.Retry.Jitter }),
		"Fraction of each delay that is randomized. Defaults to 1.",
	},
	{
		"meta",
		map[string]string{"team": "mail"},
		metaCodec(),
		"Searchable key-value pairs, merged with those of the task.",
	},
	{
		"cost", 500, countCodec(func(t *RunTemplate) *uint32 { return &t.Cost }),
		"Units of the queue's rate limits that each start consumes. Defaults to the task's cost, or 1.",
	},
	{
		"broadcast", SkipIfLost, broadcastCodec(),
		"Runs the task once on every matching worker. The value specifies what happens to the shard of a lost worker.",
	},
	{
		"pause_on_failure", "6h", limitCodec(true, func(t *RunTemplate) *int64 { return &t.PauseOnFailure }),
		"How long a failing workflow waits for a retry before its cleanup starts. Defaults to the task's setting.",
	},
	{
		"retain", "2160h", durationCodec(func(t *RunTemplate) *int64 { return &t.Retain }),
		"Time to keep a finished run in the history. Defaults to the task's setting, or else the scheduler's.",
	},
	{
		"retain_failed", "2160h", durationCodec(func(t *RunTemplate) *int64 { return &t.RetainFailed }),
		"Replaces retain for a run that fails, is canceled or expires.",
	},
	{
		"strict_retry", true, boolCodec(func(t *RunTemplate) *bool { return &t.StrictRetry }),
		"A retry of the workflow repeats no step that succeeded, and is refused if any step ran after the failure.",
	},
	{
		"shared_trace", true, boolCodec(func(t *RunTemplate) *bool { return &t.SharedTrace }),
		"The run's attempts and steps share one trace, which is the caller's if it has one.",
	},
	{
		"heartbeat_timeout", "2m", limitCodec(true, func(t *RunTemplate) *int64 { return &t.HeartbeatTimeout }),
		"Time after which an attempt that reports no progress fails. Defaults to the task's setting.",
	},
}

var enqueueOnlyFields = []RunOptionField{
	{
		"unique_for", "6h", limitCodec(false, func(t *RunTemplate) *int64 { return &t.UniqueFor }),
		"Minimum time to hold the unique key.",
	},
	{
		"unique_per_tenant", true, boolCodec(func(t *RunTemplate) *bool { return &t.UniquePerTenant }),
		"Scopes the unique key to the tenant.",
	},
}

// Parse reads this run option's value from d. Store the result in [OptionValues].
func (f RunOptionField) Parse(d OptionValueDecoder) any { return f.parse(d) }

// Schema returns the field's JSON Schema.
func (f RunOptionField) Schema() map[string]any {
	s := maps.Clone(f.schema)
	s["description"], s["examples"] = f.description, []any{f.example}
	return s
}
