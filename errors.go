package scheduler

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/jsonerr"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/internal/typederr"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Validation errors.
var (
	// ErrInvalid is wrapped by errors about invalid names, options and inputs.
	ErrInvalid = store.ErrInvalid
	// ErrPayloadTooLarge means that an input or [Meta] exceeds [WithMaxPayload], or
	// that a batch does not fit in one Raft log entry.
	ErrPayloadTooLarge = store.ErrPayloadTooLarge
	// ErrUnknownTask means that no node or worker has ever registered a handler for the
	// task or declared it with [WithTasks].
	ErrUnknownTask = store.ErrUnknownTask
	// ErrDuplicate means that two options passed to New define the same name.
	ErrDuplicate = store.ErrDuplicate
)

// Errors returned by scheduler operations.
var (
	// ErrOutcomeUnknown means that a write may or may not have been committed. Use
	// the ID returned with the error to check later.
	ErrOutcomeUnknown = cluster.ErrOutcomeUnknown
	// ErrNotFound means that the run or schedule does not exist or was removed by
	// retention.
	ErrNotFound = store.ErrNotFound
	// ErrConflict means that the current state does not allow the operation: for
	// example, the ID is in use, the run has finished or the schedule has changed.
	ErrConflict = store.ErrConflict
	// ErrNoLeader means that no leader was found before the context was done.
	ErrNoLeader = cluster.ErrNotLeader
	// ErrTriggerUnavailable means that a [Custom] trigger timed out, panicked or is
	// on an unreachable node. Queries evaluate triggers locally, so they also
	// return it on nodes that have not registered the trigger.
	ErrTriggerUnavailable = triggereval.ErrUnavailable
	// ErrOverloaded means that backpressure or a quota rejected the call; see
	// [OverloadedError].
	ErrOverloaded = cluster.ErrOverloaded
	// ErrStorage means that disk writes are failing or stalled. Acknowledged data
	// is safe, and calls succeed again once the disk recovers. A clustered node
	// forwards calls to another node in the meantime.
	ErrStorage = cluster.ErrStorage
	// ErrParked means that the node halted because it could not apply a log entry
	// or was removed from its cluster. [Scheduler.Health] reports the reason.
	ErrParked = cluster.ErrParked
	// ErrClosed means that the scheduler has not started or has shut down.
	ErrClosed = cluster.ErrClosed
	// ErrInHandler means that a handler called [Scheduler.Shutdown] without a
	// deadline, which would deadlock.
	ErrInHandler = nodeerr.ErrInHandler
	// ErrFormatLevel means that the call uses a feature that some nodes of the
	// cluster do not support yet; see [LevelError].
	ErrFormatLevel = store.ErrFormatLevel
)

// LevelError reports that a feature is unavailable until every node of the
// cluster has been upgraded. The rejected call had no effect. It wraps
// [ErrFormatLevel].
type LevelError = store.LevelError

// OptionConflictError reports two options that cannot be used together. Its fields
// Option and Other name them, and Reason explains the conflict. It wraps [ErrInvalid].
type OptionConflictError = runspec.OptionConflictError

var errNoClient = fmt.Errorf("the Client is nil: %w", ErrInvalid)

// annotate, when deferred, prefixes a public method's error with the operation. Inner
// layers return only the cause, so the context appears once.
func annotate(err *error, op string, args ...any) {
	if *err != nil {
		*err = opError(*err, op, args...)
	}
}

// opError returns err prefixed with "scheduler:" and the operation. Hot paths use
// it instead of annotate, whose deferred arguments allocate.
func opError(err error, op string, args ...any) error {
	return fmt.Errorf("scheduler: %s: %w", fmt.Sprintf(op, args...), toPublicError(nodeerr.WithRemedy(err, "")))
}

// toPublicError makes an internal error also match the corresponding exported type.
func toPublicError(err error) error {
	var typed error
	if conflict, ok := errors.AsType[*nodeerr.RunConflictError](err); ok {
		typed = &UniqueError{conflict.Key, RunID(conflict.Holder), conflict.Reason}
	} else if overloaded, ok := errors.AsType[*nodeerr.OverloadedError](err); ok {
		typed = (*OverloadedError)(overloaded)
	} else if panicked, ok := errors.AsType[*worker.PanicError](err); ok {
		typed = (*PanicError)(panicked)
	}
	if typed == nil {
		return err
	}
	return errorWithExportedType{err, typed}
}

type errorWithExportedType struct {
	error
	typed error
}

func (e errorWithExportedType) Unwrap() []error { return []error{e.typed, e.error} }

// Errors returned by Start.
var (
	// ErrInUse means that another process or Scheduler has locked the data directory.
	ErrInUse = nodeerr.ErrInUse
	// ErrNewer means that the data was written in a newer, unsupported format.
	ErrNewer = nodeerr.ErrNewer
	// ErrCorrupt means that stored data failed an integrity check.
	ErrCorrupt = nodeerr.ErrCorrupt
)

// Errors that explain why an attempt or run was cut short. They appear as the cause
// of a handler's canceled context, or wrapped in a [RunError]. Compare them with [errors.Is].
//
// With [WithEdition], a cause that matches ErrTimeout also matches [context.DeadlineExceeded],
// and any other matches [context.Canceled]. A RunError matches neither.
var (
	ErrLeaseLost = worker.ErrLeaseLost // the run may have been reassigned
	ErrTimeout   = worker.ErrTimeout   // the attempt timed out
	ErrCanceled  = worker.ErrCanceled  // the run was canceled
	ErrPreempted = worker.ErrPreempted // a more urgent run needs the slot, the worker is overloaded, or the node's disk is failing
	ErrShutdown  = worker.ErrShutdown  // the process is stopping
	// ErrExpired means that a run did not start, or a [Signal] did not arrive, in time.
	ErrExpired = errors.New("run expired before it started")
	// ErrSkipped means that a step never started because a dependency did not succeed.
	ErrSkipped = errors.New("skipped")
	// ErrWorkerLost means that a run failed after too many worker crashes, or that
	// a shard of a [Broadcast] lost its worker.
	ErrWorkerLost = errors.New("worker lost")
)

// OverloadedError wraps [ErrOverloaded] with a retry hint. If a handler returns one
// with a positive RetryAfter, its run is snoozed for that long, unless it is [AtMostOnce].
type OverloadedError struct {
	Tenant     string        // tenant over its quota; empty for backpressure or a full queue
	What       string        // the limit that was exceeded
	RetryAfter time.Duration // suggested delay; 0 if retrying will not help
}

// Error implements error.
func (e *OverloadedError) Error() string { return (*nodeerr.OverloadedError)(e).Error() }

// Unwrap returns [ErrOverloaded].
func (e *OverloadedError) Unwrap() error { return ErrOverloaded }

// PanicError reports a panic in a [Custom] trigger. Handler panics are recorded in
// [Run].Error instead.
type PanicError struct {
	Value any
	Stack []byte // starts at the panicking function
}

// Error returns the value and the stack.
func (e *PanicError) Error() string { return (*worker.PanicError)(e).Error() }

// UniqueError identifies the run that prevents a new one, either by holding its
// [Unique] key or through the schedule's [Overlap] policy. It wraps [ErrConflict].
type UniqueError struct {
	Key    string // empty for an overlap conflict
	Holder RunID

	reason string // describes an overlap conflict
}

// Error implements error.
func (e *UniqueError) Error() string {
	return (&nodeerr.RunConflictError{Key: e.Key, Holder: store.RunID(e.Holder), Reason: e.reason}).Error()
}

// Unwrap returns [ErrConflict].
func (e *UniqueError) Unwrap() error { return ErrConflict }

// RunError describes a run that finished without succeeding.
type RunError struct {
	Run     RunID
	Attempt int
	Err     error
}

// Error implements error.
func (e *RunError) Error() string {
	if e.Attempt == 0 { // never started, or has no handler
		return fmt.Sprintf("scheduler: run %v: %v", e.Run, e.Err)
	}
	return fmt.Sprintf("scheduler: run %v, attempt %d: %v", e.Run, e.Attempt, e.Err)
}

// Unwrap returns the cause: [ErrCanceled], [ErrExpired], [ErrSkipped],
// [ErrWorkerLost], [ErrInterrupted], [ErrTimeout] after a [TotalTimeout], or an
// error with the handler's message. The cause also matches ErrInterrupted whenever
// [Run].OutcomeUnknown is set, and carries the run's typed errors for [ErrorType.Match].
func (e *RunError) Unwrap() error { return e.Err }

func newRunError(r Run) *RunError {
	e := &RunError{Run: r.ID, Attempt: r.Attempt}
	switch {
	case r.lostShard():
		e.Err = ErrWorkerLost
	case r.State == Canceled:
		e.Err = ErrCanceled
	case r.State == Expired && (r.Signal != "" || r.Update != ""):
		e.Err = rewordedError{ErrExpired, r.Error}
	case r.State == Expired:
		e.Err = ErrExpired
	case r.State == Skipped:
		e.Err = fmt.Errorf("%w%s", ErrSkipped, strings.TrimPrefix(r.Error, ErrSkipped.Error()))
	case r.OutcomeUnknown && !r.TimedOut && (r.lostWorker() || r.failedAs(store.OutcomeInterrupted)):
		e.Err = ErrInterrupted
		return e
	case r.lostWorker():
		e.Err = ErrWorkerLost
	case r.TimedOut:
		e.Err = fmt.Errorf("%w: %s", ErrTimeout, nodeerr.FirstLine(r.Error))
	default:
		e.Err = errors.New(nodeerr.FirstLine(r.Error)) // omit panic stacks, which remain in Run.Error
	}
	if slices.Contains(r.ErrorTypes, store.HeartbeatTimeoutType) {
		e.Err = heartbeatTimeoutError{e.Err}
	}
	if r.OutcomeUnknown {
		e.Err = unknownOutcomeError{e.Err}
	}
	return e
}

// runErrors returns the outermost RunErrors in err's tree.
func runErrors(err error) (all []*RunError) {
	switch e := err.(type) { //nolint:errorlint // the recursion visits wrapped errors
	case *RunError:
		return []*RunError{e}
	case interface{ Unwrap() error }:
		return runErrors(e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, part := range e.Unwrap() {
			all = append(all, runErrors(part)...)
		}
	}
	return all
}

// shortenRunErrors shortens the RunError messages embedded in a handler's error, so that
// prefixes do not pile up across nested workflows.
func shortenRunErrors(err error) error {
	nested := runErrors(err)
	if len(nested) == 0 {
		return err
	}
	text := err.Error()
	for _, other := range nested {
		text = strings.ReplaceAll(text, other.Error(), fmt.Sprintf("run %v: %v", other.Run, other.Err))
	}
	return rewordedError{err, text}
}

type rewordedError struct {
	error
	text string
}

func (e rewordedError) Error() string { return e.text }
func (e rewordedError) Unwrap() error { return e.error }

func (r *Run) lostWorker() bool { return r.failedAs(store.OutcomeCrashed) }

// failedAs reports whether the run failed and its last recorded attempt had the outcome.
func (r *Run) failedAs(outcome store.Outcome) bool {
	n := len(r.Attempts)
	return r.State == Failed && n > 0 && r.Attempts[n-1].Outcome == outcome.String()
}

// Permanent wraps a handler error so that the run fails without a retry.
//
// If a shutdown or timeout canceled the handler's context and err wraps
// [context.Canceled], [context.DeadlineExceeded] or the context's cause, the run is
// still retried, because err only reflects the cancellation.
func Permanent(err error) error { return worker.Permanent(err) }

// IsPermanent reports whether err was wrapped by [Permanent].
func IsPermanent(err error) bool { return worker.IsPermanent(err) }

// RetryAfter wraps a handler error so that the run is retried after d, overriding
// the task's backoff. In a queue whose [Breaker] has OnRetryAfter, the other runs of
// the queue or key wait too.
func RetryAfter(err error, d time.Duration) error { return worker.RetryAfter(err, d) }

// Snooze returns an error that reschedules the run after d without counting as a failure.
// It does not reset the count of failures, so a run that snoozes indefinitely needs
// [Unlimited] attempts. To repeat a job, prefer a schedule with [After].
func Snooze(d time.Duration) error { return worker.Snooze(d) }

// IsSnooze reports whether err was created by [Snooze]. Middleware can use it to
// distinguish snoozes from failures.
func IsSnooze(err error) bool { return worker.IsSnooze(err) }

// An ErrorType is a kind of failure that callers can branch on, with a payload of type T.
// A handler returns an error from [ErrorType.With], wrapped or not. The name and the
// payload are stored with the run, so [ErrorType.Match] finds them in any process, in the
// error of:
//
//   - [Future.Wait], for a run or a workflow step
//   - a step that was skipped because the failed step was its dependency
//   - a workflow that returned such an error, or a [WithGraph] run that it failed
//   - an inline [Step], also on replay
//   - an [Update.Call] that was rejected with it
//
// The payload is stored as JSON, and encoded by [WithCodec]. Until the cluster is at format
// level 3, a failed run stores only the message, with a note on [ErrFormatLevel].
type ErrorType[T any] struct{ name string }

// NewError declares an error type. The name identifies it in stored runs, so keep it
// stable and unique. Names that start with "$" are reserved.
func NewError[T any](name string) ErrorType[T] {
	name = strings.Clone(name)
	typederr.Declare(name, reflect.TypeFor[T]())
	return ErrorType[T]{name}
}

// Name returns the name that was passed to [NewError].
func (t ErrorType[T]) Name() string { return t.name }

// With returns an error of this type that holds a copy of payload. Its message is the
// type's name. Like any error, it is retried unless it is wrapped by [Permanent].
//
// If the name is invalid, payload cannot be encoded, or the two exceed 2 KiB, With returns
// an ordinary error that wraps [ErrInvalid] or [ErrPayloadTooLarge].
func (t ErrorType[T]) With(payload T) error {
	set, err := t.encode(payload)
	if err != nil {
		return opError(err, "create error %q", t.name)
	}
	return typederr.Attach(errors.New(t.name), set)
}

func (t ErrorType[T]) encode(value T) (typederr.Set, error) {
	if err := runspec.CheckName("name", t.name); err != nil {
		return nil, err
	}
	if strings.HasPrefix(t.name, "$") {
		return nil, fmt.Errorf(`names that start with "$" are reserved: %w`, ErrInvalid)
	}
	data, err := payload.Marshal(value)
	if err != nil {
		return nil, fmt.Errorf("encode payload: %w: %w", err, ErrInvalid)
	}
	set := typederr.Set{t.name: data}
	if size := set.Size(); size > typederr.MaxBytes {
		return nil, fmt.Errorf("%w: %d bytes exceed the limit of %d: pass a reference to the data", ErrPayloadTooLarge, size, typederr.MaxBytes)
	}
	return set, nil
}

// Match returns the payload of the first error of this type in err's tree. ok is false
// without one, or if its payload does not decode as T, so change T only compatibly.
//
// An error may wrap several types, as with [errors.Join]. Each matches, except for those
// that would take their total size over 2 KiB.
func (t ErrorType[T]) Match(err error) (payload T, ok bool) {
	data, found := typederr.Of(err)[t.name]
	if found {
		typederr.NoteMatch(err, t.name, reflect.TypeFor[T]())
	}
	if !found || json.Unmarshal(data, &payload) != nil {
		var zero T
		return zero, false
	}
	return payload, true
}

// failure returns the error of the unsuccessful run r, with its typed errors. If their
// payloads cannot be decoded, it returns the error without them, and the reason.
func (r Run) failure(ctx context.Context, c Client) (_ *RunError, decodeErr error) {
	e := newRunError(r)
	if len(r.ErrorTypes) == 0 {
		return e, nil
	}
	plain, err := r.plainErrorPayloads(ctx, c)
	if err != nil {
		return e, err
	}
	set, err := typederr.Decode(plain)
	if err != nil {
		return e, fmt.Errorf("scheduler: decode typed error of run %v: %w", r.ID, err)
	}
	e.Err = typederr.Attach(e.Err, set)
	return e, nil
}

func (r Run) plainErrorPayloads(ctx context.Context, c Client) ([]byte, error) {
	plain, err := worker.Open(ctx, c.Codec(), r, r.ErrorPayloads)
	if err != nil {
		return nil, fmt.Errorf("scheduler: decode typed error of run %v: %w", r.ID, err)
	}
	return plain, nil
}

// redactDecodeError removes the payload's data from an error of decoding it into type t, if a
// codec protects it: a handler's errors are stored in plain text. x is nil outside a handler.
func redactDecodeError(x *worker.Execution, t reflect.Type, err error) error {
	if x == nil || !workerbridge.HasCodec(x) {
		return err
	}
	return jsonerr.Redact(err, t)
}

func inputDecodeError(in reflect.Type, err error) error {
	typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case !ok:
		return fmt.Errorf("decode input: %w; expected %v (did the input type change?)", err, in)
	case typeErr.Field != "":
		return fmt.Errorf("decode input: field %s is a JSON %s, but %v expects %v (did the input type change?)", typeErr.Field, typeErr.Value, in, typeErr.Type)
	case typeErr.Type == in, in.Kind() == reflect.Pointer && typeErr.Type == in.Elem():
		return fmt.Errorf("decode input: got a JSON %s, expected %v (did the input type change?)", typeErr.Value, in)
	}
	return fmt.Errorf("decode input: a value is a JSON %s, but %v expects %v (did the input type change?)", typeErr.Value, in, typeErr.Type)
}
