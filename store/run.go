package store

import "math"

// RunState is where a run is in its life.
//
//	             ┌──────────── retry, snooze, lost lease ───────────┐
//	             ▼                                                  │
//	enqueue ─▶ Scheduled ── due ──▶ Ready ── lease ──▶ Assigned ── due ──▶ Running
//	             │                    │                    │                  │
//	             └── cancel, expire ──┴────── cancel ──────┴── report, cancel ┘
//	                                                                          ▼
//	                                     Succeeded │ Failed │ Canceled │ Expired
//
// Ready is a Scheduled run whose due time has come, and Assigned is a Running
// one whose due time has not: each pair is one stored state told apart by the
// clock, so that becoming due costs no commit. [Run.Phase] tells them apart.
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
	Skipped // a step that needs one which has not succeeded
	Blocked // a Scheduled step that waits for others, or for a signal
)

var runStateNames = [...]string{
	"scheduled", "ready", "assigned", "running", "succeeded", "failed", "canceled", "expired", "skipped", "blocked",
}

// String returns the state's word.
func (s RunState) String() string {
	if int(s) < len(runStateNames) {
		return runStateNames[s]
	}
	return "unknown"
}

// Final reports whether a run in this state has ended for good.
func (s RunState) Final() bool { return s >= Succeeded && s != Blocked }

// Never is when a run is due that time alone does not make due.
const Never = math.MaxInt64

// Clock names the clock that a due time is counted on.
type Clock uint8

// The clocks.
const (
	Elapsed Clock = iota // only grows: delays, backoff, intervals
	Wall                 // the time of day: cron, absolute times
)

// RunPlace says what a leased run has of its queue's limit. A handler that waits for another run gives its place back, or
// parents would keep their children from starting for ever.
type RunPlace uint8

// The places. A run under a queue without a limit may be of any: it goes on whenever it wants to.
const (
	PlaceHeld     RunPlace = iota // it counts as one of those that the queue runs at a time
	PlaceYielded                  // its handler waits, and another run may have the place
	PlaceResuming                 // its handler wants to go on, as soon as there is room
)

// A Run is one execution of a task: its input, due time, state and result.
// Records are immutable once they are in a [State].
type Run struct {
	ID    RunID    `msg:"i"`
	Spec  *Spec    `msg:"p"`
	Input []byte   `msg:"n,omitempty"`
	State RunState `msg:"s,omitempty"` // Scheduled, Running or a final state
	Clock Clock    `msg:"k,omitempty"` // the clock of Due
	Place RunPlace `msg:"q,omitempty"` // while State is Running
	Asked bool     `msg:"h,omitempty"` // Due is what its handler or its worker has asked for: no tick brings it forward

	window uint32 // flush window in which the run entered the live set. It and listed stand in gaps, where they make the record no larger

	Due      int64 `msg:"d"`           // ns on Clock; [Never] while it waits for its turn in its schedule, or for steps
	Created  int64 `msg:"c"`           // ns wall
	Started  int64 `msg:"b,omitempty"` // ns wall, of the last attempt that reported
	Finished int64 `msg:"f,omitempty"` // ns wall, once final

	Fence   uint64 `msg:"g,omitempty"` // of the current or last lease
	Session uint64 `msg:"w,omitempty"` // holder of the current or last lease
	Attempt uint32 `msg:"a,omitempty"` // leases granted so far, less those handed back unstarted

	Failures   uint32 `msg:"e,omitempty"` // handler errors
	Crashes    uint32 `msg:"x,omitempty"` // lost leases
	Interrupts uint32 `msg:"y,omitempty"` // since the last checkpoint: deploys, preemptions, and workers lost while the handler waited
	Snoozes    uint32 `msg:"z,omitempty"`

	listed uint32 // flush window in whose list of changed runs it is, at slot

	Index uint64 `msg:"l,omitempty"` // of the log entry that ended it, once final

	Key  string   `msg:"ky,omitempty"` // what it is about, see [Queue].KeyLimit
	Step *Step    `msg:"t,omitempty"`  // nil unless it is one
	More *RunMore `msg:"m,omitempty"`

	slot uint32 // see listed
	hash uint32 // of its key in [meters], once it is live
}

// RunMore holds what most runs do not have. It is immutable like its Run.
type RunMore struct {
	Unique      string `msg:"u,omitempty"` // its unique key, within its task
	UniqueUntil int64  `msg:"h,omitempty"` // ns elapsed until which the key is held at least
	Meta        []Pair `msg:"m,omitempty"`

	ExpireAt int64 `msg:"x,omitempty"`  // ns elapsed by which it must have started; 0 once it has
	EndBy    int64 `msg:"eb,omitempty"` // ns elapsed by which it must have ended; 0: no limit, or it has ended except for the steps that clean up

	Schedule string `msg:"s,omitempty"`  // the schedule that made it
	Version  uint64 `msg:"v,omitempty"`  // of the schedule
	Nominal  int64  `msg:"t,omitempty"`  // the tick's nominal time, ns
	Late     bool   `msg:"lt,omitempty"` // the tick had been missed, and was made up
	Since    int64  `msg:"b,omitempty"`  // where its part of the work begins, ns: at Schedule.Done as it was then, or at the tick before; 0: not known
	Limit    int64  `msg:"l,omitempty"`  // ns an attempt may run, if its spec has no timeout; 0 = no limit

	Failing uint32 `msg:"fl,omitempty"` // Schedule.Failing, once final: with this run, if it has failed

	Trace string `msg:"w,omitempty"` // W3C traceparent of the enqueuing span

	Checkpoint []byte `msg:"c,omitempty"`
	Result     []byte `msg:"r,omitempty"`
	Error      string `msg:"e,omitempty"`  // of the last failed attempt, or why it ended
	Panicked   bool   `msg:"p,omitempty"`  // Error is a panic's text and stack
	TimedOut   bool   `msg:"to,omitempty"` // EndBy has ended it, and not its handler
	Revived    uint32 `msg:"n,omitempty"`  // times a final run was taken up again
	Unread     uint32 `msg:"d,omitempty"`  // attempts whose worker could not read the input
	Home       uint32 `msg:"o,omitempty"`  // 1 + the part of the segment that has its older final row

	Attempts []Attempt `msg:"a,omitempty"` // the last attempts that did not succeed, oldest first
	Steps    *Steps    `msg:"st,omitempty"`
}

// maxAttemptsKept bounds the attempts recorded on a run's row.
const maxAttemptsKept = 10

// An Attempt is one try of a run by one worker under one lease.
type Attempt struct {
	Number   uint32  `msg:"n"`
	Fence    uint64  `msg:"g"`
	Session  uint64  `msg:"w"`
	Started  int64   `msg:"b,omitempty"` // ns wall; 0 if it never reported a start
	Finished int64   `msg:"f"`           // ns wall
	Outcome  Outcome `msg:"o"`
	Error    string  `msg:"e,omitempty"`
	Panicked bool    `msg:"p,omitempty"`
}

// Outcome says how an attempt ended.
type Outcome uint8

// The outcomes. The zero value is no outcome.
const (
	_                  Outcome = iota
	OutcomeSucceeded           // the handler returned nil
	OutcomeFailed              // the handler returned an error or panicked; spends an attempt
	OutcomePermanent           // the handler asked for no more retries
	OutcomeRetryAfter          // a failure with a delay of the handler's choosing
	OutcomeSnoozed             // the handler asked to be run again later; spends nothing
	OutcomeReleased            // handed back before it started; spends nothing
	OutcomeInterrupted         // stopped by a shutdown or a preemption, or lost with its worker while the handler waited; spends nothing
	OutcomeCrashed             // its worker was lost; spends the crash budget
	OutcomeCanceled            // the handler ended after its run was canceled
	OutcomeUnreadable          // the worker could not read the input, and did nothing; spends no attempt
	OutcomeWaits               // the handler waits for steps, and has left meanwhile; spends nothing
	OutcomeTimedOut            // the time is over that the run had for all its attempts
	OutcomeMisfit              // the handler's code does not fit the steps that its run has; spends nothing
)

var outcomeNames = [...]string{
	"", "succeeded", "failed", "permanent", "retry_after", "snoozed", "released", "interrupted", "crashed", "canceled", "unreadable", "waits", "timed_out", "misfit",
}

// Outcomes is the number of the outcomes, with the zero one, which is none.
const Outcomes = Outcome(len(outcomeNames))

// String returns the outcome's word.
func (o Outcome) String() string {
	if int(o) < len(outcomeNames) {
		return outcomeNames[o]
	}
	return "unknown"
}

// ReturnsStart reports whether an attempt that has ended so gives back the start that it has had under a [Rate]: its handler was not called, or
// is called again because its process has ended. A run that ends processes itself does not have many attempts, see [Spec.CrashBudget].
func (o Outcome) ReturnsStart() bool {
	return o == OutcomeReleased || o == OutcomeInterrupted || o == OutcomeCrashed || o == OutcomeUnreadable || o == OutcomeMisfit
}

// Timeout returns the nanoseconds that an attempt may run, 0 if there is no limit, and whether
// somebody has set them: else it is the default of schedules.
func (r *Run) Timeout() (ns int64, set bool) {
	if r.Spec.Timeout == 0 && r.More != nil {
		return r.More.Limit, false
	}
	return r.Spec.Timeout, true
}

// more returns a copy of the run's rare part that may be changed before the run
// is published.
func (r *Run) more() *RunMore {
	if r.More == nil {
		return new(RunMore)
	}
	m := *r.More
	return &m
}

// UnreadableTo returns the session whose worker could not read the input, or the results of the run's steps, in the last
// attempt that did not succeed, 0 if that was not why. In a rolling deploy another worker may have the code that can.
func (r *Run) UnreadableTo() (session uint64) {
	if last := r.lastAttempt(); last != nil && (last.Outcome == OutcomeUnreadable || last.Outcome == OutcomeMisfit) {
		return last.Session
	}
	return 0
}

// lastAttempt returns the last attempt that did not succeed, nil if there is none.
func (r *Run) lastAttempt() *Attempt {
	if r.More == nil || len(r.More.Attempts) == 0 {
		return nil
	}
	return &r.More.Attempts[len(r.More.Attempts)-1]
}

// weight approximates the bytes the run's row takes on disk. It is part of the
// replicated accounting, so it depends on nothing but the row.
func (r *Run) weight() int64 {
	n := 128 + len(r.Input) + len(r.Key)
	if m := r.More; m != nil {
		n += len(m.Result) + len(m.Error) + len(m.Checkpoint) + len(m.Unique) + len(m.Schedule)
		for i := range m.Attempts {
			n += 48 + len(m.Attempts[i].Error)
		}
		for i := range m.Meta {
			n += len(m.Meta[i].Key) + len(m.Meta[i].Value)
		}
	}
	if p := r.Published(); p != nil {
		n += len(p.Value)
	}
	if r.Step != nil {
		n += 48 + len(r.Step.Name) + len(RunID{})*len(r.Step.Needs)
	}
	return int64(n)
}

// Phase returns the run's state at the given clocks (ns): a Scheduled run whose
// due time has come is Ready, a Running one whose due time has not is Assigned.
func (r *Run) Phase(wall, elapsed int64) RunState { return r.Brief().Phase(wall, elapsed) }

// endBy gives a run its time for all its attempts and steps, counted from when it is due on the elapsed clock. The run is
// not published yet.
func (r *Run) endBy(due int64) {
	if r.Spec.EndAfter == 0 && (r.More == nil || r.More.EndBy == 0) {
		return
	}
	r.More = r.more()
	r.More.EndBy = 0
	if r.Spec.EndAfter > 0 && due != Never {
		r.More.EndBy = due + min(r.Spec.EndAfter, Never-due)
	}
}

// Deadline returns the time, ns elapsed, at which a live run ends by itself: it has not started, or not ended, in time. It
// is 0 if there is none.
func (r *Run) Deadline() int64 {
	if r.More == nil {
		return 0
	}
	start, end := r.More.ExpireAt, r.More.EndBy
	if stop := r.stopDeadline(); stop != 0 && (end == 0 || stop < end) {
		end = stop
	}
	if start == 0 || r.State != Scheduled {
		return end
	}
	if end == 0 {
		return start
	}
	return min(start, end)
}

// expireAfter lets the run expire as its spec says, counted from a time on the elapsed
// clock.
func (m *RunMore) expireAfter(spec *Spec, from int64) {
	if m.ExpireAt = 0; spec.ExpireAfter > 0 {
		m.ExpireAt = from + min(spec.ExpireAfter, math.MaxInt64-from)
	}
}

// expiredBy reports whether the run may not start any more at a time on the elapsed clock.
func (m *RunMore) expiredBy(elapsed int64) bool { return m.ExpireAt != 0 && m.ExpireAt <= elapsed }
