package scheduler

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/trailer"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// RunState is a stage in a run's lifecycle.
type RunState uint8

// Run states. Succeeded through Skipped are final.
const (
	Scheduled RunState = iota // due later
	Ready                     // due and waiting for a worker
	Assigned                  // leased ahead of its due time
	Running                   // leased and due
	Succeeded
	Failed
	Canceled
	Expired
	Skipped // a step whose dependency did not succeed
	Blocked // a step waiting for dependencies or a signal
)

// Final reports whether a run in this state has finished.
func (s RunState) Final() bool { return store.RunState(s).Final() }

// String returns the state's name, such as "running".
func (s RunState) String() string { return store.RunState(s).String() }

// MarshalText implements [encoding.TextMarshaler].
func (s RunState) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (s *RunState) UnmarshalText(text []byte) error { return parseEnum(s, Blocked, "run state", text) }

// parseEnum sets v to the enum value in [0, last] whose name is text.
func parseEnum[T interface {
	~uint8
	fmt.Stringer
}](v *T, last T, what string, text []byte) error {
	var words []string
	for i := T(0); i <= last; i++ {
		word := i.String()
		if word == string(text) {
			*v = i
			return nil
		}
		if word != "" {
			words = append(words, word)
		}
	}
	return fmt.Errorf("%s %.64q must be one of %s: %w", what, text, strings.Join(words, ", "), ErrInvalid)
}

// A RunID is a UUIDv7 that identifies a run. IDs sort by enqueue time or, for
// scheduled runs, by the time of the schedule's tick.
type RunID [16]byte

// NewRunID returns a new ID for [WithID]. IDs created in the same millisecond are
// not ordered.
func NewRunID() RunID {
	return RunID(store.NewRunID(time.Now(), store.Entropy(uint16(rand.Uint32()), rand.Uint64())))
}

// ParseRunID parses the string form of a RunID. Errors wrap [ErrInvalid].
func ParseRunID(s string) (RunID, error) {
	id, err := store.ParseRunID(s)
	if err != nil {
		return RunID{}, fmt.Errorf("scheduler: run ID %.64q is not a version 7 UUID: %w", s, ErrInvalid)
	}
	return RunID(id), nil
}

func runIDs(list []store.RunID) []RunID {
	var ids []RunID
	for _, id := range list {
		ids = append(ids, RunID(id))
	}
	return ids
}

// IsZero reports whether id is the zero RunID, which no run has.
func (id RunID) IsZero() bool { return id == RunID{} }

// Time returns the time in the ID, to the millisecond. That is normally when the ID
// was created. A schedule's run has its tick's time, and a step has its workflow's.
func (id RunID) Time() time.Time { return store.RunID(id).Time() }

// Compare orders IDs bytewise, and therefore by time.
func (id RunID) Compare(other RunID) int { return store.RunID(id).Compare(store.RunID(other)) }

// String returns the 36-character UUID form.
func (id RunID) String() string { return store.RunID(id).String() }

// MarshalText implements [encoding.TextMarshaler].
func (id RunID) MarshalText() ([]byte, error) { return store.RunID(id).MarshalText() }

// UnmarshalText implements [encoding.TextUnmarshaler]. Unlike [ParseRunID], it accepts
// the zero RunID, so that an unset field of an input or result can be decoded.
func (id *RunID) UnmarshalText(text []byte) (err error) {
	if *id = (RunID{}); string(text) == id.String() {
		return nil
	}
	*id, err = ParseRunID(string(text))
	return err
}

// A Run is a snapshot of one invocation of a task, which may take several attempts.
type Run struct {
	ID       RunID         `json:"id"`
	Task     string        `json:"task"`
	Queue    string        `json:"queue,omitzero"`
	Tenant   string        `json:"tenant,omitzero"`
	Key      string        `json:"key,omitzero"` // see [Key]
	Priority PriorityClass `json:"priority"`
	State    RunState      `json:"state"`

	// Options holds the run options that differ from the built-in defaults, by their
	// names in the HTTP API: {"timeout": "30s", "cost": 5, "at_most_once": true}. In
	// Go, the numbers are float64. Options with their own field, such as Queue, are
	// omitted.
	Options map[string]any `json:"options,omitempty"`

	Due      time.Time `json:"due,omitzero"` // estimated for delays and retries; zero while waiting for steps or an earlier scheduled run
	Created  time.Time `json:"created,omitzero"`
	Started  time.Time `json:"started,omitzero"`  // of the current attempt if its worker responds, otherwise of the last reported one
	Finished time.Time `json:"finished,omitzero"` // zero until the state is final; by the worker's clock if its result arrived late

	// Worker names the node or remote worker of the current or last attempt. For
	// attempts before format level 2, it is empty once that process has exited.
	Worker string `json:"worker,omitzero"`

	Attempt    int    `json:"attempt,omitzero"`    // times assigned to a worker
	Fence      uint64 `json:"fence,omitzero"`      // latest fencing token; see [Execution.Fence]
	Failures   int    `json:"failures,omitzero"`   // handler errors since a step of the run last finished
	Crashes    int    `json:"crashes,omitzero"`    // attempts that lost their worker
	Interrupts int    `json:"interrupts,omitzero"` // attempts stopped by shutdown, or lost while waiting, since the last checkpoint
	Snoozes    int    `json:"snoozes,omitzero"`

	// FailedAttempts counts the attempts that failed or lost their worker. Unlike
	// Failures, it is never reset. Attempts before format level 2 are not counted.
	FailedAttempts int `json:"failed_attempts,omitzero"`

	// SiteAttempt is the latest attempt at the site that holds the run, once one has failed.
	// Error is then the start of the last error. For a workflow, both describe the step that
	// it waits for. They come from the site's latest [SiteStatus], and filters ignore them.
	SiteAttempt int `json:"site_attempt,omitzero"`

	// Progress and Note are the running handler's last [Execution.Progress] report.
	Progress float64 `json:"progress,omitzero"`
	Note     string  `json:"note,omitzero"`

	Schedule string    `json:"schedule,omitzero"` // the schedule that created the run, if any
	Nominal  time.Time `json:"nominal,omitzero"`  // tick time in the trigger's zone; zero for manual runs

	// FailedInARow is set when a scheduled run fails or succeeds. It counts the
	// schedule's consecutive failures up to that point, including this run if it failed.
	FailedInARow int `json:"failed_in_a_row,omitzero"`

	// For a step, Parent is its workflow, Step its name and Needs its dependencies. A run from
	// [Task.Start] has only Parent, the workflow that started it.
	Parent     RunID   `json:"parent,omitzero"`
	Step       string  `json:"step,omitzero"`
	StepNumber int     `json:"step_number,omitzero"` // declaration order in the parent, starting at 1
	Needs      []RunID `json:"needs,omitempty"`
	Signal     string  `json:"signal,omitzero"` // name of the signal that the step receives
	Steps      int     `json:"steps,omitzero"`  // number of steps the run has declared

	// Undo and Finally mark cleanup steps; see the options with the same names.
	Undo    bool `json:"undo,omitzero"`
	Finally bool `json:"finally,omitzero"`

	// Broadcast is set if the run is a [Broadcast]. Its shards are its steps.
	Broadcast BroadcastPolicy `json:"broadcast,omitzero"`

	// UndoWithParent reports whether the step has the option of that name.
	UndoWithParent bool `json:"undo_with_parent,omitzero"`

	// FailedCleanup lists up to 1,000 Undo and Finally steps, of the run or its
	// descendants, that failed and have not succeeded since.
	FailedCleanup []FailedCleanup `json:"failed_cleanup,omitempty"`

	// Published is the value that the handler last passed to [Publish]. It is
	// read-only.
	Published json.RawMessage `json:"published,omitempty"`

	// StepKind is "inline", "signal", "update", "reply" or "timer" for those steps,
	// "marker" for one that records the outcome of a wait or a [Version], and empty otherwise.
	StepKind string `json:"step_kind,omitzero"`

	// Update is the name of the [Update] that the step receives or replies to. If a
	// reply is Rejected, its Result is an object with the error's "message" and, if it
	// has typed errors, "error_payloads".
	Update   string `json:"update,omitzero"`
	Rejected bool   `json:"rejected,omitzero"`

	UnreadSignals []UnreadSignal `json:"unread_signals,omitempty"`

	// SignalKind is "approval" if the step receives an [Approval] or a similar struct, and
	// "data" for another signal. It is empty if an earlier release declared the step.
	SignalKind  string `json:"signal_kind,omitzero"`
	ContinuedAs RunID  `json:"continued_as,omitzero"` // see [Task.ContinueAsNew]

	DebounceKey    string `json:"debounce_key,omitzero"`    // see [Debounce]
	DebouncedCalls int    `json:"debounced_calls,omitzero"` // calls merged into the run, including the first
	OutcomeUnknown bool   `json:"outcome_unknown,omitzero"` // an at-most-once run ended without an answer from its handler

	// Resolution is set if the run succeeded through [Scheduler.Resolve].
	Resolution *Resolution `json:"resolution,omitempty"`

	// LateResults holds the last ten results that arrived too late to take effect.
	LateResults []LateResult `json:"late_results,omitempty"`

	UniqueKey string            `json:"unique_key,omitzero"`
	Meta      map[string]string `json:"meta,omitempty"`
	Input     json.RawMessage   `json:"input,omitempty"`   // read-only
	Result    json.RawMessage   `json:"result,omitempty"`  // read-only
	Error     string            `json:"error,omitzero"`    // last attempt's error, or why the run finished
	Panicked  bool              `json:"panicked,omitzero"` // Error is a panic with its stack
	Attempts  []Attempt         `json:"attempts,omitempty"`

	// ErrorTypes names the [ErrorType] errors that Error stands for. ErrorPayloads is a
	// read-only JSON object with their payloads by name, encoded like Result.
	ErrorTypes    []string        `json:"error_types,omitempty"`
	ErrorPayloads json.RawMessage `json:"error_payloads,omitempty"`

	// PausedUntil is set while the run is paused by [PauseOnFailure]. It is the time at
	// which the cleanup starts, unless the run is retried, canceled or Paused.
	PausedUntil time.Time `json:"paused_until,omitzero"`

	Paused   bool `json:"paused,omitzero"`    // see [Scheduler.PauseRun]
	Undone   bool `json:"undone,omitzero"`    // steps were compensated, so it cannot resume; see [Scheduler.RunAgain]
	TimedOut bool `json:"timed_out,omitzero"` // exceeded its [TotalTimeout]
	Canceled bool `json:"canceled,omitzero"`  // cancellation was requested; cleanup may still be running
}

// Cause returns a fingerprint for grouping similar failures of a task. It ignores
// numbers, names and addresses in the error, and is empty unless the run failed or
// is retrying. See [RunFilter] and [Scheduler.Count].
func (r *Run) Cause() string {
	if r.Canceled || r.SiteAttempt > 0 || r.State.Final() && r.State != Failed {
		return ""
	}
	return store.CauseOf(r.Task, r.Error).String()
}

// WithOnFailed sets a hook that is called when a run fails permanently. This
// includes lost workers, which middleware cannot observe, but not canceled or
// expired runs. To alert once per outage of a schedule, check r.FailedInARow and
// use [WithOnRecovered].
//
// The hook runs on the leader, so set it on every node. Delivery is best effort: a
// crash or leader change can repeat or drop a call. [Scheduler.Runs] is the
// authoritative record. If the option is repeated, only the last hook is called, with a warning.
//
// All hooks are called in order on one goroutine and never block the scheduler. Up
// to 1,000 calls are buffered; the rest are dropped and counted in the log. Panics
// are logged. A hook may call the scheduler, although [Current] is nil, but must
// not wait for [Scheduler.Shutdown]. At the shutdown deadline, ctx is canceled with
// [ErrShutdown], and remaining calls are abandoned one second later.
func WithOnFailed(f func(ctx context.Context, r Run)) Option {
	return optionFunc(func(c *schedulerConfig) {
		if f == nil {
			c.addError(fmt.Errorf("WithOnFailed: nil function: %w", ErrInvalid))
		}
		c.noteReplaced("WithOnFailed", c.Failed != nil)
		c.Failed = func(ctx context.Context, r *store.Run, wall, elapsed int64) {
			f(ctx, withOptions(publicRun(r, wall, elapsed), r))
		}
	})
}

// WithOnRecovered sets a hook that is called with a schedule's first successful run
// after permanent failures; r.FailedInARow counts them. See [WithOnFailed] for
// delivery guarantees.
func WithOnRecovered(f func(ctx context.Context, r Run)) Option {
	return optionFunc(func(c *schedulerConfig) {
		if f == nil {
			c.addError(fmt.Errorf("WithOnRecovered: nil function: %w", ErrInvalid))
		}
		c.noteReplaced("WithOnRecovered", c.Recovered != nil)
		c.Recovered = func(ctx context.Context, r *store.Run, wall, elapsed int64) {
			f(ctx, withOptions(publicRun(r, wall, elapsed), r))
		}
	})
}

// An Attempt records an unsuccessful attempt. A run retains its last ten.
type Attempt struct {
	Number   int       `json:"number"`
	Worker   string    `json:"worker,omitzero"` // empty for attempts before format level 2
	Fence    uint64    `json:"fence,omitzero"`
	Started  time.Time `json:"started,omitzero"`
	Finished time.Time `json:"finished,omitzero"`
	Outcome  string    `json:"outcome,omitzero"` // failed, permanent, retry_after, unreadable, misfit, interrupted, crashed
	Error    string    `json:"error,omitzero"`
}

func publicRun(r *store.Run, wall, elapsed int64) Run {
	v := Run{
		ID: RunID(r.ID), Task: r.Spec.Task, Queue: r.Spec.Queue, Tenant: r.Spec.Tenant, Priority: PriorityClass(r.Spec.Priority),
		State: RunState(r.Phase(wall, elapsed)), Due: timeOnClock(r.Clock, r.Due, wall, elapsed), Created: timeFromNanos(r.Created),
		Started: timeFromNanos(r.Started), Finished: timeFromNanos(r.Finished),
		Attempt: int(r.Attempt), Fence: r.Fence, Failures: int(r.Failures), Crashes: int(r.Crashes),
		Interrupts: int(r.Interrupts), Snoozes: int(r.Snoozes), Input: trailer.Strip(r.Input), Key: r.Key, Worker: r.Worker,
	}

	if r.InputLost() {
		v.Input, v.Error = nil, store.PayloadLostReason
	}
	v.Broadcast = BroadcastPolicy(runspec.BroadcastPolicy(r.Spec))
	if r.Step != nil {
		v.Parent, v.Step, v.StepNumber, v.Needs = RunID(r.Step.Parent), r.Step.Name, int(r.Step.Number), runIDs(r.Step.Needs)
		v.Undo, v.Finally = r.Step.When == store.StepUndo, r.Step.When == store.StepFinally
		v.UndoWithParent = r.Step.UndoWithParent
		v.StepKind = stepKind(r)
		switch reply := r.Step.Reply(); {
		case reply != nil:
			v.Update, v.Rejected = reply.Update, reply.Rejected
		case r.Step.IsUpdateWait():
			v.Update = r.Spec.Task
		case r.IsSignalWait():
			v.Signal = r.Spec.Task
			if r.Step.More != nil {
				v.SignalKind = r.Step.More.SignalKind.String()
			}
		}
	}
	if steps := r.Steps(); steps != nil {
		v.Steps = int(steps.Added)
		v.FailedCleanup = failedCleanupOf(steps)
		if steps.Published != nil {
			v.Published = steps.Published.Value
		}
	}
	if r.Due == store.Never && (r.Step != nil || r.Steps() != nil || r.More != nil && r.More.Schedule != "") {
		v.Due = time.Time{}
	}

	// Most runs have no optional fields.
	m := r.More
	if m == nil {
		return v
	}
	if m.StartedBy != nil {
		v.Parent = RunID(*m.StartedBy)
	}
	if v.Schedule = m.Schedule; m.Nominal != 0 {
		v.Nominal = timeFromNanos(m.Nominal).In(loadZoneOrUTC(r.Spec.Zone))
	}
	v.TimedOut, v.FailedInARow, v.FailedAttempts = m.TimedOut, int(m.Failing), int(m.FailedAttempts)
	v.Undone = m.Steps != nil && m.Steps.Undone
	v.Paused = m.Steps != nil && m.Steps.Paused && !r.State.Final()
	if r.FailurePause() != nil {
		v.PausedUntil = timeOnClock(store.Elapsed, r.CleanupDue(), wall, elapsed)
	}
	v.Canceled = r.State == store.Canceled || m.Steps != nil && m.Steps.Ending == store.Canceled
	if r.Step != nil && r.Step.Kind == store.StepSleep && !r.State.Final() && m.ExpireAt != 0 {
		v.Due = timeOnClock(store.Elapsed, m.ExpireAt, wall, elapsed)
	}
	v.UniqueKey, v.Result, v.Error, v.Panicked = m.Unique, trailer.Strip(m.Result), cmp.Or(m.Error, v.Error), m.Panicked
	if m.Typed != nil {
		v.ErrorTypes, v.ErrorPayloads = slices.Clone(m.Typed.Names), m.Typed.Payloads
	}
	v.Meta = metaMap(m.Meta)
	v.OutcomeUnknown, v.Resolution = r.OutcomeUnknown(), resolutionOf(r)
	if d := m.Debounce; d != nil {
		if v.DebounceKey, v.DebouncedCalls = d.Key, int(d.Calls); !d.Behind.IsZero() {
			v.Due = time.Time{}
		}
	}
	v.UnreadSignals, v.ContinuedAs = unreadSignals(r), RunID(r.Waits().ContinuedAs)
	if r.State == store.Failed && r.Step != nil && r.Step.Kind == store.StepValue {
		v.Result = nil // holds the error's record for replay
	}
	for _, a := range m.Attempts {
		for _, lost := range m.Lost {
			if lost.Fence == a.Fence && lost.Error != "" {
				a.Outcome, a.Error = store.OutcomeCrashed, lost.Error
			}
		}
		v.Attempts = append(v.Attempts, publicAttempt(&a))
	}
	v.LateResults = lateResultsOf(m)
	return v
}

func publicAttempt(a *store.Attempt) Attempt {
	return Attempt{
		Number: int(a.Number), Fence: a.Fence, Started: timeFromNanos(a.Started), Finished: timeFromNanos(a.Finished),
		Outcome: a.Outcome.String(), Error: a.Error, Worker: a.Worker,
	}
}

// withOptions fills v.Options from the stored run r. It is separate from [publicRun] so
// that executing a run and reading its result do not pay for building the map.
func withOptions(v Run, r *store.Run) Run {
	if v.StepKind == "" { // inline, signal and timer steps do not run a task
		v.Options = runspec.Describe(r.Spec)
	}
	return v
}

func (r *Run) mergeProgress(h worker.Running) {
	r.Progress, r.Note = h.Progress, h.Note
	if !h.Since.IsZero() {
		r.Started = h.Since.UTC()
	}
}

func metaMap(pairs []store.Pair) map[string]string {
	if len(pairs) == 0 {
		return nil
	}
	meta := make(map[string]string, len(pairs))
	for _, p := range pairs {
		meta[p.Key] = p.Value
	}
	return meta
}

// timeOnClock converts a stored timestamp, at, to a time.Time. The timestamp is on
// clock c, which is either the wall clock or the monotonic clock. Parameters wall and
// elapsed are the current readings of those clocks. All values are in nanoseconds.
func timeOnClock(c store.Clock, at, wall, elapsed int64) time.Time {
	if c == store.Elapsed {
		at += min(wall-elapsed, math.MaxInt64-at) // saturate for unbounded delays
	}
	return timeFromNanos(at)
}

func timeFromNanos(ns int64) time.Time {
	if ns == 0 {
		return time.Time{}
	}
	return time.Unix(0, ns).UTC()
}

// A Codec transforms payloads, typically to encrypt them; see [WithCodec]. It must
// be safe for concurrent use and must not modify its input bytes.
//
// r describes the owning run: its task, queue, tenant, [Meta], unique key and, for
// a step, parent and name. r.ID is zero when encoding the input of a run that has
// no ID yet. Payloads move between runs, as when one step's result becomes
// another's input, so embed the key ID in the output rather than deriving it from r
// in Decode.
//
// An Encode error fails the call or, for a result, the attempt. A Decode error
// fails the attempt. Failed attempts are retried, repeating their work, unless the
// error is [Permanent].
type Codec interface {
	Encode(ctx context.Context, r Run, plain []byte) ([]byte, error)
	Decode(ctx context.Context, r Run, data []byte) ([]byte, error)
}

// WithCodec encodes inputs, results, checkpoints, published state, signals, updates and the
// payloads of typed errors before they are stored or sent. Handlers and [Future.Wait] see
// decoded values.
// Storage, backups, queries and the console see the encoded form, a JSON string,
// which [Run.Plain] decodes and [WithMaxPayload] limits.
//
// All nodes, remote workers, clients and outboxes of an application need the same
// codec. Data written before the codec was added remains readable. If the option is repeated,
// only the last codec applies, with a warning.
//
// The codec does not cover names, tenants, keys, [Meta], error messages, progress notes,
// logs, trace baggage, schedule inputs, documents in package records, or signals and
// updates sent from the console.
func WithCodec(c Codec) Option {
	return optionFunc(func(cfg *schedulerConfig) {
		if c == nil {
			cfg.addError(fmt.Errorf("codec is nil: %w", ErrInvalid))
			return
		}
		cfg.noteReplaced("WithCodec", cfg.codec != nil && !sameCodec(cfg.codec, c))
		cfg.codec, cfg.Codec = c, payloadCodecAdapter{c}
	})
}

type payloadCodecAdapter struct{ Codec }

func (c payloadCodecAdapter) Encode(ctx context.Context, r *store.Run, plain []byte) ([]byte, error) {
	return c.Codec.Encode(ctx, codecView(r), plain)
}

func (c payloadCodecAdapter) Decode(ctx context.Context, r *store.Run, data []byte) ([]byte, error) {
	return c.Codec.Decode(ctx, codecView(r), data)
}

func codecView(r *store.Run) Run {
	v := publicRun(r, 0, 0)
	return Run{
		ID: v.ID, Task: v.Task, Queue: v.Queue, Tenant: v.Tenant, Meta: v.Meta, UniqueKey: v.UniqueKey,
		Schedule: v.Schedule, Parent: v.Parent, Step: v.Step,
	}
}

// Codec returns the codec set by [WithCodec], or nil.
func (s *Scheduler) Codec() Codec {
	if s == nil {
		return nil
	}
	return componentsOf(s).cfg.codec
}

// Plain returns r with its input, results, published state and error payloads decoded by
// the client's [Codec], if it has one.
func (r Run) Plain(ctx context.Context, c Client) (Run, error) {
	if c == nil {
		return r, fmt.Errorf("scheduler: decode run %v: %w", r.ID, errNoClient)
	}
	input, err := worker.Open(ctx, c.Codec(), r, r.Input)
	if err != nil {
		return r, fmt.Errorf("scheduler: decode input of run %v: %w", r.ID, err)
	}
	published, err := worker.Open(ctx, c.Codec(), r, r.Published)
	if err != nil {
		return r, fmt.Errorf("scheduler: decode the value that run %v passed to Publish: %w", r.ID, err)
	}
	if r.ErrorPayloads, err = r.plainErrorPayloads(ctx, c); err != nil {
		return r, err
	}
	if r.LateResults, err = r.plainLateResults(ctx, c); err != nil {
		return r, err
	}
	r.Input, r.Published = trailer.Strip(input), published
	return r.withDecodedResult(ctx, c)
}

func (r Run) withDecodedResult(ctx context.Context, c Client) (Run, error) {
	result, err := worker.Open(ctx, c.Codec(), r, r.Result)
	if err != nil {
		return r, fmt.Errorf("scheduler: decode result of run %v: %w", r.ID, err)
	}
	r.Result = trailer.Strip(result)
	return r, nil
}

// A LateResult is what a remote worker reported after the run or its workflow had gone on
// without it. It is kept for a run that is [AtMostOnce] or has one attempt, and raises the
// health problem "late_result". Pass it to [Scheduler.Resolve], or undo the work.
//
// Outcome may also be "succeeded", or "canceled" if the handler returned the result after its
// lease had ended, so that the work may be incomplete. Number is 0 if it is no longer known.
type LateResult struct {
	Attempt

	Result json.RawMessage `json:"result,omitempty"` // read-only; encoded like [Run].Result
}

func lateResultsOf(m *store.RunMore) (list []LateResult) {
	for _, kept := range m.Kept {
		list = append(list, LateResult{publicAttempt(&kept.Attempt), trailer.Strip(kept.Result)})
	}
	return list
}

func (r *Run) plainLateResults(ctx context.Context, c Client) ([]LateResult, error) {
	list := slices.Clone(r.LateResults)
	for i := range list {
		result, err := worker.Open(ctx, c.Codec(), *r, list[i].Result)
		if err != nil {
			return r.LateResults, fmt.Errorf("scheduler: decode late result of run %v: %w", r.ID, err)
		}
		list[i].Result = trailer.Strip(result)
	}
	return list, nil
}
