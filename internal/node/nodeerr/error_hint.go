package node

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// An ErrorWithHint is an error with a suggested command for the operator to run.
type ErrorWithHint struct {
	Err    error
	Remedy string
}

func (e *ErrorWithHint) Error() string { return e.Err.Error() + "; " + e.Remedy }
func (e *ErrorWithHint) Unwrap() error { return e.Err }

// IsCorruption reports whether err was caused by corrupt stored data.
func IsCorruption(err error) bool {
	return errors.Is(StorageError(err), ErrCorrupt) && !errors.Is(err, store.ErrNewer)
}

// WithRemedy tells the user what to do about a data corruption error. It wraps err with
// a hint that suggests the command "escapement verify <path>". path may be empty if
// unknown. If err is not a corruption error, or already has a hint, it is returned as is.
func WithRemedy(err error, path string) error {
	if _, hasHint := errors.AsType[*ErrorWithHint](err); hasHint || !IsCorruption(err) {
		return err
	}
	return &ErrorWithHint{err, fmt.Sprintf("run `escapement verify %s` for recovery options", ShellQuote(cmp.Or(path, "DATA_DIR")))}
}

// ShellQuote quotes a path or URL for a POSIX shell, if necessary.
func ShellQuote(s string) string {
	if !strings.ContainsAny(s, " \t\n\"'`$&|;<>()[]{}*?!#~\\") {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// FirstLine returns the first line of text, such as a panic message without its stack.
func FirstLine(text string) string {
	first, _, _ := strings.Cut(text, "\n")
	return first
}
