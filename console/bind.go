package console

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/httpbind"
	"github.com/escapement-go/scheduler/internal/textparse"
)

// maxBody is the maximum size of a request body in bytes.
const maxBody = 4 << 20

// singleHeaders are the request headers that must not have conflicting values.
var singleHeaders = []string{"Idempotency-Key", "If-Match", "Escapement-Index", "Last-Event-ID"}

// bind decodes a request into a route's input; see [httpbind.Request].
func bind(r *http.Request, in any) error {
	for _, name := range singleHeaders {
		if _, err := httpbind.Single(name, r.Header.Values(name)); err != nil {
			return invalid("header %w", err)
		}
	}
	if err := checkBodyLimits(r, in); err != nil {
		return err
	}

	return bodyError(httpbind.Request(r, in))
}

// bodyError converts an error from reading or decoding a request, which may be nil.
func bodyError(err error) error {
	if e, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return fmt.Errorf("%w: request body exceeds %d bytes", scheduler.ErrPayloadTooLarge, e.Limit)
	}
	if err != nil {
		return &invalidRequestError{err}
	}
	return nil
}

// invalid returns a formatted error that matches [scheduler.ErrInvalid].
func invalid(format string, args ...any) error {
	return &invalidRequestError{fmt.Errorf(format, args...)}
}

// invalidField returns a validation error whose [Problem.In] names a request body field.
func invalidField(field, format string, args ...any) error {
	return &invalidRequestError{&httpbind.FieldError{Field: field, Err: fmt.Errorf(format, args...)}}
}

// invalidRequestError makes an error match [scheduler.ErrInvalid] but keeps its message.
type invalidRequestError struct{ error }

func (e *invalidRequestError) Unwrap() []error { return []error{scheduler.ErrInvalid, e.error} }

// isTrue returns the value of an optional parameter that defaults to false.
func isTrue(param *bool) bool { return param != nil && *param }

func clampOrDefault(n, fallback, limit int) int {
	if n == 0 {
		return fallback
	}
	return min(n, limit)
}

// parseDuration parses a duration in schedule file syntax. The caller checks its sign.
func parseDuration(name, text string) (time.Duration, error) {
	d, err := textparse.SignedDuration(text)
	if err != nil {
		return 0, invalid("%s: %v", name, err)
	}
	return d, nil
}
