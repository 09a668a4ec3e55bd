package store

import (
	"fmt"
	"slices"
	"strings"
)

// A Step holds the immutable fields of a run that is a workflow step. The workflow is
// also a run, the step's parent. A step's ID has the same timestamp as its parent's, so
// the rows of a workflow are adjacent in the history.
//
// A run that waits for other runs has state Scheduled and due time [Never] until the
// last of them finishes. There are three cases:
//
//   - A step starts once all its Needs have succeeded, and is skipped if one does not.
//   - A suspended handler resumes once [Steps.Awaits] have finished.
//   - A run whose handler has returned finishes after its last step ([Steps.Ending]).
type Step struct {
	Parent   RunID    `msg:"r"`
	Name     string   `msg:"n"` // unique within the parent
	Number   uint32   `msg:"#"` // order of declaration, from 1
	Kind     StepKind `msg:"k,omitempty"`
	When     StepWhen `msg:"w,omitempty"`
	Optional bool     `msg:"o,omitempty"` // its parent succeeds without it
	Delay    int64    `msg:"d,omitempty"` // ns from the success of its dependencies until it is due
	Needs    []RunID  `msg:"x,omitempty"` // steps of the same parent that must have succeeded before it starts
	First    RunID    `msg:"f,omitzero"`  // the first execution before the parent was retried, if its effects may persist

	// The following fields require format level 2.

	At       int64     `msg:"ca,omitempty"` // earliest start, ns wall; 0 if there is none
	Adoption *Adoption `msg:"co,omitempty"` // nil unless an ancestor has adopted this step

	More           *StepMore `msg:"wm,omitempty"`
	UndoWithParent bool      `msg:"cu,omitempty"` // when it succeeds, its parent adopts its [StepUndo] steps
	Marker         bool      `msg:"wk,omitempty"` // a [StepValue] that records the outcome of a wait rather than work
	Nested         bool      `msg:"wn,omitempty"` // declared inside an inline step, so a replay may not declare it again

	Rerun RerunFlags `msg:"rf,omitempty"` // level 3

	// Root is the outermost workflow, or zero if that is Parent. It requires format level 3.
	Root RunID `msg:"rt,omitzero"`

	node *stepGraphNode // nil unless the step is live
}

// RerunFlags holds the options and facts of a step that affect a retry or replay of its workflow.
type RerunFlags uint8

// The flags of a step.
const (
	RerunRecorded       RerunFlags = 1 << iota // the other flags, and the level 3 fields of [StepMore], are reliable
	RerunKeepDependents                        // repeating the step does not repeat its dependents
	RerunWithNeeds                             // the step starts over if a dependency was cleaned up
	RerunRestarts                              // it has the key of First but not its progress, which a site may hold; level 5

	// The following flags extend [Step].Nested to values and timers. A step with neither
	// may be of either kind. They require level 10.

	RerunTopLevel // declared outside of inline steps
	RerunNested   // declared inside an inline step
)

// An Adoption records that a compensation step ([StepUndo]) now belongs to an
// ancestor workflow. When a child workflow succeeds, it passes its compensation
// steps up, so that its work can still be undone if the ancestor fails.
type Adoption struct {
	Owner RunID    `msg:"o"` // the ancestor
	Path  []uint32 `msg:"p"` // step numbers from the ancestor down to the step
}

// StepKind specifies what a workflow step does.
type StepKind uint8

// The kinds of steps.
const (
	StepTask   StepKind = iota // a worker executes it
	StepValue                  // executed inline by the parent's handler, and created in a final state
	StepSignal                 // waits for the signal named by its spec's task
	StepSleep                  // a timer, which succeeds after its spec's ExpireAfter
	StepWatch                  // waits for an independent run; see [RunWatch]; level 10
)

// StepWhen specifies when a workflow step runs: right away or during cleanup.
type StepWhen uint8

// The conditions under which a workflow step runs.
const (
	StepNow     StepWhen = iota // as soon as its dependencies have succeeded
	StepUndo                    // only after its parent has failed or was canceled
	StepFinally                 // at the end of its parent, whatever the outcome
)

// Steps is the workflow state of a run. It is immutable like its Run.
type Steps struct {
	Added     uint32   `msg:"n"`            // number of steps declared
	Awaits    []RunID  `msg:"a,omitempty"`  // steps that the suspended handler waits for
	Ending    RunState `msg:"e,omitempty"`  // final state once its steps have finished; 0 while the handler may still run
	Follow    RunID    `msg:"f,omitzero"`   // the step whose result is the run's; then all others have to succeed too
	Failed    string   `msg:"b,omitempty"`  // the first required step that failed, and why
	Undone    bool     `msg:"u,omitempty"`  // compensation has started, so the run cannot be retried
	Tidied    []RunID  `msg:"t,omitempty"`  // steps whose work a [StepFinally] step cleaned up after the run failed or was canceled; at level 2, also after a child workflow succeeded
	Paused    bool     `msg:"p,omitempty"`  // no attempt or step starts, see [State.PausedBy]
	Cut       bool     `msg:"c,omitempty"`  // its steps are being canceled in batches, one per log entry
	HoldsKey  bool     `msg:"ck,omitempty"` // level 2: counts against [Queue].KeyLimit during its cleanup
	AwaitsAny bool     `msg:"wa,omitempty"` // level 2: the first of Awaits to finish resumes the handler
	Signals   []Signal `msg:"s,omitempty"`  // unread signals, in order; for a signal wait, see [Run.Answer]

	// The following fields require format level 2.

	Revoked       []RevokedLease  `msg:"cr,omitempty"` // handlers that must return before cleanup starts
	StopBy        int64           `msg:"cs,omitempty"` // ns elapsed at which cleanup stops waiting, see [StopTimeout]
	FailedCleanup []FailedCleanup `msg:"cf,omitempty"` // of the run and its descendants, in order of failure
	AtMostOnce    bool            `msg:"ao,omitempty"` // a finished step, at any depth, was at-most-once and had started
	Published     *Published      `msg:"cp,omitempty"`

	Waits *Waits `msg:"ww,omitempty"`

	// The following fields require format level 3.

	StrictSteps bool  `msg:"ss,omitempty"` // a finished step, at any depth, had [Spec].StrictRetry
	EndBy       int64 `msg:"se,omitempty"` // of a strict child workflow: the [RunMore].EndBy that its cleanup lifted

	FailurePause *FailurePause `msg:"fp,omitempty"`
	FailedTyped  *TypedErrors  `msg:"te,omitempty"` // of the step that Failed describes

	Logged uint32 `msg:"lg,omitempty"` // log records that the handler had written, or replayed, when it was last suspended

	// Unawaited lists the first required task steps that have failed, and are not in
	// [Waits].Handled. It requires level 10.
	Unawaited []UnreceivedFailure `msg:"ua,omitempty" json:",omitempty"`
}

// A FailurePause is the state of a workflow that has failed, and waits for a retry
// before its cleanup; see [Spec].PauseOnFailure.
type FailurePause struct {
	Until       int64  `msg:"u"`           // ns elapsed at which the cleanup starts
	FailedSteps uint32 `msg:"n,omitempty"` // steps that have ended unsuccessfully during the pause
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

	// Late marks a step that was added after its run had finished. It is listed
	// in advance, since its failure cannot update that run; see [FailedCleanup.Unresolved].
	Late bool `msg:"l,omitempty"`
}

// Published is the value that a run's handler exposes to queries.
type Published struct {
	Value []byte `msg:"v"`
	Fence uint64 `msg:"g"` // of the attempt that published it
	Seq   uint64 `msg:"n"` // position among that attempt's publications, from 1

	Position *PublishPosition `msg:"p,omitempty"` // level 4
}

// A PublishPosition is the place in a workflow's handler at which it published a value.
type PublishPosition struct {
	Calls  uint64 `msg:"c,omitempty"` // publications outside of inline steps so far, which a replay repeats
	Steps  uint32 `msg:"s,omitempty"` // steps that the run had
	Inline bool   `msg:"i,omitempty"` // an inline step published the value
}

// A Signal is an external message that a workflow run can wait for.
type Signal struct {
	Name  string `msg:"n"`
	Value []byte `msg:"v"`
	By    string `msg:"b,omitempty"` // sender; the state sets this and At
	At    int64  `msg:"t,omitempty"` // ns wall

	// The following fields require format level 2.

	Key    string `msg:"wk,omitempty"` // idempotency key; only set in commands
	Direct bool   `msg:"wd,omitempty"` // addressed to a step rather than to its run; set by the state

	// CheckedFor is the step against whose signal type a node validated the decoded
	// value; see [State.CheckSignal].
	CheckedFor RunID `msg:"wc,omitzero"`

	// Request is nonzero if the signal carries an update. It derives from the update's name
	// and idempotency key, and requires format level 3.
	Request uint64 `msg:"uq,omitempty"`

	// Index is that of the log entry that delivered the signal. The state sets it from level 4 on.
	Index uint64 `msg:"ix,omitempty"`
	// Starts is true if the run was enqueued along with the signal. The state sets it from level 4 on.
	Starts bool `msg:"st,omitempty"`

	// Trace is the span of an update's caller, encoded like [RunMore].Trace. It requires level 10.
	Trace string `msg:"tr,omitempty" json:",omitempty"`
}

// Limits of a run's steps.
const (
	MaxSteps = 1_000_000
	MaxNeeds = 10_000 // dependencies of one step

	maxBlocked           = 40_000 // steps of a run that wait for needs; one entry may release or skip them all
	maxSignals           = 1_000
	maxInboxBytes        = 8 << 20  // buffered signals of a run; a snapshot record is limited to 64 MiB
	maxSkipReasonBytes   = 1 << 10  // bytes of a skip reason
	maxCleanupErrorBytes = 64 << 10 // size of a run's error at which it stops listing failed cleanup steps
	maxCancelBatch       = 4096     // steps that one entry cancels after their run failed or was canceled
)

// AddSteps is the command that atomically adds workflow steps to a run. It is
// rejected if Fence, the attempt's fencing token, is stale.
//
// The result [CodeOutdated] means that a dependency of a new step has finished in
// the meantime. The caller should read that dependency's outcome and retry.
type AddSteps struct {
	Run    RunID  `msg:"i"`
	Fence  uint64 `msg:"g"`
	Before uint32 `msg:"b,omitempty"` // the run's step count before this command, which identifies duplicates

	Specs [][]byte  `msg:"s,zerocopy"`
	Steps []NewStep `msg:"t"`

	// Publish replaces the run's published state. A command that sets it adds
	// no steps. It requires format level 2.
	Publish *Published `msg:"cp,omitempty"`

	Waits *WaitUpdate `msg:"ww,omitempty"` // requires format level 2

	// Late adds the steps although the attempt has lost its lease, subject to
	// [SurvivesCancel] and [Run.AcceptsLateSteps]. It carries the row of a
	// finished run, and requires format level 2.
	Late *RunCommand `msg:"cl,omitempty"`

	// LiftAttempts lifts the default attempt limit of the run and of the new steps, as far as they
	// are eligible. Without Steps, the command does nothing else. It is ignored below format
	// level 10.
	LiftAttempts bool `msg:"la,omitempty" json:",omitempty"`
}

// NewStep is a workflow step to add. [State.Apply] assigns its Number and Parent.
type NewStep struct {
	Run    NewRun `msg:"r"`
	Step   Step   `msg:"s"`
	Met    uint32 `msg:"m,omitempty"` // length of the prefix of Step.Needs that had already finished
	Result []byte `msg:"v,omitempty"` // of a StepValue
	Error  string `msg:"e,omitempty"` // of a StepValue that has failed

	Skipped string `msg:"k,omitempty"` // if a dependency has already failed, the reason for creating the step as skipped

	Typed *TypedErrors `msg:"te,omitempty"` // of that dependency; requires format level 3

	// A step that continues an earlier execution takes these from it. They require
	// format level 3.

	Checkpoint []byte  `msg:"c,omitempty"`
	Answer     *Signal `msg:"a,omitempty"` // that a [StepSignal] had received, but not yet accepted

	StreamOffsets []uint32 `msg:"so,omitempty"` // the [Streams].Checkpoint that goes with Checkpoint; level 4

	// The step takes the options in Overridden, see [RunMore], from Overrides. Both are those of its
	// previous execution. They require format level 9.
	Overridden uint64 `msg:"ov,omitempty" json:",omitempty"`
	Overrides  *Spec  `msg:"os,omitempty" json:",omitempty"`

	// Enqueue holds the one run that is added along with the step; see [IndependentRun]. It
	// requires format level 10.
	Enqueue *Enqueue `msg:"eq,omitempty" json:",omitempty"`
}

// Open returns the step's dependencies that had not finished when it was declared.
func (n *NewStep) Open() []RunID { return n.Step.Needs[min(int(n.Met), len(n.Step.Needs)):] }

// SendSignal is the command that sends a signal to a workflow. If a step is waiting for
// the signal, that step receives it. Otherwise the signal is buffered for later. The
// Run field names the recipient: either the workflow or one waiting step.
type SendSignal struct {
	Run    RunID  `msg:"i"`
	Signal Signal `msg:"s"`

	// Sender is the workflow that sends the signal from an inline step, under a key that it
	// uses for nothing else. It remembers the key in [Waits].SentKeys. It requires level 3.
	Sender RunID `msg:"f,omitzero"`
}

// InheritMeta merges a workflow's metadata with a step's own, which takes
// precedence. Both must be sorted.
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

// Steps returns the run's workflow state, or nil. It must not be modified.
func (r *Run) Steps() *Steps {
	if r.More == nil {
		return nil
	}
	return r.More.Steps
}

func (r *Run) hasSteps() bool { return r.Steps() != nil && r.Steps().Added > 0 }

func (r *Run) isStepOf(parent RunID) bool {
	return r != nil && r.Step != nil && r.Step.Parent == parent
}

// Becomes returns the state in which the run will finish, if that is already
// decided and it is only waiting for its steps. Otherwise it returns the current state.
func (r *Run) Becomes() RunState {
	if st := r.Steps(); st != nil && st.Ending != 0 {
		return st.Ending
	}
	return r.State
}

// hasOwnResult reports whether the workflow's handler has succeeded with its own result,
// instead of naming a step to supply the result. From then on, the outcomes of the
// steps no longer affect the run.
func (st *Steps) hasOwnResult() bool { return st.Ending == Succeeded && st.Follow.IsZero() }

// suspended reports whether workflow r is idle until some of its steps finish. It then
// either resumes its handler or, if the handler has already returned, finishes. A
// workflow that is paused on failure also counts.
func (r *Run) suspended() bool {
	st := r.Steps()
	return r.State == Scheduled && r.Due == Never && st != nil && (len(st.Awaits) > 0 || st.Ending != 0 || st.FailurePause != nil)
}

// hasStarted reports whether a worker has begun executing the run. r.Attempt omits
// attempts that suspended to wait for steps, so having steps also counts.
func (r *Run) hasStarted() bool { return r.Attempt > 0 || r.hasSteps() }

// unblocked reports whether a step is no longer blocked by its dependencies. It may
// still be waiting for its own child steps.
func (r *Run) unblocked() bool { return r.State != Scheduled || r.Due != Never || r.suspended() }

// editSteps replaces the run's workflow state, r.More.Steps, with a copy, and returns
// the copy for modification. The caller must already have its own copy of r.More.
func (r *Run) editSteps() *Steps {
	st := new(Steps)
	if r.More.Steps != nil {
		*st = *r.More.Steps
	}
	r.More.Steps = st
	return st
}

// Fault describes why the workflow step r did not succeed. The text is stored on
// each dependent step that is skipped as a result. There may be thousands of them,
// so it is truncated to one short line.
func (r *Run) Fault() string {
	text, _, _ := strings.Cut(r.describeFailure(), "\n")
	return strings.ToValidUTF8(text[:min(len(text), maxSkipReasonBytes)], "")
}

// FaultWithCause is like [Run.Fault], but also says why a skipped step was skipped. Of a
// long chain of skipped steps, it keeps the end, which is the original failure. It
// replaces Fault from format level 3 on.
func (r *Run) FaultWithCause() string {
	if r.State != Skipped || r.More == nil {
		return r.Fault()
	}
	cause := strings.TrimPrefix(r.More.Error, skippedPrefix)
	if excess := len(cause) - maxSkipReasonBytes; excess > 0 {
		cause = "…" + strings.ToValidUTF8(cause[excess:], "")
	}
	return r.Fault() + ": " + cause
}

// skippedPrefix precedes the reason in the error of a skipped step.
const skippedPrefix = "skipped: "

func (r *Run) describeFailure() string {
	text := fmt.Sprintf("step %q %v", r.Step.Name, r.State)
	if r.More != nil && r.More.Error != "" && r.State != Skipped {
		text += ": " + r.More.Error
	}
	return text
}
