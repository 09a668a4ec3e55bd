// Package closed relates the errors of the components that a shutdown closes.
//
// A call that races a shutdown fails in whichever component it has reached. All these
// errors match [Err], so no caller has to translate them.
package closed

import "errors"

// Err is exported as scheduler.ErrClosed.
var Err = errors.New("the scheduler is shut down")

// New returns a distinct sentinel with the given text that also matches [Err].
func New(text string) error { return &componentError{text} }

type componentError struct{ text string }

func (e *componentError) Error() string { return e.text }
func (e *componentError) Unwrap() error { return Err }
