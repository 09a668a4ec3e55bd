package store

import (
	"errors"
	"fmt"

	"github.com/tinylib/msgp/msgp"
)

// ErrFormat is wrapped by [DecodeBatch] errors. The entry is corrupt or was written
// by a newer build.
var ErrFormat = errors.New("unreadable log entry")

// A Batch is one log entry: a list of commands and their timestamps.
type Batch struct {
	Level    uint16    `msg:"l"` // format version of the entry
	Wall     int64     `msg:"w"` // ns, the proposer's wall clock
	Elapsed  int64     `msg:"e"` // ns, the proposer's elapsed clock
	Commands []Command `msg:"c"`

	Leap  LeapNews `msg:"j,omitempty"`
	False int64    `msg:"f,omitempty"` // ns by which the downtime was overestimated; see [Leap]
	Known bool     `msg:"k,omitempty"` // Wall comes from a synchronized clock; see [Meta].Known
	Boot  *Boot    `msg:"b,omitempty"` // replaces [Meta].Boot; level 6
}

// LeapNews specifies a log entry's role in fixing the clock after all nodes were down.
// One entry advances the clock by the estimated downtime ([Leap]). Later entries verify
// the estimate and, if it was too high, postpone the runs' deadlines to match.
type LeapNews uint8

// The stages of fixing the clock after all nodes were down. The clock is advanced by the
// estimated downtime, the estimate is verified, and any error is corrected.
const (
	_              LeapNews = iota
	LeapInDoubt             // Batch.Elapsed includes unverified downtime
	LeapSettled             // the downtime is verified; Batch.False is the correction
	LeapCorrecting          // a [LeapCorrection] needs the entry even if it has no commands; level 2
)

// Kind identifies the type of a [Command]. Kinds are never renumbered.
type Kind uint8

// The kinds of commands.
const (
	_ Kind = iota
	KindEnqueue
	KindLease
	KindComplete
	KindEndLease
	KindCheckpoint
	KindCancel
	KindRetryNow
	KindExpire
	KindPutSchedule
	KindPauseSchedule
	KindDeleteSchedule
	KindTick
	KindRearm
	KindPutQueue
	KindOpenSession
	KindEndSession
	KindPrune
	KindSetCluster
	KindStart
	KindRunNow
	KindBackfill
	KindPutCalendar
	KindCanary
	KindYield
	KindStopSession
	KindAddSteps
	KindSignal
	KindPauseRun
	KindResumeRun
	KindPutRecord
	KindRefused // records a denied request in the audit log
	KindReschedule
	KindDeleteRuns
	KindPurge
	KindSetDefaults
	KindAppendItems
	KindResolve
	KindLoseSession
	KindLateResult
	KindMove
	KindAcceptRuns
	KindRemoveSite
	KindAcquit
	KindClaimRuns
	KindUndoSchedule
	KindSettleVarying
	KindChangeRun
	kindEnd
)

// A Command is one state change in the replicated log. Kind selects the operation,
// and only the matching argument field is set.
//
// Session and Seq identify a command, so that a retry returns the cached result of the
// original. The result stays cached until a later command acknowledges it in Ack. Seq
// is 0 for commands that are inherently idempotent.
type Command struct {
	Kind    Kind   `msg:"k"`
	Session uint64 `msg:"s,omitempty"`
	Seq     uint64 `msg:"q,omitempty"`
	Ack     uint64 `msg:"a,omitempty"`  // results with a lower Seq were received
	Again   bool   `msg:"ag,omitempty"` // a retry that may already be applied, so admission control is skipped

	By *Author `msg:"by,omitempty"` // set if the command is audited

	Guard *ScheduleGuard `msg:"gd,omitempty" json:",omitempty"` // a precondition; level 6

	// Operation makes a pause or deletion of a schedule part of a bulk operation, which
	// [UndoSchedule] can revert. It requires level 7.
	Operation RunID `msg:"op,omitzero" json:",omitzero"`

	Enqueue    *Enqueue        `msg:"e,omitempty"`
	Lease      *Lease          `msg:"l,omitempty"`
	Complete   *Complete       `msg:"c,omitempty"`
	EndLease   *EndLease       `msg:"d,omitempty"`
	Checkpoint *Checkpoint     `msg:"h,omitempty"`
	Run        *RunCommand     `msg:"r,omitempty"` // KindCancel, KindRetryNow, KindPauseRun, KindResumeRun
	Expire     *Expire         `msg:"x,omitempty"`
	Schedule   *PutSchedule    `msg:"p,omitempty"`
	Pause      *PauseSchedule  `msg:"u,omitempty"`
	Delete     *DeleteSchedule `msg:"v,omitempty"`
	Tick       *TickCommand    `msg:"t,omitempty"`
	Rearm      *Rearm          `msg:"m,omitempty"`
	Queue      *Queue          `msg:"w,omitempty"`
	Open       *OpenSession    `msg:"o,omitempty"`
	End        *EndSession     `msg:"n,omitempty"` // KindEndSession, KindStopSession
	Prune      *Prune          `msg:"g,omitempty"`
	Cluster    *SetCluster     `msg:"b,omitempty"`
	QueuePart  QueuePart       `msg:"z,omitempty"` // KindPutQueue: the fields of Queue to apply
	Start      *StartCommand   `msg:"st,omitempty"`
	RunNow     *RunNow         `msg:"y,omitempty"`
	Backfill   *Backfill       `msg:"f,omitempty"`
	Calendar   *PutCalendar    `msg:"cl,omitempty"`
	Canary     *EndCanary      `msg:"cn,omitempty"`
	Yield      *Yield          `msg:"yl,omitempty"`
	Steps      *AddSteps       `msg:"sp,omitempty"`
	Signal     *SendSignal     `msg:"sg,omitempty"`
	Record     *PutRecord      `msg:"rc,omitempty"`
	Refused    *Change         `msg:"rf,omitempty"` // supplies Action, Target and Count
	Reschedule *Reschedule     `msg:"rs,omitempty"`
	DeleteRuns *DeleteRuns     `msg:"dr,omitempty"`
	Purge      *Purge          `msg:"pg,omitempty"`
	Defaults   *SetDefaults    `msg:"td,omitempty"`
	Append     *AppendItems    `msg:"ai,omitempty"`
	Resolve    *Resolve        `msg:"rv,omitempty"`
	Lose       *LoseSession    `msg:"ls,omitempty"`
	LateResult *LateResult     `msg:"lr,omitempty"`
	Move       *MoveRun        `msg:"mv,omitempty"`
	Accept     *AcceptRuns     `msg:"ar,omitempty"`
	RemoveSite string          `msg:"rm,omitempty"` // its name
	Acquit     *Acquit         `msg:"aq,omitempty"`
	Claim      *ClaimRuns      `msg:"cr,omitempty" json:",omitempty"`
	Undo       *UndoSchedule   `msg:"us,omitempty" json:",omitempty"`
	Varying    *SettleVarying  `msg:"sv,omitempty" json:",omitempty"`
	ChangeRun  *ChangeRun      `msg:"cg,omitempty" json:",omitempty"`

	// SiteOffline makes KindRemoveSite spare older copies of the site's disk. It requires level 6.
	SiteOffline bool `msg:"so,omitempty" json:",omitempty"`
}

// QueuePart selects the queue fields that a command sets, so that concurrent
// configuration and pausing do not overwrite each other.
type QueuePart uint8

// The groups of queue fields that a command can update.
const (
	QueueAll     QueuePart = iota
	QueueConfig            // all settings; from level 6, CodeConflict unless Declared is 0 or their current [Queue.SettingsHash]
	QueuePause             // only Paused; CodeNotFound for an unknown queue unless Known is set
	QueueDeclare           // like QueueConfig, if it differs from the last declaration, which must be Declared if that is set
	QueueShut              // only Shut, the circuit breaker state
	QueueKeyShut           // like QueueShut, for the key whose [KeyID.Name] is in Name; level 2
	QueueDelete            // removes the settings, and the queue unless it is in use or Known is set; level 3
)

// Enqueue atomically adds runs. Runs refer to encoded options ([Spec.Encode]) by
// index, so shared options are sent once.
type Enqueue struct {
	Specs [][]byte `msg:"s,zerocopy"`
	Runs  []NewRun `msg:"r"`

	// AsOf is a log index at which none of the IDs belonged to a live or finished
	// run. If it is too old to verify, the result is [CodeOutdated].
	AsOf  uint64 `msg:"a,omitempty"`
	Named bool   `msg:"n,omitempty"` // the caller chose the IDs, so they may collide

	// Signal is placed in the inbox of the first run. It requires format level 2.
	Signal *Signal `msg:"ws,omitempty"`

	// SkipDuplicates skips the runs whose ID or unique key is in use, instead of
	// rejecting the command. It requires format level 2.
	SkipDuplicates bool `msg:"sd,omitempty"`
}

// NewRun is a run to enqueue. The client generates the ID, so it can look up the
// run if the outcome of the call is unknown.
type NewRun struct {
	ID     RunID  `msg:"i"`
	Spec   uint32 `msg:"p,omitempty"` // index into Enqueue.Specs
	Clock  Clock  `msg:"k,omitempty"`
	Exists bool   `msg:"x,omitempty"`  // with SkipDuplicates: the node found a run with this ID
	ByName ByName `msg:"bn,omitempty"` // the receiving node applies and clears it; Apply ignores it

	// ChosenAttempts sets the field of [Spec]. It is separate so that the options encode as in
	// earlier releases, and is ignored below format level 10.
	ChosenAttempts bool `msg:"ca,omitempty" json:",omitempty"`

	Due    int64  `msg:"d,omitempty"` // ns wall on the Wall clock; a delay in ns on the Elapsed clock
	Input  []byte `msg:"n,omitempty"`
	Unique string `msg:"u,omitempty"`
	Key    string `msg:"y,omitempty"` // see [Run].Key
	Meta   []Pair `msg:"m,omitempty"`
	Trace  string `msg:"w,omitempty"`

	// Tried is the earliest wall time, in ns, at which this ID may have been
	// enqueued before, or 0. If the history no longer reaches back that far, the
	// receiving node cannot rule out a duplicate and rejects the run. Apply ignores it.
	Tried int64 `msg:"t,omitempty"`

	// Debounce, if set, takes the place of Clock and Due. It requires format level 2.
	Debounce *Debounce `msg:"db,omitempty"`

	// InputSchedule sets the field of [RunMore], except in a step. It requires format level 6.
	InputSchedule string `msg:"is,omitempty"`

	// Tick sets the field of [RunMore], except in a step. It requires format level 8.
	Tick *RunTick `msg:"tk,omitempty" json:",omitempty"`
}

// ByName marks a run that takes the options it does not set from its task's
// [TaskDefaults]. It is zero for a run whose options are complete. An option counts as
// set if it differs from the built-in default, or if a flag says so.
type ByName uint16

// The flags of [ByName]. They are stored in outboxes, so their values never change.
const (
	Inherits      ByName = 1 << iota // always set
	OwnQueue                         // the queue is set
	OwnPriority                      // the priority is set
	OwnRetry                         // the retry policy is set
	OwnAttempts                      // it asks for several attempts
	OwnUses                          // it removes a resource, so Uses is complete
	OwnDue                           // the due time is set
	OwnIdentity                      // a codec has seen the tenant and metadata, so they must not change
	OwnFileFields                    // every option that schedule files have is set
)

// Debounce makes an enqueue update the unstarted run that has the same task, queue,
// tenant and Key, if there is one, instead of creating a run.
type Debounce struct {
	Key      string `msg:"k"`
	Delay    int64  `msg:"d,omitempty"` // ns from this call until the run is due
	MaxDelay int64  `msg:"m,omitempty"` // upper limit in ns from the run's first call; 0 = none

	Relayed     bool `msg:"o,omitempty"` // the call comes from an outbox, whose calls are ranked by Written
	Redelivered bool `msg:"r,omitempty"` // it may be a repeat: the outbox has tried it before, or the caller chose its ID

	// These times of a relayed call are in Unix microseconds on the database's clock.
	Written   int64 `msg:"w,omitempty"` // when its row was inserted
	Committed int64 `msg:"c,omitempty"` // a time by which the row had been committed; 0 if unknown
}

// Reschedule changes a pending run's due time or options. It requires format level 2.
type Reschedule struct {
	ID RunID `msg:"i"`

	SetDue bool  `msg:"sd,omitempty"` // apply Clock and Due, which are as in [NewRun]
	Clock  Clock `msg:"k,omitempty"`
	Due    int64 `msg:"d,omitempty"`

	SetPriority bool     `msg:"sp,omitempty"`
	Priority    Priority `msg:"p,omitempty"`

	Queue string `msg:"q,omitempty"` // "" keeps the queue
}

// Lease assigns runs to a worker's session. Each run that can still start gets a
// new fencing token; the others are unchanged.
type Lease struct {
	Session uint64  `msg:"s"`
	Runs    []RunID `msg:"r"`
}

// Complete is the command that reports the outcomes of a worker's attempts.
type Complete struct {
	Session uint64   `msg:"s"`
	Reports []Report `msg:"r"`
}

// A Report is the outcome of an attempt. It is rejected if its fencing token is stale.
type Report struct {
	Run      RunID   `msg:"i"`
	Fence    uint64  `msg:"g"`
	Outcome  Outcome `msg:"o"`
	Started  int64   `msg:"b,omitempty"` // ns wall
	Finished int64   `msg:"f,omitempty"` // ns wall
	Result   []byte  `msg:"r,omitempty"`
	Error    string  `msg:"e,omitempty"`
	Panicked bool    `msg:"p,omitempty"`
	Delay    int64   `msg:"d,omitempty"` // ns; from the handler (OutcomeRetryAfter, OutcomeSnoozed) or worker (OutcomeReleased)
	Backoff  int64   `msg:"j,omitempty"` // ns; OutcomeFailed, OutcomeUnreadable: stamped by the leader with [Retry.Delay]

	// ServerDelay is the Retry-After header, in ns, of an HTTP task's OutcomeRetryAfter. Delay is
	// longer if the run's backoff is. It is ignored below format level 10.
	ServerDelay int64 `msg:"sd,omitempty" json:",omitempty"`

	Awaits    []RunID `msg:"a,omitempty"`  // OutcomeWaits: the awaited steps
	AwaitsAny bool    `msg:"wa,omitempty"` // one of Awaits is enough; requires format level 2

	// Follow is the step to which the handler delegated the run's result. If
	// Followed is set, that step has finished and Result is its result.
	Follow   RunID `msg:"w,omitzero"`
	Followed bool  `msg:"x,omitempty"`

	Typed *TypedErrors `msg:"te,omitempty"` // of Error; requires format level 3

	Logged uint32 `msg:"lg,omitempty"` // OutcomeWaits: see [Steps]; ignored below format level 3

	Site *SiteOutcome `msg:"si,omitempty"` // set by a site; requires format level 5
}

// MoveRun records a [Move] before the leader asks the attempt to stop. It requires
// format level 5.
type MoveRun struct {
	Run  RunID `msg:"r"`
	Move Move  `msg:"m"`
}

// LateResult replaces a lost attempt with the outcome that its worker delivered afterward;
// see [Run.AcceptsLateResult]. It requires format level 5.
type LateResult struct {
	Run    RunCommand `msg:"r"` // Row is required even for a pending run, whose attempts may be evicted
	Report Report     `msg:"p"`

	// Keep, if set, is stored with the run in place of applying Report. Only a finished run
	// then needs Row. It requires format level 6.
	Keep *KeptResult `msg:"k,omitempty"`
}

// EndLease revokes the lease of a lost worker. The attempt counts as a crash, or as
// an interruption if the worker was stopping. It is rejected if Fence is stale.
type EndLease struct {
	Run     RunID  `msg:"i"`
	Fence   uint64 `msg:"g"`
	Reason  string `msg:"e,omitempty"`
	Backoff int64  `msg:"j,omitempty"` // ns before it may run again after a crash

	// The leader's conclusions from all runs of the lost process; format level 4.
	Suspicion *Suspicion `msg:"su,omitempty"` // the run's new record; if nil, the crash is charged
	Blame     Blame      `msg:"bl,omitempty"` // set for at most one run of each task

	Quarantine *Quarantine `msg:"qu,omitempty"` // the run's new record, or nil for none; format level 5
}

// Blame specifies what the loss of a process shows about the task of one of its runs.
type Blame uint8

// The degrees of blame. The zero value is none.
const (
	_             Blame = iota
	BlamePossible       // the run cannot be tried again, so only its task's next run can show more
	BlameTask           // it was one of several runs of the task
	BlameRun            // it was this run
)

// WorkerLost is the [EndLease] reason for a lost worker.
const WorkerLost = "worker lost"

// Checkpoint stores the progress from which a later attempt resumes.
type Checkpoint struct {
	Run   RunID  `msg:"i"`
	Fence uint64 `msg:"g"`
	Data  []byte `msg:"d"`
}

// Yield is the command that releases or reclaims a run's concurrency permit. A handler
// releases its permit while it waits for another run, and so stops counting against
// concurrency limits. It then sends Yield with Back set to reclaim the permit, ahead of
// runs that have not started. It may continue once [Run].Place is [PlaceHeld].
//
// Yield is idempotent. It is rejected if Fence, the lease's fencing token, is stale.
type Yield struct {
	Run   RunID  `msg:"i"`
	Fence uint64 `msg:"g"`
	Back  bool   `msg:"b,omitempty"`
}

// RunCommand identifies a run to cancel, retry, pause or resume. Finished runs are on
// disk, which [State.Apply] never reads, so the sender must supply such a run in Row.
type RunCommand struct {
	ID      RunID      `msg:"i"`
	Row     *Run       `msg:"r,omitempty"`
	Segment SegmentKey `msg:"s,omitzero"`  // where Row was found
	AsOf    uint64     `msg:"a,omitempty"` // log index at which Row was read
	Dropped bool       `msg:"d,omitempty"` // cancels a step that the handler no longer declares
}

// ChangeRun replaces the timeouts, retries, queue, priority, labels and resources of a pending or
// unsuccessful run. The result is [CodeOutdated] unless the run still has those of From, and
// [CodeConflict], with the reason in Text, if it cannot take those of To. It requires format level 9.
type ChangeRun struct {
	Run    RunCommand `msg:"r"`
	From   *Spec      `msg:"f"`
	To     *Spec      `msg:"t"`
	Detail string     `msg:"d,omitempty"` // the request, for the audit log
}

// Resolve makes a finished, unsuccessful run succeed without executing it. It requires
// format level 4.
type Resolve struct {
	Run    RunCommand `msg:"r"`
	Result []byte     `msg:"v,omitempty"`

	// For a step, these identify the enclosing workflows, up to the first that is paused
	// on failure. If one has been retried since Run.AsOf, the result is [CodeOutdated].
	Finished    []RunID `msg:"f,omitempty"`
	Paused      RunID   `msg:"p,omitzero"`
	PausedFence uint64  `msg:"g,omitempty"`

	Generation uint32 `msg:"n,omitempty"` // see [Resolution]
}

// Expire finishes runs that missed their start or completion deadline.
type Expire struct {
	Runs []RunID `msg:"r"`

	// Overdue lists the runs of one schedule's [Canary] whose attempts have been running
	// for longer than its MaxTook. Level 4.
	Overdue []RunID `msg:"o,omitempty"`
}

// PutSchedule creates or replaces a schedule. It uses only the definition in
// Schedule, not its tick state. An unchanged definition has no effect.
type PutSchedule struct {
	Schedule Schedule `msg:"s"`
	Next     int64    `msg:"x,omitempty"` // the first tick after the log entry's timestamp
	Before   int64    `msg:"b,omitempty"` // the tick before Next, where the first period starts; 0 means now
	Author   string   `msg:"u,omitempty"`
	Note     string   `msg:"n,omitempty"`
	Only     uint64   `msg:"o,omitempty"` // required current version; 0 means any
	Keep     bool     `msg:"k,omitempty"` // keep the current next tick; a conflict unless [KeepsTick] is true

	// Declared is the [Sum] of a declaration, which programs repeat at every start.
	// Repeating the last declaration has no effect, so manual edits survive it.
	Declared uint64 `msg:"d,omitempty"`

	// Calendars is the [State.CalendarsOf] value with which Next was computed. If
	// it has changed, the leader recomputes Next.
	Calendars uint64 `msg:"v,omitempty"`

	// Canary, if set, deploys the new spec, input and metadata as a canary with the
	// given Share, Allowed, MaxTook and Need. No other part of the definition may change.
	Canary *Canary `msg:"c,omitempty"`

	// SkipGap makes a pruned schedule return without catching up, because its ticks may
	// have run under another ID. They are recorded as missed. Level 5.
	SkipGap bool `msg:"g,omitempty" json:",omitempty"`

	// Steps is set if the definition changes the task or input of a workflow step. Level 7.
	Steps *StepChanges `msg:"sc,omitempty" json:",omitempty"`

	// Period is set by the leader if [Schedule.NeedsPeriodPlan]. Level 7.
	Period *PeriodPlan `msg:"pd,omitempty" json:",omitempty"`

	// Converts is a version of the schedule from which the definition differs only in following
	// the tasks whose options that version has copied. Replacing it is no edit: it uses none of
	// the tenant's calls, and does not prevent the undo of a pause. Level 7.
	Converts uint64 `msg:"cv,omitempty" json:",omitempty"`

	// Declaration may accompany Declared. Schedule differs from it by the edits that
	// the caller has preserved. Level 9.
	Declaration *Declaration `msg:"de,omitempty" json:",omitempty"`

	// SkipsDrain replaces that field of the schedule, even if the definition is unchanged. It is
	// ignored in an edit of a declared schedule, and with Converts. Level 10.
	SkipsDrain bool `msg:"sd,omitempty" json:",omitempty"`
}

// StepChanges lists the steps of a schedule whose task or input an edit changes. The state
// machine cannot tell, because the steps are encoded in the schedule's input.
type StepChanges struct {
	Version uint64       `msg:"v"` // of the schedule before the edit; for any other, Steps is ignored
	Steps   []StepChange `msg:"s"`
}

// A StepChange is the new definition of one step of a schedule.
type StepChange struct {
	Name    string `msg:"n"`
	Spec    *Spec  `msg:"p"` // complete, with the defaults of its task
	NewTask bool   `msg:"t,omitempty"`
	Input   []byte `msg:"i,omitempty"` // empty unless it has changed
}

// A ScheduleGuard rejects its command as a conflict if a schedule is declared, or is no
// longer as the proposer read it. It requires format level 6.
type ScheduleGuard struct {
	ID      string `msg:"i"`
	Version uint64 `msg:"v,omitempty"` // 0 means that the schedule must not exist
}

// EndCanary promotes or reverts a schedule's canary version.
type EndCanary struct {
	Schedule string `msg:"s"`
	Promote  bool   `msg:"p,omitempty"`
	Author   string `msg:"u,omitempty"`
}

// PutCalendar sets or deletes a calendar. A calendar in use cannot be deleted.
type PutCalendar struct {
	Calendar Calendar `msg:"c"` // supplies Name and Except
	Delete   bool     `msg:"d,omitempty"`
}

// PauseSchedule pauses or resumes a schedule. On resume, its [CatchUp] policy decides
// which ticks from the pause still run. The others are recorded as [TickPaused].
//
// Runs are sent to workers slightly early, so one may still start just after a pause.
// The command's [Result] reports, in its N field, for how many ns that can happen.
type PauseSchedule struct {
	ID     string `msg:"i"`
	Paused bool   `msg:"p,omitempty"`
}

// DeleteSchedule removes a schedule and cancels the runs queued by its overlap policy.
// Other runs continue. A run that was sent to a worker early may still start, for up
// to [Result].N ns.
//
// App and Gen optionally give the caller's application name and release number. If
// App is set, the command also cancels unstarted catch-up runs. It is then rejected
// unless App equals [Schedule].App and Gen is at least [Schedule].Gen. From level 5,
// a [PutSchedule] with that App within an hour restores the schedule and its next tick.
//
// From level 8, deleting a tombstone without App or an operation makes its bulk deletion
// final. The result is still [CodeNotFound]. With an operation, see [BulkDeletion].Earlier.
type DeleteSchedule struct {
	ID  string `msg:"i"`
	App string `msg:"y,omitempty"`
	Gen uint64 `msg:"g,omitempty"`
}

// UndoSchedule reverts what a bulk operation did to one schedule. The result is
// [CodeNotFound] if the schedule is no longer paused or deleted by that operation, and
// [CodeConflict] if it is but cannot be reverted; see [Schedule.Undoable]. It requires
// format level 7.
type UndoSchedule struct {
	ID        string `msg:"i"`
	Operation RunID  `msg:"o"`
	Next      int64  `msg:"x,omitempty"` // the next tick from now, if a calendar may have changed it
}

// TickCommand records the outcomes of a schedule's due ticks. Version and Armed are
// the schedule's version and next tick time as the leader read them. The command is
// rejected if the schedule no longer has those values.
type TickCommand struct {
	Schedule string        `msg:"s"`
	Version  uint64        `msg:"v"`
	Armed    int64         `msg:"a"`
	Spans    []DecidedSpan `msg:"p,omitempty"` // the earliest ticks, in order
	Waits    []Span        `msg:"w,omitempty"` // the following ticks, to catch up sequentially
	Nominal  int64         `msg:"n,omitempty"` // the last tick, which fires; 0 if none does
	Reason   string        `msg:"r,omitempty"` // why it fires late
	Run      RunID         `msg:"i,omitzero"`
	Delay    int64         `msg:"d,omitempty"` // jitter in ns
	Limit    int64         `msg:"l,omitempty"` // default attempt timeout in ns; see [RunMore].Limit
	Before   int64         `msg:"b,omitempty"` // as in [RunNow]
	Next     int64         `msg:"x,omitempty"` // the schedule's new next tick; 0 if there is none

	// Calendars is the [State.CalendarsOf] value that the leader used.
	Calendars uint64 `msg:"c,omitempty"`
}

// StartCommand starts the first item in a schedule's backlog, [Schedule].Waiting. If
// the item refers to an existing run, that run is unblocked. If it is a range of
// ticks, the command creates a run for each element of its Ticks field, as far as the
// overlap policy, quotas and MaxRuns allow.
type StartCommand struct {
	Schedule string   `msg:"s"`
	Wait     Wait     `msg:"w"` // must equal Schedule.Waiting[0]
	Ticks    []RunNow `msg:"t"`
	Left     int64    `msg:"x,omitempty"` // the next tick in Wait after Ticks, or 0
}

// RunNow starts a run of a schedule, manually or for a tick.
type RunNow struct {
	Schedule string `msg:"s,omitempty"`
	Nominal  int64  `msg:"n,omitempty"` // scheduled time in ns; 0 for a manual start
	Run      RunID  `msg:"i"`
	Limit    int64  `msg:"l,omitempty"` // default attempt timeout in ns, set by the leader; see [RunMore].Limit
	Before   int64  `msg:"b,omitempty"` // start of the run's period, if not [Schedule].Done
}

// Backfill queues a schedule's past ticks that did not run. Version and Before are the
// schedule's version and its number of earlier backfills, as the caller read them. If
// either has changed, the list of ticks may be outdated, so the command is rejected.
type Backfill struct {
	Schedule string `msg:"s"`
	Version  uint64 `msg:"v"`
	Before   uint64 `msg:"b,omitempty"` // Schedule.Backfills
	Spans    []Span `msg:"p"`           // first and last ticks, in order
	Pace     int64  `msg:"c,omitempty"` // ns between starts
}

// DecidedSpan is a range of ticks that get no run, and why, such as [TickMissed].
type DecidedSpan struct {
	From    int64       `msg:"f"`
	To      int64       `msg:"t"`
	Outcome TickOutcome `msg:"o"`
	Reason  string      `msg:"r,omitempty"`
}

// Rearm reschedules the next ticks of schedules after the wall clock was set back or a
// calendar changed. It skips schedules that have changed since the command was built.
type Rearm struct {
	Ticks []RearmTick `msg:"t"`
}

// A RearmTick changes the time of one schedule's next tick from Armed to Next.
type RearmTick struct {
	Schedule string `msg:"s"`
	Version  uint64 `msg:"v"`
	Armed    int64  `msg:"a"` // expected current value of Schedule.Next
	Next     int64  `msg:"x,omitempty"`

	// Calendars is the [State.CalendarsOf] value that the leader used.
	Calendars uint64 `msg:"c,omitempty"`
}

// OpenSession registers a node or worker and its tasks, and returns the session ID
// as Result.N. It ends earlier sessions of the same node or worker.
//
// A nonzero Below keeps a delayed request from ending a newer session: the command
// is rejected unless all of the node's existing session IDs are less than Below.
type OpenSession struct {
	Node  string   `msg:"n"`
	Tasks []string `msg:"t,omitempty"`  // tasks it has handlers for
	Slots uint32   `msg:"c,omitempty"`  // concurrency, excluding slots reserved for Critical
	Packs bool     `msg:"pk,omitempty"` // has batch handlers, which execute many runs per slot
	Asks  []string `msg:"a,omitempty"`  // tasks it only enqueues
	Uses  []string `msg:"q,omitempty"`  // the queues of its tasks
	Below uint64   `msg:"b,omitempty"`
	App   string   `msg:"y,omitempty"` // application name
	Gen   uint64   `msg:"g,omitempty"` // application generation

	Labels    []Pair `msg:"lb,omitempty"` // worker labels
	Resources []Use  `msg:"rs,omitempty"` // worker capacity

	Defaults *SetDefaults `msg:"td,omitempty"` // of its tasks; requires format level 3
	Exit     *ProcessExit `msg:"ex,omitempty"` // of the previous process; requires format level 5
	Site     *SiteBinding `msg:"si,omitempty"` // makes it open or update a site; requires format level 5

	// These fields describe a remote worker. Node then holds the worker's name, in
	// a separate namespace.
	Worker   bool   `msg:"w,omitempty"`
	Process  uint64 `msg:"k,omitempty"` // identifies the worker process
	Patience int64  `msg:"p,omitempty"` // ns for which its leases survive a disconnect
}

// EndSession identifies a worker session to end. KindStopSession stops granting it
// leases; KindEndSession deletes it once it holds none.
type EndSession struct {
	ID uint64 `msg:"i"`
}

// Prune is the command that enforces retention. It deletes old run and tick history,
// expired unique keys and the remaining records of deleted schedules.
type Prune struct {
	Segments  []SegmentKey `msg:"s,omitempty"`
	Schedules []string     `msg:"d,omitempty"` // IDs

	// RedactThrough, if set, removes users' values from the audit records and events up to
	// that log index: those of all filters, and of the signals to the runs in Gone. It
	// requires format level 4.
	RedactThrough uint64  `msg:"at,omitempty"`
	Gone          []RunID `msg:"ag,omitempty"`

	Versions []ErasedVersions `msg:"v,omitempty" json:",omitempty"` // level 7
}

// ErasedVersions names versions of a schedule to delete. Those in force are kept. A tombstone
// also loses the definition that it has saved, if that is among them.
type ErasedVersions struct {
	Schedule string   `msg:"i"`
	Number   uint64   `msg:"#"` // [Schedule].Number
	Versions []uint64 `msg:"v"`
}

// DeleteRuns atomically deletes finished runs. [State.Apply] never reads the history, so
// the sender lists every run and step. If one has changed since the log index AsOf, at
// which it was read, the result is [CodeOutdated]. It requires format level 3.
type DeleteRuns struct {
	Runs []DeletedRun `msg:"r"`
	AsOf uint64       `msg:"a"`

	AtSites []SiteDeletion `msg:"s,omitempty" json:",omitempty"` // level 7
}

//msgp:tuple DeletedRun

// A DeletedRun locates a finished run and gives what the [Segment] counted for it; see
// [Run.AsDeleted]. It is encoded without field names, since a workflow may have a million steps.
type DeletedRun struct {
	ID       RunID
	Part     uint32 // of its segment
	Bytes    int64
	Steps    uint32 // [Steps].Added, plus Pages
	Pages    uint32 // of its streams
	IsStep   bool
	IsPage   bool // see [Spec.IsStreamPage]; IsStep is then set too
	Signaled bool // it may have received signals
}

// Purge asks every node to remove the data that earlier entries deleted from its files,
// including its Raft log. Result.N is the command's log index. It requires format level 3.
type Purge struct {
	Delay int64 `msg:"d,omitempty"` // ns for which nodes wait, so that followers can catch up from the log

	// Schedules also deletes the versions of deleted schedules that were not declared. Level 6.
	Schedules bool `msg:"s,omitempty" json:",omitempty"`
}

// SetCluster updates cluster-wide metadata. Zero fields are ignored.
type SetCluster struct {
	ID     string       `msg:"i,omitempty"` // ignored once the cluster has an ID
	Level  uint16       `msg:"l,omitempty"` // format level from the next entry on; never lowered
	Put    []NodeRecord `msg:"p,omitempty"` // added or replaced by ID
	Remove []string     `msg:"r,omitempty"` // IDs; their sessions end
}

// EncodeBatch appends the encoded form of b to dst.
func EncodeBatch(dst []byte, b *Batch) ([]byte, error) {
	return b.MarshalMsg(dst)
}

// DecodeBatch decodes a log entry. The batch's encoded run options point into data, so
// data must stay valid until the batch is applied. All else is copied. Errors wrap
// [ErrFormat], and also [ErrNewer] for an unsupported format level.
func DecodeBatch(data []byte) (*Batch, error) {
	if err := checkLevel(peekLevel(data, "l")); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFormat, err)
	}

	b := new(Batch)
	// Skip validates all lengths, so a corrupt one cannot cause a huge allocation.
	rest, err := msgp.Skip(data)
	if err == nil {
		rest, err = b.UnmarshalMsg(data)
	}
	if err == nil {
		err = checkLevel(b.Level) // a repeated key overrides the one checked above
	}

	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrFormat, err)
	case len(rest) != 0:
		return nil, fmt.Errorf("%w: batch has %d trailing bytes", ErrFormat, len(rest))
	case b.Level == 0:
		return nil, fmt.Errorf("%w: log entry has no format version", ErrFormat)
	}

	for i := range b.Commands {
		if c := &b.Commands[i]; c.Cluster != nil && c.Cluster.Level > FormatLevel {
			return nil, fmt.Errorf("%w: %w: entry upgrades the cluster to data format level %d, but this build reads up to %d",
				ErrFormat, ErrNewer, c.Cluster.Level, FormatLevel)
		}
		if !b.Commands[i].hasBody() {
			return nil, fmt.Errorf("%w: command %d of kind %d is unknown or has no body", ErrFormat, i, b.Commands[i].Kind)
		}
	}
	return b, nil
}

func (c *Command) hasBody() bool {
	has := [kindEnd]bool{
		KindEnqueue: c.Enqueue != nil, KindLease: c.Lease != nil, KindComplete: c.Complete != nil, KindEndLease: c.EndLease != nil,
		KindCheckpoint: c.Checkpoint != nil, KindYield: c.Yield != nil, KindExpire: c.Expire != nil,
		KindCancel: c.Run != nil, KindRetryNow: c.Run != nil, KindPauseRun: c.Run != nil, KindResumeRun: c.Run != nil,
		KindAddSteps: c.Steps != nil, KindSignal: c.Signal != nil, KindReschedule: c.Reschedule != nil, KindResolve: c.Resolve != nil,
		KindChangeRun: c.ChangeRun != nil && c.ChangeRun.From != nil && c.ChangeRun.To != nil,

		KindPutSchedule: c.Schedule != nil && c.Schedule.Schedule.Spec != nil, KindPauseSchedule: c.Pause != nil, KindDeleteSchedule: c.Delete != nil,
		KindTick: c.Tick != nil, KindRearm: c.Rearm != nil, KindStart: c.Start != nil, KindRunNow: c.RunNow != nil, KindBackfill: c.Backfill != nil,
		KindPutCalendar: c.Calendar != nil, KindCanary: c.Canary != nil, KindUndoSchedule: c.Undo != nil,

		KindPutQueue: c.Queue != nil, KindPrune: c.Prune != nil, KindSetCluster: c.Cluster != nil, KindPutRecord: c.Record != nil,
		KindOpenSession: c.Open != nil, KindEndSession: c.End != nil, KindStopSession: c.End != nil, KindLoseSession: c.Lose != nil,
		KindDeleteRuns: c.DeleteRuns != nil, KindPurge: c.Purge != nil, KindSetDefaults: c.Defaults != nil, KindSettleVarying: c.Varying != nil,
		KindAppendItems: c.Append != nil, KindLateResult: c.LateResult != nil, KindMove: c.Move != nil,
		KindAcceptRuns: c.Accept != nil, KindRemoveSite: c.RemoveSite != "", KindAcquit: c.Acquit != nil, KindClaimRuns: c.Claim != nil,
		KindRefused: c.Refused != nil && c.By != nil,
	}
	return c.Kind < kindEnd && has[c.Kind]
}
