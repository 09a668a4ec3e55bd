package store

import "slices"

// The records in this file require format level 2.

// Waits records what a workflow's handler has already dealt with, such as step
// failures that it handled and signals that it read. The record survives a retry
// of the run, so that the retry does not repeat those steps. It is immutable.
// From data format [Level2] on, every workflow with steps has a Waits, even if it
// is empty. If Waits is missing, the workflow's steps began under an older format.
type Waits struct {
	// Handled holds the steps whose outcome the handler has moved past:
	// failures that a retry must not repeat, and signals that were decoded.
	Handled StepSet `msg:"h,omitempty"`
	// Causes holds the failed steps in Handled that nevertheless made the last
	// attempt fail. Retrying the finished run moves them to Repeat, so that they run again.
	// With [Spec].PauseOnFailure it also holds the Finally steps that were declared in
	// response, which a retry during the pause withdraws.
	Causes []RunID `msg:"c,omitempty"`
	Repeat []RunID `msg:"r,omitempty"`
	// Forced holds the descendants that a manual retry must repeat. It applies
	// while [RunMore].Revived equals ForcedIn, and passes to resumed children.
	Forced   []RunID `msg:"f,omitempty"`
	ForcedIn uint32  `msg:"g,omitempty"`

	Withdrawn  StepSet  `msg:"w,omitempty"` // signal waits that the handler abandoned; see [Withdrawal]
	Rejected   []Signal `msg:"x,omitempty"` // the latest undecodable signals
	SignalKeys []uint64 `msg:"k,omitempty"` // hashes of the latest idempotency keys

	Held        []HeldSignal `msg:"d,omitempty"` // signals that await a [SignalVerdict]
	HeldTotal   uint64       `msg:"t,omitempty"` // signals ever held, which numbers them
	WakeHandler bool         `msg:"u,omitempty"` // a signal was held since the handler was last woken

	// Early lists the signal waits that were stored before the handler blocked. Their deadlines
	// have not started. It requires level 10.
	Early []RunID `msg:"ea,omitempty" json:",omitempty"`

	// Inline is set before the handler's first inline step. If such a run is
	// canceled, it stays live until its handler returns, because the handler
	// may still declare the compensation for that step.
	Inline bool `msg:"i,omitempty"`

	// Concurrent is set once a goroutine other than the handler's has waited for a step
	// or executed one; see [StepMore].FinishedAfter. It requires level 3.
	Concurrent bool `msg:"cg,omitempty"`
	// Order is the order in which the waits of a concurrent handler returned. It requires level 4.
	Order *ReleaseOrder `msg:"ro,omitempty"`
	// Branches complements Order for a handler that has branches. It requires level 9.
	Branches *BranchProgress `msg:"br,omitempty"`
	// UnorderedSteps is the number of steps that the run had when an attempt last lost
	// that order. It requires level 9.
	UnorderedSteps uint32 `msg:"us,omitempty"`
	// StartedOver counts the replays that were abandoned since the run last added a step,
	// because they deviated from its records. It requires level 8. Only workers of 0.9.0 set it.
	StartedOver uint32 `msg:"so,omitempty"`
	// Misuse is kept until the handler is next suspended; see [Run.Misuse]. It requires level 3.
	Misuse *Misuse `msg:"mu,omitempty"`

	Requests *Requests `msg:"uq,omitempty"` // nil until the run gets an update; level 3

	SentKeys []uint64 `msg:"sk,omitempty"` // like SignalKeys, for the signals that the run has sent; level 3

	Origin      RunID         `msg:"o,omitzero"`  // first run of the chain that this run continues
	Next        *Continuation `msg:"n,omitempty"` // pending continue-as-new request
	ContinuedAs RunID         `msg:"s,omitzero"`  // replaces Next once the successor exists

	// LowestID is the lowest of the chain's IDs after Origin. It is zero if the chain first
	// continued below level 4.
	LowestID RunID `msg:"lo,omitzero"`
}

// A ReleaseOrder lists the outcomes that a workflow's waits returned, in order. In a
// [WaitUpdate], it replaces the stored list from position From on.
type ReleaseOrder struct {
	Version  uint32   `msg:"v"`           // increases with each update, so that a late duplicate is ignored
	From     uint32   `msg:"f,omitempty"` // only set in commands
	Outcomes []uint32 `msg:"o,omitempty"` // hashes that the handler computes
}

// A BranchProgress records how far the branches of a workflow have run. Steps are
// identified by hashes of their names, which the handler computes.
type BranchProgress struct {
	LastStep    uint32            `msg:"l,omitempty"` // declared in the turns of the [ReleaseOrder]
	Provisional []ProvisionalTurn `msg:"p,omitempty"`

	// Failed lists the first branches whose errors no wait has returned. It requires level 10.
	Failed []UnreceivedFailure `msg:"f,omitempty" json:",omitempty"`
}

// An UnreceivedFailure is the failure of a step or branch that its workflow has not waited for.
type UnreceivedFailure struct {
	Number uint32 `msg:"#"`           // of the step, or of the branch in starting order
	Error  string `msg:"e"`           // begins with its name
	Since  int64  `msg:"t,omitempty"` // ns elapsed; set by the state
}

// A ProvisionalTurn is a turn that a branch got after its attempt had ended, so that it could
// declare the cleanup for an inline step. A later attempt takes the turn again.
type ProvisionalTurn struct {
	Outcome uint32   `msg:"o"`           // of the inline step, as in a [ReleaseOrder]
	Cleanup []uint32 `msg:"c,omitempty"` // the steps that the turn added
}

// A CleanupInput replaces the input of a cleanup step that has not started.
type CleanupInput struct {
	Step  RunID  `msg:"s"`
	Input []byte `msg:"i,omitempty"`
}

// A Misuse is a programming error in a workflow's handler, such as a duplicate step name.
type Misuse struct {
	Fence uint64 `msg:"f"` // of the attempt that it failed
	Error string `msg:"e"`
}

// A WaitUpdate is a change to a workflow's [Waits]. For example, it can record that the
// handler dealt with a failed step, so that a retry does not repeat that step. An
// [AddSteps] command applies the update, idempotently, before adding any steps.
type WaitUpdate struct {
	Handled  []uint32      `msg:"h,omitempty"` // step numbers to add
	Causes   []RunID       `msg:"c,omitempty"` // replaces the stored list
	Withdraw []Withdrawal  `msg:"w,omitempty"`
	Next     *Continuation `msg:"n,omitempty"`

	// Resume lists unsuccessful child workflows that continue where they
	// stopped, because their parent was retried.
	Resume []RunCommand `msg:"r,omitempty"`
	// ResumeAfter replaces the dependencies of the children in Resume when the
	// retry repeats some of them. Only Run.ID, Step.Needs, Met, Skipped and Typed apply.
	ResumeAfter []NewStep `msg:"a,omitempty"`
	// Of the strict children in Resume, those in RenewDeadline get a new total timeout, and
	// those in KeepDeadline, which had timed out, do so again. Both require level 4.
	RenewDeadline []RunID `msg:"rd,omitempty"`
	KeepDeadline  []RunID `msg:"kd,omitempty"`

	Guard   *WaitGuard     `msg:"g,omitempty"`
	Verdict *SignalVerdict `msg:"v,omitempty"`
	Inline  bool           `msg:"i,omitempty"` // sets [Waits].Inline

	Concurrent bool    `msg:"cg,omitempty"` // sets [Waits].Concurrent
	Misuse     *Misuse `msg:"mu,omitempty"` // replaces [Waits].Misuse
	Omitted    string  `msg:"om,omitempty"` // the Error of an [OmittedStep]

	Order     *ReleaseOrder `msg:"ro,omitempty"` // updates [Waits].Order; level 4
	Unordered string        `msg:"uo,omitempty"` // the Error of an [OmittedStep] with Unordered; level 4

	StartedOver uint32 `msg:"so,omitempty"` // replaces [Waits].StartedOver, unless zero; level 8

	Repeated       string `msg:"rp,omitempty"` // the Error of an [OmittedStep] with Repeated; level 9
	Blocked        string `msg:"bl,omitempty"` // the Error of an [OmittedStep] with Blocked; level 9
	UnorderedSteps uint32 `msg:"us,omitempty"` // raises [Waits].UnorderedSteps; level 9

	Branches *BranchProgress `msg:"br,omitempty"` // replaces [Waits].Branches, if Order applies; level 9
	Cleanup  *CleanupInput   `msg:"ci,omitempty"` // level 9

	// These apply after the command's steps are added, and require level 10; see [StepMore].Held.
	Cancel  []RunID `msg:"bc,omitempty" json:",omitempty"` // task steps whose branch was canceled
	Hold    []RunID `msg:"bh,omitempty" json:",omitempty"` // children in Resume
	Release []RunID `msg:"bs,omitempty" json:",omitempty"` // held steps

	// Early adds new steps of the command to [Waits].Early. StartEarly removes steps from it, and
	// starts their deadlines. Both require level 10.
	Early      []RunID `msg:"ea,omitempty" json:",omitempty"`
	StartEarly []RunID `msg:"es,omitempty" json:",omitempty"`

	// A restarted child workflow sets InheritUnread with its first steps to request
	// the signals that it had not read. The node supplies them in Unread of the same
	// command, so they are applied once. They are buffered ahead of newer signals.
	InheritUnread bool     `msg:"q,omitempty"`
	Unread        []Signal `msg:"u,omitempty"`
}

// A SignalGuard selects how a workflow's incoming signal is validated, so that an
// undecodable value does not start dependent steps. Some values can be checked only by
// decoding them in the workflow's handler. Such a signal is held until the handler
// accepts or rejects it with a [SignalVerdict].
type SignalGuard uint8

// The ways to check that an incoming signal's value can be decoded.
const (
	GuardNone    SignalGuard = iota // no dependents: the handler validates the signal when reading it
	GuardShape                      // the value must match [StepMore].Shape
	GuardCodec                      // a node must decode the value and check its shape; see [Signal].CheckedFor
	GuardHandler                    // the shape is only an approximation, so every signal is held
	GuardReplay                     // like GuardHandler, and the only guard that applies after the handler has returned
)

// A WaitGuard is a request to set how a waiting step validates the signal that it
// receives. Step identifies the step, and Guard is the validation method to use.
type WaitGuard struct {
	Step  RunID       `msg:"i"`
	Guard SignalGuard `msg:"g"`
}

// A HeldSignal refers to a signal that is on hold until the workflow's handler
// accepts or rejects its value. The signal itself is stored in the step that
// received it. Call [Run.Answer] on that step to read the signal.
type HeldSignal struct {
	Number   uint64 `msg:"#"` // unique within the run
	Step     RunID  `msg:"i"`
	ExpireAt int64  `msg:"x,omitempty"` // the wait's expiry in ns elapsed, restored if the signal is rejected
}

// A SignalVerdict is a workflow handler's decision to accept a [HeldSignal], or to
// reject it because its value cannot be decoded.
type SignalVerdict struct {
	Number   uint64 `msg:"#"`
	Rejected bool   `msg:"x,omitempty"`
}

// A Withdrawal abandons a workflow step that waits for a signal.
//
// If the Signal field is nil, the step is canceled. The command fails with
// [CodeOutdated] if the step is no longer waiting. Otherwise the field holds a signal
// that the step received but the handler did not consume. That signal is buffered for
// a later step or, if Rejected is true, recorded in [Waits].Rejected.
type Withdrawal struct {
	Step     RunID   `msg:"i"`
	Number   uint32  `msg:"#"`
	Signal   *Signal `msg:"s,omitempty"`
	Rejected bool    `msg:"x,omitempty"` // Signal is undecodable
}

// A Continuation is a continue-as-new request. It describes the run to create if
// the attempt with the given fencing token succeeds.
type Continuation struct {
	Run   RunID  `msg:"i"`
	Fence uint64 `msg:"g"`
	Input []byte `msg:"n,omitempty"`

	Canceled string `msg:"c,omitempty"` // the reason, if it was canceled before it existed
}

// StepMore holds the fields that few workflow steps have. It is immutable.
type StepMore struct {
	// Shape describes the values that a [StepSignal] accepts, as a JSON
	// prototype: null matches anything, 0 an integer, 0.5 any number, and the
	// key "*" every member of an object. Other keys match case-insensitively.
	Shape string `msg:"s,omitempty"`
	// ExpireAt is the expiry, in ns elapsed, that a step inherits from the withdrawn
	// wait that it replaces, or from the execution that it continues.
	ExpireAt int64 `msg:"x,omitempty"`
	// Replaces is the original [StepSignal] that was abandoned and that this one continues.
	Replaces RunID `msg:"o,omitzero"`
	// Positions counts the unnamed waits made inside a [StepValue], which a
	// replay skips.
	Positions []Position `msg:"p,omitempty"`
	// Resumed is the parent's [RunMore].Revived when the step last resumed, or was
	// unfinished when its parent was retried.
	Resumed uint32 `msg:"r,omitempty"`
	// Order is the number of the step's first execution, if it must keep that place
	// among cleanup steps that outlived a retry. Level 3.
	Order uint32 `msg:"po,omitempty"`
	// Precedes is the number of an older step that the handler had not reached
	// when it first declared this one, as happens when a release inserts a step.
	Precedes uint32 `msg:"b,omitempty"`
	// FinishedAfter is the number of steps that the workflow had when this one
	// finished. It is set only if [Waits].Concurrent was.
	FinishedAfter uint32 `msg:"fa,omitempty"`
	// Guard is set on a [StepSignal] that other steps depend on.
	Guard SignalGuard `msg:"g,omitempty"`
	// Inherited is set on a step that is not executed, because its workflow acted
	// on the step's outcome before it restarted.
	Inherited *InheritedOutcome `msg:"i,omitempty"`

	// The following fields require format level 3.

	// AfterFailures holds the numbers of the steps whose errors the handler had received
	// when it declared this one, unless an earlier step lists them.
	AfterFailures []uint32 `msg:"af,omitempty"`
	// Winner is set on the marker of a race that an unsuccessful step won.
	Winner RunID `msg:"rw,omitzero"`
	// Due and EndBy are the due time and the completion deadline, in ns elapsed, of the
	// execution that the step continues.
	Due   int64 `msg:"cd,omitempty"`
	EndBy int64 `msg:"ce,omitempty"`
	// Update is set on a [StepSignal] that waits for an update's request, not for a plain signal.
	Update bool `msg:"uw,omitempty"`
	// Reply is set on the marker that holds the reply to an update.
	Reply *Reply `msg:"ur,omitempty"`

	// SignalKind classifies the type of a [StepSignal]. It is ignored below format level 7.
	SignalKind SignalKind `msg:"sk,omitempty" json:",omitempty"`

	// BranchCanceled is set on a task step whose branch was canceled while it waited for the
	// step. If the step is unfinished, cleanup depends on it. It requires level 10.
	BranchCanceled bool `msg:"bc,omitempty" json:",omitempty"`
	// Held is set on a step that continues such a step in a retry. It does not start until the
	// handler releases it, since the replay may cancel the branch again. It requires level 10.
	Held bool `msg:"bh,omitempty" json:",omitempty"`
	// Deferred is set on a cleanup step that was declared while its handler exited from a wait.
	// It requires level 10.
	Deferred bool `msg:"df,omitempty" json:",omitempty"`

	// Started is set on a [StepValue] that has started an independent run, and Watch on a
	// [StepWatch]. Both require format level 10.
	Started *IndependentRun `msg:"sr,omitempty" json:",omitempty"`
	Watch   *RunWatch       `msg:"wt,omitempty" json:",omitempty"`
}

// SignalKind specifies whether a signal wait expects a person's decision.
type SignalKind uint8

// The kinds of signals. The zero value means that the kind was not recorded.
const (
	_              SignalKind = iota
	SignalApproval            // a struct with the boolean field "approved"
	SignalData                // any other type
)

// String returns the kind's name, or "" for the zero value.
func (k SignalKind) String() string { return enumName([]string{"", "approval", "data"}, k) }

// An InheritedOutcome is how a step ended before its child workflow was restarted by a
// retry of the parent. The new step ends the same way, whether in success or failure,
// without executing. For an inline step ([StepValue]) it is only an empty marker,
// because [NewStep] carries the result or error.
type InheritedOutcome struct {
	State    RunState `msg:"s,omitempty"` // final
	Error    string   `msg:"e,omitempty"`
	TimedOut bool     `msg:"t,omitempty"` // see [RunMore]
	Crash    *Attempt `msg:"c,omitempty"` // the last attempt, if it lost its worker

	Typed *TypedErrors `msg:"te,omitempty"` // of Error; level 3

	Result []byte  `msg:"v,omitempty"` // if State is Succeeded
	Signal *Signal `msg:"g,omitempty"` // that a [StepSignal] received; see [Run.Answer]
}

// Clone returns a shallow copy of m, or an empty StepMore if m is nil.
func (m *StepMore) Clone() *StepMore {
	if m == nil {
		return new(StepMore)
	}
	return new(*m)
}

// A Position records how far an inline step ([StepValue]) advanced a sequence of
// unnamed waits, such as repeated waits for one signal. Such waits are numbered in call
// order, so that on replay the nth wait gets the nth recorded result. A replay skips
// the inline step's code, and advances the sequence by Count instead.
type Position struct {
	Sequence string `msg:"s"`
	Count    uint32 `msg:"n"`
}

// A StepSet is an immutable bitmap of workflow step numbers.
type StepSet []uint64

// Has reports whether the set contains a step number.
func (s StepSet) Has(number uint32) bool {
	return int(number/64) < len(s) && s[number/64]&(1<<(number%64)) != 0
}

// With returns the set with the given numbers added.
func (s StepSet) With(numbers ...uint32) StepSet {
	if len(numbers) == 0 {
		return s
	}
	set := make(StepSet, max(len(s), int(slices.Max(numbers)/64)+1))
	copy(set, s)
	for _, n := range numbers {
		set[n/64] |= 1 << (n % 64)
	}
	return set
}

func (s StepSet) without(number uint32) StepSet {
	if s.Has(number) {
		s = slices.Clone(s)
		s[number/64] &^= 1 << (number % 64)
	}
	return s
}

// OriginalWait returns a stable ID for a workflow's wait for a signal. The waiting
// step may be abandoned and replaced several times; the result is the ID of the
// first step. It is r.ID if r is not a replacement.
func (r *Run) OriginalWait() RunID {
	if m := r.Step.More; m != nil && !m.Replaces.IsZero() {
		return m.Replaces
	}
	return r.ID
}

// noWaits is shared by workflows whose [Waits] is empty, saving each an allocation.
var noWaits Waits

// Waits returns the step outcomes and signals that the run's handler has consumed.
// The result is never nil and must not be modified.
func (r *Run) Waits() *Waits {
	if st := r.Steps(); st != nil && st.Waits != nil {
		return st.Waits
	}
	return &noWaits
}

// editWaits replaces st.Waits with a copy that may be modified until the run is stored.
func (st *Steps) editWaits() *Waits {
	w := new(Waits)
	if st.Waits != nil {
		*w = *st.Waits
	}
	st.Waits = w
	return w
}

// cloneForRetry returns a copy of w for a manual retry of the workflow, with the steps
// that caused its failure marked to run again.
func (w *Waits) cloneForRetry() *Waits {
	if w == nil {
		return nil
	}
	n := *w
	n.Repeat, n.Causes, n.Next = slices.Concat(w.Repeat, w.Causes), nil, nil
	n.Held, n.WakeHandler, n.Misuse = nil, false, nil
	if p := w.Branches; p != nil && p.Failed != nil {
		n.Branches = &BranchProgress{LastStep: p.LastStep, Provisional: p.Provisional}
	}
	return &n
}
