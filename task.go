package scheduler

import (
	"bytes"
	"cmp"
	"context"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/trailer"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A Task is a named kind of work with typed input and output, both encoded as JSON.
// Declare it once and share the value between producers and workers. With [WithEdition], an
// input that JSON would change is refused; for other values, see [WithStrictValues].
type Task[In, Out any] struct {
	name string
	base *runSettings
}

// None is the output of tasks that have no result.
type None = struct{}

// NewTask declares a task. The options are defaults for its runs. If the name, an
// option or a type is invalid, the first call that uses the task returns
// [ErrInvalid].
//
// With [WithEdition], a task that has a handler needs [Timeout], [HeartbeatTimeout] or
// [TotalTimeout] among its defaults.
//
// Nodes and workers register the defaults of the tasks they handle with the cluster,
// which applies them to runs that only name the task, as over HTTP. With [WithEdition],
// each option that neither defaults nor the call sets comes from the registered ones. Without
// the edition, that holds only for a task that is declared without any options.
func NewTask[In, Out any](name string, defaults ...RunOption) Task[In, Out] {
	return Task[In, Out]{name: name, base: newTaskSettings(name, reflect.TypeFor[In](), reflect.TypeFor[Out](), defaults)}
}

func newTaskSettings(name string, in, out reflect.Type, defaults []RunOption) *runSettings {
	base := newSettings(strings.Clone(name))
	base.check(checkJSON("input", in))
	base.check(checkJSON("result", out))
	base.declare(defaults)
	if !slices.ContainsFunc(defaults, configuresRuns) {
		base.own = store.Inherits
	}
	base.own &^= store.OwnAttempts // AtMostOnce overrides a default, and conflicts only with a call's attempts
	base.ofTask = true
	base.encode()
	return base
}

// NewJob declares a task without a result; see [WithFunc].
func NewJob[In any](name string, defaults ...RunOption) Task[In, None] {
	return NewTask[In, None](name, defaults...)
}

// Name returns the task's name.
func (t Task[In, Out]) Name() string { return t.name }

// With binds an input and options to the task, for use in a schedule or batch. If
// the input cannot be encoded as JSON, or is nested more than 1,000 levels deep, using
// the Call returns [ErrInvalid].
func (t Task[In, Out]) With(in In, opts ...RunOption) Call {
	return newCall(t.base, opts, payload.EncodeInput(t.name, in))
}

// newCall returns a call of a task, given the outcome of encoding its input.
func newCall(task *runSettings, opts []RunOption, input payload.Encoded) Call {
	if task == nil {
		return Call{err: fmt.Errorf("uninitialized Task; use NewTask: %w", ErrInvalid)}
	}
	c := Call{settings: task, err: task.err}.with(opts)
	if input.Err != nil {
		c.err = cmp.Or(c.err, fmt.Errorf("encode input: %w: %w", ErrInvalid, input.Err))
		return c
	}
	c.input, c.loss, c.err = input.JSON, input.Loss, cmp.Or(c.err, runspec.CheckInputDepth(input.JSON))
	return c
}

// Enqueue creates a run of the task. If it returns nil, the run is durable. ctx
// applies to the call, not the run. Errors are as for [Scheduler.Enqueue].
//
// If ctx is done mid-call, the error may be [ErrOutcomeUnknown]. The Future is then
// still valid, and [Future.Wait] or [Scheduler.Get] can resolve the outcome.
func (t Task[In, Out]) Enqueue(ctx context.Context, c Client, in In, opts ...RunOption) (f Future[Out], err error) {
	f.futureRef, err = enqueueCall(ctx, c, t.name, t.With(in, opts...))
	return f, err
}

func enqueueCall(ctx context.Context, c Client, task string, call Call) (futureRef, error) {
	if c == nil {
		return futureRef{}, fmt.Errorf("scheduler: enqueue %q: %w", task, errNoClient)
	}
	id, err := c.Enqueue(ctx, call)
	if err != nil && !errors.Is(err, ErrOutcomeUnknown) {
		return futureRef{}, err
	}
	return futureRef{client: c, id: id}, err
}

// EnqueueMany atomically enqueues one run per input, applying opts to each. See
// [Scheduler.EnqueueMany] for limits and errors.
func (t Task[In, Out]) EnqueueMany(ctx context.Context, c Client, ins []In, opts ...RunOption) ([]Future[Out], error) {
	ids, ok, err := enqueueInputs(ctx, c, t.name, t.base, opts, len(ins), func(i int) payload.Encoded { return payload.EncodeInput(t.name, ins[i]) })
	if !ok {
		return nil, err
	}
	futures := make([]Future[Out], len(ids))
	for i := range ids {
		futures[i].client, futures[i].id = c, ids[i]
	}
	return futures, err
}

// enqueueInputs enqueues n runs of a task. ok is false if none was stored.
func enqueueInputs(ctx context.Context, c Client, name string, task *runSettings, opts []RunOption, n int, encode func(i int) payload.Encoded) (ids []RunID, ok bool, err error) {
	if c == nil {
		return nil, false, fmt.Errorf("scheduler: enqueue %q: %w", name, errNoClient)
	}
	if len(opts) > 0 && task != nil {
		task = task.with(opts)
	}

	calls := make([]Call, n)
	for i := range calls {
		calls[i] = newCall(task, nil, encode(i))
	}
	ids, err = c.EnqueueMany(ctx, calls)
	return ids, err == nil || errors.Is(err, ErrOutcomeUnknown), err
}

// Future returns a handle to an existing run of the task.
func (t Task[In, Out]) Future(c Client, id RunID) Future[Out] {
	return Future[Out]{futureRef: futureRef{client: c, id: id}}
}

// A Call is a task bound to an input and options; see [Task.With].
type Call struct {
	settings *runSettings // incomplete without own; see [Call.mergedSettings]
	own      callOptions
	start    *startRequest // set while SendOrStart or CallOrStart passes it through wrappers
	each     *resultSlot   // set while EnqueueEach passes it through wrappers
	input    []byte
	loss     *payload.Loss // of input; see [reviewCall]
	err      error
}

// Task returns the task's name.
func (c Call) Task() string {
	if c.settings == nil {
		return ""
	}
	return c.settings.spec.Task
}

// With returns a copy of c with further options, which override its own. A wrapper of a
// [Client] can use it to add [ForTenant] or [Meta]. If an option is invalid, using the Call
// returns [ErrInvalid].
func (c Call) With(opts ...RunOption) Call { return c.with(opts) }

func (c Call) with(opts []RunOption) Call {
	if c.err != nil || c.settings == nil || len(opts) == 0 {
		return c
	}

	if own, ok := c.own.with(c.settings, opts); ok {
		c.own = own
	} else {
		c.settings, c.own = c.mergedSettings().with(opts), callOptions{}
	}
	c.err = c.settings.err
	return c
}

// check validates everything but the size of the input, which is limited after the
// codec has encoded it.
func (c Call) check(maxPayload int) error {
	switch {
	case c.err != nil:
		return c.err
	case c.start != nil:
		return &divertedStartError{c}
	case c.settings == nil:
		return fmt.Errorf("uninitialized Call; use Task.With: %w", ErrInvalid)
	}
	return runspec.CheckPayload(nil, c.meta(), maxPayload)
}

// checkJSON rejects structs that would encode as {} because all their fields are
// unexported and they have no custom marshaler.
func checkJSON(what string, t reflect.Type) error {
	elem := t
	seen := make(map[reflect.Type]bool) // a type can be its own element, as in type T []T
	for elem.Kind() == reflect.Pointer || elem.Kind() == reflect.Slice || elem.Kind() == reflect.Array {
		if seen[elem] || hasMarshaler(elem) {
			return nil
		}
		seen[elem] = true
		elem = elem.Elem()
	}

	if elem.Kind() != reflect.Struct || elem.NumField() == 0 || hasMarshaler(elem) {
		return nil
	}

	if slices.ContainsFunc(reflect.VisibleFields(elem), reflect.StructField.IsExported) {
		return nil
	}
	return fmt.Errorf("%s of type %v has no exported fields to encode as JSON: %w", what, t, ErrInvalid)
}

func hasMarshaler(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return p.Implements(reflect.TypeFor[json.Marshaler]()) || p.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}

// A Client enqueues and queries runs. [*Scheduler] and remote clients implement it.
//
// To wrap a Client, embed it, override methods, and add the method
//
//	Unwrap() scheduler.Client
//
// [Signal.SendOrStart] and [Update.CallOrStart] pass their [Call] to Enqueue, which must
// pass it on or return an error. It then returns the ID of the recipient, which may be an
// existing run. A wrapper that implements [SignalSender] gets SendOrStart there instead.
// [EnqueueEach] passes its calls to EnqueueMany.
//
// [Task.Find], [Future.Reschedule], [Watch], [Stream.Read], [Update.Call], [SchedulesOf] and
// signals with a key need more than this interface. They use Unwrap to reach a client that
// has it, and bypass the wrapper.
type Client interface {
	Enqueue(ctx context.Context, call Call) (RunID, error)
	EnqueueMany(ctx context.Context, calls []Call) ([]RunID, error)
	// Get returns a run's current state.
	Get(ctx context.Context, id RunID) (Run, error)
	// Await blocks until the run finishes and returns it.
	Await(ctx context.Context, id RunID) (Run, error)
	Cancel(ctx context.Context, id RunID) error
	// Signal sends a signal to a run; see [Signal.Send].
	Signal(ctx context.Context, run RunID, name string, value json.RawMessage) error
	// Codec returns the codec set by [WithCodec], or nil.
	Codec() Codec
}

// A Future is a handle to a run with result type Out. It can be copied. The zero
// Future refers to no run.
type Future[Out any] struct {
	futureRef

	value *Out // set by [Value]
}

// A futureRef is the part of a [Future] that does not depend on its type. It has no
// methods, because each would be compiled again for every type of Future.
type futureRef struct {
	client Client
	id     RunID
	copied RunID // the workflow step that holds a copy of the result, if any
	err    error // why the run could not be created; see [workflow.ReadError]
}

// ID returns the run's ID.
func (f Future[Out]) ID() RunID { return f.id }

// resolved reports whether f already holds its result, as a future created by
// [Value] does. If f's run could not be created, it also returns that error.
func (f Future[Out]) resolved() (bool, error) { return f.value != nil, futureError(&f.futureRef) }

// futureError returns why the run of f could not be created, or nil.
func futureError(f *futureRef) error { return workflow.ReadError(f.err) }

// awaitExisting waits for a run that is known to exist. If this node has not
// replicated the run yet, it retries with a linearizable read.
func awaitExisting(ctx context.Context, client Client, id RunID) (run Run, err error) {
	if s, local := client.(*Scheduler); local {
		run, _, err = s.await(ctx, id, false)
	} else {
		run, err = client.Await(ctx, id)
	}
	if errors.Is(err, ErrNotFound) {
		run, err = client.Await(Linearizable(ctx), id)
	}
	return run, err
}

// findFinishedRun looks up a finished run on the local node without blocking. known is
// false if the run is unfinished or not found, or if client is remote. It is a fast
// path for reading a workflow step's dependencies, which can number in the thousands.
func findFinishedRun(client Client, id RunID) (run Run, known bool) {
	s, local := client.(*Scheduler)
	if !local || componentsOf(s).node.StandingBy() {
		return run, false
	}
	r, err := componentsOf(s).node.Runs.Find(store.RunID(id))
	if err != nil || !r.State.Final() {
		return run, false
	}
	return publicFinishedRun(r), true
}

// Cancel cancels the run; see [Scheduler.Cancel]. For a branch, it cancels the context; see [Go].
func (f Future[Out]) Cancel(ctx context.Context) error { return cancelFuture(ctx, &f.futureRef) }

func cancelFuture(ctx context.Context, f *futureRef) error {
	if f.client == nil {
		return fmt.Errorf("scheduler: cancel run %v: %w", f.id, errNoClient)
	}
	if x := worker.Current(ctx); x != nil {
		if fl, ok := x.Flow(nil).(*workflowAttempt); ok && fl.IsBranch(store.RunID(f.id)) {
			return fl.CancelBranch(store.RunID(f.id))
		}
	}
	return f.client.Cancel(ctx, f.id)
}

type futureJSON struct {
	Run   *RunID          `json:"$run,omitempty"`
	Copy  RunID           `json:"$copy,omitzero"`
	Value json.RawMessage `json:"$value,omitempty"`
}

// MarshalJSON implements [json.Marshaler], so a step's input can hold futures.
func (f Future[Out]) MarshalJSON() ([]byte, error) {
	return marshalFuture(f.futureRef, f.value, f.value != nil)
}

// marshalFuture encodes a future, or the value that result points to if it is resolved.
func marshalFuture(f futureRef, result any, resolved bool) ([]byte, error) {
	if f.err != nil {
		return nil, workflow.ReadError(f.err)
	}
	if resolved {
		value, err := payload.Marshal(result)
		if err != nil {
			return nil, err
		}
		return json.Marshal(futureJSON{Value: value})
	}
	if !f.copied.IsZero() {
		return json.Marshal(futureJSON{Run: new(f.id), Copy: f.copied})
	}
	data := append(make([]byte, 0, len(workflow.FuturePrefix)+38), workflow.FuturePrefix...) // fast path for large joins
	return append(append(data, f.id.String()...), `"}`...), nil
}

// UnmarshalJSON implements [json.Unmarshaler].
func (f *Future[Out]) UnmarshalJSON(data []byte) error {
	return unmarshalFuture(data, func(ref futureRef, resolved bool) any {
		*f = Future[Out]{futureRef: ref}
		if resolved {
			f.value = new(Out)
		}
		return f.value
	})
}

// unmarshalFuture passes a decoded future to set. If it is resolved, set returns a pointer
// to the result.
func unmarshalFuture(data []byte, set func(ref futureRef, resolved bool) any) error {
	if text, ours := bytes.CutPrefix(data, []byte(workflow.FuturePrefix)); ours && len(text) == 38 { // fast path for large joins
		if id, err := store.ParseRunID(string(text[:36])); err == nil {
			set(futureRef{id: RunID(id)}, false)
			return nil
		}
	}

	var form futureJSON
	if err := json.Unmarshal(data, &form); err != nil {
		return err
	}
	if form.Run != nil {
		set(futureRef{id: *form.Run, copied: form.Copy}, false)
		return nil
	}

	result := set(futureRef{}, true)
	if len(form.Value) == 0 {
		return nil
	}
	return json.Unmarshal(form.Value, result)
}

// byName returns the flags with which the node completes s from the task's registered
// defaults, or zero if s comes from a full definition of the task.
func (s *runSettings) byName() store.ByName {
	if s.own&store.Inherits == 0 {
		return 0
	}
	return s.own
}

// inheritance is [runSettings.byName] for a caller that may follow the rule
// edition.RegisteredOptions, under which no definition of a task counts as full.
func (s *runSettings) inheritance(registeredOptions bool) store.ByName {
	if registeredOptions && s.ofTask {
		return s.own | store.Inherits
	}
	return s.byName()
}

// origin tells the options that were passed to c from those of its task.
func (c Call) origin() *runspec.Origin {
	passed := newSettings(c.Task())
	passed.apply(slices.Concat(c.settings.overrides, c.own.list()))

	explicit := runspec.RunTemplate{Spec: &passed.spec, Meta: passed.meta}.SetOptions(passed.own)
	return &runspec.Origin{Flags: c.settings.own, Explicit: append(explicit, passed.removed...)}
}

// hostDefaults returns the defaults of a task on the node that executes the handler of ctx.
func hostDefaults(ctx context.Context, task string) *store.TaskDefaults {
	s, onNode := worker.Current(ctx).Host().(*Scheduler)
	if !onNode { // an offline replay, which ignores options
		return nil
	}
	return componentsOf(s).node.Replica.TaskDefaults(task)
}

// asDefaults converts the settings of a task to the form in which they are registered.
func (s *runSettings) asDefaults() *store.TaskDefaults {
	d := &store.TaskDefaults{Task: s.spec.Task, Meta: s.meta, Unique: s.unique, ChosenAttempts: s.chosenAttempts(), Objective: s.objective}
	if builtIn := runspec.Default(d.Task); !bytes.Equal(s.spec.Encode(), builtIn.Encode()) {
		d.Spec = s.spec.Copy()
	}
	if clock, due := s.due(); due != 0 {
		d.Clock, d.Due = clock, due
	}
	if s.debounce != nil || s.debounceMax > 0 {
		d.Debounce = &store.Debounce{MaxDelay: int64(s.debounceMax)}
		if s.debounce != nil {
			d.Debounce.Key, d.Debounce.Delay = s.debounce.Key, s.debounce.Delay
		}
	}
	return d
}

// taskWithDefaults returns the definition of a task that has the defaults d, which may be nil.
func taskWithDefaults(name string, d *store.TaskDefaults) Task[json.RawMessage, json.RawMessage] {
	s := newSettings(name)
	if d != nil {
		s.setTemplate(runspec.TemplateOf(d))
		s.choseLimit = d.ChosenAttempts
		if d.Clock == store.Wall {
			s.at = time.Unix(0, d.Due)
		} else {
			s.delay = time.Duration(d.Due)
		}
		s.check(s.checkDebounce(s.debounce))
	}
	s.encode()
	return Task[json.RawMessage, json.RawMessage]{name, s}
}

// withRawInput returns c with the given JSON as its input, compacted but not escaped.
func withRawInput(c Call, input []byte) Call {
	var compact bytes.Buffer
	if err := json.Compact(&compact, input); err != nil {
		c.err = cmp.Or(c.err, fmt.Errorf("input is not JSON: %w: %w", ErrInvalid, err))
		return c
	}
	compact.Write(trailer.Of(input))
	c.input, c.err = compact.Bytes(), cmp.Or(c.err, runspec.CheckInputDepth(compact.Bytes()))
	return c
}

// defaultsOf returns the defaults of a task that is declared with opts.
func defaultsOf(name string, opts []RunOption) (*store.TaskDefaults, error) {
	s := newSettings(name)
	s.declare(opts)
	return s.asDefaults(), s.err
}
