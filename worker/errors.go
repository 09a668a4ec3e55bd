package worker

import (
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// Causes of a handler's cancellation. [context.Cause] returns the first to occur.
var (
	ErrLeaseLost = errors.New("lease lost")    // another worker may have the run now
	ErrTimeout   = errors.New("run timed out") // it ran for longer than its timeout
	ErrCanceled  = errors.New("run canceled")
	ErrPreempted = errors.New("run preempted") // a critical run needs its slot
	ErrShutdown  = errors.New("shutting down")
)

// errCutOff is the cancellation cause used by [Pool.CutOff]. A worker that cannot reach
// the scheduler for long stops its exclusive runs, so that no run executes on two
// workers at once. The error wraps [ErrLeaseLost], but the lease may still be valid.
// So the worker still tries to report the stopped attempt, as interrupted.
var errCutOff = fmt.Errorf("disconnected from the scheduler: %w", ErrLeaseLost)

var (
	// ErrTooLarge is wrapped by [*SizeError].
	ErrTooLarge = errors.New("too large")
	// ErrPanic is wrapped by [*PanicError].
	ErrPanic = errors.New("handler panicked")
	// ErrGoexit is the failure of a handler that called runtime.Goexit or t.FailNow.
	ErrGoexit = errors.New("handler called runtime.Goexit")
	// ErrNoHandler is the failure of an attempt whose task has no handler in this pool.
	ErrNoHandler = errors.New("no handler for the task")
	// ErrNotDrained is wrapped by [*DrainError].
	ErrNotDrained = errors.New("drain incomplete")
	// ErrStarted is returned by a second [Pool.Run] or [Pool.Open].
	ErrStarted = errors.New("pool already started")
)

// Permanent wraps err so that the run fails without further retries. It returns nil
// if err is nil.
func Permanent(err error) error {
	if err == nil {
		return nil
	}
	return &permanentError{err}
}

// Unreadable wraps an input decoding error. The run is retried, preferably on
// another worker, without consuming an attempt. It returns nil if err is nil.
func Unreadable(err error) error {
	if err == nil {
		return nil
	}
	return &undecodableInputError{err}
}

// IsUnreadable reports whether err wraps an error returned by [Unreadable].
func IsUnreadable(err error) bool {
	return errors.As(err, new(*undecodableInputError))
}

// Misfit wraps err to indicate that a workflow's code does not match its recorded
// steps. The run is retried without consuming attempts until a worker has matching
// code. It returns nil if err is nil.
func Misfit(err error) error {
	if err == nil {
		return nil
	}
	return &workflowCodeMismatchError{err}
}

type workflowCodeMismatchError struct{ err error }

func isMisfit(err error) bool { _, is := errors.AsType[*workflowCodeMismatchError](err); return is }

func (e *workflowCodeMismatchError) Error() string { return e.err.Error() }
func (e *workflowCodeMismatchError) Unwrap() error { return e.err }

type undecodableInputError struct{ err error }

func (e *undecodableInputError) Error() string { return e.err.Error() }
func (e *undecodableInputError) Unwrap() error { return e.err }

type permanentError struct{ err error }

func (e *permanentError) Error() string { return e.err.Error() }
func (e *permanentError) Unwrap() error { return e.err }

// Is supports errors.Is(err, Permanent(cause)).
func (e *permanentError) Is(target error) bool {
	t, ok := target.(*permanentError)
	return ok && errors.Is(e.err, t.err)
}

// IsPermanent reports whether err's tree contains a [Permanent] error.
func IsPermanent(err error) bool {
	var p *permanentError
	return errors.As(err, &p)
}

// RetryAfter wraps err so that the next attempt starts after d instead of the usual
// backoff. It still consumes an attempt. It returns nil if err is nil.
func RetryAfter(err error, d time.Duration) error {
	if err == nil {
		return nil
	}
	return &retryAfterError{err: err, delay: max(d, 0)}
}

// retryAfterServer is [RetryAfter] for a server's delay, which does not shorten the backoff.
func retryAfterServer(err error, asked, backoff time.Duration) error {
	return &retryAfterError{err: err, delay: max(asked, backoff), serverDelay: asked}
}

// serverDelay returns the server's part, in ns, of the delay that err requests, or 0.
func serverDelay(err error) int64 {
	if retry, ok := errors.AsType[*retryAfterError](err); ok {
		return int64(retry.serverDelay)
	}
	return 0
}

type retryAfterError struct {
	err         error
	delay       time.Duration
	serverDelay time.Duration // see [store.Report].ServerDelay
}

func (e *retryAfterError) Error() string { return e.err.Error() }
func (e *retryAfterError) Unwrap() error { return e.err }

// Is supports errors.Is(err, RetryAfter(cause, d)).
func (e *retryAfterError) Is(target error) bool {
	t, ok := target.(*retryAfterError)
	return ok && t.delay == e.delay && errors.Is(e.err, t.err)
}

// Snooze returns an error that reschedules the run after d, at least a millisecond,
// without consuming an attempt.
func Snooze(d time.Duration) error { return &snoozeError{max(d, minSnooze)} }

// IsSnooze reports whether err's tree contains a [Snooze] error.
func IsSnooze(err error) bool {
	var s *snoozeError
	return errors.As(err, &s)
}

// minSnooze keeps a handler that always snoozes from flooding the Raft log.
const minSnooze = time.Millisecond

type snoozeError struct{ delay time.Duration }

// Is supports errors.Is(err, Snooze(d)).
func (e *snoozeError) Is(target error) bool {
	t, ok := target.(*snoozeError)
	return ok && t.delay == e.delay
}

func (e *snoozeError) Error() string { return fmt.Sprintf("snooze for %v", e.delay) }

// A PanicError is a handler's panic. It unwraps to [ErrPanic].
type PanicError struct {
	Value any
	Stack []byte // starting at the function that panicked
}

// Error returns the value and the stack.
func (e *PanicError) Error() string {
	// Limit the value so that the stack survives truncation.
	return fmt.Sprintf("%v: %s\n\n%s", ErrPanic, cutText(fmt.Sprint(e.Value), 1<<10), e.Stack)
}

// Unwrap returns ErrPanic.
func (e *PanicError) Unwrap() error { return ErrPanic }

// A SizeError is a result or a checkpoint that is over its limit. It unwraps to [ErrTooLarge].
type SizeError struct {
	What        string // "result" or "checkpoint"
	Size, Limit int    // bytes
}

// Error returns the size, the limit and a remedy.
func (e *SizeError) Error() string {
	return fmt.Sprintf("%s of %d bytes exceeds the limit of %d: raise --max-payload (in Go, WithMaxPayload), or store the data elsewhere", e.What, e.Size, e.Limit)
}

// Unwrap returns ErrTooLarge.
func (e *SizeError) Unwrap() error { return ErrTooLarge }

// A DrainError lists the work that [Pool.Drain] abandoned. It unwraps to [ErrNotDrained].
type DrainError struct {
	Running    []Running      // handlers that ignored cancellation
	Unreported []store.Report // never acked; Report may or may not have committed them
}

// Error returns the counts and the first item of each list.
func (e *DrainError) Error() string {
	s := ErrNotDrained.Error()
	if n := len(e.Running); n > 0 {
		s += fmt.Sprintf(": %d handlers still running, first run %v of task %q", n, e.Running[0].ID, e.Running[0].Task)
	}
	if n := len(e.Unreported); n > 0 {
		s += fmt.Sprintf(": %d reports not delivered, first of run %v (%v)", n, e.Unreported[0].Run, e.Unreported[0].Outcome)
	}
	return s
}

// Unwrap returns ErrNotDrained.
func (e *DrainError) Unwrap() error { return ErrNotDrained }
