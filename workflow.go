package scheduler

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/fastjson"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A StepOption changes a step. Every [RunOption] is one, except [At], [Unique] and [WithID]. [In] counts from when the step has all
// that it needs. In the place of At say In(time.Until(t)), and wait for what the step needs before you ask for it.
type StepOption interface{ applyStep(*stepSettings) }

type stepOption func(*stepSettings)

func (f stepOption) applyStep(s *stepSettings) { f(s) }

func (f runOption) applyStep(s *stepSettings) { s.run = append(s.run, f) }

// stepSettings are the options of a step.
type stepSettings struct {
	run  []RunOption
	step store.Step // When, Optional and Needs
	err  error      // why there is no run that it needs
}

func newStepSettings(opts []StepOption) *stepSettings {
	s := new(stepSettings)
	for _, o := range opts {
		if o == nil {
			s.err = cmp.Or(s.err, fmt.Errorf("nil option: %w", ErrInvalid))
			continue
		}
		o.applyStep(s)
	}
	return s
}

// Needs lets a step start only after others have succeeded, besides those whose results it gets. If one of them does
// not, the step is skipped.
func Needs(steps ...interface{ ID() RunID }) StepOption {
	return stepOption(func(s *stepSettings) {
		for _, other := range steps {
			if f, ok := other.(interface{ there() (bool, error) }); ok {
				there, err := f.there()
				if s.err = cmp.Or(s.err, err); there {
					continue
				}
			}
			s.step.Needs = append(s.step.Needs, store.RunID(other.ID()))
		}
	})
}

// Optional lets the run succeed without the step. It is for runs that succeed only if all their steps do, see [WithWorkflow].
func Optional() StepOption { return stepOption(func(s *stepSettings) { s.step.Optional = true }) }

// Undo makes a step that runs only after its run has failed or was canceled, and only if all that it needs has succeeded.
// Such steps run one by one, the one that was asked for last first. One that needs nothing waits until no other step executes.
func Undo() StepOption { return stepOption(func(s *stepSettings) { s.step.When = store.StepUndo }) }

// Finally makes a step that runs at the end of its run, however that ends. It has its turn among the steps of [Undo]. The steps
// that it needs count as tidied up from then on, so [Scheduler.RetryNow] repeats them.
func Finally() StepOption {
	return stepOption(func(s *stepSettings) { s.step.When = store.StepFinally })
}

// Step asks for a run of the task as a step of the handler's own run, and returns at once. Futures within the input are
// what the step needs: it starts once all of them have succeeded, and reads their results by Wait. The step comes into the
// log when the handler next waits for something, or returns.
//
// The run knows its step by the name: a handler that is called again, after a crash or an error, gets what the step
// has returned, and the step does not run twice. It must be called in a handler.
func (t Task[In, Out]) Step(ctx context.Context, name string, in In, opts ...StepOption) Future[Out] {
	o := newStepSettings(opts)
	return askStep[Out](ctx, name, t.With(in, o.run...), o)
}

// From is [Task.Step] with the result of another step as the input.
func (t Task[In, Out]) From(ctx context.Context, name string, in Future[In], opts ...StepOption) Future[Out] {
	if in.given != nil {
		return t.Step(ctx, name, *in.given, opts...)
	}
	o := newStepSettings(opts)
	var none In
	call := t.With(none, o.run...)
	if in.err != nil && call.err == nil {
		call.err = in.err
	}
	return askStep[Out](ctx, name, call.from(in.id, o), o)
}

// resultOf begins the input of a step that is to get the result of the run whose ID follows.
const resultOf = `{"$result":"`

// from returns the call with the result of another step as its input.
func (c Call) from(id RunID, o *stepSettings) Call {
	c.input = fmt.Appendf(nil, `%s%v"}`, resultOf, id)
	o.step.Needs = append(o.step.Needs, store.RunID(id))
	return c
}

func askStep[Out any](ctx context.Context, name string, call Call, o *stepSettings) Future[Out] {
	f, err := flowOf(ctx)
	if err != nil {
		return Future[Out]{err: fmt.Errorf("scheduler: step %q: %w", name, err)}
	}
	id, err := f.ask(ctx, name, call, o, store.StepTask)
	if err != nil {
		return Future[Out]{err: fmt.Errorf("scheduler: step %q: %w", name, err)}
	}
	return Future[Out]{client: f.client, id: RunID(id)}
}

// Step does something in the handler itself, and only once: when the handler is called again, Step returns what f has
// returned. That is on disk before Step returns. If the process dies before f has returned, f is called again. Outside of a
// handler Step just calls f.
//
// If the handler returns the error of f, the run is tried again, and f is called again. If the handler goes on after the error, the
// error is kept like a result.
//
// If f fails after the handler's context has ended, as in a shutdown, Step does not return: the handler ends there, as if it had
// returned the error. So the run is tried again, unless the error is [Permanent].
func Step[T any](ctx context.Context, name string, f func(ctx context.Context) (T, error)) (T, error) {
	fl, err := flowOf(ctx)
	switch {
	case errors.Is(err, errNoHandler):
		return f(ctx)
	case err != nil:
		var none T
		return none, fmt.Errorf("scheduler: step %q: %w", name, err)
	}
	out, err := once(ctx, fl, name, f)
	if err != nil {
		fl.Stop(ctx, err)
	}
	return out, err
}

// once is [Step] in a handler.
func once[T any](ctx context.Context, fl *flow, name string, f func(ctx context.Context) (T, error)) (out T, err error) {
	id, r, err := fl.known(ctx, name)
	if err != nil {
		return out, fmt.Errorf("scheduler: step %q: %w", name, err)
	}

	if r != nil {
		if r.Step.Kind != store.StepValue {
			return out, fl.Misfit(fmt.Errorf("step %q was a run of task %q, and this release does it in the handler", name, r.Spec.Task))
		}

		run, err := ended(r).readable(ctx, fl.client)
		if err != nil {
			return out, err
		}
		if out, err = resultOfRun[T](run); err != nil && run.State == Succeeded {
			err = misfit(ctx, run, err)
		}
		return out, err
	}

	if err := fl.Foresee(ctx); err != nil {
		return out, fmt.Errorf("scheduler: step %q: %w", name, err)
	}
	out, err = f(ctx)
	n := store.NewStep{Run: store.NewRun{ID: id}, Step: store.Step{Name: name, Kind: store.StepValue}}
	if err != nil {
		n.Error = worker.CutError(cmp.Or(err.Error(), "error without a text"))
		fl.Add(n, &here.spec)
		return out, err
	}
	result, err := fastjson.Marshal(out)
	if err == nil {
		n.Result, err = fl.attempt.Seal(ctx, result)
	}
	if err != nil {
		return out, fmt.Errorf("scheduler: step %q: encode result: %w", name, err)
	}
	if size := len(n.Result); size > fl.maxPayload {
		return out, worker.Permanent(fmt.Errorf("scheduler: step %q: %w", name, &worker.SizeError{What: "result", Size: size, Limit: fl.maxPayload}))
	}
	fl.Add(n, &here.spec)
	if err := fl.Flush(ctx); err != nil {
		return out, fmt.Errorf("scheduler: step %q: %w", name, err)
	}
	return out, nil
}

// WaitAll returns the results of all futures in their order, or the error of the first one that has none.
func WaitAll[T any](ctx context.Context, futures []Future[T]) ([]T, error) {
	out := make([]T, len(futures))
	known := joined(ctx, futures)
	for i, f := range futures {
		var err error
		if known != nil && known[i] != nil {
			out[i], err = f.resultOf(ctx, ended(known[i]))
		} else {
			out[i], err = f.Wait(ctx)
		}
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// joined returns the runs of futures that were the input of a step, as far as this node knows at once that they have ended; nil if they were
// not. A join has thousands: to look for each by itself would be to wait for the state's lock as often.
func joined[T any](ctx context.Context, futures []Future[T]) []*store.Run {
	x := worker.Current(ctx)
	if x == nil || slices.ContainsFunc(futures, func(f Future[T]) bool { return f.client != nil || f.given != nil || f.err != nil }) {
		return nil
	}
	s, here := x.Host().(*Scheduler)
	if !here {
		return nil
	}
	ids := make([]store.RunID, len(futures))
	for i, f := range futures {
		ids[i] = store.RunID(f.id)
	}
	return in(s).node.Ended(ids)
}

// Sleep waits for d. A handler that is called again meanwhile goes on waiting: the time does not begin again.
func Sleep(ctx context.Context, name string, d time.Duration) error {
	f, err := flowOf(ctx)
	if err != nil {
		return fmt.Errorf("scheduler: sleep %q: %w", name, err)
	}

	call := Call{settings: newSettings("sleep").with([]RunOption{ExpireAfter(max(d, 1))})}
	id, err := f.ask(ctx, name, call, new(stepSettings), store.StepSleep)
	if err != nil {
		return fmt.Errorf("scheduler: sleep %q: %w", name, err)
	}

	run, err := f.wait(ctx, id)
	if err == nil && run.State != Succeeded {
		err = newRunError(run)
	}
	return err
}

// Value returns a future that has its result already: for tests, and for functions that take futures.
func Value[T any](v T) Future[T] { return Future[T]{given: &v} }

// WithWorkflow registers a handler that only says which steps there are, and returns the one whose result is the run's. The
// handler is not needed any more then: the log starts each step when it has what it needs. The run succeeds if all
// steps do, except for those that are [Optional].
func WithWorkflow[In, Out any](task Task[In, Out], f func(ctx context.Context, in In) (Future[Out], error)) Option {
	if f == nil {
		return refusal(fmt.Errorf("workflow of task %q is nil: %w", task.name, ErrInvalid))
	}
	return handles(task.name, task.base, handler(handsOver(f)), decodes[In])
}

// handsOver makes a handler of one that returns a future.
func handsOver[In, Out any](f func(ctx context.Context, in In) (Future[Out], error)) func(ctx context.Context, in In) (json.RawMessage, error) {
	return func(ctx context.Context, in In) (json.RawMessage, error) {
		last, err := f(ctx, in)
		switch {
		case err != nil:
			return nil, err
		case last.err != nil:
			return nil, last.err
		case last.given != nil:
			return fastjson.Marshal(*last.given)
		}
		return followed(ctx, store.RunID(last.id))
	}
}

// StepsTask is the task of schedules that have steps in the place of a task ([WithScheduleFile]), and of their runs.
const StepsTask = reconcile.StepsTask

// writtenSteps is the handler of schedules that have steps in the place of a task: it asks for what was written down.
func writtenSteps(ctx context.Context, input json.RawMessage) (last Future[json.RawMessage], err error) {
	steps, err := reconcile.ReadSteps(input)
	if err != nil {
		return last, err
	}

	asked := make(map[string]Future[json.RawMessage], len(steps.All))
	for _, s := range steps.All {
		o := &stepSettings{step: store.Step{When: s.When, Optional: s.Optional}}
		for _, need := range s.Needs {
			o.step.Needs = append(o.step.Needs, store.RunID(asked[need].id))
		}
		call := Call{settings: &settings{spec: *s.Spec, meta: s.Meta}, input: s.Input}
		if s.From != "" {
			call = call.from(asked[s.From].id, o)
		}
		f := askStep[json.RawMessage](ctx, s.Name, call, o)
		if f.err != nil {
			return last, f.err
		}
		asked[s.Name] = f
	}
	return asked[steps.Result], nil
}

// A Signal is a kind of message to a run from outside, such as an approval.
type Signal[T any] struct{ name string }

// NewSignal declares a signal.
func NewSignal[T any](name string) Signal[T] { return Signal[T]{name} }

// An Approval is what a person has decided: the value of a Signal[Approval].
type Approval struct {
	Approved bool   `json:"approved"`
	By       string `json:"by,omitempty"`
	Note     string `json:"note,omitempty"`
}

// Name returns the signal's name, which is also the task of the steps that wait for it.
func (g Signal[T]) Name() string { return g.name }

// Next asks for the next message that comes to the handler's run. The first Next gets the first one, also if it came before.
// With [ExpireAfter] the future has [ErrExpired] if none comes in time.
func (g Signal[T]) Next(ctx context.Context, opts ...StepOption) Future[T] {
	f, err := flowOf(ctx)
	if err != nil {
		return Future[T]{err: fmt.Errorf("scheduler: signal %q: %w", g.name, err)}
	}
	o := newStepSettings(opts)
	call := Call{settings: newSettings(g.name).with(o.run)}
	id, err := f.ask(ctx, f.NextSignal(g.name), call, o, store.StepSignal)
	if err != nil {
		return Future[T]{err: fmt.Errorf("scheduler: signal %q: %w", g.name, err)}
	}
	return Future[T]{client: f.client, id: RunID(id)}
}

// Send sends a message to a run, or answers the step of a run that waits for one, if run is that step's ID. An answer that comes before all that
// the step [Needs] has succeeded is kept until then.
// Errors: [ErrNotFound]; [ErrConflict] if the run has ended, or if the step was answered before: the error says by whom, and when; those of
// every call.
//
// An [Approval] that does not say by whom it is has the author that [By] has put into ctx.
func (g Signal[T]) Send(ctx context.Context, c Client, run RunID, v T) error {
	if c == nil {
		return fmt.Errorf("scheduler: signal %q: %w", g.name, errNoClient)
	}
	if a, is := any(&v).(*Approval); is && a.By == "" {
		if by := cluster.AuthorOf(ctx); by != nil {
			a.By, a.Note = by.Name, cmp.Or(a.Note, by.Note)
		}
	}
	value, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("scheduler: signal %q: encode: %w: %w", g.name, ErrInvalid, err)
	}
	if codec := c.Codec(); codec != nil { // it may have a key for each customer, whom the run names
		of, err := c.Get(Linearizable(ctx), run)
		if err != nil {
			return fmt.Errorf("scheduler: signal %q: %w", g.name, err)
		}
		if value, err = worker.Seal(ctx, codec, of, value); err != nil {
			return fmt.Errorf("scheduler: signal %q: %w", g.name, err)
		}
	}
	return c.Signal(ctx, run, g.name, value)
}

// Signal sends a message to a run; see [Signal.Send].
func (s *Scheduler) Signal(ctx context.Context, run RunID, name string, value json.RawMessage) (err error) {
	defer during(&err, "signal %q to run %v", name, run)
	if err := s.check(); err != nil {
		return err
	}
	if err := reconcile.Name("signal name", name); err != nil {
		return err
	}
	if len(value) > in(s).cfg.MaxPayload {
		return fmt.Errorf("%d bytes, where WithMaxPayload allows %d: %w", len(value), in(s).cfg.MaxPayload, ErrPayloadTooLarge)
	}
	if len(value) > 0 && !json.Valid(value) {
		return fmt.Errorf("the value is not JSON: %w", ErrInvalid)
	}
	return in(s).node.Signal(ctx, store.RunID(run), name, value)
}

// errNoHandler is for calls that only a handler can make.
var errNoHandler = fmt.Errorf("not called by a handler of this scheduler: %w", ErrInvalid)

// A flowHost is a worker that is a process of its own, whose handlers ask a node for their steps.
type flowHost interface {
	Client
	StepLog(x *worker.Execution) workflow.StepLog
	MaxPayload() int
}

// A flow is an attempt whose handler asks for steps.
type flow struct {
	*workflow.Flow
	attempt *worker.Execution
	client  Client // of the futures
	log     workflow.StepLog

	maxPayload int
}

func flowOf(ctx context.Context) (*flow, error) {
	x := worker.Current(ctx)
	if x == nil {
		return nil, errNoHandler
	}
	if f, ok := x.Flow(nil).(*flow); ok {
		return f, nil
	}

	f := &flow{attempt: x}
	switch host := x.Host().(type) {
	case *Scheduler:
		f.client, f.log, f.maxPayload = host, in(host).node.StepLog(x.ID()), in(host).cfg.MaxPayload
	case flowHost:
		f.client, f.log, f.maxPayload = host, host.StepLog(x), host.MaxPayload()
	default:
		return nil, errNoHandler
	}
	return x.Flow(func() any {
		f.Flow = workflow.NewFlow(x, f.log)
		return f
	}).(*flow), nil
}

// known notes that the handler does a step itself, and returns its ID and what is known of it already.
func (f *flow) known(ctx context.Context, name string) (store.RunID, *store.Run, error) {
	if err := reconcile.Name("step name", name); err != nil {
		return store.RunID{}, nil, err
	}
	return f.Name(ctx, name)
}

// ask asks for a step unless the run has it already.
func (f *flow) ask(ctx context.Context, name string, call Call, o *stepSettings, kind store.StepKind) (id store.RunID, err error) {
	defer func() {
		if err != nil {
			f.Stop(ctx, err)
		}
	}()
	if err := cmp.Or(o.err, call.check(f.maxPayload), reconcile.Name("step name", name)); err != nil {
		return store.RunID{}, err
	}
	set := call.whole()
	switch {
	case set.unique != "" || !set.id.IsZero():
		return store.RunID{}, fmt.Errorf("Unique and WithID are not for steps, which are known by their names: %w", ErrInvalid)
	case !set.at.IsZero():
		return store.RunID{}, fmt.Errorf("At is not for steps, say In(time.Until(t)): %w", ErrInvalid)
	}

	step := o.step
	step.Name, step.Kind, step.Delay = name, kind, int64(set.delay)
	step.Needs = append(step.Needs, futuresIn(call.input)...)
	input, err := f.seal(ctx, name, call)
	if err != nil {
		return store.RunID{}, err
	}
	return f.Ask(ctx, store.NewStep{Run: store.NewRun{Input: input, Key: set.spec.Key, Meta: set.meta}, Step: step}, &set.spec)
}

// seal returns the input of a step as the codec encodes it. The name of another step, whose result it is, stays readable.
func (f *flow) seal(ctx context.Context, name string, call Call) ([]byte, error) {
	if f.client.Codec() == nil || bytes.HasPrefix(call.input, []byte(resultOf)) {
		return call.input, nil
	}
	of, meta := f.attempt.Run(), call.settings.meta
	if of.More != nil {
		meta = store.InheritMeta(of.More.Meta, meta)
	}
	r := Run{
		Task: call.Task(), Queue: call.settings.spec.Queue, Tenant: cmp.Or(call.settings.spec.Tenant, of.Spec.Tenant),
		Parent: RunID(of.ID), Step: name, Meta: metaOf(meta),
	}
	ctx, cancel := f.attempt.Lasting(ctx) // a handler whose time is over may still ask for what tidies up
	defer cancel()
	return worker.Seal(ctx, f.client.Codec(), r, call.input)
}

// here are the settings of what a handler does itself.
var here = newSettings("step")

// wait returns a step once it has ended.
func (f *flow) wait(ctx context.Context, id store.RunID) (run Run, err error) {
	defer during(&err, "wait for run %v", id)
	r, err := f.Wait(ctx, id)
	if err != nil {
		return Run{}, err
	}
	return ended(r), nil
}

// ended returns the public form of a run that has ended: it does not depend on what time it is.
func ended(r *store.Run) Run { return view(r, 0, 0) }

// over is called with what the handler has returned. A handler that returns the error of a step has failed for good: it would
// get the same answer again.
func (f *flow) over(ctx context.Context, err error) error {
	if unfit := f.Unfit(); unfit != nil {
		return unfit
	}
	if err == nil {
		return f.End(ctx)
	}
	if lost := f.Fail(ctx); lost != nil { // it is tried again, or nobody would tidy up
		return fmt.Errorf("%w; the handler had failed: %v", lost, err) // not %w: that error may say that it is final
	}

	text, mine := err.Error(), 0
	for _, failed := range runErrors(err) {
		if name, is := f.NameOf(store.RunID(failed.Run)); is { // people know it by its name
			text = strings.ReplaceAll(text, failed.Error(), fmt.Sprintf("step %q: %v", name, failed.Err))
			mine++
		}
	}
	if mine == 0 {
		return err
	}
	if mine > 1 { // lists have only the first line of an error, and each of the joined ones stands on its own
		text = strings.ReplaceAll(text, "\n", "; ")
	}
	return worker.Permanent(passedError{err, text})
}

// followed leaves the result of the handler's run to a step, or returns it if the step has ended: no entry brings it then.
func followed(ctx context.Context, id store.RunID) (json.RawMessage, error) {
	f, err := flowOf(ctx)
	if err != nil {
		return nil, err
	}
	if !f.Has(id) {
		return nil, fmt.Errorf("scheduler: the result must come from a step of this run, and run %v is none: %w", id, ErrInvalid)
	}

	if f.Gathered(id) {
		f.attempt.Follow(id, false)
		return nil, nil
	}
	r, err := f.log.Step(ctx, id)
	switch {
	case errors.Is(err, ErrNotFound) || err == nil && !r.State.Final(): // it is yet to be asked for, or runs
		f.attempt.Follow(id, false)
		return nil, nil
	case err != nil:
		return nil, err
	}
	run, err := ended(r).readable(ctx, f.client)
	if err != nil {
		return nil, err
	}
	result, err := resultOfRun[json.RawMessage](run)
	f.attempt.Follow(id, err == nil)
	return result, err
}
