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

	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/fastjson"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/trailer"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// An inputChecker compares inputs and resolved results with the types of a handler.
type inputChecker struct {
	inputType  reflect.Type
	resultType reflect.Type
	command    *store.CommandInfo // nil unless the handler is from worker/exec
	decode     func(data []byte, v any) (plain bool, err error)
}

func newInputChecker[In, Out any]() inputChecker {
	in := reflect.TypeFor[In]()
	return inputChecker{inputType: in, resultType: reflect.TypeFor[Out](), decode: fastjson.Decoder(in)}
}

func (c inputChecker) decodes(input []byte) error {
	_, err := c.decode(input, reflect.New(c.inputType).Interface())
	return err
}

// handler adapts a typed function to the worker. Like all generic code of this package,
// it is compiled again for each type in each importing package, so it only converts values
// and leaves the logic to plain functions.
func handler[In, Out any](f func(context.Context, In) (Out, error), kind handlerKind) worker.Handler {
	h := newHandlerState(reflect.TypeFor[In](), kind)
	return func(ctx context.Context, x *worker.Execution) ([]byte, error) {
		var in In
		var out Out
		call := func(ctx context.Context) (err error) {
			out, err = f(ctx, in)
			return err
		}
		return runAttempt(ctx, x, h, &in, call, func(ctx context.Context) ([]byte, error) {
			switch out := any(out).(type) {
			case None:
				return nil, nil
			case json.RawMessage:
				return sealRawResult(ctx, x, out)
			}
			return sealResult(ctx, x, payload.Encode(x.Task(), out))
		})
	}
}

// A handlerKind tells what a handler's registration reveals about its runs.
type handlerKind uint8

const (
	anyHandler      handlerKind = iota // a run is a workflow once it declares a step
	workflowHandler                    // every run is a workflow
)

// A handlerState is shared by the attempts of one handler.
type handlerState struct {
	kind      handlerKind
	inputType reflect.Type
	decode    func(data []byte, v any) (plain bool, err error)
	warner    unknownFieldWarner
	watcher   workflow.Watcher
}

func newHandlerState(inputType reflect.Type, kind handlerKind) *handlerState {
	return &handlerState{kind: kind, inputType: inputType, decode: fastjson.Decoder(inputType)}
}

// runAttempt decodes the input of x into the value that in points to, and invokes call.
// If that succeeds, result returns its stored result.
func runAttempt(ctx context.Context, x *worker.Execution, h *handlerState, in any, call func(context.Context) error, result func(context.Context) ([]byte, error)) ([]byte, error) {
	succeeded := false
	if workflow.LiftsOwnLimit(x) {
		if steps := x.Run().Steps(); steps != nil && steps.Added > 0 {
			liftAttemptLimit(ctx, x)
		} else {
			defer func() {
				if !succeeded {
					liftBeforeFirstStep(ctx, x, h.kind)
				}
			}()
		}
	}

	input, err := resolveInput(ctx, x)
	if err != nil {
		return nil, err
	}

	plain, err := h.decode(input, in)
	if err != nil {
		return nil, worker.Unreadable(inputDecodeError(h.inputType, redactDecodeError(x, h.inputType, err)))
	}
	switch {
	case plain:
	case hasStrictInputs(ctx):
		if names := fastjson.Unknown(h.inputType, input); len(names) > 0 {
			return nil, unknownFieldsError(x, h.inputType, names)
		}
	case h.warner.shouldCheck():
		h.warner.warn(x, h.inputType, fastjson.Unknown(h.inputType, input))
	}

	if err := x.OpenCheckpoint(ctx); err != nil {
		return nil, fmt.Errorf("decode checkpoint: %w", err)
	}

	ctx, goroutines := h.watcher.Watch(ctx, x.Run())
	if goroutines != nil {
		defer goroutines.Close()
		if steps, ok := x.Flow(nil).(*workflowAttempt); ok { // middleware has declared steps
			steps.WatchGoroutines(ctx)
		}
	}

	// Commit the steps that the handler declared before reporting its result.
	if steps := x.Run().Steps(); steps != nil && steps.Added > 0 {
		_, _ = currentWorkflow(ctx) // cancel steps that an earlier release declared and this one does not
	}
	err = callHandler(ctx, x, &h.watcher, call)
	steps, isWorkflow := x.Flow(nil).(*workflowAttempt)
	if isWorkflow {
		var continued bool
		if continued, err = steps.finish(ctx, err); continued {
			return nil, nil
		}
	}
	if overloaded, is := errors.AsType[*OverloadedError](err); is && overloaded.RetryAfter > 0 && !workflow.IsNonRetryable(err) && !x.Run().Spec.AtMostOnce {
		return nil, worker.Snooze(overloaded.RetryAfter)
	}
	if err != nil {
		return nil, handlerError(x, err)
	}

	succeeded = true
	if isWorkflow {
		return steps.CheckResult(result(ctx))
	}
	return result(ctx)
}

// sealResult returns the stored form of a handler's result, given the outcome of encoding it.
func sealResult(ctx context.Context, x *worker.Execution, e payload.Encoded) ([]byte, error) {
	result, err := acceptValue(ctx, nil, message.LintResultChanged, x.Task(), e)
	if err != nil {
		return nil, worker.Permanent(fmt.Errorf("encode result: %w", err))
	}
	return x.Seal(ctx, result)
}

func sealRawResult(ctx context.Context, x *worker.Execution, result json.RawMessage) ([]byte, error) {
	if len(result) > 0 && !json.Valid(result) { // invalid JSON would break listings, and nodes reject it from remote workers
		return nil, worker.Permanent(errors.New("encode result: RawMessage is not JSON"))
	}
	return x.Seal(ctx, bytes.Clone(result))
}

// handlerError prepares the error that a handler returned for storage. It ensures
// that the error cannot make an [AtMostOnce] run execute again.
func handlerError(x *worker.Execution, err error) error {
	// Unreadable input is retried because the handler never started. This handler
	// did start, and failed to decode something else, such as another run's result.
	if x.Run().Spec.AtMostOnce && worker.IsUnreadable(err) {
		return worker.Permanent(err)
	}
	return shortenRunErrors(err)
}

// callHandler calls handler f. Even if f panics, the [Undo] and [Finally] steps
// that it declared are stored, so that they can run later.
func callHandler(ctx context.Context, x *worker.Execution, watcher *workflow.Watcher, f func(context.Context) error) (err error) {
	returned := false
	defer func() {
		steps, ok := x.Flow(nil).(*workflowAttempt)
		if !ok {
			watcher.MarkPlain()
			return
		}
		watcher.MarkWorkflow()
		steps.CloseBranches()
		steps.Exit(ctx, returned && err == nil)
		if !returned && !x.Left() {
			_ = steps.Fail(ctx) // the panic takes precedence
		}
	}()
	err = workflow.CallHandler(ctx, f)
	switch flow := x.Flow(nil).(type) {
	case *workflowAttempt:
		err = flow.JoinBranches(ctx, err)
	case *workflow.RefusedBranch:
		if err == nil {
			err = flow.Unread()
		}
	}
	returned = true
	return err
}

// unknownFieldWarner warns, once per process, about input fields that the task's type does
// not declare. They usually indicate a renamed field.
type unknownFieldWarner struct {
	inputs atomic.Int64 // inputs that may have unknown fields
	warned atomic.Bool
}

// shouldCheck reports whether to check this input for unknown fields. Inputs are
// sampled, because the check costs more than decoding.
func (w *unknownFieldWarner) shouldCheck() bool {
	const all = 1000
	n := w.inputs.Add(1)
	return !w.warned.Load() && (n <= all || n%all == 0)
}

const (
	keyError  = "error"
	keyFields = "fields"
	keyType   = "type"
)

func (w *unknownFieldWarner) warn(x *worker.Execution, in reflect.Type, names []string) {
	if len(names) > 0 && !w.warned.Swap(true) {
		if workerbridge.HasCodec(x) { // the names may be the keys of a former map
			names = []string{"redacted"}
		}
		x.Logger().Warn("ignoring unknown input fields; was a field renamed?",
			keyFields, names, keyType, in.String())
	}
}

// resolveInput returns the handler's input, which may be another workflow step's result.
func resolveInput(ctx context.Context, x *worker.Execution) ([]byte, error) {
	r := x.Run()
	if r.Step == nil || !bytes.HasPrefix(r.Input, []byte(resultRefPrefix)) {
		input, err := x.Input(ctx)
		if err != nil {
			return nil, fmt.Errorf("decode input: %w", err)
		}
		return trailer.Strip(input), nil
	}

	input, err := referencedResult(ctx, x.Host().(Client), r.Input)
	if err != nil {
		return nil, fmt.Errorf("scheduler: input of step %q: %w", r.Step.Name, err)
	}
	return input, nil
}

// referencedResult returns the decoded result that ref, an input that starts with
// resultRefPrefix, refers to.
func referencedResult(ctx context.Context, client Client, ref []byte) ([]byte, error) {
	text := bytes.TrimSuffix(ref[len(resultRefPrefix):], []byte(`"}`))
	sourceID, err := store.ParseRunID(string(text))
	run, known := findFinishedRun(client, RunID(sourceID))
	if err == nil && !known {
		run, err = awaitExisting(ctx, client, RunID(sourceID))
	}
	if err == nil {
		run, err = run.withDecodedResult(ctx, client)
	}
	if err == nil && len(run.Result) == 0 { // a result of type None is not stored
		return []byte("null"), nil
	}
	return run.Result, err
}

// An Execution is a handler's view of the current attempt; see [Current]. It is
// safe for concurrent use but must not be used after the handler returns.
type Execution struct {
	attempt *worker.Execution
}

// Current returns the attempt that ctx belongs to, or nil outside a handler.
func Current(ctx context.Context) *Execution {
	x := worker.Current(ctx)
	if x == nil {
		return nil
	}
	return &Execution{x}
}

// Client returns a client for enqueueing and querying other runs: the [*Scheduler],
// or a remote client on a remote worker.
//
// In a [WithBatch] handler, whose context belongs to no single run, the client enqueues,
// signals and cancels on behalf of this run: with its tenant, its tracing span and the
// context values that middleware added.
func (x *Execution) Client() Client {
	if x.attempt.InBatch() {
		switch host := x.attempt.Host().(type) {
		case *Scheduler:
			view := *componentsOf(host)
			view.member = x.attempt
			return newScheduler(&view)
		case remoteWorkflowClient:
			return host.ForBatchMember(x.attempt)
		}
	}
	return x.attempt.Host().(Client)
}

// callerContext returns the context for a call of c. If c is the client of a run in a
// batch, the context belongs to that run.
func callerContext(ctx context.Context, c Client) context.Context {
	for layer := range bridge.Layers(c) {
		switch layer := layer.(type) {
		case *Scheduler:
			if layer != nil {
				return componentsOf(layer).member.BatchContext(ctx)
			}
		case remoteWorkflowClient:
			return layer.BatchMember().BatchContext(ctx)
		}
	}
	return ctx
}

// hosts reports whether s executes the attempt x, which may be nil.
func hosts(s *Scheduler, x *worker.Execution) bool {
	if x == nil {
		return false
	}
	host, local := x.Host().(*Scheduler)
	return local && componentsOf(host).node == componentsOf(s).node
}

// ID returns the run's ID.
func (x *Execution) ID() RunID { return RunID(x.attempt.ID()) }

// IdempotencyKey returns a key that external services can use to deduplicate the
// run's side effects. It is the run's original ID, so it is stable across attempts.
//
// Retrying a workflow recreates its failed steps as new runs that keep the old keys. A
// step gets a new key only if [RepeatWithNeeds] repeats it, or an [Undo] or [Finally]
// step reverted it. When a child workflow gets a new key, so do all of its steps.
func (x *Execution) IdempotencyKey() RunID { return RunID(x.attempt.First()) }

// Task returns the name of the run's task.
func (x *Execution) Task() string { return x.attempt.Task() }

// Attempt returns the attempt number, starting at 1.
func (x *Execution) Attempt() int { return x.attempt.Attempt() }

// Fence returns the attempt's fencing token, which is greater than that of every
// earlier lease of any run. An external store can reject stale attempts by
// remembering the highest token it has seen.
func (x *Execution) Fence() uint64 { return x.attempt.Fence() }

// Schedule returns the ID of the schedule that created the run, if any.
func (x *Execution) Schedule() string { return x.attempt.Schedule() }

// ScheduledAt returns the nominal time of a scheduled run, in the trigger's zone:
// the time of its tick or of the [Scheduler.RunNow] call. It is the same for every
// attempt. Interval ticks ([Every], [After]) use the cluster's monotonic clock,
// which diverges from the wall clock if that is adjusted.
//
// With [OncePerMonth] and the like, a tick keeps its zone if the schedule moves before
// its run starts, so the date identifies the period. The run's steps get the same time.
//
// For other runs and steps, it returns the attempt's due time in UTC; see [Execution.TickTime].
func (x *Execution) ScheduledAt() time.Time {
	r := x.attempt.Run()
	zone := r.Spec.Zone
	if tick, ok := r.Tick(); ok && r.More.OncePer {
		zone = tick.Zone
	}
	return x.attempt.ScheduledAt().In(loadZoneOrUTC(zone))
}

// TickTime returns the time of the schedule's tick, or of the [Scheduler.RunNow] call, in
// the trigger's zone. Use it to choose the day or month to process. It is the same in a
// scheduled run, in its steps at any depth, and in a copy made by [Scheduler.RunAgain],
// however late they execute.
//
// ok is false for other runs, including those that a handler enqueues. It is also false for
// a step or copy that was created before all nodes ran release 0.9.0.
func (x *Execution) TickTime() (at time.Time, ok bool) {
	tick, ok := x.attempt.Run().Tick()
	if !ok {
		return time.Time{}, false
	}
	return time.Unix(0, tick.At).In(loadZoneOrUTC(tick.Zone)), true
}

// Period returns the period that a scheduled run should process, in the trigger's zone: from
// [Execution.Since] to [Execution.TickTime]. Unlike Since, it is the same in the run's steps at
// any depth, and in a copy made by [Scheduler.RunAgain].
//
// ok is false if there is no tick time, or if the scheduled run's Since is zero. It is also false
// for a step or copy that was created before all nodes ran release 0.11.0.
func (x *Execution) Period() (start, end time.Time, ok bool) {
	tick, _ := x.attempt.Run().Tick()
	if tick.Since == 0 {
		return time.Time{}, time.Time{}, false
	}
	zone := loadZoneOrUTC(tick.Zone)
	return time.Unix(0, tick.Since).In(zone), time.Unix(0, tick.At).In(zone), true
}

// Since returns the start of the period that a scheduled run should process. The period
// ends at [Execution.ScheduledAt]. Use it for incremental jobs such as exports.
//
// Since is the ScheduledAt of the schedule's last successful run, so missed, skipped,
// merged and failed ticks leave no gaps. The value is fixed when the run is
// created. It is zero for unscheduled runs, including steps and copies, which have
// [Execution.Period] instead. Special cases:
//   - Until a run succeeds, Since is when the trigger would have fired before the
//     schedule's first tick. If that is unknown, it is the schedule's creation time.
//   - A backfilled run covers the period before its own tick.
//   - If a tick runs late and a manual run has already covered it, its period is empty.
//   - Since is zero if finding the previous tick would require a [Custom] trigger.
//   - Periods can overlap under [OverlapAllow], and when a run is backfilled or
//     manually retried after a later one succeeded.
func (x *Execution) Since() time.Time {
	r := x.attempt.Run()
	if r.More == nil || r.More.Since == 0 {
		return time.Time{}
	}
	return time.Unix(0, r.More.Since).In(loadZoneOrUTC(r.Spec.Zone))
}

// Run returns the run as of the start of this attempt, with current progress.
func (x *Execution) Run() Run { return withOptions(x.runWithoutOptions(), x.attempt.Run()) }

func (x *Execution) runWithoutOptions() Run {
	r := x.attempt.Run()

	// Derive the offset between the two clocks from the attempt's due time.
	wall, elapsed := r.Due, r.Due
	if r.Clock == store.Elapsed {
		wall = x.attempt.Due().UnixNano()
	}
	v := publicRun(r, wall, elapsed)
	v.Progress, v.Note = x.attempt.Said()
	return v
}

// Progress reports the completed fraction, from 0 to 1, and a note that is
// truncated to 1 KiB. [Scheduler.Get], [Scheduler.Runs] and [Scheduler.Explain]
// show both until the attempt ends. They are not persisted; see Checkpoint. Each call
// restarts the [HeartbeatTimeout].
func (x *Execution) Progress(fraction float64, note string) { x.attempt.Progress(fraction, note) }

// Checkpoint durably stores v as JSON for later attempts to read with Resume. It
// resets the run's crash count, unless the JSON equals the checkpoint that the attempt
// began with. It can still be called during the grace period after a shutdown or
// preemption.
//
// Errors: [ErrPayloadTooLarge]; [ErrLeaseLost] or [ErrCanceled] if the attempt no
// longer owns the run, in which case the handler should return. After any other
// error, v may or may not have been stored.
func (x *Execution) Checkpoint(v any) error {
	e := payload.EncodeAs(x.Task(), nil, v, 0)
	e.JSON, e.Err = acceptValue(x.attempt.Context(), nil, message.LintCheckpointChanged, x.Task(), e)
	err := workflow.Sync(x.attempt.Context())
	if err == nil {
		err = x.attempt.Checkpoint(e)
	}
	if size, ok := errors.AsType[*worker.SizeError](err); ok {
		return fmt.Errorf("scheduler: checkpoint: %w", runspec.PayloadTooLarge("state", size.Size, size.Limit))
	}
	if err != nil {
		return fmt.Errorf("scheduler: %w", err)
	}
	return nil
}

// Resume decodes the run's latest checkpoint into the pointer v and reports whether
// there was one. If decoding fails, it logs the error and returns false; v may be
// partially set.
func (x *Execution) Resume(v any) bool { return x.attempt.Resume(v) }

// Logger returns the [WithLogger] logger with the attributes run_id, task, attempt
// and fence. Records at Info and above also go to [Scheduler.Logs].
//
// The WithLogger logger receives about 1 MiB of an attempt's records at once, and 16 KiB
// per second after that. A warning counts the records left out.
func (x *Execution) Logger() *slog.Logger { return x.attempt.Logger() }

// Output returns a writer that appends lines to the run's log ([Scheduler.Logs])
// and sends them to the [WithLogger] logger at Debug level. Writes never block or fail.
//
//	cmd.Stdout = scheduler.Current(ctx).Output()
func (x *Execution) Output() io.Writer { return x.attempt.Output() }

// String identifies the run and attempt.
func (x *Execution) String() string { return x.attempt.String() }

// WithBatch registers a handler that processes up to n runs per call, for bulk APIs
// or GPU inference. Once a batch's first run can start, wait limits how long the batch
// collects more runs. n is at most 1,000 and wait at most one minute.
//
// f returns one result per input, in order. Any error other than a [BatchError] fails
// every run. Runs are retried, canceled and listed individually. If one more error or
// crash would fail a run permanently, the run executes alone, so that another run's
// input cannot cause that failure.
//
// A run starts when f receives it. The wait does not count toward its [Timeout] or its
// duration, and a shutdown returns it to the queue without using an attempt.
//
// A batch occupies one [WithConcurrency] slot, but each run counts toward its queue's
// limit. Only runs with equal [Timeout], [HeartbeatTimeout] and [Priority] share a batch,
// and progress on one counts for all. ctx is canceled
// once every run in the batch has been stopped. If runs allow only one attempt, the
// batch size is limited to about the worker's concurrency; see [Backoff].
//
// Inside f, use [CurrentBatch]; [Current] returns nil. Enqueue through a run's
// [Execution.Client] to keep its tenant. [WithMiddleware] wraps each run rather than
// the batch.
func WithBatch[In, Out any](task Task[In, Out], n int, wait time.Duration, f func(ctx context.Context, in []In) ([]Out, error)) Option {
	switch {
	case n < 1 || n > maxBatch:
		return errorOption(fmt.Errorf("WithBatch for task %q: size %d must be between 1 and %d: %w", task.name, n, maxBatch, ErrInvalid))
	case wait < 0 || wait > time.Minute:
		return errorOption(fmt.Errorf("WithBatch for task %q: wait must be between 0 and 1m, got %v: %w", task.name, wait, ErrInvalid))
	case f == nil:
		return WithHandler[In, Out](task, nil)
	}
	return batchOption(task.name, func() Option { return WithHandler(task, worker.NewBatch(n, wait, perInputErrors(f)).Do) })
}

// batchOption returns an option that creates a new batch handler for each scheduler it
// configures, so that one batch never mixes runs of different schedulers.
func batchOption(task string, handler func() Option) Option {
	return declaration(func(c *schedulerConfig) {
		handler().applyScheduler(c)
		if c.Batched == nil {
			c.Batched = make(map[string]bool)
		}
		c.Batched[task] = true
	})
}

// maxBatch limits a [WithBatch] size to far fewer runs than a worker can hold at once.
const maxBatch = 1000

// A BatchError reports partial failure from a [WithBatch] handler. It has one
// element per input, nil for success. Wrappers such as [Permanent] apply per run.
type BatchError []error

// Error implements error.
func (e BatchError) Error() string {
	err := errors.Join(e...)
	if err == nil {
		return "no run in the batch failed"
	}
	return err.Error()
}

// Unwrap returns the errors.
func (e BatchError) Unwrap() []error { return e }

// perInputErrors adapts the batch handler f to return a slice of errors. The slice
// has one element per input, or a single element if the whole batch failed.
func perInputErrors[In, Out any](f func(context.Context, []In) ([]Out, error)) func(context.Context, []In) ([]Out, []error) {
	return func(ctx context.Context, in []In) ([]Out, []error) {
		out, err := f(ctx, in)
		errs := make([]error, len(in))
		if each, ok := errors.AsType[BatchError](err); ok {
			if len(each) != len(in) {
				return nil, []error{fmt.Errorf("batch has %d runs, but the handler returned %d errors", len(in), len(each))}
			}
			copy(errs, each)
		} else if err != nil {
			return nil, []error{err}
		}

		if len(out) == 0 && reflect.TypeFor[Out]().Size() == 0 { // tasks without a result
			out = make([]Out, len(in))
		}
		if len(out) == len(in) {
			return out, errs
		}
		for i := range errs {
			if errs[i] == nil {
				errs[i] = fmt.Errorf("batch has %d runs, but the handler returned %d results", len(in), len(out))
			}
		}
		return nil, errs
	}
}

// CurrentBatch returns the attempts of the current [WithBatch] call in input order,
// or nil outside a batch handler.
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
