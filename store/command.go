package store

import (
	"errors"
	"fmt"

	"github.com/tinylib/msgp/msgp"
)

// ErrFormat is wrapped by the errors of [DecodeBatch] for an entry that this
// build cannot read: written by a newer build, or damaged.
var ErrFormat = errors.New("unreadable log entry")

// A Batch is one log entry: commands decided together, and the time they were
// stamped with.
type Batch struct {
	Level    uint16    `msg:"l"`
	Wall     int64     `msg:"w"` // ns, the proposer's time of day
	Elapsed  int64     `msg:"e"` // ns, the proposer's elapsed clock
	Commands []Command `msg:"c"`

	Leap  LeapNews `msg:"j,omitempty"`
	False int64    `msg:"f,omitempty"` // ns, of LeapSettled
	Known bool     `msg:"k,omitempty"` // Wall is known to be right, see [Meta.Known]
}

// LeapNews is what an entry says of a [Leap].
type LeapNews uint8

// The news of leaps.
const (
	_           LeapNews = iota
	LeapInDoubt          // the elapsed clock has made one since the entry before
	LeapSettled          // it is known how long it was: shorter by Batch.False
)

// Kind says which command a [Command] is. Kinds are never renumbered.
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
	KindRefused // writes into the audit log that somebody was refused something
	kindEnd
)

// A Command is an intent, already admitted by the leader. Exactly one body,
// the one of its Kind, is set.
//
// A command of a client carries its session and a sequence number; the state
// remembers the result until a later command of the session acknowledges it, so
// a repetition gets the first one's result and changes nothing. Seq 0 means that
// repeating the command is harmless by its nature.
type Command struct {
	Kind    Kind   `msg:"k"`
	Session uint64 `msg:"s,omitempty"`
	Seq     uint64 `msg:"q,omitempty"`
	Ack     uint64 `msg:"a,omitempty"`  // results below this were received
	Again   bool   `msg:"ag,omitempty"` // an earlier try may have been carried out: so it is not refused for what new calls are refused for

	By *Author `msg:"by,omitempty"` // who asks for it, if the audit log should know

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
	QueuePart  QueuePart       `msg:"z,omitempty"` // KindPutQueue: what of Queue counts
	Start      *StartCommand   `msg:"st,omitempty"`
	RunNow     *RunNow         `msg:"y,omitempty"`
	Backfill   *Backfill       `msg:"f,omitempty"`
	Calendar   *PutCalendar    `msg:"cl,omitempty"`
	Canary     *EndCanary      `msg:"cn,omitempty"`
	Yield      *Yield          `msg:"yl,omitempty"`
	Steps      *AddSteps       `msg:"sp,omitempty"`
	Signal     *SendSignal     `msg:"sg,omitempty"`
	Record     *PutRecord      `msg:"rc,omitempty"`
	Refused    *Change         `msg:"rf,omitempty"` // its Action, Target and Count count
}

// QueuePart says which fields of a queue a command sets. What one node configures
// and what another pauses must not undo each other.
type QueuePart uint8

// The parts of a queue.
const (
	QueueAll     QueuePart = iota
	QueueConfig            // all that is configured: its limits and rates
	QueuePause             // Paused alone; CodeNotFound for a queue that nobody knows, unless Known is set
	QueueDeclare           // the same, if it is not what was declared last
	QueueShut              // Shut alone: what its breaker has done
)

// Enqueue adds runs, all or none. Specs are encoded ([Spec.Encode]) and named by
// index, so that a thousand like runs carry one.
type Enqueue struct {
	Specs [][]byte `msg:"s,zerocopy"`
	Runs  []NewRun `msg:"r"`

	// AsOf is a log index at which no run had one of the IDs, neither a live one nor one
	// of the history. It is refused with [CodeOutdated] if that is too long ago.
	AsOf  uint64 `msg:"a,omitempty"`
	Named bool   `msg:"n,omitempty"` // IDs are of the caller's making: others may ask for them too

	// Signal is placed in the inbox of the first run. It requires format level 2.
	Signal *Signal `msg:"ws,omitempty"`
}

// NewRun is a run to be. Its ID is minted by the client, so that a call of
// unknown outcome can be asked about.
type NewRun struct {
	ID     RunID  `msg:"i"`
	Spec   uint32 `msg:"p,omitempty"` // index into Enqueue.Specs
	Clock  Clock  `msg:"k,omitempty"`
	Due    int64  `msg:"d,omitempty"` // ns wall on the Wall clock; a delay in ns on the Elapsed clock
	Input  []byte `msg:"n,omitempty"`
	Unique string `msg:"u,omitempty"`
	Key    string `msg:"y,omitempty"` // see [Run].Key
	Meta   []Pair `msg:"m,omitempty"`
	Trace  string `msg:"w,omitempty"`

	// Tried is the time of day, ns, since which the run may have been asked for under this ID. 0: it was not. The node that takes the
	// call refuses it if the history no longer reaches back so far. The state does not look at it.
	Tried int64 `msg:"t,omitempty"`
}

// Lease grants runs to a session. Each run that may still be granted gets the
// next fence; the others are left alone and decided again.
type Lease struct {
	Session uint64  `msg:"s"`
	Runs    []RunID `msg:"r"`
}

// Complete carries a worker's reports on the attempts it holds.
type Complete struct {
	Session uint64   `msg:"s"`
	Reports []Report `msg:"r"`
}

// A Report says how an attempt ended. It counts only while Fence is the run's
// current one.
type Report struct {
	Run      RunID   `msg:"i"`
	Fence    uint64  `msg:"g"`
	Outcome  Outcome `msg:"o"`
	Started  int64   `msg:"b,omitempty"` // ns wall
	Finished int64   `msg:"f,omitempty"` // ns wall
	Result   []byte  `msg:"r,omitempty"`
	Error    string  `msg:"e,omitempty"`
	Panicked bool    `msg:"p,omitempty"`
	Delay    int64   `msg:"d,omitempty"` // ns; OutcomeRetryAfter and OutcomeSnoozed: asked for by the handler; OutcomeReleased: by the worker
	Backoff  int64   `msg:"j,omitempty"` // ns; OutcomeFailed, OutcomeUnreadable: stamped by the leader with [Retry.Delay]

	Awaits    []RunID `msg:"a,omitempty"`  // OutcomeWaits: the steps whose ends the handler waits for
	AwaitsAny bool    `msg:"wa,omitempty"` // one of Awaits is enough; requires format level 2

	// Follow is the step whose result is the run's, if the handler has left the rest to its steps. Followed says that it
	// has ended already, and that Result is its result.
	Follow   RunID `msg:"w,omitzero"`
	Followed bool  `msg:"x,omitempty"`
}

// EndLease takes the lease of a run from a worker that is lost. That is a crash, which the
// run may have caused, unless the worker was stopping: then the attempt was interrupted. It is
// refused if the fence has moved.
type EndLease struct {
	Run     RunID  `msg:"i"`
	Fence   uint64 `msg:"g"`
	Reason  string `msg:"e,omitempty"`
	Backoff int64  `msg:"j,omitempty"` // ns before it may run again after a crash
}

// WorkerLost is the reason for which leases of a lost worker end.
const WorkerLost = "worker lost"

// Checkpoint keeps what a handler wants to resume from.
type Checkpoint struct {
	Run   RunID  `msg:"i"`
	Fence uint64 `msg:"g"`
	Data  []byte `msg:"d"`
}

// Yield gives the run's place under its queue's limit back while its handler waits, or asks for it again (Back). A handler that asks
// gets it at once if there is room, else as soon as there is, before anything that has not started; [Run.Place] says so.
// It is refused if the fence has moved. Repeating it changes nothing.
type Yield struct {
	Run   RunID  `msg:"i"`
	Fence uint64 `msg:"g"`
	Back  bool   `msg:"b,omitempty"`
}

// RunCommand names the run that somebody cancels, retries, pauses or resumes. A command about a final run carries its row,
// because applying never reads the disk.
type RunCommand struct {
	ID      RunID      `msg:"i"`
	Row     *Run       `msg:"r,omitempty"`
	Segment SegmentKey `msg:"s,omitzero"`  // where Row was found
	AsOf    uint64     `msg:"a,omitempty"` // log index at which Row was the newest
	Dropped bool       `msg:"d,omitempty"` // it is canceled as a step that its run's handler does not ask for any more
}

// Expire ends runs that did not start in time, or have not ended in time.
type Expire struct {
	Runs []RunID `msg:"r"`
}

// PutSchedule creates or replaces a schedule. Only the definition of Schedule
// counts; its place in time is made by applying. An unchanged definition changes
// nothing.
type PutSchedule struct {
	Schedule Schedule `msg:"s"`
	Next     int64    `msg:"x,omitempty"` // the first tick after the stamped time
	Before   int64    `msg:"b,omitempty"` // the tick before Next, at which the work of a new schedule begins; 0: the stamped time
	Author   string   `msg:"u,omitempty"`
	Note     string   `msg:"n,omitempty"`
	Only     uint64   `msg:"o,omitempty"` // refused unless the schedule is of this version; 0 = whatever it is
	Keep     bool     `msg:"k,omitempty"` // Next is not known: refused as a conflict if it would count, see [KeepsTick]

	// Declared is the [Sum] of a declaration, which programs make again at each start. The same declaration as the last one changes
	// nothing: what was changed by hand since stays.
	Declared uint64 `msg:"d,omitempty"`

	// Calendars is [State.CalendarsOf] the schedule at the time when Next was found. If the calendars have changed since, the
	// leader looks again.
	Calendars uint64 `msg:"v,omitempty"`

	// Canary, if it is set, puts what the schedule runs on trial instead: its Share,
	// Allowed, MaxTook and Need count. Nothing else may change.
	Canary *Canary `msg:"c,omitempty"`
}

// EndCanary ends the trial of a schedule's version.
type EndCanary struct {
	Schedule string `msg:"s"`
	Promote  bool   `msg:"p,omitempty"`
	Author   string `msg:"u,omitempty"`
}

// PutCalendar sets a named calendar, or deletes it. One that schedules use is not
// deleted.
type PutCalendar struct {
	Calendar Calendar `msg:"c"` // its name and exclusions count
	Delete   bool     `msg:"d,omitempty"`
}

// PauseSchedule pauses or resumes. The armed tick stays armed: after resuming, the
// leader decides it with all that were met while paused. Result.N of a pause is for how
// many ns a run may still start that was released ahead of its time.
type PauseSchedule struct {
	ID     string `msg:"i"`
	Paused bool   `msg:"p,omitempty"`
}

// DeleteSchedule removes a schedule; runs it made go on. Result.N is as for
// [PauseSchedule]. If App is set, it is refused as a conflict unless that application has
// declared the schedule last, and in no later generation; and runs that were made late, for
// ticks that had been missed, are canceled if no handler has had them.
type DeleteSchedule struct {
	ID  string `msg:"i"`
	App string `msg:"y,omitempty"`
	Gen uint64 `msg:"g,omitempty"`
}

// TickCommand decides the armed tick of a schedule, and those between it and
// now, in one entry. It is refused unless Armed is the armed tick and Version
// the current version.
type TickCommand struct {
	Schedule string        `msg:"s"`
	Version  uint64        `msg:"v"`
	Armed    int64         `msg:"a"`
	Spans    []DecidedSpan `msg:"p,omitempty"` // the first ticks, in order
	Waits    []Span        `msg:"w,omitempty"` // the ticks behind those, which are to run one after another
	Nominal  int64         `msg:"n,omitempty"` // the tick behind all those, which fires; 0 if none does
	Reason   string        `msg:"r,omitempty"` // why it fires late
	Run      RunID         `msg:"i,omitzero"`
	Delay    int64         `msg:"d,omitempty"` // ns from Nominal until the run is due: its jitter
	Limit    int64         `msg:"l,omitempty"` // [RunMore].Limit
	Before   int64         `msg:"b,omitempty"` // as in [RunNow]
	Next     int64         `msg:"x,omitempty"`

	// Calendars is [State.CalendarsOf] the schedule as the leader saw it.
	Calendars uint64 `msg:"c,omitempty"`
}

// StartCommand starts what has its turn: ticks of the first of a schedule's waiting
// starts. As many start as the overlap policy lets; the others go on waiting.
type StartCommand struct {
	Schedule string   `msg:"s"`
	Wait     Wait     `msg:"w"` // the one that is meant; refused unless it is the first
	Ticks    []RunNow `msg:"t"`
	Left     int64    `msg:"x,omitempty"` // the tick after them, 0 if there is none in Wait
}

// RunNow starts a run of a schedule, for a client who asks for it by hand, or for a tick.
type RunNow struct {
	Schedule string `msg:"s,omitempty"`
	Nominal  int64  `msg:"n,omitempty"`
	Run      RunID  `msg:"i"`
	Limit    int64  `msg:"l,omitempty"` // [RunMore].Limit, which the leader sets
	Before   int64  `msg:"b,omitempty"` // the tick before Nominal, if the run's part of the work begins there and not at [Schedule].Done
}

// Backfill runs ticks of the past that have not run. It is refused unless the
// schedule is of the given version and had as many backfills before: else the
// caller has looked at another ledger.
type Backfill struct {
	Schedule string `msg:"s"`
	Version  uint64 `msg:"v"`
	Before   uint64 `msg:"b,omitempty"` // Schedule.Backfills
	Spans    []Span `msg:"p"`           // first and last ticks, in order
	Pace     int64  `msg:"c,omitempty"` // ns between starts
}

// DecidedSpan is an outcome that needs no look at the state.
type DecidedSpan struct {
	From    int64       `msg:"f"`
	To      int64       `msg:"t"`
	Outcome TickOutcome `msg:"o"`
	Reason  string      `msg:"r,omitempty"`
}

// Rearm moves armed ticks: the wall clock was set back, or a calendar was changed. A part
// of it that has been overtaken changes nothing.
type Rearm struct {
	Ticks []RearmTick `msg:"t"`
}

// RearmTick is one schedule's part of a [Rearm].
type RearmTick struct {
	Schedule string `msg:"s"`
	Version  uint64 `msg:"v"`
	Armed    int64  `msg:"a"`
	Next     int64  `msg:"x,omitempty"`

	// Calendars is [State.CalendarsOf] the schedule as the leader saw it.
	Calendars uint64 `msg:"c,omitempty"`
}

// OpenSession registers a node or worker under a new session number, returned as
// Result.N, and makes the tasks it can do, and those it means to enqueue, known to the
// cluster. Earlier sessions of the same node, or of the same worker, are marked as ended.
//
// It is refused if the node has a session of the number Below or a higher one: else
// a try that was given up, and arrives late after all, would end the session that a
// later one has opened. 0 is no bound.
type OpenSession struct {
	Node  string   `msg:"n"`
	Tasks []string `msg:"t,omitempty"`  // those it can do
	Slots uint32   `msg:"c,omitempty"`  // runs it executes at a time, without those that only class Critical may have
	Packs bool     `msg:"pk,omitempty"` // some of its handlers do many runs in one slot
	Asks  []string `msg:"a,omitempty"`  // further tasks, which it only enqueues
	Uses  []string `msg:"q,omitempty"`  // the queues of its tasks
	Below uint64   `msg:"b,omitempty"`
	App   string   `msg:"y,omitempty"` // the application that the node is of
	Gen   uint64   `msg:"g,omitempty"` // the generation of that application

	Labels    []Pair `msg:"lb,omitempty"` // of its worker
	Resources []Use  `msg:"rs,omitempty"` // that its worker has

	// Of a worker that is a process of its own. Its name is in Node, and is no node's.
	Worker   bool   `msg:"w,omitempty"`
	Process  uint64 `msg:"k,omitempty"` // a number by which the process knows its sessions
	Patience int64  `msg:"p,omitempty"` // ns for which it keeps its leases without contact
}

// EndSession names the session of a KindStopSession, which says that its worker is about to
// stop and gets no more leases, or of a KindEndSession, which forgets a session that holds none.
type EndSession struct {
	ID uint64 `msg:"i"`
}

// Prune drops segments of the history, unique keys whose time is over, and what is
// left of deleted schedules.
type Prune struct {
	Segments  []SegmentKey `msg:"s,omitempty"`
	Schedules []string     `msg:"d,omitempty"` // IDs
}

// SetCluster says what holds for the cluster as a whole. Empty fields change
// nothing.
type SetCluster struct {
	ID     string       `msg:"i,omitempty"` // counts once: a cluster keeps its ID
	Level  uint16       `msg:"l,omitempty"` // format level from the next entry on; never lowered
	Put    []NodeRecord `msg:"p,omitempty"` // new, or in place of one of the same ID
	Remove []string     `msg:"r,omitempty"` // IDs; their sessions end
}

// EncodeBatch appends the encoded form of b to dst.
func EncodeBatch(dst []byte, b *Batch) ([]byte, error) {
	return b.MarshalMsg(dst)
}

// DecodeBatch decodes an entry. Of the batch only the specs alias data, which are read when it is applied.
// Errors: [ErrFormat], which is [ErrNewer] too if the entry is of a level to come.
func DecodeBatch(data []byte) (*Batch, error) {
	if err := checkLevel(peekLevel(data, "l")); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFormat, err)
	}

	b := new(Batch)
	// A damaged length would be allocated before it is found that the data is too
	// short for it. Skipping looks at all of them, and allocates nothing.
	rest, err := msgp.Skip(data)
	if err == nil {
		rest, err = b.UnmarshalMsg(data)
	}

	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrFormat, err)
	case len(rest) != 0:
		return nil, fmt.Errorf("%w: %d bytes follow the batch", ErrFormat, len(rest))
	case b.Level == 0:
		return nil, fmt.Errorf("%w: no format level", ErrFormat)
	}

	for i := range b.Commands {
		if c := &b.Commands[i]; c.Cluster != nil && c.Cluster.Level > FormatLevel {
			return nil, fmt.Errorf("%w: %w: the cluster's format level becomes %d, this build reads up to %d",
				ErrFormat, ErrNewer, c.Cluster.Level, FormatLevel)
		}
		if !b.Commands[i].complete() {
			return nil, fmt.Errorf("%w: command %d of kind %d is unknown or has no body", ErrFormat, i, b.Commands[i].Kind)
		}
	}
	return b, nil
}

// complete reports whether the command's kind is known and its body present.
func (c *Command) complete() bool {
	has := [kindEnd]bool{
		KindEnqueue: c.Enqueue != nil, KindLease: c.Lease != nil, KindComplete: c.Complete != nil, KindEndLease: c.EndLease != nil,
		KindCheckpoint: c.Checkpoint != nil, KindYield: c.Yield != nil, KindExpire: c.Expire != nil,
		KindCancel: c.Run != nil, KindRetryNow: c.Run != nil, KindPauseRun: c.Run != nil, KindResumeRun: c.Run != nil,
		KindAddSteps: c.Steps != nil, KindSignal: c.Signal != nil,

		KindPutSchedule: c.Schedule != nil && c.Schedule.Schedule.Spec != nil, KindPauseSchedule: c.Pause != nil, KindDeleteSchedule: c.Delete != nil,
		KindTick: c.Tick != nil, KindRearm: c.Rearm != nil, KindStart: c.Start != nil, KindRunNow: c.RunNow != nil, KindBackfill: c.Backfill != nil,
		KindPutCalendar: c.Calendar != nil, KindCanary: c.Canary != nil,

		KindPutQueue: c.Queue != nil, KindPrune: c.Prune != nil, KindSetCluster: c.Cluster != nil, KindPutRecord: c.Record != nil,
		KindOpenSession: c.Open != nil, KindEndSession: c.End != nil, KindStopSession: c.End != nil,
		KindRefused: c.Refused != nil && c.By != nil,
	}
	return c.Kind < kindEnd && has[c.Kind]
}
