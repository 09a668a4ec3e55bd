package scheduler

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A StepOption configures a workflow step. Every [RunOption] except [Unique] and
// [WithID] is accepted. The delay set by [In] starts once the step's dependencies
// have succeeded. With [At], the step waits for both its dependencies and the time.
// At requires a cluster upgraded to format level 2 (see [ErrFormatLevel]).
type StepOption interface{ applyStep(*stepSettings) }

type stepOptionFunc func(*stepSettings)

func (f stepOptionFunc) applyStep(s *stepSettings) { f(s) }

func (f runOption) applyStep(s *stepSettings) { s.run = append(s.run, f) }

type stepSettings struct {
	run  []RunOption
	step store.Step
	err  error // first invalid option or dependency

	repeat              retryplan.Policy
	validateAfterReturn bool
}

// newStepSettings is small enough to be inlined, so a step without options allocates nothing here.
func newStepSettings(opts []StepOption) *stepSettings {
	if len(opts) == 0 {
		return new(stepSettings)
	}
	return applyStepOptions(opts)
}

func applyStepOptions(opts []StepOption) *stepSettings {
	s := new(stepSettings)
	for _, o := range opts {
		if o == nil {
			s.err = cmp.Or(s.err, fmt.Errorf("option must not be nil: %w", ErrInvalid))
			continue
		}
		o.applyStep(s)
	}
	return s
}

// Needs makes a step wait until the given steps have succeeded. The step also waits
// for any steps whose results it takes as input. If any of these dependencies is
// unsuccessful, the step is skipped.
func Needs(steps ...interface{ ID() RunID }) StepOption {
	return stepOptionFunc(func(s *stepSettings) {
		for _, other := range steps {
			if f, ok := other.(AnyFuture); ok {
				resolved, err := f.resolved()
				if s.err = cmp.Or(s.err, err); resolved {
					continue
				}
			}
			s.step.Needs = append(s.step.Needs, store.RunID(other.ID()))
		}
	})
}

// Optional lets a [WithGraph] run succeed even if this step does not.
func Optional() StepOption { return stepOptionFunc(func(s *stepSettings) { s.step.Optional = true }) }

// Undo makes a step a compensation, such as a refund. It runs only if its
// workflow fails or is canceled, and only if all its dependencies ([Needs]) have
// succeeded. Compensations run one at a time, in reverse order of declaration.
//
// Compensations start after the workflow's handler and all step handlers have returned
// or lost their worker. The wait for a canceled handler is limited to ten minutes.
//
// Canceling a workflow does not immediately cancel steps that may need reverting:
//   - A compensation's dependency that has started always finishes its attempt.
//   - If any compensation has no dependencies, the other executing steps get ten
//     minutes to finish.
//
// If a compensation fails, the others still run. See [FailedCleanup].
func Undo() StepOption { return stepOptionFunc(func(s *stepSettings) { s.step.When = store.StepUndo }) }

// Finally makes a step run at the end of its workflow, whatever the outcome, like a
// deferred call. Finally and [Undo] steps run one at a time, in a single sequence.
//
// Like an Undo step, it waits for running handlers to stop, and is skipped if a
// dependency ([Needs]) has not succeeded. When the workflow fails or is canceled, a
// dependency that has started gets ten minutes to finish before it is canceled too.
//
// A Finally step is assumed to revert its dependencies, as by releasing a lock that
// one acquired. If the workflow is retried ([Scheduler.RetryNow]):
//   - Those dependencies run again, for example to reacquire the lock. An [AtMostOnce]
//     step does so only if [Scheduler.RetrySteps] names it.
//   - Steps that depend on them run again too, with their original idempotency keys.
//     A warning is logged for any that had succeeded.
//   - A child workflow that runs again keeps its handled failures, race winners and
//     [AtMostOnce] results. If its input is unchanged, it also keeps the signals that
//     it received, except those received after a step that it cleaned up itself.
//
// [KeepDependents] and [RepeatWithNeeds] change which steps run again. With [StrictRetry],
// none does.
func Finally() StepOption {
	return stepOptionFunc(func(s *stepSettings) { s.step.When = store.StepFinally })
}

// Step adds a run of the task as a step of the calling handler's run, and returns
// immediately. Futures within the input are the step's dependencies: the step starts
// once all have succeeded, and reads their results with Wait.
//
// The new step is buffered at first. It is submitted when the handler makes a scheduler
// call that blocks or refers to the step, or when the handler returns successfully.
//
// The name identifies the step within its run. A replayed handler gets the existing
// step, which does not run twice. The scheduler records some outcomes in steps of
// its own, whose names start with "$".
func (t Task[In, Out]) Step(ctx context.Context, name string, in In, opts ...StepOption) Future[Out] {
	return Future[Out]{futureRef: declareTaskStep(ctx, t.base, name, payload.EncodeInput(t.name, in), nil, opts)}
}

// From is [Task.Step] with the result of another workflow step as the input.
func (t Task[In, Out]) From(ctx context.Context, name string, in Future[In], opts ...StepOption) Future[Out] {
	var value In
	source := &in.futureRef
	if in.value != nil {
		value, source = *in.value, nil
	}
	return Future[Out]{futureRef: declareTaskStep(ctx, t.base, name, payload.EncodeInput(t.name, value), source, opts)}
}

// declareTaskStep declares a step that runs a task, given the outcome of encoding its input.
// If source is not nil, its result replaces that input.
func declareTaskStep(ctx context.Context, task *runSettings, name string, input payload.Encoded, source *futureRef, opts []StepOption) futureRef {
	o := newStepSettings(opts)
	call := newCall(task, o.run, input)
	if source != nil {
		call.err = cmp.Or(source.err, call.err)
		call = call.from(futureSource(ctx, source), o)
	}
	call.err = cmp.Or(call.err, reviewStep(ctx, &call, o))
	return declareStep(ctx, "step", name, call, o)
}

// reviewStep is [reviewCall] for a task step. An attempt that has ended cannot wait for a fix, so
// the edition does not refuse its cleanup steps.
func reviewStep(ctx context.Context, call *Call, o *stepSettings) error {
	ed := edition.None
	if x := worker.Current(ctx); x != nil && (o.step.When == store.StepNow || !x.Ended()) {
		ed = workerbridge.EditionOf(x)
	}
	return reviewCall(ctx, handlerClient(ctx), ed, call)
}

// resultRefPrefix prefixes an input that refers to the result of another run, whose
// ID follows.
const resultRefPrefix = workflow.ResultRefPrefix

// from returns a copy of c whose input is the result of the workflow step id. It
// also adds that step to the dependencies in o.
func (c Call) from(id RunID, o *stepSettings) Call {
	c.input, c.loss = fmt.Appendf(nil, `%s%v"}`, resultRefPrefix, id), nil
	o.step.Needs = append(o.step.Needs, store.RunID(id))
	return c
}

// Step calls f inside the workflow's handler and records the outcome, so that a
// replay of the handler does not call f again. A result is durable before Step
// returns. If the process dies earlier, f is called again. Outside of a handler,
// Step just calls f.
//
// A replay gets the result as decoded from JSON, so avoid interfaces and unexported fields
// in T; see [WithStrictValues].
//
// A child workflow that restarts because a dependency was cleaned up (see [Finally])
// calls f again and gets the new result. A value that must survive the restart, such
// as a payment ID, should be derived from [Execution.IdempotencyKey].
//
// An error from f is recorded too, and a replay gets a copy with the same message.
// The exception is a handler that returns an error before its next step or wait: its
// next attempt calls f again. [ErrorType.Match] works on the copy as on the original,
// so use it to branch on failures. For other errors, the copy has these limits:
//
//   - [errors.Is] matches the errors that the original wrapped, by type and
//     message. A custom Is method is called on a copy that has the original's
//     boolean, number and string fields, exported or not. Maps, fields tagged
//     json:"-" and pointers to anything but errors are not recorded.
//   - [errors.As] matches concrete types. It restores exported fields that hold
//     booleans, numbers, strings, lists of those, or the wrapped error.
//   - ==, type assertions and errors.As with an interface type do not match.
//
// If f succeeds after the run was canceled, Step still records and returns the
// result, so that the handler can declare an [Undo] step for it. No further step
// starts. A canceled run that has called Step therefore finishes only once its
// handler has returned, or after ten minutes.
//
// If f fails after the handler's context is done, as in a shutdown, Step exits the
// handler instead of returning. The attempt ends with f's error, so the run is
// retried unless the error is [Permanent].
func Step[T any](ctx context.Context, name string, f func(ctx context.Context) (T, error)) (T, error) {
	var out T
	call := func(ctx context.Context) (err error) {
		out, err = f(ctx)
		return err
	}
	err := runInlineStep(ctx, name, &out, call)
	return out, err
}

// runInlineStep implements [Step]. call sets the value that out points to.
func runInlineStep(ctx context.Context, name string, out any, call func(context.Context) error) error {
	fl, err := currentWorkflow(ctx)
	if errors.Is(err, errNoHandler) {
		return call(ctx)
	}
	if err != nil {
		return opError(err, "step %q", name)
	}
	if err := runspec.CheckName("step name", name); err != nil {
		return fl.NoteMisuse(opError(err, "step %q", name))
	}

	result := reflect.ValueOf(out).Elem()
	outcome, err := fl.Inline(ctx, strings.Clone(name), func(ctx context.Context) (_ []byte, failed error) {
		if failed = call(ctx); failed != nil && result.IsZero() {
			return nil, failed
		}
		value, err := acceptStepResult(ctx, fl.EncodeInline(name, result))
		if err != nil {
			return nil, cmp.Or(failed, opError(err, "step %q: encode result", name))
		}
		return value, failed
	})
	if err != nil {
		return fl.NoteMisuse(opError(err, "step %q", name))
	}
	if outcome.Replayed {
		result.SetZero()
		if err := decodeResult(outcome.Value, out); err != nil && outcome.Err == nil {
			return abortUndecodable(fl, name, result.Type(), err)
		}
		if fl.Probed() {
			return cmp.Or(fl.ProbeResult(ctx, name, result.Type()), outcome.Err)
		}
	}
	return outcome.Err
}

// Value returns a future that already has its result, for tests and for
// functions that take futures.
func Value[T any](v T) Future[T] { return Future[T]{value: &v} }

// WithWorkflow is another name for [WithGraph]. An ordinary workflow, whose handler waits
// for its steps, is registered with [WithHandler] or [WithFunc].
func WithWorkflow[In, Out any](task Task[In, Out], f func(ctx context.Context, in In) (Future[Out], error)) Option {
	return WithGraph(task, f)
}

// WithGraph registers a handler that only declares steps. f returns the step
// that provides the run's result. The scheduler then starts each step when its
// dependencies have succeeded, without calling f again. The run succeeds if all
// steps do, except for [Optional] ones.
func WithGraph[In, Out any](task Task[In, Out], f func(ctx context.Context, in In) (Future[Out], error)) Option {
	if f == nil {
		return errorOption(fmt.Errorf("workflow of task %q is nil: %w", task.name, ErrInvalid))
	}
	return handlerOption(task.name, task.base, handler(graphHandler(f), workflowHandler), newInputChecker[In, Out]())
}

// graphHandler adapts a function that returns a future to an ordinary handler.
func graphHandler[In, Out any](f func(ctx context.Context, in In) (Future[Out], error)) func(ctx context.Context, in In) (json.RawMessage, error) {
	return func(ctx context.Context, in In) (json.RawMessage, error) {
		last, err := f(ctx, in)
		if err := cmp.Or(err, futureError(&last.futureRef)); err != nil {
			return nil, err
		}
		if last.value != nil {
			return acceptGraphResult(ctx, payload.Encode("", *last.value))
		}
		return followLastStep(ctx, last.id)
	}
}

// followLastStep makes a step provide the result of the calling graph, and returns that
// result if the step has finished.
func followLastStep(ctx context.Context, id RunID) (json.RawMessage, error) {
	fl, err := currentWorkflow(ctx)
	if err != nil {
		return nil, err
	}
	if !fl.Has(store.RunID(id)) {
		return nil, fl.NoteMisuse(fmt.Errorf("scheduler: a workflow must return the future of one of its own steps, got run %v: %w", id, ErrInvalid))
	}
	r, err := fl.Follow(ctx, store.RunID(id))
	if r == nil || err != nil {
		return nil, err
	}
	return fl.Result(ctx, r)
}

// StepsTask is the task name given to a schedule, and to its runs, when its entry
// in a schedule file lists workflow steps instead of a task. See [WithScheduleFile].
const StepsTask = reconcile.StepsTask

// declareFileSteps runs a workflow whose steps are listed in a schedule file. It is
// the handler of [StepsTask].
func declareFileSteps(ctx context.Context, input json.RawMessage) (last Future[json.RawMessage], err error) {
	steps, err := reconcile.ReadSteps(input)
	if err != nil {
		return last, err
	}

	declared := make(map[string]Future[json.RawMessage], len(steps.All))
	for _, s := range steps.All {
		o := &stepSettings{step: store.Step{When: s.When, Optional: s.Optional}}
		o.repeat = retryplan.Policy{KeepDependents: s.KeepDependents, WithNeeds: s.RepeatWithNeeds}
		for _, need := range s.Needs {
			o.step.Needs = append(o.step.Needs, store.RunID(declared[need].id))
		}
		spec, meta, byName := s.RunOptions(hostDefaults(ctx, s.Spec.Task))
		call := Call{settings: &runSettings{spec: *spec, meta: meta, own: byName}, input: s.Input}
		if s.From != "" {
			call = call.from(declared[s.From].id, o)
		}
		if err := keepCorrection(ctx, s.Name, &call, o.repeat); err != nil {
			return last, err
		}
		f := Future[json.RawMessage]{futureRef: declareStep(ctx, "step", s.Name, call, o)}
		if f.err != nil {
			return last, workflow.ReadError(f.err)
		}
		declared[s.Name] = f
	}
	return declared[steps.Result], nil
}

// keepCorrection gives call the task and input of the named step's last execution, if any.
// An edit of the schedule may have corrected them since the workflow got its list of steps.
func keepCorrection(ctx context.Context, name string, call *Call, policy retryplan.Policy) error {
	f, err := currentWorkflow(ctx)
	if err != nil {
		return err
	}
	r, repeats, err := f.Latest(ctx, name, policy)
	if r == nil || err != nil {
		return err
	}
	if r.Spec.Task != call.settings.spec.Task {
		call.settings = &runSettings{spec: *r.Spec.Copy(), meta: call.settings.meta}
		call.settings.spec.Key = r.Key
	}
	if _, isReference := workflow.InputSource(r); repeats && !isReference && !r.InputLost() {
		call.input, err = worker.Open(ctx, f.client.Codec(), codecView(r), r.Input)
	}
	return err
}

// Version lets a workflow's code change while runs are in flight: the handler
// branches on the returned version number. A run that reaches the call for the
// first time gets the value of latest. A run that passed this point before the call
// was added gets 0. The number is recorded for replays and retries.
//
// A run's existing steps show whether it has passed this point. So if an earlier attempt
// declared steps on another branch, such as an error path, a retry may also get 0.
//
// Start with latest = 1 and increment it with each change at the same place. Call
// Version in the handler or a branch. A run that recorded a version above
// latest, as after a rollback, waits for a release that supports it.
//
// Errors: [ErrInvalid].
func Version(ctx context.Context, change string, latest int) (version int, err error) {
	defer noteMisuse(ctx, &err)
	defer annotate(&err, "get workflow version for change %q", change)
	f, err := currentWorkflow(ctx)
	if err := cmp.Or(err, runspec.CheckName("change name", change)); err != nil {
		return 0, err
	}
	if latest < 1 {
		return 0, fmt.Errorf("latest version must be at least 1, got %d: %w", latest, ErrInvalid)
	}
	return f.Version(ctx, strings.Clone(change), latest)
}

// ContinueAsNew restarts a workflow with the given input and an empty history. The
// task's own handler must return the resulting error. The run then succeeds without
// a result and is atomically replaced by a new run. Use it for endless workflows.
//
// The new run starts once the remaining steps, including [Finally], have finished.
// It inherits the options, [Unique] key, [Meta], paused state, unread signals and
// signal idempotency keys. Its [TotalTimeout] starts over. [Run].ContinuedAs links
// the runs.
//
// Each ID of this chain addresses it for as long as its last run is retained. Signals,
// updates, [Future.Wait] and changes such as Cancel apply to the last run. Queries such as
// Get describe the given run until it is deleted, and then the last one.
//
// In a workflow step or a scheduled run, ContinueAsNew returns a [Permanent]
// [ErrInvalid] instead. If some node does not support the feature yet, it returns
// [ErrFormatLevel], which fails only the attempt.
func (t Task[In, Out]) ContinueAsNew(ctx context.Context, in In) error {
	return continueAsNew(ctx, t.name, t.With(in))
}

func continueAsNew(ctx context.Context, task string, call Call) error {
	f, err := currentWorkflow(ctx)
	if err == nil {
		var next *continueAsNewError
		if next, err = f.newContinuation(ctx, call); err == nil {
			return next
		}
	}
	return opError(err, "continue %q as new", task)
}

// Publish stores v, as JSON, as the state of the calling handler's run. It replaces
// the previous value and appears in [Watch], [Run].Published, the HTTP API and the console.
// Unlike [Execution.Progress], it stays visible while the handler is suspended, and
// after the run has finished or is retried.
//
// A new value costs one log entry and is durable when Publish returns. When a
// handler is replayed, its earlier calls do not overwrite a newer value. The value
// is encoded by [WithCodec] and limited by [WithMaxPayload].
//
// If v contains the ID of a new [Signal.Receive] step, Publish stores that step first, so a
// reader can answer it at once, unless the step [Needs] one that is not stored yet. Its
// [ExpireAfter] still starts when the handler waits. Publish starts no other step.
//
// Errors: [ErrInvalid] outside of a handler or if v has no JSON form,
// [ErrPayloadTooLarge], [ErrFormatLevel].
func Publish(ctx context.Context, v any) (err error) {
	defer noteMisuse(ctx, &err)
	defer annotate(&err, "publish")
	f, err := currentWorkflow(ctx)
	if err != nil {
		return err
	}
	plain, err := payload.Marshal(v)
	if err != nil {
		return fmt.Errorf("encode value: %w: %w", ErrInvalid, err)
	}
	value, err := f.attempt.Seal(ctx, plain)
	if err != nil {
		return f.Check(ctx, err)
	}
	if len(value) > f.maxPayload {
		return runspec.PayloadTooLarge("state", len(value), f.maxPayload)
	}
	return f.Publish(ctx, value, plain)
}

// Now returns the current time in UTC, and records it as an inline [Step] of the given
// name, so that every replay gets the same time. Outside of a handler, it just returns
// the time. For errors, see Step.
func Now(ctx context.Context, name string) (time.Time, error) {
	return Step(ctx, name, func(ctx context.Context) (time.Time, error) {
		if x := worker.Current(ctx); x != nil {
			return workerbridge.Now(x).UTC(), nil
		}
		return time.Now().UTC(), nil
	})
}

// Step sends v to a run from a workflow, as an inline [Step] of the given name. The run
// receives the signal once, although the handler is replayed, crashes after sending or is
// retried. Step returns when the signal is stored. It must be called in a handler.
//
// Unless [Signal.WithKey] sets one, the signal's idempotency key derives from the name and
// [Execution.IdempotencyKey], and the workflow stores it atomically with the delivery. A key
// of your own, a restarted child workflow (see [Finally]) and a cluster below format level 3
// rely on the recipient instead, which remembers its last 1,000 keys.
//
// If the signal is rejected, Step returns one of the errors of [Signal.Send], which is
// recorded like that of any inline step. A temporary failure, such as a lost leader or a
// full inbox, ends the attempt instead, and the next one sends again.
func (sig Signal[T]) Step(ctx context.Context, name string, run RunID, v T) error {
	return sendSignalInStep(ctx, sig.signalSpec, name, run, v)
}

func sendSignalInStep(ctx context.Context, sig signalSpec, name string, run RunID, v any) error {
	f, err := currentWorkflow(ctx)
	if err != nil {
		return opError(err, "signal %q", sig.name)
	}
	if sig.key == "" {
		sig.key = fmt.Sprintf("%v/%x", f.attempt.First(), sha256.Sum256([]byte(name))) // a name may be as long as a key
		ctx = workflow.WithSender(ctx, f.attempt.ID())
	}

	_, err = Step(ctx, name, func(ctx context.Context) (None, error) {
		resume := workerbridge.PauseHeartbeat(f.attempt)
		defer resume()
		sending, cancel := f.attempt.Lasting(ctx) // the caller's deadline must not change the outcome
		defer cancel()
		return None{}, f.Check(ctx, sendSignal(sending, f.client, &sig, run, v))
	})
	if err == nil {
		f.CheckMessage(ctx, name, func() string {
			value, _ := payload.Marshal(v) // a value that does not encode differs from the one sent
			return fmt.Sprintf("signal %q to run %v with %s", sig.name, run, value)
		})
	}
	return err
}

// WorkflowLogger returns the [Execution.Logger] of the calling handler, but omits the
// records that a replay repeats. After a crash or a failed attempt, those since the last
// stored step are logged again. Outside of a handler, it returns [slog.Default].
func WorkflowLogger(ctx context.Context) *slog.Logger {
	if f, err := currentWorkflow(ctx); err == nil {
		return f.Logger()
	}
	if x := worker.Current(ctx); x != nil { // an at-most-once run is never replayed
		return x.Logger()
	}
	return slog.Default()
}
