package node

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/dag"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

var (
	// ErrInHandler means that a handler has called Shutdown, which waits for the handler.
	ErrInHandler = errors.New("called by a handler with a context that has no deadline")
	// ErrInUse means that another process has the folder.
	ErrInUse = errors.New("data folder is in use")
	// ErrNewer means that the folder was written by a newer version.
	ErrNewer = errors.New("data folder was written by a newer version")
	// ErrCorrupt means that the folder's files are damaged.
	ErrCorrupt = errors.New("data folder is damaged")
	// ErrOver means that a run has ended and cannot go on where it was. It is a [store.ErrConflict].
	ErrOver = fmt.Errorf("%w", store.ErrConflict)

	// errOutdated means that a command relies on what was so too long ago. It is made again, and no caller sees the error.
	errOutdated = errors.New("it has taken too long")
)

// closedError is a [cluster.ErrClosed] that says where the node is in its life.
type closedError string

const (
	errNotStarted   closedError = "the scheduler has not started: call Start or Run first, and wait for Ready"
	errStartedTwice closedError = "it was started before: New makes another one"
	errShutDown     closedError = "the scheduler is shut down"
)

func (e closedError) Error() string { return string(e) }
func (e closedError) Unwrap() error { return cluster.ErrClosed }

// A HeldError names the run that is in the way of another one. It wraps [store.ErrConflict].
type HeldError struct {
	Key    string // that the run holds; "" if it is in the way as an earlier run of the schedule
	Holder store.RunID
	Reason string // a sentence of the overlap policy; "" for a key
}

func (e *HeldError) Error() string {
	if e.Reason != "" {
		return fmt.Sprintf("%s (run %v)", e.Reason, e.Holder)
	}
	return fmt.Sprintf("unique key %q is held by run %v", e.Key, e.Holder)
}

func (e *HeldError) Unwrap() error { return store.ErrConflict }

// An OverloadedError says when there may be room again. It wraps [cluster.ErrOverloaded].
type OverloadedError struct {
	Tenant     string // whose quota is used up; "": nobody's
	What       string // what there is too much of
	RetryAfter time.Duration
}

func (e *OverloadedError) Error() string {
	if e.RetryAfter == 0 {
		return fmt.Sprintf("%v: %s", cluster.ErrOverloaded, e.What)
	}
	return fmt.Sprintf("%v: %s, try again in %v", cluster.ErrOverloaded, e.What, e.RetryAfter)
}

func (e *OverloadedError) Unwrap() error { return cluster.ErrOverloaded }

// callTooLargeError is [store.ErrPayloadTooLarge] for a call that does not fit
// in one log entry. It also wraps the cause, which has the sizes.
type callTooLargeError struct{ cause *cluster.TooLargeError }

func (e callTooLargeError) Error() string {
	return fmt.Sprintf("%v: %d bytes in one call, limit is %d: split it, for example with slices.Chunk",
		store.ErrPayloadTooLarge, e.cause.Bytes, e.cause.Limit)
}

func (e callTooLargeError) Unwrap() []error { return []error{store.ErrPayloadTooLarge, e.cause} }

// callError returns what a caller is told instead of an error of the cluster.
func callError(err error) error {
	if busy, ok := errors.AsType[*cluster.OverloadedError](err); ok {
		return &OverloadedError{"", busy.What, busy.RetryAfter}
	}
	if large, ok := errors.AsType[*cluster.TooLargeError](err); ok {
		return callTooLargeError{large}
	}
	return err
}

// ResultError returns what the state answered to a command as an error, nil if the command was carried out.
func ResultError(res store.Result) error {
	switch res.Code {
	case store.OK:
		return nil
	case store.CodeNotFound:
		return store.ErrNotFound
	case store.CodeUnknownTask:
		return fmt.Errorf("%w %q", store.ErrUnknownTask, res.Text)
	case store.CodeUnique:
		return &HeldError{Key: res.Text, Holder: res.Run}
	case store.CodeOverlap:
		return &HeldError{Holder: res.Run, Reason: res.Text}
	case store.CodeInvalid:
		return fmt.Errorf("%s: %w", res.Text, store.ErrInvalid)
	case store.CodeFinal:
		return fmt.Errorf("run is %v: %w", store.RunState(res.N), store.ErrConflict)
	case store.CodeConflict, store.CodeStale, store.CodePaused, store.CodeFull, store.CodeNotDue:
		if res.Text != "" {
			return fmt.Errorf("%s: %w", res.Text, store.ErrConflict)
		}
		return store.ErrConflict
	case store.CodeQuota:
		of := store.Queue{Name: res.Of}
		tenant, is := of.OfTenant()
		if !is {
			tenant = ""
		}
		return &OverloadedError{tenant, res.Text, time.Duration(res.N)}
	case store.CodeOver:
		return fmt.Errorf("%s: %w", res.Text, ErrOver)
	case store.CodeCycle:
		return fmt.Errorf("schedules would wait for each other: %w: %w",
			&dag.CycleError{Path: strings.Split(res.Text, store.PathSeparator)}, store.ErrInvalid)
	case store.CodeOutdated:
		return errOutdated
	case store.CodeSessionGone, store.CodeRepeated:
		return cluster.ErrOutcomeUnknown
	}
	return fmt.Errorf("result code %d: %w", res.Code, store.ErrConflict)
}

// StorageError turns errors of the folder's database and of the log into errors of this package.
func StorageError(err error) error {
	for _, known := range [...]struct{ is, becomes error }{
		{boltstore.ErrInUse, ErrInUse},
		{boltstore.ErrNewer, ErrNewer},
		{boltstore.ErrCorrupt, ErrCorrupt},
		{cluster.ErrFolderInUse, ErrInUse},
		{cluster.ErrDamaged, ErrCorrupt},
		{store.ErrFormat, ErrCorrupt},
	} {
		if errors.Is(err, known.is) {
			return fmt.Errorf("%w: %w", known.becomes, err)
		}
	}
	return err
}
