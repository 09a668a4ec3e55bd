package store

import "errors"

// Errors shared by validation, the state machine and the node. The root package
// exports and documents them under the same names.
var (
	ErrInvalid         = errors.New("invalid")
	ErrPayloadTooLarge = errors.New("payload is too large")
	ErrUnknownTask     = errors.New("unknown task")
	ErrDuplicate       = errors.New("declared twice")
	ErrNotFound        = errors.New("not found")
	ErrConflict        = errors.New("conflict")
)
