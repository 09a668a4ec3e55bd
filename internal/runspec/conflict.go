package runspec

import (
	"fmt"

	"github.com/escapement-go/scheduler/store"
)

// An OptionConflictError reports two options that cannot be used together.
type OptionConflictError struct {
	Option, Other string // the options' Go names, such as "Ordered" and "KeyLimit"
	Reason        string
}

// Error implements error.
func (e *OptionConflictError) Error() string {
	return fmt.Sprintf("%s conflicts with %s: %s: %v", e.Option, e.Other, e.Reason, store.ErrInvalid)
}

// Unwrap returns [store.ErrInvalid].
func (e *OptionConflictError) Unwrap() error { return store.ErrInvalid }
