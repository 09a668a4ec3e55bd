package cluster

import (
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/closed"
)

// These errors guarantee that a call had no effect.
var (
	// ErrNotLeader means that this node is not the leader and cannot reach one.
	ErrNotLeader = errors.New("no leader")

	// ErrOverloaded is wrapped by [*OverloadedError].
	ErrOverloaded = errors.New("overloaded")

	// ErrTooLarge is wrapped by [*TooLargeError].
	ErrTooLarge = errors.New("command is too large for one log entry")

	// ErrNoSession means that Call was used before OpenSession.
	ErrNoSession = errors.New("this node has not opened a session with the cluster")

	// ErrStorage is wrapped by [*StorageError].
	ErrStorage = errors.New("storage failure")

	// ErrClosed means that the node was shut down.
	ErrClosed = closed.Err
)

// ErrOutcomeUnknown means that a call may have been committed or may still be.
var ErrOutcomeUnknown = errors.New("outcome unknown")

// ErrParked means that the node has permanently stopped applying entries because
// its state could diverge from the cluster's. The returned error also wraps the cause.
var ErrParked = errors.New("node halted")

// Errors returned by [Open].
var (
	// ErrFolderInUse means that another node or process has the data directory open.
	ErrFolderInUse = errors.New("data directory is in use")

	// ErrDamaged means that the log or Storage is unreadable or that they are
	// inconsistent. Acknowledged entries may be lost.
	ErrDamaged = errors.New("log or storage is corrupt")

	// ErrConflict means that a restore target already has a log, or that a cluster
	// member's directory was opened as a single node.
	ErrConflict = errors.New("conflict")

	// ErrDuplicateID means that another live process has this node's ID. This node
	// halts; see [ErrParked].
	ErrDuplicateID = errors.New("node ID is in use")

	// ErrOtherCluster means that a peer belongs to a different cluster.
	ErrOtherCluster = errors.New("node belongs to another cluster")

	// ErrNotMember means that a node is not a member of the cluster. A removed node
	// halts with this error.
	ErrNotMember = errors.New("node is not a cluster member")
)

// OverloadedError reports a call rejected by backpressure. It wraps [ErrOverloaded].
type OverloadedError struct {
	What       string        // the exhausted resource
	RetryAfter time.Duration // suggested delay before retrying
}

func (e *OverloadedError) Error() string {
	return fmt.Sprintf("%v: %s, retry after %v", ErrOverloaded, e.What, e.RetryAfter)
}

// Unwrap returns [ErrOverloaded].
func (e *OverloadedError) Unwrap() error { return ErrOverloaded }

// TooLargeError reports a call that does not fit in one log entry. Bytes is its
// encoded size and Limit is normally [MaxEntryBytes]. It wraps [ErrTooLarge].
type TooLargeError struct{ Bytes, Limit int }

func (e *TooLargeError) Error() string {
	return fmt.Sprintf("%v: %d bytes, limit %d", ErrTooLarge, e.Bytes, e.Limit)
}

// Unwrap returns [ErrTooLarge].
func (e *TooLargeError) Unwrap() error { return ErrTooLarge }

// StorageError reports that the log or Storage is not writable. It wraps
// [ErrStorage] and the cause.
type StorageError struct{ Cause error }

func (e *StorageError) Error() string { return fmt.Sprintf("%v: %v", ErrStorage, e.Cause) }

// Unwrap returns [ErrStorage] and the cause.
func (e *StorageError) Unwrap() []error { return []error{ErrStorage, e.Cause} }

// outcomeUnknown wraps both ErrOutcomeUnknown and cause, so that callers can tell a
// timeout from a halted node.
func outcomeUnknown(cause error) error { return fmt.Errorf("%w: %w", ErrOutcomeUnknown, cause) }

func corruptf(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrDamaged}, args...)...)
}
