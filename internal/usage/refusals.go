package usage

import (
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/store"
)

// DiscardingOption reports an option that discards all or part of an earlier one. If e has
// [edition.StrictOptions], it returns an error that wraps [store.ErrInvalid]. Otherwise it warns
// like [Reporter.Option].
func (r *Reporter) DiscardingOption(e edition.Edition, name, format string, args ...any) error {
	if e.Has(edition.StrictOptions) {
		return refusalError(fmt.Sprintf(format, args...))
	}
	r.Option(name, format+message.UsageEditionRemedy, args...)
	return nil
}

// InputLoss is [Reporter.Loss] for an input of task. If e has [edition.LosslessInputs], an
// unintended loss is an error.
func (r *Reporter) InputLoss(e edition.Edition, task string, loss *payload.Loss) error {
	switch unintended := loss.Unintended(); {
	case unintended == nil:
		return r.Loss(message.LintInputChanged, task, loss)
	case e.Has(edition.LosslessInputs):
		return refusalError(fmt.Sprintf(message.LintInputChanged, task, unintended))
	}
	return r.Loss(message.LintInputChanged+message.UsageEditionRemedy, task, loss)
}

// IsRefusal reports whether err is a mistake that only the edition makes an error.
func IsRefusal(err error) bool {
	_, is := errors.AsType[refusalError](err)
	return is
}

type refusalError string

func (e refusalError) Error() string { return string(e) + ": " + store.ErrInvalid.Error() }
func (refusalError) Unwrap() error   { return store.ErrInvalid }
