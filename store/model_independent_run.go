package store

// The records in this file require format level 10. A workflow that starts an independent
// run has two steps for it: a [StepValue] that is added along with the run, and a [StepWatch]
// that receives a copy of its outcome.

// An IndependentRun identifies the run that a step has started.
type IndependentRun struct {
	Task string `msg:"t"`
	Run  RunID  `msg:"i,omitzero"` // set by the state; it may be the holder of a unique or debounce key
}

// A RunWatch is the state of a [StepWatch]. The step succeeds with the result of Run, and
// is otherwise skipped, so that one failure is not counted and reported twice.
type RunWatch struct {
	Run   RunID      `msg:"i"`           // the latest of its continue-as-new chain
	Ended *RunEnding `msg:"e,omitempty"` // nil while Run is unfinished, and if the step finished first
}

// A RunEnding describes how a watched run finished. Its result or typed errors are stored
// as those of the step.
type RunEnding struct {
	Missing bool `msg:"m,omitempty"` // it was deleted before the step was added; the other fields are zero

	State    RunState `msg:"s,omitempty"`
	Attempt  uint32   `msg:"a,omitempty"`
	Error    string   `msg:"e,omitempty"` // the first line, if State is Failed
	Last     Outcome  `msg:"l,omitempty"` // of its last unsuccessful attempt
	TimedOut bool     `msg:"t,omitempty"`
	Unknown  bool     `msg:"u,omitempty"` // see [Run.OutcomeUnknown]
}
