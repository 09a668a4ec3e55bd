package sim

import (
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A History records everything observed in a simulation. Timestamps are in true
// time: the simulation's own clock, without any node's skew.
type History struct {
	Nodes         []string
	Log           []CommittedEntry // committed entries, without gaps
	Calls         []ClientCall     // ordered by start
	HandlerEvents []HandlerEvent   // chronological
	Samples       []StateDigestSample
	Health        []HealthSample
	GateReports   []BlockedRunReport
	Clocks        map[string][]ClockOffsetAndDrift // by node
	Keep          int64                            // Options.Keep
	Stores        map[string]FinalDiskContents     // final disk contents by node
	Plans         map[string]ExpectedTicks         // schedules whose triggers never change, by ID

	// Stable is when recovery from the last fault ended, and End is when the
	// workload stopped.
	Stable, End time.Time
}

// A CommittedEntry is a committed Raft log entry.
type CommittedEntry struct {
	Index, Term uint64
	Data        []byte    // encoded batch, or nil
	Config      bool      // a membership change
	Leader      string    // first node to write it
	At          time.Time // start of that write
}

// A ClientCall is an API call made by a client inside a node's process.
type ClientCall struct {
	Node         string
	Op           ClientCallKind
	Runs         []store.RunID    // chosen by the client or taken from the response
	Work         HandlerInput     // OpEnqueue
	Delay        time.Duration    // OpEnqueue
	Target       string           // the schedule, queue or calendar
	N            int              // version (OpRollback), tick count (OpBackfill) or value (OpSignal)
	From         time.Time        // OpBackfill, inclusive
	To           time.Time        // OpBackfill, exclusive
	Change       store.Reschedule // OpReschedule
	Begin        time.Time
	End          time.Time // zero if the call never returned
	Outcome      CallOutcome
	Err          string
	State        store.RunState // OpGet
	Linearizable bool           // OpGet: it must not be stale
}

// ClientCallKind identifies the API operation of a ClientCall.
type ClientCallKind string

// The API operations that simulated clients call.
const (
	OpEnqueue  ClientCallKind = "enqueue"
	OpRepeat   ClientCallKind = "repeat" // retries an OpEnqueue with the same run IDs
	OpCancel   ClientCallKind = "cancel"
	OpRetry    ClientCallKind = "retry"
	OpGet      ClientCallKind = "get"
	OpSchedule ClientCallKind = "schedule"
	OpPause    ClientCallKind = "pause"
	OpResume   ClientCallKind = "resume"
	OpDelete   ClientCallKind = "delete"
	OpQueue    ClientCallKind = "queue"
	OpTrigger  ClientCallKind = "trigger"
	OpRollback ClientCallKind = "rollback"
	OpBackfill ClientCallKind = "backfill"
	OpCalendar ClientCallKind = "calendar"

	OpCancelFlow ClientCallKind = "cancel workflow" // takes effect asynchronously
	OpRetryFlow  ClientCallKind = "retry workflow"
	OpPauseRun   ClientCallKind = "pause run"
	OpResumeRun  ClientCallKind = "resume run"
	OpSignal     ClientCallKind = "signal"
)

// CallOutcome classifies the result of a ClientCall.
type CallOutcome uint8

// The possible results of an API call made by a simulated client ([ClientCall]).
const (
	Unknown  CallOutcome = iota // may have taken effect
	Done                        // took effect
	Rejected                    // had no effect
	Missing                     // there is no such run or schedule
	Conflict                    // the run's state does not allow it
)

// HandlerInput is a run's input, which selects the handler's behavior.
type HandlerInput struct {
	Kind HandlerBehavior `json:"kind"`
	N    int             `json:"n"`
	For  time.Duration   `json:"for,omitempty"`
}

// HandlerBehavior selects how the simulated task handler treats a run.
type HandlerBehavior string

// The ways in which the simulated task handler can treat a run.
const (
	Plain        HandlerBehavior = "plain"  // succeeds immediately
	Slow         HandlerBehavior = "slow"   // succeeds after HandlerInput.For
	Flaky        HandlerBehavior = "flaky"  // fails twice, then succeeds
	AlwaysFails  HandlerBehavior = "doomed" // fails permanently
	Snooze       HandlerBehavior = "snooze" // snoozes once, then succeeds
	Checkpointed HandlerBehavior = "steps"  // saves a checkpoint and can resume from it

	Long HandlerBehavior = "long" // like Slow, but preemptible

	Parent        HandlerBehavior = "parent"   // enqueues a child in its own queue and waits for it
	IgnoresCancel HandlerBehavior = "stubborn" // like Slow, but ignores its context

	Fatal HandlerBehavior = "fatal" // kills its process after HandlerInput.For
	Hung  HandlerBehavior = "hung"  // succeeds when the fault phase ends

	Flow  HandlerBehavior = "flow"  // waits for the steps of HandlerInput.StepPlans
	Graph HandlerBehavior = "graph" // declares the same steps and returns
)

// A HandlerEvent records an action of a handler or lock holder.
type HandlerEvent struct {
	Kind    HandlerEventKind
	Node    string
	Run     store.RunID
	Attempt int
	Fence   uint64
	At      time.Time
	Error   string // Ended
}

// HandlerEventKind is the type of a HandlerEvent.
type HandlerEventKind string

// Handler event kinds.
const (
	Began     HandlerEventKind = "began"
	Ended     HandlerEventKind = "ended"
	Resumed   HandlerEventKind = "resumed" // after waiting for another run
	Suspended HandlerEventKind = "left"    // exited to wait for steps

	Locked   HandlerEventKind = "locked" // a client acquired the lock
	Unlocked HandlerEventKind = "unlocked"
)

// A StateDigestSample is the digest of a node's state at a Raft log index.
type StateDigestSample struct {
	Node   string
	Index  uint64
	Digest uint64
	Stored bool // on disk

	AsOf time.Time // wall time passed to [scheduler.Scheduler.At], or zero for live state
}

// A HealthSample is a node's health while a log write was stalled.
type HealthSample struct {
	Node  string
	At    time.Time
	Stuck time.Duration // duration of the stall
	OK    bool
	Role  string
}

// FinalDiskContents is a node's final disk contents.
type FinalDiskContents struct {
	Dropped bool // retention pruned part of it
	Index   uint64
	Runs    map[store.RunID]*store.Run // finished runs
	Ticks   []store.Tick
}

// ExpectedTicks describes when a schedule should fire. It is used for schedules whose
// trigger never changes during the simulation.
type ExpectedTicks struct {
	Every  time.Duration // period
	Wall   bool          // aligned to the wall clock rather than elapsed time
	Steady bool          // never paused, with short runs that do not conflict
	Window time.Duration // allowed lateness in the stable phase
}
