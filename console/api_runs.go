package console

import (
	"encoding/json"
	"time"

	"github.com/escapement-go/scheduler"
)

// A Run extends [scheduler.Run] with display fields. Lists omit the input, result
// and attempts.
type Run struct {
	scheduler.Run

	Retrying bool   `json:"retrying,omitempty"` // waiting for a retry after a failure
	Gist     string `json:"gist,omitempty"`     // the input's first scalar fields: "order=4711 amount=5"
	Cause    string `json:"cause,omitempty"`    // error fingerprint, shared by runs with similar errors

	Warnings []Warning `json:"warnings,omitempty"` // likely mistakes in the request; only in the response to a write
}

// runsFilter holds the query parameters that select runs for lists, counts and bulk
// actions. List parameters may be repeated or comma-separated.
type runsFilter struct {
	State    []string          `query:"state"` // scheduled, retrying (scheduled after a failure), blocked, ready, assigned, running, succeeded, failed, canceled, expired, skipped
	Task     []string          `query:"task" exact:"task_exact"`
	Queue    []string          `query:"queue" exact:"queue_exact"`
	Tenant   []string          `query:"tenant" exact:"tenant_exact"`
	Worker   []string          `query:"worker" exact:"worker_exact"` // node or remote worker that executed one of the attempts
	Schedule string            `query:"schedule"`
	Parent   scheduler.RunID   `query:"parent"` // only steps of this run
	Cause    string            `query:"cause"`
	Meta     map[string]string `query:"meta."` // meta.order=4711
	Text     string            `query:"text"`  // substring of the input, error or result
	From     time.Time         `query:"from"`  // earliest enqueue time, taken from the run ID
	To       time.Time         `query:"to"`    // latest enqueue time, exclusive
	Took     string            `query:"took"`  // minimum duration, such as 10s

	Key       string `json:",omitempty" query:"key"`        // concurrency key
	UniqueKey string `json:",omitempty" query:"unique_key"` // unique key given at enqueue
}

type runsQuery struct {
	runsFilter
	ID    []string `query:"id"`    // up to 50 IDs, or suffixes of at least six digits; excludes other filters
	Limit int      `query:"limit"` // default 50, at most 500
	After string   `query:"after"` // "next" from the previous page
}

// A RunPage is a page of runs.
type RunPage struct {
	Runs     []Run     `json:"runs"`
	Next     string    `json:"next,omitempty"`    // cursor for the next page; omitted on the last
	Total    *int      `json:"total,omitempty"`   // number of matches; omitted if too slow to count
	Searched time.Time `json:"searched,omitzero"` // how far back a timed-out search got; continue with "next"

	Warnings []Warning `json:"warnings,omitempty"` // on the first page, the filter's unknown names: unknown_worker, unknown_task, unknown_queue, unknown_tenant or unknown_schedule
}

// Runs is an unpaginated list of runs.
type Runs struct {
	Runs []Run `json:"runs"`

	Results  []scheduler.EnqueueResult `json:"results,omitempty"`  // with skip_duplicates: one per requested run; "runs" then omits the duplicates
	Warnings []Warning                 `json:"warnings,omitempty"` // likely mistakes in the request; only in the response to a write
}

type runPathParams struct {
	ID scheduler.RunID `path:"id"`

	run scheduler.Run // set by target
}

// An Explanation describes why a run is in its current state.
type Explanation struct {
	Reason string           `json:"reason"`          // human-readable summary
	Gates  []scheduler.Gate `json:"gates,omitempty"` // conditions for starting, in order; the first unmet one blocks the run
	Ahead  int              `json:"ahead,omitempty"` // runs ahead of it in the queue, capped at 1,000
	Run    Run              `json:"run"`

	Question scheduler.RunID `json:"question,omitzero"` // the step awaiting a signal; signal this ID to avoid answering a later wait

	Outdated *outdatedOptions `json:"outdated,omitempty"` // its text ends the reason
}

type enqueueInput struct {
	Body enqueueRequest `body:""`
}

type enqueueManyInput struct {
	Body enqueueManyRequest `body:""`
}

// enqueueRequest is a request to enqueue a run.
type enqueueRequest struct {
	Task    string          `json:"task,omitempty"`
	Name    string          `json:"name,omitempty"` // alias of task
	Input   json.RawMessage `json:"input,omitempty"`
	Payload json.RawMessage `json:"payload,omitempty"` // alias of input

	At time.Time       `json:"at,omitzero"`  // earliest start time; default now
	In string          `json:"in,omitempty"` // delay, such as 90s; excludes at
	ID scheduler.RunID `json:"id,omitzero"`  // a UUIDv7; takes precedence over Idempotency-Key

	typedOptions

	rawOptions []rawOption                                      // for the other run options
	task       scheduler.Task[json.RawMessage, json.RawMessage] // set by applyDefaults
}

type enqueueManyRequest struct {
	Runs           []enqueueRequest `json:"runs"`
	SkipDuplicates bool             `json:"skip_duplicates,omitempty"` // skip runs whose ID or unique key is in use, instead of rejecting the batch
}

type signalInput struct {
	runPathParams
	Name  string          `path:"name"`
	Value json.RawMessage `body:""` // for an approval {"approved": true, "note": "…"}; "by" is the user
}

type runCountsQuery struct {
	runsFilter
	By []string `query:"by"` // state, task, queue, tenant, cause, minute, hour
}

// A Tally holds grouped run counts.
type Tally struct {
	Total  int     `json:"total"`
	Counts []Count `json:"counts"` // ordered by time, then largest first
}

// A Count holds the statistics of one group of runs. The fields from Time to Cause
// identify the group, and are set only if the request grouped by them.
type Count struct {
	Time   time.Time `json:"time,omitzero"`
	State  string    `json:"state,omitempty"`
	Task   string    `json:"task,omitempty"`
	Queue  string    `json:"queue,omitempty"`
	Tenant string    `json:"tenant,omitempty"`
	Cause  string    `json:"cause,omitempty"`
	N      int       `json:"n"`
	Took50 string    `json:"took_p50,omitempty"` // median duration
	Took99 string    `json:"took_p99,omitempty"`

	FailedAttempts int `json:"failed_attempts,omitempty"` // including those of runs that later succeeded
	EverFailed     int `json:"ever_failed,omitempty"`     // runs with at least one failed attempt
}

type failureCausesQuery struct {
	runsFilter
	Limit int `query:"limit"` // default 20
}

// Causes lists failure causes, most frequent first.
type Causes struct {
	Causes []Cause `json:"causes"`
}

// A Cause is a group of runs that failed with similar errors.
type Cause struct {
	Cause    string          `json:"cause"` // value for the cause filter
	Task     string          `json:"task"`
	Queue    string          `json:"queue"` // from the newest run
	Error    string          `json:"error"` // from the newest run
	N        int             `json:"n"`
	Failed   int             `json:"failed"`         // runs that failed permanently
	Retrying int             `json:"retrying"`       // runs waiting for a retry
	First    time.Time       `json:"first,omitzero"` // when an attempt first failed in this way
	Last     time.Time       `json:"last,omitzero"`  // when one last did
	Run      scheduler.RunID `json:"run"`            // the newest run

	oldest, newest time.Time // when its runs were enqueued

	lost      bool // the newest run was lost with its worker
	recovered bool // see [hasRecovered]
}

// Tasks lists the tasks that had a run recently, have a schedule, or are registered
// on a worker.
type Tasks struct {
	Tasks []Task `json:"tasks"`
}

type tasksQuery struct {
	Schedules int `query:"schedules"` // the most schedule IDs to list for each task; default all

	OmitQueues *bool `query:"omit_queues"` // leave out the queues of each task's runs, which may be very many
}

// A Task summarizes a task's runs over the last day.
type Task struct {
	Task      string   `json:"task"`
	Queues    []string `json:"queues,omitempty"`
	Schedules []string `json:"schedules,omitempty"`
	Workers   []string `json:"workers,omitempty"` // workers with a handler; omitted for users with a restricted scope
	N         int      `json:"n"`
	Failed    int      `json:"failed,omitempty"`
	Took50    string   `json:"took_p50,omitempty"`
	Took99    string   `json:"took_p99,omitempty"`

	// Set for commands.
	Description string            `json:"description,omitempty"` // requires read_input and an unrestricted scope
	Params      map[string]string `json:"params,omitempty"`      // the pattern that each value in the input's params must match

	// The task's defaults, set once a node or worker with its handler has registered them.
	Queue    string `json:"queue,omitempty"`
	Tenant   string `json:"tenant,omitempty"`
	Timeout  string `json:"timeout,omitempty"`  // per attempt
	Attempts int    `json:"attempts,omitempty"` // maximum attempts; 2147483647 is unlimited

	Defaults map[string]any `json:"defaults,omitempty"` // all options that differ from the built-in defaults, by their names in schedule files
}
