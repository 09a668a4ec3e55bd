package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"

	"github.com/escapement-go/scheduler"
)

// Exit codes. Scripts depend on them; see docs/cli.md.
const (
	exitFailure        = 1
	exitUsage          = 2
	exitNotFound       = 3
	exitConflict       = 4
	exitDenied         = 5
	exitUnavailable    = 6
	exitOutcomeUnknown = 7
	exitCorrupt        = 8
	exitInterrupted    = 130
)

type exitError struct {
	error
	code int
}

func exitErrorf(code int, format string, args ...any) error {
	return &exitError{fmt.Errorf(format, args...), code}
}

func exitCode(err error) int {
	if e, ok := errors.AsType[*exitError](err); ok {
		return e.code
	}
	switch {
	case err == nil:
		return 0
	case errors.Is(err, scheduler.ErrCorrupt):
		return exitCorrupt
	case errors.Is(err, scheduler.ErrNotFound), errors.Is(err, fs.ErrNotExist):
		return exitNotFound
	case errors.Is(err, scheduler.ErrConflict), errors.Is(err, scheduler.ErrInUse), errors.Is(err, fs.ErrExist):
		return exitConflict
	case errors.Is(err, fs.ErrPermission):
		return exitDenied
	case errors.Is(err, scheduler.ErrInvalid):
		return exitUsage
	}
	return exitFailure
}

var statusExitCodes = map[int]int{
	http.StatusBadRequest:            exitUsage,
	http.StatusRequestEntityTooLarge: exitUsage,
	http.StatusUnprocessableEntity:   exitUsage,
	http.StatusNotFound:              exitNotFound,
	http.StatusConflict:              exitConflict,
	http.StatusPreconditionFailed:    exitConflict,
	http.StatusUnauthorized:          exitDenied,
	http.StatusForbidden:             exitDenied,
	http.StatusTooManyRequests:       exitUnavailable,
	http.StatusServiceUnavailable:    exitUnavailable,
}
