package console

import (
	"time"

	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
)

// tickHistoryParams names a live or deleted schedule by its tick history.
type tickHistoryParams struct {
	schedulePathParams

	owner reconcile.HistoryOwner // set by target
}

type tickRangeQuery struct {
	tickHistoryParams
	From time.Time `query:"from"` // start of the range; default: 14 days before to for ticks, 30 for days
	To   time.Time `query:"to"`   // end of the range, exclusive; default: now
}

// Ticks is a range of a schedule's tick history, oldest first.
type Ticks struct {
	Zone  string      `json:"zone"` // the trigger's time zone
	Ticks []Tick      `json:"ticks"`
	Soon  []time.Time `json:"soon,omitempty"` // today's remaining ticks, in that zone
	More  time.Time   `json:"more,omitzero"`  // set if the response was truncated; pass it as from to continue

	Deleted   time.Time `json:"deleted,omitzero"` // set if the schedule was deleted
	DeletedBy string    `json:"deleted_by,omitempty"`
}

// A Tick is one scheduled firing time and its outcome.
type Tick struct {
	Mark
	Until      time.Time `json:"until,omitzero"` // set if the entry covers a range of ticks with the same outcome
	Reason     string    `json:"reason,omitempty"`
	Version    int       `json:"version,omitempty"`
	Decided    time.Time `json:"decided,omitzero"`
	Backfilled bool      `json:"backfilled,omitempty"`
	Took       string    `json:"took,omitempty"` // duration of its run, once finished
}

// Days holds a schedule's daily tick counts, oldest first.
type Days struct {
	Zone string `json:"zone"`
	Days []Day  `json:"days"`
}

// A Day counts a schedule's ticks on one day in the trigger's zone.
type Day struct {
	Day      time.Time      `json:"day"`      // start of the day
	Outcomes map[string]int `json:"outcomes"` // tick counts; a tick whose run failed counts as "failed"
	Late     int            `json:"late,omitempty"`
	Took50   string         `json:"took_p50,omitempty"`
	Took99   string         `json:"took_p99,omitempty"`
}

type explainTickQuery struct {
	tickHistoryParams
	At   time.Time `query:"at"`   // the time to explain
	Date string    `query:"date"` // in place of at, a whole day in the schedule's zone, such as 2026-01-31
}

// A TickAnswer explains why a schedule did or did not run at a given time, or on a date.
type TickAnswer struct { // must stay comparable
	At   time.Time `json:"at"`            // for a date, the start of that day
	Tick Tick      `json:"tick"`          // for a date, the first of ticks
	Run  *Run      `json:"run,omitempty"` // the run that the tick created, or that blocked it

	Ticks     *[]Tick `json:"ticks,omitempty"`     // for a date: its ticks, including removed ones, or one entry that explains why it has none
	Truncated bool    `json:"truncated,omitempty"` // only the day's first 100 ticks are listed
}

type triggerPreviewInput struct {
	Body triggerPreviewRequest `body:""`
}

// triggerPreviewRequest is a request to preview a trigger.
type triggerPreviewRequest struct {
	triggerFields
	From time.Time `json:"from,omitzero"`   // start of the preview; default: now
	N    int       `json:"ticks,omitempty"` // number of ticks; default 5, at most 100

	Schedule string `json:"schedule,omitempty"` // list the ticks that this schedule would have after the edit; from overrides it, except with cron and once_per
}

// triggerFields holds the timing fields of a schedule file.
type triggerFields struct {
	Cron    string      `json:"cron,omitempty"`
	Every   string      `json:"every,omitempty"`
	After   string      `json:"after,omitempty"`
	Times   []time.Time `json:"times,omitempty"`
	Zone    string      `json:"zone,omitempty"`
	Dialect string      `json:"dialect,omitempty"`
	DST     string      `json:"dst,omitempty"`
	HashKey string      `json:"hash_key,omitempty"`
	Jitter  string      `json:"jitter,omitempty"`
	Start   time.Time   `json:"start,omitzero"`
	End     time.Time   `json:"end,omitzero"`
	OncePer *string     `json:"once_per,omitempty"` // day, week or month; with schedule, "" removes its period
}

// A TriggerPreview holds a trigger's description and next ticks, or its validation error.
type TriggerPreview struct {
	Says     Words       `json:"says,omitzero"`
	Zone     string      `json:"zone,omitempty"`
	Next     []time.Time `json:"next,omitempty"`
	Findings []Finding   `json:"findings,omitempty"`
	Fault    *Fault      `json:"fault,omitempty"`
}

// A Fault is a validation error in a trigger.
type Fault struct {
	Text  string `json:"text"`
	Hint  string `json:"hint,omitempty"`  // suggested correction
	Field string `json:"field,omitempty"` // the cron field (minute, hour, …), or zone
	Pos   *int   `json:"pos,omitempty"`   // zero-based offset of the error in the expression
}

type forecastQuery struct {
	From time.Time `query:"from"` // default: now
	To   time.Time `query:"to"`   // default: a day later

	Schedules int `query:"schedules"` // also list this many of the schedules with an upcoming tick in the period; at most 500
}

// A Forecast counts all schedules' upcoming ticks per minute, omitting empty minutes.
type Forecast struct {
	Counts []Load `json:"counts"`
	Most   Load   `json:"most,omitzero"` // the busiest minute

	ComputedAt time.Time `json:"computed_at,omitzero"` // with many schedules, the default period is shared for a minute or longer

	Schedules []FirstTick `json:"schedules,omitempty"` // if requested; earliest first
	Omitted   int         `json:"omitted,omitempty"`   // schedules beyond the requested number

	Incomplete bool `json:"incomplete,omitempty"` // schedules are missing because their custom triggers are unavailable
}

// A FirstTick is a schedule's first tick in a forecast's period, before any jitter.
type FirstTick struct {
	Schedule string    `json:"schedule"`
	Task     string    `json:"task"`
	Tenant   string    `json:"tenant,omitempty"`
	At       time.Time `json:"at"`
}

// A Load counts the schedule ticks due in one minute.
type Load struct {
	Time      time.Time `json:"time"`
	N         int       `json:"n"`
	Schedules int       `json:"schedules"` // number of distinct schedules
}
