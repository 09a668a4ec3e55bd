package console

import (
	"time"

	"github.com/escapement-go/scheduler"
)

// Queues lists all queues by name, and the tenants that are configured or have
// unfinished runs.
type Queues struct {
	Queues  []Queue                 `json:"queues"`
	Tenants []scheduler.TenantStats `json:"tenants,omitempty"`
}

// A Queue extends [scheduler.QueueStats] with details of its backlog.
type Queue struct {
	scheduler.QueueStats

	Ready    int `json:"ready,omitempty"`    // waiting runs that are due
	Retrying int `json:"retrying,omitempty"` // waiting runs in retry backoff
	Later    int `json:"later,omitempty"`    // waiting runs that are not yet due

	// Gates counts due runs by the unmet start condition that blocks them, such as
	// queue_limit or queue_rate. Runs under "worker" only need a free worker.
	Gates map[string]int `json:"gates,omitempty"`

	Longest string `json:"longest,omitempty"` // wait time of the oldest ready run
	Oldest  *Run   `json:"oldest,omitempty"`  // the oldest ready run
	Ended   []int  `json:"ended,omitempty"`   // finished runs of the last hour, by minute enqueued

	// HeldUntil is set while a breaker with on_retry_after holds the queue. Probe runs start
	// from that time, until one succeeds.
	HeldUntil time.Time `json:"held_until,omitzero"`

	BlockedKeys int `json:"blocked_keys,omitempty"` // keys of an ordered queue whose runs wait behind a failing run

	// These are set only when one queue is read.
	Blocked        []blockedKey `json:"blocked,omitempty"`         // up to 100 of blocked_keys, the oldest failing run first
	Drain          *Drain       `json:"drain,omitempty"`           // set if runs are ready
	Tripped        []TrippedKey `json:"tripped,omitempty"`         // the first 100 keys whose circuit breaker has tripped
	TrippedOmitted int          `json:"tripped_omitted,omitempty"` // the number of other such keys

	Warnings []Warning `json:"warnings,omitempty"` // likely mistakes in the request; only in the response to a write

	held, failing, failingKeys bool          // for alerts; see [dispatch.QueueBacklog] and [failing.Breakers]
	otherWait                  time.Duration // likewise
}

type workerDemandQuery struct {
	Queue  []string `query:"queue" exact:"queue_exact"` // queues to include; default all
	Within string   `query:"within"`                    // target time for starting all ready runs; default 1m
	Lead   string   `query:"lead"`                      // also count the runs that become due within this time, at most 1h; default 0
}

// Demands reports the worker concurrency needed, for use by an autoscaler.
type Demands struct {
	Slots  int      `json:"slots"` // total across the listed queues
	Queues []Demand `json:"queues"`
}

// A Demand describes how much worker capacity a queue needs, for use by an autoscaler.
// It is the JSON form of [scheduler.Demand].
type Demand struct {
	Queue   string `json:"queue"`
	Slots   int    `json:"slots"`
	Running int    `json:"running"` // runs leased to workers
	Ready   int    `json:"ready"`   // due runs that more workers would start
	Held    int    `json:"held"`    // due runs blocked by a concurrency limit, rate limit or pause
	Oldest  string `json:"oldest"`  // wait time of the oldest due run
	Work    string `json:"work"`    // estimated total duration of the due runs

	Upcoming     int    `json:"upcoming,omitempty"`      // runs that become due within the lead time
	UpcomingWork string `json:"upcoming_work,omitempty"` // their estimated total duration
	UpcomingPeak int    `json:"upcoming_peak,omitempty"` // additional slots with which each starts as soon as limits allow
}

type queuePathParams struct {
	Name string `path:"name"`
}

type tenantPathParams struct {
	Name string `path:"name"`
}

type updateQueueLimitsInput struct {
	queuePathParams
	Body queueLimitsPatch `body:""`
}

// queueLimitsPatch is a partial update of a [scheduler.Queue]. Omitted fields are
// unchanged; 0 or {} removes a limit.
type queueLimitsPatch struct {
	Limit      *int               `json:"limit,omitempty"`       // cluster-wide concurrency limit
	KeyLimit   *int               `json:"key_limit,omitempty"`   // concurrency limit per key
	Rate       *scheduler.Rate    `json:"rate,omitempty"`        // start rate limit: {"n": 10, "per": "1m", "burst": 2}
	KeyRate    *scheduler.Rate    `json:"key_rate,omitempty"`    // start rate limit per key
	MaxWaiting *int               `json:"max_waiting,omitempty"` // enqueues beyond this backlog are rejected
	Breaker    *breakerPatch      `json:"breaker,omitempty"`     // circuit breaker: {"share": 0.8, "min": 20, "within": "1m", "max_pause": "10m"} or {"on_retry_after": true}
	Routing    *scheduler.Routing `json:"routing,omitempty"`     // least_loaded, round_robin, weighted, by_key

	Ordered      *bool         `json:"ordered,omitempty"`        // execute each key's runs one at a time, in enqueue order
	MaxActive    *int          `json:"max_active,omitempty"`     // limit on started and unfinished runs, including waiting workflows
	KeyMaxActive *int          `json:"key_max_active,omitempty"` // limit on started and unfinished runs per key
	KeyBreaker   *breakerPatch `json:"key_breaker,omitempty"`    // circuit breaker per key
	StrictRate   *bool         `json:"strict_rate,omitempty"`    // crashed and interrupted attempts count against rate limits
}

type tenantInput struct {
	tenantPathParams
	Body tenantLimits `body:""`
}

// tenantLimits holds a [scheduler.Tenant]'s own settings.
// Omitted fields are inherited from the tenant that the "like" field names.
type tenantLimits struct {
	Like         string         `json:"like,omitempty"`          // tenant to inherit from, such as a pricing tier
	Weight       int            `json:"weight,omitempty"`        // fair-share weight
	Limit        int            `json:"limit,omitempty"`         // concurrency limit; -1 is unlimited
	Rate         scheduler.Rate `json:"rate,omitzero"`           // start rate limit: {"n": 10, "per": "1m"}
	MaxWaiting   int            `json:"max_waiting,omitempty"`   // maximum waiting runs; -1 is unlimited
	MaxSchedules int            `json:"max_schedules,omitempty"` // maximum schedules; -1 is unlimited
	Calls        scheduler.Rate `json:"calls,omitzero"`          // rate limit on enqueues and schedule changes

	MaxUses       scheduler.Resources `json:"max_uses,omitzero"`         // resources that all runs may hold at once: {"gpu": 4}; 0 allows none, -1 is unlimited
	MaxUsesPerRun scheduler.Resources `json:"max_uses_per_run,omitzero"` // resources that one run may use: {"gpu": 1}; 0 allows none, -1 is unlimited
}

type updateTenantInput struct {
	tenantPathParams
	Body tenantLimitsPatch `body:""`
}

// tenantLimitsPatch is a partial update of a [scheduler.Tenant]. Omitted fields are
// unchanged; 0, "" or {} removes the tenant's own setting, so that it is inherited.
type tenantLimitsPatch struct {
	Like         *string         `json:"like,omitempty"`          // tenant to inherit from, such as a pricing tier
	Weight       *int            `json:"weight,omitempty"`        // fair-share weight
	Limit        *int            `json:"limit,omitempty"`         // concurrency limit; -1 is unlimited
	Rate         *scheduler.Rate `json:"rate,omitempty"`          // start rate limit: {"n": 10, "per": "1m"}
	MaxWaiting   *int            `json:"max_waiting,omitempty"`   // maximum waiting runs; -1 is unlimited
	MaxSchedules *int            `json:"max_schedules,omitempty"` // maximum schedules; -1 is unlimited
	Calls        *scheduler.Rate `json:"calls,omitempty"`         // rate limit on enqueues and schedule changes

	MaxUses       map[string]*int `json:"max_uses,omitzero"`         // resources that all runs may hold at once: {"gpu": 4}; others are unchanged, -1 is unlimited, null inherits
	MaxUsesPerRun map[string]*int `json:"max_uses_per_run,omitzero"` // resources that one run may use: {"gpu": 1}; others are unchanged, -1 is unlimited, null inherits
}

type tenantsOption struct {
	OmitTenants *bool `query:"omit_tenants"` // leave out the tenants, which may be very many
}

type queuesQuery struct {
	tenantsOption
	Prefix  string `query:"prefix"`  // start of the queue's name
	Busiest *bool  `query:"busiest"` // order the queues by running and then waiting runs, rather than by name
	After   string `query:"after"`   // name of the last queue of the previous page; not with busiest
	Limit   int    `query:"limit"`   // queues per page, at most 1000; default all
}

type tenantsQuery struct {
	Prefix  string `query:"prefix"`  // start of the name
	Busiest *bool  `query:"busiest"` // order by running and then waiting runs, rather than by name
	After   string `query:"after"`   // "next" of the previous page; not with busiest
	Limit   int    `query:"limit"`   // default 100, at most 1000
}

// tenantPage is a page of the tenants that are configured or have had runs recently.
type tenantPage struct {
	Tenants []scheduler.TenantStats `json:"tenants"`
	Total   int                     `json:"total"`          // with the prefix, on all pages
	Next    string                  `json:"next,omitempty"` // pass it as "after" for the next page
}

// Calendars lists the names of the stored calendars.
type Calendars struct {
	Calendars []string `json:"calendars"`
}

type calendarPathParams struct {
	Name string `path:"name"`
}

type setCalendarInput struct {
	Name string             `path:"name"`
	Body calendarDefinition `body:""`
}

// calendarDefinition lists the times that a named calendar excludes from schedules.
type calendarDefinition struct {
	Except []calendarExclusion `json:"except"`
}

// calendarExclusion is a set of times to exclude, like an "except" entry in a
// schedule file. Give a list of dates ("days"), a range ("from" and "to"), a
// recurring period ("window" and "length"), or an iCalendar file ("ics").
type calendarExclusion struct {
	Days   []string  `json:"days,omitempty"` // 2026-12-25
	From   time.Time `json:"from,omitzero"`
	To     time.Time `json:"to,omitzero"`
	Window string    `json:"window,omitempty"` // a cron expression
	Length string    `json:"length,omitempty"`
	ICS    string    `json:"ics,omitempty"`   // the text of an iCalendar file
	Match  []string  `json:"match,omitempty"` // selects the events of ics whose SUMMARY contains one of these; prefix as in DESCRIPTION:text to search another property
	Skip   []string  `json:"skip,omitempty"`  // omits the events of ics that match one of these
}

// A Drain estimates when a queue's backlog will clear, if its recent rates continue.
type Drain struct {
	Window   string `json:"window"`   // the recent period that the counts cover
	Finished int    `json:"finished"` // runs that succeeded or failed
	Enqueued int    `json:"enqueued"`

	Trend    string `json:"trend"`               // shrinking, not_shrinking, or stopped by a pause or circuit breaker
	ClearsIn string `json:"clears_in,omitempty"` // only while shrinking
}

// A TrippedKey is a concurrency key that its circuit breaker has suspended.
type TrippedKey struct {
	Key      string `json:"key"`
	Tenant   string `json:"tenant,omitempty"`
	Failed   int    `json:"failed"`   // failed attempts when it tripped
	Attempts int    `json:"attempts"` // all attempts at that time

	HeldUntil time.Time `json:"held_until,omitzero"` // as for a queue; failed and attempts then count the refusals

	overdue bool // see [store.Shut]
}

// A blockedKey is a key of an ordered queue whose runs wait behind one that is being retried, or
// is paused on failure.
type blockedKey struct {
	Key     string          `json:"key"`
	Tenant  string          `json:"tenant,omitempty"`
	Run     scheduler.RunID `json:"run"` // the failing run; canceling it releases the key
	Task    string          `json:"task"`
	Waiting int             `json:"waiting"` // runs behind it

	Step     string    `json:"step,omitempty"` // if a step of the run is failing; the remaining fields then describe that
	Failures int       `json:"failures,omitempty"`
	Error    string    `json:"error,omitempty"`   // the first line of the last error
	RetryAt  time.Time `json:"retry_at,omitzero"` // unless it is running or paused
}
