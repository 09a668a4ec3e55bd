package worker

import (
	"context"
	"errors"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/store"
)

// A standardCause is the cause of a handler's cancellation that also matches an error of
// package context. Libraries such as net/http return the cause in place of the context's error.
//
// It keeps the message of its cause, which is stored with attempts and matched on replay.
type standardCause struct {
	cause    error
	standard error // context.DeadlineExceeded or context.Canceled
}

func (e *standardCause) Error() string   { return e.cause.Error() }
func (e *standardCause) Unwrap() []error { return []error{e.cause, e.standard} }

// Timeout serves url.Error and os.IsTimeout, which do not unwrap.
func (e *standardCause) Timeout() bool { return errors.Is(e.standard, context.DeadlineExceeded) }

// handlerCause returns cause as the handler's context reports it. The attempt's outcome is
// decided by cause itself.
func (x *Execution) handlerCause(cause error) error {
	if !x.edition().Has(edition.ContextCauses) || x.Task() == store.Locks { // a lock's holder is no handler
		return cause
	}

	standard := context.Canceled
	if errors.Is(cause, ErrTimeout) {
		standard = context.DeadlineExceeded
	}
	if errors.Is(cause, standard) {
		return cause
	}
	return &standardCause{cause, standard}
}
