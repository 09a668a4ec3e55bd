package scheduler

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"reflect"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/fastjson"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// decodes reports why an input cannot be read as an In.
func decodes[In any](input []byte) error {
	var in In
	return json.Unmarshal(input, &in)
}

// handler makes a worker's handler of a typed one.
func handler[In, Out any](f func(context.Context, In) (Out, error)) worker.Handler {
	decode, lost := fastjson.Decoder[In](), new(lostFields)
	return func(ctx context.Context, x *worker.Execution) ([]byte, error) {
		input, err := inputOf(ctx, x)
		if err != nil {
			return nil, err
		}

		var in In
		plain, err := decode(input, &in)
		if err != nil {
			return nil, worker.Unreadable(unreadable[In](x.Unquoted(err)))
		}
		if !plain && lost.wanted() {
			lost.tell(x, reflect.TypeFor[In](), fastjson.Unknown[In](input))
		}

		if err := x.OpenCheckpoint(ctx); err != nil {
			return nil, fmt.Errorf("decode checkpoint: %w", err)
		}

		// What the handler returns counts only once the steps that it asked for are in the log.
		out, err := tidily(ctx, x, f, in)
		if had := x.Run().Steps(); had != nil && had.Added > 0 {
			_, _ = flowOf(ctx) // this release may ask for none, and those of the one before are canceled then
		}
		if steps, ok := x.Flow(nil).(*flow); ok {
			err = steps.over(ctx, err)
		}
		if busy, is := errors.AsType[*OverloadedError](err); is && busy.RetryAfter > 0 {
			return nil, worker.Snooze(busy.RetryAfter)
		}
		if err != nil {
			return nil, passedOn(err)
		}

		switch out := any(out).(type) {
		case None:
			return nil, nil
		case json.RawMessage:
			if len(out) > 0 && !json.Valid(out) { // nobody could list the run any more, and no node takes it from a remote worker
				return nil, worker.Permanent(errors.New("encode result: it is not JSON"))
			}
			return x.Seal(ctx, out)
		}
		result, err := fastjson.Marshal(out)
		if err != nil {
			return nil, worker.Permanent(fmt.Errorf("encode result: %w", err))
		}
		return x.Seal(ctx, result)
	}
}

// tidily calls a handler. If it panics, the steps that tidy up after it come into the log all the same.
func tidily[In, Out any](ctx context.Context, x *worker.Execution, f func(context.Context, In) (Out, error), in In) (out Out, err error) {
	returned := false
	defer func() {
		if returned {
			return
		}
		if steps, ok := x.Flow(nil).(*flow); ok && !x.Left() && steps.Unfit() == nil {
			_ = steps.Fail(ctx) // the panic says more
		}
	}()
	out, err = f(ctx, in)
	returned = true
	return out, err
}

// unreadable says in what way an input does not fit the type of its task.
func unreadable[In any](err error) error {
	in := reflect.TypeFor[In]()
	wrong, ok := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case !ok:
		return fmt.Errorf("decode input: %w; %v is wanted: was the type changed?", err, in)
	case wrong.Field == "":
		return fmt.Errorf("decode input: it is a JSON %s, and %v is wanted: was the type changed?", wrong.Value, in)
	}
	return fmt.Errorf("decode input: %s is a JSON %s, and %v has %v: was the type changed?", wrong.Field, wrong.Value, in, wrong.Type)
}

// lostFields warns of inputs that have fields which the type of their task lacks, as after one was renamed: the handler gets
// the input without them. It does so once in the life of a process.
type lostFields struct {
	inputs atomic.Int64 // that might have such fields
	told   atomic.Bool
}

// wanted reports whether to look at an input, which takes longer than to decode it.
func (l *lostFields) wanted() bool {
	const all = 1000
	n := l.inputs.Add(1)
	return !l.told.Load() && (n <= all || n%all == 0)
}

// Keys of a log line.
const (
	keyFields = "fields"
	keyType   = "type"
)

func (l *lostFields) tell(x *worker.Execution, in reflect.Type, names []string) {
	if len(names) > 0 && !l.told.Swap(true) {
		x.Logger().Warn("input has fields that its type lacks, and the handler does not see: was one renamed?",
			keyFields, names, keyType, in.String())
	}
}

// inputOf returns what a handler is to read: the input or, for some steps, the result of another step.
func inputOf(ctx context.Context, x *worker.Execution) ([]byte, error) {
	r := x.Run()
	if r.Step == nil || !bytes.HasPrefix(r.Input, []byte(resultOf)) {
		input, err := x.Input(ctx)
		if err != nil {
			return nil, fmt.Errorf("decode input: %w", err)
		}
		return input, nil
	}

	text := bytes.TrimSuffix(r.Input[len(resultOf):], []byte(`"}`))
	of, err := store.ParseRunID(string(text))
	client := x.Host().(Client)
	run, known := endedRun(client, RunID(of))
	if err == nil && !known {
		run, err = awaitKnown(ctx, client, RunID(of))
	}
	if err == nil {
		run, err = run.readable(ctx, client)
	}

	if err != nil {
		return nil, fmt.Errorf("scheduler: input of step %q: %w", r.Step.Name, err)
	}
	return run.Result, nil
}

// An Execution is one attempt at a run, as its handler sees it: [Current] returns it. Its methods are safe for concurrent
// use. It must not be used once the handler has returned.
type Execution struct {
	attempt *worker.Execution
}

// Current returns the attempt that the context belongs to, nil outside a
// handler.
func Current(ctx context.Context) *Execution {
	x := worker.Current(ctx)
	if x == nil {
		return nil
	}
	return &Execution{x}
}

// Client returns what the handler can ask for other runs: the [*Scheduler] that executes it or, in a process that is a remote worker, its client.
func (x *Execution) Client() Client { return x.attempt.Host().(Client) }

// ID returns the run's ID.
func (x *Execution) ID() RunID { return RunID(x.attempt.ID()) }

// IdempotencyKey is what to give to another service, so that it does not do the work of the run twice. It is the run's ID and so the same in all
// attempts. A step that has failed for good is a new run when its workflow is retried, and keeps the key of the first one. It has a new key if what
// the first one did was undone, or if it belongs to a step that is a workflow itself and starts from its beginning.
func (x *Execution) IdempotencyKey() RunID { return RunID(x.attempt.First()) }

// Task returns the name of the run's task.
func (x *Execution) Task() string { return x.attempt.Task() }

// Attempt returns the number of this attempt, from 1.
func (x *Execution) Attempt() int { return x.attempt.Attempt() }

// Fence returns the number of this attempt's lease. It is higher than the fence of any lease granted before, of this run or
// another: a side effect that is guarded by it ("not if a higher fence was here") happens in order, and not twice.
func (x *Execution) Fence() uint64 { return x.attempt.Fence() }

// Schedule returns the ID of the schedule that made the run, "" if none did.
func (x *Execution) Schedule() string { return x.attempt.Schedule() }

// ScheduledAt returns the nominal time of a schedule's run, which is the same for all its attempts: that of its tick, or
// of the call if it was started by hand. It is in the zone of the schedule's trigger, so that its date is the one that the
// trigger means. The tick of an interval ([Every], [After]) has its time on the elapsed clock, which differs from the time of
// day once that was set. Of another run it is the time for which this attempt was due, in UTC.
func (x *Execution) ScheduledAt() time.Time {
	return x.attempt.ScheduledAt().In(zoneNamed(x.attempt.Run().Spec.Zone))
}

// Since returns the beginning of the period that the run covers. It is the ScheduledAt of the schedule's latest run
// that had succeeded when this one was made. So the period is longer after an outage, and after ticks that were skipped
// or merged, or whose runs have failed. It is empty if a tick runs late, and a later start by hand has done its work. All
// attempts of a run cover the same period.
//
// Until a run has succeeded, the period begins at the tick that would have been before the schedule's first one, so
// that the first run covers a whole period. If there is no such tick, as with a trigger in Go, it begins when the
// schedule was made. A backfilled run covers the period before its own tick.
//
// Since is zero without a schedule, and where only a trigger in Go could tell the tick before. Periods may overlap if
// runs are beside each other ([OverlapAllow]), or if a run is backfilled, or retried by hand after a later one has
// succeeded.
func (x *Execution) Since() time.Time {
	r := x.attempt.Run()
	if r.More == nil || r.More.Since == 0 {
		return time.Time{}
	}
	return time.Unix(0, r.More.Since).In(zoneNamed(r.Spec.Zone))
}

// Run returns the run as it was when this attempt began, with what the handler has said since by Progress.
func (x *Execution) Run() Run {
	r := x.attempt.Run()

	// A handler knows no present offset between the clocks, but it knows when its attempt was due.
	wall, elapsed := r.Due, r.Due
	if r.Clock == store.Elapsed {
		wall = x.attempt.Due().UnixNano()
	}
	v := view(r, wall, elapsed)
	v.Progress, v.Note = x.attempt.Said()
	return v
}

// Progress notes how far the handler is, from 0 to 1, and what it is doing. [Scheduler.Get], [Scheduler.Runs] and
// [Scheduler.Explain] show it until the attempt ends. It costs nothing but memory; what the next attempt has to know is
// for Checkpoint. Of the note 1 KiB is kept.
func (x *Execution) Progress(fraction float64, note string) { x.attempt.Progress(fraction, note) }

// Checkpoint keeps v, as JSON, for the next attempt of the run, which reads it with Resume. When it returns nil, v is on
// disk. A run that goes on from a checkpoint has its lost workers forgiven: only those since count.
//
// Errors: [ErrPayloadTooLarge]; [ErrLeaseLost] or [ErrCanceled] when the run is no longer this attempt's, and the handler
// should return. After another error it is not known whether v was kept. A handler that is told to stop can still call it
// in its last seconds.
func (x *Execution) Checkpoint(v any) error {
	err := x.attempt.Checkpoint(v)
	if size, ok := errors.AsType[*worker.SizeError](err); ok {
		return fmt.Errorf("scheduler: checkpoint: %w", reconcile.TooLarge("state", size.Size, size.Limit))
	}
	if err != nil {
		return fmt.Errorf("scheduler: %w", err)
	}
	return nil
}

// Resume decodes the run's last checkpoint, of this attempt or one before it, into v, which is a pointer. It returns false
// if there is none. One that does not fit v, because its type has changed, is logged and counts as none, though parts of v
// may be set.
func (x *Execution) Resume(v any) bool { return x.attempt.Resume(v) }

// Logger returns the logger of [WithLogger] with the attributes run_id, task, attempt and fence. What is Info or above is a line of the
// run's log too: see [Scheduler.Logs].
func (x *Execution) Logger() *slog.Logger { return x.attempt.Logger() }

// Output returns a writer into the run's log: each line that is written becomes a line there, see [Scheduler.Logs]. Writing never waits
// and never fails. The logger of [WithLogger] gets the lines too, as Debug.
//
//	cmd.Stdout = scheduler.Current(ctx).Output()
func (x *Execution) Output() io.Writer { return x.attempt.Output() }

// String names the run and the attempt.
func (x *Execution) String() string { return x.attempt.String() }

// WithBatch registers a function that does the work of many runs of a task by one call: for a service that takes a list, or a model on a
// GPU. It gets up to n inputs. The first of them waits for others for as long as given, from when it could start.
//
// The function returns a result for each input, in the same order. An error is that of all runs, unless it is a [BatchError], which has
// one for each. Each run is retried, canceled and listed by itself. One that would fail for good after one more error, or whose workers
// were lost, is executed alone the last time, so that no run fails because of another.
//
// A batch takes one slot of [WithConcurrency], and as many places in its queue as it has runs. Runs are executed together if they have
// the same [Timeout] and [Priority]. Of runs that may be attempted only once, a worker gets hardly more than it has slots. A run that is
// canceled meanwhile leaves the others alone; ctx ends when no run is left that may go on.
//
// [CurrentBatch] says which runs they are. [Current] returns nil, and [WithMiddleware] is around each run, not around the call.
func WithBatch[In, Out any](task Task[In, Out], n int, wait time.Duration, f func(ctx context.Context, in []In) ([]Out, error)) Option {
	switch {
	case n < 1 || n > maxBatch:
		return refusal(fmt.Errorf("batch of task %q: %d runs are not within 1 … %d: %w", task.name, n, maxBatch, ErrInvalid))
	case wait < 0 || wait > time.Minute:
		return refusal(fmt.Errorf("batch of task %q: a wait of %v is not within 0 and a minute: %w", task.name, wait, ErrInvalid))
	case f == nil:
		return WithHandler[In, Out](task, nil)
	}
	return packs(func() Option { return WithHandler(task, worker.NewBatch(n, wait, each(f)).Do) })
}

// packs returns an option of a handler that takes many runs at once. Each scheduler that gets the option has a handler of its own: what waits
// there to be executed together has slots of one pool.
func packs(handler func() Option) Option {
	return option(func(c *config) {
		handler().applyScheduler(c)
		c.Packs = true
	})
}

// maxBatch is how many runs a batch may have: a fraction of what a worker may be given at a time.
const maxBatch = 1000

// A BatchError is what a function of [WithBatch] returns if some of its runs have failed: an error for each input, and nil for those
// that have a result. They mean what they mean in a handler; see [Permanent].
type BatchError []error

// Error implements error.
func (e BatchError) Error() string {
	err := errors.Join(e...)
	if err == nil {
		return "no run of the batch has failed"
	}
	return err.Error()
}

// Unwrap returns the errors.
func (e BatchError) Unwrap() []error { return e }

// each returns a function with an error for each input, or one for all.
func each[In, Out any](f func(context.Context, []In) ([]Out, error)) func(context.Context, []In) ([]Out, []error) {
	return func(ctx context.Context, in []In) ([]Out, []error) {
		out, err := f(ctx, in)
		errs := make([]error, len(in))
		if each, ok := errors.AsType[BatchError](err); ok {
			if len(each) != len(in) {
				return nil, []error{fmt.Errorf("the batch has %d runs, and its function has returned %d errors", len(in), len(each))}
			}
			copy(errs, each)
		} else if err != nil {
			return nil, []error{err}
		}

		if len(out) == 0 && reflect.TypeFor[Out]().Size() == 0 { // as of a job
			out = make([]Out, len(in))
		}
		if len(out) == len(in) {
			return out, errs
		}
		for i := range errs {
			if errs[i] == nil {
				errs[i] = fmt.Errorf("the batch has %d runs, and its function has returned %d results", len(in), len(out))
			}
		}
		return nil, errs
	}
}

// CurrentBatch returns the attempts that a function of [WithBatch] works for, in the order of its inputs: for the IDs of the runs, their
// logs and their progress. Outside of one it returns nil.
func CurrentBatch(ctx context.Context) []*Execution {
	xs := worker.CurrentBatch(ctx)
	if xs == nil {
		return nil
	}
	all := make([]*Execution, len(xs))
	for i, x := range xs {
		all[i] = &Execution{x}
	}
	return all
}
