package scheduler

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A Signal is a type of message sent to a run from outside, such as an approval. Each
// signal is delivered to exactly one call of [Signal.Receive]. Until then it is buffered
// and listed in [Run].UnreadSignals.
//
// A value that does not decode as T is not delivered. Receive keeps waiting, and steps
// that depend on it do not start. If the problem is detected while sending, the sender
// gets [ErrInvalid]. If it is detected later, UnreadSignals marks the value undecodable.
//
// To check whether a value decodes, the scheduler may replay the run's handler. In
// two cases, only the value's JSON structure is checked:
//   - Receive was called inside a [Step] function.
//   - The handler has already returned; see [ValidateAfterReturn].
type Signal[T any] struct{ signalSpec }

// A signalSpec is the part of a [Signal] or [Update] that is not generic. Like a
// [futureRef], it has no methods.
type signalSpec struct {
	name      string
	valueType reflect.Type
	shape     string
	exact     bool             // shape accepts only values that decode as valueType
	kind      store.SignalKind // zero for an update
	key       string
}

func newSignalSpec(name string, valueType reflect.Type) signalSpec {
	shape, exact := workflow.ShapeOf(valueType)
	return signalSpec{name: strings.Clone(name), valueType: valueType, shape: shape, exact: exact}
}

// NewSignal declares a named type of message that can be sent to a run.
func NewSignal[T any](name string) Signal[T] {
	spec := newSignalSpec(name, reflect.TypeFor[T]())
	spec.kind = workflow.SignalKindOf(spec.valueType)
	return Signal[T]{spec}
}

// An Approval is a person's decision, for use as a Signal[Approval]. The console offers
// Approve and Reject for this type, and for any struct with the boolean field "approved".
type Approval struct {
	Approved bool   `json:"approved"`
	By       string `json:"by,omitempty"`
	Note     string `json:"note,omitempty"`
}

// Name returns the signal's name, which is also the task name of steps that wait for it.
func (sig Signal[T]) Name() string { return sig.name }

// Receive declares a step of the given name that waits for the oldest unread
// signal of this type. With [ExpireAfter], its future fails with [ErrExpired] if
// none arrives in time, and at once if the duration is not positive. It must be
// called in a handler.
func (sig Signal[T]) Receive(ctx context.Context, name string, opts ...StepOption) Future[T] {
	return Future[T]{futureRef: receiveSignal(ctx, &sig.signalSpec, name, opts)}
}

func receiveSignal(ctx context.Context, sig *signalSpec, name string, opts []StepOption) futureRef {
	f, err := currentWorkflow(ctx)
	if err != nil {
		return futureRef{err: opError(err, "signal %q", sig.name)}
	}
	id, err := f.declareWait(ctx, sig, name, false, opts)
	if err != nil {
		return futureRef{err: f.NoteUndeclared(ctx, opError(err, "signal %q", sig.name))}
	}
	return futureRef{client: f.client, id: id}
}

// declareWait adds the step that waits for the signal, or for the update of the same name.
func (f *workflowAttempt) declareWait(ctx context.Context, sig *signalSpec, name string, update bool, opts []StepOption) (RunID, error) {
	o := newStepSettings(opts)
	o.step.Kind, o.step.More = store.StepSignal, &store.StepMore{Shape: sig.shape, Update: update, SignalKind: sig.kind}
	n, spec, err := f.newStep(ctx, name, &Call{settings: newSettings(sig.name).with(o.run)}, o)
	if err != nil {
		return RunID{}, err
	}

	decoder := signalValidator(sig, f.client.Codec())
	if o.validateAfterReturn {
		decoder.Guard = store.GuardReplay
	}
	id, err := f.DeclareSignal(ctx, n, spec, decoder)
	return RunID(id), err
}

// ValidateAfterReturn makes [Signal.Receive] fully decode a signal that arrives after
// the handler has returned. That happens when a handler declares steps without waiting
// for them, as [WithGraph] does. By default, only the JSON structure of such a
// signal is checked, so a malformed timestamp could reach the dependent steps.
//
// With this option, the handler is called again to decode the signal. It must declare the
// same steps and have no other side effects. The option has no effect on other kinds of
// step, or until every node is upgraded to data format level 2; see [ErrFormatLevel].
func ValidateAfterReturn() StepOption {
	return stepOptionFunc(func(s *stepSettings) { s.validateAfterReturn = true })
}

func signalValidator(sig *signalSpec, codec Codec) workflow.SignalPayloadValidator {
	valueType := cmp.Or(sig.valueType, reflect.TypeFor[any]()) // nil in a zero Signal
	d := workflow.SignalPayloadValidator{Guard: store.GuardShape, Decode: func(value []byte) error {
		return decodeResult(value, reflect.New(valueType).Interface())
	}}
	if !sig.exact {
		d.Guard = store.GuardHandler
	} else if codec != nil {
		d.Guard = store.GuardCodec
	}
	return d
}

// Next is like [Signal.Receive], but names the waiting step automatically. For a signal
// "paid", successive calls use "paid", "paid 2", "paid 3" and so on. Prefer Receive
// unless the calls form a simple loop. If calls are added, removed or reordered, or a
// retry takes another branch, signals already received are replayed to the wrong calls.
func (sig Signal[T]) Next(ctx context.Context, opts ...StepOption) Future[T] {
	return Future[T]{futureRef: receiveNextSignal(ctx, &sig.signalSpec, opts)}
}

func receiveNextSignal(ctx context.Context, sig *signalSpec, opts []StepOption) futureRef {
	f, err := currentWorkflow(ctx)
	if err != nil {
		return futureRef{err: opError(err, "signal %q", sig.name)}
	}
	name, err := f.NextWaitName(ctx, sig.name)
	if err != nil {
		return futureRef{err: f.NoteUndeclared(ctx, opError(err, "signal %q", sig.name))}
	}
	return receiveSignal(ctx, sig, name, opts)
}

// WithKey returns a copy of the signal that is sent with an idempotency key of
// up to 255 bytes. If the run has already accepted a signal of the same name and
// key, sending succeeds without effect, even after the run has finished. A run
// remembers its last 1,000 keys. An empty key disables the check.
func (sig Signal[T]) WithKey(key string) Signal[T] {
	sig.key = key
	return sig
}

// Send sends v to a run, which reads it with [Signal.Receive]. Steps have run IDs too,
// so run may instead identify one Receive step. The signal is buffered until the
// receiving step's dependencies ([Needs]) have succeeded. If v is an [Approval] whose
// By field is empty, Send fills it with the author set on ctx; see [By].
//
// Errors: [ErrNotFound]; [ErrConflict] if the run has finished or the step already has
// a signal (the error names that signal's sender and time); [ErrFormatLevel] if the
// cluster does not support [Signal.WithKey] yet; the common write errors listed in
// the package documentation.
func (sig Signal[T]) Send(ctx context.Context, c Client, run RunID, v T) error {
	return sendSignal(ctx, c, &sig.signalSpec, run, v)
}

func sendSignal(ctx context.Context, c Client, sig *signalSpec, run RunID, v any) error {
	value, err := marshalSignal(ctx, c, sig, v)
	if err != nil {
		return opError(err, "signal %q", sig.name)
	}
	if sig.key != "" {
		_, err := sendSignalRequest(ctx, c, sig, SignalRequest{Run: run, Value: value})
		return err
	}
	if value, err = encodeSignal(ctx, c, run, value); err != nil {
		return opError(err, "signal %q", sig.name)
	}
	return c.Signal(ctx, run, sig.name, value)
}

// SendOrStart sends a signal to the run that has the call's [Unique] key or
// [WithID] ID. If there is none, it atomically enqueues the call with the signal
// buffered. It returns the ID of the run that got the signal.
//
// If the existing run's handler has already returned, SendOrStart waits for that run to
// finish and then starts a new one. The new run starts even if the signal is a
// duplicate, because [Signal.WithKey] deduplicates signals only within one run.
//
// Errors: [ErrInvalid] if the call has neither option; [ErrConflict] if a
// finished run still holds the key or ID; [ErrFormatLevel]; any error from
// [Signal.Send] and [Scheduler.Enqueue].
func (sig Signal[T]) SendOrStart(ctx context.Context, c Client, call Call, v T) (RunID, error) {
	return sendSignalOrStart(ctx, c, &sig.signalSpec, call, v)
}

func sendSignalOrStart(ctx context.Context, c Client, sig *signalSpec, call Call, v any) (RunID, error) {
	value, err := marshalSignal(ctx, c, sig, v)
	if err != nil {
		return RunID{}, opError(err, "signal %q", sig.name)
	}
	return sendSignalRequest(ctx, c, sig, SignalRequest{Start: &call, Value: value})
}

func marshalSignal(ctx context.Context, c Client, sig *signalSpec, v any) ([]byte, error) {
	if c == nil {
		return nil, errNoClient
	}
	if a, ok := v.(Approval); ok && sig.valueType == reflect.TypeFor[Approval]() && a.By == "" {
		if by := cluster.AuthorOf(callerContext(ctx, c)); by != nil {
			a.By, a.Note = by.Name, cmp.Or(a.Note, by.Note)
			v = a
		}
	}
	value, err := acceptValue(ctx, c, message.LintMessageChanged, sig.name, payload.EncodeAs(sig.name, sig.valueType, v, 0))
	if err != nil {
		return nil, fmt.Errorf("encode value: %w: %w", ErrInvalid, err)
	}
	return value, nil
}

func sendSignalRequest(ctx context.Context, c Client, sig *signalSpec, req SignalRequest) (RunID, error) {
	ctx = callerContext(ctx, c)
	sender, ok := bridge.As[SignalSender](c)
	if !ok {
		return RunID{}, opError(unsupportedError(c, "SignalSender"), "signal %q", sig.name)
	}
	req.Name, req.Key = sig.name, sig.key
	send := sealingSender(c, "signal", sender.SendSignal)
	if sendsOwnSignals(c) {
		return send(ctx, req)
	}
	return sendThrough(ctx, c, req, send)
}

// sendsOwnSignals reports whether SendOrStart goes straight to an application's
// [SignalSender]: c is one, or wraps no client that could deliver a [startRequest].
func sendsOwnSignals(c Client) bool {
	_, isSender := c.(SignalSender)
	_, builtIn := ownExtensions(c)
	return isSender && !builtIn || extensionsOf(c).SendRequest == nil
}

// sealingSender makes send encode the value first. That must follow the wrappers of c,
// since the codec may select its key by a tenant that they set.
func sealingSender(c Client, kind string, send requestSender) requestSender {
	return func(ctx context.Context, req SignalRequest) (RunID, error) {
		if err := req.seal(ctx, c); err != nil {
			return RunID{}, opError(err, "%s %q", kind, req.Name)
		}
		return send(ctx, req)
	}
}

// seal encodes req.Value with the client's codec.
func (req *SignalRequest) seal(ctx context.Context, c Client) (err error) {
	switch {
	case req.Start == nil:
		req.Value, err = encodeSignal(ctx, c, req.Run, req.Value)
	case req.Start.err == nil && req.Start.settings != nil: // otherwise SendSignal reports it
		set := inheritTenant(ctx, []Call{*req.Start})[0].mergedSettings()
		req.Value, err = worker.Seal(ctx, c.Codec(), Run{
			ID: RunID(set.id), Task: set.spec.Task, Queue: set.spec.Queue, Tenant: set.spec.Tenant, Meta: metaMap(set.meta), UniqueKey: set.unique,
		}, req.Value)
	}
	return err
}

// encodeSignal encodes a signal value with the client's codec. It fetches the
// recipient first, because the encryption key may depend on the run.
func encodeSignal(ctx context.Context, c Client, id RunID, value []byte) ([]byte, error) {
	if c.Codec() == nil {
		return value, nil
	}
	run, err := c.Get(Linearizable(ctx), id)
	if err != nil {
		return nil, err
	}
	return worker.Seal(ctx, c.Codec(), run, value)
}

// A SignalRequest sends an untyped signal to an existing or new run. Exactly
// one of Run and Start is set.
type SignalRequest struct {
	Run   RunID // see [Signal.Send]
	Start *Call // see [Signal.SendOrStart]
	Name  string
	Value json.RawMessage // stored as is, without applying the codec
	Key   string          // see [Signal.WithKey]
}

// A SignalSender is a [Client] that supports [Signal.WithKey] and
// [Signal.SendOrStart], as [Scheduler] and the remote client do.
type SignalSender interface {
	SendSignal(ctx context.Context, req SignalRequest) (RunID, error)
}

// Signal sends an untyped signal to a run; see [Signal.Send].
func (s *Scheduler) Signal(ctx context.Context, run RunID, name string, value json.RawMessage) error {
	_, err := s.SendSignal(ctx, SignalRequest{Run: run, Name: name, Value: value})
	return err
}

// SendSignal sends an untyped signal and returns the ID of the recipient. For
// errors, see [Signal.Send] and [Signal.SendOrStart].
func (s *Scheduler) SendSignal(ctx context.Context, req SignalRequest) (RunID, error) {
	id, err := s.sendSignal(callerContext(ctx, s), &req)
	if err == nil {
		return RunID(id), nil
	}
	if !errors.Is(err, ErrOutcomeUnknown) {
		id = store.RunID{}
	}
	if req.Start != nil {
		return RunID(id), opError(err, "signal %q to task %q", req.Name, req.Start.Task())
	}
	return RunID(id), opError(err, "signal %q to run %v", req.Name, req.Run)
}

func (s *Scheduler) sendSignal(ctx context.Context, req *SignalRequest) (id store.RunID, err error) {
	start, err := s.prepareSignal(ctx, req)
	if err != nil {
		return id, err
	}
	signal := store.Signal{Name: req.Name, Value: req.Value, Key: req.Key}
	if owner := ownerOf(ctx, s); owner != nil {
		return owner.Deliver(ctx, store.RunID(req.Run), start, signal)
	}
	if start == nil {
		return componentsOf(s).node.Workflows.Signal(ctx, store.RunID(req.Run), signal)
	}
	start.Signal = &signal
	return componentsOf(s).node.Workflows.SignalOrStart(ctx, req.Start.Task(), start)
}

// prepareSignal validates req, and returns the command that enqueues req.Start, if set.
func (s *Scheduler) prepareSignal(ctx context.Context, req *SignalRequest) (*store.Enqueue, error) {
	if ownerOf(ctx, s) == nil {
		if err := s.checkAndSync(ctx); err != nil {
			return nil, err
		}
	}
	cfg := componentsOf(s).cfg
	if err := req.validate(cfg.MaxPayload); err != nil || req.Start == nil {
		return nil, err
	}
	if err := reviewCall(ctx, s, cfg.Edition, req.Start); err != nil {
		return nil, err
	}
	e, err := newEnqueue(ctx, cfg.Edition, []Call{*req.Start}, cfg.MaxPayload, false)
	if err != nil {
		return nil, err
	}
	return e, node.EncodeInputs(ctx, cfg.Codec, e, cfg.MaxPayload)
}

func (req *SignalRequest) validate(maxPayload int) error {
	err := runspec.CheckName("signal name", req.Name)
	if req.Key != "" {
		err = cmp.Or(err, runspec.CheckName("idempotency key", req.Key))
	}
	if req.Start != nil {
		err = cmp.Or(err, req.Start.check(maxPayload))
	}
	switch {
	case err != nil:
		return err
	case len(req.Value) > maxPayload:
		return fmt.Errorf("value has %d bytes, but --max-payload (in Go, WithMaxPayload) allows %d: %w", len(req.Value), maxPayload, ErrPayloadTooLarge)
	case len(req.Value) > 0 && !json.Valid(req.Value):
		return fmt.Errorf("the signal value is not JSON: %w", ErrInvalid)
	case req.Start != nil && !req.Run.IsZero():
		return fmt.Errorf("only one of Run and Start may be set: %w", ErrInvalid)
	case req.Start != nil && req.Start.storedDebounce() != nil:
		return debounceConflict("SendOrStart", "the run that receives the signal must be identified by Unique or WithID")
	case req.Start != nil && req.Start.unique() == "" && req.Start.settings.id.IsZero():
		return fmt.Errorf("the Unique or WithID option is required to identify the run that receives the signal: %w", ErrInvalid)
	}
	return nil
}

// An UnreadSignal is a signal that a run accepted and its handler has not read.
type UnreadSignal struct {
	Name string `json:"name"`
	// Value is read-only, and encoded by the codec if there is one. It is omitted
	// where the values of a run would exceed 256 KiB.
	Value json.RawMessage `json:"value,omitempty"`
	By    string          `json:"by,omitzero"`
	At    time.Time       `json:"at,omitzero"`

	// Undecodable marks a signal that was set aside and will never be read. A run
	// retains the last eight.
	Undecodable bool `json:"undecodable,omitzero"`

	// Update marks a request of the [Update] with this name.
	Update bool `json:"update,omitzero"`
}

// maxUnreadValues limits the total bytes of signal values in [Run].UnreadSignals, so
// that a Run fits in a gRPC message.
const maxUnreadValues = 256 << 10

func unreadSignals(r *store.Run) (list []UnreadSignal) {
	if r.Steps() == nil || r.IsSignalWait() && r.State == store.Succeeded {
		return nil
	}
	budget := maxUnreadValues
	for i, s := range slices.Concat(r.Steps().Signals, r.Waits().Rejected) {
		if len(s.Value) > budget {
			s.Value = nil
		}
		budget -= len(s.Value)
		list = append(list, UnreadSignal{s.Name, s.Value, s.By, timeFromNanos(s.At), i >= len(r.Steps().Signals), s.Request != 0})
	}
	return list
}

// A requestSender delivers a signal or an update's request, and returns its recipient.
type requestSender = func(context.Context, SignalRequest) (RunID, error)

// A startRequest is the message of a SendOrStart or CallOrStart. It travels inside its
// [Call] through the Enqueue methods of a [Client] and its wrappers, which may change or
// reject the call. The innermost client then delivers it instead of enqueueing.
type startRequest struct {
	req  SignalRequest
	send requestSender

	mu        sync.Mutex
	sent      bool
	recipient RunID
	err       error
}

// sendThrough sends req, by way of c.Enqueue if it may start a run.
func sendThrough(ctx context.Context, c Client, req SignalRequest, send requestSender) (RunID, error) {
	if req.Start == nil {
		return send(ctx, req)
	}
	r := &startRequest{req: req, send: send}
	call := *req.Start
	call.start = r
	_, err := c.Enqueue(ctx, call)
	if diverted, ok := errors.AsType[*divertedStartError](err); ok {
		return r.deliver(ctx, diverted.call)
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if err == nil && !r.sent {
		return RunID{}, opError(fmt.Errorf("client %T did not pass the Call on from Enqueue: %w", c, ErrInvalid), "send %q to task %q", req.Name, call.Task())
	}
	return r.recipient, cmp.Or(err, r.err) // a wrapper may ignore the error of a duplicate run
}

// deliver sends the message with the final form of its call. If a wrapper retries, a
// message that may have arrived is not sent again.
func (r *startRequest) deliver(ctx context.Context, call Call) (RunID, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	mayHaveArrived := r.sent && (r.err == nil || errors.Is(r.err, ErrOutcomeUnknown))
	if !mayHaveArrived {
		call.start = nil
		r.req.Start = &call
		r.recipient, r.err = r.send(ctx, r.req)
		r.sent = true
	}
	return r.recipient, r.err
}

// deliverStart takes the place of EnqueueMany if calls is one call with a [startRequest].
func deliverStart(ctx context.Context, calls []Call) (recipient RunID, handled bool, err error) {
	if len(calls) != 1 || calls[0].start == nil {
		return RunID{}, false, nil
	}
	recipient, err = calls[0].start.deliver(ctx, calls[0])
	return recipient, true, err
}

// A divertedStartError returns a call with a [startRequest] to [sendThrough] from a batch
// or an outbox, which would create the run without the message.
type divertedStartError struct{ call Call }

func (*divertedStartError) Error() string {
	return "the Call of SendOrStart or CallOrStart cannot be enqueued in a batch or an outbox"
}

func (*divertedStartError) Unwrap() error { return ErrInvalid }
