package boltstore

import (
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler/store"
)

// Errors returned by a Store.
var (
	// ErrInUse reports that another Store, in any process, has the directory open.
	ErrInUse = errors.New("directory is in use")

	// ErrCorrupt is [store.ErrCorrupt].
	ErrCorrupt = store.ErrCorrupt

	// ErrNewer is [store.ErrNewer].
	ErrNewer = store.ErrNewer

	// ErrBehind is [store.ErrBehind].
	ErrBehind = store.ErrBehind

	// ErrClosed is [store.ErrClosed].
	ErrClosed = store.ErrClosed
)

// CorruptError is [store.CorruptError].
type CorruptError = store.CorruptError

// A CommitError reports a failed commit. The flush can be retried once the cause in
// Err, such as ENOSPC or EIO, is resolved.
type CommitError struct {
	Index uint64 // the flush's log index
	Err   error
}

func (e *CommitError) Error() string {
	return fmt.Sprintf("commit of index %d: %v", e.Index, e.Err)
}

func (e *CommitError) Unwrap() error { return e.Err }
