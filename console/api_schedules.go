package console

import (
	"encoding/json"
	"time"

	"github.com/escapement-go/scheduler"
)

// Schedules lists the matching schedules in the caller's scope, by ID.
type Schedules struct {
	Schedules []Schedule `json:"schedules"`
	Next      string     `json:"next,omitempty"`  // "after" for the next page; omitted on the last
	Total     int        `json:"total,omitempty"` // schedules on all pages; only with a limit, and without a filter or scope

	SharedFindings []Finding `json:"shared_findings,omitempty"` // findings that five or more schedules of the page share; only with a limit
}

type schedulesFilter struct {
	Tenant  []string `query:"tenant" exact:"tenant_exact"`
	Task    []string `query:"task" exact:"task_exact"`
	Queue   []string `query:"queue" exact:"queue_exact"`
	Prefix  string   `query:"prefix"`  // start of the ID
	Text    string   `query:"text"`    // substring of the ID or task, ignoring case
	Paused  *bool    `query:"paused"`  // only paused schedules; if false, only the others
	Failing *bool    `query:"failing"` // if true, only schedules that have failed since their last success or keep retrying
}

type schedulesQuery struct {
	schedulesFilter
	Limit int    `query:"limit"` // page size, at most 500; by default, all schedules are returned
	After string `query:"after"` // "next" from the previous page, which is its last ID

	Last int `query:"last"` // recent ticks per schedule; default 40, at most 200
	Soon int `query:"soon"` // upcoming ticks per schedule; default 6, at most 50
}

// A Schedule extends [scheduler.Schedule] with its recent and upcoming ticks.
type Schedule struct {
	scheduler.Schedule

	Says     Words       `json:"says"`               // description of the trigger
	Zone     string      `json:"zone,omitempty"`     // time zone; omitted if there is no next tick
	Last     []Mark      `json:"last,omitempty"`     // recent ticks, oldest first
	Soon     []time.Time `json:"soon,omitempty"`     // upcoming ticks
	Took     string      `json:"took,omitempty"`     // median run duration
	Findings []Finding   `json:"findings,omitempty"` // lint findings
	Since    string      `json:"since,omitempty"`    // with as_of: whether it has since been "deleted" or "changed"

	SaysInFull Words `json:"says_in_full,omitzero"` // like "says", but names the first exclusions; omitted if there are none

	Definition Fields `json:"definition,omitempty"` // full definition; omitted in lists

	Warnings []Warning `json:"warnings,omitempty"` // likely mistakes in the request; only in the response to a write
}

// Words holds the same text in English and Chinese.
type Words struct {
	English string `json:"en"`
	Chinese string `json:"zh"`
}

// A Mark summarizes one tick of a schedule for display in a timeline.
type Mark struct {
	At      time.Time             `json:"at"`
	Outcome scheduler.TickOutcome `json:"outcome"`
	Late    string                `json:"late,omitempty"`
	Run     scheduler.RunID       `json:"run,omitzero"`
	State   string                `json:"state,omitempty"` // state of the tick's run
	Trial   bool                  `json:"trial,omitempty"` // the tick ran the canary version

	failure  string    // the error of a failed run
	failedAt time.Time // when it first had that error
}

// A Finding is a likely mistake reported by the schedule linter.
type Finding struct { // must stay comparable
	Schedule string `json:"schedule,omitempty"`
	Rule     string `json:"rule"`
	Severity string `json:"severity"` // note, warning, fault
	Text     string `json:"text"`

	ComputedAt time.Time `json:"computed_at,omitzero"` // set in the findings of a stored schedule

	// Schedules is the size of a group of schedules that share the finding. Examples names
	// up to five. Text is that of Schedule, the first; times and zones may differ in the others.
	Schedules int       `json:"schedules,omitempty"`
	Examples  *[]string `json:"examples,omitempty"`

	Shared bool `json:"shared,omitempty"` // in a page of schedules: it belongs to one of the page's shared_findings
}

// Findings lists the lint findings of all schedules, most severe first.
type Findings struct {
	Findings []Finding `json:"findings"`

	ComputedAt time.Time `json:"computed_at,omitzero"` // results are shared for a minute, or longer with very many schedules
}

type lintQuery struct {
	Group *bool `query:"group"` // list a finding that five or more schedules share once
}

type schedulePathParams struct {
	ID string `path:"id"`

	schedule scheduler.Schedule // set by target
}

type upsertScheduleInput struct {
	Body Fields `body:""`

	id string // set by target
}

type updateScheduleInput struct {
	schedulePathParams
	Fields Fields `body:""` // omitted fields are unchanged; null restores the default
}

type backfillInput struct {
	schedulePathParams
	Body backfillRequest `body:""`
}

// backfillRequest is a past time range in which to run a schedule's ticks.
type backfillRequest struct {
	From time.Time `json:"from"`           // start of the range
	To   time.Time `json:"to"`             // end of the range, exclusive
	Pace string    `json:"pace,omitempty"` // minimum interval between starts
}

// Backfilled reports how many ticks a backfill will run.
type Backfilled struct {
	Ticks int `json:"ticks"`
}

// scheduleHistoryParams names a schedule that may have been deleted.
type scheduleHistoryParams struct {
	schedulePathParams
}

type rollbackInput struct {
	scheduleHistoryParams
	Body rollbackRequest `body:""`
}

// rollbackRequest names the schedule version to restore.
type rollbackRequest struct {
	Version int `json:"version"`
}

// Versions lists the retained versions of a schedule.
type Versions struct {
	Versions []Version `json:"versions"`
}

// A Version is a previous, current or canary definition of a schedule.
type Version struct {
	Version int               `json:"version"`
	At      time.Time         `json:"at"`
	Author  string            `json:"author,omitempty"`
	Note    string            `json:"note,omitempty"`
	Current bool              `json:"current,omitempty"`
	OnTrial bool              `json:"on_trial,omitempty"`
	Trial   string            `json:"trial,omitempty"` // outcome of its canary
	Task    string            `json:"task"`
	Tenant  string            `json:"tenant,omitempty"`
	Trigger scheduler.Trigger `json:"trigger"`
	Says    Words             `json:"says"`
	Input   json.RawMessage   `json:"input,omitempty"`
	Changes []Change          `json:"changes,omitempty"` // differences from the previous version
}

// A Change is the old and new value of a schedule field.
type Change struct {
	Field string `json:"field"`
	From  string `json:"from"`
	To    string `json:"to"`
}
