package alerting

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/failing"
	"github.com/escapement-go/scheduler/internal/objective"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

// An Input holds the findings that the rules read.
type Input struct {
	Now           time.Time
	Health        []node.MemberHealth
	Node          string // the ID of this node; set with Sites
	Sites         []sitestatus.Group
	Causes        []Cause        // failures in the last 15 minutes
	Baseline      map[string]int // failures by cause in the last 24 hours
	Verdicts      failing.Verdicts
	Objectives    objective.Targets
	Schedules     []Schedule               // those that may need attention
	Groups        map[string]ScheduleGroup // by task, if Schedules has only a sample
	Queues        []Queue                  // those with the longest waits, and those with a tripped breaker
	Backlog       dispatch.Backlog         // like Queues, omits tasks whose objective has a deadline
	Unschedulable []scheduler.Run          // one run for each task that no worker can run
	SignalWaits   []scheduler.Run          // steps awaiting a signal, with Task set to their workflow's
	Proposals     []time.Time              // when each unreviewed proposal of the advisor was created

	// These are Backlog and Unschedulable with the runs of all tasks.
	AllBacklog       dispatch.Backlog
	AllUnschedulable []scheduler.Run

	StartedQueues   map[string]bool // queues with ready runs, whose oldest started before it was read
	RemainingAlerts []Alert         // for queues not in Queues; only for notifications

	Unknown       map[string]storebridge.UnsettledGroup // by task
	FailedCleanup map[string]storebridge.UnsettledGroup // by task
	CleanupErrors map[string]string                     // by task: error of the oldest failed cleanup

	Blockers   map[string]Blocker      // by queue
	Tripped    map[string][]TrippedKey // by queue
	CauseGates map[string]string       // by cause: the gate of the breaker that would stop its runs

	SitesGrouped    bool // Sites replaces the health problems of single sites
	TicksIncomplete bool // more schedules may have ticks that did not run

	jobs         map[failing.Job]failing.Recent // only for the notifications of "escapement serve"
	endedOutages []failing.OpenOutage
	unrecovered  map[string]bool // tasks whose outage in Health is ongoing; nil if unknown
}

// A Workload reads the findings about runs, schedules and queues outside of a request.
type Workload interface {
	// Load adds the findings to in, whose Now and Health must be set. It never returns a partial
	// result, which would resolve alerts by mistake.
	Load(ctx context.Context, in *Input) error

	// Command returns the command of r and its description, if r has one.
	Command(ctx context.Context, r *scheduler.Run) (command, description string)
}

// A Cause is a group of failed and retrying runs with similar errors.
type Cause struct {
	Cause               string
	Task, Queue, Error  string          // from the newest run
	Run                 scheduler.RunID // the newest run
	N, Failed, Retrying int
	First, Last         time.Time // when an attempt first and last failed in this way

	Lost      bool // the newest run was lost with its worker
	Recovered bool // see [failing.Outage]

	Unrecovered bool // no longer frequent, but the outage is ongoing; see [Input.LoadOutages]
}

// A Schedule holds the recent ticks of a schedule.
type Schedule struct {
	ID, Task string
	Paused   bool
	Last     []Tick // oldest first
	Took     string // median run duration
}

// A Tick is the outcome of a schedule's tick.
type Tick struct {
	At      time.Time
	Outcome scheduler.TickOutcome
	Run     scheduler.RunID
	State   string // of the run

	Failure  string    // the error of a failed run
	FailedAt time.Time // when it first had that error
}

// A Queue describes the backlog of a queue.
type Queue struct {
	scheduler.QueueStats

	Gates   map[string]int // due runs, by the start condition that blocks them
	Oldest  *scheduler.Run // the oldest ready run, if any
	Longest string         // its wait

	Held      bool          // see [dispatch.QueueBacklog]
	OtherWait time.Duration // likewise
}

// A TrippedKey is a key whose circuit breaker has tripped.
type TrippedKey struct{ Key, Tenant string }
