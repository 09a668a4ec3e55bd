package crashtest

import (
	"encoding/json"
	"time"

	"github.com/escapement-go/scheduler"
)

// A History records what was observed of a scheduler across restarts.
type History struct {
	Acks    []SuccessfulAPICall // in order of receipt
	Events  []HandlerEvent      // in order of writing
	Seen    []scheduler.Run     // every observation of a finished run
	Runs    map[scheduler.RunID]scheduler.Run
	Ledgers []ScheduleTickHistory
	Limits  map[string]int // by queue
}

// A SuccessfulAPICall is a scheduler API call that returned without an error.
type SuccessfulAPICall struct {
	Op       APICallKind     `json:"op"`
	Round    int             `json:"round"`
	Run      scheduler.RunID `json:"run,omitzero"`
	Work     HandlerInput    `json:"work,omitzero"`
	CalledAt int64           `json:"begun,omitempty"` // Unix nanoseconds before the call
	Delay    time.Duration   `json:"delay,omitempty"`
	Key      string          `json:"key,omitempty"` // unique key
	Queue    string          `json:"queue,omitempty"`

	Ended *scheduler.Run `json:"ended,omitempty"` // set for OpEnded
}

// APICallKind identifies the scheduler method of a [SuccessfulAPICall].
type APICallKind string

// The kinds of scheduler API calls that a crash test records.
const (
	OpStarted APICallKind = "started" // the scheduler started
	OpEnqueue APICallKind = "enqueue"
	OpCancel  APICallKind = "cancel"
	OpEnded   APICallKind = "ended" // a run was observed to be finished
	OpOther   APICallKind = "other"
)

// HandlerInput is a run's input, which selects the handler's behavior.
type HandlerInput struct {
	N    int             `json:"n"`
	Kind HandlerBehavior `json:"kind"`
}

// HandlerBehavior selects how the test's task handler treats a run.
type HandlerBehavior string

// The ways in which the test's task handler can treat a run.
const (
	Plain      HandlerBehavior = "plain"  // succeeds
	Flaky      HandlerBehavior = "flaky"  // fails twice, then succeeds
	Failing    HandlerBehavior = "doomed" // fails permanently
	Slow       HandlerBehavior = "slow"   // succeeds after a delay
	Steps      HandlerBehavior = "steps"  // saves checkpoints
	Cancelable HandlerBehavior = "victim" // may be canceled
	Held       HandlerBehavior = "held"   // succeeds when released
)

// RunResult is a handler's output: its input number and its attempt's fencing token.
type RunResult struct {
	N     int    `json:"n"`
	Fence uint64 `json:"fence"`
}

// A HandlerEvent records that a handler started, saved a checkpoint or returned.
type HandlerEvent struct {
	Kind       HandlerEventKind `json:"kind"`
	Run        scheduler.RunID  `json:"run,omitzero"`
	Attempt    int              `json:"attempt"`
	Fence      uint64           `json:"fence"`
	Queue      string           `json:"queue,omitempty"`
	Generation int              `json:"generation"` // identifies the process that wrote it
	At         int64            `json:"at"`         // Unix nanoseconds
	Step       int              `json:"step,omitempty"`
	Due        int64            `json:"due,omitempty"` // Unix nanoseconds
}

// HandlerEventKind identifies a handler action.
type HandlerEventKind string

// Events that a handler records as it executes.
const (
	Started HandlerEventKind = "began"  // resumed from checkpoint Step
	Saved   HandlerEventKind = "saved"  // saved checkpoint Step
	Ended   HandlerEventKind = "ended"  // about to return a result
	Failed  HandlerEventKind = "failed" // about to return an error
	NoEvent HandlerEventKind = ""
)

// A ScheduleTickHistory holds a schedule's recorded ticks.
type ScheduleTickHistory struct {
	Schedule string
	Created  time.Time // zero skips the check of the first tick
	Ticks    []scheduler.Tick
	Next     func(after time.Time) time.Time `json:"-"`
}

func decodeInput(r *scheduler.Run) (w HandlerInput, err error) {
	err = json.Unmarshal(r.Input, &w)
	return w, err
}
