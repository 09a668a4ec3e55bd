package console

import (
	"time"

	"github.com/escapement-go/scheduler"
)

type alertsQuery struct {
	Brief *bool `query:"brief"` // cover only the 1000 queues, and tasks without a worker, that have waited longest
}

// An Overview summarizes the scheduler's health and activity.
type Overview struct {
	Needs   []Need         `json:"needs"` // alerts, most severe first
	Figures Figures        `json:"figures"`
	Next    []NextTick     `json:"next"`            // upcoming ticks across all schedules
	Longest []Run          `json:"longest"`         // longest-running runs
	Nodes   []Node         `json:"nodes,omitempty"` // omitted for users with a restricted scope
	Queues  []Queue        `json:"queues"`          // queues with a backlog, longest wait first
	States  map[string]int `json:"states"`          // runs enqueued in the last hour, by state

	Counting bool `json:"counting,omitempty"` // the response is partial because history is still loading; retry shortly
}

// A Need is an alert that requires an operator's attention. Title and Text are in
// English; clients can localize it from Kind and Values.
type Need struct {
	Kind   string    `json:"kind"`           // health, cause, ticks, queue, more_queues, no_worker, person, proposal, unknown_outcome, failed_cleanup
	Level  string    `json:"level"`          // failed, warn, blocked, person
	Since  time.Time `json:"since,omitzero"` // for cause, the first failure of the outage, up to a week back
	Title  string    `json:"title"`
	Text   string    `json:"text,omitempty"`
	Proof  string    `json:"proof,omitempty"` // the underlying error message
	Values NeedAbout `json:"values"`

	Message *NeedMessage `json:"message,omitempty"` // for health alerts, and for what holds the slots that a queue waits for; not sent to webhooks
}

// A NeedMessage is the structure of an alert's Text, from which the console builds a
// translation. Unlike the kind of a problem, it may change between releases.
type NeedMessage struct {
	Text  string        `json:"text"`            // in English
	ID    string        `json:"id,omitempty"`    // omitted for literal text and for lists
	Parts []NeedMessage `json:"parts,omitempty"` // the message's arguments, or the list's items
}

// NeedAbout holds the details of an alert ([Need]), such as the affected task or queue.
type NeedAbout struct {
	Task     string          `json:"task,omitempty"`
	Queue    string          `json:"queue,omitempty"`
	Schedule string          `json:"schedule,omitempty"`
	Node     string          `json:"node,omitempty"`
	Run      scheduler.RunID `json:"run,omitzero"`
	Cause    string          `json:"cause,omitempty"`   // value for the cause filter
	Signal   string          `json:"signal,omitempty"`  // name of the awaited signal
	Outcome  string          `json:"outcome,omitempty"` // outcome of the latest affected tick; for cause, crashed if the runs were lost with their worker
	Count    int             `json:"count,omitempty"`   // number of affected runs, ticks, queues or proposals
	Failed   int             `json:"failed,omitempty"`  // runs that failed permanently in the last 15 minutes
	Retrying int             `json:"retrying,omitempty"`
	Limit    int             `json:"limit,omitempty"` // the queue's concurrency limit
	Wait     string          `json:"wait,omitempty"`  // longest queue wait; for ticks, the age of the run that blocks them
	Usual    string          `json:"usual,omitempty"` // for ticks, the median run duration
	Gate     string          `json:"gate,omitempty"`  // for queue, the start condition that blocks most runs, such as queue_rate; for no_worker, site if the run requires one

	Remedy string `json:"remedy,omitempty"` // if run fails or waits because of options that its task no longer has: those, and the command that changes them

	Schedules int `json:"schedules,omitempty"` // for ticks, the number of the task's schedules if over 100 share this alert

	Problem string `json:"problem,omitempty"` // for health, the kind of problem, such as backup_failed; for cause and queue, the problem whose alert includes this one
	Subject string `json:"subject,omitempty"` // for health, the subject of the problem; for queue, the tenant or key that the gate blocks

	// At a hub, Sites lists the sites that have the alert, up to about 1,000, and Count is
	// their number. The other fields describe it at Site, where it opened last.
	Site  string    `json:"site,omitempty"`
	Sites *[]string `json:"sites,omitempty"`

	// Sites is a pointer, so that the type stays comparable.
}

// Figures holds run metrics for the last 15 minutes.
type Figures struct {
	PerSecond   float64 `json:"per_second"`   // runs finished per second
	FailedShare float64 `json:"failed_share"` // fraction of them that failed, from 0 to 1
	Lateness50  string  `json:"lateness_p50,omitempty"`
	Lateness99  string  `json:"lateness_p99,omitempty"` // delay between due time and start
	LongestWait string  `json:"longest_wait,omitempty"` // among runs that are ready now

	Usual *UsualFigures `json:"usual,omitempty"` // omitted until there is a day of history
}

// UsualFigures is the baseline for [Figures]: the same hour on previous days.
type UsualFigures struct {
	PerSecond   float64 `json:"per_second"`
	FailedShare float64 `json:"failed_share"`
}

// A NextTick is an upcoming tick of a schedule.
type NextTick struct {
	Schedule string    `json:"schedule"`
	Task     string    `json:"task"`
	At       time.Time `json:"at"`
}

type runActivityQuery struct {
	Minutes int `query:"minutes"` // default 60, at most 1440
	runsFilter
}

// A Pulse holds run counts for each recent minute, including minutes without runs.
type Pulse struct {
	From    time.Time `json:"from"`    // start of the first minute
	Minutes []Minute  `json:"minutes"` // the last minute is incomplete
	Soon    []Coming  `json:"soon"`    // ticks in the next 15 minutes
}

// A Minute counts the runs enqueued in one minute.
type Minute struct {
	N      int `json:"n"`
	Failed int `json:"failed,omitempty"` // runs that have failed or are retrying

	FailedEarlier  int `json:"failed_earlier,omitempty"`  // other runs with a failed attempt
	FailedAttempts int `json:"failed_attempts,omitempty"` // of all the runs
}

// Coming counts the schedule ticks in one upcoming minute.
type Coming struct {
	At time.Time `json:"at"`
	N  int       `json:"n"`
}
