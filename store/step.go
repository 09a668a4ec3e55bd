package store

import (
	"fmt"
	"slices"
	"strings"
)

// A Step is what makes a run a step of another one, its parent. It is immutable. The ID of a step has the same time as
// the ID of its parent, so the rows of a workflow lie together in the history.
//
// A workflow is a run that has steps, and a step is a run. One thing is new about them: a run may need others, and the
// entry that ends the last of them releases it. Three waits are this one:
//
//	a step that needs steps        is released once all of them have succeeded, skipped if one has not
//	a handler that has left        is called again once all have ended that it waits for ([Steps.Awaits])
//	a run whose handler is over    ends once none of its steps is live ([Steps.Ending])
//
// A run that waits so is Scheduled and due [Never].
type Step struct {
	Parent   RunID    `msg:"r"`
	Name     string   `msg:"n"` // by which its parent knows it
	Number   uint32   `msg:"#"` // its parent asked for it as the nth, from 1
	Kind     StepKind `msg:"k,omitempty"`
	When     StepWhen `msg:"w,omitempty"`
	Optional bool     `msg:"o,omitempty"` // its parent succeeds without it
	Delay    int64    `msg:"d,omitempty"` // ns from its release until it is due
	Needs    []RunID  `msg:"x,omitempty"` // steps of the same parent that must have succeeded before it starts
	First    RunID    `msg:"f,omitzero"`  // the run that did the same before its parent was retried, if what that did may still be there

	// The following fields require format level 2.

	At             int64     `msg:"ca,omitempty"` // earliest start, ns wall; 0 if there is none
	UndoWithParent bool      `msg:"cu,omitempty"` // when it succeeds, its parent adopts its [StepUndo] steps
	Adoption       *Adoption `msg:"co,omitempty"` // nil unless an ancestor has adopted this step

	More   *StepMore `msg:"wm,omitempty"`
	Marker bool      `msg:"wk,omitempty"` // a [StepValue] that records the outcome of a wait rather than work
	Nested bool      `msg:"wn,omitempty"` // declared inside an inline step, so a replay may not declare it again

	tie *tie // nil unless the step is live
}

// An Adoption records that a [StepUndo] step outlives its parent, which
// succeeded, and is now part of the cleanup of an ancestor.
type Adoption struct {
	Owner RunID    `msg:"o"` // the ancestor
	Path  []uint32 `msg:"p"` // step numbers from the ancestor down to the step
}

// StepKind says what a step does.
type StepKind uint8

// The kinds of steps.
const (
	StepTask   StepKind = iota // a worker executes it
	StepValue                  // its parent's handler has done it: it is born ended
	StepSignal                 // it waits for a message of the name that its spec has as the task
	StepSleep                  // it succeeds when it expires
)

// StepWhen says at which end of its parent a step runs.
type StepWhen uint8

// When a step runs.
const (
	StepNow     StepWhen = iota // as soon as it has what it needs
	StepUndo                    // only after its parent has failed or was canceled
	StepFinally                 // after its parent is over, however that ended
)

// Steps is what a run knows of its steps. It is immutable like its Run.
type Steps struct {
	Added   uint32   `msg:"n"`           // how many it has asked for
	Awaits  []RunID  `msg:"a,omitempty"` // its handler has left, and is called again once all of them have ended
	Ending  RunState `msg:"e,omitempty"` // what it becomes once its steps are over; 0 while its own handler is not
	Follow  RunID    `msg:"f,omitzero"`  // the step whose result is the run's; then all others have to succeed too
	Failed  string   `msg:"b,omitempty"` // which step has not, and why
	Undone  bool     `msg:"u,omitempty"` // a step with [StepUndo] was released
	Tidied  []RunID  `msg:"t,omitempty"` // what steps with [StepFinally] needed that were released after a bad end
	Paused  bool     `msg:"p,omitempty"` // nothing new of it starts, see [State.PausedBy]
	Cut     bool     `msg:"c,omitempty"` // it has ended badly, and its steps are being canceled, some with each entry
	Signals []Signal `msg:"s,omitempty"` // that nobody has read yet, in order; of a step that waits for one: see [Run.Answer]

	// The following fields require format level 2.

	Revoked       []RevokedLease  `msg:"cr,omitempty"` // handlers that must return before cleanup starts
	StopBy        int64           `msg:"cs,omitempty"` // ns elapsed at which cleanup stops waiting, see [StopTimeout]
	HoldsKey      bool            `msg:"ck,omitempty"` // counts against [Queue].KeyLimit during its cleanup
	FailedCleanup []FailedCleanup `msg:"cf,omitempty"` // of the run and its descendants, in order of failure
	Published     *Published      `msg:"cp,omitempty"`

	Waits     *Waits `msg:"ww,omitempty"`
	AwaitsAny bool   `msg:"wa,omitempty"` // the first of Awaits to finish resumes the handler
}

// A RevokedLease identifies an attempt that was canceled or timed out, and
// whose handler may still be executing.
type RevokedLease struct {
	Run     RunID  `msg:"i"`
	Fence   uint64 `msg:"g"`
	Session uint64 `msg:"w"`
}

// A FailedCleanup identifies a [StepUndo] or [StepFinally] step that did not
// succeed. The step's own record shows whether it has been retried since.
type FailedCleanup struct {
	Run  RunID  `msg:"i"`
	Name string `msg:"n"`
	Undo bool   `msg:"u,omitempty"`
}

// Published is the state that a handler exposes to queries.
type Published struct {
	Value []byte `msg:"v"`
	Fence uint64 `msg:"g"` // of the attempt that published it
	Seq   uint64 `msg:"n"` // position among that attempt's publications, from 1
}

// A Signal is a message to a run from outside.
type Signal struct {
	Name  string `msg:"n"`
	Value []byte `msg:"v"`
	By    string `msg:"b,omitempty"` // who has sent it; the state notes that, and the time
	At    int64  `msg:"t,omitempty"` // ns wall

	// The following fields require format level 2.

	Key    string `msg:"wk,omitempty"` // idempotency key; only set in commands
	Direct bool   `msg:"wd,omitempty"` // addressed to a step rather than to its run; set by the state
}

// Bounds of a run's steps.
const (
	MaxSteps = 1_000_000
	MaxNeeds = 10_000 // of one step

	maxBlocked = 40_000 // of a run's steps, those that need others: one entry may release or skip them all, and an entry can add about as many
	maxSignals = 1_000
	maxUnheard = 8 << 20  // bytes of several signals that a run has: no copy takes a record of more than 64 MiB
	maxFault   = 1 << 10  // bytes of why a step is skipped
	maxFaults  = 64 << 10 // bytes of a run's error from which on it names no more steps that have failed to clean up
	maxCut     = 4096     // steps that one entry cancels because their run has ended badly
)

// AddSteps adds steps to a run, all or none. It is refused if the fence has moved, and with [CodeOutdated] if a step
// has ended meanwhile that one of them needs: who asks looks how it ended, and asks again.
type AddSteps struct {
	Run    RunID  `msg:"i"`
	Fence  uint64 `msg:"g"`
	Before uint32 `msg:"b,omitempty"` // how many steps the run has had: by that a call is known which comes a second time

	Specs [][]byte  `msg:"s,zerocopy"`
	Steps []NewStep `msg:"t"`

	// Publish replaces the run's published state. A command that sets it adds
	// no steps. It requires format level 2.
	Publish *Published `msg:"cp,omitempty"`

	Waits *WaitUpdate `msg:"ww,omitempty"` // requires format level 2
}

// NewStep is a step to be. Its Number and Parent are given to it.
type NewStep struct {
	Run    NewRun `msg:"r"`
	Step   Step   `msg:"s"`
	Met    uint32 `msg:"m,omitempty"` // the first so many of Step.Needs had ended when it was asked for, and hold it no more
	Result []byte `msg:"v,omitempty"` // of a StepValue
	Error  string `msg:"e,omitempty"` // of a StepValue that has failed

	Skipped string `msg:"k,omitempty"` // why it is born skipped: a step has failed that it needs
}

// Open returns the steps that have to succeed before this one starts.
func (n *NewStep) Open() []RunID { return n.Step.Needs[min(int(n.Met), len(n.Step.Needs)):] }

// SendSignal answers the step of a run that waits for a message of this name, or is kept until one does. Sent to the
// step itself it answers that one.
type SendSignal struct {
	Run    RunID  `msg:"i"`
	Signal Signal `msg:"s"`
}

// InheritMeta returns what a step has of its run's Meta and its own, which wins. Both are sorted.
func InheritMeta(run, own []Pair) []Pair {
	if len(own) == 0 {
		return run
	}
	all := slices.Clone(own)
	for _, p := range run {
		at, found := slices.BinarySearchFunc(all, p.Key, func(q Pair, key string) int { return strings.Compare(q.Key, key) })
		if !found {
			all = slices.Insert(all, at, p)
		}
	}
	return all
}

// Steps returns what the run knows of its steps, nil if it never had any. It must not be changed.
func (r *Run) Steps() *Steps {
	if r.More == nil {
		return nil
	}
	return r.More.Steps
}

// Becomes returns the final state of a run that has ended or is over except for its steps, and else the state that it has.
func (r *Run) Becomes() RunState {
	if st := r.Steps(); st != nil && st.Ending != 0 {
		return st.Ending
	}
	return r.State
}

// returned reports whether the handler of a run has returned a value, and is over. It has judged its steps then: how they end changes
// nothing.
func (st *Steps) returned() bool { return st.Ending == Succeeded && st.Follow.IsZero() }

// left reports whether the handler of a run has left, to be called again when its steps have ended, or is over.
func (r *Run) left() bool {
	st := r.Steps()
	return r.State == Scheduled && r.Due == Never && st != nil && (len(st.Awaits) > 0 || st.Ending != 0)
}

// begun reports whether a handler has had the run. One that has left to wait for steps has no attempt to show for it, but these steps.
func (r *Run) begun() bool {
	st := r.Steps()
	return r.Attempt > 0 || st != nil && st.Added > 0
}

// released reports whether a step has had all that it needs. One whose handler has left, or is over, waits for steps of its own.
func (r *Run) released() bool { return r.State != Scheduled || r.Due != Never || r.left() }

// steps returns a copy of the run's Steps that may be changed before the run is published. r.More must be r's own.
func (r *Run) steps() *Steps {
	st := new(Steps)
	if r.More.Steps != nil {
		*st = *r.More.Steps
	}
	r.More.Steps = st
	return st
}

// Fault says in a line why what needs a step cannot run that has ended without success. Thousands of steps may have it, also in one entry.
func (r *Run) Fault() string {
	text, _, _ := strings.Cut(r.fault(), "\n")
	return strings.ToValidUTF8(text[:min(len(text), maxFault)], "")
}

// fault is Fault with the whole error of the step.
func (r *Run) fault() string {
	text := fmt.Sprintf("step %q %v", r.Step.Name, r.State)
	if r.More != nil && r.More.Error != "" && r.State != Skipped {
		text += ": " + r.More.Error
	}
	return text
}
