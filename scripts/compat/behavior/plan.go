package main

import (
	"strings"
	"time"
)

// This file is also compiled into the runner.

// The tasks of every program.
const (
	exportTask   = "export"
	mailTask     = "mail"
	batchTask    = "batch"
	workflowTask = "workflow"
)

// A plan is a generated program and the actions to perform on it. Its times count from the start of
// the program.
type plan struct {
	Seed    uint64
	Jobs    map[string]job // by name
	Actions []action       // in order; the first is a deploy
	End     time.Duration
}

// A job tells a handler what to do. A run's input is the name of its job, to
// which a slash and a suffix may be added to tell runs apart.
type job struct {
	Work   time.Duration // of each call
	Spread float64       // the share of Work by which calls vary
	Linger time.Duration // how long it ignores cancellation

	// Script has the outcome of each call with the same idempotency key. Later
	// calls succeed, unless the last outcome Repeats.
	Script  []outcome
	Repeats bool
	Delay   time.Duration // for Snooze and RetryAfter

	Steps []step // of a workflow
}

// jobName returns the name of the job in a run's input.
func jobName(input string) string {
	name, _, _ := strings.Cut(input, "/")
	return name
}

type outcome string

const (
	succeeds    outcome = "succeeds"
	fails       outcome = "fails"
	panics      outcome = "panics"
	givesUp     outcome = "gives up"
	asksToRetry outcome = "asks to retry"
	snoozes     outcome = "snoozes"
)

// A step is part of a workflow.
type step struct {
	Kind  stepKind
	Call  call          // a task step's; an inline step has only the job
	Delay time.Duration // of a sleep, or until a wait gives up
}

type stepKind string

const (
	awaitedStep  stepKind = "awaited"
	parallelStep stepKind = "parallel" // awaited after the other steps
	racedStep    stepKind = "raced"    // against a timer
	branchStep   stepKind = "branch"   // raced, in a branch that the timer cancels
	deferredStep stepKind = "deferred"
	undoStep     stepKind = "undo"
	finallyStep  stepKind = "finally"
	inlineStep   stepKind = "inline"
	sleepStep    stepKind = "sleep"
	signalStep   stepKind = "signal"
)

// A call is a task with an input and options.
type call struct {
	Task, Job string
	Options   options
}

// options holds run options. Zero values are omitted.
type options struct {
	Queue, Key, Tenant, Priority, Unique string        `json:",omitzero"`
	In, Debounce                         time.Duration `json:",omitzero"`
	Timeout, TotalTimeout, ExpireAfter   time.Duration `json:",omitzero"`
	Backoff                              time.Duration `json:",omitzero"` // the first delay, without jitter
	Attempts                             uint32        `json:",omitzero"` // requires Backoff
	AtMostOnce, Exclusive                bool          `json:",omitzero"`
}

// A release is a version of the program's declarations.
type release struct {
	Number    uint64 // from 1; see WithApp
	Slots     int
	BatchSize int
	BatchWait time.Duration
	Prune     bool               `json:",omitzero"`
	Tasks     map[string]options // their defaults
	Queues    map[string]queue
	Tenants   map[string]tenant
	Schedules []schedule
}

type queue struct {
	Limit, KeyLimit, MaxActive, KeyMaxActive, MaxWaiting int  `json:",omitzero"`
	PerMinute, KeyPerMinute                              int  `json:",omitzero"`
	Ordered, Breaker                                     bool `json:",omitzero"`
}

type tenant struct {
	Weight, Limit int `json:",omitzero"`
}

type schedule struct {
	ID      string
	Cron    string        `json:",omitzero"`
	Every   time.Duration `json:",omitzero"` // without Cron
	Call    call
	Overlap string `json:",omitzero"` // allow, replace or queue

	CatchUp      string        `json:",omitzero"` // none or all
	MaxAge, Pace time.Duration `json:",omitzero"`
}

// An action is a call by the application or an operator, or a deploy.
type action struct {
	At   time.Duration
	Kind actionKind

	// Target is the input of an enqueued run, or the name of a queue, tenant or schedule.
	Target string `json:",omitzero"`

	Call     call          `json:",omitzero"`
	Count    int           `json:",omitzero"` // of runs to enqueue
	Options  options       `json:",omitzero"` // to change
	Queue    queue         `json:",omitzero"`
	Schedule schedule      `json:",omitzero"`
	Downtime time.Duration `json:",omitzero"` // before Release starts
	Release  *release      `json:",omitzero"`
}

type actionKind string

const (
	deploy  actionKind = "deploy"
	enqueue actionKind = "enqueue"

	cancelRun     actionKind = "Cancel"
	retryRun      actionKind = "RetryNow"
	repeatRun     actionKind = "RunAgain"
	pauseRun      actionKind = "PauseRun"
	resumeRun     actionKind = "ResumeRun"
	rescheduleRun actionKind = "Reschedule"
	resolveRun    actionKind = "Resolve"
	deleteRun     actionKind = "DeleteRun"
	signalRun     actionKind = "Signal"

	cancelMany   actionKind = "CancelMany"
	retryMany    actionKind = "RetryMany"
	changeRuns   actionKind = "ChangeRuns"
	setQueue     actionKind = "SetQueue"
	pauseQueue   actionKind = "PauseQueue"
	resumeQueue  actionKind = "ResumeQueue"
	pauseTenant  actionKind = "PauseTenant"
	resumeTenant actionKind = "ResumeTenant"

	setSchedule    actionKind = "Schedule"
	pauseSchedule  actionKind = "PauseSchedule"
	resumeSchedule actionKind = "ResumeSchedule"
	runSchedule    actionKind = "RunNow"
	deleteSchedule actionKind = "DeleteSchedule"
)
