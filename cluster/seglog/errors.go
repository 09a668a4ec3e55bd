package seglog

import (
	"errors"
	"fmt"
)

// Errors returned by [Open].
var (
	// ErrInUse means that another Log, in any process, has the directory open.
	ErrInUse = errors.New("directory is in use")

	// ErrCorrupt is wrapped by [CorruptError].
	ErrCorrupt = errors.New("corrupt")

	// ErrVersion is wrapped by [VersionError].
	ErrVersion = errors.New("unknown format version")
)

// Write errors that leave the log unchanged and usable.
var (
	// ErrNotNext means that the indexes passed to StoreLogs are not consecutive
	// with each other or the log. An empty log accepts any first index.
	ErrNotNext = errors.New("entries are not contiguous with the log")

	// ErrMiddle is returned by DeleteRange for a range with entries of the log on both sides.
	ErrMiddle = errors.New("only a prefix or a suffix of the log can be deleted")

	// ErrTooLarge means that a StoreLogs call or the stable store exceeds its size limit.
	ErrTooLarge = errors.New("too large")
)

// Errors that retrying does not resolve.
var (
	// ErrPoisoned is returned by every write after a failed one. The error also
	// wraps the original cause.
	ErrPoisoned = errors.New("log must be reopened after a failed write")

	// ErrClosed is returned by every method after Close.
	ErrClosed = errors.New("closed")

	// ErrKeyNotFound is returned by Get and GetUint64 for an unset key. Raft
	// matches its text.
	ErrKeyNotFound = errors.New("not found")
)

// A CorruptError locates corrupt data. It wraps [ErrCorrupt].
type CorruptError struct {
	File   string // base name
	Offset int64  // start of the corruption, in bytes
	What   string
}

func (e *CorruptError) Error() string {
	return fmt.Sprintf("%s at byte %d: %s", e.File, e.Offset, e.What)
}

func (e *CorruptError) Unwrap() error { return ErrCorrupt }

// A VersionError reports a file with an unsupported format version. It wraps [ErrVersion].
type VersionError struct {
	File    string // base name
	Version uint32
}

func (e *VersionError) Error() string {
	return fmt.Sprintf("%s has format version %d, but this build supports %d", e.File, e.Version, formatVersion)
}

func (e *VersionError) Unwrap() error { return ErrVersion }

type stickyWriteError struct{ cause error }

func (e *stickyWriteError) Error() string { return fmt.Sprintf("%v: %v", ErrPoisoned, e.cause) }

func (e *stickyWriteError) Unwrap() []error { return []error{ErrPoisoned, e.cause} }
