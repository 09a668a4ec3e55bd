package console

import (
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/usage"
)

type bulkActionQuery struct {
	runsFilter
	Action string `query:"action"` // retry, cancel, delete or change

	Options string `query:"options"` // for change, the new options in JSON, as in the body of runs/{id}/change

	allowed func(*scheduler.Run) bool // reuses earlier authorization decisions; may be nil
	steps   *usage.SkippedSteps       // collects the skipped steps; may be nil
}

type scheduleBulkQuery struct {
	schedulesFilter
	Action string `query:"action"` // pause, resume, delete or undo

	Operation scheduler.RunID `query:"operation"` // the bulk pause or deletion to undo
}

type scheduleUndoInput struct {
	Operation scheduler.RunID `query:"operation"` // ID of the bulk pause or deletion; required
	Tenant    []string        `query:"tenant" exact:"tenant_exact"`
	Task      []string        `query:"task" exact:"task_exact"`
	Queue     []string        `query:"queue" exact:"queue_exact"`

	Body scheduleBulkOptions `body:""`
}

type scheduleBulkInput struct {
	schedulesFilter
	Body scheduleBulkOptions `body:""`
}

type scheduleBulkOptions struct {
	Rate  int    `json:"rate,omitempty"`  // maximum schedules per second; 0 is unlimited
	Count int    `json:"count,omitempty"` // expected number of schedules, from the preview; required for more than 100, or without a filter
	Note  string `json:"note,omitempty"`  // for the audit log; at most 1,024 bytes
}

// A Preview is the result of a dry run of a bulk action.
type Preview struct {
	Matching int         `json:"matching"`
	Will     int         `json:"will"`              // runs or schedules that would be changed
	Left     []LeftAlone `json:"left,omitempty"`    // those that would be skipped, by reason
	Refused  string      `json:"refused,omitempty"` // why permission would be denied; empty if allowed
	Go       string      `json:"go"`                // equivalent Go code, ignoring first and rate; empty for a change of options
	Examples []Run       `json:"examples"`          // up to five affected runs

	Workflows int `json:"workflows,omitempty"` // affected runs that have steps; retry-plan shows what a retry of each would do

	Differences []optionDifference `json:"differences,omitempty"` // of a change: the old and new values, up to 50
	Outdated    []outdatedOptions  `json:"outdated,omitempty"`    // of a retry: up to ten tasks whose runs need a change first, from a sample
	Warnings    []Warning          `json:"warnings,omitempty"`    // of a change: the unintended effects that it would have now

	Schedules []string `json:"schedules,omitempty"` // IDs of up to five affected schedules

	PausedBy []pauseGroup `json:"paused_by,omitempty"` // of a resume: who paused the affected schedules; the ten largest groups
}

// A pauseGroup counts the schedules that one author paused, by ID or in one bulk operation.
type pauseGroup struct {
	N         int             `json:"n"`
	Author    string          `json:"author,omitempty"`   // omitted if unknown, as for a schedule that was created paused
	Operation scheduler.RunID `json:"operation,omitzero"` // undo it to resume only these
}

// LeftAlone counts the runs or schedules that a bulk action skips for one reason.
type LeftAlone struct {
	N      int    `json:"n"`
	Reason string `json:"reason"` // "step" (retried, canceled or deleted through its workflow), "undone" (already compensated), "outcome unknown" (an at-most-once run that may have taken effect), "superseded" (a newer run has its debounce key), "not allowed", or the run's state; for a change of options, those of RunChanges in Go, such as "unchanged" or "running"; for a schedule, "declared", "paused", "not paused" or "not allowed", and in an undo "edited" (since the pause) or "too old"
}

type bulkActionInput struct {
	runsFilter
	Body bulkOptions `body:""`
}

type bulkOptions struct {
	First int    `json:"first,omitempty"` // retry this many first, and the rest only if they succeed; 0 retries all
	Rate  int    `json:"rate,omitempty"`  // maximum runs per second; 0 is unlimited
	Count int    `json:"count,omitempty"` // expected number of runs, from the preview; required to cancel or delete more than 100
	Note  string `json:"note,omitempty"`  // for the audit log; at most 1,024 bytes
}

type bulkOperationPathParams struct {
	ID scheduler.RunID `path:"id"`
}

// An Operation reports the progress of a bulk action.
type Operation struct {
	ID       scheduler.RunID `json:"id"`
	Action   string          `json:"action"` // retry, cancel, delete or change for runs; pause_schedules, resume_schedules, delete_schedules or undo_schedules
	Filter   string          `json:"filter"` // the query string that selects the runs or schedules
	State    string          `json:"state"`  // first (waiting for the initial batch), running, stopping, done, stopped or failed
	User     string          `json:"user,omitempty"`
	Note     string          `json:"note,omitempty"`
	Expected int             `json:"expected"`
	Done     int             `json:"done"`
	Reason   string          `json:"reason,omitempty"` // why it stopped
	Began    time.Time       `json:"began"`
	Ended    time.Time       `json:"ended,omitzero"`

	Outcomes RetryOutcomes `json:"outcomes,omitzero"` // of a retry; updated for up to an hour after it ends

	Declared int `json:"declared,omitempty"` // declared schedules that were skipped

	Undoable bool `json:"undoable,omitempty"` // schedules/undo takes its ID
	Skipped  int  `json:"skipped,omitempty"`  // of an undo: schedules that were edited since, were deleted too long ago or are not allowed

	Options  string       `json:"options,omitempty"`  // of a change, such as from_task=timeout
	Left     *[]LeftAlone `json:"left,omitempty"`     // of a change that has ended: the skipped runs, by reason
	Warnings *[]Warning   `json:"warnings,omitempty"` // about the request, only in the response that starts it; about the result, once it has ended

	// The lists are pointers, so that the type stays comparable.
}

// RetryOutcomes counts the runs of a bulk retry by their latest known result.
type RetryOutcomes struct {
	Succeeded int `json:"succeeded"`
	Failed    int `json:"failed"`  // failed again, expired or was canceled
	Pending   int `json:"pending"` // not yet finished
}
