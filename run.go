package scheduler

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// RunState is where a run is in its life.
type RunState uint8

// The run states. From Succeeded to Skipped they are final.
const (
	Scheduled RunState = iota // due later
	Ready                     // due, waits for a worker
	Assigned                  // a worker has it and waits for its due time
	Running                   // a worker has it and it is due
	Succeeded
	Failed
	Canceled
	Expired
	Skipped // a step that needs one which has not succeeded
	Blocked // a step that waits for others, or for a signal
)

// Final reports whether a run in this state has ended.
func (s RunState) Final() bool { return store.RunState(s).Final() }

// String returns the state's word, such as "running".
func (s RunState) String() string { return store.RunState(s).String() }

// MarshalText implements [encoding.TextMarshaler].
func (s RunState) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (s *RunState) UnmarshalText(text []byte) error { return parseWord(s, Blocked, "run state", text) }

// parseWord sets v to the value whose word the text is. The values go from 0 to last.
func parseWord[T interface {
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
	return fmt.Errorf("%s %.64q is none of %s: %w", what, text, strings.Join(words, ", "), ErrInvalid)
}

// A RunID identifies a run for ever. It is a UUID of version 7, so IDs sort by the time at which their runs were asked
// for; for runs of a schedule, the nominal time.
type RunID [16]byte

// NewRunID makes an ID for [WithID], of the present time. The IDs of one process
// need not ascend within a millisecond.
func NewRunID() RunID {
	return RunID(store.NewRunID(time.Now(), store.Entropy(uint16(rand.Uint32()), rand.Uint64())))
}

// ParseRunID reads the text form of a run's ID. Errors: [ErrInvalid].
func ParseRunID(s string) (RunID, error) {
	id, err := store.ParseRunID(s)
	if err != nil {
		return RunID{}, fmt.Errorf("scheduler: run ID %.64q is not a UUID of version 7: %w", s, ErrInvalid)
	}
	return RunID(id), nil
}

// runIDs converts a list.
func runIDs(list []store.RunID) []RunID {
	var ids []RunID
	for _, id := range list {
		ids = append(ids, RunID(id))
	}
	return ids
}

// IsZero reports whether id is the zero RunID, which no run has.
func (id RunID) IsZero() bool { return id == RunID{} }

// Time returns the time in the ID, to the millisecond.
func (id RunID) Time() time.Time { return store.RunID(id).Time() }

// Compare orders IDs by their bytes, which is by time first.
func (id RunID) Compare(other RunID) int { return store.RunID(id).Compare(store.RunID(other)) }

// String returns the text form, of 36 characters.
func (id RunID) String() string { return store.RunID(id).String() }

// MarshalText implements [encoding.TextMarshaler].
func (id RunID) MarshalText() ([]byte, error) { return store.RunID(id).MarshalText() }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (id *RunID) UnmarshalText(text []byte) (err error) {
	*id, err = ParseRunID(string(text))
	return err
}

// A Run is one execution of a task, as it was when it was read.
type Run struct {
	ID       RunID         `json:"id"`
	Task     string        `json:"task"`
	Queue    string        `json:"queue,omitzero"`
	Tenant   string        `json:"tenant,omitzero"`
	Key      string        `json:"key,omitzero"` // what it is about, see [Key]
	Priority PriorityClass `json:"priority"`
	State    RunState      `json:"state"`

	Due      time.Time `json:"due,omitzero"` // by the present offset between the clocks, for delays and retries; zero while it waits for its turn in its schedule, or for steps
	Created  time.Time `json:"created,omitzero"`
	Started  time.Time `json:"started,omitzero"`  // of the present attempt, if it runs and its worker answers, else of the last one that reported; zero if none has
	Finished time.Time `json:"finished,omitzero"` // zero until the state is final

	// Worker is who has the run, or has had it last: a node, or a worker elsewhere. It is "" once that process has gone.
	Worker string `json:"worker,omitzero"`

	Attempt    int    `json:"attempt,omitzero"`    // leases granted so far
	Fence      uint64 `json:"fence,omitzero"`      // of the current or last lease
	Failures   int    `json:"failures,omitzero"`   // handler errors since a step of the run last finished
	Crashes    int    `json:"crashes,omitzero"`    // lost leases
	Interrupts int    `json:"interrupts,omitzero"` // attempts stopped by deploys, or lost with their process while the handler waited; since the last checkpoint
	Snoozes    int    `json:"snoozes,omitzero"`

	// Progress, from 0 to 1, and Note are what the handler last said by [Execution.Progress], while it runs.
	Progress float64 `json:"progress,omitzero"`
	Note     string  `json:"note,omitzero"`

	Schedule string    `json:"schedule,omitzero"` // the schedule that made it, if one did
	Nominal  time.Time `json:"nominal,omitzero"`  // the tick's nominal time, in the trigger's zone; zero if the run was started by hand

	// FailedInARow is of a run of a schedule that has failed or succeeded: how many runs of the schedule have failed for good, one after
	// another. If the run has failed itself, it is one of them.
	FailedInARow int `json:"failed_in_a_row,omitzero"`

	// Parent, Step and Needs are of a run that is a step: whose, its name there, and what has to succeed before it.
	Parent     RunID   `json:"parent,omitzero"`
	Step       string  `json:"step,omitzero"`
	StepNumber int     `json:"step_number,omitzero"` // its run has asked for it as the nth, from 1
	Needs      []RunID `json:"needs,omitempty"`
	Signal     string  `json:"signal,omitzero"` // the message that the step waits for, or has got
	Steps      int     `json:"steps,omitzero"`  // how many steps the run has asked for itself

	// Undo and Finally say that the run is a step which runs at the end of its parent, see the options of these names.
	Undo    bool `json:"undo,omitzero"`
	Finally bool `json:"finally,omitzero"`

	// UndoWithParent reports whether the step has the option of that name.
	UndoWithParent bool `json:"undo_with_parent,omitzero"`

	// FailedCleanup lists up to 1,000 Undo and Finally steps, of the run or its
	// descendants, that failed and have not succeeded since.
	FailedCleanup []FailedCleanup `json:"failed_cleanup,omitempty"`

	// Published is the value that the handler last passed to [Publish]. It is
	// read-only.
	Published json.RawMessage `json:"published,omitempty"`

	UniqueKey string            `json:"unique_key,omitzero"`
	Meta      map[string]string `json:"meta,omitempty"`
	Input     json.RawMessage   `json:"input,omitempty"`   // read-only
	Result    json.RawMessage   `json:"result,omitempty"`  // read-only
	Error     string            `json:"error,omitzero"`    // of the last failed attempt, or why the run ended
	Panicked  bool              `json:"panicked,omitzero"` // Error is a panic with its stack
	Attempts  []Attempt         `json:"attempts,omitempty"`

	Paused   bool `json:"paused,omitzero"`    // see [Scheduler.PauseRun]
	Undone   bool `json:"undone,omitzero"`    // steps of it were undone, so that it cannot go on: see [Scheduler.RunAgain]
	TimedOut bool `json:"timed_out,omitzero"` // its [TotalTimeout] has ended it
	Canceled bool `json:"canceled,omitzero"`  // somebody has canceled it; also while its steps are undone
}

// Cause returns what the run has in common with others that fail alike: the same for the same failure of the same task, whatever
// numbers, names and addresses its error has. It is "" for a run that has not failed, and is not tried again.
// See [RunFilter] and [Scheduler.Count].
func (r *Run) Cause() string {
	if r.Canceled || r.State.Final() && r.State != Failed {
		return ""
	}
	return store.CauseOf(r.Task, r.Error).String()
}

// WithOnFailed sets a function that is called with each run that has failed for good, for example to alert somebody. That
// includes runs whose worker was lost, which no handler and no [WithMiddleware] sees. It does not include those that were
// canceled or have expired. Default: none.
//
// A schedule that fails each minute has sixty such runs an hour. r.FailedInARow tells the first one from those that follow it, and
// [WithOnRecovered] says when it is over.
//
// In a cluster the leader calls its own, so give it to all nodes. If the leader changes or a process dies at that moment, the
// function may be called twice for a run, or not at all: [Scheduler.Runs] has all runs that have failed.
//
// The function is called for one run at a time and in order, on the goroutine that also calls the function of [WithOnMissed].
// Nothing else waits while it blocks: up to a thousand runs and ticks are kept for it, further ones are left out, and the log
// says how many. A panic is logged, and the next run follows. The function may call the scheduler, by the
// variable that has the result of [New]: [Current] is nil here. It must not wait for
// [Scheduler.Shutdown]. That waits for the function as it does for handlers: when the time for the shutdown is over, ctx ends
// with [ErrShutdown], and a second later the rest is given up.
func WithOnFailed(f func(ctx context.Context, r Run)) Option {
	return option(func(c *config) {
		if f == nil {
			c.fault(fmt.Errorf("function for failed runs is nil: %w", ErrInvalid))
		}
		c.Failed = func(ctx context.Context, r *store.Run, wall, elapsed int64) { f(ctx, view(r, wall, elapsed)) }
	})
}

// WithOnRecovered sets a function that is called when a schedule works again: with the first of its runs that succeeds after others have
// failed for good. r.FailedInARow is how many have. Default: none.
//
// The function is called in the same way as the one of [WithOnFailed].
func WithOnRecovered(f func(ctx context.Context, r Run)) Option {
	return option(func(c *config) {
		if f == nil {
			c.fault(fmt.Errorf("function for schedules that work again is nil: %w", ErrInvalid))
		}
		c.Recovered = func(ctx context.Context, r *store.Run, wall, elapsed int64) { f(ctx, view(r, wall, elapsed)) }
	})
}

// An Attempt is a try that did not succeed. The last ten are kept.
type Attempt struct {
	Number   int       `json:"number"`
	Fence    uint64    `json:"fence,omitzero"`
	Started  time.Time `json:"started,omitzero"`
	Finished time.Time `json:"finished,omitzero"`
	Outcome  string    `json:"outcome,omitzero"` // failed, permanent, retry_after, unreadable, misfit, interrupted, crashed
	Error    string    `json:"error,omitzero"`
}

// view returns the public form of a record. wall and elapsed are the present
// clocks.
func view(r *store.Run, wall, elapsed int64) Run {
	v := Run{
		ID: RunID(r.ID), Task: r.Spec.Task, Queue: r.Spec.Queue, Tenant: r.Spec.Tenant, Priority: PriorityClass(r.Spec.Priority),
		State: RunState(r.Phase(wall, elapsed)), Due: instantOn(r.Clock, r.Due, wall, elapsed), Created: instant(r.Created),
		Started: instant(r.Started), Finished: instant(r.Finished),
		Attempt: int(r.Attempt), Fence: r.Fence, Failures: int(r.Failures), Crashes: int(r.Crashes),
		Interrupts: int(r.Interrupts), Snoozes: int(r.Snoozes), Input: r.Input, Key: r.Key,
	}

	if r.Step != nil {
		v.Parent, v.Step, v.StepNumber, v.Needs = RunID(r.Step.Parent), r.Step.Name, int(r.Step.Number), runIDs(r.Step.Needs)
		v.Undo, v.Finally = r.Step.When == store.StepUndo, r.Step.When == store.StepFinally
		v.UndoWithParent = r.Step.UndoWithParent
		if r.Step.Kind == store.StepSignal {
			v.Signal = r.Spec.Task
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

	// Most runs have none of what follows.
	m := r.More
	if m == nil {
		return v
	}
	if v.Schedule = m.Schedule; m.Nominal != 0 {
		v.Nominal = instant(m.Nominal).In(zoneNamed(r.Spec.Zone))
	}
	v.TimedOut, v.FailedInARow = m.TimedOut, int(m.Failing)
	v.Undone = m.Steps != nil && m.Steps.Undone
	v.Paused = m.Steps != nil && m.Steps.Paused && !r.State.Final()
	v.Canceled = r.State == store.Canceled || m.Steps != nil && m.Steps.Ending == store.Canceled
	if r.Step != nil && r.Step.Kind == store.StepSleep && !r.State.Final() && m.ExpireAt != 0 {
		v.Due = instantOn(store.Elapsed, m.ExpireAt, wall, elapsed)
	}
	v.UniqueKey, v.Result, v.Error, v.Panicked = m.Unique, m.Result, m.Error, m.Panicked
	v.Meta = metaOf(m.Meta)
	for _, a := range m.Attempts {
		v.Attempts = append(v.Attempts, Attempt{
			Number: int(a.Number), Fence: a.Fence, Started: instant(a.Started), Finished: instant(a.Finished),
			Outcome: a.Outcome.String(), Error: a.Error,
		})
	}
	return v
}

// hear adds what the worker says of the run's present attempt; nothing if it does not answer.
func (r *Run) hear(h worker.Running) {
	r.Progress, r.Note = h.Progress, h.Note
	if !h.Since.IsZero() {
		r.Started = h.Since.UTC()
	}
}

func metaOf(pairs []store.Pair) map[string]string {
	if len(pairs) == 0 {
		return nil
	}
	meta := make(map[string]string, len(pairs))
	for _, p := range pairs {
		meta[p.Key] = p.Value
	}
	return meta
}

// instantOn turns a time on one of the two clocks into one for people. A delay counts on a clock that nobody can read: its end is shown by
// the present offset between the clocks.
func instantOn(c store.Clock, at, wall, elapsed int64) time.Time {
	if c == store.Elapsed {
		at += min(wall-elapsed, math.MaxInt64-at) // a delay may have no end
	}
	return instant(at)
}

// instant turns stored nanoseconds into a time; 0 is the zero time.
func instant(ns int64) time.Time {
	if ns == 0 {
		return time.Time{}
	}
	return time.Unix(0, ns).UTC()
}

// A Codec turns JSON into bytes that only its owner reads, and back; see [WithCodec]. It is called concurrently.
//
// r is the run to which the data belongs. It has the task, the queue, the tenant, [Meta] and the unique key; for a step also its parent and its
// name. It has the ID too, unless Encode gets the input of a run that has none yet.
//
// Data may move on: the result of a step can become the input of another one, or the result of its run. So let Encode write into the bytes which
// key it has used, and let Decode read that there. Neither may change the bytes that it is given: several runs may share them.
//
// An error of Encode fails the call or, if it was for a result, the attempt. An error of Decode fails the attempt. A failed attempt is tried
// again, which repeats its work. For what no retry can mend, such as a key that is gone, return a [Permanent] error: then the run fails for good.
type Codec interface {
	Encode(ctx context.Context, r Run, plain []byte) ([]byte, error)
	Decode(ctx context.Context, r Run, data []byte) ([]byte, error)
}

// WithCodec has inputs, results, checkpoints, published state and signals encoded before they leave the process, for example to encrypt them. Handlers and
// [Future.Wait] get them decoded. The log, the history, backups, the console and all queries have the encoded form, a JSON string; [Run.Plain]
// decodes a run. [WithMaxPayload] counts that form.
//
// All processes of an application need the same codec, remote workers and clients too, and so does package outbox. What was written before there
// was one stays readable.
//
// These are not encoded: names, tenants, keys, [Meta], errors, notes of progress and logs; the inputs of schedules, which are a part of their
// definitions; the documents of package records; and what people answer in the console.
func WithCodec(c Codec) Option {
	return option(func(cfg *config) {
		if c == nil {
			cfg.fault(fmt.Errorf("codec is nil: %w", ErrInvalid))
			return
		}
		cfg.codec, cfg.Codec = c, coder{c}
	})
}

// coder is a Codec for those who know runs by their records.
type coder struct{ Codec }

func (c coder) Encode(ctx context.Context, r *store.Run, plain []byte) ([]byte, error) {
	return c.Codec.Encode(ctx, owner(r), plain)
}

func (c coder) Decode(ctx context.Context, r *store.Run, data []byte) ([]byte, error) {
	return c.Codec.Decode(ctx, owner(r), data)
}

// owner returns what a codec is told of a run.
func owner(r *store.Run) Run {
	v := view(r, 0, 0)
	return Run{
		ID: v.ID, Task: v.Task, Queue: v.Queue, Tenant: v.Tenant, Meta: v.Meta, UniqueKey: v.UniqueKey,
		Schedule: v.Schedule, Parent: v.Parent, Step: v.Step,
	}
}

// Codec returns that of [WithCodec], nil without one.
func (s *Scheduler) Codec() Codec {
	if s == nil {
		return nil
	}
	return in(s).cfg.codec
}

// Plain returns a run of [Scheduler.Get] or [Scheduler.Runs] with its input, result and published state decoded by the codec of a client. Without a codec
// nothing changes. Its errors are those of the codec.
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
		return r, fmt.Errorf("scheduler: decode published state of run %v: %w", r.ID, err)
	}
	r.Input, r.Published = input, published
	return r.readable(ctx, c)
}

// readable returns the run with its result decoded.
func (r Run) readable(ctx context.Context, c Client) (Run, error) {
	result, err := worker.Open(ctx, c.Codec(), r, r.Result)
	if err != nil {
		return r, fmt.Errorf("scheduler: decode result of run %v: %w", r.ID, err)
	}
	r.Result = result
	return r, nil
}
