// Package exit maps errors to the exit codes of the commands.
package exit

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/escapement-go/scheduler"
)

// Exit codes. Scripts depend on them; see [docs/cli.md].
//
// [docs/cli.md]: https://github.com/escapement-go/scheduler/blob/main/docs/cli.md
const (
	Failure        = 1
	Usage          = 2
	NotFound       = 3
	Conflict       = 4
	Denied         = 5
	Unavailable    = 6
	OutcomeUnknown = 7
	Corrupt        = 8
	Interrupted    = 130
)

type codedError struct {
	error
	code int
}

// WithCode returns err with the given exit code.
func WithCode(err error, code int) error { return &codedError{err, code} }

// Errorf formats an error that has the given exit code.
func Errorf(code int, format string, args ...any) error {
	return &codedError{fmt.Errorf(format, args...), code}
}

// Cause returns err without its exit code, which hides the cause from [errors.Is].
func Cause(err error) error {
	if e, ok := errors.AsType[*codedError](err); ok {
		return e.error
	}
	return err
}

// Code returns the exit code of err, or 0 for nil.
func Code(err error) int {
	if e, ok := errors.AsType[*codedError](err); ok {
		return e.code
	}
	switch {
	case err == nil:
		return 0
	case errors.Is(err, scheduler.ErrCorrupt):
		return Corrupt
	case errors.Is(err, scheduler.ErrNotFound), errors.Is(err, fs.ErrNotExist):
		return NotFound
	case errors.Is(err, scheduler.ErrConflict), errors.Is(err, scheduler.ErrInUse), errors.Is(err, fs.ErrExist):
		return Conflict
	case errors.Is(err, fs.ErrPermission):
		return Denied
	case errors.Is(err, scheduler.ErrInvalid):
		return Usage
	}
	return Failure
}
