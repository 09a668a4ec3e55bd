package main

import "time"

// This file is also compiled into the runner.

// A trace holds the observations from one execution of a program.
type trace struct {
	Events   []event
	Warnings []warning

	// Logged has each warning at the time when it began, even if it ended before the next
	// poll of Health. It is for intended differences, and is not compared.
	Logged []warning
}

// An event is one observation. It holds nothing that is random or that a
// release may reword, so equal behavior gives equal events.
type event struct {
	At   time.Duration
	Kind eventKind

	// Run is a stable substitute for the idempotency key: the first input that was seen with the
	// key or, for a scheduled run, the schedule and the first tick.
	Run                     string        `json:",omitzero"`
	Task, Input             string        `json:",omitzero"`
	Queue, Tenant, Priority string        `json:",omitzero"`
	Schedule                string        `json:",omitzero"`
	Tick                    time.Duration `json:",omitzero"`

	Action actionKind `json:",omitzero"`
	Detail string     `json:",omitzero"` // such as the attempt, the state or the error's sentinels
}

// inlineTask is the task in the events of an inline step.
const inlineTask = "inline"

type eventKind string

const (
	handlerCalled   eventKind = "call"
	handlerReturned eventKind = "return"
	stateReached    eventKind = "state" // a final one, or any at the end of the program
	actionReturned  eventKind = "action"
)

// A warning is a kind of problem, other than a notice, that Health reported at a time.
type warning struct {
	At   time.Duration
	Kind string

	Subjects []string // for intended differences; not compared
}
