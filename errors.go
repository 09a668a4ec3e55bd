package scheduler

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Errors of New and of calls that ask for something impossible.
var (
	// ErrInvalid is wrapped by errors about names, options and inputs that can
	// never be accepted.
	ErrInvalid = store.ErrInvalid
	// ErrPayloadTooLarge means that an input, or what [Meta] attaches, is over [WithMaxPayload], or that calls
	// together do not fit into one entry of the log.
	ErrPayloadTooLarge = store.ErrPayloadTooLarge
	// ErrUnknownTask means that no node has ever had a handler for the task, and none
	// has named it in [WithTasks].
	ErrUnknownTask = store.ErrUnknownTask
	// ErrDuplicate means that New was given two things of one name.
	ErrDuplicate = store.ErrDuplicate
)

// Errors of calls.
var (
	// ErrOutcomeUnknown means that nobody knows yet whether the call has an effect. Ask later,
	// with the ID that comes with the error.
	ErrOutcomeUnknown = cluster.ErrOutcomeUnknown
	// ErrNotFound means that there is no such run or schedule, or that its
	// history is gone.
	ErrNotFound = store.ErrNotFound
	// ErrConflict means that something else came first: the ID is in use, the run has
	// ended, or the schedule has changed.
	ErrConflict = store.ErrConflict
	// ErrNoLeader means that no leader was found before the context ended.
	ErrNoLeader = cluster.ErrNotLeader
	// ErrTriggerUnavailable means that the Go trigger of a schedule ([Custom]) gives no
	// answer now: it takes too long, it panics, or a node that may have it cannot be
	// reached. A query asks no other node, so it also fails on a node without the trigger.
	ErrTriggerUnavailable = triggereval.ErrUnavailable
	// ErrOverloaded means that calls come faster than they can be made durable;
	// see [OverloadedError].
	ErrOverloaded = cluster.ErrOverloaded
	// ErrStorage means that the disk refuses writes, or hangs. Nothing acknowledged is
	// lost; calls are accepted again once it takes them. One node of several sends its
	// calls to another one meanwhile.
	ErrStorage = cluster.ErrStorage
	// ErrParked means that the node has stopped for good, because it could not
	// carry out an entry of the log and must not skip it. [Scheduler.Health] says
	// why.
	ErrParked = cluster.ErrParked
	// ErrClosed means that the scheduler takes no calls: it has not started yet, or it is shut down. The text says
	// which.
	ErrClosed = cluster.ErrClosed
	// ErrInHandler means that a handler has called [Scheduler.Shutdown], which waits
	// for the handler, without a deadline that would end this.
	ErrInHandler = node.ErrInHandler
	// ErrFormatLevel means that the call uses a feature that some nodes of the
	// cluster do not support yet; see [LevelError].
	ErrFormatLevel = store.ErrFormatLevel
)

// LevelError reports that a feature is unavailable until every node of the
// cluster has been upgraded. The rejected call had no effect. It wraps
// [ErrFormatLevel].
type LevelError = store.LevelError

// errNoClient is for a call without a scheduler.
var errNoClient = fmt.Errorf("there is no scheduler, the Client is nil: %w", ErrInvalid)

// during adds to the error of a public method, if there is one, what was asked for. It is for defer. What is within gives
// the cause alone, so that nothing is said twice.
func during(err *error, asked string, args ...any) {
	if *err != nil {
		*err = failure(*err, asked, args...)
	}
}

// failure is during for calls that come in thousands: a deferred call would allocate its arguments each time.
func failure(err error, asked string, args ...any) error {
	return fmt.Errorf("scheduler: %s: %w", fmt.Sprintf(asked, args...), public(err))
}

// public returns an error that callers find by the types of this package, and of the inner packages too.
func public(err error) error {
	var typed error
	if held, ok := errors.AsType[*node.HeldError](err); ok {
		typed = &UniqueError{held.Key, RunID(held.Holder), held.Reason}
	} else if busy, ok := errors.AsType[*node.OverloadedError](err); ok {
		typed = (*OverloadedError)(busy)
	} else if panicked, ok := errors.AsType[*worker.PanicError](err); ok {
		typed = (*PanicError)(panicked)
	}
	if typed == nil {
		return err
	}
	return publicError{err, typed}
}

// A publicError has the text of an error and, besides what that wraps, a type of this package.
type publicError struct {
	error
	typed error
}

func (e publicError) Unwrap() []error { return []error{e.typed, e.error} }

// Errors of Start.
var (
	// ErrInUse means that another process, or another Scheduler, has the folder.
	ErrInUse = node.ErrInUse
	// ErrNewer means that the folder was written by a newer version.
	ErrNewer = node.ErrNewer
	// ErrCorrupt means that the folder's files are damaged.
	ErrCorrupt = node.ErrCorrupt
)

// Causes of a handler's context, and of runs that ended without a result of
// their handler.
var (
	ErrLeaseLost = worker.ErrLeaseLost // another worker may have the run
	ErrTimeout   = worker.ErrTimeout   // the attempt's time is over
	ErrCanceled  = worker.ErrCanceled  // the run was canceled
	ErrPreempted = worker.ErrPreempted // a more urgent run needs the slot
	ErrShutdown  = worker.ErrShutdown  // the process is stopping
	// ErrExpired means that the run did not start in time, or that a [Signal] did not come in time.
	ErrExpired = errors.New("run expired before it started")
	// ErrSkipped means that the run was a step which never started: one that it needs has not succeeded.
	ErrSkipped = errors.New("skipped")
	// ErrWorkerLost means that the workers of too many attempts were lost.
	ErrWorkerLost = errors.New("worker lost")
)

// OverloadedError is [ErrOverloaded] with a hint when to try again. A handler that returns one is called again then, and spends no attempt.
type OverloadedError struct {
	Tenant     string        // whose quota is used up, see [Tenant]; "": calls come too fast, or a queue has as much waiting as it may
	What       string        // what there is too much of
	RetryAfter time.Duration // when there may be room; 0: waiting does not help
}

// Error implements error.
func (e *OverloadedError) Error() string { return (*node.OverloadedError)(e).Error() }

// Unwrap returns [ErrOverloaded].
func (e *OverloadedError) Unwrap() error { return ErrOverloaded }

// PanicError is the panic of a Go trigger ([Custom]). The panic of a handler is in the text of the run's error.
type PanicError struct {
	Value any
	Stack []byte // of the goroutine, from the function that panicked on
}

// Error returns the value and the stack.
func (e *PanicError) Error() string { return (*worker.PanicError)(e).Error() }

// UniqueError names the run that is in the way of another one: it holds the [Unique] key, or
// it is an earlier run of a schedule whose [Overlap] policy allows none beside it. It wraps
// [ErrConflict].
type UniqueError struct {
	Key    string // "" if the run is in the way as an earlier run of the schedule
	Holder RunID

	reason string // a sentence of the overlap policy
}

// Error implements error.
func (e *UniqueError) Error() string {
	return (&node.HeldError{Key: e.Key, Holder: store.RunID(e.Holder), Reason: e.reason}).Error()
}

// Unwrap returns [ErrConflict].
func (e *UniqueError) Unwrap() error { return ErrConflict }

// RunError says how a run ended that did not succeed.
type RunError struct {
	Run     RunID
	Attempt int
	Err     error
}

// Error implements error.
func (e *RunError) Error() string {
	if e.Attempt == 0 { // it has not begun, or no worker executes it
		return fmt.Sprintf("scheduler: run %v: %v", e.Run, e.Err)
	}
	return fmt.Sprintf("scheduler: run %v, attempt %d: %v", e.Run, e.Attempt, e.Err)
}

// Unwrap returns what ended the run: [ErrCanceled], [ErrExpired], [ErrSkipped], [ErrWorkerLost], [ErrTimeout] after a [TotalTimeout], or an
// error with the handler's text.
func (e *RunError) Unwrap() error { return e.Err }

func newRunError(r Run) *RunError {
	e := &RunError{Run: r.ID, Attempt: r.Attempt}
	switch {
	case r.State == Canceled:
		e.Err = ErrCanceled
	case r.State == Expired && r.Signal != "":
		e.Err = passedError{ErrExpired, r.Error}
	case r.State == Expired:
		e.Err = ErrExpired
	case r.State == Skipped:
		e.Err = fmt.Errorf("%w%s", ErrSkipped, strings.TrimPrefix(r.Error, ErrSkipped.Error()))
	case r.lostWorker():
		e.Err = ErrWorkerLost
	case r.TimedOut:
		e.Err = fmt.Errorf("%w: %s", ErrTimeout, node.FirstLine(r.Error))
	default:
		e.Err = errors.New(node.FirstLine(r.Error)) // of a panic without its stack, which is in Run.Error
	}
	return e
}

// runErrors returns the errors of other runs that stand in the error of a handler, also if it has joined several.
func runErrors(err error) (all []*RunError) {
	switch e := err.(type) { //nolint:errorlint // each error of the tree has its turn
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

// passedOn shortens the text of a handler's error in which the [RunError] of other runs stands: that is the error of a run itself soon, and
// runs may wait for each other many deep.
func passedOn(err error) error {
	others := runErrors(err)
	if len(others) == 0 {
		return err
	}
	text := err.Error()
	for _, other := range others {
		text = strings.ReplaceAll(text, other.Error(), fmt.Sprintf("run %v: %v", other.Run, other.Err))
	}
	return passedError{err, text}
}

// A passedError has another text than the error that it wraps.
type passedError struct {
	error
	text string
}

func (e passedError) Error() string { return e.text }
func (e passedError) Unwrap() error { return e.error }

// lostWorker reports whether a run has failed because its last worker was lost.
func (r *Run) lostWorker() bool {
	n := len(r.Attempts)
	return r.State == Failed && n > 0 && r.Attempts[n-1].Outcome == store.OutcomeCrashed.String()
}

// Permanent marks an error of a handler as final: the run fails without a retry.
//
// If a deploy or a timeout has ended the handler's context, an err that wraps [context.Canceled], [context.DeadlineExceeded] or the
// context's cause is not final. It only says that the context has ended, so the run is tried again.
func Permanent(err error) error { return worker.Permanent(err) }

// IsPermanent reports whether the error of a handler is a [Permanent] one, for its tests and for [WithMiddleware].
func IsPermanent(err error) bool { return worker.IsPermanent(err) }

// RetryAfter marks an error of a handler: the run is retried after d, and not
// after the task's backoff.
func RetryAfter(err error, d time.Duration) error { return worker.RetryAfter(err, d) }

// Snooze, returned by a handler, runs it again after d. It spends no attempt.
func Snooze(d time.Duration) error { return worker.Snooze(d) }

// IsSnooze reports whether the error of a handler is a [Snooze]. [WithMiddleware] sees these too, and they are no failures.
func IsSnooze(err error) bool { return worker.IsSnooze(err) }
