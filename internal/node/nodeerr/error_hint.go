package node

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/escapement-go/scheduler/internal/disk"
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

// withOwnerHint explains a permission error in a data directory that another user owns,
// as after running a restore as root.
func withOwnerHint(err error, dir string) error {
	owner, known := disk.Owner(dir)
	if !errors.Is(err, fs.ErrPermission) || !known || owner == os.Geteuid() {
		return err
	}
	return &ErrorWithHint{err, fmt.Sprintf("the data directory belongs to user %d, but this process runs as user %d; run `chown -R %[2]d %s`", owner, os.Geteuid(), ShellQuote(dir))}
}

// ShellQuote quotes a path or URL for a POSIX shell, if necessary.
func ShellQuote(s string) string {
	if !strings.ContainsAny(s, " \t\n\"'`$&|;<>()[]{}*?!#~\\") {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
