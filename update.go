package scheduler

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"reflect"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/typederr"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Errors returned by [Update.Call].
var (
	// ErrRejected means that the workflow passed an error to [Request.Reply].
	ErrRejected = errors.New("rejected")
	// ErrRunEnded means that the run ended before it replied. Its handler may have
	// read the request and acted on it.
	ErrRunEnded = workflowops.ErrRunEnded
)

// An Update is a type of request to a running workflow, with input type In and reply
// type Out. The caller blocks until the workflow replies or ends.
//
// Requests are delivered like a [Signal]: in order, each to exactly one call
// of [Update.Receive], and buffered until then. An update and a signal of the same name
// are unrelated. Updates require data format level 3; see [ErrFormatLevel].
type Update[In, Out any] struct{ signalSpec }

// NewUpdate declares a named type of request that can be sent to a run.
func NewUpdate[In, Out any](name string) Update[In, Out] {
	return Update[In, Out]{newSignalSpec(name, reflect.TypeFor[In]())}
}

// Name returns the update's name.
func (u Update[In, Out]) Name() string { return u.name }

// Receive declares a step of the given name that waits for the oldest unread request
// of this type. It takes the options of [Signal.Receive], and its future can race in
// [WaitAny]. It must be called in a handler, which should [Request.Reply] to every
// request that it reads.
func (u Update[In, Out]) Receive(ctx context.Context, name string, opts ...StepOption) Future[Request[In, Out]] {
	return Future[Request[In, Out]]{futureRef: receiveUpdate(ctx, &u.signalSpec, name, opts)}
}

func receiveUpdate(ctx context.Context, u *signalSpec, name string, opts []StepOption) futureRef {
	f, err := currentWorkflow(ctx)
	if err != nil {
		return futureRef{err: opError(err, "update %q", u.name)}
	}

	var id RunID
	if err = runspec.CheckName("update name", u.name); err == nil {
		err = f.RequireLevel(ctx, format.Updates.Level(), "receiving a workflow update")
	}
	if err == nil {
		id, err = f.declareWait(ctx, u, name, true, opts)
	}
	if err != nil {
		return futureRef{err: f.NoteUndeclared(ctx, opError(err, "update %q", u.name))}
	}
	return futureRef{client: f.client, id: id}
}

// WithKey returns a copy of the update that is called with an idempotency key of up to
// 255 bytes. A repeated call with the same key is not delivered again, whatever its
// input: it returns the first call's reply or rejection, even after the run has
// finished. A run remembers all of its own replies, and the last 1,000 of the runs
// that it continues ([Task.ContinueAsNew]). An empty key disables the check.
func (u Update[In, Out]) WithKey(key string) Update[In, Out] {
	u.key = key
	return u
}

// Call sends a request to a run and blocks until the run replies. It follows
// [Task.ContinueAsNew]. If in is an [Approval], its By field is filled as by [Signal.Send].
//
// A request is never withdrawn. If ctx is done first, the error wraps both its cause
// and [ErrOutcomeUnknown], and the workflow may still act on the request. Repeat the
// call with the same [Update.WithKey] key to get the reply.
//
// If ctx has a span and the workflow's process has a tracer, the reply adds a child span.
//
// A handler gives up its concurrency slot while it waits, as in [Future.Wait]. The call
// is not recorded, so a workflow should make it inside a [Step] and with a key.
//
// Errors: [ErrRejected]; [ErrRunEnded]; [ErrNotFound]; [ErrInvalid] if the workflow
// cannot decode in or is the caller, or if c neither is nor wraps a [Scheduler] or a
// client of package remote or schedulertest; [ErrConflict] if 1,000 requests are waiting for
// a reply; [ErrFormatLevel]; the common write errors listed in the package documentation.
func (u Update[In, Out]) Call(ctx context.Context, c Client, run RunID, in In) (Out, error) {
	var out Out
	_, err := callUpdate(ctx, c, &u.signalSpec, SignalRequest{Run: run}, in, &out)
	return out, err
}

// CallOrStart is like [Update.Call] for the run that has the call's [Unique] key or
// [WithID] ID. If there is none, it atomically enqueues the call with the request
// buffered; see [Signal.SendOrStart]. It also returns the ID of the run that got the
// request, even with an error if there is such a run.
//
// If an existing run succeeds without reading the request, the call starts over, and
// so reaches a new run. This requires data format level 4.
func (u Update[In, Out]) CallOrStart(ctx context.Context, c Client, call Call, in In) (Out, RunID, error) {
	var out Out
	id, err := callUpdate(ctx, c, &u.signalSpec, SignalRequest{Start: &call}, in, &out)
	return out, id, err
}

// callUpdate sends a request, and decodes its reply into the value that out points to.
func callUpdate(ctx context.Context, c Client, u *signalSpec, req SignalRequest, in, out any) (id RunID, err error) {
	ctx = callerContext(ctx, c)
	req.Name, req.Key = u.name, u.key
	req.Value, err = marshalSignal(ctx, c, u, in)
	sender := extensionsOf(c).SendRequest
	switch x := worker.Current(ctx); {
	case err != nil:
	case sender == nil:
		err = unsupportedError(c, "updates")
	case x != nil && RunID(x.ID()) == req.Run:
		err = fmt.Errorf("a handler cannot wait for its own reply: %w", ErrInvalid)
	}
	if err != nil {
		return id, opError(err, "update %q", u.name)
	}

	id, reply, err := sendUpdateYielding(ctx, c, req, sealingSender(c, "update", sender))
	if err != nil {
		return id, err
	}
	if err := decodeReply(ctx, c, reply, out); err != nil {
		return id, opError(err, "update %q of run %v", u.name, id)
	}
	return id, nil
}

// sendUpdateYielding releases a calling handler's worker slot during the call, since the
// recipient may need it to reply.
func sendUpdateYielding(ctx context.Context, c Client, req SignalRequest, send requestSender) (RunID, Run, error) {
	x := worker.Current(ctx)
	if x == nil {
		return sendUpdate(ctx, c, req, send)
	}
	resume := x.Yield() //nolint:contextcheck // the pool cancels handlers with its own contexts
	id, reply, err := sendUpdate(ctx, c, req, send)
	if resumeErr := resume(ctx); err == nil && resumeErr != nil {
		err = opError(fmt.Errorf("%w: %w", ErrOutcomeUnknown, resumeErr), "update %q of run %v", req.Name, id)
	}
	return id, reply, err
}

// sendUpdate sends a request and waits for its reply. If it may start a run, it starts
// over when the recipient leaves the request unread.
func sendUpdate(ctx context.Context, c Client, req SignalRequest, send requestSender) (recipient RunID, reply Run, err error) {
	if req.Key == "" {
		req.Key = rand.Text()
	}
	for {
		if recipient, err = sendThrough(ctx, c, req, send); err != nil {
			return recipient, Run{}, err
		}
		reply, err = extensionsOf(c).AwaitReply(ctx, recipient, req)
		if req.Start == nil || !errors.Is(err, workflowops.ErrUnread) {
			return recipient, reply, err
		}
	}
}

// awaitReply waits for the step that holds recipient's reply to req.
func (s *Scheduler) awaitReply(ctx context.Context, recipient RunID, req SignalRequest) (Run, error) {
	if owner := ownerOf(ctx, s); owner != nil {
		return extensionsOf(owner).AwaitReply(ctx, recipient, req)
	}
	step, err := componentsOf(s).node.Workflows.AwaitReply(callerContext(ctx, s), store.RunID(recipient), req.Name, workflowops.RequestID(req.Name, req.Key))
	if err != nil {
		return Run{}, opError(err, "update %q of run %v", req.Name, recipient)
	}
	return s.view(step), nil
}

// sendRequest sends an update's request, and returns its recipient. req.Key must be set.
func (s *Scheduler) sendRequest(ctx context.Context, req SignalRequest) (id RunID, err error) {
	ctx = callerContext(ctx, s)
	var task string
	if req.Start == nil {
		defer annotate(&err, "update %q of run %v", req.Name, req.Run)
	} else {
		task = req.Start.Task()
		defer annotate(&err, "update %q of task %q", req.Name, task)
	}
	if err := runspec.CheckName("update name", req.Name); err != nil {
		return id, err
	}
	start, err := s.prepareSignal(ctx, &req)
	if err != nil {
		return id, err
	}

	request := store.Signal{Name: req.Name, Value: req.Value, Request: workflowops.RequestID(req.Name, req.Key)}
	var recipient store.RunID
	if owner := ownerOf(ctx, s); owner != nil {
		recipient, err = owner.Deliver(ctx, store.RunID(req.Run), start, request)
	} else {
		recipient, err = componentsOf(s).node.Workflows.Request(ctx, store.RunID(req.Run), task, start, request)
	}
	if err != nil && !errors.Is(err, ErrOutcomeUnknown) && !errors.Is(err, ErrRunEnded) {
		return id, err
	}
	return RunID(recipient), err
}

// A Request is one call of an [Update], as the workflow's handler receives it. Only Value
// is encoded as JSON, so a copy that was passed to another run cannot reply.
type Request[In, Out any] struct {
	Value In

	origin requestOrigin
}

// A requestOrigin is the part of a [Request] that identifies its call.
type requestOrigin struct {
	reply  store.Reply
	run    store.RunID // whose handler received it
	caller telemetry.UpdateCaller
}

// Reply completes the request's call, which returns out. If err is not nil, the call
// instead fails with [ErrRejected], the message of err and its [ErrorType] errors. A
// rejection does not fail the workflow.
//
// The reply is durable when Reply returns, along with the steps declared before it. It is
// recorded once: when the handler is replayed or retried, Reply has no effect. It is
// encoded by [WithCodec] and limited by [WithMaxPayload].
//
// Errors: [ErrInvalid] outside of the handler that received the request, or if out has
// no JSON form; [ErrPayloadTooLarge]; [ErrDuplicate] for a second reply. After the first
// two, the request can still be rejected.
func (r Request[In, Out]) Reply(ctx context.Context, out Out, err error) (failed error) {
	return replyToUpdate(ctx, r.origin, reflect.TypeFor[Out](), out, err)
}

// replyToUpdate implements [Request.Reply].
func replyToUpdate(ctx context.Context, origin requestOrigin, resultType reflect.Type, result any, err error) (failed error) {
	run, reply := origin.run, origin.reply
	defer noteMisuse(ctx, &failed)
	defer annotate(&failed, "reply to update %q", reply.Update)
	f, failed := currentWorkflow(ctx)
	if failed != nil {
		return failed
	}
	if run != f.attempt.ID() || reply.Request == 0 {
		return fmt.Errorf("only the handler that received a request can reply to it: %w", ErrInvalid)
	}

	if reply.Rejected = err != nil; err != nil {
		resultType, result = nil, newRejection(err)
	}
	plain, failed := acceptValue(ctx, nil, message.LintReplyChanged, reply.Update, payload.EncodeAs(reply.Update, resultType, result, 0))
	if failed != nil {
		return fmt.Errorf("encode value: %w: %w", ErrInvalid, failed)
	}
	value, failed := f.EncodeResult(ctx, plain)
	if failed != nil {
		return f.Check(ctx, failed)
	}
	if len(value) > f.maxPayload {
		return runspec.PayloadTooLarge("reply", len(value), f.maxPayload)
	}
	isNew, failed := f.Reply(ctx, reply, plain, value)
	if isNew && !f.Probed() {
		if err != nil {
			err = ErrRejected // a codec may protect the message
		}
		origin.caller.RecordReply(ctx, reply.Update, run, err)
	}
	return failed
}

// MarshalJSON implements [json.Marshaler].
func (r Request[In, Out]) MarshalJSON() ([]byte, error) { return payload.Marshal(r.Value) }

// UnmarshalJSON implements [json.Unmarshaler].
func (r *Request[In, Out]) UnmarshalJSON(data []byte) (err error) {
	r.Value = *new(In)
	return decodeResult(data, &r.Value)
}

// bind sets the request's identity for [Request.Reply] from the step that received it.
func (r *Request[In, Out]) bind(wait *store.Run) { r.origin = originOf(wait) }

func originOf(wait *store.Run) requestOrigin {
	request := wait.Answer()
	return requestOrigin{
		reply: store.Reply{Update: wait.Spec.Task, Request: request.Request}, run: wait.Step.Parent,
		caller: telemetry.UpdateCaller{Trace: request.Trace, Arrived: request.At},
	}
}

// A rejection is the stored form of an error that was passed to [Request.Reply].
type rejection struct {
	Message string       `json:"message"`
	Typed   typederr.Set `json:"error_payloads,omitempty"`
}

func newRejection(err error) rejection {
	return rejection{Message: worker.CutError(err.Error()), Typed: typederr.Of(err)}
}

func (r rejection) asError() error {
	return typederr.Attach(fmt.Errorf("%w: %s", ErrRejected, r.Message), r.Typed)
}

// decodeReply decodes the value of a reply step into out, or returns its rejection.
func decodeReply(ctx context.Context, c Client, step Run, out any) error {
	value, err := worker.Open(ctx, c.Codec(), step, step.Result)
	var rejected rejection
	switch {
	case err != nil:
	case !step.Rejected:
		err = decodeResult(value, out)
	default:
		if err = decodeResult(value, &rejected); err == nil {
			return rejected.asError()
		}
	}
	if err == nil {
		return nil
	}
	err = redactDecodeError(worker.Current(ctx), targetType(out), err)
	return fmt.Errorf("decode reply: %w", err)
}
