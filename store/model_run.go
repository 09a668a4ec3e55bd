package store

import "math"

// RunState is a stage in a run's lifecycle.
//
//	             ┌──────────── retry, snooze, lost lease ───────────┐
//	             ▼                                                  │
//	enqueue ─▶ Scheduled ── due ──▶ Ready ── lease ──▶ Assigned ── due ──▶ Running
//	             │                    │                    │                  │
//	             └── cancel, expire ──┴────── cancel ──────┴── report, cancel ┘
//	                                                                          ▼
//	                                     Succeeded │ Failed │ Canceled │ Expired
//
// Ready is stored as Scheduled, and Assigned as Running. [Run.Phase] derives them
// from the due time, so becoming due needs no commit.
type RunState uint8

// The run states.
const (
	Scheduled RunState = iota
	Ready
	Assigned
	Running
	Succeeded
	Failed
	Canceled
	Expired
	Skipped // a step whose dependency did not succeed
	Blocked // a Scheduled step that waits for others, or for a signal
)

var runStateNames = [...]string{
	"scheduled", "ready", "assigned", "running", "succeeded", "failed", "canceled", "expired", "skipped", "blocked",
}

// String returns the state's name.
func (s RunState) String() string { return enumName(runStateNames[:], s) }

func enumName[E ~uint8](names []string, value E) string {
	if int(value) < len(names) {
		return names[value]
	}
	return "unknown"
}

// Final reports whether a run in this state has finished.
func (s RunState) Final() bool { return s >= Succeeded && s != Blocked }

// Never is the due time of a blocked run, such as one that waits for another run.
const Never = math.MaxInt64

// Clock specifies whether a timestamp is monotonic or wall-clock time.
type Clock uint8

// The clocks on which a timestamp can be measured.
const (
	Elapsed Clock = iota // monotonic: delays, backoff, intervals
	Wall                 // the time of day: cron, absolute times
)

// RunPlace specifies whether a running run currently counts against concurrency
// limits. A handler gives up its concurrency permit while it waits for another run,
// so that parents cannot starve their children.
type RunPlace uint8

// The states of a run's concurrency permit during an attempt. A handler starts in
// PlaceHeld, and moves to PlaceYielded while it waits for another run. Afterward it
// returns to PlaceHeld, by way of PlaceResuming if a concurrency limit has been reached.
const (
	PlaceHeld     RunPlace = iota // counts against concurrency limits
	PlaceYielded                  // released while the handler waits
	PlaceResuming                 // waiting to reacquire the permit
)

// A Run is one execution of a task: its input, due time, state and result.
// Records are immutable once they are in a [State].
type Run struct {
	ID    RunID    `msg:"i"`
	Spec  *Spec    `msg:"p"`
	Input []byte   `msg:"n,omitempty"`
	State RunState `msg:"s,omitempty"` // Scheduled, Running or a final state
	Clock Clock    `msg:"k,omitempty"` // the clock of Due
	Place RunPlace `msg:"q,omitempty"` // whether a Running run counts against concurrency limits
	Asked bool     `msg:"h,omitempty"` // a handler, worker or caller chose Due, so a schedule tick does not make it earlier; see also hasQueuePosition

	firstFlush uint32 // number of the first flush that writes the run; placed here to fill padding

	Due      int64 `msg:"d"`           // ns on Clock; [Never] while blocked by its schedule or steps
	Created  int64 `msg:"c"`           // ns wall
	Started  int64 `msg:"b,omitempty"` // ns wall, of the last attempt that reported
	Finished int64 `msg:"f,omitempty"` // ns wall, once final

	Fence   uint64 `msg:"g,omitempty"`  // fencing token of the current or last lease
	Session uint64 `msg:"w,omitempty"`  // holder of the current or last lease
	Worker  string `msg:"wk,omitempty"` // node or remote worker name of Session; level 2
	Gen     uint64 `msg:"gn,omitempty"` // application generation of Session; level 6
	Attempt uint32 `msg:"a,omitempty"`  // leases granted so far, excluding those released unstarted

	Failures   uint32 `msg:"e,omitempty"` // handler errors
	Crashes    uint32 `msg:"x,omitempty"` // lost leases
	Interrupts uint32 `msg:"y,omitempty"` // since the checkpoint last changed: deploys, preemptions, and workers lost while the handler waited
	Snoozes    uint32 `msg:"z,omitempty"`

	lastFlush uint32 // number of the last flush that writes the run; placed here to fill padding

	Index uint64 `msg:"l,omitempty"` // log index at which it finished

	Key  string   `msg:"ky,omitempty"` // concurrency key, for per-key limits and ordering
	Step *Step    `msg:"t,omitempty"`  // nil unless the run is a step
	More *RunMore `msg:"m,omitempty"`  // nil if the run needs none of these fields

	flushIndex uint32 // index in Flush.Runs of the flush numbered lastFlush
	keyHash    uint32 // cached hash of Key in [rateAndConcurrencyTable]

	inputRef, checkpointRef payloadRef // valid while the payload is evicted; see [Run.Evicted]
}

// RunMore holds a run's less common fields. It is immutable like its Run.
type RunMore struct {
	Unique      string `msg:"u,omitempty"` // unique key, scoped to the task
	UniqueUntil int64  `msg:"h,omitempty"` // ns elapsed; the key is held at least until then
	Meta        []Pair `msg:"m,omitempty"`

	ExpireAt int64 `msg:"x,omitempty"`  // start deadline, ns elapsed; 0 once started
	EndBy    int64 `msg:"eb,omitempty"` // completion deadline, ns elapsed; 0 if none or during cleanup

	Schedule string `msg:"s,omitempty"`  // ID of the schedule that created it
	Version  uint64 `msg:"v,omitempty"`  // schedule version
	Nominal  int64  `msg:"t,omitempty"`  // scheduled time in ns on the trigger's clock; 0 for a manual start
	Late     bool   `msg:"lt,omitempty"` // created by a catch-up tick
	Since    int64  `msg:"b,omitempty"`  // start of the time range to process, ns: Schedule.Done or the previous tick; 0 if unknown
	Limit    int64  `msg:"l,omitempty"`  // attempt timeout in ns if the spec has none; 0 = no limit

	// InputSchedule is the schedule whose input a copy of a scheduled run has. The copy
	// does not belong to that schedule. Level 6.
	InputSchedule string `msg:"is,omitempty"`

	// StartedBy is the workflow that started the run, which is not one of its steps. Level 10.
	StartedBy *RunID `msg:"sb,omitempty" json:",omitempty"`

	// Tick is set in the steps and copies of a scheduled run; see [Run.Tick]. OncePer is set in
	// that run and in its steps if the schedule has a period. Level 8.
	Tick    *RunTick `msg:"tk,omitempty" json:",omitempty"`
	OncePer bool     `msg:"op,omitempty" json:",omitempty"`

	// Tracked is set in a scheduled run from level 9. Its Limit is then valid even if it has
	// a timeout, and Overridden covers every change by an operator.
	Tracked bool `msg:"tr,omitempty" json:",omitempty"`

	// Merged is set if the last tick that merged into the run has a newly declared input, which
	// the run did not take because it had started. Level 10.
	Merged *MergedTick `msg:"mg,omitempty" json:",omitempty"`

	// PriorFence is set if a deleted run may have had this ID. Attempts with fencing tokens up to it
	// were of that run. Level 10.
	PriorFence uint64 `msg:"pf,omitempty" json:",omitempty"`

	ServerWait *ServerWait `msg:"sw,omitempty" json:",omitempty"` // only in a scheduled run; level 10

	Failing uint32 `msg:"fl,omitempty"` // once final: its schedule's consecutive failures, including this run if it failed

	Trace string `msg:"w,omitempty"` // W3C traceparent of the enqueuing span; see also [TraceSeparator]

	Checkpoint []byte `msg:"c,omitempty"`
	Result     []byte `msg:"r,omitempty"`
	Error      string `msg:"e,omitempty"`  // last error, or the reason for its final state
	Panicked   bool   `msg:"p,omitempty"`  // Error is a panic's text and stack
	TimedOut   bool   `msg:"to,omitempty"` // failed because EndBy passed
	Revived    uint32 `msg:"n,omitempty"`  // retries after reaching a final state
	Unread     uint32 `msg:"d,omitempty"`  // attempts that could not decode the input
	Home       uint32 `msg:"o,omitempty"`  // 1 + Segment.Part of its history row before a retry, or 0

	// FailedAttempts counts the attempts that failed or crashed. Unlike
	// Run.Failures, it is never reset. Level 2.
	FailedAttempts uint32 `msg:"fa,omitempty"`

	// Holds counts those of Run.Failures that tripped a [Breaker] with OnRetryAfter. Level 10.
	Holds uint32 `msg:"hd,omitempty" json:",omitempty"`

	// State for [Queue].Ordered, MaxActive and KeyMaxActive. Level 2.
	OwnAdmission bool   `msg:"oa,omitempty"` // they apply to this step; see [State.StepNeedsAdmission]
	OrderOffset  int64  `msg:"oo,omitempty"` // added to Run.Created, orders the runs of a key
	ActiveFrom   uint64 `msg:"af,omitempty"` // leases with a lower fence do not make the run active

	Debounce    *DebounceState `msg:"db,omitempty"` // level 2
	Rescheduled int64          `msg:"rs,omitempty"` // ns wall at which a caller last changed Due; level 2

	// Overridden has a bit, as in [Spec].Own, for each option that a [ChangeRun] has changed, or a
	// [Reschedule] unless the run is a step. Level 9.
	Overridden uint64 `msg:"ov,omitempty" json:",omitempty"`

	// These are set only while the task has an [Objective]. FirstDue is the elapsed time at which
	// the run was first due, once Run.Due no longer shows it. Missed means that the run has been
	// counted as failed or expired, so a retry cannot miss again. Level 10.
	FirstDue int64 `msg:"fd,omitempty" json:",omitempty"`
	Missed   bool  `msg:"ms,omitempty" json:",omitempty"`

	EndedWithParent bool `msg:"wp,omitempty"` // a step that was canceled only because its workflow ended; level 3

	Effects  Effects             `msg:"ef,omitempty"` // of an at-most-once run; level 3
	Progress *CheckpointProgress `msg:"cp,omitempty"` // nil without a checkpoint; level 3

	Typed *TypedErrors `msg:"te,omitempty"` // of Error; level 3
	Move  *Move        `msg:"mv,omitempty"` // level 5
	Site  *Delegation  `msg:"si,omitempty"` // level 5; see [Run.AtSite] and [Run.HubSource]

	Suspicion  *Suspicion  `msg:"su,omitempty"` // level 4; see [Run.Suspicion]
	Quarantine *Quarantine `msg:"qu,omitempty"` // level 5; see [Run.Quarantine]
	Resolution *Resolution `msg:"rv,omitempty"` // level 4

	LostFence uint64        `msg:"lf,omitempty"` // of the last lease that a remote worker lost; level 5
	Lost      []LostAttempt `msg:"la,omitempty"` // the last attempts that lost their worker; level 5
	Kept      []KeptResult  `msg:"kr,omitempty"` // in order of arrival; level 6

	Attempts []Attempt `msg:"a,omitempty"` // the last attempts that did not succeed, oldest first
	Steps    *Steps    `msg:"st,omitempty"`
	Streams  *Streams  `msg:"sm,omitempty"` // level 3; see [Run.Streams]

	evicted *evictedFailures // nil unless Attempts or Error is incomplete; see [Run.Evicted]
}

// A Move records that an attempt was asked to stop because its worker was overloaded. It
// is immutable.
type Move struct {
	Fence uint64 `msg:"g"`           // of the attempt
	From  string `msg:"w"`           // the worker's name
	Cause string `msg:"c,omitempty"` // "cpu" or "memory", if the worker reported it
}

// TypedErrors holds the errors, declared by the application, that a failure wraps. It is
// immutable, so runs may share it.
type TypedErrors struct {
	Names    []string `msg:"n"`           // sorted
	Payloads []byte   `msg:"p,omitempty"` // JSON object by name, encoded like a result
}

// A Resolution marks a run that a [Resolve] command made succeed. It is immutable.
type Resolution struct {
	By   string   `msg:"b,omitempty"`
	Note string   `msg:"t,omitempty"`
	At   int64    `msg:"w"` // ns wall
	Was  RunState `msg:"s"` // the state that it replaced

	Generation uint32 `msg:"n,omitempty"` // of a step: its parent's [RunMore].Revived at the time
	Index      uint64 `msg:"i,omitempty"` // of the log entry; level 5
}

// Effects specifies whether the side effects of an at-most-once run's last started
// attempt are known. Use [Run.OutcomeUnknown], which also covers older records.
type Effects uint8

// The zero value means that nothing was recorded.
const (
	_              Effects = iota
	EffectsKnown           // the handler returned an answer in time, or was not called
	EffectsUnknown         // the handler was stopped, lost or panicked
)

// CheckpointProgress tracks whether an attempt has advanced its run's checkpoint. It
// holds hashes, because [State.Apply] cannot read a stored checkpoint.
type CheckpointProgress struct {
	Sum   uint64 `msg:"s"` // hash of the latest checkpoint
	Fence uint64 `msg:"g"` // of the attempt that saved it

	// The run's checkpoint hash and counts before that attempt's first checkpoint.
	StartSum   uint64 `msg:"b,omitempty"`
	Crashes    uint32 `msg:"x,omitempty"`
	Interrupts uint32 `msg:"y,omitempty"`
}

// DebounceState is the state of a run that was enqueued with a [Debounce].
type DebounceState struct {
	Key    string `msg:"k"`
	Calls  uint32 `msg:"c"`          // calls that the run serves, including the first
	Since  int64  `msg:"s"`          // time of the first call, ns elapsed
	Due    int64  `msg:"d"`          // end of the delay, ns elapsed
	Behind RunID  `msg:"b,omitzero"` // the key's started run; while it is set, Run.Due is [Never]

	Superseded bool `msg:"x,omitempty"` // a newer run of the key has finished; level 4

	// These are the latest call's [Debounce] settings, for explanations. Level 10.
	Delay    int64 `msg:"dl,omitempty" json:",omitempty"`
	MaxDelay int64 `msg:"md,omitempty" json:",omitempty"`
}

// maxRetainedAttempts is the number of unsuccessful attempts that a run's record retains.
const maxRetainedAttempts = 10

// An Attempt is one try of a run by one worker under one lease.
type Attempt struct {
	Number   uint32  `msg:"n"`
	Fence    uint64  `msg:"g"`
	Session  uint64  `msg:"w"`
	Worker   string  `msg:"wk,omitempty"` // see [Run]; level 2
	Started  int64   `msg:"b,omitempty"`  // ns wall; 0 if it never reported a start
	Finished int64   `msg:"f"`            // ns wall
	Outcome  Outcome `msg:"o"`
	Error    string  `msg:"e,omitempty"`
	Panicked bool    `msg:"p,omitempty"`
}

// Outcome is the result of an attempt.
type Outcome uint8

// The ways in which an attempt can end. The zero value is no outcome.
const (
	_                  Outcome = iota
	OutcomeSucceeded           // the handler returned nil
	OutcomeFailed              // the handler returned an error or panicked; consumes an attempt
	OutcomePermanent           // the handler returned a non-retryable error
	OutcomeRetryAfter          // a failure with a delay of the handler's choosing
	OutcomeSnoozed             // the handler postponed the run; consumes no attempt
	OutcomeReleased            // returned before it started; consumes no attempt
	OutcomeInterrupted         // shutdown, preemption, or worker loss while waiting; consumes no attempt
	OutcomeCrashed             // the worker was lost; consumes the crash budget
	OutcomeCanceled            // the run was canceled
	OutcomeUnreadable          // the worker could not decode the input; consumes no attempt
	OutcomeWaits               // the handler was suspended to wait for steps; consumes no attempt
	OutcomeTimedOut            // the run's total timeout passed
	OutcomeMisfit              // the handler is incompatible with the recorded steps; consumes no attempt
)

var outcomeNames = [...]string{
	"", "succeeded", "failed", "permanent", "retry_after", "snoozed", "released", "interrupted", "crashed", "canceled", "unreadable", "waits", "timed_out", "misfit",
}

// Outcomes is the number of Outcome values, including zero.
const Outcomes = Outcome(len(outcomeNames))

// String returns the outcome's name.
func (o Outcome) String() string { return enumName(outcomeNames[:], o) }

// ReturnsStart reports whether an attempt with outcome o is refunded the rate limit
// token that it spent to start. The result is true if the handler could not run, was
// interrupted or lost its worker. [Spec.CrashBudget] limits the refunds for crashes.
func (o Outcome) ReturnsStart() bool {
	return o == OutcomeReleased || o == OutcomeInterrupted || o == OutcomeCrashed || o == OutcomeUnreadable || o == OutcomeMisfit
}

func (o Outcome) abandoned() bool { return o == OutcomeInterrupted || o == OutcomeCrashed }

// Timeout returns how long one attempt of r may take, in ns. Both 0 and [NoTimeout]
// mean no limit. set is false if the run has no [Spec].Timeout and the result is its
// schedule's default, [RunMore].Limit, which may be 0.
func (r *Run) Timeout() (ns int64, set bool) {
	if r.Spec.Timeout == 0 && r.More != nil {
		return r.More.Limit, false
	}
	return r.Spec.Timeout, true
}

func (r *Run) cloneMore() *RunMore {
	if r.More == nil {
		return new(RunMore)
	}
	m := *r.More
	return &m
}

// mutableCopy returns a copy of r whose More field is non-nil and may be modified.
func (r *Run) mutableCopy() Run {
	n := *r
	n.More = r.cloneMore()
	return n
}

// UnreadableTo returns a worker's session ID if the run's last unsuccessful attempt
// failed because that worker could not decode the input or step results, or its code did
// not match the recorded steps. Otherwise it returns 0. During a rolling deploy, another
// worker may succeed.
func (r *Run) UnreadableTo() (session uint64) {
	if last := r.lastAttempt(); last != nil && (last.Outcome == OutcomeUnreadable || last.Outcome == OutcomeMisfit) {
		return last.Session
	}
	return 0
}

// FailedAttempts returns the number of attempts that failed or crashed over the run's
// lifetime. It omits attempts made before the cluster upgraded to data format [Level2].
func (r *Run) FailedAttempts() int64 {
	if r.More == nil {
		return 0
	}
	return int64(r.More.FailedAttempts)
}

// lastAttempt returns the last attempt that did not succeed, or nil. If the run is
// evicted, the attempt may lack its Error.
func (r *Run) lastAttempt() *Attempt {
	if r.More == nil || len(r.More.Attempts) == 0 {
		return nil
	}
	return &r.More.Attempts[len(r.More.Attempts)-1]
}

// storedSize approximates the bytes that the run takes on disk. All replicas must
// compute the same value, so it depends only on the run's fields.
func (r *Run) storedSize() int64 {
	n := 128 + r.PayloadBytes() + len(r.Key) + len(r.Worker)
	if m := r.More; m != nil {
		n += len(m.Result) + m.errorBytes() + len(m.Unique) + len(m.Schedule) + m.Typed.Size()
		if m.Trace != "" && r.Spec.SharedTrace { // it includes baggage
			n += len(m.Trace)
		}
		evicted, resident := m.historyBytes()
		n += evicted + resident
		for i := range m.Lost {
			n += len(m.Lost[i].Error)
		}
		for i := range m.Kept {
			n += 64 + len(m.Kept[i].Attempt.Error) + len(m.Kept[i].Result)
		}
		if m.Resolution != nil {
			n += 24 + len(m.Resolution.By) + len(m.Resolution.Note)
		}
		for i := range m.Meta {
			n += len(m.Meta[i].Key) + len(m.Meta[i].Value)
		}
	}
	if d := r.DebounceState(); d != nil {
		n += 32 + len(d.Key)
	}
	if p := r.Published(); p != nil {
		n += len(p.Value)
	}
	if st := r.Streams(); st != nil {
		for i := range st.List {
			n += 32 + len(st.List[i].Name) + len(st.List[i].Tail)
		}
	}
	if r.Step != nil {
		n += 48 + len(r.Step.Name) + len(RunID{})*len(r.Step.Needs)
	}
	return int64(n)
}

// Phase returns the run's state at the given wall and monotonic times (ns). A Scheduled
// run that is due is Ready. A run leased to a worker before it is due is Assigned.
func (r *Run) Phase(wall, elapsed int64) RunState { return r.Brief().Phase(wall, elapsed) }

// setDeadline sets r's completion deadline to due + Spec.EndAfter, where due is a
// monotonic time. It modifies r in place.
func (r *Run) setDeadline(due int64) {
	if r.Spec.EndAfter == 0 && (r.More == nil || r.More.EndBy == 0) {
		return
	}
	r.More = r.cloneMore()
	r.More.EndBy = 0
	if r.Spec.EndAfter > 0 && due != Never {
		r.More.EndBy = due + min(r.Spec.EndAfter, Never-due)
	}
}

// Deadline returns an unfinished run's earliest deadline in monotonic ns, or 0 if
// it has none. It considers the deadline to start, the deadline to finish, the end of
// a pause on failure, and the time limit for canceled handlers to stop. A site
// enforces the deadlines of the runs that it holds, so they have none here.
func (r *Run) Deadline() int64 {
	if r.More == nil || r.AtSite() {
		return 0
	}
	start, end := r.More.ExpireAt, r.More.EndBy
	for _, at := range [...]int64{r.stopDeadline(), r.pauseDeadline()} {
		if at != 0 && (end == 0 || at < end) {
			end = at
		}
	}
	if start == 0 || r.State != Scheduled {
		return end
	}
	if end == 0 {
		return start
	}
	return min(start, end)
}

func (m *RunMore) setStartDeadline(spec *Spec, from int64) {
	if m.ExpireAt = 0; spec.ExpireAfter > 0 {
		m.ExpireAt = from + min(spec.ExpireAfter, math.MaxInt64-from)
	}
}

func (m *RunMore) expiredBy(elapsed int64) bool { return m.ExpireAt != 0 && m.ExpireAt <= elapsed }

// A RunTick is the time for which a schedule started a run. It is immutable.
type RunTick struct {
	At   int64  `msg:"a"`           // [RunMore].Nominal, or the creation time after a manual start
	Zone string `msg:"z,omitempty"` // IANA name; "" is UTC

	// Since is the start of the period that ends with At, as in [RunMore], or 0 if that is
	// unknown. Level 10.
	Since int64 `msg:"b,omitempty" json:",omitempty"`
}

// A ServerWait is the delay that a server asked of an HTTP task, in the last attempt of a run
// or of the run that it replaced. It is immutable.
type ServerWait struct {
	Until   int64  `msg:"u"` // ns elapsed
	Session uint64 `msg:"w"` // of that attempt, like Fence
	Fence   uint64 `msg:"g"`
}

// A MergedTick is a tick that gets a run of its own if the run into which it merged fails again.
// It is immutable.
type MergedTick struct {
	At    int64  `msg:"a"` // nominal time, ns on the trigger's clock
	Since uint64 `msg:"s"` // [Schedule].Since at that time
}
