package store

import (
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler/internal/closed"
)

// Errors returned by storage backends.
var (
	// ErrCorrupt is wrapped by every error that reports corrupt data. Data returned
	// without an error is intact.
	ErrCorrupt = errors.New("stored state is corrupt")

	// ErrNewer reports intact data that was written by a newer build.
	ErrNewer = errors.New("stored state was written by a newer build")

	// ErrBehind reports a flush that is older than the stored state.
	ErrBehind = errors.New("the state being committed is older than the state already stored")

	// ErrClosed is returned by every method of a closed backend. It also matches
	// the scheduler's ErrClosed.
	ErrClosed = closed.New("store is closed")
)

// A CorruptError locates corruption in a backend. It unwraps to [ErrCorrupt].
type CorruptError struct {
	Bucket string // "" if not specific to a bucket
	Key    string // "" if not specific to a row
	Reason string
}

func (e *CorruptError) Error() string {
	switch {
	case e.Bucket == "":
		return fmt.Sprintf("%v: %s", ErrCorrupt, e.Reason)
	case e.Key == "":
		return fmt.Sprintf("%v: bucket %q: %s", ErrCorrupt, e.Bucket, e.Reason)
	}
	return fmt.Sprintf("%v: bucket %q, key %q: %s", ErrCorrupt, e.Bucket, e.Key, e.Reason)
}

func (e *CorruptError) Unwrap() error { return ErrCorrupt }

// Stats holds the backend statistics that are available without a scan.
type Stats struct {
	Index uint64 // last committed log index

	Bytes int64 // size on disk, or approximate size in memory
	Free  int64 // part of Bytes that is available for reuse

	LiveRuns  int64
	FinalRuns int64 // finished runs
	Ticks     int64 // tick outcomes; a range of ticks counts once

	JournalFirst uint64 // log index of the oldest stored event, or 0
	JournalLast  uint64
	JournalBytes int64
}
